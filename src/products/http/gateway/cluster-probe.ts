import { backoffs, type Clock, type Logger, resultWithin, sleep, type Timer } from '#platform';
import { InFlight } from '#util';

const checkIntervalMs = 5_000;

export interface ClusterProbeOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** Sends a request to the cluster. @throws Error whose message says why the cluster cannot be used */
  check(): Promise<void>;
}

/** Checks every 5 s whether a gateway can reach its cluster. */
export class ClusterProbe {
  readonly #options: ClusterProbeOptions;
  readonly #timer: Timer;
  readonly #checks = new InFlight<void>();
  #failure: string | undefined = 'The gateway is connecting to the cluster.';
  #wasLogged = false;

  constructor(options: ClusterProbeOptions) {
    this.#options = options;
    this.#timer = options.clock.every(checkIntervalMs, () => void this.check());
  }

  readiness(): { ready: boolean; why: string } {
    return { ready: this.#failure === undefined, why: this.#failure ?? 'Ready.' };
  }

  /** Waits until the cluster can be reached. Returns false after a timeout. */
  async whenReady(timeoutMs: number): Promise<boolean> {
    const { clock } = this.#options;
    const deadline = clock.monotonic() + timeoutMs;
    while (this.#failure !== undefined) {
      const leftMs = deadline - clock.monotonic();
      if (leftMs <= 0) return false;
      await resultWithin(clock, leftMs, this.check());
      if (this.#failure !== undefined) await sleep(clock, Math.min(backoffs.request.maxMs, leftMs));
    }
    return true;
  }

  /** Checks the cluster now. Never rejects. */
  check(): Promise<void> {
    return this.#checks.join(() => this.#check());
  }

  close(): void {
    this.#timer.cancel();
  }

  async #check(): Promise<void> {
    const { check, log } = this.#options;
    try {
      await check();
      this.#failure = undefined;
      if (this.#wasLogged) log.info({}, 'the gateway can reach the cluster again');
      this.#wasLogged = false;
    } catch (error) {
      this.#failure = `Cannot reach the cluster: ${(error as Error).message}`;
      if (!this.#wasLogged) log.warn({}, `${this.#failure}; retrying`);
      this.#wasLogged = true;
    }
  }
}
