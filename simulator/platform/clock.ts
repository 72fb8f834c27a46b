import { type Clock, sleep, type Timer } from '#platform/clock.ts';
import { Scheduler } from '#platform/scheduler.ts';
import type { EventScheduler } from './event-scheduler.ts';
import type { EventOwner, SimulatedEvent } from './events.ts';

/** The hardware clock of a simulated host. Tests can change its rate, to simulate drift, and its wall-clock time. */
export class HostClock {
  readonly #scheduler: EventScheduler;
  #rate = 1;
  /** The host's local time and the simulation time, in microseconds, at the last change of the clock rate. */
  #localAtRateChange = 0;
  #simulationAtRateChange = 0;
  #wallOffsetMs: number;

  constructor(scheduler: EventScheduler, wallStartMs: number) {
    this.#scheduler = scheduler;
    this.#wallOffsetMs = wallStartMs;
  }

  /** Time on this host's clock in microseconds, including drift. */
  localUs(): number {
    return this.#localAtRateChange + Math.floor((this.#scheduler.nowUs - this.#simulationAtRateChange) * this.#rate);
  }

  /** Wall-clock time on this host, in milliseconds since 1970. */
  wallMs(): number {
    return Math.floor(this.#wallOffsetMs + this.localUs() / 1000);
  }

  /** Returns how many microseconds of simulation time remain until {@link localUs} reaches `local`. */
  delayUntilLocalUs(local: number): number {
    const remaining = local - this.localUs();
    return remaining <= 0 ? 0 : Math.ceil(remaining / this.#rate);
  }

  /** Moves the wall clock forward or back by `byMs`. Monotonic time is not affected. */
  jumpWallClock(byMs: number): void {
    this.#wallOffsetMs += byMs;
  }

  /** Sets the clock rate relative to simulation time. With 1.0001, the clock is 100 ppm fast. */
  setRate(rate: number): void {
    this.#localAtRateChange = this.localUs();
    this.#simulationAtRateChange = this.#scheduler.nowUs;
    this.#rate = rate;
  }
}

/** The clock of one process on a simulated host. */
export class SimulatedClock implements Clock {
  readonly scheduler: Scheduler = new Scheduler(this);
  readonly #scheduler: EventScheduler;
  readonly #host: HostClock;
  readonly #owner: EventOwner | undefined;
  readonly #startUs: number;

  constructor(scheduler: EventScheduler, host: HostClock, owner: EventOwner | undefined) {
    this.#scheduler = scheduler;
    this.#host = host;
    this.#owner = owner;
    this.#startUs = host.localUs();
  }

  now(): number {
    return this.#host.wallMs();
  }

  monotonic(): number {
    return (this.#host.localUs() - this.#startUs) / 1000;
  }

  elapsed(): number {
    return this.#host.localUs() / 1000;
  }

  after(delayMs: number, callback: () => void): Timer {
    return new SimulatedTimer(this.#scheduler, this.#host, this.#owner, delayMs, false, callback);
  }

  every(intervalMs: number, callback: () => void): Timer {
    return new SimulatedTimer(this.#scheduler, this.#host, this.#owner, intervalMs, true, callback);
  }

  nextTurn(): Promise<void> {
    return sleep(this, 0);
  }
}

class SimulatedTimer implements Timer {
  readonly #scheduler: EventScheduler;
  readonly #host: HostClock;
  readonly #owner: EventOwner | undefined;
  /** Delay in microseconds. It is at least 1 ms, as in Node, so that time advances even if code repeatedly waits for 0 ms. */
  readonly #delayUs: number;
  readonly #repeats: boolean;
  #callback: (() => void) | undefined;
  #deadline: number;
  #event: SimulatedEvent;

  constructor(
    scheduler: EventScheduler,
    host: HostClock,
    owner: EventOwner | undefined,
    delayMs: number,
    repeats: boolean,
    callback: () => void,
  ) {
    this.#scheduler = scheduler;
    this.#host = host;
    this.#owner = owner;
    this.#delayUs = Math.ceil(Math.max(1, delayMs) * 1000);
    this.#repeats = repeats;
    this.#callback = callback;
    this.#deadline = host.localUs() + this.#delayUs;
    this.#event = this.#schedule();
  }

  cancel(): void {
    this.#callback = undefined;
    this.#scheduler.cancel(this.#event);
  }

  #schedule(): SimulatedEvent {
    return this.#scheduler.schedule(this.#host.delayUntilLocalUs(this.#deadline), 'timer', this.#owner, this.#onTimeout);
  }

  readonly #onTimeout = (): void => {
    const callback = this.#callback;
    if (!callback) return;
    const local = this.#host.localUs();
    if (local < this.#deadline) {
      // Reschedule the timer, because it fired too early by the host's clock. This happens if the clock rate was reduced or the delay was
      // rounded down.
      this.#event = this.#schedule();
      return;
    }
    if (this.#repeats) {
      this.#deadline = Math.max(this.#deadline + this.#delayUs, local);
      this.#event = this.#schedule();
    } else {
      this.#callback = undefined;
    }
    callback();
  };
}
