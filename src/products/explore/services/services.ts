import { OptionError, warn } from '#embed/explorer-interface.ts';
import { type Clock, resultWithin } from '#platform';
import type { ExploreRun, Service } from '../api.ts';
import { StuckServiceError } from '../observe/story.ts';
import { graceMs, retryMs, startMs } from '../times.ts';

export type Start = Parameters<ExploreRun['start']>[0];

/** How an instance ends. A service in the test's process cannot die, so after a `crash` its stop function runs, but may hang. */
export type End = 'stop' | 'kill' | 'crash';

/**
 * Where an instance runs. A `function` runs in this process, whose uncaught errors show a crash. A `thread` of Python or Java can end
 * unseen. `listeners` belong to a Spring context, which stays.
 */
type Host = 'process' | 'function' | 'thread' | 'listeners';

/** A service, with what the test libraries of other languages know about it. */
export interface Instance extends Service {
  readonly host?: Host | undefined;
  /** The groups of its listeners that may belong to the test. */
  readonly testGroups?: readonly string[] | undefined;
}

const mustReturn = 'It must return while the service runs.';

/** One running instance of each service of a test. */
export class Services {
  /** Of all instances so far. */
  readonly hosts = new Set<Host>();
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
  async start(start: Start): Promise<Instance> {
    const warning = this.#clock.after(graceMs, () => warn(undefined, `explore: a start function is still running. ${mustReturn}`));
    // Call `start` only after this function has noted it, because a service may write at once.
    const starting = resultWithin(
      this.#clock,
      startMs,
      Promise.resolve().then(() => this.#register(start)),
    );
    this.#starting.add(starting);
    const service = await starting.finally(() => {
      warning.cancel();
      this.#starting.delete(starting);
    });
    if (service === undefined)
      throw new StuckServiceError(`The service does not start: its start function has not ended after ${startMs / 1000} s. ${mustReturn}`);
    return service;
  }

  /**
   * Stops the services, the last one first.
   * @returns the errors of their `stop` functions
   * @throws StuckServiceError
   */
  async stop(how: End): Promise<unknown[]> {
    await Promise.allSettled(this.#starting);
    const errors: unknown[] = [];
    const services = [...this.#running].reverse();
    this.#running.clear();
    let isStuck = false;
    for (const service of services) {
      const stopping = (async () => (how === 'kill' ? service.kill!() : service.stop()))().catch((error) => errors.push(error));
      const hasEnded = stopping.then(() => true);
      if (await resultWithin(this.#clock, how === 'crash' ? retryMs : graceMs, hasEnded)) continue;
      if (service.kill === undefined && how !== 'crash') isStuck = true;
      await service.kill?.();
    }
    if (isStuck) throw new StuckServiceError(`The service does not stop: its stop function has not ended after ${graceMs / 1000} s.`);
    return errors;
  }

  async #register(start: Start): Promise<Instance> {
    const started = await start();
    const service: Instance = typeof started === 'function' ? { stop: started } : started;
    if (typeof service?.stop !== 'function')
      throw new OptionError('run.start(): the result', started, 'must be { stop }, or a function that stops the service');
    this.#running.add(service);
    this.hosts.add(service.host ?? (service.kill === undefined ? 'function' : 'process'));
    void service.exited?.then((reason) => this.#running.has(service) && this.#onExit(reason));
    return service;
  }
}
