import {
  type Address,
  Backoff,
  backoffs,
  type ClientTls,
  type Clock,
  type Logger,
  type Network,
  NetworkError,
  type Random,
  type Timer,
} from '#platform';
import type { Api, RequestInput, ResponseOf } from '#protocol';
import { BrokerConnection, type BrokerVersions } from './broker-connection.ts';
import type { ClientSecurity } from './client-security.ts';
import { AddressError, type Peer } from './peer.ts';
import { PeerProblems } from './peer-problems.ts';

/** Timeout for opening a connection: the TCP handshake, the ApiVersions request and the authentication, without DNS. */
const connectionSetupTimeoutMs = 5_000;
/**
 * Time after which an idle connection is closed. It is below the broker's idle timeout of 10 minutes, so that no request is sent on a
 * connection that the broker is closing.
 */
const maxIdleConnectionMs = 300_000;
/**
 * Maximum age of a connection that was opened with the peer id 'anyone'. Such a connection does not verify which broker it has reached. It
 * is replaced regularly, because only a reconnect can reveal a stale address.
 */
const maxUnverifiedConnectionMs = 5_000;

/** Returns the TLS settings to try for an address, with the most likely choice first. An undefined element means plaintext. */
export type TlsChoices = (to: Address) => readonly (ClientTls | undefined)[];

export interface BrokerClientOptions extends ClientSecurity {
  /** TLS settings by address, instead of `tls`. After a failed connection attempt, the client tries the next choice. */
  readonly tlsChoices?: TlsChoices;
  /**
   * Only for connections between brokers: returns the id of the cluster to which the other brokers must belong. Returns undefined until
   * this broker has joined a cluster.
   */
  readonly clusterId?: () => string | undefined;
  /** Whether this client sends the private APIs in protocol/extensions/, although it is not a broker. Default: false. */
  readonly usesPrivateApis?: boolean | undefined;
  readonly network: Network;
  readonly clock: Clock;
  readonly log: Logger;
  readonly clientId: string;
  /** Default: 30 s */
  readonly requestTimeoutMs?: number;
  /** Random jitter of the reconnect backoff. Default: no jitter. */
  readonly random?: Random;
  /** Client software name and version for ApiVersions. */
  readonly software?: { name: string; version: string };
}

export interface SendOptions {
  /** Requests with different channel names use different connections, so that a slow request does not delay the others. Default: ''. */
  readonly channel?: string;
  readonly timeoutMs?: number | undefined;
  /** Maximum API version to use. Default: the latest stable version. */
  readonly maxVersion?: number;
}

interface Outage {
  readonly backoff: Backoff;
  /** Monotonic time of the next connection attempt. Until then, requests fail immediately. */
  until: number;
  /** Why the last connection attempt failed. */
  error: NetworkError;
}

/** The client that a broker uses for requests to other brokers. Each request must name its target broker, and not only an address. */
export interface PeerClient extends Omit<BrokerClient, 'send'> {
  readonly send: <A extends Api>(to: Peer, api: A, request: RequestInput<A>, options?: SendOptions) => Promise<ResponseOf<A>>;
}

/** Sends Kafka requests to brokers. Keeps one connection per destination and channel name; see {@link SendOptions}. */
export class BrokerClient {
  /** Default request timeout. */
  readonly requestTimeoutMs: number;
  readonly #options: BrokerClientOptions;
  readonly #software: { name: string; version: string };
  /** Open connections, by destination and channel name. */
  readonly #connections = new Map<string, BrokerConnection>();
  /**
   * The last known API versions of other brokers, by destination. With them, a new connection can log in without waiting for ApiVersions.
   * An entry is deleted when any connection to its destination closes.
   */
  readonly #versions = new Map<string, BrokerVersions>();
  /** For each address, the index of the entry in `tlsChoices` that the next connection tries. Default: 0. */
  readonly #tlsChoice = new Map<string, number>();
  /**
   * For each connection, the monotonic time at which it becomes outdated. An outdated connection is replaced as soon as it has no pending
   * requests.
   */
  readonly #outdatedAt = new WeakMap<BrokerConnection, number>();
  readonly #peerProblems: PeerProblems;
  /** Reconnect backoffs by destination. All connections to a destination share one backoff. */
  readonly #outages = new Map<string, Outage>();
  #timer: Timer | undefined;
  #timerAt = Number.POSITIVE_INFINITY;
  #isClosed = false;

  constructor(options: BrokerClientOptions) {
    this.#options = options;
    this.#peerProblems = new PeerProblems(options.clock, options.log);
    this.requestTimeoutMs = options.requestTimeoutMs ?? 30_000;
    this.#software = options.software ?? { name: 'kafka-lite-cluster', version: '0' };
  }

  /**
   * Sends a request in the highest version that client and broker support, and resolves with the response. Requests with the same channel
   * name arrive in order, except that a timed-out request may still arrive after later requests. After a failed connection attempt,
   * requests to this address fail immediately during a backoff. The backoff starts at 50 ms, and doubles up to 1 s after further failures.
   * A request to a {@link Peer} is sent only after the other side has confirmed the expected broker id and cluster.
   * @throws NetworkError ECONNREFUSED if the request was not sent, for any reason. After any other code, the request may have taken effect.
   * @throws KafkaError UNSUPPORTED_VERSION if there is no common version (not sent)
   * @throws the error of the encoder if the request cannot be encoded in that version (not sent)
   */
  send<A extends Api>(to: Address | Peer, api: A, request: RequestInput<A>, options: SendOptions = {}): Promise<ResponseOf<A>> {
    return new Promise((resolve, reject) => {
      const now = this.#options.clock.monotonic();
      const connection = this.#connectionTo(to, options.channel ?? '', now);
      if (connection instanceof NetworkError) {
        reject(connection);
        return;
      }
      const timeoutMs = options.timeoutMs ?? this.requestTimeoutMs;
      const deadline = now + timeoutMs;
      connection.lastUsed = now;
      this.#ensureTimer(deadline, now);
      connection.send({
        api,
        request,
        maxVersion: options.maxVersion,
        deadline,
        timeoutMs,
        version: -1,
        resolve: resolve as (response: unknown) => void,
        reject,
      });
    });
  }

  /** Ends the reconnect backoff of a destination. Call this when the broker accepts connections again, for example after it has registered. */
  resetBackoff(to: Address | Peer): void {
    this.#outages.delete(keyOf(to));
  }

  /** Why connections to peers currently fail, if the cause is DNS, a wrong broker, a certificate or a login. */
  describePeerProblems(): string | undefined {
    return this.#peerProblems.describe();
  }

  /**
   * Marks the open connections for replacement. Each is replaced before its next request, unless it still has pending requests. Call this
   * when the certificates have changed.
   * @param to the broker whose connections are replaced. Default: all destinations
   */
  renewConnections(to?: Peer): void {
    for (const [key, connection] of this.#connections)
      if (to === undefined || key.startsWith(`${keyOf(to)}/`)) this.#outdatedAt.set(connection, Number.NEGATIVE_INFINITY);
  }

  /** Closes the connection of one channel, and rejects its requests as {@link send} describes. */
  disconnect(to: Peer, channel: string, reason: string): void {
    this.#connections.get(`${keyOf(to)}/${channel}`)?.close('ECONNABORTED', reason);
  }

  /** Closes all connections. Pending and later requests are rejected. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const connection of [...this.#connections.values()]) connection.close('ECONNABORTED', 'the client was closed');
  }

  #connectionTo(to: Address | Peer, channel: string, now: number): BrokerConnection | NetworkError {
    if (this.#isClosed) return new NetworkError('ECONNREFUSED', 'the request was not sent, because the client is closed');
    const destination = keyOf(to);
    const key = `${destination}/${channel}`;
    const existing = this.#connections.get(key);
    if (existing?.isIdle && now >= (this.#outdatedAt.get(existing) ?? Number.POSITIVE_INFINITY))
      existing.close('ECONNABORTED', 'the connection is outdated');
    else if (existing !== undefined) return existing;
    const outage = this.#outages.get(destination);
    if (outage !== undefined && now < outage.until) {
      const remainingMs = Math.ceil(outage.until - now);
      return new NetworkError(
        'ECONNREFUSED',
        `not sent: no connection attempts to ${keyOf(addressOf(to))} for ${remainingMs} ms after a failure (${outage.error.message})`,
        { cause: outage.error },
      );
    }
    return this.#connect(to, destination, key, now);
  }

  #connect(to: Address | Peer, destination: string, key: string, now: number): BrokerConnection {
    const { clock, network, tlsChoices } = this.#options;
    const peer = 'host' in to ? undefined : to;
    const address = addressOf(to);
    const choices = tlsChoices?.(address) ?? [this.#options.tls];
    const choice = (this.#tlsChoice.get(keyOf(address)) ?? 0) % choices.length;
    const tls = choices[choice];
    const setupDeadline = now + connectionSetupTimeoutMs;
    const socket = network.connect(address, { timeoutMs: connectionSetupTimeoutMs, ...(tls && { tls }) });
    const connection: BrokerConnection = new BrokerConnection({
      connection: socket,
      address,
      peer,
      clusterId: this.#options.clusterId?.(),
      clientId: this.#options.clientId,
      software: this.#software,
      sasl: this.#options.sasl,
      usesTls: tls !== undefined,
      usesPrivateApis: this.#options.usesPrivateApis,
      log: this.#options.log,
      setupDeadline,
      now: () => clock.monotonic(),
      // Only a broker logs in with cached API versions, without waiting for the ApiVersions response. Other clients must wait, because an
      // updated broker may no longer support their SASL mechanism.
      knownVersions: this.#options.sasl?.isInterBroker === true ? this.#versions.get(destination) : undefined,
      onReady: (versions) => {
        this.#outages.delete(destination);
        this.#versions.set(destination, versions);
        if (peer !== undefined) this.#peerProblems.connected(peer);
        if (peer?.id === 'anyone' && !this.#outdatedAt.has(connection))
          this.#outdatedAt.set(connection, clock.monotonic() + maxUnverifiedConnectionMs);
      },
      onSlowLookup: (error) => peer && this.#peerProblems.failed(peer, error),
      onClosed: (wasReady, error) => {
        this.#versions.delete(destination);
        this.#connections.delete(key);
        if (!wasReady && !(error instanceof AddressError) && choices.length > 1) this.#tlsChoice.set(keyOf(address), choice + 1);
        if (wasReady || this.#isClosed) return;
        // Switch to the next IP address of the host name only after all TLS choices have failed, or after an AddressError.
        if (error instanceof AddressError || choice === choices.length - 1) socket.lookup?.preferNextAddress();
        // Between brokers, a timeout needs no backoff: the attempt has waited long enough, and a broker session is short.
        if (peer === undefined || error.code !== 'ETIMEDOUT') this.#startBackoff(destination, error);
        if (peer !== undefined) this.#peerProblems.failed(peer, error);
      },
    });
    this.#connections.set(key, connection);
    this.#ensureTimer(setupDeadline, now);
    return connection;
  }

  #startBackoff(destination: string, error: NetworkError): void {
    const now = this.#options.clock.monotonic();
    const previous = this.#outages.get(destination);
    // Several connections to this address may fail at the same time. Increase the backoff only once.
    if (previous !== undefined && now < previous.until) return;
    const backoff = previous?.backoff ?? new Backoff(backoffs.connection, this.#options.random);
    this.#outages.set(destination, { backoff, until: now + backoff.nextDelayMs(), error });
    this.#options.log.debug({ failures: backoff.failures, reason: error.message }, `could not connect to broker ${destination}`);
  }

  /** Makes the timer fire at `deadline` or earlier. All request timeouts share this timer. */
  #ensureTimer(deadline: number, now: number): void {
    if (deadline >= this.#timerAt || this.#isClosed) return;
    this.#timer?.cancel();
    this.#timerAt = deadline;
    this.#timer = this.#options.clock.after(Math.max(0, deadline - now), () => this.#checkTimeouts());
  }

  #checkTimeouts(): void {
    this.#timer = undefined;
    this.#timerAt = Number.POSITIVE_INFINITY;
    const now = this.#options.clock.monotonic();
    for (const connection of [...this.#connections.values()]) {
      connection.rejectTimedOutRequests(now);
      if (connection.isIdle && connection.lastUsed + maxIdleConnectionMs <= now) connection.close('ECONNABORTED', 'idle');
    }
    let next = Number.POSITIVE_INFINITY;
    for (const connection of this.#connections.values()) {
      next = Math.min(next, connection.isIdle ? connection.lastUsed + maxIdleConnectionMs : connection.nextDeadline());
    }
    if (next !== Number.POSITIVE_INFINITY) this.#ensureTimer(next, now);
  }
}

function addressOf(to: Address | Peer): Address {
  return 'host' in to ? to : to.address;
}

/**
 * Returns the key of a destination. The key includes the broker id, so that requests for different brokers never share a connection, even
 * at the same address.
 */
function keyOf(to: Address | Peer): string {
  return 'host' in to ? `${to.host}:${to.port}` : `${to.id} at ${keyOf(to.address)}`;
}
