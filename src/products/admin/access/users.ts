import { type Cluster, createRequestError } from '#client';
import type { ScramMechanism } from '#metadata';
import { describeUserScramCredentials } from '#protocol/apis/describe-user-scram-credentials.ts';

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
