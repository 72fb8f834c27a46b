import type { LogConfig } from '../format/log-config.ts';
import type { LogHost } from './log-host.ts';

/** Everything that a partition log needs besides its recovered files. */
export interface PartitionLogOptions {
  host: LogHost;
  topic: string;
  partition: number;
  topicId: string;
  config: LogConfig;
  /**
   * Whether each flush also saves the recovery point, which costs two more fsyncs. With the latest recovery point, recovery can always
   * distinguish corrupt records from an interrupted write. True only for the metadata log.
   */
  strict: boolean;
  /**
   * Whether the log may use the disk space that is reserved for metadata and committed offsets. True for the metadata log and internal
   * topics.
   */
  usesReserve: boolean;
  /**
   * Whether the partition's directory and topic id were fsynced. The first flush fsyncs them. Until then, a power failure may remove the
   * partition.
   */
  isDurable: boolean;
  /** The log is compacted below this offset; undefined if it was never compacted. */
  cleanedOffset: bigint | undefined;
  /** Compaction may have removed tombstones below this offset; 0n if it has never removed any. */
  purgedTombstonesBefore: bigint;
}
