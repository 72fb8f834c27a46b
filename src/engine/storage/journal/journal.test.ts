import { expect, test } from 'vitest';
import { DiskError } from '#platform';
import { KafkaError } from '#protocol';
import { DurationHistogram } from '#util';
import { CorruptLogError } from '../index.ts';
import { batchOf, createLog, openDirectory, startWorld, topicId, waitForDisk } from '../testing.ts';
import { blockBytes } from './frame.ts';
import { Journal } from './journal.ts';
import { readJournal } from './read-journal.ts';
import { contentAfterPowerFailure, delaySyncs, journaledLog, produce, produceAndSync, producer } from './testing.ts';

const journalFiles = ['/data/journal.0', '/data/journal.1'];

test('one fsync makes the new records of all partitions durable', async () => {
  const world = startWorld();
  const directory = await openDirectory(world);
  const logs = await Promise.all([0, 1, 2, 3, 4].map((partition) => directory.createPartition('orders', partition, topicId)));
  await Promise.all(logs.map((log) => produceAndSync(log, 'first')));
  let syncs = 0;
  const observe = (event: { kind: string }) => void (event.kind === 'sync' && syncs++);
  await produce(logs[0]!, 'creates the journal');
  world.disk.observe(observe);

  await Promise.all(logs.map((log) => produce(log, 'second')));

  expect(syncs).toBe(1);
  expect(logs.map((log) => log.flushedOffset)).toEqual([3n, 2n, 2n, 2n, 2n]);
});

test('after a power failure, the journal restores records that are missing in the log files', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  for (const text of ['b', 'c', 'd']) await produce(log, text);
  log.append(batchOf(['not flushed']), producer);

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b', '2:c', '3:d']);
  // The first start has deleted the journal, so the restored records must be in the log files now.
  expect(journalFiles.map((path) => world.disk.stat(path))).toEqual([undefined, undefined]);
  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b', '2:c', '3:d']);
});

test('a journal file is overwritten only after all logs with records in that file were fsynced', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  const expected = ['0:first'];
  for (let offset = 1; offset < 80; offset++) {
    await produce(log, `record ${offset}`);
    expected.push(`${offset}:record ${offset}`);
  }

  expect(journalFiles.every((path) => world.disk.stat(path)!.size > 0)).toBe(true);
  expect(await contentAfterPowerFailure(world)).toEqual(expected);
});

test('records in the journal count as flushed as soon as earlier records that bypassed the journal were fsynced', async () => {
  const world = startWorld();
  delaySyncs(world, 'orders-0/00000000000000000000.log', waitForDisk);
  const { directory, log } = await journaledLog(world);
  const other = await directory.createPartition('orders', 1, topicId);
  await produceAndSync(other, 'first');
  const tooLargeForJournal = 'x'.repeat(40_000);
  log.append(batchOf([tooLargeForJournal]), producer);
  const flushed = log.flush();
  await Promise.resolve();
  log.append(batchOf(['c']), producer);
  // This makes the last record durable in the journal, before the log file contains the previous one.
  await produce(other, 'second');
  expect(log.flushedOffset).toBe(1n);

  await flushed;

  expect(log.flushedOffset).toBe(3n);
});

test.each([false, true])(
  'records that arrive during a journal commit share the next commit, and fail if the running commit fails (failure: %s)',
  async (firstFails) => {
    const world = startWorld();
    const syncs: (() => void)[] = [];
    delaySyncs(world, 'journal', () => new Promise((resolve) => syncs.push(resolve)));
    const { log } = await journaledLog(world);
    const flushes: Promise<void>[] = [];
    for (const text of ['b', 'c', 'd']) {
      flushes.push(produce(log, text));
      await waitForDisk();
    }
    const outcomes = Promise.allSettled(flushes);
    expect(syncs.length).toBe(1);

    if (firstFails) world.disk.failNext('sync', 'EIO', { path: 'journal' });
    syncs[0]!();
    await waitForDisk();
    expect(log.flushedOffset).toBe(firstFails ? 1n : 2n);
    syncs[1]?.();

    expect((await outcomes).map(({ status }) => status)).toEqual(Array(3).fill(firstFails ? 'rejected' : 'fulfilled'));
    expect(syncs.length).toBe(firstFails ? 1 : 2);
  },
);

test('if the journal fails to write a truncation entry, it writes the entry again before any records added meanwhile', async () => {
  const { disk, clock } = startWorld();
  disk.makeDirectory('/data');
  const slowWrite = Promise.withResolvers<void>();
  let delay = Promise.resolve();
  const journal = new Journal({
    ...{ disk, clock, directory: '/data', fileBytes: 1 << 20, configuredBytes: 1 << 20, syncTimes: new DurationHistogram() },
    track: (write) => write().finally(() => delay),
    handleError: (error) => new KafkaError('KAFKA_STORAGE_ERROR', String(error)),
  });
  const log = { topic: 'orders', topicId, partition: 0, syncedOffset: 0n, journaled() {}, notJournaled() {}, async syncFiles() {} };
  journal.start();
  journal.add(log, 0n, 1n, batchOf(['old']));
  await journal.commit();
  delay = slowWrite.promise;
  disk.failNext('write', 'ENOSPC', { path: 'journal' });
  journal.forget(log, 1n, 0n);
  const failed = expect(journal.commit()).rejects.toThrow('ENOSPC');
  await waitForDisk();

  journal.add(log, 0n, 1n, batchOf(['new']));
  slowWrite.resolve();
  await failed;
  await journal.commit();

  const entries = await Array.fromAsync(readJournal(disk, '/data'), ({ from, to, topic }) => topic ?? `${from} to ${to}`);
  expect(entries).toEqual(['orders', '0 to 1', '1 to 0', 'orders', '0 to 1']);
});

test.each(['the journal', 'a log file'])(
  'producers get an error immediately when the directory goes offline while an fsync of %s hangs',
  async (file) => {
    const world = startWorld();
    delaySyncs(world, file === 'the journal' ? 'journal' : 'orders-0/00000000000000000000.log', () => new Promise(() => {}));
    const { directory, log } =
      file === 'the journal' ? await journaledLog(world) : await createLog(world, {}, { maxJournalAppendBytes: 0 });
    const other = await directory.createPartition('orders', 1, topicId);
    const produced = produce(log, 'b');
    await waitForDisk();

    world.disk.failNext('sync', 'EIO', { path: 'orders-1' });
    await expect(produceAndSync(other, 'first')).rejects.toThrow('EIO');

    await expect(produced).rejects.toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR' });
  },
);

test.each(['ENOSPC', 'EDQUOT'])('if there is no space for the journal (%s), the records are fsynced in the log files', async (code) => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  world.disk.failNext('write', code, { path: 'journal' });

  await produce(log, 'b');
  await produce(log, 'c');

  expect(log.flushedOffset).toBe(3n);
  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b', '2:c']);
});

test('if the write of a frame reports an error but reaches the disk, recovery still finds the later frames', async () => {
  const world = startWorld();
  let [fails, hangs] = [false, false];
  delaySyncs(world, 'journal.0', async () => (hangs && world.disk.stat(journalFiles[1]!) ? new Promise(() => {}) : undefined));
  const { open } = world.disk;
  world.disk.open = (path, mode) => {
    const file = open.call(world.disk, path, mode);
    const write = file.writeInBackground.bind(file);
    file.writeInBackground = async (...parameters) => {
      await write(...parameters);
      if (fails && path.includes('journal')) throw new DiskError('ENOSPC', path, 'no space for the zeros after the frame');
    };
    return file;
  };
  const { log } = await journaledLog(world);
  // The first file has space for 8 blocks. The failed frame takes the last one, and the next frame needs two.
  for (let offset = 1; offset <= 7; offset++) await produce(log, `record ${offset}`);
  fails = true;
  await produce(log, 'failed in the journal');
  fails = false;
  await world.clock.advance(20_000);
  // After a switch, the first file stays valid until its erased header is on disk.
  hangs = true;

  await produce(log, 'x'.repeat(5000));

  expect(await contentAfterPowerFailure(world)).toHaveLength(10);
});

test('a clean shutdown leaves no journal', async () => {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  await produce(log, 'b');
  await directory.close();

  expect(world.disk.list('/data').filter((name) => name.startsWith('journal'))).toEqual([]);
  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b']);
});

test('if the disk has no space for a large frame, flush waits for the log files', async () => {
  const world = startWorld();
  const { log } = await journaledLog(world);
  await produce(log, 'b');
  log.append(batchOf(['x'.repeat(3000)]), producer);
  const flushed = log.flush();
  world.disk.failNext('write', 'ENOSPC', { path: 'journal' });
  log.append(batchOf(['x'.repeat(3000)]), producer);

  await flushed;

  expect(log.flushedOffset).toBe(4n);
});

test('if the disk has no space to create the journal, the data directory stays online', async () => {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  const flushed = produce(log, 'b');
  world.disk.failNext('open', 'ENOSPC', { path: 'journal' });

  await produce(log, 'x'.repeat(5000));
  await flushed;

  expect(log.flushedOffset).toBe(3n);
  expect(directory.state).toBe('online');
});

test('a partition can be deleted if the disk has no space for the journal', async () => {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  await produce(log, 'b');
  world.disk.failNext('write', 'ENOSPC', { path: 'journal', times: 2 });

  await directory.deletePartition('orders', 0);
  await world.clock.advance(log.config.fileDeleteDelayMs);

  expect(world.disk.list('/data').filter((name) => name.startsWith('orders'))).toEqual([]);
  // If the partition was created now, the journal could restore the deleted records into it.
  await expect(directory.createPartition('orders', 0, topicId)).rejects.toThrow('disk of /data is full');
  world.disk.clearFailures();
  await produce(await directory.createPartition('orders', 0, topicId), 'new');
  expect(await contentAfterPowerFailure(world)).toEqual(['0:new']);
});

test('after the data directory was closed, the journal writes nothing', async () => {
  for (let turns = 0; turns < 20; turns++) {
    const world = startWorld();
    const { directory, log } = await journaledLog(world);
    // The first file has space for 8 frames, so the next frame is written to the other file.
    for (let offset = 1; offset <= 8; offset++) await produce(log, `record ${offset}`);
    produce(log, 'record 9').catch(() => {});
    for (let turn = 0; turn < turns; turn++) await null;
    directory.halt();
    const sizes = () => journalFiles.map((path) => world.disk.stat(path)?.size);
    const before = sizes();
    await waitForDisk();

    expect(sizes()).toEqual(before);
  }
});

test('the journal is kept at shutdown if a corrupt partition could not be flushed', async () => {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  await produce(log, 'b');
  log.markCorrupt(new CorruptLogError('/data/orders-0', 'corrupt'));
  await directory.close();

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', '1:b']);
});

test('a large frame stays intact if the journal frees its idle buffers before that frame is on disk', async () => {
  const world = startWorld();
  const { log } = await createLog(world, {}, { journalFileBytes: 64 * 1024 * 1024 });
  await produceAndSync(log, 'first');
  const texts = ['a', 'b', 'c'].map((letter) => letter.repeat(400_000));
  await produce(log, texts[0]!);
  await waitForDisk();
  log.append(batchOf([texts[1]!]), producer);

  await world.clock.advance(1000);
  await produce(log, texts[2]!);

  expect(await contentAfterPowerFailure(world)).toEqual(['0:first', ...texts.map((text, index) => `${index + 1}:${text}`)]);
});

test('a log with many new records is fsynced early, before the journal switches to its other file', async () => {
  const world = startWorld();
  const { log } = await createLog(world, {}, { journalFileBytes: 64 * 1024 * 1024 });
  await produceAndSync(log, 'first');
  for (let megabytes = 0; megabytes < 5; megabytes += 0.5) await produce(log, 'x'.repeat(500_000));
  await waitForDisk();

  expect(log.recoveryPoint).toBeGreaterThan(1n);
});

test.each([
  { partitions: 2, expectedBytes: 1024 * 1024 },
  { partitions: 128, expectedBytes: 2048 * 1024 },
  { partitions: 300, expectedBytes: 4096 * 1024 },
])(
  'with $partitions active partitions and a limit of 4 MiB, the journal switches files after $expectedBytes bytes',
  async ({ partitions, expectedBytes }) => {
    const world = startWorld();
    const directory = await openDirectory(world, { journalFileBytes: 4096 * 1024, maxJournalAppendBytes: 100 });
    const logs = await Promise.all(Array.from({ length: partitions }, (_, index) => directory.createPartition('orders', index, topicId)));
    // These records bypass the journal, so that each later frame takes one block.
    await Promise.all(logs.map((log) => produce(log, 'x'.repeat(4000))));

    let frames = 0;
    while (world.disk.stat('/data/journal.1') === undefined) await produce(logs[frames++ % partitions]!, 'record');

    expect((frames - 1) * blockBytes).toBe(expectedBytes);
  },
);

test('the active journal file can grow to its maximum size while the logs in the previous journal file are being fsynced', async () => {
  const world = startWorld();
  let hangs = false;
  delaySyncs(world, '.log', async () => (hangs ? new Promise(() => {}) : undefined));
  const { log } = await createLog(world, {}, { journalFileBytes: 64 * blockBytes });
  await produceAndSync(log, 'first');
  hangs = true;

  // The first file takes 16 frames. A record that does not fit into the journal would wait for the log file forever.
  for (let frames = 0; frames < 16 + 64; frames++) await produce(log, 'record');

  expect(await contentAfterPowerFailure(world)).toHaveLength(1 + 16 + 64);
});

test('on a small volume, the journal switches files when the active file reaches 1/64 of the volume', async () => {
  const world = startWorld();
  world.disk.setCapacity(64 * 100 * blockBytes);
  const { log } = await createLog(world, {}, { journalFileBytes: 256 * 1024 * 1024 });
  await produceAndSync(log, 'first');

  let frames = 0;
  for (; world.disk.stat('/data/journal.1') === undefined; frames++) await produce(log, 'record');

  expect(frames - 1).toBe(100);
});

test('if the journal is removed while a commit waits for a slow fsync, the commit does not write to the journal', async () => {
  const { disk, clock } = startWorld();
  disk.makeDirectory('/data');
  const slowSyncs = Promise.withResolvers<void>();
  const journal = new Journal({
    ...{ disk, clock, directory: '/data', fileBytes: 1 << 20, configuredBytes: 1 << 20, syncTimes: new DurationHistogram() },
    track: (sync) => sync().then(() => slowSyncs.promise),
    handleError: (error) => new KafkaError('KAFKA_STORAGE_ERROR', String(error)),
  });
  const log = { topic: 'orders', topicId, partition: 0, syncedOffset: 0n, journaled() {}, notJournaled() {}, async syncFiles() {} };
  journal.start();
  const commits: Promise<void>[] = [];
  for (let offset = 0n; offset < 2n; offset++) {
    journal.add(log, offset, offset + 1n, Buffer.from('records'));
    commits.push(journal.commit());
    await waitForDisk();
  }

  await journal.remove();
  slowSyncs.resolve();
  await Promise.all(commits);

  expect(disk.list('/data')).toEqual([]);
});
