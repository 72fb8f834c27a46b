import type { Platform } from '#platform';
import type { SecurityFiles } from '#security';
import type { HostEnvironment } from '../host-environment.ts';
import { createSecurityFiles, memoryError, openSecurityFiles } from '../security/create-security-files.ts';
import type { PlannedBroker } from './up-options.ts';

/**
 * Gives all brokers of `up` the same CA. A cluster that was started with `--secure` once stays secure, even if a larger `--count` adds
 * brokers.
 * @returns the files of the first secure broker; undefined for an open cluster
 */
export async function secureCluster(
  brokers: readonly PlannedBroker[],
  wantsSecurity: boolean,
  platform: Platform,
  environment: HostEnvironment['environment'],
): Promise<SecurityFiles | undefined> {
  const [{ directory: firstDirectory }] = brokers as [PlannedBroker];
  if (firstDirectory === undefined) {
    if (wantsSecurity) throw memoryError('--secure');
    return undefined;
  }
  const all = brokers.map(({ directory }) => openSecurityFiles(directory!, platform));
  let secure = all.find((files) => files.exists);
  if (secure === undefined && !wantsSecurity) return undefined;
  secure ??= await createSecurityFiles({ directory: firstDirectory, peers: [] }, platform, environment);
  // All brokers run as the same user, so each could read the key of the CA anyway.
  for (const files of all.filter(({ exists }) => !exists)) {
    await files.write('settings', secure.find('settings') ?? '');
    await files.trust(secure.authorities());
  }
  for (const files of all) await files.catchUpWith(secure);
  return secure;
}
