import { shortText } from '#util';
import { type ErrorName, errorCode, KafkaError } from '../errors.ts';
import { type FieldContext, isNullable, isTagged } from './decoder.ts';
import { createDefaultCheck, createDefaultFactory } from './defaults.ts';
import type { Field, Fields } from './fields.ts';
import { encodeFields } from './specialized.ts';
import { includesVersion } from './versions.ts';
import { Writer } from './writer.ts';

/** Maximum length of an error message in characters. This is enough to list about 20 partitions. */
const maxErrorMessageLength = 1_000;
/**
 * Maximum total length of all error messages in one response. The limit is needed because a request can cause the same error for each of
 * 100,000 partitions.
 */
const maxErrorMessagesLength = 1_000_000;

/** Encodes one field or message. */
export type EncodeFunction = (writer: Writer, value: never) => void;

/** Encodes a message, and yields between the elements of its lists. */
export type SteppedEncodeFunction = (writer: Writer, value: never) => Generator<void, void, void>;

interface FieldEncoder {
  readonly name: string;
  readonly encode: EncodeFunction;
}

interface TaggedField extends FieldEncoder {
  readonly tag: number;
  readonly isDefault: (value: unknown) => boolean;
}

/**
 * Creates a function that encodes a message in one version.
 * @param owner name of the message, for error messages
 */
export function compileEncoder(fields: Fields, version: number, flexible: boolean, owner: string): EncodeFunction {
  return createStructEncoder(fields, { version, flexible, path: owner });
}

/** Like {@link compileEncoder}, but the function yields between the elements of all lists of structs. */
export function compileSteppedEncoder(fields: Fields, version: number, flexible: boolean, owner: string): SteppedEncodeFunction {
  return createSteppedEncoder(fields, { version, flexible, path: owner });
}

/** A part of a struct: consecutive fields that are encoded without yielding, optionally followed by one list of structs. */
interface StructPart {
  readonly encodePlain: EncodeFunction;
  readonly list?: FieldEncoder & { readonly encodeElement: EncodeFunction | SteppedEncodeFunction };
}

function createSteppedEncoder(fields: Fields, context: FieldContext): SteppedEncodeFunction {
  const { fieldEncoders, tagged } = createFieldEncoders(fields, context);
  const parts: StructPart[] = [];
  let plain: FieldEncoder[] = [];
  for (const encoder of fieldEncoders) {
    const field = fields[encoder.name]!;
    if (!isListOfStructs(field, context)) {
      plain.push(encoder);
      continue;
    }
    const element = field.element!;
    const inner = { ...context, path: `${context.path}.${encoder.name}[]` };
    const hasLists = Object.values(element.fields!).some((nested) => isListOfStructs(nested, context));
    const encodeElement = hasLists ? createSteppedEncoder(element.fields!, inner) : createFieldEncoder(element, inner);
    parts.push({ encodePlain: combineEncoders(plain), list: { ...encoder, encodeElement } });
    plain = [];
  }
  parts.push({ encodePlain: combineEncoders(plain) });
  return function* (writer, value: Record<string, never>) {
    // Use an index loop, because in a generator, for-of allocates an object for each element.
    for (let part = 0; part < parts.length; part++) {
      const { encodePlain, list } = parts[part]!;
      encodePlain(writer, value as never);
      if (list === undefined) continue;
      const elements = value[list.name] as readonly never[] | null | undefined;
      if (elements === null || elements === undefined) {
        list.encode(writer, elements as never);
        continue;
      }
      encodeLength(writer, elements.length, context);
      for (let index = 0; index < elements.length; index++) {
        if (index > 0) yield;
        const steps = list.encodeElement(writer, elements[index]!);
        if (steps !== undefined) yield* steps;
      }
    }
    if (context.flexible) encodeTaggedFields(writer, value, tagged);
  };
}

function isListOfStructs({ element, versions }: Field, { version }: FieldContext): boolean {
  return element?.kind === 'struct' && includesVersion(versions, version);
}

function combineEncoders(encoders: readonly FieldEncoder[]): EncodeFunction {
  const names = encoders.map(({ name }) => name);
  return encodeFields(
    names,
    encoders.map(({ encode }) => encode),
  );
}

function createFieldEncoders(fields: Fields, context: FieldContext): { fieldEncoders: FieldEncoder[]; tagged: TaggedField[] } {
  const fieldEncoders: FieldEncoder[] = [];
  const tagged: TaggedField[] = [];
  for (const [name, field] of Object.entries(fields)) {
    const inner = { ...context, path: `${context.path}.${name}` };
    if (!includesVersion(field.versions, context.version)) {
      if (!field.ignorable) fieldEncoders.push({ name, encode: rejectUnsupportedValue(field, inner) });
    } else if (isTagged(field, context)) {
      tagged.push({ name, tag: field.tag!, isDefault: createDefaultCheck(field), encode: createTaggedFieldEncoder(field, inner) });
    } else {
      fieldEncoders.push({ name, encode: encodeMissingAsDefault(field, createFieldEncoder(field, inner)) });
    }
  }
  tagged.sort((a, b) => a.tag - b.tag);
  return { fieldEncoders, tagged };
}

function createStructEncoder(fields: Fields, context: FieldContext): EncodeFunction {
  const { fieldEncoders, tagged } = createFieldEncoders(fields, context);
  const encode = combineEncoders(fieldEncoders);
  if (!context.flexible) return encode;
  return (writer, value: Record<string, never>) => {
    encode(writer, value as never);
    encodeTaggedFields(writer, value, tagged);
  };
}

/** Encodes the default value if the field is missing in the object. */
function encodeMissingAsDefault(field: Field, encode: EncodeFunction): EncodeFunction {
  const makeDefault = createDefaultFactory(field);
  return (writer, value) => encode(writer, value === undefined ? (makeDefault() as never) : value);
}

/**
 * Creates the encoder for a field that does not exist in this version. The encoder accepts only the default value, because any other value
 * would be lost.
 */
function rejectUnsupportedValue(field: Field, context: FieldContext): EncodeFunction {
  const isDefault = createDefaultCheck(field);
  return (_writer, value) => {
    if (!isDefault(value))
      throw new KafkaError('UNSUPPORTED_VERSION', `the field ${context.path} is not supported in version ${context.version}`);
  };
}

/**
 * A pool of writers for the values of tagged fields. Each value is encoded with a separate writer, because its size must be written before
 * the value. The writers are reused, because creating a writer takes longer than encoding a small field.
 */
const spareWriters: Writer[] = [];

function encodeTaggedFields(writer: Writer, value: Record<string, never>, tagged: readonly TaggedField[]): void {
  if (tagged.every(({ name, isDefault }) => isDefault(value[name]))) {
    writer.unsignedVarint(0);
    return;
  }
  const present = tagged.filter(({ name, isDefault }) => !isDefault(value[name]));
  writer.unsignedVarint(present.length);
  for (const { tag, name, encode } of present) {
    const inner = spareWriters.pop() ?? new Writer();
    encode(inner, value[name]!);
    writer.unsignedVarint(tag);
    writer.unsignedVarint(inner.size);
    writer.moveFrom(inner);
    spareWriters.push(inner);
  }
}

/** Creates the encoder of a tagged field. In a tagged field, the null marker of a nullable struct is a varint (0 or 1). */
function createTaggedFieldEncoder(field: Field, context: FieldContext): EncodeFunction {
  if (field.kind !== 'struct' || !isNullable(field, context.version)) return createFieldEncoder(field, context);
  const encode = createStructEncoder(field.fields!, context);
  return (writer, value) => {
    writer.unsignedVarint(value === null ? 0 : 1);
    if (value !== null) encode(writer, value);
  };
}

function createFieldEncoder(field: Field, context: FieldContext): EncodeFunction {
  const nullable = isNullable(field, context.version);
  const compact = context.flexible && !field.neverFlexible;
  switch (field.kind) {
    case 'int8':
      return (writer, value) => writer.int8(value);
    case 'int16':
      return (writer, value) => writer.int16(value);
    case 'int32':
      return (writer, value) => writer.int32(value);
    case 'int64':
      return (writer, value) => writer.int64(value);
    case 'uint16':
      return (writer, value) => writer.uint16(value);
    case 'float64':
      return (writer, value) => writer.float64(value);
    case 'bool':
      return (writer, value) => writer.bool(value);
    case 'uuid':
      return (writer, value) => writer.uuid(value);
    case 'errorCode':
      return (writer, value: ErrorName) => writer.errorCode(errorCode(value));
    case 'string': {
      const encode = createStringEncoder(nullable, compact, context);
      return /\.(errorMessage|\w+ErrorMessage)$/.test(context.path) ? truncateMessages(encode, nullable) : encode;
    }
    case 'bytes':
    case 'records':
      if (nullable) {
        return compact ? (writer, value) => writer.compactNullableBytes(value) : (writer, value) => writer.nullableBytes(value);
      }
      return rejectNull(context, compact ? (writer, value) => writer.compactBytes(value) : (writer, value) => writer.bytes(value));
    case 'array':
      return createArrayEncoder(field.element!, nullable, context);
    case 'struct': {
      const encode = createStructEncoder(field.fields!, context);
      return nullable ? createNullableStructEncoder(encode) : rejectNull(context, encode);
    }
  }
}

function createStringEncoder(nullable: boolean, compact: boolean, context: FieldContext): EncodeFunction {
  if (nullable) return compact ? (writer, value) => writer.compactNullableString(value) : (writer, value) => writer.nullableString(value);
  return rejectNull(context, compact ? (writer, value) => writer.compactString(value) : (writer, value) => writer.string(value));
}

/**
 * Wraps an encoder so that it truncates error messages. A message may quote a very long string from the request. Without truncation, the
 * response could not be encoded, and the client would not learn about the error. If a response has too many messages, the later errors have
 * only their codes.
 */
function truncateMessages(encode: EncodeFunction, nullable: boolean): EncodeFunction {
  const omitted = nullable ? null : '';
  return (writer, value: string | null) => {
    const message = value && (writer.errorMessageLength < maxErrorMessagesLength ? shortText(value, maxErrorMessageLength) : omitted);
    writer.errorMessageLength += message?.length ?? 0;
    encode(writer, message as never);
  };
}

function createArrayEncoder(element: Field, nullable: boolean, context: FieldContext): EncodeFunction {
  const encode = createFieldEncoder(element, { ...context, path: `${context.path}[]` });
  const { flexible } = context;
  const encodeValues: EncodeFunction = (writer, values: readonly never[]) => {
    encodeLength(writer, values.length, context);
    for (const value of values) encode(writer, value);
  };
  if (!nullable) return rejectNull(context, encodeValues);
  return (writer, values) => {
    if (values !== null) encodeValues(writer, values);
    else if (flexible) writer.unsignedVarint(0);
    else writer.int32(-1);
  };
}

function encodeLength(writer: Writer, length: number, { flexible }: FieldContext): void {
  if (flexible) writer.unsignedVarint(length + 1);
  else writer.int32(length);
}

function createNullableStructEncoder(encode: EncodeFunction): EncodeFunction {
  return (writer, value) => {
    writer.int8(value === null ? -1 : 1);
    if (value !== null) encode(writer, value);
  };
}

function rejectNull(context: FieldContext, encode: EncodeFunction): EncodeFunction {
  return (writer, value) => {
    if (value === null)
      throw new KafkaError('UNSUPPORTED_VERSION', `the field ${context.path} cannot be null in version ${context.version}`);
    encode(writer, value);
  };
}
