/**
 * Checks the protoc rules that are not needed for parsing. Clients load our descriptors into Protobuf libraries, which enforce these rules.
 */
import { firstIndexWhere, type Steps } from '#util';
import { quote } from '../../json-text/index.ts';
import { type Definition, type Enum, type Field, type Message, type NumberRange, toCamelCase } from '../definitions.ts';

export type Report = (reason: string, at: number) => void;
/** Returns the value of a standard option. */
export type OptionOf = (definition: Definition, name: string) => unknown;

const sortedExtensionRanges = new WeakMap<Message, readonly NumberRange[]>();
const sorted = (ranges: readonly NumberRange[]) => ranges.toSorted((a, b) => a.from - b.from);

/**
 * Whether one of the ranges contains the number.
 * @param ranges must be sorted, and must not overlap
 */
function contains(ranges: readonly NumberRange[], number: number): boolean {
  const range = ranges[firstIndexWhere(ranges.length, (index) => ranges[index]!.to >= number)];
  return range !== undefined && range.from <= number;
}

/**
 * Checks that the number ranges of a message or enum do not overlap. Also checks that no member has a number in these ranges, or a reserved
 * name.
 */
function* checkReserved(type: Message | Enum, unsorted: NumberRange[], members: readonly (Field | Enum['values'][0])[], report: Report) {
  if (unsorted.length + type.reservedNames.length === 0) return;
  const ranges = sorted(unsorted);
  for (const [index, { from, at }] of ranges.entries())
    if (index > 0 && from <= ranges[index - 1]!.to) report(`two ranges of ${type.name} contain the number ${from}. Change one.`, at);
  yield;
  const names = new Set(type.reservedNames);
  for (const { name, number, at } of members) {
    if (contains(ranges, number)) report(`the number ${number} of ${name} is reserved, or is for extensions. Use another number.`, at);
    if (names.has(name)) report(`the name ${name} is reserved. Use another name.`, at);
    yield;
  }
}

export function* checkMessage(message: Message, report: Report, optionOf: OptionOf): Steps<void> {
  const { file, extensionRanges, name, at } = message;
  yield* checkReserved(message, [...message.reservedRanges, ...extensionRanges], message.fields, report);
  if (file.syntax === 'proto3' && extensionRanges.length > 0)
    report(`${name} has extension ranges, which proto3 does not allow. Use google.protobuf.Any.`, extensionRanges[0]!.at);
  if (message.owner?.isMap !== true && optionOf(message, 'map_entry') === true)
    report(`${name} has the option map_entry, but is not the entry of a map. Remove the option.`, at);
  for (const oneof of message.oneofs) if (oneof.fields.length === 0) report(`oneof ${oneof.name} has no fields. Add one.`, oneof.at);
  yield;
  if (file.isProto2 || optionOf(message, 'deprecated_legacy_json_field_conflicts')) return;
  for (const nameOf of [(field: Field) => toCamelCase(field.name), (field: Field) => field.jsonName]) {
    const fields = new Map<string, Field>();
    for (const field of message.fields) {
      const other = fields.get(nameOf(field));
      if (other !== undefined)
        report(`fields ${other.name} and ${field.name} both have the JSON name ${quote(nameOf(field))}. Rename one.`, field.at);
      yield void fields.set(nameOf(field), field);
    }
  }
}

export function* checkEnum(type: Enum, report: Report, optionOf: OptionOf): Steps<void> {
  const [first] = type.values;
  if (first === undefined) report(`enum ${type.name} has no values. Add one.`, type.at);
  else if (!type.isClosed && first.number !== 0) report(`the first value of enum ${type.name} must be 0. Add such a value.`, first.at);
  if (type.names.size < type.values.length && optionOf(type, 'allow_alias') !== true) {
    const { name, number, at } = type.values.find((value) => type.names.get(value.number) !== value.name)!;
    report(`${type.names.get(number)} and ${name} both have the number ${number}. Change one, or add: option allow_alias = true;`, at);
  }
  yield* checkReserved(type, type.reservedRanges, type.values, report);
  yield;
}

export function checkField(field: Field, report: Report): void {
  const { file, name, label, number, extendee, at } = field;
  if (number >= 19_000 && number <= 19_999) report(`Protobuf reserves the numbers 19000 to 19999. Give ${name} another number.`, at);
  if (file.isProto2 && (label ?? field.oneof) === undefined && !field.parent?.owner?.isMap)
    report(`field ${name} has no label. Add "optional", or start the file with: syntax = "proto3";`, at);
  if (label === 'required' && (!file.isProto2 || extendee !== undefined))
    report(`only proto2 has required fields, and extensions are never required. Remove "required" from ${name}.`, at);
  if (label === 'optional' && file.syntax === 'editions') report(`editions have no label "optional". Remove it from ${name}.`, at);
  if (field.isGroup && !file.isProto2) report(`only proto2 has groups. Make ${name} a message and a field.`, at);
  const needsOpenEnum = extendee === undefined && (file.syntax === 'proto3' || !(field.hasPresence || field.isRepeated));
  if (field.enum?.isClosed && needsOpenEnum)
    report(`field ${name} cannot use ${field.enum.fullName}, which is a closed enum, as in proto2. Use an open enum.`, at);
  if (field.parent?.owner?.isMap && (field.enum?.values[0]?.number ?? 0) !== 0)
    report(`the first value of enum ${field.enum!.fullName} must be 0, because a map uses the enum. Add such a value.`, at);
  if (extendee === undefined) return;
  if (!sortedExtensionRanges.has(extendee)) sortedExtensionRanges.set(extendee, sorted(extendee.extensionRanges));
  if (!contains(sortedExtensionRanges.get(extendee)!, number))
    report(`${extendee.fullName} has no extension range with the number ${number}. Give ${name} a number in such a range.`, at);
}
