import {
  alterShareOffsets,
  type Cluster,
  commitOffsets,
  committedOffsets,
  compareTopicPartitions,
  type DescribedGroup,
  describeGroup,
  earliestTimestamp,
  findOffsetsAtTime,
  findOffsetsOrThrow,
  latestTimestamp,
  nameOf,
  nonEmptyGroupError,
  readMetadata,
  shareGroupOffsets,
  type TopicPartition,
} from '#client';
import { errorSentence, KafkaError } from '#protocol';

/** Offsets to which a group is reset. */
export type ResetTarget =
  | { readonly to: 'earliest' | 'latest' | 'current' }
  | { readonly to: 'offset'; readonly offset: bigint }
  | { readonly to: 'shift'; readonly by: bigint }
  /**
   * The offset of the first record at or after this timestamp (in milliseconds since 1970). If all records are older, the target is the log
   * end offset.
   */
  | { readonly to: 'time'; readonly timestamp: bigint }
  /** An explicit offset for each partition. */
  | { readonly to: 'given'; readonly offsets: readonly (TopicPartition & { readonly offset: bigint })[] };

export interface PlannedOffset extends TopicPartition {
  /** Committed offset before the reset, or null if there is none. */
  readonly currentOffset: bigint | null;
  readonly newOffset: bigint;
  /** The earliest offset that the group can read. Without a committed offset, a reset skips everything from here to the new offset. */
  readonly logStartOffset: bigint;
}

/** Partitions whose offsets are reset: all or some partitions of given topics, or all partitions with a committed offset. */
export type ResetScope = readonly { readonly topic: string; readonly partitions: readonly number[] | 'all' }[] | 'committed';

/**
 * Lists the partitions in the scope of a reset, sorted.
 * @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION; GROUP_ID_NOT_FOUND if the group does not exist
 */
export async function listPartitionsInScope(cluster: Cluster, groupId: string, scope: ResetScope): Promise<TopicPartition[]> {
  if (scope === 'committed') return (await offsetsOfEmptyGroup(cluster, groupId)).map(({ topic, partition }) => ({ topic, partition }));
  const { topics } = await readMetadata(
    cluster,
    scope.map(({ topic }) => topic),
  );
  const places = new Map<string, TopicPartition>();
  const wholeTopics = new Set<string>();
  for (const { topic, partitions } of scope) {
    // List the partitions of each topic only once. Otherwise, a small request that repeats the name of a large topic could take millions of
    // steps.
    if (partitions === 'all' && wholeTopics.has(topic)) continue;
    if (partitions === 'all') wholeTopics.add(topic);
    await cluster.clock.scheduler.pause();
    const known = topics.get(topic);
    if (known === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic} does not exist`);
    for (const partition of partitions === 'all' ? known.partitions.map((each) => each.partition) : partitions) {
      if (known.partitions[partition] === undefined)
        throw new KafkaError(
          'UNKNOWN_TOPIC_OR_PARTITION',
          `topic ${topic} has no partition ${partition}, only 0 to ${known.partitions.length - 1}`,
        );
      places.set(nameOf({ topic, partition }), { topic, partition });
    }
  }
  return [...places.values()].sort(compareTopicPartitions);
}

/**
 * Lists the partitions that a reset changes. The scope `committed` grows to whole topics, because a group also reads the partitions in
 * which it has not committed yet. It does not grow if the target depends on the committed offset.
 * @throws KafkaError as {@link listPartitionsInScope}
 */
export async function listPartitionsToReset(
  cluster: Cluster,
  groupId: string,
  scope: ResetScope,
  { to }: ResetTarget,
): Promise<TopicPartition[]> {
  const places = await listPartitionsInScope(cluster, groupId, scope);
  if (scope !== 'committed' || to === 'shift' || to === 'current' || places.length === 0) return places;
  return listPartitionsInScope(
    cluster,
    groupId,
    [...new Set(places.map(({ topic }) => topic))].map((topic) => ({ topic, partitions: 'all' })),
  );
}

/**
 * Computes the new offsets of a group without committing them, like `kafka-consumer-groups.sh --reset-offsets --dry-run`. Each offset is
 * clamped to the range from the log start offset to the log end offset. With the target `current`, a partition without a committed offset
 * gets the log end offset.
 * @throws KafkaError NON_EMPTY_GROUP if the group has members; INVALID_REQUEST for a shift without a committed offset; the error of a
 * partition whose offsets cannot be read
 */
export async function planReset(
  cluster: Cluster,
  groupId: string,
  places: readonly TopicPartition[],
  target: ResetTarget,
): Promise<PlannedOffset[]> {
  const committed = new Map((await offsetsOfEmptyGroup(cluster, groupId)).map((each) => [nameOf(each), each.offset]));
  const [starts, ends] = await Promise.all([
    findOffsetsOrThrow(cluster, places, earliestTimestamp),
    findOffsetsOrThrow(cluster, places, latestTimestamp),
  ]);
  const byTimestamp = target.to === 'time' ? await findOffsetsAtTime(cluster, places, target.timestamp) : [];
  const given = new Map(target.to === 'given' ? target.offsets.map((each) => [nameOf(each), each.offset]) : []);
  return places.map((place, index) => {
    const [start, end] = [starts[index]!.offset, ends[index]!.offset];
    const currentOffset = committed.get(nameOf(place)) ?? null;
    const clamp = (offset: bigint) => (offset < start ? start : offset > end ? end : offset);
    return { ...place, currentOffset, newOffset: newOffset(), logStartOffset: start };

    function newOffset(): bigint {
      switch (target.to) {
        case 'earliest':
          return start;
        case 'latest':
          return end;
        case 'current':
          return currentOffset ?? end;
        case 'offset':
          return clamp(target.offset);
        case 'shift':
          if (currentOffset === null)
            throw new KafkaError(
              'INVALID_REQUEST',
              `the offset for ${nameOf(place)} cannot be shifted: group ${groupId} has no committed offset for this partition`,
            );
          return clamp(currentOffset + target.by);
        case 'time':
          return byTimestamp[index]!.offset;
        case 'given':
          return clamp(given.get(nameOf(place))!);
      }
    }
  });
}

/**
 * Commits the offsets that {@link planReset} has computed.
 * @throws KafkaError NON_EMPTY_GROUP if members have joined in the meantime; the first error of a partition; NetworkError
 */
export async function applyOffsetReset(cluster: Cluster, groupId: string, plan: readonly PlannedOffset[]): Promise<void> {
  const offsets = plan.map(({ topic, partition, newOffset: offset }) => ({ topic, partition, offset }));
  const group = await requireEmptyGroup(cluster, groupId);
  await (group?.type === 'share' ? alterShareOffsets(cluster, groupId, offsets) : commitAsNonMember(cluster, groupId, offsets));
}

/**
 * Commits offsets for a group that has no members.
 * @throws KafkaError NON_EMPTY_GROUP with the member ids if the group has members, or the error of the first rejected partition
 * @throws NetworkError
 */
export async function commitAsNonMember(cluster: Cluster, groupId: string, offsets: Parameters<typeof commitOffsets>[2]): Promise<void> {
  try {
    const rejected = (await commitOffsets(cluster, groupId, offsets)).find(({ errorCode }) => errorCode !== 'NONE');
    if (rejected !== undefined)
      throw new KafkaError(rejected.errorCode, `cannot commit the offset of ${nameOf(rejected)}: ${errorSentence(rejected.errorCode)}`);
  } catch (error) {
    if (error instanceof KafkaError && nonEmptyErrors.has(error.errorName)) await requireEmptyGroup(cluster, groupId);
    throw error;
  }
}

const nonEmptyErrors: ReadonlySet<string> = new Set([
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'STALE_MEMBER_EPOCH',
  'REBALANCE_IN_PROGRESS',
]);
const emptyStates: ReadonlySet<string> = new Set(['Empty', 'Dead']);

/**
 * Checks that a group has no members. A group that does not exist is accepted.
 * @throws KafkaError NON_EMPTY_GROUP
 */
async function requireEmptyGroup(cluster: Cluster, groupId: string): Promise<DescribedGroup | undefined> {
  try {
    const group = await describeGroup(cluster, groupId);
    if (!emptyStates.has(group.state)) throw nonEmptyGroupError(group, 'be reset');
    return group;
  } catch (error) {
    if (!(error instanceof KafkaError && error.errorName === 'GROUP_ID_NOT_FOUND')) throw error;
    return undefined;
  }
}

/** @throws KafkaError NON_EMPTY_GROUP if the group has members */
async function offsetsOfEmptyGroup(cluster: Cluster, groupId: string): Promise<readonly (TopicPartition & { readonly offset: bigint })[]> {
  const group = await requireEmptyGroup(cluster, groupId);
  return group?.type === 'share' ? shareGroupOffsets(cluster, groupId) : committedOffsets(cluster, groupId);
}
