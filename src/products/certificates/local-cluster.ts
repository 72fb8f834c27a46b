import type { Environment, Platform } from '#platform';
import type { SecurityFiles } from '#security';
import { createSecurityFiles, openSecurityFiles, replaceUnconfirmedAdmin } from './create-security-files.ts';

/**
 * Gives all brokers of `up` the same CA. A cluster that was once started with `--secure` stays secure. This also applies to brokers that
 * are added later with a larger `--count`.
 * @returns the files of the first secure broker; undefined for a cluster without security
 */
export async function secureCluster(
  directories: readonly string[],
  wantsSecurity: boolean,
  platform: Platform,
  environment: Environment,
): Promise<SecurityFiles | undefined> {
  const all = directories.map((directory) => openSecurityFiles(directory, platform));
  let secure = all.find((files) => files.exists);
  if (secure === undefined && !wantsSecurity) return undefined;
  secure ??= await createSecurityFiles({ directory: directories[0]!, hasPeers: false }, platform, environment);
  await replaceUnconfirmedAdmin(secure, platform.disk, environment);
  const admin = secure.unconfirmedAdmin;
  for (const files of all) if (admin !== undefined && (files.unconfirmedAdmin ?? admin) !== admin) await files.proposeAdmin(admin);
  // All brokers run as the same user, so each could read the key of the CA anyway.
  for (const files of all.filter(({ exists }) => !exists)) {
    await files.write('settings', secure.find('settings') ?? '');
    await files.trust(secure.authorities());
  }
  for (const files of all) await files.catchUpWith(secure);
  return secure;
}
