import { backoffMs, backoffs, type Clock } from '#platform';
import { KafkaError, minOffset } from '#protocol';
import { awaitLater, type DurationHistogram, Semaphore, type Waiter } from '#util';
import type { EpochEntry } from '../format/checkpoint-files.ts';
import { NoSpaceError } from '../format/errors.ts';
import type { Journal } from '../journal/journal.ts';
import type { JournaledLog } from '../journal/journal-file.ts';
import { closedLogError, type Segments } from '../segment/segments.ts';
import { Durability } from './durability.ts';

/** Approximate number of recent large appends that are tracked. A log counts as busy if it received at least one of these appends. */
const busyWindowAppends = 256;

export interface FlusherOptions {
  readonly clock: Clock;
  /** The shared journal. Undefined if each log fsyncs its own files. */
  readonly journal: Journal | undefined;
  /** `log.journal.max.append.bytes`. */
  readonly maxJournalAppendBytes: number;
  /** Maximum number of logs whose files are fsynced at the same time, besides the metadata log. */
  readonly parallelSyncs: number;
  /** Receives the duration of each sync. */
  readonly syncTimes: DurationHistogram;
  /** Saves the checkpoints that must be on disk before a truncation changes files. */
  readonly saveCheckpoints: () => Promise<void>;
  readonly saveRecoveryPoints: () => Promise<void>;
}

/** Receives the results of {@link LogFlusher.flushInBackground}. */
export interface FlushListener {
  /** The flushed offset may have advanced. */
  handleFlush(): void;
  /** Called when a flush has failed permanently. Not called for a full disk, because the flush is then retried. */
  handleFlushFailure(error: KafkaError): void;
}

/**
 * Executes the disk operations that the {@link Durability} of each log in a data directory requests (group commit). One commit of the
 * journal serves all logs. A log that must fsync its own files waits in a queue. That fsync covers all records that were appended to the
 * log before the fsync starts.
 * A failed fsync is never retried. The operating system may have dropped the unwritten pages, so a second fsync could report success
 * although the data is lost.
 */
export class Flusher {
  readonly options: FlusherOptions;
  /**
   * The logs that may have a pending flush or a flush listener. Idle logs stay in the set, because updating the set for each batch is slow.
   */
  readonly waitingLogs = new Set<LogFlusher>();
  readonly #syncs: Semaphore;
  /** Admits long syncs to {@link #syncs}, so that a short sync never queues behind hundreds of them. */
  readonly #longSyncs: Semaphore;
  #failure: KafkaError | undefined;
  readonly #busyLogs = new Set<LogFlusher>();
  #previousBusyLogs = 0;
  #largeAppends = 0;

  constructor(options: FlusherOptions) {
    this.options = options;
    this.#syncs = new Semaphore(options.parallelSyncs);
    this.#longSyncs = new Semaphore(options.parallelSyncs);
  }

  get failure(): KafkaError | undefined {
    return this.#failure;
  }

  /**
   * Rejects all pending and future flushes, because the data directory is offline or closed. Does not wait for running fsyncs, because they
   * may hang.
   */
  fail(error: KafkaError): void {
    this.#failure ??= error;
    this.options.journal?.fail(error);
    for (const log of this.waitingLogs) log.fail(this.#failure);
  }

  /** Counts an append, and returns the number of logs that have got large appends recently. */
  countBusyLogs(log: LogFlusher, bytes: number): number {
    if (bytes <= this.options.maxJournalAppendBytes) return 0;
    if (++this.#largeAppends % busyWindowAppends === 0) {
      this.#previousBusyLogs = this.#busyLogs.size;
      this.#busyLogs.clear();
    }
    return Math.max(this.#previousBusyLogs, this.#busyLogs.add(log).size);
  }

  /**
   * Queues a sync of a log's own files.
   * @param kind `urgent` for the metadata log, which bypasses the queue. Leader elections must not wait for the syncs of thousands of logs
   */
  enqueue(log: LogFlusher, kind: 'urgent' | 'short' | 'long'): void {
    const urgent = () => (this.#failure ? undefined : log.runSync());
    const short = () => this.#syncs.run(urgent);
    const long = () => this.#longSyncs.run(short);
    // Wait for the next tick, so that one sync covers all appends of the current tick.
    void this.options.clock.nextTurn().then({ urgent, short, long }[kind]);
  }
}

export interface LogFlusherOptions {
  readonly name: string;
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly segments: Segments;
  /** All records below this offset were on disk when the log was opened. */
  readonly syncedOffset: bigint;
  /** Whether each flush fsyncs the log's own files and saves the recovery point; see LogDirectoryOptions.isStrict. */
  readonly isStrict: boolean;
  readonly epochs: { readonly entries: readonly EpochEntry[] };
  /** Makes these leader epochs durable, unless they are already. @throws KafkaError KAFKA_STORAGE_ERROR, NoSpaceError */
  readonly saveEpochs: (entries: readonly EpochEntry[]) => Promise<void>;
}

type Pending = PromiseWithResolvers<void>;

/** The state of the {@link Flusher} for one log: the log's {@link Durability}, and the callers that wait for a flush of the log. */
export class LogFlusher implements JournaledLog {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly durability: Durability;
  readonly #flusher: Flusher;
  readonly #name: string;
  readonly #segments: Segments;
  readonly #isStrict: boolean;
  readonly #epochs: LogFlusherOptions['epochs'];
  readonly #saveEpochs: LogFlusherOptions['saveEpochs'];
  /** The records below this offset are fsynced in the log's own files, and their leader epochs are saved. */
  #savedOffset: bigint;
  /** Callers of {@link flush}, in ascending order of the offset for which they wait. */
  readonly #flushes: { offset: bigint; readonly waiter: Waiter }[] = [];
  #listener: FlushListener | undefined;
  #waitsForSpace = false;
  #sync: 'idle' | 'queued' | 'running' = 'idle';
  /** The callers of {@link syncFiles}, in two groups: callers that wait for the running sync, and callers that wait for the next sync. */
  #runningSync: Pending | undefined;
  #nextSync: Pending | undefined;
  #isClosed = false;
  #isListed = false;

  constructor(flusher: Flusher, options: LogFlusherOptions) {
    const { name, topic, topicId, partition, segments, syncedOffset, isStrict, epochs, saveEpochs } = options;
    const { journal, maxJournalAppendBytes } = flusher.options;
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.#flusher = flusher;
    this.#name = name;
    this.#segments = segments;
    this.#isStrict = isStrict;
    this.#epochs = epochs;
    this.#saveEpochs = saveEpochs;
    this.#savedOffset = syncedOffset;
    this.durability = new Durability({
      syncedOffset,
      logEndOffset: segments.logEndOffset,
      isTruncating: segments.isTruncating,
      maxJournalAppendBytes: journal === undefined || isStrict ? undefined : maxJournalAppendBytes,
      needsRecoveryPoint: isStrict,
      mode: segments.config.flush,
    });
  }

  get syncedOffset(): bigint {
    return this.durability.syncedOffset;
  }

  /** After a crash, recovery checks all batches from this offset on. Earlier segments are on disk with their indexes and leader epochs. */
  get recoveryPoint(): bigint {
    const first = this.#isStrict ? undefined : this.#segments.firstUnsyncedOffset;
    return minOffset(first ?? this.#savedOffset, this.#savedOffset);
  }

  /** Call this after each append. The journal copies `records`. */
  appended(records: Buffer): void {
    const { durability } = this;
    const { journal } = this.#flusher.options;
    const to = this.#segments.logEndOffset;
    const isJournaled =
      durability.belongsInJournal(records.length, this.#flusher.countBusyLogs(this, records.length)) &&
      journal!.add(this, durability.logEndOffset, to, records);
    durability.appended(to, isJournaled ? records.length : 0);
    if (isJournaled && durability.wantsEarlySync) journal!.syncEarly(this);
  }

  /** Call this after each truncation. */
  truncated(): void {
    const to = this.#segments.logEndOffset;
    this.#flusher.options.journal?.forget(this, this.durability.logEndOffset, to);
    this.durability.truncated(to);
    this.#savedOffset = minOffset(this.#savedOffset, to);
    for (const flush of this.#flushes) if (flush.offset > to) flush.offset = to;
  }

  /**
   * Call this when the log was durably deleted. The journal then does not restore the records of the log; see {@link
   * Journal.commitDeletions}.
   */
  deleted(): void {
    this.#flusher.options.journal?.forget(this, this.durability.logEndOffset, -1n);
  }

  /**
   * Flushes all earlier appends and truncations, and resolves `waiter` when they count as flushed. Rejects it with KafkaError
   * KAFKA_STORAGE_ERROR, or with a NoSpaceError.
   */
  flush(waiter: Waiter): void {
    const offset = this.durability.logEndOffset;
    if (this.durability.isFlushed(offset)) {
      waiter.resolve();
      return;
    }
    this.#flushes.push({ offset, waiter });
    this.#continue();
  }

  /**
   * Keeps flushing until the whole log is flushed, and reports the progress to the listener. The listener is never called synchronously.
   * Allocates no promise per call.
   */
  flushInBackground(listener: FlushListener): void {
    const wasIdle = this.#listener === undefined;
    this.#listener = listener;
    if (this.durability.nextOperation !== undefined && !this.#flusher.failure) this.#continue();
    else if (wasIdle) void Promise.resolve().then(() => this.#report());
  }

  /** Resolves after a sync of the log's own files that starts after this call. @throws KafkaError KAFKA_STORAGE_ERROR, NoSpaceError */
  syncFiles(): Promise<void> {
    const { promise } = (this.#nextSync ??= newPending());
    this.#continue();
    return promise;
  }

  journaled(offset: bigint): void {
    this.durability.journaled(offset);
    this.#report();
  }

  notJournaled(): void {
    this.durability.journalRefused();
    this.#continue();
  }

  /** Rejects the pending flushes. The files of a closed log are never synced. */
  close(): void {
    this.#isClosed = true;
    this.#listener = undefined;
    if (this.#flushes.length > 0) this.#rejectFlushes(closedLogError(this.#name));
    this.#continue();
  }

  /** Called by the Flusher when the data directory has failed. */
  fail(error: KafkaError): void {
    const listener = this.#listener;
    this.#listener = undefined;
    this.#flusher.waitingLogs.delete(this);
    this.#rejectFlushes(error);
    this.#runningSync?.reject(error);
    this.#nextSync?.reject(error);
    this.#nextSync = undefined;
    if (listener) void Promise.resolve().then(() => listener.handleFlushFailure(error));
  }

  /** Fsyncs the files of this log. Called by the Flusher when this log reaches the front of the queue. */
  async runSync(): Promise<void> {
    const { clock, syncTimes } = this.#flusher.options;
    const callers = (this.#runningSync = this.#nextSync);
    this.#nextSync = undefined;
    this.#sync = 'running';
    const startedAt = clock.monotonic();
    try {
      this.durability.syncStarted();
      await this.#segments.sync(this.#saveTruncation);
      syncTimes.observe(clock.monotonic() - startedAt);
      if (this.#flusher.failure) throw this.#flusher.failure;
      // Do not count a closed log as synced, because the sync of a closed log skips the fsyncs of its directory.
      if (!this.#isClosed) this.durability.synced(this.#segments.isTruncating);
      if (!this.#isClosed) await this.#advanceRecoveryPoint();
      callers?.resolve();
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      // The sync has failed because the data directory is offline, the disk is full, or too many files are open.
      callers?.reject(error);
      this.#rejectFlushes(error);
      this.#retryLater();
    }
    this.#runningSync = undefined;
    this.#sync = 'idle';
    this.#report();
  }

  /**
   * Until a truncation is durable, a power failure may leave the old batches or the new ones. Recovery takes a batch that contradicts the
   * saved leader epochs for damage. So save only the epochs that both logs share, and only after the recovery point was lowered.
   */
  readonly #saveTruncation = async (): Promise<void> => {
    const { journal, saveCheckpoints } = this.#flusher.options;
    await journal?.commit();
    // Choose them now, because the recovery point that is saved next may be too high for a truncation that starts meanwhile.
    const shared = this.#epochs.entries.filter(({ startOffset }) => startOffset < this.#savedOffset);
    await saveCheckpoints();
    await this.#saveEpochs(shared);
  };

  /**
   * Saves the leader epochs after a sync, because recovery trusts them below the recovery point. Each log saves its own, so that the
   * checkpoint of the recovery points, and with it the metadata log, never waits for the files of other logs.
   */
  async #advanceRecoveryPoint(): Promise<void> {
    // Do not let flushes wait for the leader epochs. Recovery rebuilds them above the recovery point.
    if (!this.#isStrict) this.#report();
    try {
      // If a truncation has started during the sync, leave the leader epochs to its own sync.
      if (!this.#segments.isTruncating) await this.#saveEpochs(this.#epochs.entries);
      if (!this.#segments.isTruncating && !this.#isClosed) this.#savedOffset = this.durability.syncedOffset;
      if (this.#isStrict) await this.#flusher.options.saveRecoveryPoints();
    } catch (error) {
      // Ignore a full disk. The records are on disk, and recovery can start at the old recovery point.
      if (!(error instanceof NoSpaceError)) throw error;
    }
    if (this.#isStrict) this.durability.recoveryPointSaved();
  }

  /** Notifies the waiting callers and the listener of the flush progress, and starts the next disk operation that is needed. */
  #report(): void {
    const { durability } = this;
    const listener = this.#listener;
    if (!this.#flusher.failure) {
      while (this.#flushes[0] && durability.isFlushed(this.#flushes[0].offset)) this.#flushes.shift()!.waiter.resolve();
      if (durability.nextOperation === undefined) this.#listener = undefined;
      listener?.handleFlush();
    }
    this.#continue();
  }

  /** Starts the next disk operation, if anybody waits for it. */
  #continue(): void {
    const flusher = this.#flusher;
    if (flusher.failure) {
      this.fail(flusher.failure);
      return;
    }
    const isWanted = this.#flushes.length > 0 || (this.#listener !== undefined && !this.#waitsForSpace);
    const operation = isWanted ? this.durability.nextOperation : undefined;
    // Do not wait for the commit. The journal reports the result by calling journaled() or notJournaled().
    if (operation === 'commit journal') void flusher.options.journal!.commit();
    if ((operation === 'sync files' || this.#nextSync) && this.#sync === 'idle') {
      this.#sync = 'queued';
      flusher.enqueue(this, this.#isStrict ? 'urgent' : this.#segments.needsLongSync ? 'long' : 'short');
    }
    const mayWait = !this.#isClosed || isWanted || this.#sync !== 'idle';
    if (mayWait !== this.#isListed) flusher.waitingLogs[mayWait ? 'add' : 'delete'](this);
    this.#isListed = mayWait;
  }

  #rejectFlushes(error: KafkaError): void {
    for (const { waiter } of this.#flushes.splice(0)) waiter.reject(error);
  }

  #retryLater(): void {
    if (this.#waitsForSpace || this.#listener === undefined) return;
    this.#waitsForSpace = true;
    this.#flusher.options.clock.after(backoffMs(backoffs.storage), () => {
      this.#waitsForSpace = false;
      this.#report();
    });
  }
}

/** Creates the promise on which callers wait. Its rejection must not become an unhandled rejection if no caller is waiting. */
function newPending(): Pending {
  const pending = Promise.withResolvers<void>();
  awaitLater(pending.promise);
  return pending;
}
