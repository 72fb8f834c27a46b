/** Limits for schemas and records, which are hostile input. docs/reference/limits.md lists them for users. */
export const schemaLimits = {
  /** Length of a schema's text. With its metadata, the schema must also fit into one record of `_schemas`. */
  maxLength: 1_000_000,
  /** Versions of a subject, including soft-deleted ones. */
  maxVersions: 10_000,
  /** Number and total length of the schemas that a schema references, directly or indirectly. */
  maxReferences: 500,
  maxReferencedLength: 4_000_000,
  /** Nesting of a schema, and of a payload. Recursion to this depth must fit the stack. */
  maxDepth: 200,
  /** Work limit for an empty payload, in values visited. See `workForPayload`. */
  maxPayloadWork: 1_000_000,
  /** Additional work allowed for each byte of a payload. A schema that can need more is pathological. */
  workPerByte: 32,
  /** Values in the JSON of one payload. Each takes about 80 bytes of memory. */
  maxJsonValues: 2_000_000,
  /** Size of one payload that is parsed as JSON, or encoded from it. */
  maxPayloadBytes: 16 * 1024 * 1024,
  /**
   * Maximum length of the JSON of one decoded payload. Field names can make the JSON far larger than the payload, and copying the JSON
   * blocks the event loop.
   */
  maxJsonLength: 8 * 1024 * 1024,
  /** Work for one comparison of two schemas, in pairs of types. */
  maxComparisonWork: 1_000_000,
  /** A comparison ends after it has found this many incompatibilities. */
  maxIncompatibilities: 20,
} as const;
