import { errorName } from '../errors.ts';
import { createDefaultFactory } from './defaults.ts';
import type { Field, Fields } from './fields.ts';
import type { Reader } from './reader.ts';
import { decodeFields } from './specialized.ts';
import { createDeduplicator } from './unique.ts';
import { includesVersion } from './versions.ts';

/** Decodes one field or message. */
export type DecodeFunction = (reader: Reader) => unknown;

/** Context for encoding or decoding a field: the message version, the encoding, and the field's path for error messages. */
export interface FieldContext {
  readonly version: number;
  readonly flexible: boolean;
  readonly path: string;
}

interface TaggedField {
  readonly name: string;
  readonly decode: DecodeFunction;
}

/**
 * Creates a function that decodes a message in one version. Everything that depends on the version is decided here, so that decoding
 * itself is fast.
 */
export function compileDecoder(fields: Fields, version: number, flexible: boolean): DecodeFunction {
  return createStructDecoder(fields, { version, flexible, path: '' });
}

function createStructDecoder(fields: Fields, context: FieldContext): DecodeFunction {
  const names = Object.keys(fields);
  const tagged: (TaggedField | undefined)[] = [];
  const decoders = names.map((name): DecodeFunction => {
    const field = fields[name]!;
    if (!includesVersion(field.versions, context.version)) return createDefaultFactory(field);
    const inner = { ...context, path: context.path === '' ? name : `${context.path}.${name}` };
    if (!isTagged(field, context)) return createFieldDecoder(field, inner);
    tagged[field.tag!] = { name, decode: createTaggedFieldDecoder(field, inner) };
    return createDefaultFactory(field);
  });
  const decode = decodeFields(names, decoders);
  if (!context.flexible) return decode;
  return (reader) => {
    const value = decode(reader);
    decodeTaggedFields(reader, value, tagged);
    return value;
  };
}

/** Decodes the tagged fields at the end of a struct. Unknown tags are skipped. */
function decodeTaggedFields(reader: Reader, value: Record<string, unknown>, tagged: readonly (TaggedField | undefined)[]): void {
  const count = reader.unsignedVarint();
  if (count > 0) reader.meter?.addElements(count);
  for (let i = 0; i < count; i++) {
    const tag = reader.unsignedVarint();
    const size = reader.unsignedVarint();
    const field = tagged[tag];
    if (field === undefined) {
      reader.skip(size);
      continue;
    }
    const outerEnd = reader.end;
    const end = reader.position + size;
    if (end > outerEnd) reader.fail(`the tagged field ${field.name} has ${size} bytes, which is more than the message has`);
    reader.end = end;
    value[field.name] = field.decode(reader);
    if (reader.position !== end) reader.fail(`the tagged field ${field.name} is shorter than its size`);
    reader.end = outerEnd;
  }
}

/**
 * Creates the decoder of a tagged field. In a tagged field, the null marker of a nullable struct is a varint (0 or 1). In other fields, it
 * is an int8 (-1 or 1).
 */
function createTaggedFieldDecoder(field: Field, context: FieldContext): DecodeFunction {
  if (field.kind !== 'struct' || !isNullable(field, context.version)) return createFieldDecoder(field, context);
  const decode = createStructDecoder(field.fields!, context);
  return (reader) => (reader.unsignedVarint() === 0 ? null : decode(reader));
}

function createFieldDecoder(field: Field, context: FieldContext): DecodeFunction {
  const nullable = isNullable(field, context.version);
  const compact = context.flexible && !field.neverFlexible;
  switch (field.kind) {
    case 'int8':
      return (reader) => reader.int8();
    case 'int16':
      return (reader) => reader.int16();
    case 'int32':
      return (reader) => reader.int32();
    case 'int64':
      return (reader) => reader.int64();
    case 'uint16':
      return (reader) => reader.uint16();
    case 'float64':
      return (reader) => reader.float64();
    case 'bool':
      return (reader) => reader.bool();
    case 'uuid':
      return (reader) => reader.uuid();
    case 'errorCode':
      return (reader) => errorName(reader.int16());
    case 'string':
      return createStringDecoder(field, nullable, compact);
    case 'bytes':
    case 'records':
      if (compact) return nullable ? (reader) => reader.compactNullableBytes() : (reader) => reader.compactBytes();
      return nullable ? (reader) => reader.nullableBytes() : (reader) => reader.bytes();
    case 'array':
      return createArrayDecoder(field, nullable, context);
    case 'struct': {
      const decode = createStructDecoder(field.fields!, context);
      return nullable ? (reader) => (reader.int8() < 0 ? null : decode(reader)) : decode;
    }
  }
}

function createStringDecoder({ stringKind = 'text' }: Field, nullable: boolean, compact: boolean): DecodeFunction {
  return (reader) => {
    let text: string | null;
    if (compact) text = nullable ? reader.compactNullableString() : reader.compactString();
    else text = nullable ? reader.nullableString() : reader.string();
    return text === null || reader.meter === undefined ? text : reader.meter.addString(stringKind, text);
  };
}

function createArrayDecoder(field: Field, nullable: boolean, context: FieldContext): DecodeFunction {
  const element = field.element!;
  const deduplicate = createDeduplicator(field, context.version);
  const decode = createFieldDecoder(element, { ...context, path: `${context.path}[]` });
  const { flexible, path } = context;
  // Count at least one byte for each element. Otherwise, a short frame could declare a huge number of elements.
  const elementBytes = Math.max(1, minEncodedBytes(element, context));
  return (reader) => {
    const count = flexible ? reader.unsignedVarint() - 1 : reader.int32();
    if (count === -1 && nullable) return null;
    reader.checkElementCount(count, elementBytes, path);
    const values = new Array<unknown>(count);
    for (let i = 0; i < count; i++) values[i] = decode(reader);
    return deduplicate === undefined || count < 2 ? values : deduplicate(values);
  };
}

/** Returns the minimum encoded size of a field in bytes. */
function minEncodedBytes(field: Field, context: { readonly version: number; readonly flexible: boolean }): number {
  const compact = context.flexible && !field.neverFlexible;
  switch (field.kind) {
    case 'int8':
    case 'bool':
      return 1;
    case 'int16':
    case 'uint16':
    case 'errorCode':
      return 2;
    case 'int32':
      return 4;
    case 'int64':
    case 'float64':
      return 8;
    case 'uuid':
      return 16;
    case 'string':
      return compact ? 1 : 2;
    case 'bytes':
    case 'records':
    case 'array':
      return compact ? 1 : 4;
    case 'struct': {
      if (isNullable(field, context.version)) return 1;
      const inner = Object.values(field.fields!).filter((one) => includesVersion(one.versions, context.version) && !isTagged(one, context));
      return inner.reduce((sum, one) => sum + minEncodedBytes(one, context), context.flexible ? 1 : 0);
    }
  }
}

export function isNullable(field: Field, version: number): boolean {
  return field.nullable !== undefined && includesVersion(field.nullable, version);
}

/** Returns true if the field is a tagged field in this version. */
export function isTagged(field: Field, { version, flexible }: { readonly version: number; readonly flexible: boolean }): boolean {
  return flexible && field.taggedVersions !== undefined && includesVersion(field.taggedVersions, version);
}
