/** The JSON form of unions. A value is bare if its JSON type determines the branch. Otherwise it is wrapped: `{"TypeName": value}`. */
import type { JsonNode } from '../json-text/index.ts';
import { duration } from './logical-types.ts';
import { type AvroType, isNamed, nameOf, perType, type UnionType } from './types.ts';

export interface UnionForm {
  /** The index of each branch by its full name, and by its short name if no other branch has that name. */
  readonly byName: ReadonlyMap<string, number>;
  /** For each JSON type, the indexes of the branches that a bare value can belong to. */
  readonly byJsonType: Readonly<Record<JsonNode['type'], readonly number[]>>;
  /**
   * The index of the only non-null branch; undefined unless there is exactly one. A non-null JSON value that does not name its branch
   * belongs to this branch.
   */
  readonly onlyValue: number | undefined;
}

export const formOf = perType(({ branches }: UnionType): UnionForm => {
  const byJsonType: Record<JsonNode['type'], number[]> = { null: [], boolean: [], number: [], string: [], array: [], object: [] };
  const byName = new Map<string, number>();
  const repeated: string[] = [];
  for (const [index, branch] of branches.entries()) {
    byJsonType[jsonTypeOf(branch)].push(index);
    if (!isNamed(branch)) continue;
    if (byName.has(branch.name)) repeated.push(branch.name);
    byName.set(branch.name, index);
  }
  for (const name of repeated) byName.delete(name);
  for (const [index, branch] of branches.entries()) byName.set(nameOf(branch), index);
  const hasOneValue = branches.length - byJsonType.null.length === 1;
  return { byName, byJsonType, onlyValue: hasOneValue ? branches.findIndex(({ kind }) => kind !== 'null') : undefined };
});

/** Returns the JSON type that usually represents values of an Avro type. The exceptions are NaN and dates after the year 9999. */
function jsonTypeOf(type: AvroType): JsonNode['type'] {
  switch (type.kind) {
    case 'null':
    case 'boolean':
    case 'array':
      return type.kind;
    case 'int':
    case 'long':
      return type.logical === undefined ? 'number' : 'string';
    case 'float':
    case 'double':
      return 'number';
    case 'record':
    case 'map':
      return 'object';
    default:
      return type.kind === 'fixed' && type.logical === duration ? 'object' : 'string';
  }
}

/**
 * Returns the JSON of a union's value.
 * @param json the JSON of the branch's value
 * @param onlyKey set if the branch's value is an object with exactly one key. If this key is also a branch name, the value must be wrapped,
 * because it would be mistaken for `{"TypeName": value}`
 */
export function unionToJson(union: UnionType, index: number, json: string, onlyKey: string | undefined): string {
  const branch = union.branches[index]!;
  const { byName, byJsonType, onlyValue } = formOf(union);
  const type = jsonTypeOf(branch);
  const isUsual = type === 'string' || type === 'number' ? json.startsWith('"') === (type === 'string') : true;
  const isDetermined = index === onlyValue || (isUsual && byJsonType[type].length === 1);
  const looksWrapped = (branch.kind === 'record' || branch.kind === 'map') && onlyKey !== undefined && byName.has(onlyKey);
  return isDetermined && !looksWrapped ? json : `{${JSON.stringify(nameOf(branch))}:${json}}`;
}
