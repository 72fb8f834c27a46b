import { getOrInsert } from '#util';
import type { Cluster } from '../cluster.ts';
import type { GroupPosition, Verdict } from '../diagnosis/facts.ts';
import { nameOf, type TopicPartition } from '../metadata.ts';
import { shareGroupOffsets } from '../share/share-offsets.ts';
import { type DescribedGroup, describeGroup, type GroupMember } from './describe-groups.ts';
import { hasWaitingRecords, type Lag, type LagOptions, lagOf } from './lag.ts';
import type { GroupState } from './list-groups.ts';
import { stripLeadingSlash } from './non-empty-group.ts';
import { committedOffsets, compareTopicPartitions } from './offsets.ts';
import { type CommittedGroupOffset, committedOffsetsOfGroups } from './offsets-of-groups.ts';

/**
 * Committed offset and lag of a group in one partition, and the member that the partition is assigned to. A share group has a start offset
 * instead, and several members can read the same partition.
 */
export interface GroupOffset extends Lag {
  /** Committed offset, or null if the group has not committed one. */
  readonly currentOffset: bigint | null;
  readonly metadata: string | null;
  readonly member: GroupMember | null;
}

export interface GroupOverview {
  readonly group: DescribedGroup;
  /** All partitions that have a committed offset or are assigned to a member, sorted. */
  readonly offsets: readonly GroupOffset[];
}

/**
 * Describes a group with its members, committed offsets and lag.
 * @throws KafkaError GROUP_ID_NOT_FOUND; NetworkError
 */
export async function describeGroupWithLag(cluster: Cluster, groupId: string): Promise<GroupOverview> {
  const group = await describeGroup(cluster, groupId);
  return { group, offsets: await listGroupOffsets(cluster, group) };
}

async function listGroupOffsets(cluster: Cluster, { groupId, type, members }: DescribedGroup): Promise<GroupOffset[]> {
  const offsets: readonly (TopicPartition & { offset: bigint; metadata?: string; lag?: bigint | undefined })[] =
    type === 'share' ? await shareGroupOffsets(cluster, groupId) : await committedOffsets(cluster, groupId);
  const { scheduler } = cluster.clock;
  const rows = new Map<string, OffsetRow>();
  for (const { topic, partition, offset, metadata = null, lag } of offsets) {
    rows.set(nameOf({ topic, partition }), { topic, partition, offset, metadata, lag, member: null });
    const pause = scheduler.pause();
    if (pause !== undefined) await pause;
  }
  for (const member of members) {
    for (const { topic, partition } of member.partitions ?? []) {
      const name = nameOf({ topic, partition });
      const row = getOrInsert(rows, name, () => ({ topic, partition, offset: null, metadata: null, lag: undefined, member: null }));
      if (type !== 'share') row.member = member;
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
  }
  const sorted = [...rows.values()].sort(compareTopicPartitions);
  const lags = await lagOf(cluster, sorted);
  let next = 0;
  return cluster.clock.scheduler.map(lags, (lag) => {
    const row = sorted[next++]!;
    return { ...lag, currentOffset: row.offset, metadata: row.metadata, member: row.member };
  });
}

interface OffsetRow extends TopicPartition {
  readonly offset: bigint | null;
  readonly metadata: string | null;
  /** The lag of a share group; undefined for other groups. */
  readonly lag: bigint | undefined;
  member: GroupMember | null;
}

/** Converts the description of a group to JSON, for the HTTP API and for `--json` on the command line. */
export function overviewAsJson({ group, offsets, isBehind, causes }: GroupOverview & Verdict) {
  return { ...groupToJson(group), ...sumOfLags(offsets), isBehind, causes, offsets: offsets.map(offsetToJson) };
}

/** Lag of a whole group: the total number of offsets, and the longest lag of a partition in seconds. */
export interface GroupLag {
  /** Total lag in offsets. Null if the lag of every partition is unknown, for example because the group has committed nothing. */
  readonly lag: bigint | null;
  /** Longest lag of a partition in seconds. Null if this lag is unknown for every partition that may have unread records. */
  readonly lagSeconds: number | null;
}

/** Combines the lags of a group's partitions into the lag of the whole group. */
export function sumOfLags(lags: readonly Lag[]): GroupLag {
  let sum: bigint | null = null;
  let maxLagMs: number | null = null;
  for (const { lag, lagMs } of lags) {
    if (lag !== null) sum = (sum ?? 0n) + lag;
    if (lagMs !== null) maxLagMs = Math.max(maxLagMs ?? 0, lagMs);
  }
  const isUnknown = maxLagMs === null || (maxLagMs === 0 && lags.some((each) => hasWaitingRecords(each) || each.logEndOffset === null));
  return { lag: sum, lagSeconds: isUnknown ? null : maxLagMs! / 1000 };
}

/**
 * Computes the lag of many groups, so that the groups can be sorted by lag. If a partition cannot be read within 1 s, its transaction
 * markers count as lag.
 */
export async function countUnreadRecords(cluster: Cluster, groups: readonly GroupState[]): Promise<ReadonlyMap<string, bigint | null>> {
  const committed = await committedOffsetsOfGroups(cluster, groups);
  const positions = await positionsByGroup(cluster, [...committed.keys()], [...committed.values()].flat(), { timeLimitMs: 1_000 });
  return new Map([...positions].map(([groupId, each]) => [groupId, sumOfLags(each).lag]));
}

/** Computes the lag of groups from some of their committed offsets, such as those for one topic. */
export async function sumLagsByGroup(
  cluster: Cluster,
  groupIds: readonly string[],
  offsets: readonly CommittedGroupOffset[],
): Promise<Map<string, GroupLag>> {
  const positions = await positionsByGroup(cluster, groupIds, offsets);
  return new Map([...positions].map(([groupId, each]) => [groupId, sumOfLags(each)]));
}

/**
 * Computes the lag at each committed offset, grouped by group id. The result has a list for every id in `groupIds`, even if the group has
 * no offsets.
 */
export async function positionsByGroup(
  cluster: Cluster,
  groupIds: readonly string[],
  offsets: readonly CommittedGroupOffset[],
  options?: LagOptions,
) {
  const lags = await lagOf(cluster, offsets, options);
  const byGroup = new Map<string, GroupPosition[]>(groupIds.map((groupId) => [groupId, []]));
  for (const [index, { groupId, offset }] of offsets.entries()) byGroup.get(groupId)!.push({ ...lags[index]!, currentOffset: offset });
  return byGroup;
}

function groupToJson({ groupId, type, state, coordinator, assignor, members }: DescribedGroup) {
  return {
    group: groupId,
    type,
    state,
    coordinator,
    assignor: assignor || null,
    members: members.map(({ memberId, instanceId, clientId, host, epoch, subscription, partitions, standby }) => ({
      member: memberId,
      instance: instanceId,
      client: clientId,
      host: stripLeadingSlash(host),
      epoch,
      subscription: subscription?.toSorted() ?? null,
      partitions,
      ...(standby !== undefined && { standby }),
    })),
  };
}

function offsetToJson({ topic, partition, currentOffset, lastStableOffset, logEndOffset, lag, lagMs, metadata, member }: GroupOffset) {
  return {
    topic,
    partition,
    currentOffset,
    lastStableOffset,
    logEndOffset,
    lag,
    lagSeconds: lagMs === null ? null : lagMs / 1000,
    metadata,
    member: member?.memberId ?? null,
  };
}
