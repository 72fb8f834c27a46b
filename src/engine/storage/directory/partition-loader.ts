import { DiskError } from '#platform';
import type { KafkaError } from '#protocol';
import { syncPartitionMetadata } from '../disk/rewrite-file.ts';
import { CorruptLogError, FailedWriteError, fsync, LogDirectoryError, NoSpaceError } from '../format/errors.ts';
import { partitionDirectoryName } from '../format/file-names.ts';
import type { LogConfig } from '../format/log-config.ts';
import { createPartitionMetadata, readPartitionMetadata } from '../format/partition-metadata.ts';
import type { SavedCompaction } from '../log/log-compaction.ts';
import type { LogHost } from '../log/log-host.ts';
import type { PartitionLog, PartitionLogOptions } from '../log/partition-log.ts';
import type { Finding } from '../recovery/findings.ts';
import { inspectDeletedSegments, inspectMissingTopicId, type PartitionFiles, unreadableLog } from '../recovery/inspect-files.ts';
import type { CreatedPartition, JournalContent } from '../recovery/inspect-journal.ts';
import type { Ending } from '../recovery/last-run.ts';
import type { Owner } from '../recovery/quarantine.ts';
import { type RecoveredLog, recoverLog } from '../recovery/recover-log.ts';
import type { Repairs } from '../recovery/repairs.ts';
import type { DirectoryCheckpoints } from './directory-checkpoints.ts';

/**
 * Maximum number of bytes that recovery rewrites after a crash. The records above the recovery point are rewritten, because they may not be
 * on disk. Logs with flush=os can have many gigabytes of such records. In all other logs, these records total at most the journal size plus
 * about one second of writes.
 */
const maxRewrittenBytes = 1024 * 1024 * 1024;
/**
 * If a log has at most this many bytes above its recovery point, recovery always rewrites them. This applies to the metadata log, for
 * example.
 */
const alwaysRewrittenBytes = 1024 * 1024;

/** A partition that cannot be used, usually because its files are corrupt. */
export interface FailedPartition {
  topic: string;
  partition: number;
  topicId: string | undefined;
  /**
   * The reason for the failure. It is a {@link CorruptLogError} if the files are corrupt. After any other error, the next start may be able
   * to load the partition.
   */
  failure: KafkaError;
  /** Recovery point before the corruption: all records below this offset were on disk. */
  recoveryPoint: bigint;
}

/** The properties of a partition that are known before its log is created. */
export type PartitionProperties = Pick<PartitionLogOptions, 'topic' | 'partition' | 'topicId' | 'config'> & Partial<SavedCompaction>;

export interface PartitionLoaderOptions {
  readonly host: LogHost;
  readonly ending: Ending;
  readonly followsKafka: boolean;
  /** Whether the last run ended after a disk error. */
  readonly hadFailure: boolean;
  readonly checkpoints: DirectoryCheckpoints;
  readonly journal: JournalContent;
  readonly repairs: Repairs;
  readonly configOf: (topic: string) => LogConfig;
  readonly isStrict: (topic: string) => boolean;
  readonly createLog: (partition: PartitionProperties, recovered: RecoveredLog) => PartitionLog;
}

/** Loads the partitions of a data directory at startup: recovers each log, then makes the recovered state durable. */
export class PartitionLoader {
  readonly #options: PartitionLoaderOptions;
  /** Logs whose recovered state may not be on disk yet. */
  readonly #unsaved: PartitionLog[] = [];
  /** Problems that recovery has found, but not repaired yet. The repairs wait until the checkpoint files match the recovered logs. */
  readonly #deferred: { owner: Owner; findings: readonly Finding[] }[] = [];
  #rewrittenBytes = 0;

  constructor(options: PartitionLoaderOptions) {
    this.#options = options;
  }

  /**
   * Gives a new partition its directory and topic id again, if a power failure has lost them. The journal has the acknowledged records of
   * such a partition. Call this before {@link load}.
   * @throws LogDirectoryError if the disk is full or fails. The journal is then kept
   */
  recreate({ topic, partition, topicId }: CreatedPartition): void {
    const { ending, checkpoints, host } = this.#options;
    const { disk } = host;
    const directory = `${host.path}/${partitionDirectoryName(topic, partition)}`;
    // Skip a log with a recovery point, because its directory was durable. It was deleted or damaged, and the journal may lack records.
    if ((checkpoints.recoveryPoints.find(topic, partition) ?? 0n) > 0n) return;
    try {
      if (disk.stat(directory)) {
        if (readPartitionMetadata(disk, directory) !== undefined) return;
        const { kind } = inspectMissingTopicId({ disk, directory, names: disk.list(directory) }, ending, false);
        if (kind !== 'interruptedCreation' && kind !== 'unflushedPartition') return;
      }
    } catch (error) {
      // Leave an unreadable directory to `load`, which reports it. The journal keeps its entries for a later start.
      if (error instanceof DiskError) return;
      throw error;
    }
    try {
      disk.makeDirectory(directory);
      createPartitionMetadata(disk, directory, topicId);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      const problem = `Acknowledged records cannot be restored from the journal, because creating ${directory} failed: ${error.message}`;
      throw new LogDirectoryError(host.path, `${problem}. Fix this, and start again. Do not delete the journal.`, { cause: error });
    }
  }

  /**
   * Recovers the log of a partition at startup.
   * @returns the log, or a {@link FailedPartition} if its files cannot be used. Undefined if the partition no longer has a directory,
   * because a crash interrupted its creation
   */
  async load(topic: string, partition: number): Promise<PartitionLog | FailedPartition | undefined> {
    const { ending, checkpoints, host, repairs } = this.#options;
    const { disk } = host;
    const owner = { topic, partition };
    const directory = `${host.path}/${partitionDirectoryName(topic, partition)}`;
    const recoveryPoint = checkpoints.recoveryPoints.find(topic, partition) ?? 0n;
    let topicId: string | undefined;
    try {
      topicId = readPartitionMetadata(disk, directory);
      const files = { disk, directory, names: disk.list(directory) };
      if (topicId !== undefined) return await this.#recover(owner, topicId, files);
      await repairs.carryOut(owner, [inspectMissingTopicId(files, ending, recoveryPoint > 0n)]);
      return undefined;
    } catch (error) {
      const failure = this.#failureOf(error, directory);
      checkpoints.preserveEntries(topic, partition);
      return { topic, partition, topicId, failure, recoveryPoint };
    }
  }

  /**
   * Converts an error from loading a partition into the partition's `failure`. A full disk or a transient error must not count as
   * corruption, because the broker would replace the log with an empty log.
   */
  #failureOf(error: unknown, directory: string): KafkaError {
    const { host, repairs } = this.#options;
    if (error instanceof CorruptLogError) return error;
    if (error instanceof FailedWriteError) throw host.health.handleDiskError(error, directory);
    if (!(error instanceof DiskError)) throw error;
    if (!error.isDiskFull && !error.isTransient) return repairs.fail(unreadableLog(error));
    host.logger.error({ file: error.path }, `${directory} stays offline until the next start: ${error.message}`);
    return host.health.handleDiskError(error, error.path);
  }

  /**
   * Makes the recovered logs and the matching checkpoints durable. If the disk is full, only logs a warning, because the recovered logs can
   * still be read.
   * @returns false if the disk is full
   */
  async saveRecovered(): Promise<boolean> {
    const { host, repairs } = this.#options;
    const { clock, logger } = host;
    try {
      await clock.scheduler.forEach(this.#unsaved, (log) => log.syncFiles(), { parallel: 64 });
      await this.#saveCheckpoints();
      await clock.scheduler.forEach(this.#deferred, ({ owner, findings }) => repairs.carryOut(owner, findings));
      return true;
    } catch (error) {
      if (!(error instanceof NoSpaceError)) throw error;
      logger.warn({}, 'the disk is full: recovered logs can be read, but their indexes and checkpoints could not be saved yet');
      return false;
    }
  }

  async #recover(owner: Owner, topicId: string, files: PartitionFiles): Promise<PartitionLog> {
    const { checkpoints, ending, followsKafka, hadFailure, host, journal, repairs, configOf, isStrict, createLog } = this.#options;
    const { topic, partition } = owner;
    const { recoveryPoints, logStartOffsets, cleanedOffsets, purgedTombstones } = checkpoints;
    const config = configOf(topic);
    const cleanedOffset = cleanedOffsets.find(topic, partition);
    const evidence = {
      ...files,
      indexCache: host.indexCache,
      topicId,
      config,
      isStrict: isStrict(topic),
      now: host.clock.now(),
      ending,
      followsKafka,
      recoveryPoint: recoveryPoints.file.wasMissing ? undefined : (recoveryPoints.find(topic, partition) ?? 0n),
      logStart: logStartOffsets.file.find(topic, partition),
      hasCleanedOffset: cleanedOffset !== undefined,
      isInJournal: (offset: bigint, upTo?: bigint) => journal.contains({ topicId, partition }, offset, upTo),
      journalEpochBefore: (offset: bigint) => journal.epochBefore({ topicId, partition }, offset),
    };
    const recovered = await recoverLog(evidence, {
      carryOut: (findings) => repairs.carryOut(owner, findings),
      hadFailure,
      mayRewrite: (bytes) => this.#mayRewrite(bytes),
    });
    const purge = purgedTombstones.file.find(topic, partition);
    const purgedTombstonesBefore = purge && (purge.stamp?.topicId ?? topicId) === topicId ? purge.offset : 0n;
    const log = createLog({ topic, partition, topicId, config, cleanedOffset, purgedTombstonesBefore }, recovered);
    if (ending !== 'clean' || log.segments.hasUnsyncedChanges || log.epochs.hasUnsavedChanges) this.#unsaved.push(log);
    const findings = inspectDeletedSegments(files);
    if (findings.length > 0) this.#deferred.push({ owner, findings });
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
        'the log ends below its saved high watermark: committed records were lost, or the checkpoint is stale',
      );
    }
    log.highWatermark = highWatermark < logStartOffset ? logStartOffset : highWatermark > logEndOffset ? logEndOffset : highWatermark;
  }

  /**
   * Fsyncs the topic id files and the data directory. After the broker was killed, they may be only in the page cache. A power failure
   * could then remove partitions that are already in use (S9). Call this before the journal is deleted. Skips the partition directories,
   * which recovery has already fsynced. Also skips the topic id of a log with a saved recovery point, because its first sync has fsynced it.
   */
  async syncTopicIds(): Promise<void> {
    const { host, ending, checkpoints, hadFailure } = this.#options;
    if (ending === 'clean') return;
    const { path, health } = host;
    const options = { disk: host.disk, copy: hadFailure };
    await health.runDiskOperation(async () => {
      const isFlushed = ({ topic, partition }: PartitionLog) => (checkpoints.recoveryPoints.find(topic, partition) ?? 0n) > 0n;
      const unflushed = this.#unsaved.filter((log) => !isFlushed(log));
      await host.clock.scheduler.forEach(unflushed, (log) => syncPartitionMetadata(log.directory, options));
      await fsync(path, () => host.disk.syncDirectory(path));
    });
  }

  async #saveCheckpoints(): Promise<void> {
    if (!this.#options.host.health.failure) await this.#options.checkpoints.save();
  }
}
