import { isUtf8 } from 'node:buffer';
import { type HttpProblem, invalidRequestError } from './problem.ts';

/** Maximum nesting depth of a JSON body. */
const maxNestingDepth = 32;

/** A parsed JSON object whose keys and values are not validated yet. */
type JsonObject = Readonly<Record<string, unknown>>;

/**
 * Parses a request body as a JSON object. Ignores the content type, because curl -d sends application/x-www-form-urlencoded.
 * @throws HttpProblem 400 if the body is empty, not UTF-8, not JSON, nested too deep, or not an object
 */
export function parseBody(bytes: Buffer): JsonObject {
  const value = parseJson(bytes);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw invalidRequestError(`The body must be a JSON object, not ${describeJsonType(value)}.`);
  }
  return value as JsonObject;
}

/** Parses a request body as JSON. @throws HttpProblem 400 if the body is empty, not UTF-8, not JSON, or nested too deep */
export function parseJson(bytes: Buffer): unknown {
  if (bytes.length === 0) throw invalidRequestError('The body is empty; it must be a JSON object.');
  if (!isUtf8(bytes)) throw invalidRequestError('The body is not UTF-8.');
  const text = bytes.toString('utf8');
  if (isNestedDeeperThan(text, maxNestingDepth)) throw invalidRequestError(`The body is nested more than ${maxNestingDepth} levels deep.`);
  try {
    return JSON.parse(text);
  } catch (error) {
    throw invalidRequestError(`The body is not JSON: ${(error as Error).message}.`);
  }
}

/**
 * Checks the nesting depth of a JSON text before it is parsed. Most bodies contain no nested objects or arrays, which two fast text
 * searches can confirm.
 */
function isNestedDeeperThan(text: string, limit: number): boolean {
  if (text.indexOf('{', 1) === -1 && text.indexOf('[') === -1) return false;
  let depth = 0;
  let inString = false;
  for (let i = 0; i < text.length; i++) {
    const char = text.charCodeAt(i);
    if (inString) {
      if (char === 0x5c) i++;
      else if (char === 0x22) inString = false;
    } else if (char === 0x22) inString = true;
    else if (char === 0x7b || char === 0x5b) {
      if (++depth > limit) return true;
    } else if (char === 0x7d || char === 0x5d) depth--;
  }
  return false;
}

/** Reads a string from a JSON object. @throws HttpProblem 400 if it is missing, not a string, or not valid Unicode */
export function readString(body: JsonObject, key: string): string {
  const value = ownProperty(body, key);
  if (typeof value !== 'string') throw wrongTypeError(key, 'a string', value);
  if (!value.isWellFormed()) throw invalidRequestError(`"${key}" is not valid Unicode: it contains half of a surrogate pair.`);
  return value;
}

/** Reads an integer from a JSON object. @throws HttpProblem 400 if it is missing, not an integer, or above 2^53 - 1 */
export function readInteger(body: JsonObject, key: string): number {
  const value = ownProperty(body, key);
  if (typeof value !== 'number') throw wrongTypeError(key, 'an integer', value);
  if (Math.abs(value) > Number.MAX_SAFE_INTEGER)
    throw invalidRequestError(`"${key}" is above 2^53 - 1, the largest integer that JSON parsers represent exactly.`);
  if (!Number.isInteger(value)) throw invalidRequestError(`"${key}" must be an integer, not ${value}.`);
  return value;
}

/** Reads a required query parameter. @throws HttpProblem 400 if it is missing, empty or repeated */
export function readStringParameter(query: Readonly<Record<string, unknown>>, name: string): string {
  const value = query[name];
  if (value === undefined || value === '') throw invalidRequestError(`The parameter "${name}" is missing.`);
  if (typeof value !== 'string') throw invalidRequestError(`The parameter "${name}" is given more than once.`);
  return value;
}

/** Reads an optional query parameter that allows only certain values. @throws HttpProblem 400 for other values */
export function readEnumParameter<T extends string>(
  query: Readonly<Record<string, unknown>>,
  name: string,
  allowed: readonly T[],
): T | undefined {
  if (query[name] === undefined) return undefined;
  const text = readStringParameter(query, name);
  const match = allowed.find((value) => value === text);
  if (match === undefined)
    throw invalidRequestError(
      `The parameter "${name}" must be omitted or ${allowed.map((value) => `"${value}"`).join(' or ')}, not "${truncate(text)}".`,
    );
  return match;
}

/** Reads a 64-bit integer from a query parameter. @throws HttpProblem 400 if it is missing, invalid or out of range */
export function readIntegerParameter(query: Readonly<Record<string, unknown>>, name: string): bigint {
  const text = readStringParameter(query, name);
  if (!/^-?[0-9]{1,19}$/.test(text)) throw invalidRequestError(`The parameter "${name}" must be an integer, not "${truncate(text)}".`);
  const value = BigInt(text);
  if (BigInt.asIntN(64, value) !== value) throw invalidRequestError(`The parameter "${name}" is outside the 64-bit range.`);
  return value;
}

function ownProperty(body: JsonObject, key: string): unknown {
  return Object.hasOwn(body, key) ? body[key] : undefined;
}

function wrongTypeError(key: string, expected: string, value: unknown): HttpProblem {
  return invalidRequestError(
    value === undefined ? `"${key}" is missing; it must be ${expected}.` : `"${key}" must be ${expected}, not ${describeJsonType(value)}.`,
  );
}

function describeJsonType(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'an array';
  return { string: 'a string', number: 'a number', boolean: 'a boolean' }[typeof value as string] ?? 'an object';
}

function truncate(text: string): string {
  return text.length > 40 ? `${text.slice(0, 40)}...` : text;
}
