import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { configResourceCodes } from '#metadata';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import type { Api, RequestInput } from '#protocol';
import { consumerGroupDescribe } from '#protocol/apis/consumer-group-describe.ts';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { describeGroups } from '#protocol/apis/describe-groups.ts';
import { fetch as fetchRecords } from '#protocol/apis/fetch.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { offsetDelete } from '#protocol/apis/offset-delete.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { shareAcknowledge } from '#protocol/apis/share-acknowledge.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';
import { shareGroupDescribe } from '#protocol/apis/share-group-describe.ts';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { streamsGroupDescribe } from '#protocol/apis/streams-group-describe.ts';
import { BrokerClient } from '#transport';
import { type KafkaCluster, startCluster } from '../index.ts';

const error = 'TOPIC_AUTHORIZATION_FAILED';
const client = new BrokerClient({ network: new NodeNetwork(), clock: new NodeClock(), log: silentLogger, clientId: 'plain' });
let cluster: KafkaCluster;
let orders: { name: string; topicId: string };
beforeAll(async () => {
  cluster = await startCluster({ topics: { orders: 3 } });
});
beforeEach(async () => {
  await cluster.reset();
  const { topics } = await send(metadata, { topics: [{ name: 'orders' }], allowAutoTopicCreation: false });
  orders = { name: 'orders', topicId: topics[0]!.topicId };
});
afterAll(() => {
  client.close();
  return cluster.close();
});

function send<A extends Api>(api: A, request: object) {
  const [host, port] = cluster.brokers[0]!.split(':') as [string, string];
  return client.send({ host, port: Number(port) }, api, request as RequestInput<A>);
}

const kafkajs = () => new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING, retry: { retries: 0 } });
const messages = [0, 1, 2].map((partition) => ({ partition, value: `p${partition}` }));
const values = async () => (await cluster.records('orders')).map(({ value }) => value).toSorted();
const ordersWith = (fields: object) => [{ ...orders, partitions: [0, 1, 2].map((partitionIndex) => ({ partitionIndex, ...fields })) }];
const commit = () => send(offsetCommit, { groupId: 'billing', generationIdOrMemberEpoch: -1, topics: ordersWith({ committedOffset: 0n }) });

/** For each topic entry of a response, the errors in the order of the partitions. */
function errorsOf(topics: readonly { partitions: readonly { partitionIndex: number; errorCode: string }[] }[]): string[][] {
  return topics.map(({ partitions }) => partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex).map((each) => each.errorCode));
}

test('faults for two partitions fail only these in a Produce request of kafkajs, and count only requests with them', async () => {
  const faults = [0, 2].map((partition) => cluster.inject({ api: 'Produce', topic: 'orders', partition, error, times: 1 }));
  const producer = kafkajs().producer();
  await producer.connect();
  onTestFinished(() => producer.disconnect());

  await producer.send({ topic: 'orders', messages: [messages[1]!] });
  expect(faults.map(({ hits }) => hits)).toEqual([0, 0]);
  await expect(producer.send({ topic: 'orders', messages })).rejects.toThrow(/authoriz/i);

  expect([faults.map(({ hits }) => hits), await values()]).toEqual([
    [1, 1],
    ['p1', 'p1'],
  ]);
});

test('faults for the same partition take turns, and only the one that the client sees counts a hit', async () => {
  await commit();
  const errors = ['OFFSET_METADATA_TOO_LARGE', error, 'NOT_COORDINATOR'] as const;
  const faults = [
    cluster.inject({ api: 'OffsetCommit', topic: 'orders', partition: 1, error: errors[0], times: 1 }),
    cluster.inject({ api: 'OffsetCommit', topic: 'orders', partition: 1, error: errors[1], times: 1 }),
  ];
  const hits = () => faults.map((fault) => fault.hits);

  expect([errorsOf((await commit()).topics), hits()]).toEqual([[['NONE', errors[0], 'NONE']], [1, 0]]);
  expect([errorsOf((await commit()).topics), hits()]).toEqual([[['NONE', errors[1], 'NONE']], [1, 1]]);

  faults.push(cluster.inject({ api: 'OffsetCommit', error: errors[2], times: 1 }));
  faults.push(cluster.inject({ api: 'OffsetCommit', drop: true, times: 1 }));
  faults.push(cluster.inject({ api: 'OffsetCommit', error, times: 1 }));
  faults.push(cluster.inject({ api: 'OffsetCommit', delayMs: 1 }));
  expect([errorsOf((await commit()).topics), hits()]).toEqual([[[errors[2], errors[2], errors[2]]], [1, 1, 1, 0, 0, 1]]);
  await expect(commit()).rejects.toThrow();
  expect(hits()).toEqual([1, 1, 1, 1, 0, 2]);
  expect([errorsOf((await commit()).topics), hits()]).toEqual([[[error, error, error]], [1, 1, 1, 1, 1, 3]]);
});

test.each(['AddPartitionsToTxn', 'TxnOffsetCommit'] as const)('a fault for a partition fails %s of kafkajs only with it', async (api) => {
  const producer = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING }).producer({ transactionalId: api });
  await producer.connect();
  onTestFinished(() => producer.disconnect());
  const fault = cluster.inject({ api, topic: 'orders', partition: 1, error });
  const transaction = await producer.transaction();
  const use = async (indexes: number[]) => {
    await transaction.send({ topic: 'orders', messages: indexes.map((index) => messages[index]!) });
    const partitions = indexes.map((partition) => ({ partition, offset: '0' }));
    await transaction.sendOffsets({ consumerGroupId: 'billing', topics: [{ topic: 'orders', partitions }] });
  };

  await use([0]);
  await expect(use([1, 2])).rejects.toThrow(/authoriz/i);
  await transaction.abort();

  expect(fault.hits).toBe(1);
});

test.each<[string, () => Promise<Parameters<typeof errorsOf>[0]>]>([
  ['Metadata', async () => (await send(metadata, { topics: [{ name: 'orders' }] })).topics],
  ['ListOffsets', async () => (await send(listOffsets, { replicaId: -1, topics: ordersWith({ timestamp: -1n }) })).topics],
  ['DeleteRecords', async () => (await send(deleteRecords, { timeoutMs: 5000, topics: ordersWith({ offset: 0n }) })).topics],
  ['OffsetCommit', async () => (await commit()).topics],
  ['OffsetDelete', async () => (await send(offsetDelete, { groupId: 'billing', topics: ordersWith({}) })).topics],
  [
    'OffsetFetch',
    async () => {
      const { groups } = await send(offsetFetch, {
        groups: [{ groupId: 'billing', topics: [{ ...orders, partitionIndexes: [0, 1, 2] }] }],
      });
      return groups.flatMap(({ topics }) => topics);
    },
  ],
])('in %s, only the selected partition gets the error, and its topic has one entry', async (_api, request) => {
  await commit();
  const fault = cluster.inject({ topic: 'orders', partition: 1, error });

  expect([errorsOf(await request()), fault.hits]).toEqual([[['NONE', error, 'NONE']], 1]);
});

test('a fetch session delivers the other partitions during a fault, and the selected partition after it', async () => {
  const topics = [{ ...orders, partitions: [0, 1, 2].map((partition) => ({ partition, fetchOffset: 0n, partitionMaxBytes: 1000 })) }];
  let session = { sessionId: 0, sessionEpoch: 0 };
  const poll = async () => {
    const response = await send(fetchRecords, { maxWaitMs: 0, maxBytes: 9000, ...session, topics: session.sessionId === 0 ? topics : [] });
    session = { sessionId: response.sessionId, sessionEpoch: response.sessionId === 0 ? 0 : session.sessionEpoch + 1 };
    return response.responses.map(({ partitions }) => partitions.flatMap((each) => (each.records?.length ? each.partitionIndex : [])));
  };
  await poll();
  await cluster.produce('orders', messages);
  const ofGroup = cluster.inject({ group: 'billing', error });
  const fault = cluster.inject({ topic: 'orders', partition: 1, error, times: 1 });

  expect([await poll(), await poll(), await poll()]).toEqual([[], [[0, 2]], [[0, 1, 2]]]);
  expect([fault.hits, ofGroup.hits]).toEqual([1, 0]);
});

test('a share session delivers the other partitions during a fault, and the selected partition after it', async () => {
  let shareSessionEpoch = 0;
  const member = () => ({ groupId: 'workers', memberId: 'a', shareSessionEpoch: shareSessionEpoch++ });
  const poll = async (topics: object[] = []) =>
    (await send(shareFetch, { ...member(), maxWaitMs: 300, minBytes: 1, maxRecords: 10, batchSize: 10, topics })).responses;
  const delivered: number[] = [];
  const pollAll = async () => {
    for (const { partitions } of await poll())
      for (const { partitionIndex, acquiredRecords } of partitions) if (acquiredRecords.length > 0) delivered.push(partitionIndex);
    return delivered.toSorted();
  };
  const configs = [{ name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' }];
  await send(incrementalAlterConfigs, { resources: [{ resourceType: configResourceCodes.group, resourceName: 'workers', configs }] });
  await send(findCoordinator, { keyType: 0, coordinatorKeys: ['workers'] });
  const join = { groupId: 'workers', memberId: 'a', memberEpoch: 0, subscribedTopicNames: ['orders'] };
  expect((await send(shareGroupHeartbeat, join)).errorCode).toBe('NONE');
  await poll(ordersWith({ acknowledgementBatches: [] }));
  const fault = cluster.inject({ group: 'workers', topic: 'orders', partition: 1, error });
  await cluster.produce('orders', messages);

  await expect.poll(pollAll).toEqual([0, 2]);
  const topics = ordersWith({ acknowledgementBatches: [{ firstOffset: 0n, lastOffset: 0n, acknowledgeTypes: [1] }] });
  expect(errorsOf((await send(shareAcknowledge, { ...member(), topics })).responses)).toEqual([['NONE', error, 'NONE']]);
  expect(errorsOf(await poll()).flat()).toContain(error);
  fault.remove();
  await expect.poll(pollAll).toEqual([0, 1, 2]);
});

const both = ['billing', 'shipping'];
test.each<[string, Api, object]>([
  ['FindCoordinator', findCoordinator, { keyType: 0, coordinatorKeys: both }],
  ['DescribeGroups', describeGroups, { groups: both }],
  ['DeleteGroups', deleteGroups, { groupsNames: both }],
  ['ConsumerGroupDescribe', consumerGroupDescribe, { groupIds: both }],
  ['ShareGroupDescribe', shareGroupDescribe, { groupIds: both }],
  ['StreamsGroupDescribe', streamsGroupDescribe, { groupIds: both }],
  ['OffsetFetch', offsetFetch, { groups: both.map((groupId) => ({ groupId, topics: null })) }],
])('in %s with two groups, only the selected group gets the error', async (_name, api, request) => {
  cluster.inject({ group: 'billing', error: 'GROUP_AUTHORIZATION_FAILED' });

  const entries = Object.values((await send(api, request)) as object)
    .filter(Array.isArray)
    .flat();

  expect(entries.map((each) => [each.groupId ?? each.key, each.errorCode === 'GROUP_AUTHORIZATION_FAILED']).toSorted()).toEqual([
    ['billing', true],
    ['shipping', false],
  ]);
});

test('a fault for a group affects neither a consumer of another group nor a transactional id with its name', async () => {
  const fault = cluster.inject({ group: 'billing', error: 'GROUP_AUTHORIZATION_FAILED' });
  const consumer = kafkajs().consumer({ groupId: 'shipping', maxWaitTimeInMs: 50 });
  onTestFinished(() => consumer.disconnect());
  await cluster.produce('orders', messages);

  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await new Promise((resolve) => consumer.run({ eachMessage: async (message) => resolve(message) }));
  await send(findCoordinator, { keyType: 1, coordinatorKeys: ['billing'] });

  expect(fault.hits).toBe(0);
  expect(errorsOf((await commit()).topics)).toEqual([Array(3).fill('GROUP_AUTHORIZATION_FAILED')]);
});

test('a fault with a partition but no topic is rejected', () => {
  expect(() => cluster.inject({ partition: 0, error })).toThrow('partition=0: needs a topic');
});
