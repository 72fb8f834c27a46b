import type { Steps } from '#util';
import { RegistryError } from '../../model/errors.ts';
import {
  byNumber,
  type Container,
  compareText,
  type Definition,
  Enum,
  type Field,
  isIdentifier,
  type Message,
  maxFieldNumber,
  maxInt32,
  type Named,
  type NumberRange,
  type Option,
  type OptionValue,
  type ProtoFile,
  type Service,
} from '../definitions.ts';
import { protobufLimits } from '../limits.ts';
import { quote } from './literals.ts';

/**
 * Prints the canonical text of a linked file. Messages keep their order, because payloads identify a message by its index.
 * @param normalize sorts imports, options and fields, and qualifies type names
 * @throws RegistryError SCHEMA_TOO_LARGE
 */
export function printText(file: ProtoFile, normalize: boolean): Steps<string> {
  return new Printer(file, normalize).print();
}

class Printer {
  readonly #file: ProtoFile;
  readonly #normalize: boolean;
  readonly #lines: string[] = [];
  /** For each file or message, the number of its child messages that were already printed. Map entries and groups count too. */
  readonly #printedMessages = new Map<Container, number>();
  #length = 0;
  #indent = '';
  #linesAtPause = 0;
  #needsBlankLine = false;

  constructor(file: ProtoFile, normalize: boolean) {
    this.#file = file;
    this.#normalize = normalize;
  }

  *print(): Steps<string> {
    const file = this.#file;
    if (file.edition !== undefined) this.#line(`edition = "${file.edition}";`);
    else if (file.syntax !== undefined || this.#normalize) this.#line(`syntax = "${file.syntax ?? 'proto2'}";`);
    if (file.package !== '') this.#line(`package ${file.package};`);
    const imports = this.#sorted(file.imports, (a, b) => compareText(a.path, b.path));
    // Edition 2024 requires `import option` statements to come after all other imports.
    const ordered = imports.toSorted((a, b) => Number(a.modifier === 'option') - Number(b.modifier === 'option'));
    yield* this.#section(ordered, ({ path, modifier }) => this.#line(`import ${prefix(modifier)}${quote(path)};`));
    yield* this.#optionStatements(file);
    yield* this.#definitions(file);
    yield* this.#section(file.services, (service) => this.#service(service));
    // A file with only comments must not become an empty text, which is invalid.
    return this.#lines.length === 0 ? 'syntax = "proto2";\n' : `${this.#lines.join('\n')}\n`;
  }

  #line(text: string): undefined {
    if (this.#needsBlankLine && this.#lines.length > 0 && !this.#lines.at(-1)!.endsWith('{')) this.#lines.push('');
    this.#needsBlankLine = false;
    this.#lines.push(this.#indent + text);
    this.#count(this.#indent.length + text.length);
  }

  #append(text: string): void {
    this.#lines[this.#lines.length - 1] += text;
    this.#count(text.length);
  }

  #count(length: number): void {
    const { maxOutputLength } = protobufLimits;
    if ((this.#length += length) > maxOutputLength)
      throw new RegistryError('SCHEMA_TOO_LARGE', `The canonical text has more than ${maxOutputLength} characters. Split the schema.`);
  }

  #open(bracket: string): void {
    this.#append(bracket);
    this.#indent += '  ';
  }

  #close(bracket: string): void {
    this.#indent = this.#indent.slice(2);
    this.#needsBlankLine = false;
    if (this.#lines.at(-1)!.endsWith(bracket === '}' ? '{' : '[')) this.#append(bracket);
    else this.#line(bracket);
  }

  #sorted<Item>(items: readonly Item[], compare: (a: Item, b: Item) => number): readonly Item[] {
    return this.#normalize ? items.toSorted(compare) : items;
  }

  *#each<Item>(items: Iterable<Item>, print: (item: Item) => Steps<void> | undefined): Steps<void> {
    for (const item of items) {
      const steps = print(item);
      if (steps !== undefined) yield* steps;
      // Yield only every 200 lines. A yield passes through all enclosing messages, so yielding for each item would be too slow.
      if (this.#lines.length - this.#linesAtPause < 200) continue;
      this.#linesAtPause = this.#lines.length;
      yield;
    }
  }

  /** Prints items after a blank line. */
  #section<Item>(items: readonly Item[], print: (item: Item) => Steps<void> | undefined): Steps<void> {
    if (items.length > 0) this.#needsBlankLine = true;
    return this.#each(items, print);
  }

  /** Prints the messages, enums and extensions of a file or message. */
  *#definitions(container: Container): Steps<void> {
    const { messages, enums, extensions } = container;
    if (messages.length + enums.length + extensions.length === 0) return;
    this.#needsBlankLine = true;
    yield* this.#nextMessages(container);
    yield* this.#each(enums, (type) => this.#enum(type));
    const extendeeOf = (field: Field) => this.#typeName(field.extendee, field.extendeeName!);
    const blocks = Map.groupBy(extensions, extendeeOf);
    yield* this.#section(
      this.#sorted([...blocks], ([a], [b]) => compareText(a, b)),
      ([extendee, fields]) => this.#fieldBlock(`extend ${extendee} `, undefined, fields, container),
    );
    // Print the remaining messages. Messages remain only if an extension contains a Protobuf group.
    for (const message of messages.slice(this.#printedMessages.get(container) ?? 0)) if (!message.owner) yield* this.#message(message);
  }

  /** Prints the container's next message definitions. Stops at the first message that a map field or a group defines. */
  *#nextMessages(container: Container): Steps<void> {
    const start = this.#printedMessages.get(container) ?? 0;
    let end = start;
    while (end < container.messages.length && container.messages[end]!.owner === undefined) end++;
    this.#printedMessages.set(container, end);
    yield* this.#section(container.messages.slice(start, end), (message) => this.#message(message));
    if (end > start && end < container.messages.length) this.#needsBlankLine = true;
  }

  #message(message: Message): Steps<void> {
    this.#line(`${prefix(message.visibility)}message ${message.name} `);
    return this.#messageBody(message);
  }

  *#messageBody(message: Message): Steps<void> {
    this.#open('{');
    yield* this.#reserved(message);
    yield* this.#optionStatements(message);
    const fields = message.fields.filter(({ oneof }) => oneof === undefined);
    yield* this.#section(this.#sorted(fields, byNumber), (field) =>
      definesMessage(field) ? this.#fieldAfterMessages(field, message) : this.#field(field, message),
    );
    const oneofs = message.oneofs.map((oneof) => ({
      oneof,
      first: oneof.fields.reduce((min, { number }) => Math.min(min, number), maxInt32),
    }));
    yield* this.#section(
      this.#sorted(oneofs, (a, b) => a.first - b.first),
      ({ oneof }) => this.#fieldBlock(`oneof ${oneof.name} `, oneof, oneof.fields, message),
    );
    yield* this.#section(this.#sorted(message.extensionRanges, byStart), (range) => {
      this.#line(`extensions ${formatRange(range, maxFieldNumber)}`);
      return this.#endWithOptions(range);
    });
    yield* this.#definitions(message);
    this.#close('}');
  }

  *#fieldAfterMessages(field: Field, container: Container): Steps<void> {
    yield* this.#nextMessages(container);
    yield* this.#field(field, container) ?? [];
  }

  /** Prints a oneof or an `extend` block. */
  *#fieldBlock(head: string, oneof: Definition | undefined, fields: readonly Field[], container: Container): Steps<void> {
    if (fields.some(definesMessage)) yield* this.#nextMessages(container);
    this.#line(head);
    this.#open('{');
    if (oneof !== undefined) yield* this.#optionStatements(oneof);
    yield* this.#section(this.#sorted(fields, byNumber), (field) => this.#field(field, container));
    this.#close('}');
  }

  #field(field: Field, container: Container): Steps<void> | undefined {
    const { label, name, number, message } = field;
    const printed = this.#printedMessages.get(container) ?? 0;
    if (definesMessage(field) && container.messages[printed]?.owner !== undefined) this.#printedMessages.set(container, printed + 1);
    if (field.isGroup) {
      this.#line(`${prefix(label)}group ${message!.name} = ${number}`);
      this.#optionList(field);
      this.#append(' ');
      return this.#messageBody(message!);
    }
    const entryType = (entryNumber: number) => this.#typeOf(message!.fieldsByNumber.get(entryNumber)!);
    const type = field.isMap ? `map<${entryType(1)}, ${entryType(2)}>` : prefix(label) + this.#typeOf(field);
    this.#line(`${type} ${name} = ${number}`);
    return this.#endWithOptions(field);
  }

  #typeOf(field: Field): string {
    return field.scalar?.name ?? this.#typeName(field.message ?? field.enum, field.typeName);
  }

  #typeName(type: Named | undefined, written: string): string {
    return type !== undefined && (this.#normalize || this.#file.isDescriptor) ? `.${type.fullName}` : written;
  }

  *#enum(type: Enum): Steps<void> {
    this.#line(`${prefix(type.visibility)}enum ${type.name} `);
    this.#open('{');
    yield* this.#reserved(type);
    yield* this.#optionStatements(type);
    // Keep the order of the values, because the first value is the default.
    yield* this.#section(type.values, (value) => {
      this.#line(`${value.name} = ${value.number}`);
      return this.#endWithOptions(value);
    });
    this.#close('}');
  }

  *#reserved(type: Message | Enum): Steps<void> {
    const max = type instanceof Enum ? maxInt32 : maxFieldNumber;
    yield* this.#each(this.#sorted(type.reservedRanges, byStart), (range) => this.#line(`reserved ${formatRange(range, max)};`));
    yield* this.#each(this.#sorted(type.reservedNames, compareText), (name) =>
      this.#line(`reserved ${this.#file.syntax === 'editions' && isIdentifier(name) ? name : quote(name)};`),
    );
  }

  *#service(service: Service): Steps<void> {
    this.#line(`service ${service.name} `);
    this.#open('{');
    yield* this.#optionStatements(service);
    yield* this.#section(service.methods, (method) => {
      const [request, response] = method.types.map(
        (type) => (type.isStream ? 'stream ' : '') + this.#typeName(type.message, type.typeName),
      );
      this.#line(`rpc ${method.name} (${request}) returns (${response})`);
      const options = this.#optionsOf(method);
      if (options.length === 0) return void this.#append(';');
      this.#open(' {');
      for (const option of options) this.#optionStatement(option);
      return void this.#close('}');
    });
    this.#close('}');
  }

  #optionsOf({ options, normalizedOptions }: Definition): readonly Option[] {
    return this.#normalize || this.#file.isDescriptor ? (normalizedOptions ?? options) : options;
  }

  #optionStatements(definition: Definition): Steps<void> {
    return this.#section(this.#optionsOf(definition), (option) => this.#optionStatement(option));
  }

  #optionStatement({ path, value }: Option): undefined {
    this.#line(`option ${path.join('.')} = `);
    this.#value(value);
    this.#append(';');
  }

  #endWithOptions(definition: Definition): undefined {
    this.#optionList(definition);
    this.#append(';');
  }

  #optionList(definition: Definition): void {
    const options = this.#optionsOf(definition);
    if (options.length === 1) {
      this.#append(` [${options[0]!.path.join('.')} = `);
      this.#value(options[0]!.value);
      this.#append(']');
    } else if (options.length > 1)
      this.#list(
        ' []',
        options.map(({ path, value }) => [`${path.join('.')} = `, value]),
      );
  }

  #value(value: OptionValue): void {
    if (value.kind === 'word') this.#append(value.text);
    else if (value.kind === 'string') this.#append(quote(value.bytes));
    else if (value.kind === 'list')
      this.#list(
        '[]',
        value.items.map((item) => ['', item]),
      );
    else
      this.#list(
        '{}',
        value.entries.map((entry) => [`${entry.name}: `, entry.value]),
      );
  }

  /**
   * Prints each item on its own line.
   * @param brackets the brackets around the list. The last character is the closing bracket
   */
  #list(brackets: string, items: readonly (readonly [string, OptionValue])[]): void {
    this.#open(brackets.slice(0, -1));
    for (const [index, [head, value]] of items.entries()) {
      if (index > 0) this.#append(',');
      this.#line(head);
      this.#value(value);
    }
    this.#close(brackets.at(-1)!);
  }
}

const prefix = (keyword: string | undefined) => (keyword === undefined ? '' : `${keyword} `);
const definesMessage = (field: Field) => field.isMap || field.isGroup;
const byStart = (a: NumberRange, b: NumberRange) => a.from - b.from;
const formatRange = ({ from, to }: NumberRange, max: number) => (from === to ? `${from}` : `${from} to ${to === max ? 'max' : to}`);
