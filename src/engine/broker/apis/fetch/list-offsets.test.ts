import { describe, expect, test } from 'vitest';
import { newLeaderRecord } from '#metadata/testing.ts';
import type { RequestInput, ResponseOf } from '#protocol';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { appendTo } from '#replication/testing.ts';
import { buildBatch, decodeFrame, ordersId, startTimeMs, TestBroker } from '../../testing.ts';

const listOffsetsVersions = Array.from({ length: 11 }, (_, i) => 1 + i);
const latestTimestamp = -1n;
const earliestTimestamp = -2n;

function buildListOffsetsRequest(
  version: number,
  timestamp: bigint,
  changes: { currentLeaderEpoch?: number; isolationLevel?: number; partition?: number } = {},
) {
  const { isolationLevel, partition = 0, currentLeaderEpoch } = changes;
  const requested = { partitionIndex: partition, timestamp, ...(currentLeaderEpoch === undefined ? {} : { currentLeaderEpoch }) };
  return {
    replicaId: -1,
    ...(version >= 2 && isolationLevel !== undefined ? { isolationLevel } : {}),
    topics: [{ name: 'orders', partitions: [requested] }],
  } satisfies RequestInput<typeof listOffsets>;
}

function only(response: ResponseOf<typeof listOffsets>) {
  const { errorCode, offset, timestamp, leaderEpoch } = response.topics[0]!.partitions[0]!;
  return { errorCode, offset, timestamp, leaderEpoch };
}

/** Writes three batches with offsets 0 to 4. The record timestamps are 0, 10, 30, 20 and 25 ms after the start. */
async function startWithOrdersTopic(): Promise<TestBroker> {
  const broker = await TestBroker.start();
  await broker.createTopic('orders', ordersId);
  const record = (value: string, afterMs: number) => ({ value, timestamp: startTimeMs + afterMs });
  await broker.appendCommitted(
    buildBatch([], { records: [record('a', 0), record('b', 10)] }),
    buildBatch([], { records: [record('c', 30), record('d', 20)] }),
    buildBatch([], { records: [record('e', 25)] }),
  );
  return broker;
}

describe('ListOffsets', () => {
  test.each([0, 1, 2, -2])('ListOffsets treats a client that sends replica id %i as a consumer', async (replicaId) => {
    const broker = await startWithOrdersTopic();

    const response = await broker.send(listOffsets, 8, { ...buildListOffsetsRequest(8, latestTimestamp), replicaId }, broker.client);

    expect(only(response)).toMatchObject({ errorCode: 'NONE', offset: 5n });
  });

  test.each(listOffsetsVersions)(
    'version %i returns the latest offset, the earliest offset, and the offset for a timestamp',
    async (version) => {
      const broker = await startWithOrdersTopic();
      await broker.done(broker.leader().deleteRecordsBefore(1n, 1000));
      const leaderEpoch = version >= 4 ? 0 : -1;

      const responses = [];
      for (const timestamp of [latestTimestamp, earliestTimestamp, BigInt(startTimeMs + 15)])
        responses.push(only(await broker.send(listOffsets, version, buildListOffsetsRequest(version, timestamp))));

      const expected = { errorCode: 'NONE', timestamp: -1n, leaderEpoch };
      expect(responses[0]).toEqual({ ...expected, offset: 5n });
      expect(responses[1]).toEqual({ ...expected, offset: 1n });
      expect(responses[2]).toEqual({ ...expected, offset: 2n, timestamp: BigInt(startTimeMs + 30) });
      expect(broker.lines).toEqual([]);
    },
  );

  test.each([
    { afterMs: -5, offset: 0n, time: 0 },
    { afterMs: 0, offset: 0n, time: 0 },
    { afterMs: 1, offset: 1n, time: 10 },
    { afterMs: 11, offset: 2n, time: 30 },
    { afterMs: 30, offset: 2n, time: 30 },
  ])(
    'ListOffsets for a timestamp $afterMs ms after the start returns offset $offset, even in the middle of a batch',
    async ({ afterMs, offset, time }) => {
      const broker = await startWithOrdersTopic();

      const result = only(await broker.send(listOffsets, 11, buildListOffsetsRequest(11, BigInt(startTimeMs + afterMs))));

      expect(result).toMatchObject({ errorCode: 'NONE', offset, timestamp: BigInt(startTimeMs + time) });
    },
  );

  test('ListOffsets returns one error for a partition that the request contains twice', async () => {
    const broker = await startWithOrdersTopic();
    const partitions = [latestTimestamp, earliestTimestamp].map((timestamp) => ({ partitionIndex: 0, timestamp }));

    const { topics } = await broker.send(listOffsets, 10, { replicaId: -1, topics: [{ name: 'orders', partitions }] });

    expect(topics).toMatchObject([{ partitions: [{ partitionIndex: 0, errorCode: 'INVALID_REQUEST' }] }]);
  });

  test('ListOffsets for a timestamp above all record timestamps returns no offset', async () => {
    const broker = await startWithOrdersTopic();

    expect(only(await broker.send(listOffsets, 11, buildListOffsetsRequest(11, BigInt(startTimeMs + 31))))).toEqual({
      errorCode: 'NONE',
      offset: -1n,
      timestamp: -1n,
      leaderEpoch: -1,
    });
  });

  test.each([
    { timestamp: -3n, since: 7, offset: 2n, what: 'the greatest timestamp' },
    { timestamp: -4n, since: 8, offset: 0n, what: 'the earliest local offset' },
    { timestamp: -5n, since: 9, offset: -1n, what: 'the latest tiered offset: none' },
    { timestamp: -6n, since: 11, offset: -1n, what: 'the earliest offset pending upload: none' },
    { timestamp: -7n, since: 99, offset: -1n, what: 'nothing' },
  ])('ListOffsets for the special timestamp $timestamp returns $what, since version $since', async ({ timestamp, since, offset }) => {
    const broker = await startWithOrdersTopic();

    for (const version of listOffsetsVersions) {
      const result = only(await broker.send(listOffsets, version, buildListOffsetsRequest(version, timestamp)));
      expect(result).toMatchObject(version >= since ? { errorCode: 'NONE', offset } : { errorCode: 'UNSUPPORTED_VERSION', offset: -1n });
    }
  });

  test('ListOffsets does not return offsets and timestamps of uncommitted records (P10)', async () => {
    const broker = await startWithOrdersTopic();
    appendTo(broker.leader(), buildBatch(['later'], { timestamp: startTimeMs + 1000 }), -1, 1000);

    const responses = [latestTimestamp, -3n, BigInt(startTimeMs + 900)].map((timestamp) =>
      broker.dispatch(listOffsets, 11, buildListOffsetsRequest(11, timestamp)),
    );
    const highWatermark = broker.leader().highWatermark;
    const found = (await broker.done(Promise.all(responses))).map((result) => only(decodeFrame(listOffsets, 11, result)));

    expect(highWatermark).toBe(5n);
    expect(found.map(({ offset }) => offset)).toEqual([5n, -1n, -1n]);
  });

  test('ListOffsets with read_committed returns the start of the first open transaction as the latest offset', async () => {
    const broker = await startWithOrdersTopic();
    await broker.appendCommitted(buildBatch(['open'], { isTransactional: true, producerId: 3n, producerEpoch: 0, baseSequence: 0 }));

    expect(only(await broker.send(listOffsets, 11, buildListOffsetsRequest(11, latestTimestamp, { isolationLevel: 1 }))).offset).toBe(5n);
    expect(only(await broker.send(listOffsets, 11, buildListOffsetsRequest(11, latestTimestamp, { isolationLevel: 0 }))).offset).toBe(6n);
  });

  test('ListOffsets for an empty log returns offset 0 as start and end, and no timestamps', async () => {
    const broker = await TestBroker.start();
    await broker.createTopic('orders', ordersId);

    const offsets = [];
    for (const timestamp of [latestTimestamp, earliestTimestamp, -3n, 0n])
      offsets.push(only(await broker.send(listOffsets, 11, buildListOffsetsRequest(11, timestamp))).offset);

    expect(offsets).toEqual([0n, 0n, -1n, -1n]);
  });

  test.each([
    { changes: { currentLeaderEpoch: 0 }, expected: 'FENCED_LEADER_EPOCH' },
    { changes: { currentLeaderEpoch: 2 }, expected: 'UNKNOWN_LEADER_EPOCH' },
    { changes: { partition: 1 }, expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
  ])('a ListOffsets request with $changes returns $expected', async ({ changes, expected }) => {
    const broker = await startWithOrdersTopic();
    broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
    await broker.waitUntilApplied();

    expect(only(await broker.send(listOffsets, 11, buildListOffsetsRequest(11, latestTimestamp, changes)))).toEqual({
      errorCode: expected,
      offset: -1n,
      timestamp: -1n,
      leaderEpoch: -1,
    });
  });
});
