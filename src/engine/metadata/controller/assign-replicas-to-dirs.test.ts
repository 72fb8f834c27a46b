import { expect, test } from 'vitest';
import { unassignedDirectory } from '../image/directory-ids.ts';
import { createUuid } from '../testing.ts';
import { assignReplicasToDirs } from './assign-replicas-to-dirs.ts';
import { createReplicatedCluster, createTopicRequest, TestCluster } from './testing.ts';

const lost = 'AAAAAAAAAAAAAAAAAAAAAg';

test('a replica whose log is lost leaves the ISR and the ELR, and another in-sync replica becomes leader (P5)', () => {
  const cluster = createReplicatedCluster();
  cluster.alterPartition('orders', [1, 2]);

  expect(cluster.assignDirectory(1, 'orders', lost)).toBe('NONE');

  expect(cluster.partition('orders')).toMatchObject({
    leader: 2,
    isr: [2],
    elr: [],
    directories: [lost, createUuid(5002), createUuid(5003)],
  });
  cluster.advanceClock(3500, 1);
  expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [2] });
});

test('a replica that restarts with an empty log stays out of the ISR until its leader adds it', () => {
  const cluster = createReplicatedCluster();
  cluster.assignDirectory(1, 'orders', lost);

  expect(cluster.assignDirectory(1, 'orders', createUuid(5001))).toBe('NONE');

  expect(cluster.partition('orders')).toMatchObject({
    leader: 2,
    isr: [2, 3],
    elr: [],
    directories: [createUuid(5001), createUuid(5002), createUuid(5003)],
  });
  expect(cluster.alterPartition('orders', [2, 3, 1])).toMatchObject({ errorCode: 'NONE' });
});

test('a replica whose log is lost cannot join the ISR before its broker has reported the directory of the new log', () => {
  const cluster = createReplicatedCluster();
  cluster.assignDirectory(2, 'orders', lost);

  expect(cluster.alterPartition('orders', [1, 3, 2])).toMatchObject({ errorCode: 'INELIGIBLE_REPLICA' });
  cluster.assignDirectory(2, 'orders', createUuid(5002));
  expect(cluster.alterPartition('orders', [1, 3, 2])).toMatchObject({ errorCode: 'NONE' });
});

test('the leader epoch increases when a replica restarts with an empty log, which fences fetches from before the restart (P6)', () => {
  const cluster = createReplicatedCluster();
  const { leaderEpoch } = cluster.partition('orders');

  cluster.assignDirectory(2, 'orders', lost);
  cluster.assignDirectory(2, 'orders', lost);
  cluster.assignDirectory(2, 'orders', createUuid(5002));

  expect(cluster.partition('orders')).toMatchObject({ leader: 1, leaderEpoch: leaderEpoch + 1, isr: [1, 3] });
});

test('if the last eligible leader replica loses its log, an unclean election can still elect this replica', () => {
  const cluster = new TestCluster().startBrokers(1);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 1 })]);

  expect(cluster.assignDirectory(1, 'orders', lost)).toBe('NONE');
  expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [1], directories: [lost] });
  cluster.register(1, 2);
  cluster.heartbeat(1);
  expect(cluster.partition('orders').leader).toBe(-1);
  expect(cluster.elect('orders', 'unclean').errorCode).toBe('NONE');

  expect(cluster.partition('orders')).toMatchObject({ leader: 1, isr: [1], directories: [createUuid(5001)] });
});

test('if all replicas lose their logs one after another, the replica that loses its log last stays in the ELR', () => {
  const cluster = createReplicatedCluster();

  for (const id of [1, 2, 3]) cluster.assignDirectory(id, 'orders', lost);

  expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [3], directories: [lost, lost, lost] });
  for (const id of [1, 2]) expect(cluster.assignDirectory(id, 'orders', createUuid(5000 + id))).toBe('NONE');
  expect(cluster.partition('orders').leader).toBe(-1);
});

test('the last eligible leader replica leads again when its broker reports that the log is intact', () => {
  const cluster = createReplicatedCluster();
  for (const id of [1, 2, 3]) cluster.assignDirectory(id, 'orders', lost);

  expect(cluster.assignDirectory(3, 'orders', createUuid(5003))).toBe('NONE');

  expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], leaderRecoveryState: 0 });
});

test('a replica in a failed data directory leaves the ISR, and another replica becomes leader', () => {
  const cluster = createReplicatedCluster();

  expect(cluster.assignDirectory(1, 'orders', createUuid(7777))).toBe('NONE');

  expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2, 3] });
});

test('AssignReplicasToDirs changes nothing if the replica is already assigned to this directory', () => {
  const cluster = createReplicatedCluster();
  const before = cluster.image;

  expect(cluster.assignDirectory(1, 'orders', createUuid(5001))).toBe('NONE');

  expect(cluster.image).toBe(before);
});

test('a replica stays in the ISR when it moves from one healthy directory to another', () => {
  const cluster = new TestCluster();
  cluster.register(1, 1, { logDirs: [createUuid(5001), createUuid(6001)] });
  cluster.heartbeat(1);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 1 })]);
  expect(cluster.partition('orders').directories).toEqual([unassignedDirectory]);

  cluster.assignDirectory(1, 'orders', createUuid(5001));
  cluster.assignDirectory(1, 'orders', createUuid(6001));

  expect(cluster.partition('orders')).toMatchObject({ leader: 1, leaderEpoch: 0, isr: [1], directories: [createUuid(6001)] });
});

test('if one of several directories fails, its replicas leave the ISR, and the broker stays unfenced', () => {
  const cluster = createReplicatedCluster();
  cluster.register(4, 1, { logDirs: [createUuid(5004), createUuid(6004)] });
  cluster.heartbeat(4);
  cluster.reassign('orders', [4, 2, 3]);
  cluster.assignDirectory(4, 'orders', createUuid(6004));
  cluster.alterPartition('orders', [1, 2, 3, 4]);
  cluster.handOver();
  expect(cluster.partition('orders')).toMatchObject({ leader: 4, isr: [2, 3, 4] });

  cluster.heartbeat(4, { offlineLogDirs: [createUuid(6004)] });

  expect(cluster.image.brokers.get(4)).toMatchObject({ fenced: false, directories: [createUuid(5004)] });
  expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2, 3] });
});

test('AssignReplicasToDirs returns an error for each invalid assignment, and rejects requests from before a broker restart', () => {
  const cluster = createReplicatedCluster();
  cluster.startBrokers(4);
  const { id } = cluster.image.topics.byName('orders')!;
  const ask = (brokerId: number, topicId: string, partitionIndex: number, directory: string, brokerEpoch?: bigint) => {
    const topics = [{ topicId, partitions: [{ partitionIndex }] }];
    const request = {
      brokerId,
      brokerEpoch: brokerEpoch ?? cluster.image.brokers.get(brokerId)!.epoch,
      directories: [{ id: directory, topics }],
    };
    const { errorCode, directories } = assignReplicasToDirs(cluster.controller, request).response;
    return directories[0]?.topics[0]?.partitions[0]?.errorCode ?? errorCode;
  };

  expect(ask(1, createUuid(7), 0, lost)).toBe('UNKNOWN_TOPIC_ID');
  expect(ask(1, id, 7, lost)).toBe('UNKNOWN_TOPIC_OR_PARTITION');
  expect(ask(4, id, 0, lost)).toBe('NOT_LEADER_OR_FOLLOWER');
  expect(ask(1, id, 0, unassignedDirectory)).toBe('INVALID_REQUEST');
  expect(ask(1, id, 0, lost, 1n)).toBe('STALE_BROKER_EPOCH');
});
