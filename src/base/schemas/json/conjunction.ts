import type { Budget } from './budget.ts';
import { type ArrayRules, allTypes, anything, type ObjectRules, type Schema } from './schema.ts';

export interface Union {
  readonly keyword: 'anyOf' | 'oneOf';
  readonly branches: readonly Schema[];
}

/**
 * All schemas that apply to one value. `$ref` and `allOf` are already expanded into parts, so only the keywords directly in each part
 * matter.
 */
export interface Conjunction {
  readonly parts: readonly Schema[];
  readonly unions: readonly Union[];
  readonly types: number;
}

/**
 * Collects all schemas that apply to a value, by following `$ref` and `allOf`.
 * @param base parts that were already collected. Their `anyOf` and `oneOf` are not added to the unions of the result
 */
export function conjunctionOf(schemas: readonly Schema[], budget: Budget, base: readonly Schema[] = []): Conjunction {
  budget.spend(base.length + schemas.length);
  const parts = new Set(base);
  const unions: Union[] = [];
  const pending = [...schemas];
  for (const schema of pending) {
    if (schema === anything || parts.has(schema)) continue;
    parts.add(schema);
    const { allOf = [], anyOf, oneOf, dynamicRef } = schema.logic ?? {};
    budget.spend(1 + allOf.length);
    for (const part of [schema.ref, dynamicRef?.target, ...allOf]) if (part !== undefined) pending.push(part);
    if (anyOf !== undefined) unions.push({ keyword: 'anyOf', branches: anyOf });
    if (oneOf !== undefined) unions.push({ keyword: 'oneOf', branches: oneOf });
  }
  return { parts: [...parts], unions, types: [...parts].reduce((types, part) => types & part.types, allTypes) };
}

/** The schemas that `rules` apply to the property with this name. */
export function schemasOfProperty(rules: readonly ObjectRules[], name: string, budget: Budget): Schema[] {
  return rules.flatMap((own) => budget.declaredSchemas(own, name) ?? own.additionalProperties ?? []);
}

/** The schemas that `rules` apply to an array item. */
export function schemasOfItem(rules: readonly ArrayRules[], index: number, budget: Budget): Schema[] {
  budget.spend(rules.length);
  return rules.flatMap(({ prefixItems, items }) => prefixItems?.[index] ?? items ?? []);
}

/** Returns the rules for arrays. Converts `unevaluatedItems` to `items` if no subschema can evaluate an item. */
export function arrayRulesOf({ array, ref, logic }: Schema): ArrayRules | undefined {
  if (array?.unevaluatedItems === undefined || (ref ?? logic ?? array.contains) !== undefined) return array;
  const { unevaluatedItems, ...rules } = array;
  return { items: unevaluatedItems, ...rules };
}

/**
 * The rules for objects, with `unevaluatedProperties` expressed as `additionalProperties`. A property counts as evaluated if any subschema
 * declares it.
 */
export function objectRulesOf(schema: Schema, budget: Budget): ObjectRules | undefined {
  const rules = schema.object;
  if (rules?.unevaluatedProperties === undefined || rules.additionalProperties !== undefined) return rules;
  const declared = { properties: new Map<string, Schema>(), patternProperties: new Map<string, Schema>() };
  const subschemas = new Set([schema]);
  for (const subschema of subschemas) {
    const { object = {}, logic = {}, ref } = subschema;
    if (subschema !== schema && ((object.additionalProperties ?? object.unevaluatedProperties)?.types ?? 0) !== 0) return rules;
    for (const keyword of ['properties', 'patternProperties'] as const) {
      budget.spend(object[keyword]?.size ?? 0);
      for (const name of object[keyword]?.keys() ?? []) declared[keyword].set(name, rules[keyword]?.get(name) ?? anything);
    }
    const dependencies = object.dependencies?.map(([, dependency]) => dependency);
    const inner = [
      ref,
      logic.dynamicRef?.target,
      logic.if,
      logic.ifTrue,
      logic.ifFalse,
      logic.allOf,
      logic.anyOf,
      logic.oneOf,
      dependencies,
    ].flat();
    budget.spend(inner.length);
    for (const next of inner) if (next !== undefined) subschemas.add(next);
  }
  return { ...rules, ...declared, additionalProperties: rules.unevaluatedProperties };
}
