import { expect, test } from 'vitest';
import { buildEndTransactionMarker } from '#protocol';
import { defaultLogConfig } from '../format/log-config.ts';
import { batchOf, contentOf, createLog, openDirectory, startWorld, topicId, waitForDisk } from '../testing.ts';

/** Counts the fsyncs of files during an action. */
async function countSyncs(world: ReturnType<typeof startWorld>, act: () => Promise<unknown>): Promise<number> {
  const { disk } = world;
  const open = disk.open.bind(disk);
  let syncs = 0;
  disk.open = (path, mode) => {
    const file = open(path, mode);
    const sync = file.sync.bind(file);
    file.sync = () => {
      if (path.includes('orders-0')) syncs++;
      return sync();
    };
    return file;
  };
  await act();
  disk.open = open;
  return syncs;
}

test('a clean shutdown does not fsync the files of a log that was saved while it was idle', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  log.append(batchOf(['one', 'two']), { leaderEpoch: 1, origin: 'client' });
  await log.flush();
  await log.syncFiles();
  directory.startHousekeeping();

  expect(await countSyncs(world, () => world.clock.advance(30_000)), 'the log may still be in use').toBe(0);
  expect(await countSyncs(world, () => world.clock.advance(30_000))).toBeGreaterThan(0);

  expect(await countSyncs(world, () => directory.close())).toBe(0);
  expect(await contentOf((await openDirectory(world)).partition('orders', 0)!)).toEqual(['0:one', '1:two']);
});

test('records that are appended after a log was saved are fsynced by the clean shutdown', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  log.append(batchOf(['one']), { leaderEpoch: 1, origin: 'client' });
  await log.saveIfIdle();
  expect(await log.saveIfIdle()).toBe(true);
  expect(await log.saveIfIdle(), 'everything is on disk already').toBe(false);
  log.append(batchOf(['two']), { leaderEpoch: 1, origin: 'client' });

  await directory.close();
  world.disk = world.disk.crash('strict');

  expect(await contentOf((await openDirectory(world)).partition('orders', 0)!)).toEqual(['0:one', '1:two']);
});

test('if a transaction is aborted while its idle log is being saved, the abort survives a clean shutdown', async () => {
  const world = startWorld();
  const directory = await openDirectory(world, { parallelSyncs: 1 });
  // The last flushes of these logs run before the one of the idle log.
  for (let partition = 0; partition < 3; partition++) {
    const other = await directory.createPartition('others', partition, topicId, defaultLogConfig);
    other.append(batchOf(['busy']), { leaderEpoch: 0, origin: 'client' });
  }
  const log = await directory.createPartition('orders', 0, topicId, defaultLogConfig);
  const producer = { producerId: 7n, producerEpoch: 0 };
  log.append(batchOf(['aborted'], { ...producer, baseSequence: 0, isTransactional: true }), { leaderEpoch: 0, origin: 'client' });
  await log.saveIfIdle();
  let closing: Promise<void> | undefined;
  const { disk } = world;
  const syncDirectory = disk.syncDirectory.bind(disk);
  disk.syncDirectory = async (path) => {
    if (path.endsWith('orders-0') && closing === undefined) {
      const marker = buildEndTransactionMarker({ type: 'ABORT', coordinatorEpoch: 0, ...producer, timestamp: 0 });
      log.append(marker, { leaderEpoch: 0, origin: 'coordinator' });
      closing = directory.close();
      await waitForDisk();
    }
    return syncDirectory(path);
  };

  await log.saveIfIdle();
  await closing;

  const restarted = (await openDirectory(world)).partition('orders', 0)!;
  expect(restarted.segments.abortedTransactions(0n, 2n)).toMatchObject([{ firstOffset: 0n, lastOffset: 1n }]);
});
