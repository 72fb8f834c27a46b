import { finishSteps } from '#util';
import { type Codec, codecById, codecId, requireCodec } from '../compression/codec.ts';
import { Decompressor } from '../compression/decompressor.ts';
import { MemoryLease } from '../compression/memory.ts';
import { crc32c } from '../crc32c.ts';
import { KafkaError } from '../errors.ts';
import { readInt64, writeInt64 } from './int64.ts';
import {
  attributeBits,
  batchLengthOverhead,
  currentMagic,
  layout,
  minRecordSize,
  noneValue,
  recordBatchHeaderSize,
  type TimestampType,
} from './layout.ts';
import { type LogRecord, RecordReader } from './read-records.ts';
import { addToSequence } from './sequence.ts';

/**
 * A view of a record batch (magic 2) in a buffer. The buffer may end after the header, so that a log can be scanned without reading its
 * records. In that case, methods that need the records throw CORRUPT_MESSAGE. Change the header only through this view, because the view
 * caches each field. The int64 fields are read on first use, because each allocates a bigint.
 */
export class RecordBatch {
  #source: Buffer;
  /** Position in the buffer at which the batch starts. */
  position: number;
  /** Size of the batch in bytes, including its header. The buffer may contain only the beginning of the batch. */
  readonly sizeInBytes: number;
  /** True if the buffer contains the whole batch and not only its beginning. */
  readonly isComplete: boolean;
  readonly magic: number;
  readonly isTransactional: boolean;
  /** True for a batch of control records, such as transaction markers. Consumers do not return them to the application. */
  readonly isControl: boolean;
  readonly lastOffsetDelta: number;
  readonly recordCount: number;
  partitionLeaderEpoch: number;
  attributes: number;
  timestampType: TimestampType;
  #baseTimestamp: bigint | undefined;
  #baseOffset: bigint | undefined;
  #lastOffset: bigint | undefined;
  #nextOffset: bigint | undefined;
  #maxTimestamp: bigint | undefined;
  #producerId: bigint | undefined;

  /** @throws KafkaError CORRUPT_MESSAGE if the header is incomplete */
  constructor(source: Buffer, position = 0) {
    if (source.length - position < recordBatchHeaderSize) {
      throw new KafkaError(
        'CORRUPT_MESSAGE',
        `a record batch header has ${recordBatchHeaderSize} bytes, but only ${source.length - position} are available`,
      );
    }
    this.#source = source;
    this.position = position;
    this.sizeInBytes = source.readInt32BE(position + layout.batchLength) + batchLengthOverhead;
    this.isComplete = this.sizeInBytes >= recordBatchHeaderSize && this.sizeInBytes <= source.length - position;
    this.partitionLeaderEpoch = source.readInt32BE(position + layout.partitionLeaderEpoch);
    this.magic = source.readInt8(position + layout.magic);
    this.attributes = source.readInt16BE(position + layout.attributes);
    this.timestampType = this.attributes & attributeBits.logAppendTime ? 'LogAppendTime' : 'CreateTime';
    this.isTransactional = (this.attributes & attributeBits.transactional) !== 0;
    this.isControl = (this.attributes & attributeBits.control) !== 0;
    this.lastOffsetDelta = source.readInt32BE(position + layout.lastOffsetDelta);
    this.recordCount = source.readInt32BE(position + layout.recordCount);
  }

  get baseOffset(): bigint {
    return (this.#baseOffset ??= readInt64(this.#source, this.position + layout.baseOffset));
  }

  get crc(): number {
    return this.#source.readUInt32BE(this.position + layout.crc);
  }

  /** @throws KafkaError UNSUPPORTED_COMPRESSION_TYPE */
  get compression(): Codec {
    return requireCodec(this.attributes & attributeBits.codec);
  }

  get lastOffset(): bigint {
    return (this.#lastOffset ??= this.baseOffset + BigInt(this.lastOffsetDelta));
  }

  /** The offset after the last record. */
  get nextOffset(): bigint {
    return (this.#nextOffset ??= this.lastOffset + 1n);
  }

  /** Base of the timestamp deltas: each record stores only the difference from this timestamp. */
  get baseTimestamp(): bigint {
    return (this.#baseTimestamp ??= readInt64(this.#source, this.position + layout.baseTimestamp));
  }

  get maxTimestamp(): bigint {
    return (this.#maxTimestamp ??= readInt64(this.#source, this.position + layout.maxTimestamp));
  }

  /**
   * Time after which compaction may remove the tombstones and transaction markers of the batch (KIP-534). Undefined until the first
   * compaction has set it.
   */
  get deleteHorizonMs(): bigint | undefined {
    return this.attributes & attributeBits.deleteHorizon ? this.baseTimestamp : undefined;
  }

  /** -1 for none. */
  get producerId(): bigint {
    return (this.#producerId ??= readInt64(this.#source, this.position + layout.producerId));
  }

  get producerEpoch(): number {
    return this.#source.readInt16BE(this.position + layout.producerEpoch);
  }

  /** -1 for none. */
  get baseSequence(): number {
    return this.#source.readInt32BE(this.position + layout.baseSequence);
  }

  /** -1 for none. */
  get lastSequence(): number {
    const { baseSequence } = this;
    return baseSequence < 0 ? noneValue : addToSequence(baseSequence, this.lastOffsetDelta);
  }

  /** The bytes of this batch, without copying them. */
  get buffer(): Buffer {
    const end = this.#end();
    return this.position === 0 && end === this.#source.length ? this.#source : this.#source.subarray(this.position, end);
  }

  /** Verifies the checksum. Returns false if the batch is corrupt or incomplete. */
  isValidCrc(): boolean {
    return this.isComplete && this.#computeCrc() === this.crc;
  }

  /**
   * Validates the header and checksum of a batch from a producer, without decompressing the records. The log later validates sequence
   * numbers, timestamps and record sizes.
   * @throws KafkaError CORRUPT_MESSAGE, INVALID_RECORD or UNSUPPORTED_COMPRESSION_TYPE
   */
  validateForProduce(): void {
    const present = this.#source.length - this.position;
    const size = this.sizeInBytes;
    if (this.magic !== currentMagic)
      throw new KafkaError('INVALID_RECORD', `the record batch has the unsupported magic ${this.magic}, expected ${currentMagic}`);
    if (size < recordBatchHeaderSize) throw new KafkaError('CORRUPT_MESSAGE', `the record batch has an invalid length of ${size} bytes`);
    if (size > present)
      throw new KafkaError('INVALID_RECORD', `the record batch has a length of ${size} bytes, but only ${present} were received`);
    if (size < present)
      throw new KafkaError(
        'INVALID_RECORD',
        `${present - size} extra bytes follow the record batch. A produce request may contain only one batch per partition`,
      );
    const computedCrc = this.#computeCrc();
    if (computedCrc !== this.crc)
      throw new KafkaError(
        'CORRUPT_MESSAGE',
        `the record batch is corrupt: its CRC is ${this.crc}, but its content has CRC ${computedCrc}`,
      );
    this.#validateAttributes();
    this.#validateRecordCount(size);
    this.#validateProducer();
  }

  #validateAttributes(): void {
    const { attributes } = this;
    const codec = requireCodec(attributes & attributeBits.codec);
    if (attributes & attributeBits.control) throw new KafkaError('INVALID_RECORD', 'producers may not write control records');
    if (attributes & attributeBits.deleteHorizon)
      throw new KafkaError('INVALID_RECORD', 'producers may not set the delete horizon of a record batch');
    if (codec === 'none' && this.recordCount > (this.sizeInBytes - recordBatchHeaderSize) / minRecordSize) {
      throw new KafkaError('INVALID_RECORD', `${this.recordCount} records do not fit into a batch of ${this.sizeInBytes} bytes`);
    }
  }

  #validateRecordCount(size: number): void {
    const { recordCount, lastOffsetDelta } = this;
    if (recordCount <= 0) throw new KafkaError('INVALID_RECORD', `the record batch has the invalid record count ${recordCount}`);
    if (lastOffsetDelta + 1 !== recordCount) {
      throw new KafkaError(
        'INVALID_RECORD',
        `the record batch has ${recordCount} records, but its last offset delta is ${lastOffsetDelta}`,
      );
    }
    if (size === recordBatchHeaderSize) throw new KafkaError('INVALID_RECORD', 'the record batch contains only a header and no records');
  }

  #validateProducer(): void {
    if (this.producerId >= 0n) {
      if (this.producerEpoch < 0 || this.baseSequence < 0) {
        throw new KafkaError(
          'INVALID_RECORD',
          `invalid producer epoch ${this.producerEpoch} or sequence ${this.baseSequence} in an idempotent batch`,
        );
      }
    } else if (this.isTransactional) {
      throw new KafkaError('INVALID_RECORD', 'a transactional record batch must have a producer id');
    }
  }

  /** Sets the base offset and the leader epoch in the header. The checksum does not cover these fields, so it remains valid. */
  assignOffsets(baseOffset: bigint, leaderEpoch: number): void {
    writeInt64(this.#source, this.position + layout.baseOffset, baseOffset);
    this.#baseOffset = baseOffset;
    this.#lastOffset = undefined;
    this.#nextOffset = undefined;
    this.partitionLeaderEpoch = leaderEpoch;
    this.#source.writeInt32BE(leaderEpoch, this.position + layout.partitionLeaderEpoch);
  }

  /** Points this view at a copy of the batch in another buffer. The cached header fields are kept. */
  moveTo(copy: Buffer, position: number): void {
    this.#source = copy;
    this.position = position;
  }

  /** Corrects the maximum timestamp in the header, and updates the checksum. */
  setMaxTimestamp(ms: bigint): void {
    writeInt64(this.#source, this.position + layout.maxTimestamp, ms);
    this.#maxTimestamp = ms;
    this.#source.writeUInt32BE(this.#computeCrc(), this.position + layout.crc);
  }

  /** Changes the producer id, producer epoch and base sequence in the header, and updates the checksum. */
  setProducer({ producerId, producerEpoch, baseSequence }: Pick<RecordBatch, 'producerId' | 'producerEpoch' | 'baseSequence'>): void {
    writeInt64(this.#source, this.position + layout.producerId, producerId);
    this.#producerId = producerId;
    this.#source.writeInt16BE(producerEpoch, this.position + layout.producerEpoch);
    this.#source.writeInt32BE(baseSequence, this.position + layout.baseSequence);
    this.#source.writeUInt32BE(this.#computeCrc(), this.position + layout.crc);
  }

  /** Gives all records the timestamp `ms`, by changing only the header, and updates the checksum. */
  setLogAppendTime(ms: bigint | number): void {
    this.attributes |= attributeBits.logAppendTime;
    this.timestampType = 'LogAppendTime';
    this.#source.writeInt16BE(this.attributes, this.position + layout.attributes);
    this.setMaxTimestamp(BigInt(ms));
  }

  /**
   * Returns a copy of the batch with the timestamp type CreateTime. The records of the copy have their own timestamps again, instead of the
   * log append time.
   */
  withCreateTime(): RecordBatch {
    const bytes = Buffer.from(this.buffer);
    bytes.writeInt16BE(this.attributes & ~attributeBits.logAppendTime, layout.attributes);
    const copy = new RecordBatch(bytes);
    copy.setMaxTimestamp(this.maxTimestamp);
    return copy;
  }

  /**
   * Starts to decompress the records. Does not verify the checksum.
   * @param maxBytes size limit after decompression
   * @throws KafkaError CORRUPT_MESSAGE if the batch is incomplete
   */
  decompress(memory: MemoryLease, maxBytes = Number.POSITIVE_INFINITY): Decompressor {
    const start = this.position + layout.records;
    const end = this.#end();
    // If compaction has removed all records of a batch, the batch keeps its codec but has no data to decompress.
    const codec = start === end && this.recordCount === 0 ? 'none' : this.compression;
    return new Decompressor(codec, end === this.#source.length ? this.#source : this.#source.subarray(0, end), memory, maxBytes, start);
  }

  /**
   * Opens a streaming reader for the records. Does not verify the checksum.
   * @param maxBytes size limit after decompression
   * @param maxHeaderBytes limit for the memory of a decoded record's headers
   */
  read(memory: MemoryLease, maxBytes = Number.POSITIVE_INFINITY, maxHeaderBytes = maxBytes / 8): RecordReader {
    return new RecordReader(this.decompress(memory, maxBytes), this, maxHeaderBytes);
  }

  /**
   * Decodes all records synchronously, without any size limit. Use this method only for batches that no client can write: control batches,
   * and batches of the metadata log and the coordinators' logs.
   * @throws the errors of {@link RecordReader}
   */
  *records(): Generator<LogRecord, void, undefined> {
    const memory = new MemoryLease(undefined);
    try {
      const reader = this.read(memory);
      while (finishSteps(reader.next())) yield finishSteps(reader.decode());
    } finally {
      memory.end();
    }
  }

  /**
   * Returns a copy of the batch that uses a different codec. `records` must contain the same records, already compressed with that codec.
   */
  withCompressedRecords(codec: Codec, records: Uint8Array): Buffer {
    const copy = Buffer.allocUnsafe(recordBatchHeaderSize + records.length);
    this.#source.copy(copy, 0, this.position, this.position + recordBatchHeaderSize);
    copy.set(records, recordBatchHeaderSize);
    copy.writeInt32BE(copy.length - batchLengthOverhead, layout.batchLength);
    copy.writeInt16BE((this.attributes & ~attributeBits.codec) | codecId(codec), layout.attributes);
    copy.writeUInt32BE(crc32c(copy, layout.attributes), layout.crc);
    return copy;
  }

  #computeCrc(): number {
    return crc32c(this.#source, this.position + layout.attributes, this.#end());
  }

  #end(): number {
    if (!this.isComplete) {
      const present = this.#source.length - this.position;
      throw new KafkaError('CORRUPT_MESSAGE', `the record batch has ${this.sizeInBytes} bytes, but only ${present} are available`);
    }
    return this.position + this.sizeInBytes;
  }

  /** Returns a one-line summary of the header, for error messages and tests. */
  toString(): string {
    const codec = codecById(this.attributes & attributeBits.codec) ?? 'unknown codec';
    return `batch ${this.baseOffset}..${this.lastOffset} (${this.recordCount} records, ${this.sizeInBytes} bytes, ${codec}, epoch ${this.partitionLeaderEpoch})`;
  }
}
