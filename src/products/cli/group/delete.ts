import { deleteGroup } from '#admin';
import { type Cluster, describeGroup, exactJson } from '#client';
import { KafkaError } from '#protocol';
import { warnOfResendGroup } from '#text';
import type { AdminFlags } from '../common/admin-flags.ts';
import { forEachGroup, withCluster } from '../common/with-cluster.ts';
import { type ConfirmFlags, confirmLoss } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';

/**
 * `group delete`: deletes groups and their committed offsets. Prints one line per group. If several groups cannot be deleted, the first
 * error determines the exit code.
 */
export async function groupDelete(names: readonly string[], flags: AdminFlags & ConfirmFlags): Promise<ExitCode> {
  await withCluster(flags, async (cluster) => {
    await confirmLoss(flags, 'Delete?', () => describeLosses(cluster, names));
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

async function describeLosses(cluster: Cluster, names: readonly string[]): Promise<string[]> {
  const losses: string[] = [];
  for (const name of new Set(names)) {
    const exists = await describeGroup(cluster, name).then(
      () => true,
      (error: unknown) => !(error instanceof KafkaError && error.errorName === 'GROUP_ID_NOT_FOUND'),
    );
    if (exists)
      losses.push(
        `group ${name} with its committed offsets. ${warnOfResendGroup(name) ?? 'Its consumers will read records again, or skip some'}`,
      );
  }
  return losses;
}
