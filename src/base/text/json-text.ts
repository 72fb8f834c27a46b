/**
 * Works on JSON as text. `JSON.parse` and `JSON.stringify` would round large numbers, and change the order of some keys.
 */

import { allElements, type JsonStep } from './json-path.ts';
import { endOfString, endOfValue, skipSpace } from './json-source.ts';

/** A bracket, a comma, a colon, the start of a string, or a number or literal. */
const tokenStart = /[{}[\]:,"]|[^\s"{}[\]:,]+/g;

/**
 * Maximum depth of indentation. Deeper levels stay on one line. Otherwise, a value of 1 MB that contains only brackets would become many
 * gigabytes of text.
 */
export const maxIndentedDepth = 30;

/** Whether a string contains a JSON object or array. */
export function isJsonStructure(text: string): boolean {
  return /^\s*[{[]/.test(text) && findJsonError(text) === undefined;
}

/** Explains why a string is not valid JSON. */
export function findJsonError(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}

/**
 * Splits valid JSON into tokens. Does not match whole strings with a regular expression, which would fail for a string with millions of
 * escapes.
 */
function* tokensOf(text: string): Generator<string, void, undefined> {
  const start = new RegExp(tokenStart);
  for (let found = start.exec(text); found !== null; found = start.exec(text)) {
    const { 0: part, index } = found;
    if (part === '"') start.lastIndex = endOfString(text, index);
    yield part === '"' ? text.slice(index, start.lastIndex) : part;
  }
}

/** Formats valid JSON with one member per line. All names and values keep their text. */
export function indentJson(text: string): string {
  let result = '';
  let depth = 0;
  let previous = '';
  for (const part of tokensOf(text)) {
    const isEnd = part === '}' || part === ']';
    const isFirst = previous === '{' || previous === '[';
    if (isEnd) depth--;
    const startsLine = (isFirst && !isEnd) || (isEnd && !isFirst) || previous === ',';
    if (startsLine && depth + (isEnd ? 1 : 0) <= maxIndentedDepth) result += `\n${'  '.repeat(depth)}`;
    result += part === ':' ? ': ' : part;
    if (part === '{' || part === '[') depth++;
    previous = part;
  }
  return result;
}

/** Removes the white space between the parts of valid JSON. */
export function compactJson(text: string): string {
  return [...tokensOf(text)].join('');
}

/** Characters that stay escaped: JSON needs the escape, or the character is invisible. */
const needsEscape = /["\\\p{C}\p{Zl}\p{Zp}]/u;

/** Replaces escapes such as `\u00e9` and `\/` with their characters. The result is JSON with the same meaning. */
export function readableJson(text: string): string {
  if (!text.includes('\\')) return text;
  return text.replaceAll(/\\(?:u([dD][89abAB]\w\w)\\u([dD][c-fC-F]\w\w)|u([\da-fA-F]{4})|.)/g, (source, high, low, code) => {
    if (high === undefined && code === undefined) return source === '\\/' ? '/' : source;
    const unit = (digits: string) => String.fromCharCode(Number.parseInt(digits, 16));
    const character = code === undefined ? unit(high) + unit(low) : unit(code);
    return needsEscape.test(character) ? source : character;
  });
}

/** The members of the object or array at a position, each with the position of its value. Stops where the text is not JSON. */
export function* membersOf(text: string, start: number): Generator<[name: string | number, start: number], void, undefined> {
  const isObject = text[start] === '{';
  if (!isObject && text[start] !== '[') return;
  for (let at = start, index = 0; index === 0 || text[at] === ','; index++) {
    at = skipSpace(text, at + 1);
    if (isObject ? text[at] !== '"' : text[at] === ']') return;
    let name: string | number = index;
    if (isObject) {
      const end = endOfString(text, at);
      const quoted = text.slice(at, end);
      name = quoted.includes('\\') && findJsonError(quoted) === undefined ? (JSON.parse(quoted) as string) : quoted.slice(1, -1);
      at = skipSpace(text, skipSpace(text, end) + 1);
    }
    yield [name, at];
    at = skipSpace(text, endOfValue(text, at));
  }
}

/** The JSON of the values at a path. There can be several only if the path contains `[*]`. */
export function valuesAt(text: string, [step, ...rest]: readonly JsonStep[], start = skipSpace(text, 0)): string[] {
  if (step === undefined) return [text.slice(start, endOfValue(text, start))];
  if (step === allElements) return text[start] === '[' ? [...membersOf(text, start)].flatMap(([, at]) => valuesAt(text, rest, at)) : [];
  for (const [name, at] of membersOf(text, start)) if (name === step) return valuesAt(text, rest, at);
  return [];
}

/** Parses JSON like `JSON.parse`, but returns undefined if the text is not JSON. */
export function tryParseJson(text: string, revive?: (key: string, value: unknown) => unknown): unknown {
  try {
    return JSON.parse(text, revive);
  } catch {
    return undefined;
  }
}
