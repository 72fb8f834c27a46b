import { expect, test } from 'vitest';
import { type QuotaEntity, quotaEntityParts } from '../image/client-quotas.ts';
import { alterClientQuotas } from './alter-client-quotas.ts';
import { TestCluster } from './testing.ts';

type Quotas = Readonly<Record<string, number | null>>;

/** Sets quotas, or removes them with null. Returns the error code of each entity. */
function alter(cluster: TestCluster, changes: readonly (readonly [QuotaEntity, Quotas])[], validateOnly = false): unknown[] {
  const entries = changes.map(([entity, quotas]) => ({
    entity: quotaEntityParts(entity),
    ops: Object.entries(quotas).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
  }));
  return cluster.execute(alterClientQuotas(cluster.controller, { entries, validateOnly })).entries.map(({ errorCode }) => errorCode);
}

test('AlterClientQuotas sets and removes quotas of an entity', () => {
  const cluster = new TestCluster();

  expect(alter(cluster, [[{ user: 'alice' }, { producer_byte_rate: 10, request_percentage: 0.5 }]])).toEqual(['NONE']);
  expect(alter(cluster, [[{ user: 'alice' }, { producer_byte_rate: null, consumer_byte_rate: null }]])).toEqual(['NONE']);

  expect([...cluster.image.clientQuotas.of({ user: 'alice' })]).toEqual([['request_percentage', 0.5]]);
});

test('the default user, a user named "null" and a user with a client id have separate quotas', () => {
  const cluster = new TestCluster();
  const entities: QuotaEntity[] = [{ user: null }, { user: 'null' }, { user: 'null', clientId: null }, { clientId: 'null' }];

  alter(
    cluster,
    entities.map((entity, index) => [entity, { producer_byte_rate: index + 1 }]),
  );

  expect(entities.map((entity) => cluster.image.clientQuotas.of(entity).get('producer_byte_rate'))).toEqual([1, 2, 3, 4]);
});

test('if one quota of an entity is invalid, that entity keeps all its quotas, and other entities are still changed', () => {
  const cluster = new TestCluster();

  const errors = alter(cluster, [
    [{ user: 'alice' }, { producer_byte_rate: 10, consumer_byte_rate: -1 }],
    [{ user: 'bob' }, { producer_byte_rate: 10 }],
  ]);

  expect(errors.toSorted()).toEqual(['INVALID_REQUEST', 'NONE']);
  expect(cluster.image.clientQuotas.all().map(({ entity }) => entity)).toEqual([{ user: 'bob' }]);
});

test('AlterClientQuotas with validateOnly changes nothing', () => {
  const cluster = new TestCluster();

  expect(alter(cluster, [[{ user: 'alice' }, { producer_byte_rate: 10 }]], true)).toEqual(['NONE']);
  expect(cluster.image.clientQuotas.size).toBe(0);
});

test.each<{ entity: QuotaEntity; quotas: Quotas }>([
  { entity: {}, quotas: { producer_byte_rate: 1 } },
  { entity: { user: '' }, quotas: { producer_byte_rate: 1 } },
  { entity: { user: 'a', ip: '::1' }, quotas: { connection_creation_rate: 1 } },
  { entity: { ip: '300.1.2.3' }, quotas: { connection_creation_rate: 1 } },
  { entity: { ip: '::1' }, quotas: { producer_byte_rate: 1 } },
  { entity: { user: 'a' }, quotas: { connection_creation_rate: 1 } },
  { entity: { user: 'a' }, quotas: { producer_byte_rate: 0 } },
  { entity: { user: 'a' }, quotas: { producer_byte_rate: 1.5 } },
  { entity: { user: 'a' }, quotas: { producer_byte_rate: 1e19 } },
  { entity: { user: 'a' }, quotas: { request_percentage: Number.NaN } },
  { entity: { ip: '::1' }, quotas: { connection_creation_rate: 3e9 } },
])('AlterClientQuotas returns INVALID_REQUEST for $quotas of $entity', ({ entity, quotas }) => {
  expect(alter(new TestCluster(), [[entity, quotas]])).toEqual(['INVALID_REQUEST']);
});

test('the first entry wins if a request repeats an entity, and the last name wins if an entity repeats an entity type', () => {
  const cluster = new TestCluster();
  const entry = (value: number, ...users: string[]) => ({
    entity: users.map((entityName) => ({ entityType: 'user', entityName })),
    ops: [{ key: 'producer_byte_rate', value, remove: false }],
  });
  const entries = [entry(1, 'two'), entry(2, 'two'), entry(3, 'a', 'b')];

  const response = cluster.execute(alterClientQuotas(cluster.controller, { entries, validateOnly: false }));

  expect(response.entries.map(({ errorCode }) => errorCode)).toEqual(['INVALID_REQUEST', 'NONE']);
  expect(['two', 'a', 'b'].map((user) => cluster.image.clientQuotas.of({ user }).get('producer_byte_rate'))).toEqual([1, undefined, 3]);
});

test('a connection quota can be set for a host name', () => {
  expect(alter(new TestCluster(), [[{ ip: 'localhost' }, { connection_creation_rate: 1 }]])).toEqual(['NONE']);
});

test('results and their entity components are in the same order as in Apache Kafka 4.4.0', () => {
  const entities: QuotaEntity[] = [{ user: 'b' }, { user: 'z', clientId: 'c' }, { user: 'two' }, { ip: 'localhost' }];
  const entries = entities.map((entity) => ({ entity: quotaEntityParts(entity), ops: [] }));

  const { response } = alterClientQuotas(new TestCluster().controller, { entries, validateOnly: true });

  expect(response.entries.map(({ entity }) => entity.map(({ entityName }) => entityName).join())).toEqual(['localhost', 'two', 'c,z', 'b']);
});
