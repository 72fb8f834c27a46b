/** Writes a FileDescriptorProto as protoc does. The field numbers are those of google/protobuf/descriptor.proto. */
import type { Steps } from '#util';
import {
  type Definition,
  Enum,
  editions,
  type Field,
  type Message,
  type Named,
  type Oneof,
  type ProtoFile,
  type Service,
} from '../definitions.ts';
import { Writer, wireTypes } from '../payload/wire.ts';
import { labels, typeCodes, visibilities } from './codes.ts';

/**
 * Writes the descriptor of a file. An option is omitted if the schema does not import its definition, because its field number is then
 * unknown.
 * @param file a linked file
 */
export function writeDescriptor(file: ProtoFile, name: string): Steps<Buffer> {
  return new DescriptorWriter().file(file, name);
}

class DescriptorWriter {
  readonly #writer = new Writer();
  #count = 0;

  *file(file: ProtoFile, name: string): Steps<Buffer> {
    const imports = file.imports.filter(({ modifier }) => modifier !== 'option');
    this.#text(1, name);
    this.#text(2, file.package || undefined);
    yield* this.#each(3, imports, ({ path }) => void this.#writer.raw(Buffer.from(path)));
    yield* this.#each(4, file.messages, (message) => this.#message(message));
    yield* this.#each(5, file.enums, (type) => this.#enum(type));
    yield* this.#each(6, file.services, (service) => this.#service(service));
    yield* this.#each(7, file.extensions, (field) => this.#field(field));
    this.#options(8, file);
    for (const [index, { modifier }] of imports.entries())
      if (modifier !== undefined) this.#integer(modifier === 'public' ? 10 : 11, index);
    this.#text(12, file.isProto2 ? undefined : file.syntax);
    this.#integer(14, editions.get(file.edition ?? ''));
    for (const { path, modifier } of file.imports) if (modifier === 'option') this.#text(15, path);
    return this.#writer.finish();
  }

  *#each<Item>(number: number, items: readonly Item[], write: (item: Item) => Steps<void> | undefined): Steps<void> {
    for (const item of items) {
      const start = this.#writer.startLength(number);
      const steps = write(item);
      if (steps !== undefined) yield* steps;
      this.#writer.endLength(start);
      if (++this.#count % 100 === 0) yield;
    }
  }

  #text(number: number, value: string | Buffer | undefined): undefined {
    if (value !== undefined) this.#writer.tag(number, wireTypes.length).lengthAndBytes(value);
  }

  #integer(number: number, value: number | undefined): undefined {
    if (value !== undefined) this.#writer.tag(number, wireTypes.varint).varint64(value);
  }

  #options(number: number, { encodedOptions }: Definition): undefined {
    if (encodedOptions?.length) this.#text(number, encodedOptions);
  }

  *#message(message: Message): Steps<void> {
    const oneofIndexes = new Map<Oneof | Field, number>(message.oneofs.map((oneof, index) => [oneof, index]));
    // A descriptor represents each proto3 optional field as a synthetic oneof with only that field.
    const optionalFields = message.fields.filter(isProto3Optional);
    for (const field of optionalFields) oneofIndexes.set(field, oneofIndexes.size);
    this.#text(1, message.name);
    yield* this.#each(2, message.fields, (field) => this.#field(field, oneofIndexes.get(field.oneof ?? field)));
    yield* this.#each(3, message.messages, (nested) => this.#message(nested));
    yield* this.#each(4, message.enums, (type) => this.#enum(type));
    yield* this.#each(5, message.extensionRanges, (range) => {
      this.#integer(1, range.from);
      this.#integer(2, range.to + 1);
      return this.#options(3, range);
    });
    yield* this.#each(6, message.extensions, (field) => this.#field(field));
    this.#options(7, message);
    yield* this.#each(8, message.oneofs, (oneof) => {
      this.#text(1, oneof.name);
      return this.#options(2, oneof);
    });
    const names = new Set<string>();
    yield* this.#each(8, optionalFields, (field) => {
      let name = field.name.startsWith('_') ? field.name : `_${field.name}`;
      while (message.members.has(name) || names.has(name)) name = `X${name}`;
      names.add(name);
      return this.#text(1, name);
    });
    yield* this.#reservedAndVisibility(message, 9);
  }

  #field(field: Field, oneofIndex?: number): undefined {
    const otherType = field.enum ? typeCodes.enum : field.isGroup ? typeCodes.group : typeCodes.message;
    this.#text(1, field.name);
    this.#text(2, field.extendeeName && nameOf(field.extendee, field.extendeeName));
    this.#integer(3, field.number);
    this.#integer(4, labels.indexOf(field.label ?? 'optional'));
    this.#integer(5, field.scalar?.code ?? ((field.message ?? field.enum) && otherType));
    this.#text(6, field.scalar ? undefined : nameOf(field.message ?? field.enum, field.typeName));
    this.#text(7, field.defaultValue);
    this.#options(8, field);
    this.#integer(9, oneofIndex);
    this.#text(10, field.jsonName);
    this.#integer(17, isProto3Optional(field) ? 1 : undefined);
  }

  *#enum(type: Enum): Steps<void> {
    this.#text(1, type.name);
    yield* this.#each(2, type.values, (value) => {
      this.#text(1, value.name);
      this.#integer(2, value.number);
      return this.#options(3, value);
    });
    this.#options(3, type);
    yield* this.#reservedAndVisibility(type, 4);
  }

  /**
   * Writes the reserved ranges, the reserved names and the visibility as three consecutive descriptor fields.
   * @param number the field number of the first field
   */
  *#reservedAndVisibility(type: Message | Enum, number: number): Steps<void> {
    yield* this.#each(number, type.reservedRanges, ({ from, to }) => {
      this.#integer(1, from);
      return this.#integer(2, type instanceof Enum ? to : to + 1);
    });
    yield* this.#each(number + 1, type.reservedNames, (name) => void this.#writer.raw(Buffer.from(name)));
    this.#integer(number + 2, type.visibility && visibilities.indexOf(type.visibility));
  }

  *#service(service: Service): Steps<void> {
    this.#text(1, service.name);
    yield* this.#each(2, service.methods, (method) => {
      this.#text(1, method.name);
      for (const [side, { message, typeName }] of method.types.entries()) this.#text(2 + side, nameOf(message, typeName));
      this.#options(4, method);
      for (const [side, { isStream }] of method.types.entries()) if (isStream) this.#integer(5 + side, 1);
      return undefined;
    });
    this.#options(3, service);
  }
}

const isProto3Optional = (field: Field) => field.label === 'optional' && field.file.syntax === 'proto3';
const nameOf = (type: Named | undefined, written: string) => (type === undefined ? written : `.${type.fullName}`);
