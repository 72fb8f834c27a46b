/** A string or a number in a JSON text. Strings are matched only to skip the digits in them. */
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** The first integer above which JavaScript numbers cannot represent every integer. */
const firstUnsafeInteger = 2 ** 53;

/**
 * Parses a JSON response without rounding integers. Integers beyond ±(2^53 - 1), which occur in record values, become bigints.
 * @throws SyntaxError
 */
export function fromJson(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  // Replace each large number with a placeholder number that encodes an index into this array. The reviver of JSON.parse then restores the
  // saved value. Older JavaScript engines do not give the reviver the source text of a number.
  const large: (bigint | number)[] = [];
  const marked = text.replace(stringOrNumber, (token) => {
    if (token.startsWith('"') || Math.abs(Number(token)) < firstUnsafeInteger) return token;
    large.push(/^-?\d+$/.test(token) ? BigInt(token) : Number(token));
    return String(firstUnsafeInteger + 2 * (large.length - 1));
  });
  if (large.length === 0) return JSON.parse(text);
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === 'number' && value >= firstUnsafeInteger ? large[(value - firstUnsafeInteger) / 2] : value,
  );
}
