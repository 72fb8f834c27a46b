/** The interface between the registry and a format: Avro, Protobuf or JSON Schema. A format interprets a schema, and never generates code. */
import type { Steps } from '#util';

export const schemaTypes = ['AVRO', 'JSON', 'PROTOBUF'] as const;
export type SchemaType = (typeof schemaTypes)[number];

/** A schema with everything that is needed to parse it. It is plain data, so that it can be sent to another thread. */
export interface SchemaText {
  readonly type: SchemaType;
  /** For Protobuf: a .proto file, or a FileDescriptorProto in base64. */
  readonly schema: string;
  /**
   * The schemas that this one references, directly or indirectly. Each comes after the schemas that it references. `name` is an Avro full
   * name, a Protobuf import path or a JSON `$ref`.
   */
  readonly references: readonly { readonly name: string; readonly schema: string }[];
}

export interface ParseOptions {
  /**
   * Whether a registry has already accepted the schema. Mistakes that do not affect the data, such as an invalid default, are then
   * tolerated, because other registries and older versions accept them.
   */
  readonly isRegistered?: boolean | undefined;
}

/** Parses a schema. @throws RegistryError INVALID_SCHEMA, with line and column */
export type SchemaParser = (text: SchemaText, options?: ParseOptions) => Steps<ParsedSchema>;

/** One reason why a reader cannot read the data of a writer. */
export interface Incompatibility {
  /** Name of the rule, such as `READER_FIELD_MISSING_DEFAULT_VALUE`. */
  readonly rule: string;
  /** Path of the field or type, such as `Order.items.price`. Empty for the whole schema. */
  readonly field: string;
  /** A sentence that describes the problem. It refers to the schemas as "the new schema" and "the old schema". */
  readonly problem: string;
  /** An imperative sentence about the new schema, such as `Give the field a default.` */
  readonly fix: string;
}

export interface ComparisonOptions {
  /** Whether the reader is the new schema, as with BACKWARD. This affects only the wording. */
  readonly readerIsNew: boolean;
  /** Whether `compatibilityPolicy` is LENIENT: optional properties may be added to and removed from a JSON object. */
  readonly isLenient: boolean;
}

/**
 * A valid schema. In its methods, a payload means the bytes after the schema id. A Protobuf payload starts with the message indexes, which
 * identify its message type.
 */
export interface ParsedSchema {
  readonly type: SchemaType;
  /**
   * Full names of the types that a payload can have. The first type is the default. RecordNameStrategy uses these names as subject names.
   */
  readonly recordNames: readonly string[];
  /** The text that the registry stores and compares. */
  canonicalText(normalize: boolean): Steps<string>;
  /** Only for Avro: {@link canonicalText} with the definitions of referenced types inlined. */
  resolvedText?(normalize: boolean): Steps<string>;
  /**
   * Explains why a valid payload can need more work than `workForPayload` allows. Returns undefined if all valid payloads stay within that
   * limit.
   */
  explainCost?(): Steps<string | undefined>;
  /** Only for JSON Schema: a pattern that validation cannot check, in quotes. */
  findIgnoredPattern?(): Steps<string | undefined>;
  /** Only for Protobuf: the FileDescriptorProto in base64. @param name the name of the file */
  serializedText?(name: string): Steps<string>;
  /**
   * Compares this schema, as the reader, with a writer schema of the same format. Returns an empty list if this schema can read all data of
   * the writer.
   */
  findIncompatibilities(writer: ParsedSchema, options: ComparisonOptions): Steps<Incompatibility[]>;
  /** The full name of the type of a payload. @throws PayloadError */
  recordNameOf(payload: Buffer): string | undefined;
  /** Checks `bytes` from `start` to `end`, without building values. @throws PayloadError */
  validate(bytes: Buffer, start: number, end: number): void;
  /**
   * Decodes a payload to compact JSON that {@link encode} accepts.
   * @param recordName only for Protobuf: the message type to use if the payload does not start with message indexes
   * @throws PayloadError
   */
  decode(payload: Buffer, recordName?: string): string;
  /**
   * Encodes JSON to a payload.
   * @param json may contain numbers that a double cannot hold
   * @param recordName one of {@link recordNames}
   * @throws PayloadError
   */
  encode(json: string, recordName?: string): Buffer;
  /** JSON that {@link encode} accepts, with a plausible value for each field. It is always the same for a schema. */
  example(recordName?: string): string;
}
