import { KafkaError } from '#protocol';

interface Waiter {
  readonly offset: bigint;
  readonly deadline: number;
  resolve(): void;
  reject(error: unknown): void;
}

/**
 * Produce requests with acks=all that wait until their last record is committed. DeleteRecords requests also wait here, until all in-sync
 * replicas have deleted the records. The requests may be out of offset order, because a duplicate batch waits for the offset of the
 * original batch.
 */
export class CommitWaiters {
  readonly #timeoutMessage: (offset: bigint) => string;
  #waiters: Waiter[] = [];

  /** @param timeoutMessage creates the error message for a request whose deadline has passed */
  constructor(timeoutMessage = (offset: bigint) => `offset ${offset} was appended, but not committed in time; it may still be committed`) {
    this.#timeoutMessage = timeoutMessage;
  }

  get size(): number {
    return this.#waiters.length;
  }

  /** Waits until {@link release} is called with an offset above `offset`. Rejects with REQUEST_TIMED_OUT at `deadline` (monotonic time). */
  add(offset: bigint, deadline: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ offset, deadline, resolve, reject });
    });
  }

  release(highWatermark: bigint): void {
    const waiters = this.#waiters;
    let kept = 0;
    for (const waiter of waiters) {
      if (waiter.offset < highWatermark) waiter.resolve();
      else waiters[kept++] = waiter;
    }
    // Use pop() instead of setting the length. Setting the length would free the array's storage, which the next batch would have to
    // allocate again.
    while (waiters.length > kept) waiters.pop();
  }

  /** Rejects requests whose deadline has passed. Their records stay in the log and may be committed later. */
  expire(now: number): void {
    if (this.#waiters.length === 0) return;
    const expired = this.#waiters.filter((waiter) => waiter.deadline <= now);
    if (expired.length === 0) return;
    this.#waiters = this.#waiters.filter((waiter) => waiter.deadline > now);
    for (const waiter of expired) waiter.reject(new KafkaError('REQUEST_TIMED_OUT', this.#timeoutMessage(waiter.offset)));
  }

  fail(error: unknown): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) waiter.reject(error);
  }
}
