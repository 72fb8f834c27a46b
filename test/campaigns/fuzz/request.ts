import type { SchemaShape } from './hostile-schemas.ts';

/**
 * A value in a request, as plain JSON, so that a request can be saved, edited and sent again. An object with the key `$` stands for a value
 * that JSON cannot contain, or that only a running cluster knows.
 */
export type Value = null | boolean | number | string | Value[] | { [field: string]: Value };

/** The objects with the key `$`. */
export type SpecialValue =
  | { readonly $: 'int64' | 'float64'; readonly value: string }
  /** The text `of`, `count` times. */
  | { readonly $: 'text'; readonly of: string; readonly count: number }
  /** A name of `length` characters. Its end differs in each copy of a numbered list, and in each request of a series. */
  | { readonly $: 'name'; readonly prefix: string; readonly length: number }
  /** JSON with `count` levels of arrays or objects. */
  | { readonly $: 'nested'; readonly of: 'arrays' | 'objects'; readonly count: number }
  /** A JSON object with `count` different keys. */
  | { readonly $: 'keys'; readonly key: Value; readonly of: Value; readonly count: number }
  | { readonly $: 'bytes'; readonly base64: string; readonly count: number }
  /** An array element that is repeated `count` times. If `isNumbered`, each copy has different names and partitions, or differs `only` in one field. */
  | { readonly $: 'repeat'; readonly of: Value; readonly count: number; readonly isNumbered: boolean; readonly only?: string }
  /** The value of `field` in an earlier response of the same cluster. Age 0 is the newest. Without such a response, `otherwise` is sent. */
  | { readonly $: 'known'; readonly field: string; readonly age: number; readonly otherwise: Value }
  /** The text of a hostile schema. */
  | { readonly $: 'schema'; readonly shape: SchemaShape; readonly count: number }
  /** In base64: the id of the schema that was registered last, and `count` copies of some bytes. */
  | { readonly $: 'payload'; readonly hex: string; readonly count: number }
  | ({ readonly $: 'batch' } & BatchValue)
  | ({ readonly $: 'bomb' } & BombValue)
  /** An encoded Kafka request, which an Envelope request contains. */
  | { readonly $: 'request'; readonly api: string; readonly version: number; readonly body: Value };

/** A record batch, which may be invalid. Its checksum is valid unless `changes` overwrite it. */
export interface BatchValue {
  readonly records: number;
  /** Bytes in the value of each record. */
  readonly valueBytes: number;
  readonly compression: string;
  readonly isTransactional: boolean;
  readonly producerId: Value;
  readonly producerEpoch: Value;
  readonly baseSequence: number;
  /** Bytes to overwrite before the checksum is computed. */
  readonly changes: readonly Change[];
}

/** A valid record batch that is much larger or slower to read than its size suggests. */
export interface BombValue {
  readonly shape: BombShape;
  readonly compression: string;
  /** Bytes after decompression. */
  readonly count: number;
  /** Maximum size of the batch. It has fewer than `count` bytes after decompression if the codec cannot reach this ratio. */
  readonly maxBytes: number;
}

export const bombShapes = ['value', 'key', 'JSON list', 'deep JSON', 'line breaks', 'quotes', 'headers', 'tiny records'] as const;
export type BombShape = (typeof bombShapes)[number];

/** The sender of a request. See `users.ts` for their rights. `unauthenticated` does not log in. */
export type User = 'admin' | 'limited' | 'nobody' | 'unauthenticated';

/** Bytes to overwrite. `at` is a byte position, modulo the length of the data. */
export interface Change {
  readonly at: number;
  readonly hex: string;
}

/** How the fuzzer sends the bytes of a request. */
export type Delivery =
  /** At once, like an ordinary client. */
  | 'whole'
  | 'in small pieces'
  /** Many copies on one connection. The fuzzer closes it after a while, without reading a response. */
  | 'pipelined'
  /** Without the last bytes. The connection stays open for a while. */
  | 'unfinished'
  /** Many copies on one connection, each with different names. */
  | 'series'
  /** On several connections at once, so that the requests compete for memory. */
  | 'parallel'
  /** The start of the request, on many connections that then stay silent. */
  | 'silent'
  /** Many copies on each of many connections, which stay open for a while and read nothing. */
  | 'crowd'
  /** One copy without its last byte on each of many connections. */
  | 'stalled crowd';

export interface CommonRequest {
  /** Position in the run. Requests with the same number are the steps of one attack, and are sent one after another. */
  readonly number: number;
  readonly broker: number;
  readonly user: User;
  readonly delivery: Delivery;
  /** Time to wait before sending, for example for the log cleaner. */
  readonly delayMs?: number;
  /** Bytes to overwrite in the encoded request. */
  readonly changes: readonly Change[];
}

export interface KafkaRequest extends CommonRequest {
  readonly api: string;
  readonly version: number;
  readonly body: Value;
}

export interface HttpRequest extends CommonRequest {
  readonly method: string;
  /** Path with placeholders for `params`, such as `/v1/topics/{topic}`. */
  readonly path: string;
  readonly params?: Readonly<Record<string, Value>>;
  /** An array stands for a repeated parameter. */
  readonly query?: Readonly<Record<string, Value>>;
  /** Text to append to the URL without percent-encoding. */
  readonly suffix?: string;
  readonly headers: Readonly<Record<string, Value>>;
  /** Text, or a value to send as JSON. With the content type of NDJSON, each element of an array becomes a line. */
  readonly body: Value;
}

export type FuzzRequest = KafkaRequest | HttpRequest;

/** One request of an attack. It can override the sender and the delivery. */
export type Step = (Omit<KafkaRequest, keyof CommonRequest> | Omit<HttpRequest, keyof CommonRequest>) & Partial<CommonRequest>;

/** Returns the name of a request in the table of outcomes: an API, or an HTTP method and path. */
export function nameOf(request: FuzzRequest): string {
  return 'api' in request ? request.api : `${request.method.slice(0, 10)} ${request.path}`;
}

/** Returns the sum of all repetitions and lengths in requests. It is a rough measure of the work that they can cause. */
export function weightOf(value: unknown): number {
  if (value === null || typeof value !== 'object') return 0;
  const { $, count, length, records = 0, valueBytes = 0 } = value as Record<string, number | undefined>;
  const own = $ === undefined ? 0 : (count ?? length ?? records + valueBytes / 100);
  return Object.values(value).reduce((sum: number, inner) => sum + weightOf(inner), own);
}

/** Describes a request in one line, for failures. */
export function describeRequest(request: FuzzRequest): string {
  const { number, broker, user, delivery, changes } = request;
  const name = 'api' in request ? `${request.api} v${request.version}` : nameOf(request);
  const details = [delivery === 'whole' ? '' : `, ${delivery}`, changes.length === 0 ? '' : `, changed bytes: ${JSON.stringify(changes)}`];
  const parts = 'api' in request ? [request.body] : [request.params, request.query, request.suffix, request.headers, request.body];
  const content = parts.map((part) => JSON.stringify(part ?? '')).filter((text) => text !== '""' && text !== '{}');
  return `#${number} from ${user} to broker ${broker}: ${name}${details.join('')} ${content.join(' ')}`;
}
