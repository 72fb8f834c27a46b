import { metadataVersionFeature, supportedMetadataVersions } from './image/metadata-versions.ts';

/**
 * Feature for eligible leader replicas (KIP-966). If an ISR shrinks below min.insync.replicas, the replicas that leave it can still become
 * leader.
 */
export const eligibleLeaderReplicasFeature = 'eligible.leader.replicas.version';

/**
 * Feature for transaction protocols. Since level 2, every transaction has its own producer epoch, and partition leaders add partitions to
 * transactions (KIP-890).
 */
export const transactionVersionFeature = 'transaction.version';

/** Feature for consumer group protocols. Level 1 enables the consumer rebalance protocol (KIP-848). */
export const groupVersionFeature = 'group.version';

/** Feature for Kafka Streams. Level 1 enables the streams rebalance protocol (KIP-1071). */
export const streamsVersionFeature = 'streams.version';

/**
 * Feature for share groups (KIP-932), whose requests are rejected while the level is 0. Apache Kafka needs level 2 for dead-letter topics
 * (KIP-1191).
 */
export const shareVersionFeature = 'share.version';

/** Feature for the metadata quorum. Level 1 enables dynamic voters (KIP-853), which are always enabled here. */
export const kraftVersionFeature = 'kraft.version';

export interface SupportedFeature {
  readonly name: string;
  readonly minVersion: number;
  readonly maxVersion: number;
}

/**
 * Features and levels that this version supports, with Kafka's names. Used by ApiVersions, broker registration and UpdateFeatures. A
 * maximum level of 0 means that the feature is not supported.
 */
export const supportedFeatures: readonly SupportedFeature[] = [
  { name: metadataVersionFeature, minVersion: supportedMetadataVersions.min, maxVersion: supportedMetadataVersions.max },
  { name: kraftVersionFeature, minVersion: 0, maxVersion: 1 },
  { name: eligibleLeaderReplicasFeature, minVersion: 0, maxVersion: 1 },
  { name: groupVersionFeature, minVersion: 0, maxVersion: 1 },
  { name: shareVersionFeature, minVersion: 0, maxVersion: 2 },
  { name: streamsVersionFeature, minVersion: 0, maxVersion: 1 },
  { name: transactionVersionFeature, minVersion: 0, maxVersion: 2 },
];
