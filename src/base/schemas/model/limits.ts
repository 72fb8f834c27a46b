/** Limits for schemas and records, which are hostile input. docs/reference/limits.md lists them for users. */
export const schemaLimits = {
  /** Length of a schema's text. With its metadata, the schema must also fit into one record of `_schemas`. */
  maxLength: 1_000_000,
  /** Versions of a subject, including soft-deleted ones. */
  maxVersions: 10_000,
  /** Number and total length of the schemas that a schema references, directly or indirectly. */
  maxReferences: 500,
  maxReferencedLength: 4_000_000,
  /** Maximum nesting depth of a schema or payload. Recursion to this depth must not overflow the stack. */
  maxDepth: 200,
  /** Base work limit for a payload, as a number of visited values. `workForPayload` adds an amount for each byte. */
  maxPayloadWork: 1_000_000,
  /** Additional work allowed for each byte of a payload. Only pathological schemas need more. */
  workPerByte: 32,
  /** Values in the JSON of one payload. Each takes about 80 bytes of memory. */
  maxJsonValues: 2_000_000,
  /** Maximum size of a payload that is parsed as JSON, or that is encoded from JSON. */
  maxPayloadBytes: 16 * 1024 * 1024,
  /**
   * Maximum length of the JSON of one decoded payload. Field names can make the JSON far larger than the payload, and copying the JSON
   * blocks the event loop.
   */
  maxJsonLength: 8 * 1024 * 1024,
  /** Maximum number of type pairs that one comparison of two schemas may check. */
  maxComparisonWork: 1_000_000,
  /** A comparison ends after it has found this many incompatibilities. */
  maxIncompatibilities: 20,
} as const;
