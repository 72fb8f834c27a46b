/**
 * This broker's replicas of the topic partitions: leaders, followers, ISR changes and high watermarks. ReplicaManager opens and deletes
 * replicas when the metadata changes. The logs are in `storage/`.
 */

export type { FetchPosition } from './fetch-session.ts';
export type { FollowerFetch } from './leader.ts';
export type { LocalLogs } from './local-logs.ts';
export type { LocalPartitions } from './local-partitions.ts';
export { type CommitWait, HandoverError, Partition } from './partition.ts';
export type { CopySources } from './range-repairs.ts';
export type { ReadOptions, ReadResult } from './read-log.ts';
export type { FetcherSettings } from './replica-fetcher.ts';
export { ReplicaManager, type ReplicationPeers } from './replica-manager.ts';
export type { ReplicationThrottle, ThrottleSettings } from './replication-throttle.ts';
export type { TieredStorage } from './tiered-log.ts';
export { TopicTraffic } from './topic-traffic.ts';
export type { TransactionVerification } from './transactional-appends.ts';
export { endOffsetForEpoch, findDivergingEpoch } from './truncation.ts';
export type { ValidatedBatch, ValidatedBytes } from './validated-batch.ts';
