import type { Clock } from '#platform';
import { SyncSampler } from './sync-sampler.ts';

/**
 * Maximum time between two readings of the clock that counts as fsync time. A longer gap usually means that the operating system has
 * suspended the broker, not that the disk is slow.
 */
const maxMeasuredGapMs = 1000;

/** Tracks for how long the oldest pending fsync has been running. */
export class PendingSyncs {
  readonly sampler: SyncSampler;
  readonly #clock: Clock;
  readonly #pending = new Set<{ readonly startedAt: number }>();
  #runningMs = 0;
  #checkedAt: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.sampler = new SyncSampler(clock);
    this.#checkedAt = clock.monotonic();
  }

  /** Milliseconds since the oldest pending fsync started; 0 if none is pending. Accurate only if it is read several times a second. */
  get oldestMs(): number {
    const now = this.#now();
    for (const { startedAt } of this.#pending) return now - startedAt;
    return 0;
  }

  async track<T>(sync: () => Promise<T>): Promise<T> {
    const started = { startedAt: this.#now() };
    this.#pending.add(started);
    const endSample = this.sampler.start();
    let hasSucceeded = false;
    try {
      const result = await sync();
      hasSucceeded = true;
      return result;
    } finally {
      endSample(hasSucceeded);
      this.#pending.delete(started);
    }
  }

  /** Milliseconds for which the broker has been running, without the time when the operating system had suspended it. */
  #now(): number {
    const now = this.#clock.monotonic();
    this.#runningMs += Math.min(now - this.#checkedAt, maxMeasuredGapMs);
    this.#checkedAt = now;
    return this.#runningMs;
  }
}
