import { type Clock, DiskError } from '#platform';
import { batchesIn, type DecompressionAccount, KafkaError, RecordBatch, recordBatchHeaderSize, withMemory } from '#protocol';
import type { Task } from '#util';
import { baseOffsetAt, describeInvalidBatch, describeInvalidHeader, describeOverlap, endOffsetOf } from '../format/batch-scan.ts';
import type { EpochCache } from '../format/epoch-cache.ts';
import { CorruptLogError } from '../format/errors.ts';
import type { AbortedTransaction } from '../format/transaction-index.ts';
import { DamageScan, type DamageScanOptions } from '../segment/damage-scan.ts';
import { DamagedRangeError } from '../segment/damaged-ranges.ts';
import { corruptSegmentError, Segment } from '../segment/segment.ts';
import type { ReadableSegment, SegmentView } from '../segment/segment-view.ts';
import type { Segments } from '../segment/segments.ts';
import { type FileBatches, type FileBatchesOwner, findFileBatches } from './file-batches.ts';
import type { FileRead, ReadAhead } from './read-ahead.ts';
import type { PartitionTail } from './tail-cache.ts';

/** A batch usually starts at most this far after its index entry (`index.interval.bytes`). */
const minSkippedBytes = 4096;
const searchBufferBytes = 64 * 1024;
const maxOffset = 2n ** 63n - 1n;
const noBytes = Buffer.alloc(0);
const noTransactions: readonly AbortedTransaction[] = [];

/** Which batches to read. */
export interface ReadRequest {
  readonly fetchOffset: bigint;
  /** Only batches that end before this offset are returned. Usually the high watermark or the last stable offset. */
  readonly upTo: bigint;
  /** Maximum size of all batches together, headers included. */
  readonly maxBytes: number;
  /** The read continues into the next segment or cache block until the result has at least this many bytes. Default: 1. */
  readonly minBytes?: number;
  /** Whether to return the first batch even if it exceeds `maxBytes`, so that a consumer always makes progress (KIP-74). Default: true. */
  readonly atLeastOne?: boolean;
  /**
   * Whether to keep reading after `minBytes`, as long as more batches fit into `maxBytes`. Joining the parts needs a copy, but saves the
   * reader a round trip.
   */
  readonly fillsMaxBytes?: boolean;
  /** Whether the reader can send a part of a file in place of a buffer. */
  readonly acceptsFileRange?: boolean;
  /** Whether the next records of a sequential reader are prefetched. Default: true. */
  readonly readsAhead?: boolean;
  readonly listsAbortedTransactions?: boolean;
}

/** The type of the records that a read returns. It includes file ranges only if the request has the field `acceptsFileRange`. */
export type RecordsFor<Request> = 'acceptsFileRange' extends keyof Request ? Buffer | FileBatches : Buffer;

export interface LogRead<Records = Buffer> {
  readonly records: Records;
  /**
   * The aborted transactions that may have records in the result, if the request asked for them. This list is consistent with the returned
   * records, even during a compaction.
   */
  readonly abortedTransactions: readonly AbortedTransaction[];
  /** True if the result has at least `minBytes` bytes, or if `maxBytes` has cut the result short. */
  readonly isLimited: boolean;
}

/** The record that ListOffsets finds for a timestamp. */
export interface TimestampedOffset {
  offset: bigint;
  /** Timestamp of the record in milliseconds since 1970. */
  timestamp: bigint;
  leaderEpoch: number;
}

/** Verified batches of one segment. */
interface SegmentRead {
  readonly bytes: Buffer;
  /** File position of the first batch. */
  readonly position: number;
}

export interface LogReaderOptions {
  readonly segments: Segments;
  readonly epochs: EpochCache;
  readonly tail: PartitionTail;
  readonly readAhead: ReadAhead;
  readonly clock: Clock;
  readonly decompression: DecompressionAccount | undefined;
  /**
   * Options for finding the damaged range after a failed read. Undefined for the metadata log, because any damage makes that whole log
   * unusable.
   */
  readonly damageScan: DamageScanOptions | undefined;
  /** Called when a read for a client has found corruption that cannot be narrowed down to a damaged range. */
  readonly corrupted: (error: CorruptLogError) => void;
}

/**
 * Reads one log: from the tail cache, from the page cache, or from the segments. Verifies the CRC, the offsets and the leader epoch of each
 * batch that comes from a file.
 */
export class LogReader implements FileBatchesOwner {
  readonly #options: LogReaderOptions;

  constructor(options: LogReaderOptions) {
    this.#options = options;
  }

  /** See Log.read. */
  read(wanted: ReadRequest): LogRead<Buffer | FileBatches> | Promise<LogRead<Buffer | FileBatches>> {
    const { segments } = this.#options;
    const { fetchOffset, maxBytes, minBytes = 1 } = wanted;
    segments.assertInRange(fetchOffset);
    const request = wanted.listsAbortedTransactions && fetchOffset < wanted.upTo ? this.#limitToDecided(wanted) : wanted;
    const inMemory = new ReadProgress(request, segments.logEndOffset);
    if (this.#readFromTail(inMemory)) return this.#resultOf(request, inMemory.records, inMemory.isLimited);
    const range = this.#findFileBatches(request);
    if (range !== undefined && range.length >= Math.min(minBytes, maxBytes)) return this.#resultOf(request, range, true);
    return this.#readWithView(fetchOffset, async (view) => {
      const progress = new ReadProgress(request, segments.logEndOffset);
      try {
        while (!this.#readFromTail(progress)) progress.add(await view.wait(() => this.#readFromFile(progress.next, request)), true);
      } catch (error) {
        if (!(error instanceof DamagedRangeError) || progress.next.fetchOffset === fetchOffset) throw error;
        progress.add(noBytes, true);
      }
      return this.#resultOf(request, progress.records, progress.isLimited);
    });
  }

  /** Finds the first record whose timestamp is at least `timestamp`; undefined if there is none. */
  offsetForTimestamp(timestamp: bigint): Promise<TimestampedOffset | undefined> {
    return this.#readWithView(undefined, async (view) => this.#confirm(await this.#findRecord(view, timestamp)));
  }

  /** Finds the first record that has the maximum timestamp of the log; undefined if no record has a timestamp. */
  offsetOfMaxTimestamp(): Promise<TimestampedOffset | undefined> {
    return this.#readWithView(undefined, async (view) => {
      this.#confirm(undefined);
      const { segments, clock, decompression } = this.#options;
      const range = { startOffset: segments.logStartOffset, endOffset: maxOffset, decompression };
      let max = -1n;
      for (const segment of view.segments.toSorted((a, b) => Number(b.maxTimestamp - a.maxTimestamp))) {
        if (segment.maxTimestamp <= max) break;
        const found = await this.#findRecord(view, segment.maxTimestamp);
        if (found !== undefined) return found;
        // Read the segment, because DeleteRecords has removed its newest record, and the time index does not know the next newest.
        for await (const { bytes } of this.walk(view, segment, range.startOffset, searchBufferBytes))
          max = await view.wait(async () => clock.scheduler.run(findMaxTimestampInBatches(bytes, max, range)));
      }
      return max < 0n ? undefined : this.#findRecord(view, max);
    });
  }

  /**
   * Reads and verifies a segment from the batch that contains `offset` to its end. The caller may keep the batches.
   * @returns the batches of each read, and the file position of the first one
   * @throws StaleViewError; DamagedRangeError; CorruptLogError, which does not mark the log as corrupt; KafkaError if too many files are open
   */
  async *walk(view: SegmentView, segment: ReadableSegment, offset: bigint, bufferBytes: number): AsyncGenerator<SegmentRead> {
    for (let fetchOffset = offset; ;) {
      const wanted = { fetchOffset, maxBytes: bufferBytes, upTo: maxOffset, atLeastOne: true };
      const read = await view.wait(() => this.#readSegment(view, segment, wanted));
      if (read === undefined) return;
      yield read;
      view.assertCurrent();
      if (read.position + read.bytes.length >= segment.size) return;
      fetchOffset = endOffsetOf(read.bytes);
    }
  }

  contains(segment: Segment, endPosition: number): boolean {
    return this.#options.segments.contains(segment, endPosition);
  }

  readAgain(segment: Segment, position: number, length: number): Promise<Buffer> {
    const end = position + length;
    return this.#readWithView(undefined, async (view) => {
      if (!this.contains(segment, end)) throw new Error(`part of ${segment.location} was deleted before a client received it`);
      const first = segment.offsetIndex.entryAt(position);
      const maxBytes = (segment.offsetIndex.entryAt(end - 1).nextPosition ?? segment.size) - first.position;
      const fetchOffset = segment.baseOffset + BigInt(first.lastOffset);
      const read = await this.#readSegment(view, segment, { fetchOffset, maxBytes, upTo: maxOffset, atLeastOne: true });
      const damaged = segment.damage.nextFrom(first.position);
      if (damaged !== undefined && damaged.from < end) throw new DamagedRangeError(damaged);
      if (read === undefined || read.position + read.bytes.length < end)
        throw new Error(`${segment.location} is incomplete at byte ${position}`);
      return read.bytes.subarray(position - read.position, end - read.position);
    });
  }

  /**
   * Limits a read_committed read to the offsets before the first transaction with an unknown outcome. The outcome is unknown if the marker
   * may be in a damaged range.
   * @throws DamagedRangeError if the read starts within such a transaction
   */
  #limitToDecided(request: ReadRequest): ReadRequest {
    let { upTo } = request;
    for (const range of this.#options.segments.damagedRanges) {
      const { undecidedFrom = upTo, endOffset } = range;
      if (undecidedFrom >= upTo || endOffset <= request.fetchOffset) continue;
      if (undecidedFrom <= request.fetchOffset) throw new DamagedRangeError(range);
      upTo = undecidedFrom;
    }
    return upTo === request.upTo ? request : { ...request, upTo };
  }

  /**
   * Checks that log damage has not affected the result of a search by timestamp, and returns that result.
   * @throws DamagedRangeError if an earlier match could be in a damaged range that the time index does not cover
   */
  #confirm(found: TimestampedOffset | undefined): TimestampedOffset | undefined {
    const { damagedRanges, logStartOffset } = this.#options.segments;
    const range = damagedRanges.find(({ undecidedFrom, endOffset }) => undecidedFrom !== undefined && endOffset > logStartOffset);
    if (range !== undefined && range.startOffset < (found?.offset ?? maxOffset)) throw new DamagedRangeError(range);
    return found;
  }

  async #readWithView<Result>(offset: bigint | undefined, read: (view: SegmentView) => Promise<Result>): Promise<Result> {
    try {
      return await this.#options.segments.read(offset, read);
    } catch (error) {
      if (error instanceof CorruptLogError) this.#options.corrupted(error);
      throw error;
    }
  }

  #resultOf<Records extends Buffer | FileBatches>(request: ReadRequest, records: Records, isLimited: boolean): LogRead<Records> {
    if (!request.listsAbortedTransactions || records.length === 0) return { records, abortedTransactions: noTransactions, isLimited };
    const aborted = this.#options.segments.abortedTransactions(request.fetchOffset, request.upTo);
    if (aborted.length === 0) return { records, abortedTransactions: noTransactions, isLimited };
    const endOffset = Buffer.isBuffer(records) ? endOffsetOf(records) : records.endOffset;
    return { records, abortedTransactions: aborted.filter(({ firstOffset }) => firstOffset < endOffset), isLimited };
  }

  /** Reads batches from the tail cache. @returns whether the read is complete */
  #readFromTail(progress: ReadProgress): boolean {
    while (!progress.isComplete) {
      const { fetchOffset, maxBytes, upTo, atLeastOne } = progress.next;
      const part = this.#options.tail.read(fetchOffset, maxBytes, upTo, atLeastOne);
      if (part === undefined) return false;
      progress.add(part, false);
    }
    return true;
  }

  #findFileBatches(request: ReadRequest): FileBatches | undefined {
    const { segments, readAhead } = this.#options;
    if (!request.acceptsFileRange || readAhead.includes(this, request.fetchOffset)) return undefined;
    try {
      return findFileBatches(segments.view(request.fetchOffset), request, this);
    } catch (error) {
      // Fall back to reading into memory. That path handles the error, for example by waiting for a free file descriptor.
      if (error instanceof DiskError) return undefined;
      throw error;
    }
  }

  /** Reads the batches of one segment, or takes them from the read-ahead buffer. Then reads ahead if the reader seems to be sequential. */
  async #readFromFile(wanted: FileRead, request: ReadRequest): Promise<Buffer> {
    const { segments, tail, readAhead } = this.#options;
    const view = segments.view(wanted.fetchOffset);
    const bytes = (await readAhead.take(this, wanted)) ?? (await this.#readFirstSegment(view, wanted));
    const next = request.readsAhead === false ? undefined : readAhead.predict(wanted, bytes);
    if (next === undefined || next.fetchOffset >= (tail.firstOffset ?? segments.logEndOffset)) return bytes;
    if (this.#findFileBatches({ ...request, ...next }) !== undefined) return bytes;
    const nextView = segments.view(next.fetchOffset);
    readAhead.start(this, next, nextView, () => this.#readFirstSegment(nextView, next));
    return bytes;
  }

  /**
   * Reads from the first segment with matching batches. Compaction may have removed all batches from the fetch offset to the end of its
   * segment.
   */
  async #readFirstSegment(view: SegmentView, wanted: FileRead): Promise<Buffer> {
    for (const segment of view.segments) {
      const read = await this.#readSegment(view, segment, wanted);
      if (read !== undefined) return read.bytes;
    }
    return noBytes;
  }

  async #findRecord(view: SegmentView, timestamp: bigint): Promise<TimestampedOffset | undefined> {
    const { segments, clock, decompression } = this.#options;
    const { logStartOffset } = segments;
    for (const segment of view.segments) {
      if (segment.maxTimestamp < timestamp) continue;
      const offset = await view.wait(() => segment.findTimestamp(timestamp));
      for await (const { bytes } of this.walk(view, segment, offset > logStartOffset ? offset : logStartOffset, searchBufferBytes)) {
        const search = findTimestampInBatches(bytes, { timestamp, startOffset: logStartOffset, decompression });
        const found = await view.wait(async () => clock.scheduler.run(search));
        if (found !== undefined) return found;
      }
    }
    return undefined;
  }

  /** Like {@link #readIntact}, but if the read finds corruption, determines the damaged range and then reads again. */
  async #readSegment(view: SegmentView, segment: ReadableSegment, wanted: FileRead): Promise<SegmentRead | undefined> {
    const { damageScan, clock } = this.#options;
    for (let searched: unknown; ;) {
      try {
        return await this.#readIntact(view, segment, wanted);
      } catch (error) {
        if (!(error instanceof CorruptLogError && segment instanceof Segment && damageScan) || searched === segment.damage.all) throw error;
        view.assertCurrent();
        searched = segment.damage.all;
        const { position, nextPosition = segment.size } = segment.offsetIndex.lookup(segment.relative(wanted.fetchOffset));
        const until = nextPosition + 2 * Math.max(wanted.maxBytes, minSkippedBytes);
        await clock.scheduler.run(view.guard(new DamageScan(segment, damageScan).search(position, until)));
      }
    }
  }

  /**
   * Reads batches between the known damaged ranges.
   * @returns undefined if the segment has no batch that ends at or after the fetch offset
   */
  async #readIntact(view: SegmentView, segment: ReadableSegment, wanted: FileRead): Promise<SegmentRead | undefined> {
    const { fetchOffset, atLeastOne } = wanted;
    const maxBytes = Math.max(Math.floor(wanted.maxBytes), 0);
    const entry = await view.wait(() => segment.findOffset(fetchOffset));
    const { before, after } = segment.damage.around(fetchOffset);
    const size = after?.from ?? segment.size;
    // Also read the next header, which confirms the offsets of the last batch.
    const wantedBytes = maxBytes + recordBatchHeaderSize;
    let position = Math.max(entry.position, before?.to ?? 0);
    let expectedOffset = before?.endOffset ?? segment.baseOffset;
    let skippedFrom = position;
    while (position < size) {
      const skippedBytes = Math.min(Math.max((entry.nextPosition ?? size) - position, 0), Math.max(maxBytes, minSkippedBytes));
      let bytes = await readExactly(view, segment, position, Math.min(skippedBytes + wantedBytes, size - position));
      for (; position < size && (bytes.length >= recordBatchHeaderSize || bytes.length === size - position);) {
        const batch = new RecordBatch(bytes);
        const fault =
          describeInvalidHeader(bytes, 0, size - position) ??
          describeInvalidBatch(batch, expectedOffset, { gaps: true, checkCrc: false }) ??
          // For the first batch of a read, compare the offsets with the index entry. Nothing else can reveal a base offset that is too low,
          // because the CRC does not cover it.
          (position > 0 && position === entry.position ? describeIndexMismatch(segment, entry.lastOffset, batch) : undefined);
        if (fault) throw corruptSegmentError(segment, fetchOffset, position, fault);
        const { sizeInBytes, lastOffset } = batch;
        if (lastOffset >= fetchOffset) {
          if (batch.baseOffset > fetchOffset && skippedFrom < position) await verifySkipped(view, segment, skippedFrom, position);
          if (sizeInBytes > maxBytes && !atLeastOne) return { bytes: noBytes, position };
          const neededBytes = Math.min(Math.max(sizeInBytes + recordBatchHeaderSize, wantedBytes), size - position);
          if (bytes.length < neededBytes) bytes = await readExactly(view, segment, position, neededBytes);
          return { bytes: this.#verify(view, segment, { bytes, position }, expectedOffset, wanted), position };
        }
        expectedOffset = lastOffset + 1n;
        skippedFrom = position;
        position += sizeInBytes;
        bytes = bytes.subarray(sizeInBytes);
      }
    }
    if (skippedFrom < position) await verifySkipped(view, segment, skippedFrom, position);
    if (after !== undefined) throw new DamagedRangeError(after);
    return undefined;
  }

  /** Verifies the batches that were read. Always returns the first batch, plus as many following batches as fit into `maxBytes`. */
  #verify(view: SegmentView, segment: ReadableSegment, { bytes, position }: SegmentRead, fromOffset: bigint, wanted: FileRead): Buffer {
    let end = 0;
    let expectedOffset = fromOffset;
    while (bytes.length - end >= recordBatchHeaderSize) {
      const headerFault = describeInvalidHeader(bytes, end, segment.size - position - end);
      if (headerFault) throw corruptSegmentError(segment, expectedOffset, position + end, headerFault);
      const batch = new RecordBatch(bytes, end);
      const next = end + batch.sizeInBytes;
      if (end > 0 && (next > wanted.maxBytes || next > bytes.length)) break;
      let fault =
        describeInvalidBatch(batch, expectedOffset, { gaps: true, checkCrc: true }) ?? this.#options.epochs.describeWrongEpoch(batch);
      if (fault === undefined && batch.baseOffset > expectedOffset) {
        const hasNextHeader = bytes.length - next >= recordBatchHeaderSize;
        // Stop before this batch, and let the next read return it. Confirming its offsets requires the header of the following batch, which
        // the current read does not include.
        if (!hasNextHeader && end > 0 && position + next < (segment.damage.nextFrom(position)?.from ?? segment.size)) break;
        fault =
          describeOverlap(batch, expectedOffset, baseOffsetAt(bytes, next)) ??
          describeOverlap(batch, expectedOffset, view.endOffsetOf(segment));
      }
      if (fault) throw corruptSegmentError(segment, end === 0 ? wanted.fetchOffset : expectedOffset, position + end, fault);
      if (batch.lastOffset >= wanted.upTo) break;
      expectedOffset = batch.lastOffset + 1n;
      end = next;
    }
    if (segment instanceof Segment) segment.verifiedParts.add(position, position + end);
    return bytes.subarray(0, end);
  }
}

/** Finds the first record from `startOffset` on whose timestamp is at least `timestamp`. */
export function* findTimestampInBatches(
  records: Buffer,
  { timestamp, startOffset, decompression }: { timestamp: bigint; startOffset: bigint; decompression: DecompressionAccount | undefined },
): Task<TimestampedOffset | undefined> {
  for (const batch of batchesIn(records)) {
    if (batch.maxTimestamp < timestamp || batch.lastOffset < startOffset) continue;
    const found = yield* withMemory(decompression, function* (memory) {
      const record = batch.read(memory);
      while (yield* record.next()) {
        if (record.timestamp >= timestamp && record.offset >= startOffset)
          return { offset: record.offset, timestamp: record.timestamp, leaderEpoch: batch.partitionLeaderEpoch };
      }
      return undefined;
    });
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns the highest timestamp of the records in a range, or `known` if that is higher. The range must end between two batches. */
export function* findMaxTimestampInBatches(
  records: Buffer,
  known: bigint,
  { startOffset, endOffset, decompression }: { startOffset: bigint; endOffset: bigint; decompression: DecompressionAccount | undefined },
): Task<bigint> {
  let max = known;
  for (const batch of batchesIn(records)) {
    if (batch.maxTimestamp <= max || batch.recordCount === 0 || batch.lastOffset < startOffset || batch.baseOffset >= endOffset) continue;
    if (batch.baseOffset >= startOffset) max = batch.maxTimestamp;
    else
      yield* withMemory(decompression, function* (memory) {
        const record = batch.read(memory);
        while (yield* record.next()) if (record.offset >= startOffset && record.timestamp > max) max = record.timestamp;
      });
  }
  return max;
}

/** Collects the parts of one read. Each part is from one segment, or from one block of the tail cache. */
class ReadProgress {
  isComplete: boolean;
  isLimited = false;
  readonly #request: ReadRequest;
  readonly #upTo: bigint;
  readonly #parts: Buffer[] = [];
  #bytes = 0;
  #nextOffset: bigint;

  constructor(request: ReadRequest, logEndOffset: bigint) {
    this.#request = request;
    this.#upTo = request.upTo < logEndOffset ? request.upTo : logEndOffset;
    this.#nextOffset = request.fetchOffset;
    this.isComplete = request.fetchOffset >= this.#upTo;
    if (!this.isComplete && request.maxBytes <= 0 && request.atLeastOne === false) this.add(noBytes, false);
  }

  get records(): Buffer {
    return this.#parts.length <= 1 ? (this.#parts[0] ?? noBytes) : Buffer.concat(this.#parts);
  }

  get next(): FileRead {
    const { maxBytes, atLeastOne = true } = this.#request;
    return {
      fetchOffset: this.#nextOffset,
      maxBytes: maxBytes - this.#bytes,
      upTo: this.#upTo,
      atLeastOne: atLeastOne && this.#bytes === 0,
    };
  }

  add(part: Buffer, isFromFile: boolean): void {
    const { maxBytes, minBytes = 1, atLeastOne = true, fillsMaxBytes = false } = this.#request;
    if (part.length > 0) this.#parts.push(part);
    this.#bytes += part.length;
    const hasEnough = this.#bytes >= Math.min(minBytes, maxBytes);
    // Stop if a file read has filled at least half of `maxBytes`, because another read would rarely add a batch. As in Kafka, a file read
    // ends at `maxBytes` or at the end of its segment.
    const isFull = !fillsMaxBytes || this.#bytes >= (isFromFile ? maxBytes / 2 : maxBytes);
    if (part.length === 0 || (hasEnough && isFull)) {
      this.isComplete = true;
      this.isLimited = this.#bytes > 0 || !atLeastOne;
      return;
    }
    this.#nextOffset = endOffsetOf(part);
    this.isComplete = this.#nextOffset >= this.#upTo;
    this.isLimited = hasEnough;
  }
}

/** Verifies the batch before an offset gap. If the length or last offset delta of that batch is corrupt, the gap may not be real. */
async function verifySkipped(view: SegmentView, segment: ReadableSegment, from: number, to: number): Promise<void> {
  const batch = new RecordBatch(await readExactly(view, segment, from, to - from));
  const fault = describeInvalidBatch(batch, segment.baseOffset, { gaps: true, checkCrc: true });
  if (fault) throw corruptSegmentError(segment, batch.baseOffset, from, fault);
}

/** Reads exactly the requested bytes of a segment. A file that cannot be read counts as corrupt, unless the cause is temporary. */
async function readExactly(view: SegmentView, segment: ReadableSegment, position: number, length: number): Promise<Buffer> {
  try {
    const bytes = await view.wait(() => segment.read(position, length));
    if (bytes.length === length) return bytes;
    throw new CorruptLogError(segment.location, `${segment.location} is corrupt: it ends at byte ${position + bytes.length}`);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const message = `${error.path} cannot be read: ${error.message}`;
    throw error.isTransient ? new KafkaError('KAFKA_STORAGE_ERROR', message, { cause: error }) : new CorruptLogError(error.path, message);
  }
}

function describeIndexMismatch(
  segment: ReadableSegment,
  relativeOffset: number,
  { baseOffset, lastOffset }: RecordBatch,
): string | undefined {
  const indexed = segment.baseOffset + BigInt(relativeOffset);
  return lastOffset === indexed
    ? undefined
    : `a batch with base offset ${baseOffset}, but the index says that it ends at offset ${indexed}`;
}
