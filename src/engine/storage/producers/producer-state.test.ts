import { describe, expect, test } from 'vitest';
import { buildEndTransactionMarker, buildRecordBatch, RecordBatch } from '#protocol';
import type { PartitionLog } from '../index.ts';
import { batchOf, createLog, openDirectory, readBatches, startWorld, type World } from '../testing.ts';
import { ProducerStates } from './producer-state.ts';

interface Sent {
  sequence: number;
  epoch?: number;
  records?: number;
  producerId?: bigint;
  isTransactional?: boolean;
  leaderEpoch?: number;
}

function send(log: PartitionLog, { sequence, epoch = 0, records = 1, producerId = 7n, isTransactional = false, leaderEpoch = 0 }: Sent) {
  const texts = Array.from({ length: records }, (_, index) => `${sequence + index}`);
  const batch = batchOf(texts, { producerId, producerEpoch: epoch, baseSequence: sequence, isTransactional });
  return log.append(batch, { leaderEpoch, origin: 'client' });
}

function endTransaction(
  log: PartitionLog,
  type: 'ABORT' | 'COMMIT',
  options: { producerId?: bigint; epoch?: number; coordinatorEpoch?: number } = {},
) {
  const { producerId = 7n, epoch = 0, coordinatorEpoch = 0 } = options;
  const marker = buildEndTransactionMarker({ type, coordinatorEpoch, producerId, producerEpoch: epoch, timestamp: 0 });
  return log.append(marker, { leaderEpoch: 0, origin: 'coordinator' });
}

async function reopenLog(world: World, how: 'clean' | 'crash', close: () => Promise<void>): Promise<PartitionLog> {
  if (how === 'clean') await close();
  else world.disk = world.disk.crash('strict');
  return (await openDirectory(world)).partition('orders', 0)!;
}

describe('producer states of idempotent producers', () => {
  test('a retry of one of the last ten batches returns the original offsets, and a retry of an older batch is rejected (I3)', async () => {
    const { log } = await createLog(startWorld());
    for (let sequence = 0; sequence < 22; sequence += 2) send(log, { sequence, records: 2 });

    for (let sequence = 2; sequence < 22; sequence += 2) {
      expect(send(log, { sequence, records: 2 })).toMatchObject({
        firstOffset: BigInt(sequence),
        lastOffset: BigInt(sequence + 1),
        duplicate: true,
      });
    }

    expect(() => send(log, { sequence: 0, records: 2 })).toThrow(expect.objectContaining({ errorName: 'OUT_OF_ORDER_SEQUENCE_NUMBER' }));
    expect(log.logEndOffset).toBe(22n);
  });

  test.each(['no', 'clean', 'crash'] as const)(
    'the last five batches of the previous leader stay duplicates, after %s restart (I3)',
    async (restart) => {
      const world = startWorld();
      const { directory, log: written } = await createLog(world, { segmentBytes: 1000 });
      for (let sequence = 0; sequence < 60; sequence++) send(written, { sequence, leaderEpoch: Math.floor(sequence / 20) });
      await written.syncFiles();

      const log = restart === 'no' ? written : await reopenLog(world, restart, () => directory.close());

      for (const sequence of [35, 36, 37, 38, 39, 55, 56, 57, 58, 59])
        expect(send(log, { sequence, leaderEpoch: 2 })).toMatchObject({ firstOffset: BigInt(sequence), duplicate: true });
      for (const sent of [{ sequence: 19 }, { sequence: 34 }, { sequence: 40 }, { sequence: 35, records: 2 }])
        expect(() => send(log, { ...sent, leaderEpoch: 2 })).toThrow('expected 60');
    },
  );

  test('after sequence numbers wrap around, a new batch is not mistaken for a duplicate of a batch from an earlier leader (I1)', () => {
    const producers = new ProducerStates();
    const batchAt = (offset: number, leaderEpoch: number) => {
      const batch = new RecordBatch(batchOf(['a'], { producerId: 7n, producerEpoch: 0, baseSequence: offset % 2 ** 31 }));
      batch.assignOffsets(BigInt(offset), leaderEpoch);
      return batch;
    };
    producers.apply(batchAt(0, 0), 0);
    for (let before = 20; before > 0; before--) producers.apply(batchAt(2 ** 31 - before, 1), 0);

    expect(producers.duplicateOf(batchAt(2 ** 31, 1))).toBeUndefined();
    producers.apply(batchAt(2 ** 31, 1), 0);
    expect(producers.duplicateOf(batchAt(2 ** 31, 1))?.lastOffset).toBe(2n ** 31n);
  });

  test.each(['clean', 'crash'] as const)('retried batches are detected as duplicates after a %s shutdown (I2, I3)', async (how) => {
    const world = startWorld();
    const { directory, log } = await createLog(world, { segmentBytes: 400 });
    for (let sequence = 0; sequence < 10; sequence++) send(log, { sequence });
    await log.syncFiles();

    const restarted = await reopenLog(world, how, () => directory.close());

    for (let sequence = 5; sequence < 10; sequence++)
      expect(send(restarted, { sequence })).toMatchObject({ firstOffset: BigInt(sequence), duplicate: true });
    expect(() => send(restarted, { sequence: 11 })).toThrow('sequence 11, expected 10');
    expect(send(restarted, { sequence: 10 })).toMatchObject({ firstOffset: 10n, duplicate: false });
  });

  test.each([
    { sent: { sequence: 2 }, error: 'OUT_OF_ORDER_SEQUENCE_NUMBER', because: 'a sequence is missing' },
    {
      sent: { sequence: 0, records: 3 },
      error: 'OUT_OF_ORDER_SEQUENCE_NUMBER',
      because: 'it has more records than the earlier batch with this sequence',
    },
    { sent: { sequence: 1, epoch: 4 }, error: 'INVALID_PRODUCER_EPOCH', because: 'its epoch is fenced' },
    { sent: { sequence: 1, epoch: 6 }, error: 'OUT_OF_ORDER_SEQUENCE_NUMBER', because: 'the first sequence of an epoch must be 0' },
  ])('a producer batch with $sent is rejected with $error, because $because (I1, I4)', async ({ sent, error }) => {
    const { log } = await createLog(startWorld());
    send(log, { sequence: 0, epoch: 5 });

    expect(() => send(log, { epoch: 5, ...sent })).toThrow(expect.objectContaining({ errorName: error }));
    expect(log.logEndOffset).toBe(1n);
  });

  test('sequence numbers wrap around to 0 after the maximum int32, even within a batch (I1)', async () => {
    const { log } = await createLog(startWorld());
    send(log, { sequence: 0, producerId: 8n });
    send(log, { sequence: 0x7ffffffe, records: 4 });

    expect(send(log, { sequence: 2 })).toMatchObject({ firstOffset: 5n });
    expect(send(log, { sequence: 0x7ffffffe, records: 4 })).toMatchObject({ firstOffset: 1n, duplicate: true });
  });

  test('a producer that has been idle for producer.id.expiration.ms may continue with any sequence number (I6)', async () => {
    const world = startWorld();
    const { log } = await createLog(world, { producerIdExpirationMs: 1000 });
    send(log, { sequence: 0 });
    await world.clock.advance(2000);

    await log.applyRetention(world.clock.now());

    expect(log.producers.all).toEqual([]);
    expect(send(log, { sequence: 9 })).toMatchObject({ firstOffset: 1n, duplicate: false });
  });

  test('a retry of a truncated batch is appended again, not treated as a duplicate', async () => {
    const { log } = await createLog(startWorld(), { segmentBytes: 300 });
    for (let sequence = 0; sequence < 10; sequence++) send(log, { sequence });

    await log.truncateTo(6n);

    expect(send(log, { sequence: 5 })).toMatchObject({ firstOffset: 5n, duplicate: true });
    expect(send(log, { sequence: 6 })).toMatchObject({ firstOffset: 6n, duplicate: false });
  });
});

describe('producer states of transactional producers', () => {
  test.each(['no', 'clean', 'crash'] as const)(
    'only a batch of the open transaction is a duplicate, after %s restart (I3)',
    async (restart) => {
      const world = startWorld();
      const { directory, log: written } = await createLog(world);
      send(written, { sequence: 0, isTransactional: true });
      endTransaction(written, 'COMMIT');
      send(written, { sequence: 1, isTransactional: true });
      endTransaction(written, 'ABORT');
      send(written, { sequence: 2, isTransactional: true });
      await written.syncFiles();

      const log = restart === 'no' ? written : await reopenLog(world, restart, () => directory.close());

      for (const sequence of [0, 1]) expect(() => send(log, { sequence, isTransactional: true })).toThrow('in an earlier transaction');
      expect(send(log, { sequence: 2, isTransactional: true })).toMatchObject({ firstOffset: 4n, duplicate: true });
    },
  );

  test.each(['clean', 'crash'] as const)('open and aborted transactions are restored after a %s shutdown', async (how) => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    send(log, { sequence: 0, isTransactional: true });
    endTransaction(log, 'ABORT', { coordinatorEpoch: 3 });
    send(log, { sequence: 1, isTransactional: true });
    await log.flush();

    const restarted = await reopenLog(world, how, () => directory.close());
    restarted.highWatermark = 3n;

    expect(restarted.segments.abortedTransactions(0n, 3n)).toEqual([
      { producerId: 7n, firstOffset: 0n, lastOffset: 1n, lastStableOffset: 2n },
    ]);
    expect([restarted.producers.firstUnstableOffset(restarted.highWatermark), restarted.lastStableOffset]).toEqual([2n, 2n]);
    expect(restarted.producers.all).toMatchObject([{ producerId: 7n, coordinatorEpoch: 3, currentTxnFirstOffset: 2n }]);
  });

  test('the last stable offset stays at the start of a transaction until its marker is below the high watermark (T7)', async () => {
    const { log } = await createLog(startWorld());
    send(log, { sequence: 0 });
    send(log, { sequence: 0, producerId: 8n, isTransactional: true });
    log.highWatermark = 2n;
    expect(log.lastStableOffset).toBe(1n);

    endTransaction(log, 'COMMIT', { producerId: 8n });
    expect(log.lastStableOffset).toBe(1n);
    log.highWatermark = 3n;
    expect(log.lastStableOffset).toBe(3n);
  });

  test('a log forgets a transaction when its marker is below the high watermark, even if nobody reads the last stable offset', async () => {
    const { log } = await createLog(startWorld());
    for (const sequence of [0, 1]) {
      send(log, { sequence, isTransactional: true });
      endTransaction(log, 'COMMIT');
    }

    log.highWatermark = 3n;

    expect(log.producers.firstUnstableOffset(0n)).toBe(2n);
  });

  test('a log rejects a marker with an old coordinator epoch, and a non-transactional batch during an open transaction (T8)', async () => {
    const { log } = await createLog(startWorld());
    send(log, { sequence: 0, isTransactional: true });
    endTransaction(log, 'COMMIT', { coordinatorEpoch: 3 });
    send(log, { sequence: 1, isTransactional: true });

    expect(() => endTransaction(log, 'ABORT', { coordinatorEpoch: 2 })).toThrow(
      expect.objectContaining({ errorName: 'TRANSACTION_COORDINATOR_FENCED' }),
    );
    expect(() => send(log, { sequence: 2 })).toThrow(expect.objectContaining({ errorName: 'INVALID_TXN_STATE' }));
  });

  test('a follower has the same transaction state as the leader, even after a crash and after truncations (T7)', async () => {
    const { log } = await createLog(startWorld(), { segmentBytes: 400 });
    const world = startWorld(2);
    const { log: follower } = await createLog(world, { segmentBytes: 400 });
    const copy = async (to: PartitionLog) => to.appendAsFollower(await readBatches(log, to.logEndOffset, 1_000_000, log.logEndOffset));
    const stateOf = (of: PartitionLog) => ({
      aborted: of.segments.abortedTransactions(0n, of.logEndOffset),
      firstUnstable: of.lastStableOffset,
      producers: of.producers.all
        .map(({ lastSeenMs: _, batches, ...rest }) => ({ ...rest, last: batches.at(-1) }))
        .sort((a, b) => Number(a.producerId - b.producerId)),
    });
    const states: { end: bigint; state: unknown }[] = [];
    // Three producers with overlapping transactions. At every offset, some are open, some aborted and some committed.
    for (let step = 0; step < 24; step++) {
      const producerId = BigInt(step % 3);
      const epoch = Math.floor(step / 6);
      if (Math.floor(step / 3) % 2 === 0) send(log, { sequence: 0, epoch, producerId, isTransactional: true });
      else endTransaction(log, step % 2 === 0 ? 'ABORT' : 'COMMIT', { producerId, epoch: epoch + 1, coordinatorEpoch: step });
      while (follower.logEndOffset < log.logEndOffset) await copy(follower);
      for (const replicaLog of [log, follower]) replicaLog.highWatermark = replicaLog.logEndOffset;
      states.push({ end: log.logEndOffset, state: stateOf(log) });
      expect(stateOf(follower)).toEqual(stateOf(log));
    }
    expect(log.segments.abortedTransactions(0n, log.logEndOffset).length).toBeGreaterThan(3);

    await follower.flush();
    world.disk = world.disk.crash('strict');
    const restarted = (await openDirectory(world)).partition('orders', 0)!;
    restarted.highWatermark = restarted.logEndOffset;
    expect(stateOf(restarted)).toEqual(stateOf(log));
    for (const { end, state } of states.reverse()) {
      await restarted.truncateTo(end);
      expect(stateOf(restarted)).toEqual(state);
    }
  });

  test('after a restart, the last stable offset does not pass a transaction until its marker is below the high watermark (T7, P10)', async () => {
    const world = startWorld();
    const { directory, log } = await createLog(world);
    send(log, { sequence: 0, isTransactional: true });
    send(log, { sequence: 0, producerId: 8n });
    endTransaction(log, 'COMMIT');

    const restarted = await reopenLog(world, 'clean', () => directory.close());

    restarted.highWatermark = 2n;
    expect(restarted.lastStableOffset).toBe(0n);
    restarted.highWatermark = 3n;
    expect(restarted.lastStableOffset).toBe(3n);
  });
});

test('replaying the log after an older producer snapshot restores the recent batches of each producer', () => {
  const log = [0, 1, 2, 3, 4, 5, 6].map((baseSequence) => {
    const producer = { producerId: baseSequence === 1 ? 2n : 1n, producerEpoch: 0, baseSequence };
    return new RecordBatch(buildRecordBatch({ records: [{ value: 'x' }], baseOffset: BigInt(baseSequence), timestamp: 0, ...producer }));
  });
  const states = new ProducerStates();
  for (const batch of log) states.apply(batch, 0);

  const { offset, entries } = states.snapshotBeforeRecentBatches();
  const restored = new ProducerStates();
  restored.reset(offset, 0, entries);
  for (const batch of log) if (batch.baseOffset >= offset) restored.apply(batch, 0);

  expect(offset).toBe(2n);
  expect(log.map((batch) => restored.duplicateOf(batch)?.lastOffset)).toEqual([0n, 1n, 2n, 3n, 4n, 5n, 6n]);
});
