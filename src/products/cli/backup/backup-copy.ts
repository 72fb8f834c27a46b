import { Bucket, copyBackup } from '#bucket';
import { nodePlatform, silentLogger } from '#platform';
import { formatBytes, formatDuration } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { type BucketFlags, openBucket, openStore, readKey } from '../common/bucket-flags.ts';
import { progressBar } from '../common/progress.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { printExplanation } from '../print.ts';
import { withInterruption } from './interruption.ts';
import { howToContinue, progressLineIntervalMs, withRestoreSource } from './restore-with-progress.ts';

export interface BackupCopyFlags extends BucketFlags {
  readonly to: string;
  readonly toKeyFile?: string;
  readonly unencrypted?: boolean;
}

/** `backup copy`: copies a backup. Operators use it to change the bucket or the encryption key of a cluster. */
export async function backupCopy(flags: BackupCopyFlags): Promise<ExitCode> {
  const { to, toKeyFile, unencrypted } = flags;
  if (toKeyFile !== undefined && unencrypted) throw new UsageError('--to-key-file', toKeyFile, 'cannot be combined with --unencrypted');
  const platform = nodePlatform({ log: silentLogger });
  const access = await openBucket(flags);
  const key = toKeyFile !== undefined ? await readKey(toKeyFile, '--to-key-file') : unencrypted ? undefined : access.key;
  const store = await openStore(to, '--to', { create: true });
  if (store.location === access.store.location) throw new UsageError('--to', store.location, 'is the backup itself', 'Use an empty prefix');
  const target = new Bucket({ store, key }, platform);
  const observe = (total: number) => progressBar('Copying', total, formatBytes, { lineIntervalMs: progressLineIntervalMs });
  const onWait = (waitMs: number) =>
    printExplanation(`The cluster has not stopped cleanly. Checking for ${formatDuration(waitMs / 1000)} that it stays silent.\n`);
  const isComplete = await withRestoreSource(access, platform, (source) =>
    withInterruption(target, `The copy was interrupted. ${howToContinue}`, (signal) =>
      copyBackup(source, target, { signal, observe, onWait }),
    ),
  ).finally(() => store.close());
  if (!isComplete)
    throw new CliError(
      'The records are copied, but the cluster still runs. Stop all brokers, and run the same command again.',
      exitCodes.notReady,
    );
  printExplanation(
    `The copy is complete. Start all brokers with the bucket ${store.location}${key === undefined ? ', without a key' : ' and its key'}.\n`,
  );
  return exitCodes.ok;
}
