import { type Clock, sleep } from '#platform';

/** Maximum time for which the background task blocks the event loop, unless a single batch takes longer. */
const maxSliceMs = 4;
/** Minimum length of a pause that limits the I/O rate of a background task. Many shorter pauses would cost more time than the reads. */
const minRateLimitPauseMs = 50;
/** Maximum length of a single pause, so that the background task soon notices when it should stop. */
const maxPauseMs = 200;

/**
 * Limits the CPU time and I/O rate of a background task. The task runs for a few milliseconds, then pauses for at least as long, so it uses
 * at most half of one CPU core. Pauses are longer if the task exceeds its I/O rate.
 */
export class Throttler {
  readonly #clock: Clock;
  readonly #maxBytesPerSecond: number;
  readonly #startedAt: number;
  #sliceFrom: number;
  #bytes = 0;

  constructor(clock: Clock, maxBytesPerSecond: number) {
    this.#clock = clock;
    this.#maxBytesPerSecond = maxBytesPerSecond;
    this.#startedAt = clock.monotonic();
    this.#sliceFrom = this.#startedAt;
  }

  /** Starts measuring CPU time again. Call it after each asynchronous wait, because waiting uses no CPU. */
  startSlice(): void {
    this.#sliceFrom = this.#clock.monotonic();
  }

  addBytes(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Whether the task must call {@link pause}, because it has blocked the event loop long enough or exceeds its I/O rate. */
  get mustPause(): boolean {
    return this.#clock.monotonic() - this.#sliceFrom >= maxSliceMs || this.#rateLimitPauseMs() > minRateLimitPauseMs;
  }

  /** Pauses the task for a short time. Call it again while {@link mustPause} is true. */
  async pause(): Promise<void> {
    const worked = this.#clock.monotonic() - this.#sliceFrom;
    await sleep(this.#clock, Math.min(Math.max(worked, this.#rateLimitPauseMs()), maxPauseMs));
    this.startSlice();
  }

  #rateLimitPauseMs(): number {
    return (this.#bytes / this.#maxBytesPerSecond) * 1000 - (this.#clock.monotonic() - this.#startedAt);
  }
}
