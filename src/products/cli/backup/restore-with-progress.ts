/** The part of a restore that `restore` and `--restore-if-empty` share: notes, the progress bar and errors. */
import { RestoreError, type RestoreOptions, type RestorePlan, restoreDirectories } from '#broker/restore/index.ts';
import {
  Bucket,
  type BucketAccess,
  DamagedPointError,
  type EntryHead,
  ExpiredRecordsError,
  type PointChoice,
  type RestorePoint,
  RestoreSource,
  takeOverDelayMs,
} from '#bucket';
import type { Platform } from '#platform';
import { KafkaError } from '#protocol';
import { LogDirectoryError } from '#storage';
import { formatBytes, formatDuration } from '#text';
import { commandLine } from '#util';
import { CliError } from '../cli-error.ts';
import { explainBucketError } from '../common/bucket-flags.ts';
import { type Progress, progressBar } from '../common/progress.ts';
import { exitCodes } from '../exit-codes.ts';
import { printNotice } from '../print.ts';
import { keepProcessAlive } from '../signals.ts';
import { warnAboutRevokedAccess } from './revoked-access.ts';

export const progressLineIntervalMs = 10_000;
export const howToContinue = 'Run the same command again to continue.';
const expiryChoices = `Run the same command with one of these flags:
  --keep-expired   keeps the records, and sets retention.ms=-1 for these topics
  --allow-expired  lets retention delete the records`;
const adminLogin =
  'This cluster is secure, and all users keep their passwords. Start it with KAFKA_LITE_ADMIN=NAME:PASSWORD, the login of your admin at the restore point. ' +
  'If you lack that password, choose a new name. That works only at the first start. Clients need the new ca.pem.';

/**
 * Opens the backup for a restore, and calls `use` with it. Then closes the backup and its object store. By default, takes a lease on the
 * bucket.
 * @throws CliError
 */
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
    throw explainRestoreError(error);
  } finally {
    await source?.close();
    access.store.close();
    releaseProcess();
  }
}

/** Prints the plan and the progress of a restore. @throws CliError for a damaged point; the errors of `restoreDirectories` */
export async function restoreWithProgress(options: RestoreOptions): Promise<RestorePlan> {
  const { source, choice = {}, signal } = options;
  let progress: Progress | undefined;
  let totalBytes = 0;
  try {
    const plan = await restoreDirectories({
      ...options,
      onPlan: async (planned) => {
        const { point, bytes, notes, image, keptTopics } = planned;
        await options.onPlan?.(planned);
        printNotice(`Restoring ${describePoint(point)} from ${source.bucket.store.location}: ${formatBytes(bytes)}.`);
        for (const warning of await findWarnings(source, point, choice)) printNotice(`warning: ${warning}`);
        for (const warning of await warnAboutRevokedAccess(source, point, image)) printNotice(`warning: ${warning}`);
        for (const note of point.isSecure ? [...notes, adminLogin] : notes) printNotice(`note: ${note}`);
        for (const topic of keptTopics) printNotice(`note: ${explainKeptTopic(topic)}`);
        totalBytes = bytes;
        progress = await progressBar('Restoring', bytes, formatBytes, { lineIntervalMs: progressLineIntervalMs });
      },
      onProgress: (bytes) => progress?.at(Math.min(bytes, totalBytes)),
    });
    // After Ctrl-C, fail even though the restore is complete. Otherwise, a broker would start after the user has asked it to stop.
    if (signal?.reason instanceof CliError)
      throw new CliError('The command was interrupted, but the restore is complete.', signal.reason.exitCode);
    return plan;
  } catch (error) {
    throw error instanceof DamagedPointError ? await explainDamagedPoint(error, source) : error;
  } finally {
    progress?.end();
  }
}

/** Explains when the restored cluster takes over the backup from the original cluster. */
export function explainTakeOver(head: EntryHead): string {
  const when = head.isReleased
    ? 'at once, because the original has stopped. If the original starts again, it accepts no more records'
    : `once the original has been silent for ${formatDuration(takeOverDelayMs(head) / 1000)}. The original then accepts no more records`;
  return `With the same --bucket, this cluster takes over the backup ${when}. A copy beside the original needs another prefix, or no --bucket.`;
}

/** Tells that `--keep-expired` has changed a topic, and how to undo that. */
export function explainKeptTopic(topic: string): string {
  return `${topic} now keeps all records, with retention.ms=-1. To limit that later, run: ${commandLine`config set topic ${topic} retention.ms=DURATION`}`;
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
    warnings.push(
      `This point is incomplete: ${point.problems.join('; ')}. Unless their brokers have stopped cleanly, these partitions lack their newest records. Transactions and committed offsets may not match the records.`,
    );
  if (newest.sequence > point.sequence && newest.problems.length > 0)
    warnings.push(
      `The newer ${describePoint(newest)} is incomplete: ${newest.problems.join('; ')}. To use it anyway, run restore with --incomplete.`,
    );
  return warnings;
}

/** Converts the errors of a restore to a CliError. Returns other errors unchanged. */
export function explainRestoreError(error: unknown): unknown {
  const options = { cause: error };
  if (error instanceof ExpiredRecordsError) return new CliError(`${error.message}.`, exitCodes.usage, { ...options, help: expiryChoices });
  if (error instanceof RestoreError) return new CliError(`${error.message}.`, exitCodes.usage, options);
  if (error instanceof LogDirectoryError) return new CliError(error.message, exitCodes.usage, options);
  if (error instanceof KafkaError) return new CliError(`${error.message}. ${howToContinue}`, exitCodes.failed, options);
  return explainBucketError(error);
}

async function explainDamagedPoint(error: DamagedPointError, source: RestoreSource): Promise<CliError> {
  const earlier = await source.findPointBefore(error);
  const exclude = error.topic === undefined ? '' : ` To leave out their topic, run restore with --exclude-topic=${error.topic}.`;
  const help =
    earlier === undefined
      ? `All restore points need these records.${exclude}`
      : `The last point without these records is ${describePoint(earlier)}. To use it, run restore with --point=${earlier.sequence}.`;
  return new CliError(`${error.message}.`, exitCodes.failed, { cause: error, help });
}
