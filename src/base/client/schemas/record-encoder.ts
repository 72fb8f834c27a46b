import { isUtf8 } from 'node:buffer';
import { ignoreError } from '#platform';
import type { Codec, SchemaCodecs } from '#schemas';
import { PayloadError, RegistryError } from '#schemas/model/errors.ts';
import { subjectOfReference } from '#schemas/model/references.ts';
import { defaultContext, qualifySubject, splitSubject, topicContextConfig } from '#schemas/model/subjects.ts';
import { addIdPrefix, createGuidHeader, type RecordPart, readIdPrefix, type SchemaId, schemaIdHeaders } from '#schemas/model/wire.ts';
import type { GivenJson, GivenParts, SchemaName } from '#text';
import { type Task, wait } from '#util';
import type { ParsedRecord } from '../record-json.ts';
import { recordParts } from './decode-record.ts';
import { type SchemaAccess, unknownSchemaMessage } from './record-decoder.ts';

/** The schema that a writer has chosen for all keys or all values. Default: the latest version of `TOPIC-key` or `TOPIC-value`. */
export interface SchemaChoice {
  readonly subject?: string | undefined;
  readonly version?: number | undefined;
  readonly id?: number | undefined;
  /** Full name of a Protobuf message. Default: the first one. */
  readonly message?: string | undefined;
}

export interface EncodingOptions extends Readonly<Record<RecordPart, SchemaChoice>> {
  readonly topic: string;
  /**
   * Whether to encode records with schemas. False disables encoding. True requires a schema for the record values, as if the writer had
   * chosen a schema explicitly.
   */
  readonly encode: boolean | undefined;
}

/** A key or value does not match its schema. */
export class SchemaMismatch extends Error {
  readonly part: RecordPart;
  readonly schemaId: SchemaId;
  readonly field: string;
  readonly reason: string;

  constructor(part: RecordPart, codec: Codec, { field, reason, message }: PayloadError) {
    const [subject] = codec.subjects;
    const version = 'version' in codec ? ` (${subject}, version ${codec.version})` : '';
    super(`the ${part} does not match schema ${codec.id}${version}: ${message}`);
    this.name = 'SchemaMismatch';
    this.part = part;
    this.schemaId = codec.id;
    this.field = field;
    this.reason = reason;
  }
}

/**
 * Encodes the JSON of records with schemas. The first of these rules applies to each key and value:
 *
 * 1. The writer has chosen a schema: it is used.
 * 2. The record names a schema in `keySchema` or `valueSchema`, because a reader has decoded it: that schema is used.
 * 3. The record has an offset, so a reader has not decoded it: it is copied unchanged.
 * 4. The topic has a subject: its latest version is used.
 *
 * Bytes and tombstones are never encoded. Neither is text that already names a schema, in a prefix or a header. Any other text is encoded or
 * refused, also if it is not UTF-8.
 */
export class RecordEncoder {
  readonly #access: SchemaAccess;
  readonly #options: EncodingOptions;
  readonly #schemas: { [Part in RecordPart]?: Codec | undefined } = {};

  constructor(access: SchemaAccess, options: EncodingOptions) {
    this.#access = access;
    this.#options = options;
  }

  /**
   * Which of the key and the value have a schema. The record parser must keep the original JSON of these parts. Valid only after {@link
   * findSchemas} was called.
   */
  get parts(): GivenParts {
    return { key: this.#schemas.key !== undefined, value: this.#schemas.value !== undefined };
  }

  /** Whether the writer has explicitly asked for a schema, instead of getting the topic's schema by default. */
  isChosen(part: RecordPart): boolean {
    const { encode, [part]: choice } = this.#options;
    if (encode === false) return false;
    if (!isEmptyChoice(choice)) return true;
    return encode === true && (part === 'value' || this.#schemas.key !== undefined);
  }

  /** Finds the schemas of the topic. Call it again to get new versions. @throws RegistryError */
  *findSchemas(): Task<void> {
    if (this.#options.encode === false) return;
    const hasRegistry = yield* wait(this.#access.hasRegistry());
    if (!hasRegistry && !recordParts.some((part) => this.isChosen(part))) return;
    [this.#schemas.key, this.#schemas.value] = yield* wait(Promise.all(recordParts.map((part) => this.#findSchema(part))));
  }

  /** @throws SchemaMismatch, RegistryError */
  *encode(record: ParsedRecord): Task<ParsedRecord> {
    let encoded = record;
    for (const part of recordParts) {
      const given = record.json?.[part];
      if (given === undefined || this.#options.encode === false) continue;
      const header = schemaIdHeaders[part];
      const isText = given.isText || given.text.startsWith('"');
      const hasHeader = isText && record.headers?.some(({ key }) => key === header);
      const hasPrefix = given.text.startsWith(given.isText ? '\0' : '"\\u0000');
      // Look up the id in a line of text, because UTF-16 can start with a zero byte too.
      const isEncoded = hasHeader || (hasPrefix && (!given.isText || (yield* wait(this.#hasKnownId(record[part] as Buffer)))));
      if (given.schema === undefined && isEncoded) continue;
      if (this.#isNamedByRecord(part, given)) {
        const { id, guid, message } = given.schema!;
        const codec = yield* wait(this.#findById(guid ?? id!));
        encoded = yield* encodePart(this.#access, encoded, part, codec, given, message);
      } else if (this.#schemas[part] !== undefined && (record.sourceOffset === undefined || this.isChosen(part)))
        encoded = yield* this.#encodeWithOwnSchema(encoded, part, given);
    }
    return encoded;
  }

  #isNamedByRecord(part: RecordPart, { schema }: GivenJson): boolean {
    return schema !== undefined && !this.isChosen(part);
  }

  /**
   * Encodes a key or value. If it does not match the cached schema, tries again with the current schema, because the cached latest version
   * can be a second old.
   */
  *#encodeWithOwnSchema(record: ParsedRecord, part: RecordPart, given: GivenJson): Task<ParsedRecord> {
    const { id, version, message } = this.#options[part];
    // NUL bytes are valid UTF-8, but in a line of text they mean UTF-16.
    if (given.isText && (!isUtf8(record[part] as Buffer) || given.text.includes('\0')))
      throw new SchemaMismatch(part, this.#schemas[part]!, new PayloadError('', 'expected text, but found bytes that are not UTF-8'));
    // Declare no generator function here, because V8 would create a prototype for it for each record.
    const encodeWith = (codec: Codec) => encodePart(this.#access, record, part, codec, given, message ?? knownMessage(codec, given.schema));
    try {
      return yield* encodeWith(this.#schemas[part]!);
    } catch (error) {
      if (id !== undefined || version !== undefined) throw error;
      const current = yield* wait(this.#findSchema(part, { isCurrent: true }).catch(ignoreError));
      if (current === undefined || current.schema === this.#schemas[part]?.schema) throw error;
      this.#schemas[part] = current;
      return yield* encodeWith(current);
    }
  }

  async #findSchema(part: RecordPart, { isCurrent = false } = {}): Promise<Codec | undefined> {
    const { topic, encode, [part]: choice } = this.#options;
    const { id, subject: name = `${topic}-${part}`, version } = choice;
    if (id !== undefined) return this.#findById(id);
    const codecs = await this.#codecs();
    const context = codecs === undefined ? defaultContext : await this.#access.contextOf(topic);
    const subject = subjectOfReference(name, qualifySubject(context, ''));
    const isRequired = !isEmptyChoice(choice) || (encode === true && part === 'value');
    const codec = await codecs?.findVersion(subject, version ?? 'latest', { isCurrent });
    if (codec !== undefined && (await this.#access.mayRead(codec, topic))) return checkContext(codec, topic, context);
    // Write without a schema only if the subject does not exist. Fail if the subject exists but the producer may not read it, because plain
    // JSON would break the topic's consumers. For example, the subject may be an alias of a forbidden subject.
    if (codec === undefined && !isRequired) return undefined;
    const missing = `${version === undefined ? 'Subject' : `Version ${version} of subject`} ${JSON.stringify(subject)}`;
    throw new RegistryError('SUBJECT_NOT_FOUND', `${missing} does not exist, or you may not read it.`);
  }

  async #hasKnownId(bytes: Buffer): Promise<boolean> {
    const id = readIdPrefix(bytes) ?? 0;
    return id > 0 && (await (await this.#codecs())?.find(id, await this.#access.contextOf(this.#options.topic))) !== undefined;
  }

  async #findById(id: SchemaId): Promise<Codec> {
    const codec = await (await this.#codecs())?.find(id, await this.#access.contextOf(this.#options.topic));
    if (codec === undefined || !(await this.#access.mayRead(codec, this.#options.topic)))
      throw new RegistryError('SCHEMA_NOT_FOUND', unknownSchemaMessage(id));
    return codec;
  }

  async #codecs(): Promise<SchemaCodecs | undefined> {
    return (await this.#access.hasRegistry()) ? this.#access.codecs() : undefined;
  }
}

/** Wraps text from a terminal or a URL so that it can be encoded with a schema. Returns undefined for a tombstone. */
export function asGivenText(bytes: Buffer | null): GivenJson | undefined {
  return bytes !== null ? { text: bytes.toString('utf8'), isText: true } : undefined;
}

function isEmptyChoice(choice: SchemaChoice): boolean {
  return Object.values(choice).every((each) => each === undefined);
}

/** Rejects a schema that is not in the topic's schema context. The topic's readers would resolve its id to a different schema. */
function checkContext(codec: Codec, topic: string, context: string): Codec {
  const [subject] = codec.subjects;
  if (splitSubject(subject!).context === context) return codec;
  const problem = `Subject ${JSON.stringify(subject)} is not in the context "${context}" of topic ${topic}`;
  throw new RegistryError('INVALID_SUBJECT', `${problem}. Use a subject of that context, or set ${topicContextConfig} for the topic.`);
}

/** Returns the Protobuf message name in `name` if the codec's schema defines that message; otherwise undefined. */
function knownMessage({ schema }: Codec, name: SchemaName | undefined): string | undefined {
  return name?.message !== undefined && schema.recordNames.includes(name.message) ? name.message : undefined;
}

/** Encodes a key or value. Text from a terminal or a URL is first tried as JSON, and then as an unquoted string. */
function* encodePart(
  { payloads }: SchemaAccess,
  record: ParsedRecord,
  part: RecordPart,
  codec: Codec,
  { text, isText }: GivenJson,
  message: string | undefined,
): Task<ParsedRecord> {
  const { schema } = codec;
  if (message !== undefined && !schema.recordNames.includes(message)) {
    const known = schema.recordNames.slice(0, 20).join(', ');
    throw new RegistryError('SCHEMA_NOT_FOUND', `Schema ${codec.id} has no message ${JSON.stringify(message)}. It has: ${known}.`);
  }
  let mismatch: PayloadError | undefined;
  for (const json of isText ? [text, JSON.stringify(text)] : [text]) {
    try {
      return withPayload(record, part, codec, yield* wait(payloads.run(codec, { action: 'encode', json, recordName: message })));
    } catch (error) {
      if (!(error instanceof PayloadError)) throw error;
      // Both attempts have failed. Report the error from encoding the text as JSON, unless the text does not look like JSON at all.
      if (mismatch === undefined || !/^\s*[[{"\d-]/.test(text)) mismatch = error;
    }
  }
  throw new SchemaMismatch(part, codec, mismatch!);
}

/** Sets the encoded payload and its schema reference: a numeric id goes into a prefix, and a GUID into a header. */
function withPayload(record: ParsedRecord, part: RecordPart, { id, schema }: Codec, payload: Buffer): ParsedRecord {
  const name = schemaIdHeaders[part];
  if (typeof id === 'number')
    return { ...record, [part]: addIdPrefix(id, payload), headers: record.headers?.filter(({ key }) => key !== name) };
  const { header, rest } = createGuidHeader(id, payload, schema.type === 'PROTOBUF');
  const headers = [...(record.headers ?? [])];
  const index = headers.findLastIndex(({ key }) => key === name);
  headers[index < 0 ? headers.length : index] = { key: name, value: header };
  return { ...record, [part]: rest, headers };
}
