import type { RecordsFor, ReplicaLog } from '#storage';
import { andThen, type MaybePromise } from '#util';

export type IsolationLevel = 'read_uncommitted' | 'read_committed';

/** Result of a read: record batches, high watermark, last stable offset and log start offset. */
export interface ReadResult<Records = Buffer> {
  readonly records: Records;
  readonly highWatermark: bigint;
  readonly lastStableOffset: bigint;
  readonly logStartOffset: bigint;
  /** Aborted transactions that the consumer must filter out, oldest first; null unless the isolation level is read_committed. */
  readonly abortedTransactions: AbortedTransactions | null;
  /** Whether the result has reached `minBytes`, or was limited by `maxBytes`. If so, the broker responds to the fetch immediately. */
  readonly isLimited: boolean;
  /**
   * Set if the records are being downloaded from the bucket. When this promise resolves, `Partition.changes` has already notified its
   * watchers.
   */
  readonly download?: Promise<void>;
}

type AbortedTransactions = readonly { readonly producerId: bigint; readonly firstOffset: bigint }[];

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

export interface FileReadOptions extends ReadOptions {
  /** Whether the connection can send a part of a file in place of a buffer. */
  readonly acceptsFileRange?: boolean;
  /** Whether the next records of a sequential reader are prefetched from the disk. Default: true. */
  readonly readsAhead?: boolean;
}

/**
 * Reads whole batches from `fetchOffset` on. Ends at the high watermark, at the last stable offset for read_committed, or at the log end
 * offset for followers. Returns no batches if `fetchOffset` is not committed yet.
 * @throws KafkaError OFFSET_OUT_OF_RANGE below the log start offset or above the log end offset; KAFKA_STORAGE_ERROR
 */
export function readLog<Options extends FileReadOptions>(log: ReplicaLog, options: Options): MaybePromise<ReadResult<RecordsFor<Options>>> {
  const { fetchOffset, maxBytes, minBytes = 1, atLeastOne, isolationLevel, acceptsFileRange = false, readsAhead = true } = options;
  const { highWatermark, lastStableOffset } = log;
  const isReadCommitted = isolationLevel === 'read_committed';
  const upTo = readableUpTo(log, isolationLevel);
  // For a follower, do not try to fill `maxBytes`, because it fetches again immediately. This lets the broker send a single block from the
  // cache of recent batches without copying it.
  const fillsMaxBytes = isolationLevel !== 'all';
  const request = {
    fetchOffset,
    upTo,
    maxBytes,
    minBytes,
    atLeastOne,
    fillsMaxBytes,
    acceptsFileRange,
    readsAhead,
    listsAbortedTransactions: isReadCommitted,
  };
  return andThen(log.read(request), ({ records, isLimited, abortedTransactions: aborted }) => {
    // Check the read limit again. If the read has waited for the disk, the log may have been truncated, and the offsets below the old
    // limit may now hold uncommitted records.
    if (readableUpTo(log, isolationLevel) < upTo) return readLog(log, options);
    const abortedTransactions = isReadCommitted
      ? aborted.map(({ producerId, firstOffset }) => ({ producerId, firstOffset })).sort((a, b) => (a.firstOffset < b.firstOffset ? -1 : 1))
      : null;
    const { logStartOffset } = log;
    return { records: records as RecordsFor<Options>, highWatermark, lastStableOffset, logStartOffset, abortedTransactions, isLimited };
  });
}

function readableUpTo(log: ReplicaLog, isolationLevel: ReadOptions['isolationLevel']): bigint {
  if (isolationLevel === 'all') return log.logEndOffset;
  return isolationLevel === 'read_committed' ? log.lastStableOffset : log.highWatermark;
}
