import { expect, test } from 'vitest';
import { type Api, KafkaError } from '#protocol';
import type { CreateTopicsRequest } from '#protocol/apis/create-topics.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { TestBroker } from '../../testing.ts';
import { offsetsTopic, transactionsTopic } from './internal-topics.ts';

const offsetsTopicId = 'b2Zmc2V0cy1vZmZzZXRzLQ';

function coordinatorPartitions(broker: TestBroker): string[] {
  const events: string[] = [];
  broker.features.coordinators.add('group', offsetsTopic, {
    becomeLeader: (partition, leaderEpoch) => events.push(`leads ${partition} in ${leaderEpoch}`),
    resign: (partition) => events.push(`resigns ${partition}`),
  });
  return events;
}

test.each([0, 3, 4, 6])("FindCoordinator v%i returns the leader of the group's partition of __consumer_offsets", async (version) => {
  const broker = await TestBroker.start();
  coordinatorPartitions(broker);
  await broker.createTopic(offsetsTopic.name, offsetsTopicId, [1, 2, 1, 2]);

  const requested = version < 4 ? { key: 'billing' } : { coordinatorKeys: ['billing'] };
  const response = await broker.send(findCoordinator, version, requested);

  const [first] = version < 4 ? [response] : response.coordinators;
  // The hash of the group id is -109,829,509, and 109,829,509 modulo 4 partitions is 1.
  expect(first).toMatchObject({ errorCode: 'NONE', nodeId: 2, host: 'localhost', port: 8081 });
});

test('FindCoordinator for several groups returns a result for each group', async () => {
  const broker = await TestBroker.start();
  coordinatorPartitions(broker);
  await broker.createTopic(offsetsTopic.name, offsetsTopicId, [1, 3]);

  const { coordinators } = await broker.send(findCoordinator, 4, { coordinatorKeys: ['b', 'a'] });

  expect(coordinators.map(({ key, nodeId, errorCode }) => ({ key, nodeId, errorCode }))).toEqual([
    { key: 'b', nodeId: 1, errorCode: 'NONE' },
    { key: 'a', nodeId: -1, errorCode: 'COORDINATOR_NOT_AVAILABLE' },
  ]);
});

test('the first FindCoordinator request creates __consumer_offsets with the configured settings, and concurrent requests wait until it exists', async () => {
  const broker = await TestBroker.start({ properties: { 'offsets.topic.num.partitions': '7' } });
  coordinatorPartitions(broker);
  const created = Promise.withResolvers<unknown>();
  broker.onSend = () => created.promise;

  const first = await broker.send(findCoordinator, 4, { coordinatorKeys: ['a', 'b'] });
  await broker.send(findCoordinator, 3, { key: 'c' });

  expect(first.coordinators.map(({ errorCode }) => errorCode)).toEqual(['COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_NOT_AVAILABLE']);
  expect(broker.sent).toHaveLength(1);
  const { topics } = broker.sent[0]!.request as CreateTopicsRequest;
  expect(topics).toEqual([
    {
      name: '__consumer_offsets',
      numPartitions: 7,
      replicationFactor: 3,
      assignments: [],
      configs: [
        { name: 'cleanup.policy', value: 'compact' },
        { name: 'compression.type', value: 'producer' },
        { name: 'segment.bytes', value: '104857600' },
      ],
    },
  ]);
});

test('__transaction_state is created with its own minimum ISR, and ignores the cluster default for unclean elections', async () => {
  const broker = await TestBroker.start({ properties: { 'unclean.leader.election.enable': 'true', 'transaction.state.log.min.isr': '3' } });
  broker.features.coordinators.add('transaction', transactionsTopic, { becomeLeader: () => {}, resign: () => {} });
  broker.onSend = () => new Promise(() => {});

  await broker.send(findCoordinator, 4, { keyType: 1, coordinatorKeys: ['payments'] });

  const [created] = (broker.sent[0]!.request as CreateTopicsRequest).topics;
  expect(created!.configs).toContainEqual({ name: 'unclean.leader.election.enable', value: 'false' });
  expect(created!.configs).toContainEqual({ name: 'min.insync.replicas', value: '3' });
});

test('FindCoordinator retries the creation of __consumer_offsets if an earlier request failed to create it', async () => {
  const broker = await TestBroker.start();
  coordinatorPartitions(broker);
  broker.onSend = async (_api: Api) => {
    throw new KafkaError('NOT_CONTROLLER');
  };

  await broker.send(findCoordinator, 3, { key: 'a' });
  await broker.pass(10);
  await broker.send(findCoordinator, 3, { key: 'a' });

  expect(broker.sent).toHaveLength(2);
});

test('a Metadata request for __consumer_offsets creates the topic with the same settings as a FindCoordinator request', async () => {
  const broker = await TestBroker.start();
  coordinatorPartitions(broker);
  broker.onSend = () => new Promise(() => {});

  await broker.send(metadata, 9, { topics: [{ name: '__consumer_offsets' }], allowAutoTopicCreation: true });
  await broker.send(findCoordinator, 3, { key: 'a' });

  expect(broker.sent).toHaveLength(1);
  expect((broker.sent[0]!.request as CreateTopicsRequest).topics[0]).toMatchObject({ name: '__consumer_offsets', numPartitions: 50 });
});

test('the group coordinator is notified of leadership changes in __consumer_offsets, but not in other topics', async () => {
  const broker = await TestBroker.start();
  const events = coordinatorPartitions(broker);

  await broker.createTopic('orders', 'b3JkZXJzLW9yZGVycy1vcg');
  await broker.createTopic(offsetsTopic.name, offsetsTopicId, [1, 2, 1]);

  expect(events.toSorted()).toEqual(['leads 0 in 0', 'leads 2 in 0']);
  await broker.done(broker.replicaManager.close());
  expect(events.slice(2)).toEqual(['resigns 0', 'resigns 2']);
});

test('FindCoordinator rejects an unsupported key type', async () => {
  const broker = await TestBroker.start();

  const { coordinators } = await broker.send(findCoordinator, 6, { keyType: 3, coordinatorKeys: ['a:b:0'] });

  expect(coordinators[0]).toMatchObject({ errorCode: 'INVALID_REQUEST' });
});
