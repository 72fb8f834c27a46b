import { describe, expect, test } from 'vitest';
import type { Broker } from '#broker';
import type { PartitionLog } from '#storage';
import { batchOf, createLog, openDirectory, startWorld, topicId, waitForDisk } from '#storage/testing.ts';
import type { SimulatedCluster, SimulatedHost } from '../simulated-cluster.ts';
import { FlushedRecordsChecker } from './flushed-records.ts';

/** Creates a log that has flushed the offsets 0 to 2. */
async function createFlushedLog() {
  const world = startWorld();
  const { log } = await createLog(world);
  for (const text of ['first', 'second', 'third']) log.append(batchOf([text]), { leaderEpoch: 0, origin: 'client' });
  await log.syncFiles();
  await waitForDisk();
  return { world, log };
}

function brokerWith(log: Partial<PartitionLog>): Broker {
  const replica = { name: 'orders-0', topic: 'orders', topicId, index: 0, log };
  return { partitions: { all: () => [replica], replica: () => replica }, replicaManager: { appliedOffset: 0n } } as unknown as Broker;
}

/** Tells a new checker that the broker of `log` has stopped. Returns a function that checks the recovered log. */
function stopBroker(log: PartitionLog): (recovered: Partial<PartitionLog>) => void {
  const checker = new FlushedRecordsChecker();
  checker.brokerClosed('broker-1', brokerWith(log));
  return (recovered) => checker.afterEvent({} as SimulatedCluster, { name: 'broker-1', broker: brokerWith(recovered) } as SimulatedHost);
}

describe('the checker of flushed records (S2)', () => {
  test.each([2n, 3n, 10n])('accepts a shorter log if a kill interrupts a full truncation to offset %i', async (offset) => {
    const { world, log } = await createFlushedLog();
    void log.truncateFullyAndStartAt(offset).catch(() => {});
    const check = stopBroker(log);
    world.disk = world.disk.restart();

    const recovered = (await openDirectory(world)).partition('orders', 0)!;

    expect(recovered.logEndOffset).toBe(0n);
    expect(() => check(recovered)).not.toThrow();
  });

  test('reports the loss of a record that an interrupted truncation keeps', async () => {
    const { log } = await createFlushedLog();
    void log.truncateTo(2n);

    const check = stopBroker(log);

    expect(() => check({ logEndOffset: 1n })).toThrow('had flushed orders-0 up to 2');
  });

  test('reports an empty log that ends below a durable full truncation', async () => {
    const { log } = await createFlushedLog();
    await log.truncateFullyAndStartAt(10n);

    const check = stopBroker(log);

    expect(() => check({ logEndOffset: 3n })).toThrow('had flushed orders-0 up to 10');
  });
});
