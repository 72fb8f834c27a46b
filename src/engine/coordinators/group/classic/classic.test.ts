import { describe, expect, test } from 'vitest';
import { KafkaError } from '#protocol';
import { encodeSubscription, TestCoordinator } from '../testing.ts';

const rangeProtocol = (topics: readonly string[] = ['orders']) => ({ name: 'range', metadata: encodeSubscription({ topics }) });
const stickyProtocol = (topics: readonly string[] = ['orders']) => ({ name: 'sticky', metadata: encodeSubscription({ topics }) });

/**
 * Joins a group with two JoinGroup requests (KIP-394). The first request only returns a member id. The second request joins with this id.
 */
function joinWithId(groups: TestCoordinator, options: Parameters<TestCoordinator['join']>[0] = {}) {
  const { memberId } = groups.join(options).response!;
  return { memberId, joined: groups.join({ ...options, memberId }) };
}

describe('JoinGroup in a classic group', () => {
  test('a new member gets a member id from its first JoinGroup, and joins the group with its second JoinGroup (KIP-394)', () => {
    const groups = new TestCoordinator();

    const first = groups.join();
    const second = groups.join({ memberId: first.response!.memberId });

    expect(first.response).toMatchObject({ errorCode: 'MEMBER_ID_REQUIRED', memberId: 'client-id1' });
    expect(second.response).toMatchObject({ errorCode: 'NONE', generationId: 1, leader: 'client-id1', protocolName: 'range' });
    expect(second.response!.members).toHaveLength(1);
  });

  test('with JoinGroup version 3 a new member joins with its first request', () => {
    const groups = new TestCoordinator();

    expect(groups.join({ apiVersion: 3 }).response).toMatchObject({ errorCode: 'NONE', generationId: 1, memberId: 'client-id1' });
  });

  test('a new member id expires after the session timeout if the client does not join the group with it', () => {
    const groups = new TestCoordinator();
    const { memberId } = groups.join().response!;

    groups.advance(10_001);

    expect(groups.join({ memberId }).error?.errorName).toBe('UNKNOWN_MEMBER_ID');
  });

  test('a rebalance waits for new members that have a member id but have not joined yet (KIP-394)', () => {
    const groups = new TestCoordinator();
    const { memberIds } = groups.stableGroup(1);
    const pending = groups.join().response!.memberId;
    const rejoined = groups.join({ memberId: memberIds[0]! });

    // The group leader has rejoined. The rebalance still waits for the new member, which has a member id but has not joined yet.
    expect(rejoined.response).toBeUndefined();
    const joined = groups.join({ memberId: pending });

    expect(rejoined.response).toMatchObject({ generationId: 2 });
    expect(joined.response).toMatchObject({ generationId: 2 });
  });

  test.each([
    { sessionTimeoutMs: 5999, because: 'below group.min.session.timeout.ms' },
    { sessionTimeoutMs: 1_800_001, because: 'above group.max.session.timeout.ms' },
  ])('a session timeout of $sessionTimeoutMs ms is rejected because it is $because', ({ sessionTimeoutMs }) => {
    expect(new TestCoordinator().join({ sessionTimeoutMs }).error?.errorName).toBe('INVALID_SESSION_TIMEOUT');
  });

  test.each([
    { options: { groupId: '' }, errorName: 'INVALID_GROUP_ID' },
    { options: { memberId: 'somebody' }, errorName: 'UNKNOWN_MEMBER_ID' },
    { options: { protocolType: '' }, errorName: 'INCONSISTENT_GROUP_PROTOCOL' },
    { options: { protocols: [] }, errorName: 'INCONSISTENT_GROUP_PROTOCOL' },
  ])('JoinGroup with $options fails with $errorName and creates no group', ({ options, errorName }) => {
    const groups = new TestCoordinator();

    expect(groups.join(options).error?.errorName).toBe(errorName);
    expect(groups.get((core) => core.listGroups())).toEqual([]);
  });

  test('JoinGroup is rejected if the client supports no assignment protocol that all members support', () => {
    const groups = new TestCoordinator();
    groups.stableGroup(2);

    expect(groups.join({ protocols: [stickyProtocol()] }).error?.errorName).toBe('INCONSISTENT_GROUP_PROTOCOL');
    expect(groups.join({ protocolType: 'connect' }).error?.errorName).toBe('INCONSISTENT_GROUP_PROTOCOL');
  });

  test('among the assignment protocols that all members support, the group selects the one that most members prefer', () => {
    const groups = new TestCoordinator();
    const a = joinWithId(groups, { protocols: [rangeProtocol(), stickyProtocol()] });
    const b = joinWithId(groups, { protocols: [stickyProtocol(), rangeProtocol()] });
    const c = joinWithId(groups, { protocols: [{ name: 'own', metadata: Buffer.alloc(0) }, stickyProtocol(), rangeProtocol()] });

    const rejoined = groups.join({ memberId: a.memberId, protocols: [rangeProtocol(), stickyProtocol()] });

    expect(rejoined.response).toMatchObject({ generationId: 2, protocolName: 'sticky' });
    expect([b.joined.response, c.joined.response].map((response) => response?.members)).toEqual([[], []]);
  });

  test('the group leader receives the subscription metadata of all members unchanged', () => {
    const groups = new TestCoordinator();
    const metadata = Buffer.from([0, 9, 1, 2, 3]); // a version of the subscription format that the coordinator does not know

    const { joined } = joinWithId(groups, { protocols: [{ name: 'range', metadata }] });

    expect(joined.response!.members[0]!.metadata).toEqual(metadata);
  });

  test('a new member is rejected if a classic group already has group.max.size members', () => {
    const groups = new TestCoordinator({ config: { maxSize: 2 } });
    const { memberIds, generationId } = groups.stableGroup(2);

    expect(groups.join({ apiVersion: 3 }).error?.errorName).toBe('GROUP_MAX_SIZE_REACHED');
    expect(memberIds.map((memberId) => groups.heartbeat(memberId, generationId))).toEqual(['NONE', 'NONE']);
  });

  test('a member that joins during group.initial.rebalance.delay.ms restarts the delay', () => {
    const groups = new TestCoordinator({ config: { initialRebalanceDelayMs: 3000 } });
    const first = joinWithId(groups);

    groups.advance(2000);
    const second = joinWithId(groups);
    groups.advance(2000);
    expect([first.joined.response, second.joined.response]).toEqual([undefined, undefined]);
    groups.advance(2000);

    expect([first.joined.response?.generationId, second.joined.response?.generationId]).toEqual([1, 1]);
  });
});

describe('SyncGroup in a classic group', () => {
  test('SyncGroup returns to each member its own assignment, as computed by the group leader (G1)', () => {
    const groups = new TestCoordinator();
    const a = joinWithId(groups);
    const b = joinWithId(groups);
    const rejoined = groups.join({ memberId: a.memberId });
    expect(rejoined.response?.leader).toBe(a.memberId);

    const waiting = groups.sync({ memberId: b.memberId, generationId: 2 });
    expect(waiting.response).toBeUndefined();
    const assignments = [a, b].map(({ memberId }, index) => ({ memberId, assignment: Buffer.from(`part ${index}`) }));
    const leading = groups.sync({ memberId: a.memberId, generationId: 2, assignments });

    expect([leading, waiting].map(({ response }) => String(response?.assignment))).toEqual(['part 0', 'part 1']);
    expect(b.joined.response?.generationId).toBe(2);
  });

  test('when a follower of a classic group rejoins, a rebalance starts only if its subscription has changed', () => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(2);
    const [leader, follower] = memberIds as [string, string];

    const repeated = groups.join({ memberId: follower });
    expect(repeated.response).toMatchObject({ generationId, members: [] });
    expect(groups.heartbeat(leader, generationId)).toBe('NONE');
    groups.join({ memberId: follower, protocols: [rangeProtocol(['bills'])] });

    expect(groups.heartbeat(leader, generationId)).toBe('REBALANCE_IN_PROGRESS');
  });

  test('when the leader of a classic group rejoins, a rebalance always starts', () => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(2);

    expect(groups.join({ memberId: memberIds[0]! }).response).toBeUndefined();
    expect(groups.heartbeat(memberIds[1]!, generationId)).toBe('REBALANCE_IN_PROGRESS');
  });

  test.each([
    ['generation', { generationId: 7 }, 'ILLEGAL_GENERATION'],
    ['member', { memberId: 'somebody' }, 'UNKNOWN_MEMBER_ID'],
    ['protocol', { protocolName: 'sticky' }, 'INCONSISTENT_GROUP_PROTOCOL'],
    ['protocol type', { protocolType: 'connect' }, 'INCONSISTENT_GROUP_PROTOCOL'],
  ])('SyncGroup with a wrong %s is rejected', (_what, other, errorName) => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(1);

    expect(groups.sync({ memberId: memberIds[0]!, generationId, ...other }).error?.errorName).toBe(errorName);
  });

  test('a member that joins but never sends SyncGroup is removed after the rebalance timeout (KAFKA-12890, group-stuck, G5)', () => {
    const groups = new TestCoordinator();
    const a = joinWithId(groups);
    const b = joinWithId(groups);
    groups.join({ memberId: a.memberId });
    const waiting = groups.sync({ memberId: b.memberId, generationId: 2 });

    for (let s = 0; s < 4; s++) {
      groups.advance(8000);
      groups.heartbeat(a.memberId, 2); // the group leader sends heartbeats, but no SyncGroup
    }

    expect(waiting.response?.errorCode).toBe('REBALANCE_IN_PROGRESS');
    expect(groups.join({ memberId: b.memberId }).response).toMatchObject({ generationId: 3, leader: b.memberId });
  });

  test('if the assignment of a classic group cannot be written to the log, all members get an error and must rejoin', () => {
    const groups = new TestCoordinator();
    const a = joinWithId(groups);
    const b = joinWithId(groups);
    groups.join({ memberId: a.memberId });
    const waiting = groups.sync({ memberId: b.memberId, generationId: 2 });

    groups.appendError = new KafkaError('COORDINATOR_NOT_AVAILABLE');
    const leading = groups.sync({ memberId: a.memberId, generationId: 2 });

    expect(leading.error?.errorName).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(waiting.response?.errorCode).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(groups.heartbeat(a.memberId, 2)).toBe('REBALANCE_IN_PROGRESS');
    expect(groups.records).toEqual([]);
    groups.rebalance([a.memberId, b.memberId]);
    expect(groups.heartbeat(a.memberId, 3)).toBe('NONE');
  });
});

describe('removal of classic group members', () => {
  test('a member that sends no heartbeats is removed after its session timeout, and the remaining members rebalance', () => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(2);
    const [alive, silent] = memberIds as [string, string];

    groups.advance(6000);
    expect(groups.heartbeat(alive, generationId)).toBe('NONE');
    groups.advance(6000);

    expect(groups.heartbeat(alive, generationId)).toBe('REBALANCE_IN_PROGRESS');
    expect(groups.heartbeat(silent, generationId)).toBe('UNKNOWN_MEMBER_ID');
    expect(groups.join({ memberId: alive }).response).toMatchObject({ generationId: generationId + 1, leader: alive });
  });

  test('after the rebalance timeout, the rebalance completes without members that have not rejoined (KAFKA-9752, group-stuck, G5)', () => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(2, { sessionTimeoutMs: 60_000 });
    const joined = groups.join({ memberId: memberIds[0]!, sessionTimeoutMs: 60_000 });

    groups.advance(29_999);
    expect(joined.response).toBeUndefined();
    groups.advance(2);

    expect(joined.response).toMatchObject({ generationId: generationId + 1 });
    expect(groups.heartbeat(memberIds[1]!, generationId)).toBe('UNKNOWN_MEMBER_ID');
  });

  test('the session of a member does not expire while its JoinGroup is pending (G5)', () => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(2, { rebalanceTimeoutMs: 60_000 });
    const joined = groups.join({ memberId: memberIds[0]!, rebalanceTimeoutMs: 60_000 });

    for (let s = 0; s < 5; s++) {
      groups.advance(9000);
      groups.heartbeat(memberIds[1]!, generationId);
    }
    groups.join({ memberId: memberIds[1]!, rebalanceTimeoutMs: 60_000 });

    expect(joined.response).toMatchObject({ errorCode: 'NONE', generationId: generationId + 1 });
  });

  test('a group whose last member leaves is Empty and keeps its committed offsets, even after a coordinator failover', () => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(1);
    groups.commit({ memberId: memberIds[0]!, generationId, offset: 5n });

    expect(groups.leave(memberIds[0]!)).toBe('NONE');

    const next = groups.failover();
    expect(next.get((core) => core.describeGroup('readers'))).toMatchObject({ groupState: 'Empty', members: [] });
    expect(next.committedOffset().committedOffset).toBe(5n);
  });

  test('LeaveGroup removes a static member by group.instance.id without a member id, but rejects an unknown member id', () => {
    const groups = new TestCoordinator();
    groups.join({ groupInstanceId: 'one' });

    expect(groups.leave('somebody')).toBe('UNKNOWN_MEMBER_ID');
    expect(groups.leave('', 'two')).toBe('UNKNOWN_MEMBER_ID');
    expect(groups.leave('other', 'one')).toBe('FENCED_INSTANCE_ID');
    expect(groups.leave('', 'one')).toBe('NONE');
  });
});

describe('static members (KIP-345)', () => {
  function staticGroup(groups: TestCoordinator) {
    const [one, two] = ['one', 'two'].map((groupInstanceId) => groups.join({ groupInstanceId }));
    const memberId = one!.response!.memberId;
    const rejoined = groups.join({ groupInstanceId: 'one', memberId });
    const other = two!.response!.memberId;
    const assignments = [memberId, other].map((id, index) => ({ memberId: id, assignment: Buffer.from(`part ${index}`) }));
    groups.sync({ memberId, groupInstanceId: 'one', generationId: 2, assignments });
    groups.sync({ memberId: other, groupInstanceId: 'two', generationId: 2 });
    expect(rejoined.response).toMatchObject({ generationId: 2, leader: memberId });
    return { leader: memberId, follower: other };
  }

  test('a restarted static member gets its assignment back without a rebalance, and its old member id is fenced (G6)', () => {
    const groups = new TestCoordinator();
    const { leader, follower } = staticGroup(groups);

    const restarted = groups.join({ groupInstanceId: 'two' }).response!;

    expect(restarted).toMatchObject({ errorCode: 'NONE', generationId: 2, leader, skipAssignment: false, members: [] });
    expect(restarted.memberId).not.toBe(follower);
    expect(groups.heartbeat(follower, 2, 'two')).toBe('FENCED_INSTANCE_ID');
    expect(groups.commit({ memberId: follower, groupInstanceId: 'two', generationId: 2, offset: 1n })).toBe('FENCED_INSTANCE_ID');
    expect(groups.heartbeat(leader, 2, 'one')).toBe('NONE');
    const synced = groups.sync({ memberId: restarted.memberId, groupInstanceId: 'two', generationId: 2 });
    expect(String(synced.response?.assignment)).toBe('part 1');
  });

  test('JoinGroup returns the member list and skipAssignment=true to a restarted static group leader (KIP-814)', () => {
    const groups = new TestCoordinator();
    staticGroup(groups);

    const restarted = groups.join({ groupInstanceId: 'one' }).response!;

    expect(restarted).toMatchObject({ leader: restarted.memberId, skipAssignment: true });
    expect(restarted.members).toHaveLength(2);
  });

  test('in JoinGroup version 8, a restarted static group leader gets its old member id as the leader id', () => {
    const groups = new TestCoordinator();
    const { leader } = staticGroup(groups);

    const restarted = groups.join({ groupInstanceId: 'one', apiVersion: 8 }).response!;

    expect(restarted).toMatchObject({ leader, members: [] });
    expect(restarted.skipAssignment ?? false).toBe(false);
  });

  test('after a coordinator failover, a restarted static member keeps its new member id', () => {
    const groups = new TestCoordinator();
    const { follower } = staticGroup(groups);
    const { memberId } = groups.join({ groupInstanceId: 'two' }).response!;

    const next = groups.failover();

    expect(next.heartbeat(follower, 2, 'two')).toBe('FENCED_INSTANCE_ID');
    expect(next.heartbeat(memberId, 2, 'two')).toBe('NONE');
  });

  test('if the new member id of a static member cannot be written to the log, its old member id stays valid', () => {
    const groups = new TestCoordinator();
    const { follower } = staticGroup(groups);

    groups.appendError = new KafkaError('COORDINATOR_NOT_AVAILABLE');
    const restarted = groups.join({ groupInstanceId: 'two' });

    expect(restarted.error?.errorName).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(groups.heartbeat(follower, 2, 'two')).toBe('NONE');
  });

  test('a static member that is offline for less than its session timeout stays in the group, even during a rebalance', () => {
    const groups = new TestCoordinator();
    const { leader } = staticGroup(groups);
    groups.join({ groupInstanceId: 'one', memberId: leader, rebalanceTimeoutMs: 6000 });

    groups.advance(9000);
    groups.advance(0);

    expect(groups.get((core) => core.describeGroup('readers')).members).toHaveLength(2);
  });

  test('a rebalance timeout of 0 does not cause a busy loop in the coordinator while a static member is offline', () => {
    const groups = new TestCoordinator();
    const { memberId } = groups.join({ groupInstanceId: 'one', rebalanceTimeoutMs: 0 }).response!;
    groups.sync({ memberId, groupInstanceId: 'one', generationId: 1 });
    const { memberId: dynamic } = groups.join({ rebalanceTimeoutMs: 0 }).response!;
    groups.join({ memberId: dynamic, rebalanceTimeoutMs: 0 });
    groups.leave(dynamic);

    groups.runExpiredTimer();

    expect(groups.core.nextDeadline).toBeGreaterThanOrEqual(groups.now + 100);
  });

  test('a rebalance that waits for a restarted static member completes when this member rejoins', () => {
    const groups = new TestCoordinator();
    const { leader } = staticGroup(groups);
    const waiting = groups.join({ groupInstanceId: 'one', memberId: leader });

    const restarted = groups.join({ groupInstanceId: 'two' });

    expect([waiting.response?.generationId, restarted.response?.generationId]).toEqual([3, 3]);
  });

  test('another rebalance starts if a static member restarts while the group leader computes the assignment', () => {
    const groups = new TestCoordinator();
    const { leader } = staticGroup(groups);
    groups.join({ groupInstanceId: 'one', memberId: leader });
    groups.join({ groupInstanceId: 'two' });

    const restarted = groups.join({ groupInstanceId: 'two' });

    expect(restarted.response).toBeUndefined();
    expect(groups.heartbeat(leader, 3, 'one')).toBe('REBALANCE_IN_PROGRESS');
  });
});

describe('coordinator failover of a classic group', () => {
  test('a stable group survives a coordinator failover without a rebalance', () => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(3);
    memberIds.forEach((memberId, index) => void groups.commit({ memberId, generationId, partition: index, offset: BigInt(index) }));

    const next = groups.failover();

    expect(next.describeAll()).toEqual(groups.describeAll());
    expect(memberIds.map((memberId) => next.heartbeat(memberId, generationId))).toEqual(['NONE', 'NONE', 'NONE']);
  });

  test('a coordinator failover restarts the session timeouts of all members', () => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(1);
    groups.advance(9999);

    const next = groups.failover();
    next.advance(9999);
    expect(next.heartbeat(memberIds[0]!, generationId)).toBe('NONE');
    next.advance(10_001);

    expect(next.get((core) => core.describeGroup('readers')).groupState).toBe('Empty');
  });

  test('a coordinator failover during a rebalance restores the last stable generation', () => {
    const groups = new TestCoordinator();
    const { memberIds, generationId } = groups.stableGroup(2);
    groups.join({ memberId: memberIds[0]! });

    const next = groups.failover();

    expect(next.heartbeat(memberIds[0]!, generationId)).toBe('NONE');
    expect(next.get((core) => core.describeGroup('readers')).groupState).toBe('Stable');
  });
});

test('during a rebalance, a member cannot rejoin with a protocol that another member has just stopped supporting', () => {
  const groups = new TestCoordinator();
  const { memberIds } = groups.stableGroup(2, { protocols: [rangeProtocol(), stickyProtocol()] });

  groups.join({ memberId: memberIds[0]!, protocols: [stickyProtocol()] });

  const second = groups.join({ memberId: memberIds[1]!, protocols: [rangeProtocol()] });
  expect(second.error?.errorName).toBe('INCONSISTENT_GROUP_PROTOCOL');
});

test('a classic group accepts an assignment protocol again after all members without support for it have left', () => {
  const groups = new TestCoordinator();
  const protocols = (...names: string[]) => ({ protocols: names.map((name) => ({ name, metadata: Buffer.alloc(0) })) });
  const both = groups.join({ apiVersion: 3, ...protocols('range', 'sticky', 'range') }).response!.memberId;
  const ranged = groups.join({ apiVersion: 3, ...protocols('range') });

  expect(groups.join({ apiVersion: 3, ...protocols('sticky') }).error?.errorName).toBe('INCONSISTENT_GROUP_PROTOCOL');
  groups.join({ memberId: both, ...protocols('range', 'sticky') });
  groups.leave(ranged.response!.memberId);

  expect(groups.join({ apiVersion: 3, ...protocols('sticky') }).error).toBeUndefined();
});

test.each([
  { name: 'client id', options: { clientId: 'é'.repeat(16_000) } },
  { name: 'instance id', options: { groupInstanceId: 'x'.repeat(32_767) } },
])('a member with the longest possible $name does not break its group', ({ options }) => {
  const groups = new TestCoordinator();
  const { memberIds } = groups.stableGroup(1);

  const late = groups.join({ apiVersion: 3, ...options });
  const { generationId } = groups.join({ memberId: memberIds[0]! }).response!;

  expect(late.response?.errorCode).toBe('NONE');
  expect(groups.sync({ memberId: memberIds[0]!, generationId: generationId! }).response?.errorCode).toBe('NONE');
});
