import { type Cluster, type KnownPartition, type MetadataSnapshot, nameOf, readMetadata, type TopicPartition } from '#client';
import { sleep } from '#platform';
import { alterPartitionReassignments } from '#protocol/apis/alter-partition-reassignments.ts';
import { CliError } from '../cli-error.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';

const pollIntervalMs = 500;

/** A partition with its new replicas. */
export interface Reassignment extends TopicPartition {
  readonly replicas: readonly number[];
}

/** Returns the partitions that have a replica on a broker. */
export function partitionsOn(broker: number, { topics }: Pick<MetadataSnapshot, 'topics'>): (TopicPartition & KnownPartition)[] {
  return [...topics.values()].flatMap(({ name, partitions }) =>
    partitions.filter(({ replicas }) => replicas.includes(broker)).map((partition) => ({ ...partition, topic: name })),
  );
}

/**
 * Moves all replicas of a broker to other brokers, and waits until the reassignment is complete.
 * @throws CliError if a partition has no leader to copy from, or if the controller rejects the reassignment
 */
export async function moveReplicas(cluster: Cluster, broker: number): Promise<void> {
  const topics = new Map<string, { partitionIndex: number; replicas: number[] }[]>();
  for (const { topic, partition, replicas } of planReassignments(broker, await readMetadata(cluster, null))) {
    const partitions = topics.get(topic) ?? [];
    partitions.push({ partitionIndex: partition, replicas: [...replicas] });
    topics.set(topic, partitions);
  }
  const request = { topics: [...topics].map(([name, partitions]) => ({ name, partitions })) };
  const response = await cluster.send('controller', alterPartitionReassignments, request);
  if (response.errorCode !== 'NONE') throw kafkaErrorAsCliError(undefined, response.errorCode, response.errorMessage);
  for (const { name, partitions } of response.responses)
    for (const { partitionIndex, errorCode, errorMessage } of partitions)
      if (errorCode !== 'NONE') throw kafkaErrorAsCliError(nameOf({ topic: name, partition: partitionIndex }), errorCode, errorMessage);
  while (partitionsOn(broker, await readMetadata(cluster, null)).length > 0) await sleep(cluster.clock, pollIntervalMs);
}

/**
 * Plans to move each replica of a broker to the broker with the fewest replicas. If all other brokers already have a replica of the
 * partition, its replication factor decreases by one.
 * @throws CliError if a partition has no leader, or if its last replica would be lost
 */
export function planReassignments(broker: number, metadata: Pick<MetadataSnapshot, 'brokers' | 'topics'>): Reassignment[] {
  const partitions = partitionsOn(broker, metadata);
  const leaderless = partitions.find(({ leader }) => leader < 0);
  if (leaderless !== undefined)
    throw new CliError(
      `${nameOf(leaderless)} has no leader, so its records cannot be copied. Start broker ${broker} again and run this command while it is running. If its disk is lost, run \`kafka-lite-cluster topic recover\`.`,
    );
  const targets = [...metadata.brokers.keys()].filter((id) => id !== broker).sort((a, b) => a - b);
  const replicaCounts = new Map(targets.map((id) => [id, partitionsOn(id, metadata).length]));
  return partitions.map(({ topic, partition, replicas }) => {
    const [target] = targets.filter((id) => !replicas.includes(id)).sort((a, b) => replicaCounts.get(a)! - replicaCounts.get(b)!);
    if (target !== undefined) replicaCounts.set(target, replicaCounts.get(target)! + 1);
    const remaining = replicas.flatMap((id) => (id !== broker ? [id] : target === undefined ? [] : [target]));
    if (remaining.length === 0) throw new CliError(`There is no other broker for ${nameOf({ topic, partition })}. Start one first.`);
    return { topic, partition, replicas: remaining };
  });
}
