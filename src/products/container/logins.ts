import type { Disk } from '#platform';
import { classifyCallbackHandler, isPluginModule, type JaasConfig, loginModules, parseJaasConfig, parseJaasFile } from '#security';
import { decodeText, splitList } from '#text';
import { InvalidInputError } from '#util';
import { beforeBitnamiCopy, findBitnamiFile } from './certificates.ts';
import type { SetUp } from './set-up.ts';

const moduleOf = (mechanism: string) => `org.apache.kafka.common.security.${loginModules[mechanism as keyof typeof loginModules]}`;

/** Finds the path of the JAAS file in KAFKA_OPTS. */
export const jaasFilePattern = /-Djava\.security\.auth\.login\.config==?["']?(?:file:)?([^\s"']+)/;

/** A listener with SASL. */
interface SaslListener {
  readonly name: string;
  readonly mechanisms: readonly string[];
  /** The name of a setting for this listener and one mechanism. */
  settingName(mechanism: string, name: string): string;
  /** Returns the most specific name of a setting that has a value, for this listener and mechanism. */
  find(mechanism: string, name: string): string | undefined;
}

export interface LoginOptions {
  /** Whether another source, such as `--init` or `--secure`, provides users. */
  readonly hasOtherUsers: boolean;
  /** Whether `--secure` or `--join` will add a SCRAM listener. That listener is not in the settings yet. */
  readonly isSecured: boolean;
  readonly allowsUnsignedTokens: boolean;
}

/**
 * Fills in `sasl.jaas.config` from a JAAS file and from Bitnami's variables.
 * @returns the users that must be created in the cluster, as passwords by user name. SCRAM does not read users from the settings
 */
export function fillLogins(setUp: SetUp, { hasOtherUsers, isSecured, allowsUnsignedTokens }: LoginOptions): Map<string, string> {
  const listeners = saslListeners(setUp);
  if (listeners.length === 0) {
    if (isSecured) return readBitnamiUsers(setUp);
    if (setUp.secret('KAFKA_CLIENT_USERS') !== undefined)
      setUp.notes.push('KAFKA_CLIENT_USERS has no effect without --secure or a listener with SASL.');
    return new Map();
  }
  const users = readBitnamiUsers(setUp);
  fillFromJaasFile(setUp, listeners, users.size > 0);
  const hasJaas = listeners.some((listener) => listener.mechanisms.some((mechanism) => listener.find(mechanism, 'sasl.jaas.config')));
  if (setUp.isForBitnami && users.size === 0 && !hasJaas && !hasOtherUsers && setUp.get('process.roles') !== 'controller')
    setUp.refuse(
      "A listener requires logins, but there are no users. Bitnami's default password is public, so this image does not have it. Add:",
      'KAFKA_CLIENT_USERS: user',
      'KAFKA_CLIENT_PASSWORDS: ...',
    );
  const storesUsers = listeners.some(({ mechanisms }) => mechanisms.some((mechanism) => mechanism.startsWith('SCRAM')));
  for (const listener of listeners) {
    fillBitnamiLogins(setUp, listener, users, storesUsers);
    for (const mechanism of listener.mechanisms) {
      checkVerifier(setUp, listener, mechanism, allowsUnsignedTokens);
      const options = readJaasOptions(setUp, listener, mechanism);
      const [name, password] = [options?.get('username'), options?.get('password')];
      if (name && password && !users.has(name) && isStoredInZooKeeper(setUp, listener, mechanism)) users.set(name, password);
    }
  }
  return storesUsers ? users : new Map();
}

/** Returns the client settings for the section KafkaClient of the JAAS file in KAFKA_OPTS, if there is one. @throws UserError */
export function readClientLogin(environment: NodeJS.ProcessEnv, disk: Disk): [name: string, value: string][] {
  const path = jaasFilePattern.exec(environment['KAFKA_OPTS'] ?? '')?.[1];
  if (path === undefined) return [];
  try {
    const options = parseJaasFile(decodeText(disk.readFile(path), path)).get('KafkaClient')?.[0]?.options ?? [];
    return [...options].flatMap(([name, value]) => (name === 'username' || name === 'password' ? [[`sasl.${name}`, value]] : []));
  } catch (error) {
    throw new InvalidInputError(`KAFKA_OPTS: ${path}: ${(error as Error).message}`, { cause: error });
  }
}

function saslListeners(setUp: SetUp): SaslListener[] {
  const names = [...setUp.protocols()].filter(([, protocol]) => protocol.startsWith('SASL_')).map(([name]) => name);
  return names.map((name) => {
    const prefix = `listener.name.${name.toLowerCase()}.` as const;
    const setting = setUp.get(`${prefix}sasl.enabled.mechanisms`)
      ? (`${prefix}sasl.enabled.mechanisms` as const)
      : 'sasl.enabled.mechanisms';
    const enabled = setUp.get(setting) ?? 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512';
    const mechanisms = splitList(enabled).filter((mechanism) => mechanism in loginModules);
    if (mechanisms.length === 0)
      setUp.refuse(
        `${setUp.sourceOf(setting)}: ${setting}=${enabled}: nobody could log in on ${name}. Add one of ${Object.keys(loginModules).join(', ')}.`,
      );
    const settingName = (mechanism: string, setting: string) => `${prefix}${mechanism.toLowerCase()}.${setting}`;
    return {
      name,
      mechanisms,
      settingName,
      find: (mechanism, setting) => [settingName(mechanism, setting), prefix + setting, setting].find((each) => setUp.get(each)),
    };
  });
}

/**
 * Fills in `sasl.jaas.config` from a JAAS file. As in Kafka, a listener uses its own section of the file, or else the section KafkaServer.
 * An explicit `sasl.jaas.config` overrides both sections.
 */
function fillFromJaasFile(setUp: SetUp, listeners: readonly SaslListener[], isOptional: boolean): void {
  const named = jaasFilePattern.exec(setUp.variable('KAFKA_OPTS') ?? '')?.[1];
  const path = named === undefined ? findBitnamiFile(setUp, 'kafka_jaas.conf') : beforeBitnamiCopy(setUp, named);
  const isComplete = (listener: SaslListener) => listener.mechanisms.some((mechanism) => listener.find(mechanism, 'sasl.jaas.config'));
  if (path === undefined) return;
  const text = isOptional || listeners.every(isComplete) ? setUp.read(path) : setUp.readRequired(path, 'KAFKA_OPTS');
  if (text === undefined) return;
  let sections: ReadonlyMap<string, readonly JaasConfig[]>;
  try {
    sections = parseJaasFile(text);
  } catch (error) {
    setUp.refuse(`${path}: ${(error as Error).message}`);
    return;
  }
  for (const listener of listeners) {
    const entries = sections.get(`${listener.name.toLowerCase()}.KafkaServer`) ?? sections.get('KafkaServer') ?? [];
    if (entries.length === 0 && !isOptional && !isComplete(listener))
      setUp.refuse(`${path} has no section KafkaServer, so the listener ${listener.name} has no users. Add the section.`);
    for (const { module } of entries.filter(isPluginModule))
      setUp.notes.push(`${path}: ignoring ${module} for the listener ${listener.name}.`);
    for (const mechanism of listener.mechanisms) {
      if (listener.find(mechanism, 'sasl.jaas.config') !== undefined) continue;
      // If this mechanism has no login module, take the user name and password from the first module. Apache Kafka can also take a broker's
      // own login from another mechanism's module.
      const login = [...(entries[0]?.options ?? [])].filter(([name]) => name === 'username' || name === 'password');
      const options = entries.find(({ module }) => module === moduleOf(mechanism))?.options ?? login;
      if (entries.length > 0) setUp.fill(listener.settingName(mechanism, 'sasl.jaas.config'), formatJaas(mechanism, options), path);
    }
  }
}

function readBitnamiUsers(setUp: SetUp): Map<string, string> {
  const split = (text: string | undefined) => text?.split(/[,;\s]+/).filter((part) => part !== '');
  const passwords = split(setUp.secret('KAFKA_CLIENT_PASSWORDS') ?? setUp.secret('KAFKA_BROKER_PASSWORD')) ?? [];
  const names = split(setUp.secret('KAFKA_CLIENT_USERS') ?? setUp.secret('KAFKA_BROKER_USER')) ?? (passwords.length > 0 ? ['user'] : []);
  if (names.length !== passwords.length)
    setUp.refuse(`KAFKA_CLIENT_PASSWORDS must have one password for each user in KAFKA_CLIENT_USERS (${names.join(', ')}).`);
  return new Map(names.map((name, index) => [name, passwords[index] ?? '']));
}

/**
 * @param storesUsers whether the client logins are stored as users of the cluster. If so, PLAIN checks the stored passwords, and the logins
 * are not copied to the JAAS settings. A copied login would keep working after the user is removed or the password changes
 */
function fillBitnamiLogins(setUp: SetUp, listener: SaslListener, clients: ReadonlyMap<string, string>, storesUsers: boolean): void {
  const isController = splitList(setUp.get('controller.listener.names')).includes(listener.name);
  const [prefix, defaultUser] = isController ? ['KAFKA_CONTROLLER', 'controller_user'] : ['KAFKA_INTER_BROKER', 'user'];
  const interBroker = setUp.get('inter.broker.listener.name') ?? setUp.get('security.inter.broker.protocol') ?? 'INTERNAL';
  const password = isController || listener.name === interBroker ? setUp.secret(`${prefix}_PASSWORD`) : undefined;
  const username = setUp.secret(`${prefix}_USER`) ?? defaultUser;
  const login = password === undefined ? [] : Object.entries({ username, password });
  // Keep the super users in the JAAS settings if this broker logs in as a client user. Other brokers may also log in as client users, and
  // must be able to do so before any user is stored.
  const brokers = password !== undefined && clients.get(username) === password ? splitList(setUp.get('super.users'), ';') : [];
  const inSettings = isController ? [] : [...clients].filter(([name]) => !storesUsers || brokers.includes(`User:${name}`));
  const users = inSettings.map(([name, secret]) => [`user_${name}`, secret] as const);
  for (const mechanism of listener.mechanisms) {
    const options = [...login, ...(mechanism === 'PLAIN' ? users : [])];
    if (options.length > 0 && mechanism !== 'OAUTHBEARER' && listener.find(mechanism, 'sasl.jaas.config') === undefined)
      setUp.fill(listener.settingName(mechanism, 'sasl.jaas.config'), formatJaas(mechanism, options), 'KAFKA_CLIENT_USERS');
  }
}

function readJaasOptions(setUp: SetUp, listener: SaslListener, mechanism: string): JaasConfig['options'] | undefined {
  const setting = listener.find(mechanism, 'sasl.jaas.config');
  try {
    return setting === undefined ? undefined : parseJaasConfig(setUp.get(setting)!).options;
  } catch (error) {
    setUp.refuse(`${setUp.sourceOf(setting!)}: ${(error as Error).message}`);
    return undefined;
  }
}

/**
 * Whether the inter-broker login would be stored in ZooKeeper. True if a ZooKeeper-based set-up uses this listener and SCRAM mechanism
 * between brokers. Such a set-up relies on a script that writes the inter-broker user to ZooKeeper. Without that user, nobody could log in
 * to create other users.
 */
function isStoredInZooKeeper(setUp: SetUp, listener: SaslListener, mechanism: string): boolean {
  return (
    setUp.zooKeeper !== undefined &&
    mechanism.startsWith('SCRAM') &&
    mechanism === setUp.get('sasl.mechanism.inter.broker.protocol') &&
    listener.name === (setUp.get('inter.broker.listener.name') ?? setUp.get('security.inter.broker.protocol'))
  );
}

/** Refuses to start if a Java class is configured to verify logins, or if OAUTHBEARER would accept tokens without verifying them. */
function checkVerifier(setUp: SetUp, listener: SaslListener, mechanism: string, allowsUnsignedTokens: boolean): void {
  const handler = listener.find(mechanism, 'sasl.server.callback.handler.class');
  if (handler !== undefined && classifyCallbackHandler(setUp.get(handler)!) === 'plugin')
    setUp.refuse(`${setUp.sourceOf(handler)}: Java classes cannot verify logins here. Remove it, and list the users in sasl.jaas.config.`);
  if (mechanism !== 'OAUTHBEARER' || listener.find(mechanism, 'sasl.oauthbearer.jwks.endpoint.url') !== undefined) return;
  if (handler !== undefined && allowsUnsignedTokens) return;
  setUp.refuse(
    `OAUTHBEARER would accept unsigned tokens, so every client could log in as every user. Remove it from ${setUp.sourceOf('sasl.enabled.mechanisms')}, or add the keys of your identity provider:`,
    `${setUp.variableOf('sasl.oauthbearer.jwks.endpoint.url')}: https://...`,
    `${setUp.variableOf('sasl.oauthbearer.expected.issuer')}: ...`,
    `${setUp.variableOf('sasl.oauthbearer.expected.audience')}: ...`,
  );
}

function formatJaas(mechanism: string, options: Iterable<readonly [string, string]>): string {
  const pairs = Array.from(options, ([name, value]) => ` ${name}="${value.replace(/["\\]/g, '\\$&')}"`);
  return `${moduleOf(mechanism)} required${pairs.join('')};`;
}
