import { TokenBucket } from '#util';
import type { Partition } from './partition.ts';

/** The throttled replicas of this broker, and the maximum rate of their replication. */
export interface ThrottleSettings {
  /** Maximum total rate of all throttled replicas. Infinity if there is no limit. */
  readonly bytesPerSecond: number;
  includes(topic: string, partition: number): boolean;
}

export const unthrottled: ThrottleSettings = { bytesPerSecond: Number.POSITIVE_INFINITY, includes: () => false };

/** How long unused quota accumulates. Also the longest delay of a throttled replica. */
const windowMs = 1000;

/**
 * Replication quota (KIP-73): limits the replication traffic of a reassignment, so that producers and consumers keep their bandwidth. Only
 * replicas outside the ISR are throttled. A response may exceed the quota, which delays the next response.
 */
export class ReplicationThrottle {
  #settings = unthrottled;
  readonly #now: () => number;
  #quota = new TokenBucket(windowMs / 1000);

  /** @param now monotonic milliseconds */
  constructor(now: () => number) {
    this.#now = now;
  }

  get settings(): ThrottleSettings {
    return this.#settings;
  }

  set settings(settings: ThrottleSettings) {
    this.#settings = settings;
    // Forget the excess over a removed limit. Otherwise, it would delay the replicas under the next limit.
    if (!this.#isLimited()) this.#quota = new TokenBucket(windowMs / 1000);
  }

  /** How many milliseconds to delay throttled replicas; 0 while quota is left. */
  get delayMs(): number {
    if (!this.#isLimited()) return 0;
    const { bytesPerSecond } = this.#settings;
    const bytes = this.#quota.available(bytesPerSecond, this.#now());
    return bytes > 0 ? 0 : Math.min(windowMs, Math.ceil(1 + (-bytes * 1000) / Math.max(bytesPerSecond, 1)));
  }

  includes({ topic, index }: Pick<Partition, 'topic' | 'index'>): boolean {
    return this.#settings.includes(topic, index);
  }

  /** Subtracts replicated bytes from the quota, if the partition is throttled. */
  count(partition: Pick<Partition, 'topic' | 'index'>, bytes: number): void {
    if (bytes > 0 && this.#isLimited() && this.includes(partition)) this.#quota.take(bytes, this.#settings.bytesPerSecond, this.#now());
  }

  #isLimited(): boolean {
    return this.#settings.bytesPerSecond < Number.POSITIVE_INFINITY;
  }
}
