import type { Platform } from '#platform';
import type { DecompressionAccount } from '#protocol';
import type { CleanerSettings } from '../cleaner/log-cleaner.ts';
import type { ScrubberOptions } from '../cleaner/scrubber.ts';
import type { LogConfig } from '../format/log-config.ts';

export interface LogDirectoryOptions {
  platform: Pick<Platform, 'disk' | 'clock' | 'log' | 'random'>;
  path: string;
  /** Id of this incarnation of the broker. The data directory keeps this id until the broker saves its next broker epoch. */
  incarnationId?: string;
  /** Configuration of topics for which {@link configFor} returns undefined. */
  config?: Partial<LogConfig>;
  /**
   * Returns the configuration of a topic whose partitions were found on disk at startup. The broker later updates the configuration with
   * {@link PartitionLog.updateConfig}.
   */
  configFor?: (topic: string) => LogConfig | undefined;
  /**
   * Size of the cache for the latest batches, which all partitions share. One eighth of this size is for records that are read ahead, and
   * one sixteenth is for indexes.
   */
  tailCacheBytes?: number;
  /** Memory for compaction and for searches by timestamp. Default: no limit. */
  decompression?: DecompressionAccount;
  /**
   * Whether the directory is being migrated from or to Apache Kafka. When migrating from Kafka, the directory may have been left by a Kafka
   * crash. When migrating to Kafka, Kafka is the next to open the directory. See {@link LogHost.savesRecentBatches}.
   */
  isMigration?: boolean;
  /** Whether retention and compaction wait until records are in a bucket; see `ReplicaLog.uploaded`. */
  hasBucket?: boolean;
  /**
   * Maximum number of producer states. Above this limit, the states of idle producers are removed before producer.id.expiration.ms has
   * passed.
   */
  maxProducers?: number;
  /** log.set.aside.bytes: size limit of the bytes that recovery has quarantined. */
  quarantineBytes?: number;
  /** Maximum number of logs that are flushed at the same time. */
  parallelSyncs?: number;
  /** Size of each of the two files of the {@link Journal}, at most 1/64 of the volume. Default: no journal, so each log fsyncs its own files. */
  journalFileBytes?: number;
  /** `log.journal.max.append.bytes`: larger appends are fsynced in their log file. Default: no limit. */
  maxJournalAppendBytes?: number;
  /**
   * Returns true if each flush of the topic must also save the recovery point, which costs two more fsyncs. With the latest recovery point,
   * recovery can always distinguish corrupt records from an interrupted write. Default: true only for the metadata log.
   */
  isStrict?: (topic: string) => boolean;
  /**
   * Returns true if the topic may use the disk space that is reserved for metadata and committed offsets. Default: true only for the
   * metadata log.
   */
  usesReserve?: (topic: string) => boolean;
}

export interface HousekeepingOptions {
  /** How often the recovery points and high watermarks are written to disk. */
  checkpointMs?: number;
  /** Settings of the background task that searches inactive segments for corruption. Default: no check. */
  scrubber?: ScrubberOptions;
}

export interface CleanupOptions {
  /** How often retention runs, and how often segments older than segment.ms are rolled. */
  retentionCheckMs?: number;
  /** Returns the settings of the log cleaner. Called before each compaction. Default: no compaction. */
  cleaner?: () => CleanerSettings;
}
