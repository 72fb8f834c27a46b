import type { Clock, Logger } from '#platform';
import { batchesIn, type RecordBatch } from '#protocol';
import type { Log } from '#storage';
import { type Steps, type Task, wait } from '#util';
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
   * Does the slow work for a batch, before {@link handleCommit} is called with the same object. If a snapshot replaces the log before the
   * last step, {@link handleCommit} is not called for the batch.
   */
  prepareCommit?(batch: CommittedRecords): Steps<void>;
  /** Called for each committed batch of metadata records. Control batches are skipped, so the offsets have gaps. */
  handleCommit(batch: CommittedRecords): void;
  /** Does the slow work for a snapshot before {@link handleSnapshot} is called, as {@link prepareCommit} does for a batch. */
  prepareSnapshot?(snapshot: DeliveredSnapshot): Steps<void>;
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
   * Delivers the queued commits, snapshots and leader changes. Runs synchronously, unless it must read a file or yield to the event loop.
   */
  run(): void {
    if (!this.#running) void this.#deliverQueued();
  }

  async #deliverQueued(): Promise<void> {
    this.#running = true;
    try {
      await this.#clock.scheduler.run(this.#processQueue());
    } catch (error) {
      this.#closed = true;
      this.#logger.error({ error }, 'could not apply committed metadata records, leaving the metadata quorum');
      this.#failed(error);
    }
  }

  *#processQueue(): Task<void> {
    for (let item = this.#queue[0]; item !== undefined && !this.#closed; item = this.#queue[0]) {
      if (item.type === 'commit') {
        if (this.#position >= item.upTo) this.#queue.shift();
        else yield* this.#deliverNextBatches(item.upTo);
        continue;
      }
      this.#queue.shift();
      if (item.type === 'snapshot') yield* this.#deliverSnapshot(item.snapshot);
      else for (const listener of this.#listeners) listener.handleLeaderChange({ leaderId: item.leaderId, leaderEpoch: item.leaderEpoch });
    }
    // It is safe to stop here: the queue is still empty, because no other code has run since the loop checked it.
    this.#running = false;
  }

  /** Reads the next committed batches and delivers them. Stops if a snapshot replaces the log while this task is suspended. */
  *#deliverNextBatches(upTo: bigint): Task<void> {
    const snapshotCount = this.#snapshotCount;
    const isWanted = () => !this.#closed && snapshotCount === this.#snapshotCount;
    let bytes: Buffer;
    try {
      bytes = (yield* wait(this.#log.read({ fetchOffset: this.#position, maxBytes: maxReadBytes, upTo }))).records;
    } catch (error) {
      if (isWanted()) throw error;
      return;
    }
    for (const batch of batchesIn(bytes)) {
      if (!isWanted()) return;
      if (batch.baseOffset < this.#position) continue;
      if (batch.isControl) {
        this.#position = batch.lastOffset + 1n;
        continue;
      }
      const committed = yield* decodeBatch(batch);
      for (const listener of this.#listeners) yield* listener.prepareCommit?.(committed) ?? [];
      if (!isWanted()) return;
      this.#position = batch.lastOffset + 1n;
      for (const listener of this.#listeners) listener.handleCommit(committed);
    }
  }

  *#deliverSnapshot({ id, lastContainedLogTimestamp, records }: SnapshotContent): Steps<void> {
    const snapshot = { endOffset: id.endOffset, leaderEpoch: id.epoch, lastContainedLogTimestamp, records };
    for (const listener of this.#listeners) yield* listener.prepareSnapshot?.(snapshot) ?? [];
    if (this.#closed) return;
    this.#position = id.endOffset;
    for (const listener of this.#listeners) listener.handleSnapshot(snapshot);
  }
}

function* decodeBatch(batch: RecordBatch): Steps<CommittedRecords> {
  const records: CommittedRecords['records'][number][] = [];
  for (const { offset, value } of batch.records()) {
    records.push({ offset, value: value ?? Buffer.alloc(0) });
    yield;
  }
  const { baseOffset, lastOffset, partitionLeaderEpoch: leaderEpoch } = batch;
  return { baseOffset, lastOffset, leaderEpoch, appendTimestamp: Number(batch.maxTimestamp), records };
}
