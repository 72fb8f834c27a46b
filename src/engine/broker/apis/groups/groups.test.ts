import { describe, expect, test } from 'vitest';
import { zeroUuid } from '#protocol';
import { consumerGroupDescribe } from '#protocol/apis/consumer-group-describe.ts';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { describeGroups } from '#protocol/apis/describe-groups.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { joinGroup } from '#protocol/apis/join-group.ts';
import { leaveGroup } from '#protocol/apis/leave-group.ts';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { offsetDelete } from '#protocol/apis/offset-delete.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { produce } from '#protocol/apis/produce.ts';
import { syncGroup } from '#protocol/apis/sync-group.ts';
import { billsId, buildBatch, ordersId, TestBroker } from '../../testing.ts';
import { offsetsTopic } from '../coordination/internal-topics.ts';

const offsetsTopicId = 'b2Zmc2V0cy1vZmZzZXRzLQ';

async function startBroker(properties: Record<string, string> = {}): Promise<TestBroker> {
  const broker = await TestBroker.start({ properties });
  await broker.createTopic(offsetsTopic.name, offsetsTopicId, [1, 1, 1, 1]);
  await broker.createTopic('orders', ordersId, [1, 1]);
  await broker.pass(10);
  return broker;
}

const rangeProtocol = [{ name: 'range', metadata: Buffer.from('what I read') }];

/** Creates a classic group with one member, in its first generation. Returns the member id. */
async function joinFirstMember(broker: TestBroker, version = 9): Promise<string> {
  const requested = { groupId: 'readers', sessionTimeoutMs: 10_000, protocolType: 'consumer', protocols: rangeProtocol, memberId: '' };
  const first = await broker.send(joinGroup, version, requested);
  const { memberId, generationId } =
    first.errorCode === 'MEMBER_ID_REQUIRED' ? await broker.send(joinGroup, version, { ...requested, memberId: first.memberId }) : first;
  await broker.send(syncGroup, 0, {
    groupId: 'readers',
    memberId,
    generationId,
    assignments: [{ memberId, assignment: Buffer.from('all of it') }],
  });
  return memberId;
}

test.each([0, 3, 4, 6, 7, 9])('JoinGroup v%i: a member joins a group, appears in DescribeGroups, and leaves', async (version) => {
  const broker = await startBroker();
  const memberId = await joinFirstMember(broker, version);

  expect(await broker.send(heartbeat, 4, { groupId: 'readers', memberId, generationId: 1 })).toMatchObject({ errorCode: 'NONE' });
  const { groups } = await broker.send(describeGroups, 5, { groups: ['readers'] });
  expect(groups[0]).toMatchObject({ errorCode: 'NONE', groupState: 'Stable', protocolType: 'consumer', protocolData: 'range' });
  expect(groups[0]!.members[0]).toMatchObject({ memberId, clientId: 'test', clientHost: '/10.0.0.7' });
  expect(String(groups[0]!.members[0]!.memberAssignment)).toBe('all of it');
  const left = await broker.send(leaveGroup, 5, { groupId: 'readers', members: [{ memberId }, { memberId: 'unknown' }] });
  expect(left.members.map(({ errorCode }) => errorCode)).toEqual(['NONE', 'UNKNOWN_MEMBER_ID']);
});

test.each([0, 6, 7, 9])('JoinGroup v%i rejects an empty group id, and the error response has a valid protocolName', async (version) => {
  const broker = await startBroker();

  const reply = await broker.send(joinGroup, version, {
    groupId: '',
    sessionTimeoutMs: 10_000,
    protocolType: 'consumer',
    protocols: rangeProtocol,
    memberId: '',
  });

  expect(reply).toMatchObject({ errorCode: 'INVALID_GROUP_ID', protocolName: version >= 7 ? null : '' });
});

test.each([0, 2, 3, 5])('LeaveGroup v%i returns an error for a missing group', async (version) => {
  const broker = await startBroker();
  const request = version < 3 ? { groupId: 'readers', memberId: 'unknown' } : { groupId: 'readers', members: [{ memberId: 'unknown' }] };

  const reply = await broker.send(leaveGroup, version, request);

  const { errorCode } = version < 3 ? reply : reply.members[0]!;
  expect(errorCode).toBe('UNKNOWN_MEMBER_ID');
});

describe('Committed offsets of classic groups', () => {
  const partitions = [{ partitionIndex: 1, committedOffset: 7n, committedLeaderEpoch: 3, committedMetadata: 'here' }];
  const topicsOf = (version: number) => [{ ...(version >= 10 ? { topicId: ordersId } : { name: 'orders' }), partitions }];

  test.each([2, 5, 6, 8, 9, 10])(
    'every version of OffsetFetch returns the offsets that OffsetCommit v%i has committed',
    async (version) => {
      const broker = await startBroker();

      const { topics } = await broker.send(offsetCommit, version, { groupId: 'readers', memberId: '', topics: topicsOf(version) });
      expect(topics[0]!.partitions).toEqual([{ partitionIndex: 1, errorCode: 'NONE' }]);

      for (let fetchVersion = 1; fetchVersion <= 10; fetchVersion++) {
        const topic = { ...(fetchVersion >= 10 ? { topicId: ordersId } : { name: 'orders' }), partitionIndexes: [1, 0] };
        const request =
          fetchVersion < 8
            ? { groupId: 'readers', topics: [{ name: 'orders', partitionIndexes: [1, 0] }] }
            : { groups: [{ groupId: 'readers', topics: [topic] }] };
        const reply = await broker.send(offsetFetch, fetchVersion, request);
        const [found] = fetchVersion < 8 ? reply.topics : reply.groups[0]!.topics;
        expect(found).toMatchObject(fetchVersion >= 10 ? { topicId: ordersId } : { name: 'orders' });
        expect(found!.partitions).toMatchObject([
          { partitionIndex: 1, committedOffset: 7n, metadata: 'here', errorCode: 'NONE' },
          { partitionIndex: 0, committedOffset: -1n, metadata: '', errorCode: 'NONE' },
        ]);
        if (fetchVersion >= 5) expect(found!.partitions[0]!.committedLeaderEpoch).toBe(version >= 6 ? 3 : -1);
      }
    },
  );

  test('offsets with an empty group id are stored, and logged', async () => {
    const broker = await startBroker();

    await broker.send(offsetCommit, 9, { groupId: '', memberId: '', topics: topicsOf(9) });

    const { groups } = await broker.send(offsetFetch, 9, { groups: [{ groupId: '', topics: null }] });
    expect(groups[0]!.topics).toMatchObject([{ partitions: [{ committedOffset: 7n }] }]);
    expect(JSON.stringify(broker.lines)).toContain('a client commits offsets with an empty group id');
  });

  test('OffsetCommit and OffsetFetch return errors only for the unknown topics of a request', async () => {
    const broker = await startBroker();

    const byName = await broker.send(offsetCommit, 9, {
      groupId: 'readers',
      memberId: '',
      topics: [{ name: 'nothing', partitions }, ...topicsOf(9)],
    });
    const byId = await broker.send(offsetCommit, 10, { groupId: 'readers', memberId: '', topics: [{ topicId: billsId, partitions }] });
    const fetched = await broker.send(offsetFetch, 10, {
      groups: [{ groupId: 'readers', topics: [{ topicId: billsId, partitionIndexes: [0] }] }],
    });

    expect(byName.topics.map(({ partitions: [first] }) => first!.errorCode)).toEqual(['UNKNOWN_TOPIC_OR_PARTITION', 'NONE']);
    expect(byId.topics[0]!.partitions[0]!.errorCode).toBe('UNKNOWN_TOPIC_ID');
    expect(fetched.groups[0]!.topics[0]!.partitions[0]!.errorCode).toBe('UNKNOWN_TOPIC_ID');
  });

  test('offsets of existing partitions can be committed and deleted, even if the request also names unknown partitions', async () => {
    const broker = await startBroker();
    const [known] = partitions as [(typeof partitions)[0]];
    const requested = [{ ...known, partitionIndex: 9 }, known, { ...known, partitionIndex: 2 }];
    const codes = (topic: { partitions: readonly { partitionIndex: number; errorCode: string }[] } | undefined) =>
      topic!.partitions.map(({ partitionIndex, errorCode }) => `${partitionIndex} ${errorCode}`);
    const expected = ['9 UNKNOWN_TOPIC_OR_PARTITION', '1 NONE', '2 UNKNOWN_TOPIC_OR_PARTITION'];

    for (const version of [2, 9, 10]) {
      const topics = topicsOf(version).map((topic) => ({ ...topic, partitions: requested }));
      const reply = await broker.send(offsetCommit, version, { groupId: 'readers', memberId: '', topics });
      expect(codes(reply.topics[0])).toEqual(expected);
    }
    const { groups } = await broker.send(offsetFetch, 9, { groups: [{ groupId: 'readers', topics: null }] });
    expect(groups[0]!.topics[0]!.partitions.map(({ partitionIndex }) => partitionIndex)).toEqual([1]);
    const deleted = await broker.send(offsetDelete, 0, { groupId: 'readers', topics: [{ name: 'orders', partitions: requested }] });
    expect(codes(deleted.topics[0])).toEqual(expected);
  });

  test('OffsetCommit returns an error for each partition if the group rejects the commit', async () => {
    const broker = await startBroker();

    const { topics } = await broker.send(offsetCommit, 9, {
      groupId: 'readers',
      memberId: 'm',
      generationIdOrMemberEpoch: 3,
      topics: topicsOf(9),
    });

    expect(topics[0]!.partitions[0]!.errorCode).toBe('ILLEGAL_GENERATION');
  });

  test('OffsetFetch returns the offsets of several groups', async () => {
    const broker = await startBroker();
    await broker.send(offsetCommit, 9, { groupId: 'readers', memberId: '', topics: topicsOf(9) });

    const { groups } = await broker.send(offsetFetch, 9, { groups: ['readers', 'others'].map((groupId) => ({ groupId, topics: null })) });

    expect(groups.map(({ groupId, topics }) => [groupId, topics.length])).toEqual([
      ['readers', 1],
      ['others', 0],
    ]);
  });

  test('OffsetDelete deletes committed offsets, and returns errors for unknown partitions', async () => {
    const broker = await startBroker();
    await broker.send(offsetCommit, 9, { groupId: 'readers', memberId: '', topics: topicsOf(9) });

    const reply = await broker.send(offsetDelete, 0, {
      groupId: 'readers',
      topics: [
        { name: 'orders', partitions: [{ partitionIndex: 1 }] },
        { name: 'nothing', partitions: [{ partitionIndex: 0 }] },
      ],
    });

    expect(reply.topics.map(({ partitions: [first] }) => first!.errorCode)).toEqual(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION']);
    const { groups } = await broker.send(offsetFetch, 9, { groups: [{ groupId: 'readers', topics: null }] });
    expect(groups[0]!.topics).toEqual([]);
  });
});

test('ListGroups filters by state and type, ignoring case', async () => {
  const broker = await startBroker();
  await joinFirstMember(broker);

  const list = async (statesFilter: string[], typesFilter: string[]) =>
    (await broker.send(listGroups, 5, { statesFilter, typesFilter })).groups.map(
      ({ groupState, groupType }) => `${groupState} ${groupType}`,
    );

  expect(await list([], [])).toEqual(['Stable classic']);
  expect(await list(['STABLE'], ['classic'])).toEqual(['Stable classic']);
  expect(await list(['Empty'], [])).toEqual([]);
  expect(await list([], ['consumer'])).toEqual([]);
});

test('DescribeGroups returns the state Dead for a missing group, and since version 6 also GROUP_ID_NOT_FOUND', async () => {
  const broker = await startBroker();

  const [older] = (await broker.send(describeGroups, 5, { groups: ['missing'] })).groups;
  const [newer] = (await broker.send(describeGroups, 6, { groups: ['missing'] })).groups;

  expect(older).toMatchObject({ errorCode: 'NONE', groupState: 'Dead' });
  expect(newer).toMatchObject({ errorCode: 'GROUP_ID_NOT_FOUND', groupState: 'Dead' });
});

test('DeleteGroups returns a result for each group', async () => {
  const broker = await startBroker();
  await joinFirstMember(broker);

  const { results } = await broker.send(deleteGroups, 3, { groupsNames: ['readers', 'missing'] });

  expect(results.map(({ groupId, errorCode }) => [groupId, errorCode])).toEqual([
    ['readers', 'NON_EMPTY_GROUP'],
    ['missing', 'GROUP_ID_NOT_FOUND'],
  ]);
});

test('a broker that does not coordinate a group returns NOT_COORDINATOR, or COORDINATOR_NOT_AVAILABLE if __consumer_offsets is missing (G8)', async () => {
  const broker = await TestBroker.start();
  const send = async () => (await broker.send(heartbeat, 4, { groupId: 'billing', memberId: 'm', generationId: 1 })).errorCode;

  expect(await send()).toBe('COORDINATOR_NOT_AVAILABLE');
  await broker.createTopic(offsetsTopic.name, offsetsTopicId, [1, 2, 1, 1]);
  expect(await send()).toBe('NOT_COORDINATOR');
});

test.each([
  { api: heartbeat, whileLoading: 'COORDINATOR_NOT_AVAILABLE' },
  { api: syncGroup, whileLoading: 'COORDINATOR_NOT_AVAILABLE' },
  { api: leaveGroup, whileLoading: 'COORDINATOR_LOAD_IN_PROGRESS' },
])('$api.name returns $whileLoading while the coordinator loads, and succeeds afterwards (G8)', async ({ api, whileLoading }) => {
  const broker = await startBroker();
  const request = { groupId: 'readers', memberId: await joinFirstMember(broker), generationId: 1, assignments: [], members: [] };
  const send = async () => (await broker.send(api, 2, request)).errorCode;

  for (let partition = 0; partition < 4; partition++) broker.groups.runtime.resign(partition);
  broker.restartGroupCoordinator();

  expect(await send()).toBe(whileLoading);
  await broker.pass(50);
  expect(await send()).toBe('NONE');
});

test('committed offsets are loaded from __consumer_offsets after a restart (G3)', async () => {
  const broker = await startBroker();
  await broker.send(offsetCommit, 9, {
    groupId: 'readers',
    memberId: '',
    topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 9n, committedMetadata: null }] }],
  });

  for (let partition = 0; partition < 4; partition++) broker.groups.runtime.resign(partition);
  const refused = await broker.send(offsetFetch, 9, { groups: [{ groupId: 'readers', topics: null }] });
  broker.restartGroupCoordinator();
  await broker.pass(50);
  const { groups } = await broker.send(offsetFetch, 9, { groups: [{ groupId: 'readers', topics: null }] });

  expect(refused.groups[0]!.errorCode).toBe('NOT_COORDINATOR');
  expect(groups[0]!.topics[0]).toMatchObject({ name: 'orders', topicId: zeroUuid, partitions: [{ committedOffset: 9n }] });
});

describe('Consumer groups (KIP-848)', () => {
  const allowed = { name: 'FeatureLevelRecord', value: { name: 'group.version', featureLevel: 1 } } as const;
  const joining = {
    groupId: 'readers',
    memberId: 'a',
    memberEpoch: 0,
    rebalanceTimeoutMs: 30_000,
    subscribedTopicNames: ['orders'],
    topicPartitions: [],
  };

  test.each([0, 1])('ConsumerGroupHeartbeat v%i: a member joins a consumer group and appears in ConsumerGroupDescribe', async (version) => {
    const broker = await startBroker();
    broker.commitMetadata(allowed);

    const joined = await broker.send(consumerGroupHeartbeat, version, { ...joining, memberId: version === 0 ? '' : 'a' });
    const { groups } = await broker.send(consumerGroupDescribe, version, {
      groupIds: ['readers', 'missing'],
      includeAuthorizedOperations: false,
    });

    expect(joined).toMatchObject({ errorCode: 'NONE', memberEpoch: 1, heartbeatIntervalMs: 5000 });
    expect(joined.assignment).toEqual({ topicPartitions: [{ topicId: ordersId, partitions: [0, 1] }] });
    expect(groups[0]).toMatchObject({
      errorCode: 'NONE',
      groupState: 'Stable',
      groupEpoch: 1,
      assignmentEpoch: 1,
      assignorName: 'uniform',
    });
    expect(groups[0]!.members[0]).toMatchObject({
      memberId: joined.memberId,
      clientHost: '/10.0.0.7',
      assignment: { topicPartitions: [{ topicId: ordersId, topicName: 'orders', partitions: [0, 1] }] },
      memberType: version === 0 ? -1 : 1,
    });
    expect(groups[1]).toMatchObject({ errorCode: 'GROUP_ID_NOT_FOUND' });
    const [older] = (await broker.send(describeGroups, 5, { groups: ['readers'] })).groups;
    expect(older).toMatchObject({ groupState: 'Dead' });
  });

  test('ConsumerGroupHeartbeat subscribes a member to topics that match a regular expression, and rejects an invalid expression', async () => {
    const broker = await startBroker();
    broker.commitMetadata(allowed);
    const byPattern = { ...joining, subscribedTopicNames: null };

    const joined = await broker.send(consumerGroupHeartbeat, 1, { ...byPattern, subscribedTopicRegex: 'o.*s' });
    const refused = await broker.send(consumerGroupHeartbeat, 1, { ...byPattern, memberId: 'b', subscribedTopicRegex: '(?=o)' });

    expect(joined.assignment).toEqual({ topicPartitions: [{ topicId: ordersId, partitions: [0, 1] }] });
    expect(refused).toMatchObject({ errorCode: 'INVALID_REGULAR_EXPRESSION' });
  });

  test.each([
    { value: '6000', expected: 6000, because: 'the group config overrides the broker config' },
    { value: '45', expected: 5000, because: "an old value is clamped to the broker's limits" },
  ])('consumer.heartbeat.interval.ms=$value results in a heartbeat interval of $expected: $because', async ({ value, expected }) => {
    const broker = await startBroker();
    const setting = { resourceType: 32, resourceName: 'readers', name: 'consumer.heartbeat.interval.ms', value };
    broker.commitMetadata(allowed, { name: 'ConfigRecord', value: setting });

    const { heartbeatIntervalMs } = await broker.send(consumerGroupHeartbeat, 1, joining);

    expect(heartbeatIntervalMs).toBe(expected);
  });

  test.each([
    { protocols: 'classic,streams', errorCode: 'UNSUPPORTED_VERSION' },
    { protocols: 'classic,consumer', errorCode: 'NONE' },
  ])('a heartbeat returns $errorCode with group.coordinator.rebalance.protocols=$protocols', async ({ protocols, errorCode }) => {
    const broker = await startBroker({ 'group.coordinator.rebalance.protocols': protocols });
    broker.commitMetadata(allowed);

    expect(await broker.send(consumerGroupHeartbeat, 1, joining)).toMatchObject({ errorCode });
  });

  test('requests of consumer groups are rejected if group.version is 0', async () => {
    const broker = await startBroker();

    expect(await broker.send(consumerGroupHeartbeat, 1, joining)).toMatchObject({ errorCode: 'UNSUPPORTED_VERSION' });
    const { groups } = await broker.send(consumerGroupDescribe, 1, { groupIds: ['readers'], includeAuthorizedOperations: false });
    expect(groups[0]!.errorCode).toBe('UNSUPPORTED_VERSION');
  });
});

test('clients cannot produce to __consumer_offsets', async () => {
  const broker = await startBroker();

  const { responses } = await broker.send(produce, 9, {
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ name: offsetsTopic.name, partitionData: [{ index: 0, records: buildBatch(['x']) }] }],
  });

  expect(responses[0]!.partitionResponses[0]!.errorCode).toBe('INVALID_TOPIC_EXCEPTION');
});
