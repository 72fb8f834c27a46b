import assert from 'node:assert/strict';
import { ignoreError, type Logger } from '#platform';
import { buildEmptyBatch, KafkaError, minOffset, RecordBatch, recordBatchHeaderSize } from '#protocol';
import { assertOffsetsInOrder, NoSpaceError, type ReplicaLog } from '#storage';
import { type Contact, resolveDivergence } from './log-trust.ts';
import { type EpochEnd, truncationOffset } from './truncation.ts';

/** The leader's log lacks records that this replica knows to be committed. Nothing was truncated; an operator must decide what to do. */
export class CommittedRecordsMissingError extends KafkaError {
  constructor(message: string) {
    super('KAFKA_STORAGE_ERROR', message);
    this.name = 'CommittedRecordsMissingError';
  }
}

/** The leader and the leader epoch that a replica follows. */
export interface FollowedLeader {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  /** Whether this replica is in the ISR. Default: false. */
  readonly isInSync?: boolean;
  /** See `PartitionImage.uncleanLeaderEpoch`. Default: -1. */
  readonly uncleanLeaderEpoch?: number;
}

export interface FollowerOptions extends FollowedLeader {
  /**
   * Records at or above this offset are known to be uncommitted, so a truncation may discard them. If undefined, all truncated records are
   * quarantined, because they may have been committed.
   */
  readonly uncommittedFrom?: bigint | undefined;
  readonly log: ReplicaLog;
  readonly logger: Logger;
  /** The value of unclean.leader.election.enable for this topic. */
  readonly allowsUncleanLeaders: () => boolean;
  /** Called when the high watermark of this replica has advanced, so that consumers can read more records. */
  readonly onHighWatermark: () => void;
}

/** Records, high watermark and log start offset from a fetch response. */
export interface FetchedRecords {
  readonly records: Buffer;
  readonly highWatermark: bigint;
  readonly logStartOffset: bigint;
}

/**
 * Copies the log of one leader during one leader epoch. Truncates the records that the leader does not have, then appends the records that
 * the leader sends. A fetch response without a diverging epoch proves that this log is a prefix of the leader's log (P9). The high
 * watermark advances only after such a response.
 */
export class Follower {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly #uncleanLeaderEpoch: number;
  /**
   * The follower's progress in this leader epoch. The value stays `none` until the leader responds, because the metadata may be stale after
   * a restart.
   */
  contact: Contact = 'none';
  /**
   * The leader's log end offset, if the leader's log is a prefix of this log; otherwise -1. Set when a fetch response first reports the
   * divergence, and reset by the truncation.
   */
  commonEndOffset = -1n;
  #hasKeptStart = false;
  readonly #uncommittedFrom: bigint | undefined;
  readonly #log: ReplicaLog;
  readonly #logger: Logger;
  readonly #allowsUncleanLeaders: () => boolean;
  readonly #onHighWatermark: () => void;
  #hasEnded = false;
  #isBehind: boolean;
  /**
   * Number of the leader's latest compaction when this replica started to copy the log. The leader numbers only compactions that remove
   * tombstones. A later compaction may have removed tombstones that this replica has not fetched.
   */
  #copiedAfterCompaction = 0;

  constructor(options: FollowerOptions) {
    this.leaderId = options.leaderId;
    this.leaderEpoch = options.leaderEpoch;
    this.#uncleanLeaderEpoch = options.uncleanLeaderEpoch ?? -1;
    this.#uncommittedFrom = options.uncommittedFrom;
    this.#log = options.log;
    this.#logger = options.logger;
    this.#allowsUncleanLeaders = options.allowsUncleanLeaders;
    this.#onHighWatermark = options.onHighWatermark;
    this.#isBehind = !options.isInSync;
  }

  /** Whether the leader has committed records that this log lacks. */
  get isBehind(): boolean {
    return this.#isBehind;
  }

  /** Called when this replica becomes the leader or follows another leader. Later fetch responses must not change the log. */
  end(): void {
    this.#hasEnded = true;
  }

  /**
   * Appends record batches from the leader. The records are durable only after {@link ReplicaLog.flush}.
   * @throws KafkaError CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR
   */
  append({ records, highWatermark, logStartOffset }: FetchedRecords): void {
    this.#assertIsFollowing();
    const log = this.#log;
    log.assertStartsAtMost(logStartOffset);
    try {
      if (records.length > 0) log.appendAsFollower(trimEmptyBatch(records, log.logEndOffset), logStartOffset);
    } catch (error) {
      // The disk is full. If the leader has deleted old records, delete them here as well, to free space.
      if (error instanceof NoSpaceError) this.#updateOffsets(highWatermark, logStartOffset);
      throw error;
    }
    this.#updateOffsets(highWatermark, logStartOffset);
  }

  /** Advances the high watermark and the log start offset to those of the leader, but not beyond the end of this log. */
  #updateOffsets(highWatermark: bigint, logStartOffset: bigint): void {
    const log = this.#log;
    this.#isBehind = highWatermark > log.logEndOffset;
    if (!this.#isBehind) this.contact = 'caught up';
    const newHighWatermark = minOffset(highWatermark, log.logEndOffset);
    if (newHighWatermark > log.highWatermark) {
      log.highWatermark = newHighWatermark;
      this.#onHighWatermark();
    }
    assertOffsetsInOrder(log);
    const start = minOffset(logStartOffset, log.highWatermark);
    // Ignore errors: the next fetch response causes another attempt to raise the log start offset.
    if (start > log.logStartOffset) void log.incrementLogStartOffset(start).catch(ignoreError);
  }

  /**
   * Removes the records that the leader does not have, as {@link resolveDivergence} decides. This is durable when the promise resolves.
   * @param isInGap whether the leader has no batch at the offset where the logs diverge
   * @throws CommittedRecordsMissingError; KafkaError OFFSET_OUT_OF_RANGE if there is nothing to truncate
   */
  async truncate(epochEnd: EpochEnd, { isInGap, logStartOffset }: { isInGap: boolean; logStartOffset: bigint }): Promise<void> {
    this.#assertIsFollowing();
    const log = this.#log;
    // If the local log is empty, truncate to the leader's log start offset. In this case, the logs diverge in the tiered records. An empty
    // log has no leader epochs with which to find the exact offset.
    const offset = log.logStartOffset === log.logEndOffset ? logStartOffset : truncationOffset(log, epochEnd);
    // Throw, so that the fetcher backs off and warns. Otherwise the next fetch would get the same response.
    if (offset >= log.logEndOffset)
      throw new KafkaError('OFFSET_OUT_OF_RANGE', `${log.name} diverges from its leader, but has no records to truncate`);
    const { highWatermark, config, lastEpoch = -1 } = log;
    const hasAllOfLeader = offset === epochEnd.endOffset && (offset === 0n || log.epochs.epochOf(offset - 1n) === epochEnd.epoch);
    const lacksStart = log.isStartGuessed && log.logStartOffset > logStartOffset;
    const resolution = resolveDivergence({
      offset,
      highWatermark,
      uncommittedFrom: this.#uncommittedFrom,
      isInGap,
      isCompacted: config.cleanupPolicy.includes('compact'),
      isLossAccepted: lastEpoch < this.#uncleanLeaderEpoch || config.flush === 'os' || this.#allowsUncleanLeaders(),
      mayTakeOver: hasAllOfLeader && !lacksStart && this.commonEndOffset !== offset,
    });
    if (resolution.action === 'refuse') throw this.#missingRecordsError(offset);
    this.commonEndOffset = resolution.action === 'ask again' ? offset : -1n;
    if (!('quarantines' in resolution)) return;
    const copiesAgain = resolution.action === 'copy again';
    if (resolution.quarantines) await this.#quarantine(copiesAgain ? log.logStartOffset : offset, offset);
    if (this.#hasEnded) return;
    if (copiesAgain) return this.restartLogAt(logStartOffset);
    this.#logTruncation('the log diverged from the leader, truncating it', { from: log.logEndOffset, to: offset });
    await log.truncateTo(offset);
  }

  /**
   * Copies the leader's whole log again if the leader has compacted away tombstones that this replica had not fetched yet. Otherwise this
   * replica would keep deleted records (S10). Also saves `removedBefore`, which this replica needs if it becomes the leader. See {@link
   * ReplicaLog.purgedTombstones}.
   * @param compactionNumber sequence number of the leader's latest compaction that removed tombstones above the fetch offset
   * @param removedBefore the leader has removed tombstones only below this offset
   * @returns true if the log was restarted; if false, the caller can append the fetched records
   */
  async restartLogIfTombstonesMissing(compactionNumber: number, removedBefore: bigint, logStartOffset: bigint): Promise<boolean> {
    this.#assertIsFollowing();
    const log = this.#log;
    const isEmpty = log.logStartOffset === log.logEndOffset;
    if (!isEmpty && compactionNumber > this.#copiedAfterCompaction) {
      await this.restartLogAt(logStartOffset);
      return true;
    }
    if (isEmpty) this.#copiedAfterCompaction = Math.max(this.#copiedAfterCompaction, compactionNumber);
    if (removedBefore > log.purgedTombstones.endOffset) await log.compaction.saveTombstonePurge(removedBefore);
    return false;
  }

  /**
   * Deletes all records and restarts the log at the leader's log start offset. Used when the leader no longer has all records that follow
   * the end of this log.
   */
  restartLogAt(logStartOffset: bigint): Promise<void> {
    this.#assertIsFollowing();
    this.#logTruncation('the leader no longer has all records after the end of this log, copying the whole log again', {
      from: this.#log.logEndOffset,
      to: logStartOffset,
    });
    return this.#log.truncateFullyAndStartAt(logStartOffset);
  }

  /** Deletes all records, and restarts the log where the local log of the leader starts. The bucket has the earlier records (KIP-405). */
  restartAfterTieredRecords({ offset, producerSnapshot }: { readonly offset: bigint; readonly producerSnapshot: Buffer }): Promise<void> {
    this.#assertIsFollowing();
    const message = 'the next records are only in the bucket, copying only the local log of the leader';
    this.#logTruncation(message, { from: this.#log.logEndOffset, to: offset });
    return this.#log.truncateFullyAndStartAt(offset, producerSnapshot);
  }

  #missingRecordsError(offset: bigint): CommittedRecordsMissingError {
    const { name, highWatermark } = this.#log;
    return new CommittedRecordsMissingError(
      `${name}: the log of its leader, broker ${this.leaderId}, diverges at offset ${offset}, below the high watermark ${highWatermark}: the leader lacks ` +
        'committed records. Nothing was truncated. To set them aside and follow this leader, set unclean.leader.election.enable=true for the topic.',
    );
  }

  /**
   * Called when the leader has only guessed its log start offset, and cannot tell whether earlier records were deleted by retention or
   * lost. Quarantines the local records below that offset. Also marks the offset as guessed, so that future followers of this replica keep
   * their records too (C3).
   */
  async adoptGuessedStart(leaderLogStartOffset: bigint): Promise<void> {
    const { logStartOffset: from, logEndOffset } = this.#log;
    const to = minOffset(leaderLogStartOffset, logEndOffset);
    if (this.#hasKeptStart || from >= leaderLogStartOffset) return;
    const reason = `the leader, broker ${this.leaderId}, lacks offsets ${from} to ${to - 1n}. Retention has deleted them there, or they were lost`;
    if (from < to) await this.#log.quarantine({ from, to }, reason, { isLoss: true });
    await this.#log.markGuessedStart(leaderLogStartOffset);
    this.#hasKeptStart = true;
  }

  /**
   * Quarantines the log from `from` on. That counts as a loss only on evidence: a record was committed.
   * @param divergesAt the first offset that the leader lacks
   */
  #quarantine(from: bigint, divergesAt: bigint): Promise<void> {
    const { logEndOffset: to, highWatermark } = this.#log;
    const isLoss = divergesAt < highWatermark;
    const reason = isLoss
      ? `offsets ${divergesAt} to ${highWatermark - 1n} include committed records, but the leader, broker ${this.leaderId}, lacks them and may reuse these offsets`
      : `offsets ${from} to ${to - 1n} differ from the log of the leader, broker ${this.leaderId}. That is normal after a crash, and nothing shows that they were acknowledged`;
    return this.#log.quarantine({ from, to }, reason, { isLoss });
  }

  #assertIsFollowing(): void {
    assert(!this.#hasEnded, `${this.#log.name} no longer follows broker ${this.leaderId} in leader epoch ${this.leaderEpoch}`);
  }

  #logTruncation(message: string, { from, to }: { from: bigint; to: bigint }): void {
    const { leaderId, leaderEpoch } = this;
    this.#logger.info({ partition: this.#log.name, leaderId, leaderEpoch, from: String(from), to: String(to) }, message);
  }
}

/**
 * Shortens an empty first batch so that it starts at the log end offset. Salvaging a corrupt log replaces a whole damaged range with one
 * empty batch. A follower's log can therefore end in the middle of that batch.
 */
function trimEmptyBatch(records: Buffer, logEndOffset: bigint): Buffer {
  if (records.length < recordBatchHeaderSize) return records;
  const first = new RecordBatch(records, 0);
  if (first.recordCount > 0 || first.baseOffset >= logEndOffset || first.lastOffset < logEndOffset || !first.isValidCrc()) return records;
  const { lastOffset, partitionLeaderEpoch: leaderEpoch, maxTimestamp: timestamp } = first;
  const rest = buildEmptyBatch({ baseOffset: logEndOffset, endOffset: lastOffset + 1n, leaderEpoch, timestamp });
  return Buffer.concat([rest, records.subarray(first.sizeInBytes)]);
}
