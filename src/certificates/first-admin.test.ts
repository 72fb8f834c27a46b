import { expect, test, vi } from 'vitest';
import type { Broker } from '#broker';
import { SimulatedWorld } from '#platform';
import { SecurityFiles } from '#security';
import { scramUsers } from '#security/sasl/testing.ts';
import type { NewAdmin } from './create-security-files.ts';
import { createFirstAdmin } from './first-admin.ts';

test.each<{ existing: Record<string, string>; rules?: Partial<NewAdmin>; created: string[]; because: string }>([
  { existing: {}, created: ['SCRAM-SHA-256', 'SCRAM-SHA-512'], because: 'the cluster is new' },
  { existing: { admin: 'first' }, created: ['SCRAM-SHA-512'], because: 'another broker is creating the user' },
  { existing: { admin: 'changed' }, created: [], because: 'the first password is no longer valid' },
  { existing: { alice: 'a' }, rules: { onlyIfNoUsers: true }, created: [], because: 'the user was removed before this broker was added' },
  { existing: {}, rules: { onlyOnFirstVoter: true }, created: [], because: 'another broker has chosen another password' },
])('a new broker creates the admin for $created, because $because', async ({ existing, rules, created }) => {
  const world = new SimulatedWorld({ seed: 1 });
  const { platform } = world.node('a');
  const files = new SecurityFiles({ ...platform, dataDirectory: '/data' });
  await world.finish(files.write('newAdmin', JSON.stringify({ user: 'admin', password: 'first', ...rules })));
  const send = vi.fn(async (..._request: unknown[]) => ({ results: [{ errorCode: 'NONE' }] }));
  const broker = { whenRunning: async () => {}, cluster: { metadata: { scramCredentials: await scramUsers(existing) }, send } };

  const admin = await createFirstAdmin(files, broker as unknown as Broker, { ...platform, isFirstVoter: () => false });

  expect(send.mock.calls).toHaveLength(created.length);
  expect(admin?.user).toBe(created.length === 0 ? undefined : 'admin');
  expect(files.find('newAdmin') === undefined).toBe(created.length === 0);
});
