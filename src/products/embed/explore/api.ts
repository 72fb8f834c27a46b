/** The public types of {@link KafkaCluster.explore}. */

/** The kinds of fault, in the order in which they are tried. docs/explore.md describes each. */
export const faultKinds = [
  'restart',
  'redelivery',
  'duplicate',
  'session-expiry',
  'failed-write',
  'retriable-error',
  'lost-response',
  'crash',
  'offset-gaps',
  'tombstone',
  'late-partition',
] as const;

export type FaultKind = (typeof faultKinds)[number];

export interface ExploreOptions {
  /**
   * The service's delivery guarantee for its output. With 'at-least-once' (the default), `records` hides identical duplicates. With
   * 'exactly-once', it shows them.
   */
  readonly guarantee?: 'at-least-once' | 'exactly-once';
  /** The faults to skip: whole kinds, such as 'duplicate', or single faults, such as 'failed-write:invoices#2'. */
  readonly skip?: readonly (FaultKind | `${FaultKind}:${string}`)[];
  /** Runs only this fault. Default: the variable KAFKA_FAULT, or all faults. */
  readonly fault?: string;
  /** Called before each run that injects a fault. */
  readonly onProgress?: (progress: { readonly fault: string; readonly done: number; readonly total: number }) => void;
}

/** A running service. */
export interface Service {
  /** Stops the service cleanly, and closes its Kafka clients. */
  stop(): unknown;
  /** Ends the service at once, like `kill -9`. The fault `crash` is tried only if the service has this method. */
  kill?(): unknown;
  /** Resolves with the reason if the service ends by itself, for example because its process exits. The service is then started again. */
  readonly exited?: Promise<string>;
}

/** One run of an explored test. */
export interface ExploreRun {
  /** The name of the fault of this run. Undefined in a run without faults. */
  readonly fault: string | undefined;
  /**
   * Starts a service, and stops it when the run ends. Some faults restart the service, so `start` may be called several times. If the test
   * simulates a database, create that state inside the test but outside of `start`.
   * @param start returns `{ stop }`, or just the function that stops the service
   */
  start(start: () => Service | (() => unknown) | Promise<Service | (() => unknown)>): Promise<void>;
}

/** The result of a test that has passed all runs. */
export interface Exploration {
  /** The names of the faults that happened without making the test fail. */
  readonly survived: readonly string[];
  /** The faults that were not tested, each with a reason. Either the fault did not happen, or its run was inconclusive. */
  readonly notTried: readonly { readonly fault: string; readonly reason: string }[];
  /** `survived` and `notTried` as text. */
  readonly summary: string;
}

/** Thrown if a fault has made the test fail, or if the test cannot be explored. The message describes what happened, step by step. */
export class ExploreError extends Error {
  readonly code = 'EXPLORE_FAILED';
  /** One fault for each bug that was found. Empty if the test fails without faults, or could not be explored. */
  readonly faults: readonly string[];

  constructor(message: string, faults: readonly string[] = [], cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.name = 'ExploreError';
    this.faults = faults;
  }
}
