/** Reads a FileDescriptorProto. The field numbers are those of google/protobuf/descriptor.proto. */
import { getOrInsert, type Steps } from '#util';
import { quote } from '../../json-text/index.ts';
import { invalidSchema } from '../../model/errors.ts';
import {
  type Container,
  type Definition,
  Enum,
  EnumValue,
  editions,
  Field,
  type Import,
  isIdentifier,
  Message,
  Method,
  maxFieldNumber,
  NumberRange,
  Oneof,
  type ProtoFile,
  Service,
  toCamelCase,
  word,
} from '../definitions.ts';
import { protobufLimits } from '../limits.ts';
import { scalarsByCode } from '../payload/scalars.ts';
import { checkDepth, Mismatch, Reader, wireTypes } from '../payload/wire.ts';
import { parseFloatingPoint, unescapeBytes } from '../text/literals.ts';
import { labels, typeCodes, visibilities } from './codes.ts';

/**
 * Whether the text is a descriptor in base64. A .proto file never matches, because it always contains a character that is not valid in
 * base64.
 */
export function isDescriptor(text: string): boolean {
  return !/[^\w+/=\r\n-]/.test(text) && /^[A-Za-z\d]/.test(text);
}

/**
 * Reads a FileDescriptorProto. Accepts only what a .proto file can express, because the registry stores the schema as .proto text. @throws
 * RegistryError
 */
export function* readDescriptor(file: ProtoFile): Steps<void> {
  file.isDescriptor = true;
  try {
    yield* new DescriptorReader(file).read();
  } catch (exception) {
    if (!(exception instanceof Mismatch)) throw exception;
    throw invalidSchema(`the schema is neither a .proto file nor a valid FileDescriptorProto in base64: ${exception.reason}.`, '', 0);
  }
}

/** The fields of one message of the descriptor. */
class Fields {
  readonly values = new Map<number, (number | Buffer)[]>();

  integer(number: number): number | undefined {
    return this.values.get(number)?.findLast((value) => typeof value === 'number');
  }

  /** A repeated field, packed or not. */
  integers(number: number): number[] {
    const integers: number[] = [];
    for (const value of this.values.get(number) ?? []) {
      if (typeof value === 'number') integers.push(value);
      else for (const reader = new Reader(value); reader.at < reader.end;) integers.push(reader.varint());
    }
    return integers;
  }

  list(number: number): Buffer[] {
    return this.values.get(number)?.filter((value) => typeof value !== 'number') ?? [];
  }

  bytes(number: number): Buffer | undefined {
    return this.values.get(number)?.findLast((value) => typeof value !== 'number');
  }

  text(number: number): string {
    return this.bytes(number)?.toString() ?? '';
  }

  get name(): string {
    const name = this.text(1);
    return isIdentifier(name) ? name : fail(`${quote(name)} is not a valid name`);
  }

  /** Reads a field that contains a type name, which may have dots. */
  typeName(number: number): string {
    const name = this.text(number);
    const isValid = name.length <= protobufLimits.maxNameLength + 1 && /^\.?[A-Za-z_]\w*(\.[A-Za-z_]\w*)*$/.test(name);
    return isValid ? name : fail(`${quote(name)} is not a valid name`);
  }

  withOptions<Target extends Definition>(number: number, target: Target): Target {
    if (this.values.has(number)) target.encodedOptions = Buffer.concat(this.list(number));
    return target;
  }
}

class DescriptorReader {
  readonly #file: ProtoFile;
  #work = 0;

  constructor(file: ProtoFile) {
    this.#file = file;
  }

  *read(): Steps<void> {
    const file = this.#file;
    const fields = yield* this.#split(Buffer.from(file.source, 'base64'));
    if (![1, 2, 3, 4, 5, 12].some((number) => fields.bytes(number) !== undefined)) fail('it has no name and no definitions');
    const syntax = fields.text(12) || 'proto2';
    file.syntax =
      syntax === 'proto2' || syntax === 'proto3' || syntax === 'editions' ? syntax : fail(`the syntax ${quote(syntax)} is unknown`);
    if (syntax === 'editions')
      file.edition = [...editions].find(([, code]) => code === fields.integer(14))?.[0] ?? fail(`edition ${fields.integer(14)} is unknown`);
    if (fields.text(2) !== '') file.package = fields.typeName(2).replace(/^\./, '');
    fields.withOptions(8, file);
    const [publicImports, weakImports] = [new Set(fields.integers(10)), new Set(fields.integers(11))];
    for (const number of [3, 15]) {
      for (const [index, path] of fields.list(number).entries()) {
        const modifier: Import['modifier'] = publicImports.has(index) ? 'public' : weakImports.has(index) ? 'weak' : undefined;
        file.imports.push({ path: path.toString(), modifier: number === 15 ? 'option' : modifier, at: 0 });
        if (this.#needsPause()) yield;
      }
    }
    for (const bytes of fields.list(4)) yield* this.#message(bytes, file, 1);
    for (const bytes of fields.list(5)) yield* this.#enum(bytes, file);
    for (const bytes of fields.list(6)) yield* this.#service(bytes);
    for (const bytes of fields.list(7)) file.extensions.push(this.#field(yield* this.#split(bytes), file, true));
  }

  #needsPause(): boolean {
    return ++this.#work % 1000 === 0;
  }

  *#split(bytes: Buffer): Steps<Fields> {
    const fields = new Fields();
    const reader = new Reader(bytes);
    for (;;) {
      if (this.#needsPause()) yield;
      const tag = reader.tag();
      if (tag === 0) return fields;
      const wireType = tag & 7;
      if (wireType !== wireTypes.varint && wireType !== wireTypes.length) fail(`field ${tag >>> 3} has the wrong wire type`);
      const value = wireType === wireTypes.varint ? reader.varint() | 0 : reader.lengthAndBytes();
      getOrInsert(fields.values, tag >>> 3, () => []).push(value);
    }
  }

  *#message(bytes: Buffer, container: Container, depth: number): Steps<void> {
    const fields = yield* this.#split(bytes);
    checkDepth(depth);
    const message = fields.withOptions(7, new Message(fields.name, container, 0));
    message.visibility = this.#visibility(fields.integer(11));
    container.messages.push(message);
    const oneofs: Oneof[] = [];
    for (const bytes of fields.list(8)) {
      const oneof = yield* this.#split(bytes);
      oneofs.push(oneof.withOptions(2, new Oneof(oneof.name, message, 0)));
    }
    for (const bytes of fields.list(2)) {
      const source = yield* this.#split(bytes);
      const field = this.#field(source, message, false);
      const oneofIndex = source.integer(9);
      message.fields.push(field);
      if (oneofIndex === undefined || source.integer(17)) continue;
      if (source.integer(4) === labels.indexOf('repeated') || field.label === 'required')
        fail(`field ${field.name} of a oneof has a label`);
      field.label = undefined;
      field.oneof = oneofs[oneofIndex] ?? fail(`field ${field.name} is in a oneof that does not exist`);
      field.oneof.fields.push(field);
    }
    // Skip oneofs that have no fields. These are the synthetic oneofs of proto3 optional fields.
    for (const oneof of oneofs) if (oneof.fields.length > 0) message.oneofs.push(oneof);
    for (const bytes of fields.list(3)) yield* this.#message(bytes, message, depth + 1);
    for (const bytes of fields.list(4)) yield* this.#enum(bytes, message);
    for (const bytes of fields.list(6)) message.extensions.push(this.#field(yield* this.#split(bytes), message, true));
    for (const bytes of fields.list(5)) {
      const range = yield* this.#split(bytes);
      message.extensionRanges.push(range.withOptions(3, rangeOf(range, message)));
    }
    yield* this.#reserved(message, fields.list(9), fields.list(10));
  }

  #field(source: Fields, container: Container, isExtension: boolean): Field {
    const file = this.#file;
    const field = source.withOptions(8, new Field(source.name, container, 0));
    field.number = source.integer(3) ?? 0;
    if (field.number < 1 || field.number > maxFieldNumber) fail(`field ${field.name} has the invalid number ${field.number}`);
    const label = labels[source.integer(4) ?? 0] ?? 'optional';
    field.label = label !== 'optional' || file.isProto2 || source.integer(17) ? label : undefined;
    const type = source.integer(5) ?? 0;
    field.scalar = scalarsByCode.get(type);
    if (field.scalar === undefined) field.typeName = source.typeName(6);
    field.isGroup = type === typeCodes.group && file.syntax !== 'editions';
    if (isExtension) field.extendeeName = source.typeName(2);
    const defaultValue = source.bytes(7);
    if (defaultValue !== undefined) field.options.push({ path: ['default'], value: defaultOf(field, defaultValue), at: 0 });
    const jsonName = source.bytes(10);
    if (jsonName !== undefined && !isExtension && jsonName.toString() !== toCamelCase(field.name))
      field.options.push({ path: ['json_name'], value: { kind: 'string', bytes: jsonName }, at: 0 });
    return field;
  }

  *#enum(bytes: Buffer, container: Container): Steps<void> {
    const fields = yield* this.#split(bytes);
    const type = fields.withOptions(3, new Enum(fields.name, container, 0));
    type.visibility = this.#visibility(fields.integer(6));
    container.enums.push(type);
    for (const bytes of fields.list(2)) {
      const source = yield* this.#split(bytes);
      const value = source.withOptions(3, new EnumValue(source.name, container, 0));
      if (value.name === 'option' || value.name === 'reserved') fail(`an enum value cannot have the name "${value.name}"`);
      value.number = source.integer(2) ?? 0;
      type.values.push(value);
    }
    yield* this.#reserved(type, fields.list(4), fields.list(5));
  }

  *#reserved(type: Message | Enum, ranges: readonly Buffer[], names: readonly Buffer[]): Steps<void> {
    for (const bytes of ranges) type.reservedRanges.push(rangeOf(yield* this.#split(bytes), type));
    for (const name of names) {
      type.reservedNames.push(name.toString());
      if (this.#needsPause()) yield;
    }
  }

  *#service(bytes: Buffer): Steps<void> {
    const fields = yield* this.#split(bytes);
    const service = fields.withOptions(3, new Service(fields.name, this.#file, 0));
    this.#file.services.push(service);
    for (const bytes of fields.list(2)) {
      const source = yield* this.#split(bytes);
      const method = source.withOptions(4, new Method(source.name, this.#file, 0));
      for (const side of [0, 1]) method.types.push({ typeName: source.typeName(2 + side), isStream: Boolean(source.integer(5 + side)) });
      service.methods.push(method);
    }
  }

  #visibility(code: number | undefined) {
    return Number(this.#file.edition) >= 2024 ? visibilities[code ?? 0] : undefined;
  }
}

/** Reads a number range from a descriptor. There, the end of the range is inclusive for an enum, but exclusive for a message. */
function rangeOf(fields: Fields, type: Message | Enum): NumberRange {
  const isEnum = type instanceof Enum;
  const range = new NumberRange(type.file, 0);
  range.from = fields.integer(1) ?? 0;
  range.to = isEnum ? (fields.integer(2) ?? 0) : Math.min((fields.integer(2) ?? 0) - 1, maxFieldNumber);
  return range.to < range.from || (!isEnum && range.from < 1) ? fail(`the range from ${range.from} to ${range.to} is invalid`) : range;
}

function defaultOf({ name, scalar }: Field, source: Buffer) {
  const bytes = scalar?.name === 'string' ? source : scalar?.name === 'bytes' ? unescapeBytes(source) : undefined;
  if (bytes !== undefined) return { kind: 'string', bytes } as const;
  const text = source.toString();
  const isWord = isIdentifier(text) || (text.length <= protobufLimits.maxNameLength && parseFloatingPoint(text) !== undefined);
  return isWord ? word(text) : fail(`field ${name} has the invalid default ${quote(text)}`);
}

function fail(reason: string): never {
  throw new Mismatch(reason);
}
