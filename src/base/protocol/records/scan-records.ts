import { chunkBytes } from '../compression/format.ts';

/** Maximum number of bytes of a varint that the scan decodes. Longer varints are valid, but rare. */
const maxVarintBytes = 4;
/**
 * Sentinel for a varint that the fast scan does not decode. It is odd, so zigzag decoding turns it into a negative number. It therefore
 * cannot be mistaken for the length of a key, a value or a record.
 */
const unusual = -1;
/** Minimum size of a record in bytes, without its length field. */
const minRecordLength = 6;

/**
 * Reads a varint without undoing its zigzag encoding. So the result is doubled for a non-negative number, and odd for a negative number.
 * Accepts only the shortest encoding, so that {@link sizeOf} can compute the number of bytes from the result.
 */
function readZigzag(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return first;
  const second = bytes[at + 1]!;
  return second > 0 && second < 0x80 ? (first & 0x7f) | (second << 7) : readLongZigzag(bytes, at);
}

/** The slow path of {@link readZigzag}. It is separate, so that `readZigzag` is small enough to be inlined for each field. */
function readLongZigzag(bytes: Uint8Array, at: number): number {
  let zigzag = 0;
  for (let index = 0; index < maxVarintBytes; index++) {
    const byte = bytes[at + index]!;
    zigzag |= (byte & 0x7f) << (7 * index);
    if (byte < 0x80) return byte === 0 ? unusual : zigzag;
  }
  return unusual;
}

/** Size of a varint in bytes. */
function sizeOf(zigzag: number): number {
  return zigzag < 0x80 ? 1 : zigzag < 0x4000 ? 2 : zigzag < 0x20_0000 ? 3 : 4;
}

/**
 * Callbacks that inspect the records of a batch while the batch is validated. Positions refer to the buffer `bytes`, which is valid only
 * during the call. A size of -1 means null.
 */
export interface RecordObserver {
  /** Called for each header of a record, before `onRecord`. The same header can be reported twice. */
  onHeader(bytes: Buffer, keyAt: number, keySize: number, valueAt: number, valueSize: number): void;
  onRecord(bytes: Buffer, keyAt: number, keySize: number, valueAt: number, valueSize: number): void;
  /** Called for a compressed record that is too large to hold in memory. */
  onSkippedRecord(): void;
}

/** Converts the zigzag-encoded length of a key or value to its size in bytes; -1 for null. */
function toSize(zigzag: number): number {
  return zigzag === 1 ? -1 : zigzag >>> 1;
}

/**
 * Validates the records of a batch in one fast pass that allocates no memory per record. The scan stops at an offset gap, at a varint above
 * 28 bits, and at a varint that is longer than necessary. `RecordReader` then decides whether that record is valid.
 */
export class RecordScan {
  /** Lowest and highest difference between the timestamp of a record and the base timestamp of the batch, in milliseconds. */
  minTimestampDelta = 0x7fffffff;
  maxTimestampDelta = -0x80000000;
  hasNullKey = false;
  /** Size of the largest record in bytes. */
  maxRecordBytes = 0;

  /**
   * Scans the records in the next chunk of `content`, and advances `content.at`. Stops at a record that this fast scan cannot handle, or
   * that is not completely in the chunk.
   * @param first index of the next record
   * @param count index at which to stop
   * @returns the index of the first record that was not scanned
   */
  scan(content: { readonly bytes: Buffer; at: number }, first: number, count: number, observer?: RecordObserver): number {
    const { bytes } = content;
    const chunkEnd = Math.min(bytes.length, content.at + chunkBytes);
    let { minTimestampDelta, maxTimestampDelta, maxRecordBytes } = this;
    let start = content.at;
    let index = first;
    for (; index < count && start < chunkEnd; index++) {
      let at = start;
      const size = readZigzag(bytes, at);
      const length = size >>> 1;
      at += sizeOf(size);
      const end = at + length;
      if (size & 1 || length < minRecordLength || end > chunkEnd) break;
      if (length > maxRecordBytes) maxRecordBytes = length;
      at++; // skip the attributes, which Kafka does not use yet
      const timestamp = readZigzag(bytes, at);
      if (timestamp === unusual) break;
      at += sizeOf(timestamp);
      const timestampDelta = (timestamp >>> 1) ^ -(timestamp & 1);
      if (timestampDelta > maxTimestampDelta) maxTimestampDelta = timestampDelta;
      if (timestampDelta < minTimestampDelta) minTimestampDelta = timestampDelta;
      if (readZigzag(bytes, at) !== 2 * index) break;
      at += sizeOf(2 * index);
      const key = readZigzag(bytes, at);
      if (key === 1) this.hasNullKey = true;
      else if (key & 1) break;
      const keyAt = at + sizeOf(key);
      at = keyAt + (key >>> 1);
      const value = readZigzag(bytes, at);
      if (value & 1 && value !== 1) break;
      const valueAt = at + sizeOf(value);
      at = valueAt + (value >>> 1);
      // This also detects a field that extends beyond the end of the record.
      if (bytes[at] === 0 ? at + 1 !== end : !areHeaders(bytes, at, end, observer)) break;
      observer?.onRecord(bytes, keyAt, toSize(key), valueAt, toSize(value));
      start = end;
    }
    content.at = start;
    this.minTimestampDelta = minTimestampDelta;
    this.maxTimestampDelta = maxTimestampDelta;
    this.maxRecordBytes = maxRecordBytes;
    return index;
  }
}

/**
 * Skips the records in the next chunk of `content` whose offset delta is below `offsetDelta`, and updates `reader`. Reads only the length
 * and the offset of each record. Stops early at a record that is unusual, or not completely in the chunk.
 * @param recordCount number of records in the batch
 */
export function skipRecords(
  reader: { readonly content: { readonly bytes: Buffer; at: number }; count: number; offsetDelta: number },
  offsetDelta: number,
  recordCount: number,
): void {
  const { content } = reader;
  const { bytes } = content;
  const chunkEnd = Math.min(bytes.length, content.at + chunkBytes);
  let { count, offsetDelta: previous } = reader;
  let start = content.at;
  for (; count < recordCount && start < chunkEnd; count++) {
    const size = readZigzag(bytes, start);
    let at = start + sizeOf(size);
    const end = at + (size >>> 1);
    if (size & 1 || end > chunkEnd) break;
    // Skip the attributes and the timestamp.
    for (at += 2; at < end && bytes[at - 1]! >= 0x80;) at++;
    if (at >= end) break;
    const zigzag = readZigzag(bytes, at);
    const delta = zigzag >>> 1;
    if (zigzag & 1 || delta <= previous || delta >= offsetDelta) break;
    previous = delta;
    start = end;
  }
  content.at = start;
  reader.count = count;
  reader.offsetDelta = previous;
}

/** Whether `bytes[from..end)` contains exactly a header count followed by that many record headers. */
function areHeaders(bytes: Buffer, from: number, end: number, observer: RecordObserver | undefined): boolean {
  const count = readZigzag(bytes, from);
  if (count & 1) return false;
  let at = from + sizeOf(count);
  for (let left = count >>> 1; left > 0; left--) {
    if (at >= end) return false;
    const key = readZigzag(bytes, at);
    if (key & 1) return false;
    const keyAt = at + sizeOf(key);
    at = keyAt + (key >>> 1);
    const value = readZigzag(bytes, at);
    if (value & 1 && value !== 1) return false;
    const valueAt = at + sizeOf(value);
    at = valueAt + (value >>> 1);
    if (at > end) return false;
    observer?.onHeader(bytes, keyAt, key >>> 1, valueAt, toSize(value));
  }
  return at === end;
}
