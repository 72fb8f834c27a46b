/** `topic recover`: brings back partitions without a leader, and gives up damaged offsets without a copy. */
export type { DamagePlan } from './damaged-partitions.ts';
export { isLive, type LiveReplica, lastEpochOf, type OfflinePartition, type Replica } from './offline-partition.ts';
export { type Election, type Evidence, type Loss, type LostTail, type Plan, planRecovery } from './plan.ts';
export { executeRecoveries, type Failures, isDamagePlan, isElectable, planRecoveries, type Recovery } from './recoveries.ts';
