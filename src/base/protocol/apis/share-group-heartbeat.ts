import {
  array,
  defineApi,
  errorCode,
  int32,
  type RequestInput,
  type RequestOf,
  type ResponseInput,
  string,
  struct,
  uuid,
} from '../schema/index.ts';

const topicPartitions = { topicId: uuid(), partitions: array(int32()) };

/** ShareGroupHeartbeat: joins a share group (KIP-932), and renews the member's session. The response contains the assigned partitions. */
export const shareGroupHeartbeat = defineApi({
  key: 76,
  name: 'ShareGroupHeartbeat',
  versions: '1',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    memberId: string('memberId'),
    memberEpoch: int32(),
    rackId: string('identifier', { nullable: '0+', default: null }),
    subscribedTopicNames: array(string('topicName'), { nullable: '0+', default: null, unique: true }),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    memberId: string({ nullable: '0+', default: null }),
    memberEpoch: int32(),
    heartbeatIntervalMs: int32(),
    assignment: struct({ topicPartitions: array(topicPartitions) }, { nullable: '0+', default: null }),
  },
});

export type ShareGroupHeartbeatRequest = RequestOf<typeof shareGroupHeartbeat>;
export type ShareGroupHeartbeatRequestInput = RequestInput<typeof shareGroupHeartbeat>;
export type ShareGroupHeartbeatResponseInput = ResponseInput<typeof shareGroupHeartbeat>;
