import { expect, test } from 'vitest';
import { goalRecords } from '../configs/goals.ts';
import { judgeDisk } from './disk-comparison.ts';
import { createReplicatedCluster, createTopicRequest, type TestCluster } from './testing.ts';

/** Sends heartbeats with the fsync times of brokers 1, 2 and 3, of which an undefined one is dead. Returns the brokers that are marked afterwards. */
function report(cluster: TestCluster, seconds: number, times: readonly (number | undefined)[]): number[] {
  for (let second = 0; second < seconds; second++) {
    cluster.now += 1000;
    for (const [index, typicalSyncMs] of times.entries()) if (typicalSyncMs !== undefined) cluster.heartbeat(index + 1, { typicalSyncMs });
    cluster.handOver();
  }
  return cluster.image.brokers.all().flatMap(({ id, hasSlowDisk }) => (hasSlowDisk ? [id] : []));
}

const partitionOf = (cluster: TestCluster, topic = 'orders') => cluster.image.topics.byName(topic)!.partitions[0]!;

test.each([
  { own: 150, peers: [2, 20], expected: 'slow' },
  { own: 400, peers: [400, 2], expected: 'slow' },
  { own: 400, peers: [undefined, 2], expected: 'slow' },
  { own: 400, peers: [400, 300], expected: 'normal' },
  { own: 400, peers: [400, 400, 400, 1], expected: 'normal' },
  { own: 40, peers: [0, 0], expected: 'normal' },
  { own: 2, peers: [undefined], expected: 'normal' },
  { own: 400, peers: [], expected: 'normal' },
  { own: 70, peers: [1, 1], expected: 'unknown' },
  { own: 400, peers: [100, 100], expected: 'unknown' },
  { own: 400, peers: [undefined], expected: 'unknown' },
  { own: undefined, peers: [1, 1], expected: 'unknown' },
])('a disk whose fsyncs take $own ms is judged $expected if the fsync times of its peers are $peers', ({ own, peers, expected }) => {
  expect(judgeDisk(own, peers)).toBe(expected);
});

test.each([
  { times: [400, 1, 1], minIsr: 2, replicas: [1, 2, 3], leader: 2, isr: [2, 3] },
  { times: [400, 1, 1], minIsr: 3, replicas: [1, 2, 3], leader: 2, isr: [1, 2, 3] },
  { times: [400, 1, 1], minIsr: 1, replicas: [1, 2], leader: 2, isr: [1, 2] },
  { times: [400, 1, 1], minIsr: 1, replicas: [1], leader: 1, isr: [1] },
  { times: [400, 400, 1], minIsr: 1, replicas: [1, 2, 3], leader: 2, isr: [2, 3] },
  { times: [400, 400, 400], minIsr: 2, replicas: [1, 2, 3], leader: 1, isr: [1, 2, 3] },
])(
  'with fsync times of $times ms and min.insync.replicas=$minIsr, the leader is $leader and the ISR is $isr',
  ({ times, minIsr, replicas, ...expected }) => {
    const cluster = createReplicatedCluster({ 'min.insync.replicas': String(minIsr) });
    cluster.reassign('orders', replicas);

    report(cluster, 15, times);
    cluster.balanceLeaders();

    expect(partitionOf(cluster)).toMatchObject(expected);
  },
);

test('neither a brief change in fsync times nor a controller failover changes whether a disk is marked as slow', () => {
  const cluster = createReplicatedCluster();
  const [slow, fast] = [
    [400, 1, 1],
    [1, 1, 1],
  ];

  for (const times of [slow, fast, slow, [-1, 1, 1], slow]) expect(report(cluster, 10, times)).toEqual([]);
  expect(report(cluster, 5, slow)).toEqual([1]);
  cluster.replaceController();
  for (const times of [fast, slow, fast]) expect(report(cluster, 25, times)).toEqual([1]);
  expect(report(cluster, 10, fast)).toEqual([]);
});

test('outdated fsync times of idle peers are used to unmark a slow disk, but never to mark a disk as slow', () => {
  const cluster = createReplicatedCluster();
  report(cluster, 1, [60, 60, 60]);

  expect(report(cluster, 20, [400, -1, -1])).toEqual([]);
  expect(report(cluster, 20, [400, 60, 60])).toEqual([1]);
  expect(report(cluster, 35, [60, -1, -1])).toEqual([]);
});

test('a broker with a slow disk leads no new partition', () => {
  const cluster = createReplicatedCluster();
  report(cluster, 15, [400, 1, 1]);

  cluster.createTopics([createTopicRequest('bills', { replicationFactor: 3 })]);

  expect(cluster.image.topics.byName('bills')!.partitions.map(({ leader }) => leader)).not.toContain(1);
});

test.each([
  { retiring: 1, isr: [2, 3] },
  { retiring: 3, isr: [1, 2, 3] },
])('the ISR is $isr while broker 1 has a slow disk and broker $retiring retires', ({ retiring, isr }) => {
  const cluster = createReplicatedCluster();
  cluster.execute({ records: goalRecords(cluster.image, { retiring: [retiring] }), response: undefined });

  report(cluster, 15, [400, 1, 1]);

  expect(partitionOf(cluster).isr).toEqual(isr);
});

test.each([
  { when: 'it is about as slow', times: [400, 1000, 1], marked: [1] },
  { when: 'the first has no measurement', times: [-1, 400, 1], marked: [1] },
  { when: 'it is five times as slow', times: [400, 2000, 1], marked: [2] },
  { when: 'it is five times as slow as the first ever was', times: [1, 2000, 1], marked: [2] },
  { when: 'the first is dead', times: [undefined, 400, 1], marked: [2] },
  { when: 'the first has recovered', times: [1, 400, 1], marked: [] },
])('with two slow disks, the brokers $marked are marked as slow when $when', ({ times, marked }) => {
  const cluster = createReplicatedCluster();
  report(cluster, 15, [400, 1, 1]);

  for (let second = 0; second < 60; second++) expect(report(cluster, 1, times).length).toBeLessThan(2);

  expect(report(cluster, 1, times)).toEqual(marked);
});

test('a new controller does not mark a second disk as slow', () => {
  const cluster = createReplicatedCluster();
  report(cluster, 15, [1, 400, 1]);

  cluster.replaceController();

  expect(report(cluster, 60, [400, 400, 1])).toEqual([2]);
});

test('if two disks are slow, the second disk is marked as slow only after the first disk has recovered', () => {
  const cluster = createReplicatedCluster();
  report(cluster, 15, [800, 1, 1]);
  expect(report(cluster, 55, [800, 400, 1])).toEqual([1]);

  expect(report(cluster, 5, [1, 400, 1])).toEqual([2]);
});

test('if moving leaders off a slow disk makes another disk slow, only much slower disks are marked slow for the next hour', () => {
  const cluster = createReplicatedCluster();
  report(cluster, 15, [400, 1, 1]);
  report(cluster, 15, [1, 400, 1]);

  expect(report(cluster, 60, [1000, 1, 1])).toEqual([]);
  expect(report(cluster, 15, [1, 1, 2000])).toEqual([3]);
  expect(report(cluster, 35, [1, 1, 1])).toEqual([]);
  expect(report(cluster, 3400, [400, 1, 1])).toEqual([]);
  expect(report(cluster, 100, [400, 1, 1])).toEqual([1]);
});

test('if a disk is marked as slow again soon after its recovery, it must be fast for ten minutes to be unmarked', () => {
  const cluster = createReplicatedCluster();
  report(cluster, 15, [400, 1, 1]);
  expect(report(cluster, 35, [1, 1, 1])).toEqual([]);
  report(cluster, 15, [400, 1, 1]);

  expect(report(cluster, 590, [1, 1, 1])).toEqual([1]);
  expect(report(cluster, 15, [1, 1, 1])).toEqual([]);
});
