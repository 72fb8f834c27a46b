import { Backoff, backoffs, type Clock, NetworkError, sleep } from '#platform';
import { type Api, type ErrorName, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import type { Peer, PeerClient } from '#transport';

/** How often a request in flight checks whether its destination is still the controller. */
const controllerCheckMs = 50;

/** Finds the active controller. */
export interface ControllerFinder {
  /** Undefined if the controller is unknown. */
  controller(): Peer | undefined;
  /** Called when an attempt has not reached the active controller. `id` is its destination, if it had one. */
  missed?(id: Peer['id'] | undefined): void;
}

/**
 * Sends requests to the active controller. Retries until the deadline while the controller is unknown, refuses connections or returns
 * NOT_CONTROLLER. A request in flight ends when another controller becomes known, because the old one may hang.
 */
export class ControllerChannel {
  readonly #client: PeerClient;
  readonly #clock: Clock;
  readonly #finder: ControllerFinder;

  constructor(options: { client: PeerClient; clock: Clock; finder: ControllerFinder }) {
    this.#client = options.client;
    this.#clock = options.clock;
    this.#finder = options.finder;
  }

  /**
   * Sends a request to the active controller.
   * @param timeoutMs default: request.timeout.ms
   * @param findTimeoutMs how long to wait for a controller if there is none. Default: `timeoutMs`
   * @param refusal extracts the error from a response. If the error is NOT_CONTROLLER, the request had no effect and is retried
   * @throws KafkaError NOT_CONTROLLER if no controller was found in time; NetworkError if the request may have taken effect
   */
  async send<A extends Api>(
    api: A,
    request: RequestInput<A>,
    options: {
      timeoutMs?: number | undefined;
      findTimeoutMs?: number | undefined;
      channel?: string;
      refusal?: (response: ResponseOf<A>) => ErrorName;
    } = {},
  ): Promise<ResponseOf<A>> {
    const start = this.#clock.monotonic();
    const { timeoutMs = this.#client.requestTimeoutMs, channel = 'controller' } = options;
    const deadline = start + timeoutMs;
    const findDeadline = Math.min(deadline, start + (options.findTimeoutMs ?? timeoutMs));
    const backoff = new Backoff(backoffs.failover);
    for (;;) {
      const controller = this.#finder.controller();
      const left = deadline - this.#clock.monotonic();
      if (controller !== undefined) {
        const check = this.#clock.every(controllerCheckMs, () => {
          const { id } = this.#finder.controller() ?? controller;
          if (id !== controller.id) this.#client.disconnect(controller, channel, `broker ${id} is the controller now`);
        });
        try {
          const response = await this.#client.send(controller, api, request, { channel, timeoutMs: Math.max(left, 1) });
          if (options.refusal?.(response) !== 'NOT_CONTROLLER') return response;
        } catch (error) {
          if (!(error instanceof NetworkError) || error.code !== 'ECONNREFUSED') {
            this.#finder.missed?.(controller.id);
            throw error; // the request may have taken effect
          }
        } finally {
          check.cancel();
        }
      }
      this.#finder.missed?.(controller?.id);
      const delayMs = backoff.nextDelayMs();
      if (this.#clock.monotonic() + delayMs >= findDeadline) {
        throw new KafkaError('NOT_CONTROLLER', 'no active controller is reachable: a majority of the brokers must be up and connected');
      }
      await sleep(this.#clock, delayMs);
    }
  }
}
