import type { Field } from './fields.ts';
import { includesVersion } from './versions.ts';

type Struct = Record<string, unknown>;
/** Merges the repeated elements of a list. */
export type Deduplicate = (values: unknown[]) => unknown[];

/**
 * Creates a function that merges the duplicate elements of a list that has the option `unique`. Two structs are duplicates if their
 * `unique` fields are equal. Lists inside such structs are concatenated and deduplicated too. For all other fields, the last value wins.
 * Returns undefined for a list without the option `unique`.
 */
export function createDeduplicator(list: Field, version: number): Deduplicate | undefined {
  if (list.unique === undefined) return undefined;
  const fields = list.element!.fields;
  if (fields === undefined) return (values) => [...new Set(values)];
  const keys = list.unique.filter((name) => includesVersion(fields[name]!.versions, version));
  const keyOf = keys.length === 1 ? (value: Struct) => value[keys[0]!] : (value: Struct) => keys.map((name) => value[name]).join('\0');
  const innerLists = Object.entries(fields).filter(([, field]) => field.kind === 'array');
  const deduplicators = innerLists.map(([name, field]) => ({ name, deduplicate: createDeduplicator(field, version) }));
  return (values) => {
    const firsts = new Map<unknown, Struct>();
    const merged = new Set<Struct>();
    for (const value of values as Struct[]) {
      const key = keyOf(value);
      const first = firsts.get(key);
      if (first === undefined) {
        firsts.set(key, value);
        continue;
      }
      const lists = deduplicators.map(({ name }) => concatenate(first[name], value[name]));
      Object.assign(first, value);
      for (const [index, { name }] of deduplicators.entries()) first[name] = lists[index];
      merged.add(first);
    }
    if (merged.size === 0) return values;
    for (const value of merged) {
      for (const { name, deduplicate } of deduplicators)
        if (deduplicate !== undefined && value[name] !== null) value[name] = deduplicate(value[name] as unknown[]);
    }
    return [...firsts.values()];
  };
}

/** Appends a list to another. The result is null if one of the lists is null, because null means everything. */
function concatenate(list: unknown, more: unknown): unknown {
  if (list === null || more === null) return null;
  for (const value of more as unknown[]) (list as unknown[]).push(value);
  return list;
}
