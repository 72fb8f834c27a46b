import type { Field, Message } from '../definitions.ts';
import { protobufLimits } from '../limits.ts';
import { jsonFormOf } from './json-forms.ts';
import { MessageValue, type Value } from './message-value.ts';
import { Mismatch } from './wire.ts';

/** After this many fields, an example gets only required fields. */
const maxOptionalFields = 500;
const maxFields = 100_000;
const maxOptionalDepth = 8;

/**
 * Creates an example in which all fields are set, except that only the first field of each oneof is set. A recursive field stays empty,
 * unless it is required. @throws Mismatch
 */
export function createExample(root: Message): MessageValue {
  const open: Message[] = [];
  let fieldCount = 0;

  function messageOf(type: Message): MessageValue {
    const form = jsonFormOf(type);
    if (form?.kind === 'text') return form.parse(form.example, type, { type: 'string', at: 0, value: form.example })!;
    const value = new MessageValue(type);
    if (form?.kind === 'value') value.add(type.fields[2]!, 'value');
    if (form?.kind === 'value' || form?.kind === 'any') return value;
    if (open.length > protobufLimits.maxDepth || fieldCount > maxFields)
      throw new Mismatch(`${root.fullName} has no example, because its required fields are recursive or too many`);
    open.push(type);
    for (const field of fieldCount < maxOptionalFields || type.owner?.isMap ? type.fields : type.requiredFields) {
      fieldCount++;
      if (!field.isRequired && !type.owner?.isMap && !isWanted(field, value)) continue;
      const item = exampleOf(field);
      if (item !== undefined) value.add(field, item);
    }
    open.pop();
    return value;
  }

  function isWanted(field: Field, parent: MessageValue): boolean {
    if (parent.replacedBy(field) !== undefined) return false;
    const type = field.isMap ? field.message!.fieldsByNumber.get(2)!.message : field.message;
    return type === undefined || (fieldCount < maxOptionalFields && open.length < maxOptionalDepth && !open.includes(type));
  }

  function exampleOf({ name, message, enum: enumType, scalar }: Field): Value | undefined {
    if (message !== undefined) return messageOf(message);
    // Prefer an enum value other than 0, because 0 means "unspecified" by convention.
    if (enumType !== undefined) return (enumType.values.find(({ number }) => number !== 0) ?? enumType.values[0])?.number;
    if (scalar === undefined) return undefined;
    if (scalar.range !== undefined) return typeof scalar.zero === 'bigint' ? 1n : 1;
    if (scalar.name === 'string') return name;
    if (scalar.name === 'bytes') return Buffer.from(name);
    return scalar.name === 'bool' ? true : 1.5;
  }

  return messageOf(root);
}
