import assert from 'node:assert/strict';
import { KafkaError, type RecordBatch } from '#protocol';
import type { LogCompaction } from '../cleaner/log-compaction.ts';
import type { EpochCache } from '../format/epoch-cache.ts';
import type { LogConfig } from '../format/log-config.ts';
import type { ProducerBatch, ProducerStates } from '../producers/producer-state.ts';
import type { PartitionTail } from '../read/tail-cache.ts';
import type { LogFiles } from '../segment/log-files.ts';
import type { Segment } from '../segment/segment.ts';
import type { AppendInfo, AppendOptions } from './append.ts';
import { assertContiguousOffsets, checkBatchSize, splitBatches, splitFetchedBatches } from './append-checks.ts';
import type { LogHost } from './log-host.ts';

export interface LogAppenderOptions {
  /** Name of the log, such as `orders-3`. */
  readonly name: string;
  readonly host: LogHost;
  /**
   * Whether the log may use the disk space that is reserved for metadata and committed offsets. True for the metadata log and internal
   * topics.
   */
  readonly usesReserve: boolean;
  readonly config: () => LogConfig;
  readonly logStartOffset: () => bigint;
  readonly files: LogFiles;
  readonly tail: PartitionTail;
  readonly epochs: EpochCache;
  readonly producers: ProducerStates;
  readonly compaction: LogCompaction;
  /** Called after each append, with the log end offset before it. The records must be copied, because their buffer may be freed. */
  readonly appended: (records: Buffer, from: bigint) => void;
  /** Called after an append has rolled a new segment. */
  readonly rolled: () => void;
  /** Log end offset after recovery. */
  readonly logEndOffset: bigint;
}

/**
 * Appends record batches to one log. On the leader, the batches come from producers and coordinators, and get their offsets here. On a
 * follower, the batches were fetched from the leader. Checks and updates the leader epochs and producer states.
 */
export class LogAppender {
  /** The offset that the next appended record gets. A truncation lowers it. */
  logEndOffset: bigint;
  readonly #options: LogAppenderOptions;

  constructor(options: LogAppenderOptions) {
    this.#options = options;
    this.logEndOffset = options.logEndOffset;
  }

  /** Appends batches of a producer, a coordinator or the Raft leader; see PartitionLog.append. */
  append(records: Buffer, options: AppendOptions): AppendInfo {
    const { name, host, usesReserve, tail, producers, epochs, rolled } = this.#options;
    const config = this.#options.config();
    const { origin, leaderEpoch } = options;
    const now = host.clock.now();
    const received = splitBatches(records);
    const first = received[0];
    assert(first, 'an append needs a record batch');
    if (origin === 'client') {
      assert(received.length === 1, 'a producer appends one record batch at a time');
      const duplicate = first.producerId < 0n ? undefined : producers.duplicateOf(first);
      if (duplicate) return this.#duplicateInfo(duplicate);
    }
    for (const batch of received) if (batch.producerId >= 0n) producers.check(batch, origin, options.transactionVersion);
    if (options.hasAssignedOffsets) assertContiguousOffsets(received, this.logEndOffset);
    if (origin === 'client' && !usesReserve) host.monitor.allocateForRecords(records.length);
    if (origin === 'coordinator') for (const { sizeInBytes } of received) checkBatchSize(sizeInBytes, config);
    if (records.length > config.segmentBytes) {
      throw new KafkaError(
        'RECORD_LIST_TOO_LARGE',
        `The record batches have ${records.length} bytes, but segment.bytes allows only ${config.segmentBytes}`,
      );
    }
    if (leaderEpoch < (epochs.latestEpoch ?? -1))
      assert.fail(`${name} already has leader epoch ${epochs.latestEpoch}, so records of leader epoch ${leaderEpoch} cannot be appended`);
    const stampTime = config.messageTimestampType === 'LogAppendTime' && origin !== 'raft-leader';
    const firstOffset = this.logEndOffset;
    const staged = tail.stage(records);
    const batches = splitBatches(staged);
    let offset = firstOffset;
    for (const batch of batches) {
      batch.assignOffsets(offset, leaderEpoch);
      if (stampTime) batch.setLogAppendTime(now);
      offset = batch.lastOffset + 1n;
    }
    if (this.#write(staged, batches, now)) rolled();
    return {
      firstOffset,
      lastOffset: offset - 1n,
      logAppendTimeMs: stampTime ? now : -1,
      logStartOffset: this.#options.logStartOffset(),
      duplicate: false,
    };
  }

  /** Appends batches that a follower has fetched from the leader; see PartitionLog.appendAsFollower. */
  appendAsFollower(records: Buffer, leaderLogStartOffset: bigint): AppendInfo {
    const { host, usesReserve, compaction, epochs, logStartOffset, rolled } = this.#options;
    if (records.length > 0 && !usesReserve) host.monitor.allocateForRecords(records.length);
    const now = host.clock.now();
    const isEmpty = logStartOffset() === this.logEndOffset || leaderLogStartOffset >= this.logEndOffset;
    const batches = splitFetchedBatches(records, {
      logEndOffset: this.logEndOffset,
      lastEpoch: epochs.latestEpoch ?? -1,
      gaps: compaction.hasGaps,
      isEmpty,
    });
    const firstOffset = batches[0]?.baseOffset ?? this.logEndOffset;
    if (this.#writeAll(records, batches, now)) rolled();
    return {
      firstOffset,
      lastOffset: this.logEndOffset - 1n,
      logAppendTimeMs: -1,
      logStartOffset: logStartOffset(),
      duplicate: false,
    };
  }

  /** Appends batches from the journal that are missing from the log. They are written to the log file later. */
  restore(records: Buffer): void {
    this.#writeAll(records, splitBatches(records), this.#options.host.clock.now(), true);
  }

  /** @throws KafkaError KAFKA_STORAGE_ERROR while the disk is full or hangs */
  assertAcceptsRecords(): void {
    if (!this.#options.usesReserve) this.#options.host.monitor.allocateForRecords(0);
  }

  /** Appends as many batches with one write as fit into the segment. @returns whether a segment was rolled */
  #writeAll(records: Buffer, batches: readonly RecordBatch[], now: number, isInJournal = false): boolean {
    const { files, tail } = this.#options;
    const { segmentBytes } = this.#options.config();
    let hasRolled = false;
    for (let next = 0; next < batches.length; ) {
      const from = next;
      let bytes = 0;
      do bytes += batches[next++]!.sizeInBytes;
      while (next < batches.length && files.active.size + bytes + batches[next]!.sizeInBytes <= segmentBytes);
      const start = batches[from]!.position;
      const staged = tail.stage(records.subarray(start, start + bytes));
      if (this.#write(staged, splitBatches(staged), now, isInJournal)) hasRolled = true;
    }
    return hasRolled;
  }

  /** @returns whether a segment was rolled */
  #write(staged: Buffer, batches: readonly RecordBatch[], now: number, isInJournal = false): boolean {
    const { files, tail, epochs, producers } = this.#options;
    const previousEnd = this.logEndOffset;
    const previousSegment = files.active;
    let segment: Segment;
    try {
      segment = files.append(staged, tail.stagedMemory, batches, now, this.logEndOffset, isInJournal);
    } catch (error) {
      tail.discard();
      throw error;
    }
    tail.publish(batches);
    for (const batch of batches) {
      // After an offset gap, the first offset of the leader epoch is unknown, so use the start of the gap.
      // If this start offset is too low, followers only truncate more records than necessary.
      // If the start offset were too high, the logs of followers could diverge from the leader's log.
      epochs.assign(batch.partitionLeaderEpoch, this.logEndOffset);
      this.logEndOffset = batch.lastOffset + 1n;
      const aborted = producers.apply(batch, now);
      if (aborted) segment.abortedTransactions.push(aborted);
    }
    this.#options.appended(staged, previousEnd);
    return segment !== previousSegment;
  }

  #duplicateInfo({ lastOffset, offsetDelta, timestamp }: ProducerBatch): AppendInfo {
    return {
      firstOffset: lastOffset - BigInt(offsetDelta),
      lastOffset,
      logAppendTimeMs: this.#options.config().messageTimestampType === 'LogAppendTime' ? Number(timestamp) : -1,
      logStartOffset: this.#options.logStartOffset(),
      duplicate: true,
    };
  }
}
