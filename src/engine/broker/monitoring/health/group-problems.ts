import { type Cluster, ClusterWithTimeouts, ifAvailable } from '#client/cluster.ts';
import { findGroupsBehind } from '#client/diagnosis/diagnosed-groups.ts';
import { listGroupsOfBroker } from '#client/groups/list-groups.ts';
import type { Problem } from '#metadata';
import { pluralize } from '#text';
import { escapeControlCharacters, shortText } from '#util';

const requestTimeoutMs = 3_000;
/**
 * Maximum number of lagging groups that one broker reports. It limits the size of the /readyz response, and the number of metric series.
 */
const maxGroupsOfBroker = 50;
const maxNameLength = 200;

/** The problems of the groups that a broker coordinates. */
export async function findGroupProblems(slowCluster: Cluster, broker: number): Promise<Problem[]> {
  const cluster = new ClusterWithTimeouts(slowCluster, 0, requestTimeoutMs);
  const found = await ifAvailable(async () => findGroupsBehind(cluster, await listGroupsOfBroker(cluster, broker)));
  const behind = found?.behind.filter(({ causes }) => causes[0]!.level === 'problem') ?? [];
  const problems = behind.slice(0, maxGroupsOfBroker).map(({ groupId, causes }): Problem => {
    const { title, evidence, nextStep } = causes[0]!;
    const text = `group ${escapeControlCharacters(shortText(groupId, maxNameLength))} is behind: ${title}`;
    return { kind: 'group-behind', group: groupId, text, advice: `${evidence} ${nextStep}` };
  });
  const more = behind.length - problems.length;
  if (more > 0) problems.push({ kind: 'group-behind', broker, text: `broker ${broker} coordinates ${pluralize(more, 'more such group')}` });
  if (found?.unanswered !== 0) problems.push({ kind: 'unknown', broker, text: `broker ${broker} could not check all its groups` });
  return problems;
}
