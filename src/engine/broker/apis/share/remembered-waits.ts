import type { RetryWait } from '#coordinators';

/** Maximum number of offset ranges in all partitions together. They need about 20 MB. */
const defaultMaxRanges = 200_000;

/**
 * Remembers the redelivery backoffs of released records while their share partition is closed. HTTP workers keep no session between claims,
 * so the leader often closes and reopens their partitions. Without this class, the backoffs would restart each time.
 */
export class RememberedWaits {
  readonly #maxRanges: number;
  /** Ordered by the time at which each partition was closed, oldest first. */
  readonly #byPartition = new Map<string, { readonly leaderEpoch: number; readonly waits: readonly RetryWait[] }>();
  #ranges = 0;

  constructor(maxRanges = defaultMaxRanges) {
    this.#maxRanges = maxRanges;
  }

  /**
   * Replaces the remembered backoffs of a partition. If there are too many offset ranges, evicts the partitions that were closed longest
   * ago.
   */
  set(partition: string, leaderEpoch: number, waits: readonly RetryWait[]): void {
    this.#delete(partition);
    if (waits.length === 0) return;
    this.#byPartition.set(partition, { leaderEpoch, waits });
    this.#ranges += waits.length;
    while (this.#ranges > this.#maxRanges) this.#delete(this.#byPartition.keys().next().value!);
  }

  /**
   * Returns the remembered backoffs of a partition. Undefined if there are none, or if another broker may have led the partition in the
   * meantime.
   */
  get(partition: string, leaderEpoch: number): readonly RetryWait[] | undefined {
    const found = this.#byPartition.get(partition);
    return found?.leaderEpoch === leaderEpoch ? found.waits : undefined;
  }

  #delete(partition: string): void {
    this.#ranges -= this.#byPartition.get(partition)?.waits.length ?? 0;
    this.#byPartition.delete(partition);
  }
}
