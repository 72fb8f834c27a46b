import { array, defineApi, errorCode, int32, string } from '../schema/index.ts';

/** OffsetDelete: deletes committed offsets of a group. */
export const offsetDelete = defineApi({
  key: 47,
  name: 'OffsetDelete',
  versions: '0',
  flexible: 'none',
  listeners: ['broker'],
  request: {
    groupId: string('groupId'),
    topics: array(
      { name: string('topicName'), partitions: array({ partitionIndex: int32() }, { unique: ['partitionIndex'] }) },
      { unique: ['name'] },
    ),
  },
  response: {
    errorCode: errorCode(),
    throttleTimeMs: int32({ ignorable: true }),
    topics: array({
      name: string(),
      partitions: array({ partitionIndex: int32(), errorCode: errorCode() }),
    }),
  },
});
