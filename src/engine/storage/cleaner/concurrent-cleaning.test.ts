import { describe, expect, test } from 'vitest';
import { buildEndTransactionMarker, buildRecordBatch, type RecordInput } from '#protocol';
import { defaultLogConfig, type LogConfig, type LogDirectory, type PartitionLog } from '../index.ts';
import {
  createLog,
  openDirectory,
  readBatches,
  segmentOffsetsOf,
  startWorld,
  sweepMicrotasks,
  textsOf,
  topicId,
  type World,
  waitForDisk,
} from '../testing.ts';
import { compactedTopicConfig, latestValues, readAllBatches, readCommittedRecords } from './testing.ts';

const producerAppend = { leaderEpoch: 0, origin: 'client' } as const;
const put = (key: string, value: string): RecordInput => ({ key, value });
/** Text that makes each record large, so that a few records fill a segment. */
const padding = 'x'.repeat(100);

interface DirtyLog {
  world: World;
  directory: LogDirectory;
  log: PartitionLog;
}

/** A log with 16 records that have only four different keys, in several segments. All records are committed and on disk. */
async function createDirtyLog(config: Partial<LogConfig> = {}, options: Parameters<typeof createLog>[2] = {}): Promise<DirtyLog> {
  const world = startWorld();
  const { directory, log } = await createLog(world, { ...compactedTopicConfig, ...config }, options);
  for (let i = 0; i < 16; i++) appendBatch(log, [put(`key ${i % 4}`, `${i} ${padding}`)]);
  await rollAndCommit(log);
  return { world, directory, log };
}

function appendBatch(log: PartitionLog, records: readonly RecordInput[]): void {
  log.append(buildRecordBatch({ records, timestamp: 1_700_000_000_000 }), producerAppend);
}

async function rollAndCommit(log: PartitionLog): Promise<void> {
  log.roll();
  await log.syncFiles();
  log.highWatermark = log.logEndOffset;
}

const latestValuePerKey = new Map([12, 13, 14, 15].map((i) => [`key ${i % 4}`, `${i} ${padding}`]));

function incompleteFiles({ disk }: World): string[] {
  return disk.list('/data/orders-0').filter((name) => name.endsWith('.cleaned') || name.endsWith('.swap'));
}

describe('fetches during a compaction', () => {
  test('a fetch succeeds although compaction replaces the segment that it reads', async () => {
    await sweepMicrotasks(3, async (runPartly) => {
      const { log, directory } = await createDirtyLog({}, { tailCacheBytes: 2000 });
      const cleaning = directory.clean();
      await runPartly(cleaning);
      const reading = readAllBatches(log);
      await cleaning;
      expect(latestValues((await reading).flatMap((batch) => [...batch.records()]))).toEqual(latestValuePerKey);
    });
  });

  test('after compaction the tail cache returns no records of aborted transactions', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world, compactedTopicConfig);
    const producer = { producerId: 7n, producerEpoch: 0, isTransactional: true };
    log.append(buildRecordBatch({ records: [put('a', 'aborted')], timestamp: 1, baseSequence: 0, ...producer }), producerAppend);
    log.append(buildEndTransactionMarker({ type: 'ABORT', coordinatorEpoch: 1, timestamp: 1, ...producer }), {
      leaderEpoch: 0,
      origin: 'coordinator',
    });
    appendBatch(log, [put('a', 'kept')]);
    log.append(buildRecordBatch({ records: [put('b', 'kept')], timestamp: 1, baseSequence: 1, ...producer }), producerAppend);
    log.append(buildEndTransactionMarker({ type: 'COMMIT', coordinatorEpoch: 1, timestamp: 1, ...producer }), {
      leaderEpoch: 0,
      origin: 'coordinator',
    });
    await rollAndCommit(log);
    appendBatch(log, [put('c', 'in the active segment')]);

    for (let i = 0; i < 2; i++) {
      await directory.clean();
      appendBatch(log, [put('c', `in the active segment ${i}`)]);
      await rollAndCommit(log);
    }
    await directory.clean();

    expect(log.segments.abortedTransactions(0n, log.logEndOffset)).toEqual([]);
    expect(latestValues(await readCommittedRecords(log))).toEqual(
      new Map([
        ['a', 'kept'],
        ['b', 'kept'],
        ['c', 'in the active segment 1'],
      ]),
    );
  });

  test('ListOffsets by timestamp finds records in a compacted log', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world, compactedTopicConfig);
    for (let i = 1; i <= 40; i++) {
      log.append(buildRecordBatch({ records: [put(i % 10 === 0 ? 'rare' : 'often', `${i}`)], timestamp: i * 10 }), producerAppend);
    }
    await rollAndCommit(log);
    await directory.clean();

    expect(await log.reader.offsetForTimestamp(5n)).toMatchObject({ offset: 38n, timestamp: 390n });
    expect(await log.reader.offsetForTimestamp(395n)).toMatchObject({ offset: 39n, timestamp: 400n });
    expect(await log.reader.offsetOfMaxTimestamp()).toMatchObject({ offset: 39n, timestamp: 400n });
  });
});

describe('other operations during a compaction', () => {
  test('a truncation of uncommitted records does not abort a compaction, because compaction reads only committed records', async () => {
    await sweepMicrotasks(7, async (runPartly) => {
      const { log, directory } = await createDirtyLog();
      appendBatch(log, [put('key 0', 'not committed')]);
      const cleaning = directory.clean();
      await runPartly(cleaning);
      await log.truncateTo(16n);
      await cleaning;
      expect(latestValues((await readAllBatches(log)).flatMap((batch) => [...batch.records()]))).toEqual(latestValuePerKey);
    });
  });

  test('a truncation aborts a compaction of the same records, but fails if the compaction is already replacing segments', async () => {
    let rejected = 0;
    await sweepMicrotasks(7, async (runPartly) => {
      const { world, log, directory } = await createDirtyLog();
      const cleaning = directory.clean();
      await runPartly(cleaning);
      const truncate = async () => log.truncateTo(10n);
      await truncate().catch(async (error: unknown) => {
        expect(String(error)).toContain('because the log cleaner is replacing a segment');
        rejected++;
        await cleaning;
        await truncate();
      });
      await cleaning;
      expect(log.logEndOffset).toBe(10n);
      expect(log.compaction.cleanedOffset).toBeLessThanOrEqual(10n);
      expect(incompleteFiles(world)).toEqual([]);
      for (const key of ['a', 'b', 'a']) appendBatch(log, [put(key, padding)]);
      await rollAndCommit(log);
      await directory.close();
      const restarted = await openDirectory(world, { configFor: () => compactedTopicConfig });
      expect(restarted.failedPartitions()).toEqual([]);
      expect(restarted.partition('orders', 0)!.logEndOffset).toBe(13n);
    });
    expect(rejected).toBeGreaterThan(0);
  });

  test('retention deletes the same segments during a compaction as without a compaction', async () => {
    await sweepMicrotasks(7, async (runPartly) => {
      const { log, directory } = await createDirtyLog({ cleanupPolicy: ['compact', 'delete'], retentionBytes: 1500, retentionMs: -1 });
      const cleaning = directory.clean();
      await runPartly(cleaning);
      await directory.applyRetention();
      await cleaning;
      await directory.clean();
      expect(latestValues((await readAllBatches(log)).flatMap((batch) => [...batch.records()]))).toEqual(latestValuePerKey);
      expect(log.logStartOffset).toBeLessThanOrEqual(12n);
    });
  });

  test('a compaction stops when its partition is deleted or the data directory is closed', async () => {
    await sweepMicrotasks(5, async (runPartly, after) => {
      const { world, directory } = await createDirtyLog();
      const cleaning = directory.clean();
      await runPartly(cleaning);
      if (after % 4 === 0) {
        await directory.deletePartition('orders', 0);
        const recreated = await directory.createPartition('orders', 0, `${topicId.slice(0, -1)}A`, compactedTopicConfig);
        await cleaning;
        expect(segmentOffsetsOf(recreated)).toEqual([0n]);
        expect(recreated.compaction.cleanedOffset).toBe(0n);
      } else {
        await directory.close();
        await cleaning;
        const restarted = await openDirectory(world, { configFor: () => compactedTopicConfig });
        expect(restarted.lastCleanShutdown).toBeDefined();
        expect(incompleteFiles(world)).toEqual([]);
        expect(latestValues((await readAllBatches(restarted.partition('orders', 0)!)).flatMap((batch) => [...batch.records()]))).toEqual(
          latestValuePerKey,
        );
      }
      expect(directory.state === 'offline').toBe(after % 4 !== 0);
    });
  });

  test('a compaction fails on a full disk without changing the log, and succeeds when there is free space again', async () => {
    const { world, log, directory } = await createDirtyLog();
    const before = segmentOffsetsOf(log);
    world.disk.setFreeBytes(200);

    await directory.clean();
    expect(segmentOffsetsOf(log)).toEqual(before);
    expect(incompleteFiles(world)).toEqual([]);
    expect(directory.state).toBe('online');

    world.disk.setFreeBytes(undefined);
    await directory.clean();
    expect(log.segments.count).toBeLessThan(before.length);
  });

  test('a compaction that fails because too many files are open is repeated later', async () => {
    const { world, log, directory } = await createDirtyLog();
    const before = log.segments.count;
    world.disk.failNext('open', 'EMFILE', { path: '.log' });

    await directory.clean();
    expect(log.segments.count).toBe(before);

    await directory.clean();
    expect(log.segments.count).toBeLessThan(before);
  });

  test('compaction stops at a damaged batch, and continues when the damage is gone', async () => {
    const { world, log, directory } = await createDirtyLog();
    world.disk.flipBit('/data/orders-0/00000000000000000000.log', 100);

    await directory.clean();

    expect(log.segments.damagedRanges[0]?.fault).toContain('whose CRC does not match');
    expect([incompleteFiles(world), log.compaction.cleanedOffset]).toEqual([[], 0n]);
    await directory.damagedLogs.giveUp(log, log.segments.damagedRanges[0]!);
    await directory.clean();
    expect(log.compaction.cleanedOffset).toBeGreaterThan(0n);
  });

  test('a failed fsync during a compaction takes the data directory offline', async () => {
    const { world, directory } = await createDirtyLog();
    world.disk.failNext('sync', 'EIO', { path: /cleaned$/ });

    await directory.clean();

    expect(directory.state).toBe('offline');
  });
});

describe('logs with offset gaps after a compaction', () => {
  /** Returns the records that a follower fetches from a leader whose log is compacted. */
  async function fetched(): Promise<{ sent: Buffer; end: bigint }> {
    const { log, directory } = await createDirtyLog();
    await directory.clean();
    appendBatch(log, [put('key 0', 'last')]);
    return { sent: Buffer.concat((await readAllBatches(log)).map(({ buffer }) => buffer)), end: log.logEndOffset };
  }

  test('a follower can replicate a log with offset gaps, and recovery does not report the gaps as corruption', async () => {
    const { sent, end } = await fetched();
    const world = startWorld();
    const { directory, log } = await createLog(world, { ...compactedTopicConfig, segmentBytes: 300 });

    log.appendAsFollower(sent);
    await log.syncFiles();
    expect(log.logEndOffset).toBe(end);
    world.disk = world.disk.crash('strict');
    directory.halt();
    const restarted = await openDirectory(world, { configFor: () => defaultLogConfig });

    expect(restarted.failedPartitions()).toEqual([]);
    expect(latestValues((await readAllBatches(restarted.partition('orders', 0)!)).flatMap((batch) => [...batch.records()]))).toEqual(
      new Map([...latestValuePerKey, ['key 0', 'last']]),
    );
  });

  test('a follower rejects fetched batches with offset gaps if the topic is not compacted', async () => {
    const { sent } = await fetched();
    const { log } = await createLog(startWorld(), { ...compactedTopicConfig, cleanupPolicy: ['delete'] });

    expect(() => log.appendAsFollower(sent)).toThrow(/expected 0/);
    log.updateConfig(compactedTopicConfig);
    await waitForDisk();
    log.appendAsFollower(sent);
    expect(log.logEndOffset).toBe(17n);
  });

  test('if a power failure removes the unflushed end of a segment, recovery deletes all later segments (S1)', async () => {
    const world = startWorld();
    const { log } = await createLog(world, compactedTopicConfig);
    appendBatch(log, [put('a', padding)]);
    await log.syncFiles();
    for (let i = 0; i < 10; i++) appendBatch(log, [put('a', padding)]);
    const [, second] = segmentOffsetsOf(log);
    world.disk.open('/data/orders-0/00000000000000000000.log', 'write').truncate(log.segments.list[0]!.size / Number(second));

    world.disk = world.disk.restart();
    const restarted = await openDirectory(world, { configFor: () => compactedTopicConfig });

    expect(restarted.failedPartitions()).toEqual([]);
    expect(restarted.partition('orders', 0)!.logEndOffset).toBe(1n);
  });

  test('if compaction removed the first records of a leader epoch, the epoch starts at the end offset of the previous epoch', async () => {
    const { log } = await createLog(startWorld(), compactedTopicConfig);
    const batch = (baseOffset: bigint, leaderEpoch: number) =>
      buildRecordBatch({ records: [put('a', padding)], baseOffset, leaderEpoch, timestamp: 1 });

    log.appendAsFollower(Buffer.concat([batch(0n, 1), batch(20n, 5)]));

    expect(log.endOffsetForEpoch(1)).toEqual({ leaderEpoch: 1, endOffset: 1n });
    expect(log.epochs.epochOf(20n)).toBe(5);
  });

  test('after an offset gap, the base offset of a new segment is the log end offset, not the offset of its first batch', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world, { ...compactedTopicConfig, segmentBytes: 200 });
    const batch = (baseOffset: bigint) => buildRecordBatch({ records: [put('a', padding)], baseOffset, leaderEpoch: 0, timestamp: 1 });

    for (const offset of [3n, 10n, 20n]) log.appendAsFollower(batch(offset));

    expect(segmentOffsetsOf(log)).toEqual([0n, 4n, 11n]);
    expect(textsOf(await readBatches(log, 5n, 100, 21n))).toEqual([`10:${padding}`]);
    await log.syncFiles();
    directory.halt();
    const restarted = await openDirectory(world, { configFor: () => compactedTopicConfig });
    expect(restarted.partition('orders', 0)!.logEndOffset).toBe(21n);
  });

  test('DeleteRecords can set the log start offset to the offset of a record that compaction has removed', async () => {
    const { log, directory } = await createDirtyLog({ cleanupPolicy: ['compact', 'delete'], retentionBytes: -1, retentionMs: -1 });
    await directory.clean();

    await log.incrementLogStartOffset(14n);
    expect((await readAllBatches(log)).map(({ baseOffset }) => baseOffset)).toEqual([14n, 15n]);
    await directory.clean();
    expect((await readAllBatches(log)).map(({ baseOffset }) => baseOffset)).toEqual([14n, 15n]);
  });
});
