/** The public types of {@link KafkaCluster.explore}. */

/** The kinds of fault. docs/explore.md describes each. */
export type FaultKind =
  | 'restart'
  | 'redelivery'
  | 'duplicate'
  | 'session-expiry'
  | 'downtime'
  | 'database-outage'
  | 'failed-write'
  | 'retriable-error'
  | 'lost-response'
  | 'crash'
  | 'offset-gaps'
  | 'tombstone'
  | 'unparsable-record'
  | 'late-partition'
  | 'added-partition'
  | 'second-instance'
  | 'handler-outage'
  | 'handler-crash'
  | 'handler-pause';

export interface ExploreOptions {
  /**
   * The service's delivery guarantee for its output. With 'at-least-once' (the default), `records` hides repeats that differ at most
   * in their times. With 'exactly-once', it shows them.
   */
  readonly guarantee?: 'at-least-once' | 'exactly-once';
  /** The faults to skip: whole kinds, such as 'duplicate', or single faults, such as 'failed-write:invoices#2'. */
  readonly skip?: readonly (FaultKind | `${FaultKind}:${string}`)[];
  /**
   * The faults to try that need your consent. 'second-instance' calls the start function while the service still runs, also for
   * 'handler-pause'. 'unparsable-record' expects that the service goes on after such a record. 'handler-outage' interrupts a handler between
   * its calls to a wrapped object, which has no transactions.
   */
  readonly include?: readonly FaultKind[];
  /** The topics that the test writes with a client of its own. Their records count as input, like those of `produce`. */
  readonly inputs?: readonly string[];
  /** Runs only this fault. Default: the variable KAFKA_FAULT, or all faults. */
  readonly fault?: string;
  /** Called before each run that injects a fault. */
  readonly onProgress?: (progress: { readonly fault: string; readonly done: number; readonly total: number }) => void;
}

/** A running service. */
export interface Service {
  /** Stops the service cleanly, and closes its Kafka clients. */
  stop(): unknown;
  /** Ends the service at once, like `kill -9`. The faults `crash` and `handler-crash` are tried only if the service has this method. */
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
  /**
   * Wraps an object that stands for the service's database, such as a Map or a repository. Give the result to the service. During the fault
   * 'database-outage', its calls and assignments throw, or reject. Calls of the test itself never fail.
   * @param options.error creates the error, if the service recognizes an outage by its type. Default: an Error with the code ECONNREFUSED
   */
  database<Store extends object>(store: Store, options?: { readonly error?: () => unknown }): Store;
  /**
   * Puts a TCP proxy in front of the service's database server. During the fault 'database-outage', the proxy closes the connections that
   * the service uses. The test itself should connect to the server directly.
   * @param address `host:port`, or a URL that contains them
   * @returns the same text with the host and port of the proxy, for the service
   */
  proxy(address: string): Promise<string>;
  /** Adds output of a service in another process, as in `child.stderr.on('data', run.log)`. A report shows its last errors. */
  log(output: string | Uint8Array): void;
}

/** The result of a test that has passed all runs. */
export interface Exploration {
  /** The faults with which the test has passed. `summary` says where the explorer has helped, or has caused only a part of a fault. */
  readonly survived: readonly string[];
  /** The faults whose runs prove nothing, each with a reason. For example, the test ended before the service had recovered. */
  readonly notJudged: readonly { readonly fault: string; readonly reason: string }[];
  /** The faults that got no run, each with a reason. */
  readonly notTried: Exploration['notJudged'];
  /** The result as a short text. */
  readonly summary: string;
}

/**
 * Why an exploration has failed. `bug`: a fault makes the test fail. `fails-without-faults`: the first run has failed. `not-judged`: the
 * runs prove nothing, because the test cannot be repeated, no fault applies, or the time is up.
 */
export type FailedVerdict = 'bug' | 'fails-without-faults' | 'not-judged';

/** Thrown if a fault has made the test fail, or if no fault could be judged. The message describes what happened, step by step. */
export class ExploreError extends Error {
  readonly code = 'EXPLORE_FAILED';
  readonly verdict: FailedVerdict;
  /** One fault for each bug that was found. Empty for the other verdicts. */
  readonly faults: readonly string[];

  constructor(verdict: FailedVerdict, message: string, { faults = [], cause }: { faults?: readonly string[]; cause?: unknown } = {}) {
    super(message, cause === undefined ? {} : { cause });
    this.name = 'ExploreError';
    this.verdict = verdict;
    this.faults = faults;
  }
}
