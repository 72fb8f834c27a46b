/**
 * The APIs for a log that is still online, but has a damaged range of offsets. One API fetches intact batches for a repair. The other API
 * accepts the loss of the range.
 */
import { bool, bytes, defineApi, int32, int64, uuid } from '../schema/index.ts';
import { outcome } from './outcome.ts';

/** `endOffset` is exclusive. */
const range = () => ({ topicId: uuid(), partition: int32(), startOffset: int64(), endOffset: int64() });

/**
 * ReadIntactBatches: a broker with a damaged range of offsets asks another replica (leader or follower) for intact batches. The response
 * has the first committed batches that the other replica has in that range.
 */
export const readIntactBatches = defineApi({
  key: 10_020,
  name: 'ReadIntactBatches',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    brokerId: int32(),
    ...range(),
    /**
     * True if the sender is the partition leader, or knows that the range is committed. The receiver may then read past its own high
     * watermark, which can lag behind.
     */
    isCommitted: bool(),
  },
  response: {
    ...outcome(),
    /**
     * `startOffset` and `endOffset` give the range that this response covers. `records` contains all of the replica's batches in it.
     * The range is empty if the replica has none of the requested offsets.
     */
    startOffset: int64({ default: -1n }),
    endOffset: int64({ default: -1n }),
    records: bytes(),
    /** Compaction has removed tombstones below this offset. */
    purgedOffset: int64({ default: 0n }),
    /** The log end offset of the responding replica. It is -1 if that replica's log is offline or has known damage. */
    intactEndOffset: int64({ default: -1n }),
  },
});

/**
 * GiveUpRange: asks the partition leader to accept the loss of a damaged range, and to replace the range with empty batches. The leader
 * refuses if a live replica or the bucket still has the records.
 */
export const giveUpRange = defineApi({
  key: 10_021,
  name: 'GiveUpRange',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: { ...range(), leaderEpoch: int32() },
  response: outcome(),
});
