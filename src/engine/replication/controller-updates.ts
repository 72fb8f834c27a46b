import { Backoff, backoffs, type Clock, type Logger, NetworkError, type Timer } from '#platform';
import { KafkaError } from '#protocol';

export interface ControllerUpdatesOptions<Key, Update> {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Name of the updates in log messages, such as "ISR changes". */
  readonly subject: string;
  /** Whether an update must still be sent. Checked before each request. */
  readonly isNeeded?: (key: Key, update: Update) => boolean;
  /**
   * Sends all pending updates in one request. Must call {@link ControllerUpdates.removeUpdate} for each update that the controller has
   * accepted or rejected.
   * @returns true if some updates must be retried after a backoff
   * @throws NetworkError, KafkaError if the whole request must be retried
   */
  readonly send: (updates: ReadonlyMap<Key, Update>) => Promise<boolean>;
}

/**
 * Sends changes of one kind, such as ISR changes, to the controller. Retries each change until the controller has accepted or rejected it.
 * Sends one request at a time, which contains all pending changes.
 */
export class ControllerUpdates<Key, Update> {
  readonly #options: ControllerUpdatesOptions<Key, Update>;
  readonly #pending = new Map<Key, Update>();
  readonly #backoff = new Backoff(backoffs.request);
  #timer: Timer | undefined;
  #inFlight = false;
  #closed = false;

  constructor(options: ControllerUpdatesOptions<Key, Update>) {
    this.#options = options;
  }

  /** Adds or replaces the update for `key`. Updates added in the same event loop turn are sent in one request. */
  add(key: Key, update: Update): void {
    this.#pending.set(key, update);
    this.#scheduleSend(0);
  }

  /**
   * Removes the pending update for `key`, so that it is not retried. If `update` is given, removes only that update, and keeps a newer
   * update for `key`.
   */
  removeUpdate(key: Key, update: Update | undefined = this.#pending.get(key)): void {
    if (this.#pending.get(key) === update) this.#pending.delete(key);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#pending.clear();
  }

  #scheduleSend(delayMs: number): void {
    if (this.#closed || this.#inFlight || this.#timer !== undefined) return;
    this.#timer = this.#options.clock.after(delayMs, () => {
      this.#timer = undefined;
      void this.#send();
    });
  }

  async #send(): Promise<void> {
    const { send, isNeeded, logger, subject } = this.#options;
    for (const [key, update] of this.#pending) if (isNeeded?.(key, update) === false) this.#pending.delete(key);
    if (this.#pending.size === 0 || this.#closed) return;
    this.#inFlight = true;
    let mustRetry = true;
    try {
      mustRetry = await send(new Map(this.#pending));
    } catch (error) {
      if (!(error instanceof NetworkError || error instanceof KafkaError)) throw error;
      logger.debug({ subject, error: error.message }, 'a request to the controller failed, retrying');
    } finally {
      this.#inFlight = false;
    }
    if (!mustRetry) this.#backoff.reset();
    if (this.#pending.size > 0) this.#scheduleSend(mustRetry ? this.#backoff.nextDelayMs() : 0);
  }
}
