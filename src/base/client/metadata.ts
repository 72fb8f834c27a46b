import { hash } from 'node:crypto';
import type { Address } from '#platform';
import { zeroUuid } from '#protocol';
import type { MetadataResponse } from '#protocol/apis/metadata.ts';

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
  readonly isr: readonly number[];
  /** The replicas that a running reassignment is adding. Known only inside a broker, because Metadata responses omit them. */
  readonly addingReplicas?: readonly number[];
}

export interface KnownTopic {
  readonly name: string;
  readonly id: string;
  /** The partitions, indexed by partition number. */
  readonly partitions: readonly KnownPartition[];
}

export interface KnownBroker {
  readonly id: number;
  /** Whether the broker is fenced. Fenced brokers are known only inside a broker, because Metadata responses omit them. */
  readonly fenced: boolean;
  readonly endpoints: readonly Address[];
}

/** The topics and brokers that a client knows. The metadata image of a broker has this shape. */
export interface ClusterMetadata {
  readonly topics: {
    /**
     * Finds a topic by name. Outside a broker, this finds only topics that were refreshed in the last 5 s. Long-running operations must
     * therefore use {@link byId}.
     */
    byName(name: string): KnownTopic | undefined;
    byId(id: string): KnownTopic | undefined;
    /** Sorted by name. */
    all(): readonly KnownTopic[];
  };
  readonly brokers: {
    get(id: number): KnownBroker | undefined;
    /** Sorted by id. */
    all(): readonly KnownBroker[];
  };
}

/** Brokers and topics from one Metadata response. */
export interface MetadataSnapshot {
  readonly brokers: ReadonlyMap<number, Address>;
  readonly topics: ReadonlyMap<string, KnownTopic & { readonly isInternal: boolean }>;
}

type TopicRow = MetadataResponse['topics'][number];

/** Converts a topic of a Metadata response. Brokers may omit partitions that they do not know yet; these get no leader. */
export function toKnownTopic(row: TopicRow): KnownTopic {
  const listed: KnownPartition[] = [];
  for (const { partitionIndex: partition, leaderId: leader, leaderEpoch, replicaNodes: replicas, isrNodes: isr } of row.partitions)
    listed[partition] = { partition, leader, leaderEpoch, replicas, isr };
  const partitions = Array.from(listed, (known, partition) => known ?? { partition, leader: -1, leaderEpoch: -1, replicas: [], isr: [] });
  return { name: row.name!, id: topicIdOf(row), partitions };
}

/**
 * Returns the id of a topic. If the cluster has no topic ids, like Apache Kafka before version 2.8, derives an id from the name. Each topic
 * needs a distinct id, because the client identifies topics by id.
 */
export function topicIdOf({ name, topicId, partitions }: TopicRow): string {
  if (topicId !== zeroUuid || name === null || partitions.length === 0) return topicId;
  return hash('sha256', name, 'buffer').toString('base64url', 0, 16);
}

export function partitionOf(topic: KnownTopic | undefined, index: number): KnownPartition | undefined {
  return topic?.partitions[index];
}

/** Formats a topic-partition as in "orders-0". */
export function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}
