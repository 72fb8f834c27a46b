import { endOfString, skipMatch } from '#text';
import { finishSteps, maxHashedLength, type Steps } from '#util';
import { HttpProblem, invalidRequestError } from '../errors/problem.ts';

/** Maximum memory that one call of JSON.parse may allocate, excluding the text of strings. This also limits the time of the call. */
const maxParsedBytes = 12 * 1024 * 1024;
/** Approximate memory of a parsed object or array, of a key, and of an entry in an object or array. */
const [containerBytes, keyBytes, entryBytes] = [64, 96, 24];
/** A text up to this length can have neither a key that is too long nor too many values. */
const maxHarmlessLength = Math.min(maxHashedLength, maxParsedBytes / keyBytes);

const [quote, comma, colon, openBracket, openBrace] = [0x22, 0x2c, 0x3a, 0x5b, 0x7b];
const untilPunctuation = /[^",:{}[\]]*/y;

export interface JsonLimits {
  /** Maximum nesting depth. */
  readonly maxDepth?: number;
  /** Maximum number of elements if the text is an array. */
  readonly maxElements?: number;
  /** Set if the caller parses an array one element at a time, and yields to the event loop between elements. */
  readonly isParsedInParts?: true;
}

export interface JsonSize {
  /** Approximate memory of the parsed value, without the text of its strings. */
  readonly parsedBytes: number;
  /** Number of elements if the text is an array, otherwise 1. An empty array also counts as 1. */
  readonly elementCount: number;
}

/**
 * Checks that a JSON text from a client is safe to parse, and estimates its memory. The text need not be valid JSON.
 * @throws HttpProblem 400 if it is nested too deep or has a very long key; 413 if it has too many values
 */
export function* measureJson(
  text: string,
  { maxDepth = Number.POSITIVE_INFINITY, maxElements, isParsedInParts }: JsonLimits,
): Steps<JsonSize> {
  let [parsedBytes, elementCount, depth, stringLength] = [0, 1, 0, 0];
  let byteLimit = maxParsedBytes;
  let isArray = false;
  let previous = 0;
  for (let at = skipMatch(untilPunctuation, text, 0); at < text.length; at = skipMatch(untilPunctuation, text, at + 1)) {
    const char = text.charCodeAt(at);
    // Reject misplaced punctuation at once. Such characters do not count towards the memory limit, so millions of them could otherwise
    // cause a slow scan.
    if (depth < 0 || (char === quote && previous === quote)) throw invalidRequestError(`The text is not JSON: see position ${at}.`);
    previous = char;
    if (char === quote) {
      const start = at + 1;
      at = endOfString(text, at) - 1;
      stringLength = at - start;
    } else if (char === colon) {
      if (stringLength > maxHashedLength) throw invalidRequestError(`A key in the JSON is longer than ${maxHashedLength} characters.`);
      parsedBytes += keyBytes;
    } else if (char === comma) {
      parsedBytes += entryBytes;
      if (depth === 1 && isArray) {
        if (++elementCount > (maxElements ?? elementCount)) throw tooLargeError(`The array has more than ${maxElements} elements.`);
        if (isParsedInParts) byteLimit = parsedBytes + maxParsedBytes;
        yield;
      }
    } else if (char === openBrace || char === openBracket) {
      if (depth === 0) isArray = char === openBracket;
      if (++depth > maxDepth) throw invalidRequestError(`The body is nested more than ${maxDepth} levels deep.`);
      parsedBytes += containerBytes;
    } else depth--;
    if (parsedBytes > byteLimit) throw tooLargeError('The JSON has too many values.');
  }
  return { parsedBytes, elementCount };
}

/** Checks the limits of {@link measureJson} for a caller that needs no estimate. @throws HttpProblem 400, 413 */
export function checkJsonLimits(text: string): void {
  if (text.length > maxHarmlessLength) finishSteps(measureJson(text, {}));
}

function tooLargeError(message: string): HttpProblem {
  const hint = 'Send fewer values in a request. To write a large JSON document as one value, send it as a string.';
  return new HttpProblem(413, 'MESSAGE_TOO_LARGE', message, { details: { hint } });
}
