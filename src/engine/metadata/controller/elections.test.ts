import { describe, expect, test } from 'vitest';
import { createUuid } from '../testing.ts';
import { electLeaders } from './elect-leaders.ts';
import { createReplicatedCluster, createTopicRequest, TestCluster } from './testing.ts';

const lost = 'AAAAAAAAAAAAAAAAAAAAAg';

/** Creates a cluster after a failover: broker 1, the preferred leader, has restarted, and broker 2 leads. */
function createClusterAfterFailover(): TestCluster {
  const cluster = createReplicatedCluster();
  cluster.advanceClock(3500, 2, 3);
  cluster.heartbeat(1);
  return cluster;
}

/**
 * Creates a partition without a leader. Broker 1, the last in-sync replica, is fenced. Broker 3 is unfenced, but its replica lacks records.
 */
function createClusterWithoutLeader(): TestCluster {
  const cluster = createReplicatedCluster({ 'min.insync.replicas': '1' });
  cluster.alterPartition('orders', [1]);
  cluster.advanceClock(3500, 3);
  return cluster;
}

describe('preferred leader elections', () => {
  test('a preferred election makes the preferred replica the leader if it is in sync, and increments the leader epoch', () => {
    const cluster = createClusterAfterFailover();

    expect(cluster.elect('orders')).toMatchObject({ errorCode: 'PREFERRED_LEADER_NOT_AVAILABLE' });
    expect(cluster.partition('orders')).toMatchObject({ leader: 2, leaderEpoch: 1 });
    cluster.alterPartition('orders', [2, 3, 1]);

    expect(cluster.elect('orders')).toEqual({ partitionId: 0, errorCode: 'NONE', errorMessage: null });
    cluster.handOver();
    expect(cluster.partition('orders')).toMatchObject({ leader: 1, isr: [2, 3, 1], leaderEpoch: 2 });
    expect(cluster.elect('orders').errorCode).toBe('ELECTION_NOT_NEEDED');
  });

  test('a preferred election does not elect a broker in controlled shutdown', () => {
    const cluster = createReplicatedCluster();
    cluster.heartbeat(1, { wantShutDown: true });

    expect(cluster.elect('orders')).toMatchObject({ errorCode: 'PREFERRED_LEADER_NOT_AVAILABLE' });
    expect(cluster.partition('orders').leader).toBe(2);
  });

  test('ElectLeaders for all partitions returns only the partitions that needed an election', () => {
    const cluster = createClusterAfterFailover();
    cluster.createTopics([createTopicRequest('fine', { replicationFactor: 3 })]);
    cluster.alterPartition('orders', [2, 3, 1]);

    const response = cluster.execute(electLeaders(cluster.controller, { electionType: 0, topicPartitions: null, timeoutMs: 1000 }));

    expect(response.replicaElectionResults).toEqual([
      { topic: 'orders', partitionResult: [{ partitionId: 0, errorCode: 'NONE', errorMessage: null }] },
    ]);
  });

  test.each([
    { topic: 'missing', partition: 0 },
    { topic: 'orders', partition: 7 },
  ])('ElectLeaders for $topic-$partition fails, because this partition does not exist', ({ topic, partition }) => {
    const request = { electionType: 0, topicPartitions: [{ topic, partitions: [partition] }], timeoutMs: 1000 };

    const { response } = electLeaders(createReplicatedCluster().controller, request);

    expect(response.replicaElectionResults[0]!.partitionResult[0]!.errorCode).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  });

  test('ElectLeaders with an unknown election type is rejected', () => {
    expect(() => electLeaders(createReplicatedCluster().controller, { electionType: 7, topicPartitions: null, timeoutMs: 1 })).toThrow(
      /type 7/,
    );
  });

  test('preferred replicas periodically become the leaders again, unless auto.leader.rebalance.enable is false', () => {
    const cluster = createClusterAfterFailover();
    cluster.balanceLeaders();
    expect(cluster.partition('orders')).toMatchObject({ leader: 2, successor: -1 });
    cluster.alterPartition('orders', [2, 3, 1]);
    cluster.setConfig('', 'auto.leader.rebalance.enable', 'false');
    cluster.balanceLeaders();
    expect(cluster.partition('orders')).toMatchObject({ leader: 2, successor: -1 });
    cluster.setConfig('', 'auto.leader.rebalance.enable', 'true');
    cluster.balanceLeaders();
    cluster.handOver();

    expect(cluster.partition('orders').leader).toBe(1);
    expect(cluster.balanceLeaders()).toEqual([]);
  });
});

describe('unclean leader elections', () => {
  test('by default, a partition has no leader while all its eligible leader replicas are offline', () => {
    const cluster = createClusterWithoutLeader();

    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [1] });
    cluster.heartbeat(3);
    cluster.heartbeat(2);
    expect(cluster.partition('orders').leader).toBe(-1);
    cluster.heartbeat(1);

    expect(cluster.partition('orders')).toMatchObject({ leader: 1, isr: [1] });
  });

  test('an unclean election by an operator makes any live replica the leader and the only ISR member', () => {
    const cluster = createClusterWithoutLeader();

    expect(cluster.elect('orders', 'unclean').errorCode).toBe('NONE');

    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [], lastKnownElr: [], leaderRecoveryState: 1 });
    expect(cluster.elect('orders', 'unclean').errorCode).toBe('ELECTION_NOT_NEEDED');
    expect(cluster.alterPartition('orders', [3], { leaderRecoveryState: 1 }), 'still recovering').toMatchObject({ errorCode: 'NONE' });
    expect(cluster.alterPartition('orders', [3])).toMatchObject({ errorCode: 'NONE', leaderRecoveryState: 0 });
  });

  test('an unclean election prefers a replica in the ELR, which has all acknowledged records', () => {
    const cluster = createReplicatedCluster();
    cluster.advanceClock(3500);
    for (const id of [1, 2, 3]) cluster.assignDirectory(id, 'orders', lost);
    expect(cluster.partition('orders')).toMatchObject({ leader: -1, elr: [3] });
    const other = createReplicatedCluster();
    other.advanceClock(3500);

    expect(other.elect('orders', 'unclean').errorCode).toBe('ELIGIBLE_LEADERS_NOT_AVAILABLE');
    other.heartbeat(2);

    expect(other.partition('orders')).toMatchObject({ leader: 2, leaderRecoveryState: 0 });
  });

  test('an unclean election elects a replica whose disk was replaced only if no other replica is live', () => {
    const cluster = new TestCluster().startBrokers(1);
    cluster.createTopics([createTopicRequest('orders', { numPartitions: 1 })]);
    cluster.advanceClock(3500);
    cluster.register(1, 2, { logDirs: [createUuid(99)] });
    cluster.heartbeat(1);
    expect(cluster.partition('orders')).toMatchObject({ leader: -1, elr: [1], directories: [createUuid(5001)] });

    expect(cluster.elect('orders', 'unclean').errorCode).toBe('NONE');

    expect(cluster.partition('orders')).toMatchObject({
      leader: 1,
      isr: [1],
      elr: [],
      directories: [createUuid(99)],
      leaderRecoveryState: 1,
    });
  });

  test('partitions without a leader get a leader immediately when unclean.leader.election.enable is set to true', () => {
    const cluster = createClusterWithoutLeader();

    cluster.setConfig('orders', 'unclean.leader.election.enable', 'true');
    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [], leaderRecoveryState: 1 });
    cluster.heartbeat(2);
    cluster.advanceClock(3500, 2);

    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2] });
  });
});
