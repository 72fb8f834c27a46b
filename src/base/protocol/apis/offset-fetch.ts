import {
  array,
  bool,
  defineApi,
  errorCode,
  int32,
  int64,
  type RequestOf,
  type ResponseInput,
  type ResponseOf,
  string,
  uuid,
} from '../schema/index.ts';

/** OffsetFetch: returns the committed offsets of groups. */
export const offsetFetch = defineApi({
  key: 9,
  name: 'OffsetFetch',
  versions: '1-10',
  flexible: '6+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId', { versions: '0-7' }),
    /** Partitions whose offsets to return; null returns all committed offsets of the group. */
    topics: array(
      { name: string('topicName'), partitionIndexes: array(int32(), { unique: true }) },
      { versions: '0-7', nullable: '2-7', unique: ['name'] },
    ),
    groups: array(
      {
        groupId: string('groupId'),
        memberId: string('memberId', { versions: '9+', nullable: '9+', default: null, ignorable: true }),
        memberEpoch: int32({ versions: '9+', default: -1, ignorable: true }),
        /** Partitions whose offsets to return; null returns all committed offsets of the group. */
        topics: array(
          {
            name: string('topicName', { versions: '8-9', ignorable: true }),
            topicId: uuid({ versions: '10+', ignorable: true }),
            partitionIndexes: array(int32(), { unique: true }),
          },
          { nullable: '8+', unique: ['name', 'topicId'] },
        ),
      },
      { versions: '8+', unique: ['groupId'] },
    ),
    /** True to get the retriable error UNSTABLE_OFFSET_COMMIT for partitions with an offset commit in an ongoing transaction. */
    requireStable: bool({ versions: '7+', default: false }),
  },
  response: {
    throttleTimeMs: int32({ versions: '3+', ignorable: true }),
    topics: array(
      {
        name: string(),
        partitions: array({
          partitionIndex: int32(),
          committedOffset: int64(),
          committedLeaderEpoch: int32({ versions: '5-7', default: -1, ignorable: true }),
          metadata: string({ nullable: '0-7' }),
          errorCode: errorCode(),
        }),
      },
      { versions: '0-7' },
    ),
    errorCode: errorCode({ versions: '2-7', default: 'NONE', ignorable: true }),
    groups: array(
      {
        groupId: string(),
        topics: array({
          name: string({ versions: '8-9', ignorable: true }),
          topicId: uuid({ versions: '10+', ignorable: true }),
          partitions: array({
            partitionIndex: int32(),
            committedOffset: int64(),
            committedLeaderEpoch: int32({ default: -1, ignorable: true }),
            metadata: string({ nullable: '8+' }),
            errorCode: errorCode(),
          }),
        }),
        errorCode: errorCode({ default: 'NONE' }),
      },
      { versions: '8+' },
    ),
  },
});

export type OffsetFetchRequest = RequestOf<typeof offsetFetch>;
export type OffsetFetchResponse = ResponseOf<typeof offsetFetch>;
export type OffsetFetchResponseInput = ResponseInput<typeof offsetFetch>;
