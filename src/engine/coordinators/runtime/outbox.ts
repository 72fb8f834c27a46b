import type { KafkaError } from '#protocol';

/** A response to send, and actions (effects) to run, after the records of a request are committed. */
export interface OutboxEntry<Effect> {
  /** The response is sent when the high watermark is above this offset. */
  readonly offset: bigint;
  /** Monotonic time at which the request fails if its records are not committed by then. */
  readonly deadline: number;
  readonly effects: readonly Effect[];
  readonly send: () => void;
  readonly fail: (error: KafkaError) => void;
}

interface WaitingEntry<Effect> extends OutboxEntry<Effect> {
  hasTimedOut: boolean;
}

/**
 * Queue of responses and actions (effects) that wait until the records of their request are committed. A request fails if its records are
 * not committed in time. Its effects still run if the records are committed later.
 */
export class Outbox<Effect> {
  readonly #runEffects: (effects: readonly Effect[]) => void;
  #waiting: WaitingEntry<Effect>[] = [];

  constructor(runEffects: (effects: readonly Effect[]) => void) {
    this.#runEffects = runEffects;
  }

  get nextDeadline(): number | undefined {
    return this.#waiting.find(({ hasTimedOut }) => !hasTimedOut)?.deadline;
  }

  add(entry: OutboxEntry<Effect>, highWatermark: bigint): void {
    if (this.#waiting.length === 0 && entry.offset < highWatermark) this.#dispatch(entry, false);
    else {
      const { offset, deadline, effects, send, fail } = entry;
      this.#waiting.push({ offset, deadline, effects, send, fail, hasTimedOut: false });
    }
  }

  sendCommitted(highWatermark: bigint): void {
    while (this.#waiting.length > 0 && this.#waiting[0]!.offset < highWatermark) {
      const entry = this.#waiting.shift()!;
      this.#dispatch(entry, entry.hasTimedOut);
    }
  }

  failTimedOutRequests(now: number, error: KafkaError): void {
    for (const entry of this.#waiting) {
      if (entry.deadline > now) break;
      if (entry.hasTimedOut) continue;
      entry.hasTimedOut = true;
      entry.fail(error);
    }
    // Keep a timed-out request only if it has effects, such as writing transaction markers. The effects must still run when its records are
    // committed.
    this.#waiting = this.#waiting.filter(({ hasTimedOut, effects }) => !hasTimedOut || effects.length > 0);
  }

  fail(error: KafkaError): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const entry of waiting) if (!entry.hasTimedOut) entry.fail(error);
  }

  #dispatch(entry: OutboxEntry<Effect>, hasTimedOut: boolean): void {
    if (!hasTimedOut) entry.send();
    if (entry.effects.length > 0) this.#runEffects(entry.effects);
  }
}
