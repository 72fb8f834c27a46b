import { type Clock, type Logger, LogLimiter, silentLogger, waitUpTo } from '#platform';
import { anonymous, brokerIdOf, type ClientConnection } from '#transport';

/**
 * Maximum time that a request waits for this broker to catch up with the metadata log. A restarted broker usually needs less than a second.
 * The limit is needed because a broker cannot catch up while there is no controller.
 */
const maxCatchUpWaitMs = 3_000;

/** The connection of a request that waits. It has no principal before its login. */
type WaitingClient = Pick<ClientConnection, 'remote' | 'signal'> & Partial<Pick<ClientConnection, 'principal'>>;

interface CatchUpGateOptions {
  /** Returns true while requests may pass even though the gate is not open. */
  readonly isBypassed?: () => boolean;
  readonly log?: Logger;
  /** What the broker is waiting for. Used in log messages. */
  readonly awaited?: 'metadata log' | 'init file';
}

/**
 * Delays Metadata requests until a restarted broker has caught up with the metadata log. Otherwise clients would get
 * UNKNOWN_TOPIC_OR_PARTITION for existing topics.
 */
export class CatchUpGate {
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  readonly #isBypassed: () => boolean;
  readonly #logRefusal: (connection: WaitingClient | undefined) => void;
  #isOpen = false;

  constructor(clock: Clock, { isBypassed = () => false, log = silentLogger, awaited = 'metadata log' }: CatchUpGateOptions = {}) {
    this.#clock = clock;
    this.#isBypassed = isBypassed;
    const limiter = new LogLimiter(clock, { intervalMs: 60_000 });
    // Log at info level, because this happens in any slow start, and clients retry.
    this.#logRefusal = (connection) => {
      if (limiter.admit())
        log.info(
          { remote: connection?.remote },
          `refusing requests and closing their connections until this broker has applied the ${awaited}`,
        );
    };
  }

  get isOpen(): boolean {
    return this.#isOpen || this.#isBypassed();
  }

  open(): void {
    this.#isOpen = true;
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }

  /** Waits until the broker has caught up, at most `maxWaitMs`. Returns whether it has caught up. */
  async pass(connection: WaitingClient | undefined, maxWaitMs = maxCatchUpWaitMs): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.add(resolve);
    await waitUpTo(this.#clock, maxWaitMs, promise, connection?.signal);
    this.#waiting.delete(resolve);
    const isWaitingClient =
      connection === undefined || (!connection.signal.aborted && brokerIdOf(connection.principal ?? anonymous) === undefined);
    if (!this.isOpen && isWaitingClient) this.#logRefusal(connection);
    return this.isOpen;
  }
}
