import { schemaLimits } from '../model/limits.ts';

export const protobufLimits = {
  /**
   * Maximum nesting of messages, in a schema and in a payload. Protobuf's own parsers have the same limit. It is half the general limit,
   * because one message can take two levels in JSON.
   */
  maxDepth: schemaLimits.maxDepth / 2,
  /** Maximum total number of messages, fields, enum values and ranges in a schema and its references. Each takes up to 1 KiB of memory. */
  maxDefinitions: 50_000,
  /** Maximum length of a full name. A descriptor repeats the full name wherever the definition is used. */
  maxNameLength: 1000,
  /** Maximum number of values in the options of one definition. These options are interpreted without yielding to other work. */
  maxOptionValues: 5000,
  /** Maximum length of a canonical text, and maximum total length of the type names in a descriptor. */
  maxOutputLength: 4 * schemaLimits.maxLength,
} as const;
