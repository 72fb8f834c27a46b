import { expect, test } from 'vitest';
import { electDesignatedLeaders } from './elect-designated-leaders.ts';
import { findOfflineReplicas } from './partition-change.ts';
import { createReplicatedCluster, type TestCluster } from './testing.ts';

/** Broker 1, the last in-sync replica, is fenced. */
function createClusterWithoutLeader(): TestCluster {
  const cluster = createReplicatedCluster({ 'min.insync.replicas': '1' });
  cluster.alterPartition('orders', [1]);
  cluster.advanceClock(3500, 2, 3);
  return cluster;
}

function designate(cluster: TestCluster, leaderId: number, changes: object = {}) {
  const { leaderEpoch } = cluster.partition('orders');
  const brokerEpoch = cluster.image.brokers.get(leaderId)?.epoch ?? -1n;
  const partitions = [{ topicId: cluster.image.topics.byName('orders')!.id, partition: 0, leaderEpoch, leaderId, brokerEpoch, ...changes }];
  return cluster.execute(electDesignatedLeaders(cluster.controller, { partitions })).partitions[0]!.errorCode;
}

test('the designated replica becomes the leader, and its leader epoch is marked as unclean until all replicas are in sync', () => {
  const cluster = createClusterWithoutLeader();

  expect(designate(cluster, 3)).toBe('NONE');
  expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [], leaderEpoch: 2, uncleanLeaderEpoch: 2 });
  expect(designate(cluster, 2)).toBe('ELECTION_NOT_NEEDED');

  cluster.alterPartition('orders', [3, 2]);
  expect(cluster.partition('orders').uncleanLeaderEpoch).toBe(2);
  cluster.heartbeat(1);
  cluster.alterPartition('orders', [3, 2, 1]);
  expect(cluster.partition('orders').uncleanLeaderEpoch).toBe(-1);
});

test('an unclean election with ElectLeaders also sets uncleanLeaderEpoch, because the operator has accepted the loss', () => {
  const cluster = createClusterWithoutLeader();

  cluster.elect('orders', 'unclean');

  expect(cluster.partition('orders')).toMatchObject({ leader: 2, leaderEpoch: 2, uncleanLeaderEpoch: 2 });
});

test.each([
  { leaderId: 1, changes: {}, error: 'ELIGIBLE_LEADERS_NOT_AVAILABLE' },
  { leaderId: 9, changes: {}, error: 'INVALID_REQUEST' },
  { leaderId: 3, changes: { leaderEpoch: 0 }, error: 'FENCED_LEADER_EPOCH' },
  { leaderId: 3, changes: { brokerEpoch: -1n }, error: 'STALE_BROKER_EPOCH' },
])('designating broker $leaderId with $changes fails with $error', ({ leaderId, changes, error }) => {
  const cluster = createClusterWithoutLeader();

  expect(designate(cluster, leaderId, changes)).toBe(error);
  expect(cluster.partition('orders').leader).toBe(-1);
});

test('a corrupt replica is offline until an operator designates it as the leader', () => {
  const cluster = createClusterWithoutLeader();
  cluster.assignDirectory(3, 'orders', 'AAAAAAAAAAAAAAAAAAAAAg');
  expect(findOfflineReplicas(cluster.image, cluster.partition('orders'))).toEqual([1, 3]);

  designate(cluster, 3);

  expect(cluster.partition('orders').leader).toBe(3);
  expect(findOfflineReplicas(cluster.image, cluster.partition('orders'))).toEqual([1]);
});
