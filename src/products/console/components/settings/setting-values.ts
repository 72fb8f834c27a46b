import { parseBoolean } from '#text';

/** The valid values of topic settings that are enums. The corresponding broker settings have the same names with the prefix `log.`. */
const choices: Readonly<Record<string, readonly string[]>> = {
  'cleanup.policy': ['delete', 'compact', 'compact,delete'],
  'compression.type': ['producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'],
  'message.timestamp.type': ['CreateTime', 'LogAppendTime'],
  'flush.mode': ['fsync', 'os'],
  'schema.validation.action': ['reject', 'log'],
};

/**
 * Returns the values to choose from. Undefined if the setting is not limited to a fixed list of values. @param current any valid value of
 * the setting
 */
export function choicesOf(name: string, current: string | null): readonly string[] | undefined {
  if (parseBoolean(current) !== undefined) return ['true', 'false'];
  return choices[name.replace(/^log\./, '')];
}

/** The settings that users look for most often, in this order. The last pattern matches all others. */
const order = [
  /^retention\.ms/,
  /^retention\./,
  /^cleanup\./,
  /^min\.insync\./,
  /^(max\.message|message\.max)\./,
  /^compression\.type/,
  /^/,
];

/** Position of a setting in a list. Settings with the same rank keep their order. */
export function rankOf(name: string): number {
  return order.findIndex((pattern) => pattern.test(name.replace(/^log\./, '')));
}
