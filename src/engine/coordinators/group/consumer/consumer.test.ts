import { describe, expect, test } from 'vitest';
import { KafkaError } from '#protocol';
import { createTopics, encodeAssignment, encodeSubscription, TestCoordinator, topicIdOf } from '../testing.ts';
import { TestConsumer } from './testing.ts';

const groupStateOf = (groups: TestCoordinator) => groups.get((core) => core.describeConsumerGroup('readers')).groupState;

function createStableGroup(groups: TestCoordinator, names: readonly string[]): TestConsumer[] {
  const clients = names.map((name) => new TestConsumer(groups, name));
  for (let round = 0; round < 4; round++) for (const client of clients) expect(client.heartbeat()).toBe('NONE');
  expect(groupStateOf(groups)).toBe('Stable');
  return clients;
}

describe('assignments of a consumer group', () => {
  test('the first member of a group gets all partitions with its first heartbeat', () => {
    const groups = new TestCoordinator();

    const { response } = groups.consumerHeartbeat('a', 0);

    expect(response).toMatchObject({ errorCode: 'NONE', memberId: 'a', memberEpoch: 1, heartbeatIntervalMs: 5000 });
    expect(response!.assignment!.topicPartitions).toEqual([{ topicId: topicIdOf('orders'), partitions: [0, 1, 2, 3, 4, 5] }]);
  });

  test('a partition is assigned to another member only after its owner has revoked it (G1)', () => {
    const groups = new TestCoordinator();
    const [a] = createStableGroup(groups, ['a']) as [TestConsumer];
    const b = new TestConsumer(groups, 'b');

    b.heartbeat();
    expect(b.partitions).toEqual([]);
    a.heartbeat(); // the response revokes three partitions of member a
    expect(a.partitions).toHaveLength(3);
    expect(a.epoch).toBe(1);
    b.heartbeat();
    expect(b.partitions).toEqual([]);
    a.heartbeat(); // member a confirms the revocation
    expect(a.epoch).toBe(2);
    b.heartbeat();

    expect([...a.partitions, ...b.partitions].sort()).toEqual([0, 1, 2, 3, 4, 5]);
    expect(groupStateOf(groups)).toBe('Stable');
  });

  test('ConsumerGroupDescribe lists a partition for its owner until the owner has revoked it', () => {
    const groups = new TestCoordinator();
    const [a] = createStableGroup(groups, ['a']) as [TestConsumer];
    const described = () => groups.get((core) => core.describeConsumerGroup('readers')).members[0]!.assignment.topicPartitions;
    new TestConsumer(groups, 'b').heartbeat();

    a.heartbeat(); // the response revokes three partitions
    expect(described()).toMatchObject([{ partitions: [0, 1, 2, 3, 4, 5] }]);
    a.heartbeat();
    expect(described()).toMatchObject([{ partitions: a.partitions }]);
  });

  test('a heartbeat response contains the assignment only if it has changed or the request contains all fields', () => {
    const groups = new TestCoordinator();
    createStableGroup(groups, ['a']);
    const owned = { topicPartitions: [{ topicId: topicIdOf('orders'), partitions: [0, 1, 2, 3, 4, 5] }] };

    expect(groups.consumerHeartbeat('a', 1).response!.assignment).toBeNull();
    expect(groups.consumerHeartbeat('a', 1, owned).response!.assignment).toBeNull();
    expect(
      groups.consumerHeartbeat('a', 1, { ...owned, rebalanceTimeoutMs: 30_000, subscribedTopicNames: ['orders'] }).response!.assignment,
    ).not.toBeNull();
  });

  test('a heartbeat that changes nothing writes no records to the log', () => {
    const groups = new TestCoordinator();
    const [a] = createStableGroup(groups, ['a', 'b']) as [TestConsumer];
    const { length } = groups.log;

    for (let i = 0; i < 10; i++) a.heartbeat();

    expect(groups.log).toHaveLength(length);
  });

  test('new partitions of a subscribed topic are assigned to members of the consumer group (G2)', () => {
    const groups = new TestCoordinator();
    const clients = createStableGroup(groups, ['a', 'b']);

    groups.topics = createTopics({ orders: 9 });
    for (let round = 0; round < 4; round++) for (const client of clients) client.heartbeat();

    expect(clients.flatMap(({ partitions }) => partitions).sort()).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
  });

  test('the assignment changes when a subscribed topic is created or deleted (G2)', () => {
    const groups = new TestCoordinator();
    const [a] = createStableGroup(groups, ['a']) as [TestConsumer];

    a.heartbeat({ subscribedTopicNames: ['orders', 'bills'] });
    groups.topics = createTopics({ bills: 2 });
    a.heartbeat();
    a.heartbeat();

    expect(a.owned).toEqual({ bills: [0, 1] });
  });

  test('a member that changes its subscription gets a new assignment', () => {
    const groups = new TestCoordinator({ topics: createTopics({ orders: 2, bills: 2 }) });
    const [a] = createStableGroup(groups, ['a']) as [TestConsumer];

    a.heartbeat({ subscribedTopicNames: ['bills'] });
    a.heartbeat();

    expect(a.owned).toEqual({ bills: [0, 1] });
    expect(a.epoch).toBe(2);
  });

  test('a consumer group uses the server-side assignor that most of its members request', () => {
    const groups = new TestCoordinator({ topics: createTopics({ orders: 3, bills: 3 }) });
    const clients = ['a', 'b'].map((name) => new TestConsumer(groups, name));
    const options = { subscribedTopicNames: ['orders', 'bills'], serverAssignor: 'range' };

    for (let round = 0; round < 5; round++) for (const client of clients) client.heartbeat(round === 0 ? options : {});

    expect(clients.map(({ owned }) => owned)).toEqual([
      { bills: [0, 1], orders: [0, 1] },
      { bills: [2], orders: [2] },
    ]);
  });
});

test('a group with 100 members gets at most one new assignment per consumer.assignment.interval.ms', () => {
  const groups = new TestCoordinator({ topics: createTopics({ orders: 300 }) });
  const assignments = () => groups.records.filter(({ kind }) => kind === 'target').length;
  const join = (from: number, count: number) =>
    Array.from({ length: count }, (_, index) => {
      const consumer = new TestConsumer(groups, `m${from + index}`);
      expect(consumer.heartbeat()).toBe('NONE');
      return consumer;
    });
  const first = join(0, 99);
  const before = assignments();

  const late = join(99, 50);

  expect(assignments()).toBe(before);
  expect(late.map(({ owned }) => owned)).toEqual(Array(50).fill({}));

  groups.advance(1000);
  for (let round = 0; round < 3; round++) for (const consumer of [...first, ...late]) consumer.heartbeat();

  expect(assignments()).toBe(before + 1);
  const owned = [...first, ...late].flatMap((consumer) => consumer.owned['orders'] ?? []);
  expect(owned.sort((a, b) => a - b)).toEqual(Array.from({ length: 300 }, (_, partition) => partition));
});

describe('subscriptions by regular expression', () => {
  const readsPattern = (regex: string) => ({ subscribedTopicNames: null, subscribedTopicRegex: regex });

  test('a regular expression subscribes to existing and new topics whose whole name matches, but not to internal topics', () => {
    const groups = new TestCoordinator({ topics: createTopics({ orders: 2, 'orders-old': 1, bills: 1, __consumer_offsets: 1 }) });
    const a = new TestConsumer(groups, 'a');

    a.heartbeat(readsPattern('orders|.*_offsets'));
    expect(a.owned).toEqual({ orders: [0, 1] });
    a.heartbeat(readsPattern('orders.*'));
    a.heartbeat();
    expect(a.owned).toEqual({ orders: [0, 1], 'orders-old': [0] });
    groups.topics = createTopics({ orders: 2, 'orders-old': 1, 'orders-new': 1 });
    groups.advance(10_001);
    a.heartbeat();
    a.heartbeat();

    expect(a.owned).toEqual({ orders: [0, 1], 'orders-old': [0], 'orders-new': [0] });
    expect(groups.failover().describeAll()).toEqual(groups.describeAll());
  });

  test('when the last member unsubscribes from a regular expression, a tombstone is written for the expression', () => {
    const groups = new TestCoordinator({ topics: createTopics({ orders: 1, bills: 1 }) });
    const a = new TestConsumer(groups, 'a');
    a.heartbeat({ subscribedTopicRegex: 'b.*' });
    expect(a.owned).toEqual({ orders: [0], bills: [0] });

    a.heartbeat({ subscribedTopicRegex: '' });
    a.heartbeat();

    expect(a.owned).toEqual({ orders: [0] });
    expect(groups.records.filter(({ kind }) => kind === 'regex').at(-1)!.value).toBeNull();
  });

  test('a member can join with only an empty regular expression, and gets no partitions', () => {
    const a = new TestConsumer(new TestCoordinator(), 'a');

    expect(a.heartbeat(readsPattern(''))).toBe('NONE');
    expect(a.owned).toEqual({});
  });

  test('a heartbeat with an invalid regular expression is rejected', () => {
    const groups = new TestCoordinator();

    expect(new TestConsumer(groups, 'a').heartbeat(readsPattern('*'))).toBe('INVALID_REGULAR_EXPRESSION');
  });
});

describe('removal and fencing of consumer group members', () => {
  test('when a member leaves, the remaining members get its partitions', () => {
    const groups = new TestCoordinator();
    const [a, b] = createStableGroup(groups, ['a', 'b']) as [TestConsumer, TestConsumer];

    expect(groups.consumerHeartbeat('b', -1).response).toMatchObject({ errorCode: 'NONE', memberEpoch: -1 });
    a.heartbeat();

    expect(a.partitions).toHaveLength(6);
    expect(b.heartbeat()).toBe('UNKNOWN_MEMBER_ID');
  });

  test.each([
    { what: 'whose session expires', act: (groups: TestCoordinator) => groups.advance(45_001) },
    {
      what: 'that leaves',
      act: (_: TestCoordinator, b: TestConsumer) => expect(b.heartbeat({ memberEpoch: -1 })).toBe('COORDINATOR_NOT_AVAILABLE'),
    },
  ])('the removal of a member $what is retried if it cannot be written to the log (G5)', ({ act }) => {
    const groups = new TestCoordinator();
    const [, b] = createStableGroup(groups, ['a', 'b']) as [TestConsumer, TestConsumer];

    groups.appendError = new KafkaError('COORDINATOR_NOT_AVAILABLE');
    act(groups, b);
    expect(groups.appendError).toBeUndefined();
    groups.advance(46_000);

    expect(groups.get((core) => core.describeConsumerGroup('readers')).members).toEqual([]);
  });

  test('an admin can remove a dynamic member with LeaveGroup', () => {
    const groups = new TestCoordinator();
    const [a, b] = createStableGroup(groups, ['a', 'b']) as [TestConsumer, TestConsumer];

    expect(groups.leave('b')).toBe('NONE');
    a.heartbeat();

    expect(a.partitions).toHaveLength(6);
    expect(b.heartbeat()).toBe('UNKNOWN_MEMBER_ID');
  });

  test('a member that sends no heartbeats is removed after its session timeout', () => {
    const groups = new TestCoordinator();
    const [a, b] = createStableGroup(groups, ['a', 'b']) as [TestConsumer, TestConsumer];

    groups.advance(30_000);
    a.heartbeat();
    groups.advance(15_001);
    a.heartbeat();

    expect(a.partitions).toHaveLength(6);
    expect(b.heartbeat()).toBe('UNKNOWN_MEMBER_ID');
  });

  test('a member that does not revoke its partitions is removed after its rebalance timeout (G5)', () => {
    const groups = new TestCoordinator();
    createStableGroup(groups, ['a']);
    const b = new TestConsumer(groups, 'b');
    b.heartbeat();
    const stillOwned = { topicPartitions: [{ topicId: topicIdOf('orders'), partitions: [0, 1, 2, 3, 4, 5] }] };
    groups.consumerHeartbeat('a', 1, stillOwned);

    for (let s = 0; s < 31; s += 5) {
      groups.advance(5000);
      groups.consumerHeartbeat('a', 1, stillOwned);
      b.heartbeat();
    }

    expect(b.partitions).toHaveLength(6);
  });

  test('a member with a wrong member epoch is fenced and cannot commit offsets until it rejoins (G1)', () => {
    const groups = new TestCoordinator();
    const [a, b] = createStableGroup(groups, ['a', 'b']) as [TestConsumer, TestConsumer];

    expect(
      groups.consumerHeartbeat('a', a.epoch - 1, { topicPartitions: [{ topicId: topicIdOf('orders'), partitions: b.partitions }] }).error
        ?.errorName,
    ).toBe('FENCED_MEMBER_EPOCH');
    expect(groups.consumerHeartbeat('a', a.epoch + 1).error?.errorName).toBe('FENCED_MEMBER_EPOCH');
    expect(groups.commit({ memberId: 'a', generationId: a.epoch - 1, partition: b.partitions[0]!, offset: 1n })).toBe('STALE_MEMBER_EPOCH');
    expect(groups.commit({ memberId: 'a', generationId: a.epoch, offset: 1n })).toBe('NONE');
    expect(groups.commit({ memberId: 'c', generationId: a.epoch, offset: 1n })).toBe('UNKNOWN_MEMBER_ID');
    a.epoch = 0;
    expect(a.heartbeat()).toBe('NONE');
  });

  describe('offset commits with an older member epoch (KIP-1251)', () => {
    const transaction = { producerId: 1n, producerEpoch: 0 };

    /** Creates a group in which member `a` has lost three of its six partitions to the new member `b`. */
    function groupAfterRebalance() {
      const groups = new TestCoordinator();
      const [a] = createStableGroup(groups, ['a']) as [TestConsumer];
      const [earlier, before] = [a.epoch, a.partitions];
      const b = new TestConsumer(groups, 'b');
      for (let round = 0; round < 3; round++) for (const client of [b, a]) expect(client.heartbeat()).toBe('NONE');
      expect(a.epoch).toBeGreaterThan(earlier);
      return { groups, earlier, kept: a.partitions[0]!, lost: before.find((partition) => !a.partitions.includes(partition))! };
    }

    test('an offset commit with an older member epoch is accepted if the member has owned the partition since that epoch', () => {
      const { groups, earlier, kept } = groupAfterRebalance();

      for (const each of [groups, groups.failover()]) {
        expect(each.commit({ memberId: 'a', generationId: earlier, partition: kept, offset: 5n })).toBe('NONE');
        expect(each.commit({ memberId: 'a', generationId: earlier, partition: kept, offset: 6n, transaction })).toBe('NONE');
        expect(each.committedOffset('orders', kept).committedOffset).toBe(5n);
      }
    });

    test('an offset commit with an older member epoch is rejected if the partition was revoked or assigned after that epoch', () => {
      const { groups, earlier, kept, lost } = groupAfterRebalance();

      expect(groups.commit({ memberId: 'a', generationId: earlier, partition: lost, offset: 5n })).toBe('STALE_MEMBER_EPOCH');
      expect(groups.commit({ memberId: 'a', generationId: earlier, partition: lost, offset: 5n, transaction })).toBe('ILLEGAL_GENERATION');
      expect(groups.commit({ memberId: 'b', generationId: earlier, partition: lost, offset: 5n })).toBe('STALE_MEMBER_EPOCH');
      expect(groups.commit({ memberId: 'a', generationId: earlier + 2, partition: kept, offset: 5n })).toBe('STALE_MEMBER_EPOCH');
    });

    test('an offset commit with an older member epoch is accepted until the member confirms the revocation of the partition', () => {
      const groups = new TestCoordinator();
      const [a, b] = createStableGroup(groups, ['a', 'b']) as [TestConsumer, TestConsumer];
      const [earlier, before] = [a.epoch, a.partitions];
      // Subscribing to topic bills, which does not exist, increases the group epoch without moving partitions.
      b.heartbeat({ subscribedTopicNames: ['orders', 'bills'], rebalanceTimeoutMs: 30_000 });
      a.heartbeat();
      expect(a.epoch).toBe(earlier + 1);
      new TestConsumer(groups, 'c').heartbeat();
      a.heartbeat(); // the response revokes a partition of member a
      const revoked = before.find((partition) => !a.partitions.includes(partition))!;

      expect(groups.commit({ memberId: 'a', generationId: earlier, partition: revoked, offset: 5n })).toBe('NONE');
    });
  });

  test('a heartbeat with the previous member epoch is accepted if the last heartbeat response was lost', () => {
    const groups = new TestCoordinator();
    const [a] = createStableGroup(groups, ['a']) as [TestConsumer];
    new TestConsumer(groups, 'b').heartbeat();
    a.heartbeat();
    const kept = [{ topicId: topicIdOf('orders'), partitions: a.partitions }];
    expect(groups.consumerHeartbeat('a', 1, { topicPartitions: kept }).response!.memberEpoch).toBe(2);

    expect(groups.consumerHeartbeat('a', 1, { topicPartitions: kept }).response).toMatchObject({ memberEpoch: 2 });
  });

  test('OffsetFetch with a member id is rejected if the member epoch in the request is not current', () => {
    const groups = new TestCoordinator();
    const [a] = createStableGroup(groups, ['a']) as [TestConsumer];
    const fetch = (memberId: string | null, memberEpoch: number) =>
      groups.request((core) =>
        core.offsets.fetch({ groupId: 'readers', memberId, memberEpoch, topics: null, requireStable: false }, topicIdOf),
      ).error?.errorName;

    expect([fetch('a', a.epoch), fetch(null, -1), fetch('a', 7), fetch('b', 1)]).toEqual([
      undefined,
      undefined,
      'STALE_MEMBER_EPOCH',
      'UNKNOWN_MEMBER_ID',
    ]);
  });

  test.each([
    ['an empty group id', { groupId: '' }, 'INVALID_REQUEST'],
    ['an empty instance id', { instanceId: '' }, 'INVALID_REQUEST'],
    ['owned partitions in the first request', { topicPartitions: [{ topicId: topicIdOf('orders'), partitions: [0] }] }, 'INVALID_REQUEST'],
    ['no subscription', { subscribedTopicNames: null }, 'INVALID_REQUEST'],
    ['no rebalance timeout', { rebalanceTimeoutMs: -1 }, 'INVALID_REQUEST'],
    ['no member id', { memberId: '' }, 'INVALID_REQUEST'],
    ['an unknown assignor', { serverAssignor: 'mine' }, 'UNSUPPORTED_ASSIGNOR'],
    ['an invalid epoch', { memberEpoch: -3 }, 'INVALID_REQUEST'],
    ['an unknown group', { memberEpoch: 3 }, 'GROUP_ID_NOT_FOUND'],
  ])('a heartbeat with %s is rejected', (_what, options, errorName) => {
    const groups = new TestCoordinator();

    expect(groups.consumerHeartbeat('a', 0, options).error?.errorName).toBe(errorName);
    expect(groups.get((core) => core.listGroups())).toEqual([]);
  });

  test('a new member is rejected if a consumer group already has group.consumer.max.size members', () => {
    const groups = new TestCoordinator({ config: { consumerMaxSize: 1 } });
    createStableGroup(groups, ['a']);

    expect(groups.consumerHeartbeat('b', 0).error?.errorName).toBe('GROUP_MAX_SIZE_REACHED');
  });

  test('a heartbeat does not change the group if its records cannot be appended to the log', () => {
    const groups = new TestCoordinator();
    createStableGroup(groups, ['a']);
    const before = groups.describeAll();

    groups.appendError = new KafkaError('COORDINATOR_NOT_AVAILABLE');
    expect(groups.consumerHeartbeat('b', 0).error?.errorName).toBe('COORDINATOR_NOT_AVAILABLE');

    expect(groups.describeAll()).toEqual(before);
    expect(groups.failover().describeAll()).toEqual(before);
  });
});

describe('static members of a consumer group', () => {
  test('a restarted static member gets its partitions back, and its old member id is fenced (G6)', () => {
    const groups = new TestCoordinator();
    const [a] = createStableGroup(groups, ['a']) as [TestConsumer];
    const one = new TestConsumer(groups, 'one', 'one');
    for (let round = 0; round < 3; round++) for (const each of [one, a]) each.heartbeat();
    const previousPartitions = one.partitions;
    const { groupEpoch } = groups.get((core) => core.describeConsumerGroup('readers'));

    expect(groups.consumerHeartbeat('one', -2, { instanceId: 'one' }).response).toMatchObject({ memberEpoch: -2 });
    a.heartbeat();
    expect(a.partitions).toHaveLength(3);
    const restarted = new TestConsumer(groups, 'one again', 'one');
    expect(restarted.heartbeat()).toBe('NONE');

    expect(restarted.partitions).toEqual(previousPartitions);
    expect(groups.get((core) => core.describeConsumerGroup('readers')).groupEpoch).toBe(groupEpoch);
    expect(one.heartbeat()).toBe('FENCED_INSTANCE_ID');
  });

  test.each([
    { serverAssignor: 'range', newEpochs: 1, counts: [4, 2] },
    { serverAssignor: 'uniform', newEpochs: 0, counts: [3, 3] },
  ])('static members that restart with the assignor $serverAssignor get $counts partitions', ({ serverAssignor, newEpochs, counts }) => {
    const groups = new TestCoordinator({ topics: createTopics({ orders: 3, bills: 3 }) });
    const start = (options: { serverAssignor?: string }) => {
      const clients = ['a', 'b'].map((name) => new TestConsumer(groups, `${name} ${groups.log.length}`, name));
      for (let round = 0; round < 4; round++)
        for (const client of clients) client.heartbeat({ subscribedTopicNames: ['orders', 'bills'], ...options });
      return clients;
    };
    const first = start({});
    const { epoch } = first[0]!;
    for (const client of first) client.heartbeat({ memberEpoch: -2 });

    const restarted = start({ serverAssignor });

    expect(restarted.map(({ owned }) => Object.values(owned).flat().length)).toEqual(counts);
    expect(restarted[0]!.epoch).toBe(epoch + newEpochs);
  });

  test('a second client cannot use the instance id of a static member that has not left', () => {
    const groups = new TestCoordinator();
    new TestConsumer(groups, 'one', 'one').heartbeat();

    expect(new TestConsumer(groups, 'two', 'one').heartbeat()).toBe('UNRELEASED_INSTANCE_ID');
  });

  test('a static member that is offline for longer than its session timeout is removed', () => {
    const groups = new TestCoordinator();
    new TestConsumer(groups, 'one', 'one').heartbeat();
    groups.consumerHeartbeat('one', -2, { instanceId: 'one' });

    groups.advance(45_001);

    expect(groupStateOf(groups)).toBe('Empty');
  });
});

describe('coordinator failover of a consumer group', () => {
  test('a consumer group has the same state after a coordinator failover, even while members revoke partitions (G8)', () => {
    const groups = new TestCoordinator();
    const [a] = createStableGroup(groups, ['a']) as [TestConsumer];
    new TestConsumer(groups, 'b').heartbeat();
    a.heartbeat();

    const next = groups.failover();

    expect(next.describeAll()).toEqual(groups.describeAll());
    expect(
      next.consumerHeartbeat('a', 1, { topicPartitions: [{ topicId: topicIdOf('orders'), partitions: a.partitions }] }).response!
        .memberEpoch,
    ).toBe(2);
  });

  test('deleted and expired groups do not reappear after a coordinator failover', () => {
    const groups = new TestCoordinator({ config: { offsetsRetentionMs: 5000, retentionCheckMs: 1000 } });
    createStableGroup(groups, ['a', 'b']);
    groups.consumerHeartbeat('a', -1);
    expect(groups.request((core, scope) => core.deleteGroup('readers', scope)).error?.errorName).toBe('NON_EMPTY_GROUP');
    groups.consumerHeartbeat('b', -1);

    const expiring = groups.failover();
    expiring.advance(7000);
    groups.get((core, scope) => core.deleteGroup('readers', scope));

    for (const each of [groups, expiring]) expect(each.failover().get((core) => core.listGroups())).toEqual([]);
  });
});

describe('conversion between classic group and consumer group', () => {
  test('a consumer group is not converted to a classic group if the records of the conversion cannot be appended to the log (G5)', () => {
    const groups = new TestCoordinator();
    const departed = new TestConsumer(groups, 'former');
    departed.heartbeat();
    departed.heartbeat({ memberEpoch: -1 });
    groups.appendError = new KafkaError('COORDINATOR_NOT_AVAILABLE');
    expect(groups.join({ groupInstanceId: 'static' }).error?.errorName).toBe('COORDINATOR_NOT_AVAILABLE');

    const [a] = createStableGroup(groups, ['a']) as [TestConsumer];
    for (let i = 0; i < 20; i++) {
      groups.advance(4_000);
      expect(a.heartbeat()).toBe('NONE');
    }

    expect(groups.get((core) => core.listGroups())).toMatchObject([{ type: 'consumer', state: 'Stable' }]);
  });

  test('JoinGroup of a removed member fails with UNKNOWN_MEMBER_ID if the member still reports owned partitions (G1)', () => {
    const groups = new TestCoordinator();
    const b = new TestConsumer(groups, 'b');
    b.heartbeat();
    const claim = (partitions: number[]) => {
      const ownedPartitions = partitions.length === 0 ? [] : [{ topic: 'orders', partitions }];
      return [{ name: 'cooperative-sticky', metadata: encodeSubscription({ topics: ['orders'], ownedPartitions }) }];
    };

    expect(groups.join({ memberId: 'removed', protocols: claim([0, 1]) }).error?.errorName).toBe('UNKNOWN_MEMBER_ID');
    expect(groups.join({ memberId: 'removed', protocols: claim([]) }).response).toMatchObject({ errorCode: 'NONE', memberId: 'removed' });
  });

  test('a classic group is converted to a consumer group when a KIP-848 member joins, and converted back when this member leaves', () => {
    const groups = new TestCoordinator();
    const cooperative = (owned: number[]) => [
      {
        name: 'cooperative-sticky',
        metadata: encodeSubscription({
          topics: ['orders'],
          ownedPartitions: owned.length === 0 ? [] : [{ topic: 'orders', partitions: owned }],
        }),
      },
    ];
    const first = groups.join({ protocols: cooperative([]) }).response!.memberId;
    groups.join({ memberId: first, protocols: cooperative([]) });
    const all = encodeAssignment('orders', [0, 1, 2, 3, 4, 5]);
    groups.sync({ memberId: first, generationId: 1, assignments: [{ memberId: first, assignment: all }] });

    const b = new TestConsumer(groups, 'b');
    expect(b.heartbeat()).toBe('NONE');
    expect(groups.get((core) => core.listGroups())).toMatchObject([{ type: 'consumer', state: 'Reconciling' }]);
    expect(groups.heartbeat(first, 1)).toBe('REBALANCE_IN_PROGRESS');
    // The classic protocol member rejoins with all its partitions, revokes half of them, and rejoins again.
    let joined = groups.join({ memberId: first, protocols: cooperative([0, 1, 2, 3, 4, 5]) }).response!;
    expect(joined).toMatchObject({ errorCode: 'NONE', generationId: 1, leader: '', protocolName: 'cooperative-sticky' });
    const kept = groups.sync({ memberId: first, generationId: 1 }).response!.assignment;
    expect(kept).toEqual(encodeAssignment('orders', [0, 1, 2]));
    expect(b.heartbeat()).toBe('NONE');
    expect(b.partitions).toEqual([]);
    expect(groups.heartbeat(first, 1)).toBe('REBALANCE_IN_PROGRESS');
    joined = groups.join({ memberId: first, protocols: cooperative([0, 1, 2]) }).response!;
    expect(joined.generationId).toBe(2);
    groups.sync({ memberId: first, generationId: 2 });
    b.heartbeat();
    expect(b.partitions).toHaveLength(3);
    expect(groups.heartbeat(first, 2)).toBe('NONE');
    expect(groups.commit({ memberId: first, generationId: 2, offset: 5n })).toBe('NONE');

    groups.consumerHeartbeat('b', -1);
    groups.advance(1);
    expect(groups.get((core) => core.listGroups())).toMatchObject([{ type: 'classic', state: 'PreparingRebalance' }]);
    expect(groups.failover().get((core) => core.listGroups())).toMatchObject([{ type: 'classic', state: 'Stable' }]);
    expect(groups.join({ memberId: first, protocols: cooperative([0, 1, 2]) }).response).toMatchObject({
      errorCode: 'NONE',
      leader: first,
    });
    expect(groups.committedOffset().committedOffset).toBe(5n);
  });

  test('an empty group switches to the protocol of the next member that joins, and keeps its committed offsets', () => {
    const groups = new TestCoordinator();
    groups.commit({ offset: 7n });

    createStableGroup(groups, ['a']);
    groups.consumerHeartbeat('a', -1);
    const { memberIds, generationId } = groups.stableGroup(1);

    expect(groups.heartbeat(memberIds[0]!, generationId)).toBe('NONE');
    for (const each of [groups, groups.failover()]) {
      expect(each.get((core) => core.listGroups())).toMatchObject([{ type: 'classic', state: 'Stable' }]);
      expect(each.committedOffset().committedOffset).toBe(7n);
    }
  });

  test.each([
    ['group.consumer.migration.policy forbids it', { canConvertToConsumerGroup: false }],
    ['it has more than group.consumer.max.size members', { consumerMaxSize: 1 }],
  ])('a classic group with members is not converted to a consumer group if %s', (_condition, config) => {
    const groups = new TestCoordinator({ config });
    const { memberIds, generationId } = groups.stableGroup(2);

    expect(groups.consumerHeartbeat('b', 0).error?.errorName).toBe('GROUP_ID_NOT_FOUND');
    expect(memberIds.map((memberId) => groups.heartbeat(memberId, generationId))).toEqual(['NONE', 'NONE']);
  });

  test.each([
    { userData: 'tasks', expected: 'GROUP_ID_NOT_FOUND', type: 'classic' },
    { userData: '', expected: 'NONE', type: 'consumer' },
  ])('joining a classic group whose assignment has the user data $userData returns $expected', ({ userData, expected, type }) => {
    const groups = new TestCoordinator();
    const { memberId } = groups.join({ groupInstanceId: 'a' }).response!;
    const assignment = encodeAssignment('orders', [0], Buffer.from(userData));
    groups.sync({ memberId, generationId: 1, assignments: [{ memberId, assignment }] });

    expect(new TestConsumer(groups, 'b').heartbeat()).toBe(expected);
    expect(groups.get((core) => core.listGroups())).toMatchObject([{ type }]);
  });

  test('with group.consumer.migration.policy=disabled, a classic member can join a consumer group only if it is empty', () => {
    const groups = new TestCoordinator({ config: { canConvertToConsumerGroup: false, canConvertToClassicGroup: false } });
    new TestConsumer(groups, 'a', 'one').heartbeat();

    for (const groupInstanceId of [null, 'one', 'two'])
      expect(groups.join({ groupInstanceId }).error?.errorName).toBe('INCONSISTENT_GROUP_PROTOCOL');
    groups.leave('a');
    expect(groups.join({ groupInstanceId: 'one' }).response?.errorCode).toBe('NONE');
  });

  test('a static member that restarts with the classic protocol loses its regular expression subscription', () => {
    const groups = new TestCoordinator({ topics: createTopics({ orders: 2, bills: 2 }) });
    new TestConsumer(groups, 'a', 'one').heartbeat({ subscribedTopicRegex: 'b.*' });
    new TestConsumer(groups, 'b').heartbeat({ subscribedTopicNames: [] });

    const { memberId, generationId } = groups.join({ groupInstanceId: 'one' }).response!;

    expect(groups.sync({ memberId, generationId: generationId! }).response!.assignment).toEqual(encodeAssignment('orders', [0, 1]));
  });

  test('a consumer group becomes a classic group when its last static member restarts with the classic protocol', () => {
    const groups = new TestCoordinator();
    new TestConsumer(groups, 'a', 'one').heartbeat();

    const { memberId } = groups.join({ groupInstanceId: 'one' }).response!;
    groups.advance(1);

    expect(groups.join({ memberId, groupInstanceId: 'one' }).response).toMatchObject({ errorCode: 'NONE', leader: memberId });
    expect(groups.failover().get((core) => core.listGroups())).toMatchObject([{ type: 'classic' }]);
  });

  test('a classic group whose subscriptions cannot be decoded is not converted to a consumer group', () => {
    const groups = new TestCoordinator();
    groups.stableGroup(1, { protocolType: 'connect', protocols: [{ name: 'sessioned', metadata: Buffer.from('?') }] });

    expect(groups.consumerHeartbeat('b', 0).error?.errorName).toBe('GROUP_ID_NOT_FOUND');
  });

  test('a pending JoinGroup fails with REBALANCE_IN_PROGRESS when the group is converted to a consumer group', () => {
    const groups = new TestCoordinator();
    const { memberIds } = groups.stableGroup(2);
    const waiting = groups.join({ memberId: memberIds[0]! });

    // stableGroup() creates assignments that cannot be decoded, so the consumer group starts without them.
    expect(new TestConsumer(groups, 'b').heartbeat()).toBe('NONE');

    expect(waiting.response?.errorCode).toBe('REBALANCE_IN_PROGRESS');
  });
});
