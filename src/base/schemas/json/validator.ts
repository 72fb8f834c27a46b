import { pluralize } from '#text';
import { shortText } from '#util';
import {
  describeJson,
  didYouMean,
  expectedButFound,
  formatPath,
  type JsonArray,
  type JsonNode,
  type JsonNumber,
  type JsonObject,
  type JsonString,
  quote,
} from '../json-text/index.ts';
import { PayloadError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';
import type { Budget } from './budget.ts';
import {
  type ArrayRules,
  allTypes,
  anything,
  describeBound,
  describeTypes,
  type LogicRules,
  type NumberRules,
  type ObjectRules,
  type Resource,
  type Schema,
  type StringRules,
} from './schema.ts';
import { typeOf } from './values.ts';

/**
 * Maximum nesting of schemas during validation. It is a multiple of the payload depth, because one level of a payload can need several
 * schemas, such as `$ref`, `oneOf` and the object schema.
 */
const maxNestedSchemas = 4 * schemaLimits.maxDepth;

/** Limits for the result cache of one validation: the minimum work that makes a result worth caching, and the maximum number of results. */
const minRememberedWork = 32;
const maxResults = 200_000;
/**
 * Work that is charged for a new dynamic scope. The charge is much higher than the CPU time would justify, because the scope stays in
 * memory.
 */
const scopeWork = 500;
const noAnchors = new Map<string, Schema>();

/** Why a value does not match. Most failures belong to branches of `anyOf` or `oneOf` and are dropped, so the text is built on demand. */
export interface Failure {
  /** The path to the failing value, innermost key or index first. */
  readonly path: (string | number)[];
  readonly reason: () => string;
  /** Set if the value is of a different kind than the schema describes. */
  readonly mismatch?: 'type' | 'value' | undefined;
}

interface Result {
  readonly failure: Failure | undefined;
  readonly guesses: number;
  readonly evaluated: Evaluated;
}

/** The targets of `$dynamicRef` at one point of a validation. If several resources have the same anchor, the outermost resource wins. */
class DynamicScope {
  readonly anchors: ReadonlyMap<string, Schema>;
  /** Cached results. Each scope has its own cache, because a result can depend on the anchors. */
  results: Map<Schema, Map<JsonNode, Result>> | undefined;
  #inner: Map<Resource, DynamicScope> | undefined;

  constructor(anchors: ReadonlyMap<string, Schema>) {
    this.anchors = anchors;
  }

  enter(resource: Resource | undefined, budget: Budget): DynamicScope {
    if (resource === undefined || resource.dynamicAnchors.size === 0) return this;
    let inner = this.#inner?.get(resource);
    if (inner === undefined) {
      budget.spend(scopeWork + 4 * (resource.dynamicAnchors.size + this.anchors.size));
      const anchors = new Map([...resource.dynamicAnchors, ...this.anchors]);
      inner = anchors.size === this.anchors.size ? this : new DynamicScope(anchors);
      (this.#inner ??= new Map()).set(resource, inner);
    }
    return inner;
  }
}

/**
 * The property names or item indexes that a schema has evaluated. Undefined unless `unevaluatedProperties` or `unevaluatedItems` needs this
 * set.
 */
type Evaluated = Set<string | number> | undefined;

export function toPayloadError({ path, reason }: Failure): PayloadError {
  return new PayloadError(formatPath(path.toReversed()), reason());
}

/**
 * Validates JSON values by interpreting their schemas. A pattern that RE2 cannot run never causes a failure: the validator assumes that it
 * matches. `not`, `oneOf`, `if` and `maxContains` never reject a value because of such an assumed match.
 */
export class Validator {
  readonly #budget: Budget;
  #scope = new DynamicScope(noAnchors);
  #depth = 0;
  #resultCount = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /**
   * Validates a value against a schema.
   * @throws PayloadError only if a limit is exceeded
   */
  check(schema: Schema, node: JsonNode, evaluated?: Evaluated): Failure | undefined {
    this.#budget.spend(node.type === 'number' ? 1 + node.text.length / 32 : 1);
    if (schema.types !== allTypes && (schema.types & typeOf(node)) === 0) return wrongType(schema.types, node);
    const { values } = schema;
    if (values !== undefined && !values.has(this.#budget.keyOf(node)))
      return fail(() => expectedButFound(describeValues(values), node), 'value');
    if (++this.#depth > maxNestedSchemas)
      throw new PayloadError('', `checking the value needs more than ${maxNestedSchemas} nested schemas; look for a cycle of "$ref"`);
    const outerScope = this.#scope;
    this.#scope = outerScope.enter(schema.resource, this.#budget);
    const rest =
      node.type === 'object' ? schema.object?.unevaluatedProperties : node.type === 'array' ? schema.array?.unevaluatedItems : undefined;
    const own = rest === undefined ? evaluated : new Set<string | number>();
    let failure: Failure | undefined;
    if (node.type === 'object') failure = schema.object && this.#checkObject(schema.object, node, own);
    else if (node.type === 'array') failure = schema.array && this.#checkArray(schema.array, node, own);
    else if (node.type === 'string') failure = schema.string && this.#checkString(schema.string, node);
    else if (node.type === 'number') failure = schema.number && this.#checkNumber(schema.number, node);
    failure ??= schema.ref && this.#checkReferenced(schema.ref, node, own);
    failure ??= schema.logic && this.#checkLogic(schema.logic, node, own);
    failure ??= rest && this.#checkUnevaluated(rest, node as JsonObject | JsonArray, own!, evaluated);
    this.#scope = outerScope;
    this.#depth--;
    return failure;
  }

  /**
   * Validates a value against a referenced schema, and caches the result. Without the cache, a recursive `oneOf` could take exponential
   * time, because each branch can check the same content again.
   */
  #checkReferenced(schema: Schema, node: JsonNode, evaluated: Evaluated): Failure | undefined {
    const budget = this.#budget;
    const scope = this.#scope;
    const known = scope.results?.get(schema)?.get(node);
    if (known !== undefined && (evaluated === undefined || known.evaluated !== undefined)) {
      budget.guesses += known.guesses;
      this.#addEvaluated(known.evaluated, evaluated);
      return copyOf(known.failure);
    }
    const { spent, guesses } = budget;
    const own = evaluated && new Set<string | number>();
    const failure = this.check(schema, node, own);
    this.#addEvaluated(own, evaluated);
    if (budget.spent - spent < minRememberedWork || this.#resultCount >= maxResults) return failure;
    scope.results ??= new Map();
    const results = scope.results.get(schema) ?? new Map<JsonNode, Result>();
    scope.results.set(schema, results.set(node, { failure: copyOf(failure), guesses: budget.guesses === guesses ? 0 : 1, evaluated: own }));
    this.#resultCount += 1 + (own?.size ?? 0) / 8;
    return failure;
  }

  #addEvaluated(keys: Evaluated, evaluated: Evaluated): void {
    if (keys === undefined || evaluated === undefined) return;
    this.#budget.spend(keys.size);
    for (const key of keys) evaluated.add(key);
  }

  #checkNumber(rules: NumberRules, node: JsonNumber): Failure | undefined {
    for (const keyword of ['minimum', 'maximum'] as const) {
      const bound = rules[keyword];
      if (bound !== undefined && !this.#budget.isWithin({ limit: node, isExclusive: false }, bound, keyword))
        return fail(() => expectedButFound(describeBound(bound, keyword), node));
    }
    const { multipleOf } = rules;
    if (multipleOf === undefined || this.#budget.isMultiple(node, multipleOf)) return undefined;
    return fail(() => expectedButFound(`a multiple of ${describeJson(multipleOf)}`, node));
  }

  #checkString({ minLength = 0, maxLength = Infinity, pattern }: StringRules, node: JsonString): Failure | undefined {
    const { value } = node;
    if (value.length < 2 * minLength || value.length > maxLength) {
      this.#budget.spend(value.length / 16);
      let length = 0;
      for (let at = 0; at < value.length; at += value.codePointAt(at)! > 0xffff ? 2 : 1) length++;
      const failure = checkCount(length, minLength, maxLength, 'character');
      if (failure !== undefined) return failure;
    }
    if (pattern === undefined || this.#budget.matches(pattern, value) !== false) return undefined;
    return fail(() => expectedButFound(`a string that matches ${quote(pattern)}`, node));
  }

  #checkArray(rules: ArrayRules, { items }: JsonArray, evaluated: Evaluated): Failure | undefined {
    for (let index = 0; index < items.length; index++) {
      const schema = rules.prefixItems?.[index] ?? rules.items;
      if (schema === undefined) break;
      const failure = this.check(schema, items[index]!);
      if (failure !== undefined) return inside(index, failure);
      evaluated?.add(index);
    }
    return (
      checkCount(items.length, rules.minItems, rules.maxItems, 'item') ??
      (rules.uniqueItems ? this.#checkUnique(items) : undefined) ??
      (rules.contains && this.#checkContains(rules, items, evaluated))
    );
  }

  #checkUnique(items: readonly JsonNode[]): Failure | undefined {
    // Charge four units per item, because adding an entry to a large map takes as long as several checks.
    this.#budget.spend(4 * items.length);
    const indexes = new Map<string, number>();
    for (const [index, item] of items.entries()) {
      const key = this.#budget.shortKeyOf(item);
      const first = indexes.get(key);
      if (first !== undefined) return { path: [index], reason: () => `expected unique items, but this one equals item ${first}` };
      indexes.set(key, index);
    }
    return undefined;
  }

  #checkContains({ contains, minContains = 1, maxContains }: ArrayRules, items: readonly JsonNode[], evaluated: Evaluated) {
    const { guesses } = this.#budget;
    let count = 0;
    for (const [index, item] of items.entries()) {
      if (this.check(contains!, item) !== undefined) continue;
      count++;
      if (contains!.resource?.draft !== 2019) evaluated?.add(index);
    }
    return checkCount(count, minContains, guesses === this.#budget.guesses ? maxContains : undefined, 'item', ' matching "contains"');
  }

  #checkObject(rules: ObjectRules, node: JsonObject, evaluated: Evaluated): Failure | undefined {
    const { members } = node;
    const { additionalProperties, propertyNames } = rules;
    for (const [name, value] of members) {
      const declared = this.#budget.declaredSchemas(rules, name);
      if (declared === undefined && additionalProperties?.types === 0) return unknownProperty(name, rules.properties?.keys() ?? []);
      const schemas = declared ?? (additionalProperties && [additionalProperties]);
      if (schemas !== undefined) {
        for (const schema of schemas) {
          const failure = this.check(schema, value);
          if (failure !== undefined) return inside(name, failure);
        }
        evaluated?.add(name);
      }
      const failure = propertyNames && this.check(propertyNames, { type: 'string', at: value.at, value: name });
      if (failure !== undefined) return { path: [name], reason: () => `invalid property name: ${failure.reason()}` };
    }
    for (const name of rules.required ?? []) {
      this.#budget.spend(0.25 + name.length / 64);
      if (!members.has(name)) return { path: [name], reason: () => 'the property is required, but missing' };
    }
    for (const [name, schema] of rules.dependencies ?? []) {
      this.#budget.spend(0.25 + name.length / 64);
      const failure = members.has(name) ? this.check(schema, node, evaluated) : undefined;
      if (failure !== undefined) return failure;
    }
    return checkCount(members.size, rules.minProperties, rules.maxProperties, 'field');
  }

  #checkUnevaluated(schema: Schema, node: JsonObject | JsonArray, evaluated: Set<string | number>, outer: Evaluated): Failure | undefined {
    for (const [key, value] of node.type === 'object' ? node.members : node.items.entries()) {
      this.#budget.spend(1);
      outer?.add(key);
      const failure = evaluated.has(key) ? undefined : this.check(schema, value);
      if (failure !== undefined) return typeof key === 'string' && schema.types === 0 ? unknownProperty(key, []) : inside(key, failure);
    }
    return undefined;
  }

  #checkLogic(rules: LogicRules, node: JsonNode, evaluated: Evaluated): Failure | undefined {
    let failure = rules.dynamicRef && this.#checkReferenced(this.#dynamicTarget(rules.dynamicRef), node, evaluated);
    for (const schema of rules.allOf ?? []) {
      if (failure !== undefined) break;
      failure = this.check(schema, node, evaluated);
    }
    failure ??= rules.anyOf && this.#checkBranches('anyOf', rules.anyOf, node, evaluated);
    failure ??= rules.oneOf && this.#checkBranches('oneOf', rules.oneOf, node, evaluated);
    if (failure !== undefined) return failure;
    if (rules.not !== undefined && this.#try(rules.not, node, undefined) === 'match')
      return fail(() => `found ${describeJson(node)}, which "not" forbids`);
    if (rules.if === undefined) return undefined;
    const outcome = this.#try(rules.if, node, evaluated);
    if (outcome !== 'guess') {
      const branch = outcome === 'match' ? rules.ifTrue : rules.ifFalse;
      return branch && this.check(branch, node, evaluated);
    }
    return this.#checkBranches('anyOf', [rules.ifTrue ?? anything, rules.ifFalse ?? anything], node, evaluated);
  }

  #dynamicTarget({ target, anchor }: NonNullable<LogicRules['dynamicRef']>): Schema {
    if (anchor === undefined) return target;
    this.#budget.spend(1 + anchor.length / 64);
    return this.#scope.anchors.get(anchor) ?? target;
  }

  #checkBranches(keyword: 'anyOf' | 'oneOf', branches: readonly Schema[], node: JsonNode, evaluated: Evaluated): Failure | undefined {
    const failures: Failure[] = [];
    let matches = 0;
    for (const branch of branches) {
      const outcome = this.#try(branch, node, evaluated);
      if (typeof outcome === 'object') failures.push(outcome);
      else if (keyword === 'anyOf' && evaluated === undefined) return undefined;
      else if (keyword === 'oneOf' && outcome === 'match' && ++matches > 1)
        return fail(() => `found ${describeJson(node)}, which matches more than one schema of "oneOf"`);
    }
    if (failures.length < branches.length) return undefined;
    // Report the error of the branch that the producer probably meant. The value's type, or a `const` property, usually identifies that
    // branch.
    const sameType = failures.filter(({ mismatch, path }) => mismatch !== 'type' || path.length > 0);
    const meant = sameType.length === 1 ? sameType : sameType.filter(({ mismatch, path }) => mismatch !== 'value' || path.length > 1);
    if (meant.length === 1) return meant[0];
    const closest = meant[0] ?? sameType[0] ?? failures[0]!;
    const field = closest.path.toReversed();
    const { reason } = closest;
    const example = () => shortText(`${field.length > 0 ? `${formatPath(field)}: ` : ''}${reason()}`, 300);
    return fail(() => `found ${describeJson(node)}, which matches no schema of "${keyword}" (closest: ${example()})`);
  }

  /**
   * Checks a value against a schema that it does not have to match, such as a branch of `anyOf`. Properties count as evaluated only if the
   * value matches.
   */
  #try(schema: Schema, node: JsonNode, evaluated: Evaluated): Failure | 'match' | 'guess' {
    const { guesses } = this.#budget;
    const own = evaluated && new Set<string | number>();
    const failure = this.check(schema, node, own);
    if (failure !== undefined) return failure;
    this.#addEvaluated(own, evaluated);
    return guesses === this.#budget.guesses ? 'match' : 'guess';
  }
}

function fail(reason: () => string, mismatch?: Failure['mismatch']): Failure {
  return { path: [], reason, mismatch };
}

/** Copies a failure and its path, because callers modify the path in place. */
function copyOf(failure: Failure | undefined): Failure | undefined {
  return failure && { ...failure, path: [...failure.path] };
}

function inside(key: string | number, failure: Failure): Failure {
  failure.path.push(key);
  return failure;
}

function wrongType(types: number, node: JsonNode): Failure {
  return fail(() => expectedButFound(describeTypes(types), node), 'type');
}

function unknownProperty(name: string, names: Iterable<string>): Failure {
  return { path: [name], reason: () => `the schema has no such property${didYouMean(name, names)}` };
}

function checkCount(count: number, min = 0, max = Infinity, noun: string, suffix = ''): Failure | undefined {
  if (count >= min && count <= max) return undefined;
  return fail(
    () => `expected ${count < min ? `at least ${pluralize(min, noun)}` : `at most ${pluralize(max, noun)}`}${suffix}, but found ${count}`,
  );
}

function describeValues(values: ReadonlyMap<string, JsonNode>): string {
  const listed = [...values.values()].slice(0, 10).map(describeJson).join(', ');
  return values.size === 1 ? listed : `one of ${listed}${values.size > 10 ? ', ...' : ''}`;
}
