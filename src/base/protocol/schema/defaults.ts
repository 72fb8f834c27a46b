import type { Field } from './fields.ts';
import { decodeFields } from './specialized.ts';
import { zeroUuid } from './uuid.ts';

const emptyBuffer = Buffer.alloc(0);

/** Returns the default value of a field. Arrays and structs are new objects, because callers may change them. */
export function defaultOf(field: Field): unknown {
  if (field.explicitDefault !== undefined) return field.explicitDefault;
  switch (field.kind) {
    case 'int64':
      return 0n;
    case 'bool':
      return false;
    case 'string':
      return '';
    case 'bytes':
      return emptyBuffer;
    case 'records':
      return field.nullable === undefined ? emptyBuffer : null;
    case 'uuid':
      return zeroUuid;
    case 'errorCode':
      return 'NONE';
    case 'array':
      return [];
    case 'struct':
      return Object.fromEntries(Object.entries(field.fields!).map(([name, inner]) => [name, defaultOf(inner)]));
    default:
      return 0;
  }
}

/**
 * Returns a function that creates the default value of a field. Only arrays and structs are created for each call. All other values cannot
 * change and are shared.
 */
export function createDefaultFactory(field: Field): () => unknown {
  const value = defaultOf(field);
  if (!isMutable(value)) return () => value;
  if (field.kind === 'array') return () => [];
  return decodeFields<void>(Object.keys(field.fields!), Object.values(field.fields!).map(createDefaultFactory));
}

/** Whether a default value is mutable: true for arrays and structs. A default buffer counts as immutable, because it is empty. */
function isMutable(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Buffer.isBuffer(value);
}

/**
 * Returns a function that tells whether a value equals the default of a field. A missing value counts as the default, and so does a missing
 * field inside a struct.
 */
export function createDefaultCheck(field: Field): (value: unknown) => boolean {
  const isDefault = createPresentValueCheck(field);
  return (value) => value === undefined || isDefault(value);
}

function createPresentValueCheck(field: Field): (value: unknown) => boolean {
  const defaultValue = defaultOf(field);
  if (typeof defaultValue !== 'object' || defaultValue === null) return (value) => value === defaultValue;
  if (field.kind !== 'struct') return (value) => value !== null && (value as { length: number }).length === 0;
  const members = Object.entries(field.fields!).map(([name, member]) => ({ name, isDefault: createDefaultCheck(member) }));
  return (value) => value !== null && members.every(({ name, isDefault }) => isDefault((value as Record<string, unknown>)[name]));
}
