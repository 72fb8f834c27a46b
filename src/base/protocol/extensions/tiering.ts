import { defineApi, errorCode, int32, int64, uuid } from '../schema/index.ts';

/**
 * RaiseTieredStart: asks the controller to raise the log start offset of a partition with remote.storage.enable. The partition leader sends
 * this request to carry out DeleteRecords. If the partition is not tiered yet, the controller changes only the partition epoch, and the
 * leader deletes the records itself.
 */
export const raiseTieredStart = defineApi({
  key: 10_014,
  name: 'RaiseTieredStart',
  versions: '0',
  flexible: '0+',
  listeners: ['controller'],
  request: { brokerId: int32(), topicId: uuid(), partition: int32(), leaderEpoch: int32(), offset: int64() },
  response: {
    errorCode: errorCode(),
    partitionEpoch: int32({ default: -1 }),
    tieredLogStartOffset: int64({ default: -1n }),
  },
});
