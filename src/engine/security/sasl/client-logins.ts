import type { ScramCredentialsImage } from '#metadata';
import { type Clock, networkOf, sleep } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import {
  brokerIdOf,
  type ClientConnection,
  expiringLogin,
  type LiveLogin,
  type Principal,
  permanentLogin,
  type ResponseOrPromise,
  usesSasl,
} from '#transport';
import type { AuditLog } from '../audit-log.ts';
import type { BrokerAuthenticator, RequiredLogin } from '../broker-authenticator.ts';
import { type LoginAttempt, LoginLimiter, TooManyLoginsError } from './login-limiter.ts';
import type { LoginPolicy } from './login-policy.ts';
import { LoginSlots } from './login-slots.ts';
import { PasswordSessions } from './password-sessions.ts';
import {
  type LoginLimits,
  type LoginSource,
  loginError,
  type SaslServer,
  type SaslStep,
  userPrincipal,
  type VerifiedUser,
} from './sasl-server.ts';
import type { SaslMechanism } from './sasl-settings.ts';

/** Minimum time between two logins on a connection, as in Kafka. */
const minRenewalIntervalMs = 1_000;
/**
 * Maximum number of concurrent key derivations. By default, the thread pool cannot run more at once. Further derivations wait in a separate
 * queue, because the thread pool's queue is not fair.
 */
const maxDerivations = 2;

export interface ClientLoginsOptions {
  readonly clock: Clock;
  readonly audit: Pick<AuditLog, 'login' | 'failedLogin'>;
  readonly brokers: Pick<BrokerAuthenticator, 'selectMechanism' | 'hasSelectedMechanism' | 'authenticate'>;
  /**
   * Waits a short time for the users in the metadata log. Undefined if this broker has them. Resolves with a reason if it still lacks them.
   * @throws KafkaError BROKER_NOT_AVAILABLE if too many logins wait
   */
  readonly awaitUsers?: (source: LoginSource) => Promise<string | undefined> | undefined;
  /** The listeners on which clients must log in, by name. */
  readonly listeners: ReadonlyMap<string, Pick<LoginPolicy, keyof LoginPolicy>>;
}

/** A login in progress. */
interface Login {
  readonly mechanism: string;
  readonly server: SaslServer;
  /** Whether the client sends SASL messages without a request header, as after version 0 of SaslHandshake. */
  readonly usesRawMessages: boolean;
  /** Set if the login proves the asserted identity of a broker. */
  readonly ofBroker: RequiredLogin | undefined;
  user: string | undefined;
  isBusy: boolean;
}

/** Session of a client after its login. */
interface Session {
  readonly mechanism: string;
  readonly principal: Principal;
  /** Monotonic time; infinite if the session never expires. */
  readonly expiresAt: number;
  /** When the client last started to log in again. */
  renewalStartedAt: number;
}

/**
 * SASL logins of clients. Before its login, a client may only send ApiVersions, SaslHandshake and SaslAuthenticate. If sessions
 * expire, the client must log in again on the same connection, with the same mechanism as the same user (KIP-368).
 */
export class ClientLogins {
  readonly #options: ClientLoginsOptions;
  readonly #logins = new WeakMap<ClientConnection, Login>();
  readonly #sessions = new WeakMap<ClientConnection, Session>();
  readonly #prepared = new WeakSet<ClientConnection>();
  readonly #passwordSessions = new PasswordSessions();
  readonly #limiter: LoginLimiter;
  readonly #derivations: LoginSlots;
  /** Numbers of logins and expired connections since the start, for metrics. */
  readonly counts = { succeeded: 0, failed: 0, expired: 0 };

  constructor(options: ClientLoginsOptions) {
    this.#options = options;
    this.#limiter = new LoginLimiter(options.clock);
    this.#derivations = new LoginSlots({ clock: options.clock, slots: maxDerivations, slotsPerUser: maxDerivations });
  }

  /**
   * Checks a request on a {@link ClientConnection.restricted} connection. Returns undefined to let the request through to its handler.
   * Otherwise returns the response to send.
   */
  intercept(frame: Buffer, connection: ClientConnection): ResponseOrPromise | undefined {
    const login = this.#logins.get(connection);
    if (login?.usesRawMessages) return this.#handleRawMessage(frame, login, connection);
    const apiKey = frame.readInt16BE(0);
    if (apiKey === saslHandshake.key || apiKey === saslAuthenticate.key) return undefined;
    const session = this.#sessions.get(connection);
    if (session === undefined) {
      if (apiKey === apiVersions.key) return undefined;
      const { host } = connection.remote;
      const reason = `the client sent a request before its login. Set security.protocol=${connection.listener.protocol} in the client`;
      this.#options.audit.failedLogin({ host, mechanism: 'none', reason });
      return 'close';
    }
    if (this.#options.clock.monotonic() < session.expiresAt) return undefined;
    this.counts.expired += 1;
    connection.explainClose(
      'login ended',
      'must log in again. Its session has expired: see connections.max.reauth.ms and the lifetime of its token',
    );
    return 'close';
  }

  /**
   * Delays the first request of a client until this broker can check passwords. Undefined if no delay is needed. If the connection closes
   * now, the client retries. Later in the login, kafkajs would take that for a wrong password, and librdkafka would report one.
   * @throws KafkaError BROKER_NOT_AVAILABLE
   */
  prepareLogin(connection: ClientConnection): Promise<void> | undefined {
    const policy = usesSasl(connection.listener) ? this.#options.listeners.get(connection.listener.name) : undefined;
    if (!policy?.acceptsPasswords || connection.hasLoggedIn || this.#prepared.has(connection)) return undefined;
    this.#prepared.add(connection);
    return this.#options.awaitUsers?.(connection)?.then((reason) => {
      // Continue if the client may be a user from the settings. Such an admin can then reach a broker without a controller.
      if (reason !== undefined && !policy.hasStaticUsers) throw new KafkaError('BROKER_NOT_AVAILABLE', reason);
    });
  }

  /** Handles a SaslHandshake request, which selects the mechanism. */
  selectMechanism(
    mechanism: string,
    apiVersion: number,
    connection: ClientConnection,
  ): { errorCode: ErrorName; mechanisms: readonly string[] } {
    const { brokers, listeners } = this.#options;
    // Offer no SASL mechanisms on a plaintext connection to a TLS listener, so that no password is sent unencrypted. Such connections exist
    // during a migration to TLS.
    const listener = usesSasl(connection.listener) ? listeners.get(connection.listener.name) : undefined;
    const session = this.#sessions.get(connection);
    if (this.#logins.delete(connection)) {
      // Close the connection if a second login starts during the first. Otherwise, the second login could get the result of the first,
      // which may belong to another user (CVE-2017-12610).
      connection.closeAfterResponses();
      return { errorCode: 'ILLEGAL_SASL_STATE', mechanisms: [] };
    }
    // Only a broker may renew its session with the inter-broker mechanism.
    const mayBeBroker = session === undefined || (brokers.hasSelectedMechanism(connection) && this.#startRenewal(session));
    if (mayBeBroker && brokers.selectMechanism(mechanism, connection)) return { errorCode: 'NONE', mechanisms: [mechanism] };
    if (listener === undefined || brokers.hasSelectedMechanism(connection) || (session !== undefined && !this.#startRenewal(session)))
      return { errorCode: 'ILLEGAL_SASL_STATE', mechanisms: [] };
    const { mechanisms } = listener.settings;
    const known = mechanisms.find((name) => name === mechanism);
    if (known === undefined) {
      connection.closeAfterResponses();
      return { errorCode: 'UNSUPPORTED_SASL_MECHANISM', mechanisms };
    }
    this.#startLogin(known, connection, { usesRawMessages: apiVersion === 0, ofBroker: undefined });
    return { errorCode: 'NONE', mechanisms };
  }

  /**
   * Handles a SaslAuthenticate request. After the last message of a valid login, the connection has the principal of the user.
   * @throws KafkaError SASL_AUTHENTICATION_FAILED, ILLEGAL_SASL_STATE; TooManyLoginsError
   */
  async authenticate(bytes: Buffer, connection: ClientConnection): Promise<{ authBytes: Buffer; sessionLifetimeMs: bigint }> {
    const login = this.#logins.get(connection);
    if (login !== undefined) return this.#step(bytes, login, connection);
    if (!this.#options.brokers.hasSelectedMechanism(connection))
      throw new KafkaError('ILLEGAL_SASL_STATE', explainMissingLogin(connection, this.#sessions.has(connection)));
    try {
      return { authBytes: await this.#authenticateBroker(bytes, connection), sessionLifetimeMs: 0n };
    } catch (error) {
      // Close the connection, so that each guess needs a new connection. Otherwise guessing would be fast, because checking a join token
      // takes only a millisecond.
      connection.closeAfterResponses();
      if (error instanceof KafkaError && error.errorName === 'SASL_AUTHENTICATION_FAILED' && connection.listener.protocol !== 'PLAINTEXT')
        this.#options.audit.failedLogin({ host: connection.remote.host, mechanism: 'broker', reason: error.message });
      throw error;
    }
  }

  /**
   * Verifies the user and password of an HTTP request.
   * @param isRenewal whether a ticket proves that the client has logged in with this password before
   * @throws KafkaError SASL_AUTHENTICATION_FAILED; TooManyLoginsError
   */
  async verifyPassword(user: string, password: string, connection: LoginSource, isRenewal = false): Promise<LiveLogin> {
    const { listener, remote, signal } = connection;
    const { clock, listeners } = this.#options;
    const logins = listeners.get(listener.name)!;
    const startedAt = clock.monotonic();
    try {
      if (!logins.acceptsPasswords) throw loginError('This listener accepts no passwords, only access tokens (OAUTHBEARER)');
      const attempt = { user, password, source: networkOf(remote.host), connection, isRenewal, signal };
      const verified = await this.#limit(attempt, (schedule) => logins.verifyPassword(user, password, schedule, connection));
      if (verified === undefined) throw loginError('The user name or password is wrong');
      return this.#passwordSessions.loginOf(verified);
    } catch (error) {
      throw await this.#fail(error, { user, mechanism: 'HTTP Basic' }, connection, startedAt, logins);
    }
  }

  /**
   * Verifies the access token of an HTTP request.
   * @throws KafkaError SASL_AUTHENTICATION_FAILED
   */
  async verifyToken(token: string, connection: LoginSource): Promise<LiveLogin> {
    const logins = this.#options.listeners.get(connection.listener.name)!;
    const startedAt = this.#options.clock.monotonic();
    const valid = await logins.validateToken(token, connection);
    if (valid !== undefined)
      return expiringLogin(permanentLogin(userPrincipal(valid.subject)), 'access token', valid.expiresAt, this.#options.clock);
    const error = loginError(
      logins.settings.tokens === undefined
        ? 'This listener accepts no access tokens: OAUTHBEARER is not enabled'
        : 'The access token is invalid',
    );
    throw await this.#fail(error, { user: undefined, mechanism: 'HTTP Bearer' }, connection, startedAt, logins);
  }

  /** Ends the sessions of users who were removed or got a new password. Called with each new metadata image. */
  applyCredentials(credentials: ScramCredentialsImage): void {
    this.#passwordSessions.apply(credentials);
  }

  #startLogin(mechanism: SaslMechanism, connection: ClientConnection, kind: Pick<Login, 'usesRawMessages' | 'ofBroker'>): void {
    const session = this.#sessions.get(connection);
    const limits: LoginLimits = {
      onUser: (user) => (login.user = user),
      run: async (attempt, check) => {
        const isRenewal = session?.principal.name === attempt.user;
        const network = networkOf(connection.remote.host);
        // A known broker gets its own login queue. Otherwise, unauthenticated clients at the same address could fill the queue and keep the
        // broker out of the cluster.
        const sender = !isRenewal && this.#limiter.delays(attempt.user, network) ? await kind.ofBroker?.findSender() : undefined;
        const source = sender === undefined ? network : `${sender.host}:${sender.port}`;
        return this.#limit({ ...attempt, source, isRenewal, signal: connection.signal }, check);
      },
    };
    const server =
      session === undefined || session.mechanism === mechanism
        ? this.#options.listeners.get(connection.listener.name)!.createServer(mechanism, limits, connection)
        : rejectMechanism(mechanism, session.mechanism);
    const login: Login = { ...kind, mechanism, server, user: undefined, isBusy: false };
    this.#logins.set(connection, login);
  }

  /** Handles a message of the inter-broker SASL mechanism. Starts a login if the asserted identity must be proven by a login. */
  async #authenticateBroker(bytes: Buffer, connection: ClientConnection): Promise<Buffer> {
    const { brokers, listeners } = this.#options;
    const { authBytes, login } = await brokers.authenticate(bytes, connection);
    if (login !== undefined) {
      const mechanism = listeners.get(connection.listener.name)!.settings.mechanisms.find((name) => name === login.mechanism);
      if (mechanism === undefined) throw loginError('Authentication failed: the mechanism of the broker is not in sasl.enabled.mechanisms');
      this.#startLogin(mechanism, connection, { usesRawMessages: false, ofBroker: login });
    } else if (brokerIdOf(connection.principal) !== undefined) {
      connection.restricted = false;
      connection.hasLoggedIn = true;
      if (usesSasl(connection.listener))
        this.#options.audit.login({ principal: connection.principal, host: connection.remote.host }, 'broker');
    }
    return authBytes;
  }

  async #step(bytes: Buffer, login: Login, connection: ClientConnection): Promise<{ authBytes: Buffer; sessionLifetimeMs: bigint }> {
    const startedAt = this.#options.clock.monotonic();
    try {
      if (login.isBusy) throw loginError('Authentication failed: the client sent a message before the response to the previous one');
      login.isBusy = true;
      const step = await login.server.step(bytes);
      login.isBusy = false;
      // Another request may have ended this login.
      if (this.#logins.get(connection) !== login) throw loginError('Authentication failed: the login was interrupted');
      const { response: authBytes, user } = step;
      return { authBytes, sessionLifetimeMs: user === undefined ? 0n : this.#complete(login, { ...step, user }, connection) };
    } catch (error) {
      this.#logins.delete(connection);
      connection.closeAfterResponses();
      const listener = this.#options.listeners.get(connection.listener.name)!;
      throw await this.#fail(error, login, connection, startedAt, listener);
    }
  }

  /** Starts the session of a client. Returns its lifetime; 0 if it never expires. */
  #complete({ mechanism, ofBroker }: Login, { user, expiresAt }: SaslStep & { user: VerifiedUser }, connection: ClientConnection): bigint {
    const { principal } = user;
    const { clock, audit, listeners } = this.#options;
    const previous = this.#sessions.get(connection);
    if (previous !== undefined && !isSame(previous.principal, principal))
      throw loginError(
        `Cannot change principals during re-authentication from ${formatPrincipal(previous.principal)}: ${formatPrincipal(principal)}`,
      );
    const broker = ofBroker?.accept(principal);
    if (!this.#passwordSessions.start(connection, user))
      throw loginError('Authentication failed: the password was changed during the login');
    const now = clock.monotonic();
    const maxMs = listeners.get(connection.listener.name)!.settings.maxReauthMs.get(mechanism) || Number.POSITIVE_INFINITY;
    const validMs = expiresAt === undefined ? Number.POSITIVE_INFINITY : Math.max(0, expiresAt - clock.now());
    const lifetimeMs = Math.min(maxMs, validMs);
    this.#logins.delete(connection);
    this.#sessions.set(connection, {
      mechanism,
      principal: principal,
      expiresAt: now + lifetimeMs,
      renewalStartedAt: previous?.renewalStartedAt ?? Number.NEGATIVE_INFINITY,
    });
    const { whyInvalid } = this.#passwordSessions.loginOf(user);
    connection.login = { principal, whyInvalid: () => (clock.monotonic() < now + lifetimeMs ? whyInvalid() : 'The session has expired') };
    connection.principal = broker ?? principal;
    connection.hasLoggedIn = true;
    connection.restricted = lifetimeMs < Number.POSITIVE_INFINITY;
    this.counts.succeeded += 1;
    if (previous === undefined) audit.login({ principal: principal, host: connection.remote.host }, mechanism);
    return connection.restricted ? BigInt(Math.floor(lifetimeMs)) : 0n;
  }

  /** Counts and logs a failed login. Waits, so that all failures take the same time. Returns the error for the client. */
  async #fail(
    error: unknown,
    { user, mechanism }: Pick<Login, 'user' | 'mechanism'>,
    { remote: { host }, signal }: LoginSource,
    startedAt: number,
    { settings }: Pick<LoginPolicy, 'settings'>,
  ): Promise<unknown> {
    const { clock, audit } = this.#options;
    if (!(error instanceof KafkaError)) return error;
    if (error.errorName !== 'SASL_AUTHENTICATION_FAILED' && !(error instanceof TooManyLoginsError)) return error;
    this.counts.failed += 1;
    audit.failedLogin({ ...(user !== undefined && { user }), host, mechanism, reason: error.message });
    await sleep(clock, Math.max(0, settings.failureDelayMs - (clock.monotonic() - startedAt)), signal);
    return error;
  }

  /**
   * Checks a password, subject to the rate limit for password guesses and the concurrency limit for key derivations. @throws
   * TooManyLoginsError
   */
  #limit(attempt: LoginAttempt, check: Parameters<LoginLimits['run']>[1]): Promise<VerifiedUser | undefined> {
    return this.#limiter.run(attempt, () => check((derive) => this.#derivations.run(attempt, derive)));
  }

  /** Returns false if the client may not log in again now. */
  #startRenewal(session: Session): boolean {
    const now = this.#options.clock.monotonic();
    if (session.expiresAt === Number.POSITIVE_INFINITY || now - session.renewalStartedAt < minRenewalIntervalMs) return false;
    session.renewalStartedAt = now;
    return true;
  }

  async #handleRawMessage(bytes: Buffer, login: Login, connection: ClientConnection): Promise<readonly Buffer[] | 'close'> {
    try {
      const { authBytes } = await this.#step(bytes, login, connection);
      const length = Buffer.alloc(4);
      length.writeInt32BE(authBytes.length);
      return [length, authBytes];
    } catch (error) {
      // Close the connection. An error response is impossible, because this message has no request header.
      if (error instanceof KafkaError) return 'close';
      throw error;
    }
  }
}

function rejectMechanism(mechanism: string, previous: string): SaslServer {
  const message = `SASL mechanism '${mechanism}' requested by client is not supported for re-authentication of mechanism '${previous}'`;
  return { step: () => Promise.reject(loginError(message)) };
}

function explainMissingLogin({ listener }: ClientConnection, isLoggedIn: boolean): string {
  if (!usesSasl(listener))
    return `this is ${listener.protocol === 'SSL' ? 'an SSL' : 'a PLAINTEXT'} listener: remove the SASL settings of the client`;
  return isLoggedIn
    ? 'SaslAuthenticate request received after successful authentication'
    : 'SaslHandshake must come before SaslAuthenticate';
}

function isSame(a: Principal, b: Principal): boolean {
  return a.type === b.type && a.name === b.name;
}

function formatPrincipal({ type, name }: Principal): string {
  return `${type}.${name}`;
}
