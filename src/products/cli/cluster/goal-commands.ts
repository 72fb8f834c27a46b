import { describeSettings } from '#admin';
import { type Cluster, ClusterWithTimeouts, readMetadata } from '#client';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { parseBrokerId } from '../addresses.ts';
import { withCluster } from '../common/with-cluster.ts';
import type { ExitCode } from '../exit-codes.ts';
import { balanceGoal, retirementGoal } from './goal.ts';
import { type GoalFlags, runGoal } from './run-goal.ts';

const settingsTimeoutMs = 3_000;

/**
 * `cluster retire`: removes running or dead brokers from the cluster. First moves their replicas and their voter roles to other brokers.
 */
export function clusterRetire(idTexts: readonly string[], flags: GoalFlags): Promise<ExitCode> {
  const ids = [...new Set(idTexts.map(parseBrokerId))].sort((a, b) => a - b);
  const run = async (cluster: Cluster) => runGoal(cluster, retirementGoal(ids, await mayHaveCaKey(cluster)), flags);
  return withCluster(flags, run, { usesPrivateApis: true });
}

/** `cluster balance`: spreads replicas, leaders and bytes over the brokers. */
export function clusterBalance(flags: GoalFlags): Promise<ExitCode> {
  return withCluster(flags, (cluster) => runGoal(cluster, balanceGoal, flags), { usesPrivateApis: true });
}

/**
 * Whether a broker may hold the key of the cluster's CA, which is the case if the brokers run with --secure. Also true if the broker
 * settings cannot be read.
 */
export async function mayHaveCaKey(cluster: Cluster): Promise<boolean> {
  try {
    const [id] = (await readMetadata(cluster, [])).brokers.keys();
    if (id === undefined) return true;
    const settings = await describeSettings(new ClusterWithTimeouts(cluster, 0, settingsTimeoutMs), { kind: 'broker', name: `${id}` });
    return settings.some(({ name, value }) => name === 'ssl.keystore.location' && /security[\\/]broker\.pem$/.test(value ?? ''));
  } catch (error) {
    if (error instanceof KafkaError || error instanceof NetworkError) return true;
    throw error;
  }
}
