import { describe, expect, test } from 'vitest';
import { finishSteps } from '#util';
import { createUuid } from '../testing.ts';
import { createReplicatedCluster, createTopicRequest, TestCluster } from './testing.ts';

const replacedDisk = { logDirs: [createUuid(99)] };

describe('fenced brokers', () => {
  test('when the leader is fenced, the next replica in the ISR becomes leader (P4, P7)', () => {
    const cluster = createReplicatedCluster();

    cluster.advanceClock(3500, 2, 3);

    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2, 3], elr: [], leaderEpoch: 1, partitionEpoch: 1 });
  });

  test('a fenced follower leaves the ISR, and the leader epoch does not change', () => {
    const cluster = createReplicatedCluster();

    cluster.advanceClock(3500, 1, 3);

    expect(cluster.partition('orders')).toMatchObject({ leader: 1, isr: [1, 3], leaderEpoch: 0, partitionEpoch: 1 });
  });

  test('if the ISR shrinks below min.insync.replicas, the replicas that leave the ISR join the ELR (KIP-966)', () => {
    const cluster = createReplicatedCluster();

    cluster.advanceClock(3500, 2, 3);
    cluster.advanceClock(3500, 3);
    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [2] });
    cluster.advanceClock(3500);

    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [2, 3], lastKnownElr: [3] });
  });

  test('brokers that are fenced in the same batch do not become leaders, and their replicas move from the ISR to the ELR (P7)', () => {
    const cluster = createReplicatedCluster();

    cluster.advanceClock(3500);

    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [1, 2, 3], leaderEpoch: 1, partitionEpoch: 1 });
  });

  test('if the ISR is empty, the first ELR member whose broker is unfenced becomes leader (P5)', () => {
    const cluster = createReplicatedCluster();
    cluster.advanceClock(3500, 2, 3);
    cluster.advanceClock(3500);

    cluster.heartbeat(1);
    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [2, 3] });
    cluster.heartbeat(3);

    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [2], lastKnownElr: [] });
    expect(cluster.alterPartition('orders', [3, 1])).toMatchObject({ errorCode: 'NONE' });
    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3, 1], elr: [] });
  });

  test('with min.insync.replicas=1, the ELR is cleared when a replica becomes leader (P4)', () => {
    const cluster = createReplicatedCluster({ 'min.insync.replicas': '1' });
    cluster.advanceClock(3500);
    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [1, 2, 3] });

    cluster.heartbeat(2);

    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2], elr: [] });
  });

  test('a broker that has crashed is fenced before its session times out, unless it has registered again', () => {
    const cluster = createReplicatedCluster();
    const { epoch } = cluster.image.brokers.get(1)!;

    expect(finishSteps(cluster.controller.fenceCrashedBroker(1, epoch - 1n))).toEqual([]);
    cluster.execute({ records: finishSteps(cluster.controller.fenceCrashedBroker(1, epoch)), response: undefined });

    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2, 3] });
    expect(finishSteps(cluster.controller.fenceCrashedBroker(1, epoch))).toEqual([]);
  });

  test('if eligible leader replicas are disabled, only the last in-sync replica can become leader', () => {
    const cluster = new TestCluster();
    cluster.execute({
      records: [{ name: 'FeatureLevelRecord', value: { name: 'eligible.leader.replicas.version', featureLevel: 0 } }],
      response: undefined,
    });
    cluster.startBrokers(1, 2).createTopics([createTopicRequest('orders', { numPartitions: 1, replicationFactor: 2 })]);
    cluster.advanceClock(3500, 2);
    cluster.advanceClock(3500);

    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [2], elr: [] });
    cluster.heartbeat(1);
    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [2] });
    cluster.heartbeat(2);
    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2] });
  });
});

describe('controlled shutdown', () => {
  test('in a controlled shutdown, a broker may stop after other leaders are elected for its partitions', () => {
    const cluster = createReplicatedCluster();

    expect(cluster.heartbeat(1, { wantShutDown: true })).toMatchObject({ isFenced: false, shouldShutDown: false });
    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2, 3] });
    expect(cluster.heartbeat(1, { wantShutDown: true })).toMatchObject({ isFenced: true, shouldShutDown: true });
  });

  test('a broker in controlled shutdown may stop even if no other replica can lead its partitions', () => {
    const cluster = createReplicatedCluster({ 'min.insync.replicas': '1' });
    cluster.advanceClock(3500, 1);

    expect(cluster.heartbeat(1, { wantShutDown: true })).toMatchObject({ isFenced: true, shouldShutDown: true });

    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [1] });
  });
});

describe('broker restarts', () => {
  const crash = (cluster: TestCluster, brokerId: number, incarnation = 2) => cluster.register(brokerId, incarnation);
  const restartCleanly = (cluster: TestCluster, brokerId: number) =>
    cluster.register(brokerId, 2, { previousBrokerEpoch: cluster.image.brokers.get(brokerId)!.epoch });

  test('a restarted broker leaves the ISR, even if its broker session has not timed out', () => {
    const cluster = createReplicatedCluster();

    crash(cluster, 1);

    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2, 3], elr: [] });
  });

  test('after a broker crash, a replica with flush.mode=fsync can still become leader, because it has all acknowledged records', () => {
    const cluster = createReplicatedCluster();
    cluster.advanceClock(3500);

    crash(cluster, 1);
    cluster.heartbeat(1);

    expect(cluster.partition('orders')).toMatchObject({ leader: 1, isr: [1], elr: [2, 3] });
  });

  test('after a crash, a broker leads its unreplicated partitions again, with any flush.mode', () => {
    const cluster = new TestCluster().startBrokers(1);
    cluster.createTopics([
      createTopicRequest('on-disk', { numPartitions: 1 }),
      createTopicRequest('in-memory', { numPartitions: 1, configs: [{ name: 'flush.mode', value: 'os' }] }),
    ]);

    for (const incarnation of [2, 3, 4]) {
      crash(cluster, 1, incarnation);
      cluster.heartbeat(1);
    }

    expect(cluster.partition('on-disk')).toMatchObject({ leader: 1, isr: [1], leaderEpoch: 6, leaderRecoveryState: 0 });
    expect(cluster.partition('in-memory')).toMatchObject({ leader: 1, isr: [1], leaderEpoch: 6, leaderRecoveryState: 1 });
  });

  test('after a broker crash, a replica with flush.mode=os cannot become leader, because it may lack acknowledged records (P5)', () => {
    const cluster = createReplicatedCluster({ 'flush.mode': 'os' });
    cluster.advanceClock(3500, 3);
    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [1, 2] });

    crash(cluster, 3);
    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [1, 2], lastKnownElr: [3] });
    cluster.heartbeat(3);
    expect(cluster.partition('orders').leader).toBe(-1);
    restartCleanly(cluster, 2);
    cluster.heartbeat(2);

    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2], elr: [1], leaderRecoveryState: 0 });
  });

  test.each([
    { best: 'the highest epoch', logs: [{ logEndOffset: 9n }, {}, { lastEpoch: 1, logEndOffset: 2n }], leader: 3 },
    { best: 'the longest log', logs: [{}, { logEndOffset: 6n }, { lastEpoch: -1, logEndOffset: 0n }], leader: 2 },
    { best: 'no missing segment', logs: [{ hasMissingOffsets: true }, { logStartOffset: 2n }, {}], leader: 3 },
  ])('if all replicas may have lost records, the controller waits for all of them, and elects $best', ({ logs, leader }) => {
    const cluster = createReplicatedCluster({ 'flush.mode': 'os' });
    cluster.advanceClock(3500, 1, 3);
    cluster.advanceClock(3500, 1);
    cluster.advanceClock(3500);
    for (const id of [2, 3, 1]) crash(cluster, id);
    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [], lastKnownElr: [1] });

    const report = (id: number) => {
      const at = { topicId: cluster.image.topics.byName('orders')!.id, partition: 0, leaderEpoch: cluster.partition('orders').leaderEpoch };
      const log = { ...at, lastEpoch: 0, logStartOffset: 0n, logEndOffset: 5n, hasMissingOffsets: false, ...logs[id - 1] };
      cluster.heartbeat(id, { logPositions: [log] });
    };

    for (const id of [1, 2, 3]) cluster.heartbeat(id);
    for (const id of [1, 3]) report(id);
    expect(cluster.partition('orders').leader).toBe(-1);
    report(2);

    expect(cluster.partition('orders')).toMatchObject({ leader, isr: [leader], elr: [], leaderRecoveryState: 1, lastKnownElr: [] });
  });

  test('the last known leader does not become leader again if its disk was replaced (P5)', () => {
    const cluster = new TestCluster().startBrokers(1, 2);
    const configs = [{ name: 'flush.mode', value: 'os' }];
    cluster.createTopics([createTopicRequest('orders', { numPartitions: 1, replicationFactor: 2, configs })]);
    cluster.advanceClock(3500, 1);
    crash(cluster, 1);
    expect(cluster.partition('orders')).toMatchObject({ isr: [], elr: [], lastKnownElr: [1] });
    cluster.advanceClock(3500);

    cluster.register(1, 3, replacedDisk);
    cluster.heartbeat(1);

    expect(cluster.partition('orders')).toMatchObject({ leader: -1, lastKnownElr: [] });
  });

  test('a replica whose disk was replaced leaves the ISR and the ELR, and another replica becomes leader (KAFKA-14139, P5)', () => {
    const cluster = createReplicatedCluster();
    expect(cluster.register(1, 2, replacedDisk).errorCode, 'while the one before may live').toBe('DUPLICATE_BROKER_REGISTRATION');
    cluster.advanceClock(3500, 2, 3);

    cluster.register(1, 2, replacedDisk);
    cluster.heartbeat(1);
    cluster.advanceClock(3500, 1);

    expect(cluster.partition('orders')).toMatchObject({
      leader: -1,
      isr: [],
      elr: [2, 3],
      directories: [createUuid(99), createUuid(5002), createUuid(5003)],
    });
    cluster.heartbeat(3);
    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [2] });
  });

  test('a replica whose disk was replaced does not become leader, even if it was the last in-sync replica (KAFKA-15495, P5)', () => {
    const cluster = createReplicatedCluster({ 'min.insync.replicas': '1' });
    expect(cluster.alterPartition('orders', [1])).toMatchObject({ errorCode: 'NONE' });
    cluster.advanceClock(3500, 2, 3);

    cluster.register(1, 2, replacedDisk);
    cluster.heartbeat(1);

    expect(cluster.partition('orders')).toMatchObject({
      leader: -1,
      isr: [],
      elr: [1],
      directories: [createUuid(5001), createUuid(5002), createUuid(5003)],
    });
    cluster.advanceClock(3500, 2, 3);
    cluster.register(1, 3);
    cluster.heartbeat(1);
    expect(cluster.partition('orders'), 'the old disk is back').toMatchObject({ leader: 1, isr: [1] });
  });

  test('a replica whose disk was replaced starts with an empty log if another replica can become leader', () => {
    const cluster = createReplicatedCluster();
    cluster.advanceClock(3500);

    cluster.register(1, 2, replacedDisk);
    cluster.heartbeat(1);
    expect(cluster.partition('orders')).toMatchObject({
      leader: -1,
      elr: [2, 3],
      directories: [createUuid(99), createUuid(5002), createUuid(5003)],
    });
    cluster.heartbeat(3);

    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [2] });
    expect(cluster.alterPartition('orders', [3, 1])).toMatchObject({ errorCode: 'NONE' });
  });
});

describe('changes to min.insync.replicas', () => {
  test('lowering min.insync.replicas clears the ELR in the same metadata batch, if the ISR is now large enough (P4)', () => {
    const cluster = createReplicatedCluster();
    cluster.advanceClock(3500, 2, 3);
    cluster.advanceClock(3500, 3);
    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [2] });

    cluster.setConfig('orders', 'min.insync.replicas', '1');

    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [] });
  });

  test('setting min.insync.replicas for all brokers affects all topics without their own value', () => {
    const cluster = createReplicatedCluster();
    cluster.advanceClock(3500, 2, 3);
    cluster.advanceClock(3500, 3);

    cluster.setConfig('', 'min.insync.replicas', '1');

    expect(cluster.partition('orders')).toMatchObject({ isr: [3], elr: [] });
  });

  test('while a partition has no leader, changing min.insync.replicas does not clear the ELR', () => {
    const cluster = createReplicatedCluster();
    cluster.advanceClock(3500);

    cluster.setConfig('orders', 'min.insync.replicas', '1');
    expect(cluster.partition('orders')).toMatchObject({ leader: -1, isr: [], elr: [1, 2, 3] });
    cluster.heartbeat(2);

    expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2], elr: [] });
  });

  test('raising min.insync.replicas increments the partition epoch, so that leaders with the old value cannot shrink the ISR (P4)', () => {
    const cluster = createReplicatedCluster();
    const { partitionEpoch } = cluster.partition('orders');

    cluster.setConfig('orders', 'min.insync.replicas', '3');

    expect(cluster.partition('orders')).toMatchObject({ isr: [1, 2, 3], leaderEpoch: 0, partitionEpoch: partitionEpoch + 1 });
    expect(cluster.alterPartition('orders', [1, 2], { partitionEpoch })).toMatchObject({ errorCode: 'INVALID_UPDATE_VERSION' });
    expect(cluster.alterPartition('orders', [1, 2])).toMatchObject({ errorCode: 'NONE' });
    expect(cluster.partition('orders')).toMatchObject({ isr: [1, 2], elr: [3] });
  });

  test('setting min.insync.replicas to its current value does not change partitions', () => {
    const cluster = createReplicatedCluster();

    cluster.setConfig('orders', 'min.insync.replicas', '2');

    expect(cluster.partition('orders').partitionEpoch).toBe(0);
  });
});
