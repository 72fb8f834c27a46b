import { setMaxListeners } from 'node:events';
import type { Address, Connection, FileRange, PeerCertificate } from '#platform';
import type { ListenerSecurity } from './listener-security.ts';
import type { LiveLogin } from './live-login.ts';
import type { Principal } from './principal.ts';
import type { RequestCounts } from './request-counts.ts';

/**
 * The response to a request: a frame with its length prefix, null for no response (acks=0), or 'close' to close the connection after the
 * previous responses. The buffers of the frame are not copied, so they must not change afterwards. The frame contains file ranges only if
 * the connection {@link ClientConnection.sendsFiles sends files}.
 */
export type ResponseOrPromise = RawResponse | Promise<RawResponse>;
export type RawResponse = readonly FramePart[] | null | 'close';
export type FramePart = Uint8Array | FileRange;

/** The socket of an HTTP connection, before any byte has been read from it. */
export type HttpSocket = NonNullable<ReturnType<Connection['detach']>>;

/** A client connection, for request handlers. */
export interface ClientConnection {
  /** Connection id, unique within this server. */
  readonly id: number;
  readonly remote: Address;
  readonly local: Address;
  /** The listener that accepted the connection. */
  readonly listener: ListenerSecurity;
  /** The verified certificate of the client; undefined if it has none. */
  readonly peerCertificate: PeerCertificate | undefined;
  /** See {@link Connection.channelBinding}. */
  readonly channelBinding?: Buffer | undefined;
  /** The user to whom the certificate belongs, by `ssl.principal.mapping.rules`. */
  readonly certificateUser?: string | undefined;
  /** The authenticated identity of the client. Request handlers set it when the client has authenticated. */
  principal: Principal;
  /**
   * Whether the client has logged in with SASL. Until the login, a SASL listener applies a deadline, and accepts only small requests. Set
   * `principal` before setting this flag.
   */
  hasLoggedIn: boolean;
  /**
   * Whether each request needs an authentication check before it is handled. This is true before the login on a SASL listener, and for a
   * session that has an expiry time.
   */
  restricted: boolean;
  /** Client software name and version from ApiVersions. */
  clientSoftware?: { name: string; version: string };
  /**
   * Returns whether the client expects a different cluster. The ApiVersions handler sets this function if it cannot decide yet, because
   * this broker has not joined a cluster.
   */
  isMisrouted?: () => boolean;
  /** The request counters of this connection. Undefined until the first request. */
  requests?: RequestCounts;
  /**
   * The SASL session or certificate that authenticated {@link principal}. While this login is invalid, responses must not contain records.
   */
  login?: LiveLogin | undefined;
  /**
   * Resolves when the latest order-sensitive request of this connection has taken effect. Later requests must not overtake that request.
   * Undefined if no such request is pending.
   */
  pausedWork?: Promise<void> | undefined;
  readonly closed: boolean;
  /** Whether the client has closed or reset the connection before the server did. Its last requests may still be in progress. */
  readonly isClosedByClient?: boolean;
  /** Whether responses to this client may contain file ranges. With TLS, the connection reads and encrypts them. */
  readonly sendsFiles: boolean;
  /** Ignores further requests, and ends the connection after the responses to the requests in progress. */
  closeAfterResponses(): void;
  /**
   * Reserves memory for the decoded form of the current request, until the client has received the response. Call this method before the
   * request has any effect. If the result is false, the handler must drop the request and return null. The connection passes the same frame
   * to the handler again when memory is available.
   */
  reserveDecoded?(bytes: number): boolean;
  /**
   * Returns true if decoding the large arrays of the current request has used up the time for this tick. The handler must then return null.
   * The connection passes the same frame to the handler again in a later tick, before any later request.
   */
  deferRequest?(): boolean;
  /**
   * Whether other clients are waiting for the memory that this connection holds through {@link reserveDecoded}. If so, a long poll must
   * respond now, or the connection will be closed.
   */
  readonly blocksOthers?: boolean;
  /**
   * Records why the caller closes this connection. The reason appears in the log and in the list of clients.
   * @param kind the kind of error. At most one line is logged per kind and client address in 10 s
   * @param reason completes the sentence "the client ...", and says how to fix the problem
   * @param advice a fix that is too long for the list of clients, in complete sentences. It appears only in the log
   */
  explainClose(kind: string, reason: string, advice?: string): void;
  /** Closes the connection immediately. */
  destroy(): void;
  /**
   * Calls `callback` once when the connection closes, or immediately if it is closed already. Returns a function that unregisters the
   * callback.
   */
  onClose(callback: () => void): () => void;
  /** Aborts when the connection is closed. */
  readonly signal: AbortSignal;
  /**
   * Handles no further requests of this connection for `durationMs`, because its client has exceeded a quota (KIP-219). Responses are still
   * sent. If the connection is already muted for longer, nothing changes.
   */
  mute(durationMs: number): void;
}

/**
 * Creates a signal that aborts when a connection closes.
 * @param onClose a function that registers a callback for the close event
 */
export function signalOnClose(onClose: (abort: () => void) => unknown): AbortSignal {
  const closed = new AbortController();
  // Remove the listener limit, because every request in progress may listen for this signal.
  setMaxListeners(0, closed.signal);
  onClose(() => closed.abort());
  return closed.signal;
}
