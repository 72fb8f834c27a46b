import { emptyImage, type ScramCredentialsImage } from '#metadata';
import { type ClientConnection, type LiveLogin, permanentLogin } from '#transport';
import { getOrInsert } from '#util';
import type { VerifiedUser } from './sasl-server.ts';

/**
 * Closes the connections of users whose stored password was removed or changed, so that these clients must log in again. Pending responses
 * are still sent.
 */
export class PasswordSessions {
  /**
   * The connections that have logged in with a stored password, by user name. Each connection maps to the SCRAM StoredKey of its password.
   */
  readonly #byUser = new Map<string, Map<ClientConnection, Buffer>>();
  #credentials: ScramCredentialsImage = emptyImage.scramCredentials;

  /** Starts or renews the session of a client. Returns false if its password is no longer valid. */
  start(connection: ClientConnection, { principal: { name }, storedKey }: VerifiedUser): boolean {
    if (storedKey === undefined) {
      this.#remove(connection, name);
      return true;
    }
    if (!this.#isValid(name, storedKey)) return false;
    const connections = getOrInsert(this.#byUser, name, () => new Map());
    const isRenewal = connections.has(connection);
    connections.set(connection, storedKey);
    if (!isRenewal) connection.onClose(() => this.#remove(connection, name));
    return true;
  }

  /** Returns a login that stays valid until the user's stored password is changed or removed. */
  loginOf({ principal, storedKey }: VerifiedUser): LiveLogin {
    if (storedKey === undefined) return permanentLogin(principal);
    let validIn: ScramCredentialsImage | undefined;
    const whyInvalid = () => {
      if (validIn !== this.#credentials && !this.#isValid(principal.name, storedKey)) return 'The user was removed, or has a new password';
      validIn = this.#credentials;
      return undefined;
    };
    return { principal, whyInvalid };
  }

  /** Ends the sessions whose credential was removed or changed. Called with each new metadata image. */
  apply(credentials: ScramCredentialsImage): void {
    const before = this.#credentials;
    if (credentials === before) return;
    this.#credentials = credentials;
    for (const [user, connections] of this.#byUser) {
      if (credentials.of(user) === before.of(user)) continue;
      for (const [connection, storedKey] of connections) {
        if (!this.#isValid(user, storedKey)) connection.closeAfterResponses();
      }
    }
  }

  #isValid(user: string, storedKey: Buffer): boolean {
    for (const credential of this.#credentials.of(user)?.values() ?? []) if (credential.storedKey.equals(storedKey)) return true;
    return false;
  }

  #remove(connection: ClientConnection, user: string): void {
    const connections = this.#byUser.get(user);
    if (connections?.delete(connection) && connections.size === 0) this.#byUser.delete(user);
  }
}
