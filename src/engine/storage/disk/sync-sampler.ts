import type { Clock } from '#platform';

const minSampleIntervalMs = 250;
const maxSamples = 9;
/**
 * Maximum age of an fsync latency sample. The controller waits twice this long before it marks a disk as slow. So a single burst of slow
 * samples expires before the disk is marked.
 */
const maxSampleAgeMs = 6000;
/** Interval of a timer that runs while an fsync is measured. Missed ticks show that the event loop was busy. */
const tickMs = 20;
/**
 * Assumed number of parallel fsyncs: the default size of Node's thread pool. If only one thread runs fsyncs, their latency is
 * overestimated, but not by enough to mark the disk as slow.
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
  /** Monotonic time of the next sample; Infinity while a sample is running. */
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

  /**
   * Milliseconds since the next sample became due. The value grows until an fsync starts and can be measured. Negative if no sample is due
   * yet.
   */
  get idleMs(): number {
    return this.#clock.monotonic() - this.#nextSampleAt;
  }

  /** Call this when an fsync starts. Call the returned function when the fsync ends. */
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

  /**
   * Counts a completed operation without measuring its duration. To exclude an operation from the samples, do not call {@link start}, and
   * call this method when the operation ends.
   */
  readonly countSync = (): void => {
    this.#completedSyncs++;
  };
}
