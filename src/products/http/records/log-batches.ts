import {
  type Cluster,
  type DecodeOptions,
  decodeBatches,
  type FetchedBatches,
  type Isolation,
  isRetriableFailure,
  type LabelledBatch,
  largestFirstBatchOf,
  RecordStates,
  readInTurn,
  selectOldest,
  type TurnSettings,
} from '#client';
import { collectDeadBuffers, type Timer } from '#platform';
import type { MemoryAccount } from '#transport';
import { Heap } from '#util';
import { memoryUsedUpError } from '../request/body-memory.ts';
import type { RecordGap } from './positions.ts';
import { ReadAhead } from './read-ahead.ts';
import { markAsAvailable, postpone, type ReadPosition } from './read-position.ts';
import { findInBatches, type Search } from './search.ts';
import { TopicBatch } from './topic-batch.ts';

/** Size limit of a fetch, for all partitions together. */
const defaultFetchBytes = 512 * 1024;
/** Size limit of a fetch for a search. A search keeps only the matching records, so it can fetch more at once. */
const searchFetchBytes = 1024 * 1024;
/** Assumed size of a record. It limits the first fetch of a reader that needs few records. */
const assumedRecordBytes = 512;
const fetchTimeoutMs = 3_000;
/** Decoding stops when the records of a fetch need this much memory, for all partitions together. */
const maxDecodedBytes = 8 * 1024 * 1024;
/** Maximum time that a fetch waits for memory while the HTTP memory budget is exhausted. */
const maxMemoryWaitMs = 5_000;

export interface LogBatchesOptions {
  readonly cluster: Cluster;
  readonly memory: MemoryAccount;
  readonly search: Search | undefined;
  readonly isolation: Isolation;
  readonly fetchBytes: number | undefined;
  /** See `RecordReaderOptions`. */
  readonly limit: number | undefined;
  readonly mergesFewPartitions: boolean;
  isCancelled(): boolean;
}

/** A batch, and the position of the reader in its partition. */
export interface PositionedBatch {
  readonly position: ReadPosition;
  readonly batch: TopicBatch;
}

/** A range of offsets whose records no longer exist, and the position of the reader in its partition. */
export interface PositionedGap {
  readonly position: ReadPosition;
  readonly gap: RecordGap;
}

/** The memory of one fetch: the bytes that the fetch has reserved, and how many of them its decoded records use. */
interface FetchMemory {
  reservedBytes: number;
  usedBytes: number;
}

/** Fetched batches of a partition that were not read yet. */
interface UnreadBatches {
  readonly position: ReadPosition;
  readonly batches: Iterator<LabelledBatch>;
  isAtEnd(offset: bigint): boolean;
  next: TopicBatch | undefined;
  /** Timestamp of the first record of `next`. */
  timestamp: bigint;
  /** Orders batches with the same timestamp. */
  readonly rank: number;
}

/** The record batches that a reader has fetched from the log. They count towards the memory budget. */
export class LogBatches {
  readonly #options: LogBatchesOptions;
  readonly #fetched = new Heap<UnreadBatches>((a, b) => a.timestamp < b.timestamp || (a.timestamp === b.timestamp && a.rank < b.rank));
  #heldBytes = 0;
  #readBytes = 0;
  /** Memory that the next fetch must reserve. This is more than the fetch size if the last fetch ran out of memory while decoding. */
  #neededBytes = 0;
  /** Monotonic time until which a search is throttled, because its client has exceeded a quota. */
  throttledUntil = 0;
  #settings: TurnSettings;
  readonly #ahead: ReadAhead;
  readonly #states = new Map<ReadPosition, RecordStates>();
  /**
   * Whether the last fetch of a search found no matching records. If so, the search will probably need the next batches too, so they are
   * prefetched.
   */
  #isSearching = false;

  constructor(options: LogBatchesOptions) {
    this.#options = options;
    const { cluster, memory, search, isolation, limit } = options;
    const maxBytes = options.fetchBytes ?? (search === undefined ? defaultFetchBytes : searchFetchBytes);
    const partitionBytes = options.mergesFewPartitions && limit !== undefined ? limit * assumedRecordBytes : maxBytes;
    this.#settings = { isolation, maxBytes, partitionBytes, batchBytes: 0, timeoutMs: fetchTimeoutMs };
    this.#ahead = new ReadAhead(cluster, memory, maxBytes);
  }

  get isEmpty(): boolean {
    return this.#fetched.size === 0;
  }

  /** Size of all batches that were fetched so far, as stored in the log. */
  get readBytes(): number {
    return this.#readBytes;
  }

  /**
   * Fetches the next batches of the first of these partitions, until the fetch is full.
   * @param count number of records that the reader still needs
   * @returns the partitions that have had their turn, and the ranges of offsets whose records no longer exist
   */
  async fetch(positions: readonly ReadPosition[], count: number | undefined): Promise<{ served: ReadPosition[]; gaps: PositionedGap[] }> {
    const { cluster, memory, search, mergesFewPartitions } = this.#options;
    const served: ReadPosition[] = [];
    const gaps: PositionedGap[] = [];
    collectDeadBuffers();
    const prefetched = await this.#ahead.take(positions);
    const reservedBytes = Math.max(this.#settings.maxBytes, prefetched === undefined ? this.#neededBytes : 0);
    if (prefetched === undefined && !(await this.#reserve(reservedBytes))) {
      // All positions share one error, because creating an error is slow.
      const error = memoryUsedUpError('Retry later.');
      for (const position of positions) postpone(position, error, cluster.clock.monotonic());
      return { served, gaps };
    }
    // The client may have disconnected while the request waited for memory.
    if (this.#options.isCancelled()) {
      memory.release(reservedBytes);
      return { served, gaps };
    }
    const room: FetchMemory = { reservedBytes, usedBytes: 0 };
    this.#neededBytes = 0;
    try {
      const enoughRecords = mergesFewPartitions ? count : undefined;
      const outcomes = prefetched ?? (await readInTurn(cluster, positions, { ...this.#settings, enoughRecords }));
      this.#settings = { ...this.#settings, partitionBytes: this.#settings.maxBytes, batchBytes: largestFirstBatchOf(outcomes.values()) };
      served.push(...outcomes.keys());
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
      if (this.#isSearching) this.#ahead.start(positions, outcomes, this.#settings);
      const selected = this.#select(fetched, count);
      for (const [position, outcome, maxRecords] of selected) {
        await this.#add(position, outcome, { maxBytes: maxDecodedBytes / selected.length, maxRecords }, room);
        if (this.throttledUntil > cluster.clock.monotonic() || this.#options.isCancelled()) break;
      }
    } finally {
      this.#heldBytes = this.isEmpty ? 0 : room.usedBytes;
      this.#isSearching = search !== undefined && this.#heldBytes + this.#neededBytes === 0;
      memory.release(room.reservedBytes - this.#heldBytes);
    }
    return { served, gaps };
  }

  /** Returns the batch with the oldest records, so that partitions are read at about the same pace. */
  next(): PositionedBatch | undefined {
    const oldest = this.#fetched.pop();
    if (oldest === undefined) return undefined;
    const { position, next } = oldest;
    if (advance(oldest, next!.nextOffset)) this.#fetched.push(oldest);
    else if (this.isEmpty) this.#releaseMemory();
    return { position, batch: next! };
  }

  clear(): void {
    this.#fetched.removeWhere(() => true);
    this.#ahead.clear();
    this.#releaseMemory();
  }

  /** Selects the partitions to decode, with the number of records for each. A search cannot know in advance where its matches are. */
  #select(fetched: readonly [ReadPosition, FetchedBatches][], count: number | undefined) {
    const ranges = fetched.map(([{ offset, end }, { fetched }]) => ({ fetched, offset, end }));
    const counts = count === undefined || this.#options.search !== undefined ? undefined : selectOldest(ranges, count);
    return fetched.flatMap(([position, outcome], index) => {
      if (counts === undefined) return [[position, outcome, count] as const];
      return counts[index] === undefined ? [] : [[position, outcome, Math.max(1, counts[index])] as const];
    });
  }

  /** Decodes and adds the fetched batches of a partition. If there is no memory for their records, they are fetched again later. */
  async #add(position: ReadPosition, { fetched, isAtEnd }: FetchedBatches, limits: DecodeOptions, room: FetchMemory): Promise<void> {
    const { cluster, memory, search, isolation } = this.#options;
    const { lastStableOffset, highWatermark } = fetched;
    position.unstable = lastStableOffset >= 0n && lastStableOffset < highWatermark ? { lastStableOffset, highWatermark } : undefined;
    const isUncommitted = isolation === 'read_uncommitted';
    const options = { ...limits, end: position.end, includesMarkers: isUncommitted };
    const { batches, throttleMs } =
      search === undefined
        ? { batches: await decodeBatches(cluster, fetched, position.offset, options), throttleMs: 0 }
        : await findInBatches(cluster, fetched, position, options, search);
    if (throttleMs > 0) this.throttledUntil = cluster.clock.monotonic() + throttleMs;
    this.#readBytes += fetched.records?.length ?? 0;
    const bytes = batches.reduce((sum, batch) => sum + batch.bytes, 0);
    const missingBytes = room.usedBytes + bytes - room.reservedBytes;
    if (missingBytes > 0 && !memory.tryReserve(missingBytes)) {
      this.#neededBytes = Math.max(this.#neededBytes, bytes);
      return;
    }
    room.reservedBytes += Math.max(0, missingBytes);
    room.usedBytes += bytes;
    const labelled = isUncommitted ? await this.#label(position, fetched, batches) : batches;
    if (labelled === undefined) return;
    const added: UnreadBatches = {
      position,
      batches: labelled.values(),
      isAtEnd,
      next: undefined,
      timestamp: -1n,
      rank: this.#fetched.size,
    };
    if (advance(added, position.offset)) this.#fetched.push(added);
  }

  /**
   * Finds the transaction state of each fetched batch. Returns undefined if the partition is unavailable. The reader then fetches the
   * partition again later.
   */
  async #label(position: ReadPosition, fetched: FetchedBatches['fetched'], batches: LabelledBatch[]): Promise<LabelledBatch[] | undefined> {
    const { cluster } = this.#options;
    if (!this.#states.has(position)) this.#states.set(position, new RecordStates(cluster));
    try {
      return await this.#states.get(position)!.label(position, fetched, batches);
    } catch (error) {
      if (!isRetriableFailure(error)) throw error;
      postpone(position, error, cluster.clock.monotonic());
      return undefined;
    }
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

/** Moves to the next fetched batch of a partition. Returns false if there is none. */
function advance(fetched: UnreadBatches, offset: bigint): boolean {
  const { position, batches } = fetched;
  const next = batches.next();
  if (next.done) {
    position.source = fetched.isAtEnd(offset) ? 'end' : 'log';
    return false;
  }
  fetched.next = new TopicBatch(JSON.stringify(position.topic), position.partition, offset, next.value);
  fetched.timestamp = next.value.records[0]?.timestamp ?? -1n;
  return true;
}
