import { DiskError, type TimeSlice } from '#platform';
import { KafkaError, RecordBatch, recordBatchHeaderSize } from '#protocol';
import {
  baseOffsetAt,
  batchSizeAt,
  describeInvalidBatch,
  describeInvalidHeader,
  describeOverlap,
  scanBatches,
} from '../format/batch-scan.ts';
import { CorruptLogError } from '../format/errors.ts';
import type { IndexedPosition } from '../format/offset-index.ts';
import type { Segment } from '../segment/segment.ts';
import { ChunkVerifier } from './chunk-verifier.ts';
import { type FileBatches, type FileBatchesOwner, findFileBatches, findStart, minFileBatchesBytes } from './file-batches.ts';
import type { FileRead, ReadAhead } from './read-ahead.ts';
import type { VerificationQueue } from './verification-queue.ts';

/** A batch usually starts at most this far after its index entry (`index.interval.bytes`). */
const minSkippedBytes = 4096;

const maxOffset = 2n ** 63n - 1n;

/** The record that ListOffsets finds for a timestamp. */
export interface TimestampedOffset {
  offset: bigint;
  /** Timestamp of the record in milliseconds since 1970. */
  timestamp: bigint;
  leaderEpoch: number;
}

export interface ReaderOptions {
  segments(): readonly Segment[];
  /** Returns the leader epoch in which the record at `offset` was appended; undefined if it is unknown. */
  epochOf(offset: bigint): number | undefined;
  corrupted(error: CorruptLogError): void;
  logStartOffset(): bigint;
  logEndOffset(): bigint;
  readonly readAhead: ReadAhead;
  readonly verifications: VerificationQueue;
  /** Records from this offset on are read from memory. */
  cachedFrom(): bigint;
  /** Rebuilds the indexes of a segment; see IndexRepair.rebuild. */
  rebuildIndexes(segment: Segment, assertCurrent: () => void): Promise<void>;
}

/**
 * An index entry does not match the log, and the index file has no checksum. Either the index or the log may be corrupt. Scanning the log
 * shows which file is corrupt.
 */
class CorruptIndexError extends Error {
  readonly segment: Segment;

  constructor(segment: Segment) {
    super(`${segment.path('.index')} does not match its log`);
    this.segment = segment;
  }
}

/** Segments were truncated, replaced or deleted while an index was rebuilt. */
class ChangedDuringRebuildError extends Error {}

/** Reads batches from the segment files of one log. Verifies the CRC, offsets and leader epoch of each batch. */
export class LogReader implements FileBatchesOwner {
  readonly #options: ReaderOptions;
  readonly #chunks: ChunkVerifier;
  /** Counts the changes that remove records from the list of segments; see {@link invalidate}. A read during such a change is repeated. */
  #generation = 0;
  #isClosed = false;

  constructor(options: ReaderOptions) {
    this.#options = options;
    this.#chunks = new ChunkVerifier(options.verifications, this);
  }

  contains(segment: Segment, endPosition: number): boolean {
    return !this.#isClosed && endPosition <= segment.size && this.#options.segments().includes(segment);
  }

  /** Call this when the log is closed. */
  close(): void {
    this.#isClosed = true;
    this.invalidate();
  }

  /** Call this whenever segments are truncated, deleted, or replaced with their compacted copy. Reads in progress start again. */
  invalidate(): void {
    this.#generation++;
    this.#options.readAhead.forget(this);
  }

  /** Reads batches from disk; see PartitionLog.read. Returns undefined if the log has changed, so that the offset may be out of range. */
  read(what: FileRead): Promise<Buffer | undefined> {
    const isCached = (next: FileRead) => next.fetchOffset >= this.#options.cachedFrom() || this.findInPageCache(next) !== undefined;
    return this.#options.readAhead.read(this, what, isCached, (next) => this.#readWithIndexRepair(() => this.#read(next)));
  }

  /** Finds batches that can be sent from the page cache; see {@link findFileBatches}. Returns undefined if {@link read} must read them. */
  findInPageCache(what: Omit<FileRead, 'atLeastOne'>): FileBatches | undefined {
    return this.#ifOnlyInFile(what.fetchOffset, () => findFileBatches(this.#options.segments(), what, this));
  }

  /** Prepares batches for {@link findInPageCache}; see {@link ChunkVerifier.verify}. */
  loadIntoPageCache({ fetchOffset, maxBytes, upTo }: Omit<FileRead, 'atLeastOne'>): Promise<unknown> | undefined {
    return this.#ifOnlyInFile(fetchOffset, () => {
      const start = findStart(this.#options.segments(), fetchOffset);
      if (start === undefined) return undefined;
      const { segment, position, nextBaseOffset } = start;
      const end = nextBaseOffset !== undefined && nextBaseOffset <= upTo ? segment.size : segment.positionBefore(upTo);
      return this.#chunks.verify(segment, position, Math.min(maxBytes, end - position), this.#options.logStartOffset());
    });
  }

  /** Calls `act` unless the batch with this offset is in memory or the log is closed. Returns undefined after a disk error. */
  #ifOnlyInFile<Result>(offset: bigint, act: () => Result | undefined): Result | undefined {
    const { cachedFrom, readAhead } = this.#options;
    if (this.#isClosed || offset >= cachedFrom() || readAhead.includes(this, offset)) return undefined;
    try {
      return act();
    } catch (error) {
      // The normal read handles the error, for example by waiting for a free file descriptor.
      if (error instanceof DiskError) return undefined;
      throw error;
    }
  }

  /** Forgets that evicted records were verified; see {@link BufferedFile.forgetAllEvicted}. */
  async forgetEvicted(slice: TimeSlice): Promise<void> {
    for (const segment of [...this.#options.segments()]) {
      if (segment.size < minFileBatchesBytes || !segment.verifiedParts.overlaps(0, segment.size)) continue;
      if (!this.contains(segment, 0)) continue;
      try {
        const file = segment.open();
        try {
          for (const _ of file.forgetAllEvicted()) await slice.pause();
        } finally {
          segment.release();
        }
      } catch (error) {
        // There may be too many open files.
        if (!(error instanceof DiskError)) throw error;
      }
    }
  }

  /**
   * Reads and verifies a part of a log file that was in the page cache when a response with it was created.
   * @throws if the part no longer belongs to the log, or if it is corrupt
   */
  async readAgain(segment: Segment, position: number, length: number): Promise<Buffer> {
    const end = position + length;
    for (;;) {
      // Its leader epochs may be gone, so it cannot be verified.
      if (!this.contains(segment, end)) throw new Error(`part of ${segment.path('.log')} was deleted before a client received it`);
      const first = segment.offsetIndex.entryAt(position);
      const what = {
        fetchOffset: segment.baseOffset + BigInt(first.lastOffset),
        maxBytes: (segment.offsetIndex.positionAtOrAfter(end) ?? segment.size) - first.position,
        upTo: maxOffset,
        atLeastOne: true,
        generation: this.#generation,
      };
      const bytes = await this.#readWithIndexRepair(() => this.#readSegment(segment, what));
      if (bytes === undefined && what.generation !== this.#generation) continue;
      const start = position - first.position;
      if (bytes === undefined || bytes.length < start + length)
        throw new Error(`${segment.path('.log')} is incomplete at byte ${position}`);
      return bytes.subarray(start, start + length);
    }
  }

  async #read({ fetchOffset, maxBytes, upTo, atLeastOne }: FileRead): Promise<Buffer | undefined> {
    // A read ahead starts some time after its offset was checked.
    if (this.#isClosed || fetchOffset < this.#options.logStartOffset()) return undefined;
    const generation = this.#generation;
    const segments = this.#options.segments();
    for (
      let index = Math.max(
        0,
        segments.findLastIndex((segment) => segment.baseOffset <= fetchOffset),
      );
      index < segments.length;
      index++
    ) {
      const segment = segments[index]!;
      if (segment.size === 0) continue;
      const bytes = await this.#readSegment(segment, { fetchOffset, maxBytes, upTo, atLeastOne, generation });
      if (generation !== this.#generation) return undefined;
      if (bytes) return bytes;
    }
    return Buffer.alloc(0);
  }

  /** Finds the file position of the batch that contains `offset`, or of the next batch if compaction has removed that batch. */
  positionOf(segment: Segment, offset: bigint): { position: number; baseOffset: bigint } {
    const file = segment.open();
    try {
      let found: { position: number; baseOffset: bigint } | undefined;
      const entry = segment.offsetIndex.lookup(segment.relative(offset));
      let isIndexWrong = false;
      const scan = (from: number) =>
        scanBatches(
          file,
          { from, to: segment.size, expectedOffset: segment.baseOffset, checkCrc: false, gaps: true },
          (batch, position) => {
            isIndexWrong = position > 0 && position === from && !matchesEntry(segment, entry, batch);
            if (isIndexWrong) return false;
            if (batch.lastOffset < offset) return undefined;
            found = { position, baseOffset: batch.baseOffset < offset ? batch.baseOffset : offset };
            return false;
          },
        );
      let result = scan(entry.position);
      if (isIndexWrong || (result.fault !== undefined && entry.position > 0)) result = scan(0);
      if (result.fault) throw this.#reportCorruption(segment, offset, result.position, result.fault);
      return found ?? { position: segment.size, baseOffset: offset };
    } finally {
      segment.release();
    }
  }

  offsetForTimestamp(timestamp: bigint): Promise<TimestampedOffset | undefined> {
    return this.#retryUntilUnchanged(async (generation) => {
      for (const segment of this.#options.segments()) {
        if (segment.size === 0 || segment.maxTimestamp < timestamp) continue;
        const from = segment.offsetIndex.lookup(segment.timeIndex.lookup(timestamp));
        const found = await this.#findRecord(segment, from, generation, timestamp);
        if (found || generation !== this.#generation) return found;
      }
      return undefined;
    });
  }

  offsetOfMaxTimestamp(): Promise<TimestampedOffset | undefined> {
    return this.#retryUntilUnchanged(async (generation) => {
      let newest: Segment | undefined;
      for (const segment of this.#options.segments()) {
        if (segment.size > 0 && segment.maxTimestamp >= 0n && segment.maxTimestamp > (newest?.maxTimestamp ?? -1n)) newest = segment;
      }
      if (!newest) return undefined;
      const from = newest.offsetIndex.lookup(newest.relative(newest.maxTimestampOffset));
      return this.#findRecord(newest, from, generation, newest.maxTimestamp);
    });
  }

  /** Runs a search, and repeats it if the segments have changed during the search. Finds nothing in a closed log. */
  async #retryUntilUnchanged<Found>(find: (generation: number) => Promise<Found | undefined>): Promise<Found | undefined> {
    while (!this.#isClosed) {
      const generation = this.#generation;
      const found = await this.#readWithIndexRepair(async () => (generation === this.#generation ? find(generation) : undefined));
      if (generation === this.#generation) return found;
    }
    return undefined;
  }

  /** Finds the first record at or after the log start offset whose timestamp is at least `timestamp`. Starts reading at an index entry. */
  async #findRecord(
    segment: Segment,
    from: IndexedPosition,
    generation: number,
    timestamp: bigint,
  ): Promise<TimestampedOffset | undefined> {
    const chunkBytes = 64 * 1024;
    const file = segment.open();
    try {
      for (let position = from.position; position < segment.size; ) {
        let bytes = await file.read(position, Math.min(chunkBytes, segment.size - position));
        if (generation !== this.#generation) return undefined;
        let at = 0;
        while (position + at < segment.size) {
          const remaining = segment.size - position - at;
          if (bytes.length - at < recordBatchHeaderSize) break;
          const sizeFault = describeInvalidHeader(bytes, at, remaining);
          if (sizeFault) throw this.#mismatchError(segment, segment.baseOffset, position + at, sizeFault);
          const size = batchSizeAt(bytes, at);
          const batch = new RecordBatch(bytes, at);
          if (position + at === from.position) this.#assertIndexMatches(segment, from, batch);
          if (batch.maxTimestamp >= timestamp && batch.lastOffset >= this.#options.logStartOffset()) {
            if (bytes.length - at < size) {
              bytes = await file.read(position + at, size);
              if (generation !== this.#generation) return undefined;
              position += at;
              at = 0;
            }
            const verified = new RecordBatch(bytes, at);
            if (!verified.isValidCrc())
              throw this.#mismatchError(segment, verified.baseOffset, position + at, 'a batch whose CRC does not match its content');
            for (const record of verified.records()) {
              if (record.timestamp >= timestamp && record.offset >= this.#options.logStartOffset()) {
                return { offset: record.offset, timestamp: record.timestamp, leaderEpoch: verified.partitionLeaderEpoch };
              }
            }
          }
          at += size;
        }
        if (at === 0) return undefined;
        position += at;
      }
      return undefined;
    } finally {
      segment.release();
    }
  }

  async #readSegment(
    segment: Segment,
    {
      fetchOffset,
      maxBytes,
      upTo,
      atLeastOne,
      generation,
    }: { fetchOffset: bigint; maxBytes: number; upTo: bigint; atLeastOne: boolean; generation: number },
  ): Promise<Buffer | undefined> {
    const size = segment.size;
    const entry = segment.offsetIndex.lookup(segment.relative(fetchOffset));
    const { position, nextPosition } = entry;
    const file = segment.open();
    try {
      const indexedBytes = (nextPosition ?? size) - position;
      // Also read the next header, which confirms the offsets of the last batch.
      const wantedBytes = Math.max(maxBytes, 0) + recordBatchHeaderSize;
      // The requested batch starts near the index entry. Do not read all of a large batch if it would not be returned.
      const skippedBytes = atLeastOne ? indexedBytes : Math.min(indexedBytes, Math.max(maxBytes, minSkippedBytes));
      const length = Math.min(skippedBytes + wantedBytes, size - position);
      let bytes = await file.read(position, length);
      if (generation !== this.#generation) return undefined;
      if (bytes.length >= recordBatchHeaderSize) this.#assertIndexMatches(segment, entry, new RecordBatch(bytes));
      const start = this.#findBatchInBuffer(segment, bytes, position, fetchOffset);
      if (start === undefined) {
        // Either compaction has removed all later batches of this segment, or the index entry is wrong. Scan the segment to find out.
        const found = this.positionOf(segment, fetchOffset);
        if (found.position >= size) return undefined;
        if (found.position < position + bytes.length)
          throw this.#mismatchError(segment, fetchOffset, position, 'an index entry that points to the middle of a batch');
        bytes = await file.read(found.position, Math.min(wantedBytes, size - found.position));
        if (generation !== this.#generation) return undefined;
        return this.#readVerifiedBatches(segment, {
          bytes,
          at: 0,
          position: found.position,
          fetchOffset,
          maxBytes,
          upTo,
          atLeastOne,
          generation,
        });
      }
      return this.#readVerifiedBatches(segment, { bytes, at: start, position, fetchOffset, maxBytes, upTo, atLeastOne, generation });
    } finally {
      segment.release();
    }
  }

  /** Finds the first batch in `bytes` that ends at or after `fetchOffset`; undefined if there is no such batch. */
  #findBatchInBuffer(segment: Segment, bytes: Buffer, position: number, fetchOffset: bigint): number | undefined {
    for (let at = 0; bytes.length - at >= recordBatchHeaderSize; at += batchSizeAt(bytes, at)) {
      const fault = describeInvalidHeader(bytes, at, segment.size - position - at);
      if (fault) throw this.#mismatchError(segment, fetchOffset, position + at, fault);
      if (new RecordBatch(bytes, at).lastOffset >= fetchOffset) return at;
    }
    return undefined;
  }

  /** Verifies batches and returns those that fit into `maxBytes`. Reads more bytes if the first batch is incomplete. */
  async #readVerifiedBatches(
    segment: Segment,
    from: {
      bytes: Buffer;
      at: number;
      position: number;
      fetchOffset: bigint;
      maxBytes: number;
      upTo: bigint;
      atLeastOne: boolean;
      generation: number;
    },
  ): Promise<Buffer | undefined> {
    let { bytes, at, position } = from;
    const firstSize = batchSizeAt(bytes, at);
    if (firstSize > from.maxBytes && !from.atLeastOne) return Buffer.alloc(0);
    const neededBytes = Math.min(firstSize + recordBatchHeaderSize, segment.size - position - at);
    if (bytes.length - at < neededBytes) {
      position += at;
      at = 0;
      const file = segment.open();
      try {
        bytes = await file.read(position, neededBytes);
      } finally {
        segment.release();
      }
      if (from.generation !== this.#generation) return undefined;
    }
    return this.#verifiedBatches(segment, bytes, at, position, from);
  }

  #verifiedBatches(
    segment: Segment,
    bytes: Buffer,
    start: number,
    position: number,
    { fetchOffset, maxBytes, upTo }: { fetchOffset: bigint; maxBytes: number; upTo: bigint },
  ): Buffer {
    let end = start;
    let expected = segment.baseOffset;
    while (bytes.length - end >= recordBatchHeaderSize) {
      const size = batchSizeAt(bytes, end);
      const isFirst = end === start;
      if (!isFirst && end + size - start > maxBytes) break;
      const sizeFault = describeInvalidHeader(bytes, end, segment.size - position - end);
      if (sizeFault) throw this.#mismatchError(segment, expected, position + end, sizeFault);
      if (bytes.length - end < size) break;
      const batch = new RecordBatch(bytes, end);
      let fault = describeInvalidBatch(batch, expected, { gaps: true, checkCrc: true });
      if (fault === undefined && (isFirst || batch.baseOffset > expected)) {
        const isAtEnd = bytes.length - end - size < recordBatchHeaderSize;
        // Leave the batch to the next read, which includes the header after it.
        if (isAtEnd && !isFirst && position + end + size < segment.size) break;
        const nextOffset = isAtEnd ? this.#endOffsetOf(segment) : baseOffsetAt(bytes, end + size);
        fault = describeOverlap(batch, expected, nextOffset);
      }
      if (fault) throw this.#mismatchError(segment, isFirst ? fetchOffset : expected, position + end, fault);
      const epoch = this.#options.epochOf(batch.baseOffset);
      if (epoch !== undefined && batch.partitionLeaderEpoch >= 0 && batch.partitionLeaderEpoch !== epoch) {
        throw this.#mismatchError(
          segment,
          batch.baseOffset,
          position + end,
          `a batch with leader epoch ${batch.partitionLeaderEpoch}, expected ${epoch}`,
        );
      }
      if (batch.lastOffset >= upTo) break;
      expected = batch.lastOffset + 1n;
      end += size;
    }
    // The CRC does not cover the base offset. Only the index shows that the base offset of a single batch is too low.
    const isSingle = end - start === batchSizeAt(bytes, start);
    if (!isSingle || !differsFromIndex(segment, position + start, expected - 1n))
      segment.verifiedParts.add(position + start, position + end);
    return bytes.subarray(start, end);
  }

  /** All records of a segment are below this offset. */
  #endOffsetOf(segment: Segment): bigint {
    const segments = this.#options.segments();
    return segments[segments.lastIndexOf(segment) + 1]?.baseOffset ?? this.#options.logEndOffset();
  }

  /**
   * Runs a read. If an index is wrong, rebuilds the index and reads again. A disk error marks the log as corrupt, unless the cause is
   * temporary (too many open files).
   */
  async #readWithIndexRepair<Found>(read: () => Promise<Found>): Promise<Found> {
    try {
      return await read();
    } catch (error) {
      if (error instanceof CorruptIndexError) {
        await this.#rebuildIndexes(error.segment);
        return this.#readWithIndexRepair(read);
      }
      if (!(error instanceof DiskError)) throw error;
      const message = `${error.path} cannot be read: ${error.message}`;
      if (error.isTooManyFiles) throw new KafkaError('KAFKA_STORAGE_ERROR', message, { cause: error });
      const corruption = new CorruptLogError(error.path, message);
      this.#options.corrupted(corruption);
      throw corruption;
    }
  }

  async #rebuildIndexes(segment: Segment): Promise<void> {
    if (!this.contains(segment, 0)) return;
    const generation = this.#generation;
    const assertCurrent = () => {
      if (generation !== this.#generation) throw new ChangedDuringRebuildError();
    };
    try {
      await this.#options.rebuildIndexes(segment, assertCurrent);
    } catch (error) {
      if (error instanceof ChangedDuringRebuildError) return;
      if (error instanceof CorruptLogError) this.#options.corrupted(error);
      throw error;
    }
  }

  #assertIndexMatches(segment: Segment, entry: IndexedPosition, batch: RecordBatch): void {
    if (entry.position > 0 && !segment.indexesVerified && !matchesEntry(segment, entry, batch)) throw new CorruptIndexError(segment);
  }

  /** Returns the error to throw when a batch does not match its index entry. If the index is known to be correct, the log is corrupt. */
  #mismatchError(segment: Segment, offset: bigint, position: number, fault: string): Error {
    return segment.indexesVerified ? this.#reportCorruption(segment, offset, position, fault) : new CorruptIndexError(segment);
  }

  #reportCorruption(segment: Segment, offset: bigint, position: number, fault: string): CorruptLogError {
    const path = segment.path('.log');
    const error = new CorruptLogError(path, `${path} is corrupt at offset ${offset}: ${fault} at byte ${position}`);
    this.#options.corrupted(error);
    return error;
  }
}

/** Whether the index entry can belong to this batch. */
function matchesEntry(segment: Segment, { lastOffset }: IndexedPosition, batch: RecordBatch): boolean {
  return batch.baseOffset <= segment.baseOffset + BigInt(lastOffset);
}

/** Whether the index entry for the batch at `position` has a different last offset. A mismatch is normal in indexes that Kafka wrote. */
function differsFromIndex(segment: Segment, position: number, lastOffset: bigint): boolean {
  const entry = segment.offsetIndex.entryAt(position);
  return position > 0 && entry.position === position && segment.baseOffset + BigInt(entry.lastOffset) !== lastOffset;
}
