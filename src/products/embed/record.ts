import type { KnownTopic } from '#client';
import type { LogRecord, RecordInput } from '#protocol';
import type { DecodedPart, DecodedRecord } from '#text';

/** A record returned by {@link KafkaCluster.records}. */
export interface ReadRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;
  /** The timestamp in milliseconds since 1970; -1 if the producer did not set one. */
  readonly timestamp: number;
  /** The key, decoded as UTF-8, or as JSON text if it has a schema. Use {@link keyBytes} for binary keys. */
  readonly key: string | null;
  /** The value, decoded as UTF-8, or as JSON text if it has a schema; null for a tombstone. Use {@link valueBytes} for binary values. */
  readonly value: string | null;
  /**
   * Header values by name, decoded as UTF-8. If a header name occurs several times, only the last value is included; {@link headerList} has
   * all values.
   */
  readonly headers: Readonly<Record<string, string | null>>;
  readonly keyBytes: Buffer | null;
  readonly valueBytes: Buffer | null;
  readonly headerList: readonly { readonly key: string; readonly value: Buffer | null }[];
}

/** A record to write with {@link KafkaCluster.produce}. A string is a value without a key. */
export type ProduceRecord =
  | string
  | {
      /**
       * A string or bytes are written unchanged, and null is a tombstone. Other values are written as JSON, or encoded with the topic's
       * schema if it has one.
       */
      readonly value: string | Uint8Array | null | object | number | bigint | boolean;
      readonly key?: string | Uint8Array | null;
      readonly headers?: Readonly<Record<string, string | Uint8Array | null>>;
      /** The partition. Default: chosen by the hash of the key, as in Kafka's producers, or round-robin without a key. */
      readonly partition?: number;
      /** The timestamp. Default: the current time of the cluster. */
      readonly timestamp?: number | Date;
    };

/** Creates a ReadRecord. Its byte fields are not enumerable, so that test failures print only text. In JSON, its offset is a string. */
export function readRecord(topic: string, partition: number, record: LogRecord, decoded?: DecodedRecord): ReadRecord {
  const { key, value, headers } = record;
  const read = {
    topic,
    partition,
    offset: record.offset,
    timestamp: Number(record.timestamp),
    key: jsonOf(decoded?.key) ?? decodeUtf8(key),
    value: jsonOf(decoded?.value) ?? decodeUtf8(value),
    headers: Object.fromEntries(headers.map((header) => [header.key, decodeUtf8(header.value)])),
  };
  return Object.defineProperties(read, {
    keyBytes: { value: key },
    valueBytes: { value },
    headerList: { value: headers },
    toJSON: { value: () => ({ ...read, offset: String(read.offset) }) },
  }) as ReadRecord;
}

function jsonOf(part: DecodedPart | undefined): string | undefined {
  return part !== undefined && 'json' in part ? part.json : undefined;
}

function decodeUtf8(bytes: Buffer | null): string | null {
  return bytes === null ? null : bytes.toString();
}

/** The partition and offset of a written record. */
export interface ProducedRecord {
  readonly partition: number;
  readonly offset: bigint;
}

/** Encoded records with their partitions. */
export interface PlacedRecords {
  readonly topic: KnownTopic;
  readonly records: readonly (RecordInput & { readonly partition: number })[];
}
