import { createHash, createHmac } from 'node:crypto';
import { type ScramCredential, type ScramCredentialsImage, type ScramMechanism, scramHashes } from '#metadata';
import { createScramCredential, saltPassword } from '../scram.ts';

const exampleSalt = Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64');

/** Creates the SCRAM credentials of users, by user name and password. */
export async function scramUsers(
  passwords: Readonly<Record<string, string>>,
  mechanism: ScramMechanism = 'SCRAM-SHA-256',
  { salt = exampleSalt, iterations = 4096 }: { readonly salt?: Buffer | undefined; readonly iterations?: number } = {},
): Promise<ScramCredentialsImage> {
  const byUser = new Map<string, ReadonlyMap<ScramMechanism, ScramCredential>>();
  for (const [user, password] of Object.entries(passwords)) {
    const credential = await createScramCredential({ password, mechanism, iterations, salt });
    byUser.set(user, new Map([[mechanism, credential]]));
  }
  return {
    get: (user, wanted) => byUser.get(user)?.get(wanted),
    of: (user) => byUser.get(user),
    users: () => [...byUser.keys()].sort(),
  };
}

export interface ClientFinalInput {
  /** The first message of the client, which starts with `n,,`. */
  readonly first: string;
  readonly serverFirst: string;
  readonly password: string;
  readonly mechanism?: ScramMechanism;
  /** Default: the nonce that the server has sent. */
  readonly nonce?: string;
}

/** Creates the last message of a SCRAM client (RFC 5802). */
export async function createClientFinal({ first, serverFirst, password, mechanism = 'SCRAM-SHA-256', nonce }: ClientFinalInput) {
  const [serverNonce, salt, iterations] = serverFirst.split(',').map((field) => field.slice(2)) as [string, string, string];
  const salted = await saltPassword({ password, mechanism, iterations: Number(iterations), salt: Buffer.from(salt, 'base64') });
  const { name } = scramHashes[mechanism];
  const clientKey = createHmac(name, salted).update('Client Key').digest();
  const storedKey = createHash(name).update(clientKey).digest();
  const withoutProof = `c=biws,r=${nonce ?? serverNonce}`;
  const signature = createHmac(name, storedKey)
    .update(`${first.slice(3)},${serverFirst},${withoutProof}`)
    .digest();
  return `${withoutProof},p=${Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString('base64')}`;
}
