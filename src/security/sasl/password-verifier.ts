import { createHmac, timingSafeEqual } from 'node:crypto';
import { minScramIterations, type ScramCredential, type ScramCredentialsImage } from '#metadata';
import { BoundedMap, InFlight, type Random } from '#platform';
import { type ScheduleDerivation, userPrincipal, type VerifiedUser } from './sasl-server.ts';
import { isScramPassword } from './scram-proof.ts';

const maxRememberedPasswords = 10_000;

export interface PasswordVerifierOptions {
  readonly random: Random;
  /** Users and passwords in the JAAS settings of the listener. */
  readonly staticUsers: ReadonlyMap<string, string>;
  /** The SCRAM credentials of the cluster, as soon as this broker has read them. */
  credentials(): Promise<ScramCredentialsImage>;
}

/**
 * Verifies the passwords that clients send with PLAIN or HTTP Basic. Users are those in the JAAS settings, and all SCRAM users of the
 * cluster.
 *
 * Deriving the keys takes milliseconds, which is too long for every HTTP request. The verifier therefore remembers valid passwords as keyed
 * hashes. A remembered password is valid until the credential changes.
 */
export class PasswordVerifier {
  readonly #options: PasswordVerifierOptions;
  readonly #hashKey: Buffer;
  /** The stored key to which a password belongs, by the hash of user and password. */
  readonly #remembered = new BoundedMap<string, Buffer>(maxRememberedPasswords);
  readonly #pending = new InFlight<Buffer | undefined>();

  constructor(options: PasswordVerifierOptions) {
    this.#options = options;
    this.#hashKey = options.random.bytes(32);
  }

  /** Returns undefined if the user is unknown or the password is wrong. */
  async verify(user: string, password: string, schedule: ScheduleDerivation): Promise<VerifiedUser | undefined> {
    const hash = this.#hash(user, password);
    const staticPassword = this.#options.staticUsers.get(user);
    if (staticPassword !== undefined && timingSafeEqual(hash, this.#hash(user, staticPassword))) return { principal: userPrincipal(user) };
    const key = hash.toString('base64');
    const storedKey = await this.#pending.join(() => this.#findStoredKey(user, password, key, schedule), key);
    return storedKey && { principal: userPrincipal(user), storedKey };
  }

  /** Returns the stored key of the SCRAM credential with this password. */
  async #findStoredKey(user: string, password: string, key: string, schedule: ScheduleDerivation): Promise<Buffer | undefined> {
    const credentials = (await this.#options.credentials()).of(user);
    const remembered = this.#remembered.get(key);
    for (const { storedKey } of credentials?.values() ?? []) if (remembered?.equals(storedKey)) return storedKey;
    return schedule(async () => {
      // For an unknown user, take as long as for a known one.
      for (const [mechanism, credential] of credentials ?? [['SCRAM-SHA-512', unknownUser] as const]) {
        if (!(await isScramPassword(password, mechanism, credential))) continue;
        this.#remembered.set(key, credential.storedKey);
        return credential.storedKey;
      }
      return undefined;
    });
  }

  #hash(user: string, password: string): Buffer {
    return createHmac('sha256', this.#hashKey).update(`${user}\0${password}`).digest();
  }
}

const unknownUser: ScramCredential = {
  salt: Buffer.alloc(16),
  storedKey: Buffer.alloc(64),
  serverKey: Buffer.alloc(64),
  iterations: minScramIterations,
};
