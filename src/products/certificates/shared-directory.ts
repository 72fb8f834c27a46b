import type { Environment, Platform } from '#platform';
import { createKey, namesIn, SecurityFiles } from '#security';
import { InvalidInputError, UserError } from '#util';
import { clientProperties, credentialsIn, updateClientSettings } from './client-settings.ts';
import { defaultAdminName, openCertificates, randomAdmin, readAdmin } from './create-security-files.ts';

/** The host names and addresses that the certificate of every broker contains. */
export const localNames = ['localhost', '127.0.0.1', '::1'];

/** The port to write into the client settings. Brokers in the container image listen on this port. */
const defaultPort = 9092;

export interface PlannedBroker {
  readonly id: number;
  readonly hosts: readonly string[];
}

/**
 * Creates the security files for brokers that start at the same time, such as containers. A second run keeps the CA, the password, and each
 * certificate that is still correct.
 * @returns the files with the key of the CA, and the directory of each broker
 * @throws UserError, DiskError
 */
export async function createSharedDirectory(
  path: string,
  brokers: readonly PlannedBroker[],
  platform: Platform,
  environment: Environment,
): Promise<{ root: SecurityFiles; directories: { id: number; directory: string }[] }> {
  const root = await prepareAuthority(path, brokers, platform, environment);
  if (brokers.length === 0 && hasBrokerDirectories(root, platform))
    throw new InvalidInputError(`${path} has directories for single brokers. Name the brokers to add or renew, as in 4=kafka-4.`);
  const directories = [];
  // The first broker creates the admin, so only that broker needs the password.
  const firstId = hasBrokerDirectories(root, platform) ? undefined : brokers[0]?.id;
  if (firstId !== undefined) await brokerFiles(firstId, root, platform).write('clientSettings', root.find('clientSettings')!);
  for (const broker of brokers) directories.push({ id: broker.id, directory: await writeBrokerFiles(broker, root, platform) });
  return { root, directories };
}

async function prepareAuthority(
  directory: string,
  brokers: readonly PlannedBroker[],
  platform: Platform,
  environment: Environment,
): Promise<SecurityFiles> {
  const admin = readAdmin(environment, platform.disk) ?? randomAdmin(platform);
  const created = SecurityFiles.inDirectory(directory, platform);
  if (!created.exists && created.find('authorityKey') !== undefined)
    throw new UserError(`--out=${directory}: it contains ca-key.pem, but no ca.pem. Restore that file, or use another directory.`);
  const isNew = !created.exists;
  if (isNew) await created.createAuthority();
  const root = openCertificates(directory, '--out', platform);
  if (root.authorities()[0]!.key === undefined) throw new UserError(`--out=${directory}: the key of the CA is missing in ca-key.pem.`);
  const addresses = (brokers.length > 0 ? brokers.map(({ hosts }) => hosts[0]!) : ['localhost']).map((host) => ({
    host,
    port: defaultPort,
  }));
  if (root.find('clientSettings') === undefined)
    await root.write('clientSettings', clientProperties(addresses, admin, root.find('authority')!));
  return root;
}

/**
 * Writes new certificates into the directories of these brokers after a CA rotation. The directories of removed brokers must keep their old
 * certificates.
 */
export async function renewBrokerDirectories(root: SecurityFiles, brokers: readonly PlannedBroker[], platform: Platform): Promise<void> {
  for (const { id, hosts } of brokers) {
    const [old] = brokerFiles(id, root, platform).chain();
    if (old !== undefined) await writeBrokerFiles({ id, hosts: [...namesIn(old), ...hosts] }, root, platform);
  }
}

function hasBrokerDirectories(root: SecurityFiles, { disk }: Platform): boolean {
  return disk.list(root.dataDirectory).some((name) => /^broker-\d+$/.test(name));
}

function brokerFiles(id: number, root: SecurityFiles, platform: Platform): SecurityFiles {
  return SecurityFiles.inDirectory(`${root.dataDirectory}/broker-${id}`, platform);
}

/** Writes the directory of one broker. It does not contain the key of the CA. @returns its path */
async function writeBrokerFiles({ id, hosts: names }: PlannedBroker, root: SecurityFiles, platform: Platform): Promise<string> {
  const files = brokerFiles(id, root, platform);
  const authorities = root.authorities();
  const hosts = [...new Set([...names, ...localNames])];
  await files.trust(authorities.map(({ certificate }) => ({ certificate, key: undefined })));
  // Copy the list of former CAs. A broker that has missed a CA rotation looks for its own CA in this list.
  const former = root.find('formerAuthorities');
  if (former !== undefined) await files.write('formerAuthorities', former);
  await files.write('settings', `super.users=User:${credentialsIn(root.find('clientSettings'))?.user ?? defaultAdminName}\n`);
  await updateClientSettings(files);
  if (files.explainRenewal(id, hosts) !== undefined) {
    const { privateKey, publicKey } = createKey();
    await files.install(privateKey, await root.issue(authorities[0]!.id, { brokerId: id, hosts, publicKey, isPermanent: true }));
  }
  return files.dataDirectory;
}
