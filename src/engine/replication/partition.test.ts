import { describe, expect, test } from 'vitest';
import { buildEndTransactionMarker, KafkaError, RecordBatch } from '#protocol';
import type { Partition } from './partition.ts';
import { appendTo, assumeValid, batchOf, Host, nodeId, ObservedPromise, readOptions, soleReplicaLeadership, textsOf } from './testing.ts';
import type { ValidatedBatch } from './validated-batch.ts';

const all = -1;
const minuteMs = 60_000;

describe('appends on the leader', () => {
  test('the leader acknowledges a batch with acks=all only when it is flushed to disk (P1)', async () => {
    const host = await Host.start();
    const partition = await host.leader();

    const { info, committed } = appendTo(partition, batchOf(['paid', 'sent']), all, minuteMs);
    const waiting = new ObservedPromise(committed);
    await Promise.resolve();

    expect([info.firstOffset, info.lastOffset, waiting.state, partition.log.flushedOffset]).toEqual([0n, 1n, 'waiting', 0n]);
    await host.finish(committed!);
    expect(partition.log.flushedOffset).toBe(2n);
    expect(partition.highWatermark).toBe(2n);
  });

  test('a leader that becomes read-only after an append does not acknowledge it (B17)', async () => {
    const host = await Host.start();
    let reason: string | undefined;
    const partition = host.createPartition((await host.replica()).log, { explainReadOnly: () => reason });
    await host.finish(partition.becomeLeader(soleReplicaLeadership(1)));
    const { committed } = appendTo(partition, batchOf(['paid']), all, minuteMs);

    reason = 'the lease has ended';

    await expect(host.finish(committed!)).rejects.toMatchObject({ errorName: 'NOT_ENOUGH_REPLICAS_AFTER_APPEND' });
  });

  test('consumers read only below the high watermark, which never decreases (P3, P10)', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    await host.finish(appendTo(partition, batchOf(['first']), all, minuteMs).committed!);
    let last = partition.highWatermark;

    for (let i = 0; i < 20; i++) {
      const { committed } = appendTo(partition, batchOf([`number ${i}`]), all, minuteMs);
      const read = await host.finish(partition.read(readOptions(0n)));
      const offsets = textsOf(read.records).map((text) => BigInt(text.split(':')[0]!));
      expect(offsets.every((offset) => offset < read.highWatermark)).toBe(true);
      expect(read.highWatermark >= last).toBe(true);
      expect(read.highWatermark <= partition.log.flushedOffset).toBe(true);
      last = read.highWatermark;
      if (i % 3 === 0) await host.finish(committed!);
    }
  });

  test('concurrent appends share an fsync and are acknowledged in order', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    const order: number[] = [];

    const appended = Array.from({ length: 50 }, (_, i) => appendTo(partition, batchOf([`${i}`]), all, minuteMs));
    const committed = appended.map(({ committed }, i) => committed!.then(() => order.push(i)));
    await host.finish(Promise.all(committed));

    expect(order).toEqual(Array.from({ length: 50 }, (_, i) => i));
    expect(appended.map(({ info }) => info.firstOffset)).toEqual(order.map(BigInt));
  });

  test('a failed fsync fails waiting producers and closes the partition (S5)', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    let woken = 0;
    partition.changes.watch(() => woken++);

    host.disk.failNext('sync', 'EIO', { path: '.log' });
    const waiting = new ObservedPromise(appendTo(partition, batchOf(['lost?']), all, minuteMs).committed);
    await host.advance(100);

    expect(waiting.errorName).toBe('KAFKA_STORAGE_ERROR');
    expect(partition.highWatermark).toBe(0n);
    expect(woken).toBeGreaterThan(0);
    expect(() => appendTo(partition, batchOf(['more']), all, minuteMs)).toThrow(
      expect.objectContaining({ errorName: 'NOT_LEADER_OR_FOLLOWER' }),
    );
  });

  test('a produce request fails with REQUEST_TIMED_OUT after its timeout', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    host.disk.setSlowness(100_000);

    const waiting = new ObservedPromise(appendTo(partition, batchOf(['slow']), all, 500).committed);
    await host.advance(400);
    partition.tick();
    await host.advance(1);
    expect(waiting.state).toBe('waiting');
    await host.advance(200);
    partition.tick();
    await host.advance(1);

    expect(waiting.errorName).toBe('REQUEST_TIMED_OUT');
    expect(partition.hasWaitingProducers).toBe(false);
  });

  test('a duplicate batch gets the offset of the original batch, and is acknowledged when the original is flushed (I3)', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    const batch = () => batchOf(['once'], { producerId: 7n, producerEpoch: 0, baseSequence: 0 });

    const first = appendTo(partition, batch(), all, minuteMs);
    const second = appendTo(partition, batch(), all, minuteMs);
    const waiting = new ObservedPromise(second.committed);

    expect([second.info.firstOffset, second.info.duplicate, partition.log.logEndOffset]).toEqual([first.info.firstOffset, true, 1n]);
    await Promise.resolve();
    expect(waiting.state).toBe('waiting');
    await host.finish(second.committed!);
    expect(appendTo(partition, batch(), all, minuteMs).committed).toBeUndefined();
  });

  test('a batch with acks=0 has no wait, and consumers can read it after the fsync', async () => {
    const host = await Host.start();
    const partition = await host.leader();

    expect(appendTo(partition, batchOf(['quick']), 0, minuteMs).committed).toBeUndefined();
    expect(partition.highWatermark).toBe(0n);
    await host.advance(100);

    expect(partition.highWatermark).toBe(1n);
  });

  test('a read at an uncommitted offset is empty, and a read above the log end offset fails with OFFSET_OUT_OF_RANGE', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    appendTo(partition, batchOf(['quick']), 0, minuteMs);

    expect((await host.finish(partition.read(readOptions(1n)))).records).toHaveLength(0);
    expect(() => partition.read(readOptions(2n))).toThrow(expect.objectContaining({ errorName: 'OFFSET_OUT_OF_RANGE' }));
  });

  test('an append to a full disk fails with a retriable error, and succeeds once there is free space (S6)', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    host.disk.setCapacity(1);

    expect(() => appendTo(partition, batchOf(['no room']), all, minuteMs)).toThrow(
      expect.objectContaining({ errorName: 'KAFKA_STORAGE_ERROR' }),
    );
    host.disk.setCapacity(undefined);
    await host.finish(appendTo(partition, batchOf(['room']), all, minuteMs).committed!);

    expect(textsOf((await host.finish(partition.read(readOptions(0n)))).records)).toEqual(['0:room']);
  });
});

describe('leadership changes', () => {
  test('a new leader flushes recovered records before consumers can read them', async () => {
    const host = await Host.start();
    const before = await host.leader();
    appendTo(before, batchOf(['in the page cache']), 0, minuteMs);
    host.world.node('broker').kill();
    await host.openDirectory();
    const log = host.directory.partition('orders', 0)!;
    const after = host.createPartition(log);
    await host.finish(after.becomeLeader(soleReplicaLeadership(2)));
    const readable = textsOf((await host.finish(after.read(readOptions(0n)))).records);

    host.world.node('broker').cutPower('strict');
    await host.openDirectory();

    expect(readable).toEqual(['0:in the page cache']);
    expect(host.directory.partition('orders', 0)!.logEndOffset).toBe(1n);
  });

  test('a broker that loses leadership fails waiting producers and wakes waiting fetches', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    let woken = 0;
    partition.changes.watch(() => woken++);
    const waiting = new ObservedPromise(appendTo(partition, batchOf(['whose?']), all, minuteMs).committed);

    partition.resign();
    await Promise.resolve();

    expect([waiting.errorName, woken, partition.leaderEpoch]).toEqual(['NOT_LEADER_OR_FOLLOWER', 1, undefined]);
  });

  test.each([
    { change: 'its log is truncated', act: (partition: Partition) => partition.log.truncateFullyAndStartAt(9n) },
    { change: 'it has no leader', act: async (partition: Partition) => partition.resign() },
    { change: 'its leader changes', act: async (partition: Partition) => partition.becomeFollower({ leaderId: 3, leaderEpoch: 2 }) },
  ])('a follower wakes waiting consumers when $change', async ({ act }) => {
    const host = await Host.start();
    const partition = await host.leader();
    partition.becomeFollower({ leaderId: 2, leaderEpoch: 1 });
    let woken = 0;
    partition.changes.watch(() => woken++);

    await host.finish(act(partition));

    expect(woken).toBe(1);
  });

  test('a newly elected leader never serves requests if it loses leadership before its log is flushed (P11)', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    appendTo(partition, batchOf(['not flushed']), 0, minuteMs);
    partition.resign();

    const becomingLeader = partition.becomeLeader(soleReplicaLeadership(2));
    partition.resign();
    await host.finish(becomingLeader);

    expect(partition.leaderEpoch).toBeUndefined();
  });

  test('a re-elected leader uses the new leader epoch immediately, and still acknowledges waiting produce requests', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    const waiting = appendTo(partition, batchOf(['before']), all, minuteMs).committed!;

    void partition.becomeLeader(soleReplicaLeadership(2));
    appendTo(partition, batchOf(['after']), 0, minuteMs);
    await host.finish(waiting);

    expect(partition.log.epochs.entries).toEqual([
      { epoch: 1, startOffset: 0n },
      { epoch: 2, startOffset: 1n },
    ]);
  });

  test.each([
    { requestEpoch: -1, expected: undefined },
    { requestEpoch: 1, expected: undefined },
    { requestEpoch: 0, expected: 'FENCED_LEADER_EPOCH' },
    { requestEpoch: 2, expected: 'UNKNOWN_LEADER_EPOCH' },
  ])('in leader epoch 1, a request with leader epoch $requestEpoch fails with $expected', async ({ requestEpoch, expected }) => {
    const host = await Host.start();
    const partition = await host.leader();

    expect(errorNameOf(() => partition.checkLeader(requestEpoch))).toBe(expected);
  });

  test.each([
    { brokerEpoch: 7n, because: 'the follower has restarted since then (KAFKA-15221)' },
    { brokerEpoch: 2n ** 62n, because: 'no broker has registered with it' },
  ])('the leader ignores the progress in a follower’s fetch with broker epoch $brokerEpoch: $because', async ({ brokerEpoch }) => {
    const host = await Host.start();
    const partition = host.createPartition((await host.replica()).log, {
      isRegisteredEpoch: (_, epoch) => epoch === 8n,
      mayJoinIsr: () => false,
    });
    await host.finish(partition.becomeLeader({ partition: 0, leaderEpoch: 1, replicas: [nodeId, 2], isr: [nodeId], partitionEpoch: 1 }));
    await host.finish(appendTo(partition, batchOf(['before the reboot']), all, minuteMs).committed!);
    const fetch = { replicaId: 2, currentLeaderEpoch: 1, lastFetchedEpoch: -1, logStartOffset: 0n, session: { lastUsed: 0 } };
    const next = { ...fetch, fetchOffset: 1n, lastFetchedEpoch: 1 };
    partition.handleFollowerFetch({ ...fetch, brokerEpoch: 8n, fetchOffset: 0n });

    const rejected = errorNameOf(() => partition.handleFollowerFetch({ ...next, brokerEpoch }));
    const { logEndOffset } = partition.leader!.progressOf(2)!;
    partition.handleFollowerFetch({ ...next, brokerEpoch: 8n });

    expect([rejected, logEndOffset]).toEqual(['NOT_LEADER_OR_FOLLOWER', 0n]);
    expect(partition.leader!.progressOf(2)!.logEndOffset).toBe(1n);
  });

  test('an unverified leader commits no new records until each running follower has fetched or has timed out (C1)', async () => {
    const host = await Host.start();
    const partition = host.createPartition((await host.replica()).log, { maxSilenceMs: 3000 });
    await host.finish(partition.becomeLeader({ partition: 0, leaderEpoch: 1, replicas: [nodeId, 2], isr: [nodeId], partitionEpoch: 1 }));
    appendTo(partition, batchOf(['first']), 0, minuteMs);

    const highWatermarks = [];
    for (const ms of [2900, 200]) {
      await host.advance(ms);
      partition.tick();
      highWatermarks.push(partition.highWatermark);
    }

    expect(highWatermarks).toEqual([0n, 1n]);
  });

  test('a closed partition never becomes the leader, and its waiting produce requests fail', async () => {
    const host = await Host.start();
    const partition = await host.leader();
    const waiting = new ObservedPromise(appendTo(partition, batchOf(['gone']), all, minuteMs).committed);

    partition.close(new KafkaError('UNKNOWN_TOPIC_OR_PARTITION'));
    partition.close(new KafkaError('KAFKA_STORAGE_ERROR'));
    await Promise.resolve();
    await host.finish(partition.becomeLeader(soleReplicaLeadership(5)));

    expect(waiting.errorName).toBe('UNKNOWN_TOPIC_OR_PARTITION');
    expect(partition.leaderEpoch).toBeUndefined();
  });
});

describe('an unverified leader (C1)', () => {
  test('if two followers have a longer log, neither is told to truncate it while the leader steps down', async () => {
    const host = await Host.start();
    const { log } = await host.replica();
    log.append(batchOf(['before the restart']), { leaderEpoch: 1, origin: 'client' });
    const partition = host.createPartition(log, { minInsyncReplicas: () => 2 });
    const leadership = { partition: 0, leaderEpoch: 2, replicas: [nodeId, 2, 3], isr: [nodeId], elr: [2, 3], partitionEpoch: 1 };
    await host.finish(partition.becomeLeader(leadership));
    const fetch = {
      brokerEpoch: 8n,
      currentLeaderEpoch: 2,
      lastFetchedEpoch: 1,
      logStartOffset: 0n,
      fetchOffset: 2n,
      session: { lastUsed: 0 },
    };

    for (const replicaId of [2, 3]) errorNameOf(() => partition.handleFollowerFetch({ ...fetch, replicaId }));

    expect(partition.leader!.proposal).toMatchObject({ isr: [{ brokerId: 2 }] });
    expect([2, 3].map((id) => errorNameOf(() => partition.checkFollower(id)))).toEqual(['OFFSET_NOT_AVAILABLE', 'OFFSET_NOT_AVAILABLE']);
  });
});

describe('a sequence gap on a new leader (I2)', () => {
  const batchWith = (baseSequence: number) => batchOf(['paid'], { producerId: 7n, producerEpoch: 0, baseSequence });

  /** Elects a leader whose log has sequence 0 of a producer. Broker 2 is in sync, and has not fetched yet. */
  async function electLeader({ isVerified = false } = {}) {
    const host = await Host.start();
    const partition = await host.replica();
    partition.log.append(batchWith(0), { leaderEpoch: 1, origin: 'client' });
    if (isVerified) {
      partition.becomeFollower({ leaderId: 2, leaderEpoch: 1, isInSync: true });
      partition.following!.append({ records: Buffer.alloc(0), highWatermark: 0n, logStartOffset: 0n });
    }
    await host.finish(partition.becomeLeader({ partition: 0, leaderEpoch: 2, replicas: [nodeId, 2], isr: [nodeId, 2], partitionEpoch: 1 }));
    const fetch = { replicaId: 2, brokerEpoch: 8n, currentLeaderEpoch: 2, lastFetchedEpoch: 1, logStartOffset: 0n };
    const fetchFrom = (fetchOffset: bigint) =>
      errorNameOf(() => partition.handleFollowerFetch({ ...fetch, fetchOffset, session: { lastUsed: host.platform.clock.monotonic() } }));
    const send = (baseSequence: number) => errorNameOf(() => appendTo(partition, batchWith(baseSequence), all, minuteMs));
    return { host, partition, fetchFrom, send };
  }

  test('the error is retriable until an unverified leader has stepped down for a follower with the missing batches', async () => {
    const { host, partition, fetchFrom, send } = await electLeader();

    const beforeFetch = send(2);
    fetchFrom(3n);
    await host.advance(10_000);

    expect(partition.leader!.proposal).toMatchObject({ isr: [{ brokerId: 2 }] });
    expect([beforeFetch, send(2), partition.log.logEndOffset]).toEqual(['NOT_ENOUGH_REPLICAS', 'NOT_ENOUGH_REPLICAS', 1n]);
  });

  test('the error is retriable if an unverified leader lacks the first batch of a transaction', async () => {
    const { partition, fetchFrom } = await electLeader();
    const second = new RecordBatch(batchOf(['paid'], { producerId: 8n, producerEpoch: 0, baseSequence: 1, isTransactional: true }));
    const verification = { adds: true, verify: async () => {} };
    const send = () => errorNameOf(() => partition.appendTransactional(second as ValidatedBatch, verification, () => {}));

    const beforeFetch = send();
    fetchFrom(1n);

    expect([beforeFetch, send()]).toEqual(['NOT_ENOUGH_REPLICAS', 'OUT_OF_ORDER_SEQUENCE_NUMBER']);
  });

  test('an unverified leader reports a true gap as soon as its follower has shown the same log', async () => {
    const { fetchFrom, send } = await electLeader();

    fetchFrom(1n);

    expect(send(2)).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
  });

  test('an unverified leader reports a gap once its follower has been silent for 3 s', async () => {
    const { host, send } = await electLeader();

    await host.advance(2900);
    const early = send(2);
    await host.advance(200);

    expect([early, send(2)]).toEqual(['NOT_ENOUGH_REPLICAS', 'OUT_OF_ORDER_SEQUENCE_NUMBER']);
  });

  test('a verified leader reports a gap at once', async () => {
    const { send } = await electLeader({ isVerified: true });

    expect(send(2)).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
  });
});

describe('reads from the log', () => {
  test('a read returns a batch larger than maxBytes only if it is the first batch and atLeastOne is set', async () => {
    const host = await Host.start();
    const partition = await createLeaderWithBatches(host, [batchOf(['a long text '.repeat(50)])]);

    const whole = await host.finish(partition.read({ ...readOptions(0n), maxBytes: 10 }));
    const none = await host.finish(partition.read({ ...readOptions(0n, 'read_uncommitted'), maxBytes: 10, atLeastOne: false }));

    expect([whole.records.length > 10, none.records.length]).toEqual([true, 0]);
  });

  test('a read_committed read returns the aborted transactions, and stops before an open transaction', async () => {
    const host = await Host.start();
    const transactional = (producerId: bigint) => ({ isTransactional: true, producerId, producerEpoch: 0, baseSequence: 0 });
    const partition = await createLeaderWithBatches(host, [batchOf(['aborted'], transactional(5n)), batchOf(['plain'])]);
    partition.log.append(buildAbortMarker(5n), { leaderEpoch: 1, origin: 'coordinator' });
    await host.finish(appendTo(partition, batchOf(['open'], transactional(6n)), all, minuteMs).committed!);

    const read = await host.finish(partition.read(readOptions(0n, 'read_committed')));

    expect(read.abortedTransactions).toEqual([{ producerId: 5n, firstOffset: 0n }]);
    expect([read.highWatermark, read.lastStableOffset]).toEqual([4n, 3n]);
    expect((await host.finish(partition.read(readOptions(3n, 'read_committed')))).abortedTransactions).toEqual([]);
    expect((await host.finish(partition.read(readOptions(0n)))).abortedTransactions).toBeNull();
  });
});

describe('DeleteRecords', () => {
  test('DeleteRecords never lowers the log start offset, and offset -1 deletes all records below the high watermark', async () => {
    const host = await Host.start();
    const partition = await createLeaderWithBatches(host, [batchOf(['a']), batchOf(['b']), batchOf(['c'])]);

    expect(await host.finish(partition.deleteRecordsBefore(1n, 1000))).toBe(1n);
    expect(await host.finish(partition.deleteRecordsBefore(0n, 1000))).toBe(1n);
    expect(await host.finish(partition.deleteRecordsBefore(-1n, 1000))).toBe(3n);
  });

  test.each([
    { offset: 4n, because: 'it is above the high watermark' },
    { offset: -2n, because: 'it is not a valid offset' },
  ])('DeleteRecords rejects offset $offset: $because', async ({ offset }) => {
    const host = await Host.start();
    const partition = await createLeaderWithBatches(host, [batchOf(['a', 'b', 'c'])]);

    await expect(host.finish(partition.deleteRecordsBefore(offset, 1000))).rejects.toMatchObject({ errorName: 'OFFSET_OUT_OF_RANGE' });
  });

  test('DeleteRecords fails with POLICY_VIOLATION for a compacted topic', async () => {
    const host = await Host.start();
    const partition = await host.leader({ cleanupPolicy: ['compact'] });

    await expect(host.finish(partition.deleteRecordsBefore(-1n, 1000))).rejects.toMatchObject({ errorName: 'POLICY_VIOLATION' });
  });
});

async function createLeaderWithBatches(host: Host, batches: readonly Buffer[]): Promise<Partition> {
  const partition = await host.leader();
  for (const batch of batches) await host.finish(appendTo(partition, assumeValid(batch), all, minuteMs).committed!);
  return partition;
}

function buildAbortMarker(producerId: bigint): Buffer {
  return buildEndTransactionMarker({ type: 'ABORT', coordinatorEpoch: 0, producerId, producerEpoch: 0, timestamp: Date.UTC(2026, 0, 1) });
}

function errorNameOf(act: () => void): string | undefined {
  try {
    act();
    return undefined;
  } catch (error) {
    return (error as KafkaError).errorName;
  }
}
