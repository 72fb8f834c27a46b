import type { LogConfig } from '../format/log-config.ts';
import type { Segment } from '../segment/segment.ts';

/** The properties of a log that determine which part of it must be compacted. */
export interface CompactableLog {
  readonly segments: { readonly list: readonly Segment[] };
  readonly compaction: { readonly cleanedOffset: bigint | undefined };
  readonly config: LogConfig;
  readonly logStartOffset: bigint;
  readonly logEndOffset: bigint;
  readonly lastStableOffset: bigint;
  readonly recoveryPoint: bigint;
  readonly uploaded?: { readonly stableOffset: bigint } | undefined;
}

/** The dirty section of a log: the segments that can be compacted and were not compacted yet. */
export interface DirtySection {
  readonly from: bigint;
  /** End offset of the section: the base offset of the first segment that this compaction leaves unchanged. */
  readonly to: bigint;
  /** Bytes in the dirty section, divided by all bytes below `to`. Compared with min.cleanable.dirty.ratio. */
  readonly dirtyRatio: number;
  /** Whether the log must be compacted now, because it exceeds max.compaction.lag.ms or min.cleanable.dirty.ratio. */
  readonly isDue: boolean;
}

/**
 * Finds the dirty section of a log, which always consists of whole segments. Returns undefined if there is nothing to compact. The section
 * excludes the active segment and records younger than min.compaction.lag.ms. It never extends beyond the last stable offset or the
 * recovery point. It also excludes records that are not in the bucket yet. Otherwise a later record could replace a value that a restore
 * point needs.
 */
export function findDirtySection(log: CompactableLog, now: number): DirtySection | undefined {
  const { config } = log;
  const segments = log.segments.list;
  const from = firstDirtyOffset(log);
  const closed = segments.slice(0, -1);
  const endOf = (index: number) => segments[index + 1]!.baseOffset;
  const limits = [log.lastStableOffset, log.recoveryPoint, log.uploaded?.stableOffset ?? log.logEndOffset];
  let count = closed.findIndex((_, index) => limits.some((limit) => endOf(index) > limit));
  if (count < 0) count = closed.length;
  if (config.minCompactionLagMs > 0) {
    const young = closed.findIndex((segment, index) => endOf(index) > from && segment.newestMs > now - config.minCompactionLagMs);
    if (young >= 0 && young < count) count = young;
  }
  if (count === 0 || endOf(count - 1) <= from) return undefined;
  const cleanable = segments.slice(0, count);
  const dirty = cleanable.filter((_, index) => endOf(index) > from);
  const bytesOf = (some: readonly Segment[]) => some.reduce((bytes, { size }) => bytes + size, 0);
  const dirtyBytes = bytesOf(dirty);
  if (dirtyBytes === 0) return undefined;
  const dirtyRatio = dirtyBytes / bytesOf(cleanable);
  const exceedsMaxLag = dirty.some((segment) => firstTimestampOf(segment) < now - config.maxCompactionLagMs);
  return { from, to: endOf(count - 1), dirtyRatio, isDue: exceedsMaxLag || dirtyRatio > config.minCleanableDirtyRatio };
}

/** Offset up to which the log was compacted before. This is the log start offset if retention has deleted the compacted part. */
function firstDirtyOffset({ compaction, logStartOffset, logEndOffset }: CompactableLog): bigint {
  const { cleanedOffset } = compaction;
  return cleanedOffset === undefined || cleanedOffset < logStartOffset || cleanedOffset > logEndOffset ? logStartOffset : cleanedOffset;
}

function firstTimestampOf({ firstTimestamp }: Segment): number {
  return firstTimestamp !== undefined && firstTimestamp > 0n ? Number(firstTimestamp) : Number.POSITIVE_INFINITY;
}

/**
 * Whether compaction can merge the next segment into `copy`, the new segment that is being written. The next segment must fit even if none
 * of its records are removed. Merging avoids many small segments.
 * @param moreBytes size of a batch that will be added to `copy` first
 * @param end end offset of the next segment
 */
export function canMergeInto(
  copy: Segment,
  moreBytes: number,
  next: Segment,
  end: bigint,
  log: { config: LogConfig; maxSegmentBytes: number },
): boolean {
  const { config, maxSegmentBytes } = log;
  const offsetEntries = copy.offsetIndex.length + next.offsetIndex.length + 1;
  const timeEntries = copy.timeIndex.length + next.timeIndex.length + 2;
  return (
    copy.size + moreBytes + next.size <= maxSegmentBytes &&
    offsetEntries * 8 <= config.segmentIndexBytes &&
    timeEntries * 12 <= config.segmentIndexBytes &&
    copy.canIndex(end - 1n)
  );
}
