import { createRequire } from 'node:module';

type Re2 = typeof import('re2js').RE2JS;

let loaded: Re2 | undefined;

/**
 * Compiles a regular expression that matches in linear time. Use it if the pattern or the text comes from a client. The RE2 library is
 * loaded on first use, because most brokers never need it. Loading takes 20 ms and 6 MB.
 * @throws Error if the syntax is invalid
 */
export function compileRe2(pattern: string): import('re2js').RE2JS {
  return loadRe2().compile(pattern);
}

/**
 * Like {@link compileRe2}, for a client's pattern whose capture groups are not used. If a pattern starts with `^`, RE2 builds a one-pass
 * matcher. Building it takes cubic time: 0.5 s for 1,000 characters. This function prevents that by prepending an empty group.
 */
export function compileClientRe2(pattern: string): import('re2js').RE2JS {
  // Do not add the empty group before a leading repetition operator, because such a pattern must stay invalid.
  return compileRe2(/\^|\\A/.test(pattern) && !/^[*+?{]/.test(pattern) ? `()${pattern}` : pattern);
}

/** Translates the escapes and named groups of a JavaScript pattern for {@link compileRe2}. */
export function translateToRe2(pattern: string): string {
  return loadRe2().translateRegExp(pattern);
}

function loadRe2(): Re2 {
  loaded ??= (createRequire(import.meta.url)('re2js') as typeof import('re2js')).RE2JS;
  return loaded;
}

/** Splits a regular expression into quoted texts, escapes, character classes, repetition counts, parentheses and other characters. */
const tokens = /\\Q[\s\S]*?(?:\\E|$)|\\.|\[\^?\]?(?:\\.|\[:\^?\w+:\]|[^\]\\])*\]|\{(\d+)(?:,(\d*))?\}|[\s\S]/gu;

/** Estimates the size of a regular expression after its repetitions are expanded. */
export function expandedSizeOf(regularExpression: string): number {
  /** A stack with one entry per open parenthesis: the size of the enclosing group up to that parenthesis. */
  const outer: number[] = [];
  let size = 0;
  let last = 0;
  for (const [token, min, max] of regularExpression.matchAll(tokens)) {
    if (min !== undefined) {
      last *= Math.max(1, Number(min), Number(max ?? 0));
      continue;
    }
    size += last;
    last = token.startsWith('\\Q') ? token.length : 1;
    if (token === '(') {
      outer.push(size);
      size = 0;
    } else if (token === ')') {
      last += size;
      size = outer.pop() ?? 0;
    }
  }
  return size + last;
}

/**
 * Finds the last top-level `|` at which a regular expression can be split without changing what it matches. Returns -1 if there is none.
 * @param start a prefix of the expression, which may end at any character
 */
export function lastAlternationOf(start: string): number {
  let depth = 0;
  let last = -1;
  for (const { 0: token, index } of start.matchAll(tokens)) {
    // Stop at a character class that is cut off. Also stop at inline flags, because they apply to later alternatives too.
    if (/^\[\^?\]?$|^\[.*:\]$/s.test(token) || (token === '(' && depth === 0 && /^\(\?[\w-]*\)/.test(start.slice(index)))) break;
    if (token === '(') depth++;
    else if (token === ')') depth--;
    else if (token === '|' && depth === 0) last = index;
  }
  return last;
}
