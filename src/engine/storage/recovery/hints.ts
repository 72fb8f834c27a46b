/**
 * Checks hints against the batches of a log. A hint is saved state that may be stale, such as a checkpoint entry or a producer snapshot.
 * Each check reads only a few batches, because leader epochs never decrease within a log.
 */
import { scanBatches } from '../format/batch-scan.ts';
import type { EpochEntry, PartitionOffset, Stamp } from '../format/checkpoint-files.ts';
import type { Segment } from '../segment/segment.ts';

const readBytes = 8192;

/** The batches on both sides of an offset. */
interface Neighbours {
  /** The last batch whose base offset is below the given offset. */
  before?: { readonly epoch: number; readonly endOffset: bigint };
  /** Leader epoch of the first batch that ends at or above the offset. */
  epochAfter?: number;
}

/** Whether the leader epoch checkpoint `entries` match the leader epoch of each batch from offset `from` up to `to`. */
export function confirmsEpochs(segments: readonly Segment[], entries: readonly EpochEntry[], from: bigint, to: bigint): boolean {
  if (from >= to) return true;
  const relevant = entries.filter(({ startOffset }, index) => startOffset < to && (entries[index + 1]?.startOffset ?? to) > from);
  if (relevant.length === 0 || relevant[0]!.startOffset > from) return false;
  const boundaries = [from, ...relevant.slice(1).map(({ startOffset }) => startOffset), to];
  return boundaries.every((offset, index) => {
    const { before, epochAfter } = findNeighbours(segments, offset);
    const [ending, starting] = [relevant[index - 1], relevant[index]];
    if (ending && before && before.epoch > ending.epoch) return false;
    return !starting || epochAfter === undefined || epochAfter >= starting.epoch;
  });
}

/**
 * Whether a saved log start offset belongs to this log, and not to an earlier log with the same name.
 * @param firstEpochStart the first offset in the leader epoch checkpoint. Apache Kafka raises it together with the log start offset
 * @param journalEpoch leader epoch of the journal's last batch below the offset. After a crash, the segments may lack this batch
 */
export function confirmsLogStart(
  segments: readonly Segment[],
  { offset, stamp }: PartitionOffset,
  {
    topicId,
    firstEpochStart = -1n,
    journalEpoch = -1,
  }: { topicId: string; firstEpochStart: bigint | undefined; journalEpoch: number | undefined },
): boolean {
  if (stamp && stamp.topicId !== topicId) return false;
  if (segments.length === 0 || offset <= segments[0]!.baseOffset) return true;
  const { before, epochAfter } = findNeighbours(segments, offset);
  if (stamp) return Math.max(before?.epoch ?? -1, journalEpoch) <= stamp.epoch;
  const isInLog = epochAfter !== undefined || before?.endOffset === offset || segments.at(-1)!.baseOffset >= offset;
  return isInLog && firstEpochStart >= offset;
}

/** Whether a producer snapshot matches the batches that this log contains below the snapshot's offset. */
export function confirmsSnapshot(segments: readonly Segment[], offset: bigint, stamp: Stamp | undefined, topicId: string): boolean {
  if (offset < segments[0]!.baseOffset || (stamp && stamp.topicId !== topicId)) return false;
  const { before, epochAfter } = findNeighbours(segments, offset);
  if (before) return before.endOffset === offset && before.epoch === stamp?.epoch;
  // The batches below the snapshot's offset are deleted, so the snapshot can neither be checked against them nor rebuilt.
  return offset === segments[0]!.baseOffset && (stamp === undefined || epochAfter === undefined || epochAfter >= stamp.epoch);
}

/**
 * Finds the batches directly before and after an offset. Ignores the bytes after an invalid batch. A segment whose indexes are not loaded
 * is read from its start.
 */
function findNeighbours(segments: readonly Segment[], offset: bigint): Neighbours {
  const found: Neighbours = {};
  const start = segments.findLastIndex(({ baseOffset }) => baseOffset < offset);
  const search = (segment: Segment) => {
    if (segment.size === 0) return;
    const { baseOffset: expectedOffset, size: to } = segment;
    const scan = { from: segment.positionBefore(offset - 1n), to, expectedOffset, checkCrc: false, gaps: true, readBytes };
    const file = segment.open();
    try {
      scanBatches(file, scan, ({ baseOffset, lastOffset, partitionLeaderEpoch: epoch }) => {
        if (baseOffset < offset) found.before = { epoch, endOffset: lastOffset + 1n };
        if (lastOffset >= offset) found.epochAfter = epoch;
        return lastOffset < offset;
      });
    } finally {
      segment.release();
    }
  };
  for (let index = start; index >= 0 && !found.before; index--) search(segments[index]!);
  for (let index = start + 1; index < segments.length && found.epochAfter === undefined; index++) search(segments[index]!);
  return found;
}
