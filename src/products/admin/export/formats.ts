import type { ValueType } from '#schemas';
import { cellToJson, type RowEncoder } from './cells.ts';

export const exportFormats = ['parquet', 'ndjson'] as const;
export type ExportFormat = (typeof exportFormats)[number];

export async function createEncoder(format: ExportFormat, columns: ReadonlyMap<string, ValueType>): Promise<RowEncoder> {
  if (format === 'parquet') return new (await import('./parquet.ts')).ParquetEncoder(columns);
  const type: ValueType = { kind: 'struct', fields: columns };
  return {
    groupBytes: 256 * 1024,
    encode: (rows) => Buffer.from(rows.map((row) => `${cellToJson(type, row)}\n`).join('')),
    finish: () => Buffer.alloc(0),
  };
}
