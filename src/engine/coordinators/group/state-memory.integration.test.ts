import { describe, expect, test } from 'vitest';
import { isCollected } from '#platform/node/optimizations/testing.ts';
import { StateMemory } from '../runtime/index.ts';
import { createTopics, encodeSubscription, TestCoordinator } from './testing.ts';

const largeProtocols = [{ name: 'range', metadata: Buffer.concat([encodeSubscription({ topics: ['orders'] }), Buffer.alloc(100_000)]) }];

function fill(groups: TestCoordinator): void {
  for (let i = 0; groups.commit({ groupId: `filler-${i}`, offset: 1n, metadata: 'x'.repeat(4000) }) === 'NONE'; i++);
}

describe('when the memory for groups is used up', () => {
  test('new groups and members are refused, and existing members continue', () => {
    const groups = new TestCoordinator({ memory: new StateMemory(100_000) });
    const { memberIds, generationId } = groups.stableGroup(2);
    groups.consumerHeartbeat('a', 0, { groupId: 'consumers' });
    const commit = { memberId: memberIds[0]!, generationId };
    groups.commit({ ...commit, offset: 5n });
    fill(groups);

    expect(groups.join({ groupId: 'new' }).error?.errorName).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(groups.join().error?.errorName).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(groups.consumerHeartbeat('b', 0, { groupId: 'consumers' }).error?.errorName).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(groups.join({ memberId: memberIds[0]!, protocols: largeProtocols }).error?.errorName).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(groups.heartbeat(memberIds[0]!, generationId)).toBe('NONE');
    expect(groups.commit({ ...commit, offset: 6n })).toBe('NONE');
    expect(groups.commit({ ...commit, offset: 1n, partition: 1 })).toBe('NONE');
    expect(groups.consumerHeartbeat('a', 1, { groupId: 'consumers' }).error).toBeUndefined();
    expect(groups.rebalance(memberIds)).toBeGreaterThan(generationId);
  });

  test('a group cannot commit offsets of new partitions without limit', () => {
    const groups = new TestCoordinator({ memory: new StateMemory(100_000) });
    const results = Array.from({ length: 1000 }, (_, partition) => groups.commit({ offset: 1n, partition }));

    expect(results.at(-1)).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(groups.commit({ offset: 2n })).toBe('NONE');
    expect(groups.memory.size.bytes).toBeLessThan(126_000);
  });

  test('new groups are accepted again after groups were deleted', () => {
    const groups = new TestCoordinator({ memory: new StateMemory(100_000) });
    fill(groups);

    for (const id of ['filler-0', 'filler-1']) groups.get((core, scope) => core.deleteGroup(id, scope));

    expect(groups.join({ groupId: 'new' }).error).toBeUndefined();
  });

  test('a new coordinator loads all groups, even if they exceed the memory limit', () => {
    const before = new TestCoordinator();
    const { memberIds, generationId } = before.stableGroup(3);
    before.commit({ memberId: memberIds[0]!, generationId, offset: 5n });

    const after = new TestCoordinator({ log: before.log, memory: new StateMemory(1000) });

    expect(after.describeAll()).toEqual(before.describeAll());
    expect(after.heartbeat(memberIds[0]!, generationId)).toBe('NONE');
    expect(after.commit({ memberId: memberIds[0]!, generationId, offset: 6n })).toBe('NONE');
    expect(after.rebalance(memberIds)).toBeGreaterThan(generationId);
  });
});

test('deleted groups no longer count towards the memory limit', () => {
  const groups = new TestCoordinator();
  const { memberIds, generationId } = groups.stableGroup(3);
  const transaction = { producerId: 1n, producerEpoch: 0 };
  groups.commit({ memberId: memberIds[0]!, generationId, offset: 5n, metadata: 'm' });
  groups.commit({ memberId: memberIds[0]!, generationId, offset: 6n, transaction });
  groups.commit({ memberId: memberIds[0]!, generationId, offset: 7n, partition: 1, transaction });
  groups.join({ memberId: memberIds[1]!, protocols: largeProtocols });
  groups.rebalance(memberIds);
  groups.join();
  groups.consumerHeartbeat('a', 0, { groupId: 'consumers', subscribedTopicNames: [], subscribedTopicRegex: 'ord.*' });
  groups.consumerHeartbeat('b', 0, { groupId: 'consumers' });
  groups.consumerHeartbeat('c', 0); // converts the classic group
  expect(groups.memory.size.bytes).toBeGreaterThan(10_000);

  groups.endTransaction(transaction);
  groups.advance(1_000_000);
  for (const { groupId } of groups.get((core) => core.listGroups())) groups.get((core, scope) => core.deleteGroup(groupId, scope));

  expect(groups.memory.size.bytes).toBe(0);
});

test('an empty group keeps no old topics image in memory', async () => {
  const groups = new TestCoordinator();
  const old = new WeakRef(groups.topics);
  for (const memberEpoch of [0, 1, -1]) expect(groups.consumerHeartbeat('a', memberEpoch).error).toBeUndefined();

  groups.topics = createTopics({ payments: 1 });

  expect(await isCollected(old)).toBe(true);
  expect(groups.get((core) => core.describeConsumerGroup('readers')).groupState).toBe('Empty');
});

test('a member of a classic group does not retain a buffer larger than its own data, before or after a failover', () => {
  const groups = new TestCoordinator();
  groups.stableGroup(1);

  for (const coordinator of [groups, groups.failover()]) {
    const { memberMetadata, memberAssignment } = coordinator.get((core) => core.describeGroup('readers')).members[0]!;
    for (const bytes of [memberMetadata, memberAssignment]) expect(bytes.buffer.byteLength).toBe(bytes.length);
  }
});
