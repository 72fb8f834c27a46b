/** The content that a schema id stands for: the schema text, its references, its metadata and its rule set. */
import { createHash } from 'node:crypto';
import type { Rule, RuleSet, SchemaContent, SchemaMetadata } from '../model/registry.ts';
import { formatGuid } from '../model/wire.ts';

const ruleKinds = ['migrationRules', 'domainRules', 'encodingRules'] as const;
/** The allowed values in a rule. Confluent's clients and server cannot read a rule with any other value. */
const ruleValues = { kind: ['TRANSFORM', 'CONDITION'], mode: ['UPGRADE', 'DOWNGRADE', 'UPDOWN', 'WRITE', 'READ', 'WRITEREAD'] };

/**
 * Normalizes a schema's content: orders its properties as in Confluent's `_schemas` records, and removes empty properties. Equal contents
 * then have equal JSON.
 */
export function tidyContent({ schemaType, references = [], metadata, ruleSet, schema }: SchemaContent): SchemaContent {
  return withoutEmpty({
    schemaType,
    references: references.map(({ name, subject, version }) => ({ name, subject, version })),
    metadata: mergeMetadata(metadata),
    ruleSet: mergeRuleSets(ruleSet),
    schema,
  })!;
}

/** Merges metadata. Later parts win. Returns undefined if nothing remains. */
export function mergeMetadata(...parts: (SchemaMetadata | undefined)[]): SchemaMetadata | undefined {
  const tags = new Map<string, string[]>();
  for (const [path, names] of parts.flatMap((part) => Object.entries(part?.tags ?? {})))
    tags.set(path, sortedSet([...(tags.get(path) ?? []), ...names]));
  return withoutEmpty({
    tags: sortedObject(tags),
    properties: sortedObject(new Map(parts.flatMap((part) => Object.entries(part?.properties ?? {})))),
    sensitive: sortedSet(parts.flatMap((part) => part?.sensitive ?? [])),
  });
}

/** Merges rule sets. A later rule replaces an earlier rule with the same name. Returns undefined if there are no rules. */
export function mergeRuleSets(...parts: (RuleSet | undefined)[]): RuleSet | undefined {
  const merge = (rules: readonly Rule[]) => [...new Map(rules.map((rule) => [rule.name, withoutEmpty(rule) ?? {}])).values()];
  return withoutEmpty(Object.fromEntries(ruleKinds.map((kind) => [kind, merge(parts.flatMap((part) => part?.[kind] ?? []))])));
}

/** Explains why a rule set is invalid. Returns only the first error, or undefined if the rule set is valid. */
export function explainInvalidRuleSet(ruleSet: RuleSet | undefined): string | undefined {
  for (const kind of ruleKinds) {
    const names = new Set<string>();
    for (const rule of ruleSet?.[kind] ?? []) {
      const { name } = rule;
      if (typeof name !== 'string' || name === '') return `A rule in ${kind} has no name.`;
      if (names.has(name)) return `Two rules in ${kind} have the name ${name}.`;
      names.add(name);
      for (const key of ['kind', 'mode'] as const)
        if (rule[key] !== undefined && !ruleValues[key].includes(rule[key] as string))
          return `The rule ${name} has the ${key} ${JSON.stringify(rule[key])}. Use one of ${ruleValues[key].join(', ')}.`;
    }
  }
  return undefined;
}

/**
 * Whether two parts of schema contents, such as their metadata, are equal. Both must come from `tidyContent`. The order of keys is ignored.
 */
export function isSamePart(a: unknown, b: unknown): boolean {
  return a === b || sortedJson(a) === sortedJson(b);
}

export function isSameContent(a: SchemaContent, b: SchemaContent): boolean {
  const parts = ['schemaType', 'references', 'metadata', 'ruleSet'] as const;
  return a.schema === b.schema && parts.every((part) => isSamePart(a[part], b[part]));
}

/**
 * Computes the GUID of a schema in the same way as Confluent's registry. The content must come from `tidyContent`. Different contents can
 * have the same GUID, because the parts are hashed without separators.
 */
export function guidOf({ schema, references = [], metadata, ruleSet }: SchemaContent): string {
  const hash = createHash('md5').update(schema);
  for (const { name, subject, version } of references) {
    const number = Buffer.alloc(4);
    number.writeInt32BE(version);
    hash.update(name).update(subject).update(number);
  }
  const { tags, properties, sensitive } = metadata ?? {};
  if (metadata !== undefined) hash.update(`\x01${joined([sortedEntries(tags), sortedEntries(properties), sensitive])}`);
  if (ruleSet !== undefined) hash.update(`\x01${joined(ruleKinds.map((kind) => ruleSet[kind]?.map(hashedPartsOf)))}`);
  return formatGuid(hash.digest());
}

/** Returns a fallback GUID for a schema whose usual GUID is already taken by a different schema. */
export function spareGuidOf(content: SchemaContent): string {
  return formatGuid(createHash('sha256').update(sortedJson(content)).digest().subarray(0, 16));
}

function hashedPartsOf({
  name,
  doc,
  kind = 'TRANSFORM',
  mode = 'WRITEREAD',
  type,
  tags,
  params,
  expr,
  onSuccess,
  onFailure,
  disabled,
}: Rule) {
  const sortedTags = Array.isArray(tags) ? sortedSet(tags) : undefined;
  return [name, doc, kind, mode, type, sortedTags, sortedEntries(params), expr, onSuccess, onFailure, disabled ? '\x01' : undefined];
}

/** Concatenates nested lists of strings. */
function joined(parts: readonly unknown[]): string {
  return parts.flat(5).join('');
}

/** Returns sorted entries instead of an object, because an object would put integer keys first. */
function sortedEntries(object: unknown): [string, unknown][] {
  return Object.entries(object ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
}

function sortedJson(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'object' && each !== null && !Array.isArray(each) ? sortedObject(new Map(Object.entries(each))) : each,
  );
}

function sortedObject<Value>(entries: ReadonlyMap<string, Value>): Record<string, Value> {
  return Object.fromEntries([...entries].sort(([a], [b]) => (a < b ? -1 : 1)));
}

function sortedSet(names: readonly string[]): string[] {
  return [...new Set(names)].sort();
}

/** Removes properties that are null, undefined, `[]` or `{}`. Returns undefined if none remains. */
export function withoutEmpty<Value extends object>(value: Value): Value | undefined {
  const isEmpty = (each: unknown) => each === undefined || each === null || (typeof each === 'object' && Object.keys(each).length === 0);
  const entries = Object.entries(value).filter(([, each]) => !isEmpty(each));
  return entries.length === 0 ? undefined : (Object.fromEntries(entries) as Value);
}
