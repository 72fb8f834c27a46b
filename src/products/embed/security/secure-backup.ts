/** Protects data that was restored from the backup of a secure cluster. */
import { isLoopback } from '#platform';
import { ownFiles } from '#storage/format/own-files.ts';
import { OptionError } from '../option-error.ts';
import type { ClusterOptions } from '../options.ts';
import type { DataDirectory } from '../snapshot.ts';
import { warn } from '../warn.ts';

const problem = 'the data is from a secure cluster, but everybody';

/**
 * Rejects a `host` option that would let other machines read the restored data. Passwords are not enough protection, because a test cluster
 * also accepts unsigned tokens.
 * @throws OptionError
 */
export function refuseOtherMachines({ host, security }: ClusterOptions): void {
  if (host !== undefined && !isLoopback(host) && security?.login !== 'certificate')
    throw new OptionError('host', host, `${problem} could read it here`, "Remove host, or set security.login to 'certificate'");
}

/**
 * Protects data that was restored from the backup of a secure cluster. Does nothing if users log in with certificates. Otherwise logs a
 * warning.
 * @throws OptionError instead of the warning if other machines can connect
 */
export function checkRestoredData(directories: readonly DataDirectory[], options: ClusterOptions): void {
  const isFromSecureCluster = directories.some(({ disk, path }) => disk.stat(`${path}/${ownFiles.restoredSecureCluster}`) !== undefined);
  if (!isFromSecureCluster || options.security?.login === 'certificate') return;
  refuseOtherMachines(options);
  warn(options.logger, `restore: ${problem} on this machine can read it. Set security.login to 'certificate'.`);
}
