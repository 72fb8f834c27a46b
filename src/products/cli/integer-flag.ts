import { UsageError } from './cli-error.ts';

/** Parses a non-negative integer. Returns undefined for anything else. */
export function parseInteger(text: string): number | undefined {
  return /^[0-9]{1,15}$/.test(text) ? Number(text) : undefined;
}

/** Parses the value of a flag that is an integer from `min` to `max`. Returns undefined if the flag is not given. @throws UsageError */
export function parseIntegerFlag(flag: string, text: string, min: number, max?: number): number;
export function parseIntegerFlag(flag: string, text: string | undefined, min: number, max?: number): number | undefined;
export function parseIntegerFlag(flag: string, text: string | undefined, min: number, max?: number): number | undefined {
  return text === undefined ? undefined : Number(parseInt64Flag(flag, text, min, max));
}

/** Like {@link parseIntegerFlag}, for offsets and producer ids. Without `min`, the value may be negative. @throws UsageError */
export function parseInt64Flag(flag: string, text: string, min?: number, max?: number): bigint {
  const value = /^[+-]?[0-9]{1,19}$/.test(text) ? BigInt(text) : undefined;
  if (value !== undefined && BigInt.asIntN(64, value) === value && value >= (min ?? value) && value <= (max ?? value)) return value;
  const range = min === undefined ? '' : max === undefined ? ` of at least ${min}` : ` from ${min} to ${max}`;
  throw new UsageError(flag, text, `must be an integer${range}`);
}
