import type { Steps } from '#util';
import { didYouMean } from '../../json-text/index.ts';
import { invalidSchema } from '../../model/errors.ts';
import {
  type Container,
  compareText,
  type Definition,
  Enum,
  Field,
  Message,
  type Named,
  nameOfMapEntry,
  type Option,
  type ProtoFile,
  toCamelCase,
} from '../definitions.ts';
import { protobufLimits } from '../limits.ts';
import { MessageValue, readMessage, scalarOf, writeMessage } from '../payload/message-value.ts';
import { scalars } from '../payload/scalars.ts';
import { Mismatch, Reader, Work, wireTypes } from '../payload/wire.ts';
import { escapeBytes } from '../text/literals.ts';
import {
  addOption,
  fitsLimits,
  isKnownOption,
  type OptionScope,
  optionsToText,
  scalarFromText,
  standardOption,
  valueToText,
} from './options.ts';
import { checkEnum, checkField, checkMessage, type OptionOf, type Report } from './rules.ts';
import { Package, type Symbols } from './symbols.ts';

export interface LinkContext {
  /** The symbol table. It already contains the imports of the file, and the linker adds the file itself. */
  readonly symbols: Symbols;
  /** Whether to reject what protoc rejects. If not, a missing type stays unresolved, and an invalid option stays text. */
  readonly isStrict: boolean;
  /** The files whose definitions the file may use. */
  readonly visibleFiles: ReadonlySet<ProtoFile>;
  pathOf(file: ProtoFile): string | undefined;
  /** Returns a message type of descriptor.proto, such as FieldOptions. */
  optionsType(name: string): Message;
}

/** Resolves the names in a parsed file, interprets its options, and checks Protobuf's rules. @throws RegistryError */
export function link(file: ProtoFile, context: LinkContext): Steps<void> {
  return new Linker(file, context).link();
}

type OptionsKind = 'File' | 'Message' | 'Field' | 'Oneof' | 'Enum' | 'EnumValue' | 'ExtensionRange' | 'Service' | 'Method';

/** A definition that has options. */
interface Annotated {
  readonly definition: Definition;
  readonly kind: OptionsKind;
  readonly scope: OptionScope;
  /** The options that are kept only as text, and are omitted from the descriptor. */
  readonly asText: Option[];
}

const isMessage = (named: Named | undefined): named is Message => named instanceof Message;
const isType = (named: Named | undefined): named is Message | Enum => named instanceof Message || named instanceof Enum;
const isNamed = (name: string) => (option: Option) => option.path.length === 1 && option.path[0] === name;

class Linker {
  readonly #file: ProtoFile;
  readonly #context: LinkContext;
  readonly #fields: Field[] = [];
  readonly #enums: Enum[] = [];
  readonly #annotated: Annotated[] = [];
  readonly #optionValues = new Map<Definition, MessageValue>();
  #namesLength = 0;

  constructor(file: ProtoFile, context: LinkContext) {
    this.#file = file;
    this.#context = context;
  }

  *link(): Steps<void> {
    const file = this.#file;
    this.#checkPackage();
    this.#annotate(file, 'File', undefined);
    yield* this.#declareMembers(file);
    // Nested messages are appended to this list during the loop, so no recursion is needed.
    for (const message of file.allMessages) yield* this.#declareMembers(message);
    yield* this.#declareServices();
    for (const field of this.#fields) yield this.#resolveField(field);
    for (const annotated of this.#annotated) yield this.#interpretOptions(annotated);
    for (const type of this.#enums) yield void (type.isClosed = this.#feature(type, 'enum_type') === 'CLOSED');
    for (const field of this.#fields) yield this.#completeField(field);
    for (const annotated of this.#annotated) yield this.#normalizeOptions(annotated);
    if (!this.#context.isStrict) return;
    for (const message of file.allMessages) yield* checkMessage(message, this.#report, this.#option);
    for (const type of this.#enums) yield* checkEnum(type, this.#report, this.#option);
    for (const field of this.#fields) yield checkField(field, this.#report);
  }

  #fail(reason: string, at: number): never {
    throw invalidSchema(reason, this.#file.source, at);
  }

  /** Throws for a mistake in a new schema. Ignores the same mistake in a schema that is already registered. */
  readonly #report: Report = (reason, at) => {
    if (this.#context.isStrict) this.#fail(reason, at);
  };

  readonly #option: OptionOf = (definition, name) => standardOption(this.#optionValues.get(definition), name);

  #checkPackage(): void {
    const parts = this.#file.package.split('.');
    for (let length = 1; length <= parts.length; length++) {
      const other = this.#context.symbols.find(parts.slice(0, length).join('.'));
      if (other !== undefined)
        this.#report(`${other.fullName} is already defined in ${this.#context.pathOf(other.file)}. Rename the package.`, 0);
    }
  }

  #annotate(definition: Definition, kind: OptionsKind, message: Message | undefined): void {
    if (definition.options.length === 0 && definition.encodedOptions === undefined) return;
    this.#annotated.push({ definition, kind, scope: { symbols: this.#context.symbols, file: this.#file, message }, asText: [] });
  }

  /** Counts the length of a full name towards the output limit, because descriptors and lists of names repeat the full name. */
  #countName({ fullName }: Named, at: number): void {
    if ((this.#namesLength += fullName.length) > protobufLimits.maxOutputLength)
      this.#fail(`the full names of all types have more than ${protobufLimits.maxOutputLength} characters. Shorten them.`, at);
  }

  #declare(named: Named, kind: OptionsKind): void {
    const { name, parent, file, at } = named;
    const prefix = parent?.fullName ?? file.package;
    named.fullName = prefix === '' ? name : `${prefix}.${name}`;
    if (named.fullName.length > protobufLimits.maxNameLength)
      this.#fail(`the full name of ${name} has more than ${protobufLimits.maxNameLength} characters. Shorten it.`, at);
    this.#annotate(named, kind, parent);
    const { members } = parent ?? this.#context.symbols.packageOf(file);
    const earlier = members.get(name);
    if (earlier instanceof Package) this.#fail(`${named.fullName} is already the name of a package. Rename it.`, at);
    if (earlier?.file === file && kind === 'Field' && earlier instanceof Field)
      this.#fail(`field ${named.fullName} is defined twice. Rename one.`, at);
    if (earlier !== undefined) {
      const where = earlier.file === file ? '' : ` in ${this.#context.pathOf(earlier.file)}`;
      const hint = kind === 'EnumValue' ? ' Enum values share one scope with their enum and its neighbours.' : '';
      this.#report(`${named.fullName} is already defined${where}.${hint} Rename one.`, Math.max(at, where === '' ? earlier.at : 0));
      if (earlier.file === file && isType(earlier)) return;
    }
    members.set(name, named);
  }

  *#declareMembers(container: Container): Steps<void> {
    for (const message of container.messages) {
      this.#declare(message, 'Message');
      this.#file.allMessages.push(message);
      yield this.#countName(message, message.at);
    }
    for (const type of container.enums) {
      this.#declare(type, 'Enum');
      this.#enums.push(type);
      for (const value of type.values) {
        if (!type.names.has(value.number)) type.names.set(value.number, value.name);
        if (!type.numbers.has(value.name)) type.numbers.set(value.name, value.number);
        yield this.#declare(value, 'EnumValue');
      }
      yield;
    }
    for (const field of container.extensions) {
      this.#fields.push(field);
      this.#file.allExtensions.push(field);
      yield this.#declare(field, 'Field');
    }
    if (!(container instanceof Message)) return;
    for (const field of container.fields) {
      const other = container.fieldsByNumber.get(field.number);
      if (other !== undefined)
        this.#fail(`fields ${other.name} and ${field.name} both have the number ${field.number}. Change one.`, field.at);
      container.fieldsByNumber.set(field.number, field);
      container.fieldsByName.set(field.name, field);
      this.#fields.push(field);
      yield this.#declare(field, 'Field');
    }
    for (const oneof of container.oneofs) yield this.#declare(oneof, 'Oneof');
    for (const range of container.extensionRanges) yield this.#annotate(range, 'ExtensionRange', container.parent);
  }

  *#declareServices(): Steps<void> {
    for (const service of this.#file.services) {
      yield this.#declare(service, 'Service');
      const names = new Set<string>();
      for (const method of service.methods) {
        if (names.has(method.name)) this.#report(`method ${method.name} is defined twice. Rename one.`, method.at);
        names.add(method.name);
        for (const type of method.types) type.message = this.#resolve(type.typeName, method, isMessage, 'message');
        yield this.#annotate(method, 'Method', undefined);
      }
    }
  }

  #resolve<Type extends Named>(
    name: string,
    user: Named,
    accepts: (named: Named | undefined) => named is Type,
    what: string,
  ): Type | undefined {
    const { symbols, visibleFiles, isStrict } = this.#context;
    const isVisible = (named: Named | undefined): named is Type => accepts(named) && visibleFiles.has(named.file);
    const type = symbols.resolve(name, this.#file, user.parent, isVisible) ?? symbols.resolve(name, this.#file, user.parent, accepts);
    if (type !== undefined) this.#countName(type, user.at);
    if (!isStrict || isVisible(type)) return type;
    const hidden = type as Named | undefined;
    if (hidden !== undefined)
      this.#fail(`${name} is defined in a file that is not imported. Add: import "${this.#context.pathOf(hidden.file)}";`, user.at);
    const hint = didYouMean(name, [...scalars.keys(), ...[...this.#file.allMessages, ...this.#enums].map((known) => known.name)]);
    return this.#fail(`the ${what} ${name} of ${user.name} is not defined${hint || '.'} Define it, or import its file.`, user.at);
  }

  #resolveField(field: Field): void {
    const { symbols } = this.#context;
    if (field.scalar === undefined) {
      const type = this.#resolve(field.typeName, field, isType, 'type');
      if (type instanceof Enum) field.enum = type;
      else field.message = type;
    }
    if (field.isGroup) {
      const { message } = field;
      const isOwn = message?.file === this.#file && message.parent === field.parent && message.owner === undefined;
      if (!isOwn || message.name.toLowerCase() !== field.name || !/^[A-Z]/.test(message.name))
        this.#fail(`group ${field.name} needs a message of its own with the same name.`, field.at);
      message.owner = field;
    }
    if (field.extendeeName === undefined) return;
    field.extendee = this.#resolve(field.extendeeName, field, isMessage, 'extended message');
    const other = field.extendee && symbols.extensionByNumber(field.extendee, field.number);
    if (other?.file === this.#file) this.#report(`extensions ${other.name} and ${field.name} have the same number. Change one.`, field.at);
    symbols.addExtension(field);
  }

  #interpretOptions({ definition, kind, scope, asText }: Annotated): void {
    const options = definition.options.filter(
      (option) => kind !== 'Field' || !(isNamed('default')(option) || isNamed('json_name')(option)),
    );
    if (options.length === 0 && definition.encodedOptions === undefined) return;
    const type = this.#context.optionsType(`${kind}Options`);
    const values = new MessageValue(type);
    this.#optionValues.set(definition, values);
    if (definition.encodedOptions !== undefined) {
      try {
        readMessage(new Reader(definition.encodedOptions, new Work(protobufLimits.maxOptionValues)), values, scope.symbols, 1);
      } catch (exception) {
        if (!(exception instanceof Mismatch)) throw exception;
        this.#fail(`the descriptor has invalid ${kind}Options: ${exception.reason}.`, 0);
      }
      values.unknown = undefined;
    }
    for (const option of options) {
      // Keep an option as text if its definition is not imported. Other registries accept such options, and existing schemas rely on that.
      if (!isKnownOption(option, type, scope) || !this.#tryOption(option, () => addOption(option, values, scope))) asText.push(option);
    }
  }

  #tryOption({ path, at }: Option, interpret: () => void): boolean {
    try {
      interpret();
      return true;
    } catch (exception) {
      if (!(exception instanceof Mismatch)) throw exception;
      this.#report(`option ${path.join('.')} is invalid: ${exception.reason}.`, at);
      return false;
    }
  }

  /**
   * Returns the value of a Protobuf Editions feature. The feature can be set only on `target` itself or on the file. For proto2 and proto3,
   * returns the value that the syntax implies.
   */
  #feature(target: Named, name: keyof typeof features): unknown {
    const file = this.#file;
    const setOn = (definition: Definition) => standardOption(this.#option(definition, 'features') as MessageValue | undefined, name);
    if (file.syntax !== 'editions') return features[name][file.isProto2 ? 0 : 1];
    return setOn(target) ?? setOn(file) ?? features[name][2];
  }

  #completeField(field: Field): void {
    const { message, parent } = field;
    if (message !== undefined && this.#option(message, 'map_entry') === true) {
      field.isMap = isEntryOf(message, field);
      if (field.isMap) message.owner = field;
      else if (message.parent === parent && message.name === nameOfMapEntry(field.name) && !this.#file.isDescriptor)
        this.#fail(`the keys of map ${field.name} must be integers, bool or string.`, field.at);
      else this.#report(`field ${field.name} uses the map entry ${message.name}. Declare the field as map<key, value>.`, field.at);
    }
    const isInMap = parent?.owner?.isMap === true;
    const presence = this.#feature(field, 'field_presence');
    const isPackable = field.isRepeated && (scalarOf(field)?.wireType ?? wireTypes.length) !== wireTypes.length;
    const packed = this.#option(field, 'packed') as boolean | undefined;
    if (packed && !isPackable) this.#report(`field ${field.name} cannot be packed. Remove the option.`, field.at);
    field.isPacked = isPackable && (packed ?? this.#feature(field, 'repeated_field_encoding') === 'PACKED');
    field.isDelimited =
      field.isGroup || (!!message && !field.isMap && !isInMap && this.#feature(field, 'message_encoding') === 'DELIMITED');
    field.isRequired =
      !field.isRepeated && !isInMap && !field.extendeeName && (field.label === 'required' || presence === 'LEGACY_REQUIRED');
    field.hasPresence =
      !field.isRepeated && (isInMap || presence !== 'IMPLICIT' || !!(field.label ?? field.oneof ?? message ?? field.extendeeName));
    if (field.isRequired) parent!.requiredFields.push(field);
    this.#interpretPseudoOptions(field);
    if (field.extendeeName === undefined && !parent!.fieldsByName.has(field.jsonName)) parent!.fieldsByName.set(field.jsonName, field);
  }

  /** `default` and `json_name` look like options, but are properties of the field. */
  #interpretPseudoOptions(field: Field): void {
    field.jsonName = toCamelCase(field.name);
    if (field.options.length === 0) return;
    const normalized: Option[] = [];
    field.normalizedOptions = normalized;
    const jsonName = field.options.findLast(isNamed('json_name'));
    if (jsonName !== undefined) {
      if (jsonName.value.kind !== 'string') this.#fail('json_name must be a string. Put it in quotes.', jsonName.at);
      const name = jsonName.value.bytes.toString();
      if (name !== field.jsonName && field.extendeeName === undefined) {
        normalized.push({ ...jsonName, value: { kind: 'string', bytes: Buffer.from(name) } });
        field.jsonName = name;
      }
    }
    const option = field.options.findLast(isNamed('default'));
    if (option === undefined) return;
    const isValid = this.#tryOption(option, () => {
      if (!field.hasPresence || scalarOf(field) === undefined || this.#file.syntax === 'proto3')
        throw new Mismatch('repeated fields, messages and the fields of proto3 cannot have a default');
      const parsed = scalarFromText(option.value, field);
      if (field.enum?.names.has(parsed as number) === false) throw new Mismatch(`expected a value of the enum ${field.enum.fullName}`);
      const value = valueToText(parsed, field);
      normalized.push({ ...option, value });
      if (value.kind === 'word') field.defaultValue = Buffer.from(value.text);
      else if (value.kind === 'string') field.defaultValue = typeof parsed === 'string' ? value.bytes : escapeBytes(value.bytes, false);
    });
    if (!isValid) normalized.push(option);
  }

  #normalizeOptions({ definition, scope, asText }: Annotated): void {
    const { normalizedOptions = [] } = definition;
    const optionValues = this.#optionValues.get(definition);
    definition.encodedOptions = optionValues && writeMessage(optionValues).finish();
    const options = [...normalizedOptions, ...(optionValues === undefined ? [] : optionsToText(optionValues, scope)), ...asText];
    // Check the parser's limits, because the registry may store these options and parse them again.
    if (!fitsLimits(options)) this.#report('the options are too large or too deeply nested. Use fewer values.', definition.at);
    const sortKey = ({ path }: Option) => path[0]!.replace(/^\(\.?/, '');
    definition.normalizedOptions = options.sort((a, b) => compareText(sortKey(a), sortKey(b)));
  }
}

/** The value of each feature in proto2, in proto3, and by default in editions. */
const features = {
  field_presence: ['EXPLICIT', 'IMPLICIT', 'EXPLICIT'],
  enum_type: ['CLOSED', 'OPEN', 'OPEN'],
  repeated_field_encoding: ['EXPANDED', 'PACKED', 'PACKED'],
  message_encoding: ['LENGTH_PREFIXED', 'LENGTH_PREFIXED', 'LENGTH_PREFIXED'],
} as const;

/** Whether `entry` is exactly the entry message that a `map<key, value>` declaration of `field` would define. */
function isEntryOf(entry: Message, field: Field): boolean {
  const [key, value] = [entry.fieldsByNumber.get(1), entry.fieldsByNumber.get(2)];
  const isKeyType = key?.scalar?.range !== undefined || key?.scalar?.name === 'string' || key?.scalar?.name === 'bool';
  const isPlain = (part: Field | undefined, name: string) => part?.name === name && !part.isRepeated;
  const hasOnlyFields = entry.members.size === 2 && entry.fields.length === 2 && isPlain(key, 'key') && isPlain(value, 'value');
  const isOwn =
    entry.parent === field.parent && entry.parent !== undefined && entry.owner === undefined && field.extendeeName === undefined;
  return field.isRepeated && isKeyType && hasOnlyFields && isOwn && entry.name === nameOfMapEntry(field.name);
}
