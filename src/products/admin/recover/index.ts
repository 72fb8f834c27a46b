/**
 * `topic recover`: brings partitions without a leader back online. Also accepts the loss of damaged records if no replica has an intact
 * copy.
 */
export type { DamagePlan } from './damaged-partitions.ts';
export { isLive, type LiveReplica, lastEpochOf, type OfflinePartition, type Replica } from './offline-partition.ts';
export { type Election, type Evidence, type Loss, type LostTail, type Plan, planRecovery } from './plan.ts';
export { executeRecoveries, type Failures, isDamagePlan, isElectable, planRecoveries, type Recovery } from './recoveries.ts';
