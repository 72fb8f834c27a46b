import { KafkaError } from '#protocol/records/index.ts';
import { compareNumbers, parseExactNumber } from '#schemas/json-text/numbers.ts';
import { allElements, hasTooManyValues, type JsonStep, parseJsonPath, parseTimestamp } from '#text';
import { shortText } from '#util';
import { exactJson } from '../exact-json.ts';
import { createTextSearch } from './text-pattern.ts';

const operators = ['!=', '<=', '>=', '=', '<', '>', '~'] as const;
type Operator = (typeof operators)[number];

/** A condition such as `$.customer.country=NZ` for the JSON value of a record. */
export interface JsonCondition {
  readonly path: readonly JsonStep[];
  readonly operator: Operator;
  readonly operand: string;
  /** The operand as a number, or as a bigint if a number would not be exact. Undefined if the operand is text. */
  readonly number: number | bigint | undefined;
}

/** @throws KafkaError INVALID_REQUEST */
export function parseJsonCondition(text: string): JsonCondition {
  const { path, rest: afterPath = '' } = parseJsonPath(text) ?? {};
  // Accept the comparisons of JSONPath and JavaScript. Otherwise, `==5` would search for the text `=5`.
  const rest = afterPath.trimStart().replace(/^([=!]?)==(?=.)/, (_, first) => (first === '!' ? '!=' : '='));
  const operator = operators.find((each) => rest.startsWith(each));
  if (path === undefined || operator === undefined)
    throw new KafkaError(
      'INVALID_REQUEST',
      `"where" must be a path, an operator (${operators.join(' ')}) and a value, such as $.customer.country=NZ or $.items[0].price>=5, not ${JSON.stringify(shortText(text, 100))}.`,
    );
  const operand = rest.slice(operator.length).trim();
  return { path, operator, ...parseOperand(operand) };
}

/** Parses the operand of a condition. An operand in double quotes is always text, never a number. */
function parseOperand(operand: string): Pick<JsonCondition, 'operand' | 'number'> {
  if (/^".*"$/s.test(operand)) return { operand: operand.slice(1, -1), number: undefined };
  return { operand, number: parseNumber(operand) };
}

function parseNumber(text: string): number | bigint | undefined {
  if (text === '' || Number.isNaN(Number(text))) return undefined;
  return /^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text)) ? BigInt(text) : Number(text);
}

/**
 * Creates a function that checks whether a record value is JSON and meets all conditions. That function throws MESSAGE_TOO_LARGE if the
 * JSON contains too many values.
 */
export function createJsonFilter(conditions: readonly JsonCondition[]): (value: Buffer | null) => boolean {
  const hasLargeIntegers = conditions.some(({ number }) => typeof number === 'bigint');
  const revive = hasLargeIntegers ? keepLargeIntegers : undefined;
  const checks = conditions.map((condition) => createCheck(condition, hasLargeIntegers ? exactJson : JSON.stringify));
  return (value) => {
    if (value === null || !mayBeJson(value)) return false;
    const text = value.toString();
    if (hasTooManyValues(text)) throw new KafkaError('MESSAGE_TOO_LARGE', 'the record has too many JSON values to search');
    try {
      const json: unknown = JSON.parse(text, revive);
      return checks.every((isMet) => isMet(json));
    } catch {
      // The value is not JSON, or it is nested too deeply.
      return false;
    }
  };
}

/** Checks the first byte, because JSON.parse is slow for text that is not JSON. */
function mayBeJson(value: Buffer): boolean {
  const first = value[0];
  return first !== undefined && (first <= 0x20 || '{["-0123456789tfn'.includes(String.fromCharCode(first)));
}

/** Restores the exact value of large integers that JSON.parse has rounded. */
function keepLargeIntegers(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  const source = context?.source;
  return typeof value === 'number' && !Number.isSafeInteger(value) && source !== undefined && /^-?\d+$/.test(source)
    ? BigInt(source)
    : value;
}

/**
 * Whether any value at the JSON path matches. The path is followed from the step with the index `from`. A path can select several values
 * only if it contains `[*]`.
 */
function someValueAt(json: unknown, path: readonly JsonStep[], matches: (value: unknown) => boolean, from = 0): boolean {
  let value = json;
  for (let index = from; index < path.length; index++) {
    const step = path[index]!;
    if (step === allElements) return Array.isArray(value) && value.some((element) => someValueAt(element, path, matches, index + 1));
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, step)) return false;
    value = (value as Record<string | number, unknown>)[step];
  }
  return matches(value);
}

/** @param toJson converts an object or array to text */
function createCheck(
  { path, operator, operand, number }: JsonCondition,
  toJson: (value: object | null) => string,
): (json: unknown) => boolean {
  const toText = (value: unknown) => (typeof value === 'object' ? toJson(value) : String(value));
  const compare = createComparison(operand, number);
  const isEqual = (value: unknown) => {
    // Digits in a string, such as the postal code "0123", are text. A decimal such as "12.30" is a number.
    const isText = typeof value === 'string' && number !== undefined && !/^-?(0|[1-9]\d*)\.\d+$/.test(value);
    return isText || !(isNumeric(value) || typeof value === 'string') ? toText(value) === operand : compare(value) === 0;
  };
  switch (operator) {
    case '=':
      return (json) => someValueAt(json, path, isEqual);
    case '!=':
      return (json) => !someValueAt(json, path, isEqual);
    case '~': {
      const isIn = createTextSearch(operand);
      const containsText = (value: unknown) => isIn(Buffer.from(toText(value)));
      return (json) => someValueAt(json, path, containsText);
    }
    default:
      return (json) => someValueAt(json, path, (value) => isOrdered(compare(value), operator));
  }
}

function isNumeric(value: unknown): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint';
}

/**
 * Compares numbers with numbers, times with times, and other text with text. A number in a string is also compared as a number. The result
 * is negative if the value is less than the operand, and NaN if they cannot be compared.
 */
function createComparison(operand: string, number: number | bigint | undefined): (value: unknown) => number {
  if (number !== undefined) {
    const isExact = parseExactNumber(operand) !== undefined;
    return (value) => {
      if (typeof value !== 'string') return isNumeric(value) ? orderOf(value, number) : Number.NaN;
      if (isExact && parseExactNumber(value) !== undefined) return compareNumbers(value, operand);
      return orderOf(parseNumber(value) ?? Number.NaN, number);
    };
  }
  const time = parseTime(operand);
  const hasZone = zonePattern.test(operand);
  return (value) => {
    if (typeof value !== 'string') return Number.NaN;
    // If the operand has no time zone, compare it with the record's time as written, ignoring the record's zone.
    const other = time === undefined ? undefined : parseTime(hasZone ? value : value.replace(zonePattern, ''));
    return other === undefined ? orderOf(value, operand) : orderOf(other, time!);
  };
}

/** Matches the time zone of a timestamp. Accepts a space in place of `+`, because an unescaped `+` in a URL arrives as a space. */
const zonePattern = /(?<=:\d\d(?:\.\d{1,18})?)(?:[Zz]|[ +-]\d\d(?::?\d\d)?)$/;

/** Parses an ISO 8601 date with a time to nanoseconds. */
function parseTime(text: string): bigint | undefined {
  return parseTimestamp(
    text.replace(zonePattern, (zone) => zone.replace(' ', '+')),
    9,
  );
}

/** Compares two values. Returns NaN if they cannot be ordered. */
function orderOf(a: string | number | bigint, b: typeof a): number {
  if (a < b) return -1;
  if (a > b) return 1;
  return a >= b ? 0 : Number.NaN;
}

function isOrdered(order: number, operator: '<' | '<=' | '>' | '>='): boolean {
  return order === 0 ? operator.endsWith('=') : operator.startsWith('<') ? order < 0 : order > 0;
}

/** Printable ASCII characters that JSON does not have to escape. */
const plainText = /[ !#-.0-[\]-~]+/g;

/**
 * Returns a substring of the operand that the raw JSON of a matching record must contain. A record with escape sequences such as `\u0041`
 * is an exception: it can match without containing the substring.
 */
export function findTextOfOperand({ operator, operand, number }: JsonCondition): string | undefined {
  if (operator !== '=' && operator !== '~') return undefined;
  if (operator === '=' && parseTime(operand) !== undefined) return undefined;
  if (operator === '=' && number !== undefined) {
    // Search only for the digits that every spelling of the number contains. For example, 1230 may be written as 1230.0 or 1.23E3.
    const [, digits = ''] = /^-?[1-9](\d*?)0*$/.exec(operand) ?? [];
    return digits.length >= 2 ? digits : undefined;
  }
  // For an object or array, search only for text from inside its JSON strings. The comparison ignores whitespace between JSON tokens, but a
  // search of the raw record does not.
  const isPart = operator === '~' || /^[[{]/.test(operand);
  return longestMatch(operand, isPart ? /[A-Za-z_][\w -]*/g : plainText);
}

/**
 * Returns a substring of the condition's path that must occur in the text of every matching JSON value. See also {@link findTextOfOperand}.
 */
export function findTextOfPath({ path, operator }: JsonCondition): string | undefined {
  // Return no text for `!=`, because a record that lacks the property also meets that condition.
  if (operator === '!=') return undefined;
  // Skip `length` and numeric indexes, because they do not appear in the JSON text of an array.
  const names = path.filter((step) => typeof step === 'string' && !/^(length|\d+)$/.test(step));
  return longestMatch(names.join('"'), plainText);
}

function longestMatch(text: string, pattern: RegExp): string | undefined {
  return text.match(pattern)?.sort((a, b) => b.length - a.length)[0];
}
