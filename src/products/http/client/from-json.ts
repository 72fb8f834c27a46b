/** A string or a number in a JSON text. Strings are matched only to skip the digits in them. */
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
/** From here on, JavaScript numbers cannot hold every integer. */
const firstUnsafeInteger = 2 ** 53;

/**
 * Parses a response without rounding integers: those beyond ±(2^53 - 1) become bigints. They occur in the values of records.
 * @throws SyntaxError
 */
export function fromJson(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  // Older engines give a reviver no source text. So each large number is replaced by another large number that encodes its index.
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
