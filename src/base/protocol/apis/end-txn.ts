import { bool, defineApi, errorCode, int16, int32, int64, string } from '../schema/index.ts';

/** EndTxn: commits or aborts the ongoing transaction of a producer. */
export const endTxn = defineApi({
  key: 26,
  name: 'EndTxn',
  versions: '0-5',
  flexible: '3+',
  listeners: ['broker'],
  request: {
    transactionalId: string('transactionalId'),
    producerId: int64(),
    producerEpoch: int16(),
    /** True to commit the transaction, false to abort it. */
    committed: bool(),
  },
  response: {
    throttleTimeMs: int32(),
    errorCode: errorCode(),
    producerId: int64({ versions: '5+', default: -1n, ignorable: true }),
    producerEpoch: int16({ versions: '5+', default: -1, ignorable: true }),
  },
});
