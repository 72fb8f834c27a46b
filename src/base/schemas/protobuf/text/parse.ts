import { type Steps, shortText } from '#util';
import {
  type Container,
  type Definition,
  Enum,
  EnumValue,
  editions,
  Field,
  isIdentifier,
  Message,
  Method,
  maxFieldNumber,
  maxInt32,
  NumberRange,
  nameOfMapEntry,
  Oneof,
  type ProtoFile,
  Service,
  word,
} from '../definitions.ts';
import { protobufLimits } from '../limits.ts';
import { scalars } from '../payload/scalars.ts';
import { OptionParser } from './parse-options.ts';
import { Tokens } from './tokens.ts';

/**
 * Parses the text of a file, and adds the definitions to the file. Checks only the grammar; the linker checks names and numbers. @throws
 * RegistryError
 */
export function parseText(file: ProtoFile): Steps<void> {
  return new Parser(file).parse();
}

class Parser {
  readonly #tokens: Tokens;
  readonly #options: OptionParser;
  readonly #file: ProtoFile;
  #depth = 0;

  constructor(file: ProtoFile) {
    this.#tokens = new Tokens(file.source);
    this.#options = new OptionParser(this.#tokens);
    this.#file = file;
  }

  *parse(): Steps<void> {
    const tokens = this.#tokens;
    const file = this.#file;
    if (tokens.next === '') tokens.unexpected('a .proto file');
    this.#syntax();
    while (tokens.next !== '') {
      if (tokens.needsPause()) yield;
      const { at } = tokens;
      if (tokens.accept(';') || this.#options.acceptStatement(file)) continue;
      if (tokens.accept('import')) {
        const modifier = tokens.acceptOneOf('public', 'weak', 'option');
        file.imports.push({ path: tokens.string('the path of a file').toString(), modifier, at });
        tokens.expect(';');
      } else if (tokens.accept('package')) {
        if (file.package !== '') tokens.fail('the file has two packages. Remove one.', at);
        if (tokens.next === '.') tokens.unexpected('the name of a package');
        file.package = tokens.name('the name of a package');
        tokens.expect(';');
      } else if (tokens.accept('service')) yield* this.#service();
      else yield* this.#definition(file) ?? tokens.unexpected('message, enum, service, extend, import, option or package');
    }
  }

  #syntax(): void {
    const tokens = this.#tokens;
    const keyword = tokens.acceptOneOf('syntax', 'edition');
    if (keyword === undefined) return;
    tokens.expect('=');
    const { at } = tokens;
    const value = tokens.string(`the ${keyword}`).toString();
    const known = keyword === 'syntax' ? ['proto2', 'proto3'] : [...editions.keys()];
    if (!known.includes(value))
      tokens.fail(`the ${keyword} ${JSON.stringify(shortText(value, 40))} is unknown. Use ${known.join(' or ')}.`, at);
    this.#file.syntax = keyword === 'syntax' ? (value as 'proto2' | 'proto3') : 'editions';
    if (keyword === 'edition') this.#file.edition = value;
    tokens.expect(';');
  }

  /**
   * Parses the statements in braces.
   * @param definition the definition to which option statements are added
   * @param statement a callback that parses each statement that is not an option
   */
  *#block(definition: Definition | undefined, statement: () => Steps<void> | undefined): Steps<void> {
    const tokens = this.#tokens;
    tokens.expect('{');
    while (!tokens.accept('}')) {
      if (tokens.needsPause()) yield;
      if (tokens.next === '') tokens.unexpected('"}"');
      if (tokens.accept(';') || (definition !== undefined && this.#options.acceptStatement(definition))) continue;
      const steps = statement();
      if (steps !== undefined) yield* steps;
    }
  }

  /** Parses a message, an enum or an `extend` block, if the next token starts one of these. */
  #definition(container: Container): Steps<void> | undefined {
    const tokens = this.#tokens;
    const mayHaveVisibility = this.#file.syntax === 'editions' && this.#file.edition !== '2023';
    const isType = mayHaveVisibility && ['message', 'enum'].includes(tokens.peek());
    const visibility = isType ? tokens.acceptOneOf('local', 'export') : undefined;
    const keyword = tokens.acceptOneOf('message', 'enum', 'extend');
    const { at } = tokens;
    if (keyword === undefined) return undefined;
    if (keyword === 'extend') {
      const extendeeName = tokens.name('the name of a message');
      return this.#block(undefined, () => this.#field(container, container.extensions, { extendeeName }));
    }
    const name = tokens.identifier(`the name of the ${keyword}`);
    if (keyword === 'message') return this.#message(Object.assign(new Message(name, container, at), { visibility }), container);
    const type = Object.assign(new Enum(name, container, at), { visibility });
    container.enums.push(type);
    return this.#block(type, () => (tokens.accept('reserved') ? this.#reserved(type) : this.#enumValue(type, container)));
  }

  *#message(message: Message, container: Container): Steps<void> {
    const tokens = this.#tokens;
    this.#addMessage(message, container);
    this.#depth++;
    yield* this.#block(message, () => {
      if (tokens.accept('reserved')) return this.#reserved(message);
      if (tokens.accept('extensions')) return this.#extensionRanges(message);
      if (tokens.accept('oneof')) return this.#oneof(message);
      return this.#definition(message) ?? this.#field(message, message.fields, {});
    });
    this.#depth--;
  }

  #addMessage(message: Message, container: Container): void {
    const { maxDepth } = protobufLimits;
    if (this.#depth === maxDepth) this.#tokens.fail(`messages are nested more than ${maxDepth} levels deep. Move some to the top level.`);
    container.messages.push(message);
  }

  #oneof(message: Message): Steps<void> {
    const { at } = this.#tokens;
    const oneof = new Oneof(this.#tokens.identifier('the name of the oneof'), message, at);
    message.oneofs.push(oneof);
    return this.#block(oneof, () => this.#field(message, message.fields, { oneof }));
  }

  /** Parses a field. If the field is a group, returns the steps that the caller must run to parse its body. Otherwise returns undefined. */
  #field(container: Container, fields: Field[], place: { oneof?: Oneof; extendeeName?: string }): Steps<void> | undefined {
    const tokens = this.#tokens;
    const { at } = tokens;
    const label = tokens.acceptOneOf('optional', 'required', 'repeated');
    const typeName = tokens.name('the type of a field');
    const entryTypes = typeName === 'map' && tokens.next === '<' ? this.#entryTypes() : undefined;
    if (entryTypes !== undefined && (label ?? place.oneof ?? place.extendeeName) !== undefined)
      tokens.fail('a map cannot have a label, be in a oneof, or be an extension. Put the map into a message of its own.', at);
    if (label !== undefined && place.oneof !== undefined) tokens.fail(`a field in a oneof cannot have a label. Remove "${label}".`, at);
    const name = tokens.identifier('the name of the field');
    const isGroup = typeName === 'group';
    const field = new Field(isGroup ? name.toLowerCase() : name, container, at);
    tokens.expect('=');
    field.number = tokens.integer('a field number', 1, maxFieldNumber);
    field.label = entryTypes === undefined ? label : 'repeated';
    field.isGroup = isGroup;
    field.oneof = place.oneof;
    field.extendeeName = place.extendeeName;
    setType(field, isGroup ? name : entryTypes === undefined ? typeName : nameOfMapEntry(name));
    this.#options.acceptList(field);
    fields.push(field);
    place.oneof?.fields.push(field);
    if (isGroup) {
      if (!/^[A-Z]/.test(name)) tokens.fail(`the name of group ${name} must start with a capital letter.`, at);
      return this.#message(new Message(name, container, at), container);
    }
    if (entryTypes !== undefined) this.#addMessage(createMapEntry(field, entryTypes, container), container);
    tokens.expect(';');
    return undefined;
  }

  #entryTypes(): string[] {
    const tokens = this.#tokens;
    tokens.expect('<');
    const key = tokens.name('the type of the keys');
    tokens.expect(',');
    const value = tokens.name('the type of the values');
    tokens.expect('>');
    return [key, value];
  }

  #enumValue(type: Enum, container: Container): undefined {
    const tokens = this.#tokens;
    const { at } = tokens;
    const value = new EnumValue(tokens.identifier('the name of an enum value'), container, at);
    tokens.expect('=');
    value.number = tokens.integer('the number of an enum value', -maxInt32 - 1, maxInt32);
    this.#options.acceptList(value);
    tokens.expect(';');
    type.values.push(value);
  }

  *#reserved(type: Message | Enum): Steps<void> {
    const tokens = this.#tokens;
    do {
      if (tokens.needsPause()) yield;
      if (tokens.isAtString) type.reservedNames.push(tokens.string('a name').toString());
      else if (this.#file.syntax === 'editions' && isIdentifier(tokens.next)) type.reservedNames.push(tokens.take());
      else type.reservedRanges.push(type instanceof Enum ? this.#range(-maxInt32 - 1, maxInt32) : this.#range(1, maxFieldNumber));
    } while (tokens.accept(','));
    tokens.expect(';');
  }

  *#extensionRanges(message: Message): Steps<void> {
    const tokens = this.#tokens;
    const ranges: NumberRange[] = [];
    do {
      if (tokens.needsPause()) yield;
      ranges.push(this.#range(1, maxFieldNumber));
    } while (tokens.accept(','));
    const first = ranges[0]!;
    this.#options.acceptList(first);
    // Limit the number of ranges that share options. Each range gets a copy of the options, so the work would otherwise not be linear.
    if (first.options.length > 0 && ranges.length > 10) tokens.fail('more than 10 ranges share options. Split the statement.', first.at);
    tokens.expect(';');
    for (const range of ranges) message.extensionRanges.push(Object.assign(range, { options: first.options }));
  }

  #range(min: number, max: number): NumberRange {
    const tokens = this.#tokens;
    const range = new NumberRange(this.#file, tokens.at);
    range.from = tokens.integer('a number', min, max);
    range.to = !tokens.accept('to') ? range.from : tokens.accept('max') ? max : tokens.integer('the end of the range', range.from, max);
    return range;
  }

  #service(): Steps<void> {
    const { at } = this.#tokens;
    const service = new Service(this.#tokens.identifier('the name of the service'), this.#file, at);
    this.#file.services.push(service);
    return this.#block(service, () => this.#method(service));
  }

  #method(service: Service): Steps<void> | undefined {
    const tokens = this.#tokens;
    const { at } = tokens;
    tokens.expect('rpc');
    const method = new Method(tokens.identifier('the name of the method'), this.#file, at);
    service.methods.push(method);
    for (const isResponse of [false, true]) {
      if (isResponse) tokens.expect('returns');
      tokens.expect('(');
      const isStream = tokens.accept('stream');
      method.types.push({ typeName: tokens.name('the name of a message'), isStream });
      tokens.expect(')');
    }
    return tokens.accept(';') ? undefined : this.#block(method, () => tokens.unexpected('"option" or "}"'));
  }
}

function setType(field: Field, typeName: string): void {
  field.scalar = scalars.get(typeName);
  if (field.scalar === undefined) field.typeName = typeName;
}

function createMapEntry({ typeName, at }: Field, types: readonly string[], container: Container): Message {
  const entry = new Message(typeName, container, at);
  entry.options.push({ path: ['map_entry'], value: word('true'), at });
  for (const [index, name] of ['key', 'value'].entries()) {
    const field = new Field(name, entry, at);
    field.number = index + 1;
    setType(field, types[index]!);
    entry.fields.push(field);
  }
  return entry;
}
