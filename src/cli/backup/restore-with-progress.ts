/** The part of a restore that `restore` and `--restore-if-empty` share: notes, the progress bar, Ctrl-C and errors. */
import { RestoreError, type RestoreOptions, type RestorePlan, restoreDirectories } from '#broker/restore/index.ts';
import { Bucket, type BucketAccess, DamagedPointError, type PointChoice, type RestorePoint, RestoreSource, takeOverDelayMs } from '#bucket';
import { EffectiveConfigs } from '#metadata';
import { formatBytes, formatDuration } from '#notation';
import type { Platform } from '#platform';
import { KafkaError } from '#protocol';
import { LogDirectoryError } from '#storage';
import { CliError } from '../cli-error.ts';
import { explainBucketError } from '../common/bucket-flags.ts';
import { type Progress, progressBar } from '../common/progress.ts';
import { exitCodes } from '../exit-codes.ts';
import { printNotice } from '../print.ts';
import { keepProcessAlive } from '../signals.ts';
import { withInterruption } from './interruption.ts';

export const progressLineIntervalMs = 10_000;
const howToContinue = 'Run the same command again to continue.';

/** Opens the backup, by default with a lease, and closes it and its store afterwards. @throws CliError */
export async function withRestoreSource<Result>(
  access: BucketAccess,
  platform: Pick<Platform, 'clock' | 'random'>,
  use: (source: RestoreSource) => Promise<Result>,
  { takesLease = true } = {},
): Promise<Result> {
  const releaseProcess = keepProcessAlive();
  let source: RestoreSource | undefined;
  try {
    source = await RestoreSource.open(new Bucket(access, platform), { takesLease });
    return await use(source);
  } catch (error) {
    throw explainBucketError(error);
  } finally {
    await source?.close();
    access.store.close();
    releaseProcess();
  }
}

/** @throws CliError, also after Ctrl-C; errors of the bucket */
export async function restoreWithProgress(options: RestoreOptions): Promise<RestorePlan> {
  const { source, choice = {} } = options;
  let progress: Progress | undefined;
  let totalBytes = 0;
  const restore = async (signal: AbortSignal) => {
    const plan = await restoreDirectories({
      ...options,
      signal,
      onPlan: async ({ point, bytes, notes }) => {
        printNotice(`Restoring ${describePoint(point)} from ${source.bucket.store.location}: ${formatBytes(bytes)}.`);
        for (const warning of await findWarnings(source, point, choice)) printNotice(`warning: ${warning}`);
        for (const note of notes) printNotice(`note: ${note}`);
        totalBytes = bytes;
        progress = await progressBar('Restoring', bytes, formatBytes, { lineIntervalMs: progressLineIntervalMs });
      },
      onProgress: (bytes) => progress?.at(Math.min(bytes, totalBytes)),
    });
    // A broker must not start after the user has asked it to stop.
    const { aborted, reason } = signal;
    if (aborted) throw new CliError('The command was interrupted, but the restore is complete.', (reason as CliError).exitCode);
    return plan;
  };
  try {
    return await withInterruption(source.bucket, `The restore was interrupted. ${howToContinue}`, restore);
  } catch (error) {
    throw await explainRestoreError(error, source);
  } finally {
    progress?.end();
  }
}

/** Says when the restored cluster continues the backup. */
export function explainTakeOver({ image }: RestorePlan): string {
  const idleIntervalMs = new EffectiveConfigs({ nodeId: -1 }).brokerNumber(image, 'bucket.idle.interval.ms');
  return (
    `With the same --bucket, this cluster continues the backup once the original has been silent for ${formatDuration(takeOverDelayMs(idleIntervalMs) / 1000)}. ` +
    'A copy beside a running original needs another prefix, or no --bucket.'
  );
}

export function describePoint({ sequence, timeMs }: RestorePoint): string {
  return `point ${sequence} of ${new Date(timeMs).toISOString()}`;
}

export async function findWarnings(source: RestoreSource, point: RestorePoint, choice: PointChoice): Promise<string[]> {
  const newest = choice.acceptsIncomplete ? point : await source.findPoint({ ...choice, acceptsIncomplete: true });
  const warnings = [...new Set([...source.catalog.damage, ...source.skipped])].map(
    (damage) => `Skipped a damaged part of the backup: ${damage}.`,
  );
  if (point.problems.length > 0)
    warnings.push(`This point is incomplete: ${point.problems.join('; ')}. Transactions and committed offsets may not match the records.`);
  if (newest.sequence > point.sequence && newest.problems.length > 0)
    warnings.push(
      `The newer ${describePoint(newest)} is incomplete: ${newest.problems.join('; ')}. To use it anyway, run restore with --incomplete.`,
    );
  return warnings;
}

async function explainRestoreError(error: unknown, source: RestoreSource): Promise<unknown> {
  const options = { cause: error };
  if (error instanceof RestoreError) return new CliError(`${error.message}.`, exitCodes.usage, options);
  if (error instanceof LogDirectoryError) return new CliError(error.message, exitCodes.usage, options);
  if (error instanceof KafkaError) return new CliError(`${error.message}. ${howToContinue}`, exitCodes.failed, options);
  if (!(error instanceof DamagedPointError)) return error;
  const earlier = await source.findPointBefore(error);
  const exclude = error.topic === undefined ? '' : ` To leave out their topic, run restore with --exclude-topic=${error.topic}.`;
  const help =
    earlier === undefined
      ? `All restore points need these records.${exclude}`
      : `The last point without these records is ${describePoint(earlier)}. To use it, run restore with --point=${earlier.sequence}.`;
  return new CliError(`${error.message}.`, exitCodes.failed, { ...options, help });
}
