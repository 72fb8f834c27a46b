import type { Clock, Disk, DiskFile, Logger } from '#platform';
import { type RecordBatch, recordBatchHeaderSize } from '#protocol';
import { rewriteFile } from '../disk/rewrite-file.ts';
import {
  baseOffsetAt,
  describeOverlap,
  findValidBatchAfter,
  type ScanOptions,
  type ScanResult,
  scanBatches,
} from '../format/batch-scan.ts';
import { readEpochCheckpoint } from '../format/checkpoint-files.ts';
import { EpochCache } from '../format/epoch-cache.ts';
import { CorruptLogError, fsync } from '../format/errors.ts';
import {
  type DerivedSuffix,
  derivedSuffixes,
  gapSuffix,
  offsetOfFileName,
  type SegmentSuffix,
  segmentFileName,
  truncatedSuffix,
} from '../format/file-names.ts';
import type { LogConfig } from '../format/log-config.ts';
import { decodeProducerSnapshot } from '../format/producer-snapshot.ts';
import { ProducerStates } from '../producers/producer-state.ts';
import { restoreRecentBatches } from '../producers/recent-batches.ts';
import type { IndexCache } from '../segment/index-file.ts';
import { maxRelativeOffset, Segment } from '../segment/segment.ts';
import { belongsToDeletedSegment, finishInterruptedChanges } from './interrupted-changes.ts';
import { rewriteRecords } from './rewrite.ts';

const sectorBytes = 512;
/**
 * Minimum number of consecutive zero bytes that count as data lost in a crash. Fewer zero bytes are enough at the end of a disk sector or
 * of the last write.
 */
const minLostZeros = 20;
const minLostZerosAtSectorEnd = 1;
const minLostZerosAtWriteEnd = 2;

export const epochCheckpointFile = 'leader-epoch-checkpoint';

export interface RecoveryOptions {
  disk: Disk;
  indexCache: IndexCache;
  clock: Clock;
  logger: Logger;
  directory: string;
  /** The names of all files in the directory. Listing a directory is slow, and recovery needs the names many times. */
  names: readonly string[];
  config: LogConfig;
  /** Log start offset from the checkpoint file; undefined if the file has no entry for the partition. */
  logStartOffset: bigint | undefined;
  /** Recovery point from the checkpoint file. All records below it were fsynced. */
  recoveryPoint: bigint;
  /** Whether the last shutdown was clean. After a clean shutdown, recovery checks only the last batches and the indexes. */
  clean: boolean;
  /**
   * Whether records above the recovery point can be taken as possibly unflushed writes of this program. False after a crash of Apache
   * Kafka, whose checkpoints say less, and if the checkpoint file is missing. Recovery then keeps every valid batch.
   */
  trustsCheckpoints: boolean;
  /** Whether the checkpoint file of the recovery points is missing or corrupt, so that any record may have been flushed. */
  isRecoveryPointLost: boolean;
  /** Whether the last run ended after a disk error; see {@link RewriteOptions.copy}. */
  hadFailure: boolean;
  /** Whether there is time to write this many bytes again that may not be on disk. Ignored if `hadFailure` is true. */
  mayRewrite: (bytes: number) => boolean;
  /** Whether the log may have been compacted. Other logs can have offset gaps too, but recovery needs evidence for them. */
  gaps: boolean;
}

export interface RecoveredLog {
  segments: Segment[];
  epochs: EpochCache;
  producers: ProducerStates;
  /** Offsets of the existing producer snapshots, in ascending order. */
  snapshots: bigint[];
  logStartOffset: bigint;
  logEndOffset: bigint;
  /** All records below this offset are on disk. Later records may be only in the page cache. */
  syncedOffset: bigint;
  /** Number of bytes that recovery has truncated, because they were not part of a complete batch. */
  truncatedBytes: number;
  /** Whether recovery has found offset gaps. It does not read all batches, so there may be others. */
  hasGaps: boolean;
  /** Segments whose truncation was interrupted. Their files must still be shortened, but only after the lower recovery point is on disk. */
  truncated: Segment[];
}

/**
 * Recovers a partition's log at startup. After a clean shutdown it checks only file sizes, the last batches and the indexes. Otherwise it
 * checks every batch from the recovery point on.
 *
 * If the log ends with an interrupted write, recovery truncates these bytes, because they were never fsynced. The log counts as corrupt if
 * it ends below its recovery point, or has invalid bytes below the recovery point. Invalid bytes before a valid batch count as corruption
 * too, unless they look like disk sectors that were not written because of a crash.
 * @throws CorruptLogError with file and offset. In this case, recovery has not changed any records
 */
export async function recoverLog(options: RecoveryOptions): Promise<RecoveredLog> {
  const { disk, directory } = options;
  return new Recovery({ ...options, names: await finishInterruptedChanges(disk, directory, options.names) }).run();
}

/**
 * Whether a power failure has removed the first segment of a log, but kept a later one. This can happen only before the first flush, so
 * call this only for a log without a recovery point and a log start offset.
 */
export function hasLostFirstSegment(disk: Disk, directory: string, names: readonly string[]): boolean {
  const bases = names.flatMap((name) => offsetOfFileName(name, '.log') ?? []);
  if (bases.length === 0 || bases.includes(0n) || names.some(belongsToDeletedSegment)) return false;
  const startOffset = firstEpochStartOffset(disk, directory) ?? 0n;
  return bases.every((base) => base > startOffset);
}

/** The log start offset according to the leader epoch checkpoint; undefined if the checkpoint has no entries. */
function firstEpochStartOffset(disk: Disk, directory: string): bigint | undefined {
  return readEpochCheckpoint(disk, `${directory}/${epochCheckpointFile}`)?.[0]?.startOffset;
}

class Recovery {
  readonly #options: RecoveryOptions;
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #names: Set<string>;
  readonly #producers = new ProducerStates();
  readonly #now: number;
  #epochs = new EpochCache();
  #epochsComplete = false;
  #truncatedBytes = 0;
  #hasGaps = false;
  /** File names for the accepted gaps between segments. */
  readonly #gapMarkers = new Set<string>();
  readonly #truncated: Segment[] = [];
  #segments: Segment[] = [];
  /** Offsets of the producer snapshots, in ascending order. */
  #snapshots: bigint[] = [];
  /** Whether a crash has interrupted a truncation. If so, the log may end below the recovery point although it is not corrupt. */
  #truncating = false;
  #recoveryPoint: bigint;

  constructor(options: RecoveryOptions) {
    this.#options = options;
    this.#disk = options.disk;
    this.#directory = options.directory;
    this.#names = new Set(options.names);
    this.#now = options.clock.now();
    this.#recoveryPoint = options.recoveryPoint;
  }

  async run(): Promise<RecoveredLog> {
    const { config, disk, clock, indexCache } = this.#options;
    const { logStartOffset, bases } = this.#findLogStart();
    this.#detectInterruptedTruncation();
    this.#warnIfFirstSegmentsAreMissing(logStartOffset);
    this.#readEpochs(bases.length === 0 ? undefined : logStartOffset);
    this.#snapshots = this.#findSnapshots(bases[0] ?? logStartOffset);
    const snapshots = this.#snapshots;

    this.#segments = bases.map((baseOffset) => {
      const { size, modifiedMs } = disk.stat(`${this.#directory}/${segmentFileName(baseOffset, '.log')}`)!;
      const segment = new Segment({ disk, indexCache, directory: this.#directory, baseOffset, config, createdMs: modifiedMs });
      segment.size = size;
      return segment;
    });
    const segments = this.#segments;
    const firstSuspect = segments.findIndex((segment, index) => this.#mustScan(segments[index + 1]?.baseOffset, segment));
    const suspectOffset = firstSuspect < 0 ? undefined : segments[firstSuspect]!.baseOffset;
    // Without segments, the log is empty, so ignore producer snapshots above the log start offset.
    const upTo = segments.length === 0 ? logStartOffset : suspectOffset;
    if (upTo !== undefined) this.#epochs.truncateFromEnd(upTo);
    this.#loadProducers(upTo);

    let logEndOffset = (await this.#readSegments(segments, suspectOffset)) ?? logStartOffset;
    if (logEndOffset < this.#recoveryPoint && !this.#truncating) {
      const path = segments.at(-1)?.path('.log') ?? this.#directory;
      this.#fail(path, logEndOffset, `the log ends at this offset, but all records below offset ${this.#recoveryPoint} were on disk`);
    }
    if (logEndOffset < logStartOffset) {
      // A truncation was interrupted, or the page cache was lost. All remaining records are below the log start offset, so delete them.
      this.#deleteSegmentsFrom(segments, 0);
      for (const offset of snapshots.splice(0)) this.#remove(offset, '.snapshot');
      logEndOffset = logStartOffset;
      this.#producers.reset(logStartOffset, this.#now);
    }
    if (segments.length === 0) {
      const segment = new Segment({
        disk,
        indexCache,
        directory: this.#directory,
        baseOffset: logStartOffset,
        config,
        createdMs: clock.now(),
      });
      segment.create();
      segment.release();
      segments.push(segment);
    }
    restoreRecentBatches(this.#producers, segments);
    this.#epochs.truncateFromEnd(logEndOffset);
    this.#epochs.truncateFromStart(logStartOffset);
    for (const offset of snapshots) if (offset > logEndOffset) this.#remove(offset, '.snapshot');
    if (!this.#options.clean) await this.#rewriteUnsynced(logEndOffset);
    if (this.#updateGapMarkers() || !this.#options.clean) {
      // Fsync the directory. Otherwise a power failure could restore deleted segments next to new records.
      await fsync(this.#directory, () => disk.syncDirectory(this.#directory));
    }
    this.#producers.endOffset = logEndOffset;
    return {
      segments,
      epochs: this.#epochs,
      producers: this.#producers,
      snapshots: snapshots.filter((offset) => offset <= logEndOffset),
      logStartOffset,
      logEndOffset,
      // Records below the log start offset may also be only in the page cache. The log file must not end before its recovery point.
      syncedOffset: this.#options.clean || logEndOffset < this.#recoveryPoint ? logEndOffset : this.#recoveryPoint,
      truncatedBytes: this.#truncatedBytes,
      hasGaps: this.#hasGaps,
      truncated: this.#truncated,
    };
  }

  /**
   * Reads all segments in order, and truncates the log after an interrupted write.
   * @returns the log end offset; undefined if there are no segments
   */
  async #readSegments(segments: Segment[], suspectOffset: bigint | undefined): Promise<bigint | undefined> {
    let expected = segments[0]?.baseOffset;
    for (let index = 0; index < segments.length; index++) {
      const segment = segments[index]!;
      const next = segments[index + 1]?.baseOffset;
      if (expected! < segment.baseOffset && !this.#acceptGapBetween(segments[index - 1]!, expected!, segment)) {
        // Offsets between two segments may be missing only after a crash.
        // Either the end of the first segment was never fsynced, or a truncation has removed the segments in between.
        const mayBeFlushed = expected! < this.#recoveryPoint || !this.#options.trustsCheckpoints;
        if (this.#options.clean || (mayBeFlushed && !this.#hasTruncatedBetween(expected!, segment.baseOffset))) {
          this.#fail(
            segment.path('.log'),
            segment.baseOffset,
            `offsets ${expected} to ${segment.baseOffset - 1n} are missing before this segment`,
          );
        }
        this.#deleteSegmentsFrom(segments, index);
        return expected;
      }
      const isSuspect = suspectOffset !== undefined && segment.baseOffset >= suspectOffset;
      const result = this.#readSegment(segment, next, isSuspect);
      expected = result.nextOffset;
      if (result.position < segment.size || result.fault) {
        if (!result.fault) {
          this.#completeTruncation(segment, result, next!);
          continue;
        }
        this.#failUnlessTorn(segment, result, segments.slice(index + 1));
        await this.#truncateTail(segment, result.position);
        this.#deleteSegmentsFrom(segments, index + 1);
        return expected;
      }
    }
    return expected;
  }

  /**
   * Decides whether the offsets between two segments were removed by compaction, and not lost. Only Apache Kafka leaves such gaps: here,
   * each segment starts where the previous one ended.
   */
  #acceptGapBetween(previous: Segment, gapStart: bigint, segment: Segment): boolean {
    const { clean, gaps, trustsCheckpoints } = this.#options;
    const marker = `${gapStart}-${segment.baseOffset}${gapSuffix}`;
    const mayBeLostInCrash = trustsCheckpoints && !clean && segment.baseOffset > this.#recoveryPoint;
    // Only this program writes checksums of indexes.
    const mayBeFromKafka = gaps || !this.#names.has(segmentFileName(previous.baseOffset, '.checksum'));
    const isPlausible = mayBeFromKafka && !mayBeLostInCrash && !this.#hasTruncatedBetween(gapStart, segment.baseOffset);
    if (!isPlausible && !this.#names.has(marker)) return false;
    this.#hasGaps = true;
    this.#gapMarkers.add(marker);
    return true;
  }

  /**
   * Keeps an empty file for each accepted gap between segments. Rebuilding an index lowers the recovery point, so after a crash, the next
   * recovery could mistake the gap for lost records.
   * @returns whether a file was created
   */
  #updateGapMarkers(): boolean {
    const outdated = [...this.#names].filter((name) => name.endsWith(gapSuffix) && !this.#gapMarkers.has(name));
    for (const name of outdated) this.#disk.remove(`${this.#directory}/${name}`);
    const missing = [...this.#gapMarkers].filter((name) => !this.#names.has(name));
    for (const name of missing) this.#disk.open(`${this.#directory}/${name}`, 'create').close();
    return missing.length > 0;
  }

  /** Checks a batch after an offset gap within a segment. What follows the batch must confirm its base offset. */
  #checkGap(file: DiskFile, size: number, nextSegment: bigint | undefined): NonNullable<ScanOptions['checkGap']> {
    const { gaps, trustsCheckpoints } = this.#options;
    return (batch, { startOffset, position }) => {
      const end = position + batch.sizeInBytes;
      const nextBatch = end < size ? baseOffsetAt(file.readNow(end, Math.min(recordBatchHeaderSize, size - end)), 0) : undefined;
      const overlap = describeOverlap(batch, startOffset, nextBatch);
      if (overlap !== undefined) return overlap;
      const isConfirmed = (nextBatch ?? nextSegment ?? this.#recoveryPoint) > batch.lastOffset;
      if (!isConfirmed && !gaps && trustsCheckpoints) return `a batch with base offset ${batch.baseOffset}, expected ${startOffset}`;
      this.#hasGaps = true;
      return undefined;
    };
  }

  /**
   * Reads a segment. If its indexes are valid, reads only its last batches. The caller must truncate the log file to the returned position.
   */
  #readSegment(segment: Segment, next: bigint | undefined, isSuspect: boolean): ScanResult {
    const size = segment.size;
    const file = segment.open();
    try {
      const hasIndexes = !isSuspect && segment.loadIndexes(this.#names);
      if (!isSuspect && !hasIndexes) {
        this.#options.logger.warn({ file: segment.path('.index') }, 'an index is missing or corrupt: rebuilding it from the log');
      }
      const { baseOffset: expectedOffset } = segment;
      const lastOffset = expectedOffset + maxRelativeOffset;
      const checkGap = this.#checkGap(file, size, next);
      const fullScan = { from: 0, to: size, expectedOffset, checkCrc: !hasIndexes, gaps: true, lastOffset, checkGap };
      if (!hasIndexes || !this.#epochsComplete || this.#producers.endOffset < (next ?? 0n))
        return this.#scanWholeSegment(segment, next, fullScan);
      const from = segment.offsetIndex.lastPosition;
      let first: RecordBatch | undefined;
      let last: RecordBatch | undefined;
      // The batch at an index entry does not follow a gap, but the batches that were skipped.
      const checkLaterGap: typeof checkGap = (batch, gap) => (from > 0 && gap.position === from ? undefined : checkGap(batch, gap));
      const tail = scanBatches(file, { ...fullScan, from, checkGap: checkLaterGap }, (batch) => {
        first ??= batch;
        last = batch;
        return this.#checkOverlap(batch, next);
      });
      const ends = tail.fault === undefined && last !== undefined;
      if (ends && this.#epochs.epochOf(last!.baseOffset) !== last!.partitionLeaderEpoch && last!.partitionLeaderEpoch >= 0) {
        this.#rebuildEpochsBefore(segment);
        return this.#scanWholeSegment(segment, next, fullScan);
      }
      // Either the log or the index may be wrong. Scan the whole segment to find out.
      if (tail.fault !== undefined && from > 0) return this.#scanWholeSegment(segment, next, { ...fullScan, checkCrc: true });
      if (next === undefined && this.#producers.endOffset < tail.nextOffset) return this.#scanWholeSegment(segment, next, fullScan);
      if (from === 0) segment.firstTimestamp = first?.maxTimestamp;
      else scanBatches(file, fullScan, (batch) => this.#readFirstTimestamp(segment, batch));
      return tail;
    } finally {
      segment.release();
    }
  }

  #scanWholeSegment(segment: Segment, next: bigint | undefined, scan: Parameters<typeof scanBatches>[1]): ScanResult {
    const size = segment.size;
    let end = segment.baseOffset;
    segment.reset();
    // Rebuild the leader epochs from the batches of this segment.
    this.#epochs.truncateFromEnd(segment.baseOffset);
    this.#epochsComplete = false;
    if (segment.baseOffset < this.#producers.endOffset) this.#resetProducersTo(segment);
    const result = scanBatches(segment.open(), scan, (batch) => {
      if (this.#checkOverlap(batch, next) === false) return false;
      segment.addToIndexes(batch);
      // If there is an offset gap before a new leader epoch, the epoch starts at the beginning of the gap, as in LogAppender.
      this.#epochs.assign(batch.partitionLeaderEpoch, end);
      end = batch.lastOffset + 1n;
      if (batch.baseOffset >= this.#producers.endOffset) {
        const aborted = this.#producers.apply(batch, this.#now);
        if (aborted) segment.abortedTransactions.push(aborted);
      }
      return undefined;
    });
    segment.release();
    segment.size = size;
    return result;
  }

  /** Restores the producer states at the start of a segment. They are needed to find the aborted transactions in it. */
  #resetProducersTo(segment: Segment): void {
    this.#loadProducers(segment.baseOffset);
    this.#scanSegmentsBefore(segment, (batch) => {
      if (batch.baseOffset >= this.#producers.endOffset) this.#producers.apply(batch, this.#now);
    });
  }

  /** Rebuilds the leader epochs of all earlier segments, because the checkpoint does not match the batches. */
  #rebuildEpochsBefore(segment: Segment): void {
    this.#epochs.clear();
    let end = this.#segments[0]!.baseOffset;
    this.#scanSegmentsBefore(segment, (batch) => {
      this.#epochs.assign(batch.partitionLeaderEpoch, end);
      end = batch.lastOffset + 1n;
    });
  }

  #scanSegmentsBefore(segment: Segment, visit: (batch: RecordBatch) => void): void {
    for (const earlier of this.#segments) {
      if (earlier === segment) return;
      const scan = { from: 0, to: earlier.size, expectedOffset: earlier.baseOffset, checkCrc: false, gaps: true };
      scanBatches(earlier.open(), scan, (batch) => {
        visit(batch);
        return undefined;
      });
      earlier.release();
    }
  }

  #readFirstTimestamp(segment: Segment, batch: RecordBatch): false {
    segment.firstTimestamp = batch.maxTimestamp;
    return false;
  }

  /**
   * Returns false if a batch overlaps with the next segment. Such a batch was truncated, but a crash has prevented the log file from being
   * shortened.
   */
  #checkOverlap(batch: RecordBatch, next: bigint | undefined): false | undefined {
    return next !== undefined && batch.lastOffset >= next ? false : undefined;
  }

  /** Completes an interrupted truncation. The segment overlaps with the next one, because its file was not shortened yet. */
  #completeTruncation(segment: Segment, { position, nextOffset }: ScanResult, next: bigint): void {
    if (this.#options.clean || nextOffset !== next) {
      this.#fail(segment.path('.log'), nextOffset, `its batches continue beyond offset ${next}, where the next segment starts`);
    }
    segment.truncate(next, position);
    this.#truncated.push(segment);
    this.#truncating = true;
    if (next < this.#recoveryPoint) this.#recoveryPoint = next;
  }

  /** Finds the log start offset, and the base offsets of the segments from there on. */
  #findLogStart(): { logStartOffset: bigint; bases: bigint[] } {
    const bases = this.#offsetsOf('.log');
    const [truncated] = this.#truncatedOffsets();
    const [first] = bases;
    const isBehindTruncated = truncated !== undefined && (first === undefined || truncated < first);
    let logStartOffset = this.#options.logStartOffset ?? (isBehindTruncated ? truncated : first) ?? 0n;
    if (first !== undefined && first > logStartOffset) {
      if (isBehindTruncated) {
        // A crash has interrupted a truncation, so the remaining segments contain no flushed records.
        for (const base of bases.splice(0)) this.#removeSegment(base);
      } else {
        logStartOffset = first;
      }
    }
    return { logStartOffset, bases: this.#deleteSegmentsBelow(logStartOffset, bases) };
  }

  /** As in Kafka, an operator may delete the oldest segments by hand. If this replica leads, the followers delete these records too. */
  #warnIfFirstSegmentsAreMissing(logStartOffset: bigint): void {
    const { logStartOffset: saved, trustsCheckpoints, logger } = this.#options;
    if (!trustsCheckpoints || logStartOffset <= (saved ?? 0n)) return;
    const expected = saved ?? firstEpochStartOffset(this.#disk, this.#directory) ?? logStartOffset;
    if (expected >= logStartOffset) return;
    logger.warn(
      { directory: this.#directory, from: String(expected), to: String(logStartOffset) },
      'the first segments of a log are missing: raising its log start offset',
    );
  }

  /** Returns the base offsets of segments that a truncation has renamed to `.truncated`, in ascending order. */
  #truncatedOffsets(): bigint[] {
    return this.#offsetsOf(`.log${truncatedSuffix}`);
  }

  #hasTruncatedBetween(from: bigint, to: bigint): boolean {
    return this.#truncatedOffsets().some((offset) => offset >= from && offset < to);
  }

  #detectInterruptedTruncation(): void {
    const [offset] = this.#truncatedOffsets();
    if (offset === undefined) return;
    this.#truncating = true;
    if (offset < this.#recoveryPoint) this.#recoveryPoint = offset;
  }

  #removeSegment(baseOffset: bigint): void {
    this.#options.logger.warn(
      { directory: this.#directory, baseOffset: String(baseOffset) },
      'deleting a segment whose truncation was interrupted by a crash',
    );
    for (const suffix of ['.log', ...derivedSuffixes] as const) this.#remove(baseOffset, suffix);
  }

  /**
   * Whether every batch of the segment must be checked. This is also true for a segment that ends exactly at the recovery point, because
   * its index files may have been written after the recovery point was saved.
   */
  #mustScan(next: bigint | undefined, segment: Segment): boolean {
    return !this.#options.clean && (next === undefined || next >= this.#recoveryPoint || segment.size === 0);
  }

  #failUnlessTorn(
    segment: Segment,
    { position, nextOffset, fault, isIncompleteBatch: isShort }: ScanResult,
    later: readonly Segment[],
  ): void {
    const { clean } = this.#options;
    const at = `${fault} at byte ${position}`;
    if (clean) this.#fail(segment.path('.log'), nextOffset, `${at}, although the last shutdown was clean`);
    if (nextOffset < this.#recoveryPoint) {
      this.#fail(segment.path('.log'), nextOffset, `${at}, below the recovery point ${this.#recoveryPoint}`);
    }
    const file = segment.open();
    try {
      const size = segment.size;
      const nextValid = findValidBatchAfter(file, position + 1, size, nextOffset);
      const { isRecoveryPointLost } = this.#options;
      if (nextValid === undefined && ((isShort && !isRecoveryPointLost) || !later.some((one) => one.size > 0))) return;
      // Lost sectors explain the invalid bytes only if the batches after them are known to be unflushed.
      if (isRecoveryPointLost || !hasZeroedSectors(file.readNow(position, (nextValid ?? size) - position), position)) {
        this.#fail(segment.path('.log'), nextOffset, `${at}, followed by valid batches`);
      }
    } finally {
      segment.release();
    }
  }

  #fail(path: string, offset: bigint, fault: string): never {
    throw new CorruptLogError(
      path,
      `${path} is corrupt at offset ${offset}: ${fault}. Recovery has not changed its records: see docs/operating/lost-disks.md.`,
    );
  }

  async #truncateTail(segment: Segment, position: number): Promise<void> {
    const bytes = segment.size - position;
    this.#options.logger.warn(
      { file: segment.path('.log'), position, bytes },
      'a crash has interrupted a write: truncating the log after its last complete batch',
    );
    this.#truncatedBytes += bytes;
    const file = segment.open();
    try {
      file.truncate(position);
      await fsync(file.path, () => file.sync());
    } finally {
      segment.release();
    }
    segment.size = position;
    segment.hasUnsavedIndexes = true;
  }

  /** Deletes the segments from `index` on. Their records were never fsynced, or are below the log start offset. */
  #deleteSegmentsFrom(segments: Segment[], index: number): void {
    for (const segment of segments.splice(index)) {
      this.#options.logger.warn(
        { file: segment.path('.log'), bytes: segment.size },
        'deleting a segment whose records were never fsynced or are below the log start offset',
      );
      this.#truncatedBytes += segment.size;
      segment.removeFiles();
    }
  }

  /** Deletes segments below the log start offset, and index files without a `.log` file. */
  #deleteSegmentsBelow(logStartOffset: bigint, bases: readonly bigint[]): bigint[] {
    const kept = bases.filter((_, index) => bases[index + 1] === undefined || bases[index + 1]! > logStartOffset);
    const needed = new Set(kept);
    for (const suffix of ['.log', ...derivedSuffixes] as const) {
      for (const offset of this.#offsetsOf(suffix)) if (!needed.has(offset)) this.#remove(offset, suffix);
    }
    return kept;
  }

  #readEpochs(logStartOffset: bigint | undefined): void {
    const hasFile = this.#names.has(epochCheckpointFile);
    const entries = hasFile ? readEpochCheckpoint(this.#disk, `${this.#directory}/${epochCheckpointFile}`) : undefined;
    // After a crash, the leader epoch checkpoint may belong to a higher log start offset that was not saved. Ignore such a checkpoint.
    const startsTooLate = entries?.[0] !== undefined && logStartOffset !== undefined && entries[0].startOffset > logStartOffset;
    this.#epochsComplete = entries !== undefined && logStartOffset !== undefined && !startsTooLate;
    this.#epochs = new EpochCache(startsTooLate ? [] : (entries ?? []));
  }

  /** Finds the producer snapshots of the log. Deletes those below the log start offset, which are outdated. */
  #findSnapshots(start: bigint): bigint[] {
    const offsets = this.#offsetsOf('.snapshot');
    for (const offset of offsets) if (offset < start) this.#remove(offset, '.snapshot');
    return offsets.filter((offset) => offset >= start);
  }

  /** Loads the latest valid producer snapshot at or below `upTo`. */
  #loadProducers(upTo: bigint | undefined): void {
    this.#producers.reset(this.#segments[0]?.baseOffset ?? upTo ?? 0n, this.#now);
    for (const offset of this.#snapshots.toReversed()) {
      if (upTo !== undefined && offset > upTo) continue;
      const entries = decodeProducerSnapshot(this.#disk.readFile(`${this.#directory}/${segmentFileName(offset, '.snapshot')}`));
      if (entries) {
        this.#producers.reset(offset, this.#now, entries);
        return;
      }
      this.#options.logger.warn(
        { directory: this.#directory, offset: String(offset) },
        'ignoring a corrupt producer snapshot: the producer states are rebuilt from an earlier snapshot and the log',
      );
    }
  }

  /**
   * Writes the records and producer snapshots again that may be only in the page cache. The records are fsynced later. The snapshots cannot
   * be rebuilt after retention has deleted their segments.
   */
  async #rewriteUnsynced(logEndOffset: bigint): Promise<void> {
    const from = this.#recoveryPoint;
    const { hadFailure, mayRewrite } = this.#options;
    const options = { disk: this.#disk, copy: hadFailure };
    const unsynced = this.#segments.filter((_, index) => (this.#segments[index + 1]?.baseOffset ?? logEndOffset) > from);
    const bytes = unsynced.reduce((sum, segment) => sum + segment.size - segment.positionBefore(from), 0);
    if (hadFailure || mayRewrite(bytes)) for (const segment of unsynced) await rewriteRecords(segment, from, options);
    const snapshots = this.#snapshots.filter((offset) => offset >= from && offset <= logEndOffset);
    for (const offset of snapshots) await rewriteFile(`${this.#directory}/${segmentFileName(offset, '.snapshot')}`, options);
  }

  #offsetsOf(suffix: '.log' | DerivedSuffix | '.snapshot' | `.log${typeof truncatedSuffix}`): bigint[] {
    const offsets = Array.from(this.#names, (name) => offsetOfFileName(name, suffix));
    return offsets.filter((offset) => offset !== undefined).sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  }

  #remove(baseOffset: bigint, suffix: SegmentSuffix): void {
    const name = segmentFileName(baseOffset, suffix);
    if (this.#names.delete(name)) this.#disk.remove(`${this.#directory}/${name}`);
  }
}

/**
 * Whether the bytes contain sequences of zeros, as after a crash that has prevented some disk sectors from being written.
 * @param position file position of the first byte
 */
function hasZeroedSectors(bytes: Buffer, position: number): boolean {
  let run = 0;
  for (let i = 0; i < bytes.length; i++) {
    run = bytes[i] === 0 ? run + 1 : 0;
    const isSectorEnd = (position + i + 1) % sectorBytes === 0;
    const isWriteEnd = i + 1 === bytes.length;
    if (run >= (isSectorEnd ? minLostZerosAtSectorEnd : isWriteEnd ? minLostZerosAtWriteEnd : minLostZeros)) return true;
  }
  return false;
}
