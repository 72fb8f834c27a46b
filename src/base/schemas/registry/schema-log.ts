import type { EncodedRecord } from './records.ts';

/** The topic `_schemas` in the metadata of this broker. */
export interface SchemasTopic {
  readonly id: string;
  /** Whether it has the config `schema.registry.managed=true`. */
  readonly isManaged: boolean;
  /** `delete.retention.ms`: a reader that pauses for longer can miss a deletion. */
  readonly tombstoneRetentionMs: number;
}

export interface StoredRecord {
  readonly offset: bigint;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** The write that has appended the record. Undefined for a record of another registry. */
  readonly writeId: string | undefined;
}

/** Reads the committed records of the topic from its start. */
export interface SchemaLogReader {
  /** Returns the next batches; undefined if records that were already read have been lost. */
  read(): Promise<readonly { readonly records: readonly StoredRecord[]; readonly nextOffset: bigint }[] | undefined>;
}

/** Access to `_schemas`. The methods throw RegistryError: UNKNOWN_LEADER if another attempt may succeed. */
export interface SchemaLog {
  /** Undefined if the topic does not exist. */
  topic(): SchemasTopic | undefined;
  /** False while this broker may have missed a new topic or a new leader. */
  hasSession(): boolean;
  /** Creates the topic as a managed one, unless it exists. */
  create(): Promise<void>;
  /** Makes an existing topic a managed one. */
  manage(): Promise<void>;
  /** Asks the leader for the offset after all acknowledged records. */
  findEndOffset(): Promise<bigint>;
  open(topicId: string): SchemaLogReader;
  /** Appends one batch if the log ends at `offset`. After an error, the batch may be in the log or may still arrive. */
  append(topicId: string, offset: bigint, records: readonly EncodedRecord[], writeId: string): Promise<void>;
}
