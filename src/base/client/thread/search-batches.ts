import {
  type AbortedTransaction,
  batchesIn,
  committedBatches,
  isTooLargeError,
  MemoryLease,
  type RecordBatch,
  type RecordReader,
} from '#protocol/records/index.ts';
import { finishSteps, type Steps } from '#util';
import type { OffsetSpan, ReadBatch } from '../committed-records.ts';
import { createRecordFilter, type FilterQuery, type RecordFilter } from '../filter/record-filter.ts';
import { mayNameSchemas, type SearchDecoder, type SearchSchema } from './search-decoder.ts';

/** A request to search fetched batches for records. It can be sent to another thread as a message. */
export interface BatchSearch {
  readonly batches: Uint8Array;
  readonly aborted: readonly AbortedTransaction[];
  readonly filter: FilterQuery;
  /** Offset of the first record to search. */
  readonly offset: bigint;
  /** Batches that start at or after this offset are not searched. */
  readonly end: bigint;
  /** The search stops after this number of matching records. */
  readonly limit: number;
  /**
   * Size limit of a batch after decompression. The search also stops after this many bytes in total, so that other users' searches can run.
   */
  readonly maxBytes: number;
  /** The schemas with which to decode records. Undefined to search the bytes of all records. */
  readonly schemas?: readonly SearchSchema[] | undefined;
  /** Whether to return all records that may match, with or without their schemas. No record is decoded, and the caller applies the filter. */
  readonly findsCandidates?: boolean;
}

export interface SearchResult {
  readonly matches: OffsetSpan[];
  /** The records before this offset were searched. */
  end: bigint;
  /** The batch or record at `end`, if it is too large to search. */
  tooLarge?: ReadBatch;
  /** Size of the searched batches after decompression. */
  bytes: number;
  /** Whether the search has stopped inside a batch, because decoding has taken too long. */
  isPaused?: true;
}

/**
 * Finds the committed records that match a filter. Runs synchronously, and keeps only one decompressed batch in memory at a time.
 * @throws KafkaError INVALID_RECORD for malformed records
 */
export function searchBatches(search: BatchSearch, decoder?: SearchDecoder): SearchResult {
  const { batches, aborted, end, limit, maxBytes } = search;
  const filter = createRecordFilter(search.filter)!;
  const result: SearchResult = { matches: [], end: search.offset, bytes: 0 };
  for (const { batch, isReadable } of committedBatches(
    batchesIn(Buffer.from(batches.buffer, batches.byteOffset, batches.length)),
    aborted,
  )) {
    if (batch.lastOffset < search.offset) continue;
    if (isReadable && batch.baseOffset < end) searchBatch(batch, { ...search, filter, decoder }, result);
    if (result.tooLarge !== undefined || result.matches.length === limit || result.isPaused) break;
    result.end = batch.lastOffset + 1n;
    if (result.bytes >= maxBytes || result.end >= end) break;
  }
  return result;
}

interface PreparedSearch extends Omit<BatchSearch, 'filter'> {
  readonly filter: RecordFilter;
  readonly decoder: SearchDecoder | undefined;
}

function searchBatch(batch: RecordBatch, search: PreparedSearch, result: SearchResult): void {
  const memory = new MemoryLease(undefined);
  const reader = batch.read(memory, search.maxBytes);
  try {
    finishSteps(findMatches(reader, search, result));
  } catch (error) {
    if (!isTooLargeError(error)) throw error;
    const isRecord = reader.count > 0;
    if (isRecord) result.end = reader.offset;
    const nextOffset = (isRecord ? reader.offset : batch.lastOffset) + 1n;
    const { partitionLeaderEpoch: leaderEpoch, maxTimestamp } = batch;
    result.tooLarge = { records: [], bytes: 0, nextOffset, leaderEpoch, maxTimestamp, isTooLarge: true };
  } finally {
    result.bytes += Math.max(reader.content.outputBytes, batch.sizeInBytes);
    memory.end();
  }
}

/** Searches the raw bytes of the whole batch for the filter's required text, and decodes only the records that contain it. */
function* findMatches(reader: RecordReader, search: PreparedSearch, result: SearchResult): Steps<void> {
  const { filter, decoder, offset, limit, findsCandidates = false } = search;
  const bytes = yield* reader.content.readAll();
  const start = reader.content.at;
  const mayBeEncoded = (decoder !== undefined || findsCandidates) && mayNameSchemas(bytes);
  const decodes = decoder !== undefined && mayBeEncoded;
  const find = mayBeEncoded ? everyPosition : createFinder(filter, bytes);
  for (let found = find(0); found < bytes.length && (yield* reader.next());) {
    if (reader.end - start <= found) continue;
    found = find(reader.end - start);
    const { offset: current } = reader;
    if (current < offset) continue;
    const record = findsCandidates ? undefined : yield* reader.decode();
    const isMatch = record === undefined || filter.matches(record, decodes ? decoder.decode(record) : undefined);
    if (isMatch) result.matches.push({ firstOffset: current, lastOffset: current });
    if (decodes && decoder.isOverdue) result.isPaused = true;
    if (isMatch || result.isPaused) result.end = current + 1n;
    if (result.matches.length === limit || result.isPaused) return;
  }
}

const everyPosition = (position: number) => position;

/** Returns a function that finds the next byte position at which the filter may match. Records before that position can be skipped. */
function createFinder({ requiredText }: RecordFilter, bytes: Buffer): (from: number) => number {
  const isInBytes = (form: string | Buffer | RegExp) =>
    typeof form === 'object' && 'test' in form ? form.test(bytes.toString('latin1')) : bytes.includes(form);
  if (requiredText === undefined || requiredText.otherForms.some(isInBytes)) return everyPosition;
  return (from) => requiredText.pattern.indexIn(bytes, from);
}
