/** With `--restore-if-empty`, one command line works for the first start, for normal restarts, and for a start after all data was lost. */
import type { Disk, Platform } from '#platform';
import { CliError } from '../cli-error.ts';
import { type BucketFlags, type ExpiryFlags, findBucketUrl } from '../common/bucket-flags.ts';
import { hasBrokerData, hasUnfinishedRestore } from '../data-directories.ts';
import { exitCodes } from '../exit-codes.ts';
import type { NewBrokers } from './take-over.ts';

export interface RestoreIfEmptyFlags extends BucketFlags {
  restoreIfEmpty?: boolean;
  memory?: boolean;
}

/** @param options.hasPeers whether the cluster has brokers that this command does not start @throws CliError */
export function checkRestoreIfEmpty(flags: RestoreIfEmptyFlags, { hasPeers }: { hasPeers: boolean }): void {
  const refuse = (problem: string) => new CliError(`--restore-if-empty ${problem}.`, exitCodes.usage);
  if (findBucketUrl(flags) === undefined) throw refuse('needs --bucket');
  if (flags.memory) throw refuse('cannot be combined with --memory');
  if (hasPeers)
    throw refuse(
      'is only for a broker without --peers or --join. An empty broker copies its data from the others. If all brokers are lost, run restore',
    );
}

export function needsRestore(disk: Disk, directories: readonly string[]): boolean {
  return directories.some((path) => hasUnfinishedRestore(disk, path)) || !directories.some((path) => hasBrokerData(disk, path));
}

/**
 * Takes over the bucket, and restores all brokers of a cluster. The restore code is loaded only if the brokers have no data. @throws
 * CliError
 */
export async function restoreIfEmpty(flags: BucketFlags & ExpiryFlags, brokers: NewBrokers, platform: Platform): Promise<void> {
  await (await import('./take-over.ts')).takeOverBucket(flags, brokers, platform);
}
