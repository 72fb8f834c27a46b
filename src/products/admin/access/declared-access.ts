/**
 * Creates the users and ACLs that are declared in init files and environment variables, and the first admin. Every broker reads these
 * declarations at every start, so the cluster records which of them it has already applied. If an applied user or ACL is missing later,
 * someone has removed it, and it is not created again.
 */
import { createHash } from 'node:crypto';
import { type Cluster, createRequestError, sendToController, settingsOwnerCodes } from '#client';
import { type InitConfigName, type MetadataImage, minScramIterations, readConfig, type ScramMechanism } from '#metadata';
import type { Random } from '#platform';
import { configOperationCodes, incrementalAlterConfigs } from '#protocol/apis/incremental-alter-configs.ts';
import { type Acl, aclKey, hasOtherPassword } from '#security';
import { addAcls, setPassword } from './change-access.ts';
import { scramMechanisms } from './users.ts';

/** A config value has at most 32 KiB, which is about 3,600 hashes of this length. */
const hashLength = 8;

export interface DeclaredUser {
  readonly name: string;
  readonly password: string;
  /** A separate password for each SCRAM mechanism. Overrides `password`. Only Kafka's tools set passwords in this way. */
  readonly passwordsByMechanism?: ReadonlyMap<ScramMechanism, string>;
}

export interface DeclaredAccessOptions {
  readonly random: Random;
  /**
   * Returns the metadata image of a broker that has caught up. The image is needed because Kafka's protocol cannot check whether a user has
   * a certain password.
   */
  image(): Pick<MetadataImage, 'configs' | 'scramCredentials' | 'acls'>;
  warn(message: string): void;
  /**
   * True for a test cluster, which recreates its declared users and ACLs even if someone has removed them. Such a cluster does not read or
   * write the list of applied declarations.
   */
  readonly undoesRemovals?: boolean | undefined;
}

export type DeclaredUserState = 'as declared' | 'other password' | 'removed' | 'never created';

/** Compares a declared user with the cluster. */
export async function findDeclaredUserState(
  user: DeclaredUser,
  options: Omit<DeclaredAccessOptions, 'random' | 'warn'>,
): Promise<DeclaredUserState> {
  // Read the credentials and the list of applied users from the same image. A later image may already list a user that another broker is
  // creating right now.
  const image = options.image();
  if (image.scramCredentials.of(user.name) === undefined)
    return isRecordedIn(image, 'cluster.init.users', options)(user.name) ? 'removed' : 'never created';
  for (const [password, mechanisms] of passwordsOf(user))
    if (await hasOtherPassword(image.scramCredentials, user.name, password, mechanisms)) return 'other password';
  return 'as declared';
}

/**
 * Creates each declared user that has never existed in the cluster. A changed password is not reset, because the declared password may have
 * leaked.
 * @returns the state of each user afterwards
 * @throws KafkaError, NetworkError
 */
export async function addDeclaredUsers(
  cluster: Cluster,
  users: readonly DeclaredUser[],
  options: DeclaredAccessOptions,
): Promise<Exclude<DeclaredUserState, 'never created'>[]> {
  const { image, random } = options;
  const addUser = async (user: DeclaredUser) => {
    const { name } = user;
    const state = await findDeclaredUserState(user, options);
    if (state === 'removed' || state === 'other password') return state;
    // Add a missing SCRAM mechanism only if the user is not yet recorded as applied, because then a crash has interrupted the user's
    // creation. If the user is recorded, an administrator has removed the mechanism.
    for (const [password, mechanisms] of passwordsOf(user)) {
      const isIncomplete = mechanisms.some((mechanism) => image().scramCredentials.get(name, mechanism) === undefined);
      if (isIncomplete && !isRecordedIn(image(), 'cluster.init.users', options)(name))
        await setPassword(cluster, { user: name, password, mechanisms, iterations: minScramIterations, random });
    }
    return 'as declared';
  };
  const states = await Promise.all(users.map(addUser));
  await record(
    cluster,
    'cluster.init.users',
    users.map(({ name }) => name),
    options,
  );
  return states;
}

/**
 * Creates the declared ACLs that the cluster has never had.
 * @returns the declared ACLs that were not created, because someone has removed them
 * @throws KafkaError, NetworkError
 */
export async function addDeclaredAcls(cluster: Cluster, acls: readonly Acl[], options: DeclaredAccessOptions): Promise<Acl[]> {
  if (acls.length === 0) return [];
  const image = options.image();
  const existing = new Set(image.acls.all().map(aclKey));
  const isRecorded = isRecordedIn(image, 'cluster.init.acls', options);
  const missing = [...new Map(acls.map((acl) => [aclKey(acl), acl]))].filter(([key]) => !existing.has(key));
  const added = missing.flatMap(([key, acl]) => (isRecorded(key) ? [] : acl));
  if (added.length > 0) await addAcls(cluster, added, options.undoesRemovals ? 'test library' : {});
  await record(cluster, 'cluster.init.acls', acls.map(aclKey), options);
  return missing.flatMap(([key, acl]) => (isRecorded(key) ? acl : []));
}

/** False until the first user of a cluster is created. */
export function hasHadUsers({ configs, scramCredentials }: Pick<MetadataImage, 'configs' | 'scramCredentials'>): boolean {
  return scramCredentials.users().length > 0 || configs.of('broker', '').has('cluster.init.users');
}

function passwordsOf(user: DeclaredUser): Map<string, ScramMechanism[]> {
  return Map.groupBy(scramMechanisms, (mechanism) => user.passwordsByMechanism?.get(mechanism) ?? user.password);
}

function hashOf(key: string): string {
  return createHash('sha256').update(key).digest('base64url').slice(0, hashLength);
}

function isRecordedIn(
  { configs }: Pick<MetadataImage, 'configs'>,
  name: InitConfigName,
  { undoesRemovals }: Pick<DeclaredAccessOptions, 'undoesRemovals'>,
): (key: string) => boolean {
  const hashes = undoesRemovals ? [] : readConfig('broker', configs.of('broker', ''), name);
  return (key) => hashes.includes(hashOf(key));
}

/**
 * Records declared users or ACLs as applied. Call this only after creating them, or a crash could make them look as if an administrator had
 * removed them. Appends to the config value instead of replacing it, because brokers start concurrently.
 */
async function record(cluster: Cluster, name: InitConfigName, keys: readonly string[], options: DeclaredAccessOptions): Promise<void> {
  const isRecorded = isRecordedIn(options.image(), name, options);
  const hashes = new Set(keys.filter((key) => !isRecorded(key)).map(hashOf));
  if (hashes.size === 0 || options.undoesRemovals) return;
  const configs = [{ name, configOperation: configOperationCodes.append, value: [...hashes].join(',') }];
  const request = { resources: [{ resourceType: settingsOwnerCodes.broker, resourceName: '', configs }], validateOnly: false };
  const { response } = await sendToController(cluster, incrementalAlterConfigs, request, ({ responses }) => responses[0]);
  const { errorCode, errorMessage } = response.responses[0]!;
  if (errorCode === 'INVALID_CONFIG')
    options.warn(
      `${name} is full, so the next start undoes a removal. Remove users and ACLs from the init file before you remove them from the cluster.`,
    );
  else if (errorCode !== 'NONE') throw createRequestError(name, errorCode, errorMessage);
}
