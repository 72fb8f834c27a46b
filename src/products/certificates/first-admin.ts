import { addDeclaredUsers, type DeclaredUserState, findDeclaredUserState, hasHadUsers } from '#admin';
import type { Broker } from '#broker';
import type { Platform } from '#platform';
import type { Credentials, SecurityFiles } from '#security';
import { commandLine } from '#util';
import type { NewAdmin } from './create-security-files.ts';

/**
 * Creates the admin user of a new secure cluster, as soon as the cluster has a controller. Does not overwrite an existing user, because
 * another broker with the same CA may have created it.
 * @returns the admin's credentials; undefined if the user existed before this broker, was removed, or now has another password
 */
export async function createFirstAdmin(
  files: SecurityFiles,
  broker: Pick<Broker, 'cluster' | 'whenRunning'>,
  { random, log, isFirstVoter }: Pick<Platform, 'random' | 'log'> & { isFirstVoter(): boolean },
): Promise<Credentials | undefined> {
  const text = files.find('newAdmin');
  if (text === undefined) return undefined;
  const { onlyIfNoUsers, onlyOnFirstVoter, ...admin } = JSON.parse(text) as NewAdmin;
  const { cluster } = broker;
  await broker.whenRunning();
  const image = () => cluster.metadata;
  const isLate = onlyIfNoUsers && hasHadUsers(image()) && image().scramCredentials.of(admin.user) === undefined;
  if (!isLate && (!onlyOnFirstVoter || isFirstVoter())) {
    const warn = (message: string) => log.warn({}, message);
    const [state] = await addDeclaredUsers(cluster, [{ name: admin.user, password: admin.password }], { image, random, warn });
    if (state === 'as declared') return admin;
  }
  files.remove('newAdmin');
  return undefined;
}

/**
 * Explains why the user in `KAFKA_LITE_ADMIN` cannot log in. Returns undefined if the user can log in, or if another broker may still
 * create the user.
 */
export async function explainUnusedAdmin(
  { user, password }: Credentials,
  { cluster }: Pick<Broker, 'cluster'>,
): Promise<string | undefined> {
  if (!hasHadUsers(cluster.metadata)) return undefined;
  const add = `run "${commandLine`user add ${user} --bootstrap-server=HOST:PORT`}"`;
  const explanations: Partial<Record<DeclaredUserState, string>> = {
    'other password': `the user ${user} keeps another password. Remove the variable, or ${add} to change the password`,
    removed: `the user ${user} was removed, and stays removed. Remove the variable, or ${add} to add the user again`,
    'never created': `the cluster already has its first user. Remove the variable, or ${add} and add User:${user} to super.users on all brokers`,
  };
  const explanation = explanations[await findDeclaredUserState({ name: user, password }, { image: () => cluster.metadata })];
  return explanation && `KAFKA_LITE_ADMIN has no effect: ${explanation}.`;
}
