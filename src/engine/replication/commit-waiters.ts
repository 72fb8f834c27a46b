import { KafkaError } from '#protocol';
import type { Waiter } from '#util';

interface Wait {
  readonly offset: bigint;
  readonly deadline: number;
  readonly waiter: Waiter;
  next: Wait | undefined;
}

/**
 * Produce requests that wait until their last record is committed. DeleteRecords requests also wait here, until all in-sync replicas have
 * deleted the records. The requests may be out of offset order, because a duplicate batch waits for the offset of the original batch.
 */
export class CommitWaiters {
  readonly #timeoutMessage: (offset: bigint) => string;
  /** A linked list, oldest first. Unlike an array, it has no long-lived objects that each batch would have to load. */
  #first: Wait | undefined;
  #last: Wait | undefined;
  #size = 0;

  /** @param timeoutMessage creates the error message for a request whose deadline has passed */
  constructor(timeoutMessage = (offset: bigint) => `offset ${offset} was appended, but not committed in time; it may still be committed`) {
    this.#timeoutMessage = timeoutMessage;
  }

  get size(): number {
    return this.#size;
  }

  /**
   * Resolves `waiter` when {@link release} is called with an offset above `offset`. Rejects it with REQUEST_TIMED_OUT at `deadline`
   * (monotonic time).
   */
  add(offset: bigint, deadline: number, waiter: Waiter): void {
    this.#push({ offset, deadline, waiter, next: undefined });
  }

  /** Like {@link add}, with a promise. */
  wait(offset: bigint, deadline: number): Promise<void> {
    return new Promise((resolve, reject) => this.add(offset, deadline, { resolve, reject }));
  }

  release(highWatermark: bigint): void {
    this.#end(
      ({ offset }) => offset < highWatermark,
      ({ waiter }) => waiter.resolve(),
    );
  }

  /** Rejects requests whose deadline has passed. Their records stay in the log and may be committed later. */
  expire(now: number): void {
    this.#end(
      ({ deadline }) => deadline <= now,
      ({ offset, waiter }) => waiter.reject(new KafkaError('REQUEST_TIMED_OUT', this.#timeoutMessage(offset))),
    );
  }

  fail(error: unknown): void {
    this.#end(
      () => true,
      ({ waiter }) => waiter.reject(error),
    );
  }

  #push(wait: Wait): void {
    if (this.#last === undefined) this.#first = wait;
    else this.#last.next = wait;
    this.#last = wait;
    this.#size++;
  }

  /** Ends the waits that are due, and keeps the others. */
  #end(isDue: (wait: Wait) => boolean, end: (wait: Wait) => void): void {
    let next = this.#first;
    this.#first = this.#last = undefined;
    this.#size = 0;
    while (next !== undefined) {
      const wait = next;
      next = wait.next;
      wait.next = undefined;
      if (isDue(wait)) end(wait);
      else this.#push(wait);
    }
  }
}
