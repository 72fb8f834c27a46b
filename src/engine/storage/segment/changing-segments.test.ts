import { describe, expect, test } from 'vitest';
import { createCompactedLog, put } from '../cleaner/testing.ts';
import { batchOf, createLog, openDirectory, readBatches, readFileRange, startWorld, textsOf, type World, waitForDisk } from '../testing.ts';

const producer = { leaderEpoch: 0, origin: 'client' } as const;
const startTime = 1_700_000_000_000;

/** Creates a log of 30 batches in segments of three, and restarts it, so that no records are in memory. Offset n has the time n. */
async function createColdLog(world: World) {
  const config = { segmentBytes: 100_000, fileDeleteDelayMs: 0 };
  const { directory, log: written } = await createLog(world, config);
  for (let offset = 0; offset < 30; offset++) written.append(batchOf(['x'.repeat(30_000)], { timestamp: startTime + offset }), producer);
  written.highWatermark = 30n;
  await directory.close();
  return (await openDirectory(world, { config })).partition('orders', 0)!;
}

/** Makes the next read of a log file wait until `resume` is called. */
function pauseNextRead({ disk }: World): { resume: () => void } {
  const { promise, resolve } = Promise.withResolvers<void>();
  const { open } = disk;
  disk.open = (path, mode) => {
    const file = open.call(disk, path, mode);
    if (!path.endsWith('.log')) return file;
    disk.open = open;
    const read = file.read.bind(file);
    file.read = (...args) => promise.then(() => read(...args));
    return file;
  };
  return { resume: resolve };
}

describe('reads while old segments are deleted', () => {
  test('a read-ahead whose records are deleted in the meantime does not mark the log as corrupt', async () => {
    const world = startWorld();
    const log = await createColdLog(world);
    const { promise: laterTurn, resolve } = Promise.withResolvers<void>();
    world.clock.nextTurn = () => laterTurn;
    await readBatches(log, 0n, 100_000, 30n);
    world.clock.nextTurn = async () => {};

    await log.incrementLogStartOffset(12n);
    resolve();
    await waitForDisk();

    expect(log.failure).toBeUndefined();
    expect(textsOf(await readBatches(log, 12n, 1, 30n))[0]).toMatch(/^12:/);
  });

  test('a read whose records are deleted in the meantime fails with OFFSET_OUT_OF_RANGE', async () => {
    const world = startWorld();
    const log = await createColdLog(world);
    const { resume } = pauseNextRead(world);
    const read = readBatches(log, 1n, 100_000, 30n);

    await log.incrementLogStartOffset(12n);
    resume();

    await expect(read).rejects.toMatchObject({ errorName: 'OFFSET_OUT_OF_RANGE' });
    expect(log.failure).toBeUndefined();
  });

  test('a search by timestamp returns the first record that still exists', async () => {
    const world = startWorld();
    const log = await createColdLog(world);
    await log.incrementLogStartOffset(2n);
    const { resume } = pauseNextRead(world);
    const search = log.reader.offsetForTimestamp(BigInt(startTime));

    await log.incrementLogStartOffset(12n);
    resume();

    expect(await search).toMatchObject({ offset: 12n });
  });

  test('a search by timestamp fails if the log is closed in the meantime', async () => {
    const world = startWorld();
    const log = await createColdLog(world);
    const { resume } = pauseNextRead(world);
    const search = log.reader.offsetForTimestamp(BigInt(startTime));

    log.halt();
    resume();

    await expect(search).rejects.toThrow('is closed');
  });
});

test('the last stable offset is never below the log start offset', async () => {
  const { log, write, close } = await createCompactedLog({ cleanupPolicy: ['delete'] });
  write([put('a', 'open')], { producerId: 7n, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  write([put('b', '1'), put('c', '2')]);
  await close();

  await log.incrementLogStartOffset(2n);

  expect(log.lastStableOffset).toBe(2n);
});

test('a queued response does not send bytes from a compacted segment that has since taken over the same file name', async () => {
  const config = { cleanupPolicy: ['compact'] as const, minCleanableDirtyRatio: 0 };
  const { directory, log } = await createLog(startWorld(), config, { tailCacheBytes: 64 * 1024 });
  const appendSegment = async (value: string) => {
    for (let key = 0; key < 20; key++) log.append(batchOf([], { records: [put(String(key), value.repeat(10_000))] }), producer);
    log.roll();
    await log.syncFiles();
    log.highWatermark = log.logEndOffset;
  };
  await appendSegment('a');
  const queued = (await readFileRange(log, 0n, 100_000, log.logEndOffset))!;

  for (const value of ['b', 'c']) {
    await appendSegment(value);
    await directory.clean();
  }

  expect(() => queued.open()).toThrow('was truncated or deleted');
});
