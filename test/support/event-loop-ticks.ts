import { measureSlowdown, threadCpuMs } from './slowdown.ts';

/**
 * Measures how long the event loop is blocked, as CPU time per turn. Unlike wall-clock time, CPU time depends only slightly on the load
 * of the machine. The result is divided by {@link measureSlowdown}, so that it does not depend on the machine's speed either.
 */
export class EventLoopTicks {
  #longestMs = 0;
  #nextMeasurement: NodeJS.Immediate | undefined;
  #lastMs = 0;
  #slowdownAtStart = 1;

  start(): void {
    this.#slowdownAtStart = measureSlowdown();
    this.#longestMs = 0;
    this.#lastMs = threadCpuMs();
    this.#nextMeasurement = setImmediate(() => this.#measureTurn());
  }

  /** Stops measuring. @returns the CPU time of the longest turn since {@link start}, in milliseconds */
  stop(): number {
    this.#measureTurn();
    clearImmediate(this.#nextMeasurement);
    return this.#longestMs / Math.max(this.#slowdownAtStart, measureSlowdown());
  }

  #measureTurn(): void {
    const now = threadCpuMs();
    this.#longestMs = Math.max(this.#longestMs, now - this.#lastMs);
    this.#lastMs = now;
    clearImmediate(this.#nextMeasurement);
    this.#nextMeasurement = setImmediate(() => this.#measureTurn());
  }
}
