import { applyOffsetReset, listPartitionsToReset, type PlannedOffset, planReset, type ResetScope, type ResetTarget } from '#admin';
import { exactJson } from '#client';
import { DiskError, nodePlatform } from '#platform';
import { decodeText } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { requireTopic } from '../common/require-topic.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { type ResetScopeFlags, type ResetTargetFlags, readResetScope, readResetTarget } from './reset-flags.ts';

export interface GroupResetFlags extends AdminFlags, ResetScopeFlags, ResetTargetFlags {
  execute?: boolean;
  export?: boolean;
}

/** `group reset`: changes the committed offsets of a group. Without --execute, it only prints the new offsets. */
export async function groupReset(groupId: string, flags: GroupResetFlags): Promise<ExitCode> {
  const { scope, target } = readReset(flags, groupId);
  if (target.to === 'given' && target.offsets.length === 0)
    throw new UsageError('--from-file', flags.fromFile!, `no offsets for group ${groupId}`);
  await withCluster(flags, async (cluster) => {
    if (scope !== 'committed') for (const { topic } of scope) await requireTopic(cluster, topic);
    const plan = await planReset(cluster, groupId, await listPartitionsToReset(cluster, groupId, scope, target), target);
    if (flags.execute && plan.length > 0) await applyOffsetReset(cluster, groupId, plan);
    print(formatResetPlan(groupId, plan, flags));
    if (plan.length === 0) printNotice(`Group ${groupId} has no committed offsets, so there is nothing to reset.`);
    else if (!flags.execute) printNotice('Dry run: no offsets were changed. Add --execute to commit the new offsets.');
  });
  return exitCodes.ok;
}

/**
 * Reads which partitions of a group to reset, and to which offsets.
 * @param options.isOnlyGroup whether the command resets no other group. Only then do lines of --from-file without a group apply
 * @throws CliError, UsageError
 */
export function readReset(flags: ResetScopeFlags & ResetTargetFlags, groupId: string, { isOnlyGroup = true } = {}) {
  const { disk, clock } = nodePlatform();
  const ownsLine = (named: string | undefined) => (named === undefined ? isOnlyGroup : named === groupId);
  const target = readResetTarget(flags, ownsLine, clock.now(), (path) => {
    try {
      return decodeText(disk.readFile(path), path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      throw new CliError(`--from-file=${path}: cannot read the file (${error.code}).`, exitCodes.usage, { cause: error });
    }
  });
  return { scope: partitionsToReset(flags, target), target };
}

/** The partitions to reset: those in the --from-file file, or those selected by --topic or --all-topics. */
function partitionsToReset(flags: ResetScopeFlags, target: ResetTarget): ResetScope {
  if (target.to !== 'given') return readResetScope(flags);
  if (flags.topic !== undefined || flags.allTopics)
    throw new CliError('--from-file already lists the topics. Remove --topic and --all-topics.', exitCodes.usage);
  return target.offsets.map(({ topic, partition }) => ({ topic, partitions: [partition] }));
}

function formatResetPlan(groupId: string, plan: readonly PlannedOffset[], flags: GroupResetFlags): string {
  if (flags.json) return `${exactJson({ group: groupId, executed: flags.execute === true, offsets: plan })}\n`;
  if (flags.export) return plan.map(({ topic, partition, newOffset }) => `${topic},${partition},${newOffset}\n`).join('');
  if (plan.length === 0) return '';
  const rows = plan.map(({ topic, partition, currentOffset, newOffset }) => [
    topic,
    String(partition),
    currentOffset === null ? '-' : String(currentOffset),
    String(newOffset),
    currentOffset === null ? '' : formatSigned(newOffset - currentOffset),
  ]);
  return formatTable(['TOPIC', 'PARTITION', 'CURRENT-OFFSET', 'NEW-OFFSET', 'CHANGE'], rows);
}

function formatSigned(change: bigint): string {
  return change > 0n ? `+${change}` : String(change);
}
