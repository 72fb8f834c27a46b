import { array, defineApi, errorCode, int32, int64, type RequestOf, type ResponseInput, string, uuid } from '../schema/index.ts';

/** OffsetCommit: commits the consumer offsets of a group. */
export const offsetCommit = defineApi({
  key: 8,
  name: 'OffsetCommit',
  versions: '2-10',
  flexible: '8+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    /** Generation id of a classic group, or member epoch of a consumer group (KIP-848). -1 if the client is not a group member. */
    generationIdOrMemberEpoch: int32({ default: -1, ignorable: true }),
    memberId: string('memberId', { ignorable: true }),
    groupInstanceId: string('memberId', { versions: '7+', nullable: '7+', default: null }),
    /** How long to keep the offsets, in milliseconds; -1 uses the broker's `offsets.retention.minutes`. */
    retentionTimeMs: int64({ versions: '2-4', default: -1n, ignorable: true }),
    topics: array(
      {
        name: string('topicName', { versions: '0-9', ignorable: true }),
        topicId: uuid({ versions: '10+', ignorable: true }),
        partitions: array(
          {
            partitionIndex: int32(),
            committedOffset: int64(),
            committedLeaderEpoch: int32({ versions: '6+', default: -1, ignorable: true }),
            committedMetadata: string('text', { nullable: '0+' }),
          },
          { unique: ['partitionIndex'] },
        ),
      },
      { unique: ['name', 'topicId'] },
    ),
  },
  response: {
    throttleTimeMs: int32({ versions: '3+', ignorable: true }),
    topics: array({
      name: string({ versions: '0-9', ignorable: true }),
      topicId: uuid({ versions: '10+', ignorable: true }),
      partitions: array({ partitionIndex: int32(), errorCode: errorCode() }),
    }),
  },
});

export type OffsetCommitRequest = RequestOf<typeof offsetCommit>;
export type OffsetCommitResponseInput = ResponseInput<typeof offsetCommit>;
