/** Inspects partitions without a leader, and finds what an unclean election would lose. */
export { isLive, type LiveReplica, lastEpochOf, type OfflinePartition, type OffsetRange, type Replica } from './offline-partition.ts';
export { type Election, type Evidence, type Loss, type LostTail, type Plan, planRecovery } from './plan.ts';
export { executeRecoveries, type Failures, isElectable, planRecoveries } from './recoveries.ts';
