import { createHash, createHmac } from 'node:crypto';
import type { UserScramCredentialRecord } from '#protocol/stored/metadata-log.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { copyToKeep } from '#util';
import { PersistentMap } from './persistent-map.ts';

export type ScramMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512';

/** Minimum number of iterations, as in Kafka. It is also the default of Kafka's tools. */
export const minScramIterations = 4096;
/** Maximum number of iterations, as in Kafka. With a higher number, a single login could keep a broker busy. */
export const maxScramIterations = 16_384;
/** Size of the salts that this program creates. */
export const scramSaltBytes = 24;

/** Kafka's codes for the SCRAM mechanisms. */
export const scramMechanismCodes: Readonly<Record<ScramMechanism, number>> = { 'SCRAM-SHA-256': 1, 'SCRAM-SHA-512': 2 };

/** Converts the mechanism code of a request or record. Returns undefined for an unknown code. */
export function toScramMechanism(code: number): ScramMechanism | undefined {
  return code === 1 ? 'SCRAM-SHA-256' : code === 2 ? 'SCRAM-SHA-512' : undefined;
}

/** The secrets that a broker needs to verify a SCRAM login (RFC 5802). They do not contain the password. */
export interface ScramCredential {
  readonly salt: Buffer;
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
  readonly iterations: number;
}

/**
 * Salt prefix that marks a password that was set for all mechanisms at once. Kafka's records have no other place for this mark, and a salt
 * is not secret.
 */
const sharedPasswordMark = Buffer.from('shared:');

/** Whether a credential was created with {@link markAsSharedPassword}. */
export function isSharedPassword({ salt }: Pick<ScramCredential, 'salt'>): boolean {
  return salt.subarray(0, sharedPasswordMark.length).equals(sharedPasswordMark);
}

/**
 * Marks a salt to show that the user has the same password for all mechanisms. If the password is later changed for only one mechanism, the
 * controller removes the other marked credentials. Otherwise, the old password would silently stay valid for the other mechanisms.
 */
export function markAsSharedPassword(salt: Buffer): Buffer<ArrayBuffer> {
  return Buffer.concat([sharedPasswordMark, salt]);
}

export interface ScramCredentialsImage {
  get(user: string, mechanism: ScramMechanism): ScramCredential | undefined;
  /** The credentials of a user by mechanism; undefined if the user has none. */
  of(user: string): ReadonlyMap<ScramMechanism, ScramCredential> | undefined;
  /** Sorted names of all users with a credential. */
  users(): readonly string[];
}

export class ScramCredentials implements ScramCredentialsImage {
  static readonly empty = new ScramCredentials(PersistentMap.empty());
  readonly #byUser: PersistentMap<string, ReadonlyMap<ScramMechanism, ScramCredential>>;

  private constructor(byUser: PersistentMap<string, ReadonlyMap<ScramMechanism, ScramCredential>>) {
    this.#byUser = byUser;
  }

  get(user: string, mechanism: ScramMechanism): ScramCredential | undefined {
    return this.#byUser.get(user)?.get(mechanism);
  }

  of(user: string): ReadonlyMap<ScramMechanism, ScramCredential> | undefined {
    return this.#byUser.get(user);
  }

  users(): readonly string[] {
    return this.#byUser.keys();
  }

  /** Sets a credential, or deletes it if `credential` is undefined. */
  with(user: string, mechanism: ScramMechanism, credential: ScramCredential | undefined): ScramCredentials {
    const credentials = new Map(this.#byUser.get(user));
    if (credential === undefined) credentials.delete(mechanism);
    else credentials.set(mechanism, credential);
    return new ScramCredentials(credentials.size === 0 ? this.#byUser.delete(user) : this.#byUser.set(user, credentials));
  }
}

/** Copies the secrets of a record, because the buffers of the record would keep a whole batch of the metadata log in memory. */
export function scramCredentialOfRecord({ salt, storedKey, serverKey, iterations }: UserScramCredentialRecord): ScramCredential {
  return { salt: copyToKeep(salt), storedKey: copyToKeep(storedKey), serverKey: copyToKeep(serverKey), iterations };
}

export function* scramCredentialRecords(credentials: ScramCredentialsImage): Generator<MetadataRecord> {
  for (const name of credentials.users()) {
    for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const) {
      const credential = credentials.get(name, mechanism);
      if (credential !== undefined) yield scramCredentialRecord(name, mechanism, credential);
    }
  }
}

export function scramCredentialRecord(name: string, mechanism: ScramMechanism, credential: ScramCredential): MetadataRecord {
  return { name: 'UserScramCredentialRecord', value: { name, mechanism: scramMechanismCodes[mechanism], ...credential } };
}

/** The hash function of each SCRAM mechanism: its name in `node:crypto`, and the length of a hash. */
export const scramHashes = {
  'SCRAM-SHA-256': { name: 'sha256', bytes: 32 },
  'SCRAM-SHA-512': { name: 'sha512', bytes: 64 },
} as const satisfies Record<ScramMechanism, unknown>;

/** Derives the keys of a SCRAM credential from the salted password (RFC 5802). */
export function scramKeysOf(saltedPassword: Buffer, mechanism: ScramMechanism): { storedKey: Buffer; serverKey: Buffer } {
  const hash = scramHashes[mechanism].name;
  const sign = (text: string) => createHmac(hash, saltedPassword).update(text).digest();
  return { storedKey: createHash(hash).update(sign('Client Key')).digest(), serverKey: sign('Server Key') };
}
