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
const decimalPattern = /^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d{1,4})?$/;

/** Parses a config value. Returns undefined if the text is invalid. Ignores leading and trailing spaces, as Kafka does. */
export function parseConfigValue(type: ConfigType, text: string): ConfigValue | undefined {
  const trimmed = text.trim();
  switch (type) {
    case 'boolean': {
      const lower = trimmed.toLowerCase();
      return lower === 'true' ? true : lower === 'false' ? false : undefined;
    }
    case 'int':
      return parseInteger(trimmed, -(2n ** 31n), 2n ** 31n - 1n, Number);
    case 'short':
      return parseInteger(trimmed, -(2n ** 15n), 2n ** 15n - 1n, Number);
    case 'long':
      return parseInteger(trimmed, -(2n ** 63n), 2n ** 63n - 1n, (value) => value);
    case 'double':
      return decimalPattern.test(trimmed) ? Number(trimmed) : undefined;
    case 'list':
      return trimmed === '' ? [] : trimmed.split(',').map((part) => part.trim());
    case 'password':
      return text;
    default:
      return trimmed;
  }
}

function parseInteger<T>(text: string, min: bigint, max: bigint, as: (value: bigint) => T): T | undefined {
  if (!integerPattern.test(text)) return undefined;
  const value = BigInt(text.startsWith('+') ? text.slice(1) : text);
  return value >= min && value <= max ? as(value) : undefined;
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
  const short = text.length > 100 ? `${text.slice(0, 100)}...` : text;
  return short.replace(/[\u0000-\u001f\u007f-\u009f]/g, '?');
}
