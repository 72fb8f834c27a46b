import type { Steps } from '#util';
import { schemaLimits } from '../model/limits.ts';
import { type AvroType, describeType } from './types.ts';

/** The minimum size of a type, as a number of values and a number of bytes. The content of unions, arrays and maps is not counted. */
interface Size {
  readonly values: number;
  readonly bytes: number;
}

const oneByte: Size = { values: 1, bytes: 1 };

/**
 * Explains why a schema is expensive to process: one of its types can have far more values than payload bytes. Only null, empty records and
 * deep nesting can cause this. Returns undefined if the schema has no such type.
 */
export function* explainCost(root: AvroType): Steps<string | undefined> {
  const sizes = new Map<AvroType, Size>();
  const sizeOf = (type: AvroType, depth: number): Size => {
    if (type.kind === 'null' || type.kind === 'fixed') return { values: 1, bytes: type.kind === 'fixed' ? type.size : 0 };
    if (type.kind !== 'record' || depth >= schemaLimits.maxDepth) return oneByte;
    if (!sizes.has(type)) {
      sizes.set(type, oneByte);
      const sum = { values: 1, bytes: 0 };
      for (const field of type.fields) {
        const { values, bytes } = sizeOf(field.type, depth + 1);
        sum.values += values;
        sum.bytes += bytes;
      }
      sizes.set(type, sum);
    }
    return sizes.get(type)!;
  };
  if (sizeOf(root, 0).values > schemaLimits.maxPayloadWork)
    return `${describeType(root)} has more than ${schemaLimits.maxPayloadWork} values`;
  const types = new Set([root]);
  for (const type of types) {
    if (type.kind === 'record') for (const field of type.fields) types.add(field.type);
    for (const member of type.kind === 'union' ? type.branches : 'items' in type ? [type.items] : []) {
      const { values, bytes } = sizeOf(member, 0);
      // Add one byte for the index of a union branch, or for the key of a map entry.
      if (values > schemaLimits.workPerByte * (bytes + (type.kind === 'array' ? 0 : 1)))
        return `${describeType(type)} can have many values in few bytes`;
      types.add(member);
    }
    yield;
  }
  return undefined;
}
