import { array, defineApi, errorCode, int32, int64, string, uuid } from '../schema/index.ts';

/** AlterShareGroupOffsets: resets the start offsets of a share group. The group must not have any members. */
export const alterShareGroupOffsets = defineApi({
  key: 91,
  name: 'AlterShareGroupOffsets',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    topics: array(
      {
        topicName: string('topicName'),
        partitions: array({ partitionIndex: int32(), startOffset: int64() }, { unique: ['partitionIndex'] }),
      },
      { unique: ['topicName'] },
    ),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    responses: array({
      topicName: string(),
      topicId: uuid(),
      partitions: array({
        partitionIndex: int32(),
        errorCode: errorCode(),
        errorMessage: string({ nullable: '0+', default: null }),
      }),
    }),
  },
});
