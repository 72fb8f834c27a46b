import { type Cluster, diagnoseListedGroups, exactJson, listAllGroups } from '#client';
import { formatDuration } from '#text';
import type { AdminFlags } from '../common/admin-flags.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';

/** `group list`: lists all groups with their state, their lag, and the main reason for it. */
export async function groupList(flags: AdminFlags): Promise<ExitCode> {
  const groups = await withCluster(flags, listGroupsWithLag, { usesPrivateApis: true });
  if (flags.json) print(`${exactJson(groups)}\n`);
  else if (groups.length === 0) print('No groups.\n');
  else {
    const rows = groups.map(({ group, type, state, members, coordinator, lag, lagSeconds, causes }) => [
      group,
      type,
      state,
      String(members ?? '?'),
      String(coordinator),
      String(lag ?? '?'),
      lagSeconds === 0 ? '0 s' : formatDuration(lagSeconds),
      causes[0]?.cause ?? '-',
    ]);
    print(formatTable(['GROUP', 'TYPE', 'STATE', 'MEMBERS', 'COORDINATOR', 'LAG', 'LAG-TIME', 'CAUSE'], rows));
  }
  return exitCodes.ok;
}

async function listGroupsWithLag(cluster: Cluster) {
  const groups = await listAllGroups(cluster);
  const counts = new Map(groups.flatMap(({ groupId, members }) => (members === null ? [] : [[groupId, members]])));
  const diagnosed = await diagnoseListedGroups(cluster, groups, counts);
  return groups.map(({ groupId, type, state, members, coordinator, protocolType }) => {
    const { lag = null, lagSeconds = null, isBehind = null, causes = [] } = diagnosed.get(groupId) ?? {};
    return { group: groupId, type, state, members, coordinator, protocol: protocolType || null, lag, lagSeconds, isBehind, causes };
  });
}
