import type { EffectiveConfigs, MetadataImage } from '#metadata';
import type { Logger, Platform } from '#platform';
import { KafkaError } from '#protocol';
import {
  type AuditLog,
  type BrokerAuthenticator,
  type BrokerLogin,
  ClientLogins,
  LoginPolicy,
  type LoginSource,
  readSaslSettings,
} from '#security';
import { type ListenerSecurity, usesSasl } from '#transport';
import type { CatchUpGate } from '../../requests/catch-up-gate.ts';
import type { ClientProblems } from '../../requests/client-problems.ts';

/**
 * Maximum number of logins that wait for the users. Each holds a place for logins. The broker needs such places to get the users: for its
 * connections to itself, and for those of brokers that have the same address as the clients.
 */
const maxWaitingLogins = 4;

interface Services {
  /** The credentials with which this broker logs in to other brokers, by listener name. */
  readonly brokerLogins: ReadonlyMap<string, BrokerLogin>;
  readonly audit: AuditLog;
  readonly problems: ClientProblems;
  readonly brokers: Pick<BrokerAuthenticator, keyof BrokerAuthenticator>;
  readonly catchUpGate: CatchUpGate;
  /** A gate that opens once the broker has applied its init file and created the users from its environment variables. */
  readonly initGate?: CatchUpGate | undefined;
  readonly image: () => MetadataImage;
}

/**
 * Reads the SASL settings of all listeners, and creates the service with which clients log in.
 * @throws KafkaError INVALID_CONFIG
 */
export function createClientLogins(
  { clock, disk, settingsDisk = disk, random }: Pick<Platform, 'clock' | 'disk' | 'settingsDisk' | 'random'>,
  { log, configs, servers }: { log: Logger; configs: EffectiveConfigs; servers: readonly { readonly listener: ListenerSecurity }[] },
  { audit, problems, brokers, brokerLogins, catchUpGate, initGate, image }: Services,
): ClientLogins {
  const common = { clock, disk: settingsDisk, log, random: random.fork('logins') };
  const explainMissingUsers = () => {
    if (!catchUpGate.isOpen) return 'this broker has not read the users from the metadata log yet';
    const awaitsFirstUsers = initGate?.isOpen === false && image().scramCredentials.users().length === 0;
    return awaitsFirstUsers ? 'this broker has not created the first users yet' : undefined;
  };
  let waitingCount = 0;
  const waitForUsers = async (source: LoginSource) => {
    if (waitingCount >= maxWaitingLogins) throw new KafkaError('BROKER_NOT_AVAILABLE', explainMissingUsers());
    waitingCount += 1;
    const hasCaughtUp = catchUpGate.isOpen || (await catchUpGate.pass(source));
    if (hasCaughtUp && explainMissingUsers() !== undefined) await initGate?.pass(source);
    waitingCount -= 1;
    return explainMissingUsers();
  };
  const awaitUsers = (source: LoginSource) => (explainMissingUsers() === undefined ? undefined : waitForUsers(source));
  // Wait for the credentials, because a broker that has not loaded the users yet must not reject valid passwords.
  const credentials = async (source: LoginSource) => {
    const reason = await awaitUsers(source);
    if (reason !== undefined) throw new KafkaError('BROKER_NOT_AVAILABLE', reason);
    return image().scramCredentials;
  };
  const listeners = servers.flatMap(({ listener }) => {
    if (!usesSasl(listener)) return [];
    const settings = readSaslSettings(listener.name, configs.ofListener(listener.name), (message) => log.warn({}, message));
    const brokerLogin = brokerLogins.get(listener.name);
    return [[listener.name, new LoginPolicy({ ...common, listener, settings, credentials, brokerLogin })] as const];
  });
  const failures: Pick<AuditLog, 'login' | 'failedLogin'> = {
    login: (client, mechanism) => audit.login(client, mechanism),
    failedLogin(failure) {
      audit.failedLogin(failure);
      const { user, host, mechanism, reason } = failure;
      // Do not record a failed SASL login here. Its error response is recorded elsewhere, together with the client id.
      if (mechanism === 'none') problems.addRefusal({ host }, reason.replace(/^the client /, ''));
      else if (mechanism.startsWith('HTTP'))
        problems.addRefusal({ host }, `failed to log in over HTTP${user === undefined ? '' : ` as ${user}`}: ${reason}`);
    },
  };
  return new ClientLogins({ clock, audit: failures, brokers, awaitUsers, listeners: new Map(listeners) });
}
