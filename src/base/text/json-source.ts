/**
 * Finds the source text of values in a JSON text. `JSON.parse` does not preserve this text: it rounds large numbers, and changes the order
 * of some keys. The functions do not validate the text, so also call `JSON.parse`.
 *
 * Regular expressions do the scanning. A loop over the characters of 4 MB takes up to 0.5 s while V8 has not optimized it.
 */

const quote = 0x22;
const openBracket = 0x5b;
const openBrace = 0x7b;

const space = /[ \n\r\t]*/y;
const literal = /[^ \n\r\t,\]}]*/y;
const untilQuoteOrBracket = /[^"{}[\]]*/y;
/**
 * Matches a part of a JSON string with at most 1,000 escapes. The number is limited because the regex engine needs stack space for each
 * escape.
 */
const partOfString = /[^"\\]*(?:\\.?[^"\\]*){0,1000}/sy;

/** Returns the position after the match of a sticky pattern, or `at` if there is none. */
export function skipMatch(pattern: RegExp, text: string, at: number): number {
  pattern.lastIndex = at;
  return pattern.test(text) ? pattern.lastIndex : at;
}

/** Returns the position of the next character that is not white space. */
export function skipSpace(text: string, at: number): number {
  return text.charCodeAt(at) > 0x20 ? at : skipMatch(space, text, at);
}

/** Returns the position after the value that starts at `at`. */
export function endOfValue(text: string, at: number): number {
  const first = text.charCodeAt(at);
  if (first === quote) return endOfString(text, at);
  if (first !== openBrace && first !== openBracket) return skipMatch(literal, text, at);
  let depth = 0;
  for (; at < text.length; at = skipMatch(untilQuoteOrBracket, text, at + 1)) {
    const char = text.charCodeAt(at);
    if (char === quote) at = endOfString(text, at) - 1;
    else if (char === openBrace || char === openBracket) depth++;
    else if (--depth === 0) return at + 1;
  }
  return text.length;
}

/** Returns the position after the string that starts at `at`. */
export function endOfString(text: string, at: number): number {
  for (at++; at < text.length;) {
    at = skipMatch(partOfString, text, at);
    if (text.charCodeAt(at) === quote) return at + 1;
  }
  return text.length;
}

/**
 * Creates a function that tests whether a text contains the given characters at least `count` times in total.
 * @param count must be a multiple of 1,024
 */
function createCounter(characters: string, count: number): (text: string) => boolean {
  const group = new RegExp(`(?:[^${characters}]*[${characters}]){1024}`, 'y');
  return (text) => {
    group.lastIndex = 0;
    for (let found = 0; found < count; found += 1024) if (!group.test(text)) return false;
    return true;
  };
}

/**
 * Maximum number of values in a JSON text. `JSON.parse` needs 0.1 s and 35 MB for this many values. A text of up to 1 MiB cannot exceed
 * this limit.
 */
const maxParsedValues = 2 ** 19;
const hasManySeparators = createCounter(',{[', maxParsedValues);
/** Allow only a quarter as many object keys as values, because parsing a new key takes four times as long. */
const hasManyKeys = createCounter(':', maxParsedValues / 4);
/**
 * Maximum nesting depth. Depth needs a separate limit, because an opening bracket is only one byte long, but is slower to parse than any
 * value.
 */
const maxParsedDepth = 10_000;

/**
 * Whether a text has too many values or nesting levels for `JSON.parse`, which blocks the event loop. A compressed record of 2 KB can
 * contain millions of values. The check counts punctuation, including punctuation inside strings.
 */
export function hasTooManyValues(text: string): boolean {
  if (text.length > 2 * maxParsedValues && (hasManySeparators(text) || hasManyKeys(text))) return true;
  return isNestedDeeper(text, maxParsedDepth);
}

/** Maximum number of control characters in a text. A record of 1 MiB cannot exceed it. */
const maxEscapes = 2 ** 20;
const hasManyControlCharacters = createCounter('\\0-\\x1f', maxEscapes);

/** Whether a text has too many control characters to be written as a JSON string. Most control characters need an escape of six bytes. */
export function hasTooManyEscapes(text: string): boolean {
  return text.length > maxEscapes && hasManyControlCharacters(text);
}

/** Whether objects and arrays in a JSON text are nested more than `maxDepth` levels deep. */
export function isNestedDeeper(text: string, maxDepth: number): boolean {
  // Skip the scan if the text has too few brackets to exceed `maxDepth`. This is true of most texts.
  if (text.length <= maxDepth * 2 || countUpTo(text, '{', maxDepth) + countUpTo(text, '[', maxDepth) <= maxDepth) return false;
  let depth = 0;
  for (let at = skipMatch(untilQuoteOrBracket, text, 0); at < text.length; at = skipMatch(untilQuoteOrBracket, text, at + 1)) {
    const char = text.charCodeAt(at);
    if (char === quote) at = endOfString(text, at) - 1;
    else if (char === openBrace || char === openBracket) {
      if (++depth > maxDepth) return true;
    } else depth--;
  }
  return false;
}

/** Counts the occurrences of a character in a text, but stops at `max` + 1. */
function countUpTo(text: string, character: string, max: number): number {
  let count = 0;
  for (let at = text.indexOf(character); at >= 0 && count <= max; at = text.indexOf(character, at + 1)) count++;
  return count;
}
