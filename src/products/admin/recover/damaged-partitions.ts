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
   * A damaged range may have held transaction markers. So transactions from `undecidedOffset` up to the range have an unknown outcome.
   * If the operator accepts the loss of the range, the leader may abort those transactions.
   */
  readonly damagedRanges: readonly (OffsetRange & { readonly undecidedOffset: bigint })[];
  /** The replicas that are down. They may have intact copies. */
  readonly downBrokers: readonly number[];
  /** Why the leader has not repaired the ranges. */
  readonly obstacles: readonly string[];
  /**
   * Whether the leader would accept the loss of the damaged ranges. False if it has found intact batches for a repair. Also false while it
   * cannot read from a live replica or from the bucket.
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
