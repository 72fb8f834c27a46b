import { describe, expect, test } from 'vitest';
import { NodeDisk, nodePlatform } from '#platform';
import { buildRecordBatch } from '#protocol';
import {
  checkMetaProperties,
  defaultLogConfig,
  LogDirectory,
  type PartitionLog,
  readMetaProperties,
  writeMetaProperties,
} from '../index.ts';
import { delaySyncs, journaledLog, produceAndSync } from '../journal/testing.ts';
import {
  batchOf,
  contentOf,
  createLog,
  openDirectory,
  readBatches,
  startWorld,
  textsOf,
  topicId,
  type World,
  waitForDisk,
} from '../testing.ts';

/** Closes and reopens the data directory, so that reads come from disk and not from the tail cache. */
async function reopenLog(world: World, directory: LogDirectory): Promise<PartitionLog> {
  await directory.close();
  return (await openDirectory(world, { config: { indexIntervalBytes: 100 } })).partition('orders', 0)!;
}

const producerAppend = { leaderEpoch: 0, origin: 'client' } as const;

describe('opening and closing a data directory', () => {
  test('a second broker cannot open a locked data directory', async () => {
    const world = startWorld();
    await openDirectory(world);

    await expect(openDirectory(world)).rejects.toThrow('The data directory /data is in use');
  });

  test('the data directory of another cluster or broker is rejected, and the error contains both ids', async () => {
    const world = startWorld();
    expect(readMetaProperties(world.disk, '/data')).toBeUndefined();
    const ours = { clusterId: 'oUohu7IoRUqt4XLMfOEuOw', nodeId: 3, directoryId: 'Lh1EJPLq8SPAIyW0Fezucg' };
    await writeMetaProperties(world.disk, '/data', ours);

    const found = readMetaProperties(world.disk, '/data')!;

    expect(found).toEqual(ours);
    expect(() => checkMetaProperties('/data', found, { clusterId: 'another', nodeId: 3 })).toThrow(
      '/data belongs to cluster oUohu7IoRUqt4XLMfOEuOw, not to cluster another',
    );
    expect(() => checkMetaProperties('/data', found, { nodeId: 4 })).toThrow('/data belongs to broker 3, not to broker 4');
  });

  test('opening a data directory deletes the clean shutdown marker, so a later crash counts as an unclean shutdown (KAFKA-10471)', async () => {
    const world = startWorld();
    const { directory } = await createLog(world);
    await directory.close({ brokerEpoch: 42n });
    expect(world.disk.readFile('/data/.kafka_cleanshutdown').toString()).toBe('{"version":0,"brokerEpoch":42}');

    await openDirectory(world);
    world.disk = world.disk.crash('strict');

    expect((await openDirectory(world)).lastCleanShutdown).toBeUndefined();
  });

  test('after a broker was killed, the next start fsyncs topic ids that may be only in the page cache (S9)', async () => {
    const world = startWorld();
    await openDirectory(world);
    // Simulate a broker that is killed while it creates a partition, before any fsync.
    world.disk.makeDirectory('/data/orders-0');
    const file = world.disk.open('/data/orders-0/partition.metadata', 'create');
    file.write([Buffer.from(`version: 0\ntopic_id: ${topicId}`)], 0);
    world.disk = world.disk.restart();

    const log = (await openDirectory(world, { journalFileBytes: 0 })).partition('orders', 0)!;
    log.append(batchOf(['a']), producerAppend);
    await log.flush();
    world.disk = world.disk.crash('strict');

    const restarted = await openDirectory(world);
    expect(restarted.failedPartitions()).toEqual([]);
    expect(await contentOf(restarted.partition('orders', 0)!)).toEqual(['0:a']);
  });

  test('after a broker was killed, the next start fsyncs a new data directory that may be only in the page cache (S9)', async () => {
    const world = startWorld();
    world.disk.makeDirectory('/data');
    world.disk = world.disk.restart();

    const log = await (await openDirectory(world)).createPartition('orders', 0, topicId);
    log.append(batchOf(['a']), producerAppend);
    await log.flush();
    world.disk = world.disk.crash('strict');

    expect((await openDirectory(world)).partition('orders', 0)?.topicId).toBe(topicId);
  });

  test('deleting a partition that waits for a flush does not take the data directory offline', async () => {
    const world = startWorld();
    const directory = await openDirectory(world, { parallelSyncs: 1, maxJournalAppendBytes: 0 });
    const busy = await directory.createPartition('busy', 0, topicId);
    const deletedLog = await directory.createPartition('orders', 0, topicId);
    busy.append(batchOf(['a']), producerAppend);
    deletedLog.append(batchOf(['b']), producerAppend);
    const syncs = [busy.flush(), deletedLog.flush()];

    const deleted = directory.deletePartition('orders', 0);
    await Promise.allSettled([...syncs, deleted]);

    expect(directory.state).toBe('online');
    expect(busy.flushedOffset).toBe(1n);
  });

  test('a deleted partition is gone immediately, and its files are removed after file.delete.delay.ms, even after a restart', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    log.append(batchOf(['a']), producerAppend);
    await log.syncFiles();
    await directory.checkpoint();

    await directory.deletePartition('orders', 0);
    const log2 = await directory.createPartition('orders', 0, 'bmV3IG9yZGVycyB0b3BpYw');
    expect(log2.logEndOffset).toBe(0n);
    log2.append(batchOf(['b']), producerAppend);
    await log2.flush();
    world.disk = world.disk.crash('strict');

    const restarted = await openDirectory(world);
    expect(restarted.failedPartitions()).toEqual([]);
    expect(restarted.partition('orders', 0)?.topicId).toBe('bmV3IG9yZGVycyB0b3BpYw');
    expect(await contentOf(restarted.partition('orders', 0)!)).toEqual(['0:b']);
    expect(world.disk.list('/data').filter((name) => name.endsWith('-delete'))).toHaveLength(1);
    await world.clock.advance(60_000);
    expect(world.disk.list('/data').filter((name) => name.endsWith('-delete'))).toEqual([]);
  });

  test.each(['leader-epoch-checkpoint', 'recovery-point-offset-checkpoint', 'log-start-offset-checkpoint'])(
    'a topic that is deleted and recreated while %s is being written keeps its new records after a power failure',
    async (file) => {
      const world = startWorld();
      const { directory, log } = await createLog(world);
      for (let offset = 0; offset < 10; offset++) log.append(batchOf(['old']), { leaderEpoch: 0, origin: 'client' });
      await log.syncFiles();
      log.highWatermark = 10n;
      const disk = Promise.withResolvers<void>();
      delaySyncs(world, file, () => disk.promise);
      log.append(batchOf(['old']), { leaderEpoch: 1, origin: 'client' });
      log.syncFiles().catch(() => {});
      directory.checkpoint().catch(() => {});
      log.incrementLogStartOffset(8n).catch(() => {});
      await waitForDisk();

      await directory.deletePartition('orders', 0);
      const creation = directory.createPartition('orders', 0, 'YW5vdGhlci10b3BpYy1pZA');
      await waitForDisk();
      disk.resolve();
      const created = await creation;
      created.append(batchOf(['new']), { leaderEpoch: 0, origin: 'client' });
      await created.flush();
      world.disk = world.disk.crash('strict');

      const restarted = await openDirectory(world);
      expect(restarted.failedPartitions()).toEqual([]);
      expect(await contentOf(restarted.partition('orders', 0)!)).toEqual(['0:new']);
    },
  );

  test('if the disk has no space to rename the directory of a deleted partition, the deletion is repeated', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    log.append(batchOf(['old']), { leaderEpoch: 0, origin: 'client' });
    await log.flush();
    world.disk.failNext('rename', 'ENOSPC', { path: 'orders-0', times: 3 });

    await expect(directory.deletePartition('orders', 0)).rejects.toThrow('disk of /data is full');
    expect(await contentOf(directory.partition('orders', 0)!)).toEqual(['0:old']);
    await directory.deletePartition('orders', 0);

    const created = await directory.createPartition('orders', 0, topicId);
    created.append(batchOf(['new']), { leaderEpoch: 0, origin: 'client' });
    expect(await contentOf(created)).toEqual(['0:new']);
  });

  test('records that are acknowledged during a shutdown survive a power failure after the shutdown', async () => {
    for (let turns = 0; turns < 60; turns += 4) {
      const world = startWorld();
      const { directory, log } = await journaledLog(world);
      const closing = directory.close();
      for (let turn = 0; turn < turns; turn++) await null;
      const appending = (async () => {
        log.append(batchOf(['late']), { leaderEpoch: 0, origin: 'client' });
        await log.flush();
      })();
      const isAcknowledged = await appending.then(
        () => true,
        () => false,
      );
      await closing;
      world.disk = world.disk.crash('strict');

      const content = await contentOf((await openDirectory(world)).partition('orders', 0)!);
      expect([turns, ...content]).toEqual([turns, '0:first', ...(isAcknowledged ? ['1:late'] : [])]);
    }
  });

  test('a partition directory whose creation was interrupted is removed at the next start', async () => {
    const world = startWorld();
    await (await openDirectory(world)).close();
    world.disk.makeDirectory('/data/orders-0');
    world.disk.open('/data/orders-0/partition.metadata', 'create').close();

    const directory = await openDirectory(world);

    expect(directory.partition('orders', 0)).toBeUndefined();
    await expect(directory.createPartition('orders', 0, topicId)).resolves.toMatchObject({ logEndOffset: 0n });
  });

  test('creating a partition does no fsync, and the partition survives a power failure after its first flush', async () => {
    const world = startWorld();
    let syncs = 0;
    const { syncDirectory } = world.disk;
    world.disk.syncDirectory = (path) => {
      syncs++;
      return syncDirectory.call(world.disk, path);
    };
    const directory = await openDirectory(world);
    const before = syncs;
    const [used] = await Promise.all(['used', 'unused'].map((topic) => directory.createPartition(topic, 0, topicId)));
    expect(syncs).toBe(before);

    used!.append(batchOf(['a']), producerAppend);
    await used!.flush();
    world.disk = world.disk.crash('strict');

    const restarted = await openDirectory(world);
    expect(restarted.partitions().map(({ name }) => name)).toEqual(['used-0']);
    await expect(restarted.createPartition('unused', 0, topicId)).resolves.toMatchObject({ logEndOffset: 0n });
  });

  test("a new partition's directory is renamed to -stray if a power failure has removed its topic id but left some records", async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    log.updateConfig({ ...log.config, flush: 'os' });
    log.append(batchOf(['a']), producerAppend);
    world.disk.open('/data/orders-0/partition.metadata', 'create').close();
    world.disk = world.disk.restart();

    const restarted = await openDirectory(world);

    expect(restarted.failedPartitions()).toEqual([]);
    expect(world.disk.list('/data').filter((name) => name.endsWith('-stray'))).toHaveLength(1);
    await expect(restarted.createPartition('orders', 0, topicId)).resolves.toMatchObject({ logEndOffset: 0n });
  });

  test('concurrent flushes of many partitions all succeed and reuse the open files', async () => {
    const world = startWorld();
    const directory = await openDirectory(world);
    const logs = await Promise.all([0, 1, 2, 3, 4, 5].map((partition) => directory.createPartition('orders', partition, topicId)));
    for (const log of logs) await produceAndSync(log, 'first');
    let openedFiles = 0;
    const { open } = world.disk;
    for (const log of logs) log.append(batchOf(['a']), producerAppend);
    world.disk.open = (path, mode) => {
      openedFiles++;
      return open.call(world.disk, path, mode);
    };

    await Promise.all(logs.flatMap((log) => [log.syncFiles(), log.syncFiles(), log.syncFiles()]));

    expect(logs.map((log) => log.flushedOffset)).toEqual([2n, 2n, 2n, 2n, 2n, 2n]);
    expect(openedFiles).toBe(0);
  });

  test('with flush=os, a flush resolves without waiting for the disk', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { flush: 'os' });
    log.append(batchOf(['a']), producerAppend);

    await log.flush();

    expect([log.config.flush, log.flushedOffset, log.recoveryPoint]).toEqual(['os', 1n, 0n]);
  });

  test('after a change to flush=os, records appended before or after the change survive if the broker is killed', async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    log.append(batchOf(['a']), producerAppend);
    await log.flush();
    log.append(batchOf(['b']), producerAppend);
    await log.flush();
    log.append(batchOf(['c']), producerAppend);

    log.updateConfig({ ...defaultLogConfig, flush: 'os' });
    log.roll();
    log.append(batchOf(['d']), producerAppend);

    await log.flush();
    expect(log.flushedOffset).toBe(4n);
    world.disk = world.disk.restart();
    const restarted = (await openDirectory(world)).partition('orders', 0)!;
    expect(await contentOf(restarted)).toEqual(['0:a', '1:b', '2:c', '3:d']);
  });

  test('after a switch to flush=os on a full disk, buffered records do not count as flushed until they are written to the file', async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    log.append(batchOf(['a']), producerAppend);
    await log.flush();
    log.append(batchOf(['b']), producerAppend);
    world.disk.failNext('write', 'ENOSPC', { path: '.log', times: 100 });

    log.updateConfig({ ...defaultLogConfig, flush: 'os' });

    expect(log.flushedOffset).toBe(1n);
    await expect(log.flush()).rejects.toThrow('is full');
    world.disk.clearFailures();
    await log.flush();
    expect(log.flushedOffset).toBe(2n);
    world.disk = world.disk.restart();
    expect(await contentOf((await openDirectory(world)).partition('orders', 0)!)).toEqual(['0:a', '1:b']);
  });
});

describe('retention of a log', () => {
  test('retention deletes only whole segments below the high watermark, and these segments stay deleted after a crash (S11)', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { segmentBytes: 200, retentionMs: 1000, fileDeleteDelayMs: 5000 });
    for (const text of ['a', 'b', 'c', 'd', 'e'])
      log.append(batchOf([text.repeat(60)]), { leaderEpoch: text === 'e' ? 1 : 0, origin: 'client' });
    await log.syncFiles();
    await world.clock.advance(2000);
    expect(await log.applyRetention(world.clock.now())).toBe(0);

    log.highWatermark = 3n;
    expect(await log.applyRetention(world.clock.now())).toBe(3);

    expect(log.logStartOffset).toBe(3n);
    expect(log.epochs.entries).toEqual([
      { epoch: 0, startOffset: 3n },
      { epoch: 1, startOffset: 4n },
    ]);
    await expect(readBatches(log, 2n, 100, 5n)).rejects.toThrow(expect.objectContaining({ errorName: 'OFFSET_OUT_OF_RANGE' }));
    expect(world.disk.list('/data/orders-0')).toContain('00000000000000000000.log.deleted');
    await world.clock.advance(5000);
    expect(world.disk.list('/data/orders-0').filter((name) => name.endsWith('.deleted'))).toEqual([]);
    world.disk = world.disk.crash('hostile');
    const restarted = (await openDirectory(world)).partition('orders', 0)!;
    expect([restarted.logStartOffset, restarted.logEndOffset]).toEqual([3n, 5n]);
  });

  test('retention also deletes the active segment if all its records have expired', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { retentionMs: 1000 });
    log.append(batchOf(['a']), producerAppend);
    log.highWatermark = 1n;
    await world.clock.advance(2000);

    await log.applyRetention(world.clock.now());

    expect([log.logStartOffset, log.logEndOffset, log.segments.size]).toEqual([1n, 1n, 0]);
    expect(log.append(batchOf(['b']), producerAppend).firstOffset).toBe(1n);
  });

  test('retention.bytes limits the size of the log', async () => {
    const { log } = await createLog(startWorld(), { segmentBytes: 200, retentionBytes: 400, retentionMs: -1 });
    for (let i = 0; i < 10; i++) log.append(batchOf(['x'.repeat(60)]), producerAppend);
    log.highWatermark = 10n;

    await log.applyRetention(0);

    expect(log.segments.size).toBeGreaterThanOrEqual(400);
    expect(log.segments.size).toBeLessThan(600);
  });

  test('retention.bytes also deletes records whose timestamps are not valid dates', async () => {
    const config = { segmentBytes: 200, retentionBytes: 0, retentionMs: -1, messageTimestampAfterMaxMs: 2n ** 63n - 1n };
    const { log } = await createLog(startWorld(), config);
    for (const text of ['x', 'y']) log.append(batchOf([text.repeat(60)], { timestamp: 9e15 }), producerAppend);
    log.highWatermark = 2n;

    expect(await log.applyRetention(0)).toBe(2);
  });

  test('a new log start offset survives a crash once incrementLogStartOffset has resolved', async () => {
    const world = startWorld();
    const { log } = await createLog(world);
    for (const text of ['a', 'b', 'c']) log.append(batchOf([text]), producerAppend);
    await log.flush();
    await expect(log.incrementLogStartOffset(2n)).rejects.toMatchObject({ errorName: 'OFFSET_OUT_OF_RANGE' });
    log.highWatermark = 3n;

    await log.incrementLogStartOffset(2n);
    world.disk = world.disk.crash('strict');

    const restarted = (await openDirectory(world)).partition('orders', 0)!;
    expect([restarted.logStartOffset, restarted.logEndOffset]).toEqual([2n, 3n]);
    expect(await contentOf(restarted)).toEqual(['2:c']);
  });
});

describe('the topic configuration of a log', () => {
  test.each([
    { config: { maxMessageBytes: 100 }, origin: 'coordinator', error: 'MESSAGE_TOO_LARGE' },
    { config: { segmentBytes: 100 }, origin: 'client', error: 'RECORD_LIST_TOO_LARGE' },
  ] as const)('with $config, a larger batch of a $origin is rejected with $error', async ({ config, origin, error }) => {
    const { log } = await createLog(startWorld(), config);

    expect(() => log.append(batchOf(['x'.repeat(200)]), { ...producerAppend, origin })).toThrow(
      expect.objectContaining({ errorName: error }),
    );
    expect(log.logEndOffset).toBe(0n);
  });

  test('LogAppendTime replaces the timestamps of a batch', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { messageTimestampType: 'LogAppendTime' });

    const info = log.append(
      batchOf(['a', 'b'], { compression: 'gzip', producerId: 4n, producerEpoch: 1, baseSequence: 0 }),
      producerAppend,
    );

    expect(info.logAppendTimeMs).toBe(world.clock.now());
    const bytes = await readBatches(log, 0n, 1000, 2n);
    expect(textsOf(bytes)).toEqual(['0:a', '1:b']);
    expect(log.producers.all).toMatchObject([{ producerId: 4n, producerEpoch: 1, lastTimestamp: BigInt(world.clock.now()) }]);
  });
});

describe('reading a log', () => {
  test.each(['cache', 'file'])(
    'a read from the %s returns only whole batches, and returns the first batch even if it exceeds the maximum size',
    async (from) => {
      const world = startWorld();
      const created = await createLog(world, { indexIntervalBytes: 100 });
      for (let i = 0; i < 30; i += 3) created.log.append(batchOf([`${i}`, `${i + 1}`, `${i + 2}`]), producerAppend);
      const log = from === 'cache' ? created.log : await reopenLog(world, created.directory);
      expect(log.read({ fetchOffset: 0n, maxBytes: 1, upTo: 30n }) instanceof Promise).toBe(from === 'file');
      const size = log.segments.size / 10;

      expect(textsOf(await readBatches(log, 4n, 1, 30n))).toEqual(['3:3', '4:4', '5:5']);
      expect(await readBatches(log, 4n, 1, 30n, false)).toHaveLength(0);
      expect(textsOf(await readBatches(log, 4n, size * 2.5, 30n))).toHaveLength(6);
      expect(textsOf(await readBatches(log, 4n, 10_000, 8n))).toEqual(['3:3', '4:4', '5:5']);
      expect(await readBatches(log, 4n, 10_000, 5n)).toHaveLength(0);
      expect(textsOf(await readBatches(log, 27n, 10_000, 30n))).toEqual(['27:27', '28:28', '29:29']);
      expect(await readBatches(log, 30n, 10_000, 30n)).toHaveLength(0);
      await expect(readBatches(log, 31n, 1, 30n)).rejects.toThrow(expect.objectContaining({ errorName: 'OFFSET_OUT_OF_RANGE' }));
    },
  );

  test('a fetch during a truncation returns only records that remain in the log', async () => {
    const world = startWorld();
    const created = await createLog(world);
    for (let i = 0; i < 10; i++) created.log.append(batchOf([`old ${i}`]), producerAppend);
    const log = await reopenLog(world, created.directory);

    const reading = readBatches(log, 4n, 10_000, 100n);
    const truncated = log.truncateTo(5n);
    log.append(batchOf(['new']), { leaderEpoch: 1, origin: 'client' });

    await truncated;
    expect(textsOf(await reading)).toEqual(['4:old 4']);
    expect(textsOf(await readBatches(log, 5n, 10_000, 100n))).toEqual(['5:new']);
  });

  test('ListOffsets by timestamp finds the exact record within a batch', async () => {
    const { log } = await createLog(startWorld(), { segmentBytes: 400, indexIntervalBytes: 100 });
    for (let i = 0; i < 20; i++) {
      const records = [0, 1, 2].map((n) => ({ value: `${i}`, timestamp: 1000 + i * 30 + n * 10 }));
      log.append(buildRecordBatch({ records, compression: 'gzip' }), producerAppend);
    }

    for (const timestamp of [0n, 1000n, 1001n, 1010n, 1234n, 1590n]) {
      const expected = timestamp < 1000n ? 0n : (timestamp - 1000n + 9n) / 10n;
      expect(await log.reader.offsetForTimestamp(timestamp)).toEqual({
        offset: expected,
        timestamp: 1000n + expected * 10n,
        leaderEpoch: 0,
      });
    }
    expect(await log.reader.offsetForTimestamp(1591n)).toBeUndefined();
  });
});

test("a follower's log has the same records, offsets and epochs as the leader's", async () => {
  const leader = (await createLog(startWorld(), { segmentBytes: 400 })).log;
  for (let i = 0; i < 20; i++) leader.append(batchOf([`${i}`]), { leaderEpoch: i >> 2, origin: 'client' });
  const world = startWorld();
  const { log: follower } = await createLog(world, { segmentBytes: 300 });

  while (follower.logEndOffset < 20n) follower.appendAsFollower(await readBatches(leader, follower.logEndOffset, 1000, 20n));
  await follower.flush();

  expect(await contentOf(follower)).toEqual(await contentOf(leader));
  expect(follower.epochs.entries).toEqual(leader.epochs.entries);
  expect(follower.endOffsetForEpoch(2)).toEqual({ leaderEpoch: 2, endOffset: 12n });
  expect(() => follower.appendAsFollower(batchOf(['x'], { baseOffset: 25n, leaderEpoch: 9 }))).toThrow('base offset 25, expected 20');
  await follower.truncateFullyAndStartAt(100n);
  expect(follower.appendAsFollower(batchOf(['y'], { baseOffset: 100n, leaderEpoch: 9 }))).toMatchObject({
    firstOffset: 100n,
    lastOffset: 100n,
  });
  await follower.flush();
  world.disk = world.disk.crash('hostile');
  expect(await contentOf((await openDirectory(world)).partition('orders', 0)!)).toEqual(['100:y']);
  await waitForDisk();
});

test('a log on a real disk keeps its records after a crash and a clean shutdown', async () => {
  const disk = new NodeDisk();
  const path = `/tmp/kafka-lite-storage-test-${process.pid}`;
  try {
    const first = await LogDirectory.open({ platform: nodePlatform(), path });
    await expect(LogDirectory.open({ platform: nodePlatform(), path })).rejects.toThrow(path);
    const log = await first.createPartition('orders', 0, topicId, { ...defaultLogConfig, segmentBytes: 5000 });
    for (let i = 0; i < 100; i++) log.append(batchOf([`${i}`.repeat(20)]), producerAppend);
    await log.flush();
    const content = await contentOf(log);
    first.halt();

    const second = await LogDirectory.open({ platform: nodePlatform(), path });
    expect(await contentOf(second.partition('orders', 0)!)).toEqual(content);
    await second.close({ brokerEpoch: 1n });

    const third = await LogDirectory.open({ platform: nodePlatform(), path });
    expect(third.lastCleanShutdown).toEqual({ brokerEpoch: 1n });
    expect(await contentOf(third.partition('orders', 0)!)).toEqual(content);
    await third.close();
  } finally {
    disk.removeDirectory(path);
  }
});
