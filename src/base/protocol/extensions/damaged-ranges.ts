/** The APIs that repair or give up damaged offsets of a usable log. */
import { bool, bytes, defineApi, int32, int64, uuid } from '../schema/index.ts';
import { outcome } from './outcome.ts';

/** `endOffset` is exclusive. */
const range = () => ({ topicId: uuid(), partition: int32(), startOffset: int64(), endOffset: int64() });

/** ReadIntactBatches: a broker asks another replica (leader or follower) for its first committed batches within a damaged range. */
export const readIntactBatches = defineApi({
  key: 10_020,
  name: 'ReadIntactBatches',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: {
    brokerId: int32(),
    ...range(),
    /** Whether the sender leads, or knows that the range is committed. The high watermark of the receiver may be older. */
    isCommitted: bool(),
  },
  response: {
    ...outcome(),
    /** `records` has all batches of the replica between these offsets. The offsets are equal if the replica has no part of the range. */
    startOffset: int64({ default: -1n }),
    endOffset: int64({ default: -1n }),
    records: bytes(),
    /** Compaction has removed tombstones below this offset. */
    purgedOffset: int64({ default: 0n }),
    /** The log end offset of a usable log without known damage; otherwise -1. */
    intactEndOffset: int64({ default: -1n }),
  },
});

/** GiveUpRange: the leader replaces a damaged range with empty batches, unless a live replica or the bucket has its records. */
export const giveUpRange = defineApi({
  key: 10_021,
  name: 'GiveUpRange',
  versions: '0',
  flexible: '0+',
  listeners: ['broker'],
  request: { ...range(), leaderEpoch: int32() },
  response: outcome(),
});
