import { defineMessage, int64 } from '../schema/index.ts';

/** An aborted transaction, as stored in the transaction index (.txnindex) of a log segment. */
export const abortedTxn = defineMessage({
  name: 'AbortedTxn',
  versions: '0',
  flexible: 'none',
  fields: {
    producerId: int64(),
    firstOffset: int64(),
    lastOffset: int64(),
    lastStableOffset: int64(),
  },
});
