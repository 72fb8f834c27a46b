import type { Address } from '#platform';
import { type ErrorName, errorSentence, KafkaError } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import type { Cluster } from './cluster.ts';

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

export interface KnownPartition {
  readonly partition: number;
  /** Broker id of the leader, or -1 while there is no leader. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
}

export interface KnownTopic {
  readonly name: string;
  readonly id: string;
  readonly isInternal: boolean;
  /** Partitions of the topic, sorted by number. */
  readonly partitions: readonly KnownPartition[];
}

/** Brokers and topics from one Metadata response. */
export interface ClusterMetadata {
  readonly brokers: ReadonlyMap<number, Address>;
  readonly topics: ReadonlyMap<string, KnownTopic>;
}

/** Errors for a topic that the broker does not know. The topic may still exist if it was created recently. */
const unknownTopicErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'INVALID_TOPIC_EXCEPTION',
]);

/**
 * Requests the brokers and topics of the cluster from any broker. Topics that the broker does not know are omitted.
 * @param names topics to request; null for all topics
 * @throws KafkaError if a topic has another error; NetworkError if no broker responds
 */
export async function readMetadata(cluster: Cluster, names: Iterable<string> | null): Promise<ClusterMetadata> {
  const topics = names === null ? null : [...new Set(names)].map((name) => ({ name }));
  const response = await cluster.send('anyone', metadata, { topics, allowAutoTopicCreation: false });
  const known = new Map<string, KnownTopic>();
  for (const { name, topicId, isInternal, errorCode, partitions } of response.topics) {
    if (name === null || unknownTopicErrors.has(errorCode)) continue;
    if (errorCode !== 'NONE' && errorCode !== 'LEADER_NOT_AVAILABLE')
      throw new KafkaError(errorCode, `no metadata for topic ${name}: ${errorSentence(errorCode)}`);
    const sorted = await cluster.clock.scheduler.map(partitions, ({ partitionIndex, leaderId, leaderEpoch, replicaNodes }) => ({
      partition: partitionIndex,
      leader: leaderId,
      leaderEpoch,
      replicas: replicaNodes,
    }));
    known.set(name, { name, id: topicId, isInternal, partitions: sorted.sort((a, b) => a.partition - b.partition) });
  }
  return { brokers: new Map(response.brokers.map(({ nodeId, host, port }) => [nodeId, { host, port }])), topics: known };
}

/** Finds a partition by its number. The partition number is usually also the array index, but a broker may omit some partitions. */
export function partitionOf(topic: KnownTopic | undefined, index: number): KnownPartition | undefined {
  const expected = topic?.partitions[index];
  return expected?.partition === index ? expected : topic?.partitions.find(({ partition }) => partition === index);
}

/** Formats a topic-partition as in "orders-0". */
export function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}
