import type { SearchProgress } from '#http/client/index.ts';
import { api } from '../../../../api.ts';
import { TimeSlice } from '../../../../pause.ts';
import { type ShownRecord, toShownRecord } from '../shown-record.ts';
import type { FileWriter } from './file-writer.ts';
import { sizeOf } from './new-record.ts';

/** Which records to export: the parameters of `GET /v1/topics/{topic}/records`. */
export type ExportQuery = Parameters<typeof api.readRecords>[0];

/** Maximum number of records that are formatted together, so that the server can decode them in one request. */
const maxBatchRecords = 200;
const maxBatchBytes = 1024 * 1024;

export interface ExportProgress {
  readonly records: number;
  /** Length of the text, which is about the size of the file. */
  readonly characters: number;
  /** Between 0 and 1: the part of the topic that was read. */
  readonly part: number;
}

export interface ExportOptions {
  readonly query: ExportQuery;
  readonly file: FileWriter;
  /** Ends the export early. The file then has the records so far. */
  readonly signal: AbortSignal;
  /** Text at the start of the file. */
  readonly header: string;
  format(record: ShownRecord): string | Promise<string>;
  onProgress(progress: ExportProgress): void;
}

/** Writes the existing records that match a query to a file. The records are streamed to the file as they are read. */
export async function exportQuery({ query, file, signal, header, format, onProgress }: ExportOptions): Promise<number> {
  const input = { ...query, from: query.from ?? 'earliest', until: 'latest', value: 'text' } as const;
  const slice = new TimeSlice();
  let records = 0;
  let characters = 0;
  const write = async (text: string) => {
    characters += text.length;
    await file.write(text);
  };
  const report = ({ scanned, total }: SearchProgress) => onProgress({ records, characters, part: total === 0 ? 1 : scanned / total });
  const lines: (string | Promise<string>)[] = [];
  const writeLines = async () => {
    for (const line of lines.splice(0)) {
      await write(await line);
      records++;
    }
  };
  try {
    await write(header);
    let bytes = 0;
    for await (const record of api.readRecords(input, { signal, onProgress: report })) {
      const shown = toShownRecord(record);
      lines.push(format(shown));
      bytes += sizeOf(shown);
      if (lines.length === maxBatchRecords || bytes > maxBatchBytes) {
        bytes = 0;
        await writeLines();
      }
      await slice.pause();
    }
  } catch (error) {
    if (!signal.aborted) {
      await file.abort();
      throw error;
    }
  }
  await writeLines().catch(async (error: unknown) => {
    await file.abort();
    throw error;
  });
  await file.close();
  return records;
}
