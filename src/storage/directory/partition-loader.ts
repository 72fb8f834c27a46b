import { DiskError, forEachInTimeSlices } from '#platform';
import type { KafkaError } from '#protocol';
import type { DirectoryHealth } from '../disk/directory-health.ts';
import { syncPartitionMetadata } from '../disk/rewrite-file.ts';
import { CorruptLogError, FailedWriteError, NoSpaceError } from '../format/errors.ts';
import { partitionDirectoryName } from '../format/file-names.ts';
import { isCompacted, type LogConfig } from '../format/log-config.ts';
import { readPartitionMetadata } from '../format/partition-metadata.ts';
import type { SavedCompaction } from '../log/log-compaction.ts';
import type { LogHost } from '../log/log-host.ts';
import type { PartitionLog, PartitionLogOptions } from '../log/partition-log.ts';
import { belongsToDeletedSegment, removeFilesOfDeletedSegments } from '../recovery/interrupted-changes.ts';
import { hasLostFirstSegment, type RecoveredLog, recoverLog } from '../recovery/recovery.ts';
import type { DirectoryCheckpoints } from './directory-checkpoints.ts';

/**
 * How many bytes of records a start after a crash writes again, because they may not be on disk. Logs with flush=os may have many gigabytes
 * above their recovery points. All other logs together have at most the size of the journal and the writes of about a second.
 */
const maxRewrittenBytes = 1024 * 1024 * 1024;
/** Logs with at most this many bytes above their recovery points are always written again, for example the metadata log. */
const alwaysRewrittenBytes = 1024 * 1024;

/** A partition that cannot be used, usually because its files are corrupt. */
export interface FailedPartition {
  topic: string;
  partition: number;
  topicId: string | undefined;
  /** A {@link CorruptLogError} if the files are corrupt. Otherwise, the next start may succeed. */
  failure: KafkaError;
  /** Recovery point before the corruption: all records below this offset were on disk. */
  recoveryPoint: bigint;
}

/** The properties of a partition that are known before its log is created. */
export type PartitionProperties = Pick<PartitionLogOptions, 'topic' | 'partition' | 'topicId' | 'config'> & Partial<SavedCompaction>;

export interface PartitionLoaderOptions {
  readonly host: LogHost;
  /** Path of the data directory. */
  readonly path: string;
  /** Whether the last shutdown was clean. */
  readonly clean: boolean;
  /** See {@link RecoveryOptions.trustsCheckpoints}. */
  readonly trustsCheckpoints: boolean;
  /** Whether the last run ended after a disk error. */
  readonly hadFailure: boolean;
  readonly health: DirectoryHealth;
  readonly checkpoints: DirectoryCheckpoints;
  readonly configOf: (topic: string) => LogConfig;
  readonly createLog: (partition: PartitionProperties, recovered: RecoveredLog) => PartitionLog;
}

/** Loads the partitions of a data directory at startup: recovers each log, then makes the recovered state durable. */
export class PartitionLoader {
  readonly #options: PartitionLoaderOptions;
  /** Logs that were recovered but are not durable yet. Excludes empty logs, because there may be thousands. */
  #recovered: PartitionLog[] = [];
  /** Logs whose directory still contains files of deleted segments. */
  #withDeletedSegments: PartitionLog[] = [];
  #rewrittenBytes = 0;

  constructor(options: PartitionLoaderOptions) {
    this.#options = options;
  }

  /**
   * Recovers the log of a partition after a start.
   * @returns the log, or a {@link FailedPartition} if its files are corrupt. Returns 'never flushed' if a power failure has preserved some
   * unflushed records, but not the topic id or the first segment. Returns undefined if a crash has interrupted the creation of the partition. In this case, its
   * directory was removed
   */
  async load(topic: string, partition: number): Promise<PartitionLog | FailedPartition | 'never flushed' | undefined> {
    const { clean, trustsCheckpoints, checkpoints, host } = this.#options;
    const { disk, logger } = host;
    const path = `${this.#options.path}/${partitionDirectoryName(topic, partition)}`;
    const topicId = readPartitionMetadata(disk, path);
    const names = disk.list(path);
    const hasRecords = () => names.some((file) => file.endsWith('.log') && disk.stat(`${path}/${file}`)!.size > 0);
    const recoveryPoint = checkpoints.recoveryPoints.find(topic, partition);
    if (topicId === undefined && !recoveryPoint && !hasRecords()) {
      logger.info({ directory: path }, 'removing a partition directory whose creation was interrupted');
      disk.removeDirectory(path);
      return undefined;
    }
    if (topicId === undefined && !clean && !recoveryPoint) return 'never flushed';
    try {
      const mayBeUnflushed =
        trustsCheckpoints && !clean && !recoveryPoint && checkpoints.logStartOffsets.find(topic, partition) === undefined;
      if (mayBeUnflushed && hasLostFirstSegment(disk, path, names)) return 'never flushed';
      if (topicId === undefined) throw new CorruptLogError(path, `${path} has no valid partition.metadata, so its topic id is unknown`);
      return await this.#recover(path, names, topic, partition, topicId);
    } catch (error) {
      if (error instanceof FailedWriteError) throw host.health.handleDiskError(error, path);
      if (!(error instanceof DiskError || error instanceof CorruptLogError)) throw error;
      const failure = this.#failureOf(error);
      logger.error({ partition: partitionDirectoryName(topic, partition), file: error.path }, failure.message);
      checkpoints.preserveEntries(topic, partition);
      return { topic, partition, topicId, failure, recoveryPoint: recoveryPoint ?? 0n };
    }
  }

  /** A full disk or too many open files do not mean that the log is corrupt. Otherwise, the broker would replace it with an empty log. */
  #failureOf(error: DiskError | CorruptLogError): KafkaError {
    if (error instanceof CorruptLogError) return error;
    if (error.isDiskFull || error.isTooManyFiles) return this.#options.host.health.handleDiskError(error, error.path);
    return new CorruptLogError(error.path, `${error.path} cannot be read: ${error.message}`);
  }

  /**
   * Makes the recovered logs and the matching checkpoints durable. If the disk is full, only logs a warning, because the recovered logs can
   * still be read.
   * @returns false if the disk is full
   */
  async saveRecovered(): Promise<boolean> {
    const { disk, clock, logger } = this.#options.host;
    try {
      if (!this.#options.clean) {
        await this.#syncRecovered();
        // Write the checkpoints before the index files, because recovery may have lowered the recovery point.
        // Recovery does not check indexes below the recovery point, so it would not notice index files that a crash has left incomplete.
        await this.#saveCheckpoints();
        await forEachInTimeSlices(clock, this.#recovered, (log) => log.syncFiles(), { parallel: 64 });
      }
      await this.#saveCheckpoints();
      // The checkpoints now match the logs, so recovery no longer needs the files of deleted and truncated segments.
      await forEachInTimeSlices(clock, this.#withDeletedSegments, (log) => removeFilesOfDeletedSegments(disk, log.directory));
      this.#recovered = [];
      this.#withDeletedSegments = [];
      return true;
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      logger.warn({}, 'the disk is full: recovered logs can be read, but their indexes and checkpoints could not be saved yet');
      return false;
    }
  }

  async #recover(directory: string, names: readonly string[], topic: string, partition: number, topicId: string): Promise<PartitionLog> {
    const { checkpoints, clean, trustsCheckpoints, hadFailure, host, configOf, createLog } = this.#options;
    const { disk, clock, logger } = host;
    const config = configOf(topic);
    const recoveryPoint = checkpoints.recoveryPoints.find(topic, partition) ?? 0n;
    const logStartOffset = checkpoints.logStartOffsets.find(topic, partition);
    const cleanedOffset = checkpoints.cleanedOffsets.find(topic, partition);
    const purgedTombstonesBefore = checkpoints.purgedTombstones.find(topic, partition) ?? 0n;
    const gaps = cleanedOffset !== undefined || isCompacted(config);
    const mayRewrite = (bytes: number) => this.#mayRewrite(bytes);
    const options = { disk, clock, logger, directory, names, config, logStartOffset, recoveryPoint, clean, hadFailure, mayRewrite, gaps };
    const recovered = await recoverLog({
      ...options,
      indexCache: host.indexCache,
      trustsCheckpoints,
      isRecoveryPointLost: checkpoints.recoveryPoints.file.wasMissing,
    });
    const log = createLog({ topic, partition, topicId, config, cleanedOffset, purgedTombstonesBefore }, recovered);
    this.#recovered.push(log);
    if (names.some(belongsToDeletedSegment)) this.#withDeletedSegments.push(log);
    return log;
  }

  #mayRewrite(bytes: number): boolean {
    if (bytes > alwaysRewrittenBytes && this.#rewrittenBytes + bytes > maxRewrittenBytes) return false;
    this.#rewrittenBytes += bytes;
    return true;
  }

  /** Restores the high watermark of a log from the checkpoint file, limited to the offsets that the log contains. */
  restoreHighWatermark(log: PartitionLog): void {
    const highWatermark = this.#options.checkpoints.highWatermarks.find(log.topic, log.partition) ?? 0n;
    const { logStartOffset, logEndOffset } = log;
    if (highWatermark > logEndOffset) {
      const offsets = { logEndOffset: String(logEndOffset), highWatermark: String(highWatermark) };
      this.#options.host.logger.warn(
        { partition: log.name, flush: log.config.flush, ...offsets },
        'committed records were lost: the log ends below the high watermark that it had before the crash',
      );
    }
    log.highWatermark = highWatermark < logStartOffset ? logStartOffset : highWatermark > logEndOffset ? logEndOffset : highWatermark;
  }

  /**
   * Fsyncs topic ids and the data directory, which may be only in the page cache if the broker was killed before. Otherwise a power failure
   * could remove partitions that are already in use (S9). Recovery has already fsynced the directories of the partitions. A saved recovery
   * point shows that the first flush has fsynced the topic id.
   */
  #syncRecovered(): Promise<void> {
    const { host, path, health, checkpoints, hadFailure } = this.#options;
    const options = { disk: host.disk, copy: hadFailure };
    return health.runDiskOperation(async () => {
      const isFlushed = ({ topic, partition }: PartitionLog) => (checkpoints.recoveryPoints.find(topic, partition) ?? 0n) > 0n;
      const unflushed = this.#recovered.filter((log) => !isFlushed(log));
      await forEachInTimeSlices(host.clock, unflushed, (log) => syncPartitionMetadata(log.directory, options));
      await host.disk.syncDirectory(path);
    });
  }

  async #saveCheckpoints(): Promise<void> {
    if (!this.#options.health.failure) await this.#options.checkpoints.save();
  }
}
