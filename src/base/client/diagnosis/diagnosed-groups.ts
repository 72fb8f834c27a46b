import type { Cluster } from '../cluster.ts';
import { countGroupMembers, findForbiddenGroups, type GroupState } from '../groups/list-groups.ts';
import { committedOffsetsOfGroups } from '../groups/offsets-of-groups.ts';
import { describeGroupWithLag, type GroupLag, type GroupOverview, positionsByGroup, sumOfLags } from '../groups/overview.ts';
import { type Diagnosis, diagnoseGroups } from './diagnose-groups.ts';
import type { LagCause } from './facts.ts';

/** Describes a group like {@link describeGroupWithLag}, and says why it is behind. */
export async function diagnoseGroup(
  cluster: Cluster,
  groupId: string,
  options?: { maxSamples: number },
): Promise<GroupOverview & Diagnosis> {
  const { group, offsets } = await describeGroupWithLag(cluster, groupId);
  const [diagnosis] = await diagnoseGroups(cluster, [{ ...group, members: group.members.length, offsets }], options);
  return { group, offsets, ...diagnosis! };
}

/**
 * Computes the lag of several groups at once, and says why they are behind. Groups whose coordinator does not respond are omitted.
 * @param members the number of members of each group
 */
export async function diagnoseListedGroups(
  cluster: Cluster,
  groups: readonly GroupState[],
  members: ReadonlyMap<string, number>,
): Promise<Map<string, GroupLag & Diagnosis & { readonly topics: string[] }>> {
  const committed = await committedOffsetsOfGroups(cluster, groups);
  const positions = await positionsByGroup(cluster, [...committed.keys()], [...committed.values()].flat());
  const found = groups.flatMap((group) => {
    const offsets = positions.get(group.groupId);
    return offsets === undefined ? [] : [{ ...group, members: members.get(group.groupId) ?? null, offsets }];
  });
  const diagnoses = await diagnoseGroups(cluster, found);
  return new Map(
    found.map(({ groupId, offsets }, index) => {
      const diagnosis = diagnoses[index]!;
      const topics = new Set([...offsets, ...(diagnosis.history?.partitions ?? [])].map(({ topic }) => topic));
      return [groupId, { ...sumOfLags(offsets), ...diagnosis, topics: [...topics].sort() }];
    }),
  );
}

export interface GroupBehind {
  readonly groupId: string;
  /**
   * The causes of the lag, with those of level `problem` first. A group needs no action if all its causes have the level `note`, for
   * example while it catches up.
   */
  readonly causes: readonly LagCause[];
}

/**
 * Finds the groups that are behind. The group with the most lag comes first, and the others follow in order of urgency.
 * @returns these groups, the number of groups whose coordinator did not respond, and the number that the client may not describe
 */
export async function findGroupsBehind(
  cluster: Cluster,
  groups: readonly GroupState[],
): Promise<{ behind: GroupBehind[]; unanswered: number; forbidden: number }> {
  const diagnosed = await diagnoseListedGroups(cluster, groups, await countGroupMembers(cluster, groups));
  const behind = [...diagnosed]
    .filter(([, { isBehind }]) => isBehind)
    .sort(([, a], [, b]) => Number((b.lag ?? 0n) - (a.lag ?? 0n)))
    .map(([groupId, { causes }]) => ({ groupId, causes }));
  // Rank groups without members lower, because they are often just unused.
  const isMinor = ({ causes }: GroupBehind) => Number(causes[0]!.cause === 'no-members' || causes[0]!.level === 'note');
  const sorted = [...behind.slice(0, 1), ...behind.slice(1).sort((a, b) => isMinor(a) - isMinor(b))];
  const missing = groups.map(({ groupId }) => groupId).filter((groupId) => !diagnosed.has(groupId));
  const { size: forbidden } = await findForbiddenGroups(cluster, missing);
  return { behind: sorted, unanswered: missing.length - forbidden, forbidden };
}
