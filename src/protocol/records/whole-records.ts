import { KafkaError } from '../errors.ts';
import type { LogRecord, RecordHeader } from './read-records.ts';
import { VarintReader } from './varint.ts';

/** The fields of a batch header that are needed to decode its records. */
export interface BatchHeaderFields {
  readonly baseOffset: bigint;
  readonly lastOffsetDelta: number;
  readonly recordCount: number;
  readonly baseTimestamp: bigint;
  /** Timestamp of all records if the broker has set it (LogAppendTime), otherwise undefined. */
  readonly logAppendTime: bigint | undefined;
}

const noHeaders: readonly RecordHeader[] = [];

function malformedRecord(reason: string): KafkaError {
  return new KafkaError('INVALID_RECORD', `malformed record: ${reason}`);
}

/** The records of a batch after decompression. They extend from the byte `from` to the end of `bytes`. */
export interface RecordContent {
  readonly bytes: Buffer;
  readonly from: number;
}

/**
 * Decodes the records of a batch. Verifies the length of each record, that the offsets increase up to the last offset of the batch, and
 * that the number of records and bytes matches the header.
 * @param fromOffset skips the records before this offset
 * @throws KafkaError INVALID_RECORD for the first malformed record
 */
export function* readRecords(content: RecordContent, frame: BatchHeaderFields, fromOffset = 0n): Generator<LogRecord, void, undefined> {
  const reader = new RecordReader(content, frame);
  const firstDelta = Number(fromOffset - frame.baseOffset);
  while (reader.next()) {
    if (reader.offsetDelta < firstDelta) reader.skipHeaders();
    else yield reader.record();
  }
}

/** Number of records that {@link selectRecords} skips in one step. */
const skippedPerStep = 1_000;

/**
 * Decodes only the records that contain certain bytes, and possibly the first record from `fromOffset` on. Yields undefined regularly, so
 * that the caller can pause.
 * @param fromOffset skips the records before this offset
 * @param find returns the position of the next such bytes from a position on, or Infinity if there are none. Returns undefined if it has
 * searched only a part; it is then called again
 * @throws KafkaError INVALID_RECORD for a malformed record before the last match
 */
export function* selectRecords(
  content: RecordContent,
  frame: BatchHeaderFields,
  find: (from: number) => number | undefined,
  fromOffset = 0n,
): Generator<LogRecord | undefined, void, undefined> {
  const reader = new RecordReader(content, frame);
  const firstDelta = Number(fromOffset - frame.baseOffset);
  for (let from = content.from; ; from = reader.end) {
    let found = find(from);
    for (; found === undefined; found = find(from)) yield undefined;
    if (found >= content.bytes.length) return;
    for (let skipped = 1; ; skipped++) {
      if (!reader.next()) return;
      if (reader.end > found && reader.offsetDelta >= firstDelta) break;
      reader.skipHeaders();
      if (skipped % skippedPerStep === 0) yield undefined;
    }
    yield reader.record();
  }
}

/** Iterates over the records of a batch. After each call of `next`, call either `record` or `skipHeaders` once. */
class RecordReader {
  readonly #bytes: Buffer;
  readonly #frame: BatchHeaderFields;
  readonly #reader: VarintReader;
  readonly #end: number;
  #remaining: number;
  /** Size of the current record in bytes. */
  length = 0;
  /** Offset of the current record minus the base offset of the batch. */
  offsetDelta = -1;
  timestampDelta: number | bigint = 0;
  #keyStart = 0;
  #keyLength = -1;
  #valueStart = 0;
  #valueLength = -1;

  constructor({ bytes, from }: RecordContent, frame: BatchHeaderFields) {
    this.#bytes = bytes;
    this.#frame = frame;
    this.#reader = new VarintReader(bytes, from, bytes.length, malformedRecord);
    this.#end = bytes.length;
    this.#remaining = frame.recordCount;
  }

  get hasNullKey(): boolean {
    return this.#keyLength < 0;
  }

  /** Position after the current record. */
  get end(): number {
    return this.#reader.end;
  }

  next(): boolean {
    const reader = this.#reader;
    if (this.#remaining === 0) {
      if (reader.at !== this.#end) throw malformedRecord(`the batch has ${this.#end - reader.at} extra bytes after its last record`);
      return false;
    }
    this.#remaining--;
    reader.end = this.#end;
    const length = reader.varint();
    if (length < 0 || length > this.#end - reader.at)
      throw malformedRecord(`its length is ${length} bytes, but the batch has only ${this.#end - reader.at} more bytes`);
    this.length = length;
    reader.end = reader.at + length;
    reader.at += 1; // skip the attributes, which Kafka does not use yet
    this.timestampDelta = reader.varlong();
    const offsetDelta = reader.varint();
    if (offsetDelta <= this.offsetDelta || offsetDelta > this.#frame.lastOffsetDelta) {
      throw malformedRecord(
        `its offset delta ${offsetDelta} must be above ${this.offsetDelta}, and at most ${this.#frame.lastOffsetDelta}`,
      );
    }
    this.offsetDelta = offsetDelta;
    this.#keyLength = this.#length('key');
    this.#keyStart = this.#skip(this.#keyLength);
    this.#valueLength = this.#length('value');
    this.#valueStart = this.#skip(this.#valueLength);
    return true;
  }

  record(): LogRecord {
    const { baseOffset, baseTimestamp, logAppendTime } = this.#frame;
    const delta = this.timestampDelta;
    return {
      offset: baseOffset + BigInt(this.offsetDelta),
      timestamp: logAppendTime ?? (delta === 0 ? baseTimestamp : BigInt.asIntN(64, baseTimestamp + BigInt(delta))),
      key: this.#slice(this.#keyStart, this.#keyLength),
      value: this.#slice(this.#valueStart, this.#valueLength),
      headers: this.#headers(),
    };
  }

  skipHeaders(): void {
    for (let left = this.#headerCount(); left > 0; left--) {
      this.#skip(this.#headerKeyLength());
      this.#skip(this.#length('header value'));
    }
    this.#endRecord();
  }

  #headers(): readonly RecordHeader[] {
    const count = this.#headerCount();
    if (count === 0) {
      this.#endRecord();
      return noHeaders;
    }
    const headers: RecordHeader[] = [];
    for (let left = count; left > 0; left--) {
      const keyLength = this.#headerKeyLength();
      const keyStart = this.#skip(keyLength);
      const valueLength = this.#length('header value');
      const valueStart = this.#skip(valueLength);
      headers.push({ key: this.#bytes.toString('utf8', keyStart, keyStart + keyLength), value: this.#slice(valueStart, valueLength) });
    }
    this.#endRecord();
    return headers;
  }

  #headerCount(): number {
    const count = this.#reader.varint();
    // Each header has at least two bytes, so the remaining bytes limit the number of headers.
    if (count < 0 || count > (this.#reader.end - this.#reader.at) / 2) throw malformedRecord(`it has the invalid header count ${count}`);
    return count;
  }

  #headerKeyLength(): number {
    const length = this.#length('header key');
    if (length < 0) throw malformedRecord('one of its headers has no key');
    return length;
  }

  #endRecord(): void {
    const rest = this.#reader.end - this.#reader.at;
    if (rest !== 0) throw malformedRecord(`it has ${rest} extra bytes after its headers`);
  }

  /** Reads the length of a key or value; -1 means null. */
  #length(field: string): number {
    const length = this.#reader.varint();
    if (length < -1 || length > this.#reader.end - this.#reader.at) throw malformedRecord(`its ${field} has the invalid length ${length}`);
    return length;
  }

  /** Skips `length` bytes, and returns the position of the first skipped byte. */
  #skip(length: number): number {
    const start = this.#reader.at;
    if (length > 0) this.#reader.at = start + length;
    return start;
  }

  #slice(start: number, length: number): Buffer | null {
    return length < 0 ? null : this.#bytes.subarray(start, start + length);
  }
}
