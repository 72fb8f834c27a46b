import { expect, test } from 'vitest';
import { SeededRandom } from '#platform';
import { KafkaError } from '#protocol';
import { TestConsumer } from '../consumer/testing.ts';
import { TestStreamThread } from '../streams/testing.ts';
import { createTopics, TestCoordinator } from '../testing.ts';

const partitions = 1_200;
const all = Array.from({ length: partitions }, (_, partition) => partition);

const allTasks = all.map((partition) => `0_${partition}`).sort();

function joinStreamsGroup(): { groups: TestCoordinator; threads: TestStreamThread[] } {
  const groups = new TestCoordinator({ topics: createTopics({ orders: partitions }) });
  const threads = Array.from({ length: 90 }, (_, index) => new TestStreamThread(groups, `m${index}`));
  for (const thread of threads) thread.heartbeat();
  return { groups, threads };
}

test('the assignment of a large streams group is computed over many event loop iterations', () => {
  const { groups, threads } = joinStreamsGroup();
  const waiting = threads.map(({ active, intervalMs }) => [active.length, intervalMs]);
  const recordsOfTurns: number[] = [];
  for (let before = groups.log.length; groups.core.nextDeadline === groups.now; before = groups.log.length) {
    groups.runExpiredTimer();
    recordsOfTurns.push(groups.log.length - before);
  }

  for (const thread of threads) thread.heartbeat();

  expect(waiting).toEqual(threads.map(() => [0, 500]));
  expect(recordsOfTurns.length).toBeGreaterThan(10);
  expect(Math.max(...recordsOfTurns)).toBeLessThan(30);
  expect(threads.flatMap(({ active }) => active).sort()).toEqual(allTasks);
});

test('the first member of a large consumer group gets an epoch above 0, because only joining members have epoch 0', () => {
  const groups = new TestCoordinator({ topics: createTopics({ orders: partitions }) });
  const joined = groups.consumerHeartbeat('m1', 0).response!;

  // The Java client now sends only fields that have changed.
  const changed = { rebalanceTimeoutMs: -1, subscribedTopicNames: null };
  const second = groups.consumerHeartbeat('m1', joined.memberEpoch!, { ...changed, topicPartitions: [] });
  groups.advance(1_000);
  const third = groups.consumerHeartbeat('m1', second.response?.memberEpoch ?? 0, { ...changed, topicPartitions: null });

  expect(joined).toMatchObject({ memberEpoch: 1, heartbeatIntervalMs: 500, assignment: { topicPartitions: [] } });
  expect([second.error, third.error]).toEqual([undefined, undefined]);
  expect(third.response!.assignment!.topicPartitions[0]!.partitions).toHaveLength(partitions);
});

test('the computation of an assignment restarts if some of its records cannot be appended to the log', () => {
  const { groups, threads } = joinStreamsGroup();
  const size = groups.log.length;
  while (groups.log.length === size) groups.runExpiredTimer();
  groups.appendError = new KafkaError('NOT_ENOUGH_REPLICAS');
  groups.runExpiredTimer();

  groups.advance(1_000);
  for (const thread of threads) thread.heartbeat();

  expect(threads.flatMap(({ active }) => active).sort()).toEqual(allTasks);
});

/** Simulates members that join, leave and restart between the turns of an assignment, while appends fail and the coordinator fails over. */
function simulateLargeGroup(seed: number): void {
  const random = new SeededRandom(seed);
  let groups = new TestCoordinator({ topics: createTopics({ orders: partitions }) });
  let started = 0;
  let members: TestConsumer[] = [];
  const start = (instanceId: string | null) => members.push(new TestConsumer(() => groups, `m${++started}`, instanceId));
  const heartbeat = (member: TestConsumer) => {
    if (member.heartbeat() !== 'NONE') Object.assign(member, { epoch: 0, owned: {} });
  };
  for (let iteration = 0; iteration < 400; iteration++) {
    const action = random.below(100);
    const member = members[random.below(members.length)];
    if (action < 3 && members.length < 5) start(random.below(2) === 0 ? `i${started}` : null);
    else if (member !== undefined && action < 5) {
      const isRestarted = member.instanceId !== null;
      groups.consumerHeartbeat(member.memberId, isRestarted ? -2 : -1, { instanceId: member.instanceId });
      members = members.filter((each) => each !== member);
      if (isRestarted) start(member.instanceId);
    } else if (action < 6) groups = groups.failover();
    else if (action < 7) {
      groups.appendError = new KafkaError('NOT_ENOUGH_REPLICAS');
      groups.runExpiredTimer();
      groups.appendError = undefined;
    } else if (action < 10) groups.advance(500);
    else if (action < 70) groups.runExpiredTimer();
    else if (member !== undefined) heartbeat(member);
    const owners = new Uint8Array(partitions);
    for (const each of members)
      for (const partition of each.partitions) if (owners[partition]!++ > 0) expect.fail(`seed ${seed}: ${partition} has two owners`);
  }
  if (members.length === 0) return;
  for (let round = 0; round < 20; round++) {
    for (const member of members) heartbeat(member);
    groups.advance(1_000);
  }
  const found = members.flatMap((member) => member.partitions).sort((a, b) => a - b);
  expect(found, `seed ${seed}: not all partitions are assigned`).toEqual(all);
}

test('each partition of a large group is assigned exactly once, even if members change during the computation (G1, G2)', {
  timeout: 60_000,
}, () => {
  for (let seed = 1; seed <= 10; seed++) simulateLargeGroup(seed);
});
