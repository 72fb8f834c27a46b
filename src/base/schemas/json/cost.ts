/** Estimates the most work that `Validator` can need for a schema. It mirrors the costs in `Budget`. */
import type { Steps } from '#util';
import { quote } from '../json-text/index.ts';
import { schemaLimits } from '../model/limits.ts';
import { compilePattern, estimatePattern } from './patterns.ts';
import type { Schema } from './schema.ts';
import { workOfMultiple } from './values.ts';

/**
 * The estimate ignores schemas that are nested deeper than this. Deep nesting is slow, because each yield passes through all enclosing
 * generators.
 */
const maxDepth = schemaLimits.maxDepth;
/** Minimum JSON size of an array item (a digit and a comma) and of an object property (`"":0,`). */
const minBytes = { item: 2, property: 5 };

/**
 * Explains why a valid payload of this schema can exceed the work limit for its size. Returns undefined if all valid payloads stay within
 * the limit.
 */
export function* explainCost(root: Schema): Steps<string | undefined> {
  const estimate = new Estimate();
  const perByte = yield* estimate.perByte(root, 0);
  const once = (yield* estimate.perValue(root, 0)) + estimate.compilationCost;
  if (once > schemaLimits.maxPayloadWork) return 'it has too many patterns, or applies too many schemas to one value';
  if (perByte <= schemaLimits.workPerByte) return undefined;
  const { source, cost } = estimate.slowestPattern;
  if (cost > schemaLimits.workPerByte / 2) return `the pattern ${quote(source)} has too many long repetitions`;
  return 'it applies many schemas to each small value, for example a long "oneOf" in place of an "enum"';
}

/** Finds a pattern that validation ignores, because RE2 cannot run it. Compiles all patterns, so call {@link explainCost} first. */
export function* findIgnoredPattern(root: Schema): Steps<string | undefined> {
  const estimate = new Estimate();
  yield* estimate.perByte(root, 0);
  for (const source of estimate.patterns.keys()) {
    if (compilePattern(source).test === undefined) return quote(source);
    yield;
  }
  return undefined;
}

class Estimate {
  compilationCost = 0;
  slowestPattern = { source: '', cost: 0 };
  readonly patterns = new Map<string, number>();
  readonly #perValue = new Map<Schema, number>();
  readonly #perByte = new Map<Schema, number>();

  /** The work to check a value itself, without its items or properties. */
  *perValue(schema: Schema, depth: number): Steps<number> {
    const known = this.#perValue.get(schema);
    if (known !== undefined || depth > maxDepth) return known ?? 1;
    this.#perValue.set(schema, 1);
    const { values, number, string, object } = schema;
    let work =
      1 +
      (values ? 2 : 0) +
      (number ? 5 + (number.multipleOf ? workOfMultiple(1, number.multipleOf) : 0) : 0) +
      (string?.pattern ? 4 + this.#costOf(string.pattern) : 0);
    work += (object?.dependencies?.length ?? 0) / 4;
    for (const other of schemasOfSameValue(schema)) work += yield* this.perValue(other, depth + 1);
    this.#perValue.set(schema, work);
    yield;
    return work;
  }

  /**
   * Estimates the work for each byte of a value's content. A cycle of references adds no work, because the validator caches the results for
   * referenced schemas.
   */
  *perByte(schema: Schema, depth: number): Steps<number> {
    const known = this.#perByte.get(schema);
    if (known !== undefined || depth > maxDepth) return known ?? 0;
    this.#perByte.set(schema, 0);
    const { values, string, array, object } = schema;
    const inside = (parts: readonly (Schema | undefined)[], bytes: number) => this.#inside(parts, bytes, depth + 1);
    let ofProperties = 0;
    for (const [name, part] of object?.properties ?? [])
      ofProperties = Math.max(ofProperties, yield* inside([part], minBytes.property + name.length));
    const { patternProperties = new Map<string, Schema>(), additionalProperties, unevaluatedProperties, propertyNames } = object ?? {};
    const ofOthers = yield* inside([additionalProperties, unevaluatedProperties], minBytes.property);
    let ofAll = (yield* inside([propertyNames], minBytes.property)) + (object ? 0.25 : 0);
    for (const [source, part] of patternProperties) ofAll += 1 + this.#costOf(source) + (yield* inside([part], minBytes.property));
    const ofItems =
      (yield* inside([...(array?.prefixItems ?? []), array?.items, array?.unevaluatedItems], minBytes.item)) +
      (yield* inside([array?.contains], minBytes.item)) +
      (array?.uniqueItems ? 3 : 0);
    let work = Math.max(
      Math.max(ofProperties, ofOthers) + ofAll,
      ofItems,
      string?.pattern ? this.#costOf(string.pattern) : 0,
      values ? 0.5 : 0,
    );
    for (const other of schemasOfSameValue(schema)) work += yield* this.perByte(other, depth + 1);
    this.#perByte.set(schema, work);
    yield;
    return work;
  }

  /**
   * Estimates the work per byte for an item or property that takes at least `bytes` bytes. Uses the most expensive of the given schemas.
   */
  *#inside(parts: readonly (Schema | undefined)[], bytes: number, depth: number): Steps<number> {
    let most = 0;
    for (const part of parts) if (part) most = Math.max(most, (yield* this.perValue(part, 0)) / bytes + (yield* this.perByte(part, depth)));
    return most;
  }

  #costOf(source: string): number {
    if (!this.patterns.has(source)) {
      const { compilationCost, costPerCharacter: cost } = estimatePattern(source);
      this.patterns.set(source, cost);
      this.compilationCost += compilationCost;
      if (cost > this.slowestPattern.cost) this.slowestPattern = { source, cost };
    }
    return this.patterns.get(source)!;
  }
}

function schemasOfSameValue({ ref, logic = {}, object }: Schema): Schema[] {
  const { allOf = [], anyOf = [], oneOf = [], not, ifTrue, ifFalse, dynamicRef } = logic;
  const dependent = object?.dependencies?.map(([, schema]) => schema) ?? [];
  return [ref, dynamicRef?.target, not, logic.if, ifTrue, ifFalse, ...allOf, ...anyOf, ...oneOf, ...dependent].filter(
    (each) => each !== undefined,
  );
}
