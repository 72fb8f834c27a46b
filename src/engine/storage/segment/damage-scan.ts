import assert from 'node:assert/strict';
import { DiskError } from '#platform';
import { KafkaError, RecordBatch, recordBatchHeaderSize } from '#protocol';
import type { Steps } from '#util';
import {
  baseOffsetAt,
  batchSizeAt,
  describeInvalidBatch,
  describeInvalidHeader,
  describeOverlap,
  nextBatchCandidate,
} from '../format/batch-scan.ts';
import { type DamagedRange, isPlaceholder, maxMarkerBytes } from './damaged-ranges.ts';
import { corruptSegmentError, type Segment } from './segment.ts';

const windowBytes = 256 * 1024;
const pageBytes = 4096;

/** A point between two batches of a segment: the file position, and the offset that follows the earlier batch. */
export interface Boundary {
  readonly position: number;
  readonly offset: bigint;
}

/**
 * An item that the scan of a segment yields: a verified batch or a damaged range. During a long search, the scan also yields undefined, so
 * that the caller can let other work run.
 */
export type SegmentPart = RecordBatch | DamagedRange | undefined;

export interface DamageScanOptions {
  describeWrongEpoch(batch: RecordBatch): string | undefined;
  /** Called for each newly found damaged range, after the scan has recorded the range in `Segment.damage`. */
  found?(range: DamagedRange): void;
}

/**
 * Splits a segment into intact batches and damaged ranges. Each step of a scan does a short, synchronous read. Unreadable bytes count as
 * damaged. All methods throw KafkaError KAFKA_STORAGE_ERROR after a transient error, such as too many open files.
 */
export class DamageScan {
  readonly #segment: Segment;
  readonly #options: DamageScanOptions;
  #window: Buffer = Buffer.alloc(0);
  #windowAt = 0;
  #readFault: string | undefined;

  constructor(segment: Segment, options: DamageScanOptions) {
    this.#segment = segment;
    this.#options = options;
  }

  /**
   * Yields the intact batches and the damaged ranges between two file positions.
   * - The scan may start before `from`; see {@link #findStart}.
   * - It includes batches that are appended while it runs.
   * - It records new damage in `Segment.damage`.
   * @throws CorruptLogError if the scan finds invalid bytes between two batches, but no offsets are missing there
   */
  *parts(from = 0, until = Number.POSITIVE_INFINITY): Generator<SegmentPart> {
    const segment = this.#segment;
    for (let at = yield* this.#findStart(from); at.position < Math.min(segment.size, until);) {
      const known = segment.damage.nextFrom(at.position);
      if (known !== undefined && known.from <= at.position) {
        yield known;
        at = { position: known.to, offset: known.endOffset };
        continue;
      }
      const end = this.#endAfter(at.position);
      const batch = this.#check(at, end);
      if (typeof batch !== 'string') {
        assert(at.position + batch.sizeInBytes <= end.position, 'an intact batch reaches into damaged bytes (S16)');
        yield batch;
        at = { position: at.position + batch.sizeInBytes, offset: batch.lastOffset + 1n };
        continue;
      }
      const range = yield* this.measure(at, end, batch);
      if (range === undefined) throw corruptSegmentError(segment, at.offset, at.position, batch);
      segment.verifiedParts.remove(range.from, range.to);
      if (segment.damage.add(range)) this.#options.found?.(range);
    }
    if (segment.damage.missing) yield segment.damage.missing;
  }

  /**
   * Scans like {@link parts}, but only records the damaged ranges in `Segment.damage`, and yields no batches.
   * @throws CorruptLogError
   */
  *search(from: number, until: number): Steps<void> {
    for (const _ of this.parts(from, until)) yield;
  }

  /**
   * A scan gets the start offset of a damaged range from the batch before that range. So a scan must not start inside the damage.
   * This method returns a safe place to start. It searches the offset index for an intact batch, going backwards from position `from`.
   */
  *#findStart(from: number): Generator<undefined, Boundary> {
    const { offsetIndex, baseOffset, damage } = this.#segment;
    const before = damage.all.findLast(({ to }) => to <= from);
    let start = { position: before?.to ?? 0, offset: before?.endOffset ?? baseOffset };
    for (let { position } = offsetIndex.entryAt(from); position > start.position; { position } = offsetIndex.entryAt(position - 1)) {
      const batch = this.#check({ position, offset: start.offset }, this.#endAfter(position));
      if (typeof batch !== 'string') start = { position, offset: batch.baseOffset };
      yield;
    }
    return start;
  }

  /** Whether the first batch of a range can be read again, for example after a temporary I/O error. */
  startsIntact({ from, to, startOffset, endOffset }: DamagedRange): boolean {
    return typeof this.#check({ position: from, offset: startOffset }, { position: to, offset: endOffset }) !== 'string';
  }

  /**
   * Searches for the first intact batch after the damage at `start`. Returns the damaged range up to that batch.
   * @param end the limit of the search: the next known damaged range, or the end of the segment
   * @returns undefined if no offsets are lost. That is the case if the intact batch has the base offset `start.offset`
   */
  *measure(start: Boundary, end: Boundary, fault: string): Generator<undefined, DamagedRange | undefined> {
    const { position: from, offset: startOffset } = start;
    const head = Buffer.from(this.#read(from, maxMarkerBytes, end));
    const header = head.length < recordBatchHeaderSize ? undefined : new RecordBatch(head);
    // To find the next intact batch, first follow the length field of the damaged batch. A byte-by-byte search is only the fallback,
    // because it could mistake a record's value for a batch.
    const { position: to, offset: endOffset } = (header && this.#followLength(header, start, end)) ?? (yield* this.#findIntact(start, end));
    assert(from < to && to <= end.position && endOffset <= end.offset, `damage in ${this.#segment.location} exceeds its bounds (S16)`);
    if (endOffset <= startOffset) return undefined;
    const isOriginal = header !== undefined && to - from >= recordBatchHeaderSize && !isPlaceholder(header);
    const isSingle =
      isOriginal &&
      (endOffset === startOffset + 1n ||
        header.sizeInBytes === to - from ||
        (header.baseOffset === startOffset && header.lastOffset + 1n === endOffset));
    return {
      startOffset,
      endOffset,
      from,
      to,
      fault: corruptSegmentError(this.#segment, startOffset, from, this.#readFault ?? fault).message,
      originalBytes: isOriginal ? to - from : undefined,
      head: isSingle ? head.subarray(0, to - from) : undefined,
    };
  }

  /**
   * Returns where a damaged batch ends, according to its length field. The field is trusted only if it points to an intact batch with the
   * expected next offset. Otherwise returns undefined.
   */
  #followLength({ sizeInBytes, lastOffset, lastOffsetDelta }: RecordBatch, start: Boundary, end: Boundary): Boundary | undefined {
    const position = start.position + sizeInBytes;
    if (sizeInBytes < recordBatchHeaderSize || position > end.position) return undefined;
    const next = position === end.position ? { baseOffset: end.offset } : this.#check({ ...start, position }, end);
    if (typeof next === 'string') return undefined;
    const continues = [lastOffset, start.offset + BigInt(lastOffsetDelta)].includes(next.baseOffset - 1n);
    return continues ? { position, offset: next.baseOffset } : undefined;
  }

  /**
   * Searches byte by byte for the next intact batch after damage. A match counts only if a valid batch header or `end` follows it. Returns
   * `end` if there is no match.
   */
  *#findIntact(start: Boundary, end: Boundary): Generator<undefined, Boundary> {
    for (let from = start.position + 1; from < end.position; from += windowBytes) {
      const bytes = this.#read(from, windowBytes + recordBatchHeaderSize, end);
      for (let at = nextBatchCandidate(bytes, -1); at >= 0 && at < windowBytes; at = nextBatchCandidate(bytes, at)) {
        const offset = baseOffsetAt(bytes, at);
        if (offset === undefined || offset < start.offset || offset >= end.offset) continue;
        const position = from + at;
        const batch = this.#check({ ...start, position }, end);
        if (typeof batch !== 'string' && this.#offsetAt(position + batch.sizeInBytes, end) !== undefined) return { position, offset };
        yield;
      }
      yield;
    }
    return end;
  }

  #endAfter(position: number): Boundary {
    const { damage, size, endOffset } = this.#segment;
    const next = damage.nextFrom(position);
    return { position: next?.from ?? size, offset: next?.startOffset ?? endOffset };
  }

  #offsetAt(position: number, end: Boundary): bigint | undefined {
    return position === end.position ? end.offset : baseOffsetAt(this.#read(position, recordBatchHeaderSize, end), 0);
  }

  /** Reads and verifies the batch at a file position. Returns the batch if it is intact, and otherwise a string that says what is wrong. */
  #check({ position, offset }: Boundary, end: Boundary): RecordBatch | string {
    const header = this.#read(position, recordBatchHeaderSize, end);
    const headerFault = describeInvalidHeader(header, 0, end.position - position);
    if (headerFault !== undefined) return headerFault;
    const size = batchSizeAt(header, 0);
    const { offsetIndex, baseOffset } = this.#segment;
    const entry = offsetIndex.entryAt(position);
    // Check the length before reading the batch, because a corrupt length can be hundreds of megabytes.
    if (position + size > (entry.nextPosition ?? end.position)) return `a batch of ${size} bytes, which overlaps with the next batch`;
    const batch = new RecordBatch(this.#read(position, size, end));
    const isIndexed = position > 0 && entry.position === position;
    const isMisplaced = batch.lastOffset >= end.offset || (isIndexed && batch.lastOffset !== baseOffset + BigInt(entry.lastOffset));
    return (
      describeInvalidBatch(batch, offset, { gaps: true, checkCrc: true }) ??
      (batch.baseOffset > offset && !isIndexed ? describeOverlap(batch, offset, this.#offsetAt(position + size, end)) : undefined) ??
      (isMisplaced ? `a batch with the wrong base offset ${batch.baseOffset}` : this.#options.describeWrongEpoch(batch)) ??
      batch
    );
  }

  #read(position: number, maxBytes: number, end: Boundary): Buffer {
    const remaining = Math.max(0, end.position - position);
    const length = Math.min(maxBytes, remaining);
    if (position < this.#windowAt || position + length > this.#windowAt + this.#window.length) {
      this.#window = this.#readOrZeros(position, Math.min(Math.max(length, windowBytes), remaining));
      this.#windowAt = position;
    }
    return this.#window.subarray(position - this.#windowAt, position - this.#windowAt + length);
  }

  #readOrZeros(position: number, length: number): Buffer {
    const whole = this.#tryRead(position, length);
    if (whole !== undefined) return whole.length === length ? whole : Buffer.concat([whole], length);
    const bytes = Buffer.alloc(length);
    for (let at = 0; at < length;) {
      const count = Math.min(pageBytes - ((position + at) % pageBytes), length - at);
      this.#tryRead(position + at, count)?.copy(bytes, at);
      at += count;
    }
    return bytes;
  }

  #tryRead(position: number, length: number): Buffer | undefined {
    try {
      return this.#segment.readNow(position, length);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.isTransient)
        throw new KafkaError('KAFKA_STORAGE_ERROR', `${error.path} cannot be read: ${error.message}`, { cause: error });
      this.#readFault = `bytes that cannot be read (${error.code})`;
      return undefined;
    }
  }
}
