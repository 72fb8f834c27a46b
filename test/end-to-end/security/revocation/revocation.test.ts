/** A user who loses access during an operation writes and reads no further records. revocation.slow.test.ts has all combinations. */
import { expect, onTestFinished, test } from 'vitest';
import { listHandlers } from '#broker/testing.ts';
import { routes } from '#http/route-table.ts';
import { operations, readsThatWaitForLeader, withoutRecords, writesOfAdmins } from './operations.ts';
import { RevocationCluster } from './revocation-cluster.ts';

const handlers = await listHandlers();

test('every HTTP route and client Kafka API is either tested with revoked access, or listed as needing no such test', () => {
  // The controller serves no records to clients.
  const apis = handlers.filter(({ access, location }) => access !== 'broker' && location !== 'controller').map(({ api }) => api.name);
  const existing = [...routes.map(({ id, tag, method, path }) => (tag === undefined ? `${method} ${path}` : id)), ...apis];

  const listed = [...new Set(operations.map(({ covers }) => covers)), ...readsThatWaitForLeader, ...writesOfAdmins, ...withoutRecords];

  expect(listed.sort()).toEqual(existing.sort());
});

test('all operations end when their user is removed', async () => {
  const cluster = await RevocationCluster.start();
  onTestFinished(() => cluster.close());

  expect(await cluster.findViolations('another broker', 'user removed')).toEqual([]);
}, 60_000);
