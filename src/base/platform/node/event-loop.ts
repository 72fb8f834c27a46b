import { performance } from './optimizations/real-timers.ts';

/**
 * Measures how idle the event loop is. `measure` returns the idle fraction of the time since the previous call, from 0 to 1. The first call
 * measures since process start.
 */
export class EventLoopIdleness {
  #previous: ReturnType<typeof performance.eventLoopUtilization> | undefined;

  measure(): number {
    const now = performance.eventLoopUtilization();
    const { idle, active } = this.#previous === undefined ? now : performance.eventLoopUtilization(now, this.#previous);
    this.#previous = now;
    return idle + active === 0 ? 1 : idle / (idle + active);
  }
}
