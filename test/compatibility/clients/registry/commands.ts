/** The programs of the registry clients get the bootstrap servers as their argument. They read one command per line as JSON, and respond with one line. */

export type Format = 'AVRO' | 'JSON' | 'PROTOBUF';
export type Values = Record<string, Record<string, unknown>>;

export interface SchemaFile {
  /** The name of the reference, or the file name. */
  readonly name: string;
  readonly text: string;
}

/** Registers `dependency` and `schema`, and produces the values with their keys. Responds when all are acknowledged. */
export interface Write {
  readonly command: 'write';
  readonly urls: readonly string[];
  readonly topic: string;
  readonly format: Format;
  /** Whether a header names the schema by its GUID. */
  readonly usesHeader: boolean;
  readonly schema: SchemaFile;
  /** Its name is also its subject. */
  readonly dependency: SchemaFile;
  /** For Protobuf: the FileDescriptorSet of both files and their imports in base64, as generated code would have it. */
  readonly descriptors: string | undefined;
  /** The full name of the Protobuf message. */
  readonly message: string;
  readonly values: Values;
  /** `auto.register.schemas=false`: the serializer must find both schemas by their text. Only Confluent's programs support it. */
  readonly onlyLooksUp?: boolean;
}

/** Consumes and decodes each topic from the start, until it has `count` different keys. The result has the {@link Values} by topic. */
export interface Read {
  readonly command: 'read';
  readonly urls: readonly string[];
  readonly formats: Readonly<Record<string, Format>>;
  /** By topic, for a Protobuf deserializer that needs generated code. */
  readonly messages: Readonly<Record<string, Pick<Write, 'descriptors' | 'message'>>>;
  readonly count: number;
}

/** Only the Go program has this command. The result is the value for {@link Write.descriptors}. */
export interface Compile {
  readonly command: 'compile';
  readonly schema: SchemaFile;
  readonly dependency: SchemaFile;
}

export interface Response {
  readonly result?: unknown;
  readonly error?: string;
  /** The HTTP status of an error response of the registry. */
  readonly status?: number | null;
}
