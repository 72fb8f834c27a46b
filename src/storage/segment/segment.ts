import assert from 'node:assert/strict';
import type { Disk, DiskFile } from '#platform';
import type { RecordBatch } from '#protocol';
import { BufferedFile } from '../disk/buffered-file.ts';
import { VerifiedParts } from '../disk/verified-parts.ts';
import { scanBatches } from '../format/batch-scan.ts';
import {
  type cleanedSuffix,
  type deletedSuffix,
  derivedSuffixes,
  freshSuffix,
  type SegmentSuffix,
  segmentFileName,
  type swapSuffix,
  type truncatedSuffix,
} from '../format/file-names.ts';
import { checksumOf } from '../format/index-checksum.ts';
import type { LogConfig } from '../format/log-config.ts';
import { OffsetIndex } from '../format/offset-index.ts';
import { TimeIndex } from '../format/time-index.ts';
import { type AbortedTransaction, decodeAbortedTransactions, encodeAbortedTransactions } from '../format/transaction-index.ts';

/** Maximum difference between an offset in a segment and its base offset, because index entries have only 31 bits for it. */
export const maxRelativeOffset = 0x7fffffffn;

export interface SegmentOptions {
  disk: Disk;
  directory: string;
  baseOffset: bigint;
  config: Pick<LogConfig, 'segmentIndexBytes' | 'indexIntervalBytes'>;
  /** Wall clock time at which the segment was created. After a restart, the time at which its log file was last modified. */
  createdMs: number;
  /** Random time that is subtracted from segment.ms (segment.jitter.ms), so that many segments are not rolled at the same time. */
  rollJitterMs?: number;
}

/**
 * One segment of a log: a `.log` file of record batches, with its offset index, time index and transaction index. The indexes are kept in
 * memory until {@link writeIndexes}.
 */
export class Segment {
  readonly baseOffset: bigint;
  readonly rollJitterMs: number;
  offsetIndex: OffsetIndex;
  timeIndex: TimeIndex;
  abortedTransactions: AbortedTransaction[] = [];
  /** Size of all batches in bytes. The log file may be longer after a failed write. */
  size = 0;
  createdMs: number;
  /**
   * Maximum timestamp of all records; -1n if there are no timestamps. {@link maxTimestampOffset} is the last offset of the batch with this
   * timestamp.
   */
  maxTimestamp = -1n;
  maxTimestampOffset: bigint;
  /** Timestamp of the first batch, from which the age of the segment is measured; undefined if the segment is empty. */
  firstTimestamp: bigint | undefined;
  /** Whether the indexes in memory have changed since the index files were written. */
  hasUnsavedIndexes = true;
  /**
   * Whether the indexes are known to be correct, because they were built from the log or their files have a matching checksum. False for
   * Kafka's own index files, which have no checksum.
   */
  indexesVerified = true;
  /** Parts of the log file that were verified, or written by this process, and not read from the disk again since then. */
  readonly verifiedParts = new VerifiedParts();
  /** Whether the next append must create a new segment, because a truncation or a failed write may have left bytes after the last batch. */
  closed = false;
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #config: SegmentOptions['config'];
  #indexedUpTo = 0;
  #file: BufferedFile | undefined;
  #openCount = 0;
  #suffix = '';

  constructor({ disk, directory, baseOffset, config, createdMs, rollJitterMs = 0 }: SegmentOptions) {
    this.#disk = disk;
    this.#directory = directory;
    this.#config = config;
    this.baseOffset = baseOffset;
    this.maxTimestampOffset = baseOffset;
    this.createdMs = createdMs;
    this.rollJitterMs = rollJitterMs;
    this.offsetIndex = new OffsetIndex(config.segmentIndexBytes);
    this.timeIndex = new TimeIndex(config.segmentIndexBytes);
  }

  path(suffix: SegmentSuffix): string {
    return `${this.#directory}/${segmentFileName(this.baseOffset, suffix)}${this.#suffix}`;
  }

  /**
   * Creates an empty log file and opens it; see {@link open}. For a segment that replaces another one, pass a temporary suffix, and call
   * {@link changeSuffix} when the old segment is durably renamed. Otherwise, a crash could mix the files of both segments.
   */
  create(suffix: '' | typeof freshSuffix | typeof cleanedSuffix = ''): BufferedFile {
    assert(!this.#file);
    this.#suffix = suffix;
    this.#file = new BufferedFile(this.#disk.open(this.path('.log'), 'create'), this.verifiedParts);
    this.#openCount++;
    this.verifiedParts.add(0, Number.POSITIVE_INFINITY);
    return this.#file;
  }

  /**
   * Opens the log file. The file stays open until every caller of this method has called {@link release}, even if the file is renamed or
   * deleted.
   */
  open(): BufferedFile {
    this.#file ??= new BufferedFile(this.#disk.open(this.path('.log'), 'write'), this.verifiedParts);
    this.#openCount++;
    return this.#file;
  }

  release(): void {
    if (--this.#openCount > 0) return;
    this.#file?.close();
    this.#file = undefined;
  }

  /** The log file of the segment; undefined if it is not open. */
  get openFile(): BufferedFile | undefined {
    return this.#file;
  }

  allPaths(): string[] {
    return (['.log', ...derivedSuffixes] as const).map((suffix) => this.path(suffix));
  }

  /** Whether index entries of this segment can contain `offset`. */
  canIndex(offset: bigint): boolean {
    return offset - this.baseOffset <= maxRelativeOffset;
  }

  relative(offset: bigint): number {
    return offset <= this.baseOffset ? 0 : Number(offset - this.baseOffset);
  }

  /** File position of the batch that contains `offset`, or of an earlier batch. */
  positionBefore(offset: bigint): number {
    return this.offsetIndex.lookup(this.relative(offset)).position;
  }

  /** Age of the segment, which is compared with segment.ms. Measured with record timestamps, or with the clock if the records have none. */
  age(timestamp: bigint, now: number): number {
    const first = this.firstTimestamp;
    return first !== undefined && first >= 0n ? Number(timestamp - first) : now - this.createdMs;
  }

  /** Updates the size and the indexes of the segment after a batch was appended to its file. */
  addToIndexes(batch: RecordBatch): void {
    const { maxTimestamp, sizeInBytes } = batch;
    if (this.size === 0) this.firstTimestamp = maxTimestamp;
    // Ignore a batch from which compaction has removed all records. It still has its old maximum timestamp.
    if (maxTimestamp > this.maxTimestamp && batch.recordCount > 0) {
      this.maxTimestamp = maxTimestamp;
      this.maxTimestampOffset = batch.lastOffset;
    }
    if (this.size - this.#indexedUpTo > this.#config.indexIntervalBytes) {
      this.offsetIndex.append(this.relative(batch.lastOffset), this.size);
      this.timeIndex.append(this.maxTimestamp, this.relative(this.maxTimestampOffset));
      this.#indexedUpTo = this.size;
    }
    this.size += sizeInBytes;
    this.hasUnsavedIndexes = true;
  }

  /**
   * Truncates the segment to `offset`, which is at file position `position`. The file stays as it is until {@link shortenFile}. No more
   * batches can be appended to the segment.
   */
  truncate(offset: bigint, position: number): void {
    this.size = position;
    this.closed = true;
    const relativeOffset = this.relative(offset);
    this.offsetIndex.truncateTo(relativeOffset);
    this.timeIndex.truncateTo(relativeOffset);
    this.abortedTransactions = this.abortedTransactions.filter(({ lastOffset }) => lastOffset < offset);
    this.#indexedUpTo = this.offsetIndex.lastPosition;
    this.hasUnsavedIndexes = true;
    this.maxTimestamp = -1n;
    this.maxTimestampOffset = this.baseOffset;
    const last = this.timeIndex.last;
    if (last) {
      this.maxTimestamp = last.timestamp;
      this.maxTimestampOffset = this.baseOffset + BigInt(last.relativeOffset);
    }
    this.#scanFrom(last ? this.offsetIndex.lookup(last.relativeOffset).position : 0);
  }

  /** Shortens the log file to `size` bytes after a truncation. */
  shortenFile(size: number): void {
    const file = this.open();
    try {
      if (file.size > size) file.truncate(size);
    } finally {
      this.release();
    }
  }

  /** Writes the index files and returns them. The caller must fsync and close them. */
  writeIndexes(): DiskFile[] {
    this.timeIndex.append(this.maxTimestamp, this.relative(this.maxTimestampOffset), true);
    const files: DiskFile[] = [];
    const write = (suffix: SegmentSuffix, bytes: Buffer) => {
      const file = this.#disk.open(this.path(suffix), 'create');
      files.push(file);
      file.write([bytes], 0);
    };
    const index = this.offsetIndex.encode();
    const timeIndex = this.timeIndex.encode();
    const transactions = encodeAbortedTransactions(this.abortedTransactions);
    try {
      write('.index', index);
      write('.timeindex', timeIndex);
      if (transactions.length > 0) write('.txnindex', transactions);
      else this.#disk.remove(this.path('.txnindex'));
      if (this.size > 0) write('.checksum', checksumOf([index, timeIndex, transactions]));
      else this.#disk.remove(this.path('.checksum'));
    } catch (error) {
      for (const file of files) file.close();
      throw error;
    }
    this.hasUnsavedIndexes = false;
    return files;
  }

  /**
   * Reads the index files of the segment.
   * @param names the names of all files in the directory
   * @returns false if a file is missing, does not match its checksum or cannot belong to this log. The indexes must then be rebuilt from
   *   the log
   */
  loadIndexes(nextBaseOffset: bigint | undefined, names: ReadonlySet<string>): boolean {
    const read = (suffix: SegmentSuffix) =>
      names.has(segmentFileName(this.baseOffset, suffix)) ? this.#disk.readFile(this.path(suffix)) : undefined;
    const index = read('.index');
    const timeIndex = read('.timeindex');
    const transactionIndex = read('.txnindex') ?? Buffer.alloc(0);
    const transactions = decodeAbortedTransactions(transactionIndex);
    if (!index || !timeIndex || !transactions) return false;
    const checksum = read('.checksum');
    if (checksum && !checksum.equals(checksumOf([index, timeIndex, transactionIndex]))) return false;
    if (!this.offsetIndex.load(index, this.size) || !this.timeIndex.load(timeIndex)) return false;
    const last = this.timeIndex.last;
    const end = nextBaseOffset ?? this.baseOffset + maxRelativeOffset + 1n;
    if (last && this.baseOffset + BigInt(last.relativeOffset) >= end) return false;
    if (transactions.some(({ lastOffset }) => lastOffset < this.baseOffset || lastOffset >= end)) return false;
    if (last) {
      this.maxTimestamp = last.timestamp;
      this.maxTimestampOffset = this.baseOffset + BigInt(last.relativeOffset);
    }
    this.abortedTransactions = transactions;
    this.#indexedUpTo = this.offsetIndex.lastPosition;
    this.hasUnsavedIndexes = false;
    this.indexesVerified = checksum !== undefined;
    return true;
  }

  /** Clears the size and the indexes. To rebuild them, call {@link addToIndexes} for every batch. */
  reset(): void {
    this.offsetIndex = new OffsetIndex(this.#config.segmentIndexBytes);
    this.timeIndex = new TimeIndex(this.#config.segmentIndexBytes);
    this.abortedTransactions = [];
    this.size = 0;
    this.maxTimestamp = -1n;
    this.maxTimestampOffset = this.baseOffset;
    this.firstTimestamp = undefined;
    this.hasUnsavedIndexes = true;
    this.indexesVerified = true;
    this.#indexedUpTo = 0;
  }

  /** Returns an empty copy of the segment, in which the indexes can be rebuilt while readers still use the original. */
  emptyCopy(): Segment {
    const { baseOffset, createdMs } = this;
    return new Segment({ disk: this.#disk, directory: this.#directory, baseOffset, config: this.#config, createdMs });
  }

  /** Replaces the offset index and time index with those of a copy in which they were rebuilt. */
  replaceIndexesWith(copy: Segment): void {
    assert(copy.size === this.size);
    this.offsetIndex = copy.offsetIndex;
    this.timeIndex = copy.timeIndex;
    this.maxTimestamp = copy.maxTimestamp;
    this.maxTimestampOffset = copy.maxTimestampOffset;
    this.#indexedUpTo = copy.#indexedUpTo;
    this.hasUnsavedIndexes = true;
    this.indexesVerified = true;
  }

  /** Adds a suffix to the names of all files of the segment, to mark them as deleted or truncated. Open files remain usable. */
  rename(suffix: typeof deletedSuffix | typeof truncatedSuffix): void {
    if (this.#suffix.endsWith(suffix)) return;
    for (const name of this.allPaths()) if (this.#disk.stat(name)) this.#disk.rename(name, name + suffix);
    this.#suffix += suffix;
  }

  get isFresh(): boolean {
    return this.#suffix === freshSuffix;
  }

  /**
   * Replaces the suffix in the names of all files of the segment. An empty suffix gives them their final names. Renames the log file last.
   */
  changeSuffix(suffix: '' | typeof swapSuffix | typeof freshSuffix): void {
    const names = this.allPaths().toReversed();
    const previousSuffix = this.#suffix;
    this.#suffix = suffix;
    const next = this.allPaths().toReversed();
    this.#suffix = previousSuffix;
    for (const [index, name] of names.entries()) if (this.#disk.stat(name)) this.#disk.rename(name, next[index]!);
    this.#suffix = suffix;
  }

  removeFiles(): void {
    for (const path of this.allPaths()) this.#disk.remove(path);
  }

  /** Updates the maximum timestamp of the segment. Reads only the batches from file position `position` on. */
  #scanFrom(position: number): void {
    const file = this.open();
    try {
      scanBatches(file, { from: position, to: this.size, expectedOffset: this.baseOffset, checkCrc: false, gaps: true }, (batch) => {
        if (batch.maxTimestamp > this.maxTimestamp && batch.recordCount > 0) {
          this.maxTimestamp = batch.maxTimestamp;
          this.maxTimestampOffset = batch.lastOffset;
        }
        return undefined;
      });
    } finally {
      this.release();
    }
  }
}
