import { countOffsets, type LetterRange, type ResendResult, resendDeadLetters } from '#admin';
import { exactJson, isFenced } from '#client';
import { asSentence } from '#protocol';
import { pluralize } from '#text';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { progressBar } from '../common/progress.ts';
import { requireTopic } from '../common/require-topic.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printNotice } from '../print.ts';
import { StopRequest } from '../records/stop-request.ts';

export interface ResendFlags extends AdminFlags {
  execute?: boolean;
  dryRun?: boolean;
  again?: boolean;
  count?: string;
  allowTopics?: string;
}

/** `topic resend`: sends dead letters back to their original topics. Without --execute, it only prints what it would do. */
export function runResend(name: string, selection: readonly string[], flags: ResendFlags): Promise<ExitCode> {
  const { execute = false, again, count } = flags;
  if (count !== undefined && !/^[1-9]\d*$/.test(count))
    throw new CliError(`--count=${count}: must be a whole number, 1 or more.`, exitCodes.usage);
  const ranges = selection.length === 0 ? undefined : selection.map(parseRange);
  const options = {
    ranges,
    again,
    allowedTopics: flags.allowTopics?.split(','),
    limit: count === undefined ? undefined : Number(count),
    isDryRun: !execute,
  };
  return withCluster(flags, async (cluster) => {
    const topic = await requireTopic(cluster, name);
    const { remaining } = await resendDeadLetters(cluster, topic, { ...options, limit: 0 });
    const progress = await progressBar(name, Math.min(countOffsets(remaining), options.limit ?? Number.POSITIVE_INFINITY));
    // Finish the open transaction after Ctrl-C. It would block the consumers of the original topics.
    const stopRequest = new StopRequest(cluster.clock);
    const shouldContinue = (read: number) => {
      progress.at(read);
      return stopRequest.code === undefined;
    };
    const result = await resendDeadLetters(cluster, topic, { ...options, shouldContinue })
      .catch((error: Error) => Promise.reject(isFenced(error) ? new CliError(asSentence(error.message)) : error))
      .finally(() => {
        progress.end();
        stopRequest.removeHandlers();
      });
    const cause = stopRequest.code === undefined ? '--count' : 'the interruption';
    print(flags.json ? `${exactJson({ topic: name, executed: execute, ...result })}\n` : formatResult(name, result, execute, cause));
    if (result.resent.length > 0)
      printNotice(
        `warning: All groups that read ${result.resent.map(({ topic }) => topic).join(', ')} get these records again, not only the one that failed.`,
      );
    if (!execute && result.resent.length > 0) printNotice('Dry run, nothing changed. Add --execute to apply.');
    if (execute && result.skipped.length > 0) throw new CliError('Some dead letters were not resent. They stay in their topic.');
    return stopRequest.exitCode;
  });
}

/** Parses `PARTITION`, `PARTITION:OFFSET` or `PARTITION:FIRST-LAST`. @throws CliError */
function parseRange(text: string): LetterRange {
  const [, partition, first, last = first] = /^(\d{1,9})(?::(\d{1,18})(?:-(\d{1,18}))?)?$/.exec(text) ?? [];
  const range = { partition: Number(partition), from: BigInt(first ?? 0), until: last === undefined ? 2n ** 63n : BigInt(last) + 1n };
  if (partition === undefined || range.from >= range.until)
    throw new CliError(
      `"${text}" selects no dead letters. Use a partition (0), an offset in it (0:17), or a range (0:17-20).`,
      exitCodes.usage,
    );
  return range;
}

function formatResult(
  name: string,
  { resent, skipped, resentBefore, remaining }: ResendResult,
  isExecuted: boolean,
  cause: string,
): string {
  const letters = (count: number) => pluralize(count, 'dead letter');
  const lines = [
    ...resent.map(({ topic, records }) => `${isExecuted ? 'Resent' : 'Would resend'} ${letters(records)} to ${topic}.`),
    ...skipped.map(
      ({ reason, records, partition, offset }) => `Cannot resend ${letters(records)}, such as ${partition}:${offset}: ${reason}.`,
    ),
  ];
  const unconfirmed = skipped.flatMap(({ unconfirmedTopic }) => unconfirmedTopic ?? []);
  if (unconfirmed.length > 0) lines.push(`If you trust everybody who may write to ${name}, add --allow-topics=${unconfirmed.join()}.`);
  if (lines.length + remaining.length === 0) lines.push(`No dead letters to resend in ${name}.`);
  if (resentBefore > 0) lines.push(`Already resent: ${letters(resentBefore)}. Add --again to include them.`);
  if (remaining.length > 0) lines.push(`Left out because of ${cause}: ${letters(countOffsets(remaining))}.`);
  return lines.map((line) => `${line}\n`).join('');
}
