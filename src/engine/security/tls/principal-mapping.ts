import type { RE2JS } from 're2js';
import { KafkaError } from '#protocol';
import { compileRe2, isError } from '#util';

/** Maps the distinguished name of a certificate to a user name; undefined if no rule matches. */
export type PrincipalMapping = (distinguishedName: string) => string | undefined;

const settingName = 'ssl.principal.mapping.rules';
const ruleSyntax = /\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))\s*(?:,\s*|$)/y;

/**
 * Parses `ssl.principal.mapping.rules`: DEFAULT, or RULE:pattern/replacement/ with L or U for lower or upper case. The first rule that
 * matches the whole name wins. Patterns run in linear time (RE2), because clients choose the names in their certificates.
 * @throws KafkaError INVALID_CONFIG
 */
export function parsePrincipalMapping(text: string): PrincipalMapping {
  const rules: PrincipalMapping[] = [];
  const trimmed = text.trim();
  ruleSyntax.lastIndex = 0;
  while (ruleSyntax.lastIndex < trimmed.length) {
    const start = ruleSyntax.lastIndex;
    const match = ruleSyntax.exec(trimmed);
    if (match === null) throw invalidRule(trimmed.slice(start), 'Use DEFAULT or RULE:pattern/replacement/[L|U], separated by commas');
    const [, isDefault, pattern, replacement, letterCase] = match;
    rules.push(isDefault === undefined ? createRule(pattern!, replacement!, letterCase!) : (name) => name);
  }
  return (name) => {
    for (const rule of rules) {
      const mapped = rule(name);
      if (mapped !== undefined) return mapped;
    }
    return undefined;
  };
}

function createRule(pattern: string, replacement: string, letterCase: string): PrincipalMapping {
  const compiled = compile(pattern);
  const groupCount = compiled.groupCount();
  if (groupCount === 0 && /(?<!\\)\$/.test(replacement))
    throw invalidRule(`RULE:${pattern}/${replacement}/`, 'The replacement refers to a group, but the pattern has none');
  const escaped = escapeUnknownGroups(replacement, groupCount);
  return (name) => {
    const matcher = compiled.matcher(name);
    if (!matcher.matches()) return undefined;
    const mapped = compiled.matcher(name).replaceAll(escaped, true);
    return letterCase === 'L' ? mapped.toLowerCase() : letterCase === 'U' ? mapped.toUpperCase() : mapped;
  };
}

function compile(pattern: string): RE2JS {
  try {
    return compileRe2(pattern);
  } catch (error) {
    const reason = isError(error) ? error.message : String(error);
    throw invalidRule(`RULE:${pattern}`, `${reason}. Lookahead, lookbehind and backreferences are not supported`, error);
  }
}

/** Escapes references to groups that the pattern does not have, such as $4. Kafka also treats them as text. */
function escapeUnknownGroups(replacement: string, groupCount: number): string {
  return replacement.replace(/\$(\d+)/g, (reference, digits: string) =>
    digits.startsWith('0') || Number(digits[0]) <= groupCount ? reference : `\\${reference}`,
  );
}

function invalidRule(rule: string, problem: string, cause?: unknown): KafkaError {
  return new KafkaError('INVALID_CONFIG', `${settingName}=${rule}: not a valid rule. ${problem}`, { cause });
}
