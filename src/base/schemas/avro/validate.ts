import { schemaLimits } from '../model/limits.ts';
import { PayloadWork, workForPayload } from '../model/payload-work.ts';
import { ByteReader } from './binary.ts';
import { deeper, Mismatch } from './mismatch.ts';
import type { AvroType, Field, RecordType } from './types.ts';

/** Checks that bytes are exactly one value of a type. It ignores logical types, as Avro's own readers do. @throws Mismatch */
export function validate(type: AvroType, bytes: Buffer, start: number, end: number): void {
  const reader = new ByteReader(bytes, start, end);
  skipValue(type, reader, new PayloadWork(workForPayload(end - start)), 0);
  reader.expectEnd();
}

function skipValue(type: AvroType, reader: ByteReader, budget: PayloadWork, depth: number): void {
  switch (type.kind) {
    case 'string':
      reader.skipString();
      break;
    case 'union':
      skipValue(type.branches[reader.readIndex(type.branches.length, 'branches')]!, reader, budget, depth);
      break;
    case 'long':
      reader.skipLong();
      break;
    case 'int':
      reader.readInt();
      break;
    case 'null':
      break;
    case 'double':
      reader.skip(8);
      break;
    case 'float':
      reader.skip(4);
      break;
    case 'boolean':
      reader.readBoolean();
      break;
    case 'enum':
      reader.readIndex(type.symbols.length, 'symbols');
      break;
    case 'bytes':
      reader.skip(reader.readLength());
      break;
    case 'fixed':
      reader.skip(type.size);
      break;
    case 'record':
      skipRecord(type, reader, budget, deeper(depth));
      break;
    case 'array':
      skipArray(type.items, reader, budget, deeper(depth));
      break;
    case 'map':
      skipMap(type.items, reader, budget, deeper(depth));
      break;
  }
}

function skipRecord(type: RecordType, reader: ByteReader, budget: PayloadWork, depth: number): void {
  const { storedFields, values } = layoutOf(type, 0);
  budget.spend(values);
  let index = 0;
  try {
    for (; index < storedFields.length; index++) skipValue(storedFields[index]!.type, reader, budget, depth);
  } catch (error) {
    throw Mismatch.within(storedFields[index]!.name, error);
  }
}

function skipArray(items: AvroType, reader: ByteReader, budget: PayloadWork, depth: number): void {
  const emptyValues = countEmptyValues(items, 0);
  let index = 0;
  try {
    for (let count = reader.readBlockCount(); count > 0; count = reader.readBlockCount()) {
      budget.spend(count * Math.max(1, emptyValues));
      if (emptyValues > 0) index += count;
      else for (const end = index + count; index < end; index++) skipValue(items, reader, budget, depth);
    }
  } catch (error) {
    throw Mismatch.within(index, error);
  }
}

function skipMap(values: AvroType, reader: ByteReader, budget: PayloadWork, depth: number): void {
  for (let count = reader.readBlockCount(); count > 0; count = reader.readBlockCount()) {
    budget.spend(count);
    for (; count > 0; count--) {
      const keyStart = reader.skipString();
      const keyEnd = reader.position;
      try {
        skipValue(values, reader, budget, depth);
      } catch (error) {
        throw Mismatch.within(reader.bytes.toString('utf8', keyStart, keyEnd), error);
      }
    }
  }
}

/**
 * The fields of a record type that validation must read. Values that take no bytes, such as null and empty records, are counted but not
 * visited. Otherwise, even a tiny payload could make validation visit a million values.
 */
interface Layout {
  /** The fields that take at least one byte in the payload. */
  readonly storedFields: readonly Field[];
  /**
   * Number of values to count for one record. Each field in `storedFields` counts as one value. A field that takes no bytes counts with all
   * its nested values.
   */
  readonly values: number;
}

const layouts = new WeakMap<RecordType, Layout>();

function layoutOf(type: RecordType, depth: number): Layout {
  const known = layouts.get(type);
  if (known !== undefined) return known;
  // If the record contains itself or is too deep, visit all fields. The depth limit then ends the recursion.
  const unknown = { storedFields: type.fields, values: type.fields.length };
  if (depth >= schemaLimits.maxDepth) return unknown;
  layouts.set(type, unknown);
  const counts = type.fields.map((field) => countEmptyValues(field.type, depth + 1));
  const storedFields = type.fields.filter((_, index) => counts[index] === 0);
  const layout = { storedFields, values: counts.reduce((sum, count) => sum + count, storedFields.length) };
  layouts.set(type, layout);
  return layout;
}

/** Counts the values in a type whose encoding has zero bytes, including the type itself. Returns 0 for all other types. */
function countEmptyValues(type: AvroType, depth: number): number {
  if (type.kind !== 'record') return type.kind === 'null' || (type.kind === 'fixed' && type.size === 0) ? 1 : 0;
  const { storedFields, values } = layoutOf(type, depth);
  return storedFields.length === 0 ? 1 + values : 0;
}
