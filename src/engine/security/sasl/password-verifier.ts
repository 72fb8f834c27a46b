import { createHmac, timingSafeEqual } from 'node:crypto';
import { minScramIterations, type ScramCredential, type ScramMechanism } from '#metadata';
import type { Random } from '#platform';
import { BoundedMap } from '#util';
import { type ScheduleDerivation, userPrincipal, type VerifiedUser } from './sasl-server.ts';
import { isScramPassword } from './scram-proof.ts';

const maxRememberedPasswords = 10_000;

/** A SCRAM credential with which a password may be compared. */
export interface Candidate {
  readonly mechanism: ScramMechanism;
  readonly credential: ScramCredential;
  /** Whether the credential comes from the broker's settings. If so, changes to the cluster's users do not end the login. */
  readonly isStatic: boolean;
}

export interface PasswordVerifierOptions {
  readonly random: Random;
  /** Users and passwords in the JAAS settings of the listener. */
  readonly staticUsers: ReadonlyMap<string, string>;
}

/**
 * Verifies the passwords that clients send with PLAIN or HTTP Basic. `LoginPolicy` decides which users and credentials count.
 *
 * Deriving the keys takes milliseconds, which is too long for every HTTP request. The verifier therefore remembers valid passwords as keyed
 * hashes. A remembered password is valid until the credential changes.
 */
export class PasswordVerifier {
  readonly #options: PasswordVerifierOptions;
  readonly #hashKey: Buffer;
  /** Cache of valid passwords. Maps the hash of a user name and password to the StoredKey of the matching SCRAM credential. */
  readonly #remembered = new BoundedMap<string, Buffer>(maxRememberedPasswords);

  constructor(options: PasswordVerifierOptions) {
    this.#options = options;
    this.#hashKey = options.random.bytes(32);
  }

  /**
   * Returns undefined if the user is unknown or the password is wrong.
   * @param findCandidates returns those SCRAM credentials of the user that the listener accepts, as soon as this broker has read them
   */
  async verify(
    user: string,
    password: string,
    schedule: ScheduleDerivation,
    findCandidates: () => Promise<readonly Candidate[]>,
  ): Promise<VerifiedUser | undefined> {
    const hash = this.#hash(user, password);
    const staticPassword = this.#options.staticUsers.get(user);
    if (staticPassword !== undefined && timingSafeEqual(hash, this.#hash(user, staticPassword))) return { principal: userPrincipal(user) };
    const key = hash.toString('base64');
    const candidates = await findCandidates();
    const recall = () => candidates.find(({ credential }) => this.#remembered.get(key)?.equals(credential.storedKey));
    // Check the cache again after waiting in the queue. Another login with the same password may have derived the keys in the meantime.
    const found = recall() ?? (await schedule(async () => recall() ?? this.#derive(password, key, candidates)));
    return found && { principal: userPrincipal(user), ...(!found.isStatic && { storedKey: found.credential.storedKey }) };
  }

  /** Finds the credential that matches the password, and caches the match. */
  async #derive(password: string, key: string, candidates: readonly Candidate[]): Promise<Candidate | undefined> {
    // Derive keys for an unknown user too, so that the check takes as long as for a known user.
    for (const candidate of candidates.length > 0 ? candidates : [unknownUser]) {
      if (!(await isScramPassword(password, candidate.mechanism, candidate.credential))) continue;
      this.#remembered.set(key, candidate.credential.storedKey);
      return candidate;
    }
    return undefined;
  }

  #hash(user: string, password: string): Buffer {
    return createHmac('sha256', this.#hashKey).update(`${user}\0${password}`).digest();
  }
}

const unknownUser: Candidate = {
  mechanism: 'SCRAM-SHA-512',
  credential: { salt: Buffer.alloc(16), storedKey: Buffer.alloc(64), serverKey: Buffer.alloc(64), iterations: minScramIterations },
  isStatic: false,
};
