import type { Clock } from '#platform';

const minSampleIntervalMs = 250;
const maxSamples = 9;
/**
 * Maximum age of a sample. The controller waits twice as long before it marks a disk as slow, so that the samples of one burst are not
 * enough.
 */
const maxSampleAgeMs = 6000;
/** Interval of the timer that shows whether the event loop responds during a sample. */
const tickMs = 20;
/**
 * Default size of Node's thread pool. If fsyncs get only one thread, the measurement error stays below the ratio at which a disk counts as
 * slow.
 */
const parallelSyncs = 4;
/** Do not sample a long fsync while records arrive faster than 20 MB/s, because even a healthy disk needs time for that many bytes. */
const heavyLoad = { bytesPerMs: 20_000, longSyncMs: 50 };

/** Measures the fsync latency of the disk. Excludes delays from a busy event loop, from other fsyncs and from large amounts of data. */
export class SyncSampler {
  /** Size of the records that were appended since the last sample. */
  appendedBytes = 0;
  readonly #clock: Clock;
  readonly #samples: { readonly endedAt: number; readonly durationMs: number }[] = [];
  /** Infinity during a sample. */
  #nextSampleAt = Number.NEGATIVE_INFINITY;
  #completedSyncs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The median of the recent samples; undefined if there are none. */
  get typicalMs(): number | undefined {
    const since = this.#clock.monotonic() - maxSampleAgeMs;
    const durations = this.#samples.filter(({ endedAt }) => endedAt > since).map(({ durationMs }) => durationMs);
    return durations.sort((a, b) => a - b)[(durations.length - 1) >> 1];
  }

  /** Milliseconds for which a sample has been due while no fsync was available to measure. Negative if no sample is due. */
  get idleMs(): number {
    return this.#clock.monotonic() - this.#nextSampleAt;
  }

  /** Call this when an fsync starts, and the returned function when it ends. */
  start(): (hasSucceeded: boolean) => void {
    if (this.idleMs < 0) return this.countSync;
    this.#nextSampleAt = Number.POSITIVE_INFINITY;
    const startedAt = this.#clock.monotonic();
    const completedBefore = this.#completedSyncs;
    let ticks = 0;
    const timer = this.#clock.every(tickMs, () => ticks++);
    return (hasSucceeded) => {
      timer.cancel();
      this.countSync();
      this.#nextSampleAt = startedAt + minSampleIntervalMs;
      const endedAt = this.#clock.monotonic();
      const elapsedMs = endedAt - startedAt;
      const hasMissedMostTicks = elapsedMs > 2 * (ticks + 1) * tickMs;
      const isLoad = elapsedMs >= heavyLoad.longSyncMs && this.appendedBytes >= elapsedMs * heavyLoad.bytesPerMs;
      this.appendedBytes = 0;
      if (!hasSucceeded || hasMissedMostTicks || isLoad) return;
      const rounds = Math.max(1, (this.#completedSyncs - completedBefore) / parallelSyncs);
      if (this.#samples.push({ endedAt, durationMs: elapsedMs / rounds }) > maxSamples) this.#samples.shift();
    };
  }

  /** Call this instead of {@link start} when an operation ends that is unsuitable as a sample. */
  readonly countSync = (): void => {
    this.#completedSyncs++;
  };
}
