import { array, defineApi, errorCode, int32, int64, type ResponseInput, type ResponseOf, string, uuid } from '../schema/index.ts';

/** DescribeShareGroupOffsets: returns the start offsets of share groups. */
export const describeShareGroupOffsets = defineApi({
  key: 90,
  name: 'DescribeShareGroupOffsets',
  versions: '0-1',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    groups: array(
      {
        groupId: string('groupId'),
        topics: array(
          { topicName: string('topicName'), partitions: array(int32(), { unique: true }) },
          { nullable: '0+', unique: ['topicName'] },
        ),
      },
      { unique: ['groupId'] },
    ),
  },
  response: {
    throttleTimeMs: int32(),
    groups: array({
      groupId: string(),
      topics: array({
        topicName: string(),
        topicId: uuid(),
        partitions: array({
          partitionIndex: int32(),
          startOffset: int64(),
          leaderEpoch: int32(),
          lag: int64({ versions: '1+', default: -1n, ignorable: true }),
          errorCode: errorCode(),
          errorMessage: string({ nullable: '0+', default: null }),
        }),
      }),
      errorCode: errorCode(),
      errorMessage: string({ nullable: '0+', default: null }),
    }),
  },
});

export type DescribeShareGroupOffsetsResponse = ResponseOf<typeof describeShareGroupOffsets>;
export type DescribeShareGroupOffsetsResponseInput = ResponseInput<typeof describeShareGroupOffsets>;
