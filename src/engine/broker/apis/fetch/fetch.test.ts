import { describe, expect, test } from 'vitest';
import { newLeaderRecord, removeTopicRecord, topicRecords } from '#metadata/testing.ts';
import { batchesIn, type RequestInput, type ResponseOf } from '#protocol';
import { type FetchRequest, fetch } from '#protocol/apis/fetch.ts';
import { metadataTopicId, metadataTopicName } from '#raft';
import { appendTo } from '#replication/testing.ts';
import { settlePromises } from '#transport/testing.ts';
import { billsId, buildBatch, decodeFrame, FakeClient, ordersId, recordTexts, recreatedOrdersId, TestBroker } from '../../testing.ts';

type RequestedPartition = Partial<FetchRequest['topics'][number]['partitions'][number]>;

const fetchVersions = Array.from({ length: 15 }, (_, i) => 4 + i);

function buildFetchRequest(
  version: number,
  partitions: readonly RequestedPartition[] = [{}],
  options: Partial<RequestInput<typeof fetch>> = {},
) {
  const topic = version >= 13 ? { topicId: ordersId } : { topic: 'orders' };
  return {
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 10_000_000,
    topics: [
      {
        ...topic,
        partitions: partitions.map((requested) => ({ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000_000, ...requested })),
      },
    ],
    ...options,
  } satisfies RequestInput<typeof fetch>;
}

function only(response: ResponseOf<typeof fetch>) {
  return response.responses[0]!.partitions[0]!;
}

async function startWithOrdersTopic(leaders: readonly number[] = [1]): Promise<TestBroker> {
  const broker = await TestBroker.start();
  await broker.createTopic('orders', ordersId, leaders);
  return broker;
}

async function appendText(broker: TestBroker, partition: number, text: string): Promise<void> {
  await broker.done(appendTo(broker.leader('orders', partition), buildBatch([text]), -1, 60_000).committed!);
}

describe('Fetch', () => {
  test.each(fetchVersions)('Fetch v%i returns whole batches, starting with the batch that contains the fetch offset', async (version) => {
    const broker = await startWithOrdersTopic();
    await broker.appendCommitted(buildBatch(['a', 'b']), buildBatch(['c']));

    const response = await broker.send(fetch, version, buildFetchRequest(version, [{ fetchOffset: 1n }]));

    expect(only(response)).toMatchObject({ errorCode: 'NONE', highWatermark: 3n, lastStableOffset: 3n, abortedTransactions: null });
    expect(recordTexts(only(response).records)).toEqual(['0:a', '1:b', '2:c']);
    expect(response).toMatchObject({ errorCode: 'NONE', sessionId: 0 });
    expect(broker.lines).toEqual([]);
  });

  test.each(fetchVersions)(
    'in version %i with read_committed returns a list of aborted transactions, even if it is empty',
    async (version) => {
      const broker = await startWithOrdersTopic();
      await broker.appendCommitted(buildBatch(['a']));

      const response = await broker.send(fetch, version, buildFetchRequest(version, [{}], { isolationLevel: 1 }));

      expect(only(response).abortedTransactions).toEqual([]);
    },
  );

  test.each([
    { blocksOthers: false, waitMs: 30_000 },
    { blocksOthers: true, waitMs: 1_000 },
  ])('a long poll ends after $waitMs ms (its request memory blocks other clients: $blocksOthers)', async ({ blocksOthers, waitMs }) => {
    const broker = await startWithOrdersTopic();
    broker.client.blocksOthers = blocksOthers;
    const startedAt = broker.world.nowMs;

    const response = await broker.send(fetch, 12, buildFetchRequest(12, [{}], { maxWaitMs: 30_000 }));

    expect(response.errorCode).toBe('NONE');
    expect(broker.world.nowMs - startedAt).toBeCloseTo(waitMs, -3);
  });

  test('while the memory for responses is used up, small batches are returned, and a large batch waits for memory', async () => {
    const broker = await startWithOrdersTopic();
    const { responses } = broker.memory;
    await broker.appendCommitted(buildBatch(['small']), buildBatch(['x'.repeat(100_000)]));
    responses.add(responses.limitBytes);

    const small = await broker.send(fetch, 12, buildFetchRequest(12));
    const large = broker.send(fetch, 12, buildFetchRequest(12, [{ fetchOffset: 1n }]));
    await settlePromises();
    expect(recordTexts(only(small).records)).toEqual(['0:small']);
    expect(responses.waitingCount).toBe(1);
    responses.release(responses.limitBytes);

    expect(only(await large).records).toHaveLength(buildBatch(['x'.repeat(100_000)]).length);
    expect(responses.usedBytes).toBe(0);
  });

  test('while the memory for responses is used up, a response does not grow with the number of partitions', async () => {
    const partitions = Array.from({ length: 20 }, (_, partition) => ({ partition }));
    const broker = await startWithOrdersTopic(partitions.map(() => 1));
    for (const { partition } of partitions) await appendText(broker, partition, 'x'.repeat(50_000));
    broker.memory.responses.add(broker.memory.responses.limitBytes);

    const { responses } = await broker.send(fetch, 12, buildFetchRequest(12, partitions));

    // Four partitions are read at the same time.
    expect(responses[0]!.partitions.filter(({ records }) => records!.length > 0)).toHaveLength(4);
  });

  test('Fetch returns no records above the high watermark to a consumer (P10)', async () => {
    const broker = await startWithOrdersTopic();
    await broker.appendCommitted(buildBatch(['committed']));
    appendTo(broker.leader(), buildBatch(['not yet']), 0, 1000);

    const response = await broker.dispatch(fetch, 12, buildFetchRequest(12));

    expect(recordTexts(only(decodeFrame(fetch, 12, response)).records)).toEqual(['0:committed']);
  });
});

describe('Fetch with fetch.max.wait.ms', () => {
  test('a fetch at the high watermark waits for fetch.max.wait.ms, and then returns no records', async () => {
    const broker = await startWithOrdersTopic();
    await broker.appendCommitted(buildBatch(['a']));
    const before = broker.world.nowMs;

    const response = await broker.send(fetch, 12, buildFetchRequest(12, [{ fetchOffset: 1n }], { maxWaitMs: 500 }));

    expect([Math.round(broker.world.nowMs - before), only(response).records!.length]).toEqual([500, 0]);
  });

  test('a pending fetch returns as soon as a record is committed', async () => {
    const broker = await startWithOrdersTopic();
    const waiting = broker.dispatch(fetch, 12, buildFetchRequest(12, [{}], { maxWaitMs: 60_000 }));
    await broker.pass(100);

    await broker.appendCommitted(buildBatch(['at last']));
    const before = broker.world.nowMs;
    const response = decodeFrame(fetch, 12, await broker.done(Promise.resolve(waiting)));

    expect([broker.world.nowMs - before, recordTexts(only(response).records)]).toEqual([0, ['0:at last']]);
  });

  test('a fetch waits until all its partitions together have fetch.min.bytes', async () => {
    const broker = await startWithOrdersTopic([1, 1]);
    const wanted = buildBatch(['x']).length * 2;
    let answered = false;
    const waiting = Promise.resolve(
      broker.dispatch(fetch, 12, buildFetchRequest(12, [{ partition: 0 }, { partition: 1 }], { maxWaitMs: 60_000, minBytes: wanted })),
    ).finally(() => {
      answered = true;
    });

    await appendText(broker, 0, 'x');
    await broker.pass(10);
    expect(answered).toBe(false);
    await appendText(broker, 1, 'y');

    const response = decodeFrame(fetch, 12, await broker.done(waiting));
    expect(response.responses[0]!.partitions.map(({ records }) => recordTexts(records))).toEqual([['0:x'], ['0:y']]);
  });

  test.each([
    { minBytes: 10_000, because: 'the log has enough records, although they are cached in several buffers' },
    { minBytes: 10_000_000, partitionMaxBytes: 10_000, because: 'there are more records than the response may contain' },
  ])('a fetch with minBytes=$minBytes returns immediately: $because', async ({ minBytes, partitionMaxBytes = 1_000_000 }) => {
    const broker = await startWithOrdersTopic();
    for (let i = 0; i < 30; i++) await broker.appendCommitted(buildBatch(['x'.repeat(1000)]));
    const before = broker.world.nowMs;

    const response = await broker.send(fetch, 12, buildFetchRequest(12, [{ partitionMaxBytes }], { maxWaitMs: 500, minBytes }));

    expect(broker.world.nowMs - before).toBeLessThan(1);
    expect(only(response).records!.length).toBeGreaterThan(9000);
  });

  test.each([
    { what: 'the topic is deleted', change: () => [removeTopicRecord(ordersId)], expected: 'UNKNOWN_TOPIC_ID' },
    { what: 'the leadership is lost', change: () => [newLeaderRecord(ordersId, 0, 2)], expected: 'NOT_LEADER_OR_FOLLOWER' },
    {
      what: 'the topic is created again',
      change: () => [removeTopicRecord(ordersId), ...topicRecords('orders', recreatedOrdersId, [1])],
      expected: 'UNKNOWN_TOPIC_ID',
    },
  ])('a pending fetch returns when $what', async ({ change, expected }) => {
    const broker = await startWithOrdersTopic();
    const waiting = broker.dispatch(fetch, 13, buildFetchRequest(13, [{}], { maxWaitMs: 60_000 }));
    await broker.pass(10);

    broker.commitMetadata(...change());
    const response = decodeFrame(fetch, 13, await broker.done(Promise.resolve(waiting)));

    expect(only(response).errorCode).toBe(expected);
  });

  test('a pending fetch stops waiting and removes its callbacks when the client disconnects', async () => {
    const broker = await startWithOrdersTopic();
    const client = new FakeClient();
    const waiting = broker.dispatch(fetch, 12, buildFetchRequest(12, [{}], { maxWaitMs: 2_000_000_000 }), client);
    await broker.pass(10);
    const before = broker.world.nowMs;

    client.disconnect();
    await broker.done(Promise.resolve(waiting));

    expect(broker.world.nowMs).toBe(before);
  });

  test('a fetch that has waited leaves no disconnect callback behind', async () => {
    const broker = await startWithOrdersTopic();

    for (let i = 0; i < 20; i++) await broker.send(fetch, 12, buildFetchRequest(12, [{}], { maxWaitMs: 10 }));

    // One removes the fetch positions of the connection.
    expect(broker.client.closeCallbacks.size).toBe(1);
  });

  test('a fetch does not wait if a partition has an error, or if the request contains no partitions', async () => {
    const broker = await startWithOrdersTopic([1, 2]);

    const before = broker.world.nowMs;
    await broker.send(fetch, 12, buildFetchRequest(12, [{ partition: 0 }, { partition: 1 }], { maxWaitMs: 60_000 }));
    await broker.send(fetch, 12, { ...buildFetchRequest(12), topics: [], maxWaitMs: 60_000 });

    expect(broker.world.nowMs).toBe(before);
  });
});

describe('Fetch response size', () => {
  const text = 'x'.repeat(1000);

  test('a fetch returns the first batch whole even if the batch exceeds the limits (KIP-74)', async () => {
    const broker = await startWithOrdersTopic();
    await broker.appendCommitted(buildBatch([text]), buildBatch([text]));

    for (const [maxBytes, partitionMaxBytes] of [
      [1, 1_000_000],
      [1_000_000, 1],
      [0, 0],
    ] as const) {
      const response = await broker.send(fetch, 12, buildFetchRequest(12, [{ partitionMaxBytes }], { maxBytes }));
      expect([...batchesIn(only(response).records!)]).toHaveLength(1);
    }
  });

  test('fetch.max.bytes limits the total size of all partitions, but the first batch is returned even if it is larger', async () => {
    const broker = await startWithOrdersTopic([1, 1, 1]);
    for (const partition of [1, 2]) await appendText(broker, partition, text);
    const partitions = [0, 1, 2].map((partition) => ({ partition }));

    const response = await broker.send(fetch, 12, buildFetchRequest(12, partitions, { maxBytes: 1500 }));

    expect(response.responses[0]!.partitions.map(({ records }) => records!.length > 0)).toEqual([false, true, false]);
  });

  test('max.partition.fetch.bytes limits the size of each partition, but the first batch of the response is returned even if it is larger', async () => {
    const broker = await startWithOrdersTopic([1, 1]);
    for (const partition of [0, 1]) await appendText(broker, partition, text);

    const response = await broker.send(fetch, 12, buildFetchRequest(12, [{ partition: 0 }, { partition: 1, partitionMaxBytes: 100 }]));

    expect(response.responses[0]!.partitions.map(({ records }) => records!.length > 0)).toEqual([true, false]);
  });
});

describe('Fetch errors', () => {
  test.each([
    { requested: { fetchOffset: 4n }, because: 'the log ends before this offset' },
    { requested: { fetchOffset: 0n }, because: 'the record was deleted' },
    { requested: { fetchOffset: -1n }, because: 'the offset is negative' },
  ])('a fetch from offset $requested.fetchOffset returns OFFSET_OUT_OF_RANGE and the log start offset: $because', async ({ requested }) => {
    const broker = await startWithOrdersTopic();
    await broker.appendCommitted(buildBatch(['a']), buildBatch(['b']), buildBatch(['c']));
    await broker.done(broker.leader().deleteRecordsBefore(1n, 1000));

    expect(only(await broker.send(fetch, 12, buildFetchRequest(12, [requested])))).toMatchObject({
      errorCode: 'OFFSET_OUT_OF_RANGE',
      highWatermark: 3n,
      logStartOffset: 1n,
    });
  });

  test.each([
    { currentLeaderEpoch: 0, expected: 'FENCED_LEADER_EPOCH' },
    { currentLeaderEpoch: 1, expected: 'NONE' },
    { currentLeaderEpoch: 2, expected: 'UNKNOWN_LEADER_EPOCH' },
    { currentLeaderEpoch: -1, expected: 'NONE' },
  ])(
    'a leader in epoch 1 returns $expected for a fetch with leader epoch $currentLeaderEpoch (KIP-320, P11)',
    async ({ currentLeaderEpoch, expected }) => {
      const broker = await startWithOrdersTopic();
      broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
      await broker.waitUntilApplied();

      expect(only(await broker.send(fetch, 12, buildFetchRequest(12, [{ currentLeaderEpoch }]))).errorCode).toBe(expected);
    },
  );

  test.each([11, 12, 15, 16, 18])(
    'a Fetch v%i sent to the wrong broker returns the current leader (since v12) and its address (since v16)',
    async (version) => {
      const broker = await startWithOrdersTopic([2]);

      const response = await broker.send(fetch, version, buildFetchRequest(version));

      expect(only(response).errorCode).toBe('NOT_LEADER_OR_FOLLOWER');
      expect(only(response).currentLeader).toEqual(version >= 12 ? { leaderId: 2, leaderEpoch: 0 } : { leaderId: -1, leaderEpoch: -1 });
      expect(response.nodeEndpoints).toEqual(version >= 16 ? [{ nodeId: 2, host: 'localhost', port: 8081, rack: 'b' }] : []);
    },
  );

  test.each([
    { version: 12, topic: { topic: 'missing' }, expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
    { version: 12, topic: { topic: metadataTopicName }, expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
    { version: 13, topic: { topicId: billsId }, expected: 'UNKNOWN_TOPIC_ID' },
    { version: 13, topic: {}, expected: 'UNKNOWN_TOPIC_ID' },
  ])('a fetch from an unknown topic in version $version returns $expected', async ({ version, topic, expected }) => {
    const broker = await startWithOrdersTopic();
    const topics = [{ ...topic, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }] }];

    expect(only(await broker.send(fetch, version, { ...buildFetchRequest(version), topics })).errorCode).toBe(expected);
  });
});

describe('Fetch after a truncation (P14)', () => {
  // The log has offsets 0 and 1 in leader epoch 0, and offset 2 in epoch 2. The leader is in epoch 3.
  async function history(): Promise<TestBroker> {
    const broker = await startWithOrdersTopic();
    await broker.appendCommitted(buildBatch(['a']), buildBatch(['b']));
    broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
    broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
    await broker.waitUntilApplied();
    await broker.appendCommitted(buildBatch(['c']));
    broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
    await broker.waitUntilApplied();
    return broker;
  }

  test.each([
    { lastFetchedEpoch: 0, fetchOffset: 2n, diverging: undefined, because: 'epoch 0 ends at offset 2' },
    {
      lastFetchedEpoch: 0,
      fetchOffset: 3n,
      diverging: { epoch: 0, endOffset: 2n },
      because: 'epoch 0 ends at offset 2, before the fetch offset',
    },
    { lastFetchedEpoch: 1, fetchOffset: 2n, diverging: { epoch: 0, endOffset: 2n }, because: 'the log has no records of epoch 1' },
    { lastFetchedEpoch: 2, fetchOffset: 3n, diverging: undefined, because: 'epoch 2 is the latest epoch with records' },
    { lastFetchedEpoch: 3, fetchOffset: 3n, diverging: undefined, because: 'the leader has no records of its own epoch yet' },
  ])(
    'a fetch at offset $fetchOffset, last epoch $lastFetchedEpoch, gets a diverging epoch only after a truncation: $because',
    async ({ lastFetchedEpoch, fetchOffset, diverging }) => {
      const broker = await history();

      const response = await broker.send(fetch, 12, buildFetchRequest(12, [{ lastFetchedEpoch, fetchOffset }]));

      expect(only(response).errorCode).toBe('NONE');
      expect(only(response).divergingEpoch).toEqual(diverging ?? { epoch: -1, endOffset: -1n });
      if (diverging !== undefined) expect(only(response).records).toHaveLength(0);
    },
  );

  test('a fetch whose last fetched epoch is higher than the current leader epoch returns OFFSET_OUT_OF_RANGE (P14)', async () => {
    const broker = await history();

    expect(only(await broker.send(fetch, 12, buildFetchRequest(12, [{ lastFetchedEpoch: 4, fetchOffset: 3n }]))).errorCode).toBe(
      'OFFSET_OUT_OF_RANGE',
    );
  });
});

describe('Fetch sessions', () => {
  test('an incremental fetch returns only changed partitions', async () => {
    const broker = await startWithOrdersTopic([1, 1]);
    await appendText(broker, 0, 'a');

    const first = await broker.send(fetch, 12, buildFetchRequest(12, [{ partition: 0 }, { partition: 1 }], { sessionEpoch: 0 }));
    expect([first.sessionId > 0, first.responses[0]!.partitions.length]).toEqual([true, 2]);

    await appendText(broker, 1, 'b');
    const second = await broker.send(fetch, 12, {
      ...buildFetchRequest(12, [{ partition: 0, fetchOffset: 1n }], { sessionId: first.sessionId, sessionEpoch: 1 }),
    });
    expect(second.sessionId).toBe(first.sessionId);
    expect(second.responses[0]!.partitions.map(({ partitionIndex, records }) => [partitionIndex, recordTexts(records)])).toEqual([
      [1, ['0:b']],
    ]);
  });

  test('a fetch session that was created with topic names (v12) rejects fetches with topic ids (v13)', async () => {
    const broker = await startWithOrdersTopic();
    const { sessionId } = await broker.send(fetch, 12, buildFetchRequest(12, [{}], { sessionEpoch: 0 }));

    const response = await broker.send(fetch, 13, buildFetchRequest(13, [{}], { sessionId, sessionEpoch: 1 }));

    expect([response.errorCode, response.responses]).toEqual(['FETCH_SESSION_TOPIC_ID_ERROR', []]);
  });
});

describe('Fetch from the metadata log', () => {
  test.each([
    { version: 12, topic: { topic: metadataTopicName }, who: { replicaId: 2 } },
    { version: 18, topic: { topicId: metadataTopicId }, who: { replicaState: { replicaId: 2, replicaEpoch: -1n } } },
  ])(
    'a voter or observer can fetch the metadata log with Fetch v$version, even before the cluster is formed',
    async ({ version, topic, who }) => {
      const nodeEndpoints = [{ nodeId: 1, host: 'localhost', port: 9092 }];
      const broker = await TestBroker.start({
        raft: { fetch: async () => ({ throttleTimeMs: 0, errorCode: 'NONE', responses: [], sessionId: 77, nodeEndpoints }) },
      });
      broker.isFormed = false;
      const topics = [{ ...topic, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }] }];

      expect((await broker.send(fetch, version, { ...buildFetchRequest(version), ...who, topics })).sessionId).toBe(77);
    },
  );
});
