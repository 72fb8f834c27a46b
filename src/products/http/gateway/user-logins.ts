import { hash } from 'node:crypto';
import { RemoteCluster } from '#client';
import { type Address, type Clock, NetworkError, networkOf, type Random, resultWithin, securityErrorOf, type Timer } from '#platform';
import { KafkaError } from '#protocol';
import { type ClientLogins, LoginLimiter, LoginSlots, type LoginSource, oauthClient, plainClient, scramClient } from '#security';
import {
  type BrokerClient,
  type CallerIdentity,
  isAnonymous,
  type LiveLogin,
  type MemoryAccount,
  type Principal,
  type SaslClient,
} from '#transport';
import { shortText } from '#util';
import { findRejectedLogin, GatewayCluster } from './gateway-cluster.ts';

/** Maximum number of logins with open connections. Each login has its own connections to the brokers. */
const maxLogins = 1_000;
const maxIdleMs = 300_000;
const sweepIntervalMs = 30_000;
/**
 * How long the gateway waits before it tries a rejected login again. The wait is needed because failed logins delay the user's other
 * logins.
 */
const rejectedLoginMs = 1_000;
/** Maximum number of new logins that the cluster verifies at the same time. */
const maxPendingLogins = 32;
/**
 * Maximum number of concurrent login checks for one user name. A broker sees only the gateway's address, so all logins of a user share one
 * queue there. This limit keeps the broker's queue short. Further logins wait in the gateway, which serves them round-robin by client
 * address.
 */
const maxPendingLoginsOfUser = 2;
/** The cluster verifies a login again after this time, because Apache Kafka keeps the connections of a removed user open. */
const verificationIntervalMs = 10_000;
/**
 * How long requests wait while the cluster verifies their login again. The verification can take longer if a broker is down, or after wrong
 * passwords for the same user.
 */
const maxVerificationWaitMs = 1_000;

/** The SASL mechanisms with which users can log in with a password, in the order in which they are tried. */
export const passwordMechanisms = ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN'] as const;
export type PasswordMechanism = (typeof passwordMechanisms)[number];

export interface UserLoginsOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly bootstrap: readonly Address[];
  readonly retryTimeoutMs: number;
  readonly decompression: MemoryAccount;
  /** `sasl.mechanism`; undefined to use the first of {@link passwordMechanisms} that the cluster supports. */
  readonly mechanism: PasswordMechanism | undefined;
  /** Creates a client with its own connections, which logs in with these credentials. */
  createClient(sasl: SaslClient): BrokerClient;
}

/** The connections of one user to the cluster. */
interface Session {
  readonly sasl: SaslClient;
  readonly client: BrokerClient;
  readonly cluster: GatewayCluster;
  /** When the access token expires, in milliseconds since 1970. Infinite for a password. */
  readonly expiresAt: number;
  /** Monotonic time at which the latest verification has started. */
  verifiedAt: number;
  /** Requests wait for this promise while the login is verified again. It resolves when the verification ends or the wait times out. */
  verification: Promise<unknown> | undefined;
  isRejected: boolean;
}

/** Identifies an HTTP client in the queue of pending logins. */
type LoginClient = Parameters<LoginSlots['run']>[0];

interface Login {
  readonly principal: Principal;
  readonly session: Promise<Session>;
  /** The session, once the promise `session` has resolved. */
  opened: Session | undefined;
  rejectedAt: number | undefined;
  /** Monotonic time of the last HTTP request. */
  lastUsed: number;
}

/**
 * Logs in to the Kafka cluster with the password or access token of each HTTP client. The cluster verifies the login. Clients with the same
 * login share connections.
 */
export class UserLogins implements Pick<ClientLogins, 'verifyPassword' | 'verifyToken'> {
  readonly #options: UserLoginsOptions;
  /** Logins by the hash of their credentials, the least recently used first. */
  readonly #logins = new Map<string, Login>();
  readonly #byPrincipal = new WeakMap<Principal, Login>();
  readonly #limiter: LoginLimiter;
  readonly #slots: LoginSlots;
  readonly #timer: Timer;
  #mechanism: PasswordMechanism | undefined;

  constructor(options: UserLoginsOptions) {
    this.#options = options;
    this.#mechanism = options.mechanism;
    this.#limiter = new LoginLimiter(options.clock);
    this.#slots = new LoginSlots({ clock: options.clock, slots: maxPendingLogins, slotsPerUser: maxPendingLoginsOfUser });
    this.#timer = options.clock.every(sweepIntervalMs, () => this.#closeIdleLogins());
  }

  async verifyPassword(user: string, password: string, connection: LoginSource, isRenewal = false): Promise<LiveLogin> {
    const attempt = { user, password, source: networkOf(connection.remote.host), connection, isRenewal, signal: connection.signal };
    return (await this.#limiter.run(attempt, () => this.#verifyPassword(attempt)))!;
  }

  #verifyPassword({ password, ...client }: LoginClient & { readonly password: string }): Promise<LiveLogin> {
    const { user } = client;
    return this.#verifyInTurn(`Basic ${user}:${password}`, client, async () => {
      let unsupported: unknown;
      for (const mechanism of this.#mechanism === undefined ? passwordMechanisms : [this.#mechanism]) {
        try {
          const { random } = this.#options;
          const session = await this.#open(
            mechanism === 'PLAIN' ? plainClient(user, password) : scramClient({ mechanism, user, password, random }),
          );
          this.#mechanism = mechanism;
          return session;
        } catch (error) {
          if (!isUnsupportedMechanism(error)) throw error;
          unsupported = error;
        }
      }
      throw unsupported;
    });
  }

  verifyToken(token: string, { remote, signal }: LoginSource): Promise<LiveLogin> {
    const client = { user: userOfToken(token), source: networkOf(remote.host), signal };
    const sasl = oauthClient(async () => token);
    return this.#verifyInTurn(`Bearer ${token}`, client, () => this.#open(sasl, expiryOfToken(token)));
  }

  /** Returns the `GatewayCluster` that sends requests with the login of this client. Undefined for a client without a login. */
  clusterOf({ principal }: CallerIdentity): GatewayCluster | undefined {
    if (principal === undefined || isAnonymous(principal)) return undefined;
    const cluster = this.#byPrincipal.get(principal)?.opened?.cluster;
    if (cluster === undefined) throw new KafkaError('SASL_AUTHENTICATION_FAILED', 'the gateway has no session for this user');
    return cluster;
  }

  close(): void {
    this.#timer.cancel();
    for (const key of [...this.#logins.keys()]) this.#close(key);
  }

  /**
   * Verifies a login. A login that the cluster has not accepted before is queued, to limit the number of concurrent verifications. @throws
   * TooManyLoginsError
   */
  #verifyInTurn(credentials: string, client: LoginClient, open: () => Promise<Session>): Promise<LiveLogin> {
    const verify = () => this.#verify(credentials, client.user, open);
    return this.#logins.get(hash('sha256', credentials))?.opened === undefined ? this.#slots.run(client, verify) : verify();
  }

  /** @throws KafkaError SASL_AUTHENTICATION_FAILED; BROKER_NOT_AVAILABLE if no broker responds */
  async #verify(credentials: string, name: string, open: () => Promise<Session>): Promise<LiveLogin> {
    const now = this.#options.clock.monotonic();
    const key = hash('sha256', credentials);
    let login = this.#logins.get(key);
    if (login?.rejectedAt !== undefined && now - login.rejectedAt >= rejectedLoginMs) login = undefined;
    login ??= this.#create(name, open);
    // Move the login to the end of the map, to mark it as the most recently used.
    this.#logins.delete(key);
    if (this.#logins.size >= maxLogins) this.#close(this.#leastImportant());
    this.#logins.set(key, login);
    login.lastUsed = now;
    const session = login.opened ?? (await login.session);
    await this.#confirm(session);
    return { principal: login.principal, whyInvalid: () => this.#whyInvalid(session) };
  }

  #whyInvalid({ isRejected, expiresAt }: Session): string | undefined {
    if (this.#options.clock.now() >= expiresAt) return 'The access token has expired';
    return isRejected ? 'The cluster no longer accepts the login' : undefined;
  }

  /**
   * Checks that a login is still valid. Asks the cluster again if the verification interval has passed. @throws KafkaError
   * SASL_AUTHENTICATION_FAILED
   */
  async #confirm(session: Session): Promise<void> {
    const { clock } = this.#options;
    if (clock.monotonic() - session.verifiedAt >= verificationIntervalMs && this.#whyInvalid(session) === undefined)
      session.verification = resultWithin(clock, maxVerificationWaitMs, this.#verifyAgain(session));
    await session.verification;
    const reason = this.#whyInvalid(session);
    if (reason !== undefined) throw new KafkaError('SASL_AUTHENTICATION_FAILED', reason);
  }

  #create(name: string, open: () => Promise<Session>): Login {
    const session = open().catch((error: unknown) => {
      throw toLoginError(error);
    });
    // Copy the name, because a rejected login stays until the next sweep.
    const principal: Principal = { type: 'User', name: shortText(name, 1_000) };
    const login: Login = { principal, session, opened: undefined, rejectedAt: undefined, lastUsed: 0 };
    this.#byPrincipal.set(login.principal, login);
    session.then(
      (opened) => (login.opened = opened),
      () => (login.rejectedAt = this.#options.clock.monotonic()),
    );
    return login;
  }

  /** Logs in. @throws KafkaError, NetworkError */
  async #open(sasl: SaslClient, expiresAt = Number.POSITIVE_INFINITY): Promise<Session> {
    const { clock, bootstrap, retryTimeoutMs, decompression } = this.#options;
    const client = this.#options.createClient(sasl);
    const connection = { client, clock, bootstrap, retryTimeoutMs, decompression };
    const cluster = new GatewayCluster({
      ...connection,
      confirmLogin: () => this.#confirm(session),
      onRejectedLogin: (reason) => {
        this.#reject(session);
        return toLoginError(reason);
      },
    });
    const session: Session = {
      sasl,
      client,
      cluster,
      expiresAt,
      verifiedAt: clock.monotonic(),
      verification: undefined,
      isRejected: false,
    };
    try {
      // Send the first request through a plain RemoteCluster. The session has not started yet, so an error must not try to end it.
      await new RemoteCluster(connection).refresh([]);
    } catch (error) {
      client.close();
      throw error;
    }
    return session;
  }

  /** Verifies a login again, on a new connection. If the cluster rejects the login, closes all connections of that login. */
  async #verifyAgain(session: Session): Promise<void> {
    session.verifiedAt = this.#options.clock.monotonic();
    try {
      const { client } = await this.#open(session.sasl);
      client.close();
    } catch (error) {
      if (findRejectedLogin(error) !== undefined) this.#reject(session);
    }
  }

  #closeIdleLogins(): void {
    const now = this.#options.clock.monotonic();
    for (const [key, { lastUsed, opened, rejectedAt }] of this.#logins)
      if (rejectedAt !== undefined || now - Math.max(lastUsed, opened?.cluster.lastUsed ?? 0) >= maxIdleMs) this.#close(key);
  }

  /**
   * Finds the login to evict. Prefers a login that the cluster has not accepted yet, and otherwise takes the least recently used login.
   * This way, wrong passwords never disconnect other users.
   */
  #leastImportant(): string {
    for (const [key, { opened }] of this.#logins) if (opened === undefined) return key;
    return this.#logins.keys().next().value!;
  }

  /** Ends a session whose login the cluster has rejected. Another request may have closed it already. */
  #reject(session: Session): void {
    session.isRejected = true;
    for (const [key, { opened }] of this.#logins) if (opened === session) this.#close(key);
  }

  #close(key: string): void {
    const login = this.#logins.get(key)!;
    this.#logins.delete(key);
    login.session.then(
      ({ client, cluster }) => {
        cluster.isClosed = true;
        client.close();
      },
      () => {},
    );
  }
}

/**
 * Returns the user of a token. The cluster verifies the token before this name is used. A token that is not a JWT does not show its user,
 * so each such token counts as a separate user.
 */
function userOfToken(token: string): string {
  const { sub } = claimsOf(token);
  return typeof sub === 'string' ? sub : `token ${hash('sha256', token)}`;
}

/** Returns when a token expires, in milliseconds since 1970. If the token is not a JWT, only the cluster knows its expiry. */
function expiryOfToken(token: string): number {
  const { exp } = claimsOf(token);
  return typeof exp === 'number' ? exp * 1000 : Number.POSITIVE_INFINITY;
}

/** Reads the claims of a JWT without verifying it. Other tokens have no claims. */
function claimsOf(token: string): { readonly sub?: unknown; readonly exp?: unknown } {
  try {
    return { ...JSON.parse(Buffer.from(token.split('.')[1]!, 'base64url').toString()) };
  } catch {
    return {};
  }
}

/** Whether the cluster does not support the SASL mechanism of a login. */
export function isUnsupportedMechanism(error: unknown): boolean {
  const cause = securityErrorOf(error)?.cause;
  return cause instanceof KafkaError && cause.errorName === 'UNSUPPORTED_SASL_MECHANISM';
}

/** Converts a login error to the error for the HTTP client. Its message may contain addresses of the cluster, but never passwords. */
function toLoginError(error: unknown): KafkaError {
  if (error instanceof KafkaError && error.errorName === 'SASL_AUTHENTICATION_FAILED')
    return new KafkaError(
      'SASL_AUTHENTICATION_FAILED',
      'The cluster has rejected the login: the user, the password or the token is wrong',
      {
        cause: error,
      },
    );
  const rejection = findRejectedLogin(error);
  if (rejection !== undefined) return toLoginError(rejection);
  if (error instanceof KafkaError) return error;
  if (error instanceof NetworkError)
    return new KafkaError('BROKER_NOT_AVAILABLE', `cannot log in to the cluster: ${error.message}`, { cause: error });
  throw error;
}
