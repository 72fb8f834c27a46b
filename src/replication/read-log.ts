import { batchesIn, KafkaError } from '#protocol';
import type { FileBatches, PartitionLog } from '#storage';

export type IsolationLevel = 'read_uncommitted' | 'read_committed';

/** Result of a read: record batches, high watermark, last stable offset and log start offset. */
export interface ReadResult<Records = Buffer> {
  readonly records: Records;
  readonly highWatermark: bigint;
  readonly lastStableOffset: bigint;
  readonly logStartOffset: bigint;
  /** Aborted transactions that the consumer must filter out, oldest first; null unless the isolation level is read_committed. */
  readonly abortedTransactions: AbortedTransactions | null;
  /** Whether the result has `minBytes`, or `maxBytes` has limited it. If so, the broker responds to the fetch immediately. */
  readonly isLimited: boolean;
}

type AbortedTransactions = readonly { readonly producerId: bigint; readonly firstOffset: bigint }[];
const noAbortedTransactions: AbortedTransactions = [];
const emptyBuffer = Buffer.alloc(0);

/** Parameters of a read: offset, size limits and isolation level. */
export interface ReadOptions {
  readonly fetchOffset: bigint;
  readonly maxBytes: number;
  /**
   * Minimum size of the result, if the log has enough records. The read continues in the next segments until the result has this size.
   * Default: 1 byte.
   */
  readonly minBytes?: number;
  /** Whether to return the first batch even if it exceeds `maxBytes`. */
  readonly atLeastOne: boolean;
  /** Which records to read. `all` is for followers, which also read uncommitted records. */
  readonly isolationLevel: IsolationLevel | 'all';
}

/**
 * Reads whole batches from `fetchOffset` on. Ends at the high watermark, at the last stable offset for read_committed, or at the log end
 * offset for followers. Returns no batches if `fetchOffset` is not committed yet.
 * @throws KafkaError OFFSET_OUT_OF_RANGE below the log start offset or above the log end offset; KAFKA_STORAGE_ERROR
 */
export async function readLog(log: PartitionLog, options: ReadOptions): Promise<ReadResult> {
  const { fetchOffset, isolationLevel } = options;
  const { highWatermark, lastStableOffset, logStartOffset, logEndOffset } = log;
  const upTo = readableUpTo(log, isolationLevel);
  if (fetchOffset < logStartOffset || fetchOffset > logEndOffset)
    throw new KafkaError(
      'OFFSET_OUT_OF_RANGE',
      `offset ${fetchOffset} is out of range: ${log.name} has offsets ${logStartOffset} to ${logEndOffset}`,
    );
  const result = fetchOffset < upTo ? await readBatchesUpTo(log, upTo, options) : { records: emptyBuffer, isLimited: false };
  if (result === undefined) return readLog(log, options);
  const { records, isLimited } = result;
  const abortedTransactions = findAbortedTransactions(log, options, () => endOffsetOf(records, fetchOffset));
  return { records, highWatermark, lastStableOffset, logStartOffset: log.logStartOffset, abortedTransactions, isLimited };
}

/**
 * Like {@link readLog}, for records that a connection can send directly from the page cache. Returns undefined if {@link readLog} must read
 * them: recent records, records that were not verified yet, or fewer than `minBytes`.
 */
export function findInPageCache(log: PartitionLog, options: ReadOptions): ReadResult<FileBatches> | undefined {
  const { fetchOffset, maxBytes, minBytes = 1, isolationLevel } = options;
  const { highWatermark, lastStableOffset, logStartOffset } = log;
  const upTo = readableUpTo(log, isolationLevel);
  if (fetchOffset < logStartOffset || fetchOffset >= upTo) return undefined;
  const records = log.findInPageCache(fetchOffset, maxBytes, upTo);
  if (records === undefined || records.length < Math.min(minBytes, maxBytes)) return undefined;
  const abortedTransactions = findAbortedTransactions(log, options, () => records.endOffset);
  return { records, highWatermark, lastStableOffset, logStartOffset, abortedTransactions, isLimited: true };
}

/** Prepares old records for {@link findInPageCache}. Returns undefined if there is nothing to wait for. */
export function loadIntoPageCache(log: PartitionLog, { fetchOffset, maxBytes, isolationLevel }: ReadOptions): Promise<unknown> | undefined {
  return log.loadIntoPageCache(fetchOffset, maxBytes, readableUpTo(log, isolationLevel));
}

/** Returns the offset up to which a reader may read. */
function readableUpTo(
  { logEndOffset, lastStableOffset, highWatermark }: PartitionLog,
  isolationLevel: ReadOptions['isolationLevel'],
): bigint {
  if (isolationLevel === 'all') return logEndOffset;
  return isolationLevel === 'read_committed' ? lastStableOffset : highWatermark;
}

type ReadRecords = Pick<ReadResult, 'records' | 'isLimited'>;

/**
 * Reads the batches that fit into `maxBytes`. This may take several reads of the log, because each read returns only one block of the tail
 * cache, or part of one segment. A follower's read ends at `minBytes`: it fetches again immediately, and one block needs no copy.
 * @returns undefined if the log was truncated or compacted, or the first records were deleted, during a read. The caller must then repeat the
 * whole read, because the batches and the aborted transactions may come from different versions of the log.
 */
async function readBatchesUpTo(log: PartitionLog, upTo: bigint, options: ReadOptions): Promise<ReadRecords | undefined> {
  const { fetchOffset, maxBytes, minBytes = 1, atLeastOne } = options;
  if (maxBytes <= 0 && !atLeastOne) return { records: emptyBuffer, isLimited: true };
  const { replacementCount: replacements, truncationCount: truncations } = log.compaction;
  const parts: Buffer[] = [];
  let bytes = 0;
  let next = fetchOffset;
  for (;;) {
    const result = log.read(next, maxBytes - bytes, upTo, atLeastOne && bytes === 0);
    const part = result instanceof Promise ? await result : result;
    if (replacements !== log.compaction.replacementCount || truncations !== log.compaction.truncationCount) return undefined;
    if (fetchOffset < log.logStartOffset) return undefined;
    if (part.length === 0) break;
    parts.push(part);
    bytes += part.length;
    const hasEnough = bytes >= Math.min(minBytes, maxBytes);
    // A large read from disk has ended at `maxBytes` or at the end of its segment, as in Kafka. Another one would rarely add a batch.
    const isFull = bytes >= (result instanceof Promise ? maxBytes / 2 : maxBytes);
    if (hasEnough && (isFull || options.isolationLevel === 'all')) break;
    next = endOffsetOf(part, next);
    if (next >= upTo) return { records: concatBuffers(parts), isLimited: hasEnough };
  }
  return { records: concatBuffers(parts), isLimited: bytes > 0 || !atLeastOne };
}

function concatBuffers(parts: readonly Buffer[]): Buffer {
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
}

/** Returns the offset after the last record, or the value of `otherwise` if there are no records. */
function endOffsetOf(records: Buffer, otherwise: bigint): bigint {
  let end = otherwise;
  for (const batch of batchesIn(records)) end = batch.lastOffset + 1n;
  return end;
}

/**
 * Finds the aborted transactions that may have records from the fetch offset on and below `endOffset`. Returns null unless the isolation
 * level is read_committed.
 */
function findAbortedTransactions(
  log: PartitionLog,
  { fetchOffset, isolationLevel }: ReadOptions,
  endOffset: () => bigint,
): AbortedTransactions | null {
  if (isolationLevel !== 'read_committed') return null;
  // Most logs have none. Then finding the end offset of the records is not necessary.
  if (log.abortedTransactions(fetchOffset, log.highWatermark).length === 0) return noAbortedTransactions;
  const end = endOffset();
  if (end <= fetchOffset) return noAbortedTransactions;
  return log
    .abortedTransactions(fetchOffset, end)
    .map(({ producerId, firstOffset }) => ({ producerId, firstOffset }))
    .sort((a, b) => (a.firstOffset < b.firstOffset ? -1 : 1));
}
