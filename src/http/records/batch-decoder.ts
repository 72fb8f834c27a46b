import { type FetchedPartition, positionAfter, type ReadBatch } from '#client';
import { BackgroundThread, type Scheduler } from '#platform';
import { batchesIn, KafkaError, type LogRecord, RecordBatch, type RecordContent } from '#protocol';
import type { RecordFilter } from './record-filter.ts';
import { type BatchSearch, type FoundBatch, searchBatches } from './search-batches.ts';
import { searchProgram } from './search-program.ts';
import type { SearchOutcome } from './search-thread.ts';

/** The decoder stops after this number of matching records, because small records need much more memory than their bytes. */
const maxKeptRecords = 20_000;
/** Number of records that are decoded before the decoder checks whether its time slice is over. */
const recordsPerStep = 50;
/** Maximum size of fetched batches that are searched synchronously. A background thread searches larger ones. */
const maxSynchronousBytes = 32 * 1024;
/** Maximum number of records in a batch that is decoded synchronously. */
const maxSynchronousRecords = 2_000;

/** Searches batches for all HTTP clients of this process. */
const thread = new BackgroundThread<BatchSearch, SearchOutcome>(searchProgram);

/** Starts the thread in advance, so that a search does not wait for it. Call this before the first records are fetched. */
export function startSearchThread(): void {
  thread.start();
}

export interface BatchDecoderOptions {
  /** Default: all records match. */
  readonly filter?: RecordFilter | undefined;
  /** Number of matching records that the reader needs. */
  readonly limit?: number | undefined;
  readonly scheduler: Scheduler;
}

/** Fetched batches that contain only the matching records. */
export interface DecodedBatches {
  readonly batches: readonly ReadBatch[];
  /** Size of the decompressed batches that have matching records. */
  readonly bytes: number;
}

/** Whether decoding these batches synchronously could block the event loop for many milliseconds. */
export function hasLargeBatch({ records }: FetchedPartition): boolean {
  for (const batch of batchesIn(records ?? noBytes))
    if (batch.recordCount > maxSynchronousRecords || (batch.compression !== 'none' && batch.sizeInBytes > maxSynchronousBytes)) return true;
  return false;
}

const noBytes = Buffer.alloc(0);

/**
 * Decodes fetched batches without blocking the event loop. Returns only the records that match a filter. A background thread decompresses
 * and searches the batches, and the main thread decodes the matching records.
 */
export class BatchDecoder {
  readonly #options: BatchDecoderOptions;
  readonly #limit: number;

  constructor(options: BatchDecoderOptions) {
    this.#options = options;
    this.#limit = Math.min(options.limit ?? maxKeptRecords, maxKeptRecords);
  }

  /**
   * @param offset offset at which the fetch started
   * @param end offset at which the reader stops. Default: the end of the batches
   * @throws KafkaError INVALID_RECORD for malformed records
   */
  async decode({ records: source, abortedTransactions }: FetchedPartition, offset: bigint, end?: bigint): Promise<DecodedBatches> {
    if (source === null || source.length === 0) return { batches: [], bytes: 0 };
    const { filter } = this.#options;
    const search = { batches: source, aborted: abortedTransactions ?? [], filter: filter?.query, offset, end, limit: this.#limit };
    const found = source.length <= maxSynchronousBytes ? searchBatches(search) : await searchInThread(search);
    const batches: ReadBatch[] = [];
    let bytes = 0;
    let count = 0;
    for (const each of found) {
      const batch = new RecordBatch(source, each.position);
      const records = each.matches?.length === 0 ? [] : await this.#decodeRecords(batch, each, offset, this.#limit - count);
      count += records.length;
      if (records.length > 0) bytes += each.content?.length ?? batch.sizeInBytes;
      const nextOffset = count === this.#limit ? records.at(-1)!.offset + 1n : batch.lastOffset + 1n;
      batches.push({ ...positionAfter(batch), records, nextOffset, isTooLarge: each.isTooLarge });
    }
    return { batches, bytes };
  }

  async #decodeRecords(batch: RecordBatch, { content, matches }: FoundBatch, offset: bigint, limit: number): Promise<LogRecord[]> {
    const decompressed: RecordContent = content === undefined ? batch.content() : { bytes: Buffer.from(content.buffer), from: 0 };
    let index = 0;
    const findNext = (from: number) => (matches === undefined ? from : (matches[index++] ?? Number.POSITIVE_INFINITY));
    const records: LogRecord[] = [];
    for (const record of batch.select(decompressed, findNext, offset)) {
      if (record !== undefined && records.push(record) === limit) break;
      const pause = records.length % recordsPerStep === 0 ? this.#options.scheduler.pause() : undefined;
      if (pause !== undefined) await pause;
    }
    return records;
  }
}

async function searchInThread(search: BatchSearch): Promise<readonly FoundBatch[]> {
  // The fetched batches may belong to the cache of this broker, so the thread gets a copy.
  const batches = new Uint8Array(search.batches);
  const outcome = await thread.run({ ...search, batches }, [batches.buffer]);
  if ('invalidRecord' in outcome) throw new KafkaError('INVALID_RECORD', outcome.invalidRecord);
  return outcome.found;
}
