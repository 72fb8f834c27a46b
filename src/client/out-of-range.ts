import type { Cluster } from './cluster.ts';
import type { PartitionResult } from './leaders.ts';
import { earliestTimestamp, findOffsets, latestTimestamp } from './list-offsets.ts';
import type { TopicPartition } from './metadata.ts';

/** Why a fetch has returned OFFSET_OUT_OF_RANGE, and the offsets that the partition has. */
export interface OutOfRange {
  /**
   * `deleted`: the offset is below the log start offset. `truncated`: it is after the end, for example after an unclean leader election.
   * Undefined if the offset is in range now, so the reader should fetch it again.
   */
  readonly reason: 'deleted' | 'truncated' | undefined;
  readonly start: bigint;
  readonly end: bigint;
}

/** Explains OFFSET_OUT_OF_RANGE by asking the leader for both ends of the log. @throws KafkaError, NetworkError */
export async function diagnoseOutOfRange(
  cluster: Cluster,
  { topic, partition, offset }: TopicPartition & { readonly offset: bigint },
): Promise<PartitionResult<OutOfRange>> {
  // A ListOffsets request can contain a partition only once.
  const find = async (timestamp: bigint) => (await findOffsets(cluster, [{ topic, partition, timestamp }]))[0]!;
  const [earliest, latest] = await Promise.all([find(earliestTimestamp), find(latestTimestamp)]);
  if ('error' in earliest) return earliest;
  if ('error' in latest) return latest;
  const [start, end] = [earliest.value.offset, latest.value.offset];
  return { value: { reason: offset < start ? 'deleted' : offset > end ? 'truncated' : undefined, start, end } };
}

/** Says what happened to an offset that is out of range, as in "offset 7 was deleted". */
export function describeOutOfRange(offset: bigint, { reason, end }: OutOfRange): string {
  return reason === 'deleted' ? `offset ${offset} was deleted` : `offset ${offset} is after the end of the log (offset ${end})`;
}
