import { type JsonNode, printJson } from '../json-text/index.ts';
import { PayloadError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';
import { Budget } from './budget.ts';
import { type Conjunction, conjunctionOf, schemasOfItem, schemasOfProperty } from './conjunction.ts';
import { patternTokens } from './patterns.ts';
import { type Schema, typeBits } from './schema.ts';
import { Validator } from './validator.ts';

/**
 * Searches for a value that the schema accepts: first with all properties, then only with the required ones. Returns `{}` if it finds none.
 * No search can solve all schemas.
 */
export function exampleOf(schema: Schema): string {
  for (const withOptional of [true, false]) {
    try {
      const example = new ExampleSearch(withOptional).find([schema], 'text');
      if (example !== undefined) return printJson(example);
    } catch (error) {
      if (!(error instanceof PayloadError)) throw error;
    }
  }
  return '{}';
}

const maxDepth = 50;
const textsOfFormats = new Map([
  ['date-time', '2026-01-01T12:00:00Z'],
  ['date', '2026-01-01'],
  ['time', '12:00:00Z'],
  ['duration', 'PT1H'],
  ['email', 'user@example.com'],
  ['hostname', 'example.com'],
  ['ipv4', '192.0.2.1'],
  ['ipv6', '2001:db8::1'],
  ['uri', 'https://example.com/'],
  ['uuid', '123e4567-e89b-42d3-a456-426614174000'],
]);
const characters = ['a', 'A', '1', ...Array.from({ length: 95 }, (_, index) => String.fromCharCode(32 + index))];

class ExampleSearch {
  readonly #withOptional: boolean;
  readonly #budget = new Budget(schemaLimits.maxPayloadWork / 5);
  readonly #validator = new Validator(this.#budget);
  /** For each value that is still being built, the schemas that apply to it. The outermost value comes first. */
  readonly #open: (readonly Schema[])[] = [];

  constructor(withOptional: boolean) {
    this.#withOptional = withOptional;
  }

  /**
   * Finds a value that all of the schemas accept.
   * @param variant a number that varies the value, so that the items of an array differ
   * @param taken the keys of values that are already used, and must not be returned again
   */
  find(schemas: readonly Schema[], name: string, variant = 0, taken?: Set<string>): JsonNode | undefined {
    for (const candidate of this.#candidates(conjunctionOf(schemas, this.#budget), name, variant)) {
      const key = this.#budget.keyOf(candidate);
      if (taken?.has(key) || schemas.some((schema) => this.#validator.check(schema, candidate) !== undefined)) continue;
      taken?.add(key);
      return candidate;
    }
    return undefined;
  }

  *#candidates({ parts, unions, types }: Conjunction, name: string, variant: number, depth = 0): Iterable<JsonNode> {
    if (this.#open.length + depth > maxDepth) return;
    for (const part of parts) {
      const examples = part.annotation('examples');
      if (examples?.type === 'array') yield* examples.items;
      const preset = part.annotation('default');
      if (preset !== undefined && preset.type !== 'null') yield preset;
      if (part.values !== undefined) return yield* part.values.values();
    }
    const [union, ...others] = unions;
    if (union !== undefined) {
      const branches = union.branches.map((branch) => conjunctionOf([branch], this.#budget, parts));
      for (const branch of branches.toSorted((a, b) => Number(a.types === typeBits.null) - Number(b.types === typeBits.null)))
        yield* this.#candidates({ ...branch, unions: [...branch.unions, ...others] }, name, variant, depth + 1);
      return;
    }
    const hinted = (['object', 'array', 'string', 'number'] as const).find((type) => parts.some((part) => part[type] !== undefined));
    for (const type of new Set([hinted ?? 'string', 'string', 'number', 'boolean', 'object', 'array', 'null'] as const)) {
      if ((types & typeBits[type]) === 0) continue;
      if (type === 'string') for (const value of this.#strings(parts, name, variant)) yield { type, at: 0, value };
      else if (type === 'number') for (const value of numbers(parts, variant)) yield { type, at: 0, text: String(value) };
      else if (type === 'boolean') for (const value of [true, false]) yield { type, at: 0, value };
      else if (type === 'null') yield { type, at: 0 };
      else {
        // If a schema occurs inside itself, omit its optional content in the inner occurrence.
        this.#budget.spend(this.#open.length * parts.length);
        const isRecursive = this.#open.some((outer) => outer.some((part) => (part.object ?? part.array) && parts.includes(part)));
        for (const withOptional of this.#withOptional && !isRecursive ? [true, false] : [false]) {
          this.#open.push(parts);
          const node = type === 'object' ? this.#object(parts, withOptional, variant) : this.#array(parts, name, withOptional);
          this.#open.pop();
          if (node !== undefined) yield node;
        }
      }
    }
  }

  #object(parts: readonly Schema[], withOptional: boolean, variant: number): JsonNode | undefined {
    const rules = parts.flatMap(({ object }) => object ?? []);
    const declared = rules.flatMap(({ properties }) => [...(properties?.keys() ?? [])]);
    const required = new Set(rules.flatMap((own) => [...(own.required ?? [])]));
    const minProperties = rules.reduce((min, own) => Math.max(min, own.minProperties ?? 0), 0);
    this.#budget.spend(declared.length + required.size + minProperties);
    const members = new Map<string, JsonNode>();
    const add = (name: string) => {
      const value = this.find(schemasOfProperty(rules, name, this.#budget), name, variant);
      return value !== undefined && members.set(name, value);
    };
    for (const name of new Set([...declared, ...required])) {
      if (required.has(name)) {
        if (!add(name)) return undefined;
      } else if (withOptional || members.size < minProperties) add(name);
    }
    for (let count = members.size; count < minProperties; count++) add(`key${count + 1}`);
    return { type: 'object', at: 0, members };
  }

  #array(parts: readonly Schema[], name: string, withOptional: boolean): JsonNode | undefined {
    const rules = parts.flatMap(({ array }) => array ?? []);
    const taken = rules.some(({ uniqueItems }) => uniqueItems) ? new Set<string>() : undefined;
    const lengths = rules.flatMap((own) => [
      own.minItems ?? 0,
      own.contains ? (own.minContains ?? 1) : 0,
      withOptional ? (own.prefixItems?.length ?? 1) : 0,
    ]);
    const length = lengths.reduce((a, b) => Math.max(a, b), 0);
    const items: JsonNode[] = [];
    for (let index = 0; index < length; index++) {
      const contained = rules.flatMap(({ contains, minContains = 1 }) => (contains && index < minContains ? contains : []));
      const item = this.find([...schemasOfItem(rules, index, this.#budget), ...contained], name, index, taken);
      if (item === undefined) return undefined;
      items.push(item);
    }
    return { type: 'array', at: 0, items };
  }

  *#strings(parts: readonly Schema[], name: string, variant: number): Iterable<string> {
    const rules = parts.flatMap(({ string }) => string ?? []);
    const minLength = rules.reduce((min, own) => Math.max(min, own.minLength ?? 0), 0);
    const maxLength = rules.reduce((max, own) => Math.min(max, own.maxLength ?? Infinity), Infinity);
    this.#budget.spend(minLength / 8);
    for (const part of parts) {
      const format = part.annotation('format');
      if (format?.type === 'string' && textsOfFormats.has(format.value)) yield textsOfFormats.get(format.value)!;
    }
    for (const { pattern } of rules)
      if (pattern !== undefined) for (const repeats of [1, minLength, 0]) yield this.#stringOfPattern(pattern, repeats);
    const suffix = variant === 0 ? '' : String(variant + 1);
    yield (name.slice(0, Math.min(60, Math.max(0, maxLength - suffix.length))) + suffix).padEnd(minLength, 'x');
  }

  /**
   * Builds a string for a regular expression, with the first alternative of each group.
   * @param repeats the number of repetitions for `*` and `+`
   */
  #stringOfPattern(pattern: string, repeats: number): string {
    this.#budget.spend(pattern.length + pattern.length ** 2 / 100);
    const groups = [{ text: '', last: '', isComplete: false }];
    for (const token of pattern.match(patternTokens) ?? []) {
      let group = groups.at(-1)!;
      if (token.startsWith('(')) groups.push({ text: '', last: '', isComplete: /^\(\?<?[=!]/.test(token) });
      else if (token === '|') group.isComplete = true;
      else if (token === ')' && groups.length > 1) {
        const inner = groups.pop()!;
        group = groups.at(-1)!;
        if (!group.isComplete) Object.assign(group, { text: group.text + group.last, last: inner.text + inner.last });
      } else if (group.isComplete || /^([$^]|\\[bB])$/.test(token)) continue;
      else if (/^([*+?]|\{\d)/.test(token)) {
        const count = token[0] === '{' ? Number.parseInt(token.slice(1), 10) : token[0] === '?' ? Math.min(1, repeats) : repeats;
        this.#budget.spend(Math.min(count, 1e9) * (group.last.length + 1));
        group.last = group.last.repeat(count);
      } else {
        const isLiteral = token !== '.' && !/^[[\\]/.test(token);
        group.text += group.last;
        group.last = isLiteral ? token : (characters.find((character) => this.#budget.matches(token, character)) ?? '');
      }
    }
    return groups[0]!.text + groups[0]!.last;
  }
}

function numbers(parts: readonly Schema[], variant: number): number[] {
  const rules = parts.flatMap(({ number }) => number ?? []);
  const min = rules.reduce((low, { minimum }) => Math.max(low, Number(minimum?.limit.text ?? low)), -Infinity);
  const max = rules.reduce((high, { maximum }) => Math.min(high, Number(maximum?.limit.text ?? high)), Infinity);
  const step = Number(rules.find(({ multipleOf }) => multipleOf)?.multipleOf?.text ?? 1);
  const multiples = [
    1 + variant,
    Math.ceil(min / step) + variant,
    Math.floor(min / step) + 1 + variant,
    Math.ceil(max / step) - 1 - variant,
  ];
  const rounded = [...multiples.map((count) => count * step), (min + max) / 2].map((value) => Number(value.toPrecision(15)));
  return [...rounded, min, max, 0].filter(Number.isFinite);
}
