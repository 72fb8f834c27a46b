import assert from 'node:assert/strict';
import type { TimeSlice } from '#platform';
import { KafkaError, type RecordBatch } from '#protocol';
import type { LogCompaction } from '../cleaner/log-compaction.ts';
import type { EpochEntry } from '../format/checkpoint-files.ts';
import { type CorruptLogError, NoSpaceError } from '../format/errors.ts';
import { partitionDirectoryName } from '../format/file-names.ts';
import { isCompacted, type LogConfig, segmentMsOf } from '../format/log-config.ts';
import type { AbortedTransaction } from '../format/transaction-index.ts';
import { reloadProducers } from '../producers/producer-reload.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import type { FileBatches } from '../read/file-batches.ts';
import type { TimestampedOffset } from '../read/log-reader.ts';
import { epochCheckpointFile, type RecoveredLog } from '../recovery/recovery.ts';
import { deleteExpiredSegments } from '../segment/retention.ts';
import type { Segment } from '../segment/segment.ts';
import type { AppendInfo, AppendOptions } from './append.ts';
import { newLog } from './empty-log.ts';
import type { LogHost } from './log-host.ts';
import { createLogParts, type LogParts, type SavedLogState } from './log-parts.ts';
import type { PartitionLogOptions } from './partition-log-options.ts';

/**
 * The log of one partition: a list of segments, of which the last one is active. Appends and truncations take effect immediately, but only in
 * memory and in the page cache. {@link flush} waits until all changes are on disk. All files have Kafka's format.
 */
export class PartitionLog {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string;
  readonly strict: boolean;
  readonly #host: LogHost;
  readonly #usesReserve: boolean;
  #config: LogConfig;
  #createdParts: LogParts | undefined;
  #highWatermark = 0n;
  #failure: KafkaError | undefined;
  /** Whether {@link close} is running its last flush, so that no more records may be appended. */
  #isClosing = false;
  /** Whether the disk was full when the setting changed to flush=os, so that some records may still be only in memory. */
  #mayHaveUnwrittenRecords = false;
  /** Log end offset at the last call of {@link saveIfIdle}. */
  #lastSeenEnd = -1n;
  #closed = false;
  #onRecordsRemoved: () => void = () => {};

  /** @param recovered state of the log after recovery; undefined for a new log */
  constructor(options: PartitionLogOptions, recovered?: RecoveredLog) {
    this.topic = options.topic;
    this.partition = options.partition;
    this.topicId = options.topicId;
    this.strict = options.strict;
    this.#host = options.host;
    this.#usesReserve = options.usesReserve;
    this.#config = options.config;
    if (recovered) {
      this.#highWatermark = recovered.logStartOffset;
      this.#createdParts = this.#createParts(recovered, options);
    }
  }

  /** The parts of the log. A new log gets them when it is used, because thousands of unused logs would need too much memory. */
  get #parts(): LogParts {
    if (!this.#createdParts) {
      const { directory } = this;
      const { disk, clock } = this.#host;
      const unused = { isDurable: false, cleanedOffset: undefined, purgedTombstonesBefore: 0n };
      this.#createdParts = this.#createParts(newLog({ disk, clock, directory, config: this.#config }), unused);
    }
    return this.#createdParts;
  }

  #createParts(recovered: RecoveredLog, saved: SavedLogState): LogParts {
    const parts = createLogParts(this, recovered, {
      ...saved,
      host: this.#host,
      usesReserve: this.#usesReserve,
      isClosed: () => this.#closed,
      assertUsable: () => this.#assertUsable(),
      created: () => this.#makeDurableWithoutFlush(),
      rolled: () => this.#flushClosedSegment(),
      startRaised: (offset) => {
        if (this.#highWatermark < offset) this.#highWatermark = offset;
        this.#onRecordsRemoved();
      },
    });
    if (!this.#closed) this.#host.addUsedLog(this);
    return parts;
  }

  /** Whether the log has never been used since it was created. */
  get isUnused(): boolean {
    return this.#createdParts === undefined;
  }

  /** Path of the partition directory. */
  get directory(): string {
    return `${this.#host.path}/${partitionDirectoryName(this.topic, this.partition)}`;
  }

  get compaction(): LogCompaction {
    return this.#parts.compaction;
  }

  /** Topic and partition of the log, such as `orders-3`. */
  get name(): string {
    return `${this.topic}-${this.partition}`;
  }

  get config(): LogConfig {
    return this.#config;
  }

  get logStartOffset(): bigint {
    return this.#createdParts?.start.offset ?? 0n;
  }

  /**
   * Registers a callback for when records are deleted: at the start of the log by retention or DeleteRecords, or at its end by a
   * truncation.
   */
  onRecordsRemoved(callback: () => void): void {
    this.#onRecordsRemoved = callback;
  }

  /** The offset that the next appended record gets. */
  get logEndOffset(): bigint {
    return this.#createdParts?.appender.logEndOffset ?? 0n;
  }

  /**
   * All records below this offset count as flushed. With flush=fsync they are on disk. With flush=os this is the log end offset, because
   * nothing waits for the disk. If the disk was full during a change to flush=os, earlier records still have to be flushed.
   */
  get flushedOffset(): bigint {
    return this.#needsNoFlush ? this.logEndOffset : (this.#createdParts?.durability.flushedOffset ?? 0n);
  }

  /** The log files contain all records below this offset, and were fsynced. After a crash, recovery checks only later records. */
  get recoveryPoint(): bigint {
    return this.#createdParts?.durability.recoveryPoint ?? 0n;
  }

  /**
   * The guarantee of {@link flush}. 'fsync': all records are on disk. 'os': they are only in the page cache, and a power failure may lose
   * them.
   */
  get durability(): 'fsync' | 'os' {
    return this.#config.flush;
  }

  /**
   * The high watermark, which replication sets. Retention never deletes records above the high watermark. The last stable offset passes a
   * transaction only when the transaction's marker is below the high watermark.
   */
  get highWatermark(): bigint {
    return this.#highWatermark;
  }

  set highWatermark(offset: bigint) {
    // Create the message only for a failure, because formatting offsets takes longer than the rest of this method.
    if (offset > this.logEndOffset)
      assert.fail(`the high watermark ${offset} of ${this.name} is above the log end offset ${this.logEndOffset}`);
    this.#highWatermark = offset;
  }

  /**
   * First offset of the oldest transaction that is open, or whose marker is not below the high watermark; undefined if there is no such
   * transaction. After a restart, this is the log start offset until the high watermark has reached the offset of the producer snapshot.
   */
  get firstUnstableOffset(): bigint | undefined {
    const producers = this.#createdParts?.producers;
    if (producers && this.#highWatermark < producers.knowsTransactionsFrom) return this.logStartOffset;
    const offset = producers?.firstUnstableOffset(this.#highWatermark);
    // Retention or DeleteRecords may have deleted the first records of the transaction.
    return offset !== undefined && offset < this.logStartOffset ? this.logStartOffset : offset;
  }

  /** The last stable offset. read_committed consumers read up to this offset. */
  get lastStableOffset(): bigint {
    const unstable = this.firstUnstableOffset;
    return unstable !== undefined && unstable < this.#highWatermark ? unstable : this.#highWatermark;
  }

  /** Leader epoch of the last batch in the log; undefined if the log has no leader epoch. */
  get lastEpoch(): number | undefined {
    return this.#createdParts?.epochs.latestEpoch;
  }

  get epochEntries(): readonly EpochEntry[] {
    return this.#createdParts?.epochs.entries ?? [];
  }

  /** Whether the log has a directory with files. A new log gets them with its first records. */
  get hasFiles(): boolean {
    return this.#createdParts?.files.exist ?? false;
  }

  /** Total size of all segments in bytes. */
  get size(): number {
    return this.#createdParts?.files.segments.reduce((bytes, segment) => bytes + segment.size, 0) ?? 0;
  }

  /** The error that makes the log unusable, for example because it is corrupt or closed; undefined if the log is usable. */
  get failure(): KafkaError | undefined {
    // Create this error only when needed, because thousands of logs may be closed at the same time.
    if (this.#closed) this.#failure ??= this.#closedError();
    return this.#failure;
  }

  /** The base offsets of all segments, in ascending order. */
  get segmentOffsets(): bigint[] {
    return this.#createdParts?.files.segments.map((segment) => segment.baseOffset) ?? [0n];
  }

  /**
   * Appends one batch of a producer, or several batches of a coordinator or of the metadata log's leader. Assigns offsets and the leader
   * epoch to the batches. The caller must have validated a producer's batch. Copies the buffer `records`.
   * @throws KafkaError MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH,
   * KAFKA_STORAGE_ERROR (a {@link NoSpaceError} if the disk is full) and others. In all cases, nothing was appended
   */
  append(records: Buffer, options: AppendOptions): AppendInfo {
    this.#assertUsable();
    return this.#parts.appender.append(records, options);
  }

  /** Checks that the disk accepts new records. @throws KafkaError KAFKA_STORAGE_ERROR while the disk is full or hangs */
  assertAcceptsRecords(): void {
    this.#parts.appender.assertAcceptsRecords();
  }

  /**
   * Appends batches that a follower has fetched from the leader, without changing them. Ignores an incomplete batch at the end. Accepts
   * offset gaps in any topic, because a topic may have been compacted under an earlier `cleanup.policy`.
   * @param leaderLogStartOffset log start offset of the leader. If this offset is above the end of this log, the first batch may start at
   * this offset
   * @throws KafkaError CORRUPT_MESSAGE if a batch is corrupt or starts below the log end offset. In this case, nothing was appended
   * @throws OffsetGapError at the first gap of a log. Nothing was appended; call `compaction.allowOffsetGaps` and retry
   * @throws KafkaError KAFKA_STORAGE_ERROR. Some batches may have been appended before the error
   * @throws LogStartWithinBatchError if the leader's log start offset is within a batch, and this log has no records from that offset on
   */
  appendAsFollower(records: Buffer, leaderLogStartOffset = 0n): AppendInfo {
    this.#assertUsable();
    return this.#parts.appender.appendAsFollower(records, leaderLogStartOffset);
  }

  /**
   * Resolves when all records below the log end offset count as flushed; see {@link flushedOffset}. With flush=os, this is usually immediately.
   * @throws KafkaError KAFKA_STORAGE_ERROR after a failed fsync, which also takes the data directory offline
   */
  flush(): Promise<void> {
    if (this.failure) return Promise.reject(this.failure);
    return this.#needsNoFlush || !this.#createdParts ? Promise.resolve() : this.#createdParts.durability.flush();
  }

  /** Whether all records count as flushed because of flush=os. */
  get #needsNoFlush(): boolean {
    if (this.durability !== 'os') return false;
    if (this.#mayHaveUnwrittenRecords) this.#mayHaveUnwrittenRecords = this.#parts.files.hasUnwrittenRecords;
    return !this.#mayHaveUnwrittenRecords;
  }

  /** Fsyncs all files of the log, including the indexes of closed segments. {@link flush} may only write to the journal. */
  syncFiles(): Promise<void> {
    return this.#parts.durability.syncFiles();
  }

  /** Fsyncs only the records of the log that are in the page cache, not the indexes of closed segments. */
  async syncRecords(): Promise<void> {
    if (!this.#closed && !this.#parts.durability.isFullySynced) await this.#parts.files.syncRecords();
  }

  /**
   * Appends records from the journal that are missing from the log after a crash. They may stay in memory until {@link writeNow}.
   * @throws NoSpaceError if the disk has no space for a new segment file
   */
  restore(records: Buffer): void {
    this.#parts.appender.restore(records);
  }

  /** Writes all records to the page cache. @throws NoSpaceError */
  writeNow(): void {
    if (!this.#closed) this.#parts.files.writeNow();
  }

  /** Call this if the journal keeps the restored records, because the disk has no space for them in the log files. */
  restoredInMemory(): void {
    this.#parts.durability.restoredInMemory();
  }

  /**
   * Reads whole batches, starting with the batch that contains `fetchOffset`. Returns an empty buffer if `fetchOffset` is the log end
   * offset. If `atLeastOne` is true, returns the first batch even if it is larger than `maxBytes`, so that a consumer always makes progress
   * (KIP-74). Batches that are not in the tail cache are read from disk, and their checksums are verified.
   * @param maxBytes maximum size of all batches together, headers included
   * @param upTo the last stable offset or high watermark: only batches that end before this offset are returned
   * @throws KafkaError OFFSET_OUT_OF_RANGE outside logStartOffset..logEndOffset; KAFKA_STORAGE_ERROR if the file is corrupt
   */
  read(fetchOffset: bigint, maxBytes: number, upTo: bigint, atLeastOne = true): Buffer | Promise<Buffer> {
    if (this.failure) throw this.failure;
    if (fetchOffset < this.logStartOffset || fetchOffset > this.logEndOffset) {
      throw new KafkaError(
        'OFFSET_OUT_OF_RANGE',
        `offset ${fetchOffset} is out of range: ${this.name} has offsets ${this.logStartOffset} to ${this.logEndOffset}`,
      );
    }
    if (fetchOffset >= upTo || fetchOffset === this.logEndOffset) return Buffer.alloc(0);
    return this.#parts.tail.read(fetchOffset, maxBytes, upTo, atLeastOne) ?? this.#readFromFile(fetchOffset, maxBytes, upTo, atLeastOne);
  }

  /**
   * Finds batches for {@link read} that a connection can send directly from the page cache. Call this only with an offset that exists.
   * Returns undefined if the batches must be read instead, for example because their checksums were never verified.
   */
  findInPageCache(fetchOffset: bigint, maxBytes: number, upTo: bigint): FileBatches | undefined {
    return this.failure ? undefined : this.#createdParts?.reader.findInPageCache({ fetchOffset, maxBytes, upTo });
  }

  /**
   * Reads and verifies old batches, so that {@link findInPageCache} finds them. Errors are left to the next {@link read}.
   * @param upTo the last stable offset or high watermark, as for {@link read}
   * @returns undefined if there is nothing to wait for
   */
  loadIntoPageCache(fetchOffset: bigint, maxBytes: number, upTo = this.logEndOffset): Promise<unknown> | undefined {
    if (this.failure || fetchOffset < this.logStartOffset || fetchOffset >= upTo) return undefined;
    return this.#createdParts?.reader.loadIntoPageCache({ fetchOffset, maxBytes, upTo });
  }

  /** Marks records that the page cache has evicted as unverified, so that {@link findInPageCache} does not return them. */
  async forgetEvicted(slice: TimeSlice): Promise<void> {
    await this.#createdParts?.reader.forgetEvicted(slice);
  }

  /**
   * Finds the end offset of a leader epoch, for an OffsetForLeaderEpoch response. If the log has no records of this epoch, returns the next
   * lower epoch in the log and its end offset. Returns undefined if the requested epoch is above all epochs in the log.
   */
  endOffsetForEpoch(epoch: number): { leaderEpoch: number; endOffset: bigint } | undefined {
    return this.#createdParts?.epochs.endOffsetFor(epoch, this.logEndOffset);
  }

  /** The leader epoch in which the record at `offset` was appended; undefined below the first known epoch. */
  epochOf(offset: bigint): number | undefined {
    return this.#createdParts?.epochs.epochOf(offset);
  }

  /** Finds the first record whose timestamp is at least `timestamp`; undefined if there is none. */
  async offsetForTimestamp(timestamp: bigint): Promise<TimestampedOffset | undefined> {
    return this.#unlessFailed(await this.#parts.reader.offsetForTimestamp(timestamp));
  }

  /** Finds the first record that has the maximum timestamp of the log; undefined if the log is empty. */
  async offsetOfMaxTimestamp(): Promise<TimestampedOffset | undefined> {
    return this.#unlessFailed(await this.#parts.reader.offsetOfMaxTimestamp());
  }

  /** A search ends without a result when the log is closed. This does not mean that there is no such record. */
  #unlessFailed<Result>(result: Result): Result {
    if (this.failure) throw this.failure;
    return result;
  }

  /** The states of all active idempotent and transactional producers, as DescribeProducers returns them. */
  activeProducers(): ProducerState[] {
    return [...(this.#createdParts?.producers.producers ?? [])];
  }

  /** Whether the producer has an open transaction that it started with this producer epoch. */
  hasOpenTransaction(producerId: bigint, producerEpoch: number): boolean {
    const state = this.#createdParts?.producers.get(producerId);
    return state !== undefined && state.producerEpoch === producerEpoch && state.currentTxnFirstOffset >= 0n;
  }

  /** Returns true if the batch is a retry of an idempotent producer and the log already contains it. */
  isDuplicate(batch: RecordBatch): boolean {
    return this.#createdParts?.producers.duplicateOf(batch) !== undefined;
  }

  hasProducer(producerId: bigint): boolean {
    return this.#createdParts?.producers.get(producerId) !== undefined;
  }

  /** Returns the aborted transactions with records between the two offsets, in the order of their abort markers. */
  abortedTransactions(from: bigint, upTo: bigint): AbortedTransaction[] {
    const isBetween = ({ firstOffset, lastOffset }: AbortedTransaction) => lastOffset >= from && firstOffset < upTo;
    return this.#createdParts?.files.segments.flatMap((segment) => segment.abortedTransactions.filter(isBetween)) ?? [];
  }

  /**
   * Truncates the log to `offset`. A batch that contains `offset` is removed completely. Readers see the truncation immediately. The truncation
   * is durable when the promise resolves. Wait for the promise before the next append. Otherwise, after a crash, recovery could report the
   * log as corrupt.
   */
  truncateTo(offset: bigint): Promise<void> {
    this.#assertUsable();
    if (offset >= this.logEndOffset) {
      // Remove leader epochs without records at the end of the log, because the leader may not know them.
      this.#createdParts?.epochs.truncateFromEnd(offset);
      // Wait for an earlier truncation that may not be on disk yet.
      return this.#createdParts?.files.hasNoPendingChanges === false ? this.syncFiles() : Promise.resolve();
    }
    if (offset < this.logStartOffset) return this.truncateFullyAndStartAt(offset);
    this.#assertNotReplacingAbove(offset);
    const { files, reader, appender, epochs, tail, producers } = this.#parts;
    const index = files.segments.findLastIndex((segment) => segment.baseOffset <= offset);
    const { position, baseOffset } = reader.positionOf(files.segments[index]!, offset);
    // The log start offset may be in the middle of a batch. If this batch is removed, the log is empty.
    if (baseOffset < this.logStartOffset) return this.truncateFullyAndStartAt(this.logStartOffset);
    files.truncate(index, baseOffset, position);
    const previousEnd = this.logEndOffset;
    appender.logEndOffset = baseOffset;
    epochs.truncateFromEnd(baseOffset);
    tail.truncateTo(baseOffset);
    reloadProducers(producers, files, baseOffset, this.#host.clock.now());
    return this.#finishTruncation(previousEnd);
  }

  /**
   * Deletes all records. The next appended record gets `offset`. Wait for the promise before the next append, as after {@link truncateTo}.
   */
  truncateFullyAndStartAt(offset: bigint): Promise<void> {
    this.#assertUsable();
    this.#assertNotReplacingAbove(-1n);
    const { files, start, appender, epochs, tail, producers } = this.#parts;
    files.replaceAllSegments(offset);
    start.resetTo(offset);
    const previousEnd = this.logEndOffset;
    appender.logEndOffset = offset;
    this.#highWatermark = offset;
    epochs.clear();
    tail.clear();
    files.deleteSnapshotsAbove(undefined);
    producers.reset(offset, this.#host.clock.now());
    return this.#finishTruncation(previousEnd);
  }

  /**
   * Raises the log start offset for DeleteRecords, so that earlier records can no longer be read. Durable when the promise resolves.
   * @throws KafkaError OFFSET_OUT_OF_RANGE if `offset` is above the high watermark
   */
  async incrementLogStartOffset(offset: bigint): Promise<void> {
    if (offset > this.#highWatermark) {
      throw new KafkaError(
        'OFFSET_OUT_OF_RANGE',
        `the log start offset of ${this.name} cannot be ${offset}, because the high watermark is ${this.#highWatermark}`,
      );
    }
    await this.#raiseLogStart(offset);
  }

  /** Deletes all records of the metadata log below `offset`, because a snapshot contains them. */
  deleteRecordsBefore(offset: bigint): Promise<void> {
    assert(
      offset <= this.logEndOffset,
      `cannot delete the records of ${this.name} below offset ${offset}, because its log end offset is ${this.logEndOffset}`,
    );
    return this.#raiseLogStart(offset);
  }

  updateConfig(config: LogConfig): void {
    this.#config = config;
    this.#writeWithoutFlush();
    if (isCompacted(config)) this.compaction.allowOffsetGapsInBackground();
    this.#makeDurableWithoutFlush();
  }

  /** Whether the log still has all these segments, and they are completely on disk. */
  hasSyncedSegments(segments: readonly Segment[]): boolean {
    return this.failure === undefined && this.#createdParts?.files.hasSyncedSegments(segments) === true;
  }

  /** Removes the states of idle producers. Returns the number of those that remain. */
  expireProducers(now: number, maxIdleMs: number): number {
    const producers = this.#createdParts?.producers;
    producers?.expire(now, maxIdleMs);
    return producers?.count ?? 0;
  }

  /**
   * Deletes the segments that exceed retention.ms or retention.bytes and are completely below the high watermark.
   * @param now wall-clock time in milliseconds since 1970
   * @returns the number of deleted segments
   */
  async applyRetention(now: number): Promise<number> {
    if (this.#failure || this.#closed || this.isUnused) return 0;
    this.#parts.producers.expire(now, this.#config.producerIdExpirationMs);
    return deleteExpiredSegments(this, now, {
      logger: this.#host.logger,
      roll: () => this.#roll(now),
      raiseLogStart: (offset) => this.#raiseLogStart(offset, { evenIfFull: true }),
      deleteUnused: () => this.#parts.start.deleteSegmentsBelow(),
    });
  }

  /**
   * Rolls the active segment if it is older than segment.ms, even if no more records are appended.
   * @returns whether a segment was rolled
   */
  rollIfDue(now: number): boolean {
    if (this.#failure || this.#closed || this.isUnused) return false;
    const { active } = this.#parts.files;
    if (active.size === 0 || active.age(BigInt(Math.trunc(now)), now) <= segmentMsOf(this.#config) - active.rollJitterMs) return false;
    this.#roll(now);
    return true;
  }

  /** Rolls the active segment, unless it is empty. */
  roll(): void {
    this.#assertUsable();
    this.#roll(this.#host.clock.now());
  }

  /** Closes the log after a last flush, which includes indexes and a producer snapshot. */
  async close(): Promise<void> {
    if (this.#closed) return;
    this.#isClosing = true;
    if (!this.#failure && this.#createdParts) {
      await this.#saveAll(this.#createdParts);
      await this.saveEpochs();
    }
    this.halt();
  }

  /**
   * Does the last flush of {@link close} in advance if nothing was appended since the previous call. Otherwise, a clean shutdown with
   * thousands of logs would take many seconds.
   * @returns whether anything was written
   */
  async saveIfIdle(): Promise<boolean> {
    const isIdle = this.logEndOffset === this.#lastSeenEnd;
    this.#lastSeenEnd = this.logEndOffset;
    const parts = this.#createdParts;
    if (!isIdle || this.strict || this.#isClosing || this.#closed || this.#failure || !parts?.files.exist || parts.files.isTruncating)
      return false;
    const hasChanges = await this.#saveAll(parts);
    // The last flush of close() must still write the indexes, because recovery trusts them after a clean shutdown.
    if (!this.#isClosing) parts.files.keepActiveIndexesInMemory();
    return hasChanges;
  }

  /** Fsyncs the log with its indexes and a producer snapshot. @returns false if everything was on disk already */
  async #saveAll({ files, durability }: LogParts): Promise<boolean> {
    const hasChanges = files.prepareClose(this.logEndOffset) || !durability.isFullySynced;
    if (hasChanges) await this.syncFiles();
    return hasChanges;
  }

  /** Closes all files without a flush, as if the broker had crashed. */
  halt(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#createdParts?.files.close();
    this.#createdParts?.reader.close();
    this.#createdParts?.tail.clear();
  }

  /** Whether the leader epochs have changed since {@link saveEpochs} wrote them. */
  get hasUnsavedEpochs(): boolean {
    return this.#createdParts?.epochs.hasUnsavedChanges === true && !this.#closed;
  }

  /** Writes and fsyncs the leader epoch checkpoint, if the leader epochs have changed. */
  async saveEpochs(): Promise<void> {
    if (!this.hasUnsavedEpochs) return;
    try {
      await this.#parts.epochs.save(this.#host.disk, `${this.directory}/${epochCheckpointFile}`);
    } catch (error) {
      // Ignore errors of a closed log, because its directory may have been renamed.
      if (!this.#closed) throw error;
    }
  }

  /**
   * Creates the files of a new log, and fsyncs its directory and topic id. Otherwise, the first append creates them, and the first flush
   * fsyncs them.
   * @throws KafkaError KAFKA_STORAGE_ERROR
   */
  async makeDurable(): Promise<void> {
    this.#parts.files.create();
    await this.#parts.durability.makePartitionDurable();
  }

  /** Call this when the directory of the partition was durably deleted or renamed, so that the journal does not restore the records. */
  deleted(): void {
    this.#createdParts?.durability.deleted();
  }

  /** Fsyncs the directory and topic id of the partition with flush=os, because the log may never be flushed. */
  #makeDurableWithoutFlush(): void {
    // Ignore errors. Either the error has taken the data directory offline, or the next change to the topic's settings retries the fsync.
    if (this.durability === 'os' && this.hasFiles) this.#parts.durability.makePartitionDurable().catch(() => {});
  }

  /**
   * With flush=os, records count as flushed when they are in the page cache. Some may be only in memory if the setting was flush=fsync before.
   */
  #writeWithoutFlush(): void {
    if (this.durability !== 'os' || this.failure || !this.hasFiles) return;
    try {
      this.#parts.files.writeNow();
    } catch {
      // Either the error has taken the data directory offline, or the records are written later. Until then, they must be flushed.
      this.#mayHaveUnwrittenRecords = true;
    }
  }

  #roll(now: number): void {
    const { files } = this.#parts;
    const previousSegment = files.active;
    files.roll(this.logEndOffset, now);
    if (files.active !== previousSegment) this.#flushClosedSegment();
  }

  /** Flushes in the background after a segment was rolled, to write its indexes and to advance the recovery point. */
  #flushClosedSegment(): void {
    this.syncFiles().then(
      () => this.#host.saveRecoveryPoints().catch(() => {}),
      () => {},
    );
  }

  async #finishTruncation(previousEnd: bigint): Promise<void> {
    this.#parts.reader.invalidate();
    this.#parts.durability.truncated(previousEnd);
    this.compaction.countTruncation(this.logEndOffset);
    if (this.#highWatermark > this.logEndOffset) {
      const { name: partition } = this;
      const offsets = { from: String(this.#highWatermark), to: String(this.logEndOffset) };
      this.#host.logger.warn({ partition, ...offsets }, 'the log was truncated below its high watermark: committed records were lost');
      this.#highWatermark = this.logEndOffset;
    }
    this.#onRecordsRemoved();
    await this.syncFiles();
  }

  async #raiseLogStart(offset: bigint, options?: { evenIfFull: boolean }): Promise<void> {
    this.#assertUsable();
    const { durability, start } = this.#parts;
    try {
      await durability.syncBatchAt(offset);
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      // The newest records cannot be written to the log file. Delete earlier records first, which frees some space.
      const { syncedOffset } = durability;
      if (syncedOffset < offset) await start.raise(syncedOffset, { evenIfFull: true });
      await durability.syncBatchAt(offset);
    }
    if (offset > this.logEndOffset) throw new KafkaError('OFFSET_OUT_OF_RANGE', `${this.name} was truncated below offset ${offset}`);
    await start.raise(offset, options);
  }

  async #readFromFile(fetchOffset: bigint, maxBytes: number, upTo: bigint, atLeastOne: boolean): Promise<Buffer> {
    const bytes = await this.#parts.reader.read({ fetchOffset, maxBytes, upTo, atLeastOne });
    // The log has changed during the read. Check the fetch offset again, because it may no longer exist.
    return bytes ?? this.read(fetchOffset, maxBytes, upTo, atLeastOne);
  }

  /**
   * Rejects a truncation of segments whose files are being replaced by a compacted copy. The caller can retry soon, because the replacement
   * takes only three fsyncs.
   */
  #assertNotReplacingAbove(offset: bigint): void {
    if (this.#createdParts?.files.isReplacingAbove(offset))
      throw new KafkaError(
        'KAFKA_STORAGE_ERROR',
        `${this.name} cannot be truncated to offset ${offset} now, because the log cleaner is replacing a segment`,
      );
  }

  #assertUsable(): void {
    if (this.failure) throw this.failure;
    this.#host.assertOnline();
    if (this.#isClosing) throw this.#closedError();
  }

  #closedError(): KafkaError {
    return new KafkaError('KAFKA_STORAGE_ERROR', `The log ${this.name} is closed`);
  }

  /** Marks the log as corrupt. All later operations fail with this error. */
  markCorrupt(error: CorruptLogError): void {
    this.#failure = this.failure ?? error;
    this.#host.logger.error({ partition: this.name, file: error.path }, error.message);
  }
}
