import { backoffMs, backoffs, type Clock, type Disk, type Timer } from '#platform';
import type { KafkaError } from '#protocol';
import { awaitLater, type DurationHistogram } from '#util';
import type { NoSpaceError } from '../format/errors.ts';
import { ownFiles } from '../format/own-files.ts';
import { creationEntry, creationEntryBytes, entriesOf, FrameBuilder } from './frame.ts';
import { type JournaledLog, JournalFile, minGrowthBytes } from './journal-file.ts';
import { removeJournal } from './read-journal.ts';

/**
 * Number of logs that are fsynced at the same time before a journal file is overwritten. A higher number would delay the fsyncs of the
 * journal.
 */
const parallelSyncs = 2;
/**
 * Maximum size of an append that goes into the journal. Larger ones are fsynced in the log file, because writing them twice would block the
 * event loop for too long.
 */
const maxRecordsBytes = 4 * 1024 * 1024;
/** A frame of this size is committed even if nobody waits for it. */
const largeFrameBytes = 1024 * 1024;
/** Maximum size of a frame. A frame reaches this size only if the disk is slower than the producers, and then accepts no more records. */
const maxFrameBytes = 8 * 1024 * 1024;
/**
 * Delay before large frame buffers are freed. Even under load, the journal is briefly idle between commits. Without the delay, it would
 * free and allocate the buffers for each commit.
 */
const shrinkDelayMs = 1000;
/**
 * Minimum size of the active journal file before the journal switches files, as a fraction of `log.journal.file.bytes`. By default, this
 * minimum is 64 MiB. On a small volume, the journal may switch earlier.
 */
const minFileShare = 1 / 4;
/**
 * How much the active journal file may grow for each log that has records in it, as a share of `log.journal.file.bytes`. By default, this
 * is 1 MiB per log. With many logs, the journal thus switches files less often. A switch costs one fsync per log.
 */
const fileSharePerLog = 1 / 256;

export interface JournalOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** Path of the data directory. */
  readonly directory: string;
  /** Maximum size of each file. */
  readonly fileBytes: number;
  /** The configured value of `log.journal.file.bytes`. On a small volume, `fileBytes` is reduced below this value. */
  readonly configuredBytes: number;
  /** Runs an fsync, and detects if the disk hangs. */
  readonly track: (sync: () => Promise<void>) => Promise<void>;
  /** Receives the duration of each fsync. */
  readonly syncTimes: DurationHistogram;
  /** Called when an operation has failed. Returns the error for callers that wait for the journal. */
  readonly handleError: (error: unknown) => KafkaError;
}

/** Callers that wait for the same fsync. */
interface Waiting {
  readonly promise: Promise<void>;
  readonly resolve: () => void;
  readonly reject: (error: KafkaError) => void;
}

/** A frame that is being written and fsynced. */
interface Commit {
  readonly waiting: Waiting;
  /**
   * The logs with records in this frame, each with its log end offset. The offset is 0n if the log was truncated after the records were
   * added.
   */
  readonly logs: Map<JournaledLog, bigint>;
  /** Number of deletions of logs in this frame. */
  readonly deletions: number;
}

/**
 * Makes the records of all logs in a data directory durable with a single fsync. Each frame contains everything that was appended since the
 * previous one. Only one frame is written at a time, because few large writes take less CPU time than many small ones. The records
 * are also written to the log files, which are fsynced before the journal overwrites its copy.
 *
 * The journal has two files. When one is full, the journal continues in the other, and fsyncs all logs with records in the full one. While
 * these fsyncs are running, the active file can grow to its maximum size. After that, {@link add} returns false, and each log must fsync its
 * own files.
 */
export class Journal {
  readonly #options: JournalOptions;
  /** Two frame buffers: one collects new entries while the other is being written. They swap roles at each commit. */
  #frame = new FrameBuilder();
  #writtenFrame = new FrameBuilder();
  #active: JournalFile;
  #other: JournalFile;
  #sequence = 1;
  /** The logs that got records since the last commit started, each with its log end offset; see {@link Commit}. */
  #added = new Map<JournaledLog, bigint>();
  #addedDeletions = 0;
  #running: Commit | undefined;
  #isCommitting = false;
  #hasFailedFrame = false;
  /** Whether anything was added since the last commit has started. */
  #isDirty = false;
  #isSyncingEarly = false;
  /** Callers that wait for the next fsync. */
  #waiting: Waiting | undefined;
  #failure: KafkaError | undefined;
  #isStarted = false;
  #shrinkTimer: Timer | undefined;

  constructor(options: JournalOptions) {
    this.#options = options;
    const [first, second] = ownFiles.journal.map((name) => new JournalFile(options.disk, options.directory, name));
    this.#active = first!;
    this.#other = second!;
  }

  /** Starts the journal. Call this after the journal of the last run was removed. Until then, {@link add} returns false. */
  start(): void {
    this.#isStarted = true;
  }

  /**
   * Adds records that were appended to a log. They are on disk after the next {@link commit}. The first records of a log
   * follow its creation entry, so that they do not have to wait for the fsyncs of the new partition directory.
   * @param from log end offset before the append @param to log end offset after the append
   * @returns false if the log must fsync its own files, because there is no space or `records` is too large
   */
  add(log: JournaledLog, from: bigint, to: bigint, records: Buffer): boolean {
    const isFirst = from === 0n;
    const bytes = records.length + (isFirst ? creationEntryBytes(log.topic) : 0);
    if (!this.#isStarted || this.#failure || !this.#hasSpaceFor(bytes)) return false;
    if (isFirst) this.#frame.add(creationEntry(log));
    this.#frame.add({ topicId: log.topicId, partition: log.partition, from, to, records });
    this.#added.set(log, to);
    this.#isDirty = true;
    if (this.#frame.length >= Math.min(largeFrameBytes, this.#options.fileBytes / 8)) void this.commit();
    return true;
  }

  /**
   * Call this when a log was truncated or deleted, so that its old records are never restored. Durable after the next {@link commit}.
   * @param to the new log end offset, or -1n if the log was deleted
   */
  forget(log: JournaledLog, from: bigint, to: bigint): void {
    const unsynced = this.#running ? [this.#added, this.#running.logs] : [this.#added];
    const written = [this.#active.logs, this.#other.logs];
    if (![...unsynced, ...written].some((logs) => logs.has(log))) return;
    if (to < 0n) {
      for (const logs of [...unsynced, ...written]) logs.delete(log);
      this.#addedDeletions++;
    } else {
      // Keep a truncated log in the maps, so that a later truncation of the same log is written to the journal too.
      for (const logs of unsynced) if (logs.has(log)) logs.set(log, 0n);
      for (const logs of written) if (logs.has(log)) logs.set(log, to);
    }
    this.#frame.add({ topicId: log.topicId, partition: log.partition, from, to, records: Buffer.alloc(0) });
    this.#isDirty = true;
  }

  /**
   * Resolves when everything that was added before this call is on disk.
   * @throws KafkaError KAFKA_STORAGE_ERROR; a {@link NoSpaceError} if the disk is full
   */
  commit(): Promise<void> {
    if (this.#failure) return Promise.reject(this.#failure);
    if (!this.#isDirty) return this.#running?.waiting.promise ?? Promise.resolve();
    if (!this.#waiting) {
      this.#waiting = Promise.withResolvers<void>();
      // Callers get the error from this promise. If there are no callers, the error must not become an unhandled rejection.
      awaitLater(this.#waiting.promise);
      if (!this.#isCommitting) void this.#runCommits();
    }
    return this.#waiting.promise;
  }

  /**
   * Resolves when earlier log deletions are durable in the journal. Call this before creating a partition. Otherwise, the journal could
   * restore records of a deleted partition with the same topic id and partition number.
   * @throws KafkaError as {@link commit}
   */
  commitDeletions(): Promise<void> {
    return this.#addedDeletions > 0 || (this.#running?.deletions ?? 0) > 0 ? this.commit() : Promise.resolve();
  }

  /**
   * Fsyncs a log with many new records now, so that less work remains when the journal switches files. Does nothing while another log is
   * being fsynced.
   */
  syncEarly(log: JournaledLog): void {
    if (this.#isSyncingEarly) return;
    this.#isSyncingEarly = true;
    // Ignore errors. The journal fsyncs this log again before it overwrites the journal's copy of the log's records.
    const finish = () => void (this.#isSyncingEarly = false);
    log.syncFiles().then(finish, finish);
  }

  /** Deletes the files after a clean shutdown. All logs must have been fsynced. */
  async remove(): Promise<void> {
    this.#isStarted = false;
    this.#close();
    await removeJournal(this.#options.disk, this.#options.directory);
  }

  /** Rejects all waiting and later calls, because the data directory is offline or closed. */
  fail(error: KafkaError): void {
    if (this.#failure) return;
    this.#failure = error;
    // Do not wait for the running commit, because the disk may hang.
    this.#running?.waiting.reject(error);
    this.#waiting?.reject(error);
    this.#waiting = undefined;
    this.#close();
  }

  #close(): void {
    this.#shrinkTimer?.cancel();
    this.#active.close();
    this.#other.close();
  }

  /** Commits one frame after another, as long as any caller waits for a commit. */
  async #runCommits(): Promise<void> {
    this.#isCommitting = true;
    while (this.#waiting) {
      // Wait until the next tick, so that all appends of this tick share one fsync. Waiting longer for more requests would leave both the
      // disk and the producers idle.
      await this.#options.clock.nextTurn();
      if (!this.#waiting) break;
      const commit = (this.#running = { waiting: this.#waiting, logs: this.#added, deletions: this.#addedDeletions });
      this.#waiting = undefined;
      this.#added = new Map();
      this.#addedDeletions = 0;
      this.#isDirty = false;
      let failure: KafkaError | undefined;
      try {
        await this.#writeFrame(commit.logs);
      } catch (error) {
        failure = error as KafkaError;
      }
      this.#running = undefined;
      this.#endCommit(commit, failure ?? this.#failure);
    }
    this.#isCommitting = false;
    if (this.#isStarted && !this.#failure && (this.#frame.isLarge || this.#writtenFrame.isLarge))
      this.#shrinkTimer ??= this.#options.clock.after(shrinkDelayMs, () => this.#shrinkFrames());
  }

  /** Frees large frame buffers. This is safe during a write, because a frame only drops its reference to the buffer. */
  #shrinkFrames(): void {
    this.#shrinkTimer = undefined;
    this.#frame.shrink();
    this.#writtenFrame.shrink();
  }

  #endCommit({ waiting, logs, deletions }: Commit, error: KafkaError | undefined): void {
    if (error) {
      this.#addedDeletions += deletions;
      waiting.reject(error);
      // The records will be fsynced in their own files instead.
      for (const log of logs.keys()) log.notJournaled();
    } else {
      waiting.resolve();
      for (const [log, to] of logs) log.journaled(to);
    }
  }

  /** Makes everything durable that was added since the last call. @throws KafkaError KAFKA_STORAGE_ERROR */
  async #writeFrame(logs: ReadonlyMap<JournaledLog, bigint>): Promise<void> {
    // Write nothing if the journal was already removed, because all records are then in the log files.
    if (this.#frame.isEmpty || !this.#isStarted) return;
    // After a failed write, do not switch files until the failed frame is overwritten. The failed frame may be complete on disk. The other
    // file would then repeat its sequence number, and recovery would reject that file.
    if (this.#other.isUnused && this.#isActiveFull() && !this.#hasFailedFrame) this.#changeFile();
    const file = this.#active;
    [this.#frame, this.#writtenFrame] = [this.#writtenFrame, this.#frame];
    const frame = this.#writtenFrame.finish(this.#sequence);
    // Add the logs to `file.logs` before the write, because even a failed write may leave a complete frame on disk.
    for (const [log, to] of logs) if (to >= (file.logs.get(log) ?? 0n)) file.logs.set(log, to);
    try {
      await this.#measure(() => file.append(frame));
    } catch (error) {
      this.#hasFailedFrame = true;
      this.#repeatTruncations(frame);
      throw error;
    }
    this.#hasFailedFrame = false;
    this.#sequence++;
  }

  /**
   * After a failed write, copies the truncation entries of the failed frame into the next frame. They go before the newer entries, which
   * may depend on the truncations.
   */
  #repeatTruncations(lost: Buffer): void {
    const truncations = [...entriesOf(lost)].filter(({ records }) => records.length === 0);
    if (truncations.length === 0) return;
    const later = this.#frame.isEmpty ? [] : entriesOf(this.#frame.finish(this.#sequence));
    this.#frame = new FrameBuilder();
    for (const entry of [...truncations, ...later]) this.#frame.add(entry);
    this.#isDirty = true;
  }

  /** Runs a durable write. @throws KafkaError KAFKA_STORAGE_ERROR */
  async #measure(write: () => Promise<void>): Promise<void> {
    const { clock, handleError, syncTimes, track } = this.#options;
    const startedAt = clock.monotonic();
    try {
      await track(write);
    } catch (error) {
      throw handleError(error);
    }
    syncTimes.observe(clock.monotonic() - startedAt);
  }

  /** Switches to the other journal file, and fsyncs the logs that have records in the full file. */
  #changeFile(): void {
    const full = this.#active;
    this.#active = this.#other;
    this.#other = full;
    void this.#syncLogsOf(full);
  }

  /**
   * Fsyncs the files of all logs that have records in a journal file. Then erases the header of the journal file, so that the journal file
   * can be reused.
   */
  async #syncLogsOf(file: JournalFile): Promise<void> {
    const { clock } = this.#options;
    try {
      const sync = async ([log, to]: [JournaledLog, bigint]) => (log.syncedOffset < to ? log.syncFiles() : undefined);
      await clock.scheduler.forEach([...file.logs], sync, { parallel: parallelSyncs });
      // Do not reuse the journal file until all its logs are fsynced. A closed log cannot be fsynced, so the journal keeps its records
      // until the log is durably deleted. The deletion removes the log from `file.logs`.
      if ([...file.logs].every(([log, to]) => log.syncedOffset >= to)) {
        await this.#measure(() => file.eraseHeader());
        file.reuse();
        return;
      }
    } catch {
      // Ignore the error: the disk is full, or the data directory is offline.
    }
    if (!this.#failure) clock.after(backoffMs(backoffs.storage), () => void this.#syncLogsOf(file));
  }

  /**
   * Whether the journal should switch to its other file for the current frame. It may switch before the maximum file size, because smaller
   * files use less disk space and recovery reads them faster.
   */
  #isActiveFull(): boolean {
    const { position, logs } = this.#active;
    const share = Math.max(minFileShare, logs.size * fileSharePerLog);
    return position >= Math.max(share * this.#options.configuredBytes, minGrowthBytes) || !this.#fitsIntoActive(0);
  }

  #hasSpaceFor(recordsBytes: number): boolean {
    if (recordsBytes > maxRecordsBytes || this.#frame.length >= maxFrameBytes) return false;
    return this.#fitsIntoActive(recordsBytes) || (this.#other.isUnused && this.#frame.sizeWith(recordsBytes) <= this.#options.fileBytes);
  }

  /** Whether the active file has space for the current frame and another `recordsBytes` bytes of records. */
  #fitsIntoActive(recordsBytes: number): boolean {
    return this.#active.position + this.#frame.sizeWith(recordsBytes) <= this.#options.fileBytes;
  }
}
