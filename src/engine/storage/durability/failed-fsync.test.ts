import { describe, expect, test } from 'vitest';
import { maxWriteDelayMs } from '../disk/background-writes.ts';
import type { LogDirectoryOptions, PartitionLog } from '../index.ts';
import { produce, produceAndSync, producer } from '../journal/testing.ts';
import {
  batchOf,
  contentOf,
  createLog,
  openDirectory,
  segmentOffsetsOf,
  startWorld,
  sweepDiskSteps,
  topicId,
  type World,
  waitForDisk,
} from '../testing.ts';

const marker = '/data/.disk-failure';

/** Makes the fsync of a log file fail, which takes the data directory offline. Then restarts the process, but not the machine. */
async function restartAfterFailedFsync(world: World, log: PartitionLog): Promise<void> {
  world.disk.failNext('sync', 'EIO', { path: '.log' });
  await expect(log.syncFiles()).rejects.toThrow('is offline');
  world.disk = world.disk.restart();
}

async function contentAfterPowerFailure(world: World): Promise<string[]> {
  world.disk = world.disk.crash('strict');
  const directory = await openDirectory(world);
  expect(directory.failedPartitions()).toEqual([]);
  return contentOf(directory.partition('orders', 0)!);
}

describe('after a failed fsync and a restart, a power failure loses no acknowledged records (S2, S5)', () => {
  test('records in the journal survive a failed fsync, a restart and a power failure', async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    for (const text of ['a', 'b', 'c']) await produce(log, text);
    await restartAfterFailedFsync(world, log);
    const directory = await openDirectory(world);
    expect(await contentOf(directory.partition('orders', 0)!)).toEqual(['0:a', '1:b', '2:c']);

    expect(await contentAfterPowerFailure(world)).toEqual(['0:a', '1:b', '2:c']);
  });

  test('a retry of a batch whose fsync failed is acknowledged only when the batch is on disk', async () => {
    const world = startWorld();
    const { log } = await createLog(world, {}, { journalFileBytes: 0 });
    const batch = batchOf(['a'], { producerId: 7n, producerEpoch: 0, baseSequence: 0 });
    log.append(Buffer.from(batch), producer);
    await restartAfterFailedFsync(world, log);
    const restarted = (await openDirectory(world, { journalFileBytes: 0 })).partition('orders', 0)!;

    expect(restarted.append(Buffer.from(batch), producer)).toMatchObject({ firstOffset: 0n });
    await restarted.flush();

    expect(restarted.logEndOffset).toBe(1n);
    expect(await contentAfterPowerFailure(world)).toEqual(['0:a']);
  });

  test('records of the metadata log survive a failed fsync, a restart and a power failure', async () => {
    const world = startWorld();
    const isStrict = () => true;
    const { log } = await createLog(world, {}, { isStrict });
    await produce(log, 'a');
    log.append(batchOf(['b']), producer);
    await restartAfterFailedFsync(world, log);
    const restarted = (await openDirectory(world, { isStrict })).partition('orders', 0)!;
    expect(restarted.flushedOffset).toBe(2n);

    expect(await contentAfterPowerFailure(world)).toEqual(['0:a', '1:b']);
  });

  test.each([
    { records: 'in the journal', options: {} },
    { records: 'only in the log file', options: { journalFileBytes: 0 } },
  ])('records $records survive if the broker was killed before it could notice the failed fsync', async ({ options }) => {
    const world = startWorld();
    const { log } = await createLog(world, {}, options);
    for (const text of ['a', 'b']) await produce(log, text);
    log.append(batchOf(['c']), producer);
    await world.clock.advance(maxWriteDelayMs);
    await restartAfterFailedFsync(world, log);
    world.disk.remove(marker);
    // The restarted broker acknowledges a retry of this record without writing it again.
    expect((await openDirectory(world, options)).partition('orders', 0)!.flushedOffset).toBe(3n);

    expect(await contentAfterPowerFailure(world)).toEqual(['0:a', '1:b', '2:c']);
  });

  test('records of a topic with flush=os survive a failed fsync, a restart and a power failure', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { flush: 'os', segmentBytes: 200 });
    for (const text of ['a', 'b', 'c', 'd']) log.append(batchOf([text]), producer);
    await restartAfterFailedFsync(world, log);
    await openDirectory(world);

    expect(await contentAfterPowerFailure(world)).toEqual(['0:a', '1:b', '2:c', '3:d']);
  });

  test('records survive a failed fsync even if their log could not be read at the first restart', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { flush: 'os' });
    for (const text of ['a', 'b']) log.append(batchOf([text]), producer);
    await restartAfterFailedFsync(world, log);
    world.disk.failNext('open', 'EACCES', { path: 'orders-0/0', times: 1000 });
    expect((await openDirectory(world)).failedPartitions()).toHaveLength(1);
    world.disk.clearFailures();
    world.disk = world.disk.restart();
    await openDirectory(world);

    expect(await contentAfterPowerFailure(world)).toEqual(['0:a', '1:b']);
  });

  test('a power failure at any moment of the restart loses no records', async () => {
    await sweepDiskSteps(1, async (runPartly) => {
      const world = startWorld();
      const { log } = await createLog(world);
      for (const text of ['a', 'b']) await produce(log, text);
      await restartAfterFailedFsync(world, log);
      await runPartly(world.disk, openDirectory({ ...world }));

      expect(await contentAfterPowerFailure(world)).toEqual(['0:a', '1:b']);
    });
  });
});

test.each([
  '.log',
  '.index',
  '.timeindex',
  '.checksum',
  '.snapshot',
  'partition.metadata',
  'leader-epoch-checkpoint',
  'recovery-point-offset-checkpoint',
  'journal.0',
])('after a failed fsync of %s, the next start makes all files durable', async (path) => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  world.disk.failNext('sync', 'EIO', { path });
  const run = async () => {
    await produce(log, 'a');
    await produce(log, 'b');
    log.roll();
    await log.syncFiles();
    await produce(log, 'c');
    await directory.checkpoint();
  };
  await expect(run()).rejects.toThrow('EIO');
  expect(directory.state).toBe('offline');
  world.disk = world.disk.restart();

  const restarted = await openDirectory(world);
  await restarted.partition('orders', 0)?.syncFiles();

  expect(world.disk.files().filter(({ size, syncedBytes }) => syncedBytes < size)).toEqual([]);
  expect(world.disk.stat(marker)).toBeUndefined();
});

test('a failed fsync during recovery takes the data directory offline, and the next start succeeds (S5)', async () => {
  const world = startWorld();
  const { log } = await createLog(world);
  await produceAndSync(log, 'a');
  world.disk = world.disk.restart();
  const file = world.disk.open('/data/orders-0/00000000000000000000.log', 'write');
  file.write([Buffer.alloc(10, 1)], file.size);
  world.disk.failNext('sync', 'EIO', { path: '.log' });

  await expect(openDirectory(world)).rejects.toThrow('offline');
  world.disk = world.disk.restart();
  await openDirectory(world);

  expect(await contentAfterPowerFailure(world)).toEqual(['0:a']);
});

test('after a disk error, the next start replaces unsynced files with copies, because ext4 may lose overwritten blocks', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world, { segmentBytes: 200 }, { journalFileBytes: 0 });
  for (const text of ['a', 'b', 'c', 'd']) await produce(log, text);
  const expected = await contentOf(log);
  log.append(batchOf(['e']), producer);
  const unflushed = await directory.createPartition('orders', 1, topicId);
  unflushed.append(batchOf(['a']), producer);
  await restartAfterFailedFsync(world, log);
  const replaced: string[] = [];
  const { rename } = world.disk;
  world.disk.rename = (from, to) => {
    if (from === `${to}.tmp`) replaced.push(to);
    rename.call(world.disk, from, to);
  };

  const restarted = (await openDirectory(world)).partition('orders', 0)!;

  expect(replaced).toContain(`/data/orders-0/${String(segmentOffsetsOf(restarted).at(-1)).padStart(20, '0')}.log`);
  expect(replaced).toContain('/data/orders-1/partition.metadata');
  expect(await contentOf(restarted)).toEqual([...expected, '4:e']);
  expect(await contentAfterPowerFailure(world)).toEqual([...expected, '4:e']);
});

test('after a disk error, a broker that starts on a full disk rewrites the records in place instead of copying the files', async () => {
  const world = startWorld();
  const { log } = await createLog(world, {}, { journalFileBytes: 0 });
  await produce(log, 'a');
  log.append(batchOf(['b']), producer);
  await restartAfterFailedFsync(world, log);
  world.disk.setFreeBytes(0);
  const restarted = (await openDirectory(world, { journalFileBytes: 0 })).partition('orders', 0)!;
  expect(await contentOf(restarted)).toEqual(['0:a', '1:b']);
  await restarted.flush();
  world.disk.setFreeBytes(undefined);

  expect(await contentAfterPowerFailure(world)).toEqual(['0:a', '1:b']);
});

test('a failed write during recovery takes the data directory offline, and does not mean that the partition is corrupt', async () => {
  const world = startWorld();
  const { log } = await createLog(world);
  for (const text of ['a', 'b']) await produce(log, text);
  await restartAfterFailedFsync(world, log);
  world.disk.failNext('write', 'EIO', { path: 'orders-0/' });

  await expect(openDirectory(world)).rejects.toThrow('offline');
  world.disk = world.disk.restart();

  expect(await contentOf((await openDirectory(world)).partition('orders', 0)!)).toEqual(['0:a', '1:b']);
});

test('a failed fsync of a partition directory during recovery does not mean that the partition is corrupt', async () => {
  const world = startWorld();
  const { log } = await createLog(world);
  await produce(log, 'a');
  world.disk = world.disk.restart();
  world.disk.failNext('sync', 'EIO', { path: 'orders-0' });

  await expect(openDirectory(world)).rejects.toThrow('offline');
  world.disk = world.disk.restart();

  expect(await contentOf((await openDirectory(world)).partition('orders', 0)!)).toEqual(['0:a']);
});

/** Counts the bytes that the next start writes to log files. */
async function bytesWrittenByStart(world: World, options: Partial<LogDirectoryOptions> = {}): Promise<number> {
  const { open } = world.disk;
  let bytes = 0;
  const count = (path: string, buffers: readonly Uint8Array[]) => {
    if (/\.log(\.tmp)?$/.test(path)) for (const { length } of buffers) bytes += length;
  };
  world.disk.open = (path, mode) => {
    const file = open.call(world.disk, path, mode);
    const write = file.write.bind(file);
    file.write = (buffers, position) => {
      count(path, buffers);
      write(buffers, position);
    };
    const writeInBackground = file.writeInBackground.bind(file);
    file.writeInBackground = (buffers, position) => {
      count(path, buffers);
      return writeInBackground(buffers, position);
    };
    return file;
  };
  await openDirectory(world, options);
  return bytes;
}

test('recovery at startup rewrites only the records that may not be on disk', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  for (let index = 0; index < 100; index++) log.append(batchOf([`record ${index}`]), producer);
  await log.syncFiles();
  await directory.checkpoint();
  await produce(log, 'new');
  await world.clock.advance(maxWriteDelayMs);
  await waitForDisk();
  const { length } = batchOf(['new']);

  world.disk = world.disk.restart();
  expect(await bytesWrittenByStart(world)).toBe(length);
  world.disk = world.disk.restart();
  expect(await bytesWrittenByStart(world)).toBe(0);
  world.disk = world.disk.restart();
  await (await openDirectory(world)).close();
  expect(await bytesWrittenByStart(world)).toBe(0);
});

test('after a disk error, the next start rewrites the possibly unsynced records once, and copies no other log files', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world);
  const idle = await directory.createPartition('orders', 1, topicId);
  for (const each of [idle, log]) {
    await produce(each, 'old');
    await each.syncFiles();
  }
  await directory.checkpoint();
  await produce(log, 'new');
  await world.clock.advance(maxWriteDelayMs);
  await restartAfterFailedFsync(world, log);

  expect(await bytesWrittenByStart(world)).toBe(batchOf(['old']).length + batchOf(['new']).length);
});
