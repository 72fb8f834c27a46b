import { pluralize } from '#text';
import type { Steps } from '#util';
import { describeJson, type JsonNode, type JsonNumber, quote } from '../json-text/index.ts';
import { PayloadError } from '../model/errors.ts';
import type { ComparisonOptions, Incompatibility } from '../model/format.ts';
import { schemaLimits } from '../model/limits.ts';
import { Budget } from './budget.ts';
import {
  arrayRulesOf,
  type Conjunction,
  conjunctionOf,
  objectRulesOf,
  schemasOfItem,
  schemasOfProperty,
  type Union,
} from './conjunction.ts';
import { type Problem, problems, toIncompatibility, under } from './problems.ts';
import { anything, describeBound, type LogicRules, nothing, type ObjectRules, Schema, typeBits } from './schema.ts';
import { toPayloadError, Validator } from './validator.ts';
import { typeOf } from './values.ts';

/**
 * Finds the reasons why `reader` can reject a value that `writer` accepts. The check compares keywords, so it can also report problems for
 * equivalent schemas that are written very differently.
 */
export function* findIncompatibilities(reader: Schema, writer: Schema, options: ComparisonOptions): Steps<Incompatibility[]> {
  let found: readonly Problem[];
  try {
    found = yield* new Comparison(options.isLenient).run(reader, writer);
  } catch (error) {
    if (!(error instanceof PayloadError)) throw error;
    found = [problems.tooComplex()];
  }
  const incompatibilities = found.map((problem) => toIncompatibility(problem, options.readerIsNew));
  return [...new Map(incompatibilities.map((entry) => [`${entry.field} ${entry.problem}`, entry])).values()];
}

interface Pair {
  readonly reader: Schema;
  readonly writer: Conjunction;
}

/**
 * One check of a schema comparison. It is a generator, so that deeply nested schemas do not grow the call stack. It yields a pair of
 * schemas, and receives the problems of that pair. It yields undefined to let other work run.
 */
type Check<Result = readonly Problem[]> = Generator<Pair | undefined, Result, readonly Problem[]>;

const { maxIncompatibilities } = schemaLimits;
/** Work limit of a comparison. A pair of schemas costs about five units. */
const maxWork = 2 * schemaLimits.maxComparisonWork;
const maxOpenPairs = 10_000;
/**
 * Maximum number of parts in the writer's `Conjunction`. This also limits the recursion, because splitting a union into its branches adds a
 * part each time.
 */
const maxSplitParts = 100;

class Comparison {
  readonly #isLenient: boolean;
  readonly #budget = new Budget(maxWork);
  readonly #validator = new Validator(this.#budget);
  readonly #ids = new Map<Schema | Union['branches'], number>();
  #pauseAt = 0;

  constructor(isLenient: boolean) {
    this.#isLenient = isLenient;
  }

  /**
   * Compares two schemas. A pair counts as compatible while it is being compared, which ends recursion. If the pair turns out to be
   * incompatible, the results that relied on this assumption are dropped.
   */
  *run(reader: Schema, writer: Schema): Steps<readonly Problem[]> {
    const results = new Map<string, readonly Problem[]>();
    const compatible: string[] = [];
    const stack = [{ key: '', check: ask(this.#pair(reader, [writer])), compatibleBefore: 0 }];
    let result: readonly Problem[] = [];
    while (stack.length > 0) {
      if (this.#budget.spent >= this.#pauseAt) {
        this.#pauseAt = this.#budget.spent + 1000;
        yield;
      }
      this.#budget.spend(stack.length > maxOpenPairs ? maxWork : 1);
      const { key, check, compatibleBefore } = stack.at(-1)!;
      const next: IteratorResult<Pair | undefined, readonly Problem[]> = check.next(result);
      if (next.done) {
        result = next.value.slice(0, maxIncompatibilities);
        stack.pop();
        results.set(key, result);
        if (result.length === 0) compatible.push(key);
        else for (const assumed of compatible.splice(compatibleBefore)) results.delete(assumed);
      } else if (next.value !== undefined) {
        const inner = this.#keyOf(next.value);
        result = results.get(inner) ?? [];
        if (results.has(inner)) continue;
        results.set(inner, result);
        stack.push({ key: inner, check: this.#compare(next.value), compatibleBefore: compatible.length });
      }
    }
    return result;
  }

  #keyOf({ reader, writer }: Pair): string {
    this.#budget.spend(writer.parts.length + writer.unions.length);
    for (; !reader.hasRules && reader.ref !== undefined; reader = reader.ref) this.#budget.spend(1);
    const ids = [reader, ...writer.parts.filter((part) => part.hasRules), ...writer.unions.map(({ branches }) => branches)].map((part) => {
      if (!this.#ids.has(part)) this.#ids.set(part, this.#ids.size);
      return this.#ids.get(part);
    });
    return `${writer.types} ${ids.join()}`;
  }

  #pair(reader: Schema, writers: readonly Schema[]): Pair {
    return { reader, writer: conjunctionOf(writers, this.#budget) };
  }

  *#compare({ reader, writer }: Pair): Check {
    if (writer.types === 0 || reader === anything) return [];
    if (valuesOf(writer) !== undefined) return yield* this.#compareValues(reader, writer);
    const { parts, unions } = conjunctionOf([reader], this.#budget);
    const ofParts = yield* this.#collect(parts, (part) => this.#comparePart(part, writer));
    return [...ofParts, ...(yield* this.#collect(unions, (union) => this.#compareUnion(union, writer)))];
  }

  /** Runs a check for each item, and returns the problems. Stops once it has found `maxIncompatibilities` problems. */
  *#collect<Item>(items: Iterable<Item>, check: (item: Item) => Check): Check<Problem[]> {
    const found: Problem[] = [];
    for (const item of items) {
      if (found.push(...(yield* check(item))) >= maxIncompatibilities) break;
      if (this.#budget.spent >= this.#pauseAt) yield;
    }
    return found;
  }

  /**
   * Compares with a writer that allows only a few listed values. Each value is validated against the reader, so no keywords need to be
   * compared.
   */
  *#compareValues(reader: Schema, writer: Conjunction): Check {
    const found: Problem[] = [];
    for (const value of valuesOf(writer)!.values()) {
      yield;
      const failure = this.#validator.check(reader, value);
      if (failure === undefined || (typeOf(value) & writer.types) === 0) continue;
      if (writer.parts.some((part) => this.#validator.check(part, value) !== undefined)) continue;
      const problem = problems.value(value, failure.mismatch === 'value', () => toPayloadError(failure).message);
      if (found.push(problem) >= maxIncompatibilities) break;
    }
    return found;
  }

  /**
   * Runs a check on the branches of the writer schema's unions (`anyOf` and `oneOf`). Every value must match all of these unions. So the
   * check passes if it passes for all branches of any one union. Returns undefined if the writer schema has no unions.
   */
  *#splitWriter(
    writer: Conjunction,
    check: (branch: Conjunction, index: number, union: Union) => Check,
  ): Check<readonly Problem[] | undefined> {
    let first: readonly Problem[] | undefined;
    if (writer.parts.length > maxSplitParts) return first;
    for (const union of writer.unions) {
      const found = yield* this.#collect(union.branches.entries(), ([index, branch]) =>
        check(this.#withBranch(writer, branch), index, union),
      );
      if (found.length === 0) return found;
      first ??= found;
    }
    return first;
  }

  #withBranch(writer: Conjunction, branch: Schema): Conjunction {
    const narrowed = conjunctionOf([branch], this.#budget, writer.parts);
    return { ...narrowed, types: narrowed.types & writer.types };
  }

  /**
   * Compares a union in the reader's schema with the writer's schema.
   * @param hint index of the branch to try first, because most schema changes keep the order of the branches
   * @param split the writer's union, if `writer` is one of its branches
   */
  *#compareUnion(union: Union, writer: Conjunction, hint = 0, split?: Union): Check {
    if (hint === 0 && union.keyword === 'oneOf' && split?.keyword === 'anyOf' && this.#overlap(split) && this.#overlap(union))
      return [problems.overlap()];
    if (writer.types === 0) return [];
    const ofBranches = yield* this.#splitWriter(writer, (branch, index, own) => this.#compareUnion(union, branch, index, own));
    if (ofBranches?.length === 0) return [];
    const found = yield* this.#findBranch(union, writer, hint);
    if (found.length === 0) return [];
    if (ofBranches !== undefined) return ofBranches;
    // No single branch accepts the whole writer schema. Check each of its values or types separately, because they may match different
    // branches.
    if (valuesOf(writer) !== undefined)
      return yield* this.#compareValues(Object.assign(new Schema(), { logic: { anyOf: union.branches } }), writer);
    const types = Object.values(typeBits).flatMap((bits) => (bits === typeBits.integer ? [] : bits & writer.types || []));
    return types.length === 1 ? found : yield* this.#collect(types, (types) => this.#findBranch(union, { ...writer, types }, hint));
  }

  /** Finds a branch of the reader's union that accepts the writer. If there is none, returns the problems of the closest branch. */
  *#findBranch({ keyword, branches }: Union, writer: Conjunction, hint: number): Check {
    let closest: readonly Problem[] | undefined;
    for (let count = 0; count < branches.length; count++) {
      // Try the branches in order of their distance from the index `hint`: 0, 1, -1, 2, -2, ...
      const distance = count % 2 === 1 ? (count + 1) / 2 : branches.length - count / 2;
      const found = yield { reader: branches[(hint + distance) % branches.length]!, writer };
      if (found.length === 0) return found;
      const isOtherKind = found.some(
        ({ rule, path }) => path?.rest === undefined && rule === (path ? 'ENUM_ARRAY_NARROWED' : 'TYPE_CHANGED'),
      );
      if (!isOtherKind && found.length < (closest?.length ?? Infinity)) closest = found;
    }
    return closest ?? [problems.branch(keyword, writer.types)];
  }

  /** Whether any two branches of the union allow the same JSON type. */
  #overlap({ branches }: Union): boolean {
    let seen = 0;
    return branches.some((branch) => {
      const { types } = conjunctionOf([branch], this.#budget);
      const overlaps = (seen & types) !== 0;
      seen |= types;
      return overlaps;
    });
  }

  /** Compares the keywords that `reader` itself has, except its unions (`anyOf` and `oneOf`). */
  *#comparePart(reader: Schema, writer: Conjunction): Check {
    if (writer.types === 0) return [];
    if (valuesOf(writer) !== undefined) return yield* this.#compareValues(reader, writer);
    const found = yield* this.#compareKeywords(reader, writer);
    return found.length === 0 ? found : ((yield* this.#splitWriter(writer, (branch) => this.#comparePart(reader, branch))) ?? found);
  }

  *#compareKeywords(reader: Schema, writer: Conjunction): Check {
    this.#budget.spend(writer.parts.length);
    if ((writer.types & ~reader.types) !== 0) return [problems.type(reader.types, writer.types)];
    if (reader.values !== undefined) {
      const missing = simpleValues.filter(
        (value) => (typeOf(value) & writer.types) !== 0 && !reader.values!.has(this.#budget.keyOf(value)),
      );
      const hasFewValues = (writer.types & ~(typeBits.boolean | typeBits.null)) === 0;
      if (!hasFewValues || missing.length > 0) return [problems.keyword('enum', pluralize(reader.values.size, 'value'))];
    }
    const found: Problem[] = [];
    if (reader.number && writer.types & typeBits.number) found.push(...this.#compareNumbers(reader, writer));
    if (reader.string && writer.types & typeBits.string) found.push(...compareStrings(reader, writer));
    if (reader.array && writer.types & typeBits.array) found.push(...(yield* this.#compareArrays(reader, writer)));
    if (reader.object && writer.types & typeBits.object) found.push(...(yield* this.#compareObjects(reader, writer)));
    if (reader.logic) found.push(...(yield* this.#compareConditions(reader, writer)));
    return found;
  }

  #compareNumbers({ number: rules = {} }: Schema, { parts, types }: Conjunction): Problem[] {
    const found: Problem[] = [];
    for (const keyword of ['minimum', 'maximum'] as const) {
      const bound = rules[keyword];
      const bounds = parts.flatMap(({ number }) => number?.[keyword] ?? []);
      if (bound === undefined || bounds.some((own) => this.#budget.isWithin(own, bound, keyword))) continue;
      const change = keyword === 'minimum' ? 'INCREASED' : 'DECREASED';
      found.push(problems.keyword(keyword, describeBound(bound, keyword), bounds[0] && describeBound(bounds[0], keyword), change));
    }
    const { multipleOf } = rules;
    const steps = parts.flatMap(({ number }) => number?.multipleOf ?? []);
    const implied: JsonNumber[] = (types & typeBits.number) === typeBits.integer ? [{ type: 'number', at: 0, text: '1' }] : [];
    if (multipleOf !== undefined && ![...steps, ...implied].some((step) => this.#budget.isMultiple(step, multipleOf)))
      found.push(problems.keyword('multipleOf', describeJson(multipleOf), steps[0] && describeJson(steps[0])));
    return found;
  }

  *#compareArrays(reader: Schema, { parts }: Conjunction): Check {
    const rules = arrayRulesOf(reader)!;
    const written = parts.flatMap((part) => arrayRulesOf(part) ?? []);
    const found = compareCounts('Items', rules, written);
    if (rules.uniqueItems && !written.some(({ uniqueItems }) => uniqueItems)) found.push(problems.keyword('uniqueItems', 'true'));
    const prefixLength = [rules, ...written].reduce((length, own) => Math.max(length, own.prefixItems?.length ?? 0), 0);
    const maxItems = written.reduce((max, own) => Math.min(max, own.maxItems ?? Infinity), Infinity);
    for (let index = 0; index <= prefixLength && index < maxItems && found.length < maxIncompatibilities; index++) {
      const pair = this.#pair(rules.prefixItems?.[index] ?? rules.items ?? anything, schemasOfItem(written, index, this.#budget));
      found.push(...under(index < prefixLength ? index : -1, yield pair));
    }
    const { contains, unevaluatedItems, minContains = 1, maxContains = Infinity } = rules;
    if (unevaluatedItems !== undefined) {
      const writers = written.flatMap((own) => own.unevaluatedItems ?? []);
      if (!(yield* this.#accepts(unevaluatedItems, writers))) found.push(problems.subschema('unevaluatedItems'));
    }
    if (contains === undefined || (minContains === 0 && maxContains === Infinity)) return found;
    for (const own of written) {
      if (own.contains === undefined || (own.minContains ?? 1) < minContains || (own.maxContains ?? Infinity) > maxContains) continue;
      if (!(yield* this.#accepts(contains, [own.contains]))) continue;
      if (maxContains === Infinity || (yield* this.#accepts(own.contains, [contains]))) return found;
    }
    return [...found, problems.subschema('contains')];
  }

  *#accepts(reader: Schema, writers: readonly Schema[]): Check<boolean> {
    return (yield this.#pair(reader, writers)).length === 0;
  }

  *#compareObjects(reader: Schema, writer: Conjunction): Check {
    const rules = objectRulesOf(reader, this.#budget)!;
    const written = writer.parts.flatMap((part) => objectRulesOf(part, this.#budget) ?? []);
    // Skip the properties that only the writer declares, unless the reader has rules for undeclared properties.
    const declaring = (rules.additionalProperties ?? rules.patternProperties) ? [rules, ...written] : [rules];
    const found = [
      ...compareCounts('Properties', rules, written),
      ...(yield* this.#collect(namesOf(declaring), (name) => this.#compareProperty(name, rules, written))),
      ...[...(rules.required ?? [])].flatMap((name) => this.#compareRequired(name, rules, written)).slice(0, maxIncompatibilities),
      ...(yield* this.#compareUndeclared(rules, written)),
      ...(yield* this.#compareDependencies(rules, written, writer)),
    ];
    const { propertyNames } = rules;
    if (propertyNames === undefined) return found;
    const names = this.#pair(
      propertyNames,
      written.flatMap((own) => own.propertyNames ?? []),
    );
    const ofNames = yield { ...names, writer: { ...names.writer, types: names.writer.types & typeBits.string } };
    return ofNames.length === 0 ? found : [...found, problems.subschema('propertyNames')];
  }

  *#compareProperty(name: string, rules: ObjectRules, written: readonly ObjectRules[]): Check {
    const writer = conjunctionOf(schemasOfProperty(written, name, this.#budget), this.#budget);
    const found: Problem[] = [];
    for (const reader of schemasOfProperty([rules], name, this.#budget)) found.push(...(yield { reader, writer }));
    if (found.length === 0) return found;
    if (!rules.properties?.has(name) && rules.additionalProperties?.types === 0 && !this.#budget.declaredSchemas(rules, name)) {
      const isRequired = written.some(({ required }) => required?.has(name));
      return this.#isLenient && !isRequired ? [] : under(name, [problems.removedFromClosedObject(isRequired)]);
    }
    const isAdded = !writer.parts.some((part) => part.hasRules) && !written.some(({ properties }) => properties?.has(name));
    if (isAdded) return this.#isLenient ? [] : under(name, [problems.addedToOpenObject()]);
    return under(name, found);
  }

  /** Checks a property that the reader requires. It is compatible if the writer requires it too, or if it has a default in the reader. */
  #compareRequired(name: string, rules: ObjectRules, written: readonly ObjectRules[]): readonly Problem[] {
    this.#budget.spend(1 + written.length);
    if (written.some(({ required }) => required?.has(name))) return [];
    const { parts } = conjunctionOf([rules.properties?.get(name) ?? anything], this.#budget);
    return parts.some((part) => part.annotation('default') !== undefined) ? [] : under(name, [problems.required()]);
  }

  /** Compares the rules for the names that neither schema has in `properties`. */
  *#compareUndeclared(rules: ObjectRules, written: readonly ObjectRules[]): Check {
    const { patternProperties = new Map<string, Schema>(), additionalProperties } = rules;
    const found = yield* this.#collect(patternProperties, ([pattern, reader]) => {
      const same = written.flatMap((own) => own.patternProperties?.get(pattern) ?? []);
      const writers = same.length > 0 ? [[same]] : written.map((own) => this.#undeclaredSchemas(own, patternProperties, true));
      return this.#acceptsOnePart(reader, writers);
    });
    if (additionalProperties === undefined) return under('*', found);
    const writers = written.map((own) => this.#undeclaredSchemas(own, patternProperties, false));
    const additional = yield* this.#acceptsOnePart(additionalProperties, writers);
    if (additional.length > 0 && additionalProperties.types === 0)
      return [...under('*', found), ...(this.#isLenient ? [] : [problems.closed()])];
    return under('*', [...found, ...additional]);
  }

  /**
   * Lists the alternative schemas that can apply to an undeclared property: `additionalProperties`, and the schema of each pattern. Omits
   * the patterns that the reader also has, unless `withAllPatterns` is set.
   */
  #undeclaredSchemas(rules: ObjectRules, readerPatterns: ReadonlyMap<string, Schema>, withAllPatterns: boolean): Schema[][] {
    this.#budget.spend(1 + (rules.patternProperties?.size ?? 0));
    const patterns = [...(rules.patternProperties ?? [])].filter(([pattern]) => withAllPatterns || !readerPatterns.has(pattern));
    return [[rules.additionalProperties ?? anything], ...patterns.map(([, schema]) => [schema])];
  }

  /**
   * Compares the reader schema with the parts of the writer schema. Each part is a list of alternatives. A written value satisfies every
   * part, so one compatible part is enough. A part is compatible if the reader accepts all its alternatives.
   */
  *#acceptsOnePart(reader: Schema, parts: readonly (readonly Schema[][])[]): Check {
    let first: readonly Problem[] | undefined;
    for (const cases of parts.length > 0 ? parts : [[[]]]) {
      const found = yield* this.#collect(cases, (writers) => ask(this.#pair(reader, writers)));
      if (found.length === 0) return found;
      first ??= found;
    }
    return first!;
  }

  *#compareDependencies({ dependencies }: ObjectRules, written: readonly ObjectRules[], writer: Conjunction): Check {
    if (dependencies === undefined) return [];
    const all = written.flatMap((own) => own.dependencies ?? []);
    this.#budget.spend(all.length);
    const byName = Map.groupBy(all, ([name]) => name);
    const found: Problem[] = [];
    for (const [name, reader] of dependencies) {
      if (yield* this.#accepts(nothing, schemasOfProperty(written, name, this.#budget))) continue;
      const narrowed = conjunctionOf(byName.get(name)?.map(([, schema]) => schema) ?? [], this.#budget, writer.parts);
      const ofName = yield { reader, writer: { ...narrowed, types: narrowed.types & typeBits.object } };
      if (ofName.length > 0 && found.push(problems.dependency(name)) >= maxIncompatibilities) break;
    }
    return found;
  }

  *#compareConditions({ logic = {} }: Schema, writer: Conjunction): Check {
    const written = writer.parts.flatMap((part) => part.logic ?? []);
    const found: Problem[] = [];
    if (logic.not !== undefined && !(yield* this.#excludes(logic.not, written, writer))) found.push(problems.subschema('not'));
    if (logic.if === undefined) return found;
    let same: LogicRules | undefined;
    for (const own of written) {
      if (own.if === undefined || !(yield* this.#accepts(own.if, [logic.if])) || !(yield* this.#accepts(logic.if, [own.if]))) continue;
      same = own;
      if ((yield* this.#compareOutcomes(logic, own, writer)).length === 0) return found;
    }
    const ofOutcomes = yield* this.#compareOutcomes(logic, same ?? {}, writer);
    return [...found, ...(same === undefined && ofOutcomes.length > 0 ? [problems.subschema('if')] : ofOutcomes)];
  }

  #compareOutcomes(rules: LogicRules, written: LogicRules, writer: Conjunction): Check {
    return this.#collect(['ifTrue', 'ifFalse'] as const, (outcome) =>
      ask({ reader: rules[outcome] ?? anything, writer: this.#withBranch(writer, written[outcome] ?? anything) }),
    );
  }

  /** Whether the schema `forbidden` is known to reject every value that the writer allows. */
  *#excludes(forbidden: Schema, written: readonly LogicRules[], writer: Conjunction): Check<boolean> {
    if ((conjunctionOf([forbidden], this.#budget).types & writer.types) === 0) return true;
    for (const { not } of written) if (not !== undefined && (yield* this.#accepts(not, [forbidden]))) return true;
    return false;
  }
}

const simpleValues: readonly JsonNode[] = [
  { type: 'null', at: 0 },
  { type: 'boolean', at: 0, value: true },
  { type: 'boolean', at: 0, value: false },
];

function* ask(pair: Pair): Check {
  return yield pair;
}

function valuesOf({ parts }: Conjunction): Schema['values'] {
  return parts.find((part) => part.values !== undefined)?.values;
}

function* namesOf(rules: readonly ObjectRules[]): Iterable<string> {
  for (const [index, { properties }] of rules.entries())
    for (const name of properties?.keys() ?? []) if (index === 0 || !rules[0]!.properties?.has(name)) yield name;
}

function compareStrings({ string: rules = {} }: Schema, { parts }: Conjunction): Problem[] {
  const written = parts.flatMap(({ string }) => string ?? []);
  const patterns = written.flatMap(({ pattern }) => pattern ?? []);
  const found = compareCounts('Length', rules, written);
  if (rules.pattern !== undefined && !patterns.includes(rules.pattern))
    found.push(problems.keyword('pattern', quote(rules.pattern), patterns.map(quote)[0]));
  return found;
}

type Counts<Name extends string> = Partial<Record<`min${Name}` | `max${Name}`, number>>;

function compareCounts<Name extends string>(
  name: Name,
  rules: Counts<NoInfer<Name>>,
  written: readonly Counts<NoInfer<Name>>[],
): Problem[] {
  const limits = [
    { keyword: `min${name}`, none: 0, tighter: Math.max, change: 'INCREASED' },
    { keyword: `max${name}`, none: Infinity, tighter: Math.min, change: 'DECREASED' },
  ] as const;
  return limits.flatMap(({ keyword, none, tighter, change }) => {
    const limit = rules[keyword] ?? none;
    const own = written.reduce<number>((tightest, counts) => tighter(tightest, counts[keyword] ?? none), none);
    return tighter(limit, own) === own ? [] : problems.keyword(keyword, String(limit), own === none ? undefined : String(own), change);
  });
}
