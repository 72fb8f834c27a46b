import { describe, expect, test } from 'vitest';
import { zeroUuid } from '#protocol';
import type { Steps } from '#util';
import type { DecisionContext } from '../runtime/index.ts';
import type { GroupDecision } from './decision-builder.ts';
import type { GroupCoordinator } from './group-coordinator.ts';
import { createTopics, encodeSubscription, TestCoordinator, topicIdOf } from './testing.ts';

const day = 86_400_000;

test('OffsetFetch returns a committed offset with its leader epoch and metadata, even after a coordinator failover (G3)', () => {
  const groups = new TestCoordinator();

  expect(groups.commit({ offset: 42n, leaderEpoch: 7, metadata: 'some metadata', partition: 3 })).toBe('NONE');

  for (const each of [groups, groups.failover()]) {
    expect(each.committedOffset('orders', 3)).toEqual({
      partitionIndex: 3,
      committedOffset: 42n,
      committedLeaderEpoch: 7,
      metadata: 'some metadata',
      errorCode: 'NONE',
    });
    expect(each.committedOffset('orders', 4)).toMatchObject({ committedOffset: -1n, committedLeaderEpoch: -1, metadata: '' });
  }
});

test('a group may commit a lower offset than before (G3)', () => {
  const groups = new TestCoordinator();
  groups.commit({ offset: 42n });

  groups.commit({ offset: 7n });

  expect(groups.failover().committedOffset().committedOffset).toBe(7n);
});

test('an offset commit with more metadata than offset.metadata.max.bytes is rejected', () => {
  const groups = new TestCoordinator();

  expect(groups.commit({ offset: 1n, metadata: 'x'.repeat(4096) })).toBe('NONE');
  expect(groups.commit({ offset: 2n, metadata: 'ü'.repeat(2049) })).toBe('OFFSET_METADATA_TOO_LARGE');

  expect(groups.committedOffset().committedOffset).toBe(1n);
});

test('an offset commit is rejected if its generation id or member id is wrong (G1)', () => {
  const groups = new TestCoordinator();
  const { memberIds, generationId } = groups.stableGroup(1);
  const [memberId] = memberIds as [string];

  expect(groups.commit({ memberId, generationId, offset: 1n })).toBe('NONE');
  expect(groups.commit({ memberId, generationId: generationId - 1, offset: 2n })).toBe('ILLEGAL_GENERATION');
  expect(groups.commit({ memberId: 'somebody', generationId, offset: 2n })).toBe('UNKNOWN_MEMBER_ID');
  expect(groups.commit({ offset: 2n })).toBe('UNKNOWN_MEMBER_ID');

  expect(groups.committedOffset().committedOffset).toBe(1n);
});

test('members can commit offsets in state PreparingRebalance, but not in state CompletingRebalance', () => {
  const groups = new TestCoordinator();
  const { memberIds, generationId } = groups.stableGroup(2);
  const [leader, follower] = memberIds as [string, string];

  groups.join({ memberId: leader });
  expect(groups.commit({ memberId: follower, generationId, offset: 1n })).toBe('NONE');
  groups.join({ memberId: follower });

  expect(groups.commit({ memberId: follower, generationId, offset: 2n })).toBe('ILLEGAL_GENERATION');
  expect(groups.commit({ memberId: follower, generationId: generationId + 1, offset: 2n })).toBe('REBALANCE_IN_PROGRESS');
});

test('an offset commit restarts the session timeout of the member', () => {
  const groups = new TestCoordinator();
  const { memberIds, generationId } = groups.stableGroup(1);

  for (let s = 0; s < 5; s++) {
    groups.advance(8000);
    expect(groups.commit({ memberId: memberIds[0]!, generationId, offset: BigInt(s) })).toBe('NONE');
  }
});

test('an offset commit from a client that is not a member creates an empty group without a protocol type', () => {
  const groups = new TestCoordinator();
  groups.commit({ offset: 1n });

  expect(groups.get((core) => core.listGroups())).toEqual([{ groupId: 'readers', protocolType: '', state: 'Empty', type: 'classic' }]);
  expect(groups.commit({ groupId: 'other', generationId: 3, memberId: 'm', offset: 1n })).toBe('ILLEGAL_GENERATION');
});

test('offsets of a deleted topic are not returned for a new topic with the same name (M3)', () => {
  const groups = new TestCoordinator();
  groups.commit({ offset: 42n });
  const request = { groupId: 'readers', memberId: null, memberEpoch: -1, requireStable: false };
  const another = topicIdOf('another');

  const fetched = groups.get((core) =>
    core.offsets.fetch({ ...request, topics: [{ name: 'orders', topicId: another, partitionIndexes: [0] }] }, () => another),
  );

  expect(fetched[0]!.partitions[0]!.committedOffset).toBe(-1n);
});

test('the committed offsets of a deleted topic do not reappear after a coordinator failover', () => {
  const groups = new TestCoordinator();
  groups.commit({ offset: 1n, topic: 'orders' });
  groups.commit({ offset: 2n, topic: 'bills' });

  groups.topics = createTopics({ bills: 1 });
  groups.notify((core, scope) => core.offsets.deleteOffsetsOfTopics(new Set(['orders']), scope));

  const next = groups.failover();
  expect([next.committedOffset('orders').committedOffset, next.committedOffset('bills').committedOffset]).toEqual([-1n, 2n]);
});

test('while a transaction has a pending offset, OffsetFetch with requireStable returns UNSTABLE_OFFSET_COMMIT (T6)', () => {
  const groups = new TestCoordinator();
  groups.commit({ offset: 1n });
  const transaction = { producerId: 9n, producerEpoch: 0 };

  groups.commit({ offset: 2n, transaction });
  expect(groups.committedOffset().committedOffset).toBe(1n);
  expect(groups.committedOffset('orders', 0, { requireStable: true })).toMatchObject({
    committedOffset: -1n,
    errorCode: 'UNSTABLE_OFFSET_COMMIT',
  });
  groups.core.replayEndTransactionMarker({ ...transaction, committed: true });

  expect(groups.committedOffset('orders', 0, { requireStable: true })).toMatchObject({ committedOffset: 2n, errorCode: 'NONE' });
});

test('offsets from TxnOffsetCommit are discarded when their transaction aborts (T6)', () => {
  const groups = new TestCoordinator();
  const transaction = { producerId: 9n, producerEpoch: 0 };
  groups.commit({ offset: 2n, transaction });

  groups.core.replayEndTransactionMarker({ ...transaction, committed: false });

  expect(groups.committedOffset('orders', 0, { requireStable: true })).toMatchObject({ committedOffset: -1n, errorCode: 'NONE' });
});

test('TxnOffsetCommit is accepted without a member id, but rejected with a wrong member id or generation id (T6)', () => {
  const groups = new TestCoordinator();
  const { memberIds, generationId } = groups.stableGroup(1);
  const transaction = { producerId: 9n, producerEpoch: 0 };

  expect(groups.commit({ offset: 2n, transaction })).toBe('NONE');
  expect(groups.commit({ offset: 2n, transaction, memberId: 'another', generationId })).toBe('UNKNOWN_MEMBER_ID');
  expect(groups.commit({ offset: 2n, transaction, memberId: memberIds[0]!, generationId: generationId - 1 })).toBe('ILLEGAL_GENERATION');
  expect(groups.commit({ offset: 2n })).toBe('UNKNOWN_MEMBER_ID');
});

test('an offset from TxnOffsetCommit does not replace an offset that was committed later without a transaction', () => {
  const groups = new TestCoordinator();
  const transaction = { producerId: 9n, producerEpoch: 0 };
  groups.commit({ offset: 2n, transaction });
  groups.commit({ offset: 7n });

  groups.core.replayEndTransactionMarker({ ...transaction, committed: true });

  expect(groups.committedOffset().committedOffset).toBe(7n);
});

test('OffsetFetch without topics returns all committed offsets of the group', () => {
  const groups = new TestCoordinator();
  groups.commit({ offset: 1n, topic: 'orders', partition: 1 });
  groups.commit({ offset: 2n, topic: 'bills' });

  const fetched = groups.get((core) =>
    core.offsets.fetch({ groupId: 'readers', memberId: null, memberEpoch: -1, topics: null, requireStable: false }, topicIdOf),
  );

  expect(fetched.map(({ name, partitions }) => `${name} ${partitions[0]!.partitionIndex} ${partitions[0]!.committedOffset}`)).toEqual([
    'orders 1 1',
    'bills 0 2',
  ]);
});

test('offsets of subscribed topics do not expire while the group has members (KAFKA-13636, offset-expiry-live-group, G7)', () => {
  const groups = new TestCoordinator();
  const { memberIds, generationId } = groups.stableGroup(1, { sessionTimeoutMs: 1_800_000 });
  groups.commit({ memberId: memberIds[0]!, generationId, offset: 1n });

  for (let hour = 0; hour < 24 * 10; hour++) {
    groups.advance(1_700_000);
    groups.heartbeat(memberIds[0]!, generationId);
    groups.advance(1_700_000);
    groups.heartbeat(memberIds[0]!, generationId);
  }

  expect(groups.committedOffset().committedOffset).toBe(1n);
});

test('a coordinator failover does not restart the retention time of an empty group (KAFKA-8069, offset-expiry-live-group, G7)', () => {
  const groups = new TestCoordinator();
  const { memberIds, generationId } = groups.stableGroup(1);
  groups.commit({ memberId: memberIds[0]!, generationId, offset: 1n });
  groups.advance(5000);
  groups.leave(memberIds[0]!);
  groups.advance(6 * day);

  const next = groups.failover();
  next.advance(day - 600_001);
  expect(next.committedOffset().committedOffset).toBe(1n);
  next.advance(1_200_002);

  expect(next.committedOffset().committedOffset).toBe(-1n);
  expect(next.get((core) => core.listGroups())).toEqual([]);
  expect(next.failover().get((core) => core.listGroups())).toEqual([]);
});

test('no offsets of a group expire during a rebalance (G7)', () => {
  const groups = new TestCoordinator({ config: { offsetsRetentionMs: 1, retentionCheckMs: 100 } });
  const { memberIds, generationId } = groups.stableGroup(2);
  groups.commit({ memberId: memberIds[1]!, generationId, offset: 1n });

  groups.join({ memberId: memberIds[0]!, protocols: [{ name: 'range', metadata: encodeSubscription({ topics: ['other'] }) }] });
  groups.advance(1000);

  expect(groups.committedOffset().committedOffset).toBe(1n);
});

test('offsets of a topic expire when no member of the group subscribes to it (KAFKA-7403, offset-expiry-live-group, G7)', () => {
  const groups = new TestCoordinator({ config: { offsetsRetentionMs: 5000, retentionCheckMs: 1000 } });
  groups.commit({ offset: 1n, topic: 'orders' });
  groups.commit({ offset: 2n, topic: 'unsubscribed' });
  groups.stableGroup(1);

  groups.advance(7000);

  expect([groups.committedOffset('orders').committedOffset, groups.committedOffset('unsubscribed').committedOffset]).toEqual([1n, -1n]);
});

test('an offset commit to an empty group restarts the retention time of the offset', () => {
  const groups = new TestCoordinator({ config: { retentionCheckMs: 60_000 } });
  const { memberIds } = groups.stableGroup(1);
  groups.leave(memberIds[0]!);
  groups.advance(6 * day);
  groups.commit({ offset: 1n });

  groups.advance(6 * day);

  expect(groups.committedOffset().committedOffset).toBe(1n);
});

test('an offset that was committed with its own retention time expires after that time', () => {
  const groups = new TestCoordinator({ config: { retentionCheckMs: 1000 } });
  groups.commit({ offset: 1n, retentionMs: 5000n });

  expect(groups.failover().committedOffset().committedOffset).toBe(1n);
  groups.advance(7000);

  expect(groups.committedOffset().committedOffset).toBe(-1n);
});

test('OffsetDelete deletes only offsets of topics that no member subscribes to', () => {
  const groups = new TestCoordinator();
  groups.commit({ offset: 1n, topic: 'orders' });
  groups.commit({ offset: 2n, topic: 'bills' });
  groups.stableGroup(1);

  const topics = ['orders', 'bills'].map((name) => ({ name, partitions: [0] }));
  const errors = groups.get((core, scope) => core.offsets.delete('readers', topics, scope));

  expect(errors).toEqual([['GROUP_SUBSCRIBED_TO_TOPIC'], ['NONE']]);
  expect([groups.committedOffset('orders').committedOffset, groups.committedOffset('bills').committedOffset]).toEqual([1n, -1n]);
});

test('an empty group can be deleted, and does not reappear after a coordinator failover', () => {
  const groups = new TestCoordinator();
  const { memberIds, generationId } = groups.stableGroup(1);
  groups.commit({ memberId: memberIds[0]!, generationId, offset: 1n });

  expect(groups.request((core, scope) => core.deleteGroup('readers', scope)).error?.errorName).toBe('NON_EMPTY_GROUP');
  groups.leave(memberIds[0]!);
  groups.get((core, scope) => core.deleteGroup('readers', scope));

  expect(groups.request((core, scope) => core.deleteGroup('readers', scope)).error?.errorName).toBe('GROUP_ID_NOT_FOUND');
  const next = groups.failover();
  expect(next.get((core) => core.listGroups())).toEqual([]);
  expect(next.committedOffset().committedOffset).toBe(-1n);
});

describe('pending offsets of an open transaction', () => {
  const transaction = { producerId: 9n, producerEpoch: 0 };
  const groupCount = (groups: TestCoordinator) => groups.get((core) => core.listGroups()).length;

  test('a deleted group does not reappear when a transaction with its pending offsets commits', () => {
    const groups = new TestCoordinator();
    groups.commit({ offset: 1n });
    groups.commit({ offset: 7n, transaction });
    groups.commit({ offset: 8n, partition: 1, transaction });

    groups.get((core, scope) => core.deleteGroup('readers', scope));
    const next = groups.failover();
    for (const each of [groups, next]) each.endTransaction(transaction);

    for (const each of [groups, next, groups.failover()]) {
      expect(groupCount(each)).toBe(0);
      expect([each.committedOffset().committedOffset, each.committedOffset('orders', 1).committedOffset]).toEqual([-1n, -1n]);
    }
  });

  test('OffsetDelete also deletes the pending offset of a partition', () => {
    const groups = new TestCoordinator();
    groups.commit({ offset: 7n, transaction });
    groups.commit({ offset: 8n, partition: 1, transaction });

    groups.get((core, scope) => core.offsets.delete('readers', [{ name: 'orders', partitions: [0] }], scope));
    expect(groups.committedOffset('orders', 0, { requireStable: true }).errorCode).toBe('NONE');
    groups.endTransaction(transaction);

    for (const each of [groups, groups.failover()])
      expect([each.committedOffset().committedOffset, each.committedOffset('orders', 1).committedOffset]).toEqual([-1n, 8n]);
  });

  test('when a topic is deleted, its pending offsets are deleted', () => {
    const groups = new TestCoordinator();
    groups.commit({ offset: 7n, transaction });
    groups.commit({ offset: 8n, topic: 'bills', transaction });

    groups.topics = createTopics({ bills: 1 });
    groups.notify((core, scope) => core.offsets.deleteOffsetsOfTopics(new Set(['orders', 'bills']), scope));
    groups.endTransaction(transaction);

    for (const each of [groups, groups.failover()])
      expect([each.committedOffset('orders').committedOffset, each.committedOffset('bills').committedOffset]).toEqual([-1n, 8n]);
  });

  test('a group with pending offsets does not expire before the transaction ends', () => {
    const groups = new TestCoordinator({ config: { offsetsRetentionMs: 5000, retentionCheckMs: 1000 } });
    groups.commit({ offset: 1n });
    groups.commit({ offset: 7n, transaction });
    groups.advance(7000);

    expect(groupCount(groups)).toBe(1);
    groups.endTransaction(transaction);

    for (const each of [groups, groups.failover()]) expect(each.committedOffset().committedOffset).toBe(7n);
  });
});

test('the retention check deletes offsets of topics and partitions that no longer exist', () => {
  const groups = new TestCoordinator({ config: { retentionCheckMs: 1000 } });
  groups.commit({ offset: 1n });
  groups.commit({ offset: 2n, partition: 5 });
  groups.commit({ offset: 3n, topic: 'deleted' });
  const all = () =>
    groups.get((core) =>
      core.offsets.fetch({ groupId: 'readers', memberId: null, memberEpoch: -1, topics: null, requireStable: false }, (name) =>
        name === 'deleted' ? zeroUuid : topicIdOf(name),
      ),
    );

  expect(all().map(({ name }) => name)).toEqual(['orders']);
  groups.topics = createTopics({ orders: 2 });
  groups.advance(1000);

  expect(groups.failover().committedOffset('orders', 5).committedOffset).toBe(-1n);
  expect(groups.failover().committedOffset('deleted').committedOffset).toBe(-1n);
  expect(groups.failover().committedOffset().committedOffset).toBe(1n);
});

test('a committed offset with the maximum retention time does not expire', () => {
  const coordinator = new TestCoordinator();

  expect(coordinator.commit({ offset: 5n, retentionMs: 2n ** 63n - 1n })).toBe('NONE');
  coordinator.advance(365 * 24 * 3_600_000);

  expect(coordinator.committedOffset().committedOffset).toBe(5n);
});

test('thousands of offsets are committed and fetched in steps, so that they do not block the event loop', () => {
  const coordinator = new TestCoordinator();
  const partitions = Array.from({ length: 2_000 }, (_, partitionIndex) => ({
    partitionIndex,
    committedOffset: 5n,
    committedLeaderEpoch: -1,
    committedMetadata: null,
  }));
  const committer = { memberId: '', groupInstanceId: null, generationIdOrMemberEpoch: -1 };
  const group = { groupId: 'readers', memberId: null, memberEpoch: -1, requireStable: false };
  const topic = { name: 'orders', topicId: topicIdOf('orders') };
  const countSteps = <Response>(decide: (core: GroupCoordinator, scope: DecisionContext) => Steps<GroupDecision<Response>>) => {
    let steps = 0;
    coordinator.get(function* (core, scope) {
      for (const running = decide(core, scope); ; steps++) {
        const { done, value } = running.next();
        if (done) return value;
        yield;
      }
    });
    return steps;
  };

  const counts = [
    countSteps((core, scope) => core.offsets.commit('readers', committer, [{ ...topic, partitions }], {}, scope)),
    countSteps((core) => core.offsets.fetch({ ...group, topics: null }, topicIdOf)),
    countSteps((core) =>
      core.offsets.fetch(
        { ...group, topics: [{ ...topic, partitionIndexes: partitions.map(({ partitionIndex }) => partitionIndex) }] },
        topicIdOf,
      ),
    ),
  ];

  expect(counts).toEqual([2_000, 2_000, 2_000]);
});

test.each([1, 2, 3, 9, -1])(
  "OffsetDelete finds a member's topics if its subscription is encoded in version 0 but labeled as version %i",
  (label) => {
    const groups = new TestCoordinator();
    const metadata = encodeSubscription({ topics: ['orders'] }, 0);
    metadata.writeInt16BE(label);
    groups.commit({ offset: 2n, topic: 'bills' });
    groups.stableGroup(1, { protocols: [{ name: 'range', metadata }] });

    const topics = ['orders', 'bills'].map((name) => ({ name, partitions: [0] }));
    const errors = groups.get((core, scope) => core.offsets.delete('readers', topics, scope));

    expect(errors).toEqual([['GROUP_SUBSCRIBED_TO_TOPIC'], ['NONE']]);
  },
);
