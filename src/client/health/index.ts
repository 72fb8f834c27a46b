/** The health of a cluster as a list of findings, for `doctor`. Brokers do not load this folder. */
import { findPeerWarnings } from '../admin/peer-warnings.ts';
import type { Cluster } from '../cluster.ts';
import { backupFindings } from './backup-findings.ts';
import { clusterFindings } from './cluster-findings.ts';
import type { Finding } from './finding.ts';
import { groupFindings } from './group-findings.ts';
import { type BrokerProbes, inspectCluster } from './inspect-cluster.ts';
import { transactionFindings } from './transaction-findings.ts';

export { setAsideFindings } from './disk-findings.ts';
export type { BrokerProbes, Finding };

/** Words the commands that the advice of a finding recommends. */
interface Commands {
  readonly nextStepOf: Parameters<typeof groupFindings>[1];
  readonly abortCommandOf: Parameters<typeof transactionFindings>[1];
}

/** Runs all checks of a cluster. @throws KafkaError, NetworkError if no broker responds */
export async function checkHealth(cluster: Cluster, probes: BrokerProbes, commands: Commands): Promise<Finding[]> {
  const [status, ...others] = await Promise.all([
    inspectCluster(cluster, probes),
    groupFindings(cluster, commands.nextStepOf),
    transactionFindings(cluster, commands.abortCommandOf),
    backupFindings(cluster),
  ]);
  const warnings = status.goals === undefined ? [] : await findPeerWarnings(cluster);
  const peers = warnings.map(({ problem, advice }): Finding => ({ what: 'Peers', level: 'warn', seen: problem, advice }));
  return [...clusterFindings(status), ...peers, ...others.flat()];
}
