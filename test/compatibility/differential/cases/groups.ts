import { consumerGroupDescribe } from '#protocol/apis/consumer-group-describe.ts';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { describeGroups } from '#protocol/apis/describe-groups.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { heartbeat } from '#protocol/apis/heartbeat.ts';
import { joinGroup } from '#protocol/apis/join-group.ts';
import { leaveGroup } from '#protocol/apis/leave-group.ts';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { offsetDelete } from '#protocol/apis/offset-delete.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { syncGroup } from '#protocol/apis/sync-group.ts';
import { type ComparisonCase, send } from '../case.ts';
import type { Side } from '../side.ts';

const group = { groupId: 'readers' };
const member = (side: Side) => ({ ...group, memberId: side.id('member') });
const assignment = Buffer.from('assigned');

function join(name: string, request: object | ((side: Side) => object), keep?: ComparisonCase['keep']): ComparisonCase {
  const made = send(`join ${name}`, joinGroup, 9, (side) => ({
    ...group,
    memberId: '',
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 10_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: Buffer.from('x') }],
    ...(typeof request === 'function' ? request(side) : request),
  }));
  return keep === undefined ? made : { ...made, keep };
}

const saveMemberId = (response: { memberId: string }, side: Side) => side.ids.set('member', response.memberId);

const sync = (name: string, request: object) =>
  send(`sync ${name}`, syncGroup, 5, (side) => ({
    ...member(side),
    generationId: 1,
    protocolType: 'consumer',
    protocolName: 'range',
    assignments: [{ memberId: side.id('member'), assignment }],
    ...request,
  }));

const beat = (name: string, request: object) =>
  send(`heartbeat ${name}`, heartbeat, 4, (side) => ({ ...member(side), generationId: 1, ...request }));

const commitOffsets = (name: string, request: object | ((side: Side) => object), partition: object = {}) =>
  send(`commit ${name}`, offsetCommit, 9, (side) => ({
    groupId: 'simple',
    generationIdOrMemberEpoch: -1,
    memberId: '',
    topics: [{ name: 'records', partitions: [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: 'note', ...partition }] }],
    ...(typeof request === 'function' ? request(side) : request),
  }));

const fetchCommittedOffsets = (name: string, ...groups: readonly object[]) =>
  send(`read committed offsets ${name}`, offsetFetch, 9, { groups: groups.map((each) => ({ groupId: 'simple', topics: null, ...each })) });

const consumerGroupHeartbeatRequest = (name: string, request: object) =>
  send(`consumer group heartbeat ${name}`, consumerGroupHeartbeat, 1, {
    groupId: 'modern',
    memberId: 'a-member',
    memberEpoch: 0,
    rebalanceTimeoutMs: 10_000,
    subscribedTopicNames: ['records'],
    topicPartitions: [],
    ...request,
  });

export const groupCases: readonly ComparisonCase[] = [
  send('find the coordinator of a group', findCoordinator, 6, { keyType: 0, coordinatorKeys: ['readers'] }),
  send('find the coordinator of a transaction', findCoordinator, 6, { keyType: 1, coordinatorKeys: ['writer'] }),
  send('find an unknown kind of coordinator', findCoordinator, 6, { keyType: 9, coordinatorKeys: ['x'] }),

  join('without a member id', {}, saveMemberId as ComparisonCase['keep'] & {}),
  join('with the member id', (side) => ({ memberId: side.id('member') })),
  join('with another kind of protocol', { protocolType: 'connect' }),
  join('with another protocol', { protocols: [{ name: 'sticky', metadata: Buffer.alloc(0) }] }),
  join('without protocols', { groupId: 'new', protocols: [] }),
  join('with an unknown member id', { memberId: 'somebody' }),
  join('without a group', { groupId: '' }),
  join('with a short session timeout', { sessionTimeoutMs: 1 }),
  sync('in another generation', { generationId: 7 }),
  sync('with another protocol', { protocolName: 'sticky' }),
  sync('an unknown member', { memberId: 'somebody' }),
  sync('without a protocol', { protocolType: null, protocolName: null }),
  sync('without a group', { groupId: '' }),
  sync('the leader', {}),
  sync('the leader again', { assignments: [] }),
  beat('of a member', {}),
  beat('in another generation', { generationId: 7 }),
  beat('of an unknown member', { memberId: 'somebody' }),
  beat('of an unknown group', { groupId: 'missing' }),
  beat('without a group', { groupId: '' }),
  beat('of an unknown instance', { groupInstanceId: 'somebody' }),

  commitOffsets('as a member', (side) => ({ ...member(side), generationIdOrMemberEpoch: 1 })),
  commitOffsets('in another generation', (side) => ({ ...member(side), generationIdOrMemberEpoch: 7 })),
  commitOffsets('without a member id in a group with members', group),
  commitOffsets('without members', {}),
  commitOffsets('a negative offset', {}, { partitionIndex: 1, committedOffset: -5n }),
  commitOffsets('long metadata', {}, { committedMetadata: 'x'.repeat(5000) }),
  commitOffsets('for an unknown partition', {}, { partitionIndex: 77 }),
  commitOffsets('with a generation in a new group', { groupId: 'another', generationIdOrMemberEpoch: 4, memberId: 'somebody' }),
  commitOffsets('without a group', { groupId: '' }),
  fetchCommittedOffsets('of a group', {}),
  fetchCommittedOffsets('without a group', { groupId: '' }),
  fetchCommittedOffsets('of some partitions', {
    topics: [
      { name: 'records', partitionIndexes: [0, 1, 77] },
      { name: 'missing', partitionIndexes: [0] },
    ],
  }),
  fetchCommittedOffsets('of an unknown group', { groupId: 'missing' }),
  fetchCommittedOffsets('as an unknown member', { memberId: 'somebody', memberEpoch: 4 }),
  send('delete an offset', offsetDelete, 0, { groupId: 'simple', topics: [{ name: 'records', partitions: [{ partitionIndex: 0 }] }] }),
  send('delete an offset of an unknown group', offsetDelete, 0, {
    groupId: 'missing',
    topics: [{ name: 'records', partitions: [{ partitionIndex: 0 }] }],
  }),

  send('describe groups', describeGroups, 6, { groups: ['readers', 'simple', 'missing'], includeAuthorizedOperations: true }),
  send('describe a missing group in an old version', describeGroups, 5, { groups: ['missing'], includeAuthorizedOperations: true }),
  send('list groups', listGroups, 5, { statesFilter: [], typesFilter: [] }),
  send('list groups of a state and a type', listGroups, 5, { statesFilter: ['STABLE'], typesFilter: ['Classic'] }),
  send('delete a group with members, an unknown one and one without members', deleteGroups, 2, {
    groupsNames: ['readers', 'missing', 'simple'],
  }),
  send('leave a group', leaveGroup, 5, (side) => ({ ...group, members: [{ memberId: side.id('member') }, { memberId: 'somebody' }] })),
  send('delete a group that all have left', deleteGroups, 2, { groupsNames: ['readers'] }),

  consumerGroupHeartbeatRequest('of a new member', {}),
  consumerGroupHeartbeatRequest('of a member that joins again', {}),
  join('a consumer group with an invalid subscription', { groupId: 'modern' }),
  send('describe consumer groups', consumerGroupDescribe, 1, {
    groupIds: ['modern', 'simple', 'missing', ''],
    includeAuthorizedOperations: true,
  }),
  consumerGroupHeartbeatRequest('in a newer epoch', { memberEpoch: 9 }),
  consumerGroupHeartbeatRequest('of an unknown member', { memberId: 'somebody', memberEpoch: 1 }),
  consumerGroupHeartbeatRequest('without a subscription', { memberId: 'another', subscribedTopicNames: null }),
  consumerGroupHeartbeatRequest('with an unknown assignor', { memberId: 'another', serverAssignor: 'fair' }),
  consumerGroupHeartbeatRequest('that leaves', { memberEpoch: -1 }),
];
