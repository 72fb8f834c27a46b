import { expect, test } from 'vitest';
import { createUuid } from '../testing.ts';
import { alterPartition } from './alter-partition.ts';
import { createReplicatedCluster } from './testing.ts';

test('a leader can shrink and expand the ISR, which increments the partition epoch but not the leader epoch', () => {
  const cluster = createReplicatedCluster();

  expect(cluster.alterPartition('orders', [1, 2])).toEqual({
    partitionIndex: 0,
    errorCode: 'NONE',
    leaderId: 1,
    leaderEpoch: 0,
    isr: [1, 2],
    leaderRecoveryState: 0,
    partitionEpoch: 1,
  });
  expect(cluster.alterPartition('orders', [1])).toMatchObject({ errorCode: 'NONE', partitionEpoch: 2 });
  expect(cluster.partition('orders')).toMatchObject({ isr: [1], elr: [2] });
  expect(cluster.alterPartition('orders', [1, 2, 3])).toMatchObject({ errorCode: 'NONE', partitionEpoch: 3 });
  expect(cluster.partition('orders')).toMatchObject({ isr: [1, 2, 3], elr: [], leaderEpoch: 0 });
});

test('a repeated AlterPartition request changes nothing and returns the current ISR', () => {
  const cluster = createReplicatedCluster();

  expect(cluster.alterPartition('orders', [1, 2, 3])).toMatchObject({ errorCode: 'NONE', isr: [1, 2, 3], partitionEpoch: 0 });
});

test.each([
  { lacksRecords: true, elr: [] },
  { lacksRecords: false, elr: [1, 3] },
])(
  'after a leader with lacksRecords=$lacksRecords steps down in favor of an in-sync replica, the ELR is $elr (C1)',
  ({ lacksRecords, elr }) => {
    const cluster = createReplicatedCluster();

    cluster.alterPartition('orders', [2], { lacksRecords });

    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2], elr });
  },
);

test('if a leader steps down for a replica outside the ISR and ELR, the old ISR and ELR members cannot lead (C1)', () => {
  const cluster = createReplicatedCluster();
  cluster.alterPartition('orders', [1, 2]);

  cluster.alterPartition('orders', [3]);

  expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [] });
});

test('a leader hands the partition over by leaving the ISR', () => {
  const cluster = createReplicatedCluster();

  expect(cluster.alterPartition('orders', [3, 2]).errorCode).toBe('NEW_LEADER_ELECTED');

  expect(cluster.partition('orders')).toMatchObject({ leader: 2, leaderEpoch: 1, leaderRecoveryState: 0 });
});

test.each([
  { because: 'the leader epoch is old', change: { leaderEpoch: 0 }, error: 'FENCED_LEADER_EPOCH' },
  { because: 'the controller does not know the leader epoch yet', change: { leaderEpoch: 2 }, error: 'NOT_CONTROLLER' },
  { because: 'the controller does not know the partition epoch yet', change: { partitionEpoch: 3 }, error: 'NOT_CONTROLLER' },
  { because: 'the partition epoch is old', change: { partitionEpoch: 1 }, error: 'INVALID_UPDATE_VERSION' },
  { because: 'the broker is not the leader', change: { brokerId: 3 }, error: 'INVALID_REQUEST' },
  { because: 'the new ISR is empty', change: { isr: [] }, error: 'INVALID_REQUEST' },
  { because: 'a member of the new ISR is not a replica', change: { isr: [2, 3, 4] }, error: 'INVALID_REQUEST' },
  { because: 'a member is listed twice', change: { isr: [2, 3, 3] }, error: 'INVALID_REQUEST' },
  { because: 'a member is fenced (KIP-841)', change: { isr: [2, 3, 1] }, error: 'INELIGIBLE_REPLICA' },
  {
    because: 'the leader reports a recovery, but is not in recovery',
    change: { isr: [2], leaderRecoveryState: 1 },
    error: 'INVALID_REQUEST',
  },
  { because: 'the partition does not exist', change: { partitionIndex: 1 }, error: 'UNKNOWN_TOPIC_OR_PARTITION' },
  { because: 'the topic does not exist', change: { topicId: createUuid(7) }, error: 'UNKNOWN_TOPIC_ID' },
])('AlterPartition fails with $error if $because (P11)', ({ change, error }) => {
  const cluster = createReplicatedCluster();
  cluster.startBrokers(4);
  cluster.advanceClock(3500, 2, 3, 4);
  expect(cluster.alterPartition('orders', [2])).toMatchObject({ partitionEpoch: 2 });
  const before = cluster.partition('orders');

  expect(cluster.alterPartition('orders', change.isr ?? [2, 3], change)).toMatchObject({ errorCode: error });

  expect(cluster.partition('orders')).toBe(before);
});

test('a replica that restarted after its last fetch cannot join the ISR with its old broker epoch (KAFKA-15221, KAFKA-14617, P6)', () => {
  const cluster = createReplicatedCluster();
  const epochs = new Map([[3, cluster.image.brokers.get(3)!.epoch]]);
  cluster.register(3, 2);
  cluster.heartbeat(3);

  expect(cluster.alterPartition('orders', [1, 2, 3], { epochs })).toMatchObject({ errorCode: 'INELIGIBLE_REPLICA' });
  expect(cluster.alterPartition('orders', [1, 2, 3])).toMatchObject({ errorCode: 'NONE' });
});

test('a broker in controlled shutdown cannot join the ISR', () => {
  const cluster = createReplicatedCluster();
  cluster.heartbeat(3, { wantShutDown: true });

  expect(cluster.alterPartition('orders', [1, 2, 3])).toMatchObject({ errorCode: 'INELIGIBLE_REPLICA' });
});

test('AlterPartition version 2 contains no broker epochs, so they are not checked', () => {
  const cluster = createReplicatedCluster();

  expect(cluster.alterPartition('orders', [1, 2], { version: 2 })).toMatchObject({ errorCode: 'NONE', isr: [1, 2] });
});

test('AlterPartition is rejected if the leader has restarted since it sent the request', () => {
  const cluster = createReplicatedCluster();
  const request = { brokerId: 1, brokerEpoch: 1n, topics: [] };

  expect(alterPartition(cluster.controller, request, 3).response.errorCode).toBe('STALE_BROKER_EPOCH');
});

test('a partition that appears twice in an AlterPartition request is changed only once', () => {
  const cluster = createReplicatedCluster();
  const request = cluster.alterPartitionRequest('orders', [1, 2]);
  request.topics[0]!.partitions.push({ ...request.topics[0]!.partitions[0]! });

  const { topics } = cluster.execute(alterPartition(cluster.controller, request, 3));

  expect(topics[0]!.partitions.map(({ errorCode }) => errorCode)).toEqual(['NONE', 'INVALID_UPDATE_VERSION']);
});
