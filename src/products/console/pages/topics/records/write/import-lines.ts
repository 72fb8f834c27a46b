import { decodeExactly, readByteOrderMark } from '#text';
import { TimeSlice } from '../../../../pause.ts';
import { type NewRecord, sizeOf } from './new-record.ts';
import { parseRecord } from './record-json.ts';

/** Maximum length of a line. A longer record would not fit into a request. */
const maxLineLength = 8 * 1024 * 1024;

/** Number and size of the records in a file. */
export interface ImportSummary {
  readonly records: number;
  readonly bytes: number;
  /** Whether all records in the file originally came from the target topic. */
  readonly isResend: boolean;
}

/**
 * Reads records from NDJSON: one JSON object per line. Reads the file in chunks, so the file can be larger than the memory.
 * @param topic the target. Default: the topic that each record names
 * @throws Error with the number of the line that is not a record
 */
export async function* readImport(text: Blob, topic?: string): AsyncGenerator<NewRecord, void, undefined> {
  const slice = new TimeSlice();
  let number = 0;
  for await (const line of linesOf(text)) {
    number++;
    await slice.pause();
    if (line.trim() !== '') yield toRecord(line, number, topic);
  }
}

/** Reads all records without writing them, so that an error is found before anything is written. */
export async function checkImport(text: Blob, topic: string, signal: AbortSignal): Promise<ImportSummary> {
  let records = 0;
  let bytes = 0;
  let isResend = true;
  for await (const record of readImport(text)) {
    signal.throwIfAborted();
    records++;
    isResend &&= record.topic === topic;
    bytes += sizeOf(record);
  }
  return { records, bytes, isResend: isResend && records > 0 };
}

function toRecord(line: string, number: number, topic: string | undefined): NewRecord {
  try {
    const record = parseRecord(line);
    return { ...record, topic: topic ?? record.topic ?? '' };
  } catch (error) {
    throw new Error(`Line ${number}: ${error instanceof SyntaxError ? 'This is not JSON: ' : ''}${(error as Error).message}`);
  }
}

async function* linesOf(text: Blob): AsyncGenerator<string, void, undefined> {
  const { encoding } = readByteOrderMark(new Uint8Array(await text.slice(0, 3).arrayBuffer()));
  const decoder = new TextDecoder(encoding, { fatal: true });
  const reader = text.stream().getReader();
  let rest = '';
  let bytesRead = 0;
  try {
    for (;;) {
      const { done, value } = await reader.read();
      bytesRead += value?.length ?? 0;
      rest += decoder.decode(value, { stream: !done });
      // Keep a CR at the end of a chunk, because an LF may follow.
      const lines = rest.split(/\r?\n|\r(?!$)/);
      if (!done) rest = lines.pop()!;
      yield* lines;
      if (done) return;
      if (rest.length > maxLineLength) throw new Error('A line is too long. Each record must have its own line.');
    }
  } catch (error) {
    // Decode the start of the file again, because the decoder of a stream does not tell the line.
    if (error instanceof TypeError) decodeExactly(new Uint8Array(await text.slice(0, bytesRead).arrayBuffer()), nameOf(text));
    throw error;
  } finally {
    reader.cancel().catch(() => {});
  }
}

function nameOf(text: Blob): string {
  return text instanceof File ? text.name : 'text';
}
