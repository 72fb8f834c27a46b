/**
 * The definitions in a .proto file. The text parser and the descriptor reader create the same objects, and the linker completes them.
 * As in a descriptor, a map is a repeated field of a nested entry message, and a group is a field and a message.
 */
import { invalidSchema } from '../model/errors.ts';
import { protobufLimits } from './limits.ts';
import type { Scalar } from './payload/scalars.ts';

export const maxFieldNumber = 2 ** 29 - 1;
export const maxInt32 = 2 ** 31 - 1;

/** A value in Protobuf's text format. A word is a number or an identifier, with its sign. */
export type OptionValue =
  | { readonly kind: 'word'; readonly text: string }
  | { readonly kind: 'string'; readonly bytes: Buffer }
  | { readonly kind: 'list'; readonly items: readonly OptionValue[] }
  | { readonly kind: 'message'; readonly entries: readonly OptionEntry[] };

/** An entry in an option value. If the entry is an extension, its name is in square brackets. */
export interface OptionEntry {
  readonly name: string;
  readonly value: OptionValue;
}

export interface Option {
  /** The parts of the option's name. For example, `(a.b).c` has the parts `(a.b)` and `c`. */
  readonly path: readonly string[];
  readonly value: OptionValue;
  readonly at: number;
}

/** Anything that can have options. */
export class Definition {
  /** Index in the text, for errors. */
  readonly at: number;
  /** The options as written in the text. The options of a field include `default` and `json_name`. */
  options: Option[] = [];
  /**
   * The options in the form that a descriptor uses: an encoded message such as google.protobuf.FieldOptions. After linking, this buffer
   * contains the options whose definitions are known.
   */
  encodedOptions: Buffer | undefined;
  /** All options in normalized form. A schema has the same normalized options whether it was parsed from text or from a descriptor. */
  normalizedOptions: Option[] | undefined;

  constructor(at: number) {
    this.at = at;
  }
}

export class Named extends Definition {
  readonly name: string;
  readonly file: ProtoFile;
  /** The message that contains this definition. */
  readonly parent: Message | undefined;
  /** The fully qualified name, without a leading dot. The linker sets it. */
  fullName = '';

  constructor(name: string, container: Container, at: number) {
    super(at);
    this.name = name;
    this.file = container instanceof Message ? container.file : container;
    this.parent = container instanceof Message ? container : undefined;
    this.file.countDefinition(at);
  }
}

export type Container = ProtoFile | Message;
export type Label = 'optional' | 'required' | 'repeated';
export type Visibility = 'local' | 'export';

/** Numbers that are reserved, or open for extensions. Both ends are included. */
export class NumberRange extends Definition {
  from = 0;
  to = 0;

  constructor(file: ProtoFile, at: number) {
    super(at);
    file.countDefinition(at);
  }
}

export interface Import {
  readonly path: string;
  readonly modifier: 'public' | 'weak' | 'option' | undefined;
  readonly at: number;
}

export class ProtoFile extends Definition {
  /** The .proto text or the base64 of the descriptor. */
  readonly source: string;
  isDescriptor = false;
  /** Undefined if the text does not declare it, which means proto2. */
  syntax: 'proto2' | 'proto3' | 'editions' | undefined;
  edition: string | undefined;
  package = '';
  readonly imports: Import[] = [];
  /** The top-level messages, in the same order as in the descriptor. The message indexes in a payload refer to this order. */
  readonly messages: Message[] = [];
  readonly enums: Enum[] = [];
  readonly extensions: Field[] = [];
  readonly services: Service[] = [];
  /** All messages of the file, including nested messages, with parents first. The linker fills this list and the next list. */
  readonly allMessages: Message[] = [];
  readonly allExtensions: Field[] = [];

  /** Number of definitions counted so far. Includes the definitions in the previously parsed files of the same schema. */
  definitionCount: number;

  constructor(source: string, earlierDefinitions: number) {
    super(0);
    this.source = source;
    this.definitionCount = earlierDefinitions;
  }

  /**
   * Counts one more definition.
   * @throws RegistryError if there are too many definitions
   */
  countDefinition(at: number): void {
    const { maxDefinitions } = protobufLimits;
    if (++this.definitionCount > maxDefinitions)
      throw invalidSchema(`the schema and its references have more than ${maxDefinitions} definitions. Split the schema.`, this.source, at);
  }

  get isProto2(): boolean {
    return this.syntax === undefined || this.syntax === 'proto2';
  }
}

export class Message extends Named {
  visibility: Visibility | undefined;
  /** All fields of the message, including the fields of its oneofs. */
  readonly fields: Field[] = [];
  readonly oneofs: Oneof[] = [];
  readonly messages: Message[] = [];
  readonly enums: Enum[] = [];
  readonly extensions: Field[] = [];
  readonly extensionRanges: NumberRange[] = [];
  readonly reservedRanges: NumberRange[] = [];
  readonly reservedNames: string[] = [];

  // The linker sets the following properties.
  /** The map field or group that defines this message. */
  owner: Field | undefined;
  readonly members = new Map<string, Named>();
  readonly fieldsByNumber = new Map<number, Field>();
  /** The fields, keyed both by name and by JSON name. */
  readonly fieldsByName = new Map<string, Field>();
  readonly requiredFields: Field[] = [];
}

export class Field extends Named {
  number = 0;
  /** The label as written. A map field has `repeated`. */
  label: Label | undefined;
  scalar: Scalar | undefined;
  /** The type name as written in the source. Empty for a scalar type. */
  typeName = '';
  isGroup = false;
  oneof: Oneof | undefined;
  /** Only for an extension: the extended message, as written. */
  extendeeName: string | undefined;

  // The message type of the field. The linker sets this property and the following properties. A field may have no resolved type at all,
  // because a registered schema may lack an import.
  message: Message | undefined;
  enum: Enum | undefined;
  extendee: Message | undefined;
  jsonName = '';
  /** The default value, encoded as in a descriptor. */
  defaultValue: Buffer | undefined;
  isMap = false;
  isRequired = false;
  isPacked = false;
  /** Whether the field's message is encoded like a group: between a start tag and an end tag, without a length prefix. */
  isDelimited = false;
  /** Whether the field tracks presence, so that an unset field differs from a field that is set to zero. */
  hasPresence = false;

  get isRepeated(): boolean {
    return this.label === 'repeated';
  }

  /** The name in JSON, in errors and in the value of an option. */
  get key(): string {
    return this.extendeeName === undefined ? this.name : `[${this.fullName}]`;
  }
}

export class Oneof extends Named {
  readonly fields: Field[] = [];
}

export class Enum extends Named {
  visibility: Visibility | undefined;
  readonly values: EnumValue[] = [];
  readonly reservedRanges: NumberRange[] = [];
  readonly reservedNames: string[] = [];

  // The linker sets the following properties.
  /** A closed enum allows only its own numbers, as in proto2. */
  isClosed = false;
  readonly names = new Map<number, string>();
  readonly numbers = new Map<string, number>();
}

export class EnumValue extends Named {
  number = 0;
}

export class Service extends Named {
  readonly methods: Method[] = [];
}

export interface MethodType {
  readonly typeName: string;
  readonly isStream: boolean;
  message?: Message | undefined;
}

export class Method extends Named {
  /** The request and the response. */
  readonly types: MethodType[] = [];
}

/** Finds the extensions of a message in all files of a schema. */
export interface Extensions {
  extensionByNumber(message: Message, number: number): Field | undefined;
  /** Any definition, by its full name. */
  find(fullName: string): Named | undefined;
}

/** The editions, with their numbers in a descriptor. */
export const editions = new Map([
  ['2023', 1000],
  ['2024', 1001],
]);

export const isIdentifier = (text: string): boolean => text.length <= protobufLimits.maxNameLength && /^[A-Za-z_]\w*$/.test(text);

/** protoc's rule for the JSON name of a field. */
export function toCamelCase(name: string): string {
  return name.includes('_') ? name.replace(/_+(.?)/g, (_, next: string) => next.toUpperCase()) : name;
}

export function nameOfMapEntry(fieldName: string): string {
  return `${toCamelCase(`_${fieldName}`)}Entry`;
}

export const word = (text: string): OptionValue => ({ kind: 'word', text });
export const byNumber = (a: Field, b: Field): number => a.number - b.number;
export const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
