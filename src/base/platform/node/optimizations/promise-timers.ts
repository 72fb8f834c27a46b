import type timers from 'node:timers';
import timerPromises from 'node:timers/promises';

export type Timers = Pick<
  typeof timers,
  'setTimeout' | 'setInterval' | 'setImmediate' | 'clearTimeout' | 'clearInterval' | 'clearImmediate'
>;
type Callback = (...args: unknown[]) => void;
/** Waits for some time. Rejects if the signal aborts. Without `ref`, it does not keep the process alive. */
type Wait = (delayMs: number, options: { signal: AbortSignal; ref: boolean }) => Promise<void>;

/**
 * Implements setTimeout and the other timer functions with `scheduler` of node:timers/promises. This works even if the fake timers of
 * node:test hide the original functions, because no fake-timer library replaces the prototype of `scheduler`.
 * @param now the real monotonic time in milliseconds
 */
export function createPromiseTimers(now: () => number): Timers {
  const { scheduler } = timerPromises;
  const methods = Object.getPrototypeOf(scheduler) as typeof scheduler;
  const wait: Wait = methods.wait.bind(scheduler);
  const nextTurn: Wait = () => methods.yield.call(scheduler);
  const start =
    (repeats: boolean) =>
    (callback: Callback, delayMs = 1, ...args: unknown[]) =>
      new PromiseTimer({ wait, now, delayMs, repeats, callback: () => callback(...args) });
  const clear = (timer?: Partial<Disposable>) => timer?.[Symbol.dispose]?.();
  return {
    setTimeout: start(false),
    setInterval: start(true),
    setImmediate: (callback: Callback, ...args: unknown[]) =>
      new PromiseTimer({ wait: nextTurn, now, delayMs: 0, repeats: false, callback: () => callback(...args) }),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  } as unknown as Timers;
}

interface TimerOptions {
  readonly wait: Wait;
  readonly now: () => number;
  readonly delayMs: number;
  readonly repeats: boolean;
  readonly callback: () => void;
}

/** A timer that implements those methods of Node's `Timeout` that brokers and their libraries use. */
class PromiseTimer {
  readonly #options: TimerOptions;
  #deadline = 0;
  #hasRef = true;
  /** Undefined after the timer has fired or was cleared. */
  #waiting: AbortController | undefined;

  constructor(options: TimerOptions) {
    this.#options = options;
    this.refresh();
  }

  refresh(): this {
    this.#deadline = this.#options.now() + this.#options.delayMs;
    this.#wait();
    return this;
  }

  ref(): this {
    return this.#setRef(true);
  }

  unref(): this {
    return this.#setRef(false);
  }

  [Symbol.dispose](): void {
    this.#waiting?.abort('cleared');
    this.#waiting = undefined;
  }

  /** Restarts the wait with the remaining time, because the option `ref` cannot be changed once a wait has started. */
  #setRef(hasRef: boolean): this {
    const needsNewWait = hasRef !== this.#hasRef && this.#waiting !== undefined;
    this.#hasRef = hasRef;
    if (needsNewWait) this.#wait();
    return this;
  }

  #wait(): void {
    this[Symbol.dispose]();
    const { wait, now, repeats, callback } = this.#options;
    const waiting = (this.#waiting = new AbortController());
    const fire = () => {
      if (this.#waiting !== waiting) return;
      this.#waiting = undefined;
      if (repeats) this.refresh();
      callback();
    };
    const ignoreAbort = (error: unknown) => {
      if (!waiting.signal.aborted) throw error;
    };
    wait(Math.max(1, Math.ceil(this.#deadline - now())), { signal: waiting.signal, ref: this.#hasRef }).then(fire, ignoreAbort);
  }
}
