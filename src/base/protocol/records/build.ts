import { type Codec, codecId } from '../compression/codec.ts';
import { compress } from '../compression/compressor.ts';
import { crc32c } from '../crc32c.ts';
import {
  attributeBits,
  batchLengthOverhead,
  currentMagic,
  layout,
  noneValue,
  recordBatchHeaderSize,
  type TimestampType,
} from './layout.ts';
import { sizeOfVarint, sizeOfVarlong, writeVarint, writeVarlong } from './varint.ts';

/** A record to encode. Strings are encoded as UTF-8. */
export interface RecordInput {
  readonly key?: Uint8Array | string | null | undefined;
  readonly value: Uint8Array | string | null;
  readonly headers?: readonly { readonly key: string; readonly value: Uint8Array | string | null }[] | undefined;
  /** Milliseconds since 1970. Default: the `timestamp` of the batch */
  readonly timestamp?: bigint | number | undefined;
  /** Default: the offset of the previous record plus 1. Offsets have gaps only after compaction. */
  readonly offset?: bigint | undefined;
}

/** The records and header fields of a batch to encode. */
export interface RecordBatchInput {
  readonly records: readonly RecordInput[];
  /** Offset of the first record. Default: 0 */
  readonly baseOffset?: bigint | undefined;
  /** Leader epoch of the partition. Default: -1, which producers send */
  readonly leaderEpoch?: number | undefined;
  /** Compression codec. Default: 'none' */
  readonly compression?: Codec | undefined;
  readonly compressionLevel?: number | undefined;
  /** Default: -1, for a batch that is neither idempotent nor transactional */
  readonly producerId?: bigint | undefined;
  readonly producerEpoch?: number | undefined;
  readonly baseSequence?: number | undefined;
  readonly isTransactional?: boolean | undefined;
  readonly isControl?: boolean | undefined;
  /** Default: CreateTime. With LogAppendTime, all records have the `timestamp` of the batch. */
  readonly timestampType?: TimestampType | undefined;
  /** Timestamp for each record that has no timestamp of its own. Default: -1, which means no timestamp */
  readonly timestamp?: bigint | number | undefined;
  /**
   * Last offset of the batch minus its base offset. Default: the offset delta of the last record. Compaction keeps the original value.
   * Required if the batch has no records.
   */
  readonly lastOffsetDelta?: number | undefined;
  /** See {@link RecordBatch.deleteHorizonMs}. */
  readonly deleteHorizonMs?: bigint | undefined;
}

/**
 * Encodes a record batch, including its checksum.
 * @throws RangeError if the offsets do not increase, or if there are neither records nor `lastOffsetDelta`
 */
export function buildRecordBatch(input: RecordBatchInput): Buffer {
  const { records, compression = 'none' } = input;
  const plan = planRecords(input);
  let batch: Buffer;
  if (compression === 'none' || records.length === 0) {
    batch = Buffer.allocUnsafe(recordBatchHeaderSize + plan.size);
    writeRecords(batch, recordBatchHeaderSize, plan);
  } else {
    const plain = Buffer.allocUnsafe(plan.size);
    writeRecords(plain, 0, plan);
    const compressed = compress(compression, plain, input.compressionLevel);
    batch = Buffer.allocUnsafe(recordBatchHeaderSize + compressed.length);
    batch.set(compressed, recordBatchHeaderSize);
  }
  writeHeader(batch, input, plan);
  return batch;
}

/** Encodes a batch without records that covers the offsets from `baseOffset` up to `endOffset`, which is exclusive. */
export function buildEmptyBatch(header: { baseOffset: bigint; endOffset: bigint; leaderEpoch: number; timestamp: bigint }): Buffer {
  return buildRecordBatch({ ...header, records: [], lastOffsetDelta: Number(header.endOffset - header.baseOffset) - 1 });
}

/**
 * A record that is about to be encoded, with its encoded size, offset delta and timestamp delta. The size is computed in advance, because
 * each encoded record starts with its size.
 */
interface PlannedRecord {
  readonly size: number;
  readonly timestampDelta: number | bigint;
  readonly offsetDelta: number;
  readonly record: RecordInput;
  /** Sizes in bytes; -1 for null. */
  readonly keySize: number;
  readonly valueSize: number;
}

interface PlannedHeader {
  readonly recordCount: number;
  readonly lastOffsetDelta: number;
  readonly baseTimestamp: bigint | number;
  readonly maxTimestamp: bigint | number;
}

interface BatchPlan extends PlannedHeader {
  readonly records: readonly PlannedRecord[];
  /** Total size of all records before compression. */
  readonly size: number;
}

function planRecords(input: RecordBatchInput): BatchPlan {
  const { timestamp: batchTimestamp = noneValue, baseOffset = 0n } = input;
  const isLogAppendTime = input.timestampType === 'LogAppendTime';
  const first = isLogAppendTime ? batchTimestamp : (input.records[0]?.timestamp ?? batchTimestamp);
  const baseTimestamp = input.deleteHorizonMs ?? first;
  let maxTimestamp = first;
  let offsetDelta = -1;
  let size = 0;
  const records: PlannedRecord[] = [];
  for (const record of input.records) {
    const timestamp = isLogAppendTime ? batchTimestamp : (record.timestamp ?? batchTimestamp);
    if (timestamp > maxTimestamp) maxTimestamp = timestamp;
    offsetDelta = nextOffsetDelta(offsetDelta, record.offset, baseOffset);
    const planned = planRecord(record, timestampDeltaOf(timestamp, baseTimestamp), offsetDelta);
    size += sizeOfVarint(planned.size) + planned.size;
    records.push(planned);
  }
  const lastOffsetDelta = lastOffsetDeltaOf(input, offsetDelta);
  return { records, recordCount: records.length, size, lastOffsetDelta, baseTimestamp, maxTimestamp };
}

function nextOffsetDelta(previous: number, offset: bigint | undefined, baseOffset: bigint): number {
  if (offset === undefined) return previous + 1;
  const delta = Number(offset - baseOffset);
  if (delta <= previous || delta > 0x7fffffff)
    throw new RangeError(
      `invalid record offset ${offset}: the offsets in a batch must increase, starting at the base offset ${baseOffset}`,
    );
  return delta;
}

function lastOffsetDeltaOf(input: RecordBatchInput, lastRecordDelta: number): number {
  const { lastOffsetDelta = lastRecordDelta } = input;
  if (lastOffsetDelta < Math.max(0, lastRecordDelta))
    throw new RangeError(`lastOffsetDelta ${lastOffsetDelta} is negative, or below the last record's offset delta ${lastRecordDelta}`);
  return lastOffsetDelta;
}

export function timestampDeltaOf(timestamp: bigint | number, base: bigint | number): number | bigint {
  if (timestamp === base) return 0;
  if (typeof timestamp === 'number' && typeof base === 'number') return timestamp - base;
  return BigInt.asIntN(64, BigInt(timestamp) - BigInt(base));
}

export function planRecord(record: RecordInput, timestampDelta: number | bigint, offsetDelta: number): PlannedRecord {
  const { headers = [] } = record;
  const keySize = sizeOf(record.key ?? null);
  const valueSize = sizeOf(record.value);
  let size = 1 + sizeOfVarlong(timestampDelta) + sizeOfVarint(offsetDelta) + sizeOfField(keySize) + sizeOfField(valueSize);
  size += sizeOfVarint(headers.length);
  for (const { key, value } of headers) size += sizeOfField(sizeOf(key)) + sizeOfField(sizeOf(value));
  return { size, timestampDelta, offsetDelta, record, keySize, valueSize };
}

/** Size of a key or value in bytes; -1 for null. */
function sizeOf(content: Uint8Array | string | null): number {
  if (content === null) return -1;
  return typeof content === 'string' && !isShortAscii(content) ? Buffer.byteLength(content) : content.length;
}

/** Strings up to this length are encoded by a JavaScript loop. For longer strings, Node's encoder is faster. */
const maxShortLength = 64;

function isShortAscii(text: string): boolean {
  if (text.length > maxShortLength) return false;
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) >= 0x80) return false;
  return true;
}

/** Size of a key or value together with its length field. */
function sizeOfField(size: number): number {
  return sizeOfVarint(size) + Math.max(0, size);
}

function writeRecords(target: Buffer, from: number, plan: BatchPlan): void {
  let at = from;
  for (const planned of plan.records) at = writeRecord(target, at, planned);
}

/** @returns the position after the record */
export function writeRecord(target: Buffer, from: number, planned: PlannedRecord): number {
  const { size, timestampDelta, offsetDelta, record, keySize, valueSize } = planned;
  const { headers = [] } = record;
  let at = writeVarint(target, from, size);
  target[at++] = 0; // attributes
  at = writeVarlong(target, at, timestampDelta);
  at = writeVarint(target, at, offsetDelta);
  at = writeField(target, at, record.key ?? null, keySize);
  at = writeField(target, at, record.value, valueSize);
  at = writeVarint(target, at, headers.length);
  for (const { key, value } of headers) {
    at = writeField(target, at, key, sizeOf(key));
    at = writeField(target, at, value, sizeOf(value));
  }
  return at;
}

/** Writes a key or value with its length. Encodes text directly into the batch, without a temporary buffer. */
function writeField(target: Buffer, at: number, content: Uint8Array | string | null, size: number): number {
  const start = writeVarint(target, at, size);
  if (content === null) return start;
  if (typeof content !== 'string') target.set(content, start);
  else if (size > maxShortLength || size !== content.length) target.write(content, start);
  else for (let index = 0; index < size; index++) target[start + index] = content.charCodeAt(index);
  return start + size;
}

export function writeHeader(batch: Buffer, input: Omit<RecordBatchInput, 'records'>, plan: PlannedHeader): void {
  batch.writeBigInt64BE(input.baseOffset ?? 0n, layout.baseOffset);
  batch.writeInt32BE(batch.length - batchLengthOverhead, layout.batchLength);
  batch.writeInt32BE(input.leaderEpoch ?? noneValue, layout.partitionLeaderEpoch);
  batch.writeInt8(currentMagic, layout.magic);
  batch.writeInt16BE(attributesOf(input), layout.attributes);
  batch.writeInt32BE(plan.lastOffsetDelta, layout.lastOffsetDelta);
  batch.writeBigInt64BE(BigInt(plan.baseTimestamp), layout.baseTimestamp);
  batch.writeBigInt64BE(BigInt(plan.maxTimestamp), layout.maxTimestamp);
  batch.writeBigInt64BE(input.producerId ?? -1n, layout.producerId);
  batch.writeInt16BE(input.producerEpoch ?? noneValue, layout.producerEpoch);
  batch.writeInt32BE(input.baseSequence ?? noneValue, layout.baseSequence);
  batch.writeInt32BE(plan.recordCount, layout.recordCount);
  batch.writeUInt32BE(crc32c(batch, layout.attributes), layout.crc);
}

function attributesOf(input: Omit<RecordBatchInput, 'records'>): number {
  return (
    codecId(input.compression ?? 'none') |
    (input.timestampType === 'LogAppendTime' ? attributeBits.logAppendTime : 0) |
    (input.isTransactional ? attributeBits.transactional : 0) |
    (input.isControl ? attributeBits.control : 0) |
    (input.deleteHorizonMs === undefined ? 0 : attributeBits.deleteHorizon)
  );
}
