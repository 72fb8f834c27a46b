import { describe, expect, test, vi } from 'vitest';
import { newLeaderRecord, partitionChangeRecord, removeTopicRecord, replicatedTopicRecords } from '#metadata/testing.ts';
import { KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { type FetchRequest, fetch } from '#protocol/apis/fetch.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { offsetForLeaderEpoch } from '#protocol/apis/offset-for-leader-epoch.ts';
import { appendTo } from '#replication/testing.ts';
import { billsId, buildBatch, decodeFrame, ordersId, recordTexts, registerBrokerRecord, TestBroker } from '../../testing.ts';

type RequestedPartition = Partial<FetchRequest['topics'][number]['partitions'][number]>;

const followerState = { replicaId: 2, replicaEpoch: 2n };
const rackAwareProperties = { 'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector' };

/** Starts broker 1 as the leader of orders-0. Broker 2 is a follower. */
async function startLeader(options: { properties?: Record<string, string> } = {}): Promise<TestBroker> {
  const broker = await TestBroker.start(options);
  broker.commitMetadata(...replicatedTopicRecords('orders', ordersId, [1, 2]));
  await broker.waitUntilApplied();
  return broker;
}

function buildFetchRequest(wanted: RequestedPartition = {}, options: Partial<RequestInput<typeof fetch>> = {}) {
  const partition = { partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000_000, ...wanted };
  return { maxWaitMs: 0, minBytes: 1, topics: [{ topicId: ordersId, partitions: [partition] }], ...options } satisfies RequestInput<
    typeof fetch
  >;
}

function only(response: ResponseOf<typeof fetch>) {
  return response.responses[0]!.partitions[0]!;
}

async function appendTexts(broker: TestBroker, ...texts: string[]): Promise<void> {
  for (const text of texts) appendTo(broker.leader(), buildBatch([text]), 0, 1000);
  await broker.done(broker.leader().log.flush());
}

/** Starts a leader with a compacted log. The records at offsets 1 to 5 were removed, and leader epoch 0 ends within this range. */
async function startWithCompactionGap() {
  const broker = await startLeader();
  for (let epoch = 1; epoch <= 3; epoch++) broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
  await broker.waitUntilApplied();
  const { log } = broker.leader();
  await broker.world.finish(log.compaction.allowOffsetGaps());
  const batches = [
    [0n, 0],
    [6n, 1],
    [7n, 1],
    [8n, 2],
  ] as const;
  for (const [baseOffset, leaderEpoch] of batches) log.appendAsFollower(buildBatch(['x'], { baseOffset, leaderEpoch }));
  await broker.done(log.flush());
  log.highWatermark = 1n;
  return broker;
}

describe('Fetch requests of followers', () => {
  test('a broker without a replica of a partition cannot fetch the partition as a follower', async () => {
    const broker = await startLeader();
    await appendTexts(broker, 'a');

    const response = await broker.send(fetch, 18, buildFetchRequest({}, { replicaState: { replicaId: 9, replicaEpoch: 9n } }));

    expect(only(response)).toMatchObject({ errorCode: 'NOT_LEADER_OR_FOLLOWER', records: Buffer.alloc(0) });
  });

  test('a follower fetches uncommitted records, and its next fetch advances the high watermark', async () => {
    const broker = await startLeader();
    await appendTexts(broker, 'a', 'b');
    const consumer = only(await broker.send(fetch, 18, buildFetchRequest()));

    const first = only(await broker.send(fetch, 18, buildFetchRequest({}, { replicaState: followerState })));
    const before = broker.leader().highWatermark;
    await broker.send(fetch, 18, buildFetchRequest({ fetchOffset: 2n, lastFetchedEpoch: 0 }, { replicaState: followerState }));

    expect(recordTexts(consumer.records)).toEqual([]);
    expect(recordTexts(first.records)).toEqual(['0:a', '1:b']);
    expect([before, broker.leader().highWatermark]).toEqual([0n, 2n]);
  });

  test('if a follower fetches just before the broker becomes leader, its fetch offset counts at the next incremental fetch', async () => {
    const broker = await startLeader();
    await appendTexts(broker, 'a');
    vi.spyOn(broker.leader(), 'handleFollowerFetch').mockImplementationOnce(() => {
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER');
    });
    const request = buildFetchRequest({ fetchOffset: 1n, lastFetchedEpoch: 0 }, { replicaState: followerState, sessionEpoch: 0 });

    const { sessionId } = await broker.send(fetch, 18, request);
    await broker.send(fetch, 18, { ...request, sessionId, sessionEpoch: 1, topics: [] });

    expect(broker.leader().highWatermark).toBe(1n);
  });

  test("a rejected fetch offset counts later, even if the follower's next request has interrupted the pending fetch", async () => {
    const broker = await startLeader();
    broker.commitMetadata(...replicatedTopicRecords('bills', billsId, [1, 2]));
    await broker.waitUntilApplied();
    vi.spyOn(broker.leader(), 'handleFollowerFetch').mockImplementationOnce(() => {
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER');
    });
    const request = buildFetchRequest({ logStartOffset: 0n, highWatermark: 0n }, { replicaState: followerState });
    const otherTopic = [{ ...request.topics[0]!, topicId: billsId }];
    const { sessionId } = await broker.send(fetch, 18, { ...request, sessionEpoch: 0, topics: otherTopic });
    const pending = broker.dispatch(fetch, 18, { ...request, sessionId, sessionEpoch: 1, maxWaitMs: 500 });
    await broker.pass(10);

    await broker.send(fetch, 18, { ...request, sessionId, sessionEpoch: 2, topics: [] });
    await broker.done(Promise.resolve(pending));
    await broker.send(fetch, 18, { ...request, sessionId, sessionEpoch: 3, topics: [] });

    expect(broker.leader().leader!.progressOf(2)).toMatchObject({ logStartOffset: 0n, logEndOffset: 0n });
  });

  test("a follower's fetch of many partitions does not block the event loop", async () => {
    const broker = await startLeader();
    const turns = vi.spyOn(broker.platform.clock, 'nextTurn');
    const partitions = Array.from({ length: 640 }, (_, partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 1 }));

    await broker.send(fetch, 18, buildFetchRequest({}, { replicaState: followerState, topics: [{ topicId: ordersId, partitions }] }));

    expect(turns.mock.calls.length).toBeGreaterThanOrEqual(15);
  });

  test("a follower's pending fetch returns as soon as a record is appended, before the record is committed", async () => {
    const broker = await startLeader();
    const waiting = broker.dispatch(fetch, 18, buildFetchRequest({ logStartOffset: 0n }, { replicaState: followerState, maxWaitMs: 500 }));
    await broker.pass(10);

    appendTo(broker.leader(), buildBatch(['new']), 0, 1000);

    const result = decodeFrame(fetch, 18, await broker.done(Promise.resolve(waiting)));
    expect(recordTexts(only(result).records)).toEqual(['0:new']);
    expect(broker.world.nowMs).toBeLessThan(400);
  });

  test("a follower's pending fetch returns the records of all appends in the same turn of the event loop", async () => {
    const broker = await startLeader();
    const waiting = broker.dispatch(fetch, 18, buildFetchRequest({ logStartOffset: 0n }, { replicaState: followerState, maxWaitMs: 500 }));
    await broker.pass(10);

    appendTo(broker.leader(), buildBatch(['first']), 0, 1000);
    for (let microtask = 0; microtask < 50; microtask++) await Promise.resolve();
    appendTo(broker.leader(), buildBatch(['second']), 0, 1000);

    const result = decodeFrame(fetch, 18, await broker.done(Promise.resolve(waiting)));
    expect(recordTexts(only(result).records)).toEqual(['0:first', '1:second']);
  });

  test("a follower's pending fetch keeps waiting after a topic deletion, which the follower learns from the metadata log", async () => {
    const broker = await startLeader();
    const options = { replicaState: followerState, maxWaitMs: 500 };
    const waiting = broker.dispatch(fetch, 18, buildFetchRequest({ logStartOffset: 0n }, options));
    await broker.pass(10);

    broker.commitMetadata(removeTopicRecord(ordersId));
    await broker.done(Promise.resolve(waiting));

    expect(broker.world.nowMs).toBeGreaterThanOrEqual(500);
  });

  test('a follower with an outdated high watermark gets a fetch response within milliseconds (KIP-1166)', async () => {
    const broker = await startLeader();
    await appendTexts(broker, 'a');
    const before = broker.world.nowMs;

    const result = await broker.send(
      fetch,
      18,
      buildFetchRequest(
        { fetchOffset: 1n, lastFetchedEpoch: 0, highWatermark: 0n, logStartOffset: 0n },
        { replicaState: followerState, maxWaitMs: 500 },
      ),
    );

    expect([only(result).highWatermark, broker.world.nowMs - before < 50]).toEqual([1n, true]);
  });

  test("a follower whose log diverges from the leader's log gets the diverging epoch", async () => {
    const broker = await startLeader();
    await appendTexts(broker, 'a');
    // A leader that has committed nothing would hand the partition over to the longer log.
    broker.leader().log.highWatermark = 1n;
    broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
    await broker.waitUntilApplied();

    const result = await broker.send(
      fetch,
      18,
      buildFetchRequest({ fetchOffset: 7n, lastFetchedEpoch: 0 }, { replicaState: followerState }),
    );

    expect(only(result)).toMatchObject({ errorCode: 'NONE', divergingEpoch: { epoch: 0, endOffset: 1n } });
    expect(broker.leader().leader!.progressOf(2)!.logEndOffset).toBe(-1n);
  });

  test('a fetch response tells followers, but not consumers, that compaction removed tombstones above the fetch offset (S10)', async () => {
    const broker = await startLeader();
    await appendTexts(broker, 'a');
    await appendTexts(broker, 'b');
    await appendTexts(broker, 'c');
    await broker.world.finish(broker.leader().log.compaction.saveTombstonePurge(2n));
    const wanted = async (fetchOffset: bigint) => {
      const target = { fetchOffset, lastFetchedEpoch: fetchOffset === 0n ? -1 : 0 };
      return only(await broker.send(fetch, 18, buildFetchRequest(target, { replicaState: followerState }))).purgedTombstones;
    };

    expect(await wanted(1n)).toEqual({ endOffset: 2n, sequence: 1 });
    expect(await wanted(2n)).toEqual({ endOffset: -1n, sequence: 0 });
    expect(only(await broker.send(fetch, 18, buildFetchRequest({ fetchOffset: 0n }))).purgedTombstones).toEqual({
      endOffset: -1n,
      sequence: 0,
    });
  });

  test("if a follower's log diverges in a compaction gap, the fetch returns the offset of the first record after the gap", async () => {
    const broker = await startWithCompactionGap();
    const wanted = async (fetchOffset: bigint, lastFetchedEpoch: number) =>
      only(await broker.send(fetch, 18, buildFetchRequest({ fetchOffset, lastFetchedEpoch }, { replicaState: followerState })));

    expect(await wanted(4n, 0)).toMatchObject({ divergingEpoch: { epoch: 0, endOffset: 1n }, compactionGapEnd: 6n });
    expect(await wanted(9n, 1)).toMatchObject({ divergingEpoch: { epoch: 1, endOffset: 8n }, compactionGapEnd: -1n });
  });

  test.each([
    { state: { replicaId: 3, replicaEpoch: 3n }, because: 'the follower has no replica of the partition' },
    { state: { replicaId: 2, replicaEpoch: 1n }, because: 'the broker epoch of the follower is outdated' },
  ])("a follower's fetch does not advance the high watermark when $because", async ({ state }) => {
    const broker = await startLeader();
    await appendTexts(broker, 'a');
    await broker.send(fetch, 18, buildFetchRequest({}, { replicaState: followerState }));

    await broker.send(fetch, 18, buildFetchRequest({ fetchOffset: 1n, lastFetchedEpoch: 0 }, { replicaState: state }));

    expect(broker.leader().highWatermark).toBe(0n);
  });

  test("a follower's fetch with an unknown leader epoch is rejected and does not advance the high watermark (P11)", async () => {
    const broker = await startLeader();
    await appendTexts(broker, 'a');

    const result = await broker.send(
      fetch,
      18,
      buildFetchRequest({ fetchOffset: 1n, lastFetchedEpoch: 0, currentLeaderEpoch: 7 }, { replicaState: followerState }),
    );

    expect([only(result).errorCode, broker.leader().highWatermark]).toEqual(['UNKNOWN_LEADER_EPOCH', 0n]);
  });
});

describe('Fetch requests of consumers with client.rack', () => {
  test('a consumer with client.rack is redirected to an in-sync replica in its rack (KIP-392)', async () => {
    const broker = await startLeader({ properties: rackAwareProperties });
    await appendTexts(broker, 'a');
    await broker.send(fetch, 18, buildFetchRequest({ fetchOffset: 1n, lastFetchedEpoch: 0 }, { replicaState: followerState }));

    const result = only(await broker.send(fetch, 18, buildFetchRequest({}, { rackId: 'b', maxWaitMs: 500 })));

    expect([result.preferredReadReplica, result.records!.length, result.errorCode]).toEqual([2, 0, 'NONE']);
  });

  test.each([
    { rack: 'c', properties: rackAwareProperties, isr: [1, 2], fetched: 1n, because: 'no replica is in its rack' },
    { rack: 'b', properties: {}, isr: [1, 2], fetched: 1n, because: 'replica.selector.class is not set' },
    { rack: 'b', properties: rackAwareProperties, isr: [1], fetched: 1n, because: 'the replica in its rack is not in sync' },
    {
      rack: 'b',
      properties: rackAwareProperties,
      isr: [1, 2],
      fetched: 0n,
      because: 'the replica in its rack does not have the fetch offset',
    },
  ])('a consumer with client.rack reads from the leader when $because', async ({ rack, properties, isr, fetched }) => {
    const broker = await startLeader({ properties });
    await appendTexts(broker, 'a', 'b');
    broker.commitMetadata(partitionChangeRecord(ordersId, { isr }));
    await broker.waitUntilApplied();
    await broker.send(
      fetch,
      18,
      buildFetchRequest({ fetchOffset: fetched, lastFetchedEpoch: fetched === 0n ? -1 : 0 }, { replicaState: followerState }),
    );

    const result = only(await broker.send(fetch, 18, buildFetchRequest({ fetchOffset: 1n }, { rackId: rack })));

    expect([result.preferredReadReplica, result.errorCode]).toEqual([-1, 'NONE']);
  });

  test('a follower returns records to consumers with client.rack, and NOT_LEADER_OR_FOLLOWER to other consumers', async () => {
    const broker = await TestBroker.start();
    broker.commitMetadata(registerBrokerRecord(1, { rack: 'b' }), ...replicatedTopicRecords('orders', ordersId, [2, 1]));
    await broker.waitUntilApplied();

    const near = only(await broker.send(fetch, 18, buildFetchRequest({}, { rackId: 'b' })));
    const beyond = only(await broker.send(fetch, 18, buildFetchRequest({ fetchOffset: 5n }, { rackId: 'b' })));
    const anywhere = only(await broker.send(fetch, 18, buildFetchRequest()));

    expect([near.errorCode, beyond.errorCode]).toEqual(['NONE', 'OFFSET_NOT_AVAILABLE']);
    expect([anywhere.errorCode, anywhere.currentLeader.leaderId]).toEqual(['NOT_LEADER_OR_FOLLOWER', 2]);
  });
});

describe('ListOffsets after an election', () => {
  test('ListOffsets for the latest offset returns a retriable error until a new leader knows the high watermark (KIP-207)', async () => {
    const broker = await startLeader();
    await appendTexts(broker, 'a');
    broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
    await broker.waitUntilApplied();
    const send = (version: number) =>
      broker.send(listOffsets, version, {
        replicaId: -1,
        topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1n }] }],
      });

    const [now, old] = [await send(11), await send(4)];
    await broker.send(fetch, 18, buildFetchRequest({ fetchOffset: 1n, lastFetchedEpoch: 0 }, { replicaState: followerState }));
    const later = await send(11);

    const row = (response: ResponseOf<typeof listOffsets>) => response.topics[0]!.partitions[0]!;
    expect([row(now).errorCode, row(old).errorCode]).toEqual(['OFFSET_NOT_AVAILABLE', 'LEADER_NOT_AVAILABLE']);
    expect(row(later)).toMatchObject({ errorCode: 'NONE', offset: 1n });
  });
});

describe('OffsetForLeaderEpoch', () => {
  test.each([0, 2])('a client that sends replica id %i gets the end offset of the epoch', async (replicaId) => {
    const broker = await TestBroker.start();
    await broker.createTopic('orders', ordersId);
    await broker.appendCommitted(buildBatch(['a', 'b']));

    const topics = [{ topic: 'orders', partitions: [{ partition: 0, leaderEpoch: 0 }] }];
    const response = await broker.send(offsetForLeaderEpoch, 4, { replicaId, topics }, broker.client);

    expect(response.topics[0]!.partitions[0]).toMatchObject({ errorCode: 'NONE', endOffset: 2n });
  });

  test.each([2, 3, 4])(
    'OffsetForLeaderEpoch v%i returns the end offset of the requested epoch, or else of the closest earlier epoch',
    async (version) => {
      const broker = await TestBroker.start();
      await broker.createTopic('orders', ordersId);
      await broker.appendCommitted(buildBatch(['a', 'b']));
      broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
      await broker.waitUntilApplied();
      await broker.appendCommitted(buildBatch(['c']));
      const ends = [];

      for (const leaderEpoch of [0, 1, 2]) {
        const response = await broker.send(offsetForLeaderEpoch, version, {
          ...(version >= 3 ? { replicaId: -1 } : {}),
          topics: [{ topic: 'orders', partitions: [{ partition: 0, currentLeaderEpoch: 1, leaderEpoch }] }],
        });
        const { errorCode, leaderEpoch: epoch, endOffset } = response.topics[0]!.partitions[0]!;
        ends.push([errorCode, epoch, endOffset]);
      }

      expect(ends).toEqual([
        ['NONE', 0, 2n],
        ['NONE', 1, 3n],
        ['NONE', -1, -1n],
      ]);
    },
  );

  test.each([
    { topic: 'nope', currentLeaderEpoch: -1, expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
    { topic: 'orders', currentLeaderEpoch: 9, expected: 'UNKNOWN_LEADER_EPOCH' },
  ])(
    'OffsetForLeaderEpoch returns $expected for topic $topic in leader epoch $currentLeaderEpoch',
    async ({ topic, currentLeaderEpoch, expected }) => {
      const broker = await TestBroker.start();
      await broker.createTopic('orders', ordersId);

      const response = await broker.send(offsetForLeaderEpoch, 4, {
        replicaId: -1,
        topics: [{ topic, partitions: [{ partition: 0, currentLeaderEpoch, leaderEpoch: 0 }] }],
      });

      expect(response.topics[0]!.partitions[0]).toMatchObject({ errorCode: expected, leaderEpoch: -1, endOffset: -1n });
    },
  );

  test('OffsetForLeaderEpoch returns the offset of the next record if compaction has removed the last records of the epoch', async () => {
    const broker = await startWithCompactionGap();
    const { log } = broker.leader();
    log.highWatermark = log.logEndOffset;

    const response = await broker.send(offsetForLeaderEpoch, 4, {
      replicaId: -1,
      topics: [{ topic: 'orders', partitions: [{ partition: 0, currentLeaderEpoch: 3, leaderEpoch: 0 }] }],
    });
    const read = only(await broker.send(fetch, 18, buildFetchRequest({ fetchOffset: 4n, lastFetchedEpoch: 0 })));
    const beyond = only(await broker.send(fetch, 18, buildFetchRequest({ fetchOffset: 7n, lastFetchedEpoch: 0 })));

    expect(response.topics[0]!.partitions[0]).toMatchObject({ errorCode: 'NONE', leaderEpoch: 0, endOffset: 6n });
    expect(read).toMatchObject({ errorCode: 'NONE', divergingEpoch: { epoch: -1, endOffset: -1n } });
    expect(recordTexts(read.records)).toEqual(['6:x', '7:x', '8:x']);
    expect(beyond).toMatchObject({ divergingEpoch: { epoch: 0, endOffset: 1n } });
  });
});
