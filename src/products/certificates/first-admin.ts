import { addDeclaredUsers, type DeclaredUserState, findDeclaredUserState, hasHadUsers } from '#admin';
import type { Broker } from '#broker';
import type { ConfigTexts, MetadataImage } from '#metadata';
import { background, type Platform, sleep } from '#platform';
import { type Credentials, parseJaasConfig, recordedSuperUsers, type SecurityFiles } from '#security';
import { commandLine, InvalidInputError } from '#util';
import { defaultAdminName, type NewAdmin, readNewAdmin } from './create-security-files.ts';
import { type RunningBroker, recordSuperUsers } from './super-users-record.ts';

const confirmationPollMs = 200;
/** How long a broker waits for another broker to confirm the admin before it warns. */
const confirmationWarningMs = 10_000;
const nameTheAdmin =
  'Start every broker with KAFKA_LITE_ADMIN=NAME:PASSWORD. To make an existing user the admin, give the current password of that user. Otherwise, choose a new name';

export interface AdminSettings {
  readonly properties: ConfigTexts;
  /** Whether the operator has set `super.users`. The name of the first admin then gives no rights. */
  readonly hasOwnSuperUsers: boolean;
}

interface StartOptions extends Pick<Platform, 'random' | 'log'> {
  isFirstVoter(): boolean;
}

/**
 * Creates and confirms the admin of a broker with `--secure`. Every generated `super.users` passes through here. The admin gets full access
 * only if the metadata lists the user as a super user, or if the user has the password that this broker holds.
 */
export class AdminSetup {
  readonly #files: SecurityFiles;
  readonly #settings: AdminSettings;
  #unconfirmed: string | undefined;

  constructor(files: SecurityFiles, settings: AdminSettings) {
    this.#files = files;
    this.#settings = settings;
    this.#unconfirmed = settings.hasOwnSuperUsers ? undefined : files.unconfirmedAdmin;
  }

  /** The user in `super.users` whom this broker has not confirmed yet. */
  get unconfirmed(): string | undefined {
    return this.#unconfirmed;
  }

  /**
   * Creates the admin of a new secure cluster, as soon as the cluster has a controller. Does not overwrite an existing user, because another
   * broker with the same CA may have created it.
   * @returns the admin's credentials; undefined if this broker has no valid password of the admin
   * @throws InvalidInputError if the name belongs to another user
   */
  async run(broker: RunningBroker, options: StartOptions): Promise<Credentials | undefined> {
    const pending = readNewAdmin(this.#files);
    const admin = pending && (await this.#create(pending, broker, options));
    if (admin !== undefined) {
      const former = recordedSuperUsers(broker.cluster.metadata).filter((name) => name !== `User:${admin.user}`);
      if (this.#unconfirmed !== undefined && former.length > 0)
        options.log.warn({}, `the admin is now ${admin.user}. To keep ${former.join(', ')} as super users, set super.users`);
      await this.#confirm();
      await recordSuperUsers(broker, this.#settings.properties);
      return admin;
    }
    if (pending !== undefined) this.#files.remove('newAdmin');
    background(this.#confirmByRecord(broker, options), options.log, 'record the super users');
    return undefined;
  }

  async #create(admin: NewAdmin, broker: RunningBroker, { random, log, isFirstVoter }: StartOptions): Promise<Credentials | undefined> {
    const { user, password } = admin;
    const { cluster } = broker;
    await broker.whenRunning();
    const image = () => cluster.metadata;
    const isLate = admin.onlyIfNoUsers && hasHadUsers(image()) && image().scramCredentials.of(user) === undefined;
    if (isLate || (admin.onlyOnFirstVoter && !isFirstVoter())) return undefined;
    const refuseUnlessConfirmed = (conflict: string | undefined) => {
      if (conflict === undefined || this.#isConfirmedIn(image())) return;
      throw new InvalidInputError(`Cannot make the user ${user} the admin, because ${conflict}. ${nameTheAdmin}.`);
    };
    const declared = { name: user, password };
    refuseUnlessConfirmed(findConflictingUse(admin, image(), this.#settings.properties));
    // Check before adding too, because adding records the user as declared.
    refuseUnlessConfirmed(conflicts[await findDeclaredUserState(declared, { image })]);
    const [state] = await addDeclaredUsers(cluster, [declared], { image, random, warn: (message) => log.warn({}, message) });
    refuseUnlessConfirmed(conflicts[state!]);
    return state === 'as declared' ? { user, password } : undefined;
  }

  /** Waits until the metadata lists the admin as a super user. Only warns, because the broker with the password may start later. */
  async #confirmByRecord(broker: RunningBroker, { log }: StartOptions): Promise<void> {
    const { cluster, status } = broker;
    await broker.whenRunning();
    for (let waitedMs = 0; !this.#isConfirmedIn(cluster.metadata); waitedMs += confirmationPollMs) {
      if (status.state === 'stopping') return;
      if (waitedMs === confirmationWarningMs)
        log.warn(
          {},
          `the user ${this.#unconfirmed} is no super user on this broker, because no broker has confirmed that user as the admin. Start the broker that has the admin's password. If the admin has another name, restart this broker with KAFKA_LITE_ADMIN=NAME:PASSWORD`,
        );
      await sleep(cluster.clock, confirmationPollMs);
    }
    if (this.#unconfirmed !== undefined) await this.#confirm();
    await recordSuperUsers(broker, this.#settings.properties);
  }

  #isConfirmedIn(image: MetadataImage): boolean {
    return this.#unconfirmed === undefined || recordedSuperUsers(image).includes(`User:${this.#unconfirmed}`);
  }

  async #confirm(): Promise<void> {
    this.#unconfirmed = undefined;
    if (this.#files.unconfirmedAdmin !== undefined) await this.#files.confirmAdmin();
  }
}

const conflicts: Partial<Record<DeclaredUserState, string>> = {
  'other password': 'the cluster already has this user, with another password',
  removed: 'this user was removed from the cluster',
};

/**
 * Finds signs of a user who has the admin's name, but no SCRAM credential. A user with an access token or a client certificate appears only
 * in ACLs and quotas. These count only against the default name, because an operator who names such a user means that user.
 */
function findConflictingUse({ user, password, isNamed }: NewAdmin, image: MetadataImage, properties: ConfigTexts): string | undefined {
  const option = `user_${user}`;
  for (const [name, value] of properties)
    if (
      name.endsWith('sasl.jaas.config') &&
      value.includes(option) &&
      (parseJaasConfig(value).options.get(option) ?? password) !== password
    )
      return `${name} already has this user, with another password`;
  if (isNamed || user !== defaultAdminName || image.scramCredentials.of(user) !== undefined) return undefined;
  if (image.acls.all().some(({ principal }) => principal === `User:${user}`)) return 'the cluster already has ACLs for this user';
  return image.clientQuotas.all().some(({ entity }) => entity.user === user) ? 'the cluster already has quotas for this user' : undefined;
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
