import { type Cluster, ClusterWithTimeouts, findGroupsBehind, type LagCause, listReachableGroups } from '#client';
import { pluralize } from '#text';
import { escapeControlCharacters } from '#util';
import { type Finding, notChecked } from './finding.ts';

const maxListedGroups = 10;
const requestTimeoutMs = 3_000;

/** Reports each group that is behind, with the reason. */
export async function groupFindings(slowCluster: Cluster, nextStepOf: (groupId: string, cause: LagCause) => string): Promise<Finding[]> {
  const cluster = new ClusterWithTimeouts(slowCluster, 0, requestTimeoutMs);
  try {
    const groups = await listReachableGroups(cluster);
    const { behind, unanswered, forbidden } = await findGroupsBehind(cluster, groups);
    const listed = behind.slice(0, maxListedGroups);
    const findings = listed.flatMap(({ groupId, causes }) =>
      causes.map(
        (cause): Finding => ({
          what: `Group ${escapeControlCharacters(groupId)}`,
          ...(cause.level === 'problem' ? { level: 'warn', kind: 'group-behind' } : { level: 'note' }),
          seen: `${cause.title}. ${cause.evidence}`,
          advice: nextStepOf(groupId, cause),
        }),
      ),
    );
    if (behind.length > listed.length) {
      const seen = `${behind.length - listed.length} more are behind`;
      findings.push({ what: 'Groups', level: 'note', seen, advice: 'Run: kafka-lite-cluster group list' });
    }
    if (unanswered > 0)
      findings.push({ what: 'Groups', level: 'warn', seen: `not checked: no answer about ${pluralize(unanswered, 'group')}` });
    if (forbidden > 0)
      findings.push({ what: 'Groups', level: 'warn', seen: `not checked: the user lacks DESCRIBE on ${pluralize(forbidden, 'group')}` });
    if (findings.length > 0 || groups.length === 0) return findings;
    return [{ what: 'Groups', level: 'ok', seen: `${pluralize(groups.length, 'group')}, none is behind` }];
  } catch (error) {
    return notChecked('Groups', error);
  }
}
