import { type Clock, resultWithin } from '#platform';
import { OptionError } from '../option-error.ts';
import { warn } from '../warn.ts';
import type { ExploreRun, Service } from './api.ts';
import { StuckServiceError } from './story.ts';

export type Start = Parameters<ExploreRun['start']>[0];

/** A JVM on a busy machine takes minutes. */
const startTimeoutMs = 600_000;
const slowStartMs = 60_000;
/** Longer than the 30 s that Kubernetes allows. */
const stopTimeoutMs = 35_000;
const mustReturn = 'It must return while the service runs.';

/** One running instance of each service of a test. */
export class Services {
  readonly #clock: Clock;
  readonly #onExit: (reason: string) => void;
  readonly #running = new Set<Service>();
  readonly #starting = new Set<Promise<unknown>>();

  /** @param onExit called when a service ends by itself */
  constructor(clock: Clock, onExit: (reason: string) => void) {
    this.#clock = clock;
    this.#onExit = onExit;
  }

  get isStarting(): boolean {
    return this.#starting.size > 0;
  }

  get canBeKilled(): boolean {
    return this.#running.size > 0 && [...this.#running].every(({ kill }) => kill !== undefined);
  }

  /**
   * Starts a service. Rethrows any error of `start`.
   * @throws StuckServiceError if `start` does not return in time
   */
  async start(start: Start): Promise<void> {
    const warning = this.#clock.after(slowStartMs, () => warn(undefined, `explore: a start function is still running. ${mustReturn}`));
    // Call `start` only after this function has noted it, because a service may write at once.
    const starting = resultWithin(
      this.#clock,
      startTimeoutMs,
      Promise.resolve().then(() => this.#register(start)),
    );
    this.#starting.add(starting);
    const service = await starting.finally(() => {
      warning.cancel();
      this.#starting.delete(starting);
    });
    if (service === undefined)
      throw new StuckServiceError(
        `The service does not start: its start function has not ended after ${startTimeoutMs / 1000} s. ${mustReturn}`,
      );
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
      if (
        await resultWithin(
          this.#clock,
          stopTimeoutMs,
          stopping.then(() => true),
        )
      )
        continue;
      if (service.kill === undefined) isStuck = true;
      await service.kill?.();
    }
    if (isStuck) throw new StuckServiceError(`The service does not stop: its stop function has not ended after ${stopTimeoutMs / 1000} s.`);
    return errors;
  }

  async #register(start: Start): Promise<Service> {
    const started = await start();
    const service = typeof started === 'function' ? { stop: started } : started;
    if (typeof service?.stop !== 'function')
      throw new OptionError('run.start(): the result', started, 'must be { stop }, or a function that stops the service');
    this.#running.add(service);
    void service.exited?.then((reason) => this.#running.has(service) && this.#onExit(reason));
    return service;
  }
}
