import { expect, test } from 'vitest';
import { batchOf, createLog, openDirectory, startWorld, topicId, waitForDisk } from '../testing.ts';

const path = '/data/orders-0/00000000000000000000.log';
const megabyte = 1024 * 1024;
const recordBytes = 20_000;

/** Creates a log of 8 MB and restarts it, so that no batch is verified. Counts the reads of its file. */
async function restartedLog({ sizes = Array<number>(400).fill(recordBytes), isSendable = true, recordsPerBatch = 1 } = {}) {
  const world = startWorld();
  const config = { maxMessageBytes: 10 * megabyte };
  const { directory: first, log: written } = await createLog(world, config);
  for (const size of sizes)
    written.append(batchOf(Array<string>(recordsPerBatch).fill('x'.repeat(size / recordsPerBatch))), { leaderEpoch: 0, origin: 'client' });
  await first.close();
  const reads = { count: 0, running: 0, maxRunning: 0 };
  const { open } = world.disk;
  world.disk.open = (opened, mode) => {
    const file = open.call(world.disk, opened, mode);
    const read = file.read.bind(file);
    file.read = (...args) => {
      reads.count++;
      reads.maxRunning = Math.max(reads.maxRunning, ++reads.running);
      return read(...args).finally(() => reads.running--);
    };
    return Object.defineProperty(file, 'isSendable', { value: isSendable });
  };
  const directory = await openDirectory(world, { config });
  reads.count = reads.maxRunning = 0;
  return { world, directory, log: directory.partition('orders', 0)!, reads };
}

test('a sequential consumer waits only for its first fetch, and each chunk is read once', async () => {
  const { log, reads } = await restartedLog();
  const waited: bigint[] = [];

  for (let offset = 0n; offset < 390n; ) {
    const loading = log.loadIntoPageCache(offset, megabyte);
    if (loading !== undefined) waited.push(offset);
    await loading;
    offset = log.findInPageCache(offset, megabyte, log.logEndOffset)!.endOffset;
    await waitForDisk();
  }

  expect(waited).toEqual([0n]);
  expect(reads.count).toBe(8);
});

test('many consumers share the reads of a chunk, and at most two reads run at the same time', async () => {
  const { log, reads } = await restartedLog();

  await Promise.all(Array.from({ length: 390 }, (_, offset) => log.loadIntoPageCache(BigInt(offset), megabyte)));

  expect(reads).toMatchObject({ count: 8, maxRunning: 2 });
});

test('a corrupt batch is never sent from the page cache, and the next read reports it', async () => {
  const { world, log } = await restartedLog();
  world.disk.flipBit(path, 500_000);

  await log.loadIntoPageCache(0n, megabyte);

  expect(log.findInPageCache(0n, megabyte, log.logEndOffset)).toBeUndefined();
  await expect(async () => log.read(0n, megabyte, log.logEndOffset)).rejects.toThrow('is corrupt');
});

test.each([true, false])('evicted chunks are verified again (corrupt on the disk: %s)', async (isCorrupt) => {
  const { world, log } = await restartedLog();
  await log.loadIntoPageCache(0n, megabyte);
  await waitForDisk();
  world.disk.flipBit(path, 500_000);
  if (!isCorrupt) world.disk.flipBit(path, 500_000);

  await log.loadIntoPageCache(0n, megabyte);

  expect(log.findInPageCache(0n, megabyte, log.logEndOffset) === undefined).toBe(isCorrupt);
});

test('a partition that is deleted and created again during a verification stays healthy', async () => {
  const { directory, log } = await restartedLog();

  const loading = log.loadIntoPageCache(0n, 8 * megabyte);
  await directory.deletePartition('orders', 0);
  const next = await directory.createPartition('orders', 0, topicId);
  await loading;

  expect(log.findInPageCache(0n, megabyte, 400n)).toBeUndefined();
  expect(next.failure).toBeUndefined();
  expect(directory.failedPartitions()).toEqual([]);
});

test('a truncation during a verification does not make the log corrupt', async () => {
  const { log } = await restartedLog();

  const loading = log.loadIntoPageCache(0n, 8 * megabyte);
  await log.truncateTo(70n);
  await loading;

  expect(log.failure).toBeUndefined();
});

test('a very large batch is left to a normal read', async () => {
  const { log, reads } = await restartedLog({ sizes: [5 * megabyte] });

  expect(log.loadIntoPageCache(0n, megabyte)).toBeUndefined();
  expect(reads.count).toBe(0);
});

test('nothing is read if the platform cannot send files', async () => {
  const { log, reads } = await restartedLog({ isSendable: false });

  expect(log.loadIntoPageCache(0n, megabyte)).toBeUndefined();
  expect(reads.count).toBe(0);
});

test('a batch with a corrupt base offset is not sent from the page cache, even if it is the only batch in its chunk', async () => {
  const { world, log } = await restartedLog({ sizes: Array<number>(6).fill(1_100_000), recordsPerBatch: 10 });
  const secondBatch = world.disk.contentOf(path).length / 6;
  world.disk.flipBit(path, secondBatch + 7); // the base offset changes from 10 to 11

  await log.loadIntoPageCache(0n, 4 * megabyte);

  expect(log.findInPageCache(0n, 4 * megabyte, log.logEndOffset)).toBeUndefined();
  await expect(async () => log.read(0n, 4 * megabyte, log.logEndOffset)).rejects.toThrow('is corrupt');
});

test.each([26n, 30n])('a corrupt batch below the log start offset %i does not make the log corrupt', async (logStartOffset) => {
  const { world, log } = await restartedLog();
  world.disk.flipBit(path, 510_000); // in the batch with offset 25
  log.highWatermark = log.logEndOffset;
  await log.incrementLogStartOffset(logStartOffset);

  await log.loadIntoPageCache(0n, megabyte);
  await log.loadIntoPageCache(logStartOffset, megabyte);

  expect(log.failure).toBeUndefined();
  expect(log.findInPageCache(logStartOffset, megabyte, log.logEndOffset)).toBeDefined();
});

test('records that the consumer may not read yet do not count as requested', async () => {
  const { log, reads } = await restartedLog();

  await log.loadIntoPageCache(0n, 8 * megabyte, 10n);
  await waitForDisk();

  expect(reads.count).toBe(1);
});

test('a fetch is left to a normal read if its chunks would make the queue too long', async () => {
  const { log } = await restartedLog({ sizes: Array<number>(80).fill(megabyte) });

  const first = log.loadIntoPageCache(0n, 50 * megabyte);
  const second = log.loadIntoPageCache(55n, 24 * megabyte);

  expect(first).toBeDefined();
  expect(second).toBeUndefined();
  await first;
  expect(log.loadIntoPageCache(55n, 24 * megabyte)).toBeDefined();
});
