import { exactJson, listAllGroups } from '#client';
import type { AdminFlags } from '../common/admin-flags.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';

/** `group list`: lists all groups with their type, state and number of members. */
export async function groupList(flags: AdminFlags): Promise<ExitCode> {
  const groups = await withCluster(flags, listAllGroups);
  if (flags.json) {
    const all = groups.map(({ groupId, type, state, members, coordinator, protocolType }) => ({
      group: groupId,
      type,
      state,
      members,
      coordinator,
      protocol: protocolType || null,
    }));
    print(`${exactJson(all)}\n`);
  } else if (groups.length === 0) {
    print('No groups.\n');
  } else {
    const rows = groups.map(({ groupId, type, state, members, coordinator }) => [
      groupId,
      type,
      state,
      members === null ? '?' : String(members),
      String(coordinator),
    ]);
    print(formatTable(['GROUP', 'TYPE', 'STATE', 'MEMBERS', 'COORDINATOR'], rows));
  }
  return exitCodes.ok;
}
