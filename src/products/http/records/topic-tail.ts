import {
  type Cluster,
  decodeBatches,
  type FetchedPartition,
  FetchLoops,
  type KnownTopic,
  type LogPosition,
  type PartitionPosition,
  type ReadOutcome,
  refreshLeaders,
} from '#client';
import type { Scheduler, Timer } from '#platform';
import type { MemoryAccount } from '#transport';
import { getOrInsert } from '#util';
import { TopicBatch } from './topic-batch.ts';

const fetchSettings = { maxWaitMs: 500, maxBytes: 1024 * 1024, partitionBytes: 256 * 1024, timeoutMs: 2_000 };
/** How often a `TopicTail` looks for new partitions. */
const metadataIntervalMs = 1_000;
/** Maximum size of the batches that a `TopicTail` keeps for slower readers. */
const maxKeptBytes = 4 * 1024 * 1024;
/** Estimated memory of a batch, as a multiple of the memory of its records. Includes their JSON text. */
const copiesInMemory = 2;
/** Estimated memory of a batch without records. */
const emptyBatchBytes = 100;
/** How long a `TopicTail` is kept after its last reader has left. Clients that use long polling leave and rejoin often. */
const lingerMs = 5_000;

export interface TopicTailsOptions {
  /** Sends the Kafka requests that all readers share. `RecordReader` authorizes each reader's client for each batch. */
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

  /** Returns the shared `TopicTail` that fetches the new records of a topic. Call {@link TopicTail.leave} when it is no longer needed. */
  join(topic: KnownTopic): TopicTail {
    const key = `${topic.id} ${topic.name}`;
    const tail = getOrInsert(
      this.#tails,
      key,
      () => new TopicTail({ ...this.#options, scheduler: this.scheduler, topic, onStopped: () => this.#tails.delete(key) }),
    );
    tail.join();
    return tail;
  }
}

interface TopicTailOptions extends TopicTailsOptions {
  readonly scheduler: Scheduler;
  readonly topic: KnownTopic;
  onStopped(): void;
}

/** A partition that a `TopicTail` fetches. */
interface FollowedPartition extends LogPosition {
  /** First offset that readers can still get from the `TopicTail`. */
  start: bigint;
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
  readonly #loops: FetchLoops<FollowedPartition>;
  readonly #stopping = new AbortController();
  readonly #waiting = new Set<() => void>();
  readonly #metadataTimer: Timer;
  #topic: KnownTopic;
  #readers = 0;
  #lingering: Timer | undefined;
  #batches: { readonly batch: TopicBatch; readonly bytes: number }[] = [];
  #keptBytes = 0;
  #firstSequence = 0;
  #revision = 0;

  constructor(options: TopicTailOptions) {
    this.#options = options;
    this.#topic = options.topic;
    this.#loops = new FetchLoops({
      cluster: options.cluster,
      settings: { ...fetchSettings, channel: `tail-${options.topic.name}`, signal: this.#stopping.signal },
      handle: (outcomes) => this.#handle(outcomes),
      failed: (_error, followed) => this.#abandon(followed),
    });
    this.#metadataTimer = options.cluster.clock.every(metadataIntervalMs, () => void this.#refresh());
    options.closing.addEventListener('abort', this.#stop);
  }

  /** The metadata of the topic, with all partitions that this `TopicTail` has seen. */
  get topic(): KnownTopic {
    return this.#topic;
  }

  /** A number that changes when readers must check their positions with {@link covers}, or when the topic has new partitions. */
  get revision(): number {
    return this.#revision;
  }

  /** Sequence number of the oldest batch that is still in memory. */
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
   * Starts to fetch the partition from this position, unless the partition is already being fetched.
   * @returns false if the records at this position are no longer in memory
   */
  follow(position: PartitionPosition): boolean {
    const { partition, offset, leaderEpoch } = position;
    if (!this.#followed.has(partition)) {
      const followed = { topic: this.#topic.name, topicId: this.#topic.id, partition, start: offset, offset, leaderEpoch };
      this.#followed.set(partition, followed);
      this.#loops.add([followed]);
    }
    return this.covers(position);
  }

  /** Whether a reader at this position can get all further records of the partition from this `TopicTail`. */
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
    if (this.#stopping.signal.aborted) return;
    this.#stopping.abort();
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

  async #handle(outcomes: ReadonlyMap<FollowedPartition, ReadOutcome>): Promise<void> {
    await this.#options.scheduler.pause();
    for (const [followed, outcome] of outcomes) {
      if (outcome.type === 'gap') this.#abandon([followed]);
      else if (outcome.type === 'batches') await this.#append(followed, outcome.fetched);
    }
  }

  /** Adds fetched batches for all readers. */
  async #append(followed: FollowedPartition, fetched: FetchedPartition): Promise<void> {
    const { offset } = followed;
    for (const batch of await decodeBatches(this.#options.cluster, fetched, offset, { maxBytes: maxKeptBytes / 4 })) {
      if (this.#stopping.signal.aborted) return;
      const bytes = Math.max(batch.bytes, emptyBatchBytes) * copiesInMemory;
      this.#batches.push({ batch: new TopicBatch(JSON.stringify(this.#topic.name), followed.partition, followed.offset, batch), bytes });
      this.#keptBytes += bytes;
      this.#options.memory.add(bytes);
      followed.offset = batch.nextOffset;
      followed.leaderEpoch = batch.leaderEpoch;
      const pause = this.#options.scheduler.pause();
      if (pause !== undefined) {
        this.#wakeReaders();
        await pause;
      }
    }
    if (followed.offset === offset) return;
    if (this.#readers === 0) this.#evict(0);
    if (this.#keptBytes > maxKeptBytes) this.#evict(maxKeptBytes / 2);
    this.#wakeReaders();
  }

  /**
   * Stops fetching these partitions. Their readers then fetch the next records themselves, and so find out what has happened. Also drops
   * the batches in memory, because they may no longer be in the log.
   */
  #abandon(abandoned: readonly FollowedPartition[]): void {
    this.#loops.remove(abandoned);
    for (const { partition } of abandoned) this.#followed.delete(partition);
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

  /** Looks for new partitions of the topic. */
  async #refresh(): Promise<void> {
    const { cluster } = this.#options;
    await refreshLeaders(cluster, [this.#topic.name]);
    const known = cluster.metadata.topics.byId(this.#topic.id);
    if (known === undefined || known.partitions.length <= this.#topic.partitions.length) return;
    this.#topic = known;
    this.#revision++;
    this.#wakeReaders();
  }
}
