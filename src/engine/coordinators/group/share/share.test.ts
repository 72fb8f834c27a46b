import { expect, test } from 'vitest';
import type { ShareGroupHeartbeatRequest } from '#protocol/apis/share-group-heartbeat.ts';
import { finishSteps } from '#util';
import { StateMemory } from '../../runtime/index.ts';
import { createTopics, TestCoordinator } from '../testing.ts';
import { assignSharePartitions } from './assign.ts';

const caller = { clientId: 'client', clientHost: '/127.0.0.1' };

function heartbeat(coordinator: TestCoordinator, memberId: string, memberEpoch: number, subscribedTopicNames: string[] | null = null) {
  const request: ShareGroupHeartbeatRequest = { groupId: 'workers', memberId, memberEpoch, rackId: null, subscribedTopicNames };
  return coordinator.get((core, scope) => core.share.heartbeat(request, caller, scope));
}

/** Starts a group with these members, and returns their partitions. */
function startGroup(coordinator: TestCoordinator, ...memberIds: string[]): Record<string, number[]> {
  for (const memberId of memberIds) {
    const { uninitialized } = heartbeat(coordinator, memberId, 0, ['orders']);
    if (uninitialized.length > 0) coordinator.get((core, scope) => core.share.addInitialized('workers', uninitialized, scope));
  }
  return assignments(coordinator, ...memberIds);
}

/** Deletes the group and its states. */
function deleteGroup(coordinator: TestCoordinator): void {
  while (!coordinator.get((core, scope) => core.deleteGroup('workers', scope))) {
    const deleted = coordinator.get((core) => core.share.listDeleting('workers'));
    coordinator.get((core, scope) => core.share.finishDeletingStates('workers', deleted, scope));
  }
}

function assignments(coordinator: TestCoordinator, ...memberIds: string[]): Record<string, number[]> {
  const { members } = coordinator.get((core) => core.share.describe('workers'));
  return Object.fromEntries(
    memberIds.map((memberId) => {
      const { memberEpoch } = members.find((member) => member.memberId === memberId)!;
      const { assignment } = heartbeat(coordinator, memberId, memberEpoch, ['orders']).response;
      return [memberId, assignment!.topicPartitions.flatMap(({ partitions }) => partitions)];
    }),
  );
}

test('partitions are assigned only after their state is initialized, and each partition gets a member', () => {
  const coordinator = new TestCoordinator({ topics: createTopics({ orders: 3 }) });

  const first = heartbeat(coordinator, 'a', 0, ['orders']);
  const assigned = startGroup(coordinator, 'a', 'b');

  expect(first.response.assignment!.topicPartitions).toEqual([]);
  expect(first.uninitialized).toMatchObject([{ topicName: 'orders', partitions: [0, 1, 2] }]);
  expect(Object.values(assigned).flat().sort()).toEqual([0, 1, 2]);
});

test('if there are more members than partitions, members share partitions', () => {
  const members = ['a', 'b', 'c', 'd', 'e'].map((memberId) => ({ memberId, topicIds: ['topic'] }));

  const assigned = finishSteps(assignSharePartitions(members, () => [0, 1]));

  const counts = [0, 1].map((partition) => [...assigned.values()].filter((topics) => topics.get('topic')?.has(partition)).length);
  expect(counts.sort()).toEqual([2, 3]);
});

test('the partitions of a member that stops sending heartbeats are assigned to the other members', () => {
  const coordinator = new TestCoordinator({ topics: createTopics({ orders: 2 }) });
  startGroup(coordinator, 'a', 'b');

  coordinator.advance(30_000);
  assignments(coordinator, 'a');
  coordinator.advance(20_000);

  expect(assignments(coordinator, 'a')).toEqual({ a: [0, 1] });
  expect(() => heartbeat(coordinator, 'b', 1)).toThrow('has no member b');
});

test('a new coordinator restores the members and their partitions from the log', () => {
  const coordinator = new TestCoordinator({ topics: createTopics({ orders: 4 }) });
  const assigned = startGroup(coordinator, 'a', 'b');

  const restored = coordinator.failover();

  expect(assignments(restored, 'a', 'b')).toEqual(assigned);
  expect(restored.get((core) => core.share.describe('workers'))).toEqual(coordinator.get((core) => core.share.describe('workers')));
});

test('if the coordinator crashes during DeleteGroups, new members get partitions only after the old states were deleted', () => {
  const coordinator = new TestCoordinator({ topics: createTopics({ orders: 2 }) });
  startGroup(coordinator, 'a');
  heartbeat(coordinator, 'a', -1);
  const isDeleted = coordinator.get((core, scope) => core.deleteGroup('workers', scope));

  const restored = coordinator.failover();
  const first = heartbeat(restored, 'b', 0, ['orders']);
  const outdated = restored.get((core) => core.share.listDeleting('workers'));
  restored.get((core, scope) => core.share.addInitialized('workers', outdated, scope));
  const early = assignments(restored, 'b');
  restored.get((core, scope) => core.share.finishDeletingStates('workers', outdated, scope));

  expect(isDeleted).toBe(false);
  expect(first).toMatchObject({ isDeletingStates: true, uninitialized: [] });
  expect(outdated).toMatchObject([{ topicName: 'orders', partitions: [0, 1] }]);
  expect(early).toEqual({ b: [] });
  expect(startGroup(restored, 'b')).toEqual({ b: [0, 1] });
});

test('OffsetFetch for a share group returns no offsets and no error, and OffsetDelete fails as in Kafka', () => {
  const coordinator = new TestCoordinator({ topics: createTopics({ orders: 1 }) });
  startGroup(coordinator, 'a');
  const request = { groupId: 'workers', memberId: null, memberEpoch: -1, topics: null, requireStable: false };

  expect(coordinator.get((core) => core.offsets.fetch(request, () => ''))).toEqual([]);
  expect(coordinator.committedOffset('orders', 0, { groupId: 'workers' })).toMatchObject({ committedOffset: -1n, errorCode: 'NONE' });
  expect(coordinator.request((core, scope) => core.offsets.delete('workers', [], scope)).error?.errorName).toBe('GROUP_ID_NOT_FOUND');
});

test('if initializing a partition fails, the retry does not treat it as a newly added partition, even after a failover', () => {
  const coordinator = new TestCoordinator({ topics: createTopics({ orders: 2 }) });
  const { uninitialized: attempted } = heartbeat(coordinator, 'a', 0, ['orders']);
  coordinator.get((core, scope) => core.share.addInitialized('workers', [{ ...attempted[0]!, partitions: [0] }], scope, { attempted }));

  const restored = coordinator.failover();
  restored.topics = createTopics({ orders: 3 });

  expect(heartbeat(restored, 'a', 0, ['orders']).uninitialized).toMatchObject([{ partitions: [1, 2], added: new Set([2]) }]);
});

test('a consumer cannot join a share group', () => {
  const coordinator = new TestCoordinator();
  startGroup(coordinator, 'a');

  expect(
    coordinator.request((core, scope) =>
      core.members.consumerGroupHeartbeat(
        {
          groupId: 'workers',
          memberId: 'c',
          memberEpoch: 0,
          instanceId: null,
          rackId: null,
          rebalanceTimeoutMs: 1000,
          subscribedTopicNames: ['orders'],
          subscribedTopicRegex: null,
          serverAssignor: null,
          topicPartitions: [],
        },
        { ...caller, mayDescribe: () => true },
        1,
        scope,
      ),
    ).error?.errorName,
  ).toBe('INCONSISTENT_GROUP_PROTOCOL');
});

test('when the memory for groups is used up, a share group rejects new members, and its existing members continue', () => {
  const coordinator = new TestCoordinator({ memory: new StateMemory(5_000) });
  startGroup(coordinator, 'a');

  expect(() => heartbeat(coordinator, 'b', 0, ['orders'])).toThrow('memory of this broker for groups');
  expect(assignments(coordinator, 'a')['a']).not.toEqual([]);

  heartbeat(coordinator, 'a', -1);
  deleteGroup(coordinator);
  expect(coordinator.memory.size.bytes).toBe(0);
});
