import { type Address, type Connection, type Logger, NetworkError, queueMicrotask, SecurityError } from '#platform';
import { type Api, decodeResponse, encodeRequest, KafkaError } from '#protocol';
import { type ApiVersionsResponse, apiVersions } from '#protocol/apis/api-versions.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { FrameSplitter } from './frame-splitter.ts';
import { lookupError, type Peer, resolvedAddresses, wrongBrokerError } from './peer.ts';
import { type SaslClient, SaslLogin } from './sasl-login.ts';

/** Minimum size of a response: its correlation id. */
const minResponseBytes = 4;
const maxResponseBytes = 100 * 1024 * 1024;
/**
 * The first version of ApiVersions that contains the client software name. If the broker does not support this version, its response
 * contains the supported versions.
 */
const firstVersionWithSoftwareName = 3;
/** The first version of ApiVersions that names the expected cluster and broker (KIP-1242). */
const firstVersionWithIds = 5;
/** Error code of UNSUPPORTED_VERSION. */
const unsupportedVersionCode = 35;
/** The client logs in again when this fraction of the session lifetime has passed, as Java clients do. */
const reauthenticationFraction = 0.85;

/** The API versions that a broker supports, by API key. */
export type BrokerVersions = ReadonlyMap<number, { readonly min: number; readonly max: number }>;

/** Cache of the last ApiVersions response from any broker. Decoding a response is slow, and most brokers send identical responses. */
let lastApiVersions: { readonly bytes: Buffer; readonly versions: BrokerVersions } | undefined;

/** A pending request and the callbacks for its response. */
export interface PendingRequest {
  readonly api: Api;
  readonly request: unknown;
  /** Maximum API version to use; undefined for the latest stable version. */
  readonly maxVersion: number | undefined;
  /** Monotonic time. */
  readonly deadline: number;
  readonly timeoutMs: number;
  /** API version of the sent request; -1 until the request is sent. */
  version: number;
  resolve(response: unknown): void;
  reject(error: Error): void;
}

export interface BrokerConnectionOptions {
  readonly connection: Connection;
  readonly address: Address;
  /** For a connection between brokers: the broker that is expected at the other end. */
  readonly peer: Peer | undefined;
  /** The cluster to which `peer` must belong; undefined if this broker has not joined a cluster yet. */
  readonly clusterId: string | undefined;
  readonly clientId: string;
  readonly software: { name: string; version: string };
  readonly log: Logger;
  /** If undefined, the client does not authenticate. */
  readonly sasl: SaslClient | undefined;
  readonly usesTls: boolean;
  readonly usesPrivateApis?: boolean | undefined;
  /**
   * API versions of the broker, known from another connection. If they are set, this connection logs in without waiting for the ApiVersions
   * response. The connection still sends ApiVersions, because the broker may have been updated since.
   */
  readonly knownVersions?: BrokerVersions | undefined;
  /**
   * Monotonic deadline for the broker's responses to ApiVersions and to the authentication. The duration of the DNS lookup is added to this
   * deadline.
   */
  readonly setupDeadline: number;
  /** Monotonic time. */
  now(): number;
  /** Called when the broker has returned its API versions and has authenticated this client, so that requests can be sent. */
  onReady(versions: BrokerVersions): void;
  /** Called when a request has timed out during the DNS lookup. */
  onSlowLookup(error: NetworkError): void;
  /** Called once, when the connection is closed and all pending requests have been rejected. */
  onClosed(wasReady: boolean, error: NetworkError): void;
}

/**
 * A connection to a broker. Verifies the broker's identity, negotiates API versions, authenticates, pipelines requests and assigns each
 * response to its request.
 */
export class BrokerConnection {
  /** Monotonic time of the last request. */
  lastUsed = 0;
  readonly #options: BrokerConnectionOptions;
  readonly #connection: Connection;
  readonly #peer: string;
  readonly #splitter = new FrameSplitter({ maxFrameBytes: maxResponseBytes, minFrameBytes: minResponseBytes });
  #state: 'setup' | 'ready' | 'gone' = 'setup';
  #setupDeadline: number;
  /** True when the TCP connection is open and the TLS handshake is done. */
  #isConnected = false;
  /** Correlation id of the last request that was sent during the connection setup. */
  #lastSetupId = 0;
  /** Monotonic time of the next login on this connection (KIP-368). */
  #reauthenticateAt = Number.POSITIVE_INFINITY;
  /** Handles the next response during the setup. */
  #handleSetupResponse: (frame: Buffer) => void = (frame) => this.#handleApiVersions(frame);
  /** Handles the SASL responses if the login was started before the ApiVersions response arrived. */
  #handleLogin: ((frame: Buffer) => void) | undefined;
  #versions: BrokerVersions = new Map();
  #apiVersionsVersion: number;
  #apiVersionsId = 0;
  #correlationId = 0;
  /** Requests that wait for the end of the setup. */
  #unsent: PendingRequest[] = [];
  /** Sent requests by correlation id. */
  readonly #inFlight = new Map<number, PendingRequest>();
  #outgoing: Uint8Array[] = [];
  #flushScheduled = false;
  /** Monotonic time at which the latest part of an incomplete response arrived. Used only for connections between brokers. */
  #progressAt = Number.NEGATIVE_INFINITY;

  constructor(options: BrokerConnectionOptions) {
    this.#options = options;
    this.#setupDeadline = options.setupDeadline;
    this.#connection = options.connection;
    this.#apiVersionsVersion = typeof options.peer?.id === 'number' ? firstVersionWithIds : firstVersionWithSoftwareName;
    this.#peer = `${options.address.host}:${options.address.port}`;
    // After the broker has half-closed the connection, it sends no more responses, so later requests need a new connection.
    this.#connection.onEnd(() => this.#fail(this.#closedByBroker()));
    this.#connection.onClose((error) => this.#fail(this.#explain(error ?? this.#closedByBroker())));
    this.#connection.onConnect(() => (this.#isConnected = true));
    this.#connection.onData((bytes) => this.#receive(bytes));
    this.#sendApiVersions();
    // With TLS, wait for the response, because a broker's proof needs the result of the handshake.
    if (options.knownVersions?.has(saslHandshake.key) && options.sasl !== undefined && !options.usesTls) {
      this.#versions = options.knownVersions;
      this.#authenticate(options.sasl);
      this.#handleLogin = this.#handleSetupResponse;
      this.#handleSetupResponse = (frame) => this.#handleApiVersions(frame);
    }
  }

  send(exchange: PendingRequest): void {
    if (this.#state === 'ready' && this.lastUsed >= this.#reauthenticateAt) this.#reauthenticate(exchange.timeoutMs);
    if (this.#state === 'ready') this.#sendNow(exchange);
    else this.#unsent.push(exchange);
  }

  /**
   * Rejects requests that have timed out. If a timed-out request was already sent, closes the connection. Responses arrive in order, so the
   * missing response would block all later responses.
   */
  rejectTimedOutRequests(now: number): void {
    for (const [correlationId, exchange] of this.#inFlight) {
      if (this.#deadlineOf(exchange) > now) continue;
      this.#inFlight.delete(correlationId);
      exchange.reject(
        new NetworkError('ETIMEDOUT', `${describeRequest(exchange)} to ${this.#peer}: no response within ${exchange.timeoutMs} ms`),
      );
      this.#fail(
        new NetworkError('ECONNRESET', `the connection was closed because an earlier request timed out (${describeRequest(exchange)})`),
      );
      return;
    }
    if (this.#state === 'setup' && this.#setupEndsAt <= now) {
      this.#fail(new NetworkError('ETIMEDOUT', `${this.#peer} did not respond to ApiVersions or to the authentication in time`));
      return;
    }
    const expired = this.#unsent.filter((exchange) => exchange.deadline <= now);
    if (expired.length === 0) return;
    this.#unsent = this.#unsent.filter((exchange) => exchange.deadline > now);
    const cause = lookupError(this.#connection.lookup);
    if (cause !== undefined) this.#options.onSlowLookup(cause);
    for (const exchange of expired) {
      const reason = `not connected within ${exchange.timeoutMs} ms${cause === undefined ? '' : `: ${cause.message}`}`;
      exchange.reject(this.#notSentError(exchange, reason, cause));
    }
  }

  /** Monotonic time at which the next request times out and {@link rejectTimedOutRequests} must be called. */
  nextDeadline(): number {
    let next = this.#state === 'setup' ? this.#setupEndsAt : Number.POSITIVE_INFINITY;
    for (const exchange of this.#inFlight.values()) next = Math.min(next, this.#deadlineOf(exchange));
    for (const exchange of this.#unsent) next = Math.min(next, exchange.deadline);
    return next;
  }

  get isIdle(): boolean {
    return this.#state === 'ready' && this.#inFlight.size === 0;
  }

  /** Closes the connection and rejects all pending requests with this reason. */
  close(code: string, reason: string): void {
    this.#fail(new NetworkError(code, reason));
  }

  /**
   * Returns the deadline of a request. Between brokers, the timeout restarts whenever part of a response arrives. Otherwise, a large
   * response over a slow link would always time out.
   */
  #deadlineOf({ deadline, timeoutMs }: PendingRequest): number {
    return Math.max(deadline, this.#progressAt + timeoutMs);
  }

  get #isGone(): boolean {
    return this.#state === 'gone';
  }

  /** The deadline of the connection setup, extended by the duration of the DNS lookup. The lookup has its own timeout. */
  get #setupEndsAt(): number {
    return this.#setupDeadline + (this.#connection.lookup?.elapsedMs ?? 0);
  }

  /** Adds the result of the DNS lookup to the error of a failed connection to another broker. A stale address may be the cause. */
  #explain(error: NetworkError): NetworkError {
    const { lookup } = this.#connection;
    if (this.#options.peer === undefined || this.#isConnected || lookup?.answer === undefined) return error;
    if ('errorCode' in lookup.answer) return lookupError(lookup, error)!;
    error.message += ` (${lookup.host} resolved to ${resolvedAddresses(lookup)})`;
    return error;
  }

  #sendApiVersions(): void {
    const { peer, clusterId = null, software, sasl, usesPrivateApis = false } = this.#options;
    const request = {
      clientSoftwareName: software.name,
      clientSoftwareVersion: software.version,
      includePrivateApis: usesPrivateApis || sasl?.isInterBroker === true,
      ...(typeof peer?.id === 'number' && { clusterId, nodeId: peer.id }),
    };
    this.#apiVersionsId = ++this.#correlationId;
    const header = { correlationId: this.#apiVersionsId, clientId: this.#options.clientId };
    this.#write(
      encodeRequest(apiVersions, this.#apiVersionsVersion, header, this.#apiVersionsVersion >= firstVersionWithSoftwareName ? request : {}),
    );
  }

  #sendNow(exchange: PendingRequest): void {
    const { api } = exchange;
    const brokerVersions = this.#versions.get(api.key);
    const clientVersions = { min: api.versions.min, max: Math.min(api.versions.max, exchange.maxVersion ?? highestStableVersion(api)) };
    const version = Math.min(clientVersions.max, brokerVersions?.max ?? -1);
    if (brokerVersions === undefined || version < Math.max(clientVersions.min, brokerVersions.min)) {
      const support =
        brokerVersions === undefined
          ? `does not support ${api.name}`
          : `supports ${api.name} versions ${brokerVersions.min} to ${brokerVersions.max}`;
      exchange.reject(
        new KafkaError(
          'UNSUPPORTED_VERSION',
          `${this.#peer} ${support}, but this client needs ${clientVersions.min} to ${clientVersions.max}`,
        ),
      );
      return;
    }
    const correlationId = (this.#correlationId = (this.#correlationId + 1) & 0x7fffffff);
    let frame: readonly Uint8Array[];
    try {
      frame = encodeRequest(api, version, { correlationId, clientId: this.#options.clientId }, exchange.request as never);
    } catch (error) {
      exchange.reject(error as Error);
      return;
    }
    exchange.version = version;
    this.#inFlight.set(correlationId, exchange);
    this.#write(frame);
  }

  /** Queues a request frame. All frames of one event loop task are sent in one write. */
  #write(frame: readonly Uint8Array[]): void {
    for (const buffer of frame) this.#outgoing.push(buffer);
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    queueMicrotask(this.#flush);
  }

  readonly #flush = (): void => {
    this.#flushScheduled = false;
    if (this.#state === 'gone' || this.#outgoing.length === 0) return;
    const buffers = this.#outgoing;
    this.#outgoing = [];
    this.#connection.write(buffers);
  };

  #receive(bytes: Buffer): void {
    if (this.#state === 'gone') return;
    if (this.#state === 'setup' && isTlsAlert(bytes)) {
      this.#fail(new SecurityError('EPROTO', `connecting to ${this.#peer}: it requires TLS. Set security.protocol to SSL or SASL_SSL`));
      return;
    }
    this.#splitter.push(bytes);
    try {
      for (;;) {
        const frame = this.#splitter.next();
        if (frame === undefined && this.#options.peer !== undefined && this.#splitter.hasPartialFrame)
          this.#progressAt = this.#options.now();
        if (frame === undefined || this.#isGone) return;
        // While the client logs in again, responses to earlier requests still arrive.
        if (this.#state === 'setup' && !this.#inFlight.has(frame.readInt32BE(0))) this.#handleSetupResponse(frame);
        else this.#handleResponse(frame);
      }
    } catch (error) {
      this.#options.log.warn(
        { err: error, remote: this.#options.address },
        `${this.#peer} sent an invalid response, closing the connection`,
      );
      this.#fail(new NetworkError('EPROTO', `${this.#peer} sent an invalid response: ${(error as Error).message}`, { cause: error }));
    }
  }

  #handleApiVersions(frame: Buffer): void {
    const correlationId = frame.readInt32BE(0);
    if (correlationId !== this.#apiVersionsId)
      throw new Error(`the ApiVersions response has correlation id ${correlationId}, expected ${this.#apiVersionsId}`);
    const body = frame.subarray(4);
    if (lastApiVersions?.bytes.equals(body) === true) {
      this.#startSession(lastApiVersions.versions);
      return;
    }
    // An ApiVersions response with UNSUPPORTED_VERSION always has the format of version 0.
    const isUnsupported = frame.readInt16BE(4) === unsupportedVersionCode;
    const { response } = decodeResponse(apiVersions, isUnsupported ? 0 : this.#apiVersionsVersion, frame);
    if (isUnsupported) {
      // Fail the connection, because the login was already sent with outdated API versions from the cache. The next connection negotiates
      // the versions before it logs in.
      if (this.#handleLogin !== undefined) throw new Error('the broker no longer supports the API versions of its other connections');
      const lower = Math.min(highestVersion(response, apiVersions.key) ?? 0, this.#apiVersionsVersion - 1);
      if (lower < 0) throw new Error('the broker does not support ApiVersions version 0');
      this.#apiVersionsVersion = lower;
      this.#sendApiVersions();
      return;
    }
    if (response.errorCode === 'REBOOTSTRAP_REQUIRED' && this.#options.peer !== undefined) {
      this.#fail(wrongBrokerError(this.#options.peer, this.#connection.lookup, response));
      return;
    }
    if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode, 'the ApiVersions request failed');
    const versions = new Map(response.apiKeys.map(({ apiKey, minVersion, maxVersion }) => [apiKey, { min: minVersion, max: maxVersion }]));
    lastApiVersions = { bytes: Buffer.from(body), versions };
    this.#startSession(versions);
  }

  /** Logs in if necessary, and then sends the waiting requests. */
  #startSession(versions: BrokerVersions): void {
    this.#versions = versions;
    const { sasl } = this.#options;
    if (this.#handleLogin !== undefined) this.#handleSetupResponse = this.#handleLogin;
    else if (sasl === undefined) this.#becomeReady();
    else this.#authenticate(sasl);
  }

  #authenticate(client: SaslClient): void {
    const { address, clientId, now, usesTls } = this.#options;
    const login = new SaslLogin({
      client,
      broker: address,
      channel: { usesTls, channelBinding: this.#connection.channelBinding },
      authenticateVersion: Math.min(saslAuthenticate.versions.max, this.#versions.get(saslAuthenticate.key)?.max ?? 0),
      send: (api, version, request) =>
        this.#write(encodeRequest(api, version, { correlationId: ++this.#correlationId, clientId }, request)),
      onDone: (sessionLifetimeMs) => {
        if (this.#state === 'gone') return;
        this.#reauthenticateAt = sessionLifetimeMs > 0 ? now() + sessionLifetimeMs * reauthenticationFraction : Number.POSITIVE_INFINITY;
        this.#becomeReady();
      },
      onFailed: (error) => this.#fail(new SecurityError('ECONNREFUSED', `connecting to ${this.#peer}: ${error.message}`, { cause: error })),
    });
    this.#handleSetupResponse = (frame) => login.handle(frame);
  }

  /** Logs in again on the open connection, before the SASL session expires. New requests wait until the login has completed. */
  #reauthenticate(timeoutMs: number): void {
    this.#state = 'setup';
    this.#setupDeadline = this.lastUsed + timeoutMs;
    this.#authenticate(this.#options.sasl!);
  }

  #becomeReady(): void {
    this.#state = 'ready';
    this.#lastSetupId = this.#correlationId;
    this.#options.onReady(this.#versions);
    for (const exchange of this.#unsent.splice(0)) this.#sendNow(exchange);
  }

  #handleResponse(frame: Buffer): void {
    const correlationId = frame.readInt32BE(0);
    const exchange = this.#inFlight.get(correlationId);
    if (exchange === undefined) throw new Error(`no pending request has correlation id ${correlationId}`);
    const { response } = decodeResponse(exchange.api, exchange.version, frame);
    this.#inFlight.delete(correlationId);
    exchange.resolve(response);
  }

  /**
   * Creates an error with the likely reason why the broker has closed the connection. A broker does not tell clients that they must use TLS
   * or log in.
   */
  #closedByBroker(): NetworkError {
    const { usesTls, sasl } = this.#options;
    const text = `connecting to ${this.#peer}: it closed the connection`;
    if (usesTls && !this.#isConnected)
      return new SecurityError('ECONNRESET', `${text} during the TLS handshake. The port may not use TLS: check security.protocol`);
    const sentRequests = this.#correlationId - this.#lastSetupId;
    if (this.#state === 'ready' && sasl === undefined && sentRequests > 0 && this.#inFlight.size === sentRequests)
      return new SecurityError(
        'ECONNRESET',
        `${text} after the first request. It may require a login: set security.protocol and sasl.mechanism. If it does not, it may be at max.connections`,
      );
    return new NetworkError('ECONNRESET', 'the broker closed the connection');
  }

  #fail(error: NetworkError): void {
    if (this.#state === 'gone') return;
    const wasReady = this.#state === 'ready';
    this.#state = 'gone';
    this.#connection.destroy();
    this.#outgoing = [];
    const sent = [...this.#inFlight.values()];
    this.#inFlight.clear();
    for (const exchange of sent) {
      exchange.reject(new NetworkError(error.code, `${describeRequest(exchange)} to ${this.#peer}: ${error.message}`, { cause: error }));
    }
    for (const exchange of this.#unsent.splice(0)) exchange.reject(this.#notSentError(exchange, error.message, error));
    this.#options.onClosed(wasReady, error);
  }

  #notSentError(exchange: PendingRequest, reason: string, cause?: NetworkError): NetworkError {
    return new NetworkError('ECONNREFUSED', `${exchange.api.name} to ${this.#peer} was not sent: ${reason}`, { cause });
  }
}

/**
 * Whether the bytes are the start of a TLS alert, which a TLS port sends to a plaintext client. No Kafka response starts with these bytes,
 * because its length would be far too large.
 */
function isTlsAlert(bytes: Buffer): boolean {
  return bytes[0] === 0x15 && bytes[1] === 3;
}

function describeRequest(exchange: PendingRequest): string {
  return `${exchange.api.name} v${exchange.version}`;
}

function highestStableVersion(api: Api): number {
  return api.latestVersionUnstable ? api.versions.max - 1 : api.versions.max;
}

function highestVersion(response: ApiVersionsResponse, key: number): number | undefined {
  return response.apiKeys.find((entry) => entry.apiKey === key)?.maxVersion;
}
