import type { Journal, JournaledLog } from '../journal/journal.ts';
import type { LogHost } from '../log/log-host.ts';
import type { LogFiles } from '../segment/log-files.ts';
import type { SyncWork } from './flusher.ts';
import { SyncProgress } from './sync-progress.ts';

/**
 * A log file is fsynced in the background when it has this many bytes of new records. Otherwise, all of them would be fsynced when the
 * journal switches to its other file, and new records would wait for tens of milliseconds.
 */
const maxUnsyncedBytes = 1024 * 1024;

export interface LogDurabilityOptions {
  readonly host: LogHost;
  readonly files: LogFiles;
  readonly topicId: string;
  readonly partition: number;
  /** Path of the partition directory. */
  readonly directory: string;
  /** Whether each flush also saves the recovery point; see PartitionLogOptions. */
  readonly strict: boolean;
  /** Whether the partition's directory and topic id were fsynced. */
  readonly isDurable: boolean;
  /** All records below this offset were already on disk when the log was opened. */
  readonly syncedOffset: bigint;
  /** Log end offset when the log was opened. */
  readonly recoveredTo: bigint;
  readonly logEndOffset: () => bigint;
  /** Whether {@link LogDurability.flush} waits for the disk. */
  readonly waitsForDisk: () => boolean;
  readonly isClosed: () => boolean;
}

/**
 * Makes the changes to one log durable. New records usually go into the journal of the data directory, which needs one fsync for all logs.
 * The log's own files are fsynced for everything else: the first records of a partition, truncations, closed segments and the metadata log.
 */
export class LogDurability implements JournaledLog {
  readonly topicId: string;
  readonly partition: number;
  readonly #options: LogDurabilityOptions;
  readonly #journal: Journal | undefined;
  readonly #synced: SyncProgress;
  #isDurable: boolean;
  /** The journal contains all records below this offset, except {@link #notJournaled}. */
  #journaledOffset = 0n;
  /** The log end offset after the last records that were added to the journal. */
  #addedOffset = 0n;
  /** Bytes that were added to the journal since the last fsync of the log's own files. */
  #unsyncedBytes = 0;
  /**
   * Records that the journal does not contain. Until they are fsynced in the log's own files, recovery cannot use later records in the
   * journal.
   */
  #notJournaled: { from: bigint; to: bigint };

  constructor(options: LogDurabilityOptions) {
    const { host, files, strict, syncedOffset, logEndOffset } = options;
    this.#options = options;
    this.topicId = options.topicId;
    this.partition = options.partition;
    this.#isDurable = options.isDurable;
    this.#journal = strict ? undefined : host.journal;
    this.#notJournaled = { from: syncedOffset, to: options.recoveredTo };
    this.#synced = new SyncProgress({ files, strict, syncedOffset, logEndOffset, saveRecoveryPoints: () => host.saveRecoveryPoints() });
  }

  /** All records below this offset are on disk, in the journal or in the log's own files. */
  get flushedOffset(): bigint {
    const { syncedOffset } = this;
    const journaled = this.#hasGap && this.#journaledOffset > this.#notJournaled.from ? this.#notJournaled.from : this.#journaledOffset;
    return journaled > syncedOffset ? journaled : syncedOffset;
  }

  get syncedOffset(): bigint {
    return this.#synced.syncedOffset;
  }

  /** After a crash, recovery checks all batches from this offset on. */
  get recoveryPoint(): bigint {
    return this.#synced.recoveryPoint;
  }

  /** Whether the log's own files contain everything, so that {@link syncFiles} has nothing to do. */
  get isFullySynced(): boolean {
    return this.#synced.isFullyFlushed;
  }

  /** Call this after each append. @param from log end offset before the append */
  appended(records: Buffer, from: bigint): void {
    const to = this.#options.logEndOffset();
    if (this.usesJournal && this.#journal!.add(this, from, to, records)) {
      this.#addedOffset = to;
      this.#unsyncedBytes += records.length;
      if (this.#unsyncedBytes >= maxUnsyncedBytes) this.#journal!.syncEarly(this);
    } else {
      this.#notJournaled = { from: this.#hasGap ? this.#notJournaled.from : from, to };
    }
  }

  /** Call this after a truncation. */
  truncated(from: bigint): void {
    const to = this.#options.logEndOffset();
    this.#synced.truncatedTo(to);
    if (this.#journaledOffset > to) this.#journaledOffset = to;
    this.#notJournaled = { from: this.syncedOffset, to };
    this.#journal?.forget(this, from, to);
  }

  /** Call this after the deletion of the log, so that the journal does not restore its records; see {@link Journal.commitDeletions}. */
  deleted(): void {
    this.#journal?.forget(this, this.#options.logEndOffset(), -1n);
  }

  /** Resolves when all records that were appended before this call are on disk. */
  flush(): Promise<void> {
    // Check this even if new records do not go into the journal. After a change to flush=os, earlier ones may be in it.
    if (this.#canUseJournal && !this.#hasGap) return this.#commitToJournal(this.#options.logEndOffset());
    return this.isFullySynced ? Promise.resolve() : this.syncFiles();
  }

  async #commitToJournal(upTo: bigint): Promise<void> {
    // Ignore errors, because the records can be fsynced in the log's own files.
    await this.#journal!.commit().catch(() => {});
    // The journal may have had no space for some of the records.
    if (this.flushedOffset < upTo) await this.syncFiles();
  }

  /** Fsyncs the log's own files. */
  syncFiles(): Promise<void> {
    return this.#options.host.flusher.flush(this);
  }

  /**
   * Fsyncs the log's own files if the batch with this offset may be only in the journal. The journal cannot restore a batch if the log
   * start offset is in the middle of the batch. Earlier batches can be in the journal even if new ones are not, for example after a change
   * to flush=os.
   */
  async syncBatchAt(offset: bigint): Promise<void> {
    const { syncedOffset } = this;
    if (this.#addedOffset > syncedOffset && offset > syncedOffset && offset < this.#options.logEndOffset()) await this.syncFiles();
  }

  /**
   * Call this after a start on a full disk. All records are on disk, but the latest ones only in the journal of the last run, which is kept
   * until they are in the log's own files.
   */
  restoredInMemory(): void {
    const end = this.#options.logEndOffset();
    this.#journaledOffset = end;
    this.#addedOffset = end;
    this.#notJournaled = { from: this.syncedOffset, to: this.syncedOffset };
  }

  journaled(offset: bigint): void {
    if (offset > this.#journaledOffset) this.#journaledOffset = offset;
  }

  notJournaled(): void {
    this.#notJournaled = { from: this.flushedOffset, to: this.#options.logEndOffset() };
  }

  /** Called by the Flusher: collects everything that is not on disk yet. */
  beginSync(): SyncWork {
    // A new log may have no files yet. A closed log may have been deleted, so its directory may have been renamed.
    if (this.#options.isClosed() || !this.#options.files.exist) return { prepare: undefined, files: [], mark: undefined, done: () => {} };
    const work = this.#synced.begin();
    this.#unsyncedBytes = 0;
    if (this.#isDurable) return work;
    const prepare = async () => {
      await this.makePartitionDurable();
      await work.prepare?.();
    };
    return { ...work, prepare };
  }

  /**
   * Fsyncs the partition's directory and topic id. Usually called by the first flush, not when the partition is created, because fsyncs for
   * thousands of new partitions would take many seconds. If a power failure removes an empty partition, the broker creates it again.
   * @throws KafkaError KAFKA_STORAGE_ERROR
   */
  async makePartitionDurable(): Promise<void> {
    const { host, directory, isClosed } = this.#options;
    if (this.#isDurable || isClosed()) return;
    try {
      await host.makePartitionDurable(directory);
      this.#isDurable = true;
    } catch (error) {
      // Ignore errors of a closed log, because its directory may have been renamed.
      if (!isClosed()) throw host.handleDiskError(error, directory);
    }
  }

  /** Whether new records can go into the journal. Not during a truncation, because a crash may still restore the truncated records. */
  get usesJournal(): boolean {
    return this.#canUseJournal && this.#options.waitsForDisk();
  }

  get #canUseJournal(): boolean {
    return this.#journal?.isUsed === true && this.#isDurable && !this.#options.files.isTruncating;
  }

  get #hasGap(): boolean {
    return this.syncedOffset < this.#notJournaled.to;
  }
}
