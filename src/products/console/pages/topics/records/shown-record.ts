import type { Bytes, KafkaRecord } from '#http/client/index.ts';
import { encodeText, fromBase64 } from '../../../decode/bytes.ts';
import type { Decoded, PartDecoder } from '../../../decode/decoded.ts';

/** A record as the views use it. The key, value and headers are bytes, as in the log. A null value is a tombstone. */
export interface ShownRecord {
  readonly topic: string;
  readonly partition: number;
  /** The offset is a string if it exceeds 2^53. */
  readonly offset: number | string;
  /** Milliseconds since 1970. */
  readonly timestamp: number | string;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly (readonly [name: string, value: Uint8Array | null])[];
  readonly transaction?: KafkaRecord['transaction'];
}

/**
 * Converts a record of the HTTP API.
 * @param record read with `value=text` or `value=base64`, because `value=json` does not preserve the original bytes
 */
export function toShownRecord({ topic, partition, offset, timestamp, key, value, headers, transaction }: KafkaRecord): ShownRecord {
  return {
    topic,
    partition,
    offset,
    timestamp,
    key: toBytes(key as Bytes),
    value: toBytes(value as Bytes),
    headers: headers.map(([name, content]) => [String(name), toBytes(content)]),
    transaction,
  };
}

/** Decodes the key or value of a record. Undefined for null. */
export function decodePart(record: ShownRecord, { part, headerName, decode }: PartDecoder): Decoded | Promise<Decoded> | undefined {
  const bytes = record[part];
  return bytes === null ? undefined : decode(bytes, record.headers.findLast(([name]) => name === headerName)?.[1] ?? null);
}

export function toBytes(json: Bytes): Uint8Array | null {
  if (json === null) return null;
  if (typeof json === 'string') return encodeText(json);
  return fromBase64(json.base64);
}
