import type { JsonNode } from './nodes.ts';

/** Maximum number of digits in an exact number. It is limited because converting between a bigint and text takes more than linear time. */
export const maxExactDigits = 1000;

/** An exact number: `digits` times 10 to the power of `exponent`. `digits` has no zero at either end, and is empty for 0. */
export interface ExactNumber {
  readonly isNegative: boolean;
  readonly digits: string;
  readonly exponent: number;
}

/** Parses a number such as `-12.30` or `1e3` in linear time. Returns undefined for other text. */
export function parseExactNumber(text: string): ExactNumber | undefined {
  const [, sign, whole, fraction = '', power = '0'] = /^([+-]?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const all = whole + fraction;
  const start = all.search(/[1-9]/);
  if (start < 0) return { isNegative: false, digits: '', exponent: 0 };
  let end = all.length;
  while (all[end - 1] === '0') end--;
  return { isNegative: sign === '-', digits: all.slice(start, end), exponent: Number(power) + whole.length - end };
}

/** Compares texts that {@link parseExactNumber} accepts. Negative if `a` is less than `b`, and 0 if they are equal. */
export function compareNumbers(a: string, b: string): number {
  const difference = Number(a) - Number(b);
  if (difference < 0 || difference > 0) return difference;
  const x = parseExactNumber(a)!;
  const y = parseExactNumber(b)!;
  const [sign, otherSign] = [x, y].map(({ digits, isNegative }) => (digits === '' ? 0 : isNegative ? -1 : 1)) as [number, number];
  if (sign !== otherSign) return sign - otherSign;
  const magnitude = x.digits.length + x.exponent - (y.digits.length + y.exponent);
  return sign * (magnitude || (x.digits === y.digits ? 0 : x.digits < y.digits ? -1 : 1));
}

/**
 * Reads a decimal from a JSON number or string, and returns its unscaled integer: with scale 2, "12.3" becomes 1230. Returns undefined for
 * other values, and if the result would need rounding or have more than {@link maxExactDigits} digits.
 */
export function decimalFromJson(node: JsonNode, scale: number): bigint | undefined {
  const number = node.type === 'number' ? parseExactNumber(node.text) : node.type === 'string' ? parseExactNumber(node.value) : undefined;
  if (number === undefined) return undefined;
  if (number.digits === '') return 0n;
  const zeros = number.exponent + scale;
  if (zeros < 0 || number.digits.length + zeros > maxExactDigits) return undefined;
  return BigInt(`${number.isNegative ? '-' : ''}${number.digits}${'0'.repeat(zeros)}`);
}

/** Reads an integer from a number or a string, such as `12`, `"12"` or `1.2e1`. The caller checks the range. */
export function integerFromJson(node: JsonNode): bigint | undefined {
  return node.type === 'number' && /^-?\d{1,20}$/.test(node.text) ? BigInt(node.text) : decimalFromJson(node, 0);
}

/** Formats a decimal as a JSON string: 1230 with scale 2 is `"12.30"`. A negative or huge scale becomes an exponent. */
export function decimalToJson(unscaled: bigint, scale: number): string {
  if (scale === 0) return `"${unscaled}"`;
  if (scale < 0 || scale > maxExactDigits) return `"${unscaled}e${-scale}"`;
  const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, '0');
  return `"${unscaled < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}"`;
}

/** Reads a number, or one of the strings "NaN", "Infinity" and "-Infinity". Returns undefined if the number is too large for a double. */
export function doubleFromJson(node: JsonNode): number | undefined {
  if (node.type === 'string') return /^(NaN|-?Infinity)$/.test(node.value) ? Number(node.value) : undefined;
  const value = node.type === 'number' ? Number(node.text) : Number.NaN;
  return Number.isFinite(value) ? value : undefined;
}

/** Formats a double as JSON. Infinity and NaN become strings, because JSON has no numbers for them. */
export function doubleToJson(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`;
  return Object.is(value, -0) ? '-0' : String(value);
}

/** Formats a 32-bit float with as few digits as it needs: 0.1 instead of 0.10000000149011612. */
export function floatToJson(value: number): string {
  if (value === 0) return doubleToJson(value);
  for (let digits = 6; digits <= 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return doubleToJson(short);
  }
  return doubleToJson(value);
}
