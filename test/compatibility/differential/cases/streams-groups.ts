import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { describeConfigs } from '#protocol/apis/describe-configs.ts';
import { incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { offsetCommit } from '#protocol/apis/offset-commit.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { streamsGroupDescribe } from '#protocol/apis/streams-group-describe.ts';
import { type StreamsGroupHeartbeatRequestInput, streamsGroupHeartbeat } from '#protocol/apis/streams-group-heartbeat.ts';
import { streamsGroupTopologyDescriptionUpdate } from '#protocol/apis/streams-group-topology-description-update.ts';
import { type ComparisonCase, send } from '../case.ts';

type Topology = NonNullable<StreamsGroupHeartbeatRequestInput['topology']>;

const noTasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };

function topologyOf(subtopology: Partial<Topology['subtopologies'][number]>, epoch = 0): Topology {
  const empty = { sourceTopics: [], sourceTopicRegex: [], stateChangelogTopics: [], repartitionSinkTopics: [] };
  return { epoch, subtopologies: [{ subtopologyId: '0', ...empty, repartitionSourceTopics: [], copartitionGroups: [], ...subtopology }] };
}

const internalTopic = (name: string, partitions = 0) => ({ name, partitions, replicationFactor: 1, topicConfigs: [] });

const heartbeat = (name: string, request: Partial<StreamsGroupHeartbeatRequestInput>) =>
  send(`streams group heartbeat ${name}`, streamsGroupHeartbeat, 1, {
    groupId: 'streaming',
    memberId: 'thread-1',
    memberEpoch: 2,
    endpointInformationEpoch: 0,
    ...request,
  });

const join = (name: string, request: Partial<StreamsGroupHeartbeatRequestInput>) =>
  heartbeat(`that joins ${name}`, {
    memberEpoch: 0,
    rebalanceTimeoutMs: 10_000,
    processId: 'process-1',
    topology: topologyOf({ sourceTopics: ['records'] }),
    ...noTasks,
    ...request,
  });

const describe = (name: string, ...groupIds: string[]) =>
  send(`describe a streams group ${name}`, streamsGroupDescribe, 1, {
    groupIds,
    includeAuthorizedOperations: true,
    includeTopologyDescription: true,
  });

const commit = (name: string, generationIdOrMemberEpoch: number, memberId = 'thread-1') =>
  send(`commit for a streams group ${name}`, offsetCommit, 9, {
    groupId: 'streaming',
    memberId,
    generationIdOrMemberEpoch,
    topics: [{ name: 'records', partitions: [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: '' }] }],
  });

const staticMember = { groupId: 'static-threads', instanceId: 'instance' };

export const streamsGroupCases: readonly ComparisonCase[] = [
  send('set the assignment interval of a streams group', incrementalAlterConfigs, 1, {
    resources: [
      {
        resourceType: 32,
        resourceName: 'paced',
        configs: [{ name: 'streams.assignment.interval.ms', value: '15000', configOperation: 0 }],
      },
    ],
    validateOnly: false,
  }),
  send('read the assignment interval of a streams group', describeConfigs, 4, {
    resources: [{ resourceType: 32, resourceName: 'paced', configurationKeys: ['streams.assignment.interval.ms'] }],
  }),
  join('a group with an assignment interval', { groupId: 'paced' }),
  join('soon after another member', { groupId: 'paced', memberId: 'thread-2' }),
  ...['thread-1', 'thread-2'].map((memberId) => heartbeat(`of ${memberId} that leaves`, { groupId: 'paced', memberId, memberEpoch: -1 })),

  join('without a group', { groupId: '' }),
  join('without a member id', { memberId: '' }),
  join('without a topology', { topology: null }),
  join('without a rebalance timeout', { rebalanceTimeoutMs: -1 }),
  join('with tasks', { activeTasks: [{ subtopologyId: '0', partitions: [0] }] }),
  join('with only some kinds of tasks', { activeTasks: [], standbyTasks: null, warmupTasks: null }),
  join('with an empty instance id', { instanceId: '' }),
  join('with a regular expression', { topology: topologyOf({ sourceTopicRegex: ['rec.*'] }) }),
  join('with a missing source topic', { groupId: 'no-source', topology: topologyOf({ sourceTopics: ['no-such-topic'] }) }),
  join('with an internal topic', { topology: topologyOf({ sourceTopics: ['__consumer_offsets'] }) }),
  join('with an invalid topic name', { topology: topologyOf({ sourceTopics: ['a/b'] }) }),
  join('with a changelog topic that has partitions', {
    topology: topologyOf({ sourceTopics: ['records'], stateChangelogTopics: [internalTopic('changelog', 3)] }),
  }),
  join('with a repartition topic without a source', {
    groupId: 'no-input',
    topology: topologyOf({ repartitionSourceTopics: [internalTopic('repartitioned')] }),
  }),
  describe('without source topics', 'no-source'),
  heartbeat('of a group that does not exist', { groupId: 'missing' }),

  join('a new group', {}),
  describe('with one member', 'streaming'),
  heartbeat('without changes', {}),
  heartbeat('with its tasks', { activeTasks: [{ subtopologyId: '0', partitions: [0, 1] }], standbyTasks: [], warmupTasks: [] }),
  heartbeat('with task offsets', {
    taskOffsets: [{ subtopologyId: '0', partition: 0, offset: 1n }],
    taskEndOffsets: [{ subtopologyId: '0', partition: 0, offset: 5n }],
  }),
  heartbeat('with only new task offsets', { taskOffsets: [{ subtopologyId: '0', partition: 0, offset: 3n }] }),
  describe('with task offsets', 'streaming'),
  send('store the description of a topology', streamsGroupTopologyDescriptionUpdate, 0, {
    groupId: 'streaming',
    memberId: 'thread-1',
    topologyEpoch: 0,
    topologyDescription: { subtopologies: [], globalStores: [] },
  }),
  heartbeat('with a task that does not exist', {
    activeTasks: [{ subtopologyId: '0', partitions: [99] }],
    standbyTasks: [],
    warmupTasks: [],
  }),
  heartbeat('with a task of an unknown subtopology', {
    activeTasks: [{ subtopologyId: '7', partitions: [0] }],
    standbyTasks: [],
    warmupTasks: [],
  }),
  heartbeat('of an unknown member', { memberId: 'somebody' }),
  heartbeat('with a later epoch', { memberEpoch: 9 }),
  heartbeat('with an earlier epoch', { memberEpoch: 1 }),
  heartbeat('with a topology', { topology: topologyOf({ sourceTopics: ['records'] }) }),
  join('with another topology', { memberId: 'thread-2', topology: topologyOf({ sourceTopics: ['records', 'tools'] }) }),
  join('again', {}),
  commit('with the member epoch', 2),
  commit('with a later epoch', 9),
  commit('with an earlier epoch', 1),
  commit('of an unknown member', 2, 'somebody'),
  commit('of a client that is not a member', -1, ''),
  send('read committed offsets of a streams group', offsetFetch, 9, {
    groups: [{ groupId: 'streaming', memberId: 'thread-1', memberEpoch: 2, topics: null }],
    requireStable: true,
  }),
  send('list streams groups', listGroups, 5, { statesFilter: [], typesFilter: ['streams'] }),
  send('list groups that are not ready', listGroups, 5, { statesFilter: ['NotReady'], typesFilter: [] }),
  describe('that does not exist', 'missing', 'readers'),
  send('delete a streams group with members', deleteGroups, 2, { groupsNames: ['streaming'] }),

  heartbeat('that asks to stop the application', { shutdownApplication: true }),
  heartbeat('that leaves', { memberEpoch: -1 }),
  heartbeat('that leaves again', { memberEpoch: -1 }),
  describe('without members', 'streaming'),
  join('an empty group', { memberId: 'thread-3' }),
  join('with a state store', {
    groupId: 'stateful',
    topology: topologyOf({ sourceTopics: ['records'], stateChangelogTopics: [internalTopic('stateful-changelog')] }),
  }),
  heartbeat('that leaves its group', { memberId: 'thread-3', memberEpoch: -1 }),
  send('delete a streams group', deleteGroups, 2, { groupsNames: ['streaming'] }),

  join('as a static member', staticMember),
  join('with the instance id of an active member', { ...staticMember, memberId: 'thread-2' }),
  heartbeat('with the instance id of another member', { ...staticMember, memberId: 'thread-2' }),
  heartbeat('with an unknown instance id', { ...staticMember, instanceId: 'unknown' }),
  heartbeat('that leaves temporarily without an instance id', { ...staticMember, instanceId: null, memberEpoch: -2 }),
  heartbeat('that leaves temporarily', { ...staticMember, memberEpoch: -2 }),
  describe('whose static member has left', 'static-threads'),
  join('as a restarted static member', { ...staticMember, memberId: 'thread-2' }),
  heartbeat('of a replaced static member', staticMember),
  describe('whose static member is back', 'static-threads'),
  heartbeat('of a static member that leaves', { ...staticMember, memberId: 'thread-2', memberEpoch: -1 }),
];
