import type { Cluster } from '#client';
import type { ErrorName } from '#protocol';
import { giveUpRange } from '#protocol/extensions/damaged-ranges.ts';
import { electDesignatedLeaders, salvageReplica } from '#protocol/extensions/offline-partitions.ts';
import type { DescribedTopic } from '../describe-topics.ts';
import { type DamagePlan, inspectDamagedPartitions } from './damaged-partitions.ts';
import { inspectOfflinePartitions, logScanTimeoutMs, partitionsPerRequest } from './inspect.ts';
import { type Election, type Plan, planRecovery } from './plan.ts';

/** What to do with a partition without a leader, or with the damaged ranges of a leader. */
export type Recovery = Plan | DamagePlan;
type ElectablePlan = Plan & { readonly election: Election };
type Outcome = { readonly errorCode: ErrorName; readonly errorMessage: string | null };
/** Why plans were not carried out. */
export type Failures = Map<Recovery, Outcome | 'no replica'>;

/**
 * Finds what `topic recover` would do for these topics. Changes nothing. @param broker the broker whose replica to elect; by default the
 * best replica
 */
export async function planRecoveries(cluster: Cluster, topics: readonly DescribedTopic[], broker?: number): Promise<Recovery[]> {
  const offline = await inspectOfflinePartitions(cluster, topics);
  return [...offline.map((partition) => planRecovery(partition, broker)), ...(await inspectDamagedPartitions(cluster, topics))];
}

export function isDamagePlan(plan: Recovery): plan is DamagePlan {
  return 'damagedRanges' in plan;
}

export function isElectable(plan: Recovery): plan is ElectablePlan {
  return plan.election !== undefined;
}

/** Runs the planned unclean elections, and accepts the loss of the damaged ranges in the plans. Both actions can lose records. */
export async function executeRecoveries(cluster: Cluster, plans: readonly Recovery[]): Promise<Failures> {
  const failures: Failures = new Map(plans.filter((plan) => !isElectable(plan) && !isDamagePlan(plan)).map((plan) => [plan, 'no replica']));
  const check = (plan: Recovery, outcome: Outcome) => {
    if (outcome.errorCode !== 'NONE') failures.set(plan, outcome);
  };
  for (const plan of plans.filter(isElectable)) {
    const { broker, state, logEndOffset, damagedRanges } = plan.election.replica;
    if (state !== 'corrupt') continue;
    const request = { ...plan.partition, logEndOffset, damagedRanges };
    check(plan, await cluster.send(broker, salvageReplica, request, { timeoutMs: logScanTimeoutMs }));
  }
  const remaining = plans.filter(isElectable).filter((plan) => !failures.has(plan));
  while (remaining.length > 0) {
    const batch = remaining.splice(0, partitionsPerRequest);
    const partitions = batch.map(({ partition, election: { replica } }) => ({
      ...partition,
      leaderId: replica.broker,
      brokerEpoch: replica.brokerEpoch,
    }));
    const response = await cluster.send('controller', electDesignatedLeaders, { partitions });
    for (const [index, plan] of batch.entries()) check(plan, response.partitions[index] ?? response);
  }
  for (const plan of plans.filter(isDamagePlan)) {
    for (const range of plan.damagedRanges) {
      check(plan, await cluster.send(plan.leader, giveUpRange, { ...plan.partition, ...range }, { timeoutMs: logScanTimeoutMs }));
      if (failures.has(plan)) break;
    }
  }
  return failures;
}
