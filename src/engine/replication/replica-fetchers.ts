import type { Partition } from './partition.ts';
import { type FetcherOptions, ReplicaFetcher } from './replica-fetcher.ts';

/** The replica fetchers of this broker, one per leader broker. */
export class ReplicaFetchers {
  readonly #options: FetcherOptions;
  readonly #byLeader = new Map<number, ReplicaFetcher>();
  readonly #leaderOf = new Map<Partition, number>();
  /** New partitions that are not fetched yet, because their leaders may not be ready; undefined outside {@link openNewPartitions}. */
  #deferred: Set<Partition> | undefined;
  #closed = false;

  constructor(options: FetcherOptions) {
    this.#options = options;
  }

  /**
   * Opens new partitions, and starts to fetch them only when all of them are open. All brokers open the partitions of a new topic at the
   * same time. Earlier fetches would fail, because most leaders would not be ready yet.
   */
  async openNewPartitions(open: () => Promise<void>): Promise<void> {
    const deferred = new Set<Partition>();
    this.#deferred = deferred;
    try {
      await open();
    } finally {
      const { scheduler } = this.#options.clock;
      // The remaining partitions stay in `deferred` while this loop yields to the event loop. In the meantime, they may get a new leader or
      // be removed.
      for (const partition of deferred) {
        deferred.delete(partition);
        this.fetchFromLeader(partition);
        const pause = scheduler.pause();
        if (pause !== undefined) await pause;
      }
      this.#deferred = undefined;
    }
  }

  /** Ids of the leaders whose last fetch has failed. */
  get unreachableLeaders(): number[] {
    return [...this.#byLeader.values()].filter(({ isFailing }) => isFailing).map(({ leaderId }) => leaderId);
  }

  /** Delays the first fetch of a new partition until all new partitions are open. Call this before {@link fetchFromLeader}. */
  deferNewPartition(partition: Partition): void {
    this.#deferred?.add(partition);
  }

  /** Fetches the partition from its current leader. Call this after each change to the leader or leader epoch. */
  fetchFromLeader(partition: Partition): void {
    if (this.#closed || this.#deferred?.has(partition)) return;
    const leaderId = partition.following?.leaderId;
    const previousLeaderId = this.#leaderOf.get(partition);
    if (previousLeaderId !== undefined && previousLeaderId !== leaderId) this.#removeFrom(partition, previousLeaderId);
    if (leaderId === undefined) return;
    let fetcher = this.#byLeader.get(leaderId);
    if (fetcher === undefined) this.#byLeader.set(leaderId, (fetcher = new ReplicaFetcher(leaderId, this.#options)));
    this.#leaderOf.set(partition, leaderId);
    fetcher.add(partition);
  }

  remove(partition: Partition): void {
    this.#deferred?.delete(partition);
    const leaderId = this.#leaderOf.get(partition);
    if (leaderId !== undefined) this.#removeFrom(partition, leaderId);
  }

  close(): void {
    this.#closed = true;
    for (const fetcher of this.#byLeader.values()) fetcher.close();
    this.#byLeader.clear();
    this.#leaderOf.clear();
  }

  #removeFrom(partition: Partition, leaderId: number): void {
    this.#leaderOf.delete(partition);
    const fetcher = this.#byLeader.get(leaderId);
    fetcher?.remove(partition);
    if (fetcher?.hasNoPartitions) {
      fetcher.close();
      this.#byLeader.delete(leaderId);
    }
  }
}
