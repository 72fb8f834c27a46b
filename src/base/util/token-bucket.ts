/** Token bucket that starts full. A caller may overdraw it, and is then throttled until the bucket is refilled. */
export class TokenBucket {
  readonly #burstSeconds: number;
  #tokens: number | undefined;
  #refilledAt = 0;

  /** @param burstSeconds capacity of the bucket, as the number of seconds needed to refill it */
  constructor(burstSeconds: number) {
    this.#burstSeconds = burstSeconds;
  }

  /**
   * Takes tokens, even if the bucket has too few. A negative `count` puts tokens back. @param limit refill rate in tokens per second; may
   * be infinite
   */
  take(count: number, limit: number, now: number): void {
    this.#tokens = Math.min(this.#burstSeconds * limit, this.available(limit, now) - count);
  }

  /** How long until the bucket is no longer overdrawn; 0 if it is not. */
  throttleMs(limit: number, now: number): number {
    const tokens = this.available(limit, now);
    return tokens >= 0 ? 0 : Math.round((-tokens * 1000) / limit);
  }

  /** Number of tokens in the bucket; negative if it is overdrawn. */
  available(limit: number, now: number): number {
    if (limit === Number.POSITIVE_INFINITY) return limit;
    const burst = this.#burstSeconds * limit;
    this.#tokens = Math.min(burst, (this.#tokens ?? burst) + (limit * (now - this.#refilledAt)) / 1000);
    this.#refilledAt = now;
    return this.#tokens;
  }
}
