import { type Clock, type DiskFile, DurationHistogram } from '#platform';
import type { KafkaError } from '#protocol';

/** The disk operations of one flush of one log. */
export interface SyncWork {
  /** Called before the files are fsynced. Fsyncs what the files depend on, for example their directory. */
  prepare: (() => Promise<void>) | undefined;
  files: readonly DiskFile[];
  /** Called after the files were fsynced, to save the new recovery point before the flush counts as done. */
  mark: (() => Promise<void>) | undefined;
  /** Called once, when all files are on disk or the flush has failed. */
  done(succeeded: boolean): void;
}

export interface SyncSource {
  /** Collects all files that are not on disk yet. Later writes belong to the next flush. */
  beginSync(): SyncWork;
}

interface FlushState {
  /** Callers that wait for the flush that is running. */
  running: PromiseWithResolvers<void> | undefined;
  /** Callers that wait for the next flush. */
  waiting: PromiseWithResolvers<void> | undefined;
}

/**
 * Group commit: flushes logs to disk, with one fsync per file for many appends. While a log is being flushed, all further requests to flush
 * it are combined into a single next flush. Different logs are flushed in parallel, up to a limit.
 *
 * A failed fsync is never retried. The operating system may have dropped the unwritten pages, so a second fsync could report success
 * although the data is lost.
 */
export class Flusher {
  readonly #limit: number;
  readonly #onFailure: (error: unknown) => KafkaError;
  readonly #clock: Clock;
  readonly #track: (sync: () => Promise<void>) => Promise<void>;
  /** How long the fsyncs of each flush took. */
  readonly syncTimes = new DurationHistogram();
  readonly #flushStates = new Map<SyncSource, FlushState>();
  #queue: SyncSource[] = [];
  #running = 0;
  #starting = false;
  #failure: KafkaError | undefined;

  /**
   * @param options.limit maximum number of logs that are flushed at the same time
   * @param options.track runs an fsync and measures its duration
   * @param options.onFailure called after a failed flush. Returns the error for the callers
   */
  constructor(options: {
    limit: number;
    clock: Clock;
    track: (sync: () => Promise<void>) => Promise<void>;
    onFailure: (error: unknown) => KafkaError;
  }) {
    this.#limit = options.limit;
    this.#clock = options.clock;
    this.#track = options.track;
    this.#onFailure = options.onFailure;
  }

  /**
   * Resolves when everything that the log has written before this call is on disk.
   * @throws KafkaError KAFKA_STORAGE_ERROR if an fsync fails
   */
  flush(source: SyncSource): Promise<void> {
    if (this.#failure) return Promise.reject(this.#failure);
    let flushState = this.#flushStates.get(source);
    if (!flushState) this.#flushStates.set(source, (flushState = { running: undefined, waiting: undefined }));
    if (!flushState.waiting) {
      flushState.waiting = Promise.withResolvers<void>();
      // Callers get the error from this promise. If there are no callers, the error must not become an unhandled rejection.
      flushState.waiting.promise.catch(() => {});
      if (!flushState.running) this.#enqueue(source);
    }
    return flushState.waiting.promise;
  }

  /** Rejects all pending and future flushes, because the data directory is offline or closed. */
  fail(error: KafkaError): void {
    if (this.#failure) return;
    this.#failure = error;
    this.#queue = [];
    for (const flushState of this.#flushStates.values()) {
      // Do not wait for running fsyncs, because the disk may hang.
      flushState.running?.reject(error);
      flushState.waiting?.reject(error);
      flushState.waiting = undefined;
    }
  }

  #enqueue(source: SyncSource): void {
    this.#queue.push(source);
    if (this.#starting) return;
    this.#starting = true;
    // Start in the next microtask, so that other appends in the same turn of the event loop join this flush.
    Promise.resolve().then(() => {
      this.#starting = false;
      this.#startQueuedFlushes();
    });
  }

  #startQueuedFlushes(): void {
    while (this.#running < this.#limit && this.#queue.length > 0) void this.#run(this.#queue.shift()!);
  }

  async #run(source: SyncSource): Promise<void> {
    const flushState = this.#flushStates.get(source)!;
    const waiting = flushState.waiting!;
    flushState.waiting = undefined;
    flushState.running = waiting;
    this.#running++;
    try {
      await this.#fsyncFiles(source);
      if (this.#failure) throw this.#failure;
      waiting.resolve();
    } catch (error) {
      const failure = this.#onFailure(error);
      waiting.reject(this.#failure ?? failure);
    }
    this.#running--;
    flushState.running = undefined;
    if (flushState.waiting) this.#enqueue(source);
    else this.#flushStates.delete(source);
    this.#startQueuedFlushes();
  }

  async #fsyncFiles(source: SyncSource): Promise<void> {
    const work = source.beginSync();
    let succeeded = false;
    try {
      await work.prepare?.();
      const startedAt = this.#clock.monotonic();
      // Wait for all fsyncs, even if one has failed, because a file must not be closed during an fsync.
      const outcomes = await Promise.allSettled(work.files.map((file) => this.#track(() => file.sync())));
      if (work.files.length > 0) this.syncTimes.observe(this.#clock.monotonic() - startedAt);
      for (const outcome of outcomes) {
        // A failed fsync may have lost data, even if its error is ENOSPC. Only a write that fails with ENOSPC can be rolled back.
        if (outcome.status === 'rejected') throw new Error(`fsync of a log file failed: ${outcome.reason}`, { cause: outcome.reason });
      }
      await work.mark?.();
      succeeded = true;
    } finally {
      work.done(succeeded);
    }
  }
}
