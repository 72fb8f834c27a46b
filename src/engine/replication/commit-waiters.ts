import { KafkaError } from '#protocol';
import type { Waiter } from '#util';

interface Wait {
  readonly offset: bigint;
  readonly deadline: number;
  readonly waiter: Waiter;
}

/**
 * Produce requests with acks=all that wait until their last record is committed. DeleteRecords requests also wait here, until all in-sync
 * replicas have deleted the records. The requests may be out of offset order, because a duplicate batch waits for the offset of the
 * original batch.
 */
export class CommitWaiters {
  readonly #timeoutMessage: (offset: bigint) => string;
  #waits: Wait[] = [];

  /** @param timeoutMessage creates the error message for a request whose deadline has passed */
  constructor(timeoutMessage = (offset: bigint) => `offset ${offset} was appended, but not committed in time; it may still be committed`) {
    this.#timeoutMessage = timeoutMessage;
  }

  get size(): number {
    return this.#waits.length;
  }

  /**
   * Resolves `waiter` when {@link release} is called with an offset above `offset`. Rejects it with REQUEST_TIMED_OUT at `deadline`
   * (monotonic time).
   */
  add(offset: bigint, deadline: number, waiter: Waiter): void {
    this.#waits.push({ offset, deadline, waiter });
  }

  /** Like {@link add}, with a promise. */
  wait(offset: bigint, deadline: number): Promise<void> {
    return new Promise((resolve, reject) => this.add(offset, deadline, { resolve, reject }));
  }

  release(highWatermark: bigint): void {
    const waits = this.#waits;
    let kept = 0;
    for (const wait of waits) {
      if (wait.offset < highWatermark) wait.waiter.resolve();
      else waits[kept++] = wait;
    }
    // Use pop() instead of setting the length. Setting the length would free the array's storage, which the next batch would have to
    // allocate again.
    while (waits.length > kept) waits.pop();
  }

  /** Rejects requests whose deadline has passed. Their records stay in the log and may be committed later. */
  expire(now: number): void {
    if (this.#waits.length === 0) return;
    const expired = this.#waits.filter(({ deadline }) => deadline <= now);
    if (expired.length === 0) return;
    this.#waits = this.#waits.filter(({ deadline }) => deadline > now);
    for (const { offset, waiter } of expired) waiter.reject(new KafkaError('REQUEST_TIMED_OUT', this.#timeoutMessage(offset)));
  }

  fail(error: unknown): void {
    for (const { waiter } of this.#waits.splice(0)) waiter.reject(error);
  }
}
