import type { ShownRecord } from '../shown-record.ts';

/** A schema of the registry, and for Protobuf the name of the message. */
export interface ValueSchema {
  readonly id?: number;
  readonly message?: string;
}

/** A record to write. */
export interface NewRecord {
  readonly topic: string;
  /** If undefined, the key determines the partition, as in all Kafka clients. */
  readonly partition?: number | undefined;
  /** Milliseconds since 1970. Undefined for the time of writing. */
  readonly timestamp?: number | undefined;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  /** If set, the value is JSON, and the server encodes it with this schema. */
  readonly valueSchema?: ValueSchema | undefined;
  readonly headers: ShownRecord['headers'];
}

/** Approximate size of a record. */
export function sizeOf({ key, value, headers }: Pick<NewRecord, 'key' | 'value' | 'headers'>): number {
  return headers.reduce(
    (size, [name, content]) => size + name.length + (content?.length ?? 0),
    (key?.length ?? 0) + (value?.length ?? 0) + 20,
  );
}
