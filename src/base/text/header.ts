/** A header of a record, as a user gives it in a flag or a parameter. */
export interface TextHeader {
  readonly key: string;
  readonly value: string;
}

/**
 * Parses `name:value` or `name=value`. One space after a colon is not part of the value. Returns undefined if the name is missing.
 * @param separators tried in this order. A colon with a space always ends the name, because the value may contain `=`
 */
export function parseHeader(text: string, separators: readonly (':' | '=')[] = [':']): TextHeader | undefined {
  const throughColon = text.replace(/: .*/s, ':');
  const at = text.indexOf(separators.find((separator) => throughColon.includes(separator)) ?? separators[0]!);
  return at <= 0 ? undefined : { key: text.slice(0, at), value: text.slice(text.startsWith(': ', at) ? at + 2 : at + 1) };
}
