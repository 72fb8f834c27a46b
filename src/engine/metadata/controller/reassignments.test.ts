import { describe, expect, test } from 'vitest';
import { createUuid } from '../testing.ts';
import { alterPartitionReassignments } from './alter-partition-reassignments.ts';
import { createPartitions } from './create-partitions.ts';
import { listPartitionReassignments } from './list-partition-reassignments.ts';
import { createTopicRequest, TestCluster } from './testing.ts';

/** Creates a cluster with five brokers, and a topic `orders` with one partition on the given brokers. */
function createClusterWithReplicas(replicas: readonly number[], configs: Record<string, string> = {}): TestCluster {
  const cluster = new TestCluster().startBrokers(1, 2, 3, 4, 5);
  const assignments = [{ partitionIndex: 0, brokerIds: [...replicas] }];
  const given = Object.entries(configs).map(([name, value]) => ({ name, value }));
  cluster.createTopics([createTopicRequest('orders', { numPartitions: -1, replicationFactor: -1, assignments, configs: given })]);
  return cluster;
}

function listReassignments(cluster: TestCluster, topics: { name: string; partitionIndexes: number[] }[] | null = null) {
  return listPartitionReassignments(cluster.controller, { timeoutMs: 1000, topics }).response.topics;
}

describe('partition reassignments', () => {
  test('a partition reassignment keeps the old replicas until the new replicas are in sync', () => {
    const cluster = createClusterWithReplicas([1, 2, 3]);

    expect(cluster.reassign('orders', [3, 4, 5])).toEqual({ partitionIndex: 0, errorCode: 'NONE', errorMessage: null });
    expect(cluster.partition('orders')).toMatchObject({
      replicas: [3, 4, 5, 1, 2],
      directories: [3, 4, 5, 1, 2].map((id) => createUuid(5000 + id)),
      addingReplicas: [4, 5],
      removingReplicas: [1, 2],
      isr: [1, 2, 3],
      leader: 1,
      leaderEpoch: 0,
    });
    expect(cluster.alterPartition('orders', [1, 2, 3, 4])).toMatchObject({ errorCode: 'NONE' });
    expect(cluster.alterPartition('orders', [1, 2, 3, 4, 5])).toMatchObject({ errorCode: 'NONE' });
    cluster.handOver();

    expect(cluster.partition('orders')).toMatchObject({
      replicas: [3, 4, 5],
      directories: [3, 4, 5].map((id) => createUuid(5000 + id)),
      addingReplicas: [],
      removingReplicas: [],
      isr: [3, 4, 5],
      leader: 3,
      leaderEpoch: 1,
    });
  });

  test('a reassignment that keeps the current leader increments the leader epoch, to fence removed replicas', () => {
    const cluster = createClusterWithReplicas([1, 2]);
    cluster.reassign('orders', [1, 3]);

    expect(cluster.alterPartition('orders', [1, 2, 3])).toMatchObject({ errorCode: 'NEW_LEADER_ELECTED' });

    expect(cluster.partition('orders')).toMatchObject({ replicas: [1, 3], isr: [1, 3], leader: 1, leaderEpoch: 1 });
  });

  test('a reassignment that only reorders or removes replicas copies nothing', () => {
    const cluster = createClusterWithReplicas([1, 2, 3]);

    cluster.reassign('orders', [2, 3, 1]);
    expect(cluster.partition('orders')).toMatchObject({ replicas: [2, 3, 1], leader: 1, leaderEpoch: 0, addingReplicas: [] });
    cluster.reassign('orders', [2]);
    cluster.handOver();

    expect(cluster.partition('orders')).toMatchObject({ replicas: [2], isr: [2], leader: 2, leaderEpoch: 1, removingReplicas: [] });
  });

  test('a reassignment removes old replicas only when enough of the remaining replicas are in sync (P1)', () => {
    const cluster = createClusterWithReplicas([1, 2, 3], { 'min.insync.replicas': '2' });
    cluster.alterPartition('orders', [1, 2]);

    cluster.reassign('orders', [2, 3]);
    expect(cluster.partition('orders')).toMatchObject({ replicas: [2, 3, 1], removingReplicas: [1], isr: [1, 2], successor: -1 });
    cluster.alterPartition('orders', [1, 2, 3]);
    cluster.handOver();

    expect(cluster.partition('orders')).toMatchObject({ replicas: [2, 3], isr: [2, 3], leader: 2 });
  });

  test('until a reassignment completes, the default of min.insync.replicas depends on the old replication factor (P8)', () => {
    const cluster = createClusterWithReplicas([1]);
    const needed = () => cluster.configs.minInsyncReplicas(cluster.image, 'orders', 0);

    cluster.reassign('orders', [1, 2, 3]);
    expect(needed()).toBe(1);
    expect(cluster.alterPartition('orders', [1, 2, 3])).toMatchObject({ errorCode: 'NEW_LEADER_ELECTED' });

    expect(needed()).toBe(2);
    expect(cluster.partition('orders')).toMatchObject({ replicas: [1, 2, 3], isr: [1, 2, 3], addingReplicas: [] });
  });

  test('ListPartitionReassignments returns a reassignment until it completes, with or without a topic filter', () => {
    const cluster = createClusterWithReplicas([1, 2]);
    const row = { partitionIndex: 0, replicas: [1, 4, 2], addingReplicas: [4], removingReplicas: [2] };
    expect(listReassignments(cluster)).toEqual([]);

    cluster.reassign('orders', [1, 4]);

    expect(listReassignments(cluster)).toEqual([{ name: 'orders', partitions: [row] }]);
    expect(listReassignments(cluster, [{ name: 'orders', partitionIndexes: [0, 1] }])).toEqual([{ name: 'orders', partitions: [row] }]);
    expect(listReassignments(cluster, [{ name: 'orders', partitionIndexes: [1] }])).toEqual([]);
    expect(listReassignments(cluster, [{ name: 'missing', partitionIndexes: [0] }])).toEqual([]);
    cluster.alterPartition('orders', [1, 2, 4]);
    expect(listReassignments(cluster)).toEqual([]);
  });

  test('partitions that are added to a topic during a reassignment get the old replication factor', () => {
    const cluster = createClusterWithReplicas([1, 2]);
    cluster.reassign('orders', [1, 3, 4, 5]);

    cluster.execute(
      createPartitions(cluster.controller, {
        topics: [{ name: 'orders', count: 2, assignments: null }],
        timeoutMs: 1,
        validateOnly: false,
      }),
    );

    expect(cluster.partitions('orders')[1]!.replicas).toEqual([2, 3]);
  });
});

describe('cancelled and changed reassignments', () => {
  test('cancelling a reassignment restores the original replicas', () => {
    const cluster = createClusterWithReplicas([1, 2]);
    cluster.reassign('orders', [3, 4]);
    cluster.alterPartition('orders', [1, 2, 3]);

    expect(cluster.reassign('orders', null).errorCode).toBe('NONE');

    expect(cluster.partition('orders')).toMatchObject({
      replicas: [1, 2],
      directories: [createUuid(5001), createUuid(5002)],
      isr: [1, 2],
      leader: 1,
      leaderEpoch: 1,
      addingReplicas: [],
      removingReplicas: [],
    });
    expect(cluster.reassign('orders', null).errorCode).toBe('NO_REASSIGNMENT_IN_PROGRESS');
  });

  test('changing a reassignment immediately removes added replicas that are not in the new target', () => {
    const cluster = createClusterWithReplicas([1, 2]);
    cluster.reassign('orders', [3, 4]);
    cluster.alterPartition('orders', [1, 2, 3]);

    cluster.reassign('orders', [4, 5]);

    expect(cluster.partition('orders')).toMatchObject({
      replicas: [4, 5, 1, 2],
      isr: [1, 2],
      leader: 1,
      addingReplicas: [4, 5],
      removingReplicas: [1, 2],
    });
  });

  test('a reassignment cannot be cancelled if only the added replicas are in sync, because the partition would lose records (P1)', () => {
    const cluster = createClusterWithReplicas([1]);
    cluster.reassign('orders', [2, 3]);
    cluster.alterPartition('orders', [1, 2]);
    cluster.advanceClock(3500, 2, 3, 4, 5);
    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2], elr: [] });

    expect(cluster.reassign('orders', null).errorCode).toBe('INVALID_REPLICA_ASSIGNMENT');
    expect(cluster.reassign('orders', [4]).errorCode).toBe('INVALID_REPLICA_ASSIGNMENT');

    expect(cluster.partition('orders')).toMatchObject({ leader: 2, replicas: [2, 3, 1] });
  });
});

test.each([
  { wanted: [], error: 'INVALID_REPLICA_ASSIGNMENT', because: 'the list of replicas is empty' },
  { wanted: [1, 1], error: 'INVALID_REPLICA_ASSIGNMENT', because: 'a broker is listed twice' },
  { wanted: [1, 9], error: 'INVALID_REPLICA_ASSIGNMENT', because: 'a broker is not registered' },
  { wanted: [1, 2, 3], error: 'INVALID_REPLICATION_FACTOR', because: 'the request does not allow another replication factor' },
])('a reassignment to the brokers $wanted is rejected: $because', ({ wanted, error }) => {
  const cluster = createClusterWithReplicas([1, 2]);

  expect(cluster.reassign('orders', wanted, false)).toMatchObject({ errorCode: error, errorMessage: expect.any(String) });
  expect(cluster.partition('orders').partitionEpoch).toBe(0);
});

test('AlterPartitionReassignments returns a result for each partition, and reassigns a duplicate partition only once', () => {
  const cluster = createClusterWithReplicas([1, 2]);
  const partitions = [0, 0, 7].map((partitionIndex) => ({ partitionIndex, replicas: [1, 3] }));
  const topics = [
    { name: 'orders', partitions },
    { name: 'missing', partitions: partitions.slice(0, 1) },
  ];

  const { responses } = cluster.execute(
    alterPartitionReassignments(cluster.controller, { timeoutMs: 1000, allowReplicationFactorChange: true, topics }),
  );

  expect(responses.map((topic) => topic.partitions.map(({ errorCode }) => errorCode))).toEqual([
    ['NONE', 'INVALID_REQUEST', 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['UNKNOWN_TOPIC_OR_PARTITION'],
  ]);
});
