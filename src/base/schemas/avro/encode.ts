import {
  bytesFromJson,
  describeJson,
  didYouMean,
  doubleFromJson,
  expectedButFound,
  integerFromJson,
  type JsonNode,
  type JsonObject,
  quote,
} from '../json-text/index.ts';
import { PayloadWork, workForPayload } from '../model/payload-work.ts';
import { ByteWriter } from './binary.ts';
import type { LogicalType } from './logical-types.ts';
import { deeper, freeRecordWork, Mismatch } from './mismatch.ts';
import {
  type AvroType,
  type BytesType,
  describeType,
  type EnumType,
  type Field,
  type FixedType,
  fieldsByName,
  fitsInteger,
  type IntegerType,
  listSome,
  nameOf,
  type RecordType,
  symbolIndexes,
  type UnionType,
} from './types.ts';
import { formOf } from './unions.ts';

/**
 * Converts plain JSON to a payload.
 * @param branch if `type` is a union, the index of the branch to use for a value that is not wrapped in `{"TypeName": value}`
 * @throws Mismatch
 */
export function encode(type: AvroType, node: JsonNode, jsonLength: number, branch: number | undefined): Buffer {
  const writer = new ByteWriter();
  const encoder = new Encoder(writer, new PayloadWork(workForPayload(jsonLength)), false);
  if (type.kind === 'union') encoder.union(type, node, 0, branch);
  else encoder.value(type, node, 0);
  return writer.finish();
}

/**
 * When a Mismatch is thrown, this much work is charged for each nesting level, because unwinding the stack is slow. A plain value costs one
 * unit.
 */
const mismatchWork = 10;

class Encoder {
  readonly #writer: ByteWriter;
  readonly #budget: PayloadWork;
  /**
   * Whether the JSON is a default value from a schema. In a default, each byte is written as one character, and logical types use their
   * underlying type. Union values are never wrapped in `{"TypeName": value}`.
   */
  readonly #readsDefaults: boolean;
  #defaults: Encoder | undefined;
  /**
   * Cache of the union branch that each default value has matched. Every row of a list can need the same default, and trying a wrong branch
   * is slow.
   */
  #defaultBranches: Map<UnionType, Map<JsonNode, number>> | undefined;

  constructor(writer: ByteWriter, budget: PayloadWork, readsDefaults: boolean) {
    this.#writer = writer;
    this.#budget = budget;
    this.#readsDefaults = readsDefaults;
  }

  value(type: AvroType, node: JsonNode, depth: number): void {
    // Count the length of a string or number as work, because unions and defaults can make the encoder visit it many times.
    const length = node.type === 'string' ? node.value.length : node.type === 'number' ? node.text.length : 0;
    if (type.kind !== 'union') this.#budget.spend(1 + (length >> 5));
    switch (type.kind) {
      case 'null':
        if (node.type !== 'null') throw mismatch('null', node);
        break;
      case 'boolean':
        if (node.type !== 'boolean') throw mismatch('true or false', node);
        this.#writer.writeByte(Number(node.value));
        break;
      case 'int':
      case 'long':
        this.#integer(type, node);
        break;
      case 'float':
      case 'double':
        this.#float(type.kind, node);
        break;
      case 'string':
        if (node.type !== 'string') throw mismatch('a string', node);
        this.#string(node.value);
        break;
      case 'bytes':
      case 'fixed':
        this.#bytes(type, node);
        break;
      case 'enum':
        this.#enum(type, node);
        break;
      case 'union':
        this.union(type, node, depth, undefined);
        break;
      case 'record':
        if (node.type !== 'object') throw mismatch(`an object for ${describeType(type)}`, node);
        this.#record(type, node, deeper(depth));
        break;
      case 'array':
        if (node.type !== 'array') throw mismatch('an array', node);
        this.#block(type.items, node.items.length, node.items.entries(), deeper(depth));
        break;
      case 'map':
        if (node.type !== 'object') throw mismatch('an object', node);
        this.#block(type.items, node.members.size, node.members, deeper(depth));
        break;
    }
  }

  #integer({ kind, logical }: IntegerType, node: JsonNode): void {
    const value = logical === undefined ? integerFromJson(node) : logical.fromJson(node);
    if (value === undefined || !fitsInteger(kind, value)) {
      const range = value === undefined ? '' : ` of at most ${kind === 'int' ? 32 : 64} bits`;
      throw mismatch(logical === undefined ? `an integer${range}` : describeLogical(logical), node);
    }
    this.#writer.writeLong(value);
  }

  #float(kind: 'float' | 'double', node: JsonNode): void {
    const value = this.#readsDefaults && node.type === 'number' ? Number(node.text) : doubleFromJson(node);
    if (value === undefined) throw mismatch('a number', node);
    const overflows = kind === 'float' && Number.isFinite(value) && !Number.isFinite(Math.fround(value));
    if (overflows && !this.#readsDefaults) throw mismatch('a number in the range of a float', node);
    if (kind === 'float') this.#writer.writeFloat(value);
    else this.#writer.writeDouble(value);
  }

  #string(text: string): void {
    if (!text.isWellFormed()) throw new Mismatch(`expected Unicode text, but found half of a surrogate pair in ${quote(text)}`);
    this.#writer.writeString(text);
  }

  #bytes(type: BytesType | FixedType, node: JsonNode): void {
    const { logical } = type;
    let bytes: Buffer | undefined;
    if (this.#readsDefaults) bytes = node.type === 'string' ? Buffer.from(node.value, 'latin1') : undefined;
    else bytes = logical === undefined ? bytesFromJson(node) : logical.fromJson(node);
    if (bytes === undefined) throw mismatch(logical === undefined ? 'bytes in base64' : describeLogical(logical), node);
    // Charge the work budget in proportion to the encoded size. A short JSON number such as 1e900 can expand to many bytes, which are slow
    // to compute.
    if (logical !== undefined) this.#budget.spend(bytes.length >> 2);
    if (type.kind === 'bytes') this.#writer.writeInt(bytes.length);
    else if (bytes.length !== type.size) throw new Mismatch(`expected ${type.size} bytes, but found ${bytes.length}`);
    this.#writer.writeBytes(bytes);
  }

  #enum(type: EnumType, node: JsonNode): void {
    const index = node.type === 'string' ? symbolIndexes(type).get(node.value) : undefined;
    const hint = () => (node.type === 'string' ? didYouMean(node.value, type.symbols) : '');
    if (index === undefined) throw new Mismatch(() => expectedButFound(`one of ${listSome(type.symbols)}`, node) + hint());
    this.#writer.writeInt(index);
  }

  #record(type: RecordType, { members }: JsonObject, depth: number): void {
    // Report unknown fields first, because a misspelled name also makes a field missing.
    const known = fieldsByName(type);
    this.#budget.spend((members.size >> 3) + (this.#readsDefaults ? freeRecordWork : 0));
    for (const name of members.keys()) {
      if (known.has(name) || this.#readsDefaults) continue;
      throw Mismatch.within(name, new Mismatch(() => `${type.fullName} has no such field${didYouMean(name, known.keys())}`));
    }
    for (const field of type.fields) {
      try {
        const node = members.get(field.name);
        if (node === undefined) this.#missingField(field, depth);
        else this.value(field.type, node, depth);
      } catch (error) {
        throw Mismatch.within(field.name, error);
      }
    }
  }

  /** Encodes a field that the JSON omits. Writes the field's default, or else null if the type allows null. */
  #missingField({ type, default: node }: Field, depth: number): void {
    if (node === undefined) {
      const isNullable = type.kind === 'null' || (type.kind === 'union' && formOf(type).byJsonType.null.length > 0);
      if (!isNullable) throw new Mismatch(() => `missing, and it has no default; expected ${describeType(type)}`);
      this.value(type, { type: 'null', at: 0 }, depth);
      return;
    }
    const defaults = this.#readsDefaults ? this : (this.#defaults ??= new Encoder(this.#writer, this.#budget, true));
    if (this.#attempt(() => defaults.value(type, node, depth)) === undefined) return;
    throw new Mismatch(() => `missing, and its default, ${describeJson(node)}, is not a valid ${describeType(type)}`);
  }

  /** Writes the items of an array, or the entries of a map. */
  #block(type: AvroType, count: number, entries: Iterable<[string | number, JsonNode]>, depth: number): void {
    if (count > 0) this.#writer.writeInt(count);
    for (const [key, node] of entries) {
      try {
        if (typeof key === 'string') this.#string(key);
        this.value(type, node, depth);
      } catch (error) {
        throw Mismatch.within(key, error);
      }
    }
    this.#writer.writeInt(0);
  }

  /**
   * Encodes a value of a union.
   * @param chosen the branch to use if the value is not wrapped in `{"TypeName": value}`
   */
  union(type: UnionType, node: JsonNode, depth: number, chosen: number | undefined): void {
    if (this.#readsDefaults) {
      this.#unionDefault(type, node, depth);
      return;
    }
    const writeBare = () => this.#branch(type, chosen ?? this.#findBareBranch(type, node, depth), node, depth);
    const [only] = node.type === 'object' && node.members.size === 1 ? node.members : [];
    const index = only && formOf(type).byName.get(only[0]);
    if (only === undefined || index === undefined) {
      writeBare();
      return;
    }
    // Try the union branch that the object's only key names. If that fails, encode the object as a plain record or map with this key.
    const failure = this.#attempt(() => this.#branch(type, index, only[1], depth));
    if (failure !== undefined && this.#attempt(writeBare) !== undefined) throw Mismatch.within(only[0], failure);
  }

  #unionDefault(type: UnionType, node: JsonNode, depth: number): void {
    this.#defaultBranches ??= new Map();
    const branches = this.#defaultBranches.get(type) ?? new Map<JsonNode, number>();
    const known = branches.get(node);
    if (known !== undefined) {
      this.#branch(type, known, node, depth);
      return;
    }
    const index = type.branches.findIndex((_, each) => this.#fits(type, each, node, depth));
    if (index < 0) throw mismatch(describeType(type), node);
    this.#defaultBranches.set(type, branches.set(node, index));
  }

  #findBareBranch(type: UnionType, node: JsonNode, depth: number): number {
    const { byName, byJsonType, onlyValue } = formOf(type);
    const candidates = byJsonType[node.type];
    if (candidates.length === 1) return candidates[0]!;
    if (onlyValue !== undefined) return onlyValue;
    if (node.type === 'object' && candidates.length > 1) {
      const hint = () => (node.members.size === 1 ? didYouMean([...node.members.keys()][0]!, byName.keys()) : '');
      throw new Mismatch(() => askForWrapper(type, candidates) + hint());
    }
    // If no branch has the JSON type of the value, try all branches. The value may be in another accepted form, such as a long in quotes.
    const start = this.#writer.length;
    const fitting = (candidates.length > 0 ? candidates : [...type.branches.keys()]).filter((index) => {
      const fits = this.#fits(type, index, node, depth);
      this.#writer.length = start;
      return fits;
    });
    if (fitting.length === 0) throw new Mismatch(() => expectedButFound(describeType(type), node));
    // An integer has the same value in every integer type, so use the first integer branch.
    const isInteger = (index: number) => ['int', 'long'].includes(type.branches[index]!.kind);
    const integers = candidates.length > 0 && node.type === 'number' ? fitting.filter(isInteger) : [];
    if (fitting.length > 1 && integers.length === 0) throw new Mismatch(() => askForWrapper(type, fitting));
    return integers[0] ?? fitting[0]!;
  }

  #branch(type: UnionType, index: number, node: JsonNode, depth: number): void {
    this.#writer.writeInt(index);
    this.value(type.branches[index]!, node, depth);
  }

  /** Writes the value as this branch of the union, if it is valid for the branch. Returns whether it was written. */
  #fits(type: UnionType, index: number, node: JsonNode, depth: number): boolean {
    return this.#attempt(() => this.#branch(type, index, node, depth)) === undefined;
  }

  /** If `write` throws a Mismatch, discards its bytes and returns the Mismatch. */
  #attempt(write: () => void): Mismatch | undefined {
    const start = this.#writer.length;
    try {
      write();
      return undefined;
    } catch (error) {
      if (!(error instanceof Mismatch)) throw error;
      this.#budget.spend(mismatchWork * (1 + error.depth));
      this.#writer.length = start;
      return error;
    }
  }
}

function mismatch(expected: string, node: JsonNode): Mismatch {
  return new Mismatch(() => expectedButFound(expected, node));
}

function describeLogical({ description, example }: LogicalType<bigint> | LogicalType<Buffer>): string {
  return `${description}, such as ${example}`;
}

function askForWrapper({ branches }: UnionType, indexes: readonly number[]): string {
  const names = indexes.map((index) => nameOf(branches[index]!));
  return `the value can be one of ${listSome(names)}, so name its type, as in {${JSON.stringify(names[0])}: ...}`;
}
