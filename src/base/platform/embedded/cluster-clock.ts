import type { Clock, Timer } from '../clock.ts';
import { Scheduler } from '../scheduler.ts';

/** Interval at which the clock reads the host clock, to detect that the Node process was stalled. */
const stallCheckIntervalMs = 50;
/**
 * If two reads of the host clock are at least this far apart, the process was stalled, for example by a breakpoint, a long synchronous task
 * or CPU starvation.
 */
const stallThresholdMs = 250;

/**
 * The clock that all brokers of an embedded cluster share. Tests can advance its wall-clock time without affecting monotonic time and
 * timers. Monotonic time stops while the process is stalled. Otherwise, all broker and consumer sessions would expire while a debugger
 * stops at a breakpoint.
 */
export class ClusterClock implements Clock {
  readonly scheduler: Scheduler = new Scheduler(this);
  readonly #real: Clock;
  readonly #readTimer: Timer;
  #aheadMs = 0;
  #lastReadAt: number;
  #stalledMs = 0;

  constructor(real: Clock) {
    this.#real = real;
    this.#lastReadAt = real.monotonic();
    this.#readTimer = real.every(stallCheckIntervalMs, () => this.monotonic());
  }

  /** Milliseconds by which the cluster's wall-clock time is ahead of the host's. */
  get wallClockOffsetMs(): number {
    return this.#aheadMs;
  }

  set wallClockOffsetMs(aheadMs: number) {
    this.#aheadMs = aheadMs;
  }

  now(): number {
    return this.#real.now() + this.#aheadMs;
  }

  monotonic(): number {
    const now = this.#real.monotonic();
    const sinceLastReadMs = now - this.#lastReadAt;
    this.#lastReadAt = now;
    if (sinceLastReadMs > stallThresholdMs) this.#stalledMs += sinceLastReadMs - stallCheckIntervalMs;
    return now - this.#stalledMs;
  }

  /** Elapsed time of the host, plus the time by which a test has advanced the clock. */
  elapsed(): number {
    return this.#real.elapsed() + this.#aheadMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    return new ClusterTimer(this, this.#real, delayMs, undefined, callback);
  }

  every(intervalMs: number, callback: () => void): Timer {
    const interval = Math.max(1, intervalMs);
    return new ClusterTimer(this, this.#real, interval, interval, callback);
  }

  nextTurn(): Promise<void> {
    return this.#real.nextTurn();
  }

  /** Stops the timer that detects stalls. */
  close(): void {
    this.#readTimer.cancel();
  }
}

/**
 * A timer that runs on the monotonic time of a {@link ClusterClock}. That time stops during a stall, but the host's time does not. If the
 * host timer therefore fires too early, it is restarted for the remaining time.
 */
class ClusterTimer implements Timer {
  readonly #clock: Clock;
  readonly #real: Clock;
  readonly #intervalMs: number | undefined;
  readonly #callback: () => void;
  #deadline: number;
  #timer: Timer;

  constructor(clock: Clock, real: Clock, delayMs: number, intervalMs: number | undefined, callback: () => void) {
    this.#clock = clock;
    this.#real = real;
    this.#intervalMs = intervalMs;
    this.#callback = callback;
    this.#deadline = clock.monotonic() + delayMs;
    this.#timer = real.after(delayMs, this.#onTimeout);
  }

  cancel(): void {
    this.#timer.cancel();
  }

  readonly #onTimeout = (): void => {
    const now = this.#clock.monotonic();
    if (now < this.#deadline) {
      this.#timer = this.#real.after(this.#deadline - now, this.#onTimeout);
      return;
    }
    if (this.#intervalMs !== undefined) {
      this.#deadline = Math.max(this.#deadline + this.#intervalMs, now);
      this.#timer = this.#real.after(this.#deadline - now, this.#onTimeout);
    }
    this.#callback();
  };
}
