import {
  type AbortedTransaction,
  batchesIn,
  committedBatches,
  KafkaError,
  type LogRecord,
  type RecordBatch,
  type RecordContent,
} from '#protocol';
import type { FetchedPartition } from './reader/partition-reader.ts';

/** The records of one batch, or of a part of it, that a read_committed consumer may read. */
export interface ReadBatch {
  /** Empty if the batch is a transaction marker or belongs to an aborted transaction. */
  readonly records: readonly LogRecord[];
  /** The offset at which a consumer continues after these records. */
  readonly nextOffset: bigint;
  /** Leader epoch in which the batch was appended. */
  readonly leaderEpoch: number;
  /** Highest timestamp of the records; -1 for none. */
  readonly maxTimestamp: bigint;
  /** Set if the batch exceeds the size limit of the reader after decompression. It then has no records here. */
  readonly isTooLarge?: boolean;
}

/** Maximum number of records that are decoded at once. A compressed batch of a few KiB can contain more than a million records. */
const maxRecordsPerPart = 10_000;

/** The fields of a {@link ReadBatch} that come from the header of the batch. */
export function positionAfter(batch: RecordBatch): Omit<ReadBatch, 'records'> {
  return { nextOffset: batch.lastOffset + 1n, leaderEpoch: batch.partitionLeaderEpoch, maxTimestamp: batch.maxTimestamp };
}

/**
 * Decodes the batches of a fetched partition and returns their committed records.
 * @param offset the offset at which the fetch started
 * @param maxBytes see {@link committedRecords}
 */
export function batchesOf({ records, abortedTransactions }: FetchedPartition, offset: bigint, maxBytes?: number): Iterable<ReadBatch> {
  return committedRecords(batchesIn(records ?? Buffer.alloc(0)), abortedTransactions ?? [], offset, maxBytes);
}

/**
 * Returns only the records that a read_committed consumer may read. Skips transaction markers, records of aborted transactions, and records
 * before the fetch offset.
 * @param aborted the field `abortedTransactions` of the Fetch response
 * @param maxBytes size limit of a compressed batch after decompression. Without it, a batch that is too large for this process is an error
 */
export function* committedRecords(
  batches: Iterable<RecordBatch>,
  aborted: readonly AbortedTransaction[],
  fetchOffset: bigint,
  maxBytes?: number,
): Generator<ReadBatch, void, undefined> {
  for (const { batch, isReadable } of committedBatches(batches, aborted)) {
    const end = positionAfter(batch);
    const content = isReadable ? decompress(batch, maxBytes) : undefined;
    let records: LogRecord[] = [];
    for (const record of content === undefined ? [] : batch.records(content, fetchOffset)) {
      if (records.length === maxRecordsPerPart) {
        yield { ...end, records, nextOffset: record.offset };
        records = [];
      }
      records.push(record);
    }
    yield { ...end, records, ...(isReadable && content === undefined && { isTooLarge: true }) };
  }
}

/** Returns undefined if the batch is larger than `maxBytes` after decompression. */
function decompress(batch: RecordBatch, maxBytes: number | undefined): RecordContent | undefined {
  if (maxBytes === undefined || batch.compression === 'none') return batch.content();
  try {
    return batch.content(maxBytes);
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'MESSAGE_TOO_LARGE') return undefined;
    throw error;
  }
}
