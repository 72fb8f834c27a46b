import {
  type AbortedTransaction,
  batchesIn,
  committedBatches,
  type DecompressionAccount,
  isTooLargeError,
  KafkaError,
  type LogRecord,
  type MemoryLease,
  type RecordBatch,
  type RecordReader,
  withMemory,
} from '#protocol';
import type { Steps } from '#util';
import type { Cluster } from './cluster.ts';
import { DecompressedBatches } from './decompressed-batches.ts';

/** The records of one batch, or of a part of it, that a read_committed consumer may read. */
export interface ReadBatch {
  /** Empty if the batch is a transaction marker or belongs to an aborted transaction. */
  readonly records: readonly LogRecord[];
  /** Estimated memory of the records. */
  readonly bytes: number;
  /** The offset at which a consumer continues after these records. */
  readonly nextOffset: bigint;
  /** Leader epoch in which the batch was appended. */
  readonly leaderEpoch: number;
  /** Highest timestamp of the records; -1 for none. */
  readonly maxTimestamp: bigint;
  /** Set if a server cannot decode the rest of the batch within its size limits. In that case, `records` is empty. */
  readonly isTooLarge?: boolean;
}

/** The batches of one partition in a Fetch response. */
export interface StoredBatches {
  readonly records: Buffer | null;
  readonly abortedTransactions?: readonly AbortedTransaction[] | null;
}

export interface OffsetSpan {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
}

export interface DecodeOptions {
  /** Decoding stops when the records need this much memory. Default: 16 MiB */
  readonly maxBytes?: number | undefined;
  readonly maxRecords?: number | undefined;
  /** Decoding stops at this offset. */
  readonly end?: bigint | undefined;
  /** Ascending offsets of the records to decode. The others are skipped. Default: all */
  readonly wanted?: readonly OffsetSpan[] | undefined;
  /** Whether commit and abort markers are decoded like records. Default: false */
  readonly includesMarkers?: boolean;
}

const MiB = 1024 * 1024;
const defaultMaxBytes = 16 * MiB;

/**
 * Maximum number of bytes of one batch that a server decompresses for a client. A limit is needed because each request decompresses the
 * batch from its beginning. The limit is 16 MiB, or as low as 6 MiB on a server with little memory. 6 MiB still fits the largest record
 * that such a server reads.
 */
export function maxDecompressedBytesOf(account: DecompressionAccount | undefined): number {
  return Math.max(6 * MiB, Math.min((account?.limitBytes ?? Number.POSITIVE_INFINITY) / 4 - 4 * MiB, 16 * MiB));
}

/**
 * Maximum size of a record's key and value that a server decodes. Formatting a record blocks the thread for up to 15 ms per MiB, and
 * creates garbage of ten times the record's size. The limit is at least 4 MiB, so that even a small server can read the records that it
 * accepts over HTTP.
 */
function maxRecordBytesOf({ limitBytes }: DecompressionAccount): number {
  return (limitBytes >= 192 * MiB ? 8 : 4) * MiB;
}

/** The fields of a {@link ReadBatch} that come from the header of the batch. */
function positionAfter(batch: RecordBatch): Omit<ReadBatch, 'records' | 'bytes'> {
  return { nextOffset: batch.lastOffset + 1n, leaderEpoch: batch.partitionLeaderEpoch, maxTimestamp: batch.maxTimestamp };
}

/**
 * Decodes the records that a read_committed consumer may read. Skips transaction markers, records of aborted transactions, and records
 * before `offset`. The result may cover only part of the fetched batches, and may end inside a batch, because a few KiB can contain
 * millions of records. The caller continues at the `nextOffset` of the last returned batch.
 * @throws KafkaError INVALID_RECORD for malformed records
 */
export async function decodeBatches(
  { clock, decompression }: Pick<Cluster, 'clock' | 'decompression'>,
  fetched: StoredBatches,
  offset: bigint,
  options: DecodeOptions = {},
): Promise<ReadBatch[]> {
  return clock.scheduler.run(
    withMemory(decompression, (memory) => new Decoding(offset, options, memory, decompression).decodeAll(fetched)),
  );
}

/** One attempt of {@link decodeBatches}. */
class Decoding {
  readonly #options: DecodeOptions;
  readonly #memory: MemoryLease;
  readonly #maxBatchBytes: number | undefined;
  readonly #maxRecordBytes: number;
  readonly #cache: DecompressedBatches | undefined;
  readonly #offset: bigint;
  #spanIndex = 0;
  #bytes = 0;
  #count = 0;

  constructor(offset: bigint, options: DecodeOptions, memory: MemoryLease, account: DecompressionAccount | undefined) {
    this.#offset = offset;
    this.#options = options;
    this.#memory = memory;
    this.#cache = account && DecompressedBatches.of(account);
    this.#maxBatchBytes = account && maxDecompressedBytesOf(account);
    this.#maxRecordBytes = account === undefined ? Number.POSITIVE_INFINITY : maxRecordBytesOf(account);
  }

  *decodeAll({ records, abortedTransactions }: StoredBatches): Steps<ReadBatch[]> {
    const batches: ReadBatch[] = [];
    const { end, includesMarkers = false } = this.#options;
    if (records === null) return batches;
    for (const { batch, isReadable } of committedBatches(batchesIn(records), abortedTransactions ?? [])) {
      if (batch.lastOffset < this.#offset) continue;
      const empty = { ...positionAfter(batch), records: [], bytes: 0 };
      try {
        const isIncluded = isReadable || (includesMarkers && batch.isControl && batch.isTransactional);
        const read = isIncluded && this.#wantsAny(batch.baseOffset, batch.lastOffset) ? yield* this.#decode(batch) : empty;
        batches.push(end !== undefined && read.nextOffset > end ? { ...read, nextOffset: end } : read);
      } catch (error) {
        if (!isTooLargeError(error)) throw error;
        return [...batches, { ...empty, isTooLarge: true }];
      }
      if (this.#stopsAt(batches.at(-1)!.nextOffset)) break;
      yield;
    }
    return batches;
  }

  *#decode(stored: RecordBatch): Steps<ReadBatch> {
    const batch = this.#cache?.find(stored) ?? stored;
    const reader = batch.read(this.#memory, this.#maxBatchBytes);
    if (this.#cache !== undefined && this.#readsMiddleOf(batch)) yield* this.#cache.add(batch, reader);
    const records: LogRecord[] = [];
    let { nextOffset } = positionAfter(batch);
    while (yield* this.#next(reader, batch)) {
      const { offset, decodedBytes } = reader;
      if (this.#stopsAt(offset)) {
        nextOffset = offset;
        break;
      }
      if (!this.#wantsAny(offset, offset)) continue;
      const record = yield* reader.decode();
      if ((record.key?.length ?? 0) + (record.value?.length ?? 0) > this.#maxRecordBytes)
        throw new KafkaError('MESSAGE_TOO_LARGE', `a record has more than ${this.#maxRecordBytes} bytes`);
      records.push(record);
      this.#count++;
      this.#bytes += reader.decodedBytes - decodedBytes;
      this.#memory.add(reader.decodedBytes - decodedBytes);
    }
    reader.content.close();
    // The records of an uncompressed batch share the batch's buffer, so they keep the whole batch in memory.
    const bytes = reader.decodedBytes + (batch.compression === 'none' && records.length > 0 ? batch.sizeInBytes : 0);
    return { ...positionAfter(batch), records, bytes, nextOffset };
  }

  /** Moves to the next record that may be wanted, or at which decoding stops. */
  #next(reader: RecordReader, { lastOffset }: RecordBatch): Steps<boolean> {
    const { wanted, end } = this.#options;
    if (wanted === undefined) return reader.count === 0 ? reader.seek(this.#offset) : reader.next();
    let offset = wanted[this.#spanIndex]?.firstOffset ?? lastOffset;
    if (end !== undefined && end < offset) offset = end;
    return reader.seek(offset > this.#offset ? offset : this.#offset);
  }

  /** Whether this read starts and ends inside the batch. If so, the client probably reads the batch in many parts. */
  #readsMiddleOf({ baseOffset, lastOffset }: RecordBatch): boolean {
    const { maxRecords = Number.POSITIVE_INFINITY, end } = this.#options;
    return this.#offset > baseOffset && (maxRecords <= lastOffset - this.#offset || (end !== undefined && end <= lastOffset));
  }

  #stopsAt(offset: bigint): boolean {
    const { maxBytes = defaultMaxBytes, maxRecords, end } = this.#options;
    return this.#bytes >= maxBytes || this.#count === maxRecords || (end !== undefined && offset >= end);
  }

  /** Whether a record in this range is wanted. Call it with ascending offsets. */
  #wantsAny(firstOffset: bigint, lastOffset: bigint): boolean {
    const { wanted, end } = this.#options;
    if (end !== undefined && firstOffset >= end) return false;
    if (wanted === undefined) return true;
    while (this.#spanIndex < wanted.length && wanted[this.#spanIndex]!.lastOffset < firstOffset) this.#spanIndex++;
    return this.#spanIndex < wanted.length && wanted[this.#spanIndex]!.firstOffset <= lastOffset;
  }
}
