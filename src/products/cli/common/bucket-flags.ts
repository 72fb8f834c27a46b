/** The flags that name a bucket. Every --help loads this file, so it imports `#bucket` only on demand. */

import type { BucketAccess, ExpiryChoice } from '#bucket';
import {
  DiskError,
  directoryOfObjectStore,
  type Environment,
  NodeDisk,
  type ObjectStore,
  ObjectStoreError,
  type ObjectStoreOptions,
  openObjectStore,
} from '#platform';
import { splitList } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { keepOwnerOf } from '../directory-owners.ts';
import { exitCodes } from '../exit-codes.ts';
import type { Command } from '../parser.ts';

const urlVariable = 'KAFKA_LITE_BUCKET';
const keyVariable = 'KAFKA_LITE_BUCKET_KEY_FILE';

export interface BucketFlags {
  bucket?: string | undefined;
  bucketKeyFile?: string | undefined;
}

/** Adds --bucket and --bucket-key-file. @param purpose starts the help text of --bucket */
export function addBucketFlags(command: Command, purpose = 'bucket of the backup'): Command {
  return command
    .option('--bucket <url>', `${purpose}: s3://name/prefix or file:///path (or ${urlVariable})`)
    .option('--bucket-key-file <file>', `file with the key of an encrypted backup (or ${keyVariable})`);
}

export interface ExpiryFlags {
  keepExpired?: true | string;
  allowExpired?: boolean;
}

/** Adds the flags that choose what happens to restored records that are older than their retention. */
export function addExpiryFlags(command: Command): Command {
  return command
    .option('--keep-expired [topic,...]', 'keep restored records that are older than their retention: set retention.ms=-1 for their topics')
    .option('--allow-expired', 'let retention delete such records after the restore');
}

export function readExpiryFlags({ keepExpired, allowExpired }: ExpiryFlags): ExpiryChoice {
  return { keepExpired: typeof keepExpired === 'string' ? splitList(keepExpired) : keepExpired, allowExpired };
}

/**
 * Returns the URL in --bucket or in its environment variable. Never print the URL, because it may contain a secret. Print the `location` of
 * the store instead.
 */
export function findBucketUrl(flags: BucketFlags, environment: Environment = process.env): string | undefined {
  return flags.bucket ?? (environment[urlVariable] || undefined);
}

/**
 * Opens the bucket of a command, without sending a request. By default, the store retries requests after a short outage. The caller closes
 * the store.
 * @throws CliError if --bucket is missing or invalid, or if the key is invalid
 */
export async function openBucket(
  flags: BucketFlags,
  { environment = process.env, ...options }: ObjectStoreOptions & { readonly environment?: Environment } = {},
): Promise<BucketAccess> {
  const url = findBucketUrl(flags, environment);
  if (url === undefined)
    throw new CliError(`--bucket is missing. Use for example --bucket=s3://name/prefix, or set ${urlVariable}.`, exitCodes.usage);
  const keyFile = flags.bucketKeyFile ?? (environment[keyVariable] || undefined);
  const key =
    keyFile === undefined ? undefined : await readKey(keyFile, flags.bucketKeyFile === undefined ? keyVariable : '--bucket-key-file');
  return { store: await openStore(url, flags.bucket === undefined ? urlVariable : '--bucket', options, environment), key };
}

/** @param source the flag or variable with the URL @throws CliError */
export async function openStore(
  url: string,
  source: string,
  options: ObjectStoreOptions,
  environment: Environment = process.env,
): Promise<ObjectStore> {
  try {
    const directory = directoryOfObjectStore(url);
    if (directory !== undefined) keepOwnerOf(directory);
    return await openObjectStore(url, environment, { retries: true, ...options });
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error;
    throw new CliError(`${source}: ${error.message}.`, exitCodes.usage, { cause: error });
  }
}

/** Converts an ObjectStoreError or a BucketError to a CliError. Returns other errors unchanged. */
export function explainBucketError(error: unknown): unknown {
  const { name, message } = (error ?? {}) as Partial<Error>;
  if (error instanceof ObjectStoreError)
    return new CliError(`${message}.`, error.failure === 'unavailable' ? exitCodes.notReady : exitCodes.failed, { cause: error });
  if (name === 'BucketError') return new CliError(`${message}.`, exitCodes.usage, { cause: error });
  if (name === 'DamagedBackupError') return new CliError(`${message}.`, exitCodes.failed, { cause: error });
  return error;
}

/** @param source the flag or variable with the path @throws UsageError */
export async function readKey(path: string, source: string): Promise<Buffer> {
  const { decodeBucketKey, minKeyBytes } = await import('#bucket');
  const fix = `Create a key with: (set -C; openssl rand -hex ${minKeyBytes} > NEW_FILE). Keep a copy elsewhere, because a restore needs it`;
  try {
    const key = decodeBucketKey(new NodeDisk().readFile(path));
    if (key !== undefined) return key;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw new UsageError(source, path, `cannot read the file (${error.code})`, error.code === 'ENOENT' ? fix : undefined);
  }
  const problem = `the file must contain at least ${minKeyBytes} random bytes: raw, as hex or as base64`;
  throw new UsageError(
    source,
    path,
    problem,
    `Look for a missing digit, a stray character, or an encoding other than UTF-8. If a bucket already uses this file, CHANGELOG.md tells how to convert it. ${fix}`,
  );
}
