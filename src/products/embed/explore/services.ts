import { type Clock, waitUpTo } from '#platform';
import { OptionError } from '../option-error.ts';
import type { ExploreRun, Service } from './api.ts';

type Start = Parameters<ExploreRun['start']>[0];

const startTimeoutMs = 60_000;
const stopTimeoutMs = 20_000;

/** A service has not stopped, so further runs would be meaningless. */
export class StuckServiceError extends Error {}

/** The services that a test has started in one run. */
export class Services {
  readonly #clock: Clock;
  readonly #onExit: (reason: string) => void;
  readonly #starts: Start[] = [];
  readonly #running = new Set<Service>();
  readonly #starting = new Set<Promise<unknown>>();

  /** @param onExit called when a service ends by itself */
  constructor(clock: Clock, onExit: (reason: string) => void) {
    this.#clock = clock;
    this.#onExit = onExit;
  }

  get isEmpty(): boolean {
    return this.#starts.length === 0;
  }

  get canBeKilled(): boolean {
    return this.#running.size > 0 && [...this.#running].every(({ kill }) => kill !== undefined);
  }

  /**
   * Starts a service, and remembers `start` for restarts. Rethrows any error of `start`.
   * @throws StuckServiceError if `start` does not finish in time
   */
  async add(start: Start): Promise<void> {
    if (typeof start !== 'function')
      throw new OptionError('run.start(): start', start, 'must be a function', 'Example: run.start(() => startBilling(cluster.brokers))');
    await this.#start(start);
    this.#starts.push(start);
  }

  /**
   * Starts all services again. Errors of their start functions are passed on.
   * @throws StuckServiceError if a start function does not return in time
   */
  async startAgain(): Promise<void> {
    for (const start of this.#starts) await this.#start(start);
  }

  /**
   * Stops the services, the last one first.
   * @returns the errors of their `stop` functions
   * @throws StuckServiceError
   */
  async stop(how: 'stop' | 'kill' = 'stop'): Promise<unknown[]> {
    await Promise.allSettled(this.#starting);
    const errors: unknown[] = [];
    const services = [...this.#running].reverse();
    this.#running.clear();
    let isStuck = false;
    for (const service of services) {
      const stopping = (async () => service[how]!())().catch((error) => errors.push(error));
      if (await this.#endsWithin(stopTimeoutMs, stopping)) continue;
      if (service.kill === undefined) isStuck = true;
      await service.kill?.();
    }
    if (isStuck) throw new StuckServiceError(`The service does not stop: its stop function has not ended after ${stopTimeoutMs / 1000} s.`);
    return errors;
  }

  #start(start: Start): Promise<void> {
    const register = async () => {
      const started = await start();
      const service = typeof started === 'function' ? { stop: started } : started;
      if (typeof service?.stop !== 'function')
        throw new OptionError('run.start(): the result', started, 'must be { stop }, or a function that stops the service');
      this.#running.add(service);
      void service.exited?.then((reason) => this.#running.has(service) && this.#onExit(reason));
    };
    const registering = register();
    const starting = this.#endsWithin(startTimeoutMs, registering).then((hasEnded) => {
      if (hasEnded) return registering;
      throw new StuckServiceError(
        `The service does not start: its start function has not ended after ${startTimeoutMs / 1000} s. It must return while the service runs.`,
      );
    });
    this.#starting.add(starting);
    return starting;
  }

  async #endsWithin(timeoutMs: number, work: Promise<unknown>): Promise<boolean> {
    let hasEnded = false;
    await waitUpTo(
      this.#clock,
      timeoutMs,
      Promise.allSettled([work]).then(() => (hasEnded = true)),
    );
    return hasEnded;
  }
}
