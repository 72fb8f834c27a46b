import { describeBrokers } from '#admin';
import { readQuorum } from '#client';
import { parseNodeId } from '../addresses.ts';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';

export interface CheckShrinkFlags extends AdminFlags {
  from: string;
  to: string;
}

/**
 * `cluster check-shrink`: the Helm chart's hook. Fails if the cluster still has a broker with an id of `--to` or higher. If the cluster
 * does not respond and the upgrade removes no pods, the check passes, because the upgrade may fix the outage.
 */
export async function checkShrink(flags: CheckShrinkFlags): Promise<ExitCode> {
  const [from, to] = [parseNodeId('--from', flags.from), parseNodeId('--to', flags.to)];
  const removesPods = to < from;
  const members = await (from === 0 ? [] : readMembers(flags, removesPods).catch((error: unknown) => handleNoAnswer(error, removesPods)));
  const removed = [...new Set(members)].filter((id) => id >= to).sort((a, b) => a - b);
  if (removed.length > 0) {
    const fix = to === 0 ? 'To remove the whole cluster, add --no-hooks' : `Run \`cluster retire ${removed.join(' ')}\` first`;
    throw new CliError(`replicas=${to} would remove brokers that are not retired: ${removed.join(', ')}. ${fix}.`);
  }
  print(flags.json ? `${JSON.stringify({ from, to })}\n` : `replicas=${to} removes no member of the cluster.\n`);
  return exitCodes.ok;
}

/**
 * Returns the ids of the members whose pods must not be removed. Running brokers are always included, because `kubectl scale` may have
 * added pods that `--from` does not count.
 */
function readMembers(flags: AdminFlags, removesPods: boolean): Promise<number[]> {
  return withCluster(flags, async (cluster) => {
    // This request fails if there is no controller. That is intended, because the list of brokers could be stale without a controller.
    const voters = removesPods ? (await readQuorum(cluster)).currentVoters.map(({ replicaId }) => replicaId) : [];
    const { brokers } = await describeBrokers(cluster);
    return [...voters, ...brokers.filter(({ isFenced }) => removesPods || !isFenced).map(({ brokerId }) => brokerId)];
  });
}

function handleNoAnswer(error: unknown, removesPods: boolean): [] {
  if (!(error instanceof CliError)) throw error;
  const problem = `Cannot check that the brokers to remove are retired: ${error.message}`;
  if (removesPods) throw new CliError(problem, error.exitCode, { cause: error });
  printNotice(`note: the cluster did not answer, but no pod is removed: ${error.message}`);
  return [];
}
