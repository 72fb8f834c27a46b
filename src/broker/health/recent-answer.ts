import { type Clock, waitUpTo } from '#platform';

/** How long an answer stands in for the next one. Prometheus scrapes once a minute by default. */
const maxAgeMs = 120_000;

/** The answer to a slow question. Everyone may request /readyz, so callers share an answer, and choose how long they wait for a new one. */
export class RecentAnswer<Answer> {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #ask: () => Promise<Answer>;
  #last: { readonly answer: Promise<Answer>; readonly at: number } | undefined;
  #pending: Promise<void> | undefined;

  /** @param intervalMs the least time between an answer and the next question */
  constructor(clock: Clock, intervalMs: number, ask: () => Promise<Answer>) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#ask = ask;
  }

  /** @returns undefined without a recent answer @throws the error of `ask` */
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
