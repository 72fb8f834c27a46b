import { allElements, findJsonError, formatJsonPath, type JsonStep, parseJsonPath } from '#text';

/** Maximum length of the value in a condition. A longer value would not fit into a URL. */
const maxOperandLength = 500;

/** Replaces the array indexes of a JSON path with `[*]`, so that a filter matches an element at any position in the array. */
export function inAnyElement(path: readonly JsonStep[]): JsonStep[] {
  return path.map((step) => (typeof step === 'number' ? allElements : step));
}

/** The text of a JSON string without its quotes and escapes. Other JSON stays unchanged. */
export function unquote(json: string): string {
  return json[0] === '"' && findJsonError(json) === undefined ? (JSON.parse(json) as string) : json;
}

/** Creates a `where` condition for the JSON of a value. Undefined for objects, arrays and very long values. */
export function conditionOf(path: readonly JsonStep[], operator: '=' | '!=', json: string): string | undefined {
  const name = formatJsonPath(path);
  if (name === undefined || json.length > maxOperandLength || '{['.includes(json[0]!)) return undefined;
  // Quote the plain text without escaping it. The server removes the quotes around an operand, but does not support escape sequences.
  return name + operator + (json[0] === '"' ? `"${unquote(json)}"` : json);
}

/** Creates a regular expression that highlights the search matches in a record. Undefined if there is nothing to highlight. */
export function patternOf(text: string, where: readonly string[]): RegExp | undefined {
  const sources = [...(text === '' ? [] : [sourceOfText(text)]), ...where.flatMap((condition) => sourceOfCondition(condition) ?? [])];
  return sources.length === 0 ? undefined : new RegExp(sources.join('|'), 'gi');
}

function escapePattern(text: string): string {
  return text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
}

/**
 * Converts a search text to a regular expression pattern. The pattern also matches the text with JSON escapes, or with the spaces that the
 * JSON viewer adds.
 */
function sourceOfText(text: string): string {
  return `(?:${escapePattern(text).replaceAll(/(":|,) ?/g, '$1 ?')}|${escapePattern(JSON.stringify(text).slice(1, -1))})`;
}

function sourceOfCondition(condition: string): string | undefined {
  const { path = [], rest = '' } = parseJsonPath(condition) ?? {};
  const [, operator, quoted, plain] = /^\s*(={1,3}|~)\s*(?:"(.*)"|(.*?))\s*$/s.exec(rest) ?? [];
  const operand = quoted ?? plain ?? '';
  if (operand === '') return undefined;
  if (operator === '~') return sourceOfText(operand);
  const name = path.at(-1);
  const before = typeof name === 'string' ? `${escapePattern(JSON.stringify(name))}\\s*:\\s*` : '(?<![\\w."])';
  return `${before}(?:"${sourceOfText(operand)}"|${escapePattern(operand)}(?![\\w."]))`;
}
