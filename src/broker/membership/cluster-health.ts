import { areAllDirectoriesCordoned, isUnderReplicated, type MetadataImage, type PartitionImage, replicationFactorOf } from '#metadata';
import { formatBrokerIds } from '#notation';
import { getOrInsert } from '#platform';

/** Partitions that have the same problem: their number, and the names of the first few. */
export interface AffectedPartitions {
  count: number;
  readonly first: string[];
}

/** Problems of the cluster according to the metadata of one broker. */
export interface ClusterHealth {
  /** Describes all problems; undefined if the cluster is healthy. The text does not end with a period. */
  readonly trouble: string | undefined;
  readonly brokersOutOfService: readonly number[];
  readonly partitionsWithoutLeader: number;
  /** Partitions that have a leader but fewer in-sync replicas than min.insync.replicas. */
  readonly partitionsBelowMinIsr: number;
  readonly partitionsUnderReplicated: number;
}

const maxListedPartitions = 3;

/**
 * Checks all brokers and partitions for problems.
 * @param problems descriptions of other problems, such as a full disk, to report first
 */
export function checkClusterHealth(
  image: MetadataImage,
  minInsyncReplicas: (topic: string, partition: number) => number,
  problems: readonly string[],
): ClusterHealth {
  const leaderless: AffectedPartitions = { count: 0, first: [] };
  const belowMin: AffectedPartitions = { count: 0, first: [] };
  let partitionsUnderReplicated = 0;
  for (const topic of image.topics.all()) {
    /** min.insync.replicas by replication factor. It would take long to parse the setting for each partition. */
    const minimums = new Map<number, number>();
    const minimumOf = (partition: PartitionImage) => {
      const replicationFactor = replicationFactorOf(partition);
      return getOrInsert(minimums, replicationFactor, () => minInsyncReplicas(topic.name, partition.partition));
    };
    for (const each of topic.partitions) {
      const { partition, leader, isr, replicas } = each;
      if (isUnderReplicated(each)) partitionsUnderReplicated++;
      if (leader < 0) addPartition(leaderless, topic.name, partition);
      else if (isr.length < replicas.length && isr.length < minimumOf(each)) addPartition(belowMin, topic.name, partition);
    }
  }
  const brokersOutOfService = image.brokers
    .all()
    .filter(({ fenced }) => fenced)
    .map(({ id }) => id);
  const brokersWithFullDisk = image.brokers
    .all()
    .filter(areAllDirectoriesCordoned)
    .map(({ id }) => id);
  const slow = image.brokers.all().find(({ hasSlowDisk }) => hasSlowDisk);
  const parts = [
    ...problems,
    ...(brokersOutOfService.length === 0 ? [] : [describeFencedBrokers(brokersOutOfService)]),
    ...(brokersWithFullDisk.length === 0 ? [] : [describeFullDisks(brokersWithFullDisk)]),
    ...(slow === undefined ? [] : [`broker ${slow.id} has a slow disk, so other brokers take over where they can`]),
    ...describeAffectedPartitions(leaderless, 'no leader').map((text) => `${text}: "topic recover" shows the ways back`),
    ...describeAffectedPartitions(belowMin, 'fewer replicas in sync than min.insync.replicas'),
    ...(partitionsUnderReplicated === 0 ? [] : [`${countPartitions(partitionsUnderReplicated)} out-of-sync replicas`]),
  ];
  return {
    trouble: parts.length === 0 ? undefined : parts.join('; '),
    brokersOutOfService,
    partitionsWithoutLeader: leaderless.count,
    partitionsBelowMinIsr: belowMin.count,
    partitionsUnderReplicated,
  };
}

/** Counts a partition, and keeps its name if it is among the first ones. */
export function addPartition(partitions: AffectedPartitions, topic: string, partition: number): void {
  partitions.count++;
  if (partitions.first.length < maxListedPartitions) partitions.first.push(`${topic}-${partition}`);
}

function describeAffectedPartitions({ count, first }: AffectedPartitions, what: string): string[] {
  if (count === 0) return [];
  return [`${countPartitions(count)} ${what} (${first.join(', ')}${count > first.length ? ', ...' : ''})`];
}

function countPartitions(partitions: number): string {
  return partitions === 1 ? '1 partition has' : `${partitions} partitions have`;
}

function describeFencedBrokers(ids: readonly number[]): string {
  return `${formatBrokerIds(ids)} ${ids.length === 1 ? 'is' : 'are'} fenced`;
}

function describeFullDisks(ids: readonly number[]): string {
  return `${formatBrokerIds(ids)} ${ids.length === 1 ? 'rejects new records because its disk is' : 'reject new records because their disks are'} full`;
}
