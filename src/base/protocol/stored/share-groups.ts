import { array, type DecodedOf, defineKey, defineMessage, int8, int32, int64, string, uuid } from '../schema/index.ts';

/** Key of the record with the client id and subscription of a share group member. */
export const shareGroupMemberMetadataKey = defineKey('ShareGroupMemberMetadataKey', 10, { groupId: string(), memberId: string() });

/** Client id, host, rack and subscription of a share group member. */
export const shareGroupMemberMetadataValue = defineMessage({
  name: 'ShareGroupMemberMetadataValue',
  apiKey: 10,
  versions: '0',
  flexible: '0+',
  fields: {
    rackId: string({ nullable: '0+' }),
    clientId: string(),
    clientHost: string(),
    subscribedTopicNames: array(string()),
  },
});

export type ShareGroupMemberMetadataValue = DecodedOf<typeof shareGroupMemberMetadataValue>;

/** Key of the record with the group epoch of a share group. */
export const shareGroupMetadataKey = defineKey('ShareGroupMetadataKey', 11, { groupId: string() });

/** The group epoch of a share group, and a hash of the metadata of its subscribed topics. */
export const shareGroupMetadataValue = defineMessage({
  name: 'ShareGroupMetadataValue',
  apiKey: 11,
  versions: '0',
  flexible: '0+',
  fields: { epoch: int32(), metadataHash: int64() },
});

export type ShareGroupMetadataValue = DecodedOf<typeof shareGroupMetadataValue>;

/** Key of the record with the assignment epoch of a share group. */
export const shareGroupTargetAssignmentMetadataKey = defineKey('ShareGroupTargetAssignmentMetadataKey', 12, { groupId: string() });

/** Assignment epoch of a share group: the group epoch for which the assignor computed the current target assignment. */
export const shareGroupTargetAssignmentMetadataValue = defineMessage({
  name: 'ShareGroupTargetAssignmentMetadataValue',
  apiKey: 12,
  versions: '0',
  flexible: '0+',
  fields: {
    assignmentEpoch: int32(),
    assignmentTimestamp: int64({ tag: 0, default: 0n, ignorable: true }),
  },
});

export type ShareGroupTargetAssignmentMetadataValue = DecodedOf<typeof shareGroupTargetAssignmentMetadataValue>;

/** Key of the record with the target assignment of a share group member. */
export const shareGroupTargetAssignmentMemberKey = defineKey('ShareGroupTargetAssignmentMemberKey', 13, {
  groupId: string(),
  memberId: string(),
});

/** Target assignment of a share group member: the partitions that it should have after the rebalance. */
export const shareGroupTargetAssignmentMemberValue = defineMessage({
  name: 'ShareGroupTargetAssignmentMemberValue',
  apiKey: 13,
  versions: '0',
  flexible: '0+',
  fields: { topicPartitions: array({ topicId: uuid(), partitions: array(int32()) }) },
});

export type ShareGroupTargetAssignmentMemberValue = DecodedOf<typeof shareGroupTargetAssignmentMemberValue>;

/** Key of the record with the current assignment of a share group member. */
export const shareGroupCurrentMemberAssignmentKey = defineKey('ShareGroupCurrentMemberAssignmentKey', 14, {
  groupId: string(),
  memberId: string(),
});

const topicPartitions = { topicId: uuid(), partitions: array(int32()) };

/** Current assignment of a share group member: its epoch and its partitions. */
export const shareGroupCurrentMemberAssignmentValue = defineMessage({
  name: 'ShareGroupCurrentMemberAssignmentValue',
  apiKey: 14,
  versions: '0',
  flexible: '0+',
  fields: {
    memberEpoch: int32(),
    previousMemberEpoch: int32(),
    state: int8(),
    assignedPartitions: array(topicPartitions),
  },
});

export type ShareGroupCurrentMemberAssignmentValue = DecodedOf<typeof shareGroupCurrentMemberAssignmentValue>;

/** Key of the record that lists which partitions of a share group have state in the share coordinator. */
export const shareGroupStatePartitionMetadataKey = defineKey('ShareGroupStatePartitionMetadataKey', 15, { groupId: string() });

const topicPartitionsInfo = { topicId: uuid(), topicName: string(), partitions: array(int32()) };

const topicInfo = { topicId: uuid(), topicName: string() };

/** The partitions of a share group that have state in the share coordinator. Includes state that is still being created or deleted. */
export const shareGroupStatePartitionMetadataValue = defineMessage({
  name: 'ShareGroupStatePartitionMetadataValue',
  apiKey: 15,
  versions: '0',
  flexible: '0+',
  fields: {
    initializingTopics: array(topicPartitionsInfo),
    initializedTopics: array(topicPartitionsInfo),
    deletingTopics: array(topicInfo),
  },
});

export type ShareGroupStatePartitionMetadataValue = DecodedOf<typeof shareGroupStatePartitionMetadataValue>;
