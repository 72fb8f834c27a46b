/** The type of a decoded JSON value, independent of the schema format. Every value may also be null. */
export type ValueType =
  | { readonly kind: 'null' | 'boolean' | 'int32' | 'int64' | 'uint64' | 'float' | 'double' | 'string' | 'bytes' | 'date' }
  /** Any JSON, for unions and recursive types. */
  | { readonly kind: 'json' }
  /** `digits` are the decimal places of a second: 3, 6 or 9. */
  | { readonly kind: 'time' | 'timestamp' | 'localTimestamp'; readonly digits: number }
  | { readonly kind: 'decimal'; readonly precision: number; readonly scale: number }
  /** A map has strings as keys. */
  | { readonly kind: 'list' | 'map'; readonly items: ValueType }
  | { readonly kind: 'struct'; readonly fields: ReadonlyMap<string, ValueType> };

export const jsonType: ValueType = { kind: 'json' };

/**
 * Maximum number of nested types in an expanded schema. Without a limit, a small schema could expand to millions of fields by using each of
 * its types twice.
 */
const maxNestedTypes = 500;
const maxDepth = 20;

/** Limits the expansion of one schema, which is a graph, into a {@link ValueType}, which is a tree. */
export class TypeExpansion {
  readonly #path = new Set<object>();
  #count = 0;

  /**
   * Expands a type that contains other types. Returns {@link jsonType} if the type is recursive, or if the expanded tree has become too
   * large.
   */
  nested(definition: object, expand: () => ValueType): ValueType {
    if (this.#path.has(definition) || this.#path.size >= maxDepth || ++this.#count > maxNestedTypes) return jsonType;
    this.#path.add(definition);
    const type = expand();
    this.#path.delete(definition);
    return type;
  }
}

/** Widening rules: in each list, a type can hold the values of all types before it. */
const widenings = [
  ['int32', 'int64', 'double'],
  ['float', 'double'],
];

/**
 * Returns the narrowest type that can hold the values of both types. A merged struct has the fields of `a`, followed by the other fields of
 * `b`.
 */
export function mergeTypes(a: ValueType, b: ValueType): ValueType {
  if (a.kind === 'null' || b.kind === 'null') return a.kind === 'null' ? b : a;
  if (a.kind !== b.kind) {
    const rows = [a, b].map(({ kind }) => widenings.find((row) => row.includes(kind)));
    if (rows.includes(undefined)) return jsonType;
    return rows[0] !== rows[1] ? { kind: 'double' } : rows[0]!.indexOf(a.kind) > rows[0]!.indexOf(b.kind) ? a : b;
  }
  if ('digits' in a && 'digits' in b) return a.digits >= b.digits ? a : b;
  if ('items' in a && 'items' in b) return { kind: a.kind, items: mergeTypes(a.items, b.items) };
  if (a.kind === 'decimal' && b.kind === 'decimal') {
    const scale = Math.max(a.scale, b.scale);
    return { kind: 'decimal', precision: Math.max(a.precision - a.scale, b.precision - b.scale) + scale, scale };
  }
  if (a.kind !== 'struct' || b.kind !== 'struct') return a;
  const fields = new Map(a.fields);
  for (const [name, type] of b.fields) fields.set(name, mergeTypes(fields.get(name) ?? type, type));
  return { kind: 'struct', fields };
}
