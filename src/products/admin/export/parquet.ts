import { ByteWriter, ParquetWriter } from 'hyparquet-writer';
import type { ValueType } from '#schemas';
import type { RowEncoder, StructCell } from './cells.ts';

type SchemaElement = ParquetWriter['schema'][number];

/**
 * The types that get no column statistics, because their values can be large. The writer would keep the minimum and maximum of each row
 * group in memory until the file ends.
 */
const kindsWithoutStatistics: readonly ValueType['kind'][] = ['string', 'bytes', 'json', 'list', 'map', 'struct'];

/** Writes each group of rows as one row group. */
export class ParquetEncoder implements RowEncoder {
  readonly groupBytes = 32 * 1024 * 1024;
  readonly #columns: ReadonlyMap<string, ValueType>;
  readonly #bytes = new ByteWriter();
  readonly #writer: ParquetWriter;

  constructor(columns: ReadonlyMap<string, ValueType>) {
    this.#columns = columns;
    const schema = [{ name: 'root', num_children: columns.size }, ...[...columns].flatMap(([name, type]) => elementsOf(name, type))];
    this.#writer = new ParquetWriter({ writer: this.#bytes, schema });
  }

  encode(rows: readonly StructCell[]): Buffer {
    const columnData = Array.from(this.#columns, ([name, { kind }]) => ({
      name,
      data: rows.map((row) => row[name] ?? null),
      statistics: !kindsWithoutStatistics.includes(kind),
    }));
    // No await is needed, because the writer is synchronous when it writes to memory.
    void this.#writer.write({ columnData, rowGroupSize: rows.length });
    return this.#takeBytes();
  }

  finish(): Buffer {
    // Add the legacy annotation `converted_type`, because DuckDB needs it. Add it only after all rows are written. Otherwise the writer
    // would encode the JSON text a second time.
    for (const element of this.#writer.schema) if (element.logical_type?.type === 'JSON') element.converted_type = 'JSON';
    void this.#writer.finish();
    return this.#takeBytes();
  }

  #takeBytes(): Buffer {
    const taken = Buffer.from(this.#bytes.buffer, 0, this.#bytes.index);
    this.#bytes.index = 0;
    return taken;
  }
}

/** Returns the Parquet schema elements of a type, in depth-first order: https://parquet.apache.org/docs/file-format/types/logicaltypes/ */
function elementsOf(name: string, type: ValueType): SchemaElement[] {
  const element = { name, repetition_type: 'OPTIONAL' } as const;
  switch (type.kind) {
    case 'struct':
      return [{ ...element, num_children: type.fields.size }, ...[...type.fields].flatMap(([field, inner]) => elementsOf(field, inner))];
    case 'list':
      return [
        { ...element, converted_type: 'LIST', num_children: 1 },
        { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
        ...elementsOf('element', type.items),
      ];
    case 'map':
      return [
        { ...element, converted_type: 'MAP', num_children: 1 },
        { name: 'key_value', repetition_type: 'REPEATED', num_children: 2 },
        { name: 'key', repetition_type: 'REQUIRED', type: 'BYTE_ARRAY', converted_type: 'UTF8' },
        ...elementsOf('value', type.items),
      ];
    default:
      return [{ ...element, ...scalarOf(type) }];
  }
}

function scalarOf(type: ValueType): Omit<SchemaElement, 'name'> {
  switch (type.kind) {
    case 'boolean':
    case 'int32':
    case 'int64':
    case 'float':
    case 'double':
      return { type: type.kind.toUpperCase() as Uppercase<typeof type.kind> };
    case 'uint64':
      return { type: 'INT64', converted_type: 'UINT_64' };
    case 'string':
      return { type: 'BYTE_ARRAY', converted_type: 'UTF8' };
    case 'json':
      return { type: 'BYTE_ARRAY', logical_type: { type: 'JSON' } };
    case 'date':
      return { type: 'INT32', converted_type: 'DATE' };
    case 'decimal':
      return { type: 'FIXED_LEN_BYTE_ARRAY', type_length: 16, converted_type: 'DECIMAL', precision: type.precision, scale: type.scale };
    case 'time':
      return { type: 'INT64', logical_type: { type: 'TIME', isAdjustedToUTC: false, unit: unitOf(type.digits) } };
    case 'timestamp':
    case 'localTimestamp':
      return { type: 'INT64', logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: type.kind === 'timestamp', unit: unitOf(type.digits) } };
    default:
      return { type: 'BYTE_ARRAY' };
  }
}

function unitOf(digits: number): 'MILLIS' | 'MICROS' | 'NANOS' {
  return digits === 3 ? 'MILLIS' : digits === 6 ? 'MICROS' : 'NANOS';
}
