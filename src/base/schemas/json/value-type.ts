import { jsonType, mergeTypes, TypeExpansion, type ValueType } from '../model/value-type.ts';
import { allTypes, type Schema, typeBits } from './schema.ts';

/**
 * Returns the type that valid JSON usually has. This is no guarantee: an object may allow additional properties, and `format` is not
 * validated.
 */
export function valueTypeOf(schema: Schema, expansion = new TypeExpansion()): ValueType {
  const { ref, logic, values } = schema;
  const expand = (inner: Schema) => valueTypeOf(inner, expansion);
  const types = schema.types === allTypes && schema.object?.properties !== undefined ? typeBits.object : schema.types & ~typeBits.null;
  const parts = [ref ?? [], logic?.allOf ?? [], logic?.anyOf ?? [], logic?.oneOf ?? []].flat();
  switch (types) {
    case 0:
      return { kind: 'null' };
    case typeBits.boolean:
      return { kind: 'boolean' };
    case typeBits.integer:
      return { kind: 'int64' };
    case typeBits.number:
      return { kind: 'double' };
    case typeBits.string: {
      const format = schema.annotation('format');
      const name = format?.type === 'string' ? format.value : undefined;
      return name === 'date-time' ? { kind: 'timestamp', digits: 6 } : { kind: name === 'date' ? 'date' : 'string' };
    }
    case typeBits.array: {
      const { items, prefixItems } = schema.array ?? {};
      return expansion.nested(schema, () => ({ kind: 'list', items: items === undefined || prefixItems ? jsonType : expand(items) }));
    }
    case typeBits.object:
      return expansion.nested(schema, () => {
        const { properties = new Map<string, Schema>(), additionalProperties } = schema.object ?? {};
        const fields = new Map(Array.from(properties, ([name, property]) => [name, expand(property)]));
        if (fields.size === 0 && additionalProperties?.types) return { kind: 'map', items: expand(additionalProperties) };
        // Merge only the parts that describe a struct. A part that only adds rules, such as `required`, says nothing about the type.
        return parts
          .map(expand)
          .filter(({ kind }) => kind === 'struct')
          .reduce(mergeTypes, { kind: 'struct', fields });
      });
    default:
      if (values !== undefined) return [...values.values()].every(({ type }) => type === 'string') ? { kind: 'string' } : jsonType;
      return parts.length === 0 ? jsonType : expansion.nested(schema, () => parts.map(expand).reduce(mergeTypes));
  }
}
