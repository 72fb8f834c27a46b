/**
 * Checks whether Avro schemas are compatible (schema resolution). The results and rule names match `SchemaCompatibility` in Apache Avro
 * 1.12, except for LOGICAL_TYPE_CHANGED: Apache Avro ignores logical types, and then reads 12.30 as 0.1230.
 */

import { getOrInsert, type Steps } from '#util';
import type { Incompatibility } from '../model/format.ts';
import { schemaLimits } from '../model/limits.ts';
import { logicalNameOf } from './logical-types.ts';
import {
  type AvroType,
  describeType,
  type EnumType,
  type Field,
  fieldsByName,
  isNamed,
  listSome,
  type NamedType,
  nameOf,
  perType,
  type RecordType,
  symbolIndexes,
  type UnionType,
} from './types.ts';

/** Returns the reasons why `reader` cannot read all data of `writer`. */
export function* findIncompatibilities(reader: AvroType, writer: AvroType, readerIsNew: boolean): Steps<Incompatibility[]> {
  const checker = new Checker(readerIsNew);
  // Keep the unfinished comparisons on an explicit stack, because recursion over a long chain of named types would overflow the call stack.
  const open = [checker.compare({ reader, writer, path: undefined })];
  let problems = compatible;
  for (let nextPause = 0; open.length > 0;) {
    if (++checker.work > schemaLimits.maxComparisonWork) return [tooComplex];
    if (checker.work > nextPause) {
      nextPause = checker.work + 1000;
      yield;
    }
    const step = open.at(-1)!.next(problems);
    if (step.done) {
      problems = step.value;
      open.pop();
    } else open.push(checker.compare(step.value));
  }
  return problems.map(({ rule, path, explain }) => {
    const [problem, fix] = explain();
    return { rule, field: formatPath(path), problem, fix };
  });
}

const tooComplex: Incompatibility = {
  rule: 'COMPARISON_TOO_COMPLEX',
  field: '',
  problem: `Comparing the new schema with the old schema takes more than ${schemaLimits.maxComparisonWork} steps.`,
  fix: 'Simplify the schema, or set the compatibility of the subject to NONE.',
};

/** The path of a field: the name of the outermost type, followed by the field names. It is a linked list. */
type Path = { readonly name: string; readonly parent: Path } | undefined;

interface Pair<Type = AvroType> {
  readonly reader: Type;
  readonly writer: Type;
  readonly path: Path;
}

interface Problem {
  readonly rule: string;
  readonly path: Path;
  /**
   * Returns the texts for the problem and its fix. They are built on demand, because most problems found in union branches are never shown.
   */
  explain(): readonly [problem: string, fix: string];
}

type Problems = readonly Problem[];
/** A comparison of two types. It yields each pair of types that it depends on, and receives the problems of that pair. */
type Comparison = Generator<Pair, Problems, Problems>;

const compatible: Problems = [];
const logicalTypeChanged = 'LOGICAL_TYPE_CHANGED';

/** Avro's type promotions: for each reader kind, the other writer kinds that it can read. */
const promotions: Partial<Record<AvroType['kind'], readonly AvroType['kind'][]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
};

class Checker {
  work = 0;
  readonly #readerIsNew: boolean;
  /** Cached comparison results, keyed by the reader type and then by the writer type. */
  readonly #results = new Map<NamedType, Map<NamedType, Problems>>();
  /**
   * Index of a union's branches, so that large unions do not take quadratic time. `byName` lists the named branches under their names and
   * aliases, without namespaces.
   */
  readonly #branchesOf = perType(({ branches }: UnionType) => {
    const byName = new Map<string, NamedType[]>();
    for (const branch of branches.filter(isNamed)) {
      this.work += 1 + branch.aliases.length;
      for (const name of [branch.name, ...branch.aliases.map((alias) => alias.slice(alias.lastIndexOf('.') + 1))])
        getOrInsert(byName, name, () => []).push(branch);
    }
    return { unnamed: branches.filter((branch) => !isNamed(branch)), byName };
  });

  constructor(readerIsNew: boolean) {
    this.#readerIsNew = readerIsNew;
  }

  *compare({ reader, writer, path }: Pair): Comparison {
    if (writer.kind === 'union') {
      let problems = compatible;
      const mismatch = [this.#typeMismatch({ reader, writer, path })];
      this.work += writer.branches.length;
      for (const branch of writer.branches) {
        const isLost = reader.kind !== 'union' && !kindsMatch(reader, branch);
        problems = merge(problems, isLost ? mismatch : yield { reader, writer: branch, path });
      }
      return problems;
    }
    if (reader.kind === 'union') return yield* this.#findBranch(reader, writer, path);
    if (!kindsMatch(reader, writer)) return [this.#typeMismatch({ reader, writer, path })];
    const [read, written] = [meaningOf(reader, writer), meaningOf(writer, reader)];
    // Fixed types that cannot be read at all get the rule of Apache Avro.
    const isReadable = reader.kind !== 'fixed' || writer.kind !== 'fixed' || (reader.size === writer.size && namesMatch(reader, writer));
    if (isReadable && read && written && read !== written) return [this.#changedMeaning({ reader: read, writer: written, path })];
    if ('items' in reader && 'items' in writer) return yield { reader: reader.items, writer: writer.items, path };
    if (!isNamed(reader) || !isNamed(writer)) return compatible;

    const results = getOrInsert(this.#results, reader, () => new Map());
    let problems = results.get(writer);
    if (problems !== undefined) return problems;
    // While a pair is being compared, a recursive use of the same pair counts as compatible.
    results.set(writer, compatible);
    problems = yield* this.#compareNamed({ reader, writer, path: path ?? { name: this.#newAndOld(reader, writer)[0].name, parent: path } });
    results.set(writer, problems);
    return problems;
  }

  /**
   * Finds a branch of the reader's union that can read the writer type. If there is none, but a branch has the same name as the writer
   * type, reports the problems of that branch. They are more helpful than Avro's MISSING_UNION_BRANCH.
   */
  *#findBranch(reader: UnionType, writer: AvroType, path: Path): Comparison {
    const { unnamed, byName } = this.#branchesOf(reader);
    const candidates = isNamed(writer) ? (byName.get(writer.name) ?? []) : unnamed;
    this.work += candidates.length >> 2;
    const namesake = candidates.find((branch) => nameOf(branch) === nameOf(writer));
    let closest: Problems | undefined;
    // Try the branches in Avro's resolution order. A reader takes the first matching branch, and ignores logical types.
    for (const branch of namesake === undefined ? candidates : new Set([namesake, ...candidates])) {
      if (!kindsMatch(branch, writer) || (isNamed(branch) && isNamed(writer) && !namesMatch(branch, writer))) continue;
      const problems = yield { reader: branch, writer, path };
      if (problems.every(({ rule }) => rule === logicalTypeChanged)) return problems;
      closest ??= problems;
    }
    const explain = (): [string, string] =>
      this.#readerIsNew
        ? [
            `The old schema allows ${describeType(writer)}, but the new schema's ${describeType(reader)} cannot read it.`,
            `Add ${nameOf(writer)} to the union.`,
          ]
        : [
            `The new schema allows ${describeType(writer)}, but the old schema's ${describeType(reader)} cannot read it.`,
            'Use only the types of the old union.',
          ];
    return closest ?? [{ rule: 'MISSING_UNION_BRANCH', path, explain }];
  }

  *#compareNamed(pair: Pair<NamedType>): Comparison {
    const { reader, writer, path } = pair;
    const problems = namesMatch(reader, writer) ? compatible : [this.#nameMismatch(pair)];
    if (reader.kind === 'record' && writer.kind === 'record') return merge(problems, yield* this.#compareFields({ reader, writer, path }));
    if (reader.kind === 'enum' && writer.kind === 'enum') return merge(problems, this.#compareSymbols({ reader, writer, path }));
    if (reader.kind !== 'fixed' || writer.kind !== 'fixed' || reader.size === writer.size) return problems;
    const [next, old] = this.#newAndOld(reader, writer);
    const explain = (): [string, string] => [
      `${next.name} has ${next.size} bytes in the new schema, but ${old.size} in the old schema.`,
      `Keep the size ${old.size}, or add a new field with a default.`,
    ];
    return [...problems, { rule: 'FIXED_SIZE_MISMATCH', path, explain }];
  }

  *#compareFields({ reader, writer, path: parent }: Pair<RecordType>): Comparison {
    const written = fieldsByName(writer);
    let problems = compatible;
    for (const field of reader.fields) {
      this.work += 1 + field.aliases.length;
      const path = { name: field.name, parent };
      const matches = [field.name, ...field.aliases].filter((name) => written.has(name));
      if (matches.length === 1) problems = merge(problems, yield { reader: field.type, writer: written.get(matches[0]!)!.type, path });
      else if (matches.length > 1) problems = merge(problems, [this.#ambiguousField(matches, path)]);
      else if (field.default === undefined) problems = merge(problems, [this.#missingDefault(field, path)]);
    }
    return problems;
  }

  #compareSymbols({ reader, writer, path }: Pair<EnumType>): Problems {
    const known = symbolIndexes(reader);
    if (reader.default !== undefined && known.has(reader.default)) return compatible;
    this.work += writer.symbols.length >> 3;
    const missing = writer.symbols.filter((symbol) => !known.has(symbol));
    const explain = (): [string, string] =>
      this.#readerIsNew
        ? [
            `The new schema removes ${listSome(missing)} from the enum ${reader.name}, which has no default.`,
            'Keep the symbols, or give the enum a default.',
          ]
        : [
            `The new schema adds ${listSome(missing)} to the enum ${writer.name}, which has no default in the old schema.`,
            'First register a version that only gives the enum a default.',
          ];
    return missing.length === 0 ? compatible : [{ rule: 'MISSING_ENUM_SYMBOLS', path, explain }];
  }

  #typeMismatch({ reader, writer, path }: Pair): Problem {
    const explain = (): [string, string] => {
      const [next, old] = this.#newAndOld(describeType(reader), describeType(writer));
      const problem = `The type is ${next} in the new schema and ${old} in the old schema, and ${describeType(reader)} cannot read ${describeType(writer)}.`;
      return [problem, `Keep the type ${old}, or add a new field with a default.`];
    };
    return { rule: 'TYPE_MISMATCH', path, explain };
  }

  #changedMeaning({ reader, writer, path }: Pair<string>): Problem {
    const [next, old] = this.#newAndOld(reader, writer);
    const explain = (): [string, string] => [
      `The type is ${next} in the new schema and ${old} in the old schema, so the same bytes would mean another value.`,
      `Keep the type ${old}, or add a new field with a default.`,
    ];
    return { rule: logicalTypeChanged, path, explain };
  }

  #nameMismatch({ reader, writer, path }: Pair<NamedType>): Problem {
    const [next, old] = this.#newAndOld(reader, writer);
    const explain = (): [string, string] => [
      `The ${next.kind} is named ${next.fullName} in the new schema, but ${old.fullName} in the old schema.`,
      this.#readerIsNew ? `Keep the name, or add "aliases": ["${old.fullName}"] to ${next.name}.` : `Keep the name ${old.name}.`,
    ];
    return { rule: 'NAME_MISMATCH', path, explain };
  }

  #missingDefault({ name }: Field, path: Path): Problem {
    const explain = (): [string, string] =>
      this.#readerIsNew
        ? [
            `The new schema adds the field ${name} without a default.`,
            'Give the field a default. If it was renamed, add its old name to "aliases".',
          ]
        : [
            `The new schema removes the field ${name}, which has no default in the old schema.`,
            'Keep the field, or first register a version that gives it a default.',
          ];
    return { rule: 'READER_FIELD_MISSING_DEFAULT_VALUE', path, explain };
  }

  /**
   * Reports a reader field that matches several writer fields. Apache Avro throws an exception in this case, and has no rule name for it.
   */
  #ambiguousField(matches: readonly string[], path: Path): Problem {
    const explain = (): [string, string] => [
      `Through its aliases, the field matches several fields of the ${this.#readerIsNew ? 'old' : 'new'} schema: ${listSome(matches)}.`,
      this.#readerIsNew ? 'Remove aliases until only one field matches.' : 'Keep only one of these fields.',
    ];
    return { rule: 'AMBIGUOUS_FIELD_ALIAS', path, explain };
  }

  #newAndOld<Value>(reader: Value, writer: Value): [Value, Value] {
    return this.#readerIsNew ? [reader, writer] : [writer, reader];
  }
}

function kindsMatch(reader: AvroType, writer: AvroType): boolean {
  return reader.kind === writer.kind || promotions[reader.kind]?.includes(writer.kind) === true;
}

/** What the bytes of a type stand for. Undefined if the schema does not say, as for a plain `long`, which may hold any timestamp. */
function meaningOf(type: AvroType, other: AvroType): string | undefined {
  if (!('logical' in type)) return type.kind === 'string' ? 'string' : undefined;
  if (type.logical !== undefined) return type.logical.meaning;
  // A misspelled or invalid logical type must not pass for a plain type.
  const named = logicalNameOf(type.properties);
  if ('logical' in other && other.logical !== undefined) return named && `an invalid ${named}`;
  // Debezium names its units of time in another attribute.
  const name = type.properties?.get('connect.name');
  return name?.type === 'string' && name.value.startsWith('io.debezium.time.') ? name.value : undefined;
}

const aliasesOf = perType(({ aliases }: NamedType) => new Set(aliases));

/**
 * Whether the names of two types match. Type names are compared without their namespaces, but an alias of the reader must equal the
 * writer's full name.
 */
function namesMatch(reader: NamedType, writer: NamedType): boolean {
  if (reader.name === writer.name) return true;
  if (reader.namespace === writer.namespace) return aliasesOf(reader).has(writer.name);
  return writer.namespace !== '' && aliasesOf(reader).has(writer.fullName);
}

/** Merges two lists of problems without duplicates. Duplicates occur because a schema can use one type in many places. */
function merge(first: Problems, second: Problems): Problems {
  if (first.length === 0) return second;
  if (second.length === 0 || first.length >= schemaLimits.maxIncompatibilities) return first;
  const added = second.filter((problem) => !first.includes(problem));
  return [...first, ...added].slice(0, schemaLimits.maxIncompatibilities);
}

function formatPath(path: Path): string {
  const names: string[] = [];
  for (let part = path; part !== undefined; part = part.parent) names.push(part.name);
  names.reverse();
  return names.length > 20 ? `${names[0]}...${names.slice(-10).join('.')}` : names.join('.');
}
