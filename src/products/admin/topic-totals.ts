import { type Cluster, ClusterWithTimeouts, readPartitionSizes, type Shortening, type TopicSize } from '#client';
import { findShortest } from '#text';
import { type OffsetBounds, readOffsetBounds } from './list-topics.ts';

/** Timeout for a broker's response. A hung broker delays a listing by this time, and the totals of its partitions are then unknown. */
const brokerTimeoutMs = 5_000;

/** The offsets and the size of a partition. */
export interface PartitionTotals extends OffsetBounds {
  /** Size on disk of the largest replica. Null if the client lacks the DESCRIBE permission on the cluster, or if no replica is online. */
  readonly bytes: bigint | null;
  readonly shortenings: readonly Shortening[];
}

/** Sums over the partitions of a topic. A sum is null if a part of it is unknown. */
export interface TopicTotals {
  /**
   * The number of offsets from the earliest to the latest offset. Includes transaction markers, and records that compaction has removed.
   */
  readonly records: bigint | null;
  readonly latestOffsetSum: bigint | null;
  readonly bytes: bigint | null;
  /** Set if log.retention.total.size has shortened the topic: the replica with the shortest history. */
  readonly shortened?: Shortening;
}

/** Requests the offsets and sizes of all partitions of topics, by topic and partition. Does not wait for partitions without a leader. */
export async function readPartitionTotals(cluster: Cluster, topics: readonly TopicSize[]): Promise<Map<string, PartitionTotals[]>> {
  if (topics.length === 0) return new Map();
  const impatient = new ClusterWithTimeouts(cluster, Math.min(cluster.retryTimeoutMs, brokerTimeoutMs));
  const [bounds, sizes] = await Promise.all([readOffsetBounds(impatient, topics), readPartitionSizes(impatient, topics)]);
  return new Map(
    [...bounds].map(([name, partitions]) => [
      name,
      partitions.map((offsets, partition) => ({ ...offsets, ...(sizes?.get(name)?.get(partition) ?? { bytes: null, shortenings: [] }) })),
    ]),
  );
}

/** Adds up the totals of the partitions of a topic. */
export function sumTotals(partitions: readonly PartitionTotals[]): TopicTotals {
  const sum = (part: (partition: PartitionTotals) => bigint | null) =>
    partitions.map(part).reduce((total, each) => (total === null || each === null ? null : total + each), 0n);
  const sums = { records: sum(countRecords), latestOffsetSum: sum(({ latest }) => latest), bytes: sum(({ bytes }) => bytes) };
  const shortened = findShortest(partitions.flatMap(({ shortenings }) => shortenings));
  return { ...sums, ...(shortened && { shortened }) };
}

/** The number of offsets in a partition. Null while it has no leader. */
export function countRecords({ earliest, latest }: OffsetBounds): bigint | null {
  return earliest === null || latest === null ? null : latest - earliest;
}
