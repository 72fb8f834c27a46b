import { hasTooManyEscapes, hasTooManyValues, isNestedDeeper, MemberSources, skipSpace, splitArray } from './json-source.ts';

/**
 * Maximum nesting depth of an embedded JSON value. Deeper values are formatted as text, because many JSON parsers would reject the whole
 * response.
 */
const maxEmbeddedDepth = 50;

/**
 * Format of record values in JSON.
 * - `json`: a JSON object or array is embedded unchanged, except that line breaks become spaces. Other values are formatted as with `text`.
 * - `text`: UTF-8 becomes a string, and other bytes become `{"base64":"..."}`.
 * - `base64`: all values become `{"base64":"..."}`.
 */
export type ValueFormat = 'json' | 'text' | 'base64';

/** Converts bytes. Browsers have only `Uint8Array`, and Node's `Buffer` is much faster. */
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

/** A record to write, with its source topic, partition and offset if the input contains them. */
export interface JsonRecord<Bytes> {
  readonly key: Bytes | null;
  readonly value: Bytes | string | null;
  readonly headers: { readonly key: string; readonly value: Bytes | string | null }[] | undefined;
  readonly timestamp: bigint | number | undefined;
  readonly topic: string | undefined;
  readonly partition: number | undefined;
  readonly sourceOffset: bigint | undefined;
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

/** Length of the text that `parseRecords` parses at once. */
const stepLength = 64 * 1024;

/** Fields of a record in JSON. Records that were read over HTTP also have the field `cursor`, which is ignored. */
const recordFields: ReadonlySet<string> = new Set(['topic', 'partition', 'offset', 'timestamp', 'key', 'value', 'headers', 'cursor']);

/** The JSON form of records, in the HTTP API, the command line and the console's files. */
export class RecordJson<Bytes extends Uint8Array> {
  readonly #codec: ByteCodec<Bytes>;

  constructor(codec: ByteCodec<Bytes>) {
    this.#codec = codec;
  }

  /**
   * Formats a record as one line of JSON. {@link parseRecord} reads it without losing data. Headers are a list of pairs, because names may
   * repeat.
   */
  recordAsJson(topicAsJson: string, partition: number, record: StoredRecord<Bytes>, values: ValueFormat = 'json'): string {
    const { offset, timestamp, key, value, headers } = record;
    const pairs =
      headers.length === 0 ? '' : headers.map((each) => `[${JSON.stringify(each.key)},${this.bytesAsJson(each.value)}]`).join(',');
    return `{"topic":${topicAsJson},"partition":${partition},"offset":${integerAsJson(offset)},"timestamp":${integerAsJson(timestamp)},"key":${this.bytesAsJson(key)},"value":${this.valueAsJson(value, values)},"headers":[${pairs}]}`;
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
    if (!'{['.includes(text[skipSpace(text, 0)] ?? ' ') || hasTooManyValues(text)) return undefined;
    try {
      // `{"base64":...}` would be decoded when the record is written again.
      if (isBase64Form(JSON.parse(text))) return this.#base64AsJson(value);
    } catch {
      return undefined;
    }
    return isNestedDeeper(text, maxEmbeddedDepth) ? undefined : text.replaceAll(/[\r\n]/g, ' ');
  }

  bytesAsJson(bytes: Bytes | null): string {
    return this.valueAsJson(bytes, 'text');
  }

  #base64AsJson(bytes: Bytes): string {
    return `{"base64":"${this.#codec.toBase64(bytes)}"}`;
  }

  /**
   * Parses the output of {@link recordAsJson}, and hand-written JSON: all fields except `value` are optional, and headers may be an object. A
   * value that is an object, an array, a number or a boolean is written as its JSON text.
   * @throws SyntaxError, RecordJsonError
   */
  parseRecord(text: string): JsonRecord<Bytes> {
    const json: unknown = JSON.parse(text);
    return this.#toRecord(json, needsSource(json) ? new MemberSources(text, 'value').next() : undefined);
  }

  /**
   * Parses an array of records, or a single record. Yields the records in groups, so that the caller can pause between them.
   * @throws SyntaxError, RecordJsonError
   */
  *parseRecords(text: string): Generator<JsonRecord<Bytes>[], void, undefined> {
    if (!isJsonArray(text)) yield [this.parseRecord(text)];
    else if (text.length <= stepLength) yield this.#parseArray(text, 0);
    else {
      let count = 0;
      for (const part of splitArray(text, stepLength)) {
        const records = this.#parseArray(`[${part}]`, count);
        count += records.length;
        yield records;
      }
    }
  }

  /** @param firstIndex position of the first record, for errors */
  #parseArray(text: string, firstIndex: number): JsonRecord<Bytes>[] {
    const elements = JSON.parse(text) as unknown[];
    const sources = elements.some(needsSource) ? new MemberSources(text, 'value') : undefined;
    return elements.map((json, index) => {
      try {
        return this.#toRecord(json, sources?.next());
      } catch (error) {
        throw error instanceof RecordJsonError ? new RecordJsonError(error.message, firstIndex + index) : error;
      }
    });
  }

  /** @param source source text of the value; required if {@link needsSource} */
  #toRecord(json: unknown, source: string | undefined): JsonRecord<Bytes> {
    if (typeof json !== 'object' || json === null || Array.isArray(json)) throw new RecordJsonError('a record must be a JSON object');
    const { topic, partition, offset, timestamp, key, value, headers } = json as Record<string, unknown>;
    for (const name in json) if (!recordFields.has(name)) throw unknownFieldError(name, json as Record<string, unknown>);
    if (value === undefined) throw new RecordJsonError('"value" is missing (use null for a tombstone)');
    if (topic !== undefined && typeof topic !== 'string') throw new RecordJsonError('"topic" is not a string');
    if (partition !== undefined && !(Number.isInteger(partition) && (partition as number) >= 0))
      throw new RecordJsonError(`"partition" must be a non-negative integer, not ${describeJson(partition)}`);
    return {
      topic,
      partition: partition as number | undefined,
      sourceOffset: offset === undefined ? undefined : BigInt(parseIntegerField('offset', offset)),
      timestamp: timestamp === undefined || timestamp === null ? undefined : parseIntegerField('timestamp', timestamp),
      key: key === undefined ? null : this.#parseKey(key),
      value: this.#parseValue(value, source),
      headers: this.#parseHeaders(headers),
    };
  }

  #parseKey(key: unknown): Bytes | null {
    const parsed = this.#parseBytes('key', key);
    return typeof parsed === 'string' ? this.#codec.encodeText(parsed) : parsed;
  }

  #parseValue(value: unknown, source: string | undefined): Bytes | string | null {
    if (value === null || typeof value === 'string' || isBase64Form(value)) return this.#parseBytes('value', value);
    return source ?? String(value);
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

/** Whether the value of a record is written as its source text. */
function needsSource(json: unknown): boolean {
  const value = (json as { value?: unknown } | null)?.value;
  return typeof value === 'number' || (typeof value === 'object' && value !== null);
}

function unknownFieldError(name: string, record: Readonly<Record<string, unknown>>): RecordJsonError {
  const field = `unknown field "${name.slice(0, 100)}"`;
  if (record['value'] !== undefined) return new RecordJsonError(`${field}. Use ${[...recordFields].slice(0, -1).join(', ')}`);
  const example = Array.isArray(record[name])
    ? 'Send several records as an array: [{"value":"a"},{"value":"b"}]'
    : 'A record looks like {"key":"a","value":"b"}';
  return new RecordJsonError(`"value" is missing, and there is an ${field}. ${example}`);
}

/** Describes a wrong value. Does not print objects and arrays, because they may be nested so deeply that JSON.stringify fails. */
function describeJson(value: unknown): string {
  if (Array.isArray(value)) return `an array of length ${value.length}`;
  return typeof value === 'object' && value !== null ? 'an object' : JSON.stringify(value).slice(0, 100);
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
