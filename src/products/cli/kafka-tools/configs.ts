import { type Actor, alterQuotas, findQuotas, findUsers, listTopicNames, removeCredentials, scramMechanisms, setPassword } from '#admin';
import { alterSettings, type Cluster, settingsOwnerCodes } from '#client';
import { isBeforeBrokerStart } from '#container';
import { nodePlatform } from '#platform';
import { KafkaError } from '#protocol';
import { describeConfigs } from '#protocol/apis/describe-configs.ts';
import { CliError } from '../cli-error.ts';
import { print } from '../print.ts';
import { clusterOptions, connect, ownLoginOf } from './connect.ts';
import { leaveUsersForBroker } from './server.ts';
import { parseCount, parsePairs, splitList, type Tool, type ToolArguments, UnsupportedError } from './tool.ts';

const kinds = ['topic', 'broker', 'group', 'user'] as const;

/**
 * The entity that `kafka-configs` describes or alters. The name is empty for --entity-default, and undefined for all entities of the kind.
 */
interface Entity {
  readonly kind: (typeof kinds)[number];
  readonly name: string | undefined;
}

/** The names of Kafka's `ConfigSource`, by code. */
const sources: Readonly<Record<number, string>> = {
  1: 'DYNAMIC_TOPIC_CONFIG',
  2: 'DYNAMIC_BROKER_CONFIG',
  3: 'DYNAMIC_DEFAULT_BROKER_CONFIG',
  4: 'STATIC_BROKER_CONFIG',
  5: 'DEFAULT_CONFIG',
  8: 'DYNAMIC_GROUP_CONFIG',
};

/** `kafka-configs`. */
export const configsTool: Tool = {
  options: `${clusterOptions} zookeeper= alter describe all entity-type= entity-name= entity-default add-config= delete-config= ${kinds.join('= ')}=`,
  async run(args) {
    const action = args.action({ alter, describe });
    const entity = entityOf(args);
    if (action === alter && (await addUserBeforeStart(entity, args))) return;
    return connect(args, (cluster) => action(cluster, entity, args));
  },
};

function entityOf(args: ToolArguments): Entity {
  const types = [...args.all('entity-type'), ...kinds.filter((kind) => args.has(kind)).map((kind) => `${kind}s`)];
  if (types.length === 0) throw new CliError('--entity-type is missing.');
  const kind = kinds.find((each) => `${each}s` === types.join());
  if (kind === undefined) throw new UnsupportedError(`--entity-type ${types.join(' with ')}`);
  return { kind, name: args.has('entity-default') ? '' : args.get('entity-name', kind) };
}

/** Returns the new values by setting name, with null for a deleted setting. */
function changesOf(args: ToolArguments): Record<string, string | null> {
  const deleted = args.all('delete-config').flatMap((list) => splitList(list).map((setting) => [setting.trim(), null] as const));
  const changes = { ...Object.fromEntries(deleted), ...parsePairs(args.all('add-config').flatMap((list) => splitList(list))) };
  if (Object.keys(changes).length === 0) throw new CliError('--add-config or --delete-config is missing.');
  return changes;
}

/**
 * Supports start scripts that write SCRAM credentials to ZooKeeper before they start the broker. Saves the users, so that the broker adds
 * them when it starts.
 * @returns false if the command needs a running broker
 */
async function addUserBeforeStart({ kind, name }: Entity, args: ToolArguments): Promise<boolean> {
  const { disk } = nodePlatform();
  if (kind !== 'user' || !name || !args.has('zookeeper') || args.has('bootstrap-server')) return false;
  if (!isBeforeBrokerStart(process.env, disk)) return false;
  const changes = changesOf(args);
  const users = scramMechanisms.flatMap((mechanism) => {
    const credential = changes[mechanism];
    return credential ? [{ name, mechanism, password: parseCredential(mechanism, credential).password }] : [];
  });
  if (users.length < Object.keys(changes).length) return false;
  await leaveUsersForBroker(users);
  // Check again, because a broker may have started in the background just before these users were saved.
  return isBeforeBrokerStart(process.env, disk);
}

function parseCredential(mechanism: string, text: string): { password: string; iterations: number } {
  const [, iterations = '4096', password, last] = /^(?:iterations=(\d+),)?password=(.*?)(?:,iterations=(\d+))?$/s.exec(text) ?? [];
  if (password === undefined) throw new CliError(`Write the credential as ${mechanism}=[iterations=4096,password=PASSWORD].`);
  return { password, iterations: Number(last ?? iterations) };
}

async function alter(cluster: Cluster, { kind, name }: Entity, args: ToolArguments): Promise<void> {
  if (name === undefined) throw new CliError('--entity-name or --entity-default is missing.');
  const changes = changesOf(args);
  if (kind === 'user') await alterUser(cluster, name, changes, ownLoginOf(args));
  else await alterSettings(cluster, { kind, name }, changes);
  print(
    name === '' ? `Completed updating default config for ${kind}s in the cluster.\n` : `Completed updating config for ${kind} ${name}.\n`,
  );
}

/** Changes the SCRAM credentials and quotas of a user. */
async function alterUser(cluster: Cluster, user: string, changes: Readonly<Record<string, string | null>>, own: Actor): Promise<void> {
  const removed = scramMechanisms.filter((mechanism) => changes[mechanism] === null).map((mechanism) => ({ name: user, mechanism }));
  await removeCredentials(cluster, removed, own);
  for (const [setting, value] of Object.entries(changes)) {
    const mechanism = scramMechanisms.find((each) => each === setting);
    if (mechanism === undefined) {
      if (Number.isNaN(Number(value))) throw new CliError(`${setting} is neither a SCRAM mechanism nor a quota with a number.`);
      await alterQuotas(cluster, [{ entityType: 'user', entityName: user || null }], { [setting]: value === null ? null : Number(value) });
    } else if (value !== null)
      await setPassword(
        cluster,
        { user, ...parseCredential(mechanism, value), mechanisms: [mechanism], random: nodePlatform().random },
        own,
      );
  }
}

async function describe(cluster: Cluster, { kind, name }: Entity, args: ToolArguments): Promise<void> {
  if (kind === 'user') return describeUsers(cluster, name);
  if (name === undefined && kind !== 'topic') throw new UnsupportedError(`--describe for ${kind}s without --entity-name`);
  for (const resourceName of name === undefined ? await listTopicNames(cluster) : [name]) {
    const resources = [{ resourceType: settingsOwnerCodes[kind], resourceName, configurationKeys: null }];
    const to = kind === 'broker' && resourceName !== '' ? parseCount('The broker id', resourceName) : 'anyone';
    const { results } = await cluster.send(to, describeConfigs, { resources, includeSynonyms: true, includeDocumentation: false });
    const { errorCode, errorMessage, configs } = results[0]!;
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, errorMessage || `cannot describe ${kind} ${resourceName}`);
    const ownSource = `DYNAMIC_${resourceName === '' ? 'DEFAULT_' : ''}${kind.toUpperCase()}_CONFIG`;
    const shown = configs.filter(({ configSource }) => args.has('all') || sources[configSource] === ownSource);
    if (resourceName === '') print(`Default configs for ${kind}s in the cluster are:\n`);
    else print(`${args.has('all') ? 'All' : 'Dynamic'} configs for ${kind} ${resourceName} are:\n`);
    for (const config of shown.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const synonyms = config.synonyms.map((synonym) => `${sources[synonym.source]}:${synonym.name}=${synonym.value}`);
      print(`  ${config.name}=${config.value} sensitive=${config.isSensitive} synonyms={${synonyms.join(', ')}}\n`);
    }
  }
}

async function describeUsers(cluster: Cluster, name: string | undefined): Promise<void> {
  const filter = name === undefined ? [] : [{ entityType: 'user', entityName: name || null }];
  for (const { entity, values } of await findQuotas(cluster, filter, { isExact: name !== undefined })) {
    if (entity.length !== 1 || entity[0]!.entityType !== 'user') continue;
    const { entityName } = entity[0]!;
    const quotas = values.map(({ key, value }) => `${key}=${Number.isInteger(value) ? value.toFixed(1) : value}`);
    print(
      `Quota configs for ${entityName === null ? 'the default user-principal' : `user-principal '${entityName}'`} are ${quotas.join(', ')}\n`,
    );
  }
  // The default user has no credentials.
  if (name === '') return;
  for (const user of await findUsers(cluster, name === undefined ? [] : [name])) {
    const credentials = user.credentials.map(({ mechanism, iterations }) => `${mechanism}=iterations=${iterations}`);
    print(`SCRAM credential configs for user-principal '${user.name}' are ${credentials.join(', ')}\n`);
  }
}
