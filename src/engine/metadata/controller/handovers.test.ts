import { expect, test } from 'vitest';
import { alterPartition } from './alter-partition.ts';
import { electLeaders } from './elect-leaders.ts';
import { createReplicatedCluster, type TestCluster } from './testing.ts';

/** Broker 1 leads, and broker 3 is the preferred leader. */
function createCluster(): TestCluster {
  const cluster = createReplicatedCluster();
  cluster.reassign('orders', [3, 2, 1]);
  return cluster;
}

function reportDamage(cluster: TestCluster, brokerId: number, isDamaged = true): void {
  cluster.heartbeat(brokerId, { damageChanges: [{ topicId: cluster.image.topics.byName('orders')!.id, partition: 0, isDamaged }] });
}

const cancel = (cluster: TestCluster) => cluster.alterPartition('orders', [], { successor: -1 });

test('a preferred election names the next leader, and this choice survives an ISR change and a controller failover (P17)', () => {
  const cluster = createCluster();

  cluster.elect('orders');
  cluster.alterPartition('orders', [1, 3]);
  cluster.replaceController();
  expect(cluster.partition('orders')).toMatchObject({ leader: 1, successor: 3, leaderEpoch: 0 });
  cluster.handOver();

  expect(cluster.partition('orders')).toMatchObject({ leader: 3, successor: -1, leaderEpoch: 1, isr: [1, 3] });
});

test.each([
  { end: (cluster: TestCluster) => cluster.handOver(), leader: 3, errorCode: 'NONE' },
  { end: cancel, leader: 1, errorCode: 'PREFERRED_LEADER_NOT_AVAILABLE' },
  { end: (cluster: TestCluster) => cluster.heartbeat(3, { wantFence: true }), leader: 1, errorCode: 'PREFERRED_LEADER_NOT_AVAILABLE' },
  { end: (cluster: TestCluster) => cluster.heartbeat(1, { wantFence: true }), leader: 3, errorCode: 'NONE' },
])('ElectLeaders responds with $errorCode if broker $leader is the leader when the handover ends (%#)', ({ end, leader, errorCode }) => {
  const cluster = createCluster();
  cluster.balanceLeaders();
  const decision = electLeaders(cluster.controller, { electionType: 0, topicPartitions: null, timeoutMs: 1000 });
  expect(decision.finalResponse!(cluster.image)).toBeUndefined();

  end(cluster);

  expect(cluster.partition('orders')).toMatchObject({ leader, successor: -1 });
  expect(decision.finalResponse!(cluster.image)!.replicaElectionResults[0]!.partitionResult).toMatchObject([{ errorCode }]);
});

test('a delayed duplicate of the request that ended a handover elects no leader, even if the first request changed nothing', () => {
  const cluster = createCluster();
  cluster.alterPartition('orders', [1, 2]);
  const request = cluster.alterPartitionRequest('orders', [1, 2], { successor: 3 });
  const send = () => cluster.execute(alterPartition(cluster.controller, request, 3)).topics[0]!.partitions[0]!.errorCode;

  expect([send(), send()]).toEqual(['NONE', 'INVALID_UPDATE_VERSION']);
  expect(cluster.partition('orders').leader).toBe(1);
});

test('cancelling a handover keeps the successor that a reassignment chose, but cancelling the reassignment clears it', () => {
  const cluster = createReplicatedCluster();
  cluster.reassign('orders', [3, 2]);
  cancel(cluster);
  expect(cluster.partition('orders')).toMatchObject({ leader: 1, successor: 3, removingReplicas: [1] });

  cluster.reassign('orders', [1, 2, 3]);

  expect(cluster.partition('orders')).toMatchObject({ leader: 1, successor: -1, replicas: [1, 2, 3] });
});

test('if a newly added replica leads, cancelling the reassignment removes it only after it hands over the leadership (P17)', () => {
  const cluster = createReplicatedCluster().startBrokers(4, 5);
  cluster.reassign('orders', [4, 5, 1]);
  cluster.alterPartition('orders', [1, 2, 3, 4]);
  cluster.elect('orders');
  cluster.handOver();

  for (const _ of ['first', 'again']) expect(cluster.reassign('orders', null).errorCode).toBe('NONE');
  expect(cluster.partition('orders')).toMatchObject({ leader: 4, successor: 1, replicas: [1, 2, 3, 4] });
  cluster.handOver();

  expect(cluster.partition('orders')).toMatchObject({ leader: 1, replicas: [1, 2, 3], addingReplicas: [], removingReplicas: [] });
});

test('a damaged leader hands over to an intact replica, and leads again only after its repair', () => {
  const cluster = createReplicatedCluster();
  reportDamage(cluster, 2);
  reportDamage(cluster, 1);
  cluster.handOver();
  expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [1, 2, 3] });
  expect(cluster.elect('orders').errorCode).toBe('PREFERRED_LEADER_NOT_AVAILABLE');

  reportDamage(cluster, 1, false);

  expect(cluster.elect('orders').errorCode).toBe('NONE');
});

test('a leader with a damaged log stays the leader if all other replicas are damaged too', () => {
  const cluster = createReplicatedCluster();

  for (const id of [1, 2, 3]) reportDamage(cluster, id);

  expect(cluster.partition('orders')).toMatchObject({ leader: 1, successor: -1 });
});

test.each([
  { staying: [1], damaged: [1] },
  { staying: [2, 3], damaged: [2, 3] },
  { staying: [2], damaged: [1, 2, 3] },
])('a reassignment to the damaged replicas $staying removes no replica until one of them is repaired (C3)', ({ staying, damaged }) => {
  const cluster = createReplicatedCluster();
  for (const id of damaged) reportDamage(cluster, id);
  cluster.reassign('orders', staying);
  cluster.handOver();
  expect(cluster.partition('orders').replicas).toHaveLength(3);

  reportDamage(cluster, staying[0]!, false);
  cluster.handOver();

  expect(cluster.partition('orders')).toMatchObject({ leader: staying[0], replicas: staying, removingReplicas: [] });
});
