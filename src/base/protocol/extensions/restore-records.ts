import { defineApi, errorCode, int32, int64, records, string, uuid } from '../schema/index.ts';

/**
 * Size limits of one RestoreRecords request, so that appending its batches does not block the event loop. A request with a single batch may
 * exceed the byte limit.
 */
export const restoreLimits = { bytes: 1024 * 1024, batches: 4096, offsets: 2n ** 30n } as const;

/**
 * RestoreRecords: appends batches from a backup at their original offsets, with acks=all. A request without batches only returns the log
 * end offset.
 */
export const restoreRecords = defineApi({
  key: 10_012,
  name: 'RestoreRecords',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    topicId: uuid(),
    partition: int32(),
    /** Must be the value of the topic config `restore.in.progress`. */
    restoreId: string('identifier'),
    timeoutMs: int32(),
    /** The batches to append. Their offsets must be consecutive, and must start at the log end offset. */
    records: records({ nullable: '0+', default: null }),
  },
  response: {
    /**
     * OFFSET_OUT_OF_RANGE if the batches do not start at the log end offset. REPLICA_NOT_AVAILABLE if the leader does not know `restoreId`,
     * or does not know it yet.
     */
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    /** The log end offset. It is also set if the error is OFFSET_OUT_OF_RANGE. All records below this offset are committed. */
    endOffset: int64({ default: -1n }),
    /** No transaction that starts below this offset is still open. */
    lastStableOffset: int64({ default: -1n }),
  },
});
