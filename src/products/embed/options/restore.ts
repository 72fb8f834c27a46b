import { type RestoreOptions as DirectoryOptions, RestoreError, type RestorePlan, restoreDirectories } from '#broker/restore/index.ts';
import { Bucket, BucketError, decodeBucketKey, RestoreSource } from '#bucket';
import { type ObjectStore, ObjectStoreError, openObjectStore } from '#platform';
import { parseSetting } from '#text';
import { OptionError } from '../arguments/option-error.ts';
import type { ClusterOptions } from './options.ts';
import { type RestoreOptions, timeOf } from './restore-options.ts';
import { refuseStrangers } from './security/secure-backup.ts';

/** Fills the data directories of all brokers from a backup. It writes nothing to the bucket, not even a lease. @throws OptionError */
export async function restoreBackup(
  given: string | RestoreOptions,
  options: ClusterOptions,
  { platform, targets }: Pick<DirectoryOptions, 'platform' | 'targets'>,
): Promise<void> {
  const { bucket, at, key: keyFile }: RestoreOptions = typeof given === 'string' ? { bucket: given } : given;
  const key = keyFile === undefined ? undefined : decodeBucketKey(Buffer.from(keyFile));
  if (keyFile !== undefined && key === undefined) throw new OptionError('restore.key: must be the content of the key file of the backup.');
  let store: ObjectStore | undefined;
  try {
    store = await openObjectStore(bucket, process.env, { retries: true });
    const source = await RestoreSource.open(new Bucket({ store, key }, platform), { takesLease: false });
    const choice = { atMs: at === undefined ? undefined : timeOf(at) };
    const onPlan = ({ point }: RestorePlan) => void (point.isSecure && refuseStrangers(options));
    const { signal, config = {} } = options;
    const properties = new Map(Object.entries(config).map(([name, value]) => [name, parseSetting(name, String(value)).value]));
    await restoreDirectories({ platform, source, choice, count: targets.length, targets, properties, keepExpired: true, signal, onPlan });
  } catch (error) {
    if (!(error instanceof RestoreError || error instanceof BucketError || error instanceof ObjectStoreError)) throw error;
    throw new OptionError(`restore: ${error.message}.`);
  } finally {
    store?.close();
  }
}
