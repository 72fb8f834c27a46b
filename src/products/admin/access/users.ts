import { type Cluster, createRequestError, sendToController } from '#client';
import { markAsSharedPassword, type ScramMechanism, scramSaltBytes } from '#metadata';
import type { Random } from '#platform';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { describeUserScramCredentials } from '#protocol/apis/describe-user-scram-credentials.ts';
import { createScramUpsertion } from '#security';

/** The SCRAM mechanisms. The index plus one is Kafka's code. */
export const scramMechanisms: readonly ScramMechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];

export interface User {
  readonly name: string;
  readonly credentials: readonly { readonly code: number; readonly mechanism: string; readonly iterations: number }[];
}

/**
 * Returns the existing users among `names`, sorted by name.
 * @param names empty for all users. Null is not used for this, because Apache Kafka 4.3 then never responds to a caller without DESCRIBE
 */
export async function findUsers(cluster: Cluster, names: readonly string[]): Promise<User[]> {
  const users = [...new Set(names)].map((name) => ({ name }));
  const response = await cluster.send('anyone', describeUserScramCredentials, { users });
  if (response.errorCode !== 'NONE') throw createRequestError('users', response.errorCode, response.errorMessage);
  const found: User[] = [];
  for (const { user, errorCode, errorMessage, credentialInfos } of response.results) {
    if (errorCode === 'RESOURCE_NOT_FOUND') continue;
    if (errorCode !== 'NONE') throw createRequestError(`user ${user}`, errorCode, errorMessage);
    const credentials = credentialInfos.map(({ mechanism: code, iterations }) => ({
      code,
      mechanism: scramMechanisms[code - 1] ?? `mechanism ${code}`,
      iterations,
    }));
    found.push({ name: user, credentials });
  }
  return found.sort((a, b) => (a.name < b.name ? -1 : 1));
}

interface NewPassword {
  readonly user: string;
  readonly password: string;
  /** The mechanisms to set the password for, in the order in which they are changed. */
  readonly mechanisms: readonly ScramMechanism[];
  readonly iterations: number;
  readonly random: Random;
}

/** Adds a user, or changes the password. A request must not contain a user twice, so each mechanism needs its own request. */
export async function setPassword(cluster: Cluster, { user, password, mechanisms, iterations, random }: NewPassword): Promise<void> {
  const isShared = scramMechanisms.every((mechanism) => mechanisms.includes(mechanism));
  for (const mechanism of mechanisms) {
    const salt = random.bytes(scramSaltBytes);
    const upsertion = await createScramUpsertion({
      user,
      password,
      mechanism,
      iterations,
      salt: isShared ? markAsSharedPassword(salt) : salt,
    });
    await alterCredentials(cluster, user, { deletions: [], upsertions: [upsertion] });
  }
}

/** Removes the credential of a user for one mechanism. @param code Kafka's code for the SCRAM mechanism */
export async function removeCredential(cluster: Cluster, user: string, code: number): Promise<void> {
  await alterCredentials(cluster, user, { deletions: [{ name: user, mechanism: code }], upsertions: [] });
}

async function alterCredentials(
  cluster: Cluster,
  user: string,
  request: Parameters<typeof sendToController<typeof alterUserScramCredentials>>[2],
): Promise<void> {
  const { response, mayHaveTakenEffect } = await sendToController(cluster, alterUserScramCredentials, request, ({ results }) => results[0]);
  const { errorCode, errorMessage } = response.results[0]!;
  // Accept a missing credential after a retry, because the first attempt may have removed it.
  if (errorCode === 'NONE' || (errorCode === 'RESOURCE_NOT_FOUND' && mayHaveTakenEffect)) return;
  throw createRequestError(`user ${user}`, errorCode, errorMessage);
}
