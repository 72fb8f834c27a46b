import { type Cluster, readMetadata, withRetry } from '#client';
import { KafkaError } from '#protocol';
import { describeLogDirs } from '#protocol/apis/describe-log-dirs.ts';
import type { OffsetRange } from '#storage';
import type { DescribedTopic } from '../describe-topics.ts';
import type { OfflinePartition } from './offline-partition.ts';

/** Describes a partition with damaged offsets that the partition leader has not been able to repair. */
export interface DamagePlan {
  readonly partition: Pick<OfflinePartition, 'topic' | 'topicId' | 'partition' | 'leaderEpoch'>;
  readonly leader: number;
  /**
   * A transaction may start before a damaged range, and its commit or abort marker may be lost in the range. Its outcome is then unknown.
   * The leader may abort such transactions if the operator gives up the range. `undecidedOffset` is where the earliest of them starts.
   */
  readonly damagedRanges: readonly (OffsetRange & { readonly undecidedOffset: bigint })[];
  /** The replicas that are down. They may have intact copies. */
  readonly downBrokers: readonly number[];
  /** Why the leader has not repaired the ranges. */
  readonly obstacles: readonly string[];
  /**
   * Whether the leader would let the operator give up the damaged ranges. It refuses while a repair may still be possible:
   * - The leader has found intact batches, but has not been able to write them yet.
   * - A live replica or the bucket may have intact batches, but the leader cannot read from it.
   */
  readonly canGiveUp: boolean;
  readonly election?: undefined;
}

/** Asks the partition leaders of the given topics which damaged offset ranges their logs have. */
export async function inspectDamagedPartitions(cluster: Cluster, topics: readonly DescribedTopic[]): Promise<DamagePlan[]> {
  const { brokers } = await readMetadata(cluster, []);
  const leaders = new Set(topics.flatMap(({ partitions }) => partitions.map(({ leader }) => leader)).filter((id) => brokers.has(id)));
  const byLeader = new Map(await Promise.all(Array.from(leaders, async (id) => [id, await readDamagedRanges(cluster, id)] as const)));
  return topics.flatMap(({ name: topic, id: topicId, partitions }) =>
    partitions.flatMap(({ partition, leader, leaderEpoch, replicas }) => {
      const found = (byLeader.get(leader) ?? []).filter((range) => range.partition === `${topic}-${partition}`);
      if (found.length === 0) return [];
      return {
        partition: { topic, topicId, partition, leaderEpoch },
        leader,
        damagedRanges: found.map(({ startOffset, endOffset, undecidedOffset }) => ({ startOffset, endOffset, undecidedOffset })),
        downBrokers: replicas.filter((id) => !brokers.has(id)),
        obstacles: [...new Set(found.map(({ cause, remedy, canGiveUp }) => (canGiveUp ? cause : `${cause}. ${remedy}`)))],
        canGiveUp: found.every(({ canGiveUp }) => canGiveUp),
      };
    }),
  );
}

function readDamagedRanges(cluster: Cluster, broker: number) {
  return withRetry(cluster, 'read', async () => {
    const { errorCode, results } = await cluster.send(broker, describeLogDirs, { topics: [] });
    if (errorCode !== 'NONE') throw new KafkaError(errorCode);
    return results.flatMap(({ damagedRanges }) => damagedRanges);
  });
}
