import type { ApiName, PrivateApiName } from '../api-names.ts';
import { KafkaError } from '../errors.ts';
import { compileDecoder, type DecodeFunction } from './decoder.ts';
import { compileEncoder, compileSteppedEncoder, type EncodeFunction, type SteppedEncodeFunction } from './encoder.ts';
import type { DecodedObject, Fields, InputObject } from './fields.ts';
import type { InputMeter } from './input-meter.ts';
import { ProtocolError } from './protocol-error.ts';
import { Reader } from './reader.ts';
import { formatVersions, includesVersion, parseVersions, type VersionRange } from './versions.ts';
import { Writer } from './writer.ts';

/**
 * Definition of a message with its fields and versions. The decoder and encoder of a version are created on first use. `DecodedValue` is
 * the type of decoded messages, and `InputValue` the type of messages to encode.
 */
export class Message<DecodedValue = unknown, InputValue = unknown> {
  /** Exists only at compile time, to derive types from the definition. */
  declare readonly types?: { readonly decoded: DecodedValue; readonly input: InputValue };
  readonly name: string;
  /**
   * Number that identifies the message in Kafka: an API key, the type of a metadata record, or the version of a coordinator record's key.
   * Undefined for other messages.
   */
  readonly apiKey: number | undefined;
  readonly versions: VersionRange;
  /** Flexible versions, which have compact lengths and tagged fields. */
  readonly flexible: VersionRange;
  readonly fields: Fields;
  readonly #decoders: (DecodeFunction | undefined)[] = [];
  readonly #encoders: (EncodeFunction | undefined)[] = [];
  readonly #steppedEncoders: (SteppedEncodeFunction | undefined)[] = [];

  constructor(name: string, apiKey: number | undefined, versions: VersionRange, flexible: VersionRange, fields: Fields) {
    this.name = name;
    this.apiKey = apiKey;
    this.versions = versions;
    this.flexible = flexible;
    this.fields = fields;
  }

  /** @throws ProtocolError for malformed bytes, KafkaError UNSUPPORTED_VERSION for an unsupported version */
  decode(version: number, reader: Reader): DecodedValue {
    const decode = (this.#decoders[version] ??= compileDecoder(this.fields, this.#requireVersion(version), this.isFlexible(version)));
    try {
      return decode(reader) as DecodedValue;
    } catch (error) {
      if (error instanceof ProtocolError) error.message = `${this.name} v${version}: ${error.message}`;
      throw error;
    }
  }

  /** @throws KafkaError UNSUPPORTED_VERSION for an unsupported version, or for a field value that this version cannot contain */
  encode(version: number, writer: Writer, value: InputValue): void {
    const encode = (this.#encoders[version] ??= compileEncoder(
      this.fields,
      this.#requireVersion(version),
      this.isFlexible(version),
      this.name,
    ));
    encode(writer, value as never);
  }

  /** Like {@link encode}, but yields regularly, so that the caller can pause while it encodes a long message. */
  encodeInSteps(version: number, writer: Writer, value: InputValue): Generator<void, void, void> {
    const encode = (this.#steppedEncoders[version] ??= compileSteppedEncoder(
      this.fields,
      this.#requireVersion(version),
      this.isFlexible(version),
      this.name,
    ));
    return encode(writer, value as never);
  }

  isFlexible(version: number): boolean {
    return includesVersion(this.flexible, version);
  }

  #requireVersion(version: number): number {
    if (includesVersion(this.versions, version)) return version;
    throw new KafkaError('UNSUPPORTED_VERSION', `${this.name} does not support version ${version}, only ${formatVersions(this.versions)}`);
  }
}

/**
 * Defines a message that is neither a request nor a response, for example a metadata record. The folder stored/ contains all such messages
 * of Kafka.
 */
export function defineMessage<F extends Fields>(definition: {
  readonly name: string;
  readonly apiKey?: number;
  readonly versions: string;
  readonly flexible: string;
  readonly fields: F;
}): Message<DecodedObject<F>, InputObject<F>> {
  const { name, apiKey, versions, flexible, fields } = definition;
  return new Message(name, apiKey, parseVersions(versions), parseVersions(flexible), fields);
}

/** Defines the key of a coordinator's record. Keys have one version and no tagged fields, because compaction compares their bytes. */
export function defineKey<F extends Fields>(name: string, apiKey: number, fields: F): Message<DecodedObject<F>, InputObject<F>> {
  return defineMessage({ name, apiKey, versions: '0', flexible: 'none', fields });
}

/** Type of the nodes that serve an API in Apache Kafka. */
export type ListenerKind = 'broker' | 'controller';

/** Definition of a Kafka API: its key, versions, request and response. */
export interface Api<Request = unknown, RequestToEncode = unknown, Response = unknown, ResponseToEncode = unknown> {
  readonly key: number;
  readonly name: ApiName | PrivateApiName;
  readonly versions: VersionRange;
  readonly flexible: VersionRange;
  /** True if the highest version is not final in Kafka. Brokers and clients use such a version only if it is enabled explicitly. */
  readonly latestVersionUnstable: boolean;
  readonly listeners: readonly ListenerKind[];
  readonly request: Message<Request, RequestToEncode>;
  readonly response: Message<Response, ResponseToEncode>;
}

export function defineApi<Request extends Fields, Response extends Fields>(definition: {
  readonly key: number;
  readonly name: ApiName | PrivateApiName;
  readonly versions: string;
  readonly flexible: string;
  readonly latestVersionUnstable?: boolean;
  readonly listeners: readonly ListenerKind[];
  readonly request: Request;
  readonly response: Response;
}): Api<DecodedObject<Request>, InputObject<Request>, DecodedObject<Response>, InputObject<Response>> {
  const { key, name, latestVersionUnstable = false, listeners } = definition;
  const versions = parseVersions(definition.versions);
  const flexible = parseVersions(definition.flexible);
  return {
    key,
    name,
    versions,
    flexible,
    latestVersionUnstable,
    listeners,
    request: new Message(`${name}Request`, key, versions, flexible, definition.request),
    response: new Message(`${name}Response`, key, versions, flexible, definition.response),
  };
}

type MessageTypes<M extends Message> = NonNullable<M['types']>;
/** Type of a decoded message. */
export type DecodedOf<M extends Message> = MessageTypes<M>['decoded'];
/** Type of a message to encode. Fields with defaults can be omitted. */
export type InputOf<M extends Message> = MessageTypes<M>['input'];
/** Type of a decoded request. */
export type RequestOf<A extends Api> = DecodedOf<A['request']>;
/** Type of a request to encode. Fields with defaults can be omitted. */
export type RequestInput<A extends Api> = InputOf<A['request']>;
/** Type of a decoded response. */
export type ResponseOf<A extends Api> = DecodedOf<A['response']>;
/** Type of a response to encode. Fields with defaults can be omitted. */
export type ResponseInput<A extends Api> = InputOf<A['response']>;

/** Encodes a message to a single buffer. */
export function encodeMessage<I>(message: Message<unknown, I>, version: number, value: I): Buffer {
  const writer = new Writer();
  message.encode(version, writer, value);
  const buffers = writer.finish();
  return buffers.length === 1 ? buffers[0]! : Buffer.concat(buffers);
}

/** Writer for all coordinator records. It is reused, because creating a writer takes longer than encoding a small record. */
const recordWriter = new Writer();

/**
 * Encodes the key or value of a coordinator record: an int16 prefix, and then the message. For a value, the prefix is the version. For a
 * key, it is the record type. Do not keep the result for long, because it shares a buffer with other records.
 */
export function encodeWithPrefix<I>(prefix: number, message: Message<unknown, I>, version: number, value: I): Buffer {
  let buffers: Buffer[] = [];
  try {
    recordWriter.int16(prefix);
    message.encode(version, recordWriter, value);
  } finally {
    buffers = recordWriter.finish(); // empties the writer for the next record, even after an error
  }
  return buffers.length === 1 ? buffers[0]! : Buffer.concat(buffers);
}

/** Decodes a buffer that contains exactly one message. @throws ProtocolError for malformed bytes, or extra bytes after the message */
export function decodeMessage<D>(message: Message<D>, version: number, buffer: Buffer): D {
  const { value, end } = decodeMessageAt(message, version, buffer, 0);
  if (end !== buffer.length) throw new ProtocolError(`${message.name} v${version}: ${buffer.length - end} extra bytes after the message`);
  return value;
}

/**
 * Decodes the message that starts at `position`. Returns the message and the position after it.
 * @param meter required for bytes that a client has sent, such as a subscription
 * @throws ProtocolError for malformed bytes
 */
export function decodeMessageAt<D>(
  message: Message<D>,
  version: number,
  buffer: Buffer,
  position: number,
  meter?: InputMeter,
): { value: D; end: number } {
  const reader = new Reader(buffer, position, buffer.length, meter);
  const value = message.decode(version, reader);
  return { value, end: reader.position };
}
