import { expect, test, vi } from 'vitest';
import { type Api, encodeRequest, type RequestInput } from '#protocol';
import { addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import { alterPartitionReassignments } from '#protocol/apis/alter-partition-reassignments.ts';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { shareAcknowledge } from '#protocol/apis/share-acknowledge.ts';
import { txnOffsetCommit } from '#protocol/apis/txn-offset-commit.ts';
import { TestBroker, ordersId as topicId } from '../testing.ts';

const name = 't'.repeat(249);
const groupId = 'g'.repeat(256);
const member = { groupId, memberId: 'a' };
const producer = { transactionalId: groupId, producerId: 1n, producerEpoch: 0 };
const offsets = { name, partitions: [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: '' }] };

/** Topics with one partition need the most elements for each partition. */
const forAllTopics = <Item>(item: Item): Item[] => Array(10_000).fill(item);
const request = <A extends Api>(api: A, version: number, body: RequestInput<A>) => ({ api: api as Api, version, body: body as never });

/** Sends a request to a handler that has the options of the real one, but does nothing. */
async function send({ api, version, body }: ReturnType<typeof request>) {
  const broker = await TestBroker.start();
  const handle = vi.fn(() => null);
  const dispatcher = broker.createDispatcher(broker.dispatcher.handlers.map((handler) => ({ ...handler, handle })));
  const frame = Buffer.concat(encodeRequest(api, version, { correlationId: 1, clientId: 'test' }, body)).subarray(4);
  await broker.done(Promise.resolve(dispatcher.dispatch(frame, broker.client)));
  return { isHandled: handle.mock.calls.length === 1, closeReasons: broker.client.closeReasons };
}

test.each([
  request(metadata, 12, { topics: forAllTopics({ name }) }),
  request(fetch, 12, {
    maxWaitMs: 0,
    minBytes: 1,
    topics: forAllTopics({ topic: name, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1 }] }),
  }),
  request(listOffsets, 7, { replicaId: -1, topics: forAllTopics({ name, partitions: [{ partitionIndex: 0, timestamp: -1n }] }) }),
  request(offsetCommit, 9, { ...member, topics: forAllTopics(offsets) }),
  request(offsetFetch, 9, { groups: [{ groupId, topics: forAllTopics({ name, partitionIndexes: [0] }) }] }),
  request(txnOffsetCommit, 4, { ...member, ...producer, topics: forAllTopics(offsets) }),
  request(addPartitionsToTxn, 3, { v3AndBelowTransactionalId: groupId, v3AndBelowTopics: forAllTopics({ name, partitions: [0] }) }),
  request(consumerGroupHeartbeat, 1, {
    ...member,
    memberEpoch: 1,
    subscribedTopicNames: forAllTopics(name),
    topicPartitions: forAllTopics({ topicId, partitions: [0] }),
  }),
  request(alterPartitionReassignments, 0, {
    topics: forAllTopics({ name, partitions: [{ partitionIndex: 0, replicas: [1, 2, 3, 4, 5] }] }),
  }),
])('one client may send $api.name for 10,000 topics with the longest names', async (largest) => {
  expect(await send(largest)).toEqual({ isHandled: true, closeReasons: [] });
});

test('a share consumer may acknowledge 25,000 records one by one', async () => {
  const acknowledgementBatches = [{ firstOffset: 0n, lastOffset: 24n, acknowledgeTypes: Array(25).fill(1) }];
  const partitions = Array.from({ length: 1_000 }, (_, partitionIndex) => ({ partitionIndex, acknowledgementBatches }));

  const { isHandled } = await send(request(shareAcknowledge, 2, { ...member, shareSessionEpoch: 1, topics: [{ topicId, partitions }] }));

  expect(isHandled).toBe(true);
});

test('a request with too many elements is reported with its API, the limit and a remedy', async () => {
  const result = await send(request(offsetCommit, 9, { ...member, topics: Array(15_001).fill(offsets) }));

  expect(result).toEqual({
    isHandled: false,
    closeReasons: [expect.stringMatching(/^exceeded a limit: OffsetCommit.* 30000 .*Split the request/)],
  });
});
