/** The uploader's interface to its cluster. `broker/bucket/` implements it. */
import type { MetadataImage } from '#metadata';
import type { ErrorName } from '#protocol';
import type { EntryHead } from './format.ts';

/** A cluster's record of the prefix that it owns. The metadata log stores it in the config `bucket.ownership`. */
export interface Ownership {
  readonly prefixId: string;
  /** The prefix has at least this many entries. */
  readonly sequence: number;
  /** The tokens of this cluster's uploaders that may have written the newest entry. */
  readonly tokens: readonly string[];
  /** Describes the cluster that has taken over the prefix. */
  readonly displacedBy?: string | undefined;
  /** The bucket has all of this cluster's records from before this wall-clock time. Set only with `displacedBy`, and only if known. */
  readonly backedUpAtMs?: number | undefined;
  /** Whether a successor has announced itself. */
  readonly isContested?: boolean | undefined;
  /** Set in a successor lease: the logs of the cluster start as copies of this restore point. */
  readonly restoredPoint?: number | undefined;
}

/** Distinguishes an entry from entries with the same number in other buckets, including copies of this bucket. */
export type EntryIdentity = Pick<EntryHead, 'sequence' | 'writtenAtMs' | 'writerToken'>;

export interface PartitionId {
  readonly topicId: string;
  readonly partition: number;
}

/** How much of a partition is in the bucket. Replicas keep all later records. */
export interface UploadedRange extends PartitionId {
  readonly endOffset: bigint;
  /** Leader epoch of the last uploaded batch. It tells a replica whether the bucket has the same history. */
  readonly lastEpoch: number;
  /** All transactions with records below this offset have their marker in the bucket. */
  readonly stableOffset: bigint;
}

/** The end of the records that a replica has only in the bucket. */
export interface RemoteEnd {
  /** The local log start offset. */
  readonly endOffset: bigint;
  /** Leader epoch of the record before `endOffset`; -1 if unknown. */
  readonly lastEpoch: number;
}

export interface CutPartition extends PartitionId {
  readonly topic: string;
  readonly leaderId: number;
  readonly startOffset: bigint;
  /** The high watermark. */
  readonly endOffset: bigint;
  /** Leader epoch of the record before `endOffset`; -1 if there is none. */
  readonly lastEpoch: number;
  /** The size of a compacted log on the leader; undefined for other logs. */
  readonly compactedBytes: number | undefined;
  /** Set if compaction on the leader has removed tombstones. They were below `endOffset`. */
  readonly purge?: { readonly endOffset: bigint; readonly leaderEpoch: number } | undefined;
  /** Set if the leader knows that the topic has remote.storage.enable. `partitionEpoch` is `Partition.tieringEpoch`. */
  readonly tiering?: { readonly partitionEpoch: number; readonly remote: RemoteEnd | undefined } | undefined;
}

/** The high watermarks of all partitions at one instant. */
export interface Cut {
  /** Wall-clock time. */
  readonly timeMs: number;
  readonly image: MetadataImage;
  readonly partitions: readonly CutPartition[];
  /** Why partitions are missing, or their offsets are not from the same instant. If empty, the cut can become a restore point. */
  readonly problems: readonly string[];
  /** Whether a broker accepts records. */
  readonly isServing: boolean;
  /** Whether all brokers are stopping, and the cut has every record that they have acknowledged. */
  readonly isFinal: boolean;
}

export interface FetchPosition extends PartitionId {
  readonly fetchOffset: bigint;
  readonly lastFetchedEpoch: number;
}

export interface FetchedRecords extends PartitionId {
  readonly errorCode: ErrorName;
  readonly records: Buffer;
  readonly logStartOffset: bigint;
  readonly highWatermark: bigint;
  readonly divergingEpoch: { readonly epoch: number; readonly endOffset: bigint } | undefined;
}

export interface MetadataBatch {
  readonly baseOffset: bigint;
  readonly leaderEpoch: number;
  /** Wall-clock time. */
  readonly appendTimestamp: number;
}

export interface BackupSource {
  readonly clusterId: string;
  readonly controllerEpoch: number;
  /** The committed metadata. */
  image(): MetadataImage;
  /**
   * The committed batch of the metadata log that contains this offset. If a snapshot has replaced that batch, the first batch of the log.
   */
  findMetadataBatch(offset: bigint): Promise<MetadataBatch | undefined>;
  /** What this cluster has stored about its prefix; undefined if it has never owned one. */
  ownership(): Ownership | undefined;
  /**
   * Resolves when the ownership is committed in the metadata log. Undefined in a broker that uploads without a controller. @throws
   * KafkaError
   */
  readonly saveOwnership: ((ownership: Ownership) => Promise<void>) | undefined;
  /** Tells all brokers what is uploaded as of an entry. Partitions that are not in the list have nothing uploaded. */
  announce(uploaded: readonly UploadedRange[], entry?: EntryIdentity): Promise<void>;
  /** Call {@link announce} first. */
  takeCut(): Promise<Cut>;
  /** Reads committed batches, in the order of `positions`. @throws KafkaError, NetworkError */
  fetch(leaderId: number, positions: readonly FetchPosition[], maxBytes: number): Promise<FetchedRecords[]>;
}
