import { pbkdf2 } from 'node:crypto';
import { promisify } from 'node:util';
import {
  type ScramCredential,
  type ScramCredentialsImage,
  type ScramMechanism,
  scramHashes,
  scramKeysOf,
  scramMechanismCodes,
} from '#metadata';
import { threadPool } from '#platform';
import type { AlterUserScramCredentialsRequestInput } from '#protocol/apis/alter-user-scram-credentials.ts';

const deriveKey = promisify(pbkdf2);

interface ScramPassword {
  readonly password: string;
  readonly mechanism: ScramMechanism;
  /** Kafka accepts 4096 to 16384. */
  readonly iterations: number;
  readonly salt: Buffer;
}

/** Derives the salted password of SCRAM (RFC 5802) with PBKDF2, in the thread pool. Like Kafka, does not normalize the password. */
export async function saltPassword({ password, mechanism, iterations, salt }: ScramPassword): Promise<Buffer> {
  const hash = scramHashes[mechanism];
  return await threadPool.run('key derivation', () => deriveKey(Buffer.from(password), salt, iterations, hash.bytes, hash.name));
}

/** Creates the credential with which brokers verify a password. */
export async function createScramCredential(options: ScramPassword): Promise<ScramCredential> {
  const { salt, iterations, mechanism } = options;
  const { storedKey, serverKey } = scramKeysOf(await saltPassword(options), mechanism);
  return { salt, iterations, storedKey, serverKey };
}

/** Creates an element of `upsertions` in an AlterUserScramCredentials request, which stores a SCRAM credential of a user in the cluster. */
export async function createScramUpsertion(
  options: ScramPassword & { readonly user: string },
): Promise<AlterUserScramCredentialsRequestInput['upsertions'][number]> {
  const { user, mechanism, iterations, salt } = options;
  return { name: user, mechanism: scramMechanismCodes[mechanism], iterations, salt, saltedPassword: await saltPassword(options) };
}

/**
 * Whether any stored credential of the user differs from this password.
 * @param mechanisms the mechanisms whose credentials are checked; all by default
 */
export async function hasOtherPassword(
  credentials: ScramCredentialsImage,
  user: string,
  password: string,
  mechanisms?: readonly ScramMechanism[],
): Promise<boolean> {
  for (const [mechanism, { iterations, salt, storedKey }] of credentials.of(user) ?? []) {
    if (mechanisms !== undefined && !mechanisms.includes(mechanism)) continue;
    const expected = await createScramCredential({ password, mechanism, iterations, salt });
    if (!expected.storedKey.equals(storedKey)) return true;
  }
  return false;
}
