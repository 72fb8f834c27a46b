import { Backoff, type Random, sleep, waitUpTo } from '#platform';
import type { Cluster } from '../cluster.ts';
import { refreshLeaders } from '../leaders.ts';
import type { KnownTopic } from '../metadata.ts';
import { LeaderWatch, maxLogWaitMs } from './leader-watch.ts';
import { partitionsOf, type SharedPartition } from './share-session.ts';

/** Backoff after a watch that has failed, or has returned at once although no worker could get a record. */
const watchDelays = { initialMs: 5, maxMs: maxLogWaitMs };
/** A watch that returns sooner than this has not waited. */
const minWatchMs = 50;
/** Each watched queue needs a connection to each of its leaders. The workers of further queues poll. */
export const maxWatchedQueues = 256;

/** The topics that a share group reads together. */
export interface Queue {
  readonly groupId: string;
  readonly topics: readonly KnownTopic[];
}

/** Identifies a queue. The key changes if a topic is created again or gets more partitions. */
export function keyOfQueue({ groupId, topics }: Queue): string {
  return [...topics.map(({ id, partitions }) => `${id}:${partitions.length}`).sort(), groupId].join(' ');
}

/** Tells a worker to claim from these partitions. Resolves with false if they were empty. Never rejects. */
type Worker = (partitions: readonly SharedPartition[]) => Promise<boolean>;

/**
 * Lets workers of share groups wait for records. All idle workers of a queue share one watch on each leader, and have no share session
 * themselves. A watch locks nothing. When it returns, the worker that has waited longest claims from that leader.
 *
 * Workers do not wait in their own ShareFetch requests, because several leaders could then lock records for one worker. Only one response
 * can become the claim, and the other records would use up a delivery.
 */
export class IdleWorkers {
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #queues = new Map<string, WatchedQueue>();
  /** Names of the connections that no queue uses at the moment. */
  readonly #freeChannels: string[] = [];

  /** @param cluster sends the watches. Workers get no data from them, so this client may have more permissions */
  constructor(cluster: Cluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /**
   * Calls `claim` when a queue may have records, until it gets some or fails. May return early, so call it in a loop.
   * @param claim locks records of these partitions. Returns undefined if there are none
   * @returns the result of `claim`; undefined if it has found no records
   */
  async claimWhenAvailable<Claimed>(
    queue: Queue,
    { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
    claim: (partitions: readonly SharedPartition[]) => Promise<Claimed | undefined>,
  ): Promise<Claimed | undefined> {
    const { clock } = this.#cluster;
    const watched = this.#watch(queue);
    if (watched === undefined) {
      await waitUpTo(clock, Math.min(timeoutMs, watchDelays.maxMs), undefined, signal);
      return claim(partitionsOf(queue.topics));
    }
    const ended = Promise.withResolvers<void>();
    let isWaiting = true;
    let claiming: Promise<Claimed | undefined> | undefined;
    const worker: Worker = async (partitions) => {
      claiming = claim(partitions);
      const wasEmpty = (await claiming.catch(() => 'failed')) === undefined;
      if (wasEmpty && isWaiting) watched.add(worker);
      else ended.resolve();
      return !wasEmpty;
    };
    watched.add(worker);
    await waitUpTo(clock, timeoutMs, ended.promise, signal);
    isWaiting = false;
    watched.remove(worker);
    return claiming;
  }

  /** Returns undefined if too many other queues are watched. */
  #watch(queue: Queue): WatchedQueue | undefined {
    const key = keyOfQueue(queue);
    const known = this.#queues.get(key);
    if (known !== undefined || this.#queues.size >= maxWatchedQueues || partitionsOf(queue.topics).length === 0) return known;
    const channel = this.#freeChannels.pop() ?? `watch-${this.#random.uuid()}`;
    const watched = new WatchedQueue(this.#cluster, this.#random, queue, channel, () => {
      this.#queues.delete(key);
      this.#freeChannels.push(channel);
    });
    this.#queues.set(key, watched);
    return watched;
  }
}

/** The idle workers of one queue, and one loop of watches for each leader. Partitions without a leader wait in a loop of their own. */
class WatchedQueue {
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #queue: Queue;
  readonly #channel: string;
  readonly #onEnded: () => void;
  /** In the order of their arrival. */
  readonly #workers = new Set<Worker>();
  /** The claims of the workers that were woken. */
  readonly #claims = new Set<Promise<boolean>>();
  readonly #leadersWithLoop = new Set<number>();

  /** @param onEnded called when no worker waits, and no watch is pending */
  constructor(cluster: Cluster, random: Random, queue: Queue, channel: string, onEnded: () => void) {
    this.#cluster = cluster;
    this.#random = random;
    this.#queue = queue;
    this.#channel = channel;
    this.#onEnded = onEnded;
  }

  add(worker: Worker): void {
    this.#workers.add(worker);
    this.#startLoops();
  }

  remove(worker: Worker): void {
    this.#workers.delete(worker);
  }

  /**
   * The partitions with their current leaders. Empty if no worker waits. A deleted topic keeps its first leaders, so that each worker
   * learns of the deletion from its own claim.
   */
  #wantedPartitions(): SharedPartition[] {
    const { topics } = this.#cluster.metadata;
    return partitionsOf(this.#workers.size + this.#claims.size === 0 ? [] : this.#queue.topics).map((each) => ({
      ...each,
      leader: topics.byId(each.topicId)?.partitions[each.partition]?.leader ?? each.leader,
    }));
  }

  #startLoops(): void {
    for (const { leader } of this.#wantedPartitions()) if (!this.#leadersWithLoop.has(leader)) void this.#loop(leader);
  }

  async #loop(leader: number): Promise<void> {
    const { clock } = this.#cluster;
    const backoff = new Backoff(watchDelays);
    let watch: LeaderWatch | undefined;
    let mayHaveMore = false;
    this.#leadersWithLoop.add(leader);
    for (;;) {
      const partitions = this.#wantedPartitions().filter((each) => each.leader === leader);
      if (partitions.length === 0) break;
      if (!watch?.covers(partitions)) {
        watch?.close();
        watch = new LeaderWatch(this.#cluster, { groupId: this.#queue.groupId, memberId: this.#random.uuid() }, partitions, this.#channel);
      }
      const startedAt = clock.monotonic();
      const hasFailed = leader < 0 || (await watch.wait(mayHaveMore).catch(() => 'failed')) === 'failed';
      const hasWaited = !hasFailed && clock.monotonic() - startedAt >= minWatchMs;
      if (hasFailed) {
        watch.close();
        watch = undefined;
        await this.#refreshLeaders();
      }
      // Wake a worker after every watch. Only its claim shows whether there are records, and only a worker can report an error.
      mayHaveMore = await this.#wakeWorker(partitions);
      if (mayHaveMore || hasWaited) backoff.reset();
      else await sleep(clock, backoff.nextDelayMs());
      this.#startLoops();
    }
    watch?.close();
    this.#leadersWithLoop.delete(leader);
    if (this.#leadersWithLoop.size === 0) this.#onEnded();
  }

  async #refreshLeaders(): Promise<void> {
    const names = this.#queue.topics.map(({ name }) => name);
    await refreshLeaders(this.#cluster, names);
    this.#startLoops();
  }

  /** @returns false if a claim has found the partitions empty */
  async #wakeWorker(partitions: readonly SharedPartition[]): Promise<boolean> {
    // A worker that is asking another leader comes back if it gets nothing there.
    while (this.#workers.size === 0 && this.#claims.size > 0) await Promise.race(this.#claims);
    const [worker] = this.#workers;
    if (worker === undefined) return true;
    this.#workers.delete(worker);
    const claim: Promise<boolean> = worker(partitions).finally(() => this.#claims.delete(claim));
    this.#claims.add(claim);
    return claim;
  }
}
