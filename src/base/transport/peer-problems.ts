import { type Clock, formatAddress, type Logger, LogLimiter, type NetworkError, SecurityError } from '#platform';
import { BoundedMap } from '#util';
import { AddressError, type Peer, unknownHostAdvice } from './peer.ts';

/** A connection problem is forgotten if it has not recurred for this long, because it is then over or no longer matters. */
const problemLifetimeMs = 10_000;
/** Delay before a problem is logged, because DNS lookups and logins often fail for a moment while brokers start. */
const warningDelayMs = 5_000;
const maxProblems = 100;

interface Problem {
  readonly error: NetworkError;
  /** `since` is the monotonic time of the first failure, and `at` that of the latest failure. */
  readonly since: number;
  readonly at: number;
}

/** Remembers and logs why a broker cannot connect to other brokers, if the cause is an address, a certificate or a login. */
export class PeerProblems {
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #limiter: LogLimiter;
  /** By address. */
  readonly #problems = new BoundedMap<string, Problem>(maxProblems);

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock;
    this.#log = log;
    this.#limiter = new LogLimiter(clock, { intervalMs: 60_000 });
  }

  connected(peer: Peer): void {
    // Clear the problem after a successful connection. Keep a "wrong broker" problem if the peer id is 'anyone', because such a connection
    // does not verify the broker's id.
    if (peer.id !== 'anyone' || !this.#hasWrongBroker(peer)) this.#problems.delete(formatAddress(peer.address));
  }

  failed(peer: Peer, error: NetworkError): void {
    const address = formatAddress(peer.address);
    if (peer.id === 'anyone' && this.#hasWrongBroker(peer)) return;
    if (!(error instanceof AddressError || error instanceof SecurityError)) {
      this.#problems.delete(address);
      return;
    }
    const at = this.#clock.monotonic();
    const since = this.#current(address)?.since ?? at;
    this.#problems.set(address, { error, since, at });
    const isLasting = problemOf(error) === 'wrong broker' || at - since >= warningDelayMs;
    if (isLasting && this.#limiter.admit(error.message))
      this.#log.warn({ address }, `cannot connect to another broker, will retry: ${describe([error])}`);
  }

  /** The current problems in one sentence; undefined if there are none. */
  describe(): string | undefined {
    const errors = [...this.#problems.keys()].sort().flatMap((address) => this.#current(address)?.error ?? []);
    return errors.length === 0 ? undefined : describe(errors);
  }

  #hasWrongBroker({ address }: Peer): boolean {
    return problemOf(this.#current(formatAddress(address))?.error) === 'wrong broker';
  }

  #current(address: string): Problem | undefined {
    const problem = this.#problems.get(address);
    return problem !== undefined && this.#clock.monotonic() - problem.at < problemLifetimeMs ? problem : undefined;
  }
}

function problemOf(error: NetworkError | undefined): AddressError['problem'] | undefined {
  return error instanceof AddressError ? error.problem : undefined;
}

function describe(errors: readonly NetworkError[]): string {
  const text = [...new Set(errors.map(({ message }) => message))].join('; ');
  return errors.some((error) => problemOf(error) === 'unknown host') ? `${text} (${unknownHostAdvice})` : text;
}
