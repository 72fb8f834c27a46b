import {
  batchesOf,
  type Cluster,
  type FetchedPartition,
  fetchFrom,
  isRetriableFailure,
  type KnownTopic,
  partitionOf,
  readMetadata,
} from '#client';
import { type Scheduler, sleep, type Timer } from '#platform';
import { KafkaError } from '#protocol';
import type { MemoryAccount } from '#transport';
import { BatchDecoder, hasLargeBatch } from './batch-decoder.ts';
import { expectedLeaderEpoch } from './log-fetcher.ts';
import type { PartitionPosition } from './positions.ts';
import { maxDecompressedBytes } from './search-batches.ts';
import { TopicBatch } from './topic-batch.ts';

const fetchLimits = { isolation: 'read_committed', maxWaitMs: 500, maxBytes: 1024 * 1024, partitionBytes: 256 * 1024 } as const;
/** Longer than `maxWaitMs`. If a leader hangs, the tail finds the new leader after this time. */
const fetchTimeoutMs = 2_500;
const retryBackoffMs = 100;
/** How often a tail looks for new leaders and partitions. */
const metadataIntervalMs = 1_000;
/** Maximum size of the batches that a tail keeps for slower readers. */
const maxKeptBytes = 2 * 1024 * 1024;
/** Estimated memory of a batch, as a multiple of its size in the log. Includes its records and their JSON text. */
const copiesInMemory = 3;
/** Time for which a tail without readers is kept. Clients with long polls leave and join it often. */
const lingerMs = 5_000;

export interface TopicTailsOptions {
  /** Sends requests for all readers. `RecordReader` authorizes each of them for each batch. */
  readonly cluster: Cluster;
  readonly memory: MemoryAccount;
  readonly closing: AbortSignal;
}

/** One {@link TopicTail} for each topic that HTTP clients follow. */
export class TopicTails {
  /** Limits how many readers continue in one turn of the event loop. */
  readonly scheduler: Scheduler;
  readonly #options: TopicTailsOptions;
  readonly #tails = new Map<string, TopicTail>();

  constructor(options: TopicTailsOptions) {
    this.#options = options;
    this.scheduler = options.cluster.clock.scheduler;
  }

  /** Returns the tail of a topic. Call {@link TopicTail.leave} when it is no longer needed. */
  join(topic: KnownTopic): TopicTail {
    const key = `${topic.id} ${topic.name}`;
    let tail = this.#tails.get(key);
    if (tail === undefined) {
      tail = new TopicTail({ ...this.#options, scheduler: this.scheduler, topic, onStopped: () => this.#tails.delete(key) });
      this.#tails.set(key, tail);
    }
    tail.join();
    return tail;
  }
}

interface TopicTailOptions extends TopicTailsOptions {
  readonly scheduler: Scheduler;
  readonly topic: KnownTopic;
  onStopped(): void;
}

/** A partition that the tail reads. */
interface FollowedPartition {
  readonly partition: number;
  /** First offset that readers can still get from the tail. */
  start: bigint;
  offset: bigint;
  leaderEpoch: number;
}

/**
 * Fetches the new records of a topic once for all its readers, and decodes them once. Keeps the latest batches until all readers have them.
 *
 * A reader that falls too far behind fetches the records itself. If a fetch fails and a retry does not help, all readers of the partition
 * fetch the records themselves, and each handles the error.
 */
export class TopicTail {
  readonly #options: TopicTailOptions;
  readonly #followed = new Map<number, FollowedPartition>();
  readonly #leadersInUse = new Set<number>();
  readonly #waiting = new Set<() => void>();
  readonly #metadataTimer: Timer;
  readonly #decoder: BatchDecoder;
  #topic: KnownTopic;
  #readers = 0;
  #lingering: Timer | undefined;
  #isStopped = false;
  #refreshing: Promise<void> | undefined;
  #batches: { readonly batch: TopicBatch; readonly bytes: number }[] = [];
  #keptBytes = 0;
  #firstSequence = 0;
  #revision = 0;

  constructor(options: TopicTailOptions) {
    this.#options = options;
    this.#topic = options.topic;
    this.#decoder = new BatchDecoder({ scheduler: options.scheduler });
    this.#metadataTimer = options.cluster.clock.every(metadataIntervalMs, () => void this.#refresh());
    options.closing.addEventListener('abort', this.#stop);
  }

  /** The latest known metadata of the topic. */
  get topic(): KnownTopic {
    return this.#topic;
  }

  /** A number that changes when readers must check their positions with {@link covers}, or when the topic has new partitions. */
  get revision(): number {
    return this.#revision;
  }

  /** Sequence number of the oldest batch that the tail still has. */
  get firstSequence(): number {
    return this.#firstSequence;
  }

  /** Sequence number of the next batch. */
  get endSequence(): number {
    return this.#firstSequence + this.#batches.length;
  }

  batchAt(sequence: number): TopicBatch {
    return this.#batches[sequence - this.#firstSequence]!.batch;
  }

  join(): void {
    this.#readers++;
    this.#lingering?.cancel();
  }

  leave(): void {
    this.#readers--;
    this.#evictReadBatches();
    if (this.#readers === 0) this.#lingering = this.#options.cluster.clock.after(lingerMs, this.#stop);
  }

  /**
   * Reads the partition from this position, if the tail does not read it already.
   * @returns false if the tail no longer has the records at this position
   */
  follow(position: PartitionPosition): boolean {
    const { partition, offset, leaderEpoch } = position;
    if (!this.#followed.has(partition)) {
      this.#followed.set(partition, { partition, start: offset, offset, leaderEpoch });
      // A reader follows all its partitions at once. Fetch them together.
      queueMicrotask(() => this.#startFetching());
    }
    return this.covers(position);
  }

  /** Whether a reader at this position gets all further records of the partition from the tail. */
  covers({ partition, offset }: PartitionPosition): boolean {
    const followed = this.#followed.get(partition);
    return followed !== undefined && offset >= followed.start;
  }

  /** Calls `callback` when there are new batches, or when {@link revision} has changed. */
  wait(callback: () => void): void {
    this.#waiting.add(callback);
    this.#evictReadBatches();
  }

  stopWaiting(callback: () => void): void {
    this.#waiting.delete(callback);
  }

  readonly #stop = (): void => {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#metadataTimer.cancel();
    this.#lingering?.cancel();
    this.#options.closing.removeEventListener('abort', this.#stop);
    this.#evict(0);
    this.#options.onStopped();
  };

  #wakeReaders(): void {
    for (const wake of this.#waiting) wake();
    this.#waiting.clear();
  }

  /** Starts to fetch from each leader that has partitions to read. */
  #startFetching(): void {
    for (const { partition } of this.#followed.values()) {
      const leader = this.#leaderOf(partition);
      if (leader < 0 || this.#leadersInUse.has(leader) || this.#isStopped) continue;
      this.#leadersInUse.add(leader);
      void this.#fetchFrom(leader);
    }
  }

  #leaderOf(partition: number): number {
    return partitionOf(this.#topic, partition)?.leader ?? -1;
  }

  /** Fetches new records from one leader, until it has no more partitions to read. Never rejects. */
  async #fetchFrom(leader: number): Promise<void> {
    const { cluster, scheduler } = this.#options;
    for (;;) {
      const followed = [...this.#followed.values()].filter(({ partition }) => this.#leaderOf(partition) === leader);
      if (followed.length === 0 || this.#isStopped) {
        this.#leadersInUse.delete(leader);
        return;
      }
      const requested = followed.map(({ partition, offset, leaderEpoch: lastFetchedEpoch }) => {
        const leaderEpoch = expectedLeaderEpoch(partitionOf(this.#topic, partition)!, lastFetchedEpoch);
        return { topic: this.#topic.name, topicId: this.#topic.id, partition, offset, leaderEpoch, lastFetchedEpoch };
      });
      let isLeaderValid = true;
      try {
        const responses = await fetchFrom(cluster, leader, requested, fetchLimits, {
          channel: `tail-${this.#topic.name}`,
          timeoutMs: fetchTimeoutMs,
        });
        await scheduler.pause();
        for (const [index, response] of responses.entries())
          if (!(await this.#append(followed[index]!, requested[index]!.offset, response))) isLeaderValid = false;
      } catch (error) {
        isLeaderValid = false;
        if (!isRetriableFailure(error)) for (const each of followed) this.#abandon(each);
      }
      if (isLeaderValid) continue;
      await sleep(cluster.clock, retryBackoffMs);
      await this.#refresh();
    }
  }

  /**
   * Adds fetched batches for all readers.
   * @returns false if the partition may have a new leader
   */
  async #append(followed: FollowedPartition, offset: bigint, fetched: FetchedPartition): Promise<boolean> {
    const { errorCode, divergingEpoch, records } = fetched;
    // During the request, the partition may have moved to another leader, which has returned the same records.
    const isOutdated = () => this.#followed.get(followed.partition) !== followed || this.#isStopped;
    if (isOutdated() || followed.offset !== offset) return true;
    if (errorCode !== 'NONE' || divergingEpoch.endOffset >= 0n) {
      const isTemporary = errorCode !== 'NONE' && isRetriableFailure(new KafkaError(errorCode));
      if (!isTemporary) this.#abandon(followed);
      return !isTemporary;
    }
    let bytes = (records?.length ?? 0) * copiesInMemory;
    let next = offset;
    const batches = hasLargeBatch(fetched)
      ? (await this.#decoder.decode(fetched, offset)).batches
      : batchesOf(fetched, offset, maxDecompressedBytes);
    for (const batch of batches) {
      if (isOutdated() || followed.offset !== next) return true;
      this.#batches.push({ batch: new TopicBatch(JSON.stringify(this.#topic.name), followed.partition, next, batch), bytes });
      this.#keptBytes += bytes;
      this.#options.memory.add(bytes);
      bytes = 0;
      next = followed.offset = batch.nextOffset;
      followed.leaderEpoch = batch.leaderEpoch;
      const pause = this.#options.scheduler.pause();
      if (pause !== undefined) {
        this.#wakeReaders();
        await pause;
      }
    }
    if (next === offset) return true;
    if (this.#readers === 0) this.#evict(0);
    if (this.#keptBytes > maxKeptBytes) this.#evict(maxKeptBytes / 2);
    this.#wakeReaders();
    return true;
  }

  /**
   * Stops reading a partition. Its readers fetch the next records themselves, and find out what has happened. Its batches may no longer be
   * in the log.
   */
  #abandon({ partition }: FollowedPartition): void {
    this.#followed.delete(partition);
    this.#evict(0);
    this.#revision++;
    this.#wakeReaders();
  }

  /** Removes all batches if no reader needs them any more. */
  #evictReadBatches(): void {
    if (this.#waiting.size === this.#readers) this.#evict(0);
  }

  /** Removes the oldest batches until the others need no more than `maxBytes`. */
  #evict(maxBytes: number): void {
    let count = 0;
    let bytes = 0;
    for (; count < this.#batches.length && (maxBytes === 0 || this.#keptBytes - bytes > maxBytes); count++) {
      const { batch, bytes: batchBytes } = this.#batches[count]!;
      const followed = this.#followed.get(batch.partition);
      if (followed !== undefined && batch.nextOffset > followed.start) followed.start = batch.nextOffset;
      bytes += batchBytes;
    }
    if (count === 0) return;
    this.#batches.splice(0, count);
    this.#firstSequence += count;
    this.#keptBytes -= bytes;
    this.#options.memory.release(bytes);
    this.#revision++;
  }

  /**
   * Updates the leaders and partitions of the topic. If the topic was deleted, its readers get an error when they fetch records themselves.
   */
  #refresh(): Promise<void> {
    this.#refreshing ??= this.#readTopic().finally(() => {
      this.#refreshing = undefined;
    });
    return this.#refreshing;
  }

  async #readTopic(): Promise<void> {
    const { name, id, partitions } = this.#topic;
    try {
      const known = (await readMetadata(this.#options.cluster, [name])).topics.get(name);
      // This broker may not know all topics yet.
      if (known?.partitions.length === 0) return;
      if (known?.id === id) {
        this.#topic = known;
        if (known.partitions.length > partitions.length) {
          this.#revision++;
          this.#wakeReaders();
        }
        this.#startFetching();
      } else for (const followed of this.#followed.values()) this.#abandon(followed);
    } catch {
      // The broker may be unavailable. The next refresh tries again.
    }
  }
}
