interface Sample {
  readonly startedAt: number;
  lastRecordedAt: number;
  total: number;
}

/**
 * Measures a rate over the last samples, as Kafka does for quotas. By default, the rate is the mean of 11 samples of 1 s. An idle client
 * may therefore use up to 10 s worth of its quota in one burst. A `TokenBucket` is not used here, because clients must see the same
 * throttle times as in Kafka. These times depend on `quota.window.num` and `quota.window.size.seconds`.
 */
export class WindowedRate {
  readonly #sampleCount: number;
  readonly #sampleMs: number;
  /** Samples that overlap the window, oldest first. */
  readonly #samples: Sample[] = [];

  /**
   * @param sampleCount `quota.window.num`
   * @param sampleMs `quota.window.size.seconds`, in milliseconds
   */
  constructor(sampleCount: number, sampleMs: number) {
    this.#sampleCount = sampleCount;
    this.#sampleMs = sampleMs;
  }

  /** Adds a value to the current sample. @param now monotonic milliseconds */
  record(value: number, now: number): void {
    this.#dropOldSamples(now);
    let current = this.#samples.at(-1);
    if (current === undefined || now - current.startedAt >= this.#sampleMs) {
      current = { startedAt: now, lastRecordedAt: now, total: 0 };
      this.#samples.push(current);
    }
    current.total += value;
    current.lastRecordedAt = now;
  }

  /** Whether nothing was recorded in the window. */
  isIdle(now: number): boolean {
    this.#dropOldSamples(now);
    return this.#total() === 0;
  }

  /** The rate per second. */
  perSecond(now: number): number {
    this.#dropOldSamples(now);
    return (this.#total() * 1000) / this.#windowMs(now);
  }

  /**
   * How long the client must pause until its rate drops to the limit; 0 if the rate is within the limit.
   * @param limit maximum rate per second
   * @param more an amount that is not recorded yet, to add to the recorded total
   */
  throttleMs(limit: number, now: number, more = 0): number {
    this.#dropOldSamples(now);
    const total = this.#total() + more;
    const windowMs = this.#windowMs(now);
    // The same as Kafka's formula (rate - limit) / limit * window.
    return Math.max(0, Math.round((total * 1000) / limit - windowMs));
  }

  #total(): number {
    let total = 0;
    for (const sample of this.#samples) total += sample.total;
    return total;
  }

  /** Duration of the window. If there are too few samples, the missing ones count as samples without traffic. */
  #windowMs(now: number): number {
    const elapsedMs = now - (this.#samples[0]?.startedAt ?? now);
    const missing = Math.max(0, this.#sampleCount - 1 - Math.floor(elapsedMs / this.#sampleMs));
    // Return at least 1 ms. With quota.window.num=1 there are no earlier samples, so the window could have a length of 0.
    return Math.max(1, elapsedMs + missing * this.#sampleMs);
  }

  #dropOldSamples(now: number): void {
    const expiryMs = this.#sampleCount * this.#sampleMs;
    while (this.#samples.length > 0 && now - this.#samples[0]!.lastRecordedAt >= expiryMs) this.#samples.shift();
  }
}
