import { parseBoolean } from '#text';
import { shortText } from '#util';
import type { ConfigDefinition, ConfigType, ConfigValue } from './definition.ts';

/** Describes the valid values of each config type in error messages. */
const typeDescriptions: Readonly<Record<ConfigType, string>> = {
  unknown: 'text',
  boolean: 'true or false',
  string: 'text',
  int: 'an integer from -2147483648 to 2147483647',
  short: 'an integer from -32768 to 32767',
  long: 'a 64-bit integer',
  double: 'a number',
  list: 'a comma-separated list',
  class: 'a class name',
  password: 'text',
};

const integerPattern = /^[+-]?\d{1,20}$/;
/** Allows the suffixes in `0.5d` and `0.5f`, because Java accepts them. */
const decimalPattern = /^[+-]?(Infinity|(\d+(\.\d*)?|\.\d+)([eE][+-]?\d{1,4})?[dDfF]?)$/;

/** Parses a config value. Returns undefined if the text is invalid. Ignores leading and trailing spaces, as Kafka does. */
export function parseConfigValue(type: ConfigType, text: string): ConfigValue | undefined {
  const trimmed = text.trim();
  switch (type) {
    case 'boolean':
      return parseBoolean(text);
    case 'int':
      return parseInteger(trimmed, -(2n ** 31n), 2n ** 31n - 1n, Number);
    case 'short':
      return parseInteger(trimmed, -(2n ** 15n), 2n ** 15n - 1n, Number);
    case 'long':
      return parseInteger(trimmed, -(2n ** 63n), 2n ** 63n - 1n, (value) => value);
    case 'double':
      return decimalPattern.test(trimmed) ? Number.parseFloat(trimmed) : undefined;
    case 'list':
      return trimmed === '' ? [] : trimmed.split(',').map((part) => part.trim());
    default:
      return trimmed;
  }
}

function parseInteger<T>(text: string, min: bigint, max: bigint, as: (value: bigint) => T): T | undefined {
  if (!integerPattern.test(text)) return undefined;
  const value = BigInt(text.startsWith('+') ? text.slice(1) : text);
  return value >= min && value <= max ? as(value) : undefined;
}

/**
 * Converts the text of a config to its effective value. Returns undefined if the caller must use the next value in the order of precedence.
 * Never throws, and does not check the minimum and maximum, because Apache Kafka or another version of this broker may have stored the
 * value.
 */
export function effectiveValueOf(
  { type, rule, substitution, default: defaultText }: ConfigDefinition,
  text: string,
): ConfigValue | undefined {
  const value = parseConfigValue(type, text);
  if (value === undefined) return undefined;
  if (rule?.words !== undefined) return rule.words.find((word) => word.toLowerCase() === String(value).toLowerCase());
  const supported = substitution === undefined || String(value) === defaultText ? value : substitution.apply(value);
  return Array.isArray(supported) ? [...new Set(supported)].filter((element) => element !== '') : supported;
}

/** Like {@link effectiveValueOf}, but converts a `long` to a number, clamped to the range of safe integers. */
export function readValue(definition: ConfigDefinition, text: string | null | undefined): Exclude<ConfigValue, bigint> | undefined {
  const value = text === null || text === undefined ? undefined : effectiveValueOf(definition, text);
  if (typeof value !== 'number' && typeof value !== 'bigint') return value;
  return Math.min(Math.max(Number(value), Number.MIN_SAFE_INTEGER), Number.MAX_SAFE_INTEGER);
}

/**
 * Replaces an unsupported config value with its substitute, as text. A supported value is returned unchanged. Returns undefined if the
 * substitute is the default value.
 */
export function substituteText({ type, substitution, default: defaultText }: ConfigDefinition, text: string): string | undefined {
  const value = substitution && parseConfigValue(type, text);
  if (value === undefined || String(value) === defaultText) return text;
  const replacement = substitution!.apply(value)?.toString();
  return replacement === String(value) ? text : replacement;
}

/** The warning for a valid value that is replaced with another one. Undefined if the value is supported. */
export function explainSubstitution(definition: ConfigDefinition, text: string): string | undefined {
  const replacement = substituteText(definition, text);
  if (replacement === text) return undefined;
  const used = escapeUserInput(replacement ?? definition.default ?? 'the default') || 'an empty value';
  return `using ${used} instead of ${definition.name}=${escapeUserInput(text)}: ${definition.substitution!.reason}`;
}

/** Validates a config value. Returns an error message with the name, the value and the rule, or undefined if the value is valid. */
export function validateConfigValue(definition: ConfigDefinition, text: string): string | undefined {
  const shown = definition.type === 'password' ? '[hidden]' : escapeUserInput(text);
  const value = parseConfigValue(definition.type, text);
  if (value === undefined) {
    const unit = definition.name.endsWith('.ms') && !integerPattern.test(text.trim()) ? ', in milliseconds (1 day is 86400000)' : '';
    return `${definition.name}=${shown}: must be ${typeDescriptions[definition.type]}${unit}`;
  }
  if (definition.rule !== undefined && !definition.rule.accepts(value))
    return `${definition.name}=${shown}: must be ${definition.rule.text}`;
  return undefined;
}

/** Makes user input safe for error messages: truncates it and replaces control characters. */
export function escapeUserInput(text: string): string {
  const short = shortText(text, 100);
  return short.replace(/[\u0000-\u001f\u007f-\u009f]/g, '?');
}
