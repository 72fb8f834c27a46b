import { expect, test } from 'vitest';
import { QuotaLimits } from './quota-limits.ts';
import { createQuotasImage } from './testing.ts';

const limitsOf = (...limits: Parameters<typeof createQuotasImage>[1]) =>
  new QuotaLimits('request_percentage', createQuotasImage('request_percentage', limits));

/** All quotas that can apply to user alice with client id app, by descending precedence. */
const entities = [
  { user: 'alice', clientId: 'app' },
  { user: 'alice', clientId: null },
  { user: 'alice' },
  { user: null, clientId: 'app' },
  { user: null, clientId: null },
  { user: null },
  { clientId: 'app' },
  { clientId: null },
];

test('if several quotas apply to a client, the most specific one limits it, as in Kafka', () => {
  const all = entities.map((entity, index) => [entity, index] as const);

  const found = all.map((_, index) => limitsOf(...all.slice(index).reverse()).ofClient('alice', 'app')?.limit);

  expect(found).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
});

test.each([
  { entity: { user: 'alice' }, shared: { user: 'alice', clientId: undefined }, by: 'all clients of the user' },
  { entity: { user: null }, shared: { user: 'alice', clientId: undefined }, by: 'all clients of the user' },
  { entity: { clientId: null }, shared: { user: undefined, clientId: 'app' }, by: 'all users with the client id' },
  { entity: { user: 'alice', clientId: null }, shared: { user: 'alice', clientId: 'app' }, by: 'connections with this user and client id' },
])('the quota of $entity is shared by $by', ({ entity, shared }) => {
  expect(limitsOf([entity, 1000]).ofClient('alice', 'app')).toEqual({ limit: 1000, ...shared });
});

test('a client without a matching quota has no limit', () => {
  const limits = limitsOf([{ user: 'bob' }, 1000], [{ clientId: 'other' }, 1000], [{ ip: null }, 1000]);

  expect(limits.ofClient('alice', 'app')).toBeNull();
});
