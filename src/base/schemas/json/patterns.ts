/** Regular expressions in JSON schemas. They use JavaScript syntax, but run on RE2, which matches in linear time. */
import { BoundedMap, compileClientRe2, expandedSizeOf, shortText, translateToRe2 } from '#util';
import { measureWidth } from './pattern-width.ts';

const maxPatternLength = 2000;
const maxExpandedSize = 2000;
/**
 * If a pattern has more states than this, the number of simultaneously active states is measured. For smaller patterns, measuring is not
 * worth the time.
 */
const maxUnmeasuredStates = 128;

/** A compiled pattern with its costs. The costs are in the units of `schemaLimits.maxPayloadWork`. */
export interface Pattern {
  readonly compilationCost: number;
  readonly costPerCharacter: number;
  /** Undefined if RE2 cannot run the pattern. */
  readonly test: ((text: string) => boolean) | undefined;
}

type TranslatedPart = { readonly translated: string; readonly mustMatch: boolean };

/** Splits a pattern into escapes, character classes, openings of groups, repetitions and other characters. */
export const patternTokens =
  /\\(?:[pPu]\{[\w=]*\}|u\w{4}|x\w\w|c\w|.)|\[(?:\\.|[^\]\\])*\]|\((?:\?(?:<\w+>|<?.))?|(?:[*+?]|\{\d+(?:,\d*)?\})\??|./gsu;

/** Matches regex syntax that Java or Python accept, but JavaScript does not: inline flags, atomic groups and possessive repetitions. */
const syntaxOfOtherLanguages = /\(\?[a-zA-Z>]|[*+?}]\+/;

/**
 * Whether a regular expression is malformed in every language's syntax, not just in JavaScript's. Parses the pattern, but does not run it.
 */
export function isMalformedPattern(source: string): boolean {
  if (source.length > maxPatternLength || syntaxOfOtherLanguages.test(source)) return false;
  try {
    // Parse without the `u` flag, because it rejects harmless escapes. Without this flag, a range of characters above U+FFFF is a syntax
    // error, so replace such characters first.
    new RegExp(source.replace(/\\u\{\w+\}|[\u{10000}-\u{10ffff}]/gu, '\uffff'));
    return false;
  } catch {
    return true;
  }
}

/** All schemas share the cache, so that its limit bounds the memory. */
const compiled = new BoundedMap<string, Pattern>(500);
const tooLong: Pattern = { compilationCost: 0, costPerCharacter: 0, test: undefined };

export function compilePattern(source: string): Pattern {
  if (source.length > maxPatternLength) return tooLong;
  let pattern = compiled.get(source);
  if (pattern === undefined) {
    pattern = compile(source);
    // Copy the key, because a substring would keep the whole text of its schema in memory.
    compiled.set(shortText(source, maxPatternLength), pattern);
  }
  return pattern;
}

/** The costs of a pattern, without compiling it. */
export function estimatePattern(source: string): Omit<Pattern, 'test'> & { readonly parts?: readonly TranslatedPart[] } {
  if (source.length > maxPatternLength) return tooLong;
  const compilationCost = 500 + 20 * source.length;
  const unsupported = { compilationCost, costPerCharacter: 0 };
  const split = splitLookaheads(source.match(patternTokens) ?? []);
  if (split.some(({ tokens }) => tokens.some(isUnsupported))) return unsupported;
  const parts = split.map(({ tokens, mustMatch }) => ({ translated: translateToRe2(tokens.map(translateToken).join('')), mustMatch }));
  const size = parts.reduce((sum, { translated }) => sum + expandedSizeOf(translated), 0);
  // Limit the number of Unicode classes. Each class has hundreds of ranges, which RE2 copies for each repetition.
  const unicodeClasses = source.match(/\\[pP]/g)?.length ?? 0;
  if (size > maxExpandedSize || unicodeClasses > 20) return unsupported;
  const costs = { compilationCost: compilationCost + 40 * size + 5000 * unicodeClasses, costPerCharacter: 0 };
  for (const { tokens } of split) {
    const states = expandedSizeOf(withoutIdleStates(tokens).join(''));
    const { width, steps } = states > maxUnmeasuredStates ? measureWidth(tokens) : { width: states, steps: 0 };
    costs.compilationCost += steps / 8;
    costs.costPerCharacter += (8 + 2 * Math.min(states, width)) / 16;
  }
  return { ...costs, parts };
}

/** Splits `^(?=a)(?!b)c` into `^(?:a)`, `^(?:b)` and `^c`, because RE2 has no lookahead. A lookahead in any other place stays. */
function splitLookaheads(tokens: readonly string[]): { readonly tokens: readonly string[]; readonly mustMatch: boolean }[] {
  const parts = [];
  let [start, depth] = [1, 0];
  for (const [index, token] of tokens.entries()) {
    if (tokens[0] !== '^' || (token === '|' && depth === 0)) return [{ tokens, mustMatch: true }];
    depth += token.startsWith('(') ? 1 : token === ')' ? -1 : 0;
    const endsLookahead = token === ')' && depth <= 0 && /^\(\?[=!]$/.test(tokens[start]!);
    const isRepeated = /^[*+?{]/.test(tokens[index + 1] ?? '');
    if (!endsLookahead || isRepeated) continue;
    parts.push({ tokens: ['^', '(?:', ...tokens.slice(start + 1, index + 1)], mustMatch: tokens[start] === '(?=' });
    start = index + 1;
  }
  return [...parts, { tokens: tokens.toSpliced(1, start - 1), mustMatch: true }];
}

function compile(source: string): Pattern {
  const { parts, ...costs } = estimatePattern(source);
  try {
    const all = parts?.map(({ translated, mustMatch }) => ({ expression: compileClientRe2(translated), mustMatch }));
    // Use a matcher instead of RE2's `test` method, which would cache up to 8 MB of states for each pattern.
    return { ...costs, test: all && ((text) => all.every(({ expression, mustMatch }) => expression.matcher(text).find() === mustMatch)) };
  } catch {
    return { ...costs, costPerCharacter: 0, test: undefined };
  }
}

/**
 * Removes the repetition counts that add states but no matching time. For example, `^.{1,255}$` and `@[a-z]{1,255}` have 500 states, but
 * are cheap. A count is removed if only one of its states can be active at once. That is true if only one path leads to the repetition, or
 * if the repeated token cannot match the preceding character.
 */
function withoutIdleStates(tokens: readonly string[]): string[] {
  let hasOneWay = tokens[0] === '^' && !tokens.includes('|');
  return tokens.map((token, index) => {
    const [before = '', repeated = ''] = [tokens[index - 2], tokens[index - 1]];
    const isCount = /^\{\d/.test(token) && /^(\[.+|\\[dws]|[^()|^$])$/is.test(repeated);
    const isIdle = isCount && (hasOneWay || excludes(repeated, before));
    if (/^([*+?(]|\{\d+,)/.test(token)) hasOneWay = false;
    return isIdle ? '' : token;
  });
}

/** Whether `literal` is a single ASCII character that `token` does not match. `token` stands for one character. */
function excludes(token: string, literal: string): boolean {
  const [, character = literal] = /^\\(\W)$/.exec(literal) ?? [];
  const isLiteral = /^[ -~]$/.test(character) && (character !== literal || !'.()|^$*+?'.includes(literal));
  return isLiteral && !/\\[pPu]|\[:/.test(token) && !isMalformedPattern(token) && !new RegExp(token).test(character);
}

/** Whether a token is unsupported: lookaround, flags, backreferences, Java's quoting and halves of surrogate pairs. */
function isUnsupported(token: string): boolean {
  if (token.startsWith('(?')) return !/^\(\?(:|<\w+>)$/.test(token);
  return (token.match(/\\(?:u[dD][89a-fA-F]|.)/gs) ?? []).some((escaped) => /^\\([1-9kQZh]|u..)/.test(escaped));
}

const spaces = String.raw`\t-\r \xa0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000\ufeff`;
const outsideClass = new Map([
  ['\\s', `[${spaces}]`],
  ['\\S', `[^${spaces}]`],
  ['.', String.raw`[^\n\r\u2028\u2029]`],
]);
const insideClass = new Map([
  ['\\s', `${spaces}\\s`],
  ['\\b', '\\x08'],
  ['[', '\\['],
]);

/** Translates a token that has a different meaning in RE2. */
function translateToken(token: string): string {
  if (!token.startsWith('[')) return outsideClass.get(token) ?? token;
  return `[${token.slice(1).replace(/\\.|\[/gs, (part) => insideClass.get(part) ?? part)}`;
}
