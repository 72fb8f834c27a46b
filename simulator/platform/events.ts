/**
 * The simulated process that an event belongs to. The scheduler defers the events of a paused process, and drops the events of a process
 * that has ended.
 */
export interface EventOwner {
  /** Id of the simulated process. */
  readonly id: number;
  readonly alive: boolean;
  readonly paused: boolean;
  /** Stores an event that is due while the process is paused. The event runs when the process resumes. */
  defer(event: SimulatedEvent): void;
}

/** A scheduled event of the simulation. Events with the same time run in the order in which they were scheduled. */
export interface SimulatedEvent {
  /** Simulation time in microseconds at which the event runs. */
  time: number;
  sequence: number;
  /** Type of the event, for traces. */
  readonly kind: string;
  /** Undefined for events of the network or the test, which belong to no process. */
  readonly owner: EventOwner | undefined;
  /** Undefined if the event was cancelled. */
  callback: (() => void) | undefined;
}

/** Orders events by time and sequence number. */
export function runsBefore(left: SimulatedEvent, right: SimulatedEvent): boolean {
  return left.time < right.time || (left.time === right.time && left.sequence < right.sequence);
}
