import assert from 'node:assert/strict';
import { type Clock, type Disk, DiskError, type DiskFile, type Random } from '#platform';
import { KafkaError, type RecordBatch } from '#protocol';
import { firstIndexWhere } from '#util';
import type { BackgroundWrites } from '../disk/background-writes.ts';
import type { BlockMemory } from '../disk/block-memory.ts';
import { BufferedFile } from '../disk/buffered-file.ts';
import type { DelayedRemovals } from '../disk/delayed-removals.ts';
import type { DirectoryHealth } from '../disk/directory-health.ts';
import type { DiskMonitor } from '../disk/disk-monitor.ts';
import { syncPartitionMetadata } from '../disk/rewrite-file.ts';
import { FailedWriteError, fsync, NoSpaceError } from '../format/errors.ts';
import {
  deletedSuffix,
  freshSuffix,
  guessedStartSuffix,
  logStartSuffix,
  segmentFileName,
  swapSuffix,
  truncatedSuffix,
} from '../format/file-names.ts';
import { type LogConfig, segmentMsOf } from '../format/log-config.ts';
import { writeLogStartMarker } from '../format/log-start-marker.ts';
import { createPartitionMetadata } from '../format/partition-metadata.ts';
import { decodeProducerSnapshot, epochOfSnapshot, stampProducerSnapshot } from '../format/producer-snapshot.ts';
import type { AbortedTransaction } from '../format/transaction-index.ts';
import type { DamagedRange } from './damaged-ranges.ts';
import type { IndexCache } from './index-file.ts';
import { maxRelativeOffset, Segment } from './segment.ts';
import { SegmentView, StaleViewError } from './segment-view.ts';
import { SnapshotFiles } from './snapshot-files.ts';

/** Removing files of this size blocks the event loop for some milliseconds. */
const maxImmediateRemovalBytes = 64 * 1024 * 1024;

/** The objects that the segments of all logs in a data directory share. */
export interface SegmentsHost {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly health: DirectoryHealth;
  readonly monitor: DiskMonitor;
  readonly writes: BackgroundWrites;
  readonly removals: DelayedRemovals;
  readonly indexCache: IndexCache;
  /** Fsyncs the data directory, which makes the names of partition directories durable. */
  syncDataDirectory(): Promise<void>;
}

export interface SegmentsOptions {
  readonly host: SegmentsHost;
  /** Topic and partition, such as `orders-3`. */
  readonly name: string;
  /** Path of the partition directory. */
  readonly directory: string;
  readonly topicId: string;
  readonly config: LogConfig;
}

/** The segments that recovery has found. */
export interface RecoveredSegments {
  readonly segments: readonly Segment[];
  /** Offsets of the producer snapshots. */
  readonly snapshots: readonly bigint[];
  readonly logStartOffset: bigint;
  readonly logEndOffset: bigint;
  /** All records below this offset are on disk. Later records may be only in the page cache. */
  readonly syncedOffset: bigint;
  /** A producer snapshot for the base offset of the last segment, which is not written yet. */
  readonly newSnapshot: Buffer | undefined;
}

/**
 * The list of segments of one log, and the only code that changes it: appends, rolls, truncations, deletions and compactions. A change takes
 * effect in memory immediately. {@link sync} makes it durable, in an order that recovery can follow after a crash at any time.
 *
 * A change never modifies the list, but replaces it. Readers that wait for the disk hold a {@link SegmentView}.
 *
 * Unless noted otherwise, methods throw KafkaError KAFKA_STORAGE_ERROR after a disk error, or a NoSpaceError if the disk is full.
 */
export class Segments {
  config: LogConfig;
  readonly #host: SegmentsHost;
  readonly #name: string;
  readonly #directory: string;
  readonly #topicId: string;
  readonly #snapshots: SnapshotFiles;
  #list: readonly Segment[];
  /** The last segment of the list. */
  #active: Segment;
  /** Counts the changes that make all views stale: truncations, compactions and {@link close}. */
  #version = 0;
  #logStartOffset: bigint;
  /** The log start offset in the checkpoint file. Only segments below this offset may be deleted. */
  #savedLogStartOffset: bigint;
  /**
   * If a truncation has lowered the log start offset, this is the previous log start offset. Kept until the removal of the old segments is
   * durable.
   */
  #startOfOldSegments = 0n;
  #logStartEpoch: number;
  #logEndOffset: bigint;
  /** The open log file of the active segment; undefined if a new log has no files yet. */
  #activeFile: BufferedFile | undefined;
  #isClosed = false;
  /** Cached result of {@link epochBeforeStart}, so that a tiered log does not read its first snapshot for each read. */
  #beforeStart: { readonly segment: Segment; readonly epoch: number } | undefined;

  // The following fields track the changes that are not durable yet.
  #isPartitionUnsynced: boolean;
  #isDirectoryUnsynced = false;
  #isActiveFileUnsynced: boolean;
  #mustSaveActiveIndexes = false;
  /** Inactive segments whose log or index files are not on disk yet. Their log files stay open for the next sync. */
  readonly #unsynced = new Set<Segment>();
  #isTruncating = false;
  /** Truncated segments, with the size to which each log file must be shortened. */
  readonly #toShorten = new Map<Segment, number>();
  /** The files of truncated segments that must still be deleted. They have already been renamed. */
  #toDelete: readonly string[] = [];
  /** The compacted segment whose files are replacing the files of the original segments right now. */
  #replacement: Segment | undefined;

  /** @param recovered undefined for a new log, whose files are created when its first records are appended */
  constructor({ host, name, directory, topicId, config }: SegmentsOptions, recovered?: RecoveredSegments) {
    this.config = config;
    this.#host = host;
    this.#name = name;
    this.#directory = directory;
    this.#topicId = topicId;
    this.#snapshots = new SnapshotFiles(host.disk, directory, recovered?.snapshots ?? []);
    this.#list = recovered?.segments ?? [this.#newSegment(0n)];
    this.#active = this.#list.at(-1)!;
    this.#logStartOffset = recovered?.logStartOffset ?? 0n;
    this.#savedLogStartOffset = this.#logStartOffset;
    this.#logEndOffset = recovered?.logEndOffset ?? 0n;
    // Treat an empty log as unsynced, because it may never have been synced.
    this.#isPartitionUnsynced = this.#logEndOffset === 0n;
    this.#isActiveFileUnsynced = (recovered?.syncedOffset ?? 0n) < this.#logEndOffset;
    this.#logStartEpoch = this.#epochBefore(this.#logEndOffset);
    if (recovered?.newSnapshot) this.#snapshots.add(this.active.baseOffset, this.#stamp(this.active.baseOffset, recovered.newSnapshot));
    if (recovered) this.#activeFile = this.active.open();
    for (const segment of this.#list.slice(0, -1)) if (segment.hasUnsavedIndexes) this.#addUnsynced(segment);
  }

  /** The segments, oldest first. Use {@link view} to hold them across an asynchronous operation. */
  get list(): readonly Segment[] {
    return this.#list;
  }

  get active(): Segment {
    return this.#active;
  }

  /** The first offset that clients can read. */
  get logStartOffset(): bigint {
    return this.#logStartOffset;
  }

  /**
   * The log start offset to write to the checkpoint. It is never below the first segment on disk, because recovery would then report
   * missing records.
   */
  get logStartOffsetToSave(): bigint {
    return this.#startOfOldSegments > this.#logStartOffset ? this.#startOfOldSegments : this.#logStartOffset;
  }

  /**
   * Upper bound for the leader epochs of the records that were deleted below the log start offset. Recovery uses this bound to distinguish
   * those records from newer records with the same offsets.
   */
  get logStartEpoch(): number {
    return this.#logStartEpoch;
  }

  /** The first offset that clients can read from the segments on this disk (KIP-405). */
  get localLogStartOffset(): bigint {
    const { baseOffset } = this.#list[0]!;
    return baseOffset > this.#logStartOffset ? baseOffset : this.#logStartOffset;
  }

  /** Leader epoch of the deleted record before {@link localLogStartOffset}; -1 if unknown. */
  get epochBeforeStart(): number {
    const segment = this.#list[this.#indexOf(this.#logStartOffset)]!;
    if (segment.baseOffset !== this.localLogStartOffset) return -1;
    if (this.#beforeStart?.segment !== segment) {
      try {
        const snapshot = this.readStartSnapshot();
        this.#beforeStart = { segment, epoch: snapshot === undefined ? -1 : epochOfSnapshot(snapshot) };
      } catch (error) {
        // After a KafkaError, report the epoch as unknown. Either the data directory is now offline, or too many files are open.
        if (error instanceof KafkaError) return -1;
        throw error;
      }
    }
    return this.#beforeStart.epoch;
  }

  /** The offset that the next appended record gets. */
  get logEndOffset(): bigint {
    return this.#logEndOffset;
  }

  get count(): number {
    return this.#list.length;
  }

  /** Total size of all segments in bytes. */
  get size(): number {
    return sizeOf(this.#list);
  }

  /** Size in bytes of the segment that contains an offset, and of all later ones. */
  sizeOfSegmentsFrom(offset: bigint): number {
    return sizeOf(this.segmentsFrom(offset));
  }

  /** The segments that have records at or after an offset, and all later ones. */
  segmentsFrom(offset: bigint): readonly Segment[] {
    if (offset >= this.#logEndOffset) return [];
    const index = this.#indexOf(offset);
    return index === 0 ? this.#list : this.#list.slice(index);
  }

  /** The known damage of all segments, in ascending order. */
  get damagedRanges(): DamagedRange[] {
    return this.#list.flatMap(({ damage }) => damage.all);
  }

  /** Size in bytes of the batches from an offset on. The result can be too high by up to one index interval. */
  sizeFrom(offset: bigint): number {
    if (offset >= this.#logEndOffset) return 0;
    const segments = this.#list.slice(this.#indexOf(offset));
    return segments.reduce((bytes, segment) => bytes + segment.size, -segments[0]!.positionBefore(offset));
  }

  /** Whether the log has a directory with files. */
  get hasFiles(): boolean {
    return this.#activeFile !== undefined;
  }

  /** Whether a truncation is not durable yet. */
  get isTruncating(): boolean {
    return this.#isTruncating;
  }

  /** Whether {@link sync} has anything to do. */
  get hasUnsyncedChanges(): boolean {
    const hasUnsyncedFiles = this.#isActiveFileUnsynced || this.#mustSaveActiveIndexes || this.#unsynced.size > 0;
    return hasUnsyncedFiles || this.#isTruncating || this.#isDirectoryUnsynced || this.#snapshots.hasUnwritten;
  }

  /** Whether {@link sync} needs several fsyncs in a row, because the log is new, was truncated or has a new segment. */
  get needsLongSync(): boolean {
    return this.#isPartitionUnsynced || this.#isTruncating || this.#unsynced.size > 0;
  }

  /** Base offset of the first inactive segment that is not completely on disk; undefined if there is none. */
  get firstUnsyncedOffset(): bigint | undefined {
    return this.#unsynced.size === 0 ? undefined : this.#list.find((segment) => this.#unsynced.has(segment))?.baseOffset;
  }

  /** @throws KafkaError OFFSET_OUT_OF_RANGE below the log start offset or above the log end offset */
  assertInRange(offset: bigint): void {
    if (offset >= this.#logStartOffset && offset <= this.#logEndOffset) return;
    const range = `${this.#name} has offsets ${this.#logStartOffset} to ${this.#logEndOffset}`;
    throw new KafkaError('OFFSET_OUT_OF_RANGE', `offset ${offset} is out of range: ${range}`);
  }

  /** Returns a view of the segment that contains `offset`, and of all later ones. Deleting earlier segments does not affect the view. */
  view(offset: bigint): SegmentView<Segment> {
    const segments = this.#list.slice(this.#indexOf(offset));
    const version = this.#version;
    const last = segments.at(-1)!;
    return new SegmentView(segments, {
      isCurrent: () => !this.#isClosed && version === this.#version && this.#list[0]!.baseOffset <= segments[0]!.baseOffset,
      logEndOffset: () => this.#list[this.#list.lastIndexOf(last) + 1]?.baseOffset ?? this.#logEndOffset,
    });
  }

  /**
   * Calls `read` with a view, and again with a new view whenever the view has become stale.
   * @param offset default: the log start offset at each attempt
   * @throws KafkaError OFFSET_OUT_OF_RANGE if the log does not contain `offset`, before or after the read; KAFKA_STORAGE_ERROR if it is closed
   */
  async read<Result>(offset: bigint | undefined, read: (view: SegmentView<Segment>) => Promise<Result>): Promise<Result> {
    for (;;) {
      if (this.#isClosed) throw closedLogError(this.#name);
      const from = offset ?? this.#logStartOffset;
      this.assertInRange(from);
      const view = this.view(from);
      try {
        const result = await view.wait(() => read(view));
        if (view.isCurrent && from >= this.#logStartOffset) return result;
      } catch (error) {
        if (!(error instanceof StaleViewError)) throw error;
      }
    }
  }

  /**
   * Whether the log is open and still contains a segment up to `endPosition`. If this is false, another file may now have the segment's
   * file name.
   */
  contains(segment: Segment, endPosition: number): boolean {
    return !this.#isClosed && endPosition <= segment.size && this.#list.includes(segment);
  }

  /** Whether a segment is inactive and completely on disk. */
  isSynced(segment: Segment): boolean {
    return segment !== this.active && !this.#unsynced.has(segment) && !this.#toShorten.has(segment);
  }

  /** Returns the aborted transactions with records between the two offsets, in the order of their abort markers. */
  abortedTransactions(from: bigint, upTo: bigint): AbortedTransaction[] {
    const isBetween = ({ firstOffset, lastOffset }: AbortedTransaction) => lastOffset >= from && firstOffset < upTo;
    return this.#list.slice(this.#indexOf(from)).flatMap((segment) => segment.abortedTransactions.filter(isBetween));
  }

  /** Returns the producer snapshot for {@link localLogStartOffset}; undefined if there is no intact one. */
  readStartSnapshot(): Buffer | undefined {
    const offset = this.localLogStartOffset;
    // Do not read the file if the log is closed, because its directory may have been renamed.
    const bytes = !this.#isClosed && this.#snapshots.has(offset) ? this.#run(() => this.#snapshots.read(offset)) : undefined;
    return bytes && decodeProducerSnapshot(bytes) && bytes;
  }

  /** Returns the producer snapshots with their content, newest first. */
  *snapshotsNewestFirst(upTo = this.#logEndOffset): Generator<{ offset: bigint; bytes: Buffer }> {
    for (const offset of this.#snapshots.offsets.reverse())
      if (offset <= upTo) yield { offset, bytes: this.#run(() => this.#snapshots.read(offset)) };
  }

  /**
   * Creates the directory of a new log, the file with its topic id, and its first log file, without an fsync. Does nothing if the log has
   * files. This usually happens only at the first append, because creating files for thousands of unused partitions would take many
   * seconds.
   */
  createFiles(): void {
    if (this.#activeFile) return;
    const { disk } = this.#host;
    const directory = this.#directory;
    this.#run(() => {
      // Never reuse an existing directory, because it may contain records.
      if (disk.stat(directory)) throw new KafkaError('KAFKA_STORAGE_ERROR', `the partition directory ${directory} already exists`);
      try {
        disk.makeDirectory(directory);
        createPartitionMetadata(disk, directory, this.#topicId);
        this.#activeFile = this.active.create();
      } catch (error) {
        disk.removeDirectory(directory);
        throw error;
      }
    });
  }

  /**
   * Checks whether the next batches need a new segment, because the active segment is full, too old, or cannot index their offsets. A new
   * segment normally starts at the log end offset, so that recovery can detect lost records. It starts at the first batch only if the
   * offset gap is too large for an index entry.
   * @param fits whether the active segment has room for the bytes of the batches
   * @returns the base offset for {@link roll}; undefined if the batches fit into the active segment
   */
  baseOffsetOfNextSegment(batches: readonly RecordBatch[], fits: boolean, now: number): bigint | undefined {
    const { active } = this;
    const { lastOffset } = batches[batches.length - 1]!;
    const isFull = active.closed || active.hasFullIndex || !fits;
    let maxTimestamp = -1n;
    for (const batch of batches) if (batch.maxTimestamp > maxTimestamp) maxTimestamp = batch.maxTimestamp;
    if (active.canIndex(lastOffset) && (active.size === 0 || !(isFull || this.isActiveExpired(maxTimestamp, now)))) return undefined;
    return lastOffset - this.#logEndOffset <= maxRelativeOffset ? this.#logEndOffset : batches[0]!.baseOffset;
  }

  /**
   * Whether the active segment is older than segment.ms. Its age is measured up to `timestamp`, or up to `now` if its records have no
   * timestamps.
   */
  isActiveExpired(timestamp: bigint, now: number): boolean {
    const { active } = this;
    const segmentMs = segmentMsOf(this.config);
    const maxJitterMs = Math.min(this.config.segmentJitterMs, segmentMs);
    active.rollJitterMs ??= maxJitterMs > 0 ? this.#host.random.below(maxJitterMs) : 0;
    return active.size > 0 && active.age(timestamp, now) > segmentMs - active.rollJitterMs;
  }

  /**
   * Appends batches to the active segment. If this method throws, nothing was appended.
   * @param memory the memory that contains `bytes`. If it is given, the write may be deferred. Otherwise, the whole log is in the page
   * cache when this method returns
   */
  append(bytes: Buffer, batches: readonly RecordBatch[], memory: BlockMemory | undefined): void {
    this.createFiles();
    const { active } = this;
    const { writes } = this.#host;
    this.#isActiveFileUnsynced = true;
    try {
      if (memory === undefined) for (const segment of this.#unsynced) segment.openFile!.writeNow();
      if (memory !== undefined && writes.accepts(bytes.length)) this.#activeFile!.append(bytes, memory, writes);
      else this.#activeFile!.write([bytes], active.size);
    } catch (error) {
      throw error instanceof DiskError ? this.#rollBackWrite(error) : error;
    }
    for (const batch of batches) active.addToIndexes(batch);
    this.#logEndOffset = active.endOffset;
    this.#assertOrder();
  }

  /** Starts a new active segment. @param snapshot returns the producer snapshot for the log end offset */
  roll(baseOffset: bigint, now: number, snapshot: () => Buffer): void {
    this.createFiles();
    const old = this.active;
    assert(baseOffset > old.baseOffset, `${this.#directory} already has a segment with base offset ${baseOffset}`);
    this.#activate(
      this.#list,
      this.#run(() => this.#createSegment(baseOffset, now, this.#isTruncating)),
    );
    this.#addUnsynced(old);
    old.release();
    this.#addSnapshot(baseOffset, snapshot);
  }

  /**
   * Removes the batch that contains `offset`, and all later batches. Empties the log if that batch starts below the log start offset. An
   * offset gap before the removed batches is removed too, because recovery would mistake it for lost records. New batches go into a new
   * segment, because a crash could bring back old data in the shortened file.
   * @returns the offset below which no records were removed. If a gap was removed, this offset is above the new log end offset
   * @throws CorruptLogError
   */
  truncateTo(offset: bigint): bigint {
    this.#assertNotReplacingAbove(offset);
    const index = this.#indexOf(offset);
    const segment = this.#list[index]!;
    const start = this.#logStartOffset;
    if (offset < start) {
      this.truncateFullyAndStartAt(offset);
      return offset;
    }
    const { position, baseOffset, previousEnd } = this.#run(() => segment.findBatch(offset));
    if (previousEnd < start) {
      this.truncateFullyAndStartAt(start);
      return baseOffset < start ? start : baseOffset;
    }
    this.#truncate(position === 0 ? index : index + 1, previousEnd, () => {
      if (position === 0) return;
      segment.truncate(previousEnd, position);
      this.#toShorten.set(segment, position);
      this.#addUnsynced(segment);
      if (segment === this.active) segment.release();
    });
    this.#runOrGoOffline(() => this.#snapshots.remove((snapshotOffset) => snapshotOffset > previousEnd));
    this.#assertOrder();
    return baseOffset;
  }

  /** Removes all segments, and starts an empty log at `offset`. @param snapshot the producer snapshot for that offset */
  truncateFullyAndStartAt(offset: bigint, snapshot?: Buffer): void {
    this.#assertNotReplacingAbove(-1n);
    const epoch = this.#epochBefore(this.#logEndOffset);
    this.#truncate(0, offset, () => {});
    if (offset < this.#logStartOffset) this.#startOfOldSegments = this.logStartOffsetToSave;
    this.#setLogStart(offset, epoch);
    this.#savedLogStartOffset = offset;
    this.#markLogStart(offset);
    this.#runOrGoOffline(() => this.#snapshots.remove(() => true));
    if (snapshot !== undefined) this.#snapshots.add(offset, snapshot);
  }

  /** Hides all records below `offset` from readers. {@link saveLogStartOffset} makes this durable, and deletes their segments. */
  raiseLogStartOffset(offset: bigint): void {
    assert(offset <= this.#logEndOffset, `the log start offset of ${this.#name} cannot be ${offset}, above its log end offset`);
    if (offset > this.#logStartOffset) this.#setLogStart(offset, this.#epochBefore(this.#logEndOffset));
  }

  /**
   * Saves the log start offset, and then deletes the segments below it. In the opposite order, a crash would look like lost records. The
   * exception is a full disk: segments are then deleted first, because the checkpoint needs space.
   */
  async saveLogStartOffset(save: () => Promise<void>): Promise<void> {
    const offset = this.#logStartOffset;
    // Compute the limit again after each await, because a truncation may have lowered the log start offset in the meantime.
    const limit = () => (offset < this.#logStartOffset ? offset : this.#logStartOffset);
    if (offset > this.#savedLogStartOffset && !this.#isClosed) this.#markLogStart(offset);
    try {
      await save();
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      await this.#syncDirectory();
      // Fsync after each deletion, so that a power failure leaves no gap between the remaining segments.
      while (this.#deleteSegmentsBelow(limit(), 1)) await this.#syncDirectory();
      await save();
    }
    if (limit() > this.#savedLogStartOffset) this.#savedLogStartOffset = limit();
    this.deleteUnusedSegments();
  }

  /**
   * Deletes the segments below the saved log start offset. They may still exist because a compaction or a truncation has delayed their
   * deletion.
   */
  deleteUnusedSegments(): void {
    this.#deleteSegmentsBelow(this.#savedLogStartOffset, Number.POSITIVE_INFINITY);
  }

  /**
   * Replaces the first segments of a view with their compacted copy. Readers use the copy immediately. On disk, the copy is first renamed
   * from `.cleaned` to `.swap`. Then the originals are renamed to `.deleted`, and the copy gets its final name. Each step is fsynced before
   * the next, so that a crash leaves either the originals or the copy.
   * @returns a view of the segments after the copy, and a promise that resolves when the replacement is durable
   * @throws StaleViewError if the originals have changed since the copy was made. Nothing was replaced
   */
  replace(view: SegmentView<Segment>, count: number, copy: Segment): { rest: SegmentView<Segment>; synced: Promise<void> } {
    view.assertCurrent();
    const originals = view.segments.slice(0, count);
    if (this.#replacement || this.#isTruncating || !originals.every((segment) => this.isSynced(segment)))
      throw new StaleViewError('the segments are not on disk');
    this.#run(() => copy.changeSuffix(swapSuffix));
    const first = this.#list.indexOf(originals[0]!);
    this.#list = this.#list.toSpliced(first, count, copy);
    this.#version++;
    this.#replacement = copy;
    const synced = this.#replaceFiles(originals, copy).finally(() => {
      this.#replacement = undefined;
    });
    return { rest: this.view(this.#list[first + 1]!.baseOffset), synced };
  }

  /**
   * Replaces the transaction indexes of the replayed segments at the end of the log. Also replaces the producer snapshots above the base
   * offset of the first replayed segment. {@link sync} writes the new files.
   */
  replaceTransactionState(replayed: readonly { segment: Segment; snapshot: Buffer; aborted: AbortedTransaction[] }[]): void {
    const { baseOffset } = replayed[0]!.segment;
    this.#runOrGoOffline(() => this.#snapshots.remove((offset) => offset > baseOffset));
    this.#isDirectoryUnsynced = true;
    for (const { segment, snapshot, aborted } of replayed) {
      segment.abortedTransactions = aborted;
      this.#saveIndexesAgain(segment);
      if (segment.baseOffset > baseOffset) this.#snapshots.add(segment.baseOffset, this.#stamp(segment.baseOffset, snapshot));
    }
  }

  /**
   * Call this after a repair. The next {@link sync} then replaces the provisional index checksums with real checksums, so that the next
   * start need not read these segments.
   */
  confirmIndexes(): void {
    if (this.#isClosed || this.#list.some(({ damage }) => damage.hasUnreplayed)) return;
    for (const segment of this.#list) if (segment.hasProvisionalIndexes) this.#saveIndexesAgain(segment);
  }

  /**
   * Makes the next {@link sync} also write the indexes of the active segment, and a producer snapshot. A start after a clean shutdown needs
   * both.
   * @param snapshot becomes the newest snapshot. Its offset is usually the log end offset
   */
  prepareCleanShutdown(snapshot: { readonly offset: bigint; readonly encode: () => Buffer }): void {
    if (!this.hasFiles) return;
    this.#mustSaveActiveIndexes ||= this.active.hasUnsavedIndexes;
    if (snapshot.offset === this.#logEndOffset) {
      this.#addSnapshot(snapshot.offset, snapshot.encode);
    } else {
      this.#run(() => this.#snapshots.remove((offset) => offset >= snapshot.offset));
      this.#snapshots.add(snapshot.offset, snapshot.encode());
    }
  }

  /**
   * Makes all changes before this call durable. Only one call may run at a time. Index files and snapshots that do not fit on the disk are
   * left to the next call.
   * @param saveTruncation durably records a truncation in the journal and the checkpoints, which are outside the partition directory. It
   * runs before any file is shortened. Otherwise, a crash could restore truncated records, or leave a log that ends below its recovery
   * point
   */
  async sync(saveTruncation: () => Promise<void>): Promise<void> {
    if (this.#isPartitionUnsynced && this.hasFiles) await this.#syncPartition();
    if (this.#isClosed || !this.hasFiles) return;
    const inactive = [...this.#unsynced];
    const indexed = this.#mustSaveActiveIndexes ? [...inactive, this.active] : inactive;
    const changed = this.#isActiveFileUnsynced ? [...inactive, this.active] : inactive;
    const logFiles = changed.map((segment) => segment.open());
    const otherFiles: DiskFile[] = [];
    const hasNewNames = this.#isDirectoryUnsynced || this.#isTruncating;
    const version = this.#version;
    this.#isActiveFileUnsynced = false;
    this.#isDirectoryUnsynced = false;
    this.#mustSaveActiveIndexes = false;
    try {
      const finishTruncation = this.#isTruncating ? await this.#writeTruncation(logFiles, saveTruncation) : undefined;
      // Write no indexes and snapshots if another truncation has started. A crash could otherwise leave the new snapshots next to the
      // truncated segments.
      const isComplete = version === this.#version && this.#writeIndexesAndSnapshots(indexed, otherFiles);
      if (hasNewNames || otherFiles.length > 0) await this.#syncDirectory();
      await this.#syncFiles(otherFiles.length === 0 ? logFiles : [...logFiles, ...otherFiles]);
      finishTruncation?.();
      if (!isComplete) return;
      for (const segment of inactive) if (!segment.hasUnsavedIndexes && this.#unsynced.delete(segment)) segment.release();
    } catch (error) {
      // Mark the file and the directory as unsynced again, so that the next sync retries both after a full disk.
      this.#isActiveFileUnsynced = true;
      this.#isDirectoryUnsynced = true;
      throw this.#host.health.handleDiskError(error, this.#directory);
    } finally {
      for (const segment of changed) segment.release();
      for (const file of otherFiles) file.close();
    }
  }

  /**
   * Fsyncs the topic id file and the directory name of a new partition. Until then, the journal can create the partition again.
   */
  async #syncPartition(): Promise<void> {
    const { disk, monitor, syncDataDirectory } = this.#host;
    await this.#syncDirectory();
    await this.#syncUnlessClosed(() => monitor.trackSync(() => syncPartitionMetadata(this.#directory, { disk, copy: false })));
    await this.#syncUnlessClosed(syncDataDirectory);
    this.#isPartitionUnsynced = false;
  }

  /** Closes all files without a sync. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const segment of this.#unsynced) segment.release();
    this.#unsynced.clear();
    if (this.#activeFile) this.active.release();
  }

  /** Index of the segment that contains an offset; 0 for an offset below the first segment. */
  #indexOf(offset: bigint): number {
    const list = this.#list;
    return Math.max(0, firstIndexWhere(list.length, (index) => list[index]!.baseOffset > offset) - 1);
  }

  #setLogStart(offset: bigint, epoch: number): void {
    this.#logStartOffset = offset;
    this.#logStartEpoch = Math.max(this.#logStartEpoch, epoch);
    this.#assertOrder();
  }

  /**
   * Writes a marker file for recovery: the records below `offset` may have been lost rather than deleted. The marker is durable when the
   * promise resolves.
   */
  markGuessedStart(offset: bigint): Promise<void> {
    this.createFiles();
    this.#run(() => this.#host.disk.open(`${this.#directory}/${segmentFileName(offset, guessedStartSuffix)}`, 'create').close());
    return this.#syncDirectory();
  }

  /**
   * Writes a marker file, so that recovery knows that the segments below `offset` were deleted on purpose. The checkpoint files are not
   * enough, because they may be stale or may not fit on the disk.
   */
  #markLogStart(offset: bigint): void {
    const { disk, health } = this.#host;
    const path = `${this.#directory}/${segmentFileName(offset, logStartSuffix)}`;
    try {
      writeLogStartMarker(disk, this.#directory, offset);
    } catch (error) {
      // Do not throw, because on a full disk the segments must be deleted even without this marker file.
      health.handleDiskError(error, path);
    }
  }

  #assertOrder(): void {
    const { baseOffset } = this.active;
    if (this.#logStartOffset <= this.#logEndOffset && baseOffset <= this.#logEndOffset) return;
    assert.fail(
      `${this.#name}: offsets out of order: start ${this.#logStartOffset}, active segment ${baseOffset}, end ${this.#logEndOffset}`,
    );
  }

  /** Leader epoch of the last batch in the segments that start below an offset; -1 if there is none. */
  #epochBefore(offset: bigint): number {
    return this.#list.findLast(({ baseOffset, size }) => baseOffset < offset && size > 0)?.lastEpoch ?? -1;
  }

  /** Adds the topic id and the leader epoch to a producer snapshot. @param offset the base offset of a segment, or the log end offset */
  #stamp(offset: bigint, snapshot: Buffer): Buffer {
    return stampProducerSnapshot(snapshot, { topicId: this.#topicId, epoch: this.#epochBefore(offset) });
  }

  #newSegment(baseOffset: bigint, createdMs = this.#host.clock.now()): Segment {
    const { disk, indexCache } = this.#host;
    return new Segment({ disk, indexCache, directory: this.#directory, baseOffset, config: this.config, createdMs });
  }

  /**
   * @param isFresh true while a truncation is not durable yet. The files then get the suffix `.fresh`, so that recovery ignores them.
   * Otherwise, after a crash, the log could contain both the truncated records and the new ones
   */
  #createSegment(baseOffset: bigint, now: number, isFresh: boolean): Segment {
    const segment = this.#newSegment(baseOffset, now);
    segment.create(isFresh ? freshSuffix : '');
    return segment;
  }

  #activate(before: readonly Segment[], segment: Segment): void {
    this.#list = [...before, segment];
    this.#active = segment;
    this.#activeFile = segment.openFile;
    this.#isActiveFileUnsynced = true;
    this.#isDirectoryUnsynced = true;
  }

  #followsUnreplayed(segment: Segment): boolean {
    return this.#list.some(({ baseOffset, damage }) => baseOffset < segment.baseOffset && damage.hasUnreplayed);
  }

  #saveIndexesAgain(segment: Segment): void {
    segment.hasUnsavedIndexes = true;
    if (segment === this.active) this.#mustSaveActiveIndexes = true;
    else this.#addUnsynced(segment);
  }

  #addUnsynced(segment: Segment): void {
    if (this.#unsynced.has(segment)) return;
    segment.open();
    this.#unsynced.add(segment);
  }

  /**
   * Adds a producer snapshot, and removes outdated snapshots. All snapshots at the base offsets of segments stay. Of the snapshots from
   * earlier shutdowns, only the latest stays.
   */
  #addSnapshot(offset: bigint, encode: () => Buffer): void {
    if (offset === 0n || this.#snapshots.has(offset)) return;
    const bases = new Set(this.#list.map((segment) => segment.baseOffset));
    const outdated = this.#snapshots.offsets.filter((other) => !bases.has(other) && other < offset).slice(0, -1);
    this.#snapshots.add(offset, this.#stamp(offset, encode()));
    this.#run(() => this.#snapshots.remove((other) => outdated.includes(other)));
  }

  /** Shortens the active file after a failed write. @returns the error to throw */
  #rollBackWrite(error: DiskError): KafkaError {
    const failure = this.#host.health.handleDiskError(error, this.#directory);
    if (!(failure instanceof NoSpaceError)) return failure;
    const { active } = this;
    this.#runOrGoOffline(() => this.#activeFile!.truncate(active.size));
    // The next batch must go into a new segment, because a crash may restore bytes of the failed write at the end of this file.
    active.closed = active.size > 0;
    return failure;
  }

  /** Keeps the first `count` segments, and adds an empty one. @param shortenLast truncates the last of the kept segments */
  #truncate(count: number, offset: bigint, shortenLast: () => void): void {
    this.createFiles();
    const next = this.#run(() => {
      // An earlier truncation may have created a segment with the same name. Rename that segment first, to free the name.
      const previous = this.#list.find((segment) => segment.isFresh && segment.baseOffset === offset);
      previous?.rename(truncatedSuffix);
      try {
        return this.#createSegment(offset, this.#host.clock.now(), true);
      } catch (error) {
        previous?.changeSuffix(freshSuffix);
        throw error;
      }
    });
    this.#version++;
    this.#isTruncating = true;
    this.#runOrGoOffline(() => {
      const paths = this.#list.slice(count).flatMap((segment) => this.#removeSegment(segment, truncatedSuffix));
      this.#toDelete = [...this.#toDelete, ...paths];
      shortenLast();
    });
    this.#activate(this.#list.slice(0, count), next);
    this.#logEndOffset = offset;
  }

  /**
   * Rejects a truncation into a segment that compaction is replacing. The caller can retry soon, because a replacement takes only three
   * fsyncs.
   */
  #assertNotReplacingAbove(offset: bigint): void {
    if (this.#replacement === undefined || offset >= this.#list[this.#list.indexOf(this.#replacement) + 1]!.baseOffset) return;
    const reason = 'the log cleaner is replacing a segment';
    throw new KafkaError('KAFKA_STORAGE_ERROR', `${this.#name} cannot be truncated to offset ${offset} now, because ${reason}`);
  }

  /** Renames the files of a segment that leaves the list. @returns the new paths */
  #removeSegment(segment: Segment, suffix: typeof deletedSuffix | typeof truncatedSuffix): string[] {
    segment.rename(suffix);
    if (this.#unsynced.delete(segment)) segment.release();
    if (segment === this.active) segment.release();
    this.#toShorten.delete(segment);
    this.#isDirectoryUnsynced = true;
    return segment.allPaths();
  }

  /**
   * Deletes the segments whose records are all below `offset`, oldest first. Keeps a truncated segment until the truncation is durable.
   * Otherwise, the log on disk would end below its recovery point.
   * @returns whether any segment was deleted
   */
  #deleteSegmentsBelow(offset: bigint, maxCount: number): boolean {
    const truncated = Array.from(this.#toShorten.keys(), (segment) => this.#list.indexOf(segment));
    const count = Math.min(this.#indexOf(offset), maxCount, ...truncated);
    if (count === 0 || this.#replacement || this.#isClosed) return false;
    const deleted = this.#list.slice(0, count);
    this.#list = this.#list.slice(count);
    this.#run(() => {
      const paths = deleted.flatMap((segment) => this.#removeSegment(segment, deletedSuffix));
      this.#removeLater(
        [...paths, ...this.#snapshots.markAsDeleted((snapshotOffset) => snapshotOffset < this.#list[0]!.baseOffset)],
        deleted,
      );
    });
    return true;
  }

  /** Removes files after file.delete.delay.ms, or immediately if their space is needed. @param segments the segments that these files held */
  #removeLater(paths: readonly string[], segments: readonly Segment[]): void {
    const { disk, health, monitor, removals } = this.#host;
    const failed = (error: unknown) => void health.handleDiskError(error, this.#directory);
    const totalBytes = sizeOf(segments);
    // Removals in the background take one tick for each file. With small segments, they would fall behind a fast producer.
    const isUrgent = monitor.isFull || (totalBytes <= maxImmediateRemovalBytes && !removals.hasRoomFor(totalBytes));
    for (const [index, path] of paths.entries()) {
      // Count the bytes with the last file. If they end the delay, this then applies to all files.
      const bytes = index === paths.length - 1 ? totalBytes : 0;
      if (isUrgent) disk.remove(path);
      else removals.add({ path, bytes, delayMs: this.config.fileDeleteDelayMs, isWanted: () => !this.#isClosed, failed });
    }
  }

  async #replaceFiles(originals: readonly Segment[], copy: Segment): Promise<void> {
    await this.#syncDirectory();
    if (this.#isClosed) return;
    const bases = new Set(originals.slice(1).map((segment) => segment.baseOffset));
    const paths = this.#runOrGoOffline(() => [
      ...originals.flatMap((segment) => this.#removeSegment(segment, deletedSuffix)),
      ...this.#snapshots.markAsDeleted((offset) => bases.has(offset)),
    ]);
    await this.#syncDirectory();
    if (this.#isClosed) return;
    this.#runOrGoOffline(() => copy.changeSuffix(''));
    await this.#syncDirectory();
    if (!this.#isClosed) this.#run(() => this.#removeLater(paths, originals));
  }

  /**
   * Carries out the pending truncations on disk. New segments get their final names only after the renaming of the old segments is durable.
   * @returns a function to call after the shortened files have been fsynced
   */
  async #writeTruncation(logFiles: readonly BufferedFile[], saveTruncation: () => Promise<void>): Promise<() => void> {
    const toShorten = new Map(this.#toShorten);
    const toDelete = this.#toDelete;
    const fresh = this.#list.filter((segment) => segment.isFresh);
    const start = this.#logStartOffset;
    if (this.#startOfOldSegments > start) {
      await this.#syncDirectory();
      // Another truncation may have lowered the log start offset again in the meantime.
      if (!this.#isClosed) this.#startOfOldSegments = start;
    }
    // A log file must not be shortened while it is being written.
    for (const file of logFiles) await file.settle();
    await saveTruncation();
    if (!this.#isClosed) for (const [segment, size] of toShorten) segment.shortenFile(size);
    if (fresh.length > 0) await this.#syncDirectory();
    for (const segment of fresh) {
      // Another truncation may have removed this segment in the meantime.
      if (segment.isFresh && !this.#isClosed) segment.changeSuffix('');
      // Fsync after each rename. Otherwise, a power failure could keep a later new segment, but lose an earlier one.
      await this.#syncDirectory();
    }
    // Delete the old files last, because recovery needs them to distinguish truncated records from lost ones.
    if (!this.#isClosed) for (const path of toDelete) this.#host.disk.remove(path);
    return () => {
      for (const [segment, size] of toShorten) if (this.#toShorten.get(segment) === size) this.#toShorten.delete(segment);
      this.#toDelete = this.#toDelete.slice(toDelete.length);
      this.#isTruncating = this.#toShorten.size > 0 || this.#toDelete.length > 0 || this.#list.some((segment) => segment.isFresh);
    };
  }

  /**
   * Writes index files and producer snapshots, and adds the written files to `opened`. @returns false if the disk is full, too many files
   * are open, or the log is closed
   */
  #writeIndexesAndSnapshots(segments: readonly Segment[], opened: DiskFile[]): boolean {
    if (this.#isClosed) return false;
    try {
      for (const segment of segments)
        if (segment.hasUnsavedIndexes && this.#list.includes(segment))
          opened.push(...segment.writeIndexes({ followsUnreplayed: this.#followsUnreplayed(segment) }));
      this.#snapshots.write(opened);
      return true;
    } catch (error) {
      if (error instanceof DiskError && (error.isDiskFull || error.isTransient)) return false;
      throw error;
    }
  }

  async #syncFiles(files: readonly DiskFile[]): Promise<void> {
    const sync = (file: DiskFile) => (file instanceof BufferedFile ? file.writeAndSync() : fsync(file.path, () => file.sync()));
    const { monitor } = this.#host;
    if (files.length === 0) return;
    if (files.length === 1) return monitor.trackSync(() => sync(files[0]!));
    // Wait for all fsyncs, even if one has failed, because a file must not be closed during an fsync.
    const outcomes = await monitor.trackSync(() => Promise.allSettled(files.map(sync)));
    const errors = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? outcome.reason : []));
    // If there are several errors, prefer a failed fsync. A disk-full error must not hide that failure.
    if (errors.length > 0) throw errors.find((error) => error instanceof FailedWriteError) ?? errors[0];
  }

  #syncDirectory(): Promise<void> {
    const { disk, monitor } = this.#host;
    return this.#syncUnlessClosed(() => monitor.trackSync(() => fsync(this.#directory, () => disk.syncDirectory(this.#directory))));
  }

  /**
   * Runs `sync` unless the log is closed. Ignores an error if the log was closed in the meantime, because its directory may have been
   * renamed.
   */
  async #syncUnlessClosed(sync: () => Promise<void>): Promise<void> {
    try {
      if (!this.#isClosed) await sync();
    } catch (error) {
      if (!this.#isClosed) throw this.#host.health.handleDiskError(error, this.#directory);
    }
  }

  #runOrGoOffline<Result>(act: () => Result): Result {
    return this.#host.health.runOrGoOffline(this.#directory, act);
  }

  #run<Result>(act: () => Result): Result {
    return this.#host.health.runNow(this.#directory, act);
  }
}

function sizeOf(segments: readonly Segment[]): number {
  return segments.reduce((bytes, segment) => bytes + segment.size, 0);
}

export function closedLogError(name: string): KafkaError {
  return new KafkaError('KAFKA_STORAGE_ERROR', `The log ${name} is closed`);
}
