import type { Problem } from '#metadata';
import { pluralize } from '#notation';
import { escapeControlCharacters } from '#platform';
import { type Cluster, ClusterWithTimeouts, ifAvailable } from '../cluster.ts';
import { diagnoseListedGroups } from '../diagnosis/diagnosed-groups.ts';
import type { LagCause } from '../diagnosis/facts.ts';
import { countGroupMembers, type GroupState, listGroupsOfBroker } from '../groups/list-groups.ts';

const requestTimeoutMs = 3_000;
/** Limits the size of /readyz, and the series of a metric. */
const maxGroupsOfBroker = 50;
const maxNameLength = 200;

export interface GroupBehind {
  readonly groupId: string;
  /** Problems first. A group with only notes, such as one that catches up, needs no action. */
  readonly causes: readonly LagCause[];
}

/**
 * Finds the groups that are behind. The group with the most lag comes first, then the others by urgency.
 * @returns also the number of groups whose coordinator did not respond
 */
export async function findGroupsBehind(
  cluster: Cluster,
  groups: readonly GroupState[],
): Promise<{ behind: GroupBehind[]; unanswered: number }> {
  const diagnosed = await diagnoseListedGroups(cluster, groups, await countGroupMembers(cluster, groups));
  const behind = [...diagnosed]
    .filter(([, { isBehind }]) => isBehind)
    .sort(([, a], [, b]) => Number((b.lag ?? 0n) - (a.lag ?? 0n)))
    .map(([groupId, { causes }]) => ({ groupId, causes }));
  // Rank groups without members lower, because they are often just unused.
  const isMinor = ({ causes }: GroupBehind) => Number(causes[0]!.cause === 'no-members' || causes[0]!.level === 'note');
  const sorted = [...behind.slice(0, 1), ...behind.slice(1).sort((a, b) => isMinor(a) - isMinor(b))];
  return { behind: sorted, unanswered: groups.length - diagnosed.size };
}

/** The problems of the groups that a broker coordinates. */
export async function findGroupProblems(slowCluster: Cluster, broker: number): Promise<Problem[]> {
  const cluster = new ClusterWithTimeouts(slowCluster, 0, requestTimeoutMs);
  const found = await ifAvailable(async () => findGroupsBehind(cluster, await listGroupsOfBroker(cluster, broker)));
  const behind = found?.behind.filter(({ causes }) => causes[0]!.level === 'problem') ?? [];
  const problems = behind.slice(0, maxGroupsOfBroker).map(({ groupId, causes }): Problem => {
    const { title, evidence, nextStep } = causes[0]!;
    const text = `group ${escapeControlCharacters(groupId.slice(0, maxNameLength))} is behind: ${title}`;
    return { kind: 'group-behind', group: groupId, text, advice: `${evidence} ${nextStep}` };
  });
  const more = behind.length - problems.length;
  if (more > 0) problems.push({ kind: 'group-behind', broker, text: `broker ${broker} coordinates ${pluralize(more, 'more such group')}` });
  if (found?.unanswered !== 0) problems.push({ kind: 'unknown', broker, text: `broker ${broker} could not check all its groups` });
  return problems;
}
