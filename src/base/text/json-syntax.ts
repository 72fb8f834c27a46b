/**
 * Checks the syntax of JSON without building its values. That is several times faster than `JSON.parse`, and the caller gets the source
 * text of each value. The functions accept exactly the texts that `JSON.parse` accepts. They return {@link notJson} for other texts.
 *
 * Each repetition of a group is limited, because the regex engine needs stack space for it.
 */

import { skipMatch, skipSpace } from './json-source.ts';
import { findJsonError } from './json-text.ts';

/** The position that stands for a syntax error. */
export const notJson = -1;

const [quote, comma, colon, openBracket, openBrace, closeBrace] = [0x22, 0x2c, 0x3a, 0x5b, 0x7b, 0x7d];
/** Distance between the codes of an opening and a closing bracket or brace. */
const toClosing = 2;

const space = String.raw`[ \n\r\t]*`;
const characters = String.raw`[^"\\\0-\x1f]*`;
const content = String.raw`${characters}(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})${characters}){0,1000}`;
const literal = String.raw`-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null`;
const scalarAndComma = `(?:"${content}"|${literal})${space},${space}`;

const partOfString = new RegExp(content, 'y');
const numberOrLiteral = new RegExp(literal, 'y');
/** These two skip the usual entries of an array or an object in one call: those that have no nested entries and are not the last. */
const flatElements = new RegExp(`(?:${scalarAndComma}){0,100}`, 'y');
const flatMembers = new RegExp(`(?:"${content}"${space}:${space}${scalarAndComma}){0,100}`, 'y');

/** Matches a usual object or array in one call. Each level doubles the size of the pattern. */
const shallowContainer = new RegExp(containerPattern(4), 'y');
/** Limits the text that `shallowContainer` gets, and so its stack space, because its repetitions are nested. */
const maxShallowLength = 16 * 1024;

/** Above this length, a text may consist of long strings, which `JSON.parse` reads ten times as fast as a pattern. */
const maxScannedLength = 512;

/** Whether a whole text is JSON. */
export function isJson(text: string): boolean {
  if (text.length > maxScannedLength) return findJsonError(text) === undefined;
  const end = endOfValidValue(text, skipSpace(text, 0));
  return end === text.length || (end !== notJson && skipSpace(text, end) === text.length);
}

/** Returns the position after the value that starts at `at`. */
export function endOfValidValue(text: string, at: number): number {
  const first = text.charCodeAt(at);
  if (first !== openBrace && first !== openBracket) return endOfScalar(text, at);
  const length = skipMatch(shallowContainer, text.slice(at, at + maxShallowLength), 0);
  return length > 0 ? at + length : endOfContainer(text, at);
}

/**
 * Returns the position after the object that starts at `at`. Passes the name and the source text of each member to `members`, in order.
 */
export function readMembers(text: string, at: number, members: { add(name: string, source: string): void }): number {
  at = skipSpace(text, at + 1);
  if (text.charCodeAt(at) === closeBrace) return at + 1;
  for (; ; at = skipSpace(text, at + 1)) {
    const endOfName = endOfValidString(text, at);
    const start = afterColon(text, endOfName);
    const end = start === notJson ? notJson : endOfValidValue(text, start);
    if (end === notJson) return notJson;
    members.add(parseString(text.slice(at, endOfName)), text.slice(start, end));
    at = skipSpace(text, end);
    if (text.charCodeAt(at) !== comma) return text.charCodeAt(at) === closeBrace ? at + 1 : notJson;
  }
}

/** Parses a valid JSON string. The result may share its memory with the text that `source` was cut from. */
export function parseString(source: string): string {
  return source.includes('\\') ? (JSON.parse(source) as string) : source.slice(1, -1);
}

/** Returns the pattern of an object or array that has at most `levels` levels. */
function containerPattern(levels: number): string {
  const value = `(?:"${content}"|${literal}${levels > 1 ? `|${containerPattern(levels - 1)}` : ''})`;
  const list = (opener: string, entry: string, closer: string) =>
    `${opener}${space}(?:${entry}${space}(?:,${space}(?!${closer})|(?=${closer})))*${closer}`;
  return `${list('\\{', `"${content}"${space}:${space}${value}`, '\\}')}|${list('\\[', value, '\\]')}`;
}

function endOfContainer(text: string, at: number): number {
  /** The characters that must close the containers around the position. */
  const closers: number[] = [];
  while (at !== notJson) {
    const first = text.charCodeAt(at);
    if (first === openBrace || first === openBracket) {
      at = skipSpace(text, at + 1);
      closers.push(first + toClosing);
      if (text.charCodeAt(at) !== first + toClosing) {
        at = startOfNextValue(text, at, first + toClosing);
        continue;
      }
    } else at = endOfScalar(text, at);
    if (at === notJson) break;
    for (at = skipSpace(text, at); text.charCodeAt(at) !== comma; at = skipSpace(text, at + 1)) {
      if (text.charCodeAt(at) !== closers.pop()) return notJson;
      if (closers.length === 0) return at + 1;
    }
    at = startOfNextValue(text, skipSpace(text, at + 1), closers.at(-1)!);
  }
  return notJson;
}

/** Moves from the start of an entry to the next value that is still to be checked. */
function startOfNextValue(text: string, at: number, closer: number): number {
  if (closer !== closeBrace) return skipMatch(flatElements, text, at);
  return afterColon(text, endOfValidString(text, skipMatch(flatMembers, text, at)));
}

function afterColon(text: string, endOfName: number): number {
  if (endOfName === notJson) return notJson;
  const at = skipSpace(text, endOfName);
  return text.charCodeAt(at) === colon ? skipSpace(text, at + 1) : notJson;
}

function endOfScalar(text: string, at: number): number {
  if (text.charCodeAt(at) === quote) return endOfValidString(text, at);
  const end = skipMatch(numberOrLiteral, text, at);
  return end === at ? notJson : end;
}

function endOfValidString(text: string, at: number): number {
  if (text.charCodeAt(at) !== quote) return notJson;
  for (let from = at + 1; ; from = at) {
    at = skipMatch(partOfString, text, from);
    if (text.charCodeAt(at) === quote) return at + 1;
    if (at === from) return notJson;
  }
}
