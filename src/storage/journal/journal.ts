import { awaitLater, backoffMs, backoffs, type Clock, type Disk, type DurationHistogram, ignoreError } from '#platform';
import type { KafkaError } from '#protocol';
import type { NoSpaceError } from '../format/errors.ts';
import { entriesOf, FrameBuilder } from './frame.ts';
import { type JournaledLog, JournalFile, maxParallelSyncs, minGrowthBytes } from './journal-file.ts';
import { journalFileNames, removeJournal } from './read-journal.ts';

/** Number of logs that are fsynced at the same time before a journal file is overwritten. More would delay the fsyncs of the journal. */
const parallelSyncs = 2;
/**
 * Maximum size of an append that goes into the journal. Larger ones are fsynced in the log file, because writing them twice would block the
 * event loop for too long.
 */
const maxRecordsBytes = 4 * 1024 * 1024;
/** A frame of this size is written immediately, without waiting for the next commit. */
const maxFrameBytes = 1024 * 1024;
/** Minimum fraction of `log.journal.file.bytes` at which the journal switches files: 64 MiB by default. A small volume lowers it. */
const minFileShare = 1 / 4;
/**
 * Share of `log.journal.file.bytes` that the journal uses for each log in the file: 1 MiB by default. A switch costs one fsync per log, so a
 * file with many logs must last longer.
 */
const fileSharePerLog = 1 / 256;

export interface JournalOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  /** Path of the data directory. */
  readonly directory: string;
  /** Maximum size of each file. */
  readonly fileBytes: number;
  /** The value of `log.journal.file.bytes`. On a small volume, it is higher than `fileBytes`. */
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
  /** The logs with records in this frame, with their log end offsets. 0n if the log was truncated after the records were added. */
  readonly logs: Map<JournaledLog, bigint>;
  /** Number of deletions of logs in this frame. */
  readonly deletions: number;
}

/**
 * Makes the records of all logs in a data directory durable with a single fsync. Each frame contains everything that was appended since the
 * previous one. The records are also written to the log files, which are fsynced before the journal overwrites its copy.
 *
 * The journal has two files. When one is full, the journal continues in the other, and fsyncs all logs with records in the full one. While
 * these fsyncs are running, the active file can grow to its maximum size. After that, {@link add} returns false, and each log must fsync its
 * own files.
 */
export class Journal {
  readonly #options: JournalOptions;
  readonly #frame = new FrameBuilder();
  #active: JournalFile;
  #other: JournalFile;
  #sequence = 1;
  /** Everything that was added since the last commit has started; see {@link Commit}. */
  #added = new Map<JournaledLog, bigint>();
  #addedDeletions = 0;
  /** The commits that are running, in the order of their frames. They also end in this order. */
  readonly #commits: Commit[] = [];
  #isStartingCommits = false;
  /** Whether anything was added since the last commit has started. */
  #isDirty = false;
  #isChangingFile = false;
  #isSyncingEarly = false;
  /** Callers that wait for the next fsync. */
  #waiting: Waiting | undefined;
  #failure: KafkaError | undefined;
  #isStarted = false;

  constructor(options: JournalOptions) {
    this.#options = options;
    const [first, second] = journalFileNames.map((name) => new JournalFile(options.disk, options.directory, name));
    this.#active = first!;
    this.#other = second!;
  }

  /** Starts the journal, after that of the last run was removed. Until then, {@link add} returns false. */
  start(): void {
    this.#isStarted = true;
  }

  /**
   * Adds records that were appended to a log. They are on disk after the next {@link commit}.
   * @param from log end offset before the append @param to log end offset after the append
   * @returns false if the log must fsync its own files, because there is no space or `records` is too large
   */
  add(log: JournaledLog, from: bigint, to: bigint, records: Buffer): boolean {
    if (!this.#isStarted || this.#failure || records.length > maxRecordsBytes || !this.#hasSpaceFor(records.length)) return false;
    this.#frame.add({ topicId: log.topicId, partition: log.partition, from, to, records });
    this.#added.set(log, to);
    this.#isDirty = true;
    return true;
  }

  /** Call this after {@link add}. Writes a large frame before the next commit, so that no commit has to write much at once. */
  writeIfLarge(): void {
    const isLarge = this.#frame.length >= Math.min(maxFrameBytes, this.#options.fileBytes / 8);
    if (!isLarge || !this.#fitsIntoActive(0) || this.#isChangingFile) return;
    try {
      this.#write(this.#frame.finish(this.#sequence), this.#added);
    } catch {
      // The failed write has already called notJournaled() of these logs.
    }
  }

  /**
   * Call this when a log was truncated or deleted, so that its old records are never restored. Durable after the next {@link commit}.
   * @param to the new log end offset, or -1n if the log was deleted
   */
  forget(log: JournaledLog, from: bigint, to: bigint): void {
    const unsynced = [this.#added, ...this.#commits.map(({ logs }) => logs)];
    const written = [this.#active.logs, this.#other.logs];
    if (![...unsynced, ...written].some((logs) => logs.has(log))) return;
    if (to < 0n) {
      for (const logs of [...unsynced, ...written]) logs.delete(log);
      this.#addedDeletions++;
    } else {
      // The log stays in the maps, because another truncation may follow.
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
    if (!this.#isDirty) return this.#commits.at(-1)?.waiting.promise ?? Promise.resolve();
    if (!this.#waiting) {
      this.#waiting = Promise.withResolvers<void>();
      // Callers get the error from this promise. If there are no callers, the error must not become an unhandled rejection.
      awaitLater(this.#waiting.promise);
      void this.#startCommits();
    }
    return this.#waiting.promise;
  }

  /**
   * Resolves when the journal can no longer restore the records of deleted logs. Call this before a partition is created, because it may
   * have been deleted before, with the same topic id.
   * @throws KafkaError as {@link commit}
   */
  commitDeletions(): Promise<void> {
    return this.#addedDeletions > 0 || this.#commits.some(({ deletions }) => deletions > 0) ? this.commit() : Promise.resolve();
  }

  /**
   * Fsyncs the files of a log with many new records, so that fewer logs must be fsynced when the journal switches to its other file. Does
   * nothing while another log is being fsynced.
   */
  syncEarly(log: JournaledLog): void {
    if (this.#isSyncingEarly) return;
    this.#isSyncingEarly = true;
    // Ignore errors, because the journal repeats the fsync before it overwrites the records.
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
    // Do not wait for running fsyncs, because the disk may hang.
    for (const { waiting } of this.#commits) waiting.reject(error);
    this.#waiting?.reject(error);
    this.#waiting = undefined;
    this.#close();
  }

  #close(): void {
    this.#active.close();
    this.#other.close();
  }

  /**
   * Writes the next frames and starts their fsyncs. Several fsyncs can run at the same time, so that new records do not wait for the
   * previous fsync. On a busy CPU, an fsync takes many times longer than the disk itself needs.
   */
  async #startCommits(): Promise<void> {
    if (this.#isStartingCommits) return;
    this.#isStartingCommits = true;
    while (this.#waiting && this.#commits.length < maxParallelSyncs) {
      // All appends of this tick share one fsync. Waiting for more requests would leave both the disk and the producers idle.
      await this.#options.clock.nextTurn();
      if (!this.#waiting) break;
      const commit: Commit = { waiting: this.#waiting, logs: this.#added, deletions: this.#addedDeletions };
      const previous = this.#commits.at(-1);
      this.#commits.push(commit);
      this.#waiting = undefined;
      this.#added = new Map();
      this.#addedDeletions = 0;
      this.#isDirty = false;
      try {
        await this.#writeFrame(commit.logs, previous);
        void this.#finishCommit(commit, this.#sync(this.#active), previous);
      } catch (error) {
        this.#endCommit(commit, error as KafkaError);
      }
    }
    this.#isStartingCommits = false;
    if (this.#commits.length === 0) this.#frame.shrink();
  }

  async #finishCommit(commit: Commit, synced: Promise<void>, previous: Commit | undefined): Promise<void> {
    try {
      await synced;
      // Recovery ignores this frame if a previous one is missing.
      await previous?.waiting.promise.catch(ignoreError);
      if (this.#failure) throw this.#failure;
    } catch (error) {
      this.#endCommit(commit, error as KafkaError);
      return;
    }
    this.#endCommit(commit);
    for (const [log, to] of commit.logs) log.journaled(to);
    void this.#startCommits();
  }

  #endCommit(commit: Commit, error?: KafkaError): void {
    this.#commits.splice(this.#commits.indexOf(commit), 1);
    if (error) {
      this.#addedDeletions += commit.deletions;
      commit.waiting.reject(error);
    } else {
      commit.waiting.resolve();
    }
  }

  /** Writes everything that was added since the last call. Continues in the other file if the active one is full. */
  async #writeFrame(logs: ReadonlyMap<JournaledLog, bigint>, previous: Commit | undefined): Promise<void> {
    if (this.#frame.isEmpty) return;
    if (!this.#isActiveFull || !this.#other.isUnused) {
      this.#write(this.#frame.finish(this.#sequence), logs);
      return;
    }
    // The next frame must never be on disk without the previous ones. Copy it, because its buffer is reused during the fsync.
    const frame = Buffer.from(this.#frame.finish(this.#sequence));
    this.#isChangingFile = true;
    await previous?.waiting.promise.catch(ignoreError);
    await this.#sync(this.#active);
    // Another broker may have opened the data directory in the meantime.
    if (this.#failure) throw this.#failure;
    this.#changeFile();
    this.#isChangingFile = false;
    this.#write(frame, logs);
  }

  /** Writes a frame without an fsync. @throws KafkaError KAFKA_STORAGE_ERROR */
  #write(frame: Buffer, logs: ReadonlyMap<JournaledLog, bigint>): void {
    // A commit can still wait for a slow fsync when the journal is removed. Its records are then in the log files.
    if (!this.#isStarted) return;
    const file = this.#active;
    // Add the logs before the write, because even a failed write may leave a complete frame on disk.
    for (const [log, to] of logs) if (to >= (file.logs.get(log) ?? 0n)) file.logs.set(log, to);
    try {
      file.write(frame);
    } catch (error) {
      // The records will be fsynced in their own files instead.
      for (const log of logs.keys()) log.notJournaled();
      const truncations = [...entriesOf(frame)].filter(({ records }) => records.length === 0);
      for (const truncation of truncations) this.#frame.add(truncation);
      if (truncations.length > 0) this.#isDirty = true;
      throw this.#options.handleError(error);
    }
    this.#sequence++;
  }

  async #sync(file: JournalFile): Promise<void> {
    const { clock, handleError, syncTimes, track } = this.#options;
    const startedAt = clock.monotonic();
    try {
      await track(() => file.sync());
      syncTimes.observe(clock.monotonic() - startedAt);
    } catch (error) {
      // A failed fsync may have lost data, even if its error is ENOSPC. Only a write that fails with ENOSPC can be repeated.
      throw handleError(new Error(`fsync of the journal failed: ${error}`, { cause: error }));
    }
  }

  /** Continues in the other file, and fsyncs the logs with records in the full one. */
  #changeFile(): void {
    const full = this.#active;
    this.#active = this.#other;
    this.#other = full;
    void this.#syncLogsOf(full);
  }

  /** Fsyncs the files of all logs with records in a journal file, then erases its header, so that it can be overwritten. */
  async #syncLogsOf(file: JournalFile): Promise<void> {
    const { clock } = this.#options;
    try {
      const sync = async ([log, to]: [JournaledLog, bigint]) => (log.syncedOffset < to ? log.syncFiles() : undefined);
      await clock.scheduler.forEach([...file.logs], sync, { parallel: parallelSyncs });
      // A closed log cannot be fsynced. Keep its records until its deletion is durable, which removes the log from the map.
      if ([...file.logs].every(([log, to]) => log.syncedOffset >= to)) {
        this.#eraseHeader(file);
        await this.#sync(file);
        file.reuse();
        return;
      }
    } catch {
      // The disk is full, or the data directory is offline.
    }
    if (!this.#failure) clock.after(backoffMs(backoffs.storage), () => void this.#syncLogsOf(file));
  }

  #eraseHeader(file: JournalFile): void {
    try {
      file.eraseHeader();
    } catch (error) {
      throw this.#options.handleError(error);
    }
  }

  /** Whether the current frame should go into the other file. Smaller files use less disk space, and recovery reads them faster. */
  get #isActiveFull(): boolean {
    const { position, logs } = this.#active;
    const share = Math.max(minFileShare, logs.size * fileSharePerLog);
    return position >= Math.max(share * this.#options.configuredBytes, minGrowthBytes) || !this.#fitsIntoActive(0);
  }

  #hasSpaceFor(recordsBytes: number): boolean {
    return this.#fitsIntoActive(recordsBytes) || (this.#other.isUnused && this.#frame.sizeWith(recordsBytes) <= this.#options.fileBytes);
  }

  /** Whether the active file has space for the current frame and another `recordsBytes` bytes of records. */
  #fitsIntoActive(recordsBytes: number): boolean {
    return this.#active.position + this.#frame.sizeWith(recordsBytes) <= this.#options.fileBytes;
  }
}
