import type { Partition } from '#replication';
import type { WaitingClient } from '../requests/caller.ts';
import type { OpenSharePartition } from './open-share-partition.ts';

const retryMs = 200;

/** Waits until one of several partitions may have records for a share group. */
export class SharePartitionChanges {
  readonly #client: WaitingClient;
  readonly #stops: (() => void)[] = [];
  #hasChanged = false;
  #mustRetry = false;
  #wake = () => {};

  constructor(client: WaitingClient) {
    this.#client = client;
  }

  watch(partition: Partition, opened: OpenSharePartition): void {
    this.#stops.push(partition.changes.watch(this.#change), opened.watch(this.#change));
  }

  /**
   * Waits for a partition that is being opened.
   * @param until monotonic time after which this method returns undefined. {@link wait} then also waits for the partition
   * @throws KafkaError if the partition cannot be opened
   */
  async openWithin(opening: Promise<OpenSharePartition>, until: number): Promise<OpenSharePartition | undefined> {
    const { clock } = this.#client;
    let stop = () => {};
    const timeout = new Promise<undefined>((resolve) => {
      const timer = clock.after(Math.max(0, until - clock.monotonic()), () => resolve(undefined));
      stop = () => timer.cancel();
    });
    const opened = await Promise.race([opening, timeout]).finally(() => stop());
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
    if (!this.#hasChanged)
      await new Promise<void>((resolve) => {
        const timer = clock.after(this.#mustRetry ? Math.min(timeoutMs, retryMs) : timeoutMs, resolve);
        const forget = connection?.onClose(resolve);
        this.#stops.push(
          () => timer.cancel(),
          () => forget?.(),
        );
        this.#wake = resolve;
      });
    this.close();
  }

  close(): void {
    for (const stop of this.#stops.splice(0)) stop();
  }

  readonly #change = (): void => {
    this.#hasChanged = true;
    this.#wake();
  };
}
