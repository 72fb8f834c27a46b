import { jsonType, TypeExpansion, type ValueType } from '../../model/value-type.ts';
import type { Field, Message } from '../definitions.ts';
import { jsonFormOf } from './json-forms.ts';
import type { Scalar } from './scalars.ts';

/** The type of the JSON that `messageToJson` returns, without extensions and unknown fields. */
export function valueTypeOf(message: Message, expansion = new TypeExpansion()): ValueType {
  const form = jsonFormOf(message);
  if (form?.kind === 'text')
    return message.fullName === 'google.protobuf.Timestamp' ? { kind: 'timestamp', digits: 9 } : { kind: 'string' };
  if (form !== undefined) return form.kind === 'wrapper' && message.fields[0]!.scalar ? typeOfScalar(message.fields[0]!.scalar) : jsonType;
  const typeOfItem = ({ scalar, message: inner, enum: enumType }: Field): ValueType => {
    if (scalar) return typeOfScalar(scalar);
    if (inner) return valueTypeOf(inner, expansion);
    return enumType ? { kind: 'string' } : jsonType;
  };
  const typeOfField = (field: Field): ValueType => {
    if (field.isMap) return { kind: 'map', items: typeOfItem(field.message!.fieldsByNumber.get(2)!) };
    return field.isRepeated ? { kind: 'list', items: typeOfItem(field) } : typeOfItem(field);
  };
  return expansion.nested(message, () => ({
    kind: 'struct',
    fields: new Map(message.fields.map((each) => [each.key, typeOfField(each)])),
  }));
}

function typeOfScalar({ name, range }: Scalar): ValueType {
  if (range !== undefined) return { kind: range.max < 2n ** 31n ? 'int32' : range.max < 2n ** 63n ? 'int64' : 'uint64' };
  return { kind: name === 'bool' ? 'boolean' : (name as 'float' | 'double' | 'string' | 'bytes') };
}
