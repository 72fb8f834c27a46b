import assert from 'node:assert/strict';
import { DiskError, type Steps } from '#platform';
import { KafkaError, RecordBatch, recordBatchHeaderSize } from '#protocol';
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

/** A file position between two batches, and the offset after the earlier one. */
export interface Boundary {
  readonly position: number;
  readonly offset: bigint;
}

/** A verified batch, a damaged range, or undefined for a pause in a long search. */
export type SegmentPart = RecordBatch | DamagedRange | undefined;

export interface DamageScanOptions {
  describeWrongEpoch(batch: RecordBatch): string | undefined;
  /** Called for each new range, after the segment has it. */
  found?(range: DamagedRange): void;
}

/**
 * Divides a segment into intact batches and damaged ranges. Each step reads a little, synchronously. Bytes that the disk cannot return count
 * as damaged. The methods throw a KafkaError if too many files are open.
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
   * Returns the parts from a file position or earlier, even those that are appended meanwhile. Adds new damage to the segment.
   * @throws CorruptLogError if invalid bytes belong to no offsets
   */
  *parts(from = 0, until = Number.POSITIVE_INFINITY): Generator<SegmentPart> {
    const segment = this.#segment;
    for (let at = yield* this.#findStart(from); at.position < Math.min(segment.size, until); ) {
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

  /** Adds the damage between two file positions to the segment. It may start earlier. */
  *search(from: number, until: number): Steps<void> {
    for (const _ of this.parts(from, until)) yield;
  }

  /** Goes back to an intact batch in the index, because only that shows at which offset later damage starts. */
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

  /** Finds the extent of the damage that begins at `start`; undefined if it has no offsets. */
  *measure(start: Boundary, end: Boundary, fault: string): Generator<undefined, DamagedRange | undefined> {
    const { position: from, offset: startOffset } = start;
    const head = Buffer.from(this.#read(from, maxMarkerBytes, end));
    const header = head.length < recordBatchHeaderSize ? undefined : new RecordBatch(head);
    // Prefer the length of the damaged batch to a search, which could find a batch in the value of one of its records.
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

  /** The length is correct if the next batch continues the offsets. */
  #followLength({ sizeInBytes, lastOffset, lastOffsetDelta }: RecordBatch, start: Boundary, end: Boundary): Boundary | undefined {
    const position = start.position + sizeInBytes;
    if (sizeInBytes < recordBatchHeaderSize || position > end.position) return undefined;
    const next = position === end.position ? { baseOffset: end.offset } : this.#check({ ...start, position }, end);
    if (typeof next === 'string') return undefined;
    const continues = [lastOffset, start.offset + BigInt(lastOffsetDelta)].includes(next.baseOffset - 1n);
    return continues ? { position, offset: next.baseOffset } : undefined;
  }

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

  /** Returns the batch at a position, or its fault. */
  #check({ position, offset }: Boundary, end: Boundary): RecordBatch | string {
    const header = this.#read(position, recordBatchHeaderSize, end);
    const headerFault = describeInvalidHeader(header, 0, end.position - position);
    if (headerFault !== undefined) return headerFault;
    const size = batchSizeAt(header, 0);
    const { offsetIndex, baseOffset } = this.#segment;
    const entry = offsetIndex.entryAt(position);
    // Check this before the read, because a wrong length can be hundreds of megabytes.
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
    for (let at = 0; at < length; ) {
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
