import { expect, test, vi } from 'vitest';
import { silentLogger } from '#platform';
import type { Partition } from './partition.ts';
import { ReplicaFetcher } from './replica-fetcher.ts';
import { ReplicaFetchers } from './replica-fetchers.ts';
import { ReplicationThrottle } from './replication-throttle.ts';
import { Host, nodeId, ordersId } from './testing.ts';

test('many new partitions are added to the fetcher over several event loop iterations, except those removed in the meantime', async () => {
  const host = await Host.start();
  const { clock } = host.platform;
  const fetchers = new ReplicaFetchers({
    nodeId,
    brokerEpoch: () => 1n,
    send: () => new Promise(() => {}),
    onFailed() {},
    onFatalError() {},
    settings: { maxWaitMs: 500, maxBytes: 1 << 20, maxResponseBytes: 10 << 20, backoffMs: 100 },
    throttle: new ReplicationThrottle(() => clock.monotonic()),
    clock,
    logger: silentLogger,
  });
  const partitions: Partition[] = [];
  for (let index = 0; index < 300; index++) {
    const partition = host.createPartition(await host.finish(host.directory.createPartition('orders', index, ordersId)));
    partition.becomeFollower({ leaderId: 2, leaderEpoch: 1 });
    partitions.push(partition);
  }
  const add = vi.spyOn(ReplicaFetcher.prototype, 'add');

  const opened = fetchers.openNewPartitions(async () => {
    for (const partition of partitions) fetchers.deferNewPartition(partition);
  });
  for (let microtask = 0; microtask < 10; microtask++) await Promise.resolve();
  const early = add.mock.calls.length;
  for (const partition of partitions.slice(200)) fetchers.remove(partition);
  await host.finish(opened);
  const added = add.mock.calls.map(([partition]) => partition);
  add.mockRestore();
  fetchers.close();

  expect(early).toBeGreaterThan(0);
  expect(early).toBeLessThan(100);
  expect(added).toEqual(partitions.slice(0, 200));
});
