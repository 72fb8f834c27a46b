import type { Clock, Logger, Scheduler } from '#platform';
import { batchesIn, type LogRecord, type RecordBatch } from '#protocol';
import type { Log } from '#storage';
import type { SnapshotContent } from './snapshot-store.ts';

/** A committed batch of metadata records. */
export interface CommittedRecords {
  readonly baseOffset: bigint;
  readonly lastOffset: bigint;
  readonly leaderEpoch: number;
  /** Milliseconds since 1970. */
  readonly appendTimestamp: number;
  readonly records: readonly { readonly offset: bigint; readonly value: Buffer }[];
}

/** A snapshot of the metadata log, which replaces all records before `endOffset`. */
export interface DeliveredSnapshot {
  readonly endOffset: bigint;
  readonly leaderEpoch: number;
  /** Milliseconds since 1970. */
  readonly lastContainedLogTimestamp: number;
  readonly records: readonly Buffer[];
}

/** Receives the committed records of the metadata log. Methods are called in log order, one at a time. */
export interface RaftListener {
  /**
   * Called before {@link handleCommit} for batches with many records. The listener can prepare such a batch in time slices, so that it does
   * not block the event loop. If a snapshot replaces the log before the promise resolves, {@link handleCommit} is not called for the batch.
   */
  prepareCommit?(batch: CommittedRecords): Promise<void>;
  /** Called for each committed batch of metadata records. Control batches are skipped, so the offsets have gaps. */
  handleCommit(batch: CommittedRecords): void;
  /** Like {@link prepareCommit}, for snapshots with many records. {@link handleSnapshot} then gets the same object. */
  prepareSnapshot?(snapshot: DeliveredSnapshot): Promise<void>;
  /** Called with a snapshot. The listener must replace all state that it has built from earlier records with the snapshot. */
  handleSnapshot(snapshot: DeliveredSnapshot): void;
  /**
   * Called when the leader has changed; `leaderId` is -1 if there is no leader. If this broker is the new leader, this method is called
   * only after all records in its log are committed and delivered.
   */
  handleLeaderChange(leader: { readonly leaderId: number; readonly leaderEpoch: number }): void;
}

type FeedItem =
  | { readonly type: 'commit'; readonly upTo: bigint }
  | { readonly type: 'snapshot'; readonly snapshot: SnapshotContent }
  | { readonly type: 'leader'; readonly leaderId: number; readonly leaderEpoch: number };

const maxReadBytes = 1024 * 1024;
/** Maximum number of records that are decoded without a pause for the event loop. Larger batches and snapshots are decoded in time slices. */
const maxRecordsAtOnce = 500;

/** Delivers committed batches, snapshots and leader changes to the listeners, in order. */
export class CommitFeed {
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #failed: (error: unknown) => void;
  readonly #listeners: RaftListener[] = [];
  readonly #queue: FeedItem[] = [];
  #position: bigint;
  #running = false;
  #closed = false;
  #snapshotCount = 0;

  constructor(options: { log: Log; position: bigint; clock: Clock; logger: Logger; failed: (error: unknown) => void }) {
    this.#log = options.log;
    this.#clock = options.clock;
    this.#position = options.position;
    this.#logger = options.logger;
    this.#failed = options.failed;
  }

  /** All records below this offset have been delivered to the listeners. */
  get position(): bigint {
    return this.#position;
  }

  add(listener: RaftListener): void {
    this.#listeners.push(listener);
  }

  push(item: FeedItem): void {
    if (item.type === 'commit' && this.#queue.at(-1)?.type === 'commit') this.#queue.pop();
    if (item.type === 'snapshot') {
      // A snapshot replaces the log: drop pending commits, and discard the result of a read in progress.
      while (this.#queue[0]?.type === 'commit') this.#queue.shift();
      this.#snapshotCount++;
    }
    this.#queue.push(item);
  }

  close(): void {
    this.#closed = true;
  }

  /**
   * Delivers the queued commits, snapshots and leader changes. Small snapshots, and small batches that are in memory, are delivered
   * synchronously.
   */
  run(): void {
    if (this.#running) return;
    this.#running = true;
    this.#processQueue().catch((error: unknown) => {
      this.#closed = true;
      this.#logger.error({ error }, 'could not apply committed metadata records, leaving the metadata quorum');
      this.#failed(error);
    });
  }

  async #processQueue(): Promise<void> {
    for (let item = this.#queue[0]; item !== undefined && !this.#closed; item = this.#queue[0]) {
      if (item.type === 'commit') {
        if (this.#position >= item.upTo) this.#queue.shift();
        else {
          const reading = this.#readNext(item.upTo);
          if (reading !== undefined) await reading;
        }
        continue;
      }
      this.#queue.shift();
      if (item.type === 'snapshot') {
        const preparing = this.#deliverSnapshot(item.snapshot);
        if (preparing !== undefined) await preparing;
      } else
        for (const listener of this.#listeners) listener.handleLeaderChange({ leaderId: item.leaderId, leaderEpoch: item.leaderEpoch });
    }
    // The queue is still empty, because nothing was awaited since the loop checked the queue.
    this.#running = false;
  }

  /** Reads the next committed batches and delivers them. Returns undefined if they were delivered synchronously. */
  #readNext(upTo: bigint): Promise<void> | undefined {
    const resets = this.#snapshotCount;
    const read = this.#log.read({ fetchOffset: this.#position, maxBytes: maxReadBytes, upTo });
    if (!(read instanceof Promise)) return this.#deliverBatches(read.records);
    return read.then(
      ({ records }) => (resets === this.#snapshotCount ? this.#deliverBatches(records) : undefined),
      (error: unknown) => {
        if (resets === this.#snapshotCount) throw error;
      },
    );
  }

  /**
   * Delivers the batches up to and including the first large batch. The remaining batches are read from the log again later. Pauses between
   * the batches while the time slice is used up.
   */
  #deliverBatches(bytes: Buffer): Promise<void> | undefined {
    return this.#deliverNext(batchesIn(bytes), this.#clock.scheduler);
  }

  #deliverNext(batches: Iterator<RecordBatch>, scheduler: Scheduler): Promise<void> | undefined {
    for (let next = batches.next(); !next.done; next = batches.next()) {
      const batch = next.value;
      if (this.#closed) return undefined;
      if (batch.baseOffset < this.#position) continue;
      if (batch.isControl) this.#position = batch.lastOffset + 1n;
      else if (batch.recordCount > maxRecordsAtOnce) return this.#deliverLargeBatch(batch);
      else this.#deliver(committedRecords(batch, [...batch.records()]));
      const pause = this.#position < this.#queuedEnd ? scheduler.pause() : undefined;
      if (pause === undefined) continue;
      const resets = this.#snapshotCount;
      return pause.then(() => (resets === this.#snapshotCount ? this.#deliverNext(batches, scheduler) : undefined));
    }
    return undefined;
  }

  async #deliverLargeBatch(batch: RecordBatch): Promise<void> {
    const resets = this.#snapshotCount;
    const records = await this.#clock.scheduler.map(batch.records(), (record) => record);
    const committed = committedRecords(batch, records);
    for (const listener of this.#listeners) await listener.prepareCommit?.(committed);
    if (!this.#closed && resets === this.#snapshotCount) this.#deliver(committed);
  }

  /** End of the committed records that are known at the moment. */
  get #queuedEnd(): bigint {
    const next = this.#queue[0];
    return next?.type === 'commit' ? next.upTo : this.#position;
  }

  #deliver(committed: CommittedRecords): void {
    this.#position = committed.lastOffset + 1n;
    for (const listener of this.#listeners) listener.handleCommit(committed);
  }

  /** Returns undefined if the snapshot was delivered synchronously. */
  #deliverSnapshot({ id, lastContainedLogTimestamp, records }: SnapshotContent): Promise<void> | undefined {
    const snapshot = { endOffset: id.endOffset, leaderEpoch: id.epoch, lastContainedLogTimestamp, records };
    const deliver = () => {
      this.#position = id.endOffset;
      for (const listener of this.#listeners) listener.handleSnapshot(snapshot);
    };
    if (records.length > maxRecordsAtOnce) return this.#prepareSnapshot(snapshot, deliver);
    deliver();
    return undefined;
  }

  async #prepareSnapshot(snapshot: DeliveredSnapshot, deliver: () => void): Promise<void> {
    for (const listener of this.#listeners) await listener.prepareSnapshot?.(snapshot);
    if (!this.#closed) deliver();
  }
}

function committedRecords(batch: RecordBatch, records: readonly LogRecord[]): CommittedRecords {
  return {
    baseOffset: batch.baseOffset,
    lastOffset: batch.lastOffset,
    leaderEpoch: batch.partitionLeaderEpoch,
    appendTimestamp: Number(batch.maxTimestamp),
    records: records.map(({ offset, value }) => ({ offset, value: value ?? Buffer.alloc(0) })),
  };
}
