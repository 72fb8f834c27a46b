import type { Clock, Scheduler } from '#platform';
import type { ValueFormat } from '#text';
import type { MemoryAccount } from '#transport';
import { lengthOf } from '../json.ts';
import type { RecordGap } from './positions.ts';
import type { RecordReader } from './record-reader.ts';

/** Maximum time to search for records that match a filter. The client continues the search with the next page. */
const maxSearchMs = 5_000;

export interface PageRequest {
  readonly limit: number;
  /** Maximum length of the page. The first record is returned even if it is longer. */
  readonly maxBytes: number;
  /** How long to wait for a record at the end of the log. */
  readonly waitMs: number;
  /** How long to wait for a partition to get a leader, if the other partitions have no records. */
  readonly retryMs: number;
  readonly values: ValueFormat;
  readonly isSearch: boolean;
}

export interface PageServices {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly memory: MemoryAccount;
}

export interface RecordPage {
  /** The JSON of each record, in parts. */
  readonly records: readonly (readonly string[])[];
  readonly gaps: readonly RecordGap[];
  /** True if there were no more records after this page. */
  readonly isAtEnd: boolean;
}

/**
 * Reads the next page of records. While the HTTP memory budget is exhausted, a page has only one record.
 * @throws the error of an unavailable partition if there are no records in the other partitions
 */
export async function readPage(reader: RecordReader, request: PageRequest, services: PageServices): Promise<RecordPage> {
  const used = { bytes: 0 };
  try {
    const page = await readRecords(reader, request, services, used);
    // Yield to the event loop before sending, because sending a large record takes as long as formatting it.
    await services.scheduler.pause();
    reader.authorize();
    return page;
  } finally {
    services.memory.release(used.bytes);
  }
}

/**
 * Reads the records of one page.
 * @param used counts the length of the page so far, so that the caller can release it from the memory budget
 */
async function readRecords(
  reader: RecordReader,
  request: PageRequest,
  { clock, scheduler, memory }: PageServices,
  used: { bytes: number },
): Promise<RecordPage> {
  const { limit, maxBytes, waitMs, retryMs, values, isSearch } = request;
  const startedAt = clock.monotonic();
  const records: (readonly string[])[] = [];
  const gaps: RecordGap[] = [];
  for (;;) {
    // Yield to the event loop right before a record is formatted, because formatting a large record can take the whole tick.
    const pause = scheduler.pause();
    if (pause !== undefined) await pause;
    const item = reader.take();
    if (item === undefined) {
      const hasResult = records.length > 0 || gaps.length > 0;
      if (await reader.load(hasResult ? 0 : startedAt + waitMs, hasResult ? 0 : startedAt + retryMs)) {
        if (!isSearch || clock.monotonic() < startedAt + Math.max(waitMs, maxSearchMs)) continue;
        return { records, gaps, isAtEnd: false };
      }
      if (reader.isFinished) return { records, gaps, isAtEnd: true };
      const { failure } = reader;
      if (failure !== undefined && !hasResult) throw failure;
      if (failure !== undefined || reader.isInterrupted || reader.isThrottled) return { records, gaps, isAtEnd: false };
      if (await reader.confirmEnd()) return { records, gaps, isAtEnd: true };
      continue;
    }
    if ('gap' in item) gaps.push(item.gap);
    else {
      const parts = item.toJsonParts(values);
      const length = lengthOf(parts);
      records.push(parts);
      used.bytes += length;
      memory.add(length);
      if (records.length >= limit || used.bytes >= maxBytes || memory.isFull) return { records, gaps, isAtEnd: false };
    }
  }
}
