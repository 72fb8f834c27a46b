import { type Clock, sleep, type Timer } from '../clock.ts';
import { Scheduler } from '../scheduler.ts';

/**
 * The clock of an embedded broker process. Timers do not fire while the process is stopped. Timers that expire while it is stopped fire
 * when it resumes. After a kill, no timer fires.
 */
export class ProcessClock implements Clock {
  readonly scheduler: Scheduler = new Scheduler(this);
  readonly #clock: Clock;
  readonly #timers = new Set<ProcessTimer>();
  #state: 'running' | 'stopped' | 'killed' = 'running';

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  now(): number {
    return this.#clock.now();
  }

  monotonic(): number {
    return this.#clock.monotonic();
  }

  elapsed(): number {
    return this.#clock.elapsed();
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.#start((ended) => this.#clock.after(delayMs, ended), callback, true);
  }

  every(intervalMs: number, callback: () => void): Timer {
    return this.#start((ended) => this.#clock.every(intervalMs, ended), callback, false);
  }

  async nextTurn(): Promise<void> {
    await this.#clock.nextTurn();
    if (this.#state !== 'running') await sleep(this, 0);
  }

  /** Pauses the process. Its timers do not fire until {@link resume} is called. */
  stop(): void {
    if (this.#state === 'running') this.#state = 'stopped';
  }

  /** Resumes the process, and fires the timers that expired while it was stopped. */
  resume(): void {
    if (this.#state !== 'stopped') return;
    this.#state = 'running';
    for (const timer of [...this.#timers]) timer.fireIfMissed();
  }

  kill(): void {
    this.#state = 'killed';
    for (const timer of [...this.#timers]) timer.cancel();
  }

  #start(start: (ended: () => void) => Timer, callback: () => void, isOnce: boolean): Timer {
    if (this.#state === 'killed') return { cancel() {} };
    const timer = new ProcessTimer(
      start,
      callback,
      () => this.#state === 'running',
      isOnce,
      () => this.#timers.delete(timer),
    );
    this.#timers.add(timer);
    return timer;
  }
}

class ProcessTimer implements Timer {
  readonly #timer: Timer;
  readonly #callback: () => void;
  readonly #canRun: () => boolean;
  readonly #isOnce: boolean;
  readonly #onRemoved: () => void;
  #hasMissedTimeout = false;
  #isFinished = false;

  constructor(start: (ended: () => void) => Timer, callback: () => void, mayRun: () => boolean, isOnce: boolean, gone: () => void) {
    this.#callback = callback;
    this.#canRun = mayRun;
    this.#isOnce = isOnce;
    this.#onRemoved = gone;
    this.#timer = start(() => this.#onTimeout());
  }

  cancel(): void {
    this.#isFinished = true;
    this.#timer.cancel();
    this.#onRemoved();
  }

  /**
   * Calls the callback if the timer expired while the process was stopped. A repeating timer that expired several times fires only once.
   */
  fireIfMissed(): void {
    if (this.#hasMissedTimeout) this.#run();
  }

  #onTimeout(): void {
    if (this.#canRun()) this.#run();
    else this.#hasMissedTimeout = true;
  }

  #run(): void {
    if (this.#isFinished) return;
    this.#hasMissedTimeout = false;
    if (this.#isOnce) {
      this.#isFinished = true;
      this.#onRemoved();
    }
    this.#callback();
  }
}
