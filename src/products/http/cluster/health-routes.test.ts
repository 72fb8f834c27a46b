import { expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { createHttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';

function startServer(changes: Partial<FakeBackend> = {}) {
  const backend = Object.assign(new FakeBackend(), changes);
  const listener = createHttpListener({ backend, clock: backend.clock, log: silentLogger });
  const statusOf = async (path: string) => (await listener.inject(path)).statusCode;
  return { backend, listener, statusOf };
}

const lag = 'this broker is catching up';
const singleReplica = { reason: '1 partition has no spare replica', partitions: ['secret-0'], isPermanent: true };

test.each([
  { when: 'has caught up', changes: {}, expected: [200, 200] },
  { when: 'is catching up', changes: { lag }, expected: [503, 503] },
  { when: 'cannot catch up', changes: { lag, isCatchUpStuck: true }, expected: [200, 503] },
  { when: 'has caught up, but is not ready any more', changes: { ready: false }, expected: [503, 503] },
])('/readyz and /readyz/caught-up return $expected if the broker $when', async ({ changes, expected }) => {
  const { statusOf } = startServer(changes);

  expect([await statusOf('/readyz'), await statusOf('/readyz/caught-up')]).toEqual(expected);
});

test('/readyz includes the number of out-of-sync partitions while the broker catches up', async () => {
  const response = await startServer({ lag }).listener.inject('/readyz');

  expect(response.json()).toMatchObject({
    status: 'catching-up',
    error: 'This broker is catching up.',
    votes: true,
    partitionsNotInSync: 0,
  });
});

test('?ignorePermanent=true makes /readyz/safe-to-stop ignore only the obstacles that waiting cannot remove', async () => {
  const { backend, statusOf } = startServer({ stopObstacles: [singleReplica] });
  expect([await statusOf('/readyz/safe-to-stop'), await statusOf('/readyz/safe-to-stop?ignorePermanent=true')]).toEqual([503, 200]);

  backend.stopObstacles = [singleReplica, { ...singleReplica, isPermanent: false }];

  expect(await statusOf('/readyz/safe-to-stop?ignorePermanent=true')).toBe(503);
});

test('/readyz/safe-to-stop names partitions only to clients that may describe the cluster', async () => {
  const { backend, listener } = startServer({ stopObstacles: [singleReplica] });
  expect((await listener.inject('/readyz/safe-to-stop')).json().reasons).toEqual(['1 partition has no spare replica (secret-0)']);

  backend.caller.mayAsFilter = () => false;

  expect((await listener.inject('/readyz/safe-to-stop')).body).not.toContain('secret');
});

test('?wait= repeats a health check until it passes or the wait time expires', async () => {
  const { backend, statusOf } = startServer({ lag });
  expect(await statusOf('/readyz/caught-up?wait=1ms')).toBe(503);
  let checks = 0;

  Object.defineProperty(backend, 'lag', { get: () => (++checks < 3 ? lag : undefined) });

  expect(await statusOf('/readyz/caught-up?wait=1m')).toBe(200);
});

test('a gateway always reports that it is caught up and safe to stop', async () => {
  const { statusOf } = startServer({ broker: undefined });

  expect([await statusOf('/readyz/caught-up'), await statusOf('/readyz/safe-to-stop')]).toEqual([200, 200]);
});
