import type { Steps } from '#util';
import type { Codec } from '../compression/codec.ts';
import type { Decompressor } from '../compression/decompressor.ts';
import { chunkBytes, noBytes } from '../compression/format.ts';
import { KafkaError } from '../errors.ts';
import type { TimestampType } from './layout.ts';
import { type RecordObserver, RecordScan, skipRecords } from './scan-records.ts';
import { VarintReader } from './varint.ts';

/** A header of a record. A record can have several headers with the same key. */
export interface RecordHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

/** A decoded record. */
export interface LogRecord {
  readonly offset: bigint;
  /** Milliseconds since 1970; -1 if the producer has set no timestamp. */
  readonly timestamp: bigint;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
}

/** A record as it is stored. */
export interface RawRecord {
  readonly key: Buffer | null;
  /** False for a tombstone. */
  readonly hasValue: boolean;
  /** The encoded key, value and headers. */
  readonly body: Buffer;
}

/** The fields of a batch header that are needed to decode its records. */
interface BatchHeader {
  readonly compression: Codec;
  readonly baseOffset: bigint;
  readonly lastOffsetDelta: number;
  readonly recordCount: number;
  readonly baseTimestamp: bigint;
  readonly maxTimestamp: bigint;
  readonly timestampType: TimestampType;
}

/** Properties of the records in a batch. The broker uses them to validate the batch. */
export interface RecordSummary {
  readonly minTimestamp: bigint;
  readonly maxTimestamp: bigint;
  readonly hasNullKey: boolean;
  /** Whether the offsets of the records are not consecutive, as in a compacted log. */
  readonly hasOffsetGaps: boolean;
  /** Size of the largest record in bytes. */
  readonly maxRecordBytes: number;
}

const maxInt64 = 2n ** 63n - 1n;
const maxScannedTimestamp = 2n ** 62n;
const minScannedTimestamp = -maxScannedTimestamp;
const minInt64 = -(2n ** 63n);
const noHeaders: readonly RecordHeader[] = [];
const maxVarintBytes = 5;
/** Maximum size of the fields before the key: length, attributes, timestamp delta, offset delta and key length. */
const maxPrefixBytes = 26;
/** Estimated memory of the objects of a decoded record, and of each of its headers. */
const recordObjectBytes = 256;
const headerObjectBytes = 160;
/**
 * Maximum size of a decompressed record that a {@link RecordObserver} can inspect. The record must be held in memory for the inspection.
 */
const maxObservedBytes = 1024 * 1024;

function malformedRecord(reason: string): KafkaError {
  return new KafkaError('INVALID_RECORD', `malformed record: ${reason}`);
}

function timestampAfter(batch: BatchHeader, delta: number | bigint): bigint {
  if (batch.timestampType === 'LogAppendTime') return batch.maxTimestamp;
  return delta === 0 ? batch.baseTimestamp : BigInt.asIntN(64, batch.baseTimestamp + BigInt(delta));
}

/** Validates all records of a batch. Holds a record in memory only if an observer needs it. Throws the errors of {@link RecordReader}. */
export function* summarizeRecords(content: Decompressor, batch: BatchHeader, observer?: RecordObserver): Steps<RecordSummary> {
  const { recordCount, lastOffsetDelta, baseTimestamp } = batch;
  const mayScan = isScannable(baseTimestamp);
  const scan = new RecordScan();
  let reader: RecordReader | undefined;
  let minTimestamp = maxInt64;
  let maxTimestamp = minInt64;
  let hasOffsetGaps = false;
  if (!content.isComplete) yield* content.fill(1);
  for (let count = 0; ; count++) {
    if (mayScan && !hasOffsetGaps) count = scan.scan(content, count, Math.min(recordCount, lastOffsetDelta + 1), observer);
    if (count === recordCount && content.isComplete && content.at === content.bytes.length) break;
    // Fall back to the slower RecordReader. The fast scan has stopped at a record that it cannot handle, or at the end of a chunk.
    reader ??= new RecordReader(content, batch, 0);
    reader.count = count;
    if (!hasOffsetGaps) reader.offsetDelta = count - 1;
    if (!(yield* reader.next())) break;
    const { timestamp } = reader;
    if (timestamp < minTimestamp) minTimestamp = timestamp;
    if (timestamp > maxTimestamp) maxTimestamp = timestamp;
    if (!reader.hasKey) scan.hasNullKey = true;
    if (reader.offsetDelta !== count) hasOffsetGaps = true;
    if (reader.size > scan.maxRecordBytes) scan.maxRecordBytes = reader.size;
    yield* observer === undefined ? reader.skip() : reader.observe(observer);
  }
  return summaryOf(batch, scan, minTimestamp, maxTimestamp, hasOffsetGaps);
}

/**
 * Fast path of {@link summarizeRecords} for uncompressed records. It is enough for nearly all batches.
 * @param at position of the first record in `bytes`. The buffer ends with the last record
 * @returns undefined if the records are malformed, have an unusual encoding, or are too large to scan without pausing
 */
export function summarizeAtOnce(bytes: Buffer, at: number, batch: BatchHeader): RecordSummary | undefined {
  const { recordCount, lastOffsetDelta } = batch;
  if (bytes.length - at > chunkBytes || !isScannable(batch.baseTimestamp)) return undefined;
  const scan = new RecordScan();
  const content = { bytes, at };
  const count = scan.scan(content, 0, Math.min(recordCount, lastOffsetDelta + 1));
  return count === recordCount && content.at === bytes.length ? summaryOf(batch, scan, maxInt64, minInt64, false) : undefined;
}

/**
 * Whether the fast `RecordScan` can handle this base timestamp. Near the limits of int64, adding a timestamp delta can overflow, which
 * changes the order of the timestamps.
 */
function isScannable(baseTimestamp: bigint): boolean {
  return baseTimestamp < maxScannedTimestamp && baseTimestamp > minScannedTimestamp;
}

/**
 * Builds the summary of a batch. Combines the result of the fast scan with the timestamps of the records that the scan could not handle.
 */
function summaryOf(
  batch: BatchHeader,
  scan: RecordScan,
  minTimestamp: bigint,
  maxTimestamp: bigint,
  hasOffsetGaps: boolean,
): RecordSummary {
  const { minTimestampDelta, maxTimestampDelta, hasNullKey, maxRecordBytes } = scan;
  if (minTimestampDelta <= maxTimestampDelta) {
    const lowest = timestampAfter(batch, minTimestampDelta);
    const highest = maxTimestampDelta === minTimestampDelta ? lowest : timestampAfter(batch, maxTimestampDelta);
    if (lowest < minTimestamp) minTimestamp = lowest;
    if (highest > maxTimestamp) maxTimestamp = highest;
  }
  return { minTimestamp, maxTimestamp, hasNullKey, hasOffsetGaps, maxRecordBytes };
}

/**
 * Reads the records of a batch while the batch is being decompressed. {@link next} reads only the fields before the key. To load the rest
 * of a record into memory, call {@link decode} or {@link peek}, at most once per record. The reader validates the length and the offset of
 * each record. It also checks the record count and the total size against the batch header. All steps throw KafkaError INVALID_RECORD for a
 * malformed record, and the errors of {@link Decompressor.fill}.
 */
export class RecordReader {
  readonly content: Decompressor;
  /** Number of records that the reader has started to read. */
  count = 0;
  /** Size of the current record in bytes. */
  size = 0;
  /** Offset of the current record minus the base offset of the batch. */
  offsetDelta = -1;
  /** Estimated memory of all records that {@link decode} has returned. */
  decodedBytes = 0;
  readonly #batch: BatchHeader;
  readonly #maxHeaderBytes: number;
  readonly #varints = new VarintReader(noBytes, 0, 0, malformedRecord);
  #timestampDelta: number | bigint = 0;
  /** Sizes of the key and the value; -1 for null. */
  #keySize = -1;
  #valueSize = -1;
  /** Positions in the decompressed data: the start of the current record's value, and the end of the record. */
  #valueStart = 0;
  #end = 0;
  #isInRecord = false;

  /** @param maxHeaderBytes limit for the memory of a decoded record's headers */
  constructor(content: Decompressor, batch: BatchHeader, maxHeaderBytes: number) {
    this.content = content;
    const { compression, baseOffset, lastOffsetDelta, recordCount, baseTimestamp, maxTimestamp, timestampType } = batch;
    if (recordCount < 0) throw new KafkaError('INVALID_RECORD', `the record batch has the invalid record count ${recordCount}`);
    this.#batch = { compression, baseOffset, lastOffsetDelta, recordCount, baseTimestamp, maxTimestamp, timestampType };
    this.#maxHeaderBytes = maxHeaderBytes;
  }

  get offset(): bigint {
    return this.#batch.baseOffset + BigInt(this.offsetDelta);
  }

  get timestamp(): bigint {
    return timestampAfter(this.#batch, this.#timestampDelta);
  }

  get hasKey(): boolean {
    return this.#keySize >= 0;
  }

  /** Position in the decompressed data after the current record. */
  get end(): number {
    return this.#end;
  }

  /** Moves to the next record. Returns false after the last one. */
  *next(): Steps<boolean> {
    const { content } = this;
    if (this.#isInRecord) yield* this.#readBody();
    if (this.count === this.#batch.recordCount) {
      if (!content.isComplete) yield* content.fill(1);
      if (content.available > 0) throw malformedRecord('the batch has extra bytes after its last record');
      return false;
    }
    yield;
    if (content.available < maxPrefixBytes) yield* content.fill(maxPrefixBytes);
    this.#readPrefix();
    return true;
  }

  /**
   * Like {@link next}, but moves on to the first record at or after `offset`. This is much faster than {@link next}, because it does not
   * validate the contents of the skipped records.
   */
  *seek(offset: bigint): Steps<boolean> {
    const { baseOffset, lastOffsetDelta, recordCount } = this.#batch;
    const offsetDelta = Math.min(Number(offset - baseOffset), lastOffsetDelta + 1);
    do {
      if (this.#isInRecord) yield* this.#readBody();
      skipRecords(this, offsetDelta, recordCount);
      if (!(yield* this.next())) return false;
    } while (this.offsetDelta < offsetDelta);
    return true;
  }

  /** Decodes the current record. The returned record stays valid even after the batch is closed. */
  *decode(): Steps<LogRecord> {
    const { content } = this;
    if (content.available < this.#unread) yield* this.#hold();
    const start = this.#position;
    const bytes = content.keep(this.#unread);
    const slice = (position: number, size: number) => (size < 0 ? null : bytes.subarray(position - start, position - start + size));
    let headers: RecordHeader[] | undefined;
    let headerBytes = 0;
    yield* this.#readBody((keyStart, keySize, valueStart, valueSize) => {
      headerBytes += headerObjectBytes + keySize + valueSize;
      if (headerBytes > this.#maxHeaderBytes)
        throw new KafkaError('MESSAGE_TOO_LARGE', `the headers of a record need more than ${this.#maxHeaderBytes} bytes of memory`);
      (headers ??= []).push({
        key: bytes.toString('utf8', keyStart - start, keyStart - start + keySize),
        value: slice(valueStart, valueSize),
      });
    });
    this.decodedBytes += recordObjectBytes + headerBytes + (this.#batch.compression === 'none' ? 0 : bytes.length);
    const { offset, timestamp } = this;
    return {
      offset,
      timestamp,
      key: slice(start, this.#keySize),
      value: slice(this.#valueStart, this.#valueSize),
      headers: headers ?? noHeaders,
    };
  }

  /**
   * Returns the current record without copying it, and without decoding its headers. The returned record is valid until the next call of
   * {@link next}.
   */
  *peek(): Steps<RawRecord> {
    if (this.content.available < this.#unread) yield* this.#hold();
    const { bytes, at } = this.content;
    const body = bytes.subarray(at, at + this.#unread);
    yield* this.#readBody();
    return { key: this.hasKey ? body.subarray(0, this.#keySize) : null, hasValue: this.#valueSize >= 0, body };
  }

  /** Validates the rest of the current record, and passes the record to an observer. */
  *observe(observer: RecordObserver): Steps<void> {
    const { content } = this;
    if (content.available < this.#unread) {
      if (this.size > maxObservedBytes) {
        observer.onSkippedRecord();
        return yield* this.#readBody();
      }
      yield* this.#hold();
    }
    const { bytes, at, droppedBytes } = content;
    yield* this.#readBody((keyStart, keySize, valueStart, valueSize) =>
      observer.onHeader(bytes, keyStart - droppedBytes, keySize, valueStart - droppedBytes, valueSize),
    );
    observer.onRecord(bytes, at, this.#keySize, this.#valueStart - droppedBytes, this.#valueSize);
  }

  /** Skips the rest of the current record, and validates it now. Without this call, {@link next} does the validation. */
  skip(): Steps<void> {
    return this.#readBody();
  }

  get #position(): number {
    return this.content.droppedBytes + this.content.at;
  }

  /** Number of bytes up to the end of the current record. */
  get #unread(): number {
    return this.#end - this.#position;
  }

  #readPrefix(): void {
    const { content } = this;
    const { lastOffsetDelta } = this.#batch;
    this.#end = Number.POSITIVE_INFINITY;
    this.size = this.#varint();
    if (this.size < 0) throw malformedRecord(`it has the invalid length ${this.size}`);
    this.#end = this.#position + this.size;
    content.at += 1; // skip the attributes, which Kafka does not use yet
    this.#timestampDelta = this.#varintsAtPosition().varlong();
    content.at = this.#varints.at;
    const offsetDelta = this.#varint();
    if (offsetDelta <= this.offsetDelta || offsetDelta > lastOffsetDelta)
      throw malformedRecord(`its offset delta ${offsetDelta} must be above ${this.offsetDelta}, and at most ${lastOffsetDelta}`);
    this.offsetDelta = offsetDelta;
    this.#keySize = this.#length('key');
    this.count++;
    this.#isInRecord = true;
  }

  *#hold(): Steps<void> {
    yield* this.content.fill(this.#unread);
    if (this.content.available < this.#unread) throw this.#truncated();
  }

  /** Skips the key, the value and the headers. Decompresses more data only if the record is not in memory yet. */
  *#readBody(onHeader?: (keyStart: number, keySize: number, valueStart: number, valueSize: number) => void): Steps<void> {
    const { content } = this;
    this.#skip(this.#keySize);
    if (this.#lacksVarint) yield* content.fill(maxVarintBytes);
    this.#valueSize = this.#length('value');
    this.#valueStart = this.#skip(this.#valueSize);
    if (this.#lacksVarint) yield* content.fill(maxVarintBytes);
    const count = this.#varint();
    // Each header has at least two bytes, so the remaining bytes limit the number of headers.
    if (count < 0 || count > this.#unread / 2) throw malformedRecord(`it has the invalid header count ${count}`);
    for (let left = count; left > 0; left--) {
      if (this.#lacksVarint) yield* content.fill(maxVarintBytes);
      const keySize = this.#length('header key');
      if (keySize < 0) throw malformedRecord('one of its headers has no key');
      const keyStart = this.#skip(keySize);
      if (this.#lacksVarint) yield* content.fill(maxVarintBytes);
      const valueSize = this.#length('header value');
      const valueStart = this.#skip(valueSize);
      onHeader?.(keyStart, keySize, valueStart, valueSize);
      // Yield only every 256 headers, because yielding to the scheduler takes longer than reading one header.
      if (left % 256 === 0) yield;
    }
    if (this.#unread !== 0) throw malformedRecord(`it has ${this.#unread} extra bytes after its headers`);
    if (content.available < 0) yield* content.fill(0);
    if (content.available < 0) throw this.#truncated();
    this.#isInRecord = false;
  }

  get #lacksVarint(): boolean {
    return this.content.available < Math.min(maxVarintBytes, this.#unread);
  }

  #truncated(): KafkaError {
    return malformedRecord(`its length is ${this.size} bytes, but the batch ends earlier`);
  }

  #varintsAtPosition(): VarintReader {
    const { bytes, at, droppedBytes } = this.content;
    const varints = this.#varints;
    varints.bytes = bytes;
    varints.at = at;
    varints.end = Math.min(bytes.length, this.#end - droppedBytes);
    return varints;
  }

  #varint(): number {
    const value = this.#varintsAtPosition().varint();
    this.content.at = this.#varints.at;
    return value;
  }

  /** Reads the length of a key or value; -1 means null. */
  #length(field: string): number {
    const length = this.#varint();
    if (length < -1 || length > this.#unread) throw malformedRecord(`its ${field} has the invalid length ${length}`);
    return length;
  }

  /** Skips `length` bytes, and returns the position of the first skipped byte. */
  #skip(length: number): number {
    const start = this.#position;
    if (length > 0) this.content.at += length;
    return start;
  }
}
