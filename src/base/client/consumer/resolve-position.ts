import type { PositionSpec } from '#text';
import type { Cluster } from '../cluster.ts';
import { describeGroup } from '../groups/describe-groups.ts';
import { committedOffsets } from '../groups/offsets.ts';
import {
  earliestTimestamp,
  type FoundOffset,
  findOffsets,
  findOffsetsAtTime,
  findOffsetsOrThrow,
  type Isolation,
  latestTimestamp,
} from '../list-offsets.ts';
import { nameOf } from '../metadata.ts';
import { findLastRecords } from '../reader/last-records.ts';
import { findNewestRecords } from '../reader/newest-records.ts';
import type { PartitionPosition } from '../reader/partition-reader.ts';
import type { ScanRecords, SelectedPartition } from '../reader/scan.ts';
import { isRetriableFailure } from '../retry.ts';

export interface PositionSearch {
  readonly cluster: Cluster;
  readonly isolation: Isolation;
  readonly scan: ScanRecords;
  /** Whether `+N` may resolve to an offset that does not exist yet. By default, the offset is capped at the end of the log. */
  readonly mayBeAfterEnd?: boolean;
}

/**
 * Converts a position that the user has specified to an offset in each partition. Does not validate explicit offsets.
 * @returns the positions in the order of `requested`
 * @throws KafkaError if a partition is unavailable, or GROUP_ID_NOT_FOUND
 */
export async function resolvePosition(
  { cluster, isolation, scan, mayBeAfterEnd }: PositionSearch,
  requested: readonly SelectedPartition[],
  spec: PositionSpec,
): Promise<PartitionPosition[]> {
  const places = requested.map(({ topic, partition }) => ({ topic: topic.name, partition }));
  const withPartitions = (found: FoundOffset[]) => found.map((each, index) => ({ partition: places[index]!.partition, ...each }));
  const find = async (timestamp: bigint) => withPartitions(await findOffsetsOrThrow(cluster, places, timestamp, isolation));
  switch (spec.at) {
    case 'offset':
      return requested.map(({ partition }) => ({ partition, offset: spec.offset, leaderEpoch: -1 }));
    case 'beginning':
      return findFirstPositions(cluster, requested);
    case 'end':
      return find(latestTimestamp);
    case 'group':
      return findCommittedPositions(cluster, requested, spec.group);
    case 'time':
      return withPartitions(await findOffsetsAtTime(cluster, places, spec.timestamp, isolation));
    case 'after beginning':
    case 'before end':
    case 'newest': {
      const [starts, ends] = await Promise.all([find(earliestTimestamp), find(latestTimestamp)]);
      const bounded = requested.map((each, index) => ({ ...each, start: starts[index]!.offset, end: ends[index]!.offset }));
      let offsets: bigint[];
      if (spec.at === 'newest') offsets = await findNewestRecords(scan, bounded, Number(spec.count));
      else if (spec.at === 'before end') offsets = await findLastRecords(scan, bounded, spec.count);
      else offsets = bounded.map(({ start, end }) => (start + spec.count > end && !mayBeAfterEnd ? end : start + spec.count));
      return ends.map((end, index) => (offsets[index] === end.offset ? end : { ...end, offset: offsets[index]!, leaderEpoch: -1 }));
    }
  }
}

/**
 * Finds the log start offset of each partition. An unavailable partition starts at offset 0, so that the other partitions can be read in
 * the meantime.
 */
async function findFirstPositions(cluster: Cluster, requested: readonly SelectedPartition[]): Promise<PartitionPosition[]> {
  const available = requested.filter(({ topic, partition }) => (topic.partitions[partition]?.leader ?? -1) >= 0);
  const places = available.map(({ topic, partition }) => ({ topic: topic.name, partition, timestamp: earliestTimestamp }));
  const results = await findOffsets(cluster, places, 'read_committed');
  const found = new Map(available.map((each, index) => [each, results[index]!]));
  return requested.map((each) => {
    const result = found.get(each);
    if (result !== undefined && 'error' in result && !isRetriableFailure(result.error)) throw result.error;
    const known = result !== undefined && 'value' in result ? result.value : { offset: 0n, leaderEpoch: -1 };
    return { partition: each.partition, offset: known.offset, leaderEpoch: known.leaderEpoch };
  });
}

/**
 * Finds the committed offsets of a group. A partition without a committed offset starts at its first record.
 * @throws KafkaError GROUP_ID_NOT_FOUND
 */
async function findCommittedPositions(
  cluster: Cluster,
  requested: readonly SelectedPartition[],
  group: string,
): Promise<PartitionPosition[]> {
  const committed = new Map((await committedOffsets(cluster, group)).map((each) => [nameOf(each), each]));
  if (committed.size === 0) await describeGroup(cluster, group);
  const committedOf = ({ topic, partition }: SelectedPartition) => committed.get(nameOf({ topic: topic.name, partition }));
  const others = requested.filter((each) => committedOf(each) === undefined);
  const first = await findFirstPositions(cluster, others);
  return requested.map((each) => {
    const { partition, offset, leaderEpoch } = committedOf(each) ?? first.shift()!;
    return { partition, offset, leaderEpoch };
  });
}
