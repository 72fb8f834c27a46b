import { uptime } from 'node:os';
import type { Clock, Timer } from '../clock.ts';
import { Scheduler } from '../scheduler.ts';
import { clearTimeout, performance, setImmediate, setTimeout, wallClockMs } from './optimizations/real-timers.ts';

/** Maximum delay of setTimeout. A timeout with a longer delay fires immediately. */
const maxTimeoutMs = 2 ** 31 - 1;

/** Clock and timers of the host. */
export class NodeClock implements Clock {
  readonly scheduler: Scheduler = new Scheduler(this);
  now(): number {
    return wallClockMs();
  }

  monotonic(): number {
    return performance.now();
  }

  elapsed(): number {
    return uptime() * 1000;
  }

  after(delayMs: number, callback: () => void): Timer {
    return new NodeTimer(performance.now() + delayMs, undefined, callback);
  }

  every(intervalMs: number, callback: () => void): Timer {
    const interval = Math.max(1, intervalMs);
    return new NodeTimer(performance.now() + interval, interval, callback);
  }

  nextTurn(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }
}

/**
 * A timer that never fires early. Node's timeouts can fire up to 1 ms early. In this case, the timer starts another timeout for the
 * remaining time.
 */
class NodeTimer implements Timer {
  #deadline: number;
  readonly #intervalMs: number | undefined;
  #callback: (() => void) | undefined;
  #timeout: NodeJS.Timeout | undefined;

  constructor(deadline: number, intervalMs: number | undefined, callback: () => void) {
    this.#deadline = deadline;
    this.#intervalMs = intervalMs;
    this.#callback = callback;
    this.#schedule();
  }

  cancel(): void {
    this.#callback = undefined;
    clearTimeout(this.#timeout);
    this.#timeout = undefined;
  }

  #schedule(): void {
    const delayMs = Math.max(0, Math.ceil(this.#deadline - performance.now()));
    this.#timeout = setTimeout(this.#onTimeout, Math.min(delayMs, maxTimeoutMs)).unref();
  }

  readonly #onTimeout = (): void => {
    const callback = this.#callback;
    if (!callback) return;
    const now = performance.now();
    if (now < this.#deadline) {
      this.#schedule();
      return;
    }
    if (this.#intervalMs === undefined) {
      this.#callback = undefined;
    } else {
      // A repeating timer does not catch up on the intervals that it missed during a stall.
      this.#deadline = Math.max(this.#deadline + this.#intervalMs, now);
      this.#schedule();
    }
    callback();
  };
}
