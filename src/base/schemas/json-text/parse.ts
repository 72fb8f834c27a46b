import { endOfString, skipMatch } from '#text';
import { finishSteps, maxHashedLength, type Steps } from '#util';
import { invalidSchema, PayloadError } from '../model/errors.ts';
import { schemaLimits } from '../model/limits.ts';
import { type JsonNode, quote } from './nodes.ts';

export interface JsonOptions {
  /** Whether line and block comments count as white space, as in Avro's parser. */
  readonly allowsComments?: boolean | undefined;
  /**
   * Maximum nesting of objects and arrays. Default: three times `schemaLimits.maxDepth`, because an Avro record takes three JSON levels.
   */
  readonly maxDepth?: number | undefined;
}

/** Parses the JSON of a schema. @throws RegistryError INVALID_SCHEMA, with line and column */
export function parseSchemaJson(text: string, options: JsonOptions = {}): Steps<JsonNode> {
  return new JsonParser(text, options, (reason, at) => invalidSchema(reason, text, at)).parse();
}

/** Parses the JSON of a payload. It can have at most `schemaLimits.maxJsonValues` values. @throws PayloadError */
export function parsePayloadJson(text: string, options: JsonOptions = {}): JsonNode {
  const parser = new JsonParser(text, options, (reason, at) => new PayloadError('', `invalid JSON at position ${at}: ${reason}`));
  return finishSteps(parser.parse());
}

type OpenNode = { type: 'object'; at: number; members: Map<string, JsonNode> } | { type: 'array'; at: number; items: JsonNode[] };

/**
 * Each object counts as this many values, because it needs more time and memory than other values. An object also takes at least three
 * characters, so a text of 1 MB stays within the limit on values.
 */
const valuesPerObject = 3;

const space = /[ \n\r\t]*/y;
const restOfLine = /[^\n\r]*/y;
const number = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const plainCharacters = /[^"\\\0-\x1f]*/y;

/** A JSON parser with an explicit stack, so that deeply nested text cannot overflow the call stack. */
class JsonParser {
  readonly #text: string;
  readonly #options: JsonOptions;
  readonly #createError: (reason: string, at: number) => Error;
  readonly #open: OpenNode[] = [];
  #at = 0;
  #values = 0;

  constructor(text: string, options: JsonOptions, createError: (reason: string, at: number) => Error) {
    this.#text = text;
    this.#options = options;
    this.#createError = createError;
  }

  *parse(): Steps<JsonNode> {
    const root = this.#startValue();
    for (let count = 1; this.#open.length > 0;) {
      if (!this.#continueOpenNode()) continue;
      if (++count % 1024 === 0) yield;
    }
    if (this.#peek() !== undefined) throw this.#unexpected('the end of the text');
    return root;
  }

  /** Reads the next value of the innermost open object or array. Returns false if that object or array has ended. */
  #continueOpenNode(): boolean {
    const node = this.#open[this.#open.length - 1]!;
    const end = node.type === 'object' ? '}' : ']';
    const next = this.#peek();
    if (next === end) {
      this.#at++;
      this.#open.pop();
      return false;
    }
    if ((node.type === 'object' ? node.members.size : node.items.length) > 0) {
      if (next !== ',') throw this.#unexpected(`"," or "${end}"`);
      this.#at++;
    }
    if (node.type === 'array') node.items.push(this.#startValue());
    else {
      if (this.#peek() !== '"') throw this.#unexpected('a key in double quotes');
      const key = this.#readString();
      if (key.length > maxHashedLength) throw this.#createError(`a key has more than ${maxHashedLength} characters`, this.#at);
      if (this.#peek() !== ':') throw this.#unexpected('":"');
      this.#at++;
      node.members.set(key, this.#startValue());
    }
    return true;
  }

  /** Reads a value. For an object or array, reads only the opening bracket. */
  #startValue(): JsonNode {
    const first = this.#peek();
    const text = this.#text;
    const at = this.#at;
    if ((this.#values += first === '{' ? valuesPerObject : 1) > schemaLimits.maxJsonValues)
      throw this.#createError(`more than ${schemaLimits.maxJsonValues} values, where an object counts as ${valuesPerObject}`, at);
    if (first === '"') return { type: 'string', at, value: this.#readString() };
    if (first === '{' || first === '[') {
      const { maxDepth = 3 * schemaLimits.maxDepth + 1 } = this.#options;
      if (this.#open.length === maxDepth) throw this.#createError(`nested more than ${maxDepth} levels deep`, at);
      const node: OpenNode = first === '{' ? { type: 'object', at, members: new Map() } : { type: 'array', at, items: [] };
      this.#open.push(node);
      this.#at++;
      return node;
    }
    const word = first === 't' ? 'true' : first === 'f' ? 'false' : first === 'n' ? 'null' : undefined;
    if (word !== undefined && text.startsWith(word, at)) {
      this.#at += word.length;
      return word === 'null' ? { type: 'null', at } : { type: 'boolean', at, value: word === 'true' };
    }
    this.#at = skipMatch(number, text, at);
    if (this.#at === at) throw this.#unexpected('a JSON value');
    return { type: 'number', at, text: text.slice(at, this.#at) };
  }

  #readString(): string {
    const text = this.#text;
    const start = this.#at;
    const end = skipMatch(plainCharacters, text, start + 1);
    if (text[end] === '"') {
      this.#at = end + 1;
      return text.slice(start + 1, end);
    }
    this.#at = endOfString(text, start);
    try {
      return JSON.parse(text.slice(start, this.#at)) as string;
    } catch {
      throw this.#createError('the string is not closed, or has a control character or an invalid escape', start);
    }
  }

  /** Skips white space, and returns the next character. */
  #peek(): string | undefined {
    const text = this.#text;
    for (;;) {
      if (text.charCodeAt(this.#at) <= 0x20) this.#at = skipMatch(space, text, this.#at);
      const next = text[this.#at];
      if (next !== '/' || !this.#options.allowsComments) return next;
      if (text[this.#at + 1] === '/') this.#at = skipMatch(restOfLine, text, this.#at);
      else if (text[this.#at + 1] === '*') {
        const end = text.indexOf('*/', this.#at + 2);
        if (end < 0) throw this.#createError('the comment is not closed', this.#at);
        this.#at = end + 2;
      } else return next;
    }
  }

  #unexpected(expected: string): Error {
    const next = this.#text.codePointAt(this.#at);
    const found = next === undefined ? 'the end of the text' : quote(String.fromCodePoint(next));
    return this.#createError(`expected ${expected}, but found ${found}`, this.#at);
  }
}
