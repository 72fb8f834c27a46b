import type { EncodedRecord } from './records.ts';

/** The topic `_schemas` in the metadata of this broker. */
export interface SchemasTopic {
  readonly id: string;
  /** Whether the topic has the config `schema.registry.managed=true`. */
  readonly isManaged: boolean;
  /** The topic's `delete.retention.ms`. A reader that does not read for longer than this can miss a tombstone. */
  readonly tombstoneRetentionMs: number;
}

export interface StoredRecord {
  readonly offset: bigint;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** Id of the write operation that appended the record. Undefined if another registry wrote the record. */
  readonly writeId: string | undefined;
}

/** Reads the committed records of the topic from its start. */
export interface SchemaLogReader {
  /** Returns the next batches. Returns undefined if the log has lost records that this reader has already read. */
  read(): Promise<readonly { readonly records: readonly StoredRecord[]; readonly nextOffset: bigint }[] | undefined>;
}

/** Access to the topic `_schemas`. The methods throw RegistryError, with UNKNOWN_LEADER if a retry may succeed. */
export interface SchemaLog {
  /** Returns the topic `_schemas`, or undefined if it does not exist. */
  topic(): SchemasTopic | undefined;
  /** Whether this broker has a session with the controller. Without a session, the broker may have missed a new topic or a new leader. */
  hasSession(): boolean;
  /** Creates the topic with `schema.registry.managed=true`, unless it exists. */
  create(): Promise<void>;
  /** Sets `schema.registry.managed=true` on the existing topic. */
  manage(): Promise<void>;
  /** Asks the leader for the offset after all acknowledged records. */
  findEndOffset(): Promise<bigint>;
  open(topicId: string): SchemaLogReader;
  /** Appends one batch if the log ends at `offset`. After an error, the batch may be in the log or may still arrive. */
  append(topicId: string, offset: bigint, records: readonly EncodedRecord[], writeId: string): Promise<void>;
}
