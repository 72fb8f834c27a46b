import { schemaLimits } from '../model/limits.ts';

export const protobufLimits = {
  /** Nesting of messages, in a schema and in a payload. Protobuf's own parsers stop here too. In JSON, a message can take two levels. */
  maxDepth: schemaLimits.maxDepth / 2,
  /** Messages, fields, enum values and ranges in a schema and its references. Each takes up to 1 KiB of memory. */
  maxDefinitions: 50_000,
  /** Length of a full name. A descriptor repeats it for each use. */
  maxNameLength: 1000,
  /** Values in the options of one definition, which are interpreted in one step. */
  maxOptionValues: 5000,
  /** Length of a canonical text, and of all type names in a descriptor. */
  maxOutputLength: 4 * schemaLimits.maxLength,
} as const;
