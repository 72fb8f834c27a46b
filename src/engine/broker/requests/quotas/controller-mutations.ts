import type { PartitionQuota } from '#metadata';
import type { Clock } from '#platform';
import { KafkaError } from '#protocol';
import type { TokenBucket } from '#util';
import type { QuotaUse } from './quota.ts';

/**
 * The quota for the partitions that one request creates or deletes (KIP-599). Once the quota is used up, clients that support
 * THROTTLING_QUOTA_EXCEEDED get this error. The request of an older client succeeds, and the client is throttled afterwards.
 */
export class ControllerMutations implements PartitionQuota {
  readonly #use: QuotaUse<TokenBucket>;
  readonly #isStrict: boolean;
  readonly #clock: Clock;
  #charged = 0;
  #throttledUntil = 0;

  constructor(use: QuotaUse<TokenBucket>, isStrict: boolean, clock: Clock) {
    this.#use = use;
    this.#isStrict = isStrict;
    this.#clock = clock;
  }

  restart(): void {
    if (this.#charged > 0) this.#use.meter.take(-this.#charged, this.#use.limit, this.#clock.monotonic());
    this.#charged = 0;
    this.#throttledUntil = 0;
  }

  charge(partitions: number): void {
    const { meter, limit } = this.#use;
    const now = this.#clock.monotonic();
    if (this.#isStrict) {
      const throttleTimeMs = meter.throttleMs(limit, now);
      this.#throttledUntil = now + throttleTimeMs;
      if (throttleTimeMs > 0)
        throw new KafkaError(
          'THROTTLING_QUOTA_EXCEEDED',
          `the quota controller_mutation_rate=${limit} is used up; retry in ${throttleTimeMs} ms`,
        );
    }
    meter.take(partitions, limit, now);
    this.#charged += partitions;
    if (!this.#isStrict) this.#throttledUntil = now + meter.throttleMs(limit, now);
  }

  /** Like {@link charge}, but returns false if the quota is used up. */
  tryCharge(partitions: number): boolean {
    try {
      this.charge(partitions);
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Returns the remaining throttle time, and adds it to the metrics. Part of the throttle time may already have passed while the request
   * waited for other brokers.
   */
  finish(): number {
    const now = this.#clock.monotonic();
    return this.#use.countThrottling(Math.max(0, Math.ceil(this.#throttledUntil - now)), now);
  }
}
