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
  | { readonly $: 'bytes'; readonly base64: string; readonly count: number }
  /** An array element that is repeated `count` times. If `isNumbered`, each copy has different names and partitions. */
  | { readonly $: 'repeat'; readonly of: Value; readonly count: number; readonly isNumbered: boolean }
  /** The value of `field` in an earlier response of the same cluster. Age 0 is the newest. Without such a response, `otherwise` is sent. */
  | { readonly $: 'known'; readonly field: string; readonly age: number; readonly otherwise: Value }
  | ({ readonly $: 'batch' } & BatchValue)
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
  | 'unfinished';

interface CommonRequest {
  /** Position in the run. */
  readonly number: number;
  readonly broker: number;
  readonly delivery: Delivery;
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
  readonly path: Value;
  readonly headers: readonly Value[];
  /** Text, or an object to send as JSON. */
  readonly body: Value;
}

export type FuzzRequest = KafkaRequest | HttpRequest;

/** Returns the name of a request in the table of outcomes: an API, or an HTTP method and path. */
export function nameOf(request: FuzzRequest): string {
  if ('api' in request) return request.api;
  return `${request.method.slice(0, 10)} ${typeof request.path === 'string' ? request.path.split(/[?/]/, 2).join('/') : '/...'}`;
}

/** Describes a request in one line, for failures. */
export function describeRequest(request: FuzzRequest): string {
  const { number, broker, delivery, changes } = request;
  const name = 'api' in request ? `${request.api} v${request.version}` : `${request.method} ${JSON.stringify(request.path)}`;
  const details = [delivery === 'whole' ? '' : `, ${delivery}`, changes.length === 0 ? '' : `, changed bytes: ${JSON.stringify(changes)}`];
  const headers = 'headers' in request && request.headers.length > 0 ? ` ${JSON.stringify(request.headers)}` : '';
  return `#${number} to broker ${broker}: ${name}${details.join('')}${headers} ${JSON.stringify(request.body)}`;
}
