import type { ValueType } from '#schemas';
import { cellToJson, type StructCell } from './cells.ts';

export const exportFormats = ['parquet', 'ndjson'] as const;
export type ExportFormat = (typeof exportFormats)[number];

/** Encodes the rows of a file in groups. The caller must write the bytes before the next call. */
export interface RowEncoder {
  /** The estimated memory of the rows that the encoder wants at once. */
  readonly groupBytes: number;
  encode(rows: readonly StructCell[]): Buffer;
  /** The end of the file. */
  finish(): Buffer;
}

export async function createEncoder(format: ExportFormat, columns: ReadonlyMap<string, ValueType>): Promise<RowEncoder> {
  if (format === 'parquet') return new (await import('./parquet.ts')).ParquetEncoder(columns);
  const type: ValueType = { kind: 'struct', fields: columns };
  return {
    groupBytes: 256 * 1024,
    encode: (rows) => Buffer.from(rows.map((row) => `${cellToJson(type, row)}\n`).join('')),
    finish: () => Buffer.alloc(0),
  };
}
