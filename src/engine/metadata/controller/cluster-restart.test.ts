import { describe, expect, test } from 'vitest';
import { createReplicatedCluster, createTopicRequest, TestCluster } from './testing.ts';

const ids = [1, 2, 3];

/** Creates a cluster with so many partitions that brokers wait for each other when they stop or start. */
function createLargeCluster(): TestCluster {
  const cluster = new TestCluster().startBrokers(...ids);
  cluster.createTopics([createTopicRequest('many', { numPartitions: 1000, replicationFactor: 3 })]);
  return cluster;
}

function stopAll(cluster: TestCluster): void {
  for (const id of ids) cluster.heartbeat(id, { wantShutDown: true });
}

function registerAgain(cluster: TestCluster, ...restarted: number[]): void {
  for (const id of restarted) cluster.register(id, 2, { previousBrokerEpoch: cluster.image.brokers.get(id)!.epoch });
}

describe('a restart of the whole cluster', () => {
  test('a restart of the whole cluster changes each partition only twice, and keeps all leaders and in-sync replicas', () => {
    const cluster = createLargeCluster();
    const leaders = cluster.leaders('many');
    const before = cluster.records.length;

    stopAll(cluster);
    expect(cluster.partition('many')).toMatchObject({ leader: -1, isr: [], elr: [1, 2, 3] });
    for (const id of ids) expect(cluster.heartbeat(id, { wantShutDown: true })).toMatchObject({ shouldShutDown: true });
    cluster.replaceController();
    registerAgain(cluster, ...ids);
    for (const id of ids) cluster.heartbeat(id);

    expect(cluster.leaders('many')).toEqual(leaders);
    expect(cluster.partitions('many').every(({ isr, elr }) => isr.length === 3 && elr.length === 0)).toBe(true);
    expect(cluster.records.slice(before).filter(({ name }) => name === 'PartitionChangeRecord')).toHaveLength(2000);
    for (const id of ids) expect(cluster.heartbeat(id)).toMatchObject({ isFenced: false });
  });

  test('after a restart, the brokers that stopped last become leaders, because they have the longest logs', () => {
    const cluster = createLargeCluster();
    for (const id of ids) {
      cluster.heartbeat(id, { wantShutDown: true });
      cluster.now += 150;
      for (let i = 0; i < 2; i++) cluster.heartbeat(id, { wantShutDown: true });
    }
    expect(cluster.partition('many')).toMatchObject({ leader: -1, isr: [], elr: [2, 3], lastKnownElr: [3] });
    cluster.replaceController();
    registerAgain(cluster, ...ids);

    for (const id of ids) cluster.heartbeat(id);

    expect(cluster.partition('many')).toMatchObject({ leader: 3, isr: [3, 2], elr: [] });
  });

  test('when a small cluster restarts, brokers stay fenced only until the broker that stopped last is ready', () => {
    const cluster = createReplicatedCluster();
    for (const id of ids) for (let i = 0; i < 2; i++) cluster.heartbeat(id, { wantShutDown: true });
    cluster.replaceController();
    registerAgain(cluster, 2, 3);

    expect(cluster.heartbeat(2)).toMatchObject({ isFenced: true });
    expect(cluster.heartbeat(3)).toMatchObject({ isFenced: false });

    expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3, 2] });
  });

  test('when a small cluster restarts, no broker is unfenced until all re-registered brokers are ready (C1)', () => {
    const cluster = createReplicatedCluster();
    cluster.replaceController();
    registerAgain(cluster, ...ids);

    expect([1, 3, 2].map((id) => cluster.heartbeat(id).isFenced)).toEqual([true, true, false]);
  });

  test('the controller waits at most 1 s for a broker that does not start', () => {
    const cluster = createLargeCluster();
    stopAll(cluster);
    cluster.replaceController();
    registerAgain(cluster, 1, 2);

    for (const id of [1, 2]) expect(cluster.heartbeat(id)).toMatchObject({ isFenced: true, isCaughtUp: true });
    cluster.now += 1000;
    expect(cluster.heartbeat(1)).toMatchObject({ isFenced: false });

    expect(cluster.heartbeat(2)).toMatchObject({ isFenced: false });
    expect(cluster.partition('many')).toMatchObject({ isr: [1, 2], elr: [] });
  });

  test('the controller does not unfence a broker whose session expired during the wait', () => {
    const cluster = createLargeCluster();
    stopAll(cluster);
    cluster.replaceController();
    registerAgain(cluster, 1, 2);
    cluster.heartbeat(1);
    cluster.now += 3500;

    cluster.heartbeat(2);

    expect(cluster.image.brokers.get(1)).toMatchObject({ fenced: true });
    expect(cluster.partition('many')).toMatchObject({ leader: 2, isr: [2], elr: [1, 3] });
  });
});

test('if only one broker stops, the controller waits 150 ms for others to stop too, and then moves its leaderships', () => {
  const cluster = createLargeCluster();

  expect(cluster.heartbeat(1, { wantShutDown: true })).toMatchObject({ isFenced: false, shouldShutDown: false });
  expect(cluster.partition('many')).toMatchObject({ leader: 1 });
  cluster.now += 150;
  cluster.heartbeat(1, { wantShutDown: true });

  expect(cluster.partition('many')).toMatchObject({ leader: 2, isr: [2, 3] });
  expect(cluster.heartbeat(1, { wantShutDown: true })).toMatchObject({ shouldShutDown: true });
});

test('in a rolling restart, a new controller unfences the restarted broker at once', () => {
  const cluster = createLargeCluster();
  cluster.heartbeat(1, { wantShutDown: true });
  cluster.now += 150;
  for (let i = 0; i < 2; i++) cluster.heartbeat(1, { wantShutDown: true });
  cluster.replaceController();
  for (const id of [2, 3]) cluster.heartbeat(id);

  registerAgain(cluster, 1);

  expect(cluster.heartbeat(1)).toMatchObject({ isFenced: false });
});
