import { alterSettings } from '#client';
import type { DescribedTopic } from '#init';
import type { TopicImage } from '#metadata';
import { KafkaError } from '#protocol';
import type { Partition } from '#replication';
import { getOrInsert } from '#util';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';
import { retryUntil } from '../waits/wait-until.ts';

const deletionTimeoutMs = 5_000;

/** The brokers and their metadata. For a loop over many topics, read these getters of the cluster only once. */
export type ClusterState = Pick<DirectCluster, 'image' | 'reachableBrokers'>;

/**
 * The topics that the last reset has only emptied, because clients still use them. A lagging consumer may fetch an offset that the reset
 * has deleted. The brokers then skip the deleted range without an error, as after a compaction. With OFFSET_OUT_OF_RANGE, the consumer
 * would stop, or jump to the end and miss the next test's first records.
 */
export class EmptiedTopics {
  /**
   * Names of the emptied topics that are not listed in the cluster's options. A test may create these topics again, even though they still
   * exist.
   */
  undeclared = new Set<string>();
  /** The offsets at which the current test's records start, by topic id and partition. */
  readonly #firstOffsets = new Map<string, bigint[]>();

  /** The offset at which the current test's records start. */
  readonly firstOffsetOf = (topicId: string, partition: number): bigint => this.#firstOffsets.get(topicId)?.[partition] ?? 0n;

  /**
   * Deletes all records of these topics, even if the topics are compacted. Also stops tracking previously emptied topics that are not in
   * `topics`.
   * @throws TimeoutError
   */
  async empty(cluster: DirectCluster, topics: readonly TopicImage[]): Promise<void> {
    for (const id of this.#firstOffsets.keys()) if (!topics.some((topic) => topic.id === id)) this.#firstOffsets.delete(id);
    await Promise.all(topics.flatMap((topic) => topic.partitions.map((_, index) => this.#emptyPartition(cluster, topic, index))));
  }

  #emptyPartition(cluster: DirectCluster, { name, id }: TopicImage, index: number): Promise<unknown> {
    const firstOffsets = getOrInsert(this.#firstOffsets, id, () => []);
    let endOffset: bigint | undefined;
    return retryUntil(cluster.clock, `emptying ${name}-${index}`, async () => {
      const partition = leaderOf(cluster, name, index);
      // Delete up to the log end offset, because the last test may have written records above the high watermark. The deletion is retried
      // until those records are committed.
      if (endOffset === undefined || endOffset > partition.log.logEndOffset) endOffset = partition.log.logEndOffset;
      if (endOffset > partition.highWatermark) return `only ${partition.highWatermark} of ${endOffset} records are committed`;
      firstOffsets[index] = endOffset;
      return { found: await partition.deleteRecordsBefore(endOffset, deletionTimeoutMs, { evenIfCompacted: true }) };
    });
  }
}

/**
 * Whether an existing topic has the partitions and replicas that a topic description requires. If so, the topic need not be created again.
 */
export function hasShapeOf({ partitions: existing }: TopicImage, { partitions, replicationFactor }: DescribedTopic): boolean {
  const replicas = existing[0]!.replicas.length;
  return (partitions ?? existing.length) === existing.length && (replicationFactor ?? replicas) === replicas;
}

/** Returns the names of the configs in which a topic differs from its description. */
export function changedConfigs(cluster: ClusterState, { name, configs }: DescribedTopic): string[] {
  const current = cluster.image.configs.of('topic', name);
  return [...current.keys(), ...configs.keys()].filter((config) => current.get(config) !== configs.get(config));
}

/** Gives an existing topic exactly the configs of its description. @throws KafkaError */
export async function restoreConfigs(cluster: DirectCluster, topic: DescribedTopic): Promise<void> {
  const { name, configs } = topic;
  const changed = changedConfigs(cluster, topic);
  if (changed.length > 0)
    await alterSettings(
      cluster,
      { kind: 'topic', name },
      Object.fromEntries(changed.map((config) => [config, configs.get(config) ?? null])),
    );
}

/** Whether a partition is known to have no records. */
export function isEmpty(cluster: DirectCluster, topic: string, index: number): boolean {
  const log = findLog(cluster, topic, index);
  return log !== undefined && log.logStartOffset === log.logEndOffset;
}

/** Returns the leader's log of a partition; undefined if the partition has no reachable leader. */
export function findLog(cluster: ClusterState, topic: string, index: number): Partition['log'] | undefined {
  try {
    return leaderOf(cluster, topic, index).log;
  } catch (error) {
    if (error instanceof KafkaError) return undefined;
    throw error;
  }
}

/** @throws KafkaError if the partition has no reachable leader */
export function leaderOf(cluster: ClusterState, topic: string, index: number): Partition {
  const leader = cluster.image.topics.byName(topic)?.partitions[index]?.leader;
  const broker = cluster.reachableBrokers.find(({ id }) => id === leader)?.broker;
  if (broker === undefined) throw new KafkaError('LEADER_NOT_AVAILABLE', `${topic}-${index} has no leader`);
  return broker.partitions.leader(topic, index);
}
