import { array, defineApi, errorCode, int32, string, uuid } from '../schema/index.ts';

/** DeleteShareGroupOffsets: deletes the start offsets of a share group for whole topics. */
export const deleteShareGroupOffsets = defineApi({
  key: 92,
  name: 'DeleteShareGroupOffsets',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: { groupId: string('groupId'), topics: array({ topicName: string('topicName') }, { unique: ['topicName'] }) },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    responses: array({
      topicName: string(),
      topicId: uuid(),
      errorCode: errorCode(),
      errorMessage: string({ nullable: '0+', default: null }),
    }),
  },
});
