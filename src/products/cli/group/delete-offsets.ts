import { listPartitionsInScope } from '#admin';
import { deleteOffsets, exactJson, nameOf } from '#client';
import { pluralize } from '#text';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { kafkaErrorAsCliError } from '../common/kafka-failure.ts';
import { forEachGroup, withCluster } from '../common/with-cluster.ts';
import { type ConfirmFlags, confirmLoss } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { type ResetScopeFlags, readResetScope } from './reset-flags.ts';

export type DeleteOffsetsFlags = AdminFlags & ConfirmFlags & ResetScopeFlags;

/** `group delete-offsets`: deletes a group's committed offsets for some topics. */
export async function groupDeleteOffsets(name: string, flags: DeleteOffsetsFlags): Promise<ExitCode> {
  const scope = readResetScope(flags);
  await withCluster(flags, (cluster) =>
    forEachGroup(cluster, [name], async (groupId) => {
      const partitions = await listPartitionsInScope(cluster, groupId, scope);
      await confirmLoss(flags, 'Consumers of the group will read records again, or skip some. Delete?', () =>
        [...Map.groupBy(partitions, ({ topic }) => topic)].map(
          ([topic, { length }]) => `the committed offsets of group ${groupId} for ${pluralize(length, 'partition')} of ${topic}`,
        ),
      );
      const outcomes = await deleteOffsets(cluster, groupId, partitions);
      const deleted = outcomes.filter(({ errorCode }) => errorCode === 'NONE');
      if (flags.json) print(`${exactJson({ group: groupId, deleted: deleted.map(({ topic, partition }) => ({ topic, partition })) })}\n`);
      else for (const partition of deleted) print(`${groupId}: deleted the offset of ${nameOf(partition)}.\n`);
      if (outcomes.length === 0) printNotice(`Group ${groupId} has no committed offsets, so there is nothing to delete.`);
      const failed = outcomes.find(({ errorCode }) => errorCode !== 'NONE');
      if (failed === undefined) return;
      if (failed.errorCode === 'GROUP_SUBSCRIBED_TO_TOPIC')
        throw new CliError(
          `Group ${groupId} has members subscribed to ${failed.topic}. Stop these members before you delete the group's offsets for the topic. (GROUP_SUBSCRIBED_TO_TOPIC)`,
        );
      throw kafkaErrorAsCliError(nameOf(failed), failed.errorCode);
    }),
  );
  return exitCodes.ok;
}
