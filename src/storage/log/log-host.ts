import type { Clock, Disk, Logger, Random } from '#platform';
import type { KafkaError } from '#protocol';
import type { BackgroundWrites } from '../disk/background-writes.ts';
import type { DiskMonitor } from '../disk/disk-monitor.ts';
import type { Flusher } from '../durability/flusher.ts';
import type { Journal } from '../journal/journal.ts';
import type { ReadAhead } from '../read/read-ahead.ts';
import type { TailCache } from '../read/tail-cache.ts';
import type { VerificationQueue } from '../read/verification-queue.ts';
import type { RetentionClock } from '../segment/retention-clock.ts';
import type { PartitionLog } from './partition-log.ts';

/** The functions and shared objects of a data directory that its logs use. */
export interface LogHost {
  readonly disk: Disk;
  /** Path of the data directory. */
  readonly path: string;
  readonly clock: Clock;
  /** Clock for retention.ms. If the wall clock jumps ahead, this clock does not jump. */
  readonly retentionClock: RetentionClock;
  readonly logger: Logger;
  readonly random: Random;
  readonly flusher: Flusher;
  /** The journal of the data directory; undefined if each log fsyncs its own files. */
  readonly journal: Journal | undefined;
  readonly writes: BackgroundWrites;
  readonly cache: TailCache;
  readonly readAhead: ReadAhead;
  readonly verifications: VerificationQueue;
  readonly monitor: DiskMonitor;
  /**
   * Whether the last producer snapshot of a log ends before the recent batches of its producers. Apache Kafka can then detect duplicates of
   * all these batches, not only of the last one.
   */
  readonly savesRecentBatches: boolean;
  /** @throws KafkaError KAFKA_STORAGE_ERROR if the data directory is offline */
  assertOnline(): void;
  /**
   * Call this when a disk operation has failed, and throw the returned error. If the disk is full, this is a NoSpaceError. Any other error
   * takes the data directory offline.
   */
  handleDiskError(error: unknown, path: string): KafkaError;
  /** Writes the leader epochs and recovery points of all logs to their checkpoint files, and fsyncs them. */
  saveRecoveryPoints(): Promise<void>;
  /** Whether the checkpoint file on disk has a recovery point above 0 for a log. */
  hasRecoveryPoint(log: PartitionLog): boolean;
  /** Writes the log start offsets of all logs to their checkpoint file, and fsyncs it. */
  saveLogStartOffsets(): Promise<void>;
  /** Writes and fsyncs the checkpoint file that contains the offset up to which each log is compacted. */
  saveCleanedOffsets(): Promise<void>;
  /** Writes and fsyncs the checkpoint file that contains, for each log, the offset below which tombstones were removed. */
  savePurgedTombstones(): Promise<void>;
  /** Fsyncs the directory and topic id of a new partition. @throws DiskError */
  makePartitionDurable(directory: string): Promise<void>;
  /** Called when a log is used for the first time; see PartitionLog.isUnused. */
  addUsedLog(log: PartitionLog): void;
  /** Removes the files of deleted segments after `delayMs`. Skips them if `isWanted` returns false at that time. */
  removeLater(paths: readonly string[], delayMs: number, isWanted: () => boolean): void;
  /** Writes the high watermarks of all logs to their checkpoint file, and fsyncs it. */
  saveHighWatermarks(): Promise<void>;
}
