import { idKey } from '#util';
import type { JsonNode, JsonNumber } from '../json-text/index.ts';
import { PayloadWork } from '../model/payload-work.ts';
import { compilePattern, type Pattern } from './patterns.ts';
import type { Bound, ObjectRules, Schema } from './schema.ts';
import { isMultiple, isWithin, keyOf, workOfMultiple } from './values.ts';

const maxShortKeyLength = 64;

/**
 * Limits the work for one payload, comparison or example. Operations whose running time depends on the input are methods of this class, so
 * that their work is counted. All methods throw PayloadError when the limit is reached.
 */
export class Budget extends PayloadWork {
  #patterns: Map<string, Pattern> | undefined;
  /** `shortKeyOf` replaces long keys with short numbers. These maps find the number by the long key, or by the JSON value. */
  #numbered: { readonly keys: Map<string, string>; readonly nodes: Map<JsonNode, string> } | undefined;
  /** Number of times that a match result was guessed, because RE2 cannot run the pattern. */
  guesses = 0;

  /** Whether the pattern matches the text. Returns undefined if RE2 cannot run the pattern. */
  matches(source: string, text: string): boolean | undefined {
    this.#patterns ??= new Map();
    let pattern = this.#patterns.get(source);
    if (pattern === undefined) {
      pattern = compilePattern(source);
      this.#patterns.set(source, pattern);
      // Charge for compiling the pattern even if it was cached, so that all brokers accept the same records.
      this.count(pattern.compilationCost);
    }
    this.spend(4 + (text.length + 1) * pattern.costPerCharacter);
    if (pattern.test === undefined) this.guesses++;
    return pattern.test?.(text);
  }

  /**
   * Returns the schemas in `properties` and `patternProperties` that apply to a property name. Returns undefined if none applies, which
   * makes it an additional property.
   */
  declaredSchemas({ properties, patternProperties }: ObjectRules, name: string): Schema[] | undefined {
    this.spend(1 + name.length / 64);
    const property = properties?.get(name);
    let schemas = property && [property];
    if (patternProperties === undefined) return schemas;
    for (const [source, schema] of patternProperties) {
      const matches = this.matches(source, name);
      if (matches !== false) schemas ??= [];
      if (matches) schemas!.push(schema);
    }
    return schemas;
  }

  /** Returns a map key for a JSON value. Equal values have the same key. */
  keyOf(node: JsonNode): string {
    const key = keyOf(node);
    this.spend(1 + key.length / (node.type === 'string' ? 32 : 2));
    return idKey(key);
  }

  /**
   * Like {@link keyOf}, but the key is valid only with this budget. Reads a large value only once, even if many enclosing arrays need a
   * key.
   */
  shortKeyOf(node: JsonNode): string {
    const known = this.#numbered?.nodes.get(node);
    if (known !== undefined) return known;
    let key: string;
    if (node.type === 'array') {
      this.spend(1 + node.items.length / 4);
      key = `[${node.items.map((item) => this.shortKeyOf(item))}]`;
    } else if (node.type === 'object') {
      this.spend(1 + node.members.size);
      key = `{${Array.from(node.members, ([name, value]) => `${JSON.stringify(name)}:${this.shortKeyOf(value)}`).sort()}}`;
    } else key = keyOf(node);
    this.spend(1 + key.length / (node.type === 'number' ? 2 : 32));
    if (key.length <= maxShortKeyLength) return key;
    const { keys, nodes } = (this.#numbered ??= { keys: new Map(), nodes: new Map() });
    const id = idKey(key);
    const short = keys.get(id) ?? `#${keys.size}`;
    keys.set(id, short);
    nodes.set(node, short);
    return short;
  }

  isWithin(inner: Bound, outer: Bound, keyword: 'minimum' | 'maximum'): boolean {
    this.spend(1 + (inner.limit.text.length + outer.limit.text.length) / 16);
    return isWithin(inner, outer, keyword);
  }

  isMultiple(value: JsonNumber, divisor: JsonNumber): boolean {
    this.spend(workOfMultiple(value.text.length, divisor));
    return isMultiple(value, divisor);
  }
}
