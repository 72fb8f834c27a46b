/**
 * Finds the source text of values in a JSON text. `JSON.parse` does not preserve this text: it rounds large numbers, and changes the order
 * of some keys. The functions do not validate the text, so also call `JSON.parse`.
 */

const quote = 0x22;
const comma = 0x2c;
const colon = 0x3a;
const backslash = 0x5c;
const openBracket = 0x5b;
const closeBracket = 0x5d;
const openBrace = 0x7b;
const closeBrace = 0x7d;

/** Returns the position of the next character that is not white space. */
export function skipSpace(text: string, at: number): number {
  for (;;) {
    const char = text.charCodeAt(at);
    if (char !== 0x20 && char !== 0x0a && char !== 0x0d && char !== 0x09) return at;
    at++;
  }
}

/** Returns the position after the value that starts at `at`. */
function endOfValue(text: string, at: number): number {
  const first = text.charCodeAt(at);
  if (first === quote) return endOfString(text, at);
  if (first !== openBrace && first !== openBracket) return endOfLiteral(text, at);
  let depth = 0;
  for (; at < text.length; at++) {
    const char = text.charCodeAt(at);
    if (char === quote) at = endOfString(text, at) - 1;
    else if (char === openBrace || char === openBracket) depth++;
    else if ((char === closeBrace || char === closeBracket) && --depth === 0) return at + 1;
  }
  return text.length;
}

/** Returns the position after the string that starts at `at`. */
export function endOfString(text: string, at: number): number {
  for (at++; at < text.length; at++) {
    const char = text.charCodeAt(at);
    if (char === backslash) at++;
    else if (char === quote) return at + 1;
  }
  return text.length;
}

/** Returns the position after a number, `true`, `false` or `null`. */
function endOfLiteral(text: string, at: number): number {
  while (at < text.length && !' \n\r\t,]}'.includes(text[at]!)) at++;
  return at;
}

/** `JSON.parse` needs 0.1 s and 35 MB for this many values. Texts of up to 1 MiB are always parsed. */
const maxParsedValues = 2 ** 19;
/** A new key of an object takes as long to parse as this many values. */
const valuesPerKey = 3;

/** Whether a text has too many values for `JSON.parse`, which cannot pause. A compressed record of 2 KB can have millions. */
export function hasTooManyValues(text: string): boolean {
  if (text.length <= 2 * maxParsedValues) return false;
  let count = 0;
  for (let at = 0; at < text.length && count <= maxParsedValues; at++) {
    const char = text.charCodeAt(at);
    if (char === quote) at = endOfString(text, at) - 1;
    else if (char === comma || char === openBrace || char === openBracket) count++;
    else if (char === colon) count += valuesPerKey;
  }
  return count > maxParsedValues;
}

/** A record of 1 MiB cannot have more control characters. */
const maxEscapes = 2 ** 20;

/** Whether a text has too many control characters for a JSON string, in which most of them need six bytes. */
export function hasTooManyEscapes(text: string): boolean {
  if (text.length <= maxEscapes) return false;
  let count = 0;
  for (let at = 0; at < text.length && count <= maxEscapes; at++) if (text.charCodeAt(at) < 0x20) count++;
  return count > maxEscapes;
}

/** Whether objects and arrays in a valid JSON text are nested more than `maxDepth` levels deep. */
export function isNestedDeeper(text: string, maxDepth: number): boolean {
  // Most texts have so few brackets that they cannot be nested that deep.
  if (text.length <= maxDepth * 2 || countUpTo(text, '{', maxDepth) + countUpTo(text, '[', maxDepth) <= maxDepth) return false;
  let depth = 0;
  for (let at = 0; at < text.length; at++) {
    const char = text.charCodeAt(at);
    if (char === quote) at = endOfString(text, at) - 1;
    else if (char === openBrace || char === openBracket) {
      if (++depth > maxDepth) return true;
    } else if (char === closeBrace || char === closeBracket) depth--;
  }
  return false;
}

/** Counts a character, but stops after `max` + 1. */
function countUpTo(text: string, character: string, max: number): number {
  let count = 0;
  for (let at = text.indexOf(character); at >= 0 && count <= max; at = text.indexOf(character, at + 1)) count++;
  return count;
}

/**
 * Splits the elements of an array into parts of at least `minLength` characters. Each part is a list of elements, without brackets.
 * @throws SyntaxError if an element, or the end of the array, is missing
 */
export function* splitArray(text: string, minLength: number): Generator<string, void, undefined> {
  const start = skipSpace(text, 0) + 1;
  let from = start;
  for (let at = start; ; at++) {
    const element = skipSpace(text, at);
    const end = endOfValue(text, element);
    if (end === element && (at > start || text[element] !== ']')) throw new SyntaxError(`A value is missing at position ${element}`);
    at = skipSpace(text, end);
    if (text[at] === ',') {
      if (at - from < minLength) continue;
      yield text.slice(from, at);
      from = at + 1;
    } else {
      if (text[at] !== ']' || skipSpace(text, at + 1) < text.length) throw new SyntaxError(`Unexpected text at position ${at}`);
      yield text.slice(from, at);
      return;
    }
  }
}

/** Reads the source text of one member of each object in a valid JSON text. The text is an object, or an array of objects. */
export class MemberSources {
  readonly #text: string;
  readonly #name: string;
  #at: number;

  constructor(text: string, name: string) {
    this.#text = text;
    this.#name = name;
    const start = skipSpace(text, 0);
    this.#at = text.charCodeAt(start) === openBracket ? start + 1 : start;
  }

  /**
   * Returns the source text of the member in the next object; undefined if the object does not have this member. If an object has several
   * members with this name, the last one counts, as for `JSON.parse`.
   */
  next(): string | undefined {
    const text = this.#text;
    let found: string | undefined;
    let at = skipSpace(text, this.#at);
    if (text.charCodeAt(at) === openBrace) {
      at = skipSpace(text, at + 1);
      while (text.charCodeAt(at) === quote) {
        const endOfName = endOfString(text, at);
        const isWanted = this.#isWanted(text.slice(at, endOfName));
        const from = skipSpace(text, skipSpace(text, endOfName) + 1); // skip the colon
        const end = endOfValue(text, from);
        if (isWanted) found = text.slice(from, end);
        at = skipSpace(text, end);
        if (text[at] === ',') at = skipSpace(text, at + 1);
      }
      at++;
    } else at = endOfValue(text, at);
    this.#at = skipSpace(text, at) + 1; // skip the comma
    return found;
  }

  #isWanted(quotedName: string): boolean {
    return quotedName.includes('\\') ? JSON.parse(quotedName) === this.#name : quotedName === `"${this.#name}"`;
  }
}
