import type { RecordBatch } from '#protocol';
import { type LogConfig, segmentMsOf } from '../format/log-config.ts';
import { maxRelativeOffset, type Segment } from './segment.ts';

interface NextAppend {
  /** Size of all batches together. */
  readonly bytes: number;
  readonly batches: readonly RecordBatch[];
  /** Wall clock time. */
  readonly now: number;
  readonly config: LogConfig;
}

/** Whether the next batches must go into a new segment, because the active one is full or too old, or cannot index their offsets. */
export function mustRoll(segment: Segment, { bytes, batches, now, config }: NextAppend): boolean {
  if (segment.size === 0) return !segment.canIndex(batches.at(-1)!.lastOffset);
  if (segment.closed || segment.offsetIndex.isFull || segment.timeIndex.isFull) return true;
  if (segment.size + bytes > config.segmentBytes || !segment.canIndex(batches.at(-1)!.lastOffset)) return true;
  return segment.age(maxTimestampOf(batches), now) > segmentMsOf(config) - segment.rollJitterMs;
}

/**
 * Returns the base offset for a new segment, which is usually the log end offset. If compaction has left an offset gap that is too large
 * for the segment's index, returns the offset of the first batch instead.
 */
export function baseOffsetFor(batches: readonly RecordBatch[], logEndOffset: bigint): bigint {
  return batches.at(-1)!.lastOffset - logEndOffset <= maxRelativeOffset ? logEndOffset : batches[0]!.baseOffset;
}

function maxTimestampOf(batches: readonly RecordBatch[]): bigint {
  return batches.reduce((max, { maxTimestamp }) => (maxTimestamp > max ? maxTimestamp : max), -1n);
}
