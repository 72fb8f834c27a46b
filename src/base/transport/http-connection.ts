import type { Address } from '#platform';
import type { Admission } from './admission.ts';
import { type ClientConnection, type HttpSocket, signalOnClose } from './client-connection.ts';
import { type ListenerSecurity, requiresLogin } from './listener-security.ts';
import { type LiveLogin, permanentLogin } from './live-login.ts';

/** Number of copies of a request or response that are in memory: one as bytes, and one as text or ciphertext. */
const copies = 2;

const connections = new WeakMap<object, HttpConnection>();

/** Returns the HttpConnection that belongs to a socket. Returns undefined for a socket that another server has accepted. */
export function connectionOf(socket: object): HttpConnection | undefined {
  return connections.get(socket);
}

/**
 * A connection that speaks HTTP. It keeps the identity that the listener assigned before the protocol was known. It does not expose the
 * client's certificate, so that HTTP cannot apply its own rules to certificates.
 */
export class HttpConnection {
  readonly remote: Address;
  readonly listener: ListenerSecurity;
  /** The login that applies to requests without a password or token. Undefined if the listener requires a password or token. */
  readonly ownLogin: LiveLogin | undefined;
  readonly explainClose: ClientConnection['explainClose'];
  readonly #socket: HttpSocket;
  readonly #admission: Admission;
  /** The login of the most recent request. It can change, because a proxy sends the requests of many users on one connection. */
  #login: LiveLogin | undefined;
  #requestBytes = 0;
  #signal: AbortSignal | undefined;

  constructor(socket: HttpSocket, accepted: ClientConnection, admission: Admission) {
    this.remote = accepted.remote;
    this.listener = accepted.listener;
    this.ownLogin = requiresLogin(accepted.listener) ? undefined : (accepted.login ?? permanentLogin(accepted.principal));
    this.explainClose = (kind, reason) => accepted.explainClose(kind, reason);
    this.#login = this.ownLogin;
    this.#socket = socket;
    this.#admission = admission;
    admission.connection = this;
    connections.set(socket, this);
  }

  /** The user who has logged in last. Undefined while the connection is unauthenticated. */
  get user(): string | undefined {
    return this.#admission.isAuthenticated ? this.#login?.principal.name : undefined;
  }

  /** Aborts when the connection is closed. */
  get signal(): AbortSignal {
    return (this.#signal ??= signalOnClose((abort) => (this.#socket.destroyed ? abort() : this.#socket.once('close', abort))));
  }

  /** Called for each request with a valid login. Returns false if this connection would exceed the listener's connection limit. */
  logIn(login: LiveLogin): boolean {
    this.#login = login;
    return this.#admission.takePlace();
  }

  /**
   * Counts the memory of an unauthenticated connection, including the buffers of its socket. This may close the connection.
   * @param requestBytes the size of the requests that were parsed, and have no response yet
   */
  count(requestBytes = this.#requestBytes): void {
    this.#requestBytes = requestBytes;
    if (!this.#admission.isAuthenticated) this.#hold();
  }

  /**
   * Checks whether the connection's login is still valid. Called once per second. If the login has ended, for example because its user was
   * removed, the connection becomes unauthenticated again.
   */
  check(): void {
    if (this.#login === undefined || this.#login.whyInvalid() !== undefined) this.#hold();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  #hold(): void {
    const { readableLength, writableLength } = this.#socket;
    this.#admission.holdUnauthenticated(readableLength + copies * (this.#requestBytes + writableLength));
  }
}
