import { planRecord, type RecordBatchInput, type RecordInput, writeHeader, writeRecord } from './build.ts';
import { recordBatchHeaderSize } from './layout.ts';
import { sizeOfVarint } from './varint.ts';

type BatchHeader = Pick<RecordBatchInput, 'producerId' | 'producerEpoch' | 'isTransactional'> & { readonly timestamp: number };

const initialBytes = 512;

/**
 * Encodes a record batch record by record, so that the caller can pause in between. The records are not compressed, and all have the timestamp
 * of the batch. If all records are known and few, call {@link buildRecordBatch} instead.
 */
export class RecordBatchBuilder {
  readonly #header: BatchHeader;
  #buffer: Buffer = Buffer.allocUnsafe(initialBytes);
  #size: number = recordBatchHeaderSize;
  #recordCount = 0;

  constructor(header: BatchHeader) {
    this.#header = header;
  }

  get recordCount(): number {
    return this.#recordCount;
  }

  /**
   * Adds a record, unless the batch would then exceed `maxBytes`. The first record is always added.
   * @returns whether the record was added
   */
  add(record: Omit<RecordInput, 'timestamp' | 'offset'>, maxBytes = Number.POSITIVE_INFINITY): boolean {
    const planned = planRecord(record, 0, this.#recordCount);
    const size = this.#size + sizeOfVarint(planned.size) + planned.size;
    if (size > maxBytes && this.#recordCount > 0) return false;
    if (size > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(size, this.#buffer.length * 2));
      this.#buffer.copy(larger, 0, 0, this.#size);
      this.#buffer = larger;
    }
    writeRecord(this.#buffer, this.#size, planned);
    this.#size = size;
    this.#recordCount++;
    return true;
  }

  /** Returns the complete batch. The builder must not be used afterwards. */
  finish(): Buffer {
    const batch = this.#buffer.subarray(0, this.#size);
    const { timestamp } = this.#header;
    writeHeader(batch, this.#header, {
      recordCount: this.#recordCount,
      lastOffsetDelta: this.#recordCount - 1,
      baseTimestamp: timestamp,
      maxTimestamp: timestamp,
    });
    return batch;
  }
}
