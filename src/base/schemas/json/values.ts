/** Compares JSON values exactly: 1.0 equals 1, and 0.3 is a multiple of 0.1. */
import { compareNumbers, type JsonNode, type JsonNumber, type PrintOptions, parseExactNumber, printJson } from '../json-text/index.ts';
import { type Bound, typeBits } from './schema.ts';

/** The type of a value, as one bit of `typeBits`. */
export function typeOf(node: JsonNode): number {
  if (node.type !== 'number') return typeBits[node.type];
  const isInteger = !/[.eE]/.test(node.text) || parseExactNumber(node.text)!.exponent >= 0;
  return isInteger ? typeBits.integer : typeBits.number - typeBits.integer;
}

export const keyOptions: PrintOptions = {
  sortsKeys: true,
  printNumber(text) {
    const { isNegative, digits, exponent } = parseExactNumber(text)!;
    return `${isNegative ? '-' : ''}${digits}e${exponent}`;
  },
};

/** A text that is the same for equal values. */
export function keyOf(node: JsonNode): string {
  return node.type === 'string' ? JSON.stringify(node.value) : printJson(node, keyOptions);
}

/** Whether each number that satisfies the bound `inner` also satisfies the bound `outer`. */
export function isWithin(inner: Bound, outer: Bound, keyword: 'minimum' | 'maximum'): boolean {
  const order = compareNumbers(inner.limit.text, outer.limit.text) * (keyword === 'minimum' ? 1 : -1);
  return order > 0 || (order === 0 && (inner.isExclusive || !outer.isExclusive));
}

/** Parsing a bigint takes quadratic time, so a long number is divided in parts of this many digits. */
const digitsPerPart = 200;

/** The work of {@link isMultiple} for a number of this length. */
export function workOfMultiple(length: number, divisor: JsonNumber): number {
  const padding = 4 * divisor.text.length;
  const digits = length + padding;
  return 4 + digits / 4 + (digits * (Math.min(length, digitsPerPart) + padding)) / 1000;
}

/**
 * Whether `value` is an exact multiple of `divisor`.
 * @param divisor must be greater than 0
 */
export function isMultiple(value: JsonNumber, divisor: JsonNumber): boolean {
  const x = parseExactNumber(value.text)!;
  const y = parseExactNumber(divisor.text)!;
  if (x.digits === '') return true;
  const zeros = x.exponent - y.exponent;
  if (zeros < 0) return false;
  // Append at most four zeros per digit of the divisor. More zeros cannot change the result, because a divisor of n digits contains the
  // prime factors 2 and 5 fewer than 4n times.
  const digits = x.digits + '0'.repeat(Math.min(zeros, 4 * y.digits.length));
  const modulus = BigInt(y.digits);
  let rest = BigInt(digits.slice(0, digitsPerPart)) % modulus;
  for (let at = digitsPerPart; at < digits.length; at += digitsPerPart) {
    const part = digits.slice(at, at + digitsPerPart);
    rest = (rest * 10n ** BigInt(part.length) + BigInt(part)) % modulus;
  }
  return rest === 0n;
}
