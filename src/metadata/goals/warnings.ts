/** Risks of a cluster that still works. /readyz, `doctor` and the metrics all use these rules. */

import { formatBrokerIds, pluralize } from '#notation';
import { commandLine } from '#platform/command-line.ts';
import type { Layout } from './layout.ts';
import { countPoorlySpread, explainImbalance } from './loads.ts';

export const warningKinds = ['no-spare-voter', 'shared-rack', 'unbalanced', 'backup-stale', 'backup-damaged'] as const;

/** A risk and its fix. The texts contain no topic names. */
export interface ClusterWarning {
  readonly kind: (typeof warningKinds)[number];
  /** Starts in lower case, and does not end with a period. */
  readonly problem: string;
  /** The fix, in complete sentences. */
  readonly advice: string;
}

/** Finds the problems that a balance repairs. */
export function findLayoutWarnings(layout: Layout): ClusterWarning[] {
  const warnings: ClusterWarning[] = [];
  const advice = 'Run `kafka-lite-cluster cluster balance --bootstrap-server=HOST:PORT`.';
  const poorlySpread = countPoorlySpread(layout);
  if (poorlySpread > 0) {
    const problem = `the replicas of ${pluralize(poorlySpread, 'partition')} share a rack, although more racks exist`;
    warnings.push({ kind: 'shared-rack', problem, advice });
  }
  const imbalance = explainImbalance(layout);
  if (imbalance !== undefined) warnings.push({ kind: 'unbalanced', problem: `the cluster is unbalanced: ${imbalance}`, advice });
  return warnings;
}

/** How many more voters can fail without the loss of the majority. Negative if the majority is lost. */
export function countSpareVoters(voters: number, down: number): number {
  return voters - down - (Math.floor(voters / 2) + 1);
}

/** Says how a quorum gets a spare voter again. @param down the voters that are down */
export function adviseOnVoters(down: readonly number[]): string {
  if (down.length === 0)
    return 'Run at least three brokers. If you have them, run `kafka-lite-cluster config set broker default controller.quorum.target.voters=3 --bootstrap-server=HOST:PORT`.';
  const id = down.length === 1 ? down[0]! : 'ID';
  return `Start ${formatBrokerIds(down)}. If a broker will not return, add another one and run \`${commandLine`cluster retire ${id} --bootstrap-server=HOST:PORT`}\`.`;
}

/** Warns if the failure of one voter would stop all metadata changes. That is normal in a cluster of one broker, which gets no warning. */
export function findQuorumWarnings(voters: number, down: readonly number[], brokers: number): ClusterWarning[] {
  if (voters === 0 || (voters === 1 && brokers <= 1) || countSpareVoters(voters, down.length) > 0) return [];
  const cause = down.length === 0 ? `it has ${pluralize(voters, 'voter')}` : `${voters - down.length} of its ${voters} voters are up`;
  return [{ kind: 'no-spare-voter', problem: `the metadata quorum has no spare voter: ${cause}`, advice: adviseOnVoters(down) }];
}
