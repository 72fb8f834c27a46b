/** `--restore-if-empty`: one command for the first start, for restarts, and for the start after the loss of all data. */
import type { Disk, Platform } from '#platform';
import { CliError } from '../cli-error.ts';
import { type BucketFlags, findBucketUrl, openBucket } from '../common/bucket-flags.ts';
import { hasBrokerData, hasUnfinishedRestore } from '../data-directories.ts';
import { exitCodes } from '../exit-codes.ts';
import { printNotice } from '../print.ts';

export interface RestoreIfEmptyFlags extends BucketFlags {
  restoreIfEmpty?: boolean;
  memory?: boolean;
}

/** @param hasPeers whether the cluster has brokers that this command does not start @throws CliError */
export function checkRestoreIfEmpty(flags: RestoreIfEmptyFlags, hasPeers: boolean): void {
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
 * Restores all brokers of a cluster, unless the bucket is empty.
 * @param brokers with consecutive ids
 * @throws CliError if the bucket cannot be read. An empty start would hide the loss from the clients
 */
export async function restoreUnlessFirstStart(
  flags: BucketFlags,
  brokers: readonly { readonly id: number; readonly directory: string | undefined }[],
  platform: Platform,
): Promise<void> {
  const { explainTakeOver, restoreWithProgress, withRestoreSource } = await import('./restore-with-progress.ts');
  const { disk } = platform;
  const targets = brokers.map(({ id, directory }) => ({ id, disk, path: directory! }));
  // The directory of a `file:` URL must exist, because its disk may not be mounted yet.
  await withRestoreSource(await openBucket(flags), platform, async (source) => {
    const { catalog, bucket } = source;
    const isFirstStart =
      catalog.head === undefined && catalog.damage.length === 0 && !targets.some(({ path }) => hasUnfinishedRestore(disk, path));
    if (isFirstStart) return printNotice(`note: ${bucket.store.location} has no backup yet, so the cluster starts empty.`);
    const plan = await restoreWithProgress({ platform, source, targets, count: targets.length, firstId: targets[0]!.id });
    printNotice(`The restore is complete. ${explainTakeOver(plan)}`);
  });
}
