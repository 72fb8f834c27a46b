import { type Cluster, createRequestError, type KnownPartition } from '#client';
import { type ErrorName, KafkaError } from '#protocol';
import { type DescribeTopicPartitionsResponse, describeTopicPartitions } from '#protocol/apis/describe-topic-partitions.ts';
import { type MetadataResponse, metadata } from '#protocol/apis/metadata.ts';
import { ascending } from '#text';
import { getOrInsert } from '#util';

/** The state of one partition, as reported by the cluster. */
export interface DescribedPartition extends Omit<KnownPartition, 'addingReplicas'> {
  /** Eligible leader replicas (KIP-966). null if the cluster does not report them. */
  readonly elr: readonly number[] | null;
  readonly lastKnownElr: readonly number[] | null;
  readonly offlineReplicas: readonly number[];
}

export interface DescribedTopic {
  readonly name: string;
  readonly id: string;
  readonly partitions: readonly DescribedPartition[];
}

const partitionsPerPage = 2000;

/** Lists the names of all topics, sorted. */
export async function listTopicNames(cluster: Cluster): Promise<string[]> {
  const { topics } = await cluster.send('anyone', metadata, { topics: null, allowAutoTopicCreation: false });
  return topics.map(({ name }) => name ?? '').sort(ascending);
}

/**
 * Describes the topics with these names, or all topics if `names` is empty. Omits topics that do not exist, and sorts the others by name.
 * @throws KafkaError if a topic cannot be described
 */
export async function describeTopics(cluster: Cluster, names: readonly string[]): Promise<DescribedTopic[]> {
  try {
    return await describeInPages(cluster, names);
  } catch (error) {
    if (!(error instanceof KafkaError) || error.errorName !== 'UNSUPPORTED_VERSION') throw error;
    return describeFromMetadata(cluster, names);
  }
}

/** Describes topics with DescribeTopicPartitions. The partitions of a topic may be spread over several response pages. */
async function describeInPages(cluster: Cluster, names: readonly string[]): Promise<DescribedTopic[]> {
  const topicsByName = new Map<string, { name: string; id: string; partitions: DescribedPartition[] }>();
  const topics = names.map((name) => ({ name }));
  let cursor: DescribeTopicPartitionsResponse['nextCursor'] = null;
  do {
    const page: DescribeTopicPartitionsResponse = await cluster.send('anyone', describeTopicPartitions, {
      topics,
      responsePartitionLimit: partitionsPerPage,
      cursor,
    });
    for (const { name, topicId, errorCode, partitions } of page.topics) {
      if (name === null || !topicExists(name, errorCode)) continue;
      const topic = getOrInsert(topicsByName, name, () => ({ name, id: topicId, partitions: [] }));
      topic.partitions.push(
        ...partitions.map((partition) => ({
          ...toDescribedPartition(partition),
          elr: partition.eligibleLeaderReplicas,
          lastKnownElr: partition.lastKnownElr,
        })),
      );
    }
    cursor = page.nextCursor;
  } while (cursor !== null);
  return sortTopics([...topicsByName.values()]);
}

/** Describes topics with Metadata, for clusters without DescribeTopicPartitions (KIP-966). */
async function describeFromMetadata(cluster: Cluster, names: readonly string[]): Promise<DescribedTopic[]> {
  const topics = names.length === 0 ? null : names.map((name) => ({ name }));
  const response = await cluster.send('anyone', metadata, { topics, allowAutoTopicCreation: false });
  return sortTopics(
    response.topics
      .filter(({ name, errorCode }) => topicExists(name ?? '', errorCode))
      .map(({ name, topicId, partitions }) => ({
        name: name ?? '',
        id: topicId,
        partitions: partitions.map((partition) => ({ ...toDescribedPartition(partition), elr: null, lastKnownElr: null })),
      })),
  );
}

type PartitionResponse =
  DescribeTopicPartitionsResponse['topics'][number]['partitions'][number] | MetadataResponse['topics'][number]['partitions'][number];

function toDescribedPartition({
  partitionIndex,
  leaderId,
  leaderEpoch,
  replicaNodes,
  isrNodes,
  offlineReplicas,
}: PartitionResponse): Omit<DescribedPartition, 'elr' | 'lastKnownElr'> {
  return { partition: partitionIndex, leader: leaderId, leaderEpoch, replicas: replicaNodes, isr: isrNodes, offlineReplicas };
}

/** Determines from the error code of a response whether the topic exists. @throws KafkaError for any other error */
function topicExists(name: string, errorCode: ErrorName): boolean {
  if (errorCode === 'UNKNOWN_TOPIC_OR_PARTITION' || errorCode === 'INVALID_TOPIC_EXCEPTION') return false;
  if (errorCode !== 'NONE' && errorCode !== 'LEADER_NOT_AVAILABLE') throw createRequestError(`topic ${name}`, errorCode);
  return true;
}

function sortTopics(topics: DescribedTopic[]): DescribedTopic[] {
  const byIndex = (a: DescribedPartition, b: DescribedPartition) => a.partition - b.partition;
  return topics.map((topic) => ({ ...topic, partitions: [...topic.partitions].sort(byIndex) })).sort((a, b) => ascending(a.name, b.name));
}
