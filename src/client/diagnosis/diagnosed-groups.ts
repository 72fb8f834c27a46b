import type { Cluster } from '../cluster.ts';
import type { GroupState } from '../groups/list-groups.ts';
import { committedOffsetsOfGroups } from '../groups/offsets-of-groups.ts';
import { describeGroupWithLag, type GroupLag, type GroupOverview, positionsByGroup, sumOfLags } from '../groups/overview.ts';
import { type Diagnosis, diagnoseGroups } from './diagnose-groups.ts';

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
