import { KafkaError } from '#protocol';
import type { Principal } from '#transport';
import type { LoginAttempt, PasswordCheck } from './login-limiter.ts';

/** A client that has proven who it is. */
export interface VerifiedUser {
  readonly principal: Principal;
  /** The stored key of the SCRAM credential that has verified the password. Undefined if it was something else, such as a token. */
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

/** Runs a key derivation when it is the turn of its client. @throws TooManyLoginsError */
export type ScheduleDerivation = <T>(derive: () => Promise<T>) => Promise<T>;

/** Connects a password mechanism to the limits of its client. */
export interface LoginLimits {
  /** Called with the user name that the client claims, as soon as it is known. */
  onUser(user: string): void;
  /**
   * Runs `check` when it is the turn of this login. Nothing outside of `check` may depend on whether the password is right.
   * @throws TooManyLoginsError
   */
  run(
    attempt: Pick<LoginAttempt, 'user' | 'password'>,
    check: (schedule: ScheduleDerivation) => ReturnType<PasswordCheck<VerifiedUser>>,
  ): Promise<VerifiedUser | undefined>;
}

export function userPrincipal(name: string): Principal {
  return { type: 'User', name };
}

export function loginError(message: string): KafkaError {
  return new KafkaError('SASL_AUTHENTICATION_FAILED', message);
}

/** The same error for a wrong password, an unknown user and an invalid message, so that the response does not reveal which users exist. */
export function invalidCredentials(mechanism: string): KafkaError {
  return loginError(`Authentication failed during authentication due to invalid credentials with SASL mechanism ${mechanism}`);
}
