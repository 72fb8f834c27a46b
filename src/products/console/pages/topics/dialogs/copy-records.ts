import { api } from '../../../api.ts';
import { TimeSlice } from '../../../pause.ts';
import { toShownRecord } from '../records/shown-record.ts';
import type { NewRecord } from '../records/write/new-record.ts';
import { RecordWriter } from '../records/write/record-writer.ts';

export interface CopyOptions {
  readonly from: string;
  readonly to: string;
  /** Whether each record goes to the partition that it has in the original topic. Otherwise, its key determines the partition. */
  readonly keepsPartition: boolean;
  readonly signal: AbortSignal;
}

/**
 * Copies a topic's records to another topic. Includes only the records that exist when the copy starts. After an error, the returned writer
 * can resume.
 */
export function copyRecords(options: CopyOptions): RecordWriter {
  return new RecordWriter(recordsOf(options));
}

async function* recordsOf({ from, to, keepsPartition, signal }: CopyOptions): AsyncGenerator<NewRecord, void, undefined> {
  const slice = new TimeSlice();
  for await (const record of api.readRecords({ topic: from, from: 'earliest', until: 'latest', value: 'text' }, { signal })) {
    const { key, value, headers, partition, timestamp } = toShownRecord(record);
    yield {
      topic: to,
      key,
      value,
      headers,
      partition: keepsPartition ? partition : undefined,
      timestamp: Number(timestamp) >= 0 ? Number(timestamp) : undefined,
    };
    await slice.pause();
  }
}
