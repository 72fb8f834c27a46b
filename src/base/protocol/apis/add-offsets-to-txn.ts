import { defineApi, errorCode, int16, int32, int64, string } from '../schema/index.ts';

/** AddOffsetsToTxn: adds a consumer group to a transaction, so that TxnOffsetCommit can commit offsets of the group in this transaction. */
export const addOffsetsToTxn = defineApi({
  key: 25,
  name: 'AddOffsetsToTxn',
  versions: '0-4',
  flexible: '3+',
  listeners: ['broker'],
  request: {
    transactionalId: string('transactionalId'),
    producerId: int64(),
    producerEpoch: int16(),
    groupId: string('groupId'),
  },
  response: { throttleTimeMs: int32(), errorCode: errorCode() },
});
