import { parseLines } from 'dot-properties';
import { InvalidInputError } from '#util/user-error.ts';
import { decodeText, InvalidTextError, lineAt } from './decode-text.ts';

/**
 * Reads a properties file with Kafka's settings. It trims the values, as Kafka does when it parses a setting.
 * @param isSetting recognizes the names that must be in lower case. In another case, such a setting would be ignored
 * @throws InvalidInputError
 */
export function readSettingsFile(bytes: Uint8Array, path: string, isSetting?: (name: string) => boolean): Map<string, string> {
  const settings = [...parseProperties(decodeText(bytes, path), path)];
  const [miscased] = settings.find(([name]) => name !== name.toLowerCase() && isSetting?.(name.toLowerCase())) ?? [];
  if (miscased !== undefined) throw new InvalidInputError(`${path}: unknown setting ${miscased}. Write it in lower case.`);
  return new Map(settings.map(([name, value]) => [name, value.trim()]));
}

/**
 * Parses a text as Java's `Properties.load` does.
 * @param source the path of the file, for the error message
 * @throws InvalidTextError if `\u` lacks its four digits, as in a path of Windows
 */
export function parseProperties(content: string, source = 'properties'): Map<string, string> {
  // Remove lines with only a backslash, because the library takes them for an empty name.
  const text = content.replaceAll(/\r\n?/g, '\n').replaceAll(/^[ \t\f]*\\\n/gm, '');
  const settings = new Map<string, string>();
  for (const node of parseLines(text, true)) {
    if (!('key' in node && 'value' in node)) continue;
    const [start, , , end] = node.range;
    // Check the escapes here, because the library accepts those that Java refuses.
    if (/(?<!\\)(\\\\)*\\u(?![\da-fA-F]{4})/.test(text.slice(start, end)))
      throw new InvalidTextError(source, lineAt(text, start), String.raw`\u must have four hex digits. Write a backslash as \\`);
    settings.set(node.key as string, node.value as string);
  }
  return settings;
}

/**
 * Parses a text like a value in a Java properties file: resolves escapes, and joins lines that end with a backslash. Other line breaks are
 * kept.
 * @throws InvalidTextError
 */
export function parsePropertyValue(text: string, source: string): string {
  const escaped = text.replaceAll(/\r\n?/g, '\n').replaceAll(/\\.|\n/gs, (match) => (match === '\n' ? '\\n' : match));
  return parseProperties(`value=${escaped}`, source).get('value')!;
}
