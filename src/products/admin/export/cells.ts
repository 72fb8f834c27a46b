/** Converts between decoded JSON and the typed values of a column. */
import {
  bytesFromJson,
  bytesToJson,
  dateToJson,
  decimalFromJson,
  decimalToJson,
  doubleFromJson,
  doubleToJson,
  integerFromJson,
  type JsonNode,
  jsonType,
  parseDate,
  parseTimeOfDay,
  parseTimestamp,
  printJson,
  timeOfDayToJson,
  timestampToJson,
  type ValueType,
} from '#schemas';

/**
 * A value of a {@link ValueType}. A date is the number of days since 1970. A time uses the unit of its type. A decimal is its unscaled
 * integer, and JSON is text.
 */
export type Cell = null | boolean | number | bigint | string | Buffer | Cell[] | Map<string, Cell> | StructCell;
export interface StructCell {
  [name: string]: Cell | undefined;
}

/** Encodes the rows of a file, one group of rows at a time. The caller must write the returned bytes before the next call. */
export interface RowEncoder {
  /** The preferred size of a group of rows, as estimated memory in bytes. */
  readonly groupBytes: number;
  encode(rows: readonly StructCell[]): Buffer;
  /** Returns the last bytes of the file. */
  finish(): Buffer;
}

/** The path to a nested value, as object keys and array indexes. */
export type ValuePath = (string | number)[];

/** Most query engines do not support decimals with more digits. */
const maxDecimalDigits = 38;

/**
 * Replaces the types that Parquet or query engines do not support. A struct becomes JSON if its field names differ only in case, because
 * SQL ignores the case of names.
 */
export function toColumnType(type: ValueType): ValueType {
  if (type.kind === 'null') return jsonType;
  if (type.kind === 'decimal') return type.precision > maxDecimalDigits ? { kind: 'string' } : type;
  // Use at least microsecond precision, because Parquet uses a different physical type for millisecond times.
  if (type.kind === 'time') return { kind: 'time', digits: Math.max(type.digits, 6) };
  if ('items' in type) return { kind: type.kind, items: toColumnType(type.items) };
  if (type.kind !== 'struct') return type;
  const names = new Set(Array.from(type.fields.keys(), (name) => name.toLowerCase()));
  if (names.size === 0 || names.size < type.fields.size || names.has('')) return jsonType;
  return { kind: 'struct', fields: new Map(Array.from(type.fields, ([name, field]) => [name, toColumnType(field)])) };
}

/** Converts JSON to a cell. Each value that the type cannot hold becomes null, and its path is added to `misfits`. */
export function toCell(type: ValueType, node: JsonNode, misfits: ValuePath[]): Cell {
  if (node.type === 'null') return null;
  const convertPart = (partType: ValueType | undefined, part: JsonNode, step: string | number): Cell => {
    const known = misfits.length;
    const cell = toCell(partType ?? { kind: 'null' }, part, misfits);
    for (let index = known; index < misfits.length; index++) misfits[index]!.unshift(step);
    return cell;
  };
  if (type.kind === 'list' && node.type === 'array') return node.items.map((item, index) => convertPart(type.items, item, index));
  if (type.kind === 'map' && node.type === 'object')
    return new Map(Array.from(node.members, ([key, item]) => [key, convertPart(type.items, item, key)]));
  if (type.kind === 'struct' && node.type === 'object') {
    // Use no prototype, because a field may have the name of a property that all objects inherit.
    const cell: StructCell = Object.create(null);
    for (const [name, member] of node.members) cell[name] = convertPart(type.fields.get(name), member, name);
    return cell;
  }
  const cell = toScalar(type, node);
  if (cell === undefined) misfits.push([]);
  return cell ?? null;
}

function toScalar(type: ValueType, node: JsonNode): Cell | undefined {
  const text = node.type === 'string' ? node.value : '';
  switch (type.kind) {
    case 'json':
      return printJson(node);
    case 'boolean':
      return node.type === 'boolean' ? node.value : undefined;
    case 'string':
      return node.type === 'string' && text.isWellFormed() ? text : undefined;
    case 'bytes':
      return bytesFromJson(node);
    case 'int32': {
      const value = Number(integerFromJson(node));
      return (value | 0) === value ? value : undefined;
    }
    case 'int64':
      return ifInt64(integerFromJson(node));
    case 'uint64': {
      const value = integerFromJson(node);
      return value !== undefined && BigInt.asUintN(64, value) === value ? value : undefined;
    }
    case 'float':
    case 'double': {
      const value = doubleFromJson(node);
      const isRoundedInteger = node.type === 'number' && /^-?\d{16,}$/.test(node.text) && String(value) !== node.text;
      return isRoundedInteger ? undefined : value;
    }
    case 'decimal': {
      const unscaled = decimalFromJson(node, type.scale);
      return unscaled !== undefined && String(unscaled).replace('-', '').length <= type.precision ? unscaled : undefined;
    }
    case 'date':
      return parseDate(text);
    case 'time':
      return parseTimeOfDay(text, type.digits);
    case 'timestamp':
    case 'localTimestamp':
      return ifInt64(parseTimestamp(text, type.digits));
    default:
      return undefined;
  }
}

function ifInt64(value: bigint | undefined): bigint | undefined {
  return value !== undefined && BigInt.asIntN(64, value) === value ? value : undefined;
}

/** Formats a cell as JSON, in the forms of docs/schemas/formats.md. A struct has all of its fields. */
export function cellToJson(type: ValueType, cell: Cell | undefined): string {
  if (cell === null || cell === undefined) return 'null';
  const member = (name: string, memberType: ValueType, value: Cell | undefined) =>
    `${JSON.stringify(name)}:${cellToJson(memberType, value)}`;
  switch (type.kind) {
    case 'struct':
      return `{${Array.from(type.fields, ([name, field]) => member(name, field, (cell as StructCell)[name])).join()}}`;
    case 'map':
      return `{${Array.from(cell as Map<string, Cell>, ([key, item]) => member(key, type.items, item)).join()}}`;
    case 'list':
      return `[${(cell as Cell[]).map((item) => cellToJson(type.items, item)).join()}]`;
    case 'string':
      return JSON.stringify(cell);
    case 'bytes':
      return bytesToJson(cell as Buffer);
    case 'float':
    case 'double':
      return doubleToJson(cell as number);
    case 'decimal':
      return decimalToJson(cell as bigint, type.scale);
    case 'date':
      return dateToJson(cell as number);
    case 'time':
      return timeOfDayToJson(cell as bigint, type.digits);
    case 'timestamp':
    case 'localTimestamp':
      return timestampToJson(cell as bigint, type.digits, type.kind === 'timestamp' ? 'Z' : '');
    default:
      return String(cell);
  }
}
