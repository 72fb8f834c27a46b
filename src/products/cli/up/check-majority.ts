import type { Disk } from '#platform';
import { CliError, UsageError } from '../cli-error.ts';
import { idsWithData, nameBrokers } from '../data-directories.ts';
import type { ClusterPlan } from './up-options.ts';

/**
 * Checks that the brokers that `up` will start are a majority of the existing cluster's voters. Otherwise they would wait forever for the
 * other voters.
 * @throws UsageError if --count is too low; CliError if the data of too many voters is missing
 */
export async function checkMajority({ brokers, dataDirectory }: Pick<ClusterPlan, 'brokers' | 'dataDirectory'>, disk: Disk): Promise<void> {
  if (dataDirectory === undefined) return;
  const started = brokers.filter(({ hasData }) => hasData);
  const ids = idsWithData(disk, dataDirectory);
  // Skip the check in the usual case that the same brokers start again. This avoids loading the Raft code and reading the metadata logs.
  if (ids.length === 0 || (started.length === ids.length && started.length === brokers.length)) return;
  const { readStoredVoters } = await import('#raft');
  // If none of the brokers to start has data, read the voter sets of the other brokers. The brokers to start may have been retired and
  // their data deleted. Started alone, they would form a second cluster.
  const known = started.length > 0 ? started.map(({ id }) => id) : ids;
  const stored = await Promise.all(known.map((id) => readStoredVoters(disk, `${dataDirectory}/${id}`)));
  const isMajority = (voters: readonly number[], ids: readonly number[]) =>
    voters.filter((id) => ids.includes(id)).length * 2 > voters.length;
  const startedIds = started.map(({ id }) => id);
  // Accept the brokers if they are a majority in at least one of the stored voter sets. A broker that stopped earlier than the others may
  // have stored an outdated set.
  if (stored.some((voters) => voters === undefined || isMajority(voters, startedIds))) return;
  const [voters] = stored;
  if (voters === undefined) return;

  const needed = `the cluster needs at least ${Math.floor(voters.length / 2) + 1} of its voters (${nameBrokers(voters)})`;
  if (isMajority(voters, ids))
    throw new UsageError(
      '--count',
      brokers.length,
      `${needed}, whose data is in ${dataDirectory}`,
      `Use --count=${Math.max(...ids)}, or another --data for a new cluster`,
    );
  const lost = voters.filter((id) => !ids.includes(id));
  throw new CliError(
    `${dataDirectory} lacks the data of ${nameBrokers(lost)}, but ${needed}. Restore the missing directories from a copy, or see "kafka-lite-cluster quorum recover --help".`,
  );
}
