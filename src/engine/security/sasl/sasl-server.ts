import { KafkaError } from '#protocol';
import type { ClientConnection, Principal } from '#transport';
import { shortText } from '#util';
import type { LoginAttempt, PasswordCheck } from './login-limiter.ts';

/** The Kafka or HTTP connection of a login. Each wait of the login must end when its signal aborts. */
export type LoginSource = Pick<ClientConnection, 'listener' | 'remote' | 'signal'>;

/** A client that has proven who it is. */
export interface VerifiedUser {
  readonly principal: Principal;
  /**
   * The StoredKey of the SCRAM credential that matched the password. Undefined if the client was verified in another way, such as with a
   * token.
   */
  readonly storedKey?: Buffer;
}

/** Result of one message of a SASL exchange. */
export interface SaslStep {
  readonly response: Buffer;
  /** The authenticated client. Undefined while the exchange is incomplete. */
  readonly user?: VerifiedUser;
  /** Wall-clock time at which the credential expires. */
  readonly expiresAt?: number;
}

/** Server side of a SASL mechanism, for one exchange. */
export interface SaslServer {
  /** Handles one message of the client. @throws KafkaError SASL_AUTHENTICATION_FAILED */
  step(bytes: Buffer): Promise<SaslStep>;
}

/** Queues a key derivation, and runs it when the client's login limits allow it. @throws TooManyLoginsError */
export type ScheduleDerivation = <T>(derive: () => Promise<T>) => Promise<T>;

/** Lets a password mechanism apply the login limits of the client that is logging in. */
export interface LoginLimits {
  /** Called with the user name that the client has sent, as soon as the name is known. The name is not verified yet. */
  onUser(user: string): void;
  /**
   * Runs the password check `check` when the login limits allow it. Put all code that depends on whether the password is correct inside
   * `check`.
   * @throws TooManyLoginsError
   */
  run(
    attempt: Pick<LoginAttempt, 'user' | 'password'>,
    check: (schedule: ScheduleDerivation) => ReturnType<PasswordCheck<VerifiedUser>>,
  ): Promise<VerifiedUser | undefined>;
}

/** The principal of a verified user. Its name is a whole copy, because quotas and reports keep it, and must not keep the login message. */
export function userPrincipal(name: string): Principal {
  return { type: 'User', name: shortText(name, name.length) };
}

export function loginError(message: string): KafkaError {
  return new KafkaError('SASL_AUTHENTICATION_FAILED', message);
}

/** The same error for a wrong password, an unknown user and an invalid message, so that the response does not reveal which users exist. */
export function invalidCredentials(mechanism: string): KafkaError {
  return loginError(`Authentication failed during authentication due to invalid credentials with SASL mechanism ${mechanism}`);
}
