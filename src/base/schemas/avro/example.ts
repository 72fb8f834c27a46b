import { bytesToJson } from '../json-text/index.ts';
import { PayloadError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';
import { PayloadWork } from '../model/payload-work.ts';
import { logicalNameOf, uuid } from './logical-types.ts';
import { deeper } from './mismatch.ts';
import { type AvroType, describeType, type RecordType, type UnionType } from './types.ts';
import { unionToJson } from './unions.ts';

/**
 * Creates the JSON of a plausible value.
 * @param branch if `type` is a union, the index of the branch to use
 * @throws PayloadError if the type has no value within the limits, such as a record that always contains itself
 */
export function createExample(type: AvroType, branch: number | undefined): string {
  const builder = new ExampleBuilder();
  const json = type.kind === 'union' && branch !== undefined ? builder.branch(type, branch, '', 0) : builder.value(type, '', 0);
  if (json === undefined) throw new PayloadError('', `the schema has no example, because ${describeType(type)} has no finite value`);
  return json;
}

/** After this many values or nesting levels, the rest of an example is minimal: unions are null, and arrays and maps are empty. */
const maxValues = 500;
const maxLevels = 20;

/** Builds an example value. Each method returns undefined if it finds no value. The builder never nests a record type inside itself. */
class ExampleBuilder {
  readonly #budget = new PayloadWork();
  readonly #openRecords = new Set<RecordType>();
  #values = 0;

  /**
   * Returns the JSON of an example value of a type.
   * @param label the name of the field that gets the value
   */
  value(type: AvroType, label: string, depth: number): string | undefined {
    this.#values++;
    // Spend extra units of the work budget on each value. The budget then also keeps the example below the length limit, and short enough
    // for `encode`.
    this.#budget.spend(10 + label.length + (type.kind === 'fixed' ? type.size : 0));
    switch (type.kind) {
      case 'null':
        return 'null';
      case 'boolean':
        return 'true';
      case 'int':
      case 'long':
        return type.logical?.example ?? '1';
      case 'float':
      case 'double':
        return '1.5';
      case 'string':
        return logicalNameOf(type.properties) === 'uuid' ? uuid.example : JSON.stringify(label.toWellFormed() || 'text');
      case 'bytes':
      case 'fixed':
        return type.logical?.example ?? bytesToJson(Buffer.alloc(type.kind === 'fixed' ? type.size : 4, 'data'));
      case 'enum':
        this.#budget.spend(type.symbols[0]?.length ?? 0);
        return type.symbols.length === 0 ? undefined : JSON.stringify(type.symbols[0]);
      case 'union':
        return this.#union(type, label, depth);
      case 'record':
        return this.#record(type, depth);
      case 'array':
      case 'map': {
        const item = this.#isFull(depth) ? undefined : this.value(type.items, label, deeper(depth));
        if (type.kind === 'array') return `[${item ?? ''}]`;
        return item === undefined ? '{}' : `{"key":${item}}`;
      }
    }
  }

  branch(type: UnionType, index: number, label: string, depth: number): string | undefined {
    const branch = type.branches[index]!;
    const json = this.value(branch, label, depth);
    const onlyKey = branch.kind === 'record' ? (branch.fields.length === 1 ? branch.fields[0]!.name : undefined) : 'key';
    return json && unionToJson(type, index, json, onlyKey);
  }

  #union(type: UnionType, label: string, depth: number): string | undefined {
    this.#budget.spend(type.branches.length >> 3);
    const isFull = this.#isFull(depth);
    const rank = ({ kind }: AvroType) => (kind === 'null' ? (isFull ? 0 : 2) : kind === 'record' && isFull ? 2 : 1);
    for (const wanted of [0, 1, 2]) {
      for (const [index, branch] of type.branches.entries()) {
        const json = rank(branch) === wanted ? this.branch(type, index, label, depth) : undefined;
        if (json !== undefined) return json;
      }
    }
    return undefined;
  }

  #record(type: RecordType, depth: number): string | undefined {
    if (this.#openRecords.has(type) || depth >= schemaLimits.maxDepth - 1) return undefined;
    this.#openRecords.add(type);
    const members: string[] = [];
    for (const field of type.fields) {
      const json = this.value(field.type, field.name, depth + 1);
      if (json === undefined) break;
      members.push(`${JSON.stringify(field.name)}:${json}`);
    }
    this.#openRecords.delete(type);
    return members.length === type.fields.length ? `{${members.join(',')}}` : undefined;
  }

  #isFull(depth: number): boolean {
    return this.#values > maxValues || depth > maxLevels;
  }
}
