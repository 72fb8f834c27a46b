import { expect, onTestFinished, test, vi } from 'vitest';
import { BackgroundWrites } from '../disk/background-writes.ts';
import type { LogDirectory } from '../index.ts';
import { batchOf, contentOf, openDirectory, startWorld, sweepDiskSteps, topicId, waitForDisk } from '../testing.ts';
import { contentAfterPowerFailure, delaySyncs, journaledLog, produce, produceAndSync, producer } from './testing.ts';

/** Number of records of one log that fill a journal file, because each takes a frame of 4 KiB. */
const framesPerFile = 8;

const never = () => new Promise<void>(() => {});

/** Creates another log, and appends to it until the journal switches to its other file. */
async function fillJournalFile(directory: LogDirectory): Promise<void> {
  const other = await directory.createPartition('orders', 1, topicId);
  await produceAndSync(other, 'other 0');
  for (let offset = 1; offset <= framesPerFile; offset++) await produce(other, `other ${offset}`);
  await waitForDisk();
}

test('the journal keeps the records of a partition that cannot be read at startup, and restores them later', async () => {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  const other = await directory.createPartition('orders', 1, topicId);
  for (const each of [log, other]) for (const text of ['b', 'c']) await produce(each, text);
  const metadata = '/data/orders-0/partition.metadata';

  world.disk = world.disk.crash('strict');
  for (const start of [1, 2]) {
    world.disk.failNext('open', 'EACCES', { path: 'orders-0/0', times: 100 });
    const restarted = await openDirectory(world);
    expect([start, restarted.failedPartitions().length, world.disk.stat(metadata) !== undefined]).toEqual([start, 1, true]);
    expect(await contentOf(restarted.partition('orders', 1)!)).toEqual(['0:b', '1:c']);
    world.disk.clearFailures();
    await restarted.close();
    world.disk = world.disk.crash('strict');
  }

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b', '2:c']);
  expect(world.disk.list('/data').filter((name) => name.startsWith('journal'))).toEqual([]);
});

test('the journal keeps no records of readable partitions if the topic id of another partition is unknown', async () => {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  for (const text of ['b', 'c', 'd']) await produce(log, text);
  const corrupt = await directory.createPartition('corrupt', 0, 'YW5vdGhlci10b3BpYy1pZA');
  await produceAndSync(corrupt, 'a');
  await directory.checkpoint();
  world.disk = world.disk.restart();
  world.disk.remove('/data/corrupt-0/partition.metadata');

  const restarted = await openDirectory(world);
  expect(restarted.failedPartitions()).toMatchObject([{ topic: 'corrupt', topicId: undefined }]);
  await restarted.partition('orders', 0)!.truncateTo(2n);

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b']);
});

test('the journal does not restore the records of a corrupt partition into the log that has replaced it', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  for (const text of ['b', 'c']) await produce(log, text);
  world.disk = world.disk.crash('strict');
  world.disk.failNext('open', 'EACCES', { path: 'orders-0/0', times: 100 });
  const restarted = await openDirectory(world);
  world.disk.clearFailures();

  await restarted.renameToStray('orders', 0);
  const replacement = await restarted.createPartition('orders', 0, topicId);
  await produce(replacement, 'new');

  expect(await contentAfterPowerFailure(world)).toEqual(['0:new']);
});

test('the journal does not restore truncated records', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  for (const text of ['b', 'c', 'd', 'e']) await produce(log, text);
  await log.truncateTo(2n);
  await produce(log, 'new c');

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b', '2:new c']);
});

test('the journal does not restore the records of a deleted partition into a new one with the same topic id', async () => {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  await produce(log, 'old');
  const deleting = directory.deletePartition('orders', 0);
  const created = await directory.createPartition('orders', 0, topicId);
  await deleting;
  await produce(created, 'new');

  expect(await contentAfterPowerFailure(world)).toEqual(['0:new']);
});

test('a power failure during the restart after a kill loses no records', async () => {
  await sweepDiskSteps(1, async (runPartly) => {
    const world = startWorld();
    const { log } = await journaledLog(world);
    await produce(log, 'b');
    world.disk = world.disk.restart();
    await runPartly(world.disk, openDirectory({ ...world }));

    expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b']);
  });
});

test.each([false, true])(
  'records behind a lost end of the log are quarantined, despite a power failure (unreadable before: %s)',
  async (wasUnreadable) => {
    await sweepDiskSteps(1, async (runPartly) => {
      const world = startWorld();
      await (await journaledLog(world)).directory.close();
      const log = (await openDirectory(world)).partition('orders', 0)!;
      for (const text of ['second', 'third']) await produce(log, text);
      world.disk = world.disk.crash('strict');
      if (wasUnreadable) {
        world.disk.failNext('open', 'EACCES', { path: 'orders-0/0', times: 100 });
        await openDirectory({ ...world });
        world.disk.clearFailures();
        world.disk = world.disk.crash('strict');
      }
      const file = world.disk.open('/data/orders-0/00000000000000000000.log', 'write');
      file.truncate(file.size - 2);
      await file.sync();
      await runPartly(world.disk, openDirectory({ ...world }));

      expect(await contentAfterPowerFailure(world)).toEqual([]);
      world.disk = world.disk.crash('strict');
      const quarantined = world.disk.files().filter(({ path }) => /orders-0\..*-stray\/.*\.log\./.test(path));
      expect(quarantined.map(({ path }) => world.disk.contentOf(path).toString('latin1'))).toContainEqual(
        expect.stringMatching(/second.*third/s),
      );
    });
  },
);

test('records behind an unflushed gap were never acknowledged, so they are not reported as a loss', async () => {
  const world = startWorld();
  let isHanging = false;
  delaySyncs(world, 'orders-0/00000000000000000000.log', async () => (isHanging ? never() : undefined));
  const { directory, log } = await journaledLog(world);
  const other = await directory.createPartition('orders', 1, topicId);
  await produceAndSync(other, 'first');
  isHanging = true;
  log.append(batchOf(['too large for the journal'.repeat(2_000)]), producer);
  void log.flush();
  await Promise.resolve();
  log.append(batchOf(['behind the gap']), producer);
  await produce(other, 'commits the journal');
  world.disk = world.disk.crash('strict');
  expect(world.disk.contentOf('/data/journal.0').includes('behind the gap')).toBe(true);

  const { quarantine, lostPartitions } = await openDirectory(world);

  expect([quarantine.items, lostPartitions]).toEqual([[], []]);
});

test('after DeleteRecords in the middle of a batch, a power failure does not lose the rest of the batch', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  log.append(batchOf(['b', 'c', 'd']), producer);
  await log.flush();
  log.highWatermark = 4n;
  await log.incrementLogStartOffset(2n);

  world.disk = world.disk.crash('strict');
  const restarted = (await openDirectory(world)).partition('orders', 0)!;

  expect(restarted).toMatchObject({ logStartOffset: 2n, logEndOffset: 4n });
});

test('after DeleteRecords in the middle of a batch that is flushed later, a power failure does not lose the rest of the batch', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  log.append(batchOf(['b', 'c', 'd']), producer);
  log.highWatermark = 4n;
  await log.incrementLogStartOffset(2n);
  await log.flush();

  world.disk = world.disk.crash('strict');
  const restarted = (await openDirectory(world)).partition('orders', 0)!;

  expect(restarted).toMatchObject({ logStartOffset: 2n, logEndOffset: 4n });
});

test('after DeleteRecords in the middle of a batch, a change to flush=os does not let a power failure remove the rest of the batch', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  log.append(batchOf(['b', 'c', 'd']), producer);
  await log.flush();
  await produce(log, 'e');
  log.highWatermark = 5n;
  log.updateConfig({ ...log.config, flush: 'os' });
  await log.incrementLogStartOffset(2n);

  expect(await contentAfterPowerFailure(world)).toEqual(['1:b', '2:c', '3:d', '4:e']);
});

test('after DeleteRecords in the middle of a batch during a truncation, a power failure does not remove the rest of the batch', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  log.append(batchOf(['b', 'c', 'd']), producer);
  await log.flush();
  for (const text of ['e', 'f']) await produce(log, text);
  log.highWatermark = 5n;
  const { syncDirectory } = world.disk;
  world.disk.syncDirectory = (path) => (path === '/data/orders-0' ? never() : syncDirectory.call(world.disk, path));
  void log.truncateTo(5n);
  await waitForDisk();
  void log.incrementLogStartOffset(2n);
  await waitForDisk();
  world.disk.syncDirectory = syncDirectory;

  const content = await contentAfterPowerFailure(world);
  expect(content.slice(0, 5)).toEqual(['0:first', '1:b', '2:c', '3:d', '4:e']);
});

test('if DeleteRecords has deleted all records, a kill and a later power failure do not remove new records', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  await produce(log, 'b');
  log.highWatermark = 2n;
  await log.incrementLogStartOffset(2n);
  world.disk = world.disk.restart();
  const restarted = (await openDirectory(world)).partition('orders', 0)!;
  await produce(restarted, 'new');

  expect(await contentAfterPowerFailure(world)).toEqual(['2:new']);
});

test('the journal does not restore records that were truncated after the journal has switched to its other file', async () => {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  for (const text of ['b', 'c', 'd', 'e']) await produce(log, text);
  await fillJournalFile(directory);
  await log.truncateTo(2n);
  await produce(log, 'new c');

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b', '2:new c']);
});

test('the journal does not restore truncated records if the disk was full during the truncation', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  for (const text of ['b', 'c', 'd', 'e']) await produce(log, text);
  world.disk.failNext('write', 'ENOSPC', { path: 'journal' });
  await expect(log.truncateTo(2n)).rejects.toThrow('disk of /data is full');
  await log.flush();

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b']);
});

test('a power failure while the journal is deleted does not restore truncated records', async () => {
  for (let seed = 0; seed < 20; seed++) {
    const world = { ...startWorld(seed), maxJournalAppendBytes: Number.POSITIVE_INFINITY };
    const { directory, log } = await journaledLog(world);
    for (const text of ['b', 'c', 'd', 'e']) await produce(log, text);
    // The journal keeps its first file until all logs with records in it are on disk.
    let hangs = false;
    delaySyncs(world, 'orders-1/00000000000000000000.log', async () => (hangs ? never() : undefined));
    const other = await directory.createPartition('orders', 1, topicId);
    await produce(other, 'other 0');
    hangs = true;
    for (let offset = 1; offset <= framesPerFile; offset++) await produce(other, `other ${offset}`);
    await log.truncateTo(2n);
    const disk = world.disk.restart();
    const { syncDirectory } = disk;
    const hasJournal = () => disk.stat('/data/journal.0') !== undefined && disk.stat('/data/journal.1') !== undefined;
    disk.syncDirectory = (path) => (hasJournal() ? syncDirectory.call(disk, path) : never());
    void openDirectory({ ...world, disk });
    while (hasJournal()) await waitForDisk();
    world.disk = disk.crash('hostile');

    const restarted = await openDirectory(world);
    expect(await contentOf(restarted.partition('orders', 0)!)).toEqual(['0:first', '1:b']);
  }
});

test('a power failure during the first write to a reused journal file does not prevent the start', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  const expected = ['0:first'];
  for (let offset = 1; offset <= framesPerFile + 2; offset++) {
    await produce(log, `record ${offset}`);
    expected.push(`${offset}:record ${offset}`);
  }
  await waitForDisk();
  world.disk = world.disk.crash('strict');
  // The next frame would start at position 0. The power failure has preserved only its second block.
  const file = world.disk.open('/data/journal.0', 'write');
  file.write([Buffer.alloc(4096, 1)], 4096);
  await file.sync();

  expect(await contentAfterPowerFailure(world)).toEqual(expected);
});

test('the journal does not restore records if another program has appended to the log in the meantime', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  for (const text of ['b', 'c', 'd']) await produce(log, text);
  world.disk = world.disk.crash('strict');
  const journal = world.disk.readFile('/data/journal.0');
  world.disk.remove('/data/journal.0');
  const directory = await openDirectory(world, { journalFileBytes: 0 });
  const changed = directory.partition('orders', 0)!;
  changed.append(batchOf(['new b']), { ...producer, leaderEpoch: 1 });
  await changed.flush();
  directory.halt();
  await world.disk.replace('/data/journal.0', journal);

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:new b']);
});

test('if a part of the journal is missing, the later file is quarantined, and the directory counts as outdated', async () => {
  const world = startWorld();
  // The journal cannot overwrite its first file before the log is on disk.
  let hangs = false;
  delaySyncs(world, 'orders-0/00000000000000000000.log', async () => (hangs ? never() : undefined));
  const { log } = await journaledLog(world);
  hangs = true;
  for (let offset = 1; offset <= framesPerFile + 2; offset++) await produce(log, `record ${offset}`);
  world.disk = world.disk.crash('strict');
  world.disk.flipBit('/data/journal.0', (framesPerFile - 1) * 4096 + 100);

  const directory = await openDirectory(world);

  expect([directory.lastBrokerEpoch, directory.partition('orders', 0)!.logEndOffset]).toEqual([0n, BigInt(framesPerFile)]);
  expect(directory.quarantine.items.at(-1)!.reason).toContain('frame 8 is missing before /data/journal.1');
});

test('the journal keeps the records of a deleted partition until the deletion is durable', async () => {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  await fillJournalFile(directory);
  await produce(log, 'b');
  const { syncDirectory } = world.disk;
  world.disk.syncDirectory = never;
  void directory.deletePartition('orders', 0);
  world.disk.syncDirectory = syncDirectory;
  const other = directory.partition('orders', 1)!;
  for (let offset = 0; offset <= framesPerFile; offset++) await produce(other, `other ${offset}`);
  await waitForDisk();

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b']);
});

test('recovery keeps only a part of a large journal in memory if writes to the log files are slow', async () => {
  const world = startWorld();
  const options = { journalFileBytes: 8 * 1024 * 1024, tailCacheBytes: 256 * 1024 };
  const log = await (await openDirectory(world, options)).createPartition('orders', 0, topicId);
  for (let offset = 0; offset < 25; offset++) await produce(log, 'x'.repeat(40_000));
  world.disk = world.disk.crash('strict');
  const { open } = world.disk;
  world.disk.open = (path, mode) => {
    const file = open.call(world.disk, path, mode);
    const write = file.writeInBackground.bind(file);
    file.writeInBackground = (buffers, position) => new Promise(setImmediate).then(() => write(buffers, position));
    return file;
  };
  let maxUnwrittenBytes = 0;
  const { added } = BackgroundWrites.prototype;
  const spy = vi.spyOn(BackgroundWrites.prototype, 'added');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: BackgroundWrites, file, bytes) {
    maxUnwrittenBytes = Math.max(maxUnwrittenBytes, file.unwrittenBytes);
    added.call(this, file, bytes);
  });

  const restarted = await openDirectory(world, options);

  expect(await contentOf(restarted.partition('orders', 0)!)).toHaveLength(25);
  expect(maxUnwrittenBytes).toBeGreaterThan(0);
  expect(maxUnwrittenBytes).toBeLessThan(options.tailCacheBytes);
});
