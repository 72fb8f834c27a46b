import { expect, test } from 'vitest';
import { createTopicRequest, TestCluster } from './testing.ts';

/** Creates a cluster with topics that were created while only two of the three brokers in --peers were running. */
function createClusterWithMissingBroker(properties: Record<string, string> = {}): TestCluster {
  const cluster = new TestCluster({ settings: { expectedBrokers: 3 }, properties }).startBrokers(1, 2);
  cluster.createTopics([
    createTopicRequest('orders', { numPartitions: 1, replicationFactor: -1 }),
    createTopicRequest('single', { numPartitions: 1, replicationFactor: 1 }),
    createTopicRequest('__consumer_offsets', { numPartitions: 1, replicationFactor: -1 }),
  ]);
  return cluster;
}

function replicasOf(cluster: TestCluster, topic: string) {
  const { replicas, addingReplicas, isr } = cluster.image.topics.byName(topic)!.partitions[0]!;
  return { replicas: [...replicas].sort(), addingReplicas, isr: [...isr].sort() };
}

test('the last broker in --peers to register gets a replica of each topic that all other brokers already replicate', () => {
  const cluster = createClusterWithMissingBroker();
  expect(replicasOf(cluster, 'orders').replicas).toEqual([1, 2]);

  cluster.register(3);

  for (const topic of ['orders', '__consumer_offsets'])
    expect(replicasOf(cluster, topic)).toEqual({ replicas: [1, 2, 3], addingReplicas: [3], isr: [1, 2] });
  expect(replicasOf(cluster, 'single').replicas).toHaveLength(1);
});

test('the reassignment that adds a replica on a newly registered broker completes when this replica is in sync', () => {
  const cluster = createClusterWithMissingBroker().startBrokers(3);

  cluster.alterPartition('orders', [1, 2, 3]);

  expect(replicasOf(cluster, 'orders')).toEqual({ replicas: [1, 2, 3], addingReplicas: [], isr: [1, 2, 3] });
});

test('a newly registered broker gets no replica of topics that have already reached default.replication.factor', () => {
  const cluster = createClusterWithMissingBroker({ 'default.replication.factor': '2', 'offsets.topic.replication.factor': '3' });

  cluster.register(3);

  expect(replicasOf(cluster, 'orders').replicas).toEqual([1, 2]);
});

test('a broker that is not in --peers gets no replicas of existing topics', () => {
  const cluster = new TestCluster({ settings: { expectedBrokers: 2 } }).startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { replicationFactor: -1 })]);

  cluster.register(3);

  expect(replicasOf(cluster, 'orders').replicas).toEqual([1, 2]);
});

test('two brokers in --peers that register at the same time both get a replica', () => {
  const cluster = new TestCluster({ settings: { expectedBrokers: 3 } }).startBrokers(1);
  cluster.createTopics([createTopicRequest('orders', { replicationFactor: -1 })]);

  cluster.startBrokers(2, 3);

  expect(replicasOf(cluster, 'orders')).toEqual({ replicas: [1, 2, 3], addingReplicas: [2, 3], isr: [1] });
});
