import { errorSentence } from '#protocol';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { getOrInsert } from '#util';
import type { Cluster } from './cluster.ts';
import { awaitLeaderResponse, createLeaderLink } from './leader-link.ts';
import { createPartitionError, type PartitionResult, sendToLeaders } from './leaders.ts';
import type { TopicPartition } from './metadata.ts';

/** ListOffsets timestamps that stand for the log end offset and the log start offset. */
export const latestTimestamp = -1n;
export const earliestTimestamp = -2n;

/**
 * Isolation level. It determines which offset ListOffsets returns for the end of the log: the last stable offset with read_committed, the
 * high watermark with read_uncommitted.
 */
export type Isolation = 'read_uncommitted' | 'read_committed';

export function isolationLevelCode(isolation: Isolation): number {
  return isolation === 'read_committed' ? 1 : 0;
}

/** Offset found by ListOffsets, or -1 if all records are older than the timestamp. */
export interface FoundOffset {
  readonly offset: bigint;
  readonly leaderEpoch: number;
}

/**
 * Finds the offsets for timestamps by sending ListOffsets to the partition leaders.
 * @returns the offsets in the order of `partitions`
 */
export function findOffsets(
  cluster: Cluster,
  partitions: readonly (TopicPartition & { readonly timestamp: bigint })[],
  isolation: Isolation = 'read_uncommitted',
): Promise<PartitionResult<FoundOffset>[]> {
  return sendToLeaders(cluster, partitions, async (leader, requests) => {
    const byTopic = new Map<string, { partitionIndex: number; currentLeaderEpoch: number; timestamp: bigint }[]>();
    await cluster.clock.scheduler.map(requests, ({ item, topic: { name }, current }) => {
      getOrInsert(byTopic, name, () => []).push({
        partitionIndex: item.partition,
        currentLeaderEpoch: current.leaderEpoch,
        timestamp: item.timestamp,
      });
    });
    const topics = Array.from(byTopic, ([name, partitions]) => ({ name, partitions }));
    const pending = cluster.send(leader, listOffsets, { replicaId: -1, isolationLevel: isolationLevelCode(isolation), topics });
    // Watch for a leader change in only one partition. That is enough, because a hung broker loses the leadership of all its partitions. No
    // timeout is needed here, because the request has its own.
    const { topic, current } = requests[0]!;
    const link = createLeaderLink(cluster, topic, current.partition);
    const response = await awaitLeaderResponse(link, current, pending, Number.POSITIVE_INFINITY);
    const byName = new Map(
      response.topics.map(({ name, partitions }) => [name, new Map(partitions.map((partition) => [partition.partitionIndex, partition]))]),
    );
    return cluster.clock.scheduler.map(requests, ({ item }) => {
      const found = byName.get(item.topic)?.get(item.partition);
      if (found === undefined) return undefined;
      const { errorCode, offset, leaderEpoch } = found;
      return errorCode === 'NONE'
        ? { value: { offset, leaderEpoch } }
        : createPartitionError(errorCode, item, `broker ${leader} rejected ListOffsets: ${errorSentence(errorCode)}`);
    });
  });
}

/**
 * Finds the start offset or end offset of each partition, or its first offset at or after a timestamp.
 * @returns the offsets in the order of `partitions`
 * @throws KafkaError the first error of a partition
 */
export async function findOffsetsOrThrow(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  timestamp: bigint,
  isolation?: Isolation,
): Promise<FoundOffset[]> {
  const requested = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }));
  return (await findOffsets(cluster, requested, isolation)).map((result) => {
    if ('error' in result) throw result.error;
    return result.value;
  });
}

/**
 * Finds the first offset at or after a timestamp in each partition. If all records of a partition are older, returns its end offset.
 * @throws KafkaError the first error of a partition
 */
export async function findOffsetsAtTime(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  timestampMs: bigint,
  isolation?: Isolation,
): Promise<FoundOffset[]> {
  // Read the end offsets before looking up the timestamp. Otherwise, a record that arrives between the two requests would be skipped.
  const ends = await findOffsetsOrThrow(cluster, partitions, latestTimestamp, isolation);
  // Use 0 for times before 1970, because negative timestamps have special meanings in ListOffsets.
  const found = await findOffsetsOrThrow(cluster, partitions, timestampMs < 0n ? 0n : timestampMs, isolation);
  return found.map((each, index) => (each.offset < 0n ? ends[index]! : each));
}
