import type { Clock } from '#platform';
import { SyncSampler } from './sync-sampler.ts';

/**
 * Maximum time between two clock readings that is counted as fsync time. A longer gap usually means that the operating system has suspended
 * the broker, not that the disk is slow.
 */
const maxMeasuredGapMs = 1000;

/**
 * The kind of a tracked sync. The duration of a `checkpoint` write says little about the speed of the disk. Such a write takes two fsyncs,
 * or none if the file is unchanged.
 */
export type SyncKind = 'fsync' | 'checkpoint';

/** Tracks for how long the oldest pending fsync has been running. */
export class PendingSyncs {
  readonly sampler: SyncSampler;
  readonly #clock: Clock;
  readonly #onEnd: () => void;
  readonly #pending = new Set<{ readonly startedAt: number; readonly kind: SyncKind }>();
  /** The last time that the queue of pending fsyncs advanced, because its oldest fsync completed. */
  #advancedAt = 0;
  /** The last time that any fsync succeeded. */
  #succeededAt = 0;
  #runningMs = 0;
  #checkedAt: number;

  /** @param onEnd called after each fsync */
  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
    this.sampler = new SyncSampler(clock);
    this.#checkedAt = clock.monotonic();
  }

  /** Milliseconds since the oldest pending fsync started; 0 if none is pending. Accurate only if it is read several times a second. */
  get oldestMs(): number {
    const now = this.#now();
    for (const { startedAt } of this.#pending) return now - startedAt;
    return 0;
  }

  /**
   * Milliseconds for which the oldest pending fsync has made no progress. Unlike {@link oldestMs}, this excludes the time spent waiting for
   * earlier fsyncs, and counts a checkpoint write as two fsyncs. So a disk whose fsyncs keep completing counts as slow, not as hung.
   */
  get stalledMs(): number {
    const now = this.#now();
    let ofCheckpoints = 0;
    for (const { startedAt, kind } of this.#pending) {
      const waitMs = now - Math.max(startedAt, this.#advancedAt);
      if (kind === 'fsync') return Math.max(waitMs, ofCheckpoints);
      ofCheckpoints = Math.max(ofCheckpoints, waitMs / 2);
    }
    return ofCheckpoints;
  }

  /** Milliseconds since any fsync last succeeded. If others succeed, a long fsync shows a large file rather than a hung disk. */
  get sinceSuccessMs(): number {
    return this.#now() - this.#succeededAt;
  }

  async track<T>(sync: () => Promise<T>, kind: SyncKind): Promise<T> {
    const started = { startedAt: this.#now(), kind };
    this.#pending.add(started);
    const endSample = kind === 'fsync' ? this.sampler.start() : this.sampler.countSync;
    let hasSucceeded = false;
    try {
      const result = await sync();
      hasSucceeded = true;
      if (kind === 'fsync') this.#succeededAt = this.#now();
      return result;
    } finally {
      endSample(hasSucceeded);
      if (this.#pending.values().next().value === started) this.#advancedAt = this.#now();
      this.#pending.delete(started);
      this.#onEnd();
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
