import { deleteGroup, exactJson } from '#client';
import type { AdminFlags } from '../common/admin-flags.ts';
import { forEachGroup, withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';

/**
 * `group delete`: deletes groups and their committed offsets. Prints one line per group. If several groups cannot be deleted, the first
 * error determines the exit code.
 */
export async function groupDelete(names: readonly string[], flags: AdminFlags): Promise<ExitCode> {
  await withCluster(flags, async (cluster) => {
    const deleted: string[] = [];
    try {
      await forEachGroup(cluster, names, async (groupId) => {
        await deleteGroup(cluster, groupId);
        deleted.push(groupId);
        if (!flags.json) print(`Deleted ${groupId}.\n`);
      });
    } finally {
      if (flags.json) print(`${exactJson({ deleted })}\n`);
    }
  });
  return exitCodes.ok;
}
