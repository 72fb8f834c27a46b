import { shortText } from '#util';
import { invalidSchema } from '../../model/errors.ts';
import { isIdentifier } from '../definitions.ts';
import { protobufLimits } from '../limits.ts';
import { parseInteger, unescapeBytes } from './literals.ts';

const wordPattern = /[A-Za-z_]\w*|\.?\d[\w.]*(?:(?<=[eE])[+-]\d+f?)?/y;

/** Splits a .proto file into words, strings and symbols, and skips comments. All methods throw INVALID_SCHEMA. */
export class Tokens {
  readonly #text: string;
  #end = 0;
  #sincePause = 0;
  /** The next token, which is empty at the end of the text. A string has its quotes. */
  next = '';
  /** Index of the next token. */
  at = 0;

  constructor(text: string) {
    this.#text = text;
    this.take();
  }

  /**
   * Whether the parser should yield now. Yielding after each statement would be slow, because a yield passes through the generators of all
   * enclosing messages.
   */
  needsPause(): boolean {
    if (this.#sincePause < 500) return false;
    this.#sincePause = 0;
    return true;
  }

  get isAtString(): boolean {
    return this.next[0] === '"' || this.next[0] === "'";
  }

  /** Returns the token that follows `next`, without consuming any token. */
  peek(): string {
    const start = this.#skipSpace(this.#end);
    return this.#text.slice(start, this.#endOfToken(start));
  }

  take(): string {
    const token = this.next;
    this.at = this.#skipSpace(this.#end);
    this.#end = this.#endOfToken(this.at);
    this.next = this.#text.slice(this.at, this.#end);
    this.#sincePause++;
    return token;
  }

  accept(token: string): boolean {
    if (this.next !== token) return false;
    this.take();
    return true;
  }

  acceptOneOf<Token extends string>(...tokens: Token[]): Token | undefined {
    return tokens.includes(this.next as Token) ? (this.take() as Token) : undefined;
  }

  expect(token: string): void {
    if (!this.accept(token)) this.unexpected(`"${token}"`);
  }

  identifier(what: string): string {
    return isIdentifier(this.next) ? this.take() : this.unexpected(what);
  }

  /** Reads a dotted name, which may start with a dot. */
  name(what: string): string {
    const { at } = this;
    let name = (this.acceptOneOf('.') ?? '') + this.identifier(what);
    while (this.accept('.')) {
      name += `.${this.identifier(what)}`;
      if (name.length > protobufLimits.maxNameLength + 1) this.#failOnLength(at);
    }
    return name;
  }

  integer(what: string, min: number, max: number): number {
    const { at } = this;
    const value = parseInteger((this.acceptOneOf('-') ?? '') + this.next) ?? this.unexpected(what);
    if (value < min || value > max) this.fail(`${what} must be from ${min} to ${max}, but is ${value}.`, at);
    this.take();
    return Number(value);
  }

  /** Reads a string literal. Adjacent string literals are concatenated. */
  string(what: string): Buffer {
    if (!this.isAtString) this.unexpected(`${what} in quotes`);
    const parts: Buffer[] = [];
    while (this.isAtString) {
      if (parts.length === protobufLimits.maxOptionValues) this.fail(`a string has more than ${parts.length} parts. Join them.`);
      parts.push(unescapeBytes(Buffer.from(this.next.slice(1, -1))) ?? this.fail('the string has an invalid escape. Write \\ as \\\\.'));
      this.take();
    }
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  }

  unexpected(expected: string): never {
    const found = this.next === '' ? 'the end of the schema' : this.isAtString ? 'a string' : JSON.stringify(shortText(this.next, 40));
    return this.fail(`expected ${expected}, but found ${found}.`);
  }

  fail(reason: string, at = this.at): never {
    throw invalidSchema(reason, this.#text, at);
  }

  #failOnLength(at: number): never {
    return this.fail(`a name or number has more than ${protobufLimits.maxNameLength} characters. Shorten it.`, at);
  }

  #skipSpace(start: number): number {
    const text = this.#text;
    for (let at = start; ;) {
      const code = text.charCodeAt(at);
      if (code === 0x20 || (code >= 0x09 && code <= 0x0d) || code === 0xfeff) at++;
      else if (code !== 0x2f) return at;
      else if (text[at + 1] === '/') at = text.indexOf('\n', at) + 1 || text.length;
      else if (text[at + 1] === '*') {
        const end = text.indexOf('*/', at + 2);
        at = end < 0 ? this.fail('the comment does not end. Add */.', at) : end + 2;
      } else return at;
    }
  }

  #endOfToken(start: number): number {
    const text = this.#text;
    const first = text[start];
    if (first === undefined) return start;
    if (first === '"' || first === "'") {
      for (let at = start + 1; at < text.length && text[at] !== '\n'; at += text[at] === '\\' ? 2 : 1)
        if (text[at] === first) return at + 1;
      this.fail(`the string does not end on its line. Add ${first}.`, start);
    }
    wordPattern.lastIndex = start;
    if (!wordPattern.test(text)) return start + 1;
    return wordPattern.lastIndex - start > protobufLimits.maxNameLength ? this.#failOnLength(start) : wordPattern.lastIndex;
  }
}
