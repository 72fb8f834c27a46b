import { batchesOf, type Cluster, type FetchedBatches, type ReadBatch, type ReadSettings, readPartitions } from '#client';
import type { Scheduler, Timer } from '#platform';
import type { MemoryAccount } from '#transport';
import { HttpProblem } from '../errors/problem.ts';
import { BatchDecoder, hasLargeBatch } from './batch-decoder.ts';
import type { RecordGap } from './positions.ts';
import { ReadAhead } from './read-ahead.ts';
import { markAsAvailable, postpone, type ReadPosition } from './read-position.ts';
import type { RecordFilter } from './record-filter.ts';
import { maxDecompressedBytes } from './search-batches.ts';
import { TopicBatch } from './topic-batch.ts';

/** Size limit of a fetch, for all partitions together. */
const defaultFetchBytes = 512 * 1024;
/** A search keeps only the matching records, so it can fetch more at once. */
const searchFetchBytes = 1024 * 1024;
const fetchTimeoutMs = 3_000;
/** Maximum time that a fetch waits while the memory for HTTP is used up. */
const maxMemoryWaitMs = 5_000;

export interface LogBatchesOptions {
  readonly cluster: Cluster;
  readonly memory: MemoryAccount;
  readonly scheduler: Scheduler;
  /** Omits most records that do not match. */
  readonly filter: RecordFilter | undefined;
  readonly fetchBytes: number | undefined;
  /** Number of records that the reader needs. */
  readonly limit: number | undefined;
  isCancelled(): boolean;
}

/** A batch, and the position of the reader in its partition. */
export interface PositionedBatch {
  readonly position: ReadPosition;
  readonly batch: TopicBatch;
}

/** Fetched batches of a partition that were not read yet. */
interface UnreadBatches {
  readonly position: ReadPosition;
  readonly batches: Iterator<ReadBatch>;
  isAtEnd(offset: bigint): boolean;
  next: TopicBatch | undefined;
}

/** The batches that a reader has fetched from the log, within the memory budget. */
export class LogBatches {
  readonly #options: LogBatchesOptions;
  readonly #decoder: BatchDecoder;
  #fetched: UnreadBatches[] = [];
  #heldBytes = 0;
  #readBytes = 0;
  readonly #settings: ReadSettings;
  readonly #ahead: ReadAhead;
  /** Whether the last fetch had no matching records, so that the next batches are probably needed, too. */
  #isSearching = false;

  constructor(options: LogBatchesOptions) {
    this.#options = options;
    const { cluster, memory, filter, limit, scheduler } = options;
    const maxBytes = options.fetchBytes ?? (filter === undefined ? defaultFetchBytes : searchFetchBytes);
    this.#settings = { maxBytes, timeoutMs: fetchTimeoutMs };
    this.#ahead = new ReadAhead(cluster, memory, this.#settings);
    this.#decoder = new BatchDecoder({ filter, limit, scheduler });
  }

  get isEmpty(): boolean {
    return this.#fetched.length === 0;
  }

  /** Size of all batches that were fetched so far, as stored in the log. */
  get readBytes(): number {
    return this.#readBytes;
  }

  /** Fetches the next batches of these partitions. Returns the ranges of offsets whose records no longer exist. */
  async fetch(positions: readonly ReadPosition[]): Promise<{ position: ReadPosition; gap: RecordGap }[]> {
    const { cluster, memory, scheduler, filter } = this.#options;
    const fetchBytes = this.#settings.maxBytes;
    const prefetched = await this.#ahead.take(positions);
    if (prefetched === undefined && !(await this.#reserve(fetchBytes))) {
      for (const position of positions) postpone(position, memoryUsedUpError(), cluster.clock.monotonic());
      return [];
    }
    // The client may have disconnected while the request waited for memory.
    if (this.#options.isCancelled()) {
      memory.release(fetchBytes);
      return [];
    }
    const gaps: { position: ReadPosition; gap: RecordGap }[] = [];
    let heldBytes = 0;
    try {
      const outcomes = prefetched ?? (await readPartitions(cluster, positions, this.#settings));
      const now = cluster.clock.monotonic();
      const fetched: [ReadPosition, FetchedBatches][] = [];
      for (const [position, outcome] of outcomes) {
        if (outcome.type === 'failure') {
          postpone(position, outcome.error, now);
          continue;
        }
        markAsAvailable(position, now);
        if (outcome.type === 'gap') gaps.push({ position, gap: outcome.gap });
        else fetched.push([position, outcome]);
      }
      if (this.#isSearching) this.#ahead.start(fetched);
      for (const bytes of await Promise.all(fetched.map(([position, outcome]) => this.#add(position, outcome)))) heldBytes += bytes;
    } finally {
      if (this.isEmpty) heldBytes = 0;
      this.#heldBytes = heldBytes;
      this.#isSearching = filter !== undefined && heldBytes === 0;
      memory.release(fetchBytes - heldBytes);
    }
    await scheduler.pause();
    return gaps;
  }

  /** Returns the batch with the oldest records, so that partitions are read at about the same pace. */
  next(): PositionedBatch | undefined {
    let oldest: UnreadBatches | undefined;
    for (const each of this.#fetched) if (oldest === undefined || timestampOf(each) < timestampOf(oldest)) oldest = each;
    if (oldest === undefined) return undefined;
    const { position, next } = oldest;
    if (!decodeNext(oldest, next!.nextOffset)) {
      this.#fetched.splice(this.#fetched.indexOf(oldest), 1);
      if (this.isEmpty) this.#releaseMemory();
    }
    return { position, batch: next! };
  }

  clear(): void {
    this.#fetched = [];
    this.#ahead.clear();
    this.#releaseMemory();
  }

  /** Adds the fetched batches of a partition. Returns the memory that they need. */
  async #add(position: ReadPosition, { fetched, isAtEnd }: FetchedBatches): Promise<number> {
    const bytes = fetched.records?.length ?? 0;
    this.#readBytes += bytes;
    const isLongWork = this.#options.filter !== undefined || hasLargeBatch(fetched);
    const decoded = isLongWork ? await this.#decoder.decode(fetched, position.offset, position.end) : undefined;
    const batches = (decoded?.batches ?? batchesOf(fetched, position.offset, maxDecompressedBytes))[Symbol.iterator]();
    const added: UnreadBatches = { position, batches, isAtEnd, next: undefined };
    if (decodeNext(added, position.offset)) this.#fetched.push(added);
    return decoded?.bytes ?? bytes;
  }

  /** Reserves memory for a fetch. Returns false if not enough memory becomes free within 5 s. */
  #reserve(bytes: number): Promise<boolean> | true {
    const { memory, cluster } = this.#options;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const cancel = memory.reserve(bytes, () => {
      timer.cancel();
      resolve(true);
    });
    if (cancel === undefined) return true;
    const timer: Timer = cluster.clock.after(maxMemoryWaitMs, () => {
      cancel();
      resolve(false);
    });
    return promise;
  }

  #releaseMemory(): void {
    this.#options.memory.release(this.#heldBytes);
    this.#heldBytes = 0;
  }
}

/** Decodes the next fetched batch of a partition. Returns false if there is none. */
function decodeNext(fetched: UnreadBatches, offset: bigint): boolean {
  const { position, batches } = fetched;
  const next = batches.next();
  if (next.done) {
    position.source = fetched.isAtEnd(offset) ? 'end' : 'log';
    return false;
  }
  fetched.next = new TopicBatch(position.topicAsJson, position.partition, offset, next.value);
  return true;
}

function timestampOf({ next }: UnreadBatches): bigint {
  return next!.records[0]?.timestamp ?? -1n;
}

function memoryUsedUpError(): HttpProblem {
  return new HttpProblem(503, 'OVERLOADED', "The broker's memory for HTTP requests is used up. Retry later.");
}
