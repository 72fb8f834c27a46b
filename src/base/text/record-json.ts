import { shortText } from '#util/short-text.ts';
import { hasTooManyEscapes, hasTooManyValues, isNestedDeeper, skipSpace } from './json-source.ts';
import { isJson, parseString } from './json-syntax.ts';
import { type RecordSources, splitRecord, splitRecords } from './record-sources.ts';
import { isInSeconds, parseDatetime } from './time.ts';

/**
 * Maximum nesting depth of an embedded JSON value. Deeper values are formatted as text, because many JSON parsers would reject the whole
 * response.
 */
export const maxEmbeddedDepth = 50;

/**
 * Format of record values in JSON.
 * - `json`: a JSON object or array is embedded unchanged, except that line breaks become spaces. Other values are formatted as with `text`.
 * - `text`: UTF-8 becomes a string, and other bytes become `{"base64":"..."}`.
 * - `base64`: all values become `{"base64":"..."}`.
 */
export type ValueFormat = 'json' | 'text' | 'base64';

/**
 * Converts bytes to and from text and base64. The implementation is replaceable, because browsers have only `Uint8Array`, but Node's
 * `Buffer` is much faster.
 */
interface ByteCodec<Bytes> {
  encodeText(text: string): Bytes;
  /** Returns undefined if the bytes are not UTF-8. */
  decodeText(bytes: Bytes): string | undefined;
  toBase64(bytes: Bytes): string;
  /** Returns undefined if the text is not base64. */
  fromBase64(text: string): Bytes | undefined;
}

interface StoredRecord<Bytes> {
  readonly offset: bigint;
  readonly timestamp: bigint;
  readonly key: Bytes | null;
  readonly value: Bytes | null;
  readonly headers: readonly { readonly key: string; readonly value: Bytes | null }[];
}

/** The fields `keySchema` and `valueSchema`. They name the schema that was used to decode the key or value to JSON. */
export interface SchemaName {
  /** Either the id in the prefix of the bytes, or the GUID in a header of the record. */
  readonly id?: number | undefined;
  readonly guid?: string | undefined;
  readonly type?: string | undefined;
  /** Full name of the Protobuf message. */
  readonly message?: string | undefined;
}

/** The result of decoding a key or value with its schema: either the JSON text, or the reason why decoding failed. */
export type DecodedPart = { readonly json: string; readonly schema: SchemaName } | { readonly error: string };

export interface DecodedRecord {
  readonly key?: DecodedPart | undefined;
  readonly value?: DecodedPart | undefined;
}

/** A key or value as JSON input, which may still have to be encoded with a schema. */
export interface GivenJson {
  readonly text: string;
  /** Whether `text` may be an unquoted string instead of JSON, as typed in a URL or on a terminal. */
  readonly isText?: boolean;
  readonly schema?: SchemaName | undefined;
}

/**
 * Tells the parser whether to keep the JSON source text of the key and of the value. The parser always keeps the text if the record names a
 * schema for that key or value.
 */
export type GivenParts = Readonly<Record<'key' | 'value', boolean>>;

/** A record to write, with its source topic, partition and offset if the input contains them. */
export interface JsonRecord<Bytes> {
  readonly key: Bytes | null;
  readonly value: Bytes | string | null;
  readonly headers: { readonly key: string; readonly value: Bytes | string | null }[] | undefined;
  readonly timestamp: bigint | number | undefined;
  readonly topic: string | undefined;
  readonly partition: number | undefined;
  readonly sourceOffset: bigint | undefined;
  /** The key and value as given in JSON. Present if one of them may need to be encoded with a schema. */
  readonly json?: { readonly key?: GivenJson | undefined; readonly value?: GivenJson | undefined } | undefined;
}

/** JSON that is not a valid record. The message explains the problem. */
export class RecordJsonError extends Error {
  /** Position of the record in the array. */
  readonly index: number;

  constructor(message: string, index = 0) {
    super(message);
    this.index = index;
  }
}

const [lineFeed, carriageReturn, space] = [0x0a, 0x0d, 0x20];

/** `parseRecords` parses its input in chunks of about this many characters. */
const stepLength = 64 * 1024;

/** Matches each object that may be `{"base64":...}`. A name can be written with escapes. */
const mayBeBase64Form = /^\s*\{\s*"(?:base64"|[^"\\]*\\)/;
/** Stands for a key or value whose source text is all that is needed. */
const unparsed = Symbol('unparsed');

/** The JSON form of records, in the HTTP API, the command line and the console's files. */
export class RecordJson<Bytes extends Uint8Array> {
  readonly #codec: ByteCodec<Bytes>;

  constructor(codec: ByteCodec<Bytes>) {
    this.#codec = codec;
  }

  /**
   * Formats a record as one line of JSON. {@link parseRecord} reads it without losing data. Headers are a list of pairs, because names may
   * repeat.
   * @param decoded replaces the bytes of the key and the value
   */
  recordAsJson(topicAsJson: string, partition: number, record: StoredRecord<Bytes>, values?: ValueFormat, decoded?: DecodedRecord): string {
    const [start, key, separator, value, end] = this.recordAsJsonParts(topicAsJson, partition, record, values, decoded);
    return start + key + separator + value + end;
  }

  /**
   * Returns the text of {@link recordAsJson} in parts. The key and the value are separate parts, so that a server can send a long value
   * without first copying it into another string.
   */
  recordAsJsonParts(
    topicAsJson: string,
    partition: number,
    record: StoredRecord<Bytes>,
    values: ValueFormat = 'json',
    decoded?: DecodedRecord,
  ): [string, string, string, string, string] {
    const { offset, timestamp, headers } = record;
    const key = jsonOfPart(decoded?.key) ?? this.bytesAsJson(record.key);
    const value = jsonOfPart(decoded?.value) ?? this.valueAsJson(record.value, values);
    const schemas = decoded === undefined ? '' : schemaAsJson('key', decoded.key) + schemaAsJson('value', decoded.value);
    const pairs =
      headers.length === 0 ? '' : headers.map((each) => `[${JSON.stringify(each.key)},${this.bytesAsJson(each.value)}]`).join(',');
    const start = `{"topic":${topicAsJson},"partition":${partition},"offset":${integerAsJson(offset)},"timestamp":${integerAsJson(timestamp)},"key":`;
    return [start, key, ',"value":', value, `,"headers":[${pairs}]${schemas}}`];
  }

  valueAsJson(value: Bytes | null, format: ValueFormat): string {
    if (value === null) return 'null';
    if (format === 'base64') return this.#base64AsJson(value);
    const text = this.#codec.decodeText(value);
    if (text === undefined || hasTooManyEscapes(text)) return this.#base64AsJson(value);
    return (format === 'json' ? this.#embedJson(value, text) : undefined) ?? JSON.stringify(text);
  }

  /** Returns the JSON text of an object or array, on one line. Returns undefined for all other text. */
  #embedJson(value: Bytes, text: string): string | undefined {
    if (!'{['.includes(text[skipSpace(text, 0)] ?? ' ') || hasTooManyValues(text) || !isJson(text)) return undefined;
    // Use base64 for a value that itself looks like `{"base64":...}`. Otherwise, it would be decoded when the record is written again.
    if (mayBeBase64Form.test(text) && isBase64Form(JSON.parse(text))) return this.#base64AsJson(value);
    if (isNestedDeeper(text, maxEmbeddedDepth)) return undefined;
    // Replace the line breaks in the byte array instead of the string, because V8 needs 64 bytes of memory for each replacement in a
    // string.
    const withSpaces = () => value.map((byte) => (byte === lineFeed || byte === carriageReturn ? space : byte)) as Bytes;
    return /[\r\n]/.test(text) ? this.#codec.decodeText(withSpaces()) : text;
  }

  bytesAsJson(bytes: Bytes | null): string {
    return this.valueAsJson(bytes, 'text');
  }

  #base64AsJson(bytes: Bytes): string {
    return `{"base64":"${this.#codec.toBase64(bytes)}"}`;
  }

  /**
   * Parses the output of {@link recordAsJson}, or hand-written JSON. All fields except `value` are optional, and headers may be an object.
   * If the value is an object, an array, a number or a boolean, its JSON text becomes the record value.
   * @param parts undefined if the caller cannot encode records with a schema. A record that was decoded with a schema is then an error
   * @throws SyntaxError, RecordJsonError
   */
  parseRecord(text: string, parts?: GivenParts): JsonRecord<Bytes> {
    return this.#toRecord(splitRecord(text), parts);
  }

  /**
   * Parses an array of records, or a single record. Yields the records in groups, so that the caller can pause between them.
   * @throws SyntaxError, RecordJsonError
   */
  *parseRecords(text: string, parts?: GivenParts): Generator<JsonRecord<Bytes>[], void, undefined> {
    if (!isJsonArray(text)) {
      yield [this.parseRecord(text, parts)];
      return;
    }
    let index = 0;
    for (const group of splitRecords(text, stepLength))
      yield group.map((sources) => {
        try {
          const record = this.#toRecord(sources, parts);
          index++;
          return record;
        } catch (error) {
          throw error instanceof RecordJsonError ? new RecordJsonError(error.message, index) : error;
        }
      });
  }

  #toRecord(sources: RecordSources, parts: GivenParts | undefined): JsonRecord<Bytes> {
    if (!sources.isObject) throw new RecordJsonError('a record must be a JSON object');
    if (sources.unknown !== undefined) throw unknownFieldError(sources.unknown, sources.value !== undefined);
    if (sources.value === undefined) throw new RecordJsonError('"value" is missing (use null for a tombstone)');
    const topic = parseField(sources.topic);
    const partition = parseField(sources.partition);
    const offset = parseField(sources.offset);
    const timestamp = parseField(sources.timestamp);
    const key = parsePart(sources.key ?? 'null');
    const value = parsePart(sources.value);
    if (topic !== undefined && typeof topic !== 'string') throw new RecordJsonError('"topic" is not a string');
    if (partition !== undefined && !(Number.isInteger(partition) && (partition as number) >= 0))
      throw new RecordJsonError(`"partition" must be a non-negative integer, not ${describeJson(partition)}`);
    const givenKey = toGivenJson('key', key, sources.key, sources.keySchema, parts);
    const givenValue = toGivenJson('value', value, sources.value, sources.valueSchema, parts);
    return {
      topic,
      partition: partition as number | undefined,
      sourceOffset: offset === undefined ? undefined : BigInt(parseIntegerField('offset', offset)),
      timestamp: timestamp === undefined || timestamp === null ? undefined : parseRecordTime(timestamp, offset !== undefined),
      key: givenKey !== undefined && typeof key !== 'string' ? this.#codec.encodeText(givenKey.text) : this.#parseKey(key),
      value: givenValue !== undefined && typeof value !== 'string' ? givenValue.text : this.#parseValue(value, sources.value),
      headers: this.#parseHeaders(parseField(sources.headers)),
      json: givenKey === undefined && givenValue === undefined ? undefined : { key: givenKey, value: givenValue },
    };
  }

  #parseKey(key: unknown): Bytes | null {
    const parsed = this.#parseBytes('key', key);
    return typeof parsed === 'string' ? this.#codec.encodeText(parsed) : parsed;
  }

  #parseValue(value: unknown, source: string): Bytes | string | null {
    if (value === null || typeof value === 'string' || isBase64Form(value)) return this.#parseBytes('value', value);
    return source;
  }

  #parseBytes(name: string, value: unknown): Bytes | string | null {
    if (value === null) return null;
    if (typeof value === 'string') {
      if (!value.isWellFormed()) throw new RecordJsonError(`"${name}" is not valid Unicode: it contains half of a surrogate pair`);
      return value;
    }
    if (!isBase64Form(value)) throw new RecordJsonError(`"${name}" must be a string, null or {"base64": "..."}`);
    const { base64 } = value;
    const bytes = typeof base64 === 'string' ? this.#codec.fromBase64(base64) : undefined;
    if (bytes === undefined) throw new RecordJsonError(`"${name}" is not base64`);
    return bytes;
  }

  #parseHeaders(headers: unknown): JsonRecord<Bytes>['headers'] {
    if (headers === undefined || headers === null) return undefined;
    if (typeof headers !== 'object')
      throw new RecordJsonError('"headers" must be an object or a list of pairs, such as [["name","value"]]');
    if (Array.isArray(headers) && headers.length === 0) return undefined;
    const pairs: unknown[] = Array.isArray(headers) ? headers : Object.entries(headers);
    return pairs.map((pair) => {
      if (!Array.isArray(pair) || pair.length !== 2 || typeof pair[0] !== 'string')
        throw new RecordJsonError(`a header must be a pair of name and value, not ${describeJson(pair)}`);
      return { key: this.#parseBytes('headers', pair[0]) as string, value: this.#parseBytes(`headers.${pair[0]}`, pair[1]) };
    });
  }
}

export function isJsonArray(text: string): boolean {
  return text[skipSpace(text, 0)] === '[';
}

/** Formats integers that exceed JavaScript's safe range as strings. */
function integerAsJson(number: bigint): string {
  return number > Number.MAX_SAFE_INTEGER || number < Number.MIN_SAFE_INTEGER ? `"${number}"` : String(number);
}

/** Returns the JSON text of a decoded key or value; undefined if it was not decoded. */
export function jsonOfPart(part: DecodedPart | undefined): string | undefined {
  return part !== undefined && 'json' in part ? part.json : undefined;
}

function schemaAsJson(name: string, part: DecodedPart | undefined): string {
  if (part === undefined) return '';
  return 'json' in part ? `,"${name}Schema":${JSON.stringify(part.schema)}` : `,"${name}Error":${JSON.stringify(part.error)}`;
}

/** Parses a field other than the key and the value. */
function parseField(source: string | undefined): unknown {
  if (source === undefined) return undefined;
  const first = source[0]!;
  return first >= '0' && first <= '9' ? Number(source) : JSON.parse(source);
}

/** Parses a key or value only if it is a string, null or maybe `{"base64":...}`. All other JSON is written as its source text. */
function parsePart(source: string): unknown {
  if (source[0] === '"') return parseString(source);
  if (source === 'null') return null;
  return mayBeBase64Form.test(source) ? JSON.parse(source) : unparsed;
}

/**
 * Returns the JSON of a key or value that must be encoded with a schema. If the record names a schema, `null` and `{"base64":...}` have no
 * special meaning, because decoding with a schema can produce these values.
 */
function toGivenJson(
  name: 'key' | 'value',
  value: unknown,
  source: string | undefined,
  schema: string | undefined,
  parts: GivenParts | undefined,
): GivenJson | undefined {
  if (source === undefined) return undefined;
  if (schema === undefined) return parts?.[name] && value !== null && !isBase64Form(value) ? { text: source } : undefined;
  if (parts === undefined)
    throw new RecordJsonError(
      `the ${name} was decoded with a schema, but only bytes can be written here. Export the records without decoding`,
    );
  return { text: source, schema: parseSchemaName(`${name}Schema`, JSON.parse(schema)) };
}

function parseSchemaName(name: string, json: unknown): SchemaName {
  const { id, guid, message } = (json ?? {}) as Record<string, unknown>;
  const hasId = Number.isInteger(id) && (id as number) > 0 && (id as number) < 2 ** 31 && guid === undefined;
  const hasGuid = typeof guid === 'string' && /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(guid) && id === undefined;
  if (!(hasId || hasGuid) || !(message === undefined || typeof message === 'string'))
    throw new RecordJsonError(`"${name}" must have an "id" or a "guid", and may have a "message", such as {"id":7}`);
  return { id, guid, message } as SchemaName;
}

function unknownFieldError({ name, source }: { name: string; source: string }, hasValue: boolean): RecordJsonError {
  const field = `unknown field "${shortText(name, 100)}"`;
  if (hasValue) return new RecordJsonError(`${field}. Use topic, partition, offset, timestamp, key, value, headers`);
  const example = isJsonArray(source)
    ? 'Send several records as an array: [{"value":"a"},{"value":"b"}]'
    : 'A record looks like {"key":"a","value":"b"}';
  return new RecordJsonError(`"value" is missing, and there is an ${field}. ${example}`);
}

/** Describes a wrong value. Does not print objects and arrays, because they may be nested so deeply that JSON.stringify fails. */
function describeJson(value: unknown): string {
  if (Array.isArray(value)) return `an array of length ${value.length}`;
  return typeof value === 'object' && value !== null ? 'an object' : shortText(JSON.stringify(value), 100);
}

/** Parses the `timestamp` of a record. An exported record keeps even a time in 1970. @throws RecordJsonError */
function parseRecordTime(value: unknown, isExported: boolean): bigint | number {
  const date = typeof value === 'string' ? parseDatetime(value) : undefined;
  const time = date ?? parseIntegerField('timestamp', value);
  if (date === undefined && !isExported && isInSeconds(time))
    throw new RecordJsonError(
      `"timestamp" must be in milliseconds, but ${time} is in 1970. Write ${time}000, or a date and time in quotes`,
    );
  return time;
}

function parseIntegerField(name: string, value: unknown): bigint | number {
  if (typeof value === 'number' && Number.isSafeInteger(value)) return value;
  const integer = typeof value === 'string' && /^-?[0-9]{1,19}$/.test(value) ? BigInt(value) : undefined;
  if (integer === undefined || BigInt.asIntN(64, integer) !== integer) throw new RecordJsonError(`"${name}" is not an integer`);
  return integer;
}

/** Whether a JSON value is `{"base64":...}`, which stands for bytes. */
function isBase64Form(value: unknown): value is { readonly base64: unknown } {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, 'base64') && Object.keys(value).length === 1;
}
