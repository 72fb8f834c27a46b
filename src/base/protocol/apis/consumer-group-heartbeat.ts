import {
  array,
  defineApi,
  errorCode,
  int32,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
  string,
  struct,
  uuid,
} from '../schema/index.ts';

const topicPartitions = { topicId: uuid(), partitions: array(int32()) };

/**
 * ConsumerGroupHeartbeat: joins a consumer group with the new protocol (KIP-848), and renews the member's session. The response contains
 * the assigned partitions.
 */
export const consumerGroupHeartbeat = defineApi({
  key: 68,
  name: 'ConsumerGroupHeartbeat',
  versions: '0-1',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    memberId: string('memberId'),
    /**
     * The member's current epoch; 0 to join the group, and -1 to leave it. With -2, a static member leaves temporarily and keeps its
     * assignment.
     */
    memberEpoch: int32(),
    instanceId: string('memberId', { nullable: '0+', default: null }),
    rackId: string('identifier', { nullable: '0+', default: null }),
    /** Rebalance timeout of the member; -1 if unchanged since the previous heartbeat. */
    rebalanceTimeoutMs: int32({ default: -1 }),
    /** Topics to which the member subscribes; null if unchanged since the previous heartbeat. */
    subscribedTopicNames: array(string('topicName'), { unique: true, nullable: '0+', default: null }),
    subscribedTopicRegex: string('regex', { versions: '1+', nullable: '1+', default: null }),
    serverAssignor: string('identifier', { nullable: '0+', default: null }),
    /** The partitions that the member currently owns; null if unchanged since the previous heartbeat. */
    topicPartitions: array(
      { topicId: uuid(), partitions: array(int32(), { unique: true }) },
      { nullable: '0+', default: null, unique: ['topicId'] },
    ),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    memberId: string({ nullable: '0+', default: null }),
    memberEpoch: int32(),
    heartbeatIntervalMs: int32(),
    /** The partitions that the member should own; null if unchanged since the previous heartbeat. */
    assignment: struct({ topicPartitions: array(topicPartitions) }, { nullable: '0+', default: null }),
  },
});

export type ConsumerGroupHeartbeatRequest = RequestOf<typeof consumerGroupHeartbeat>;
export type ConsumerGroupHeartbeatRequestInput = RequestInput<typeof consumerGroupHeartbeat>;
export type ConsumerGroupHeartbeatResponse = ResponseOf<typeof consumerGroupHeartbeat>;
export type ConsumerGroupHeartbeatResponseInput = ResponseInput<typeof consumerGroupHeartbeat>;
