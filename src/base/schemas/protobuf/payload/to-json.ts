import { bytesToJson, doubleToJson, floatToJson } from '../../json-text/index.ts';
import { checkJsonLength } from '../../model/payload-work.ts';
import { byNumber, type Extensions, type Field, Message } from '../definitions.ts';
import { isNullValue, jsonFormOf, unknownFieldsKey } from './json-forms.ts';
import { MessageValue, readMessage, type Value, zeroOf } from './message-value.ts';
import { validateMessage } from './validate.ts';
import { Mismatch, Reader, type Work } from './wire.ts';

/** Cost in work units of a slow step: an exception, or formatting a time or decimal. Reading a number costs one unit. */
const workOfSlowValue = 20;
/** For each message type, the fields that appear in the JSON even if the payload omits them. */
const fieldsWithoutPresence = new WeakMap<Message, readonly Field[]>();

/** Checks and reads a message. @throws Mismatch */
export function readValidMessage(reader: Reader, type: Message, extensions: Extensions, depth = 0): MessageValue {
  const { at } = reader;
  validateMessage(reader, type, extensions, depth);
  reader.at = at;
  return readMessage(reader, new MessageValue(type), extensions, depth);
}

/**
 * Formats a message as compact JSON. Fields without presence tracking are always printed, because for them, absent means zero. @throws
 * Mismatch
 */
export function messageToJson(value: MessageValue, extensions: Extensions, work: Work): string {
  const printer = new JsonPrinter(extensions, work);
  printer.message(value, 0);
  return printer.json;
}

class JsonPrinter {
  readonly #extensions: Extensions;
  readonly #work: Work;
  json = '';

  constructor(extensions: Extensions, work: Work) {
    this.#extensions = extensions;
    this.#work = work;
  }

  message(value: MessageValue, depth: number): void {
    const form = jsonFormOf(value.type);
    if (form?.kind === 'text') this.#work.spend(workOfSlowValue);
    const text = form?.kind === 'text' && value.unknown === undefined ? form.toJson(value) : undefined;
    const packed = form?.kind === 'any' ? this.#unpack(value, depth) : undefined;
    if (text !== undefined) this.#add(text);
    else if (form?.kind === 'wrapper') this.#field(value, value.type.fields[0]!, depth);
    else if (form?.kind === 'value') this.#field(value, value.fields.keys().next().value ?? value.type.fields[0]!, depth);
    else if (packed === undefined) this.#members(value, '{', depth);
    else {
      this.#add(`{"@type":${JSON.stringify(value.get(1))}`);
      if (jsonFormOf(packed.type) === undefined) this.#members(packed, ',', depth + 1);
      else {
        this.#add(',"value":');
        this.message(packed, depth + 1);
        this.#add('}');
      }
    }
  }

  #add(text: string): void {
    this.json += text;
    checkJsonLength(this.json.length);
  }

  /**
   * Unpacks the message in a google.protobuf.Any. Returns undefined if the schema does not define its type, or if its bytes are invalid.
   */
  #unpack(any: MessageValue, depth: number): MessageValue | undefined {
    const url = any.get(1) as string;
    const type = this.#extensions.find(url.slice(url.lastIndexOf('/') + 1));
    if (!(type instanceof Message) || any.unknown !== undefined) return undefined;
    try {
      return readValidMessage(new Reader(any.get(2) as Buffer, this.#work), type, this.#extensions, depth + 1);
    } catch (exception) {
      if (!(exception instanceof Mismatch)) throw exception;
      this.#work.spend(workOfSlowValue * (1 + exception.path.length));
      return undefined;
    }
  }

  /** Prints the fields, and ends the object. */
  #members(value: MessageValue, start: '{' | ',', depth: number): void {
    const { type } = value;
    if (!fieldsWithoutPresence.has(type)) fieldsWithoutPresence.set(type, type.fields.filter(isAlwaysShown));
    const fields = [...fieldsWithoutPresence.get(type)!];
    for (const field of value.fields.keys()) if (field.extendeeName !== undefined || !isAlwaysShown(field)) fields.push(field);
    this.#work.spend(fields.length);
    let separator = start;
    for (const field of fields.sort(byNumber)) {
      this.#add(`${separator}"${field.key}":`);
      this.#field(value, field, depth);
      separator = ',';
    }
    if (value.unknown !== undefined) this.#add(`${separator}"${unknownFieldsKey}":${bytesToJson(Buffer.concat(value.unknown))}}`);
    else this.#add(separator === '{' ? '{}' : '}');
  }

  #field(message: MessageValue, field: Field, depth: number): void {
    const values = message.fields.get(field) ?? [];
    if (field.isMap) this.#map(field, values as MessageValue[], depth + 1);
    else if (!field.isRepeated) this.#value(field, values[0] ?? zeroOf(field), depth);
    else {
      this.#add('[');
      for (const [index, value] of values.entries()) {
        if (index > 0) this.#add(',');
        this.#value(field, value, depth);
      }
      this.#add(']');
    }
  }

  #map(field: Field, entries: readonly MessageValue[], depth: number): void {
    const valueField = field.message!.fieldsByNumber.get(2)!;
    let separator = '';
    this.#add('{');
    for (const [key, entry] of new Map(entries.map((entry) => [String(entry.get(1)), entry]))) {
      this.#add(`${separator}${JSON.stringify(key)}:`);
      this.#value(valueField, entry.get(2), depth);
      separator = ',';
    }
    this.#add('}');
  }

  #value(field: Field, value: Value, depth: number): void {
    if (value instanceof MessageValue) this.message(value, depth + 1);
    else if (typeof value === 'string') this.#add(JSON.stringify(value));
    else if (typeof value === 'object') this.#add(bytesToJson(value));
    else if (typeof value !== 'number') this.#add(String(value));
    else if (field.enum === undefined) this.#add(field.scalar?.name === 'float' ? floatToJson(value) : doubleToJson(value));
    else this.#add(isNullValue(field) ? 'null' : JSON.stringify(field.enum.names.get(value) ?? value));
  }
}

function isAlwaysShown(field: Field): boolean {
  return !field.hasPresence && (field.scalar ?? field.message ?? field.enum) !== undefined;
}
