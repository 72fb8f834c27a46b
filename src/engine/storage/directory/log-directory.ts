import assert from 'node:assert/strict';
import {
  background,
  type Disk,
  DiskError,
  type DiskLock,
  directoryOf,
  ignoreError,
  type Logger,
  type NameRules,
  nameRulesOf,
  sleep,
  type Timer,
} from '#platform';
import { KafkaError } from '#protocol';
import { DurationHistogram, SingleFlight } from '#util';
import { type CleanerSettings, LogCleaner } from '../cleaner/log-cleaner.ts';
import { Scrubber } from '../cleaner/scrubber.ts';
import { BackgroundWrites } from '../disk/background-writes.ts';
import { DelayedRemovals } from '../disk/delayed-removals.ts';
import { DirectoryHealth } from '../disk/directory-health.ts';
import { hasDiskFailureMarker, markDiskFailure, removeDiskFailureMarker } from '../disk/disk-failure.ts';
import { DiskMonitor } from '../disk/disk-monitor.ts';
import { Flusher } from '../durability/flusher.ts';
import { writeFormatNumber } from '../format/data-format.ts';
import { CorruptLogError, fsync, LaterEpochError, NoSpaceError, PartitionNameError } from '../format/errors.ts';
import {
  deletedPartitionDirectoryName,
  isDeletedPartitionDirectoryName,
  isMetadataTopic,
  parsePartitionDirectoryName,
  partitionDirectoryName,
} from '../format/file-names.ts';
import { defaultLogConfig, isCompacted, type LogConfig } from '../format/log-config.ts';
import { type CleanShutdown, markCleanShutdown } from '../format/marker-files.ts';
import { Journal } from '../journal/journal.ts';
import { forgetKeptEntriesOf, type JournaledPartition } from '../journal/kept-entries.ts';
import { restoreFromJournal } from '../journal/restore.ts';
import type { LogHost } from '../log/log-host.ts';
import { PartitionLog } from '../log/partition-log.ts';
import { RetentionClock } from '../log/retention-clock.ts';
import { FirstBatches } from '../producers/first-batches.ts';
import { forgetEvictedRecords } from '../read/file-batches.ts';
import { ReadAhead } from '../read/read-ahead.ts';
import { TailCache } from '../read/tail-cache.ts';
import { inspectJournal, journalAboveGap, outdatedJournal } from '../recovery/inspect-journal.ts';
import { LastRun } from '../recovery/last-run.ts';
import { defaultQuarantineBytes, journalOwner, Quarantine } from '../recovery/quarantine.ts';
import type { RecoveredLog } from '../recovery/recover-log.ts';
import { Repairs } from '../recovery/repairs.ts';
import { DamagedLogs } from '../repair/damaged-logs.ts';
import { IndexCache } from '../segment/index-file.ts';
import { DirectoryCheckpoints } from './directory-checkpoints.ts';
import { DirectoryRetention } from './directory-retention.ts';
import { lockDataDirectory } from './lock-directory.ts';
import type { CleanupOptions, HousekeepingOptions, LogDirectoryOptions } from './log-directory-options.ts';
import { type FailedPartition, PartitionLoader, type PartitionProperties } from './partition-loader.ts';
import {
  type AcceptedDamage,
  type CorruptLog,
  copyIntactBatches,
  describeSalvage,
  findUnsalvagedPartition,
  type LogSummary,
  markSalvage,
  readMarker,
  removeSegments,
  type SalvagedReplica,
  scanCorruptLog,
  stateInCheckpoints,
  stateOfOpenLog,
  undoInterruptedSalvages,
  undoSalvage,
  unmarkSalvage,
} from './salvage.ts';

const diskCheckMs = 250;
/** Interval of {@link DirectoryRetention.check}. */
const spaceCheckMs = 5000;
/** Deleted files wait for file.delete.delay.ms only while they take less than this share of the free space, and of the limit for all logs. */
const delayedShare = 0.02;
/** Interval of {@link LogDirectory.saveIdleLogs}. A log without appends for this long is saved in the background. */
const idleCheckMs = 30_000;
/** Interval of {@link LogDirectory.forgetEvictedRecords}. */
const evictionCheckMs = 60_000;
/**
 * Interval at which old blocks are evicted from the tail cache. A full block stays for one to two intervals, unless newer batches need the
 * space.
 */
const tailExpiryMs = 30_000;
/**
 * How long to pause after saving an idle log, as a multiple of the duration of the save. With this factor, saving takes at most a quarter
 * of the time.
 */
const idleSavePause = 3;

/**
 * One data directory (log.dirs) and the logs in it. The directory is locked, so that no other process can open it. The first failed write
 * or fsync takes the directory offline until the broker restarts, because data that was written earlier may be lost too. A full disk does
 * not take the directory offline.
 */
export class LogDirectory {
  readonly path: string;
  /** How long the fsyncs of the journal and of the logs took. */
  readonly syncTimes = new DurationHistogram();
  readonly monitor: DiskMonitor;
  readonly retentionClock: RetentionClock;
  readonly retention: DirectoryRetention;
  readonly scrubber: Scrubber;
  readonly damagedLogs: DamagedLogs;
  readonly quarantine: Quarantine;
  readonly nameRules: NameRules;
  readonly #options: LogDirectoryOptions;
  readonly #config: LogConfig;
  readonly #logger: Logger;
  readonly #lock: DiskLock;
  readonly #host: LogHost;
  readonly #health: DirectoryHealth;
  readonly #partitions = new Map<string, PartitionLog>();
  /** The logs that have been used. Periodic tasks skip all other logs. */
  readonly #usedLogs = new Set<PartitionLog>();
  readonly #addUsedLog = (log: PartitionLog) => void this.#usedLogs.add(log);
  readonly #failed = new Map<string, FailedPartition>();
  /** Maps a lowercase partition name to its actual spelling, for all open and failed partitions. Used only on a case-insensitive disk. */
  readonly #spellings = new Map<string, string>();
  readonly #missingOffsets = new WeakMap<PartitionLog, string>();
  /** Names of the partitions that were corrupt at startup. */
  readonly #failedAtStartup = new Set<string>();
  /** The new logs that have replaced logs that were corrupt at startup. */
  readonly #replacements: JournaledPartition[] = [];
  readonly #replacementUpdate = new SingleFlight(() =>
    this.#health.runDiskOperation(() => forgetKeptEntriesOf(this.#replacements, this.#host.disk, this.path)),
  );
  /** Pending renames of deleted partition directories, keyed by lowercase directory name. An entry stays until the new name is on disk. */
  readonly #renaming = new Map<string, Promise<void>>();
  readonly #removals: DelayedRemovals;
  readonly #checkpoints: DirectoryCheckpoints;
  readonly #directorySync = new SingleFlight(() => this.#syncDirectory());
  readonly #idleSaving = new SingleFlight(() => this.saveIdleLogs());
  readonly #evictionCheck = new SingleFlight(() => this.forgetEvictedRecords());
  readonly #cleaner: LogCleaner;
  readonly #journal: Journal | undefined;
  readonly #writes: BackgroundWrites;
  #timers: Timer[] = [];
  #isClosing = false;
  #closed = false;
  /** Set when the directory is loaded. */
  #lastRun!: LastRun;

  private constructor(options: LogDirectoryOptions, lock: DiskLock) {
    const { disk, clock, log, random } = options.platform;
    this.#options = options;
    this.path = options.path;
    this.#config = { ...defaultLogConfig, ...options.config };
    this.#lock = lock;
    this.nameRules = nameRulesOf(disk, options.path);
    this.#logger = log.child({ logDirectory: options.path });
    this.retentionClock = new RetentionClock(clock, this.#logger);
    this.monitor = new DiskMonitor({
      disk,
      path: this.path,
      clock,
      random,
      logger: this.#logger,
      unwrittenBytes: () => this.#writes.unwrittenBytes,
    });
    this.#health = new DirectoryHealth({
      path: this.path,
      logger: this.#logger,
      full: () => this.monitor.reportDiskFull(),
      failed: (failure) => {
        this.#stopWriting(failure);
        markDiskFailure(disk, this.path);
      },
    });
    const handleError = (error: unknown) => this.#health.handleDiskError(error, this.path);
    this.retention = new DirectoryRetention({
      host: { clock, health: this.#health, monitor: this.monitor, logger: this.#logger, retentionClock: this.retentionClock },
      logs: this.#usedLogs,
      maxProducers: options.maxProducers ?? Number.POSITIVE_INFINITY,
    });
    this.#removals = new DelayedRemovals({ disk, clock, maxBytes: () => this.#maxDelayedBytes() });
    this.monitor.onChange(() => {
      if (this.monitor.isFull) this.#removals.removeNow();
    });
    this.quarantine = new Quarantine({
      disk,
      clock,
      random,
      logger: this.#logger,
      path: this.path,
      maxBytes: options.quarantineBytes ?? defaultQuarantineBytes,
      remove: (path) => this.#removeDirectoryLater(path.slice(this.path.length + 1), 0),
    });
    this.#checkpoints = new DirectoryCheckpoints({
      disk,
      clock,
      path: this.path,
      logs: () => [...this.#usedLogs],
      runDiskOperation: (act) => this.#health.runDiskOperation(() => this.monitor.trackSync(act, 'checkpoint')),
    });
    const { syncTimes } = this;
    const configuredBytes = options.journalFileBytes ?? 0;
    const fileBytes = Math.min(configuredBytes, Math.floor((disk.totalBytes(this.path) ?? Number.POSITIVE_INFINITY) / 64));
    const track = (sync: () => Promise<void>) => this.monitor.trackSync(sync);
    if (fileBytes > 0)
      this.#journal = new Journal({ disk, clock, directory: this.path, fileBytes, configuredBytes, syncTimes, track, handleError });
    const cacheBytes = options.tailCacheBytes ?? 64 * 1024 * 1024;
    const readAheadBytes = cacheBytes / 8;
    const indexBytes = cacheBytes / 16;
    this.#writes = new BackgroundWrites({
      clock,
      maxBytes: cacheBytes / 2,
      hasSpace: () => this.monitor.hasAmpleSpace,
      hasSpaceFor: (bytes) => this.monitor.hasSpaceFor(bytes),
      failed: handleError,
    });
    const damagedLogs = new Set<PartitionLog>();
    this.#host = {
      damagedLogs,
      disk,
      clock,
      random,
      path: this.path,
      logger: this.#logger,
      retentionClock: this.retentionClock,
      sizeLimits: this.retention,
      health: this.#health,
      monitor: this.monitor,
      checkpoints: this.#checkpoints,
      removals: this.#removals,
      quarantine: this.quarantine,
      writes: this.#writes,
      flusher: new Flusher({
        clock,
        syncTimes,
        journal: this.#journal,
        maxJournalAppendBytes: options.maxJournalAppendBytes ?? Number.POSITIVE_INFINITY,
        parallelSyncs: options.parallelSyncs ?? 4,
        saveCheckpoints: () => this.#checkpoints.saveBeforeTruncation(),
        saveRecoveryPoints: () => this.#checkpoints.recoveryPoints.save(),
      }),
      cache: new TailCache(cacheBytes - readAheadBytes - indexBytes),
      readAhead: new ReadAhead(clock, readAheadBytes),
      indexCache: new IndexCache(indexBytes),
      decompression: options.decompression,
      savesRecentBatches: options.isMigration ?? false,
      hasBucket: options.hasBucket ?? false,
      firstBatches: new FirstBatches(),
      syncDataDirectory: () => this.#directorySync.run(),
    };
    this.#cleaner = new LogCleaner(this.#host, () => [...this.#usedLogs]);
    this.damagedLogs = new DamagedLogs(this.#host, this.#cleaner, damagedLogs);
    this.scrubber = new Scrubber({ clock, logger: this.#logger, logs: () => [...this.#usedLogs] });
  }

  /**
   * Opens a data directory, or creates it. Locks it, deletes the clean shutdown marker, and loads all partitions. A corrupt partition does
   * not prevent other partitions from loading; see {@link failedPartitions}.
   * @throws UnknownFormatError; LogDirectoryError if another process has locked the directory
   */
  static async open(options: LogDirectoryOptions): Promise<LogDirectory> {
    await makeDirectoryDurably(options.platform.disk, options.path);
    const lock = lockDataDirectory(options.platform.disk, options.path);
    const directory = new LogDirectory(options, lock);
    try {
      await directory.#load();
      return directory;
    } catch (error) {
      directory.halt();
      throw error;
    }
  }

  /** 'offline' after a failed write or fsync. While the data directory is offline, all reads and writes fail. */
  get state(): 'online' | 'offline' {
    return this.#health.failure ? 'offline' : 'online';
  }

  /** The error that took the data directory offline; undefined while it is online. */
  get offlineReason(): KafkaError | undefined {
    return this.#health.failure;
  }

  /** Memory that the offset indexes and time indexes of all logs use now. */
  get indexMemoryBytes(): number {
    let bytes = 0;
    for (const log of this.#usedLogs) for (const segment of log.segments.list) bytes += segment.indexMemoryBytes;
    return bytes;
  }

  /** Broker epoch that the last clean shutdown has stored; undefined if the last shutdown was unclean. */
  get lastCleanShutdown(): { brokerEpoch: bigint } | undefined {
    return this.#lastRun.ending === 'clean' ? { brokerEpoch: this.#lastRun.cleanEpoch } : undefined;
  }

  /**
   * Broker epoch of the last run in this directory, even if that run crashed. It is -1n if unknown, and 0n if any partition may have lost
   * records. If the broker has since registered with a higher epoch, the directory is stale.
   */
  get lastBrokerEpoch(): bigint {
    return this.#lastRun.marker.brokerEpoch;
  }

  /** Ids of the broker's incarnations since {@link lastBrokerEpoch} was stored, including the current incarnation. */
  get laterIncarnationIds(): readonly string[] {
    return this.#lastRun.marker.laterIncarnationIds;
  }

  /**
   * The partitions that may have lost acknowledged records, according to recovery. They stay in this list until the broker's next
   * registration.
   */
  get lostPartitions(): readonly { readonly topic: string; readonly partition: number }[] {
    return this.#lastRun.lostPartitions;
  }

  /** Saves the epoch of a new registration for {@link lastBrokerEpoch}, in the background. */
  saveBrokerEpoch(brokerEpoch: bigint): void {
    if (this.#isClosing) return;
    // If this save fails, `runDiskOperation` takes the data directory offline.
    const save = async () => this.#lastRun.saveRegistration(brokerEpoch);
    background(this.#health.runDiskOperation(save), this.#logger, 'save the broker epoch', 'debug');
  }

  /** Registers a callback for when the data directory goes offline. It is called at most once. */
  onOffline(callback: (error: KafkaError) => void): void {
    this.#health.onOffline(callback);
  }

  partition(topic: string, partition: number): PartitionLog | undefined {
    return this.#partitions.get(partitionDirectoryName(topic, partition));
  }

  /** The logs of all partitions, except those in {@link failedPartitions}. */
  partitions(): PartitionLog[] {
    return [...this.#partitions.values()];
  }

  /**
   * Partitions whose files were corrupt at startup. To replace a corrupt log with a new one, call {@link renameToStray} first. To delete
   * the corrupt files, call {@link deletePartition}.
   */
  failedPartitions(): FailedPartition[] {
    return [...this.#failed.values()];
  }

  /** Finds a corrupt partition in {@link failedPartitions}; undefined if the partition is not corrupt. */
  failedPartition(topic: string, partition: number): FailedPartition | undefined {
    return this.#failed.get(partitionDirectoryName(topic, partition));
  }

  /**
   * Finds an existing partition whose name differs from the given name only in case. Such names collide only on a case-insensitive disk.
   */
  collidingPartition(topic: string, partition: number): PartitionLog | FailedPartition | undefined {
    const name = partitionDirectoryName(topic, partition);
    const other = this.#spellings.get(name.toLowerCase()) ?? name;
    return other === name ? undefined : (this.#partitions.get(other) ?? this.#failed.get(other));
  }

  /**
   * Describes an unexpected offset gap that recovery has found in a log; undefined if there is none. Gaps from compaction do not count. The
   * log is still usable, but another replica may have the missing records.
   */
  findMissingOffsets(log: PartitionLog): string | undefined {
    return this.#missingOffsets.get(log) ?? log.segments.list.find(({ damage }) => damage.missing)?.damage.missing?.fault;
  }

  /**
   * Creates the empty log of a partition. No files are created until the first append. After a restart, the broker recreates an unused
   * partition from the metadata.
   * @throws KafkaError INVALID_TOPIC_EXCEPTION, TOPIC_ALREADY_EXISTS or KAFKA_STORAGE_ERROR
   * @throws {@link NoSpaceError} if the disk is full
   * @throws {@link PartitionNameError} if the disk cannot store a partition with this name
   */
  async createPartition(topic: string, partition: number, topicId: string, config?: LogConfig): Promise<PartitionLog> {
    this.#health.assertOnline();
    const name = partitionDirectoryName(topic, partition);
    if (parsePartitionDirectoryName(name) === undefined) throw new KafkaError('INVALID_TOPIC_EXCEPTION');
    this.#assertStorable(topic, partition);
    await this.#renaming.get(name.toLowerCase());
    await this.#journal?.commitDeletions();
    const failed = this.#failed.get(name);
    if (failed) throw failed.failure;
    const path = `${this.path}/${name}`;
    if (this.#partitions.has(name)) throw new KafkaError('TOPIC_ALREADY_EXISTS', `the partition directory ${path} already exists`);
    if (this.#failedAtStartup.has(name)) {
      this.#replacements.push({ topicId, partition });
      await this.#replacementUpdate.run();
    }
    let log: PartitionLog | undefined;
    try {
      await this.#checkpoints.removePartition(topic, partition);
      await this.#host.clock.scheduler.pause();
      // Check again, because a partition whose name differs only in case may have been created in the meantime.
      this.#assertStorable(topic, partition);
      const logConfig = config ?? this.#configOf(topic);
      log = this.#createLog({ topic, partition, topicId, config: logConfig });
      // The metadata log must be durable before the broker takes part in Raft.
      if (log.strict) await log.createFiles();
      this.#partitions.set(name, log);
      this.#rememberSpelling(name);
      // Save on disk that the log may have offset gaps, before it gets its first gap. Otherwise recovery could report the gaps as lost
      // records.
      if (isCompacted(logConfig)) await log.compaction.allowOffsetGaps();
      return log;
    } catch (error) {
      if (log) this.#drop(name, log);
      const failure = error instanceof KafkaError ? error : this.#health.handleDiskError(error, path);
      if (!this.#health.failure && log?.segments.hasFiles) this.#host.disk.removeDirectory(path);
      throw failure;
    }
  }

  /**
   * Deletes a partition. Renames its directory immediately. Removes the renamed directory after file.delete.delay.ms, even if the broker
   * restarts in the meantime. The deletion is durable when the promise resolves.
   */
  async deletePartition(topic: string, partition: number): Promise<void> {
    this.#health.assertOnline();
    const name = partitionDirectoryName(topic, partition);
    const log = this.#partitions.get(name);
    if (log || this.#failed.has(name)) {
      const deleted = deletedPartitionDirectoryName(topic, partition, this.#host.random.bytes(16).toString('hex'));
      const hasFiles = log?.segments.hasFiles ?? true;
      await this.#closeAndRename(topic, partition, deleted);
      if (hasFiles)
        this.#removeDirectoryLater(deleted, log?.config.fileDeleteDelayMs ?? this.#config.fileDeleteDelayMs, log?.segments.size);
      this.quarantine.removeItemsOf(name);
    } else {
      await this.#renaming.get(name.toLowerCase());
    }
  }

  /**
   * Renames the directory of a corrupt partition to `-stray`, so that {@link createPartition} can create an empty log in its place. See
   * {@link Quarantine}. The rename is durable when the promise resolves.
   * @param found the error that describes the corruption. Omit it if {@link failedPartitions} or the log's `failure` already has this error
   * @param evidence whether the log has committed records that its leader lacks
   * @returns the new path
   */
  async renameToStray(topic: string, partition: number, found?: KafkaError, evidence = { isLoss: false }): Promise<string> {
    this.#health.assertOnline();
    const name = partitionDirectoryName(topic, partition);
    const failure = this.#partitions.get(name)?.failure ?? this.#failed.get(name)?.failure ?? found;
    assert(failure, `${this.path}/${name} cannot be renamed to -stray, because its log is not corrupt`);
    const { topicId } = this.#partitions.get(name) ?? this.#failed.get(name) ?? {};
    const stray = this.quarantine.nameFor({ topic, partition });
    // Remove the salvage marker first, because the next start would otherwise put the corrupt log back.
    if (readMarker(this.#host.disk, `${this.path}/${name}`))
      await this.#health.runDiskOperation(() => unmarkSalvage(this.#host.disk, `${this.path}/${name}`));
    await this.#closeAndRename(topic, partition, stray);
    // Records of a leader epoch that the metadata lacks show that the cluster has lost a part of its history.
    const hasLaterEpoch = failure instanceof LaterEpochError;
    if ((hasLaterEpoch || !(failure instanceof CorruptLogError)) && topic !== '__cluster_metadata')
      this.quarantine.mark(`${this.path}/${stray}`, { keptFor: topicId ?? '', isLoss: evidence.isLoss || hasLaterEpoch });
    return this.quarantine.added(`${this.path}/${stray}`, failure.message).path;
  }

  /**
   * Reads the files of a corrupt partition, and returns what {@link salvagePartition} would keep.
   * @throws KafkaError KAFKA_STORAGE_ERROR if a file cannot be read
   */
  async scanCorruptPartition(replica: SalvagedReplica): Promise<LogSummary> {
    return (await scanCorruptLog(this.#corruptLogOf(replica))).summary;
  }

  /**
   * Replaces the log of a corrupt partition with a copy of its intact batches, and quarantines the damaged segments. Nobody may use the
   * partition until the promise settles. After an error, the partition has its corrupt log again.
   * @throws KafkaError INVALID_REQUEST if the damage differs from `accepted`, the damage that the operator has accepted;
   * KAFKA_STORAGE_ERROR
   */
  async salvagePartition(replica: SalvagedReplica, config: LogConfig, accepted: AcceptedDamage): Promise<void> {
    const { topic, partition, topicId } = replica;
    const { disk } = this.#host;
    const name = partitionDirectoryName(topic, partition);
    const corrupt = this.#corruptLogOf(replica);
    const stray = this.quarantine.nameFor(replica);
    const directory = `${this.path}/${stray}`;
    await this.#health.runDiskOperation(() => markSalvage(corrupt));
    await this.#closeAndRename(topic, partition, stray);
    let copiedSegments: readonly bigint[];
    try {
      const copy = await this.createPartition(topic, partition, topicId, config);
      copiedSegments = await copyIntactBatches({ ...corrupt, directory }, copy, accepted);
      await this.checkpoint();
      await this.#health.runDiskOperation(() => unmarkSalvage(disk, directory));
    } catch (error) {
      // Undo the salvage now. If the data directory is closed or offline, the next start undoes it.
      if (!this.#isClosing && !this.#health.failure) {
        const copy = this.#partitions.get(name);
        if (copy) this.#drop(name, copy);
        await this.#health.runDiskOperation(() => undoSalvage(disk, this.path, stray));
        this.#failed.set(name, findUnsalvagedPartition(disk, corrupt.directory)!);
        this.#rememberSpelling(name);
        copy?.deleted();
      }
      throw error;
    }
    await this.#health.runDiskOperation(() => removeSegments(disk, directory, copiedSegments));
    this.quarantine.added(directory, describeSalvage(accepted));
  }

  #corruptLogOf(replica: SalvagedReplica): CorruptLog {
    const { disk, clock } = this.#host;
    const name = partitionDirectoryName(replica.topic, replica.partition);
    const log = this.#partitions.get(name);
    const directory = `${this.path}/${name}`;
    const state = log ? stateOfOpenLog(log) : (readMarker(disk, directory) ?? stateInCheckpoints(this.#checkpoints, replica));
    return { ...state, ...replica, disk, clock, dataDirectory: this.path, directory };
  }

  /** Starts the periodic tasks that delete no records: checkpoints, monitoring the disk, and expiring caches. */
  startHousekeeping({ checkpointMs = 1000, scrubber }: HousekeepingOptions = {}): void {
    if (scrubber) void this.scrubber.run(scrubber);
    const { clock } = this.#host;
    // DirectoryHealth reports disk errors, so they are logged here only at level debug.
    const inBackground = (work: Promise<void>, what: string) => background(work, this.#logger, what, 'debug');
    this.#timers.push(
      clock.every(checkpointMs, () => inBackground(this.checkpoint(), 'save the checkpoints')),
      clock.every(diskCheckMs, () => {
        this.monitor.check();
        this.#removals.checkSize();
      }),
      clock.every(diskCheckMs, () => this.#host.readAhead.expire()),
      clock.every(tailExpiryMs, () => this.#host.cache.expire()),
      clock.every(idleCheckMs, () => inBackground(this.#idleSaving.run(), 'save idle logs')),
      clock.every(evictionCheckMs, () => inBackground(this.#evictionCheck.run(), 'check the page cache')),
    );
    this.monitor.check();
  }

  /**
   * Starts retention and compaction. Call this only when each log has the current configs of its topic. A log that was loaded at startup
   * has the broker's defaults until then, which may delete records that its topic keeps.
   */
  startCleanup({ retentionCheckMs = 300_000, cleaner }: CleanupOptions = {}): void {
    if (this.#isClosing || this.#health.failure) return;
    if (cleaner) void this.#cleaner.run(cleaner);
    const { clock } = this.#host;
    this.#timers.push(
      clock.every(retentionCheckMs, () => void this.applyRetention()),
      clock.every(spaceCheckMs, () => void this.retention.check()),
    );
    this.retention.start();
  }

  /** Applies retention now; see {@link DirectoryRetention.applyToAll}. */
  applyRetention(): Promise<void> {
    return this.retention.applyToAll();
  }

  /**
   * Saves idle logs in advance, so that a clean shutdown only has to save recently written logs. A log is idle if it has had no new records
   * since the last call. Its files are fsynced, one log at a time.
   */
  async saveIdleLogs(): Promise<void> {
    const { clock } = this.#host;
    const { scheduler } = clock;
    for (const log of [...this.#usedLogs]) {
      await scheduler.pause();
      if (this.#health.failure || this.#isClosing || this.monitor.isFull) return;
      const startedAt = clock.monotonic();
      if (await log.saveIfIdle()) await sleep(clock, idleSavePause * (clock.monotonic() - startedAt));
    }
  }

  /** Marks records that were evicted from the page cache as unverified, in all logs. See {@link forgetEvictedRecords}. */
  async forgetEvictedRecords(): Promise<void> {
    const { scheduler } = this.#host.clock;
    for (const log of [...this.#usedLogs]) {
      await scheduler.pause();
      if (this.#health.failure || this.#isClosing) return;
      await forgetEvictedRecords(log.segments, scheduler);
    }
  }

  /** Compacts logs until none exceeds min.cleanable.dirty.ratio or max.compaction.lag.ms. */
  async clean(settings?: Partial<CleanerSettings>): Promise<void> {
    while (!this.#health.failure && !this.#closed && (await this.#cleaner.cleanDirtiestLog(settings)));
  }

  /** Writes the checkpoint files whose offsets have changed: recovery points, log start offsets, high watermarks and cleaned offsets. */
  async checkpoint(): Promise<void> {
    if (this.#health.failure || this.#closed) return;
    if (this.#lastRun.hasUnsavedMarker) await this.#health.runDiskOperation(() => this.#lastRun.saveMarkerAgain());
    await this.#checkpoints.save();
  }

  /**
   * Closes the data directory: flushes all logs and releases the lock. Writes the clean shutdown marker, unless there was an error or a log
   * is corrupt.
   * @param options.brokerEpoch is stored in the marker (KIP-966). If the broker has not registered, the marker keeps its previous epoch
   */
  async close({ brokerEpoch = -1n }: { brokerEpoch?: bigint } = {}): Promise<void> {
    if (this.#closed) return;
    this.#isClosing = true;
    this.#stopTimers();
    await Promise.all([this.#cleaner.stop(), this.#removals.stop()]);
    this.monitor.close();
    try {
      if (!this.#health.failure) await this.#saveAll(brokerEpoch >= 0n ? { brokerEpoch } : this.#lastRun.shutdownWithoutRegistration);
    } catch (error) {
      const failure = error instanceof KafkaError ? error : this.#health.handleDiskError(error, this.path);
      if (!(failure instanceof NoSpaceError)) throw failure;
      // The disk is full, but all flushed records are on disk. The next start recovers the logs, as after a crash.
      this.#logger.warn(
        { error: failure.message },
        'the disk is full: could not save checkpoints and the clean shutdown marker. No acknowledged record is lost; the next start recovers the logs',
      );
    } finally {
      await this.#writes.stop();
      this.halt();
    }
  }

  async #saveAll(shutdown: CleanShutdown): Promise<void> {
    const logs = this.partitions();
    let isIntact = this.#failed.size === 0;
    await this.checkpoint();
    // Close all logs even if one fails. On a full disk, closing the other logs may still succeed.
    const failures: unknown[] = [];
    const close = (log: PartitionLog) => {
      if (log.failure) isIntact = false;
      return log.close().catch((error) => failures.push(error));
    };
    await this.#host.clock.scheduler.forEach(logs, close, { parallel: 64 });
    if (failures.length > 0) throw failures[0];
    await this.checkpoint();
    await this.#directorySync.run();
    // Keep the journal if a log is corrupt. Such a log was not flushed, so the next start may need its records from the journal.
    if (!isIntact || this.#health.failure) return;
    await this.#journal?.remove();
    await markCleanShutdown(this.#host.disk, this.path, shutdown);
  }

  /** Closes the data directory without writing anything, like a crash, and releases the lock. */
  halt(): void {
    if (this.#closed) return;
    this.#isClosing = true;
    this.#closed = true;
    const error = new KafkaError('KAFKA_STORAGE_ERROR', `The data directory ${this.path} is closed`);
    this.#stopWriting(error);
    for (const log of this.#partitions.values()) log.halt();
    this.#health.close(error);
    this.#lock.release();
  }

  async #load(): Promise<void> {
    const { disk, clock } = this.#host;
    const started = clock.monotonic();
    await undoInterruptedSalvages(disk, this.path);
    const { path, quarantine } = this;
    const logger = this.#logger;
    const { incarnationId, isMigration, isStrict = isMetadataTopic } = this.#options;
    const { file } = this.#checkpoints.recoveryPoints;
    const recoveryPoints = file.wasMissing ? undefined : [...file.entriesAtStartup];
    const lastRun = new LastRun({ disk, path, recoveryPoints, isStrict, incarnationId, isMigration, isCopy: this.#lock.isCopyOfLocked });
    this.#lastRun = lastRun;
    await lastRun.startRecovery();
    // Write the format file after the run marker, because the marker must record whether the format file was missing.
    await writeFormatNumber(disk, path);
    quarantine.load();
    const repairs = new Repairs({ disk, logger, quarantine, lastRun });
    const journal = await inspectJournal(disk, clock, path);
    await repairs.carryOut(journalOwner, [...lastRun.findings, ...journal.findings]);
    const hadFailure = hasDiskFailureMarker(disk, path);
    if (hadFailure) logger.warn({}, 'the last run ended after a disk error: replacing all files that may not be on disk');
    const loader = new PartitionLoader({
      host: this.#host,
      ending: lastRun.ending,
      followsKafka: lastRun.followsKafka,
      hadFailure,
      checkpoints: this.#checkpoints,
      journal,
      repairs,
      configOf: (topic) => this.#configOf(topic),
      isStrict,
      createLog: (partition, recovered) => this.#createLog(partition, recovered),
    });
    await clock.scheduler.forEach(journal.createdPartitions, (partition) => loader.recreate(partition));
    await clock.scheduler.forEach(disk.list(path), (name) => this.#loadEntry(name, loader));
    await loader.syncTopicIds();
    const logs = this.partitions();
    this.monitor.measureFreeSpace();
    await restoreFromJournal({
      disk,
      clock,
      logger,
      directory: path,
      logs,
      failed: this.failedPartitions(),
      quarantineOutdated: (file, logName) => repairs.carryOut(journalOwner, [outdatedJournal(file, logName)]),
      quarantineAboveGap: (file, log) => repairs.carryOut(log, [journalAboveGap(file, log)]),
      hasLostRecords: (logName) => lastRun.isLost(logName),
    });
    await clock.scheduler.forEach(logs, (log) => loader.restoreHighWatermark(log));
    if (await loader.saveRecovered()) await this.#lastRun.finishRecovery();
    // Keep the disk failure marker while any log is unreadable, because the next start may still have to rewrite the records of that log.
    if (hadFailure && this.#failed.size === 0) removeDiskFailureMarker(disk, this.path);
    this.#journal?.start();
    const ms = Math.round(clock.monotonic() - started);
    this.#logger.info(
      { partitions: this.#partitions.size, failed: this.#failed.size, clean: lastRun.ending === 'clean', ms },
      'data directory loaded',
    );
  }

  async #loadEntry(name: string, loader: PartitionLoader): Promise<void> {
    const { disk } = this.#host;
    const path = `${this.path}/${name}`;
    if (disk.stat(path)?.kind !== 'directory') {
      if (name.endsWith('.tmp')) disk.remove(path);
      return;
    }
    if (isDeletedPartitionDirectoryName(name)) this.#removeDirectoryLater(name, this.#config.fileDeleteDelayMs);
    const parsed = parsePartitionDirectoryName(name);
    if (!parsed) return;
    const loaded = findUnsalvagedPartition(disk, path) ?? (await loader.load(parsed.topic, parsed.partition));
    this.#rememberSpelling(name);
    if (loaded instanceof PartitionLog) this.#partitions.set(name, loaded);
    else if (loaded) {
      this.#failed.set(name, loaded);
      this.#failedAtStartup.add(name);
    }
  }

  #rememberSpelling(name: string): void {
    if (this.nameRules.ignoresCase) this.#spellings.set(name.toLowerCase(), name);
  }

  #assertStorable(topic: string, partition: number): void {
    const name = partitionDirectoryName(topic, partition);
    const other = this.collidingPartition(topic, partition);
    if (other === undefined && this.nameRules.canStore(name)) return;
    const reason = other ? `ignores case, and already has ${other.topic}-${partition}` : 'reserves this name for a device';
    throw new PartitionNameError(
      `cannot store ${name}, because the disk of ${this.path} ${reason}. Use another topic name, or move the replica to a broker with another disk`,
    );
  }

  #createLog(partition: PartitionProperties, recovered?: RecoveredLog): PartitionLog {
    const strict = (this.#options.isStrict ?? isMetadataTopic)(partition.topic);
    const usesReserve = strict || this.#options.usesReserve?.(partition.topic) === true;
    const { cleanedOffset, purgedTombstonesBefore = 0n } = partition;
    const options = { ...partition, host: this.#host, strict, usesReserve, used: this.#addUsedLog };
    const log = new PartitionLog(options, recovered && { ...recovered, cleanedOffset, purgedTombstonesBefore });
    const missing = recovered?.findings.find(({ kind, isDamagedRange }) => kind === 'missingOffsets' && !isDamagedRange);
    if (missing) this.#missingOffsets.set(log, missing.detail);
    return log;
  }

  #configOf(topic: string): LogConfig {
    return this.#options.configFor?.(topic) ?? this.#config;
  }

  #drop(name: string, log: PartitionLog): void {
    log.halt();
    this.#partitions.delete(name);
    this.#usedLogs.delete(log);
  }

  /**
   * Closes the log of a partition and renames its directory. Durable when the promise resolves. If the disk has no space for the new name,
   * the log stays open, so that the caller can try again.
   */
  async #closeAndRename(topic: string, partition: number, newName: string): Promise<void> {
    const name = partitionDirectoryName(topic, partition);
    const log = this.#partitions.get(name);
    const hasFiles = log?.segments.hasFiles ?? true;
    if (hasFiles) this.#rename(name, newName);
    if (log) this.#drop(name, log);
    this.#failed.delete(name);
    const folded = name.toLowerCase();
    this.#spellings.delete(folded);
    this.#checkpoints.stopPreservingEntries(topic, partition);
    if (!hasFiles) return;
    const renaming = this.#directorySync
      .run()
      .then(() => {
        log?.deleted();
        // Commit the deletion, or recovery would create the partition again from its creation entry. On a full disk, the next commit does.
        return this.#journal?.commitDeletions().catch(ignoreError);
      })
      .finally(() => {
        if (this.#renaming.get(folded) === renaming) this.#renaming.delete(folded);
      });
    this.#renaming.set(folded, renaming);
    await renaming;
  }

  /** Renames a partition directory, without an fsync. @throws KafkaError KAFKA_STORAGE_ERROR */
  #rename(name: string, newName: string): void {
    const rename = () => this.#host.disk.rename(`${this.path}/${name}`, `${this.path}/${newName}`);
    try {
      rename();
    } catch (error) {
      const failure = this.#health.handleDiskError(error, this.path);
      if (!(failure instanceof NoSpaceError)) throw failure;
      // Retry the rename, because deleting a topic must work on a full disk. DiskMonitor has just deleted the ballast file (a file that
      // reserves space), so there may be enough space now.
      try {
        rename();
      } catch (retryError) {
        throw this.#health.handleDiskError(retryError, this.path);
      }
    }
  }

  #syncDirectory(): Promise<void> {
    const sync = () => this.#host.disk.syncDirectory(this.path);
    return this.#health.runDiskOperation(() => this.monitor.trackSync(() => fsync(this.path, sync)));
  }

  #removeDirectoryLater(name: string, delayMs: number, bytes = 0): void {
    const failed = (error: unknown) =>
      this.#logger.warn(
        { directory: name, error: String(error) },
        'could not remove the directory of a deleted partition: will retry when the broker restarts',
      );
    this.#removals.add({ path: `${this.path}/${name}`, delayMs: this.monitor.isFull ? 0 : delayMs, bytes, failed });
  }

  #maxDelayedBytes(): number {
    const { freeBytes } = this.monitor.status;
    const limits = [freeBytes, this.retention.totalBytes].map((bytes) => bytes ?? Number.POSITIVE_INFINITY);
    return this.monitor.needsSpace ? 0 : delayedShare * Math.min(...limits);
  }

  #stopWriting(reason: KafkaError): void {
    this.#stopTimers();
    this.#host.flusher.fail(reason);
    void this.#writes.stop();
  }

  #stopTimers(): void {
    for (const timer of this.#timers.splice(0)) timer.cancel();
    this.scrubber.stop();
    this.retention.stop();
    void this.#removals.stop();
  }
}

/**
 * Creates the data directory and its parent directories, and fsyncs them. Also fsyncs existing parent directories, because a broker that
 * was killed may have created them without an fsync. Skips parent directories that the broker has no permission to open.
 */
async function makeDirectoryDurably(disk: Disk, path: string): Promise<void> {
  disk.makeDirectory(path);
  for (let parent = directoryOf(path); ; parent = directoryOf(parent)) {
    await disk.syncDirectory(parent).catch((error: unknown) => {
      if (!(error instanceof DiskError && (error.code === 'EACCES' || error.code === 'EPERM'))) throw error;
    });
    if (directoryOf(parent) === parent) return;
  }
}
