import assert from 'node:assert/strict';
import { setImmediate } from '#platform/node/optimizations/real-timers.ts';
import { Heap } from '#util';
import { type EventOwner, runsBefore, type SimulatedEvent } from './events.ts';

/** Reason why {@link EventScheduler.run} has ended: `forMs` has passed, `until` returned true, or no events were left. */
export type RunOutcome = 'time' | 'until' | 'idle';

export interface RunOptions {
  /** Maximum duration of the run in simulated milliseconds. Default: unlimited */
  forMs?: number;
  /** Called before each event. Ends the run by returning true. */
  until?: () => boolean;
}

/** Maximum number of events that one turn of Node's event loop runs. */
const maxEventsPerTurn = 128;
/** Cancelled events are removed from the queue when there are more than this many of them. */
const maxCancelledEvents = 4096;

/**
 * A deterministic event loop with simulated time. It runs one event at a time, ordered by time and then by scheduling order. Idle time is
 * skipped. All promises settle before the next event runs, so a run is reproducible.
 */
export class EventScheduler {
  readonly #queue = new Heap(runsBefore);
  #now = 0;
  #sequence = 0;
  #cancelled = 0;
  #digest = 0;
  #eventCount = 0;
  #running = false;
  /** Called before each event, for example to print a trace. */
  onEvent: ((event: SimulatedEvent) => void) | undefined;

  /** Simulation time in microseconds. */
  get nowUs(): number {
    return this.#now;
  }

  /** Number of events that have run. */
  get eventCount(): number {
    return this.#eventCount;
  }

  /** Hash of all events that have run. Two runs with the same hash were identical. */
  get digest(): number {
    return this.#digest >>> 0;
  }

  /** Schedules `callback` to run in `delayUs` microseconds, rounded up. */
  schedule(delayUs: number, kind: string, owner: EventOwner | undefined, callback: () => void): SimulatedEvent {
    const event: SimulatedEvent = {
      time: this.#now + Math.max(0, Math.ceil(delayUs)),
      sequence: this.#sequence++,
      kind,
      owner,
      callback,
    };
    this.#queue.push(event);
    return event;
  }

  cancel(event: SimulatedEvent): void {
    if (!event.callback) return;
    event.callback = undefined;
    if (++this.#cancelled < maxCancelledEvents || this.#cancelled * 2 < this.#queue.size) return;
    this.#queue.removeWhere((waiting) => waiting.callback === undefined);
    this.#cancelled = 0;
  }

  /** Schedules an event that was deferred while its process was paused. The event runs now, but after all events that are already due. */
  reschedule(event: SimulatedEvent): void {
    event.time = this.#now;
    event.sequence = this.#sequence++;
    this.#queue.push(event);
  }

  /** Runs events until one of the options ends the run. Rejects if an event throws an error. */
  run(options: RunOptions = {}): Promise<RunOutcome> {
    assert(!this.#running, 'the simulation is already running');
    this.#running = true;
    const endTime = options.forMs === undefined ? Number.POSITIVE_INFINITY : this.#now + Math.ceil(options.forMs * 1000);
    return new Promise<RunOutcome>((resolve, reject) => {
      let batch = 1;
      let prepared = 0;
      let ended = false;
      // Node runs all microtasks between two setImmediate callbacks.
      // Queue several callbacks at once, because this needs fewer turns of the event loop.
      const prepare = (): void => {
        batch = Math.min(batch * 2, maxEventsPerTurn);
        prepared = batch;
        for (let index = 0; index < batch; index++) setImmediate(step);
      };
      const step = (): void => {
        prepared--;
        if (ended) return;
        try {
          const outcome = this.#step(endTime, options.until);
          if (outcome) {
            ended = true;
            this.#running = false;
            resolve(outcome);
          } else if (prepared === 0) prepare();
        } catch (error) {
          ended = true;
          this.#running = false;
          reject(error);
        }
      };
      prepare();
    });
  }

  #step(endTime: number, until: (() => boolean) | undefined): RunOutcome | undefined {
    if (until?.()) return 'until';
    for (;;) {
      const event = this.#queue.peek();
      if (event === undefined || event.time > endTime) {
        if (endTime === Number.POSITIVE_INFINITY) return 'idle';
        this.#now = endTime;
        return 'time';
      }
      this.#queue.pop();
      const { callback, owner } = event;
      if (callback === undefined) {
        this.#cancelled = Math.max(0, this.#cancelled - 1);
        continue;
      }
      if (owner && !owner.alive) continue;
      if (owner?.paused) {
        owner.defer(event);
        continue;
      }
      this.#now = event.time;
      this.#trackEvent(event);
      event.callback = undefined;
      callback();
      return undefined;
    }
  }

  #trackEvent(event: SimulatedEvent): void {
    this.#eventCount++;
    this.#digest = mix(mix(mix(this.#digest, event.time), event.sequence), (event.owner?.id ?? 0) * 256 + event.kind.charCodeAt(0));
    this.onEvent?.(event);
  }
}

function mix(digest: number, value: number): number {
  const mixed = Math.imul(digest ^ (value | 0), 0x9e3779b1) ^ Math.trunc(value / 2 ** 32);
  return mixed ^ (mixed >>> 15);
}
