import assert from 'node:assert/strict';
import { DiskError, type DiskFile } from '#platform';
import type { KafkaError, RecordBatch } from '#protocol';
import type { BlockMemory } from '../disk/block-memory.ts';
import type { BufferedFile } from '../disk/buffered-file.ts';
import { NoSpaceError } from '../format/errors.ts';
import { deletedSuffix, freshSuffix, segmentFileName, swapSuffix, truncatedSuffix } from '../format/file-names.ts';
import type { LogConfig } from '../format/log-config.ts';
import { createFirstFiles } from '../log/empty-log.ts';
import type { LogHost } from '../log/log-host.ts';
import type { RecoveredLog } from '../recovery/recovery.ts';
import { baseOffsetFor, mustRoll } from './roll.ts';
import { Segment } from './segment.ts';

export interface LogFilesOptions {
  host: LogHost;
  directory: string;
  topicId: string;
  config(): LogConfig;
  /** Returns the content of a producer snapshot for the current log end offset. */
  snapshot(): Buffer;
  /** Returns a producer snapshot for an earlier offset; see {@link LogHost.savesRecentBatches}. */
  earlierSnapshot(): { readonly offset: bigint; readonly bytes: Buffer };
  /** Whether the journal makes new records durable, so that they can be written to the log file later. */
  usesJournal(): boolean;
  /** Called when a new log has got its first files. */
  created(): void;
  /** Called when segments below the log start offset have left the list of segments. */
  deleted(): void;
}

/** The disk operations that make pending truncations durable, as part of a flush. */
interface PendingTruncation {
  toShorten: ReadonlyMap<Segment, number>;
  toDelete: readonly string[];
  fresh: readonly Segment[];
}

/** The disk operations of one flush; see SyncWork. */
export interface FlushWork {
  prepare: (() => Promise<void>) | undefined;
  /** Files to fsync. {@link prepare} may add more files. */
  files: DiskFile[];
  done(succeeded: boolean): void;
}

/**
 * The files of one log: segments and producer snapshots. Tracks which files are not on disk yet. Writes them in an order that allows
 * recovery after a crash at any time.
 */
export class LogFiles {
  readonly #options: LogFilesOptions;
  readonly #host: LogHost;
  readonly #directory: string;
  readonly #segments: Segment[];
  /** Offsets of the producer snapshot files, in ascending order. */
  #snapshots: bigint[];
  /** Content of producer snapshots that the next flush writes, by offset. */
  readonly #pendingSnapshots = new Map<bigint, Buffer>();
  /** The open log file of the active segment; undefined if a new log has no files yet. */
  #activeFile: BufferedFile | undefined;
  #isActiveFileUnsynced: boolean;
  /** Inactive segments whose log or index files are not on disk yet. Their log files stay open for the next flush. */
  #unsynced: Segment[] = [];
  /** Segments whose truncation is not durable yet, with the size to which each log file must be shortened. */
  readonly #toShorten: Map<Segment, number>;
  /** Files of truncated segments. They are renamed already, and the next flush deletes them. */
  #toDelete: string[] = [];
  #truncating: boolean;
  /** Counts truncations, so that a flush can detect a truncation that has started in the meantime. */
  #truncations = 0;
  /** The compacted segment whose files are replacing the files of the original segments right now. */
  #replacement: Segment | undefined;
  #isDirectoryUnsynced = false;
  #closed = false;

  constructor(options: LogFilesOptions, recovered: RecoveredLog) {
    this.#options = options;
    this.#host = options.host;
    this.#directory = options.directory;
    this.#segments = recovered.segments;
    this.#snapshots = recovered.snapshots;
    this.#toShorten = new Map(recovered.truncated.map((segment) => [segment, segment.size]));
    this.#truncating = this.#toShorten.size > 0;
    this.#isActiveFileUnsynced = recovered.syncedOffset < recovered.logEndOffset;
    if (recovered.hasFiles) this.#activeFile = this.active.open();
    for (const segment of this.#segments.slice(0, -1)) if (segment.hasUnsavedIndexes) this.#addUnsynced(segment);
  }

  /** Whether the log has files. A new log gets them with its first records. */
  get exist(): boolean {
    return this.#activeFile !== undefined;
  }

  get segments(): readonly Segment[] {
    return this.#segments;
  }

  get active(): Segment {
    return this.#segments.at(-1)!;
  }

  /** Whether all truncations, new files and renamed files are durable. Ignores appended batches. */
  get hasNoPendingChanges(): boolean {
    return !this.#truncating && !this.#isDirectoryUnsynced;
  }

  /** Whether a truncation is not durable yet. */
  get isTruncating(): boolean {
    return this.#truncating;
  }

  /** Whether some appended records are only in memory, and not in the page cache yet. */
  get hasUnwrittenRecords(): boolean {
    return this.#segments.some(({ openFile }) => openFile !== undefined && openFile.unwrittenBytes > 0);
  }

  /** Base offset of the first inactive segment that is not completely on disk; undefined if all inactive segments are on disk. */
  get firstUnsyncedOffset(): bigint | undefined {
    return this.#unsynced.find((segment) => segment !== this.active)?.baseOffset;
  }

  /** Creates the first files of a new log. Does nothing if the log has files. @throws KafkaError KAFKA_STORAGE_ERROR */
  create(): void {
    this.#runDiskOperation(() => this.#create());
  }

  /**
   * Appends batches to the active segment. If the active segment is full or too old, rolls it first.
   * @param logEndOffset base offset for a new segment. The first batch of the segment may have a higher offset, if compaction has removed
   * the records in between. Because each segment starts where the previous one ends, recovery can detect lost records
   * @param memory contains `bytes`, which may be written later
   * @param isInJournal whether the journal already contains the batches, so that they can be written later even if the disk is full
   * @throws KafkaError KAFKA_STORAGE_ERROR if nothing was appended, or the data directory went offline
   */
  append(
    bytes: Buffer,
    memory: BlockMemory,
    batches: readonly RecordBatch[],
    now: number,
    logEndOffset: bigint,
    isInJournal = false,
  ): Segment {
    let segment: Segment | undefined;
    try {
      this.#create();
      if (mustRoll(this.active, { bytes: bytes.length, batches, now, config: this.#options.config() }))
        this.#roll(baseOffsetFor(batches, logEndOffset), now);
      segment = this.active;
      const { writes } = this.#host;
      if (isInJournal || (this.#options.usesJournal() && writes.accepts(bytes.length))) this.#activeFile!.append(bytes, memory, writes);
      else this.#activeFile!.write([bytes], segment.size);
    } catch (error) {
      throw this.#rollBackWrite(error, segment);
    }
    for (const batch of batches) segment.addToIndexes(batch);
    this.#isActiveFileUnsynced = true;
    return segment;
  }

  /**
   * Rolls the active segment. Does nothing if the active segment is empty.
   * @throws KafkaError KAFKA_STORAGE_ERROR
   */
  roll(logEndOffset: bigint, now: number): void {
    if (this.active.size > 0) this.#runDiskOperation(() => this.#roll(logEndOffset, now));
  }

  /**
   * Call this after the indexes of a segment were rebuilt. The next flush writes the indexes to disk. The indexes of the active segment are
   * written only when the segment is rolled.
   */
  scheduleIndexWrite(segment: Segment): void {
    const isClosed = segment !== this.active && this.#segments.includes(segment);
    if (isClosed && !this.#closed) this.#addUnsynced(segment);
  }

  /**
   * Truncates the log to `offset`.
   * @param index the segment that contains the offset
   * @param position file position of the offset in this segment
   */
  truncate(index: number, offset: bigint, position: number): void {
    const containingSegment = this.#segments[index]!;
    const next = this.#runDiskOperation(() => this.#createSegmentAfterTruncation(offset));
    this.#runOrGoOffline('a truncation failed', () => {
      const wasActive = containingSegment === this.active;
      const removed = this.#segments.splice(position === 0 ? index : index + 1);
      for (const segment of removed) this.#toDelete.push(...this.#renameSegment(segment, truncatedSuffix));
      if (position > 0) {
        containingSegment.truncate(offset, position);
        this.#toShorten.set(containingSegment, position);
        this.#addUnsynced(containingSegment);
        if (wasActive) containingSegment.release();
      }
      this.#activate(next);
    });
    this.#startTruncation();
  }

  /** Deletes all segments and creates an empty one with base offset `offset`. */
  replaceAllSegments(offset: bigint): void {
    const next = this.#runDiskOperation(() => this.#createSegmentAfterTruncation(offset));
    this.#runOrGoOffline('a truncation failed', () => {
      for (const segment of this.#segments.splice(0)) this.#toDelete.push(...this.#renameSegment(segment, truncatedSuffix));
      this.#activate(next);
    });
    this.#startTruncation();
  }

  /**
   * Deletes segments whose records are all below the log start offset, the oldest first. Renames the files now, and removes them after
   * file.delete.delay.ms. On a full disk, removes the files immediately.
   * @returns whether any segment was deleted
   * @throws KafkaError KAFKA_STORAGE_ERROR
   */
  deleteSegmentsBelow(logStartOffset: bigint, maxSegments = Number.POSITIVE_INFINITY): boolean {
    const below = this.#segments.findIndex((_, index) => {
      const next = this.#segments[index + 1];
      return !next || next.baseOffset > logStartOffset;
    });
    const count = Math.min(below, maxSegments);
    if (count <= 0 || this.#replacement) return false;
    const deleted = this.#segments.splice(0, count);
    this.#options.deleted();
    const paths = this.#runDiskOperation(() => deleted.flatMap((segment) => this.#renameSegment(segment, deletedSuffix)));
    const first = this.#segments[0]!.baseOffset;
    paths.push(...this.#renameSnapshots((offset) => offset < first));
    this.#removeLater(paths);
    return true;
  }

  /** Whether the given segments are still consecutive segments of the log, and are completely on disk. */
  hasSyncedSegments(segments: readonly Segment[]): boolean {
    const first = this.#segments.indexOf(segments[0]!);
    const allExist = first >= 0 && segments.every((segment, index) => this.#segments[first + index] === segment);
    return (
      allExist && !segments.some((segment) => segment === this.active || this.#unsynced.includes(segment) || this.#toShorten.has(segment))
    );
  }

  /**
   * Replaces segments with their compacted copy. Readers use the copy immediately. The copy is durable when the promise resolves. The copy is
   * first renamed from `.cleaned` to `.swap`. Then the original segments are renamed to `.deleted`, and the copy gets its final name. Each
   * step is fsynced before the next one, so that after a crash the log has either the original segments or the copy.
   * @returns false if nothing was replaced, because the original segments have changed since the copy was made
   */
  async replace(originals: readonly Segment[], copy: Segment): Promise<boolean> {
    if (this.#closed || this.#replacement || this.#truncating || !this.hasSyncedSegments(originals)) return false;
    this.#runDiskOperation(() => copy.changeSuffix(swapSuffix));
    this.#segments.splice(this.#segments.indexOf(originals[0]!), originals.length, copy);
    this.#replacement = copy;
    try {
      await this.syncDirectory();
      if (this.#closed) return true;
      const bases = new Set(originals.slice(1).map((segment) => segment.baseOffset));
      const paths: string[] = [];
      this.#runOrGoOffline('replacing segments with their compacted copy failed', () => {
        for (const segment of originals) paths.push(...this.#renameSegment(segment, deletedSuffix));
        paths.push(...this.#renameSnapshots((offset) => bases.has(offset)));
      });
      await this.syncDirectory();
      if (this.#closed) return true;
      this.#runOrGoOffline('replacing segments with their compacted copy failed', () => copy.changeSuffix(''));
      await this.syncDirectory();
      if (!this.#closed) this.#removeLater(paths);
      return true;
    } finally {
      this.#replacement = undefined;
    }
  }

  /** Whether a truncation to `offset` would change the segment whose files are being replaced by a compacted copy. */
  isReplacingAbove(offset: bigint): boolean {
    if (!this.#replacement) return false;
    const next = this.#segments[this.#segments.indexOf(this.#replacement) + 1];
    return next === undefined || offset < next.baseOffset;
  }

  /** Deletes producer snapshots with offsets above `logEndOffset`, or all snapshots if it is undefined. */
  deleteSnapshotsAbove(logEndOffset: bigint | undefined): void {
    const isWithin = (offset: bigint) => logEndOffset !== undefined && offset <= logEndOffset;
    for (const offset of [...this.#pendingSnapshots.keys()]) if (!isWithin(offset)) this.#pendingSnapshots.delete(offset);
    this.#removeFiles(this.#snapshots.filter((offset) => !isWithin(offset)).map((offset) => this.#snapshotPath(offset)));
    this.#snapshots = this.#snapshots.filter(isWithin);
  }

  /** Returns the producer snapshots with their content, newest first. */
  *snapshotsNewestFirst(): Generator<{ offset: bigint; bytes: Buffer }> {
    const offsets = [...this.#snapshots, ...this.#pendingSnapshots.keys()].sort((a, b) => (a < b ? 1 : -1));
    for (const offset of offsets) {
      const read = () => this.#host.disk.readFile(this.#snapshotPath(offset));
      yield { offset, bytes: this.#pendingSnapshots.get(offset) ?? this.#runDiskOperation(read) };
    }
  }

  /** Collects everything that a flush must write, in an order that allows recovery after a crash in between. */
  beginSync(): FlushWork {
    const openSegments: Segment[] = [];
    const derived: DiskFile[] = [];
    const unsynced = [...this.#unsynced];
    const fresh = this.#segments.filter((segment) => segment.isFresh);
    const truncation = this.#truncating ? { toShorten: new Map(this.#toShorten), toDelete: [...this.#toDelete], fresh } : undefined;
    if (this.#isActiveFileUnsynced && !unsynced.includes(this.active)) openSegments.push(this.active);
    openSegments.push(...unsynced);
    let complete = this.#writeIndexes(unsynced, derived);
    if (!truncation && !this.#writeSnapshots(derived)) complete = false;
    const needsDirectory = this.#isDirectoryUnsynced || derived.length > 0;
    const logFiles = openSegments.map((segment) => segment.open());
    const hasUnwritten = logFiles.some((file) => file.unwrittenBytes > 0);
    const files: DiskFile[] = [...logFiles, ...derived];
    const truncations = this.#truncations;
    this.#isActiveFileUnsynced = false;
    this.#isDirectoryUnsynced = false;
    return {
      files,
      prepare:
        truncation || needsDirectory || hasUnwritten
          ? async () => {
              // A log file must not be shortened while it is being written.
              for (const file of logFiles) await this.#settle(file);
              if (truncation) {
                await this.#writeTruncation(truncation);
                // Write producer snapshots only after the files of truncated segments are deleted.
                // Otherwise, after a crash in between, recovery would use the new snapshots with the truncated segments.
                // If another truncation has started in the meantime, the next flush writes the snapshots.
                const snapshots: DiskFile[] = [];
                if (truncations !== this.#truncations || !this.#writeSnapshots(snapshots)) complete = false;
                files.push(...snapshots);
                derived.push(...snapshots);
              }
              if (truncation || needsDirectory) await this.syncDirectory();
            }
          : undefined,
      done: (succeeded) => {
        for (const segment of openSegments) segment.release();
        for (const file of derived) file.close();
        if (!succeeded) {
          // The flush has failed because the disk is full, so the next flush must write everything again.
          this.#isActiveFileUnsynced = true;
          this.#isDirectoryUnsynced = true;
          return;
        }
        if (truncation) this.#completeTruncation(truncation);
        if (complete) this.#markSynced(unsynced);
      },
    };
  }

  /**
   * Prepares the last flush before a shutdown. This flush also writes the indexes of the active segment and a producer snapshot.
   * @returns whether there is anything to write
   */
  prepareClose(logEndOffset: bigint): boolean {
    if (this.active.hasUnsavedIndexes || this.#isActiveFileUnsynced) this.#addUnsynced(this.active);
    if (!this.#host.savesRecentBatches || !this.#addEarlierSnapshot(logEndOffset)) this.#addProducerSnapshot(logEndOffset);
    return this.#unsynced.length > 0 || !this.hasNoPendingChanges;
  }

  /**
   * Keeps the indexes of the active segment in memory again. Call this after {@link prepareClose} and a flush, if the log stays open. If
   * records were appended during the flush, every later flush would otherwise write these indexes again.
   */
  keepActiveIndexesInMemory(): void {
    const index = this.#unsynced.indexOf(this.active);
    if (index < 0) return;
    this.#unsynced.splice(index, 1);
    this.active.release();
  }

  /** Closes all files without flushing them. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const segment of this.#unsynced.splice(0)) segment.release();
    if (this.#activeFile) this.active.release();
  }

  /** Fsyncs everything that was written to the log files, and their names, but no indexes or snapshots. */
  async syncRecords(): Promise<void> {
    this.#isActiveFileUnsynced = this.#activeFile !== undefined && this.#activeFile.unwrittenBytes > 0;
    for (const segment of new Set([...this.#unsynced, this.active])) {
      if (this.#closed) return;
      const file = segment.open();
      try {
        await this.#host.monitor.trackSync(() => file.sync());
      } catch (error) {
        throw this.#host.handleDiskError(new Error(`fsync of a log file failed: ${error}`, { cause: error }), file.path);
      } finally {
        segment.release();
      }
    }
    if (this.#isDirectoryUnsynced) await this.syncDirectory();
  }

  /**
   * Writes all appended records to the page cache.
   * @throws KafkaError KAFKA_STORAGE_ERROR, a {@link NoSpaceError} if the disk is full
   */
  writeNow(): void {
    for (const { openFile } of this.#segments) {
      if (!openFile || openFile.unwrittenBytes === 0) continue;
      this.#assertSpaceFor(openFile);
      this.#runDiskOperation(() => openFile.writeNow());
    }
  }

  /** Waits until all appended records of a log file are in the page cache. @throws KafkaError KAFKA_STORAGE_ERROR */
  async #settle(file: BufferedFile): Promise<void> {
    this.#assertSpaceFor(file);
    try {
      await file.settle();
    } catch (error) {
      throw this.#host.handleDiskError(error, file.path);
    }
  }

  /** @throws NoSpaceError if the appended records would use the last free space of the disk, which metadata needs */
  #assertSpaceFor({ path, unwrittenBytes }: BufferedFile): void {
    if (unwrittenBytes > 0 && !this.#host.monitor.hasSpaceFor(unwrittenBytes)) throw new NoSpaceError(path);
  }

  async syncDirectory(): Promise<void> {
    if (this.#closed) return;
    try {
      await this.#host.monitor.trackSync(() => this.#host.disk.syncDirectory(this.#directory));
    } catch (error) {
      // Ignore errors of a closed log, because its directory may have been renamed.
      if (!this.#closed)
        throw this.#host.handleDiskError(new Error(`fsync of the partition directory failed: ${error}`, { cause: error }), this.#directory);
    }
  }

  /**
   * Makes truncations durable. First lowers the offsets in the checkpoint files, and then shortens the log files. In the opposite order, a
   * crash could leave a log that ends below its recovery point, and recovery would report the log as corrupt. New segments get their final
   * names only after the old segments are durably renamed.
   */
  async #writeTruncation({ toShorten, toDelete, fresh }: PendingTruncation): Promise<void> {
    // Otherwise, after a crash, the journal could restore truncated records after new ones.
    await this.#host.journal?.commit();
    await this.#host.saveCleanedOffsets();
    await this.#host.saveLogStartOffsets();
    await this.#host.saveRecoveryPoints();
    await this.#host.saveHighWatermarks();
    if (this.#closed) return;
    for (const [segment, size] of toShorten) segment.shortenFile(size);
    if (fresh.length > 0) {
      await this.syncDirectory();
      if (this.#closed) return;
      for (const segment of fresh) {
        // Another truncation may have deleted this segment in the meantime.
        if (segment.isFresh) segment.changeSuffix('');
        // Fsync after each rename, so that a power failure never preserves a new segment without the new segments before it.
        // Delete the old files last, because recovery needs them to distinguish truncated records from corruption.
        await this.syncDirectory();
        if (this.#closed) return;
      }
    }
    for (const path of toDelete) this.#host.disk.remove(path);
  }

  #startTruncation(): void {
    this.#truncating = true;
    this.#truncations++;
  }

  /** Call this when truncations are durable. If another truncation has started in the meantime, the next flush makes it durable. */
  #completeTruncation({ toShorten, toDelete }: PendingTruncation): void {
    for (const [segment, size] of toShorten) if (this.#toShorten.get(segment) === size) this.#toShorten.delete(segment);
    this.#toDelete = this.#toDelete.filter((path) => !toDelete.includes(path));
    this.#truncating = this.#toShorten.size > 0 || this.#toDelete.length > 0 || this.#segments.some((segment) => segment.isFresh);
  }

  #markSynced(segments: readonly Segment[]): void {
    for (const segment of segments) {
      const index = this.#unsynced.indexOf(segment);
      if (index < 0 || segment.hasUnsavedIndexes) continue;
      this.#unsynced.splice(index, 1);
      segment.release();
    }
  }

  /** Writes the index files of segments. @returns false if the disk is full */
  #writeIndexes(segments: readonly Segment[], files: DiskFile[]): boolean {
    return this.#writeUnlessDiskFull(() => {
      for (const segment of segments) {
        // Do not write the indexes of a truncated segment before the lower recovery point is on disk.
        // Recovery does not check indexes below the recovery point, so it would not notice index files that a crash has left incomplete.
        if (segment.hasUnsavedIndexes && !this.#toShorten.has(segment)) files.push(...segment.writeIndexes());
      }
    });
  }

  /** Writes the producer snapshots that are not on disk yet. @returns false if the disk is full */
  #writeSnapshots(files: DiskFile[]): boolean {
    return this.#writeUnlessDiskFull(() => {
      for (const [offset, bytes] of this.#pendingSnapshots) {
        const file = this.#host.disk.open(this.#snapshotPath(offset), 'create');
        files.push(file);
        file.write([bytes], 0);
        this.#pendingSnapshots.delete(offset);
        if (!this.#snapshots.includes(offset)) this.#snapshots.push(offset);
      }
    });
  }

  /** Runs a file write of a flush. @returns false if the disk is full or too many files are open; the next flush must repeat the write */
  #writeUnlessDiskFull(write: () => void): boolean {
    if (this.#closed) return false;
    try {
      write();
      return true;
    } catch (error) {
      if (error instanceof DiskError && (error.isDiskFull || error.isTooManyFiles)) return false;
      throw error;
    }
  }

  /** Rolls back a failed append by truncating the file to its previous size. @returns the error to throw */
  #rollBackWrite(error: unknown, segment: Segment | undefined): unknown {
    if (!(error instanceof DiskError)) return error;
    const failure = this.#host.handleDiskError(error, this.#directory);
    if (!(failure instanceof NoSpaceError) || !segment) return failure;
    try {
      this.#activeFile!.truncate(segment.size);
    } catch (rollbackError) {
      const reason = new Error(`could not truncate the log file after a failed write: ${rollbackError}`, { cause: rollbackError });
      return this.#host.handleDiskError(reason, this.#directory);
    }
    // The next batch must go into a new segment, because a crash may restore bytes of the failed write at the end of this file.
    segment.closed = segment.size > 0;
    this.#isActiveFileUnsynced = true;
    return failure;
  }

  #create(): void {
    if (this.#activeFile) return;
    this.#activeFile = createFirstFiles(this.#host.disk, this.#directory, this.#options.topicId, this.active);
    this.#options.created();
  }

  #roll(baseOffset: bigint, now: number): void {
    const old = this.active;
    assert(baseOffset > old.baseOffset, `${this.#directory} already has a segment with base offset ${baseOffset}`);
    this.#activate(this.#createSegment(baseOffset, now));
    this.#addUnsynced(old);
    // The file of the old segment stays open, because the next flush still needs it.
    old.release();
    this.#addProducerSnapshot(baseOffset);
  }

  /**
   * Creates the active segment after a truncation. First renames any segment with the same name, which an earlier truncation may have
   * created.
   */
  #createSegmentAfterTruncation(offset: bigint): { segment: Segment; file: BufferedFile } {
    const previous = this.#segments.find((segment) => segment.isFresh && segment.baseOffset === offset);
    previous?.rename(truncatedSuffix);
    try {
      this.#create();
      return this.#createSegment(offset, this.#host.clock.now(), true);
    } catch (error) {
      previous?.changeSuffix(freshSuffix);
      throw error;
    }
  }

  /**
   * Creates an empty segment. If a truncation is not durable yet, the names of the new files end with `.fresh`. After a crash, recovery
   * deletes these files. Otherwise the log could contain truncated records followed by new records.
   */
  #createSegment(baseOffset: bigint, now: number, isFresh = this.#truncating): { segment: Segment; file: BufferedFile } {
    const { disk, random } = this.#host;
    const config = this.#options.config();
    const rollJitterMs = config.segmentJitterMs > 0 ? random.below(config.segmentJitterMs) : 0;
    const segment = new Segment({ disk, directory: this.#directory, baseOffset, config, createdMs: now, rollJitterMs });
    return { segment, file: segment.create(isFresh ? freshSuffix : '') };
  }

  #activate({ segment, file }: { segment: Segment; file: BufferedFile }): void {
    this.#segments.push(segment);
    this.#activeFile = file;
    this.#isActiveFileUnsynced = true;
    this.#isDirectoryUnsynced = true;
  }

  #addUnsynced(segment: Segment): void {
    if (this.#unsynced.includes(segment)) return;
    segment.open();
    this.#unsynced.push(segment);
  }

  /** Makes the earlier snapshot the newest one. @returns false if the normal snapshot has the same information */
  #addEarlierSnapshot(logEndOffset: bigint): boolean {
    const { offset, bytes } = this.#options.earlierSnapshot();
    if (offset >= logEndOffset) return false;
    this.deleteSnapshotsAbove(offset - 1n);
    this.#pendingSnapshots.set(offset, bytes);
    this.#isDirectoryUnsynced = true;
    return true;
  }

  #addProducerSnapshot(offset: bigint): void {
    // A log without records needs no producer snapshot.
    if (offset === 0n) return;
    this.#deleteShutdownSnapshots(offset);
    if (this.#snapshots.includes(offset) || this.#pendingSnapshots.has(offset)) return;
    this.#pendingSnapshots.set(offset, this.#options.snapshot());
    this.#isDirectoryUnsynced = true;
  }

  /**
   * Deletes the producer snapshots that earlier shutdowns have written, except the latest one. Keeps the snapshots at the base offsets of
   * segments.
   */
  #deleteShutdownSnapshots(end: bigint): void {
    const bases = new Set(this.#segments.map((segment) => segment.baseOffset));
    const stray = this.#snapshots.filter((offset) => !bases.has(offset) && offset < end).slice(0, -1);
    this.#removeFiles(stray.map((offset) => this.#snapshotPath(offset)));
    this.#snapshots = this.#snapshots.filter((offset) => !stray.includes(offset));
  }

  /** Renames the files of a deleted or truncated segment. @returns the new paths */
  #renameSegment(segment: Segment, suffix: typeof deletedSuffix | typeof truncatedSuffix): string[] {
    const wasActive = this.#activeFile === segment.openFile;
    segment.rename(suffix);
    const index = this.#unsynced.indexOf(segment);
    if (index >= 0) {
      this.#unsynced.splice(index, 1);
      segment.release();
    }
    if (wasActive) segment.release();
    this.#toShorten.delete(segment);
    this.#isDirectoryUnsynced = true;
    return segment.allPaths();
  }

  #snapshotPath(offset: bigint): string {
    return `${this.#directory}/${segmentFileName(offset, '.snapshot')}`;
  }

  /** Renames producer snapshots to `.deleted`. @returns the new paths */
  #renameSnapshots(matches: (offset: bigint) => boolean): string[] {
    const paths = this.#snapshots.filter(matches).map((offset) => this.#snapshotPath(offset));
    this.#snapshots = this.#snapshots.filter((offset) => !matches(offset));
    for (const path of paths) this.#runDiskOperation(() => this.#host.disk.rename(path, path + deletedSuffix));
    return paths.map((path) => path + deletedSuffix);
  }

  #removeLater(paths: readonly string[]): void {
    if (this.#host.monitor.isFull) this.#removeFiles(paths);
    else this.#host.removeLater(paths, this.#options.config().fileDeleteDelayMs, () => !this.#closed);
  }

  #removeFiles(paths: readonly string[]): void {
    this.#runDiskOperation(() => {
      for (const path of paths) this.#host.disk.remove(path);
    });
  }

  /**
   * Runs file operations that cannot be rolled back. Any error takes the data directory offline, even ENOSPC, because after an error the
   * files no longer match the state in memory.
   */
  #runOrGoOffline(failure: string, act: () => void): void {
    try {
      act();
    } catch (error) {
      throw this.#host.handleDiskError(new Error(`${failure}: ${error}`, { cause: error }), this.#directory);
    }
  }

  #runDiskOperation<Result>(act: () => Result): Result {
    try {
      return act();
    } catch (error) {
      throw error instanceof DiskError ? (this.#host.handleDiskError(error, this.#directory) satisfies KafkaError) : error;
    }
  }
}
