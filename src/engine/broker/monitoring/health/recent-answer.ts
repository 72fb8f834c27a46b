import { type Clock, waitUpTo } from '#platform';

/** How long a cached answer may be used while a new answer is pending. Prometheus scrapes once a minute by default. */
const maxAgeMs = 120_000;

/**
 * Caches the answer to a slow query, because anyone may request /readyz. All callers share the cached answer. Each caller chooses how long
 * it waits for a fresh answer.
 */
export class RecentAnswer<Answer> {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #ask: () => Promise<Answer>;
  #last: { readonly answer: Promise<Answer>; readonly at: number } | undefined;
  #pending: Promise<void> | undefined;

  /** @param intervalMs minimum time between an answer and the next query */
  constructor(clock: Clock, intervalMs: number, ask: () => Promise<Answer>) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#ask = ask;
  }

  /**
   * Returns a recent answer, or undefined if none is available within `waitMs`.
   * @throws any error that `ask` throws
   */
  async read(waitMs: number): Promise<Answer | undefined> {
    if (this.#ageMs >= this.#intervalMs) {
      this.#pending ??= this.#renew();
      await waitUpTo(this.#clock, waitMs, this.#pending);
    }
    return this.#ageMs < maxAgeMs ? this.#last!.answer : undefined;
  }

  get #ageMs(): number {
    return this.#clock.monotonic() - (this.#last?.at ?? Number.NEGATIVE_INFINITY);
  }

  async #renew(): Promise<void> {
    const answer = this.#ask();
    await Promise.allSettled([answer]);
    this.#last = { answer, at: this.#clock.monotonic() };
    this.#pending = undefined;
  }
}
