/**
 * Regression tests for known bugs of Kafka's log cleaner that lost records or transaction markers. Each test name contains the name or
 * number of the issue.
 */

import { describe, expect, test, vi } from 'vitest';
import { buildRecordBatch } from '#protocol';
import { LogCompaction } from '../log/log-compaction.ts';
import { createLog, openDirectory, segmentOffsetsOf, startWorld } from '../testing.ts';
import {
  compactedTopicConfig,
  createCompactedLog,
  latestValues,
  listRecords,
  put,
  readAllBatches,
  readCommittedRecords,
} from './testing.ts';

const transactionalProducer = { producerId: 7n, producerEpoch: 0, isTransactional: true };
/** The record keys of an abort marker and a commit marker. */
const transactionMarkerKeys = [Buffer.from([0, 0, 0, 0]), Buffer.from([0, 0, 0, 1])];

describe('after compaction, read_committed consumers read exactly the committed records (cleaner-keeps-markers)', () => {
  test('compaction keeps transaction markers even if later records have the same keys as the markers (KAFKA-14055)', async () => {
    const { log, write, end, clean } = await createCompactedLog();
    write([put('a', 'aborted')], { ...transactionalProducer, baseSequence: 0 });
    write([put('kept', 'of the reader')], { ...transactionalProducer, producerId: 8n, baseSequence: 0 });
    end('ABORT', 7n);
    end('COMMIT', 8n);
    for (const key of transactionMarkerKeys) write([{ key, value: 'later' }]);

    await clean();

    expect((await listRecords(log)).filter((record) => record.includes('marker'))).toEqual(['2 marker', '3 marker']);
    expect((await readCommittedRecords(log)).map(({ offset }) => offset)).toEqual([1n, 4n, 5n]);
  });

  test('compaction keeps the marker of a transaction while some of its records remain (KAFKA-13727)', async () => {
    const { world, log, directory, write, end, close } = await createCompactedLog({ deleteRetentionMs: 0 });
    write([put('a', 'aborted'), put('b', 'aborted')], { ...transactionalProducer, baseSequence: 0 });
    for (let i = 0; i < 30; i++) write([put(`key ${i}`, 'x'.repeat(40))]);
    write([put('c', 'aborted')], { ...transactionalProducer, baseSequence: 2 });
    end('ABORT', 7n);
    write([put('a', 'committed')], { ...transactionalProducer, baseSequence: 3 });
    end('COMMIT', 7n);
    await close();

    // The dedupe buffer has space for only a few keys, so that each compaction pass ends in the middle of a transaction.
    const rounds = vi.spyOn(log.compaction, 'saveCleanedOffset');
    const seen: (string | undefined)[][] = [];
    rounds.mockImplementation(async (upTo) => {
      const visible = latestValues(await readCommittedRecords(log));
      seen.push(['a', 'b', 'c'].map((key) => visible.get(key)));
      await LogCompaction.prototype.saveCleanedOffset.call(log.compaction, upTo);
    });
    await world.clock.advance(10);
    await directory.clean({ dedupeBufferBytes: 24 * 8, isEnabled: true });

    expect(seen.length).toBeGreaterThan(4);
    for (const visible of seen) expect(visible).toEqual(['committed', undefined, undefined]);
  });

  test('compaction removes all records of an aborted transaction that spans several segments (KAFKA-8351)', async () => {
    const { log, write, end, clean } = await createCompactedLog({ deleteRetentionMs: 0 });
    write([put('b', 'first')]);
    for (let i = 0; i < 40; i++) {
      write([put('a', `aborted ${i}`)], { ...transactionalProducer, baseSequence: i });
      write([put(`c ${i}`, 'x'.repeat(30))], { ...transactionalProducer, producerId: 8n, baseSequence: i });
    }
    expect(log.segments.count).toBeGreaterThan(5);
    end('ABORT', 7n);
    end('COMMIT', 8n);

    for (let round = 0; round < 3; round++) {
      await clean();
      const visible = latestValues(await readCommittedRecords(log));
      expect(visible.has('a'), `round ${round}`).toBe(false);
      expect(visible.size, `round ${round}`).toBeGreaterThanOrEqual(41);
      write([put('d', `${round}`)]);
    }
  });

  test('compaction removes the markers of transactions that have no records left, except the last marker of each producer (KAFKA-8335)', async () => {
    const { world, log, write, end, clean } = await createCompactedLog({ deleteRetentionMs: 50 });
    for (let round = 0; round < 30; round++) {
      write([put('offset', `${round}`)], { ...transactionalProducer, baseSequence: round });
      end('COMMIT', 7n);
      await world.clock.advance(100);
      await clean();
    }

    expect((await readAllBatches(log)).length).toBeLessThanOrEqual(6);
    expect(latestValues(await readCommittedRecords(log))).toEqual(new Map([['offset', '29']]));
  });
});

test('compaction does not merge segments whose offsets are too far apart for one index (cleaner-crash-swap, KAFKA-6264)', async () => {
  const world = startWorld();
  const { directory, log } = await createLog(world, compactedTopicConfig);
  const far = 3_000_000_000n;
  const bases = [0n, 1n, far, far + 1n, far * 2n, far * 2n + 1n];
  for (const [index, baseOffset] of bases.entries()) {
    const records = [put(`key ${index % 2}`, `${index}`)];
    log.appendAsFollower(buildRecordBatch({ records, baseOffset, leaderEpoch: 0, timestamp: 1 }));
  }
  log.roll();
  await log.syncFiles();
  log.highWatermark = log.logEndOffset;

  await directory.clean();
  await directory.clean();

  expect(await listRecords(log)).toEqual([`${far * 2n} key 0=4`, `${far * 2n + 1n} key 1=5`]);
  const begins = (offset: bigint) => segmentOffsetsOf(log).findLast((base) => base <= offset)!;
  for (const { lastOffset } of await readAllBatches(log)) expect(lastOffset - begins(lastOffset)).toBeLessThanOrEqual(0x7fffffffn);
  await directory.close();
  const restarted = await openDirectory(world, { configFor: () => compactedTopicConfig });
  expect(restarted.failedPartitions()).toEqual([]);
  expect(await listRecords(restarted.partition('orders', 0)!)).toHaveLength(2);
});

describe.each(['a roll', 'a truncation'] as const)('compaction of a section that ends at %s', (end) => {
  test.each([
    { later: 'the next sequence', producerEpoch: 0, baseSequence: 2 },
    { later: 'a new producer epoch', producerEpoch: 1, baseSequence: 0 },
  ])('keeps the last committed batch of a producer whose uncommitted batch has $later', async ({ producerEpoch, baseSequence }) => {
    const { world, directory, log, write, close } = await createCompactedLog();
    const producer = { producerId: 7n, producerEpoch: 0 };
    write([put('kept', 'first')], { ...producer, baseSequence: 0 });
    write([put('a', 'replaced')], { ...producer, baseSequence: 1 });
    write([put('a', 'latest')]);
    await close();
    if (end === 'a truncation') {
      // A truncation starts a segment without a snapshot, so the cleaner must replay the batches.
      write([put('b', 'committed')]);
      await log.truncateTo(write([put('b', 'uncommitted')]));
      await log.syncFiles();
      log.highWatermark = log.logEndOffset;
    }
    const uncommitted = write([put('c', 'uncommitted')], { ...producer, producerEpoch, baseSequence });
    await directory.clean();
    expect(await listRecords(log)).not.toContain('1 a=replaced');
    await log.truncateTo(uncommitted);
    await directory.close();
    for (const name of world.disk.list(log.directory)) if (name.endsWith('.snapshot')) world.disk.remove(`${log.directory}/${name}`);

    const { producers } = (await openDirectory(world)).partition('orders', 0)!;

    expect(producers.get(7n)!.batches.at(-1)).toMatchObject({ lastSequence: 1, lastOffset: 1n });
  });
});
