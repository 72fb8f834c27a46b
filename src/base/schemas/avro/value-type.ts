import { jsonType, TypeExpansion, type ValueType } from '../model/value-type.ts';
import type { AvroType } from './types.ts';
import { formOf } from './unions.ts';

/** The type of the JSON that `decode` returns. */
export function valueTypeOf(type: AvroType, expansion = new TypeExpansion()): ValueType {
  const expand = (inner: AvroType) => valueTypeOf(inner, expansion);
  switch (type.kind) {
    case 'int':
    case 'long':
      return type.logical?.valueType ?? { kind: type.kind === 'int' ? 'int32' : 'int64' };
    case 'bytes':
    case 'fixed':
      return type.logical?.valueType ?? { kind: 'bytes' };
    case 'enum':
      return { kind: 'string' };
    case 'union': {
      const { onlyValue } = formOf(type);
      return onlyValue === undefined ? jsonType : expand(type.branches[onlyValue]!);
    }
    case 'array':
    case 'map':
      return expansion.nested(type, () => ({ kind: type.kind === 'map' ? 'map' : 'list', items: expand(type.items) }));
    case 'record':
      return expansion.nested(type, () => ({ kind: 'struct', fields: new Map(type.fields.map((each) => [each.name, expand(each.type)])) }));
    default:
      return { kind: type.kind };
  }
}
