import { pluralize } from '#notation';
import { escapeControlCharacters } from '#platform';
import { type Cluster, ClusterWithTimeouts } from '../cluster.ts';
import { diagnoseListedGroups } from '../diagnosis/diagnosed-groups.ts';
import type { LagCause } from '../diagnosis/facts.ts';
import { countGroupMembers, listReachableGroups } from '../groups/list-groups.ts';
import { type Finding, notChecked } from './finding.ts';

const maxListedGroups = 10;
const requestTimeoutMs = 3_000;

/** Reports each group that is behind, with the reason. */
export async function groupFindings(slowCluster: Cluster, nextStepOf: (groupId: string, cause: LagCause) => string): Promise<Finding[]> {
  const cluster = new ClusterWithTimeouts(slowCluster, 0, requestTimeoutMs);
  try {
    const groups = await listReachableGroups(cluster);
    const diagnosed = await diagnoseListedGroups(cluster, groups, await countGroupMembers(cluster, groups));
    const behind = [...diagnosed].filter(([, { isBehind }]) => isBehind).sort(([, a], [, b]) => Number((b.lag ?? 0n) - (a.lag ?? 0n)));
    // After the group with the most lag, notes come last. So do groups without members, which are often just unused.
    const isMinor = ([, { causes }]: (typeof behind)[number]) => Number(causes[0]!.cause === 'no-members' || causes[0]!.level === 'note');
    const listed = [...behind.slice(0, 1), ...behind.slice(1).sort((a, b) => isMinor(a) - isMinor(b))].slice(0, maxListedGroups);
    const findings = listed.flatMap(([groupId, { causes }]) =>
      causes.map(
        (cause): Finding => ({
          what: `Group ${escapeControlCharacters(groupId)}`,
          level: 'warn',
          seen: `${cause.title}. ${cause.evidence}`,
          advice: nextStepOf(groupId, cause),
        }),
      ),
    );
    if (behind.length > listed.length) {
      const seen = `${behind.length - listed.length} more are behind`;
      findings.push({ what: 'Groups', level: 'warn', seen, advice: 'Run: kafka-lite-cluster group list' });
    }
    if (groups.length > diagnosed.size)
      findings.push({
        what: 'Groups',
        level: 'warn',
        seen: `not checked: no answer about ${pluralize(groups.length - diagnosed.size, 'group')}`,
      });
    if (findings.length > 0 || groups.length === 0) return findings;
    return [{ what: 'Groups', level: 'ok', seen: `${pluralize(groups.length, 'group')}, none is behind` }];
  } catch (error) {
    return notChecked('Groups', error);
  }
}
