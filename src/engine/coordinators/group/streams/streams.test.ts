import { expect, test } from 'vitest';
import { StateMemory } from '../../runtime/index.ts';
import { createTopics, TestCoordinator } from '../testing.ts';
import { statusCodes } from './status.ts';
import type { StreamsGroup } from './streams-group.ts';
import { createSubtopology, TestStreamThread } from './testing.ts';

const tasksOf = (count: number) => Array.from({ length: count }, (_, partition) => `0_${partition}`);

function start(partitions = 4, options: ConstructorParameters<typeof TestCoordinator>[0] = {}) {
  return new TestCoordinator({ topics: createTopics({ orders: partitions }), ...options });
}

/** Lets each member send heartbeats until the group is stable. */
function settle(...members: TestStreamThread[]): void {
  for (let round = 0; round < 4; round++) for (const member of members) member.heartbeat();
}

function describe(groups: TestCoordinator) {
  return groups.get((core) => core.streams.describe('app'));
}

test('the first member gets all tasks immediately', () => {
  const groups = start();
  const member = new TestStreamThread(groups, 'a');

  member.heartbeat();

  expect(member.active).toEqual(tasksOf(4));
  expect(member.status).toEqual([]);
  expect(describe(groups)).toMatchObject({ groupState: 'Stable', groupEpoch: 2, assignmentEpoch: 2 });
});

test("a new member gets a task only after the task's previous owner has closed it", () => {
  const groups = start();
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];
  a.heartbeat();

  b.heartbeat();
  expect(b.active).toEqual([]);
  expect(b.intervalMs).toBe(500);
  expect(describe(groups).groupState).toBe('Reconciling');

  a.heartbeat({ activeTasks: null, standbyTasks: null, warmupTasks: null }); // learns that it must give up two tasks
  expect(a.active).toEqual(['0_0', '0_1']);
  b.heartbeat();
  expect(b.active).toEqual([]);

  a.heartbeat(); // reports only the tasks that it has kept
  b.heartbeat();
  expect(b.active).toEqual(['0_2', '0_3']);
  expect(b.intervalMs).toBe(5000);
  expect(describe(groups).groupState).toBe('Stable');
});

test('the tasks of a member that leaves or stops sending heartbeats are assigned to the other members', () => {
  const groups = start();
  const members = ['a', 'b', 'c'].map((id) => new TestStreamThread(groups, id));
  const [a, b, c] = members as [TestStreamThread, TestStreamThread, TestStreamThread];
  settle(...members);

  c.heartbeat({ memberEpoch: -1, activeTasks: null, standbyTasks: null, warmupTasks: null });
  settle(a, b);
  expect([...a.active, ...b.active].sort()).toEqual(tasksOf(4));

  groups.advance(30_000);
  a.heartbeat();
  groups.advance(20_000);
  settle(a);
  expect(a.active).toEqual(tasksOf(4));
  expect(b.heartbeat()).toBe('UNKNOWN_MEMBER_ID');
});

test('a member that does not close a task within its rebalance timeout is removed', () => {
  const groups = start();
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];
  a.heartbeat();
  b.heartbeat();
  const hanging = { activeTasks: null, standbyTasks: null, warmupTasks: null };
  a.heartbeat(hanging);

  for (let seconds = 0; seconds < 30; seconds += 10) {
    groups.advance(10_000);
    a.heartbeat(hanging);
    b.heartbeat();
  }

  settle(b);
  expect(b.active).toEqual(tasksOf(4));
  expect(a.heartbeat()).toBe('UNKNOWN_MEMBER_ID');
});

test('a standby task runs in a different process than the active task, and becomes active if the active process fails', () => {
  const groups = start(2, { streamsConfig: { standbyReplicas: 1 }, topics: createTopics({ orders: 2, store: 2 }) });
  const topology = { epoch: 0, subtopologies: [createSubtopology('0', { sources: ['orders'], changelogs: ['store'] })] };
  const [a, b] = ['a', 'b'].map((id) => new TestStreamThread(groups, id, { topology })) as [TestStreamThread, TestStreamThread];
  settle(a, b);
  expect([a.active, a.standby, b.active, b.standby]).toEqual([['0_0'], ['0_1'], ['0_1'], ['0_0']]);

  a.heartbeat({ memberEpoch: -1 });
  settle(b);

  expect([b.active, b.standby]).toEqual([['0_0', '0_1'], []]);
});

test('a changed number of standby replicas causes a new assignment', () => {
  const groups = start(2, { topics: createTopics({ orders: 2, store: 2 }) });
  const topology = { epoch: 0, subtopologies: [createSubtopology('0', { sources: ['orders'], changelogs: ['store'] })] };
  const [a, b] = ['a', 'b'].map((id) => new TestStreamThread(groups, id, { topology })) as [TestStreamThread, TestStreamThread];
  settle(a, b);
  expect(a.standby).toEqual([]);

  groups.streamsConfig = { ...groups.streamsConfig, standbyReplicas: 1 };
  settle(a, b);

  expect(a.standby).toEqual(b.active);
});

test('members get no tasks until the internal topics exist', () => {
  const groups = start();
  const topology = { epoch: 0, subtopologies: [createSubtopology('0', { sources: ['orders'], changelogs: ['store'] })] };
  const member = new TestStreamThread(groups, 'a', { topology });

  expect(member.heartbeat()).toMatchObject({ topicsToCreate: [{ name: 'store', numPartitions: 4 }] });
  expect([member.active, member.status]).toEqual([[], [statusCodes.missingInternalTopics]]);
  expect(describe(groups).groupState).toBe('NotReady');

  groups.topics = createTopics({ orders: 4, store: 4 });
  settle(member);
  expect([member.active, member.status]).toEqual([tasksOf(4), []]);
});

test('the first assignment waits for more members if an initial rebalance delay is configured', () => {
  const groups = start(4, { streamsConfig: { initialRebalanceDelayMs: 3000 } });
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];

  a.heartbeat();
  b.heartbeat();
  expect([a.epoch, a.active, a.status]).toEqual([1, [], [statusCodes.assignmentDelayed]]);

  groups.advance(3000);
  a.heartbeat();
  b.heartbeat();
  expect([a.active, b.active, a.status]).toEqual([['0_0', '0_2'], ['0_1', '0_3'], []]);
});

test('the heartbeat interval is not shortened while a source topic is missing, because clients wait only two intervals', () => {
  const groups = start(4, { topics: createTopics({}), streamsConfig: { initialRebalanceDelayMs: 3000 } });
  const member = new TestStreamThread(groups, 'a');

  member.heartbeat();

  expect(member.status).toContain(statusCodes.missingSourceTopics);
  expect(member.intervalMs).toBe(5000);
});

test('when one member requests a shutdown of the application, all members are told', () => {
  const groups = start();
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];
  settle(a, b);

  a.heartbeat({ memberEpoch: -1, shutdownApplication: true });
  b.heartbeat();
  expect(b.status).toEqual([statusCodes.shutdownApplication]);

  b.heartbeat({ memberEpoch: -1 });
  a.epoch = 0;
  a.heartbeat();
  expect(a.status).toEqual([]);
});

test('all members need the same topology, and a new topology is accepted only after all members have left', () => {
  const groups = start(4, { topics: createTopics({ orders: 4, payments: 2 }) });
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];
  const topology = { epoch: 0, subtopologies: [createSubtopology('0', { sources: ['payments'] })] };
  a.heartbeat();

  expect(b.heartbeat({ topology })).toBe('INVALID_REQUEST');
  a.heartbeat({ memberEpoch: -1 });
  b.heartbeat({ topology });

  expect(b.active).toEqual(tasksOf(2));
});

test('a member with an older topology epoch joins with the status STALE_TOPOLOGY', () => {
  const groups = start();
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];
  const subtopologies = [createSubtopology('0', { sources: ['orders'] })];
  a.heartbeat({ topology: { epoch: 1, subtopologies } });

  b.heartbeat({ topology: { epoch: 0, subtopologies } });

  expect(b.status).toEqual([statusCodes.staleTopology]);
});

test('a new coordinator restores the group from the log', () => {
  const groups = start(4, { streamsConfig: { standbyReplicas: 1 }, topics: createTopics({ orders: 4, store: 4 }) });
  const topology = { epoch: 0, subtopologies: [createSubtopology('0', { sources: ['orders'], changelogs: ['store'] })] };
  const userEndpoint = { host: 'localhost', port: 7070 };
  const members = ['a', 'b'].map((id) => new TestStreamThread(groups, id, { topology, userEndpoint }));
  settle(...members);
  const [before, epochs] = [describe(groups), members.map(({ epoch }) => epoch)];

  const restored = groups.failover();
  expect(describe(restored)).toEqual(before);
  expect((restored.core.streams.require('app') as StreamsGroup).endpointEpoch).toBe(groups.core.streams.require('app').endpointEpoch);

  for (const member of members) member.groups = restored;
  settle(...members);
  expect(members.map(({ epoch }) => epoch)).toEqual(epochs);
});

test('members are told which partitions each instance serves for interactive queries', () => {
  const groups = start(4);
  const userEndpoint = { host: 'localhost', port: 7070 };
  const threads = ['a', 'b'].map((id) => new TestStreamThread(groups, id, { processId: 'p', userEndpoint }));
  settle(...threads);

  expect(threads[0]!.heartbeat({ endpointInformationEpoch: -1 })).toMatchObject({
    response: {
      partitionsByUserEndpoint: [
        { userEndpoint, activePartitions: [{ topic: 'orders', partitions: [0, 1, 2, 3] }], standbyPartitions: [] },
      ],
    },
  });
});

test('a member may commit offsets with an older epoch only for tasks that it has kept', () => {
  const groups = start();
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];
  a.heartbeat();
  const epoch = a.epoch;
  settle(a, b);
  const commit = (memberId: string, generationId: number, partition: number) =>
    groups.commit({ groupId: 'app', memberId, generationId, partition, offset: 5n });

  expect(a.epoch).toBeGreaterThan(epoch);
  expect([commit('a', a.epoch, 0), commit('a', epoch, 0)]).toEqual(['NONE', 'NONE']);
  expect([commit('a', epoch, 3), commit('b', b.epoch + 1, 3)]).toEqual(['STALE_MEMBER_EPOCH', 'STALE_MEMBER_EPOCH']);
  expect(
    groups.commit({
      groupId: 'app',
      memberId: 'a',
      generationId: epoch,
      partition: 3,
      offset: 5n,
      transaction: { producerId: 1n, producerEpoch: 0 },
    }),
  ).toBe('ILLEGAL_GENERATION');
});

test('a streams group replaces an empty classic group, and keeps its committed offsets', () => {
  const groups = start();
  groups.commit({ groupId: 'app', offset: 7n });

  new TestStreamThread(groups, 'a').heartbeat();

  expect(groups.get((core) => core.listGroups())).toMatchObject([{ groupId: 'app', type: 'streams', protocolType: 'streams' }]);
  expect(groups.committedOffset('orders', 0, { groupId: 'app' }).committedOffset).toBe(7n);
});

test('a consumer cannot join a streams group that has members, but its join replaces an empty streams group', () => {
  const groups = start();
  const member = new TestStreamThread(groups, 'a');
  member.heartbeat();

  expect(groups.join({ groupId: 'app' }).error?.errorName).toBe('INCONSISTENT_GROUP_PROTOCOL');
  expect(groups.consumerHeartbeat('c', 0, { groupId: 'app' }).error?.errorName).toBe('INCONSISTENT_GROUP_PROTOCOL');

  member.heartbeat({ memberEpoch: -1 });
  expect(groups.join({ groupId: 'app' }).error).toBeUndefined();
});

test('deleting a group frees its memory', () => {
  const groups = start(4, { memory: new StateMemory() });
  const member = new TestStreamThread(groups, 'a');
  member.heartbeat();
  expect(groups.request((core, scope) => core.deleteGroup('app', scope)).error?.errorName).toBe('NON_EMPTY_GROUP');

  member.heartbeat({ memberEpoch: -1 });
  groups.get((core, scope) => core.deleteGroup('app', scope));

  expect(groups.memory.size.bytes).toBe(0);
  expect(groups.get((core) => core.listGroups())).toEqual([]);
});

test.each([
  { problem: 'a task that does not exist', options: { activeTasks: [{ subtopologyId: '0', partitions: [4] }] } },
  { problem: 'a topology after joining', options: { topology: { epoch: 0, subtopologies: [] } } },
  { problem: 'only some kinds of tasks', options: { standbyTasks: null } },
  { problem: 'an empty instance id', options: { instanceId: '' } },
])('a heartbeat with $problem is rejected', ({ options }) => {
  const member = new TestStreamThread(start(), 'a');
  member.heartbeat();

  expect(member.heartbeat(options)).toBe('INVALID_REQUEST');
});

test('a member that has missed the response with its tasks gets them again', () => {
  const groups = start();
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];
  for (const member of [a, b, a, a]) member.heartbeat();
  b.loseResponse();
  expect(b.active).toEqual([]);

  b.heartbeat();

  expect(b.active).toEqual(['0_2', '0_3']);
});

test('a lost response does not fence a member', () => {
  const groups = start();
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];
  a.heartbeat();
  const { epoch, tasks } = a;
  b.heartbeat();
  a.heartbeat();
  a.heartbeat();
  a.epoch = epoch;

  expect(a.heartbeat()).not.toBe('FENCED_MEMBER_EPOCH');
  a.epoch = epoch;
  a.tasks = tasks;
  expect(a.heartbeat()).toBe('FENCED_MEMBER_EPOCH');
});

test('a restarted static member gets its tasks back after a failover, and fences its previous incarnation (G6)', () => {
  const groups = start();
  const [before, other] = [new TestStreamThread(groups, 'a', { instanceId: 'one' }), new TestStreamThread(groups, 'b')];
  settle(before, other);
  const after = new TestStreamThread(groups, 'c', { instanceId: 'one', processId: 'a' });
  const { groupEpoch } = describe(groups);
  expect(after.heartbeat()).toBe('UNRELEASED_INSTANCE_ID');

  before.loseResponse({ memberEpoch: -2 });
  before.groups = other.groups = after.groups = groups.failover();
  settle(other, after);

  expect([after.active, after.epoch, other.epoch]).toEqual([before.active, groupEpoch, groupEpoch]);
  expect(before.heartbeat()).toBe('FENCED_INSTANCE_ID');
});

test('a static member that has left temporarily loses its tasks when its session expires', () => {
  const groups = start();
  const [leaving, other] = [new TestStreamThread(groups, 'a', { instanceId: 'one' }), new TestStreamThread(groups, 'b')];
  settle(leaving, other);

  leaving.heartbeat({ memberEpoch: -2 });
  groups.advance(30_000);
  settle(other);
  expect(other.active).toHaveLength(2);
  groups.advance(30_000);
  settle(other);

  expect(other.active).toEqual(tasksOf(4));
});

test('a member learns how often to report its task offsets, and StreamsGroupDescribe returns the latest offsets', () => {
  const groups = start();
  const member = new TestStreamThread(groups, 'a');
  const offsets = (offset: bigint) => [{ subtopologyId: '0', partition: 0, offset }];
  expect(member.heartbeat()).toMatchObject({ response: { taskOffsetIntervalMs: 60_000, acceptableRecoveryLag: 10_000n } });

  member.heartbeat({ taskOffsets: offsets(1n), taskEndOffsets: offsets(9n) });
  member.heartbeat({ taskOffsets: offsets(5n) });
  member.heartbeat();

  expect(describe(groups).members).toMatchObject([{ taskOffsets: offsets(5n), taskEndOffsets: offsets(9n) }]);
});

const onDisk = (...partitions: number[]) => ({
  taskOffsets: partitions.map((partition) => ({ subtopologyId: '0', partition, offset: 9n })),
});

test('a joining member gets the tasks for which it reports task offsets', () => {
  const groups = start();
  const [a, b] = [new TestStreamThread(groups, 'a'), new TestStreamThread(groups, 'b')];
  a.heartbeat();

  b.heartbeat(onDisk(0, 3));
  settle(a, b);

  expect(b.active).toEqual(['0_0', '0_3']);
});

test('a new group keeps the task offsets that its first member reports on joining, because clients do not send them again', () => {
  const groups = start();

  new TestStreamThread(groups, 'a').heartbeat(onDisk(1, 2));

  expect(describe(groups).members).toMatchObject([onDisk(1, 2)]);
});
