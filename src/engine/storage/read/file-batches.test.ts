import { describe, expect, test } from 'vitest';
import { batchesIn } from '#protocol';
import { defaultLogConfig } from '../format/log-config.ts';
import type { LogDirectory, PartitionLog } from '../index.ts';
import { batchOf, createLog, openDirectory, readBatches, readFileRange, startWorld, type World, waitForDisk } from '../testing.ts';
import type { FileBatches } from './file-batches.ts';

/** A cache that is too small for the records of these tests, so that most records are only in the log files. */
const tailCacheBytes = 64 * 1024;
const maxBytes = 200_000;

/** Creates a log of random batches, each with several records, in small segments. */
async function createRandomLog(
  seed: number,
): Promise<{ world: World; directory: LogDirectory; log: PartitionLog; close: () => Promise<void> }> {
  const world = startWorld(seed);
  const config = { segmentBytes: 300_000 + world.random.below(300_000) };
  const { directory, log } = await createLog(world, config, { tailCacheBytes });
  for (let batch = 0; batch < 150; batch++) {
    const texts = Array.from(
      { length: 1 + world.random.below(5) },
      (_, index) => `${batch}.${index} ${'x'.repeat(world.random.below(5000))}`,
    );
    log.append(batchOf(texts), { leaderEpoch: 0, origin: 'client' });
  }
  await log.flush();
  await waitForDisk();
  return { world, directory, log, close: () => directory.close() };
}

function bytesOf(batches: FileBatches): Buffer {
  batches.open();
  try {
    return batches.readNow(0, batches.length);
  } finally {
    batches.close();
  }
}

describe.each(Array.from({ length: 20 }, (_, seed) => seed))('random log %i', (seed) => {
  test('batches that are sent from the page cache equal the batches that a normal read returns', async () => {
    const { world, log } = await createRandomLog(seed);
    let found = 0;
    for (let attempt = 0; attempt < 100; attempt++) {
      const from = BigInt(world.random.below(Number(log.logEndOffset)));
      const upTo = from + 1n + BigInt(world.random.below(Number(log.logEndOffset - from)));
      const batches = await readFileRange(log, from, maxBytes, upTo);
      if (batches === undefined) continue;
      found++;
      const bytes = bytesOf(batches);
      const read = await readBatches(log, from, maxBytes, upTo);

      expect(bytes.equals(read.subarray(0, bytes.length))).toBe(true);
      expect(bytes.length).toBeLessThanOrEqual(maxBytes);
      const lastBatch = [...batchesIn(bytes)].at(-1)!;
      expect(bytes.subarray(-lastBatch.sizeInBytes).equals(lastBatch.buffer), 'the last batch is complete').toBe(true);
      const last = lastBatch.lastOffset;
      expect(last).toBeLessThan(upTo);
      expect(last).toBeLessThan(batches.endOffset);
    }
    expect(found).toBeGreaterThan(10);
  });
});

test('after a restart, batches are read and verified once before they are sent from the page cache', async () => {
  const { world, close } = await createRandomLog(1);
  await close();
  const log = (await openDirectory(world, { tailCacheBytes })).partition('orders', 0)!;

  expect(await readFileRange(log, 0n, maxBytes, log.logEndOffset)).toBeUndefined();
  const read = await readBatches(log, 0n, maxBytes, log.logEndOffset);
  const batches = (await readFileRange(log, 0n, maxBytes, log.logEndOffset))!;

  expect(read.subarray(0, batches.length).equals(bytesOf(batches))).toBe(true);
});

test('a corrupt batch is found before it is sent from the page cache', async () => {
  const { world, close } = await createRandomLog(1);
  await close();
  const path = '/data/orders-0/00000000000000000000.log';
  const file = world.disk.open(path, 'write');
  file.write([Buffer.from('damage')], 1000);
  file.close();
  const log = (await openDirectory(world, { tailCacheBytes })).partition('orders', 0)!;

  await expect(readFileRange(log, 0n, maxBytes, log.logEndOffset)).rejects.toThrow('is corrupt');
});

test('verified batches are verified again after the page cache has reloaded them from the disk', async () => {
  const { world, log } = await createRandomLog(1);
  const path = '/data/orders-0/00000000000000000000.log';
  expect(await readFileRange(log, 0n, maxBytes, log.logEndOffset)).toBeDefined();
  // The next read also brings this page into the page cache, although it returns only earlier batches.
  world.disk.flipBit(path, 100);
  world.disk.flipBit(path, 100);
  world.disk.flipBit(path, 70_000);

  const { length } = await readBatches(log, 0n, 30_000, log.logEndOffset);

  expect(length).toBeGreaterThan(0);
  expect(await readFileRange(log, 0n, maxBytes, log.logEndOffset)).toBeUndefined();
  expect(log.segments.damagedRanges).toHaveLength(1);
});

test.each([true, false])(
  'batches that leave the page cache during a send are read from disk and verified (corrupt on disk: %s)',
  async (isCorrupt) => {
    const { world, log } = await createRandomLog(1);
    const path = '/data/orders-0/00000000000000000000.log';
    const batches = (await readFileRange(log, 0n, maxBytes, log.logEndOffset))!;
    batches.open();
    const expected = batches.readNow(0, batches.length);
    const [start, length] = [50_001, 60_000];
    expect(batches.isInPageCache(start, length)).toBe(true);

    world.disk.flipBit(path, 70_000);
    if (!isCorrupt) world.disk.flipBit(path, 70_000);

    expect(batches.isInPageCache(start, length)).toBe(false);
    const read = batches.read(start, length);
    if (isCorrupt) await expect(read).rejects.toThrow('is corrupt');
    else expect((await read).equals(expected.subarray(start, start + length))).toBe(true);
    expect(batches.isInPageCache(start, length)).toBe(!isCorrupt);
    batches.close();
  },
);

test('after a detected eviction from the page cache, batches are verified again, even if another program reloads them', async () => {
  const { world, directory, log } = await createRandomLog(1);
  const path = '/data/orders-0/00000000000000000000.log';
  await directory.forgetEvictedRecords();
  expect(await readFileRange(log, 0n, maxBytes, log.logEndOffset)).toBeDefined();
  world.disk.flipBit(path, 70_000);

  await directory.forgetEvictedRecords();
  world.disk.readFile(path);

  expect(await readFileRange(log, 0n, maxBytes, log.logEndOffset)).toBeUndefined();
  expect(log.segments.damagedRanges).toHaveLength(1);
});

test('a response fails if its batches were evicted from the page cache and then truncated', async () => {
  const { world, log } = await createRandomLog(1);
  const batches = (await readFileRange(log, 0n, maxBytes, log.logEndOffset))!;
  batches.open();
  world.disk.flipBit('/data/orders-0/00000000000000000000.log', 70_000);

  await log.truncateTo(0n);

  await expect(batches.read(50_000, 60_000)).rejects.toThrow('was deleted');
  expect(log.failure).toBeUndefined();
  batches.close();
});

test('batches are read into memory if the log file cannot be opened for the page cache check', async () => {
  const { world, log } = await createRandomLog(1);
  world.disk.failNext('open', 'EMFILE', { path: '.log' });

  expect(await readFileRange(log, 0n, maxBytes, log.logEndOffset)).toBeUndefined();
  expect(await readFileRange(log, 0n, maxBytes, log.logEndOffset)).toBeDefined();
});

test('batches cannot be sent after they were truncated', async () => {
  const { log } = await createRandomLog(1);
  const batches = (await readFileRange(log, 0n, maxBytes, log.logEndOffset))!;

  await log.truncateTo(1n);

  expect(() => batches.open()).toThrow();
});

test('batches of a deleted topic are not sent from the files of a new topic with the same name', async () => {
  const { directory, log } = await createRandomLog(1);
  const batches = (await readFileRange(log, 0n, maxBytes, log.logEndOffset))!;

  await directory.deletePartition('orders', 0);
  const next = await directory.createPartition('orders', 0, 'bmV3LW9yZGVycy10b3BpYw', defaultLogConfig);
  next.append(batchOf(['x'.repeat(300_000)]), { leaderEpoch: 0, origin: 'client' });
  await next.flush();
  await waitForDisk();

  expect(() => batches.open()).toThrow('was truncated or deleted');
});

test('recent batches are not sent from the page cache, because they are in memory', async () => {
  const { log } = await createRandomLog(1);

  expect(await readFileRange(log, log.logEndOffset - 1n, maxBytes, log.logEndOffset)).toBeUndefined();
});
