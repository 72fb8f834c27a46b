import { expect, test } from 'vitest';
import { maxDepartureWaitMs } from './departure.ts';
import { createReplicatedCluster, type TestCluster } from './testing.ts';

/** The part of a heartbeat in which broker 1 says which of its followers have all acknowledged records of `orders`. */
function releasing(cluster: TestCluster, upToDateFollowers: number[]) {
  return { releases: [{ topicId: cluster.image.topics.byName('orders')!.id, partition: 0, upToDateFollowers }] };
}

test.each([
  { wantFence: true },
  { wantShutDown: true },
])('after %o, a lagging follower can succeed neither this leader nor the next (P17)', (request) => {
  const cluster = createReplicatedCluster();

  cluster.heartbeat(1, { ...request, ...releasing(cluster, [3]) });
  expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: [3], elr: [1] });
  cluster.heartbeat(3, { wantFence: true });

  expect([cluster.partition('orders').leader, cluster.warnings]).toEqual([-1, []]);
});

test.each([
  { when: 'no follower is up to date', upToDate: [], prepare: () => {} },
  { when: 'a lagging follower is only in the ELR', upToDate: [], prepare: (cluster: TestCluster) => cluster.alterPartition('orders', [1]) },
  {
    when: 'the up-to-date follower is fenced',
    upToDate: [3],
    prepare: (cluster: TestCluster) => cluster.heartbeat(3, { wantFence: true }),
  },
])('a broker that asks to be fenced keeps its partitions while $when (P17)', ({ upToDate, prepare }) => {
  const cluster = createReplicatedCluster();
  prepare(cluster);

  expect(cluster.heartbeat(1, { wantFence: true, ...releasing(cluster, upToDate) })).toMatchObject({ isFenced: false });
  expect(cluster.partition('orders').leader).toBe(1);
  expect(cluster.heartbeat(1, { wantFence: true, ...releasing(cluster, [2]) })).toMatchObject({ isFenced: true });

  expect([cluster.partition('orders').leader, cluster.warnings]).toEqual([2, []]);
});

test('a broker whose followers never catch up is fenced after 30 s, and the controller logs the loss', () => {
  const cluster = createReplicatedCluster();
  const start = cluster.now;

  while (!cluster.heartbeat(1, { wantFence: true, ...releasing(cluster, []) }).isFenced) cluster.advanceClock(1000, 2, 3);

  expect([cluster.now - start, cluster.partition('orders').leader]).toEqual([maxDepartureWaitMs, 2]);
  expect(cluster.warnings).toMatchObject([{ message: expect.stringMatching(/broker 1 gives up orders-0.* may be lost/) }]);
});

test('a stopping broker does not wait again, and the controller logs the loss', () => {
  const cluster = createReplicatedCluster();

  cluster.heartbeat(1, { wantShutDown: true, ...releasing(cluster, []) });

  expect([cluster.partition('orders').leader, cluster.warnings.length]).toEqual([2, 1]);
});

test('a request to be fenced has no effect after a later heartbeat has withdrawn it (P17)', () => {
  const cluster = createReplicatedCluster();
  cluster.heartbeat(1, { sequence: 8n });

  cluster.heartbeat(1, { sequence: 7n, wantFence: true });

  expect(cluster.partition('orders').leader).toBe(1);
});

test.each([
  { change: 'a handover', isr: [1, 2, 3], successor: { successor: 3 }, isrAfter: [1, 3] },
  { change: 'a step-down', isr: [3], successor: {}, isrAfter: [3] },
])('$change needs a successor that the leader has released the partition to (P17)', ({ isr, successor, isrAfter }) => {
  const cluster = createReplicatedCluster();

  for (const upToDateFollowers of [null, [2]]) cluster.alterPartition('orders', isr, { ...successor, upToDateFollowers });
  expect(cluster.partition('orders')).toMatchObject({ leader: 1, partitionEpoch: 0 });
  cluster.alterPartition('orders', isr, { ...successor, upToDateFollowers: [3] });

  expect(cluster.partition('orders')).toMatchObject({ leader: 3, isr: isrAfter, elr: expect.not.arrayContaining([2]) });
});
