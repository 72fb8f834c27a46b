import { isUnderReplicated, type PartitionImage, type TopicImage } from '#metadata';
import type { Partition } from '#replication';
import { defineGauge } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const partitionLabels = ['topic', 'partition'];

const highWatermark = defineGauge(
  'kafka_topic_partition_current_offset',
  'leader',
  partitionLabels,
  'High watermark, as shown by kafka-get-offsets.',
);
const logStartOffset = defineGauge('kafka_topic_partition_oldest_offset', 'leader', partitionLabels, 'Log start offset.');
const isrSize = defineGauge('kafka_topic_partition_in_sync_replica', 'leader', partitionLabels, 'Number of in-sync replicas.');
const leaderId = defineGauge('kafka_topic_partition_leader', 'leader', partitionLabels, 'Broker id of the leader; -1 if there is none.');
const hasPreferredLeader = defineGauge(
  'kafka_topic_partition_leader_is_preferred',
  'leader',
  partitionLabels,
  '1 if the preferred replica is the leader, else 0.',
);
const replicaCount = defineGauge('kafka_topic_partition_replicas', 'leader', partitionLabels, 'Number of replicas.');
const underReplicatedPartition = defineGauge(
  'kafka_topic_partition_under_replicated_partition',
  'leader',
  partitionLabels,
  '1 if a replica is not in sync, else 0.',
);
const underReplicatedForJmx = defineGauge(
  'kafka_cluster_partition_underreplicated',
  'leader',
  partitionLabels,
  'Same as kafka_topic_partition_under_replicated_partition, with the name of JMX exporters.',
);
const underMinIsr = defineGauge(
  'kafka_cluster_partition_underminisr',
  'leader',
  partitionLabels,
  '1 if the ISR is smaller than min.insync.replicas, so that writes fail; else 0.',
);
const atMinIsr = defineGauge(
  'kafka_cluster_partition_atminisr',
  'leader',
  partitionLabels,
  '1 if the size of the ISR equals min.insync.replicas, so that losing another replica would stop writes; else 0.',
);

/**
 * Metrics per partition, reported by the partition leader. For a partition without a leader, the controller reports all of these metrics
 * except the offsets.
 */
export function partitionCollector(): Collector {
  return {
    title: 'Partitions',
    metrics: [
      highWatermark,
      logStartOffset,
      isrSize,
      leaderId,
      hasPreferredLeader,
      replicaCount,
      underReplicatedPartition,
      underReplicatedForJmx,
      underMinIsr,
      atMinIsr,
    ],
    collect: collectPartitionMetrics,
  };
}

async function collectPartitionMetrics(scrape: ScrapeContext): Promise<void> {
  if (!scrape.includesPartitions) return;
  const { image, nodeId, controller, partitions } = scrape.telemetry.services;
  for (const topic of image.topics.all()) {
    for (const partition of topic.partitions) {
      if (partition.leader === nodeId) {
        reportReplicas(scrape, topic, partition);
        reportOffsets(scrape, topic, partition, partitions.replica(topic.name, partition.partition));
      } else if (partition.leader < 0 && controller.isActive) reportReplicas(scrape, topic, partition);
      await scrape.scheduler.pause();
    }
  }
}

function reportReplicas({ samples, telemetry }: ScrapeContext, topic: TopicImage, partition: PartitionImage): void {
  const { configs, image } = telemetry.services;
  const labels = [topic.name, partition.partition] as const;
  const minIsr = configs.minInsyncReplicas(image, topic.name, partition.partition);
  const underReplicated = isUnderReplicated(partition) ? 1 : 0;
  samples.set(isrSize, partition.isr.length, ...labels);
  samples.set(leaderId, partition.leader, ...labels);
  samples.set(hasPreferredLeader, partition.leader === partition.replicas[0] ? 1 : 0, ...labels);
  samples.set(replicaCount, partition.replicas.length, ...labels);
  samples.set(underReplicatedPartition, underReplicated, ...labels);
  samples.set(underReplicatedForJmx, underReplicated, ...labels);
  samples.set(underMinIsr, partition.isr.length < minIsr ? 1 : 0, ...labels);
  samples.set(atMinIsr, partition.isr.length === minIsr ? 1 : 0, ...labels);
}

/**
 * Reports the high watermark and log start offset of a partition. A new leader reports neither offset until it knows the latest high
 * watermark. Otherwise, the high watermark metric would decrease for a moment after a leader election.
 */
function reportOffsets(
  { samples }: ScrapeContext,
  { id, name }: TopicImage,
  { partition: index }: PartitionImage,
  partition: Partition | undefined,
): void {
  if (partition?.topicId !== id || partition.leader === undefined || partition.mayHaveOldHighWatermark) return;
  samples.set(highWatermark, partition.highWatermark, name, index);
  samples.set(logStartOffset, partition.logStartOffset, name, index);
}
