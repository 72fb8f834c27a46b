/** The uploader's interface to its cluster. `broker/services/bucket/` implements it. */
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
  /** Whether a successor cluster has signaled that it is waiting to take over the prefix. */
  readonly isContested?: boolean | undefined;
  /** Set only in a successor lease. It is the restore point from which the cluster's logs were copied. */
  readonly restoredPoint?: number | undefined;
}

/**
 * Identifies an entry across buckets. The sequence number alone is not enough, because a bucket and its copy can have different entries
 * with the same number.
 */
export type EntryIdentity = Pick<EntryHead, 'sequence' | 'writtenAtMs' | 'writerToken'>;

export interface PartitionId {
  readonly topicId: string;
  readonly partition: number;
}

/** The part of a partition that is in the bucket. Replicas keep all later records on their disks. */
export interface UploadedRange extends PartitionId {
  readonly endOffset: bigint;
  /** Leader epoch of the last uploaded batch. A replica uses it to check that its log has not diverged from the log in the bucket. */
  readonly lastEpoch: number;
  /** All transactions with records below this offset have their marker in the bucket. */
  readonly stableOffset: bigint;
}

/** The end of the offset range that exists only in the bucket, because the replica has deleted it from its disk. */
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
  /** Set if compaction on the leader has removed tombstones. All removed tombstones were below `endOffset`. */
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
  /**
   * Problems of the cut: why partitions are missing, or why their offsets are not from the same instant. If the list is empty, the cut can
   * become a restore point.
   */
  readonly problems: readonly string[];
  /** Whether any broker still accepts records. */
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
   * Returns the committed batch of the metadata log that contains this offset. If a snapshot has replaced that batch, returns the first
   * batch of the log.
   */
  findMetadataBatch(offset: bigint): Promise<MetadataBatch | undefined>;
  /** What this cluster has stored about its prefix; undefined if it has never owned one. */
  ownership(): Ownership | undefined;
  /**
   * Stores the ownership in the metadata log, and resolves when it is committed. This function is undefined if the broker uploads without a
   * controller.
   * @throws KafkaError
   */
  readonly saveOwnership: ((ownership: Ownership) => Promise<void>) | undefined;
  /**
   * Tells all brokers which offsets have been uploaded as of the bucket entry `entry`. A partition that is not in `uploaded` has no
   * uploaded records.
   */
  announce(uploaded: readonly UploadedRange[], entry?: EntryIdentity): Promise<void>;
  /** Takes a cut: the offsets of all partitions at one instant. Call {@link announce} before this method. */
  takeCut(): Promise<Cut>;
  /** Reads committed batches, in the order of `positions`. @throws KafkaError, NetworkError */
  fetch(leaderId: number, positions: readonly FetchPosition[], maxBytes: number): Promise<FetchedRecords[]>;
}
