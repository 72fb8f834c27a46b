import { type Definition, isIdentifier, type OptionEntry, type OptionValue, word } from '../definitions.ts';
import { protobufLimits } from '../limits.ts';
import { parseFloatingPoint } from './literals.ts';
import type { Tokens } from './tokens.ts';

/** Parses Protobuf options. Message-typed values use Protobuf's text format. */
export class OptionParser {
  readonly #tokens: Tokens;
  readonly #valueCounts = new Map<Definition, number>();
  /** Number of values in the options of the current definition. */
  #valueCount = 0;

  constructor(tokens: Tokens) {
    this.#tokens = tokens;
  }

  /** Parses `option a = b;`, if that comes next. */
  acceptStatement(definition: Definition): boolean {
    if (!this.#tokens.accept('option')) return false;
    this.#option(definition);
    this.#tokens.expect(';');
    return true;
  }

  /** Parses `[a = b, c = d]`, if that comes next. */
  acceptList(definition: Definition): void {
    if (!this.#tokens.accept('[')) return;
    do this.#option(definition);
    while (this.#tokens.accept(','));
    this.#tokens.expect(']');
  }

  #option(definition: Definition): void {
    const tokens = this.#tokens;
    const { at } = tokens;
    const path: string[] = [];
    this.#valueCount = this.#valueCounts.get(definition) ?? 0;
    do {
      this.#count(path.length);
      if (tokens.accept('(')) {
        path.push(`(${tokens.name('the name of an option')})`);
        tokens.expect(')');
      } else path.push(tokens.identifier('the name of an option'));
    } while (tokens.accept('.'));
    tokens.expect('=');
    definition.options.push({ path, value: this.#value(path.length), at });
    this.#valueCounts.set(definition, this.#valueCount);
  }

  #count(depth: number): void {
    const { maxDepth, maxOptionValues } = protobufLimits;
    if (depth > maxDepth) this.#tokens.fail(`the option has more than ${maxDepth} levels. Use fewer.`);
    if (++this.#valueCount > maxOptionValues) this.#tokens.fail(`the options have more than ${maxOptionValues} parts. Use fewer.`);
  }

  #value(depth: number): OptionValue {
    const tokens = this.#tokens;
    this.#count(depth);
    if (tokens.isAtString) return { kind: 'string', bytes: tokens.string('a value') };
    if (tokens.accept('{')) return this.#message('}', depth);
    if (tokens.accept('<')) return this.#message('>', depth);
    if (tokens.accept('[')) {
      const items: OptionValue[] = [];
      while (!tokens.accept(']')) {
        items.push(this.#value(depth + 1));
        if (tokens.next !== ']') tokens.expect(',');
      }
      return { kind: 'list', items };
    }
    const sign = tokens.acceptOneOf('-', '+') === '-' ? '-' : '';
    if (!isIdentifier(tokens.next) && parseFloatingPoint(tokens.next) === undefined) tokens.unexpected('a value');
    return word(sign + tokens.take());
  }

  #message(end: string, depth: number): OptionValue {
    const tokens = this.#tokens;
    const entries: OptionEntry[] = [];
    while (!tokens.accept(end)) {
      const name = tokens.accept('[') ? this.#nameInBrackets() : tokens.identifier(`the name of a field or "${end}"`);
      if (!tokens.accept(':') && !['{', '<', '['].includes(tokens.next)) tokens.unexpected('":"');
      entries.push({ name, value: this.#value(depth + 1) });
      tokens.acceptOneOf(',', ';');
    }
    return { kind: 'message', entries };
  }

  /** The name of an extension, or the URL of the type in an Any. */
  #nameInBrackets(): string {
    const tokens = this.#tokens;
    const name = tokens.name('the name of an extension') + (tokens.accept('/') ? `/${tokens.name('the name of a message')}` : '');
    tokens.expect(']');
    return `[${name}]`;
  }
}
