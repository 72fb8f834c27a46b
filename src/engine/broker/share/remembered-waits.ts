import type { RetryWait } from '#coordinators';

/** Limit for the ranges of all partitions, about 20 MB. */
const defaultMaxRanges = 200_000;

/**
 * The waits of released records in closed partitions. HTTP workers have no session between their claims, so the leader closes and opens
 * their partitions all the time. Without these waits, each opening would count as a failover, and start the backoff again.
 */
export class RememberedWaits {
  readonly #maxRanges: number;
  /** The partition that was closed longest ago is the first. */
  readonly #byPartition = new Map<string, { readonly leaderEpoch: number; readonly waits: readonly RetryWait[] }>();
  #ranges = 0;

  constructor(maxRanges = defaultMaxRanges) {
    this.#maxRanges = maxRanges;
  }

  /** Replaces the waits of a partition. Above the limit, evicts the partitions that were closed longest ago. */
  set(partition: string, leaderEpoch: number, waits: readonly RetryWait[]): void {
    this.#delete(partition);
    if (waits.length === 0) return;
    this.#byPartition.set(partition, { leaderEpoch, waits });
    this.#ranges += waits.length;
    while (this.#ranges > this.#maxRanges) this.#delete(this.#byPartition.keys().next().value!);
  }

  /** Undefined if the waits are unknown, or if another broker may have led the partition since. */
  get(partition: string, leaderEpoch: number): readonly RetryWait[] | undefined {
    const found = this.#byPartition.get(partition);
    return found?.leaderEpoch === leaderEpoch ? found.waits : undefined;
  }

  #delete(partition: string): void {
    this.#ranges -= this.#byPartition.get(partition)?.waits.length ?? 0;
    this.#byPartition.delete(partition);
  }
}
