/**
 * Converts options between text and parsed values. Options are normalized from their parsed values, so a .proto text and its descriptor
 * give the same result.
 */
import { doubleToJson, floatToJson } from '../../json-text/index.ts';
import { compareText, Field, type Message, type Named, type Option, type OptionValue, type ProtoFile, word } from '../definitions.ts';
import { protobufLimits } from '../limits.ts';
import { MessageValue, type Value } from '../payload/message-value.ts';
import { int32, type ScalarValue, toInteger } from '../payload/scalars.ts';
import { Mismatch } from '../payload/wire.ts';
import { parseFloatingPoint, parseInteger } from '../text/literals.ts';
import type { Symbols } from './symbols.ts';

/** The scope of a definition. The names in the definition's options are resolved in this scope. */
export interface OptionScope {
  readonly symbols: Symbols;
  readonly file: ProtoFile;
  readonly message: Message | undefined;
}

const isExtension = (named: Named | undefined): named is Field => named instanceof Field && named.extendee !== undefined;

/** @param name a field name, or the name of an extension in round or square brackets */
function findField(type: Message, name: string, { symbols, file, message }: OptionScope): Field | undefined {
  let field: Field | undefined;
  if (name.startsWith('(') || name.startsWith('[')) {
    const extendsType = (named: Named | undefined): named is Field => isExtension(named) && named.extendee!.fullName === type.fullName;
    const full = name.startsWith('[') ? symbols.find(name.slice(1, -1)) : undefined;
    field = extendsType(full) ? full : symbols.resolve(name.slice(1, -1), file, message, extendsType);
  } else {
    // In the text format, a group field has the name of its message.
    const member = type.members.get(name);
    field = member instanceof Field ? member : type.fieldsByName.get(name.toLowerCase());
    if (field?.extendeeName !== undefined || (field?.name !== name && field?.message?.name !== name)) return undefined;
  }
  return (field?.scalar ?? field?.message ?? field?.enum) === undefined ? undefined : field;
}

/** Whether the schema has the definitions of all names in an option. */
export function isKnownOption({ path, value }: Option, type: Message, scope: OptionScope): boolean {
  const isKnown = (value: OptionValue, parent: Message | undefined): boolean => {
    if (value.kind === 'list') return value.items.every((item) => isKnown(item, parent));
    if (value.kind !== 'message' || parent === undefined) return true;
    return value.entries.every((entry) => {
      const field = findField(parent, entry.name, scope);
      return field !== undefined && isKnown(entry.value, field.message);
    });
  };
  return isKnown(nest(path, value), type);
}

/** Converts the option `a.b = c` to the nested form `{a: {b: c}}`. */
function nest(path: readonly string[], value: OptionValue): OptionValue {
  return path.reduceRight<OptionValue>((inner, name) => ({ kind: 'message', entries: [{ name, value: inner }] }), value);
}

/** Adds an option for which {@link isKnownOption} is true. @throws Mismatch */
export function addOption({ path, value }: Option, target: MessageValue, scope: OptionScope): void {
  const add = (value: OptionValue, parent: MessageValue, field: Field): void => {
    if (value.kind === 'list') {
      if (!field.isRepeated) throw new Mismatch(`${field.name} is not repeated, so its value cannot be a list`);
      for (const item of value.items) add(item, parent, field);
    } else if (field.message !== undefined) merge(value, parent.child(field));
    else if (parent.replacedBy(field) !== undefined) throw new Mismatch(`${parent.replacedBy(field)!.name} is already set`);
    else parent.add(field, scalarFromText(value, field));
  };
  const merge = (value: OptionValue, parent: MessageValue): void => {
    if (value.kind !== 'message') throw new Mismatch(`expected the fields of ${parent.type.fullName} in braces`);
    for (const entry of value.entries) add(entry.value, parent, findField(parent.type, entry.name, scope)!);
  };
  merge(nest(path, value), target);
}

/** Reads the value of a scalar or enum field. @throws Mismatch */
export function scalarFromText(value: OptionValue, field: Field): ScalarValue {
  const { scalar } = field;
  const text = value.kind === 'word' ? value.text : '';
  let result: ScalarValue | undefined;
  if (scalar === undefined) result = field.enum!.numbers.get(text) ?? toInteger(int32, parseInteger(text));
  else if (scalar.range !== undefined) result = toInteger(scalar, parseInteger(text));
  else if (scalar.name === 'bool') result = /^(true|True|t|1)$/.test(text) || (/^(false|False|f|0)$/.test(text) ? false : undefined);
  else if (scalar.encoding !== 'bytes') result = parseFloatingPoint(text);
  else if (value.kind === 'string') result = scalar.name === 'string' ? value.bytes.toString() : value.bytes;
  if (result === undefined) throw new Mismatch(`expected a value of the type ${scalar?.name ?? field.enum!.fullName}`);
  return scalar?.name === 'float' ? Math.fround(result as number) : result;
}

export function valueToText(value: Value, field: Field): OptionValue {
  if (value instanceof MessageValue) {
    const entries = value.presentFields().map(([inner, values]) => {
      const items = itemsToText(inner, values);
      return {
        name: inner.isGroup && !inner.extendee ? inner.message!.name : inner.key,
        value: inner.isRepeated ? { kind: 'list' as const, items } : items[0]!,
      };
    });
    return { kind: 'message', entries };
  }
  if (typeof value === 'string' || typeof value === 'object') return { kind: 'string', bytes: Buffer.from(value) };
  if (typeof value !== 'number') return word(String(value));
  if (!Number.isFinite(value)) return word(Number.isNaN(value) ? 'nan' : value > 0 ? 'inf' : '-inf');
  return word(field.enum?.names.get(value) ?? (field.scalar?.name === 'float' ? floatToJson(value) : doubleToJson(value)));
}

/**
 * Converts the values of a field to option text. Map entries are sorted and get explicit zero values, because libraries write entries in
 * any order, and may omit zeros.
 */
function itemsToText(field: Field, values: readonly Value[]): OptionValue[] {
  if (!field.isMap) return values.map((value) => valueToText(value, field));
  const entries = new Map((values as MessageValue[]).map((entry) => [String(entry.get(1)), entry]));
  return [...entries]
    .sort(([a], [b]) => compareText(a, b))
    .map(([, entry]) => {
      const complete = MessageValue.of(entry.type, entry.get(1));
      const valueField = entry.type.fieldsByNumber.get(2)!;
      if (valueField.scalar ?? valueField.enum ?? valueField.message) complete.add(valueField, entry.get(2));
      return valueToText(complete, field);
    });
}

/** Converts option values to text form, with one option for each value. Extensions appear with their full names. */
export function optionsToText(values: MessageValue, scope: OptionScope): Option[] {
  return values.presentFields().flatMap(([field, items]) => {
    let name = field.extendee === undefined ? field.name : `(${field.fullName})`;
    if (field.extendee !== undefined && scope.symbols.resolve(field.fullName, scope.file, scope.message, isExtension) !== field)
      name = `(.${field.fullName})`;
    return itemsToText(field, items).map((value) => ({ path: [name], value, at: 0 }));
  });
}

/** Whether the options of a definition are within the limits of the parser. */
export function fitsLimits(options: readonly Option[]): boolean {
  const sizeOf = (value: OptionValue, depth: number): number => {
    if (depth > protobufLimits.maxDepth) return Infinity;
    const children = value.kind === 'list' ? value.items : value.kind === 'message' ? value.entries.map((entry) => entry.value) : [];
    return children.reduce((size, child) => size + sizeOf(child, depth + 1), 1);
  };
  return options.reduce((size, { path, value }) => size + path.length + sizeOf(value, path.length), 0) <= protobufLimits.maxOptionValues;
}

/** The value of a standard option, such as `packed` or `features.enum_type`. An enum value is returned as its name. */
export function standardOption(values: MessageValue | undefined, name: string): Value | undefined {
  const field = values?.type.fieldsByName.get(name);
  const value = field && values!.fields.get(field)?.[0];
  return field?.enum?.names.get(value as number) ?? value;
}
