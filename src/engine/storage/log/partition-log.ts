import assert from 'node:assert/strict';
import { background } from '#platform';
import { buildEmptyBatch, KafkaError, maxOffset, minOffset, RecordBatch } from '#protocol';
import { awaitLater, type Waiter } from '#util';
import { type FlushListener, LogFlusher } from '../durability/flusher.ts';
import { type EpochEntry, epochCheckpointFile } from '../format/checkpoint-files.ts';
import { EpochCache } from '../format/epoch-cache.ts';
import { writeEpochStamp } from '../format/epoch-stamp.ts';
import { CorruptLogError, LaterEpochError, NoSpaceError } from '../format/errors.ts';
import { partitionDirectoryName } from '../format/file-names.ts';
import { isCompacted, type LogConfig } from '../format/log-config.ts';
import { decodeProducerSnapshot, encodeProducerSnapshot } from '../format/producer-snapshot.ts';
import { reloadProducers } from '../producers/producer-reload.ts';
import { type ProducerBatch, ProducerStates } from '../producers/producer-state.ts';
import { type LogRead, LogReader, type ReadRequest, type RecordsFor } from '../read/log-reader.ts';
import type { PartitionTail } from '../read/tail-cache.ts';
import type { RecoveredLog } from '../recovery/recover-log.ts';
import type { DamageScanOptions } from '../segment/damage-scan.ts';
import { describeOffsets } from '../segment/damaged-ranges.ts';
import { maxRelativeOffset, type Segment } from '../segment/segment.ts';
import type { SegmentView } from '../segment/segment-view.ts';
import { closedLogError, Segments } from '../segment/segments.ts';
import { checkBatchSize, splitBatches, splitFetchedBatches } from './append-checks.ts';
import type { AppendInfo, AppendOptions, ReplicaLog, UploadedOffsets } from './log.ts';
import { LogCompaction, type SavedCompaction } from './log-compaction.ts';
import type { LogHost } from './log-host.ts';
import {
  describeExpiredSegments,
  findExpiredSegments,
  formatTimestamp,
  type Retention,
  retentionOf,
  totalSizeConfig,
  withCap,
} from './retention.ts';
import { chooseSegmentBytes, minSegmentBytes } from './segment-size.ts';

export interface PartitionLogOptions {
  readonly host: LogHost;
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string;
  readonly config: LogConfig;
  /** See LogDirectoryOptions.isStrict. */
  readonly strict: boolean;
  /** See LogDirectoryOptions.usesReserve. */
  readonly usesReserve: boolean;
  /** Called when the log is used for the first time. Periodic tasks have nothing to do before that. */
  readonly used: (log: PartitionLog) => void;
}

interface LogParts {
  readonly segments: Segments;
  readonly epochs: EpochCache;
  readonly producers: ProducerStates;
  readonly tail: PartitionTail;
  readonly reader: LogReader;
  readonly flusher: LogFlusher;
  readonly compaction: LogCompaction;
}

/** A log reports deletions because of a size limit at most this often. A fast producer causes many in each second. */
const sizeReportMs = 60_000;

const nothingUploaded: UploadedOffsets = { endOffset: 0n, stableOffset: 0n };

/** The empty components (`LogParts`) that all unused logs of a data directory share. They are never modified. */
const unusedParts = new WeakMap<LogHost, LogParts>();

/**
 * The log of one partition, in Kafka's format. {@link Segments} owns its files, and {@link LogFlusher} makes them durable. This class keeps
 * the derived state consistent with the records: leader epochs, producer states, the tail cache and the high watermark. log.ts documents
 * the methods.
 */
export class PartitionLog implements ReplicaLog {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string;
  readonly strict: boolean;
  uploaded: UploadedOffsets | undefined;
  tiering: ReplicaLog['tiering'] = 'off';
  readonly #host: LogHost;
  readonly #usesReserve: boolean;
  /**
   * Called when the log is first used, and undefined afterwards. Until then, the log shares one `LogParts` with all other unused logs,
   * because thousands of instances would need too much memory.
   */
  #used: PartitionLogOptions['used'] | undefined;
  /** The components of this log. An unused log shares them with other logs, so call {@link #ownParts} before changing them. */
  #parts: LogParts;
  #config: LogConfig;
  #highWatermark: bigint;
  #failure: KafkaError | undefined;
  /** The state is 'closing' during the final flush. No more records may be appended from then on. */
  #state: 'open' | 'closing' | 'closed' = 'open';
  /** Log end offset at the last call of {@link saveIfIdle}. */
  #lastSeenEnd = -1n;
  #onRecordsRemoved: (() => void) | undefined;
  /** Log start offsets that are only guesses: recovery, on this broker or on a leader, took them from the first segment that it found. */
  #guessedStarts: readonly bigint[] | undefined;
  /** The log start offset that log.retention.total.size has last caused. */
  #cappedStart: bigint | undefined;
  /** The last log message about retention: its setting, and its monotonic time. */
  #lastReport: { readonly reason: string; readonly at: number } | undefined;

  /** @param recovered undefined for a new log */
  constructor(options: PartitionLogOptions, recovered?: RecoveredLog & SavedCompaction) {
    const { host, used } = options;
    this.topic = options.topic;
    this.partition = options.partition;
    this.topicId = options.topicId;
    this.strict = options.strict;
    this.uploaded = host.hasBucket && !options.strict ? nothingUploaded : undefined;
    this.#host = host;
    this.#usesReserve = options.usesReserve;
    this.#config = options.config;
    this.#highWatermark = recovered?.logStartOffset ?? 0n;
    this.#guessedStarts = recovered?.isStartGuessed ? [recovered.logStartOffset] : undefined;
    if (recovered) {
      this.#parts = this.#createParts(recovered);
      used(this);
      if (this.segments.damagedRanges.length > 0) host.damagedLogs.add(this);
    } else {
      if (!unusedParts.has(host)) unusedParts.set(host, this.#createParts());
      this.#parts = unusedParts.get(host)!;
      this.#used = used;
    }
  }

  get name(): string {
    return partitionDirectoryName(this.topic, this.partition);
  }

  /** Path of the partition directory. */
  get directory(): string {
    return `${this.#host.path}/${this.name}`;
  }

  get config(): LogConfig {
    return this.#config;
  }

  get segments(): Segments {
    return this.#parts.segments;
  }

  get epochs(): EpochCache {
    return this.#parts.epochs;
  }

  get producers(): ProducerStates {
    return this.#parts.producers;
  }

  get reader(): LogReader {
    return this.#parts.reader;
  }

  get purgedTombstones(): LogCompaction['purgedTombstones'] {
    return this.#parts.compaction.purgedTombstones;
  }

  get compaction(): LogCompaction {
    return this.#ownParts().compaction;
  }

  get logStartOffset(): bigint {
    return this.#parts.segments.logStartOffset;
  }

  get logEndOffset(): bigint {
    return this.#parts.segments.logEndOffset;
  }

  get flushedOffset(): bigint {
    return this.#parts.flusher.durability.flushedOffset;
  }

  /** The log's own files contain all records below this offset, and were fsynced. After a crash, recovery checks only later records. */
  get recoveryPoint(): bigint {
    return this.#parts.flusher.recoveryPoint;
  }

  get highWatermark(): bigint {
    return this.#highWatermark;
  }

  set highWatermark(offset: bigint) {
    // Create the message only for a failure, because formatting offsets takes longer than the rest of this method.
    if (offset > this.logEndOffset)
      assert.fail(`the high watermark ${offset} of ${this.name} is above the log end offset ${this.logEndOffset}`);
    this.#highWatermark = offset;
    this.producers.forgetStableTransactions(offset);
  }

  /**
   * The last stable offset. After a restart, it stays at the log start offset until the high watermark reaches the producer snapshot's
   * offset.
   */
  get lastStableOffset(): bigint {
    const { producers, logStartOffset } = this;
    const highWatermark = this.#highWatermark;
    const unstable = highWatermark < producers.knowsTransactionsFrom ? logStartOffset : producers.firstUnstableOffset(highWatermark);
    if (unstable === undefined || unstable >= highWatermark) return highWatermark;
    // Retention or DeleteRecords may have deleted the first records of the transaction.
    return unstable < logStartOffset ? logStartOffset : unstable;
  }

  /**
   * Leader epoch of the last deleted record before the first segment. Returns -1 if the log has offset gaps, because replicas and the
   * bucket can then disagree about the leader epoch of an offset.
   */
  get epochBeforeStart(): number {
    return this.#parts.compaction.hasGaps ? -1 : this.segments.epochBeforeStart;
  }

  get lastEpoch(): number | undefined {
    return this.epochs.latestEpoch;
  }

  /** The size at which the active segment is rolled: segment.bytes, or less if retention needs that. */
  get maxSegmentBytes(): number {
    const { config } = this;
    if (this.strict) return config.segmentBytes;
    const { totalBytes, logCount } = this.#host.sizeLimits;
    const { retentionBytes } = this.#retention;
    const ownLimit = retentionBytes >= 0 && config.cleanupPolicy.includes('delete') ? retentionBytes : Number.POSITIVE_INFINITY;
    // The cap is unknown until the total limit is reached. It is at least the log's equal share, or follows the log's size.
    const cap = totalBytes !== undefined && this.isShortenable ? Math.max(totalBytes / logCount, this.segments.size) : ownLimit;
    return chooseSegmentBytes(config, { expectedBytes: Math.min(ownLimit, cap), diskBytes: this.#host.monitor.totalBytes, logCount });
  }

  /** Whether log.retention.total.size may delete records of this log. */
  get isShortenable(): boolean {
    const { cleanupPolicy, retentionMs } = this.#config;
    return !this.#usesReserve && cleanupPolicy.includes('delete') && retentionMs >= 0;
  }

  /** Bytes of the segments, without those whose deletion has begun. */
  get retainedBytes(): number {
    return this.segments.sizeOfSegmentsFrom(this.logStartOffset);
  }

  /** Bytes of each segment of {@link retainedBytes}, oldest first. */
  get retainedSegmentBytes(): number[] {
    return this.segments.segmentsFrom(this.logStartOffset).map(({ size }) => size);
  }

  /** The part of {@link retainedBytes} that log.retention.total.size may not delete now. */
  get keptBytes(): number {
    return this.isShortenable ? this.segments.sizeOfSegmentsFrom(maxOffset(this.#deletableEnd, this.logStartOffset)) : this.retainedBytes;
  }

  get shortening(): ReplicaLog['shortening'] {
    const startOffset = this.#cappedStart;
    if (startOffset !== this.logStartOffset || this.tiering === 'on') return undefined;
    return { startOffset, oldestTimestamp: this.#firstTimestampAt(startOffset) };
  }

  get #retention(): Retention {
    return retentionOf(this.#config, this.tiering === 'on');
  }

  get #isClosed(): boolean {
    return this.#state === 'closed';
  }

  get failure(): KafkaError | undefined {
    // Create this error only when needed, because thousands of logs may be closed at the same time.
    if (this.#state === 'closed') this.#failure ??= closedLogError(this.name);
    return this.#failure;
  }

  append(input: Buffer | RecordBatch, options: AppendOptions): AppendInfo {
    const { origin, leaderEpoch, transactionVersion } = options;
    const { producers, epochs, tail } = this.#usableParts();
    const { config, logEndOffset: firstOffset } = this;
    const records = input instanceof RecordBatch ? input.buffer : input;
    const received = input instanceof RecordBatch ? [input] : splitBatches(input);
    assert(origin === 'client' ? received.length === 1 : received.length > 0, 'an append needs a batch, and that of a producer only one');
    const duplicate = origin === 'client' && received[0]!.producerId >= 0n ? producers.duplicateOf(received[0]!) : undefined;
    if (duplicate) {
      producers.checkDuplicate(received[0]!, duplicate);
      return this.#duplicateInfo(duplicate);
    }
    for (const batch of received) if (batch.producerId >= 0n) producers.check(batch, origin, transactionVersion);
    if (origin === 'client' || origin === 'restore') this.#admit(records.length);
    if (origin === 'coordinator') for (const { sizeInBytes } of received) checkBatchSize(sizeInBytes, config);
    if (records.length > config.segmentBytes) {
      const message = `The record batches have ${records.length} bytes, but segment.bytes allows only ${config.segmentBytes}`;
      throw new KafkaError('RECORD_LIST_TOO_LARGE', message);
    }
    if (leaderEpoch < (epochs.latestEpoch ?? -1))
      assert.fail(
        `${this.name} already has leader epoch ${epochs.latestEpoch}, so records of leader epoch ${leaderEpoch} cannot be appended`,
      );
    const now = this.#host.clock.now();
    const stampsTime = config.messageTimestampType === 'LogAppendTime' && origin !== 'raft-leader' && origin !== 'restore';
    const staged = tail.stage(records, received.length);
    let position = 0;
    let offset = firstOffset;
    for (const batch of received) {
      batch.moveTo(staged, position);
      batch.assignOffsets(offset, leaderEpoch);
      if (stampsTime) batch.setLogAppendTime(now);
      position += batch.sizeInBytes;
      offset = batch.nextOffset;
    }
    this.#write(staged, received, now);
    return this.#appendInfo(firstOffset, stampsTime ? now : -1);
  }

  appendAsFollower(records: Buffer, leaderLogStartOffset = 0n): AppendInfo {
    const { compaction } = this.#usableParts();
    const { logStartOffset, logEndOffset, lastEpoch = -1 } = this;
    if (records.length > 0) this.#admit(records.length);
    const isEmpty = logStartOffset === logEndOffset || leaderLogStartOffset >= logEndOffset;
    const batches = splitFetchedBatches(records, { logEndOffset, lastEpoch, gaps: compaction.hasGaps, isEmpty });
    this.#writeAll(records, batches);
    return this.#appendInfo(batches[0]?.baseOffset ?? logEndOffset, -1);
  }

  /**
   * Appends batches from the journal that are missing from the log after a crash. The log had already accepted these batches before the
   * crash.
   */
  restore(records: Buffer): void {
    const { tail } = this.#ownParts();
    this.#writeAll(records, splitBatches(records));
    // Do not cache these batches, because there are no readers yet. Caching them would only leave garbage in V8's old generation after
    // their eviction.
    tail.clear();
  }

  checkFirstBatch(batch: RecordBatch): void {
    if (!this.failure && !this.producers.get(batch.producerId)) this.#host.firstBatches.check(this, batch);
  }

  assertAcceptsRecords(): void {
    this.#admit(0);
  }

  flush(): Promise<void> {
    return awaitLater(new Promise((resolve, reject) => this.flushFor({ resolve, reject })));
  }

  flushFor(waiter: Waiter): void {
    if (this.failure) waiter.reject(this.failure);
    else this.#parts.flusher.flush(waiter);
  }

  flushInBackground(listener: FlushListener): void {
    this.#ownParts().flusher.flushInBackground(listener);
  }

  /** Fsyncs the log's own files, including the indexes of inactive segments. {@link flush} may only write to the journal. */
  syncFiles(): Promise<void> {
    return this.#ownParts().flusher.syncFiles();
  }

  read<Request extends ReadRequest>(request: Request): LogRead<RecordsFor<Request>> | Promise<LogRead<RecordsFor<Request>>> {
    if (this.failure) throw this.failure;
    // Unused logs share one reader. Use that reader only for offset 0, because any other offset may cause an error that must name this log.
    const { reader } = request.fetchOffset === 0n ? this.#parts : this.#ownParts();
    return reader.read(request) as LogRead<RecordsFor<Request>> | Promise<LogRead<RecordsFor<Request>>>;
  }

  endOffsetForEpoch(epoch: number): { leaderEpoch: number; endOffset: bigint } | undefined {
    return this.epochs.endOffsetFor(epoch, this.logEndOffset);
  }

  truncateTo(offset: bigint): Promise<void> {
    if (offset < this.logEndOffset) return this.#truncate((segments) => segments.truncateTo(offset));
    this.#assertUsable();
    // Remove the last leader epochs if they have no records, because the leader may not know these epochs.
    this.epochs.truncateFromEnd(offset);
    // Wait for an earlier truncation that may not be on disk yet.
    return this.segments.isTruncating ? this.syncFiles() : Promise.resolve();
  }

  truncateFullyAndStartAt(offset: bigint, producerSnapshot?: Buffer): Promise<void> {
    return this.#truncate((segments) => {
      const entries = producerSnapshot && decodeProducerSnapshot(producerSnapshot);
      // Copy the snapshot, because it may be a slice of a large response.
      segments.truncateFullyAndStartAt(offset, entries && Buffer.from(producerSnapshot!));
      if (entries) this.producers.reset(offset, this.#host.clock.now(), entries);
      this.#highWatermark = offset;
      return offset;
    });
  }

  async incrementLogStartOffset(offset: bigint): Promise<void> {
    const { flusher, segments } = this.#usableParts();
    if (offset > this.#highWatermark) {
      const message = `the log start offset of ${this.name} cannot be ${offset}, because the high watermark is ${this.#highWatermark}`;
      throw new KafkaError('OFFSET_OUT_OF_RANGE', message);
    }
    const syncDividedBatch = () => (flusher.durability.mayStartAt(offset) ? undefined : flusher.syncFiles());
    try {
      if (this.#isEmptiedAt(offset)) this.roll();
      // Recovery cannot rebuild the producer snapshot of the first segment, so it must be on disk before the earlier segments are deleted.
      await (!this.strict && (segments.firstUnsyncedOffset ?? offset) < offset ? flusher.syncFiles() : syncDividedBatch());
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      // The disk is too full to write the newest records to the log file. Delete earlier records first to free some space, then retry.
      await ignoreFullDisk(this.#raiseLogStart(flusher.syncedOffset < offset ? flusher.syncedOffset : offset));
      await syncDividedBatch();
    }
    await this.#raiseLogStart(offset);
    await this.#freeEmptiedSegment();
  }

  updateConfig(config: LogConfig): void {
    const hasStoppedFlushing = config.flush === 'os' && this.#config.flush !== 'os';
    const hasNewLimits = config !== this.#config && !this.#used;
    this.#config = config;
    if (hasNewLimits) this.#host.sizeLimits.requestCheck();
    if (this.#used && !isCompacted(config)) return;
    const { segments, flusher, compaction } = this.#ownParts();
    segments.config = config;
    flusher.durability.mode = config.flush;
    // Ignore a failure to save the checkpoint, because the next append or compaction saves it again.
    if (isCompacted(config) && !compaction.hasGaps)
      background(compaction.allowOffsetGaps(), this.#host.logger, 'allow offset gaps', 'debug');
    if (hasStoppedFlushing) this.#syncInBackground();
  }

  assertLastEpochAtMost(leaderEpoch: number): void {
    const { lastEpoch = -1 } = this;
    if (lastEpoch <= leaderEpoch) return;
    const path = this.segments.active.location;
    const fault = `its last records, up to offset ${this.logEndOffset - 1n}, have leader epoch ${lastEpoch}, but the current leader epoch is ${leaderEpoch}`;
    const error = new LaterEpochError(path, `${path} is corrupt, or the metadata is stale: ${fault}`);
    this.markCorrupt(error);
    throw error;
  }

  get isStartGuessed(): boolean {
    return this.#guessedStarts?.includes(this.logStartOffset) ?? false;
  }

  async markGuessedStart(offset: bigint): Promise<void> {
    await this.#usableParts().segments.markGuessedStart(offset);
    this.#guessedStarts = [this.#guessedStarts ?? [], offset].flat();
  }

  assertStartsAtMost(offset: bigint): void {
    if (!this.isStartGuessed || offset >= this.logStartOffset) return;
    const error = new CorruptLogError(this.directory, `offsets ${offset} to ${this.logStartOffset - 1n} are missing in ${this.directory}`);
    this.markCorrupt(error);
    throw error;
  }

  async quarantine(range: { readonly from: bigint; readonly to: bigint }, reason: string, { isLoss }: { isLoss: boolean }): Promise<void> {
    const { segments } = this.#usableParts();
    const { health, quarantine } = this.#host;
    const from = maxOffset(range.from, segments.localLogStartOffset);
    if (from >= minOffset(range.to, this.logEndOffset)) return;
    // Sync the log files first, because the newest records may be only in memory and in the journal.
    await this.syncFiles();
    const copy = async (view: SegmentView<Segment>) => {
      const { position } = view.segments[0]!.findBatch(from);
      const ranges = view.segments
        .filter(({ baseOffset }) => baseOffset < range.to)
        .map(({ location: path, size: to }, index) => ({ path, from: index === 0 ? position : 0, to }));
      const content = { ranges: ranges.filter((bytes) => bytes.from < bytes.to), keptFor: this.topicId ?? '' };
      return quarantine.add(this, reason, { ...content, isLoss, isPrecaution: !isLoss });
    };
    const item = await segments.read(from, copy).catch((error: unknown) => {
      if (error instanceof CorruptLogError) this.markCorrupt(error);
      throw error instanceof KafkaError ? error : health.handleDiskError(error, this.directory);
    });
    if (item === undefined) throw new NoSpaceError(this.directory);
  }

  onRecordsRemoved(callback: () => void): void {
    this.#onRecordsRemoved = callback;
  }

  /** How to verify the batches of this log, and where to report damage. */
  get damageScan(): DamageScanOptions {
    return {
      describeWrongEpoch: (batch) => this.epochs.describeWrongEpoch(batch),
      found: (range) => {
        if (this.strict) throw new CorruptLogError(this.directory, range.fault);
        this.#host.damagedLogs.add(this);
        this.#host.logger.error({ partition: this.name }, `${describeOffsets(range)} are damaged, looking for a copy: ${range.fault}`);
      },
    };
  }

  /** Marks the log as corrupt. All later operations fail with this error. */
  markCorrupt(error: CorruptLogError): void {
    this.#failure = this.failure ?? error;
    this.#host.logger.error({ partition: this.name, file: error.path }, error.message);
  }

  /**
   * Deletes the segments that exceed retention.ms or retention.bytes and are completely below the high watermark. Expires idle producers.
   * Segments that are not in the bucket yet are deleted only if the disk is almost full. In a tiered log, such segments are never deleted.
   * @param now wall-clock time in milliseconds since 1970
   * @param capBytes the size limit that log.retention.total.size gives this log
   * @returns the number of deleted segments
   */
  async applyRetention(now: number, capBytes?: number): Promise<number> {
    if (this.failure || this.#used) return 0;
    const { segments, producers, config } = this;
    producers.expire(now, config.producerIdExpirationMs);
    if (this.logEndOffset > 0n) this.#host.firstBatches.forget(this);
    assert(capBytes === undefined || this.isShortenable, `${totalSizeConfig} must not shorten a protected log`);
    const retention = withCap(this.#retention, capBytes);
    const expired = findExpiredSegments(segments, retention, { now, upTo: this.#deletableEnd });
    // The active segment can be deleted only after a roll, which needs some space.
    if (expired.length === segments.count) await ignoreFullDisk((async () => this.roll(now))());
    const deleted = expired.filter((segment) => segment !== segments.active);
    const newStart = segments.list[segments.list.indexOf(deleted.at(-1)!) + 1]!.baseOffset;
    if (deleted.length === 0 || newStart <= this.logStartOffset) {
      segments.deleteUnusedSegments();
      await this.#freeEmptiedSegment();
    } else {
      const { details, reason } = describeExpiredSegments(deleted, retention, now);
      if (reason === totalSizeConfig) this.#cappedStart = newStart;
      this.#reportDeletion(reason, details, newStart);
      await ignoreFullDisk(this.incrementLogStartOffset(newStart));
    }
    return deleted.length;
  }

  /** Whether {@link applyRetention} would delete a segment because of a size limit. */
  exceedsSizeLimit(capBytes: number | undefined): boolean {
    const retention = withCap(this.#retention, capBytes);
    if (retention.retentionBytes < 0 || this.failure) return false;
    return findExpiredSegments(this.segments, { ...retention, retentionMs: -1 }, { now: 0, upTo: this.#deletableEnd }).length > 0;
  }

  /** Rolls the active segment if it is older than segment.ms, even if no more records are appended. @returns whether it was rolled */
  rollIfDue(now: number): boolean {
    const isDue = !this.failure && this.segments.isActiveExpired(BigInt(Math.trunc(now)), now);
    if (isDue) this.roll(now);
    return isDue;
  }

  /** Rolls the active segment, unless it is empty. */
  roll(now = this.#host.clock.now()): void {
    this.#assertUsable();
    if (this.segments.active.size > 0) this.#roll(this.logEndOffset, now);
  }

  /** Replaces segments with their compacted copy; see {@link Segments.replace}. */
  replaceSegments(view: SegmentView<Segment>, count: number, copy: Segment): ReturnType<Segments['replace']> {
    const { segments, tail } = this.#usableParts();
    const replaced = segments.replace(view, count, copy);
    // The tail cache may contain records of aborted transactions that the new transaction index no longer lists.
    tail.removeBefore(replaced.rest.segments[0]!.baseOffset);
    return replaced;
  }

  /** Creates the files of a new log, and makes them durable. Otherwise, the first append creates them, and the first sync fsyncs them. */
  createFiles(): Promise<void> {
    this.#ownParts().segments.createFiles();
    return this.syncFiles();
  }

  /**
   * Saves an idle log: runs the final flush of {@link close} in advance. A log is idle if nothing was appended since the previous call.
   * Without this early flush, a clean shutdown with thousands of logs would take many seconds.
   * @returns whether anything was written
   */
  async saveIfIdle(): Promise<boolean> {
    const isIdle = this.logEndOffset === this.#lastSeenEnd;
    this.#lastSeenEnd = this.logEndOffset;
    return isIdle && !this.strict && this.#state === 'open' && !this.#failure && !this.segments.isTruncating && this.#saveAll();
  }

  /** Writes and fsyncs the leader epoch checkpoint, unless it has these entries already. */
  async #saveEpochs(entries: readonly EpochEntry[]): Promise<void> {
    if (this.#isClosed || this.epochs.isSaved(entries)) return;
    const { disk, health, monitor } = this.#host;
    try {
      if (!this.strict) writeEpochStamp({ disk, directory: this.directory, topicId: this.topicId }, entries);
      await monitor.trackSync(() => this.epochs.save(disk, `${this.directory}/${epochCheckpointFile}`, entries), 'checkpoint');
    } catch (error) {
      // Ignore errors of a closed log, because its directory may have been renamed.
      if (!this.#isClosed) throw health.handleDiskError(error, this.directory);
    }
  }

  /** Closes the log after a last flush, which includes indexes and a producer snapshot. */
  async close(): Promise<void> {
    if (this.#state === 'closed') return;
    this.#state = 'closing';
    if (!this.#failure) {
      await this.#saveAll();
      await this.#saveEpochs(this.epochs.entries);
    }
    this.halt();
  }

  /** Closes all files without a flush, as if the broker had crashed. */
  halt(): void {
    this.#state = 'closed';
    this.#host.firstBatches.forget(this);
    if (!this.#used) closeParts(this.#parts);
  }

  /** Call this when the directory of the partition was durably deleted or renamed, so that the journal does not restore the records. */
  deleted(): void {
    this.#parts.flusher.deleted();
  }

  /** The committed records below this offset are in the bucket, if there is one. */
  get #backedUpEnd(): bigint {
    return minOffset(this.#highWatermark, this.uploaded?.endOffset ?? this.#highWatermark);
  }

  /** Retention may delete the records below this offset. */
  get #deletableEnd(): bigint {
    const { needsSpace } = this.#host.monitor;
    // Keep a damaged range that may contain a transaction marker, unless disk space is needed. If the range were deleted before its repair,
    // the transaction would stay open forever.
    const undecided = needsSpace
      ? undefined
      : this.segments.damagedRanges.find(({ startOffset, undecidedFrom = startOffset }) => undecidedFrom < startOffset);
    return minOffset(this.#findDeletableEnd(needsSpace), undecided?.startOffset ?? this.logEndOffset);
  }

  #findDeletableEnd(needsSpace: boolean): bigint {
    // Delete local records only below the last stable offset. Readers of the bucket must be able to find the end of each transaction there.
    if (this.tiering === 'on') return minOffset(this.uploaded?.provenOffset ?? 0n, this.lastStableOffset);
    if (needsSpace) return this.#highWatermark;
    return this.tiering === 'starting' && this.uploaded !== undefined ? 0n : this.#backedUpEnd;
  }

  /** Timestamp of the first batch of the segment that starts at this offset; -1 if there is none. */
  #firstTimestampAt(baseOffset: bigint): bigint {
    return this.segments.view(baseOffset).segments[0]!.firstTimestamp ?? -1n;
  }

  #reportDeletion(reason: string, details: object, newStart: bigint): void {
    const { logger, clock } = this.#host;
    const oldest = this.#firstTimestampAt(newStart);
    const oldestKeptRecord = reason === totalSizeConfig && oldest >= 0n && { oldestKeptRecord: formatTimestamp(Number(oldest)) };
    const fields = { partition: this.name, ...details, ...oldestKeptRecord, from: String(this.logStartOffset), to: String(newStart) };
    const message = `deleting segments that exceed ${reason}`;
    const at = clock.monotonic();
    if (newStart > this.#backedUpEnd) {
      logger.warn(fields, `${message}, although they are not in the bucket yet, because the disk is almost full`);
    } else if (!reason.endsWith('.ms') && reason === this.#lastReport?.reason && at < this.#lastReport.at + sizeReportMs) {
      logger.debug(fields, message);
    } else {
      this.#lastReport = { reason, at };
      logger.info(fields, message);
    }
  }

  /** Whether the active segment would take space without any readable record, if the log started at this offset. */
  #isEmptiedAt(offset: bigint): boolean {
    return !this.strict && offset === this.logEndOffset && this.segments.active.size > 0;
  }

  /** Deletes an active segment without readable records. It remains if the disk was too full for a roll when the log was emptied. */
  async #freeEmptiedSegment(): Promise<void> {
    if (this.#state !== 'open' || this.failure || !this.#isEmptiedAt(this.logStartOffset)) return;
    await ignoreFullDisk((async () => this.roll())().then(() => this.syncFiles()));
    this.segments.deleteUnusedSegments();
  }

  /** Whether the active segment has room for this number of bytes. */
  #hasRoomFor(bytes: number): boolean {
    const size = this.segments.active.size + bytes;
    return size <= (size <= minSegmentBytes ? this.#config.segmentBytes : this.maxSegmentBytes);
  }

  #createParts(recovered?: RecoveredLog & SavedCompaction): LogParts {
    const host = this.#host;
    const { name, directory, topic, topicId, partition, config } = this;
    const saveEpochs = (entries: readonly EpochEntry[]) => this.#saveEpochs(entries);
    const segments = new Segments({ host, name, directory, topicId, config }, recovered);
    const { epochs = new EpochCache(), producers = new ProducerStates(), syncedOffset = 0n, purgedTombstonesBefore = 0n } = recovered ?? {};
    const tail = host.cache.tail();
    const cleanedOffset = recovered?.cleanedOffset ?? (isCompacted(config) || recovered?.hasGaps ? segments.logStartOffset : undefined);
    return {
      segments,
      epochs,
      producers,
      tail,
      reader: new LogReader({
        segments,
        epochs,
        tail,
        readAhead: host.readAhead,
        clock: host.clock,
        decompression: host.decompression,
        damageScan: this.strict ? undefined : this.damageScan,
        corrupted: (error) => this.markCorrupt(error),
      }),
      flusher: new LogFlusher(host.flusher, {
        name,
        topic,
        topicId,
        partition,
        segments,
        syncedOffset,
        isStrict: this.strict,
        epochs,
        saveEpochs,
      }),
      compaction: new LogCompaction(segments, host.checkpoints, { cleanedOffset, purgedTombstonesBefore }),
    };
  }

  #ownParts(): LogParts {
    const used = this.#used;
    if (used === undefined) return this.#parts;
    this.#used = undefined;
    this.#parts = this.#createParts();
    if (this.#state === 'closed') closeParts(this.#parts);
    else used(this);
    return this.#parts;
  }

  #usableParts(): LogParts {
    this.#assertUsable();
    return this.#ownParts();
  }

  #assertUsable(): void {
    if (this.failure) throw this.failure;
    this.#host.health.assertOnline();
    if (this.#state === 'closing') throw closedLogError(this.name);
  }

  /**
   * Checks that the disk has space for new records. After this check, no later step rejects the records for lack of space, unless another
   * program fills the disk.
   */
  #admit(bytes: number): void {
    if (!this.#usesReserve) this.#host.monitor.allocateForRecords(bytes);
  }

  /** Appends batches to the log. Each write contains as many batches as fit into the active segment. */
  #writeAll(records: Buffer, batches: readonly RecordBatch[]): void {
    const { tail } = this.#parts;
    const now = this.#host.clock.now();
    for (let next = 0; next < batches.length;) {
      const first = next;
      const { position: start, baseOffset } = batches[first]!;
      let bytes = 0;
      const fits = ({ sizeInBytes, lastOffset }: RecordBatch) =>
        this.#hasRoomFor(bytes + sizeInBytes) && lastOffset - baseOffset <= maxRelativeOffset;
      do bytes += batches[next++]!.sizeInBytes;
      while (next < batches.length && fits(batches[next]!));
      const written = batches.slice(first, next);
      const staged = tail.stage(bytes === records.length ? records : records.subarray(start, start + bytes), written.length);
      for (const batch of written) batch.moveTo(staged, batch.position - start);
      this.#write(staged, written, now);
    }
  }

  /** Appends batches that are staged in the tail cache. */
  #write(staged: Buffer, batches: readonly RecordBatch[], now: number): void {
    const { segments, tail, epochs, producers, flusher } = this.#parts;
    const { hasFiles } = segments;
    let offset = segments.logEndOffset;
    try {
      const baseOffset = segments.baseOffsetOfNextSegment(batches, this.#hasRoomFor(staged.length), now);
      if (baseOffset !== undefined) this.#roll(baseOffset, now);
      segments.append(staged, batches, flusher.durability.mayDeferWrites ? tail.stagedMemory : undefined);
    } catch (error) {
      tail.discard();
      throw error;
    }
    tail.publish(batches);
    for (const batch of batches) {
      // After an offset gap, let the leader epoch start at the beginning of the gap, because its real start is unknown. A start that is too
      // low only makes followers truncate more than necessary. A start that is too high could make their logs diverge.
      epochs.assign(batch.partitionLeaderEpoch, offset);
      offset = batch.nextOffset;
      const aborted = producers.apply(batch, now);
      if (aborted) segments.active.abortedTransactions.push(aborted);
    }
    flusher.appended(staged);
    // With flush.mode=os, fsync the topic id of a new partition here, because no flush will do so later.
    if (!hasFiles && this.#config.flush === 'os') this.#syncInBackground();
  }

  #appendInfo(firstOffset: bigint, logAppendTimeMs: number): AppendInfo {
    return { firstOffset, lastOffset: this.logEndOffset - 1n, logAppendTimeMs, logStartOffset: this.logStartOffset, duplicate: false };
  }

  #duplicateInfo({ lastOffset, offsetDelta, timestamp }: ProducerBatch): AppendInfo {
    const logAppendTimeMs = this.#config.messageTimestampType === 'LogAppendTime' ? Number(timestamp) : -1;
    return { ...this.#appendInfo(lastOffset - BigInt(offsetDelta), logAppendTimeMs), lastOffset, duplicate: true };
  }

  #roll(baseOffset: bigint, now: number): void {
    this.segments.roll(baseOffset, now, () => encodeProducerSnapshot(this.producers.snapshot()));
    this.#syncInBackground();
    this.#host.sizeLimits.requestCheck();
  }

  /**
   * Syncs the log's own files in the background, and advances the recovery point. Errors need no handling here: either the data directory
   * has gone offline, or a later sync repeats the work.
   */
  #syncInBackground(): void {
    const saved = this.syncFiles().then(() => this.#host.checkpoints.recoveryPoints.save());
    background(saved, this.#host.logger, 'advance the recovery point', 'debug');
  }

  /** Fsyncs the log with its indexes and a producer snapshot. @returns false if everything was on disk already */
  async #saveAll(): Promise<boolean> {
    const { segments, producers, flusher } = this.#parts;
    if (!segments.hasFiles) return false;
    const earlier = this.#host.savesRecentBatches ? producers.snapshotBeforeRecentBatches() : undefined;
    const isEarlier = earlier !== undefined && earlier.offset < segments.logEndOffset;
    const encode = () => encodeProducerSnapshot(isEarlier ? earlier.entries : producers.snapshot());
    segments.prepareCleanShutdown({ offset: isEarlier ? earlier.offset : segments.logEndOffset, encode });
    if (!segments.hasUnsyncedChanges && flusher.recoveryPoint >= segments.logEndOffset) return false;
    await flusher.syncFiles();
    return true;
  }

  /** Truncates the log. @param truncate truncates the segments, and returns the offset at which the log must end */
  #truncate(truncate: (segments: Segments) => bigint): Promise<void> {
    const { segments, epochs, producers, tail, flusher, compaction } = this.#usableParts();
    const now = this.#host.clock.now();
    try {
      const endOffset = truncate(segments);
      const leaderEpoch = epochs.epochOf(endOffset - 1n) ?? 0;
      const { logEndOffset } = segments;
      // Lower the uploaded offsets, because the bucket does not have the records that will replace the truncated ones.
      this.uploaded &&= {
        endOffset: minOffset(this.uploaded.endOffset, logEndOffset),
        stableOffset: minOffset(this.uploaded.stableOffset, logEndOffset),
        provenOffset: minOffset(this.uploaded.provenOffset ?? 0n, logEndOffset),
      };
      flusher.truncated();
      compaction.truncated();
      if (segments.size === 0) {
        epochs.clear();
        tail.clear();
      }
      epochs.truncateFromEnd(logEndOffset);
      tail.truncateTo(logEndOffset);
      this.#host.health.runOrGoOffline(this.directory, () => reloadProducers(producers, segments, now, this.damageScan));
      if (endOffset > logEndOffset) this.#fillGap(endOffset, leaderEpoch);
    } catch (error) {
      if (error instanceof CorruptLogError) this.markCorrupt(error);
      throw error;
    }
    if (this.#highWatermark > this.logEndOffset) {
      const details = { partition: this.name, from: String(this.#highWatermark), to: String(this.logEndOffset) };
      this.#host.logger.warn(details, 'the log was truncated below its high watermark: committed records were lost');
      this.#highWatermark = this.logEndOffset;
    }
    this.#onRecordsRemoved?.();
    return flusher.syncFiles();
  }

  /**
   * Appends an empty batch that ends at `endOffset`. After a truncation to an offset inside an offset gap, this makes the log end exactly
   * at that offset.
   */
  #fillGap(endOffset: bigint, leaderEpoch: number): void {
    const records = buildEmptyBatch({ baseOffset: this.logEndOffset, endOffset, leaderEpoch, timestamp: -1n });
    try {
      this.#writeAll(records, splitBatches(records));
    } catch (error) {
      // Ignore a full disk. The log then ends before the gap, and the follower fetches from there.
      if (!(error instanceof NoSpaceError)) throw error;
    }
  }

  async #raiseLogStart(offset: bigint): Promise<void> {
    const { segments, epochs } = this.#parts;
    const { checkpoints } = this.#host;
    if (offset > segments.logStartOffset) {
      segments.assertInRange(offset);
      segments.raiseLogStartOffset(offset);
      epochs.truncateFromStart(offset);
      if (this.#highWatermark < offset) this.#highWatermark = offset;
      this.#onRecordsRemoved?.();
    }
    await segments.saveLogStartOffset(() => checkpoints.logStartOffsets.save());
  }
}

function closeParts({ segments, flusher, tail }: LogParts): void {
  segments.close();
  flusher.close();
  tail.clear();
}

async function ignoreFullDisk(work: Promise<void>): Promise<void> {
  try {
    await work;
  } catch (error) {
    if (!(error instanceof NoSpaceError)) throw error;
  }
}
