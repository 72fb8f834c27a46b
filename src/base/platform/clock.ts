import type { Scheduler } from './scheduler.ts';

/** A timer that {@link Clock.after} or {@link Clock.every} started. */
export interface Timer {
  /** Cancels the timer, so that its callback is not called again. Does nothing if the timer is already cancelled. */
  cancel(): void;
}

/** Wall-clock time, monotonic time and timers. Wall-clock time may jump. Timers use monotonic time, which never goes back. */
export interface Clock {
  /** Wall-clock time in milliseconds since 1970. For timestamps, never for deadlines. */
  now(): number;
  /** Monotonic time in milliseconds since an arbitrary start, with fractions. For deadlines and durations. */
  monotonic(): number;
  /** Monotonic time in milliseconds that keeps advancing while the machine is suspended. Accurate to about 10 ms. */
  elapsed(): number;
  /** Calls `callback` once, after at least `delayMs`. A pending timer does not keep the process alive. */
  after(delayMs: number, callback: () => void): Timer;
  /** Calls `callback` about every `intervalMs`, first after one interval. The timer does not keep the process alive. */
  every(intervalMs: number, callback: () => void): Timer;
  /**
   * Resolves after the event loop has processed all pending events. Keeps the process alive until then. For long-running work, use {@link
   * scheduler} instead.
   */
  nextTurn(): Promise<void>;
  /** The scheduler of the process that this clock belongs to. Each process has exactly one scheduler. */
  readonly scheduler: Scheduler;
}

/** Resolves after `delayMs`, measured in monotonic time, or as soon as `signal` aborts. */
export function sleep(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return waitUpTo(clock, delayMs, undefined, signal);
}

/** Waits until `event` resolves or rejects, but at most `timeoutMs`, and only until `signal` aborts. Never rejects. */
export function waitUpTo(clock: Clock, timeoutMs: number, event: Promise<unknown> | undefined, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      timer.cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = clock.after(timeoutMs, end);
    signal?.addEventListener('abort', end);
    event?.then(end, end);
    if (signal?.aborted) end();
  });
}

/**
 * Returns the result of `work`, or undefined if `timeoutMs` passes or `signal` aborts first. That does not cancel the work.
 * @throws the error of `work`
 */
export function resultWithin<Result>(
  clock: Clock,
  timeoutMs: number,
  work: Promise<Result>,
  signal?: AbortSignal,
): Promise<Result | undefined> {
  return Promise.race([work, waitUpTo(clock, timeoutMs, work, signal) as Promise<undefined>]);
}
