import assert from 'node:assert/strict';
import { type Disk, type DiskFile, freeMemory } from '#platform';
import { crc32c, type RecordBatch } from '#protocol';
import { BufferedFile } from '../disk/buffered-file.ts';
import { VerifiedParts } from '../disk/verified-parts.ts';
import { scanBatches } from '../format/batch-scan.ts';
import { CorruptLogError } from '../format/errors.ts';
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
import type { LogConfig } from '../format/log-config.ts';
import { type AbortedTransaction, decodeAbortedTransactions, encodeAbortedTransactions } from '../format/transaction-index.ts';
import { type DamagedRange, DamagedRanges } from './damaged-ranges.ts';
import { type IndexCache, IndexFile } from './index-file.ts';
import { type IndexedPosition, OffsetIndex, offsetIndexEntryBytes } from './offset-index.ts';
import type { ReadableSegment } from './segment-view.ts';
import { TimeIndex, timeIndexEntryBytes } from './time-index.ts';

/** Maximum difference between an offset in a segment and its base offset, because index entries have only 31 bits for it. */
export const maxRelativeOffset = 0x7fffffffn;

const noBytes = Buffer.alloc(0);
/** Read size in bytes for scanning only the start and the end of a segment. */
const endBytes = 8192;

export interface SegmentOptions {
  disk: Disk;
  indexCache: IndexCache;
  directory: string;
  baseOffset: bigint;
  config: Pick<LogConfig, 'segmentIndexBytes' | 'indexIntervalBytes'>;
  /** Wall clock time at which the segment was created. After a restart, the time at which its log file was last modified. */
  createdMs: number;
}

/**
 * One segment on the local disk: a `.log` file of record batches, with its offset index, time index and transaction index. The index files
 * are complete only after {@link writeIndexes}.
 */
export class Segment implements ReadableSegment {
  readonly baseOffset: bigint;
  /** Random time that is subtracted from segment.ms (segment.jitter.ms), so that many segments are not rolled at the same time. */
  rollJitterMs: number | undefined;
  readonly offsetIndex: OffsetIndex;
  readonly timeIndex: TimeIndex;
  readonly damage = new DamagedRanges();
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
  /** Offset after the last batch; the base offset if the segment is empty. */
  endOffset: bigint;
  /** Leader epoch of the last batch; -1 if the segment is empty. */
  lastEpoch = -1;
  /** Whether the indexes in memory have changed since the index files were written. */
  hasUnsavedIndexes = true;
  /**
   * Whether the `.checksum` file marks the indexes as provisional. Indexes are provisional if they were built while this segment or an
   * earlier segment had damaged batches.
   */
  hasProvisionalIndexes = false;
  /**
   * The parts of the log file that are known to be intact, because this process has verified or written them. A part loses this status when
   * it is read from the disk again.
   */
  readonly verifiedParts = new VerifiedParts();
  /** Whether the next append must create a new segment, because a truncation or a failed write may have left bytes after the last batch. */
  closed = false;
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #config: SegmentOptions['config'];
  #indexedUpTo = 0;
  #hasFullIndex = false;
  #lastCrc = 0;
  #file: BufferedFile | undefined;
  #openCount = 0;
  #suffix = '';

  constructor(options: SegmentOptions) {
    const { disk, directory, baseOffset, config, createdMs } = options;
    this.#disk = disk;
    this.#directory = directory;
    this.#config = config;
    this.baseOffset = baseOffset;
    this.maxTimestampOffset = baseOffset;
    this.endOffset = baseOffset;
    this.createdMs = createdMs;
    this.offsetIndex = new OffsetIndex(new IndexFile(offsetIndexEntryBytes, options, () => this.path('.index')), config.segmentIndexBytes);
    this.timeIndex = new TimeIndex(new IndexFile(timeIndexEntryBytes, options, () => this.path('.timeindex')), config.segmentIndexBytes);
    this.#indexesChanged();
  }

  get location(): string {
    return this.path('.log');
  }

  /** Time of the newest record in milliseconds since 1970, for retention and compaction. */
  get newestMs(): number {
    return this.maxTimestamp >= 0n ? Number(this.maxTimestamp) : this.createdMs;
  }

  /** Whether the offset index or the time index has reached segment.index.bytes. */
  get hasFullIndex(): boolean {
    return this.#hasFullIndex;
  }

  /** Memory that the offset index and the time index use now. */
  get indexMemoryBytes(): number {
    return this.offsetIndex.file.memoryBytes + this.timeIndex.file.memoryBytes;
  }

  findOffset(offset: bigint): Promise<IndexedPosition> {
    return this.offsetIndex.lookupInBackground(this.relative(offset));
  }

  async findTimestamp(timestamp: bigint): Promise<bigint> {
    return this.baseOffset + BigInt(await this.timeIndex.lookup(timestamp));
  }

  async read(position: number, length: number): Promise<Buffer> {
    const file = this.open();
    try {
      return await file.read(position, length);
    } finally {
      this.release();
    }
  }

  /** @throws DiskError */
  readNow(position: number, length: number): Buffer {
    const file = this.open();
    try {
      return file.readNow(position, length);
    } finally {
      this.release();
    }
  }

  /** Yields the ranges of file positions from `start` on, and skips the ranges that are known to be damaged. */
  *intactSpans(start: number): Generator<{ from: number; to: number }> {
    for (let from = start; from < this.size;) {
      const next = this.damage.nextFrom(from);
      const to = next?.from ?? this.size;
      if (from < to) yield { from, to };
      from = next?.to ?? to;
    }
  }

  /**
   * Reads the batches of {@link intactSpans}, synchronously. Stops when `visit` returns false.
   * @throws CorruptLogError, DiskError
   */
  #scan(from: number, visit: (batch: RecordBatch, position: number) => boolean | undefined): void {
    for (const span of this.intactSpans(from)) {
      const file = this.open();
      try {
        const options = { ...span, expectedOffset: this.baseOffset, checkCrc: false, gaps: true };
        const { fault, position, nextOffset } = scanBatches(file, options, visit);
        if (fault) throw corruptSegmentError(this, nextOffset, position, fault);
        if (position < span.to) return;
      } finally {
        this.release();
      }
    }
  }

  /**
   * Synchronously finds the batch that contains `offset`. If compaction has removed that batch, finds the next batch. A damaged range
   * counts as a batch.
   * @returns the file position of the batch, its base offset (at most `offset`), and the offset after the previous batch
   */
  findBatch(offset: bigint): { position: number; baseOffset: bigint; previousEnd: bigint } {
    const range = this.damage.all.findLast(({ startOffset, endOffset }) => startOffset <= offset && offset <= endOffset);
    if (range?.endOffset === offset) return { position: range.to, baseOffset: offset, previousEnd: offset };
    if (range) return { position: range.from, baseOffset: range.startOffset, previousEnd: range.startOffset };
    const found = { position: 0, baseOffset: offset, previousEnd: this.baseOffset < offset ? this.baseOffset : offset };
    this.#scan(this.positionBefore(offset - 1n), (batch, position) => {
      if (batch.lastOffset < offset) Object.assign(found, { position: position + batch.sizeInBytes, previousEnd: batch.lastOffset + 1n });
      else if (batch.baseOffset < offset) found.baseOffset = batch.baseOffset;
      return batch.lastOffset < offset;
    });
    const passed = this.damage.all.findLast(({ to, endOffset }) => to > found.position && endOffset < offset);
    return passed ? { ...found, position: passed.to, previousEnd: passed.endOffset } : found;
  }

  path(suffix: SegmentSuffix): string {
    return `${this.#directory}/${segmentFileName(this.baseOffset, suffix)}${this.#suffix}`;
  }

  /**
   * Creates an empty log file and opens it; see {@link open}. If this segment replaces an old segment, pass a temporary suffix. Call {@link
   * changeSuffix} once the old segment is durably renamed. Otherwise, a crash could mix the files of both segments.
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

  /** Whether `offset` is close enough to the base offset to fit into an index entry of this segment. */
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
    if (this.size === 0) this.firstTimestamp = batch.maxTimestamp;
    this.#addTimestamp(batch);
    if (this.size - this.#indexedUpTo > this.#config.indexIntervalBytes) {
      this.offsetIndex.append(this.relative(batch.lastOffset), this.size);
      this.timeIndex.append(this.maxTimestamp, this.relative(this.maxTimestampOffset));
      this.#indexedUpTo = this.size;
      this.#indexesChanged();
    }
    this.size += batch.sizeInBytes;
    this.#setLastBatch(batch);
    this.hasUnsavedIndexes = true;
  }

  /** Like {@link addToIndexes}, for damaged bytes. */
  addDamage(range: DamagedRange, lastEpoch: number): void {
    assert(range.from === this.size && range.startOffset === this.endOffset, `the damage does not continue ${this.location} (S16)`);
    this.damage.add(range);
    this.size = range.to;
    this.endOffset = range.endOffset;
    this.lastEpoch = lastEpoch;
  }

  /**
   * Truncates the segment to `offset`, which is at file position `position`. The file stays as it is until {@link shortenFile}. No more
   * batches can be appended to the segment.
   */
  truncate(offset: bigint, position: number): void {
    this.size = position;
    this.closed = true;
    this.damage.remove(({ from }) => from >= position);
    const relativeOffset = this.relative(offset);
    this.offsetIndex.truncateTo(relativeOffset);
    this.timeIndex.truncateTo(relativeOffset);
    this.abortedTransactions = this.abortedTransactions.filter(({ lastOffset }) => lastOffset < offset);
    this.hasUnsavedIndexes = true;
    this.#continueAfterIndexes();
    this.#scan(this.positionBefore(this.maxTimestampOffset), (batch) => {
      this.#addTimestamp(batch);
      this.#setLastBatch(batch);
      return undefined;
    });
    this.endOffset = offset;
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
  writeIndexes({ followsUnreplayed = false } = {}): DiskFile[] {
    this.timeIndex.append(this.maxTimestamp, this.relative(this.maxTimestampOffset), true);
    this.#indexesChanged();
    const files: DiskFile[] = [];
    const write = (suffix: SegmentSuffix, bytes: Buffer) => {
      const file = this.#disk.open(this.path(suffix), 'create');
      files.push(file);
      file.write([bytes], 0);
    };
    const index = this.offsetIndex.file.encode();
    const timeIndex = this.timeIndex.file.encode();
    const transactions = encodeAbortedTransactions(this.abortedTransactions);
    const isComplete = !this.offsetIndex.file.hasLostEntries && !this.timeIndex.file.hasLostEntries;
    this.hasProvisionalIndexes = followsUnreplayed || this.damage.hasUnreplayed;
    try {
      write('.index', index);
      write('.timeindex', timeIndex);
      if (transactions.length > 0) write('.txnindex', transactions);
      else this.#disk.remove(this.path('.txnindex'));
      if (this.hasProvisionalIndexes) write('.checksum', this.#provisionalChecksum);
      else if (this.size > 0 && isComplete) write('.checksum', this.#checksumOf([index, timeIndex, transactions]));
      else this.#disk.remove(this.path('.checksum'));
    } catch (error) {
      for (const file of files) file.close();
      throw error;
    }
    this.#markIndexesAsWritten();
    return files;
  }

  /**
   * Reads the index files of the segment, if the `.checksum` file shows that they were written for this log file.
   * @param names the names of all files in the directory
   * @returns false if the indexes must be rebuilt from the log. Indexes written by Apache Kafka are always rebuilt, because Kafka writes no
   * `.checksum` file
   */
  loadIndexes(names: ReadonlySet<string>): boolean {
    const read = (suffix: SegmentSuffix) =>
      names.has(segmentFileName(this.baseOffset, suffix)) ? this.#disk.readFile(this.path(suffix)) : undefined;
    const checksum = read('.checksum');
    this.hasProvisionalIndexes = checksum?.equals(this.#provisionalChecksum) === true;
    if (this.hasProvisionalIndexes) return false;
    if (this.size === 0) {
      this.hasUnsavedIndexes = !names.has(segmentFileName(this.baseOffset, '.index'));
      return true;
    }
    if (!checksum) return false;
    const index = read('.index');
    const timeIndex = read('.timeindex');
    const transactionIndex = read('.txnindex') ?? noBytes;
    if (!index || !timeIndex || index.length % offsetIndexEntryBytes !== 0) return false;
    if (!this.#readEnds(index.length === 0 ? 0 : index.readUInt32BE(index.length - 4))) return false;
    if (!checksum.equals(this.#checksumOf([index, timeIndex, transactionIndex]))) return false;
    const transactions = decodeAbortedTransactions(transactionIndex);
    if (!transactions) return false;
    this.abortedTransactions = transactions;
    this.offsetIndex.file.replace(index);
    this.timeIndex.file.replace(timeIndex);
    this.#continueAfterIndexes();
    this.#markIndexesAsWritten();
    // Free the buffers now, because the garbage collector would keep the indexes of many segments in memory. Skip small buffers, which may
    // be in Node's shared pool.
    for (const bytes of [index, timeIndex]) if (bytes.length >= Buffer.poolSize) freeMemory(bytes);
    return true;
  }

  /** Clears the size and the indexes. To rebuild them, call {@link addToIndexes} for every batch. */
  reset(): void {
    this.offsetIndex.file.replace(noBytes);
    this.timeIndex.file.replace(noBytes);
    this.abortedTransactions = [];
    this.size = 0;
    this.firstTimestamp = undefined;
    this.endOffset = this.baseOffset;
    this.lastEpoch = -1;
    this.hasUnsavedIndexes = true;
    this.#continueAfterIndexes();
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

  /**
   * Returns the content of the `.checksum` file: the CRC-32C of each index file. Kafka's index format has no checksums. The file also
   * covers the size and the last batch of the log file. This detects index files that are intact, but were written for other records.
   */
  #checksumOf(indexFiles: readonly Buffer[]): Buffer {
    // Invert the CRCs, so that the checksum of an empty file is not zero. After torn writes, a zeroed checksum file could otherwise match
    // empty index files.
    const crcs = indexFiles.map((file) => ~(file.length === 0 ? 0 : crc32c(file)));
    const values = [...crcs, this.size, this.relative(this.endOffset), this.lastEpoch, this.#lastCrc];
    const bytes = Buffer.alloc(4 * values.length);
    for (const [index, value] of values.entries()) bytes.writeUInt32BE(value >>> 0, 4 * index);
    return bytes;
  }

  /**
   * Content of the `.checksum` file if the indexes are provisional, that is, were built while batches were damaged. It is not a valid
   * checksum of any index. It only shows that this program has written the segment.
   */
  get #provisionalChecksum(): Buffer {
    return Buffer.from(`provisional ${this.size}\n`);
  }

  #setLastBatch(batch: RecordBatch): void {
    this.endOffset = batch.nextOffset;
    this.lastEpoch = batch.partitionLeaderEpoch;
    this.#lastCrc = batch.crc;
  }

  /** Reads the first batch of the segment, and all batches from `lastPosition` on. @returns false if any of these batches is invalid */
  #readEnds(lastPosition: number): boolean {
    const file = this.open();
    try {
      const options = { to: this.size, expectedOffset: this.baseOffset, checkCrc: false, gaps: true, readBytes: endBytes };
      const first = scanBatches(file, { ...options, from: 0 }, (batch) => {
        this.firstTimestamp = batch.maxTimestamp;
        return false;
      });
      return !first.fault && !scanBatches(file, { ...options, from: lastPosition }, (batch) => void this.#setLastBatch(batch)).fault;
    } finally {
      this.release();
    }
  }

  #addTimestamp(batch: RecordBatch): void {
    const { maxTimestamp } = batch;
    // Ignore a batch from which compaction has removed all records, because its header still has the old maximum timestamp.
    if (maxTimestamp <= this.maxTimestamp || batch.recordCount === 0) return;
    this.maxTimestamp = maxTimestamp;
    this.maxTimestampOffset = batch.lastOffset;
  }

  /** Prepares for further appends: restores the maximum timestamp and the last indexed file position from the last index entries. */
  #continueAfterIndexes(): void {
    const { timestamp = -1n, relativeOffset = 0 } = this.timeIndex.last ?? {};
    this.maxTimestamp = timestamp;
    this.maxTimestampOffset = this.baseOffset + BigInt(relativeOffset);
    this.#indexedUpTo = this.offsetIndex.lastPosition;
    this.#indexesChanged();
  }

  #indexesChanged(): void {
    this.#hasFullIndex = this.offsetIndex.isFull || this.timeIndex.isFull;
  }

  #markIndexesAsWritten(): void {
    this.offsetIndex.file.markAsWritten();
    this.timeIndex.file.markAsWritten();
    this.hasUnsavedIndexes = false;
  }
}

export function corruptSegmentError({ location }: ReadableSegment, offset: bigint, position: number, fault: string): CorruptLogError {
  return new CorruptLogError(location, `${location} is corrupt at offset ${offset}: ${fault} at byte ${position}`);
}
