/** The interface of a log for the rest of the broker. The other members of PartitionLog are for the data directory and the log cleaner. */
import assert from 'node:assert/strict';
import type { KafkaError, RecordBatch } from '#protocol';
import type { Waiter } from '#util';
import type { FlushListener } from '../durability/flusher.ts';
import type { EpochCache } from '../format/epoch-cache.ts';
import type { LogConfig } from '../format/log-config.ts';
import type { AppendOrigin, ProducerStates } from '../producers/producer-state.ts';
import type { LogRead, LogReader, ReadRequest, RecordsFor } from '../read/log-reader.ts';
import type { Segments } from '../segment/segments.ts';
import type { LogCompaction } from './log-compaction.ts';

/**
 * A replicated log, as Raft uses it. Appends and truncations take effect immediately, but are durable only after a {@link flush}. Methods
 * throw KafkaError KAFKA_STORAGE_ERROR after a disk error, or a NoSpaceError if the disk is full.
 */
export interface Log {
  readonly logStartOffset: bigint;
  /** The offset that the next appended record gets. */
  readonly logEndOffset: bigint;
  /** All records below this offset may be acknowledged; see durability/durability.ts. */
  readonly flushedOffset: bigint;
  /**
   * The high watermark, set by replication. Retention never deletes records above this offset, and the last stable offset never exceeds it.
   */
  highWatermark: bigint;
  /** Leader epoch of the last batch; undefined if the log has none. */
  readonly lastEpoch: number | undefined;
  /** The start offset of each leader epoch. */
  readonly epochs: Pick<EpochCache, 'entries' | 'epochOf'>;
  /** The error that makes the log unusable, for example because it is corrupt or closed; undefined if the log is usable. */
  readonly failure: KafkaError | undefined;

  /**
   * Appends one validated batch of a producer, or several batches of a coordinator or of the metadata log's leader. Copies the batches, and
   * assigns offsets and the leader epoch to the copies. If `records` is a `RecordBatch`, that object afterwards points to the copy.
   * @throws KafkaError MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH and others. In all
   * cases, nothing was appended
   */
  append(records: Buffer | RecordBatch, options: AppendOptions): AppendInfo;
  /**
   * Appends batches that a follower has fetched, without changing them. Ignores an incomplete batch at the end. After a disk error, some
   * batches may have been appended.
   * @param leaderLogStartOffset if this offset is above the end of this log, the first batch may start there
   * @throws KafkaError CORRUPT_MESSAGE if a batch is corrupt or starts below the log end offset
   * @throws OffsetGapError at the first gap of a log; call `compaction.allowOffsetGaps` and retry
   * @throws LogStartWithinBatchError if the leader's log start offset is within a batch, and this log has no records from that offset on
   */
  appendAsFollower(records: Buffer, leaderLogStartOffset?: bigint): AppendInfo;
  /** Resolves when {@link flushedOffset} has reached the current log end offset, and all truncations are durable. */
  flush(): Promise<void>;
  /**
   * Reads whole batches, starting with the batch that contains the fetch offset. Returns no batches at the log end offset. The result is a
   * promise only if the read must wait for the disk. The result is a consistent view of the log, even if the log changes during the read.
   * @throws KafkaError OFFSET_OUT_OF_RANGE outside logStartOffset..logEndOffset; DamagedRangeError; CorruptLogError
   */
  read<Request extends ReadRequest>(request: Request): LogRead<RecordsFor<Request>> | Promise<LogRead<RecordsFor<Request>>>;
  /**
   * Finds the end offset of a leader epoch. If the log has no records of this epoch, returns the next lower epoch in the log and its end
   * offset. Returns undefined if the requested epoch is above all epochs in the log.
   */
  endOffsetForEpoch(epoch: number): { leaderEpoch: number; endOffset: bigint } | undefined;
  /** Removes the batch that contains `offset`, and all later ones. Durable when the promise resolves. */
  truncateTo(offset: bigint): Promise<void>;
  /** Deletes all records. The next appended record gets `offset`. Durable when the promise resolves. */
  truncateFullyAndStartAt(offset: bigint): Promise<void>;
  /** Deletes the records below `offset`. Durable when the promise resolves. @throws KafkaError OFFSET_OUT_OF_RANGE above the high watermark */
  incrementLogStartOffset(offset: bigint): Promise<void>;
}

/**
 * Asserts that the offsets of a log, such as its log start offset and high watermark, are in the right order. Raft and replication call
 * this after each event, so that a simulation fails at the event that has the bug.
 */
export function assertOffsetsInOrder({ logStartOffset, highWatermark, flushedOffset, logEndOffset }: Log): void {
  if (logStartOffset <= highWatermark && highWatermark <= logEndOffset && flushedOffset <= logEndOffset) return;
  assert.fail(
    `offsets out of order: start ${logStartOffset}, high watermark ${highWatermark}, flushed ${flushedOffset}, end ${logEndOffset}`,
  );
}

/** The log of a topic partition, as replication and the request handlers use it. */
export interface ReplicaLog extends Log {
  /** Topic and partition, such as `orders-3`. */
  readonly name: string;
  readonly topicId: string;
  readonly config: LogConfig;
  /** read_committed consumers read up to this offset. */
  readonly lastStableOffset: bigint;
  /**
   * The offsets up to which this log is uploaded to the bucket; undefined without a bucket. Retention and compaction do not touch records
   * that are not uploaded yet.
   */
  uploaded: UploadedOffsets | undefined;
  /**
   * State of tiered storage for this log, set by replication. With 'on', {@link logStartOffset} is only the start of the local records, and
   * retention uses the local limits. With 'starting', retention waits, because the log start offset is about to be stored in the metadata.
   */
  tiering: 'off' | 'starting' | 'on';
  /** Leader epoch of the last deleted record, which came directly before the first segment; -1 if unknown. */
  readonly epochBeforeStart: number;
  /**
   * Defined if log.retention.total.size has deleted the records directly before the log start offset, since the broker started. Undefined
   * for a tiered log, because its records stay readable. The timestamp is that of the first batch, in milliseconds since 1970, or -1.
   */
  readonly shortening: { readonly startOffset: bigint; readonly oldestTimestamp: bigint } | undefined;
  readonly segments: Pick<Segments, 'size' | 'sizeFrom' | 'active' | 'count' | 'localLogStartOffset' | 'readStartSnapshot'>;
  /** The idempotent and transactional producers. */
  readonly producers: Pick<ProducerStates, 'get' | 'all' | 'duplicateOf' | 'hasOpenTransaction'>;
  readonly reader: Pick<LogReader, 'offsetForTimestamp' | 'offsetOfMaxTimestamp'>;
  readonly purgedTombstones: LogCompaction['purgedTombstones'];
  readonly compaction: Pick<LogCompaction, 'allowOffsetGaps' | 'saveTombstonePurge'>;

  updateConfig(config: LogConfig): void;
  /** @param producerSnapshot the producer states at `offset`, from `segments.readStartSnapshot` of another replica */
  truncateFullyAndStartAt(offset: bigint, producerSnapshot?: Buffer): Promise<void>;
  /** Deletes expired segments. @param now wall-clock time */
  applyRetention(now: number): Promise<number>;
  /** Like {@link flush}, without a promise, for a follower that flushes many logs together. */
  flushFor(waiter: Waiter): void;
  /** Like {@link flush}, for a leader that calls it after each append. Retries on a full disk. */
  flushInBackground(listener: FlushListener): void;
  /** Checks that the disk can accept new records. @throws KafkaError KAFKA_STORAGE_ERROR while the disk is full */
  assertAcceptsRecords(): void;
  /**
   * Refuses a client's batch once if it may have overtaken the first batch of this log. Call this right before the append.
   * @throws KafkaError NOT_ENOUGH_REPLICAS
   */
  checkFirstBatch(batch: RecordBatch): void;
  /**
   * Marks the log as corrupt if its last batch has a higher leader epoch than the partition. The CRC of a batch does not cover its epoch.
   * @throws CorruptLogError
   */
  assertLastEpochAtMost(leaderEpoch: number): void;
  /**
   * Whether the log start offset is only a guess. It is a guess if log recovery, on this broker or on a leader, could not confirm that the
   * earlier records were deleted on purpose.
   */
  readonly isStartGuessed: boolean;
  /**
   * Marks this offset as a guessed log start offset: {@link isStartGuessed} is true while the log starts there. The mark is durable when
   * the promise resolves. @throws KafkaError
   */
  markGuessedStart(offset: bigint): Promise<void>;
  /**
   * Marks the log as corrupt if its start offset is a guess ({@link isStartGuessed}) and is above `offset`.
   * @throws CorruptLogError
   */
  assertStartsAtMost(offset: bigint): void;
  /**
   * Copies the records of an offset range, and possibly more, into a `-stray` directory. `to` is exclusive. The copy is durable when the
   * promise resolves.
   * @param evidence whether some of the records are known to be committed. If not, the copy is only a precaution
   */
  quarantine(range: { readonly from: bigint; readonly to: bigint }, reason: string, evidence: { isLoss: boolean }): Promise<void>;
  /** Registers a callback for when records are deleted: at the start by retention or DeleteRecords, or at the end by a truncation. */
  onRecordsRemoved(callback: () => void): void;
}

export interface UploadedOffsets {
  readonly endOffset: bigint;
  /** Like `stableOffset`, but confirmed: this broker has read the backup entry with this offset from the bucket. Default: 0. */
  readonly provenOffset?: bigint;
  /** All transactions with records below this offset have their marker in the bucket. */
  readonly stableOffset: bigint;
}

export interface AppendOptions {
  /** Current leader epoch of the partition, which is written into the header of each batch. */
  leaderEpoch: number;
  origin: Exclude<AppendOrigin, 'replication'>;
  /**
   * Finalized feature level of transaction.version. Needed only to append a transaction marker: since version 2 (KIP-890), the marker must
   * have a higher producer epoch than the records of its transaction.
   */
  transactionVersion?: number;
}

export interface AppendInfo {
  firstOffset: bigint;
  lastOffset: bigint;
  /** Append time if message.timestamp.type is LogAppendTime, otherwise -1. */
  logAppendTimeMs: number;
  logStartOffset: bigint;
  /**
   * True if the batch is a retry of an idempotent producer and the log already contains it. Nothing was appended, and the returned offsets
   * are those of the existing batch. The caller must still flush the log, because the existing batch may not be on disk yet.
   */
  duplicate: boolean;
}
