/**
 * Handles tiered topics before a migration to or from Apache Kafka. Their records must be on local disks, because neither system can read
 * the other's tiered storage.
 */

import { applyRecords, configResourceCodes, hasRemoteStorage, type MetadataImage, tieringChangesOfConfigs } from '#metadata';
import { minOffset } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { ClosedLog, PartitionLog } from '#storage';
import { UserError } from '#util';
import type { StoppedCluster } from './stopped-cluster.ts';

/** A replica whose oldest records are only in the bucket. */
export interface TieredReplica extends ClosedLog {
  readonly brokerId: number;
  /** End of the records that are only in the bucket. This equals the local log start offset. */
  readonly endOffset: bigint;
  /** Leader epoch of the record before `endOffset`; -1 if unknown. */
  readonly lastEpoch: number;
}

export interface TieredPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly startOffset: bigint;
  readonly segmentBytes: number;
  readonly replicas: readonly TieredReplica[];
}

export function listTieredTopics(image: MetadataImage): string[] {
  return image.configs.names('topic').filter((topic) => hasRemoteStorage(image, topic));
}

/** Finds the partitions in which a replica lacks old records. Ignores replicas without a log, because they will copy from their leader. */
export function findTieredPartitions(cluster: StoppedCluster): TieredPartition[] {
  return listTieredLogs(cluster).flatMap(({ logs, ...place }) => {
    const { topic, partition, startOffset } = place;
    const lacking = logs.filter(({ log }) => log.segments.localLogStartOffset > startOffset);
    const replicas = lacking.map(({ brokerId, log: { segments } }) => ({
      brokerId,
      topic,
      partition,
      dataDirectory: cluster.quorum.directories.get(brokerId)!,
      endOffset: segments.localLogStartOffset,
      lastEpoch: segments.epochBeforeStart,
    }));
    return lacking.length === 0 ? [] : [{ ...place, segmentBytes: lacking[0]!.log.config.segmentBytes, replicas }];
  });
}

/**
 * Deletes local records below the log start offset in the cluster metadata. A download from the bucket can leave such records, if the log
 * start offset is in the middle of a batch.
 */
export async function applyTieredStarts(cluster: StoppedCluster): Promise<void> {
  for (const { startOffset, logs } of listTieredLogs(cluster))
    for (const { log } of logs) await log.incrementLogStartOffset(minOffset(startOffset, log.highWatermark));
}

/**
 * Returns the metadata records that turn tiered storage off. Apache Kafka does not start if a topic is tiered and no tiered storage plugin
 * is configured.
 */
export function endTiering(image: MetadataImage): MetadataRecord[] {
  const removals = listTieredTopics(image).map(
    (resourceName): MetadataRecord => ({
      name: 'ConfigRecord',
      value: { resourceType: configResourceCodes.topic, resourceName, name: 'remote.storage.enable', value: null },
    }),
  );
  return [...removals, ...tieringChangesOfConfigs(image, applyRecords(removals, {}, image))];
}

/** @throws UserError if Apache Kafka may have moved records to its tiered storage */
export function refuseTieredTopics(image: MetadataImage): void {
  const topics = listTieredTopics(image);
  if (topics.length === 0) return;
  throw new UserError(
    `These topics use tiered storage, and only Apache Kafka can read their remote records: ${topics.join(', ')}. Start Apache Kafka again, and copy the topics: see docs/migration.md. ` +
      'To keep only their local records instead, set remote.storage.enable=false and remote.log.delete.on.disable=true there.',
  );
}

function listTieredLogs({ image, quorum }: StoppedCluster) {
  return image.topics.all().flatMap(({ name: topic, id: topicId, partitions }) =>
    partitions
      .filter(({ tieredLogStartOffset }) => tieredLogStartOffset >= 0n)
      .map(({ partition, tieredLogStartOffset: startOffset, replicas }) => {
        const logs = replicas
          .map((brokerId) => ({ brokerId, log: quorum.logOf(brokerId, topic, partition) }))
          .filter((each): each is { brokerId: number; log: PartitionLog } => each.log?.topicId === topicId);
        return { topic, topicId, partition, startOffset, logs };
      }),
  );
}
