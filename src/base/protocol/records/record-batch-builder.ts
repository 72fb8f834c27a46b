import { compress } from '../compression/compressor.ts';
import { planRecord, type RecordBatchInput, type RecordInput, timestampDeltaOf, writeHeader, writeRecord } from './build.ts';
import { recordBatchHeaderSize } from './layout.ts';
import { RecordBatch } from './record-batch.ts';
import { sizeOfVarint } from './varint.ts';

type BatchHeader = Pick<RecordBatchInput, 'producerId' | 'producerEpoch' | 'baseSequence' | 'isTransactional' | 'compression'>;

const initialBytes = 512;

/**
 * Encodes a record batch record by record, so that the caller can pause in between, and need not keep the records. If all records are
 * known and few, call {@link buildRecordBatch} instead.
 */
export class RecordBatchBuilder {
  readonly #header: BatchHeader & { readonly timestamp: number };
  #buffer: Buffer = Buffer.allocUnsafe(initialBytes);
  #size: number = recordBatchHeaderSize;
  #recordCount = 0;
  #baseTimestamp: number | bigint;
  #maxTimestamp: number | bigint;

  /** @param header its `timestamp` is for the records that have none */
  constructor(header: BatchHeader & { readonly timestamp: number }) {
    this.#header = header;
    this.#baseTimestamp = header.timestamp;
    this.#maxTimestamp = header.timestamp;
  }

  get recordCount(): number {
    return this.#recordCount;
  }

  /** Size of the batch in bytes, before compression. */
  get size(): number {
    return this.#size;
  }

  /**
   * Adds a record, unless the batch would then exceed `maxBytes`. The first record is always added.
   * @returns whether the record was added
   */
  add(record: Omit<RecordInput, 'offset'>, maxBytes = Number.POSITIVE_INFINITY): boolean {
    const { timestamp = this.#header.timestamp } = record;
    const isFirst = this.#recordCount === 0;
    if (isFirst) this.#baseTimestamp = timestamp;
    const planned = planRecord(record, timestampDeltaOf(timestamp, this.#baseTimestamp), this.#recordCount);
    const size = this.#size + sizeOfVarint(planned.size) + planned.size;
    if (size > maxBytes && !isFirst) return false;
    if (size > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(size, Math.min(this.#buffer.length * 2, maxBytes)));
      this.#buffer.copy(larger, 0, 0, this.#size);
      this.#buffer = larger;
    }
    writeRecord(this.#buffer, this.#size, planned);
    if (isFirst || timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp;
    this.#size = size;
    this.#recordCount++;
    return true;
  }

  /**
   * Returns the complete batch. Add no record afterwards. A second call may overwrite the result of the first.
   * @param header replaces the header that the constructor got
   */
  finish(header: BatchHeader = this.#header): Buffer {
    const { compression = 'none' } = header;
    let batch = this.#buffer.subarray(0, this.#size);
    if (compression !== 'none')
      batch = Buffer.concat([batch.subarray(0, recordBatchHeaderSize), compress(compression, batch.subarray(recordBatchHeaderSize))]);
    writeHeader(batch, header, {
      recordCount: this.#recordCount,
      lastOffsetDelta: this.#recordCount - 1,
      baseTimestamp: this.#baseTimestamp,
      maxTimestamp: this.#maxTimestamp,
    });
    return batch;
  }

  /** Returns two builders, each with half of the records. Overwrites the result of {@link finish}. */
  split(): [RecordBatchBuilder, RecordBatchBuilder] {
    const [first, second] = [new RecordBatchBuilder(this.#header), new RecordBatchBuilder(this.#header)];
    for (const record of new RecordBatch(this.finish({}), 0).records())
      (first.recordCount < this.#recordCount / 2 ? first : second).add(record);
    return [first, second];
  }
}
