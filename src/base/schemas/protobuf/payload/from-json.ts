import {
  bytesFromJson,
  didYouMean,
  doubleFromJson,
  expectedButFound,
  integerFromJson,
  type JsonNode,
  type JsonObject,
  parseExactNumber,
  quote,
} from '../../json-text/index.ts';
import { type Enum, type Extensions, Field, Message } from '../definitions.ts';
import { isNullValue, jsonFormOf, unknownFieldsKey } from './json-forms.ts';
import { MessageValue, type Value, writeMessage } from './message-value.ts';
import { int32, type Scalar, type ScalarValue, toInteger } from './scalars.ts';
import { checkDepth, Mismatch, Work, within } from './wire.ts';

/** The field of google.protobuf.Value for each JSON type. */
const valueFieldIndexes = { null: 0, number: 1, string: 2, boolean: 3, object: 4, array: 5 } as const;

/** Converts JSON to a message. It does not check required fields. @throws Mismatch */
export function messageFromJson(node: JsonNode, type: Message, extensions: Extensions, work = new Work()): MessageValue {
  return new JsonReader(extensions, work).message(node, type, 0);
}

class JsonReader {
  readonly #extensions: Extensions;
  readonly #work: Work;

  constructor(extensions: Extensions, work: Work) {
    this.#work = work;
    this.#extensions = extensions;
  }

  message(node: JsonNode, type: Message, depth: number): MessageValue {
    checkDepth(depth);
    const form = jsonFormOf(type);
    this.#work.spend(form?.kind === 'text' ? 10 : 2);
    if (form?.kind === 'wrapper' || form?.kind === 'value') {
      const value = new MessageValue(type);
      this.#field(node, value, type.fields[form.kind === 'value' ? valueFieldIndexes[node.type] : 0]!, depth);
      return value;
    }
    if (node.type === 'object') {
      return form?.kind === 'any' && node.members.has('@type') ? this.#any(node, type, depth) : this.#members(node, type, depth);
    }
    if (form?.kind !== 'text') return mismatch('an object', node);
    return (
      form.parse(node.type === 'string' ? node.value : node.type === 'number' ? node.text : '?', type, node) ??
      mismatch(form.expected, node)
    );
  }

  #any(node: JsonObject, type: Message, depth: number): MessageValue {
    const members = new Map(node.members);
    const url = members.get('@type')!;
    members.delete('@type');
    const packedType = url.type === 'string' ? this.#extensions.find(url.value.slice(url.value.lastIndexOf('/') + 1)) : undefined;
    if (url.type !== 'string' || !(packedType instanceof Message))
      throw within(new Mismatch(expectedButFound('the URL of a message that the schema defines or imports', url)), '@type');
    const content = jsonFormOf(packedType) === undefined ? { ...node, members } : members.get('value');
    if (content === undefined) throw within(new Mismatch('the required field is missing'), 'value');
    return MessageValue.of(type, url.value, writeMessage(this.message(content, packedType, depth + 1)).finish());
  }

  #members({ members }: JsonObject, type: Message, depth: number): MessageValue {
    const value = new MessageValue(type);
    for (const [key, node] of members) {
      try {
        if (key === unknownFieldsKey) value.unknown = [bytesFromJson(node) ?? mismatch('bytes in base64', node)];
        else this.#member(node, value, this.#findField(type, key), depth);
      } catch (exception) {
        throw within(exception, key);
      }
    }
    return value;
  }

  #findField(type: Message, key: string): Field {
    const field = key.startsWith('[') && key.endsWith(']') ? this.#extensions.find(key.slice(1, -1)) : undefined;
    if (field instanceof Field && field.extendee === type) return field;
    const found = type.fieldsByName.get(key);
    if (found !== undefined) return found;
    throw new Mismatch(`${type.fullName} has no such field${didYouMean(key, type.fieldsByName.keys())}`);
  }

  #member(node: JsonNode, message: MessageValue, field: Field, depth: number): void {
    const isNullAValue = !field.isRepeated && (isNullValue(field) || (field.message && jsonFormOf(field.message)?.kind === 'value'));
    if (node.type === 'null' && !isNullAValue) return;
    const other = message.fields.has(field) ? field : message.replacedBy(field);
    if (other === field) throw new Mismatch(`the field is set twice, as ${quote(field.name)} and as ${quote(field.jsonName)}`);
    if (other !== undefined)
      throw new Mismatch(`only one field of the oneof ${field.oneof!.name} can be set, but ${other.name} is set too`);
    this.#field(node, message, field, depth);
  }

  #field(node: JsonNode, message: MessageValue, field: Field, depth: number): void {
    if (!field.isRepeated) return void message.add(field, this.#value(node, field, depth));
    const items = field.isMap ? node.type === 'object' && node.members : node.type === 'array' && node.items.entries();
    for (const [key, item] of items || mismatch(field.isMap ? 'an object' : 'an array', node)) {
      try {
        message.add(field, typeof key === 'string' ? this.#entry(key, item, field.message!, depth + 1) : this.#value(item, field, depth));
      } catch (exception) {
        throw within(exception, key);
      }
    }
  }

  #entry(key: string, node: JsonNode, entry: Message, depth: number): MessageValue {
    const keyType = entry.fieldsByNumber.get(1)!.scalar!;
    const isBoolean = keyType.name === 'bool' && (key === 'true' || key === 'false');
    const keyValue = isBoolean ? key === 'true' : scalarFromJson({ type: 'string', at: 0, value: key }, keyType);
    return MessageValue.of(entry, keyValue, this.#value(node, entry.fieldsByNumber.get(2)!, depth));
  }

  #value(node: JsonNode, field: Field, depth: number): Value {
    this.#work.spend(1);
    if (field.scalar !== undefined) return scalarFromJson(node, field.scalar);
    if (field.message !== undefined) return this.message(node, field.message, depth + 1);
    if (field.enum !== undefined) return node.type === 'null' && isNullValue(field) ? 0 : enumFromJson(node, field.enum);
    throw new Mismatch(`its type ${field.typeName} is in a file that the schema does not reference`);
  }
}

function enumFromJson(node: JsonNode, type: Enum): number {
  const number = node.type === 'string' ? type.numbers.get(node.value) : toInteger(int32, integerFromJson(node));
  if (number !== undefined) return Number(number);
  const hint = node.type === 'string' ? didYouMean(node.value, type.numbers.keys()) : '';
  throw new Mismatch(expectedButFound(`a value of the enum ${type.fullName}`, node) + hint);
}

function scalarFromJson(node: JsonNode, scalar: Scalar): ScalarValue {
  const { name, range } = scalar;
  if (range !== undefined) {
    const integer = integerFromJson(node) ?? mismatch('an integer', node);
    return toInteger(scalar, integer) ?? mismatch(`an integer from ${range.min} to ${range.max}`, node);
  }
  if (name === 'bool') return node.type === 'boolean' ? node.value : mismatch('true or false', node);
  if (name === 'bytes') return bytesFromJson(node) ?? mismatch('bytes in base64', node);
  if (name === 'string') {
    if (node.type !== 'string') return mismatch('a string', node);
    return node.value.isWellFormed() ? node.value : mismatch('a string of valid Unicode', node);
  }
  const isQuotedNumber = node.type === 'string' && parseExactNumber(node.value) !== undefined;
  const number = doubleFromJson(isQuotedNumber ? { type: 'number', at: node.at, text: node.value } : node) ?? mismatch('a number', node);
  if (name === 'double') return number;
  return Number.isFinite(Math.fround(number)) === Number.isFinite(number)
    ? Math.fround(number)
    : mismatch('a number that fits a float', node);
}

function mismatch(expected: string, node: JsonNode): never {
  throw new Mismatch(expectedButFound(expected, node));
}
