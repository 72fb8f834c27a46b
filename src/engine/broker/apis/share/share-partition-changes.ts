import { backoffs, resultWithin, waitUpTo } from '#platform';
import type { Partition } from '#replication';
import type { WaitingClient } from '../../requests/caller.ts';
import type { OpenSharePartition } from './open-share-partition.ts';

/** Waits until one of several partitions may have records for a share group. */
export class SharePartitionChanges {
  readonly #client: WaitingClient;
  readonly #stops: (() => void)[] = [];
  readonly #changed = Promise.withResolvers<void>();
  readonly #change = () => this.#changed.resolve();
  #mustRetry = false;

  constructor(client: WaitingClient) {
    this.#client = client;
  }

  watch(partition: Partition, opened: OpenSharePartition): void {
    this.#stops.push(partition.changes.watch(this.#change), opened.watch(this.#change));
  }

  /**
   * Waits for a partition that is being opened. After a timeout, returns undefined, and makes {@link wait} resolve once the partition is
   * open.
   * @param until deadline, in monotonic time
   * @throws KafkaError if the partition cannot be opened
   */
  async openWithin(opening: Promise<OpenSharePartition>, until: number): Promise<OpenSharePartition | undefined> {
    const { clock } = this.#client;
    const opened = await resultWithin(clock, Math.max(0, until - clock.monotonic()), opening);
    if (opened === undefined) opening.then(this.#change, this.#change);
    return opened;
  }

  /** Limits {@link wait} to 0.2 s. Call this after a temporary error. */
  retrySoon(): void {
    this.#mustRetry = true;
  }

  /** Resolves after a change, after the timeout, or when the client disconnects. */
  async wait(timeoutMs: number): Promise<void> {
    const { clock, connection } = this.#client;
    const waitMs = this.#mustRetry ? Math.min(timeoutMs, backoffs.request.maxMs) : timeoutMs;
    await waitUpTo(clock, waitMs, this.#changed.promise, connection?.signal);
    this.close();
  }

  close(): void {
    for (const stop of this.#stops.splice(0)) stop();
  }
}
