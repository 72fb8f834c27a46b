import { describe, expect, test } from 'vitest';
import { buildRecordBatch } from '#protocol';
import { openDirectory, waitForDisk } from '../testing.ts';
import {
  compactedTopicConfig,
  createCompactedLog,
  latestValues,
  listRecords,
  put,
  readAllBatches,
  readCommittedRecords,
} from './testing.ts';

const producerAppend = { leaderEpoch: 0, origin: 'client' } as const;
const tombstoneOf = (key: string) => ({ key, value: null });

describe('compaction', () => {
  test('compaction keeps the latest record of each key, with its offset', async () => {
    const { log, write, clean } = await createCompactedLog();
    write([put('a', '1'), put('b', '1'), put('a', '2')]);
    write([put('c', '1')]);
    write([put('b', '2')], { compression: 'gzip' });

    await clean();

    expect(await listRecords(log)).toEqual(['2 a=2', '3 c=1', '4 b=2']);
    expect(log).toMatchObject({ logStartOffset: 0n, logEndOffset: 5n });
    expect(log.compaction.cleanedOffset).toBe(5n);
  });

  test('the active segment, uncommitted records and records younger than min.compaction.lag.ms are not compacted', async () => {
    const { world, log, directory, write } = await createCompactedLog({ minCompactionLagMs: 50 });
    const closed = async () => {
      log.roll();
      await log.syncFiles();
    };
    write([put('a', '1'), put('a', '2')]);
    await closed();
    await world.clock.advance(100);
    write([put('a', '3'), put('a', '4')]);
    await closed();
    write([put('a', '5'), put('a', '6')]);

    log.highWatermark = 1n;
    await directory.clean();
    expect(await listRecords(log)).toHaveLength(6);
    log.highWatermark = 6n;
    await directory.clean();
    expect(await listRecords(log)).toEqual(['1 a=2', '2 a=3', '3 a=4', '4 a=5', '5 a=6']);
    await world.clock.advance(100);
    await directory.clean();
    expect(await listRecords(log)).toEqual(['3 a=4', '4 a=5', '5 a=6']);
  });

  test('a log is compacted when its dirty ratio exceeds min.cleanable.dirty.ratio, or a record is older than max.compaction.lag.ms', async () => {
    const { world, log, write, clean } = await createCompactedLog({ minCleanableDirtyRatio: 0.6, maxCompactionLagMs: 1000 });
    for (let i = 0; i < 5; i++) write([put(`key ${i}`, 'x'.repeat(100))]);
    await clean();
    expect(log.compaction.cleanedOffset).toBe(5n);

    write([put('key 0', 'y')]);
    await clean();
    expect(log.compaction.cleanedOffset).toBe(5n);
    await world.clock.advance(2000);
    await clean();
    expect(log.compaction.cleanedOffset).toBe(6n);
    expect((await listRecords(log)).map((text) => text[0])).toEqual(['1', '2', '3', '4', '5']);
  });

  test('a tombstone is kept for delete.retention.ms after the compaction that removed the older records of its key', async () => {
    const { world, log, write, clean } = await createCompactedLog({ deleteRetentionMs: 1000 });
    write([put('a', '1'), put('b', '1')]);
    write([tombstoneOf('a')]);
    await world.clock.advance(5000);

    await clean();
    expect(await listRecords(log)).toEqual(['1 b=1', '2 a=null']);
    expect((await readAllBatches(log))[1]!.deleteHorizonMs).toBe(BigInt(world.clock.now() + 1000));
    await world.clock.advance(900);
    write([put('c', '1')]);
    await clean();
    expect(await listRecords(log)).toEqual(['1 b=1', '2 a=null', '3 c=1']);
    await world.clock.advance(100);
    expect(log.purgedTombstones.endOffset).toBe(0n);
    write([put('c', '2')]);
    await clean();
    expect(await listRecords(log)).toEqual(['1 b=1', '4 c=2']);
    // A follower whose log ends below the removed tombstone must copy the log again.
    // The leader must therefore remember the removed tombstone, even after a restart.
    expect(log.purgedTombstones).toMatchObject({ endOffset: 3n });
    world.disk = world.disk.crash('strict');
    const restarted = await openDirectory(world, { configFor: () => compactedTopicConfig });
    expect(restarted.partition('orders', 0)!.purgedTombstones.latestPurgeAbove(2n)).toBe(1);
  });

  test('a log is compacted in several passes if log.cleaner.dedupe.buffer.size is too small for all keys', async () => {
    const { log, directory, write, close } = await createCompactedLog();
    const keys = Array.from({ length: 20 }, (_, index) => `key ${index}`);
    for (const value of ['1', '2', '3']) for (const key of keys) write([put(key, value)]);
    await close();

    const rounds: bigint[] = [];
    for (let before = 0n; ; before = log.compaction.cleanedOffset!) {
      await directory.clean({ dedupeBufferBytes: 24 * 10, isEnabled: true });
      if (log.compaction.cleanedOffset === before) break;
      rounds.push(log.compaction.cleanedOffset!);
    }

    expect(rounds.at(-1)).toBe(60n);
    expect(latestValues(await readCommittedRecords(log))).toEqual(new Map(keys.map((key) => [key, '3'])));
    // About 20 of the 60 records remain: the latest record of each key, and a few older records that the last pass has not removed.
    expect((await listRecords(log)).length).toBeLessThanOrEqual(28);
  });

  test('compaction merges small segments into one', async () => {
    const { log, write, clean } = await createCompactedLog();
    for (let i = 0; i < 200; i++) write([put(`key ${i % 3}`, 'x'.repeat(50))]);
    const before = log.segments.count;

    await clean();

    expect(before).toBeGreaterThan(20);
    expect(log.segments.count).toBeLessThanOrEqual(3);
    expect(Math.max(...log.segments.list.map(({ size }) => size))).toBeLessThanOrEqual(700);
    expect(latestValues(await readCommittedRecords(log)).size).toBe(3);
  });

  test('compaction removes records without a key, which were written before cleanup.policy was set to compact', async () => {
    const { log, write, clean } = await createCompactedLog({ cleanupPolicy: ['delete'] });
    write([{ value: 'no key' }, put('a', '1')]);
    expect(log.compaction.cleanedOffset).toBeUndefined();

    log.updateConfig(compactedTopicConfig);
    await waitForDisk();
    await clean();

    expect(await listRecords(log)).toEqual(['1 a=1']);
  });

  test('a log is not compacted if cleanup.policy does not contain "compact"', async () => {
    const { log, write, clean } = await createCompactedLog({ cleanupPolicy: ['delete'] });
    write([put('a', '1'), put('a', '2')]);

    await clean();

    expect(await listRecords(log)).toHaveLength(2);
  });
});

describe('compaction of transactions (T11)', () => {
  const transaction = { producerId: 7n, producerEpoch: 0, isTransactional: true };

  test('compaction removes an aborted record, and keeps the older committed record with the same key', async () => {
    const { log, write, end, clean } = await createCompactedLog();
    write([put('a', 'kept')]);
    write([put('a', 'aborted')], { ...transaction, baseSequence: 0 });
    write([put('b', 'kept')]);
    end('ABORT', 7n);
    write([put('c', 'later')], { ...transaction, baseSequence: 1 });
    end('COMMIT', 7n);

    await clean();

    expect(await listRecords(log)).toEqual(['0 a=kept', '2 b=kept', '3 marker', '4 c=later', '5 marker']);
    expect(latestValues(await readCommittedRecords(log))).toEqual(
      new Map([
        ['a', 'kept'],
        ['b', 'kept'],
        ['c', 'later'],
      ]),
    );
    // The transaction index still lists the aborted transaction, for consumers that fetched its records before the compaction.
    expect(log.segments.abortedTransactions(0n, 6n)).toHaveLength(1);
    write([put('d', '1')]);
    await clean();
    expect(log.segments.abortedTransactions(0n, 7n)).toEqual([]);
  });

  test('a transaction marker is kept while the log has records of its transaction, and then for delete.retention.ms', async () => {
    const { world, log, write, end, clean } = await createCompactedLog({ deleteRetentionMs: 1000 });
    write([put('a', '1')], { ...transaction, baseSequence: 0 });
    end('COMMIT', 7n);
    write([put('b', '1')], { ...transaction, baseSequence: 1 });
    end('COMMIT', 7n);
    await clean();
    await world.clock.advance(2000);
    await clean();
    expect(await listRecords(log)).toEqual(['0 a=1', '1 marker', '2 b=1', '3 marker']);

    write([put('a', '2')]);
    await clean();
    await world.clock.advance(2000);
    write([put('c', '1')]);
    await clean();
    expect(await listRecords(log)).toEqual(['1 marker', '2 b=1', '3 marker', '4 a=2', '5 c=1']);
    await world.clock.advance(1000);
    write([put('d', '1')]);
    await clean();
    expect(await listRecords(log)).toEqual(['2 b=1', '3 marker', '4 a=2', '5 c=1', '6 d=1']);
  });

  test('compaction keeps the last batch of each producer, so that recovery can restore the sequence number of the producer', async () => {
    const { world, directory, log, write, end, clean } = await createCompactedLog();
    write([put('a', '1')], { producerId: 5n, producerEpoch: 2, baseSequence: 0 });
    write([put('a', '2'), put('b', '2')], { producerId: 5n, producerEpoch: 2, baseSequence: 1 });
    write([put('x', 'aborted')], { ...transaction, baseSequence: 0 });
    end('ABORT', 7n);
    for (let i = 0; i < 20; i++) write([put('a', String(i)), put('b', String(i))]);
    await clean();
    expect(await listRecords(log)).toEqual(['4 marker', '43 a=19', '44 b=19']);
    const batches = await readAllBatches(log);
    expect(batches.slice(0, 2).map(({ baseOffset, lastOffset, recordCount }) => [baseOffset, lastOffset, recordCount])).toEqual([
      [1n, 2n, 0],
      [3n, 3n, 0],
    ]);
    const known = () =>
      log.producers.all.map(({ producerId, producerEpoch, batches: sent }) => [producerId, producerEpoch, sent.at(-1)?.lastSequence]);
    const before = known();

    await directory.close();
    for (const name of world.disk.list('/data/orders-0')) {
      if (name.endsWith('.snapshot') || name.endsWith('index')) world.disk.remove(`/data/orders-0/${name}`);
    }
    const restarted = await openDirectory(world, { configFor: () => compactedTopicConfig });

    expect(restarted.failedPartitions()).toEqual([]);
    const reopened = restarted.partition('orders', 0)!;
    expect(
      reopened.producers.all.map(({ producerId, producerEpoch, batches: sent }) => [producerId, producerEpoch, sent.at(-1)?.lastSequence]),
    ).toEqual(before);
    expect(reopened.segments.abortedTransactions(0n, 100n)).toHaveLength(1);
    expect(() =>
      reopened.append(buildRecordBatch({ records: [put('a', '9')], producerId: 5n, producerEpoch: 1, baseSequence: 3 }), producerAppend),
    ).toThrow(/fenced/);
  });

  test('compaction keeps the last transaction marker of each producer, so that older producer epochs stay fenced after a restart', async () => {
    const { world, log, write, end, clean } = await createCompactedLog({ deleteRetentionMs: 0 });
    write([put('a', '1')], { ...transaction, baseSequence: 0 });
    end('ABORT', 7n, 1);
    for (let i = 0; i < 3; i++) {
      write([put('b', String(i))]);
      await world.clock.advance(10);
      await clean();
    }

    expect(await listRecords(log)).toEqual(['1 marker', '4 b=2']);
  });

  test('records above the last stable offset are not compacted', async () => {
    const { log, write, clean } = await createCompactedLog();
    write([put('a', '1'), put('a', '2')]);
    log.roll();
    write([put('x', 'open')], { ...transaction, baseSequence: 0 });
    write([put('b', '1'), put('b', '2')]);

    await clean();

    expect(await listRecords(log)).toEqual(['1 a=2', '2 x=open', '3 b=1', '4 b=2']);
  });
});
