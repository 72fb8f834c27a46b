import { defineApi, errorCode, int32, int64, records, string, uuid } from '../schema/index.ts';

/** Limits of one request, so that its append does not block the event loop. A single batch may have more bytes. */
export const restoreLimits = { bytes: 1024 * 1024, batches: 4096, offsets: 2n ** 30n } as const;

/** RestoreRecords: appends batches from a backup at their own offsets, with acks=all. Without batches, it only finds the end of the log. */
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
    /** Batches with consecutive offsets, the first of which is the log end offset. */
    records: records({ nullable: '0+', default: null }),
  },
  response: {
    /** OFFSET_OUT_OF_RANGE if the log ends elsewhere. REPLICA_NOT_AVAILABLE if the leader does not know this restore, or not yet. */
    errorCode: errorCode(),
    errorMessage: string({ nullable: '0+', default: null }),
    /** The end of the log, also with OFFSET_OUT_OF_RANGE. All records below it are committed. */
    endOffset: int64({ default: -1n }),
    /** No transaction that starts below this offset is still open. */
    lastStableOffset: int64({ default: -1n }),
  },
});
