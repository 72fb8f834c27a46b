import { pluralize } from '#notation';
import { escapeControlCharacters } from '#platform';
import { type Cluster, ClusterWithTimeouts } from '../cluster.ts';
import { diagnoseListedGroups } from '../diagnosis/diagnosed-groups.ts';
import type { LagCause } from '../diagnosis/facts.ts';
import { countGroupMembers, listReachableGroups } from '../groups/list-groups.ts';
import { type Finding, notChecked } from './finding.ts';

const maxListedGroups = 10;
const requestTimeoutMs = 3_000;

/** Reports each group that is behind, with the reason. Groups without members come last, because they are often just unused. */
export async function groupFindings(slowCluster: Cluster, nextStepOf: (groupId: string, cause: LagCause) => string): Promise<Finding[]> {
  const cluster = new ClusterWithTimeouts(slowCluster, 0, requestTimeoutMs);
  try {
    const groups = await listReachableGroups(cluster);
    const diagnosed = await diagnoseListedGroups(cluster, groups, await countGroupMembers(cluster, groups));
    const behind = [...diagnosed]
      .map(([groupId, { causes }]) => ({ groupId, problems: causes.filter(({ level }) => level === 'problem') }))
      .filter(({ problems }) => problems.length > 0)
      .sort((a, b) => Number(a.problems[0]!.cause === 'no-members') - Number(b.problems[0]!.cause === 'no-members'));
    if (behind.length === 0)
      return diagnosed.size === 0 ? [] : [{ what: 'Groups', level: 'ok', seen: `no problem in ${pluralize(diagnosed.size, 'group')}` }];
    const findings = behind.slice(0, maxListedGroups).flatMap(({ groupId, problems }) =>
      problems.map(
        (problem): Finding => ({
          what: `Group ${escapeControlCharacters(groupId)}`,
          level: 'warn',
          seen: `${problem.title}. ${problem.evidence}`,
          advice: nextStepOf(groupId, problem),
        }),
      ),
    );
    if (behind.length <= maxListedGroups) return findings;
    const seen = `${behind.length - maxListedGroups} more are behind`;
    return [...findings, { what: 'Groups', level: 'warn', seen, advice: 'Run: kafka-lite-cluster group list' }];
  } catch (error) {
    return notChecked('Groups', error);
  }
}
