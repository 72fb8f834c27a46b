import { array, bytes, defineKey, defineMessage, type InputOf, int8, int32, int64, string, struct, uuid } from '../schema/index.ts';

/** Key of the record with the group epoch of a consumer group. */
export const consumerGroupMetadataKey = defineKey('ConsumerGroupMetadataKey', 3, { groupId: string() });

/** The group epoch of a consumer group, and a hash of the metadata of its subscribed topics. */
export const consumerGroupMetadataValue = defineMessage({
  name: 'ConsumerGroupMetadataValue',
  apiKey: 3,
  versions: '0',
  flexible: '0+',
  fields: { epoch: int32(), metadataHash: int64({ tag: 0, default: 0n }) },
});

export type ConsumerGroupMetadataValueInput = InputOf<typeof consumerGroupMetadataValue>;

/** Key of the record with the client id, subscription and assignor of a consumer group member. */
export const consumerGroupMemberMetadataKey = defineKey('ConsumerGroupMemberMetadataKey', 5, { groupId: string(), memberId: string() });

/** Client id, subscription and assignor of a consumer group member. */
export const consumerGroupMemberMetadataValue = defineMessage({
  name: 'ConsumerGroupMemberMetadataValue',
  apiKey: 5,
  versions: '0',
  flexible: '0+',
  fields: {
    instanceId: string({ nullable: '0+' }),
    rackId: string({ nullable: '0+' }),
    clientId: string(),
    clientHost: string(),
    subscribedTopicNames: array(string()),
    subscribedTopicRegex: string({ nullable: '0+' }),
    rebalanceTimeoutMs: int32({ default: -1 }),
    serverAssignor: string({ nullable: '0+' }),
    /**
     * Session timeout and protocols of a member that still uses the classic protocol; null for other members. Always set this field
     * explicitly. A missing field is decoded as an empty struct, which would turn the member into a classic member.
     */
    classicMemberMetadata: struct(
      {
        sessionTimeoutMs: int32(),
        supportedProtocols: array({ name: string(), metadata: bytes() }),
      },
      { nullable: '0+', tag: 0 },
    ),
  },
});

export type ConsumerGroupMemberMetadataValueInput = InputOf<typeof consumerGroupMemberMetadataValue>;

/** Key of the record with the assignment epoch of a consumer group. */
export const consumerGroupTargetAssignmentMetadataKey = defineKey('ConsumerGroupTargetAssignmentMetadataKey', 6, { groupId: string() });

/** Assignment epoch of a consumer group: the group epoch for which the assignor computed the current target assignment. */
export const consumerGroupTargetAssignmentMetadataValue = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMetadataValue',
  apiKey: 6,
  versions: '0',
  flexible: '0+',
  fields: {
    assignmentEpoch: int32(),
    assignmentTimestamp: int64({ tag: 0, default: 0n, ignorable: true }),
  },
});

export type ConsumerGroupTargetAssignmentMetadataValueInput = InputOf<typeof consumerGroupTargetAssignmentMetadataValue>;

/** Key of the record with the target assignment of a consumer group member. */
export const consumerGroupTargetAssignmentMemberKey = defineKey('ConsumerGroupTargetAssignmentMemberKey', 7, {
  groupId: string(),
  memberId: string(),
});

/** Target assignment of a consumer group member: the partitions that it should own after the rebalance. */
export const consumerGroupTargetAssignmentMemberValue = defineMessage({
  name: 'ConsumerGroupTargetAssignmentMemberValue',
  apiKey: 7,
  versions: '0',
  flexible: '0+',
  fields: { topicPartitions: array({ topicId: uuid(), partitions: array(int32()) }) },
});

export type ConsumerGroupTargetAssignmentMemberValueInput = InputOf<typeof consumerGroupTargetAssignmentMemberValue>;

/** Key of the record with the current assignment of a consumer group member. */
export const consumerGroupCurrentMemberAssignmentKey = defineKey('ConsumerGroupCurrentMemberAssignmentKey', 8, {
  groupId: string(),
  memberId: string(),
});

const topicPartitions = {
  topicId: uuid(),
  partitions: array(int32()),
  assignmentEpochs: array(int32(), { nullable: '0+', tag: 0 }),
};

/** Current assignment of a consumer group member: its epoch, the partitions it owns, and the partitions it still has to revoke. */
export const consumerGroupCurrentMemberAssignmentValue = defineMessage({
  name: 'ConsumerGroupCurrentMemberAssignmentValue',
  apiKey: 8,
  versions: '0',
  flexible: '0+',
  fields: {
    memberEpoch: int32(),
    previousMemberEpoch: int32(),
    state: int8(),
    assignedPartitions: array(topicPartitions),
    partitionsPendingRevocation: array(topicPartitions),
  },
});

export type ConsumerGroupCurrentMemberAssignmentValueInput = InputOf<typeof consumerGroupCurrentMemberAssignmentValue>;

/** Key of the record with the topics that match a regular expression in the subscriptions of a consumer group. */
export const consumerGroupRegularExpressionKey = defineKey('ConsumerGroupRegularExpressionKey', 16, {
  groupId: string(),
  regularExpression: string(),
});

/**
 * The topics that match a regular expression in the subscriptions of a consumer group, and the time at which the expression was resolved.
 */
export const consumerGroupRegularExpressionValue = defineMessage({
  name: 'ConsumerGroupRegularExpressionValue',
  apiKey: 16,
  versions: '0',
  flexible: '0+',
  fields: { topics: array(string()), version: int64(), timestamp: int64() },
});

export type ConsumerGroupRegularExpressionValueInput = InputOf<typeof consumerGroupRegularExpressionValue>;
