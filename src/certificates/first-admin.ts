import type { Broker } from '#broker';
import { markAsSharedPassword, minScramIterations, scramSaltBytes } from '#metadata';
import type { Random } from '#platform';
import { KafkaError } from '#protocol';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { type Credentials, createScramUpsertion, hasOtherPassword, type SecurityFiles } from '#security';
import type { NewAdmin } from './create-security-files.ts';

const mechanisms = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;

/**
 * Creates the admin user of a new secure cluster, as soon as the cluster has a controller. Keeps an existing user, because another broker with
 * the same CA may have created it.
 * @returns the user; undefined if it existed before this broker, or if its password was changed
 */
export async function createFirstAdmin(
  files: SecurityFiles,
  broker: Pick<Broker, 'cluster' | 'whenRunning'>,
  { random, isFirstVoter }: { readonly random: Random; isFirstVoter(): boolean },
): Promise<Credentials | undefined> {
  const text = files.find('newAdmin');
  if (text === undefined) return undefined;
  const { onlyIfNoUsers, onlyOnFirstVoter, ...admin } = JSON.parse(text) as NewAdmin;
  const { cluster } = broker;
  await broker.whenRunning();
  const { scramCredentials } = cluster.metadata;
  const wasRemoved = onlyIfNoUsers && scramCredentials.users().length > 0 && scramCredentials.of(admin.user) === undefined;
  // All brokers with the same CA know the first password. A new broker must not make it valid again, not even for a removed mechanism.
  if (wasRemoved || (onlyOnFirstVoter && !isFirstVoter()) || (await hasOtherPassword(scramCredentials, admin.user, admin.password))) {
    files.remove('newAdmin');
    return undefined;
  }
  for (const mechanism of mechanisms) {
    if (cluster.metadata.scramCredentials.get(admin.user, mechanism) !== undefined) continue;
    const salt = markAsSharedPassword(random.bytes(scramSaltBytes));
    const upsertion = await createScramUpsertion({ ...admin, mechanism, iterations: minScramIterations, salt });
    // One request per mechanism, because a request may contain each user only once.
    const { results } = await cluster.send('controller', alterUserScramCredentials, { deletions: [], upsertions: [upsertion] });
    const [result] = results;
    if (result!.errorCode !== 'NONE')
      throw new KafkaError(result!.errorCode, `cannot create the user ${admin.user}: ${result!.errorMessage}`);
  }
  return admin;
}
