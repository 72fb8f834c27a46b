import type { Clock, Logger, Timer } from '#platform';

const checkIntervalMs = 5_000;
/** Interval after which the same reason is logged again. */
const reasonLogIntervalMs = 60_000;

export interface ReadinessLoggerOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readiness(): { ready: boolean; why: string };
  readonly isStartReported?: (() => boolean) | undefined;
  /** Addresses of the brokers that this broker cannot reach, with the last error. */
  unreachablePeers(): ReadonlyMap<string, string>;
  /** Description of the cluster's problems; undefined if the cluster is healthy. */
  trouble(): string | undefined;
}

/** Logs why the broker is not ready. When the broker is ready, logs problems of the cluster. */
export class ReadinessLogger {
  readonly #options: ReadinessLoggerOptions;
  readonly #timer: Timer;
  /** Whether the broker was ready at the last check. */
  #wasReady = false;
  #loggedReason: LoggedReason | undefined;
  /** The cluster's problems at the last check. */
  #problem: string | undefined;
  #loggedProblem: LoggedReason | undefined;

  constructor(options: ReadinessLoggerOptions) {
    this.#options = options;
    this.#timer = options.clock.every(checkIntervalMs, () => this.#check());
  }

  stop(): void {
    this.#timer.cancel();
  }

  #check(): void {
    const { clock, log, readiness, unreachablePeers } = this.#options;
    const { ready, why } = readiness();
    // Log only if the broker is still not ready at the next check. A short controller election is over by then, and is not logged.
    const isFirstCheck = this.#wasReady;
    this.#wasReady = ready;
    if (ready) {
      if (this.#loggedReason !== undefined) log.info({}, 'ready');
      this.#loggedReason = undefined;
      this.#checkCluster();
      return;
    }
    if (this.#options.isStartReported?.()) return;
    const now = clock.monotonic();
    if (isFirstCheck || (this.#loggedReason?.why === why && now - this.#loggedReason.at < reasonLogIntervalMs)) return;
    this.#loggedReason = { why, at: now };
    log.warn({ unreachablePeers: Object.fromEntries(unreachablePeers()) }, `this broker is not ready: ${why}`);
  }

  /** Logs cluster problems that last for two consecutive checks. Temporary problems, such as the restart of a broker, are not logged. */
  #checkCluster(): void {
    const { clock, log } = this.#options;
    const trouble = this.#options.trouble();
    const hasLasted = this.#problem !== undefined && trouble !== undefined;
    this.#problem = trouble;
    if (trouble === undefined) {
      if (this.#loggedProblem !== undefined) log.info({}, 'all brokers are active and all replicas are in sync again');
      this.#loggedProblem = undefined;
      return;
    }
    const now = clock.monotonic();
    if (!hasLasted || (this.#loggedProblem?.why === trouble && now - this.#loggedProblem.at < reasonLogIntervalMs)) return;
    this.#loggedProblem = { why: trouble, at: now };
    log.warn({}, `cluster degraded: ${trouble}`);
  }
}

interface LoggedReason {
  readonly why: string;
  readonly at: number;
}
