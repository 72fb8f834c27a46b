import { describe, expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { batchesIn } from '#protocol';
import { maxWriteDelayMs } from '../disk/background-writes.ts';
import { CorruptLogError, type LogDirectory, NoSpaceError } from '../index.ts';
import { produce, producer } from '../journal/testing.ts';
import { batchOf, contentOf, createLog, openDirectory, readBatches, segmentOffsetsOf, startWorld, type World } from '../testing.ts';

const file = '/data/orders-0/00000000000000000000.log';
const damageOf = (directory: LogDirectory) => directory.partition('orders', 0)!.segments.damagedRanges;

/** A log of eight batches with one flushed record each. The data directory has no clean shutdown marker, because the broker was killed. */
async function logOfKilledProcess({ batches = 8, checkpoint = false, segmentBytes = 1_000_000 } = {}): Promise<World> {
  const world = startWorld();
  const { directory, log } = await createLog(world, { segmentBytes });
  for (let i = 0; i < batches; i++) {
    log.append(batchOf([`record ${i} ${'abcdefgh'.repeat(8)}`]), { leaderEpoch: 0, origin: 'client' });
    await (i === 0 ? log.syncFiles() : log.flush());
  }
  if (checkpoint) {
    await log.syncFiles();
    await directory.checkpoint();
  }
  // The records are in the journal at first, and reach the log file a little later.
  await world.clock.advance(maxWriteDelayMs);
  world.disk = world.disk.restart();
  return world;
}

/** File position of the n-th batch in the first segment, counted from 0. */
function filePositionOfBatch(world: World, n: number): number {
  return [...batchesIn(world.disk.readFile(file))].slice(0, n).reduce((bytes, batch) => bytes + batch.sizeInBytes, 0);
}

describe('recovery reports damage, and removes only an incomplete last write after a crash (S3, S4)', () => {
  test.each([
    { bit: 'the base offset', at: 6 },
    { bit: 'the length', at: 10 },
    { bit: 'the leader epoch', at: 14 },
    { bit: 'the magic', at: 16 },
    { bit: 'the checksum', at: 18 },
    { bit: 'a record', at: 90 },
  ])(
    'recovery reports a damaged range if a bit in $bit of a batch has flipped and valid batches follow, and changes no files',
    async ({ at }) => {
      const world = await logOfKilledProcess();
      world.disk.flipBit(file, filePositionOfBatch(world, 3) + at);
      const before = world.disk.readFile(file);

      const directory = await openDirectory(world);

      const expected = [{ startOffset: 3n, endOffset: 4n, fault: expect.stringContaining(`${file} is corrupt at offset 3`) }];
      expect(damageOf(directory)).toMatchObject(expected);
      expect(world.disk.readFile(file)).toEqual(before);
      await directory.close();
      expect(damageOf(await openDirectory(world))).toMatchObject(expected);
    },
  );

  test('recovery reports a damaged range if the last batch is corrupt and below the recovery point', async () => {
    const world = await logOfKilledProcess({ checkpoint: true });
    world.disk.flipBit(file, filePositionOfBatch(world, 7) + 90);

    const directory = await openDirectory(world);

    expect(damageOf(directory)).toMatchObject([{ startOffset: 7n, endOffset: 8n }]);
  });

  test('recovery detects a corrupt last batch of the metadata log, even before the first periodic checkpoint', async () => {
    const world = startWorld();
    const directory = await openDirectory(world);
    const log = await directory.createPartition('__cluster_metadata', 0, 'AAAAAAAAAAAAAAAAAAAAAQ');
    for (const text of ['a', 'b', 'c']) log.append(batchOf([text]), { leaderEpoch: 0, origin: 'raft-leader' });
    await log.flush();
    world.disk = world.disk.crash('strict');
    const path = '/data/__cluster_metadata-0/00000000000000000000.log';
    world.disk.flipBit(path, world.disk.stat(path)!.size - 3);

    const restarted = await openDirectory(world);

    expect(restarted.failedPartitions()[0]?.failure.message).toContain('below the recovery point 3');
  });

  test('if a log file ends below the recovery point, recovery reports a loss and restores the records from the journal', async () => {
    const world = await logOfKilledProcess({ checkpoint: true });
    world.disk.open(file, 'write').truncate(filePositionOfBatch(world, 5));

    const directory = await openDirectory(world);

    expect([directory.lostPartitions.length, directory.partition('orders', 0)!.logEndOffset]).toEqual([1, 8n]);
  });

  test('recovery removes an incomplete last write from the log: half a batch, followed by zeros', async () => {
    const world = await logOfKilledProcess();
    const handle = world.disk.open(file, 'write');
    const end = handle.size;
    handle.write([world.disk.readFile(file).subarray(0, 70), Buffer.alloc(5000)], end);

    const directory = await openDirectory(world);

    const log = directory.partition('orders', 0)!;
    expect(log.logEndOffset).toBe(8n);
    expect(world.disk.stat(file)?.size).toBe(end);
  });

  test('a fetch fails if the batch was corrupted after the broker has started', async () => {
    const world = await logOfKilledProcess();
    const directory = await openDirectory(world);
    const log = directory.partition('orders', 0)!;
    world.disk.flipBit(file, filePositionOfBatch(world, 3) + 90);

    expect(await readBatches(log, 0n, 300, 8n)).toHaveLength(filePositionOfBatch(world, 2));
    await expect(readBatches(log, 3n, 1000, 8n)).rejects.toThrow(`${file} is corrupt at offset 3`);

    expect(log.append(batchOf(['x']), { leaderEpoch: 0, origin: 'client' }).firstOffset).toBe(8n);
  });

  test('a read fails if it finds a valid batch at the wrong file position (S13)', async () => {
    const world = await logOfKilledProcess();
    const batch = world.disk.readFile(file).subarray(filePositionOfBatch(world, 1), filePositionOfBatch(world, 2));
    world.disk.open(file, 'write').write([Buffer.from(batch)], filePositionOfBatch(world, 4));

    const directory = await openDirectory(world);

    expect(damageOf(directory)[0]?.fault).toContain('base offset 1, expected 4');
  });

  test.each(['.index', '.timeindex', '.snapshot', 'leader-epoch-checkpoint', 'recovery-point-offset-checkpoint'])(
    'recovery detects and ignores a corrupt %s file (S8)',
    async (name) => {
      const world = startWorld();
      const { directory, log } = await createLog(world, { segmentBytes: 600, indexIntervalBytes: 50 });
      for (let i = 0; i < 20; i++)
        log.append(batchOf([`record ${i}`], { producerId: 5n, producerEpoch: 0, baseSequence: i }), {
          leaderEpoch: i >> 3,
          origin: 'client',
        });
      const content = await contentOf(log);
      await directory.close();
      for (const parent of ['/data', '/data/orders-0']) {
        for (const fileName of world.disk.list(parent))
          if (fileName.endsWith(name)) await world.disk.replace(`${parent}/${fileName}`, Buffer.from('\u0007garbage of some length'));
      }

      const restarted = (await openDirectory(world)).partition('orders', 0)!;

      expect(await contentOf(restarted)).toEqual(content);
      expect(restarted.epochs.entries).toEqual([0, 1, 2].map((epoch) => ({ epoch, startOffset: BigInt(epoch * 8) })));
      expect(restarted.producers.all[0]?.batches.map((batch) => batch.lastSequence)).toEqual([7, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
      expect((await restarted.reader.offsetOfMaxTimestamp())?.offset).toBe(0n);
    },
  );
});

describe('failed disk operations', () => {
  test.each(['EIO', 'ENOSPC'])('an fsync that fails with %s takes the data directory offline and is not retried (S5)', async (code) => {
    const world = startWorld();
    const { directory, log } = await createLog(world, {}, { maxJournalAppendBytes: 0 });
    const reasons: string[] = [];
    directory.onOffline((error) => reasons.push(error.errorName));
    log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' });
    world.disk.failNext('sync', code, { path: '.log' });

    await expect(Promise.all([log.flush(), log.flush()])).rejects.toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR' });

    expect(directory.state).toBe('offline');
    expect(reasons).toEqual(['KAFKA_STORAGE_ERROR']);
    await expect(log.flush()).rejects.toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR' });
    expect(() => log.append(batchOf(['b']), { leaderEpoch: 0, origin: 'client' })).toThrow('offline');
    expect(log.flushedOffset).toBe(0n);
    await directory.close();
    expect(world.disk.stat('/data/.kafka_cleanshutdown')).toBeUndefined();
  });

  test('a write that fails with an I/O error takes the data directory offline', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    world.disk.failNext('write', 'EIO');

    expect(() => log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' })).toThrow('offline');

    expect(directory.state).toBe('offline');
    expect(log.logEndOffset).toBe(0n);
  });

  test.each(['EMFILE', 'ENFILE'])(
    'if too many files are open (%s), an append that needs a new file fails, and succeeds later',
    async (code) => {
      const world = startWorld();
      const { directory, log } = await createLog(world, { segmentBytes: 150 });
      log.append(batchOf(['a'.repeat(50)]), { leaderEpoch: 0, origin: 'client' });
      world.disk.failNext('open', code);

      expect(() => log.append(batchOf(['b']), { leaderEpoch: 0, origin: 'client' })).toThrow('too many open files');

      expect(directory.state).toBe('online');
      log.append(batchOf(['c']), { leaderEpoch: 0, origin: 'client' });
      world.disk.failNext('open', code, { path: /index|snapshot/ });
      await log.syncFiles();
      await directory.close();
      expect(await contentOf((await openDirectory(world)).partition('orders', 0)!)).toEqual([`0:${'a'.repeat(50)}`, '1:c']);
    },
  );

  test('if too many files are open, the first append and flush of a log fail, and succeed later', async () => {
    for (let after = 0; after < 5; after++) {
      const world = startWorld();
      const { directory, log } = await createLog(world, {}, { maxJournalAppendBytes: 0 });
      world.disk.failNext('open', 'EMFILE', { path: 'orders-0', after });
      const append = async () => {
        if (log.logEndOffset === 0n) log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' });
        await log.flush();
      };
      await append().catch((error) => expect(String(error)).toContain('too many open files'));

      await append();

      expect([after, directory.state]).toEqual([after, 'online']);
      world.disk.clearFailures();
      world.disk = world.disk.crash('strict');
      expect(await contentOf((await openDirectory(world)).partition('orders', 0)!)).toEqual(['0:a']);
    }
  });

  test.each(['orders-0/partition.metadata', 'orders-0', ''])(
    'if the first fsync of /data/%s fails with ENOSPC, the directory goes offline, because a repeated fsync could lose records',
    async (path) => {
      const world = startWorld();
      const { directory, log } = await createLog(world);
      world.disk.failNext('sync', 'ENOSPC', { path: new RegExp(`^/data/?${path}$`) });
      log.append(batchOf(['a']), { leaderEpoch: 0, origin: 'client' });

      await expect(log.syncFiles()).rejects.toThrow('offline');

      expect(directory.state).toBe('offline');
    },
  );

  test('on a full disk, fetches succeed and appends fail with a retriable error until there is free space (S6)', async () => {
    const world = startWorld();
    const warnings: string[] = [];
    world.log = { ...silentLogger, child: () => world.log, warn: (_, message) => warnings.push(message) };
    const { directory, log } = await createLog(world);
    const append = (text: string) => log.append(batchOf([text]), { leaderEpoch: 0, origin: 'client' });
    append('a');
    await log.flush();
    await world.clock.advance(maxWriteDelayMs);
    world.disk.setFreeBytes(100);
    directory.monitor.check();

    const big = 'x'.repeat(5000);
    expect(() => append(big)).toThrow(NoSpaceError);
    expect(() => append(big)).toThrow(expect.objectContaining({ errorName: 'KAFKA_STORAGE_ERROR' }));
    expect(await contentOf(log)).toEqual(['0:a']);
    expect(directory.state).toBe('online');
    expect(warnings).toEqual(['the disk of /data is full (0 MB free): new records are rejected until there is space']);
    world.disk.setCapacity(undefined);
    append('b');
    await log.flush();

    world.disk = world.disk.crash('strict');
    const restarted = (await openDirectory(world)).partition('orders', 0)!;
    expect(await contentOf(restarted)).toEqual(['0:a', '1:b']);
  });

  test('nothing is appended if the write fails because the disk is full, although there seemed to be some space', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    await produce(log, 'a');
    world.disk.open('/other', 'create').write([Buffer.alloc(1_000_000)], 0);
    world.disk.setFreeBytes(100_000);
    directory.monitor.check();
    world.disk.failNext('write', 'ENOSPC', { path: '.log' });

    expect(() => log.append(batchOf(['b']), producer)).toThrow(NoSpaceError);

    expect(await contentOf(log)).toEqual(['0:a']);
    expect(directory.state).toBe('online');
  });

  test('a full disk still counts as full after a delayed deletion of the ballast file (reserved space) frees some space', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    world.disk.setCapacity(1_000_000);
    directory.monitor.check();
    world.disk.failNext('remove', 'EBUSY', { path: 'ballast' });

    directory.monitor.reportDiskFull();
    await world.disk.syncDirectory('/data');

    expect(() => log.append(batchOf(['a']), producer)).toThrow(NoSpaceError);
  });

  test('if writing buffered records to the log file fails on a full disk, the write is retried and new appends are rejected', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    await produce(log, 'a');
    await produce(log, 'b');
    world.disk.setCapacity(1_000_000);
    directory.monitor.check();
    world.disk.failNext('write', 'ENOSPC', { path: '.log' });

    await world.clock.advance(maxWriteDelayMs);

    expect(() => log.append(batchOf(['c']), producer)).toThrow(NoSpaceError);
    expect(await contentOf(log)).toEqual(['0:a', '1:b']);
    await world.clock.advance(500);
    await directory.close();
    const restarted = (await openDirectory(world)).partition('orders', 0)!;
    expect(await contentOf(restarted)).toEqual(['0:a', '1:b']);
  });

  test.each(['ENOSPC', 'EDQUOT'])(
    'a flush and a clean shutdown report a full disk if appended records cannot be written to the log file (%s)',
    async (code) => {
      const world = startWorld();
      const { directory, log } = await createLog(world);
      await produce(log, 'a');
      await produce(log, 'b');

      world.disk.failNext('write', code, { path: '.log' });
      await expect(log.syncFiles()).rejects.toThrow(NoSpaceError);
      expect(directory.state).toBe('online');
      world.disk.failNext('write', code, { path: '.log' });
      await directory.close();

      const restarted = (await openDirectory(world)).partition('orders', 0)!;
      expect(await contentOf(restarted)).toEqual(['0:a', '1:b']);
    },
  );

  test.each(['retention', 'DeleteRecords'])(
    '%s frees space on a full disk although appended records cannot be written to the log file yet',
    async (deletion) => {
      const world = startWorld();
      const { directory, log } = await createLog(world, { segmentBytes: 3000, retentionBytes: 2000, fileDeleteDelayMs: 0 });
      const append = () => log.append(batchOf(['x'.repeat(1500)]), { leaderEpoch: 0, origin: 'client' });
      for (let count = 0; count < 5; count++) append();
      await log.syncFiles();
      // This record creates the journal, which then has space for the next ones.
      append();
      await log.flush();
      await log.syncFiles();
      await directory.checkpoint();
      for (let count = 0; count < 3; count++) append();
      world.disk.setFreeBytes(0);
      directory.monitor.check();
      await log.flush();
      log.highWatermark = log.logEndOffset;

      if (deletion === 'retention') await directory.applyRetention();
      else await log.incrementLogStartOffset(8n);

      expect(segmentOffsetsOf(log)[0]).toBeGreaterThanOrEqual(7n);
      expect(await contentOf(log)).toHaveLength(Number(log.logEndOffset - log.logStartOffset));
    },
  );

  test.each([
    { next: 'with a journal', options: {} },
    { next: 'with log.journal.file.bytes=0', options: { journalFileBytes: 0 } },
  ])('after a kill, starting $next on a full disk keeps the old journal and reports the bytes needed', async ({ options }) => {
    const world = startWorld();
    const { log } = await createLog(world, {}, { journalFileBytes: 1024 * 1024 });
    // The last record fills most of the journal file, so that its unused part is too small for the log file.
    for (const text of ['a', 'b', 'c'.repeat(55_000)]) await produce(log, text);
    const expected = await contentOf(log);
    world.disk.setFreeBytes(0);
    let neededBytes = 0;
    for (const _kill of [1, 2]) {
      world.disk = world.disk.restart();
      const error = await openDirectory(world, options).then(String, String);
      neededBytes = Number(/Free (\d+) bytes/.exec(error)?.[1]);
      expect(neededBytes).toBeGreaterThan(55_000);
    }

    world.disk.setFreeBytes(neededBytes);
    await openDirectory(world, options);

    expect(world.disk.stat('/data/journal.0')).toBeUndefined();
    world.disk = world.disk.crash('strict');
    expect(await contentOf((await openDirectory(world, options)).partition('orders', 0)!)).toEqual(expected);
  });

  test('a data directory on a full disk can be opened and read, and accepts appends when there is free space', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { segmentBytes: 200 });
    for (const text of ['a', 'b', 'c']) log.append(batchOf([text.repeat(60)]), { leaderEpoch: 0, origin: 'client' });
    await log.syncFiles();
    world.disk = world.disk.crash('strict');
    world.disk.setCapacity(10);

    const restarted = (await openDirectory(world)).partition('orders', 0)!;

    expect(await contentOf(restarted)).toHaveLength(3);
    expect(() => restarted.append(batchOf(['d']), { leaderEpoch: 0, origin: 'client' })).toThrow(NoSpaceError);
    world.disk.setCapacity(undefined);
    expect(restarted.append(batchOf(['d']), { leaderEpoch: 0, origin: 'client' }).firstOffset).toBe(3n);
  });

  test.each(['ENOSPC', 'EMFILE'])(
    'a log that cannot be opened because of %s does not count as corrupt, and the next start opens it',
    async (code) => {
      const world = await logOfKilledProcess();
      world.disk.failNext('open', code, { path: '.log' });

      const [failed] = (await openDirectory(world)).failedPartitions();

      expect(failed!.failure).toMatchObject({ errorName: 'KAFKA_STORAGE_ERROR' });
      expect(failed!.failure).not.toBeInstanceOf(CorruptLogError);
      world.disk = world.disk.restart();
      expect((await openDirectory(world)).failedPartitions()).toEqual([]);
    },
  );

  test('if a log is found to be corrupt at any time during a clean shutdown, its acknowledged records are not lost', async () => {
    for (let turns = 0; turns < 60; turns++) {
      const world = startWorld();
      const { directory, log } = await createLog(world);
      for (const text of ['a', 'b']) {
        log.append(batchOf([text]), { leaderEpoch: 0, origin: 'client' });
        await log.flush();
      }

      const closed = directory.close();
      for (let turn = 0; turn < turns; turn++) await null;
      log.markCorrupt(new CorruptLogError('/data/orders-0', 'a read has found a corrupt batch'));
      await closed;

      const restarted = (await openDirectory(world)).partition('orders', 0)!;
      expect(await contentOf(restarted), `after ${turns} turns`).toEqual(['0:a', '1:b']);
    }
  });

  test('a read error marks offsets as damaged until they are readable, but a read error at startup fails the partition', async () => {
    const world = await logOfKilledProcess();
    const directory = await openDirectory(world);
    const log = directory.partition('orders', 0)!;
    world.disk.failNext('read', 'EIO', { path: '.log', times: 100 });

    await expect(readBatches(log, 0n, 100, 8n)).rejects.toThrow(
      `offsets 0 to 7 are damaged: ${file} is corrupt at offset 0: bytes that cannot be read`,
    );

    world.disk.clearFailures();
    directory.damagedLogs.checkAgain(log);
    expect(await contentOf(log)).toHaveLength(8);
    world.disk = world.disk.restart();
    world.disk.failNext('read', 'EIO', { path: '.log' });
    expect((await openDirectory(world)).failedPartitions()[0]?.failure.message).toContain(`${file} cannot be read`);
  });
});
