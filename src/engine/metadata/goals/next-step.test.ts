import { expect, test } from 'vitest';
import { type RequestInput, withDefaults } from '#protocol';
import { alterClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import { finishSteps } from '#util';
import { hasOpenGoals, readGoals } from '../configs/goals.ts';
import { incrementalAlterConfigs } from '../controller/alter-configs.ts';
import { createTopicRequest, TestCluster } from '../controller/testing.ts';
import { createUuid } from '../testing.ts';
import { changeGoals, findGoalWarnings } from './alter-goals.ts';
import { nextStep } from './next-step.ts';
import { describeObstacles } from './obstacles.ts';
import { createPlan, layoutBeforeMoves } from './plan.ts';

/** A controller whose goals advance step by step. Replicas catch up only in {@link catchUp}. */
class GoalCluster extends TestCluster {
  partitionBytes = 0;
  /** By broker; the others have unlimited space. */
  freeBytes: Record<number, number> = {};
  withoutVote = [1, 2, 3, 4, 5];
  obstacles: string[] = [];

  withTopic(name: string, ...assignments: number[][]): this {
    const assigned = assignments.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
    this.createTopics([createTopicRequest(name, { numPartitions: -1, replicationFactor: -1, assignments: assigned })]);
    return this;
  }

  alter(request: Partial<RequestInput<typeof alterClusterGoals>>) {
    const complete = withDefaults(alterClusterGoals.request, { retire: [], replicationFactors: [], ...request });
    const { records, fewerReplicas } = finishSteps(changeGoals(this.controller, complete as never, [1]));
    return this.execute({ records, response: fewerReplicas });
  }

  plan() {
    const sizeOf = (partitions: readonly { partition: number }[]) =>
      new Map(partitions.map(({ partition }) => [partition, new Map([[1, this.partitionBytes]])]));
    const sizes = new Map(this.image.topics.all().map(({ name, partitions }) => [name, sizeOf(partitions)]));
    const freeBytes = new Map(this.image.brokers.all().map(({ id }) => [id, this.freeBytes[id] ?? Number.POSITIVE_INFINITY]));
    return finishSteps(createPlan(this.controller, { sizes, freeBytes }, 'bytes'));
  }

  /** Each step runs on a new controller, because no step may depend on memory. */
  step(plan = this.plan()): number {
    this.replaceController();
    const { records, progress } = finishSteps(nextStep(this.controller, plan, this.withoutVote));
    this.obstacles = describeObstacles(progress?.obstacles ?? []).map(({ kind, brokerId }) => `${kind} ${brokerId}`);
    return this.execute({ records, response: records.length });
  }

  catchUp(): void {
    for (const { name, partitions } of this.image.topics.all()) {
      for (const { partition, replicas, isr, leader, leaderEpoch, partitionEpoch } of partitions) {
        const running = replicas.filter((id) => this.image.brokers.get(id)?.fenced === false);
        if (leader !== -1 && running.length > isr.length)
          this.alterPartition(name, running, { partitionIndex: partition, brokerId: leader, leaderEpoch, partitionEpoch });
      }
    }
    this.handOver();
  }

  settle(): void {
    do this.catchUp();
    while (this.step() > 0);
  }

  kill(id: number): void {
    this.heartbeat(id, { wantFence: true });
  }

  replicas(topic = 'orders'): string[] {
    return this.partitions(topic).map(({ replicas }) => replicas.toSorted().join());
  }

  get goals() {
    return readGoals(this.image);
  }
}

const fourBrokers = () => new GoalCluster().startBrokers(1, 2, 3, 4);

test('a retirement moves the replicas, then unregisters the broker, and keeps only an entry in the retired list (O2)', () => {
  const cluster = fourBrokers().withTopic('orders', [4, 1, 2]);

  cluster.alter({ retire: [4], throttledRate: 5000n });
  cluster.step();
  cluster.step();
  const whileCopying = [cluster.replicas(), cluster.image.brokers.get(4)?.id];
  cluster.settle();

  expect(whileCopying).toEqual([['1,2,3,4'], 4]);
  expect([cluster.replicas(), cluster.image.brokers.get(4)]).toEqual([['1,2,3'], undefined]);
  expect([...cluster.image.configs.of('broker', '').keys()].filter((name) => name.includes('goal'))).toEqual([
    'cluster.goal.retired.brokers',
  ]);
});

test('a plan shows the replicas of a retiring broker until their moves are complete', () => {
  const cluster = fourBrokers().withTopic('orders', [4, 1, 2]);
  cluster.alter({ retire: [4] });
  cluster.step();

  expect(layoutBeforeMoves(cluster.plan()).partitions[0]!.replicas.toSorted()).toEqual([1, 2, 4]);
});

test('a retiring broker stays registered while it is a voter (O2)', () => {
  const cluster = fourBrokers();
  cluster.withoutVote = [];

  cluster.alter({ retire: [4] });
  cluster.settle();

  expect(cluster.goals.retiring).toEqual([4]);
});

test('if the only suitable target broker is unavailable, a retirement waits instead of dropping a replica', () => {
  const cluster = fourBrokers().withTopic('orders', [4, 1, 2]);
  cluster.kill(3);

  cluster.alter({ retire: [4], allowFewerReplicas: true });
  cluster.settle();
  const whileDown = [cluster.replicas(), cluster.obstacles];
  cluster.heartbeat(3);
  cluster.settle();

  expect(whileDown).toEqual([['1,2,4'], ['broker-down 3']]);
  expect(cluster.replicas()).toEqual(['1,2,3']);
});

test('a dead broker with the last copy of a partition is not retired (O1)', () => {
  const cluster = fourBrokers().withTopic('orders', [4]);
  cluster.kill(4);

  cluster.alter({ retire: [4], allowFewerReplicas: true });
  cluster.settle();

  expect([cluster.replicas(), cluster.obstacles, cluster.goals.retiring]).toEqual([['4'], ['no-leader 4'], [4]]);
});

test("a move removes an in-sync replica only if the partition's remaining replicas are in sync (O1)", () => {
  const cluster = new GoalCluster().startBrokers(1, 2, 3).withTopic('orders', [1, 2, 3]);
  cluster.kill(2);

  cluster.alter({ retire: [3], allowFewerReplicas: true });
  cluster.settle();

  expect([cluster.replicas(), cluster.obstacles]).toEqual([['1,2,3'], ['broker-down 2']]);
});

test('allowFewerReplicas lets a retirement lower the replication factor only as far as the operator has agreed (O4)', () => {
  const cluster = new GoalCluster().startBrokers(1, 2, 3).withTopic('orders', [1, 2, 3]);

  expect(() => cluster.alter({ retire: [3] })).toThrow('2 brokers would stay, but topic orders has 3 replicas');
  expect(cluster.alter({ retire: [3], allowFewerReplicas: true })).toEqual([{ topic: 'orders', from: 3, to: 2 }]);
  expect(cluster.alter({ retire: [3] })).toHaveLength(1);
  expect(() => cluster.alter({ retire: [2] })).toThrow('1 broker would stay');
  expect(() => cluster.alter({ retire: [1, 2], allowFewerReplicas: true })).toThrow('no broker would stay');
});

test('a retirement with allowFewerReplicas also lowers the target of an unfinished replication factor goal (O6)', () => {
  const cluster = fourBrokers().withTopic('orders', [1, 2]);
  cluster.alter({ replicationFactors: [{ topic: 'orders', replicationFactor: 4 }] });
  cluster.advanceClock(3500, 1, 2, 4);
  cluster.alter({ retire: [4], allowFewerReplicas: true });
  cluster.settle();

  cluster.heartbeat(3);
  cluster.settle();

  expect([cluster.replicas(), hasOpenGoals(readGoals(cluster.image))]).toEqual([['1,2,3'], false]);
});

test('allowFewerReplicas for the retirement of one broker does not apply to the retirement of another broker (O4)', () => {
  const cluster = fourBrokers().withTopic('orders', [1, 2, 3]);
  cluster.alter({ retire: [2, 3, 4], allowFewerReplicas: true });
  cluster.alter({ retire: [2, 3], cancel: true });

  expect(() => cluster.alter({ retire: [3] })).toThrow('2 brokers would stay, but topic orders has 3 replicas');
});

test('a retirement is blocked if a topic is created during the retirement and needs the retiring broker (O4)', () => {
  const cluster = fourBrokers();
  cluster.alter({ retire: [4] });

  cluster.createTopics([createTopicRequest('orders', { replicationFactor: 4 }), createTopicRequest('small', { replicationFactor: 3 })]);
  cluster.settle();

  expect([cluster.replicas()[0], cluster.obstacles]).toEqual(['1,2,3,4', ['too-few-brokers -1']]);
  expect(cluster.replicas('small')).toEqual(['1,2,3', '1,2,3', '1,2,3']);
});

test('if the target broker of a move starts retiring too, the replica moves to another broker', () => {
  const cluster = fourBrokers().withTopic('orders', [1, 2]);
  cluster.alter({ retire: [2] });
  cluster.step();
  const [receiver] = cluster.partition('orders').addingReplicas;
  cluster.kill(receiver!);

  cluster.alter({ retire: [receiver!] });
  cluster.settle();

  expect([cluster.replicas(), hasOpenGoals(cluster.goals)]).toEqual([[`1,${7 - receiver!}`], false]);
});

test('cancelling a goal reverts its running move, and no further move of the old plan starts', () => {
  const cluster = fourBrokers().withTopic('orders', [4, 1, 2]);
  cluster.alter({ retire: [4] });
  const plan = cluster.plan();
  cluster.step(plan);

  cluster.alter({ retire: [4], cancel: true });

  expect([cluster.step(plan), cluster.replicas(), cluster.partition('orders').leader]).toEqual([0, ['1,2,4'], 4]);
});

test('cancelling a retirement reverts a move that would lower the replica count, even during cluster balancing (O4)', () => {
  const cluster = fourBrokers().withTopic('orders', [1, 2, 3]);
  cluster.alter({ retire: [2, 3], allowFewerReplicas: true, balance: true });
  cluster.step();

  cluster.alter({ retire: [2, 3], cancel: true });
  cluster.settle();

  expect(cluster.replicas()).toEqual(['1,2,3']);
});

test('cancelling a retirement keeps a newly added replica if the partition needs it for min.insync.replicas (O1)', () => {
  const cluster = new GoalCluster().startBrokers(1, 2, 3, 4, 5).withTopic('orders', [1, 2, 3]);
  cluster.alter({ retire: [2, 3] });
  cluster.step();
  cluster.alterPartition('orders', [1, 4]);

  cluster.alter({ retire: [2, 3], cancel: true });

  expect(cluster.partition('orders').isr).toEqual([1, 4]);
});

test('a retired broker can rejoin only with an empty data directory, or after its retirement is cancelled', () => {
  const cluster = fourBrokers();
  cluster.alter({ retire: [3, 4] });
  cluster.settle();

  expect(cluster.alter({ retire: [4] })).toEqual([]);
  expect(cluster.register(4, 2).errorCode).toBe('POLICY_VIOLATION');
  expect(cluster.register(4, 2, { logDirs: [createUuid(1)] }).errorCode).toBe('NONE');
  expect([...cluster.goals.retired.keys()]).toEqual([3]);
  cluster.alter({ retire: [3], cancel: true });
  expect(cluster.register(3, 2).errorCode).toBe('NONE');
  expect(() => cluster.alter({ retire: [9] })).toThrow('the cluster has no broker 9; its brokers are 1, 2, 3, 4');
});

test('a broker copies only a few large partitions at once, and never a partition that does not fit on its disk', () => {
  const cluster = new GoalCluster().startBrokers(1, 2).withTopic('orders', ...Array.from({ length: 10 }, () => [1]));
  cluster.partitionBytes = 2000;
  cluster.freeBytes = { 2: 2000 };
  cluster.alter({ retire: [1], throttledRate: 1024n });

  expect([cluster.step(), cluster.obstacles]).toEqual([0, ['disk-full 2']]);
  cluster.freeBytes = {};
  expect([cluster.step(), cluster.step()]).toEqual([2, 0]);
});

test.each(['the same plan', 'a new plan'])(
  'with %s, running moves reduce the free disk space that is available for further moves',
  (which) => {
    const cluster = new GoalCluster().startBrokers(1, 2).withTopic('orders', [1], [1], [1]);
    cluster.partitionBytes = 1000;
    cluster.freeBytes = { 2: 2500 };
    cluster.alter({ retire: [1] });
    const plan = cluster.plan();

    const started = [cluster.step(plan), cluster.step(which === 'a new plan' ? cluster.plan() : plan)];

    expect([started, cluster.obstacles]).toEqual([[2, 0], ['disk-full 2']]);
  },
);

test('a retirement skips the least loaded broker if its disk has no room', () => {
  const cluster = new GoalCluster().startBrokers(1, 2, 3).withTopic('orders', [1], [1], [2], [2]);
  cluster.partitionBytes = 1000;
  cluster.freeBytes = { 3: 1500 };
  cluster.alter({ retire: [1] });

  cluster.step();

  expect(cluster.replicas()).toEqual(['1,3', '1,2', '2', '2']);
});

test.each([
  ['fills up is replaced by another broker', 0, '2'],
  ['hangs waits', 1e9, '1,3'],
])('a move to a disk that %s', (_, freeBytes, expected) => {
  const cluster = new GoalCluster().startBrokers(1, 2, 3).withTopic('orders', [1], [2]);
  cluster.partitionBytes = 1000;
  cluster.alter({ retire: [1] });
  cluster.step();

  cluster.freeBytes = { 3: freeBytes };
  cluster.heartbeat(3, { cordonedLogDirs: [...cluster.image.brokers.get(3)!.directories] });
  if (cluster.step() > 0) cluster.settle();

  expect(cluster.replicas()[0]).toBe(expected);
});

test('a retirement warns if a configured replication factor for new topics exceeds the number of remaining brokers', () => {
  const names = ['default', 'offsets.topic', 'transaction.state.log'].map((name) => `${name}.replication.factor`);
  const [configured, plain] = [Object.fromEntries(names.map((name) => [name, '3'])), {}].map((properties) => {
    const cluster = new GoalCluster({ properties }).startBrokers(1, 2, 3).withTopic('__transaction_state', [1]);
    cluster.alter({ retire: [3] });
    return findGoalWarnings(cluster.controller);
  });

  expect(configured).toEqual([
    expect.stringContaining('With 2 brokers and default.replication.factor=3'),
    expect.stringContaining('offsets.topic.replication.factor=3, the cluster cannot create __consumer_offsets'),
  ]);
  expect(plain).toEqual([]);
});

test('controller.quorum.target.voters cannot be set for a single broker', () => {
  const cluster = fourBrokers();
  const configs = [{ name: 'controller.quorum.target.voters', configOperation: 0, value: '1' }];
  const request = { resources: ['1', ''].map((resourceName) => ({ resourceType: 4, resourceName, configs })), validateOnly: false };

  const { responses } = cluster.execute(incrementalAlterConfigs(cluster.controller, request));

  expect(responses.map(({ errorCode }) => errorCode)).toEqual(['INVALID_CONFIG', 'NONE']);
});

test('a goal can raise and lower the replication factor of a topic', () => {
  const cluster = fourBrokers().withTopic('orders', [1], [2]);
  const factors = [3, 2].map((replicationFactor) => {
    cluster.alter({ replicationFactors: [{ topic: 'orders', replicationFactor }] });
    cluster.settle();
    return cluster.partitions('orders').map(({ replicas }) => replicas.length);
  });

  expect([factors.flat(), hasOpenGoals(cluster.goals)]).toEqual([[3, 3, 2, 2], false]);
  expect(() => cluster.alter({ replicationFactors: [{ topic: 'orders', replicationFactor: 5 }] })).toThrow('use 1 to 4');
});

test('with auto.replica.rebalance.enable, a balance waits for new brokers, spreads the leaders, and replicates internal topics', () => {
  const cluster = new GoalCluster().startBrokers(1).withTopic('orders', [1], [1], [1]).withTopic('__consumer_offsets', [1], [1], [1]);
  cluster.setConfig('', 'auto.replica.rebalance.enable', 'true');

  cluster.startBrokers(2).register(3);
  cluster.settle();
  const whileStarting = cluster.obstacles;
  cluster.heartbeat(3);
  cluster.settle();

  expect(whileStarting).toEqual(['broker-down 3']);
  expect([...cluster.leaders('orders'), ...cluster.leaders('__consumer_offsets')].sort()).toEqual([1, 1, 2, 2, 3, 3]);
  expect([cluster.replicas('__consumer_offsets'), cluster.goals.balance]).toEqual([['1,2,3', '1,2,3', '1,2,3'], false]);
});

test('a retirement waits, and says why, while the only replica that stays is damaged (C3)', () => {
  const cluster = new GoalCluster().startBrokers(1, 2).withTopic('orders', [1, 2]);
  const topicId = cluster.image.topics.byName('orders')!.id;
  cluster.heartbeat(1, { damageChanges: [{ topicId, partition: 0, isDamaged: true }] });
  cluster.alter({ retire: [2], allowFewerReplicas: true });
  cluster.settle();
  expect([cluster.replicas(), cluster.obstacles]).toEqual([['1,2'], ['damaged-replica 1']]);

  cluster.heartbeat(1, { damageChanges: [{ topicId, partition: 0, isDamaged: false }] });
  cluster.settle();

  expect([cluster.replicas(), cluster.image.brokers.get(2)]).toEqual([['1'], undefined]);
});
