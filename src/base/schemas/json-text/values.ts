import { findSimilarNames } from '#text';
import { describeJson, type JsonNode, quote } from './nodes.ts';

/** Formats bytes as a JSON string in base64. */
export function bytesToJson(bytes: Buffer, start = 0, end = bytes.length): string {
  return `"${bytes.toString('base64', start, end)}"`;
}

/** Reads a string in base64 or base64url, with or without padding. Returns undefined for other values. */
export function bytesFromJson(node: JsonNode): Buffer | undefined {
  if (node.type !== 'string') return undefined;
  const { value } = node;
  const padding = value.length % 4 !== 0 ? 0 : value.endsWith('==') ? 2 : value.endsWith('=') ? 1 : 0;
  const data = value.slice(0, value.length - padding);
  return data.length % 4 === 1 || /[^\w+/-]/.test(data) ? undefined : Buffer.from(data, 'base64');
}

/**
 * Builds the reason text of a PayloadError for a wrong value.
 * @param expected describes the expected value, such as `a number`
 */
export function expectedButFound(expected: string, node: JsonNode): string {
  return `expected ${expected}, but found ${describeJson(node)}`;
}

/**
 * Suggests a similar name, for the end of a message about an unknown name. Returns a text such as `; did you mean "price"?`, or an empty
 * text. The running time is bounded for any input.
 */
export function didYouMean(name: string, names: Iterable<string>): string {
  const maxLength = 64;
  if (name.length > maxLength) return '';
  const candidates: string[] = [];
  let count = 0;
  for (const candidate of names) {
    if (++count > 500) break;
    if (candidate.length <= maxLength) candidates.push(candidate);
  }
  const [similar] = findSimilarNames(name, candidates);
  return similar === undefined ? '' : `; did you mean ${quote(similar)}?`;
}

/** Formats the path of a value from its keys and indexes, such as `items[2].price`. Long keys are shortened. */
export function formatPath(path: readonly (string | number)[]): string {
  const parts = path.map((part) =>
    typeof part === 'number' ? `[${part}]` : /^[\w$@-]{1,60}$/.test(part) ? `.${part}` : `[${quote(part)}]`,
  );
  return parts.join('').replace(/^\./, '');
}
