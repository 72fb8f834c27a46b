/** Protects the data of a secure cluster, from its backup or from its data directories. */
import { isLoopback } from '#platform';
import { ownFiles } from '#storage/format/own-files.ts';
import { OptionError } from '../../arguments/option-error.ts';
import type { DataDirectory } from '../../brokers/data-directory.ts';
import type { ClusterOptions } from '../options.ts';

const problem = 'the data is from a secure cluster, but everybody';
const consent = 'security.allow.plaintext';

/**
 * Rejects options that would let strangers read the data. Passwords are not enough protection, because a test cluster also accepts unsigned
 * tokens. The user can admit this machine with the setting that `--insecure` sets.
 * @throws OptionError
 */
export function refuseStrangers({ host, security, config }: ClusterOptions): void {
  if (security?.login === 'certificate') return;
  if (host !== undefined && !isLoopback(host))
    throw new OptionError('host', host, `${problem} could read it here`, "Remove host, or set security.login to 'certificate'");
  if (String(config?.[consent]) !== 'true')
    throw new OptionError(
      `${problem} on this machine could read it. Set security.login to 'certificate'. To allow that access, add '${consent}': true to config.`,
    );
}

/** Calls {@link refuseStrangers} if a secure broker has used one of the directories, or its backup was restored there. */
export function checkSecureData(directories: readonly DataDirectory[], options: ClusterOptions): void {
  const marks = [ownFiles.restoredSecureCluster, ownFiles.security];
  if (directories.some(({ disk, path }) => marks.some((mark) => disk.stat(`${path}/${mark}`) !== undefined))) refuseStrangers(options);
}
