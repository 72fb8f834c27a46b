/** A parsed Avro schema. It is a graph: each use of a name points to the one definition, so a recursive type is a cycle. */
import { getOrInsert } from '#util';
import type { JsonNode } from '../json-text/index.ts';
import type { LogicalType } from './logical-types.ts';

export type AvroType = PlainType | IntegerType | BytesType | ArrayType | MapType | UnionType | NamedType;
export type NamedType = RecordType | EnumType | FixedType;

/** The custom attributes of a definition, whose names Avro does not reserve. They are in the same order as in the schema text. */
export type Properties = ReadonlyMap<string, JsonNode> | undefined;

export interface PlainType {
  readonly kind: 'null' | 'boolean' | 'float' | 'double' | 'string';
  readonly properties: Properties;
}

export interface IntegerType {
  readonly kind: 'int' | 'long';
  readonly properties: Properties;
  readonly logical: LogicalType<bigint> | undefined;
}

export interface BytesType {
  readonly kind: 'bytes';
  readonly properties: Properties;
  readonly logical: LogicalType<Buffer> | undefined;
}

export interface ArrayType {
  readonly kind: 'array';
  readonly properties: Properties;
  readonly items: AvroType;
}

export interface MapType {
  readonly kind: 'map';
  readonly properties: Properties;
  readonly items: AvroType;
}

export interface UnionType {
  readonly kind: 'union';
  readonly branches: readonly AvroType[];
}

export interface Name {
  readonly name: string;
  /** Empty for the null namespace. */
  readonly namespace: string;
  readonly fullName: string;
}

export interface Definition extends Name {
  readonly properties: Properties;
  readonly doc: string | undefined;
  /** An alias in the type's own namespace has no dot. An alias in the null namespace starts with a dot. */
  readonly aliases: readonly string[];
}

export interface RecordType extends Definition {
  readonly kind: 'record';
  readonly isError: boolean;
  readonly fields: readonly Field[];
}

export interface Field {
  readonly name: string;
  readonly type: AvroType;
  readonly doc: string | undefined;
  readonly default: JsonNode | undefined;
  /** Undefined for ascending. */
  readonly order: string | undefined;
  readonly aliases: readonly string[];
  readonly properties: Properties;
}

export interface EnumType extends Definition {
  readonly kind: 'enum';
  readonly symbols: readonly string[];
  readonly default: string | undefined;
}

export interface FixedType extends Definition {
  readonly kind: 'fixed';
  readonly size: number;
  readonly logical: LogicalType<Buffer> | undefined;
}

export const primitiveKinds = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const;

export function isNamed(type: AvroType): type is NamedType {
  return type.kind === 'record' || type.kind === 'enum' || type.kind === 'fixed';
}

/** The name that identifies a type in a union: its full name, or its kind. */
export function nameOf(type: AvroType): string {
  return isNamed(type) ? type.fullName : type.kind;
}

/** Splits a name into namespace and short name. A dotted name contains its own namespace. Any other name is in `namespace`. */
export function splitName(text: string, namespace: string): Name {
  const dot = text.lastIndexOf('.');
  const name = text.slice(dot + 1);
  const own = dot < 0 ? namespace : text.slice(0, dot);
  return { name, namespace: own, fullName: own === '' ? name : `${own}.${name}` };
}

/** Describes a type for a message, in a few words: `record Order`, `array of int`, `union [null, string]`. */
export function describeType(type: AvroType): string {
  if (isNamed(type)) return `${type.kind} ${type.fullName}`;
  if (type.kind === 'union') return `union [${listSome(type.branches, nameOf)}]`;
  return type.kind === 'array' || type.kind === 'map' ? `${type.kind} of ${nameOf(type.items)}` : type.kind;
}

/** Formats the first few items as a comma-separated list, for use in a message. */
export function listSome<Item>(items: readonly Item[], format: (item: Item) => string = String): string {
  const shown = 8;
  return items.slice(0, shown).map(format).join(', ') + (items.length > shown ? ` and ${items.length - shown} more` : '');
}

/**
 * Returns a function that builds a lookup table for a type on first use, and caches the table. A schema that is only stored or compared
 * thus needs no memory for such tables.
 */
export function perType<Type extends AvroType, Table>(create: (type: Type) => Table): (type: Type) => Table {
  const tables = new WeakMap<Type, Table>();
  return (type) => {
    return getOrInsert(tables, type, () => create(type));
  };
}

export const fieldsByName = perType(({ fields }: RecordType) => new Map(fields.map((field) => [field.name, field])));
export const symbolIndexes = perType(({ symbols }: EnumType) => new Map(symbols.map((symbol, index) => [symbol, index])));

/** Whether an integer is in the range of `int` or `long`. */
export function fitsInteger(kind: IntegerType['kind'], value: bigint): boolean {
  return BigInt.asIntN(kind === 'int' ? 32 : 64, value) === value;
}
