import type { KafkaHttp, KafkaRecord } from '#http/client/index.ts';
import { TimeSlice } from '../../../../pause.ts';
import { createSource } from '../create-source.ts';
import { sizeOf } from '../record-buffer.ts';
import type { RecordQuery } from '../record-query.ts';
import { type ShownRecord, toShownRecord } from '../shown-record.ts';

/** Maximum number of records that are formatted together, so that the server can decode them in one request. */
const maxBatchRecords = 200;
const maxBatchBytes = 1024 * 1024;

/** The list to export. */
export interface ExportedList {
  readonly topic: string;
  readonly query: RecordQuery;
  /** The records of the live view, which no query can read again. */
  readonly liveRecords?: readonly KafkaRecord[] | undefined;
}

export interface ExportOptions {
  /** Ends the export early, with the records so far. */
  readonly signal: AbortSignal;
  format(record: ShownRecord): string | Promise<string>;
  write(text: string): Promise<void>;
  /** @param part between 0 and 1: the part of the topic that was read */
  onProgress(progress: { records: number; part: number }): void;
}

/** Writes all records of a list, also those that the page has not loaded yet. @returns their number, and whether these are all */
export async function exportList(api: KafkaHttp, { topic, query, liveRecords }: ExportedList, options: ExportOptions) {
  const { signal, format, write, onProgress } = options;
  const slice = new TimeSlice();
  const lines: (string | Promise<string>)[] = [];
  let [records, bytes] = [0, 0];
  const flush = async () => {
    for (const line of lines.splice(0)) await write(await line);
    bytes = 0;
  };
  const report = () => onProgress({ records, part: source.progress.scanned / (source.progress.total || Number.POSITIVE_INFINITY) });
  const add = async (record: KafkaRecord) => {
    signal.throwIfAborted();
    lines.push(format(toShownRecord(record)));
    records++;
    bytes += sizeOf(record);
    if (lines.length === maxBatchRecords || bytes > maxBatchBytes) await flush();
    await slice.pause()?.then(report);
  };
  const source = createSource(api, topic, query, add);
  let isComplete = false;
  try {
    for (const record of liveRecords ?? []) await add(record);
    while (liveRecords === undefined && !(await source.readMore(signal, report)));
    isComplete = true;
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  await flush();
  return { records, isComplete };
}
