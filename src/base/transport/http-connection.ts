import type { Address } from '#platform';
import type { Admission } from './admission.ts';
import { type ClientConnection, type HttpSocket, signalOnClose } from './client-connection.ts';
import { type ListenerSecurity, requiresLogin } from './listener-security.ts';
import { type LiveLogin, permanentLogin } from './live-login.ts';
import type { MemoryAccount } from './memory-account.ts';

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
  /** Number of places for logins on this listener. */
  readonly placeCount: number;
  readonly #socket: HttpSocket;
  readonly #admission: Admission;
  /** The login of the most recent request. It can change, because a proxy sends the requests of many users on one connection. */
  #login: LiveLogin | undefined;
  /** Number of requests in progress. */
  #requestCount = 0;
  /** Memory of the requests in progress, without their bodies. */
  #headBytes = 0;
  #onAdmitted: (() => void) | undefined;
  readonly #waiting: MemoryAccount;
  /** The share of `#waiting` that has been charged for the requests in progress. */
  #charge: { readonly share: MemoryAccount; readonly bytes: number } | undefined;
  #signal: AbortSignal | undefined;

  /** @param waiting the account for the requests in progress, after the login */
  constructor(
    socket: HttpSocket,
    accepted: ClientConnection,
    { admission, waiting, placeCount }: { admission: Admission; waiting: MemoryAccount; placeCount: number },
  ) {
    this.placeCount = placeCount;
    this.#waiting = waiting;
    this.remote = accepted.remote;
    this.listener = accepted.listener;
    this.ownLogin = requiresLogin(accepted.listener) ? undefined : (accepted.login ?? permanentLogin(accepted.principal));
    this.explainClose = (kind, reason, advice) => accepted.explainClose(kind, reason, advice);
    this.#login = this.ownLogin;
    this.#socket = socket;
    this.#admission = admission;
    connections.set(socket, this);
  }

  /** The user who has logged in last. Undefined while the connection is unauthenticated. */
  get user(): string | undefined {
    return this.#admission.isAdmitted ? this.#login?.principal.name : undefined;
  }

  /** Aborts when the connection is closed. */
  get signal(): AbortSignal {
    return (this.#signal ??= signalOnClose((abort) => (this.#socket.destroyed ? abort() : this.#socket.once('close', abort))));
  }

  /** Whether the waiting requests of the user have used up their memory. The connection may then have only one request in progress. */
  get hasTooManyWaiting(): boolean {
    return this.#charge?.share.isFull === true;
  }

  /** See {@link Admission.keepPlaceUntil}. */
  keepPlaceUntil(login: Promise<unknown>): void {
    this.#admission.keepPlaceUntil(login);
  }

  /** Called for each request with a valid login. Returns false if this connection would exceed the listener's connection limit. */
  logIn(login: LiveLogin): boolean {
    this.#login = login;
    const isAdmitted = this.#admission.admitOrRefuse();
    if (this.#charge === undefined) this.#chargeUser();
    if (isAdmitted) this.#onAdmitted?.();
    this.#onAdmitted = undefined;
    return isAdmitted;
  }

  /**
   * Closes the connection after this response, unless its request logs in. Otherwise, a browser or a load balancer would hold a place for
   * logins while it is idle.
   */
  closeUnlessLoggedIn(response: { shouldKeepAlive: boolean }): void {
    if (this.user !== undefined) return;
    const { shouldKeepAlive } = response;
    response.shouldKeepAlive = false;
    this.#onAdmitted = () => (response.shouldKeepAlive = shouldKeepAlive);
  }

  /** Called when the head of a request was parsed. @param bytes the memory of the request without its body */
  startRequest(bytes: number): void {
    this.#requestCount += 1;
    this.#headBytes += bytes;
    this.#chargeUser();
  }

  /** Called when a request has its response, or was aborted. @param bytes the value that was passed to {@link startRequest} */
  endRequest(bytes: number): void {
    this.#requestCount -= 1;
    this.#headBytes -= bytes;
    this.#chargeUser();
  }

  /**
   * Called once per second. Closes a connection that has had no valid login for too long, for example because its user was removed. The
   * time that the broker needs for a response does not count, because a probe may wait for minutes.
   */
  check(): void {
    if (this.#login === undefined || this.#login.whyInvalid() !== undefined) this.#admission.endLogin();
    if (this.#requestCount > 0 && this.#socket.writableLength === 0) return;
    if (!this.#admission.checkDeadline('login')) this.#socket.destroy();
  }

  #chargeUser(): void {
    this.#charge?.share.release(this.#charge.bytes);
    const { user } = this;
    this.#charge = user === undefined || this.#headBytes === 0 ? undefined : { share: this.#waiting.shareOf(user), bytes: this.#headBytes };
    this.#charge?.share.add(this.#charge.bytes);
  }
}
