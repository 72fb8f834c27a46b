/** Opens the bucket for the commands `broker` and `up`, and checks it before the brokers start. */
import { isAbsolute, relative, sep } from 'node:path';
import type { BucketOptions } from '#broker';
import type { BucketAccess } from '#bucket';
import { type Disk, directoryOfObjectStore, ObjectStoreError, type Platform, readTextIfExists, resultWithin } from '#platform';
import { ownFiles } from '#storage/format/own-files.ts';
import { isError } from '#util';
import { CliError, UsageError } from '../cli-error.ts';
import { type BucketFlags, explainBucketError, findBucketUrl, openBucket } from '../common/bucket-flags.ts';
import { printNotice } from '../print.ts';

/** Timeout of the bucket check. A bucket that does not respond delays the start by this time. */
const checkTimeoutMs = 4000;

export interface BrokerBucket {
  /** The broker's bucket; undefined without --bucket. The caller must close the bucket's object store. */
  readonly bucket: BucketAccess | undefined;
  /** Whether a broker has used this bucket before. */
  readonly wasUsed: boolean;
  /** Warnings that {@link checkBucket} prints. */
  readonly notes: readonly string[];
}

/**
 * Checks the bucket flags. Call this before other checks, because their errors may repeat the command line, which would reveal a secret in
 * the bucket URL. @throws CliError
 */
export async function checkBucketFlags(flags: BucketFlags): Promise<void> {
  if (findBucketUrl(flags) !== undefined) (await openBucket(flags, { retries: false })).store.close();
  else if (flags.bucketKeyFile !== undefined)
    throw new UsageError('--bucket-key-file', flags.bucketKeyFile, 'there is no bucket', 'Add --bucket, or remove this flag');
}

/**
 * Opens the bucket of one or several brokers. Creates the directory of a `file:` URL only if none of these brokers has used the bucket
 * before. Otherwise a broker that starts before its NAS is mounted would begin a new backup on the local disk.
 * @param directories the data directories of the brokers
 */
export async function openBrokerBucket(flags: BucketFlags, directories: readonly string[], disk: Disk): Promise<BrokerBucket> {
  const files = directories.map((directory) => `${directory}/${ownFiles.bucketLocation}`).filter((path) => disk.stat(path) !== undefined);
  const earlier = files.flatMap((path) => readTextIfExists(disk, path)?.trim() ?? []);
  const url = findBucketUrl(flags);
  if (url === undefined) {
    const note = `--bucket is missing, so the backup in ${earlier[0]} has stopped. This broker cannot notice a successor, and accepts records that a successor would lack. To run without a backup, delete ${files.join(', ')}.`;
    return { bucket: undefined, wasUsed: false, notes: earlier.length === 0 ? [] : [note] };
  }
  const root = directoryOfObjectStore(url);
  const hasUsedRoot = root !== undefined && earlier.some((location) => directoryOfObjectStore(location) === root);
  const bucket = await openBucket(flags, { create: true, wasUsed: hasUsedRoot, retries: false });
  const parent = root === undefined ? undefined : directories.find((directory) => isInside(root, directory));
  const note = `the bucket is inside the data directory ${parent}, so both would be lost together. Put it on another disk.`;
  return { bucket, wasUsed: earlier.includes(bucket.store.location), notes: parent === undefined ? [] : [note] };
}

function isInside(path: string, directory: string): boolean {
  const way = relative(directory, path);
  return !isAbsolute(way) && way.split(sep)[0] !== '..';
}

/**
 * Checks the bucket's key, its permissions and its support for conditional writes. An unreachable or full bucket causes only a warning,
 * because producers must not depend on the bucket. A rejected request also causes only a warning if the broker has used the bucket before.
 * @param options.isSupervised true if `up` has checked the bucket for all of its brokers, and has printed the warnings
 * @returns the bucket with its newest entry
 * @throws CliError if an operator must act
 */
export async function checkBucket(
  { bucket: access, wasUsed, notes }: BrokerBucket,
  platform: Platform,
  { isSupervised = false } = {},
): Promise<BucketOptions | undefined> {
  const print = (note: string) => void (isSupervised || printNotice(`note: ${note}`));
  for (const note of notes) print(note);
  if (access === undefined) return undefined;
  const { Bucket, readAnnouncement, returnDamage } = await import('#bucket');
  const bucket = new Bucket(access, platform);
  let head: BucketOptions['head'];
  let announcement: string | undefined;
  const check = async () => {
    // Ignore a damaged entry here, because the uploader reports it.
    const found = await bucket.readHead().catch(returnDamage);
    if (!isError(found)) head = found ?? null;
    if (head) announcement = await readAnnouncement(bucket, head.prefixId);
    if (!isSupervised) await bucket.probe();
    return true;
  };
  const warn = (problem: string) =>
    print(
      `${problem}. Starting anyway; the backup continues when the bucket is available. Until then, this broker cannot notice a successor.`,
    );
  try {
    if (!(await resultWithin(platform.clock, checkTimeoutMs, check())))
      warn(`${access.store.location} has not responded within ${checkTimeoutMs / 1000} s`);
  } catch (error) {
    const explained = explainBucketError(error);
    if (!(explained instanceof CliError)) throw error;
    if (error instanceof ObjectStoreError && (error.failure !== 'refused' || wasUsed || isSupervised)) warn(error.message);
    else throw new CliError(`Cannot use the bucket: ${explained.message}`, explained.exitCode, { cause: error });
  }
  return { ...access, head, announcement };
}

/** Saves the location of the bucket in a data directory, if the bucket responds. See {@link openBrokerBucket}. */
export async function rememberBucket({ store }: BucketAccess, directory: string, disk: Disk): Promise<void> {
  await Array.fromAsync(store.list('probes/', { limit: 1 }));
  await disk.replace(`${directory}/${ownFiles.bucketLocation}`, Buffer.from(`${store.location}\n`));
}
