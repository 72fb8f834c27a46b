import { BoundedMap } from '#util';
import type { Clock, Timer } from './clock.ts';

/** How long a connection waits for a new DNS answer before it uses the previous answer. */
const freshAnswerTimeoutMs = 100;
/** How long a previous answer can be used in place of a slow lookup. Java caches answers for the same time. */
const maxAnswerAgeMs = 30_000;
const lookupTimeoutMs = 30_000;
const maxAnswers = 1_000;

/** The IP addresses of a host, or the error code of the resolver, such as ENOTFOUND. */
export type DnsAnswer = { readonly addresses: readonly string[] } | { readonly errorCode: string };

/** Asks the resolver of the operating system. May call `onAnswer` synchronously. */
export type Resolver = (host: string, onAnswer: (answer: DnsAnswer) => void) => void;

/** The DNS lookup for one outgoing connection. */
export class HostLookup {
  readonly host: string;
  /** Makes later lookups of this host return the host's next IP address first. Call this if the connection has reached the wrong server. */
  readonly preferNextAddress: () => void;
  readonly #clock: Clock;
  readonly #startedAt: number;
  #endedAt: number | undefined;
  #answer: DnsAnswer | undefined;
  readonly #handlers: ((answer: DnsAnswer) => void)[] = [];

  constructor(host: string, clock: Clock, preferNextAddress = () => {}) {
    this.host = host;
    this.preferNextAddress = preferNextAddress;
    this.#clock = clock;
    this.#startedAt = clock.monotonic();
  }

  /** The result of the lookup. Undefined while the lookup is running. */
  get answer(): DnsAnswer | undefined {
    return this.#answer;
  }

  /** Duration of the lookup, or its duration so far. */
  get elapsedMs(): number {
    return (this.#endedAt ?? this.#clock.monotonic()) - this.#startedAt;
  }

  /** Calls `handler` once with the answer. If the lookup has already ended, calls it immediately. */
  onAnswer(handler: (answer: DnsAnswer) => void): void {
    if (this.#answer === undefined) this.#handlers.push(handler);
    else handler(this.#answer);
  }

  /** Ends the lookup. Only the first answer counts. */
  end(answer: DnsAnswer): void {
    if (this.#answer !== undefined) return;
    this.#answer = answer;
    this.#endedAt = this.#clock.monotonic();
    for (const handler of this.#handlers.splice(0)) handler(answer);
  }
}

/**
 * DNS resolver for outgoing connections. Slow DNS delays connections, but cannot exhaust the thread pool.
 * - Only one query per name runs at a time. A query cannot be cancelled, and occupies a thread of the pool that also does disk I/O.
 * - Every connection asks again, so a changed address is used as soon as DNS knows it.
 * - If the query is slow, the connection uses a recent answer. So a retry succeeds even if each attempt gives up before its own answer.
 * - A connection uses the first address that accepts it. {@link HostLookup.preferNextAddress} gives the other addresses their turn.
 */
export class HostLookups {
  readonly #clock: Clock;
  readonly #resolver: Resolver;
  readonly #queries = new Map<string, HostLookup>();
  readonly #recentAnswers = new BoundedMap<string, { readonly answer: DnsAnswer; readonly at: number }>(maxAnswers);
  /** For each host, the number of positions by which its list of addresses is rotated. */
  readonly #rotations = new BoundedMap<string, number>(maxAnswers);

  constructor(clock: Clock, resolver: Resolver) {
    this.#clock = clock;
    this.#resolver = resolver;
  }

  /** Starts a lookup. It ends with the error code EAI_AGAIN if the resolver does not answer within 30 s. */
  start(host: string): HostLookup {
    const rotation = this.#rotations.get(host) ?? 0;
    // Base the next rotation of the address list on the rotation at the start of this lookup. Then several connections that fail together
    // skip only one address in total.
    const lookup = new HostLookup(host, this.#clock, () => this.#rotations.set(host, rotation + 1));
    (this.#queries.get(host) ?? this.#query(host)).onAnswer((answer) => lookup.end(rotate(answer, rotation)));
    const recent = this.#recentAnswers.get(host);
    if (lookup.answer === undefined && recent !== undefined && this.#clock.monotonic() - recent.at < maxAnswerAgeMs) {
      const timer = this.#clock.after(freshAnswerTimeoutMs, () => lookup.end(rotate(recent.answer, rotation)));
      lookup.onAnswer(() => timer.cancel());
    }
    return lookup;
  }

  #query(host: string): HostLookup {
    const query = new HostLookup(host, this.#clock);
    let timeout: Timer | undefined;
    this.#queries.set(host, query);
    query.onAnswer(() => {
      timeout?.cancel();
      this.#queries.delete(host);
    });
    this.#resolver(host, (answer) => {
      // Cache the answer even if it arrives after the timeout, because the next connection can use it.
      if ('addresses' in answer) this.#recentAnswers.set(host, { answer, at: this.#clock.monotonic() });
      else this.#recentAnswers.delete(host);
      query.end(answer);
    });
    if (query.answer === undefined) timeout = this.#clock.after(lookupTimeoutMs, () => query.end({ errorCode: 'EAI_AGAIN' }));
    return query;
  }
}

function rotate(answer: DnsAnswer, rotation: number): DnsAnswer {
  if ('errorCode' in answer) return answer;
  const first = rotation % answer.addresses.length;
  return { addresses: [...answer.addresses.slice(first), ...answer.addresses.slice(0, first)] };
}
