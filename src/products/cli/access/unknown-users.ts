import { findUsers } from '#admin';
import type { Cluster } from '#client';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { CliError } from '../cli-error.ts';
import { printNotice } from '../print.ts';

/**
 * Prints a note for each user without a password, because the name may be misspelled. This is not an error: users with certificates or
 * tokens have no password in the cluster.
 */
export async function noteUnknownUsers(cluster: Cluster, names: readonly string[]): Promise<void> {
  // Skip names with '=', which are the names of certificates.
  const candidates = [...new Set(names)].filter((name) => name !== '*' && name !== 'ANONYMOUS' && !name.includes('='));
  if (candidates.length === 0) return;
  try {
    const known = new Set((await findUsers(cluster, candidates)).map(({ name }) => name));
    for (const name of candidates) if (!known.has(name)) printNotice(`note: there is no user ${name} with a password.`);
  } catch (error) {
    // Ignore the error, because the change itself has succeeded. The caller may not be allowed to list users, or the cluster may not
    // support it.
    if (!(error instanceof CliError || error instanceof KafkaError || error instanceof NetworkError)) throw error;
  }
}
