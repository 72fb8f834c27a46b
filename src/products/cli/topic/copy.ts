import { describeBrokers } from '#admin';
import type { Cluster } from '#client';
import { copyRecords, findOrCreateTarget, type StartedCopy, startCopy } from '#migrate/copy/index.ts';
import { zeroUuid } from '#protocol';
import { pluralize, splitList } from '#text';
import { commandLine } from '#util';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { progressBar } from '../common/progress.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { parseCompression } from '../records/produce-flags.ts';
import { StopRequest } from '../records/stop-request.ts';

export interface CopyFlags extends AdminFlags {
  to?: string;
  toCommandConfig?: string;
  name?: string;
  follow?: boolean;
  append?: boolean;
  allowExpired?: boolean;
  compression?: string;
  groups?: string;
}

/** `topic copy`: copies each record of a topic exactly once, even if the command is interrupted and run again. */
export function runCopy(sourceName: string, targetName: string | undefined, flags: CopyFlags): Promise<ExitCode> {
  const compression = parseCompression(flags.compression ?? 'none');
  const as = targetName ?? sourceName;
  if (flags.to === undefined && as === sourceName) throw sameTopicError(sourceName);
  return withCluster(flags, (source) =>
    withCluster(targetFlags(flags), async (target) => {
      const from = await requireTopic(source, sourceName);
      const to = await findOrCreateTarget(target, as, { cluster: source, topic: from }, printNotice);
      // Refuse to copy a topic onto itself, which can happen if --to points to the source cluster. Equal topic ids are not enough to detect
      // this, because a restored cluster has the same topic ids as the original.
      if (to.id === from.id && to.id !== zeroUuid && (await isSameCluster(source, target))) throw sameTopicError(sourceName);
      const started = await startCopy({
        source: { cluster: source, topic: from },
        target: { cluster: target, topic: to },
        name: flags.name ?? `copy-of-${sourceName}`,
        mayAppend: flags.append === true,
        allowExpired: flags.allowExpired,
        compression,
        follows: flags.follow === true,
        groups: splitList(flags.groups),
        note: printNotice,
      });
      return copyWithProgress(started, flags);
    }),
  );
}

/** Returns the flags for the connection to the target cluster. The password of the source cluster is never sent to a different cluster. */
function targetFlags(flags: CopyFlags): AdminFlags {
  return flags.to === undefined ? flags : { bootstrapServer: flags.to, commandConfig: flags.toCommandConfig ?? null };
}

async function isSameCluster(source: Cluster, target: Cluster): Promise<boolean> {
  return (await describeBrokers(source)).clusterId === (await describeBrokers(target)).clusterId;
}

function sameTopicError(topic: string): CliError {
  return new CliError(
    `Cannot copy ${topic} onto itself. Add a new name, as in "${commandLine`topic copy ${topic} NEW_NAME`}", or another cluster with --to=HOST:PORT.`,
    exitCodes.usage,
  );
}

async function copyWithProgress(started: StartedCopy, { follow, json }: CopyFlags): Promise<ExitCode> {
  const { source, target, copy, total } = started;
  const [from, to] = [source.topic, target.topic];
  const stopRequest = new StopRequest(source.cluster.clock);
  const progress = await progressBar(`${from.name} -> ${to.name}`, total);
  const copiedOffsets = await copyRecords(started, stopRequest.requested, (offsets) => progress.at(offsets)).finally(() => {
    progress.end();
    stopRequest.removeHandlers();
  });
  const { written } = copy.producer;
  const isComplete = stopRequest.code === undefined;
  const remaining = isComplete || follow ? 0 : Math.max(0, total - copiedOffsets);
  printNotice(
    `Copied ${pluralize(written, 'record')} of ${from.name} to ${to.name}${explainCopiedCount({ written, left: remaining, isContinued: copy.isResumed })}.`,
  );
  if (json)
    print(`${JSON.stringify({ source: from.name, target: to.name, copied: written, continued: copy.isResumed, complete: isComplete })}\n`);
  return stopRequest.exitCode;
}

/** Explains the number of copied records, for example why no record was copied. @param left number of offsets that are not copied yet */
export function explainCopiedCount({ written, left, isContinued }: { written: number; left: number; isContinued: boolean }): string {
  if (left > 0) return ` (${pluralize(left, 'offset')} left, run the same command again to continue)`;
  if (!isContinued) return written === 0 ? ': the topic is empty' : '';
  return written === 0 ? ': all records were copied by an earlier run' : ', continuing an earlier run';
}
