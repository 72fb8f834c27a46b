import { array, defineApi, errorCode, int32, int64, string } from '../schema/index.ts';

/** DeleteRecords: deletes all records of a partition before an offset, by raising the log start offset. */
export const deleteRecords = defineApi({
  key: 21,
  name: 'DeleteRecords',
  versions: '0-2',
  flexible: '2+',
  listeners: ['broker'],
  request: {
    topics: array(
      {
        name: string('topicName'),
        partitions: array(
          {
            partitionIndex: int32(),
            /** Records before this offset are deleted; -1 deletes all records before the high watermark. */
            offset: int64(),
          },
          { unique: ['partitionIndex'] },
        ),
      },
      { unique: ['name'] },
    ),
    timeoutMs: int32(),
  },
  response: {
    throttleTimeMs: int32(),
    topics: array({
      name: string(),
      partitions: array({
        partitionIndex: int32(),
        /** The lowest log start offset among the live replicas of the partition. */
        lowWatermark: int64(),
        errorCode: errorCode(),
      }),
    }),
  },
});
