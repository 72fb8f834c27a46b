import { jsonOfPart } from '#text';
import type { RowEncoder, StructCell } from './cells.ts';
import { createEncoder, type ExportFormat } from './formats.ts';
import { type ExportedRecord, type PartTypes, Table } from './table.ts';

/** The columns are derived from the schemas of the first records. This is the size of that sample, in bytes. */
const sampleBytes = 4 * 1024 * 1024;
/** Estimated memory use of a row, in bytes: per column, per header, and per character of parsed JSON. */
const bytesPerCell = 32;
const bytesPerHeader = 160;
const bytesPerJsonCharacter = 4;

export interface RowWriterOptions {
  readonly format: ExportFormat;
  readonly destination: { write(bytes: Buffer): Promise<void> };
  findTypes(firstRecords: readonly ExportedRecord[]): Promise<PartTypes>;
}

/** Turns records into rows, and writes the rows in groups, so that memory use is bounded. Await each call before the next one. */
export class RowWriter {
  count = 0;
  /** The number of rows with an error. `firstError` describes the first such row. */
  errors = 0;
  firstError: { readonly partition: number; readonly offset: bigint; readonly message: string } | undefined;
  readonly #options: RowWriterOptions;
  /** The table and its row encoder. Undefined while the first records are still being collected in `#firstRecords`. */
  #output: { readonly table: Table; readonly encoder: RowEncoder } | undefined;
  #firstRecords: ExportedRecord[] = [];
  #rows: StructCell[] = [];
  #bytes = 0;

  constructor(options: RowWriterOptions) {
    this.#options = options;
  }

  /** Adds a record. Returns a promise only if this call writes rows to the file. */
  add(record: ExportedRecord): Promise<void> | undefined {
    this.count++;
    if (this.#output !== undefined) return this.#addRow(record);
    this.#firstRecords.push(record);
    this.#bytes += estimateBytes(record, 10);
    return this.#bytes >= sampleBytes ? this.#start() : undefined;
  }

  /** Writes the remaining rows and the end of the file. */
  async finish(): Promise<void> {
    if (this.#output === undefined) await this.#start();
    if (this.#rows.length > 0) await this.#writeRows();
    await this.#options.destination.write(this.#output!.encoder.finish());
  }

  async #start(): Promise<void> {
    const records = this.#firstRecords.splice(0);
    const table = new Table(await this.#options.findTypes(records));
    this.#output = { table, encoder: await createEncoder(this.#options.format, table.columns) };
    this.#bytes = 0;
    for (const record of records) await this.#addRow(record);
  }

  #addRow(record: ExportedRecord): Promise<void> | undefined {
    const { table, encoder } = this.#output!;
    const row = table.toRow(record);
    const message = row['error'];
    if (typeof message === 'string' && this.errors++ === 0)
      this.firstError = { partition: record.partition, offset: record.record.offset, message };
    this.#rows.push(row);
    this.#bytes += estimateBytes(record, table.columns.size);
    return this.#bytes >= encoder.groupBytes ? this.#writeRows() : undefined;
  }

  #writeRows(): Promise<void> {
    this.#bytes = 0;
    return this.#options.destination.write(this.#output!.encoder.encode(this.#rows.splice(0)));
  }
}

function estimateBytes({ record, key, value }: ExportedRecord, columns: number): number {
  let bytes = columns * bytesPerCell + (record.key?.length ?? 0) + (record.value?.length ?? 0);
  for (const header of record.headers) bytes += bytesPerHeader + header.key.length + (header.value?.length ?? 0);
  return bytes + bytesPerJsonCharacter * ((jsonOfPart(key)?.length ?? 0) + (jsonOfPart(value)?.length ?? 0));
}
