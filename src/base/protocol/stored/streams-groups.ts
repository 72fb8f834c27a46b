import {
  array,
  type DecodedOf,
  defineKey,
  defineMessage,
  type InputOf,
  int8,
  int16,
  int32,
  int64,
  string,
  struct,
  uint16,
} from '../schema/index.ts';

/** Key of the record with the group epoch of a streams group. */
export const streamsGroupMetadataKey = defineKey('StreamsGroupMetadataKey', 17, { groupId: string() });

const keyValue = { key: string(), value: string() };

/** The group epoch of a streams group, the epoch of its validated topology, and the epoch of its stored topology description. */
export const streamsGroupMetadataValue = defineMessage({
  name: 'StreamsGroupMetadataValue',
  apiKey: 17,
  versions: '0',
  flexible: '0+',
  fields: {
    epoch: int32(),
    metadataHash: int64(),
    validatedTopologyEpoch: int32({ tag: 0, default: -1 }),
    lastAssignmentConfigs: array(keyValue, { nullable: '0+', tag: 1 }),
    storedDescriptionTopologyEpoch: int32({ tag: 2, default: -1 }),
    failedDescriptionTopologyEpoch: int32({ tag: 3, default: -1 }),
  },
});

export type StreamsGroupMetadataValueInput = InputOf<typeof streamsGroupMetadataValue>;

/** Key of the record with the client id, process id and endpoint of a streams group member. */
export const streamsGroupMemberMetadataKey = defineKey('StreamsGroupMemberMetadataKey', 19, { groupId: string(), memberId: string() });

const endpoint = { host: string(), port: uint16() };

/** Client id, process id, topology epoch and endpoint of a streams group member. */
export const streamsGroupMemberMetadataValue = defineMessage({
  name: 'StreamsGroupMemberMetadataValue',
  apiKey: 19,
  versions: '0',
  flexible: '0+',
  fields: {
    instanceId: string({ nullable: '0+' }),
    rackId: string({ nullable: '0+' }),
    clientId: string(),
    clientHost: string(),
    rebalanceTimeoutMs: int32({ default: -1 }),
    topologyEpoch: int32(),
    processId: string(),
    userEndpoint: struct(endpoint, { nullable: '0+', default: null }),
    clientTags: array(keyValue),
  },
});

export type StreamsGroupMemberMetadataValue = DecodedOf<typeof streamsGroupMemberMetadataValue>;

/** Key of the record with the assignment epoch of a streams group. */
export const streamsGroupTargetAssignmentMetadataKey = defineKey('StreamsGroupTargetAssignmentMetadataKey', 20, { groupId: string() });

/** Assignment epoch of a streams group: the group epoch for which the assignor computed the current target assignment. */
export const streamsGroupTargetAssignmentMetadataValue = defineMessage({
  name: 'StreamsGroupTargetAssignmentMetadataValue',
  apiKey: 20,
  versions: '0',
  flexible: '0+',
  fields: {
    assignmentEpoch: int32(),
    assignmentTimestamp: int64({ tag: 0, default: 0n, ignorable: true }),
  },
});

export type StreamsGroupTargetAssignmentMetadataValue = DecodedOf<typeof streamsGroupTargetAssignmentMetadataValue>;

/** Key of the record with the target assignment of a streams group member. */
export const streamsGroupTargetAssignmentMemberKey = defineKey('StreamsGroupTargetAssignmentMemberKey', 21, {
  groupId: string(),
  memberId: string(),
});

const taskIds = { subtopologyId: string(), partitions: array(int32()) };

/** Target assignment of a streams group member: the tasks that it should run after the rebalance. */
export const streamsGroupTargetAssignmentMemberValue = defineMessage({
  name: 'StreamsGroupTargetAssignmentMemberValue',
  apiKey: 21,
  versions: '0',
  flexible: '0+',
  fields: {
    activeTasks: array(taskIds),
    standbyTasks: array(taskIds),
    warmupTasks: array(taskIds),
  },
});

export type StreamsGroupTargetAssignmentMemberValue = DecodedOf<typeof streamsGroupTargetAssignmentMemberValue>;

/** Key of the record with the current tasks of a streams group member. */
export const streamsGroupCurrentMemberAssignmentKey = defineKey('StreamsGroupCurrentMemberAssignmentKey', 22, {
  groupId: string(),
  memberId: string(),
});

const assignedTaskIds = {
  subtopologyId: string(),
  partitions: array(int32()),
  assignmentEpochs: array(int32(), { nullable: '0+', tag: 0 }),
};

/** Current assignment of a streams group member: its epoch, its tasks, and the tasks it still has to revoke. */
export const streamsGroupCurrentMemberAssignmentValue = defineMessage({
  name: 'StreamsGroupCurrentMemberAssignmentValue',
  apiKey: 22,
  versions: '0',
  flexible: '0+',
  fields: {
    memberEpoch: int32(),
    previousMemberEpoch: int32(),
    state: int8(),
    activeTasks: array(assignedTaskIds),
    standbyTasks: array(assignedTaskIds),
    warmupTasks: array(assignedTaskIds),
    activeTasksPendingRevocation: array(assignedTaskIds),
    standbyTasksPendingRevocation: array(assignedTaskIds),
    warmupTasksPendingRevocation: array(assignedTaskIds),
  },
});

export type StreamsGroupCurrentMemberAssignmentValue = DecodedOf<typeof streamsGroupCurrentMemberAssignmentValue>;

/** Key of the record with the topology of a streams group. */
export const streamsGroupTopologyKey = defineKey('StreamsGroupTopologyKey', 23, { groupId: string() });

const topicInfo = {
  name: string(),
  partitions: int32(),
  replicationFactor: int16(),
  topicConfigs: array(keyValue),
};

/** Topology of a streams group: its subtopologies, with their source, repartition and changelog topics. */
export const streamsGroupTopologyValue = defineMessage({
  name: 'StreamsGroupTopologyValue',
  apiKey: 23,
  versions: '0',
  flexible: '0+',
  fields: {
    epoch: int32(),
    subtopologies: array({
      subtopologyId: string(),
      sourceTopics: array(string()),
      sourceTopicRegex: array(string()),
      stateChangelogTopics: array(topicInfo),
      repartitionSinkTopics: array(string()),
      repartitionSourceTopics: array(topicInfo),
      copartitionGroups: array({
        sourceTopics: array(int16()),
        sourceTopicRegex: array(int16()),
        repartitionSourceTopics: array(int16()),
      }),
    }),
  },
});

export type StreamsGroupTopologyValue = DecodedOf<typeof streamsGroupTopologyValue>;
