import { isUtf8 } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import type { LogRecord } from '#protocol';
import { formatPath, mergeTypes, PayloadError, parsePayloadJson, type ValueType } from '#schemas';
import type { DecodedPart } from '#text';
import { getOrInsert } from '#util';
import { type Cell, type StructCell, toCell, toColumnType, type ValuePath } from './cells.ts';

/** A decoded key or value, with the type of the schema that it refers to. */
export type TypedPart = DecodedPart & { readonly type?: ValueType | undefined };

export interface ExportedRecord {
  readonly partition: number;
  readonly record: LogRecord;
  readonly key: TypedPart | undefined;
  readonly value: TypedPart | undefined;
}

/** The types of a topic's key and value, each merged from the topic's schemas. A key or value without a schema has no type. */
export interface PartTypes {
  readonly key: ValueType | undefined;
  readonly value: ValueType | undefined;
}

const text: ValueType = { kind: 'string' };
const bytes: ValueType = { kind: 'bytes' };
const header: ValueType = { kind: 'struct', fields: new Map(Object.entries({ key: text, value: text, raw_value: bytes })) };

/**
 * The columns of an export, which are the same in all formats.
 * **Invariant: a row has all data of its record.** If a key or value does not fit the typed columns, it is stored in another column as JSON
 * or bytes. The column `error` then gives the reason.
 */
export class Table {
  readonly columns: ReadonlyMap<string, ValueType>;
  readonly #key: PartColumn;
  readonly #value: PartColumn;
  /** The column of each field of the value; empty unless the value is a struct. */
  readonly #fieldColumns = new Map<string, string>();

  constructor(types: PartTypes) {
    this.#key = new PartColumn('key', types.key, types.key && toColumnType(types.key));
    const fields =
      types.value?.kind === 'struct' ? Array.from(types.value.fields, ([name, type]) => [name, toColumnType(type)] as const) : [];
    const valueType: ValueType | undefined =
      fields.length > 0 ? { kind: 'struct', fields: new Map(fields) } : types.value && toColumnType(types.value);
    this.#value = new PartColumn('value', types.value, valueType);
    const before = Object.entries<ValueType>({
      partition: { kind: 'int32' },
      offset: { kind: 'int64' },
      timestamp: { kind: 'timestamp', digits: 3 },
      key: this.#key.type ?? text,
      headers: { kind: 'list', items: header },
    });
    const after = Object.entries<ValueType>({
      value: fields.length > 0 ? text : (valueType ?? text),
      tombstone: { kind: 'boolean' },
      schema_id: { kind: 'int32' },
      raw_key: bytes,
      raw_value: bytes,
      error: text,
    });
    const taken = new Set(['', ...[...before, ...after].map(([name]) => name)]);
    const ownNames = new Set(fields.map(([name]) => name.toLowerCase()));
    for (const [name] of fields) {
      let column = name;
      while (taken.has(column.toLowerCase()) || (column !== name && ownNames.has(column.toLowerCase()))) column = `value_${column}`;
      taken.add(column.toLowerCase());
      this.#fieldColumns.set(name, column);
    }
    this.columns = new Map([...before, ...fields.map(([name, type]) => [this.#fieldColumns.get(name)!, type] as const), ...after]);
  }

  toRow({ partition, record, key: decodedKey, value: decodedValue }: ExportedRecord): StructCell {
    const key = this.#key.convert(record.key, decodedKey);
    const value = this.#value.convert(record.value, decodedValue);
    const row: StructCell = Object.create(null);
    row['partition'] = partition;
    row['offset'] = record.offset;
    row['timestamp'] = record.timestamp < 0n ? null : record.timestamp;
    row['headers'] = record.headers.map((each) => {
      const asText = toText(each.value);
      return { key: each.key, value: asText, raw_value: asText === null ? copyOf(each.value) : null };
    });
    row['tombstone'] = record.value === null;
    row['schema_id'] = decodedValue !== undefined && 'schema' in decodedValue ? decodedValue.schema.id : null;
    row['error'] = [key.error, value.error].filter(Boolean).join(' ') || null;
    const setColumn = (name: 'key' | 'value', { type }: PartColumn, part: ConvertedPart) => {
      row[name] = type === undefined ? part.text : part.cell;
      if (part.error !== undefined || (type === undefined && part.text === null)) row[`raw_${name}`] = copyOf(record[name]);
    };
    setColumn('key', this.#key, key);
    if (this.#fieldColumns.size === 0) setColumn('value', this.#value, value);
    else {
      if (value.cell !== null) for (const [name, column] of this.#fieldColumns) row[column] = (value.cell as StructCell)[name];
      if (value.error !== undefined) row['value'] = value.text;
      if (value.error !== undefined && value.text === null) row['raw_value'] = copyOf(record.value);
    }
    return row;
  }
}

interface ConvertedPart {
  /** As much of the key or value as the column type can hold. */
  readonly cell: Cell;
  /** The whole key or value: its decoded JSON, or its bytes if they are text. */
  readonly text: string | null;
  readonly error?: string;
}

/** Converts either the keys or the values of records to cells. */
class PartColumn {
  readonly type: ValueType | undefined;
  readonly #name: string;
  readonly #merged: ValueType | undefined;
  readonly #isCovered = new WeakMap<ValueType, boolean>();

  constructor(name: string, merged: ValueType | undefined, type: ValueType | undefined) {
    this.#name = name;
    this.#merged = merged;
    this.type = type;
  }

  convert(content: Buffer | null, decoded: TypedPart | undefined): ConvertedPart {
    const name = this.#name;
    if (content === null) return { cell: null, text: null };
    if (decoded === undefined) return { cell: null, text: toText(content), ...(this.type && { error: `The ${name} names no schema.` }) };
    if ('error' in decoded) return { cell: null, text: null, error: `The ${name} cannot be decoded. ${decoded.error}` };
    const { json, schema } = decoded;
    if (!this.#covers(decoded.type))
      return { cell: null, text: json, error: `The ${name} has schema ${schema.id ?? schema.guid}, which does not match the columns.` };
    try {
      const misfits: ValuePath[] = [];
      const cell = toCell(this.type!, parsePayloadJson(json), misfits);
      return { cell, text: json, ...(misfits[0] && { error: `No column can hold ${formatPath([name, ...misfits[0]])}.` }) };
    } catch (error) {
      if (!(error instanceof PayloadError)) throw error;
      return { cell: null, text: json, error: `The ${name} is too large for columns.` };
    }
  }

  /**
   * Whether the merged column type can hold values of `type`. Compares the types, because the decoded JSON is ambiguous: a plain string can
   * look like bytes in base64.
   */
  #covers(type: ValueType | undefined): boolean {
    const merged = this.#merged;
    if (type === undefined || merged === undefined) return false;
    return getOrInsert(this.#isCovered, type, () => isDeepStrictEqual(mergeTypes(merged, type), merged));
  }
}

/**
 * Returns the bytes as text, or null if they are binary. Content with a NUL byte counts as binary, because small binary integers are valid
 * UTF-8 too.
 */
function toText(content: Buffer | null): string | null {
  return content !== null && isUtf8(content) && !content.includes(0) ? content.toString() : null;
}

/** Copies the bytes, so that a row does not keep its whole Fetch response in memory. */
function copyOf(content: Buffer | null): Buffer | null {
  return content && Buffer.from(content);
}
