import {
  configResourceCodes,
  encodeRecord,
  isMissingInKafka,
  isPrivateConfig,
  kafkaReleaseOf,
  managedByRegistry,
  metadataVersionOf,
  parseTotalSize,
} from '#metadata';
import type { Address } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { formatProperties, withoutUnconfirmedAdmin } from '#security';
import { formatBrokerIds, splitList } from '#text';
import { commandLine, UserError } from '#util';
import { cancelGoals } from './cancel-goals.ts';
import { chooseAddresses } from './choose-addresses.ts';
import { addedSuperUser, clientEndpoints, type KafkaBroker, kafkaFile, kafkaProperties } from './kafka-properties.ts';
import { offsetsRetentionForKafka } from './offsets-retention.ts';
import { readListenHosts, readOwnSecuritySettings, readSavedSetting, settingsForKafka } from './saved-settings.ts';
import { findTokenOnlySettings, hiddenValue, securityForKafka } from './security-settings.ts';
import type { Conversion, StoppedBroker, StoppedCluster } from './stopped-cluster.ts';
import { applyTieredStarts, endTiering, findTieredPartitions, listTieredTopics, type TieredPartition } from './tiered-topics.ts';

export interface PreparedData {
  /** Undefined if the brokers keep their settings. */
  readonly brokers: readonly KafkaBroker[] | undefined;
  /** The first release of Apache Kafka that can read the data. */
  readonly release: string;
  readonly clusterId: string;
}

export interface ControllerChoice {
  /** The controller port of the first broker, if `graduate` chooses the settings. */
  readonly firstPort: number | undefined;
  /** The addresses in `controller.quorum.voters` by node id, if the brokers keep their settings. */
  readonly voters: ReadonlyMap<number, Address>;
  /** The name of the listener at these addresses. */
  readonly listenerName: string | undefined;
}

/** Prepares the data for Apache Kafka. Converts nothing if tiered records must be downloaded first. */
export function toKafka(controllers: ControllerChoice): Conversion<PreparedData | { readonly tiered: readonly TieredPartition[] }> {
  return {
    check({ voterIds, isOfKafka }) {
      if (isOfKafka)
        throw new UserError('This is the data of Apache Kafka, and `adopt` has not converted it. Start Apache Kafka on it as it is.');
      const missing = voterIds.filter((id) => !controllers.voters.has(id));
      if (controllers.voters.size > 0 && missing.length > 0)
        throw new UserError(`controller.quorum.voters lacks the voter ${missing.join(' and ')}. Add it, and run this command again.`);
    },
    apply: (cluster) => prepare(cluster, controllers),
  };
}

async function prepare(cluster: StoppedCluster, { firstPort, voters, listenerName }: ControllerChoice) {
  const { quorum, image, disk, brokers, note, keepsSettings } = cluster;
  const level = metadataVersionOf(image);
  const release = kafkaReleaseOf(level);
  if (!keepsSettings) for (const broker of brokers) refuseBrokerName(cluster, broker, level);
  const ownSecurity = keepsSettings ? [] : brokers.map((broker) => convertSecurity(cluster, broker));
  const planned = keepsSettings ? undefined : await chooseAddresses(cluster, firstPort);
  const tiered = findTieredPartitions(cluster);
  if (tiered.length > 0) return { tiered };
  await applyTieredStarts(cluster);
  noteTotalSize(cluster);
  const records = recordsForKafka(cluster, level).map((record) => encodeRecord(record, level));
  const controllers = planned === undefined ? voters : new Map(planned.map(({ id, controller }) => [id, controller]));
  await quorum.change((id) => controllers.get(id)!, records, keepsSettings ? { listenerName } : {});
  if (planned === undefined) return { brokers: undefined, release, clusterId: quorum.clusterId };
  for (const [index, broker] of planned.entries()) {
    const { security, directory } = brokers[index]!;
    await security?.moveFor('Apache Kafka');
    const settings = new Map([...settingsForKafka(disk, broker.directory, level), ...offsetsRetentionForKafka(image, broker.id)]);
    // Apache Kafka would give an unconfirmed admin full access.
    if (security?.unconfirmedAdmin !== undefined)
      settings.set(
        'super.users',
        withoutUnconfirmedAdmin(splitList(settings.get('super.users'), ';'), security.unconfirmedAdmin, image).join(';'),
      );
    const properties = kafkaProperties({
      broker,
      all: planned,
      settings,
      security,
      ownSecurity: ownSecurity[index]!,
      hostsOf: (listener) => readListenHosts(disk, directory, listener),
      hasAcls: image.acls.size > 0,
    });
    await disk.replace(
      kafkaFileOf(broker),
      Buffer.from(`# Written by kafka-lite-cluster graduate\n${formatProperties(Object.fromEntries(properties))}`),
      // Make the file private, because the user may have added passwords to it.
      security === undefined ? undefined : 'create-private',
    );
  }
  if (image.acls.size > 0 && brokers.every(({ security }) => security === undefined))
    note('Apache Kafka will not enforce the ACLs. Without logins, it cannot tell clients from brokers.');
  return { brokers: planned, release, clusterId: quorum.clusterId };
}

/** @throws UserError if a user with a password has the name under which the brokers get full access on Apache Kafka */
function refuseBrokerName({ disk, image }: StoppedCluster, { directory, security }: StoppedBroker, level: number): void {
  const principal = addedSuperUser({ settings: settingsForKafka(disk, directory, level), security, hasAcls: image.acls.size > 0 });
  const user = image.scramCredentials.users().find((name) => `User:${name}` === principal);
  if (user === undefined) return;
  const remove = commandLine`user remove ${user} --bootstrap-server=HOST:PORT`;
  throw new UserError(
    `The user ${user} has the name of the brokers, and would get full access on Apache Kafka. Start the cluster, and run "${remove}". Then stop it, and run this command again.`,
  );
}

/**
 * Converts the user's security settings for Apache Kafka, and reports which settings are removed.
 * @throws UserError if a setting cannot be converted, for example a secret that the broker has not saved
 */
function convertSecurity({ disk, note }: StoppedCluster, broker: StoppedBroker): ReadonlyMap<string, string> {
  const own = readOwnSecuritySettings(disk, broker);
  const { settings, removed } = securityForKafka(own, clientEndpoints(broker));
  const secrets = [...settings].filter(([, value]) => value === hiddenValue).map(([name]) => name);
  if (secrets.length > 0)
    throw new UserError(
      `Broker ${broker.id} has secret settings, which are not saved. Add them to ${kafkaFileOf(broker)}, and run this command again: ${secrets.join(', ')}`,
    );
  const [tokensOnly] = findTokenOnlySettings(settings);
  if (tokensOnly !== undefined)
    throw new UserError(
      `Broker ${broker.id} accepts only access tokens, but this command converts only logins with passwords. To allow them, add ${tokensOnly}=SCRAM-SHA-512 to ${kafkaFileOf(broker)}.`,
    );
  for (const name of removed)
    note(`Removed the setting ${name} from broker ${broker.id}. Clients that depend on it cannot connect to Apache Kafka.`);
  return settings;
}

/** Warns that the brokers lose their log.retention.total.size, whether the metadata has it or their last start did. */
function noteTotalSize({ disk, image: { configs }, brokers, note }: StoppedCluster): void {
  const name = 'log.retention.total.size';
  const limited = brokers.flatMap(({ id, directory }) => {
    const stored = configs.of('broker', String(id)).get(name) ?? configs.of('broker', '').get(name);
    return parseTotalSize((stored ?? readSavedSetting(disk, directory, name) ?? '-1').trim()) === undefined ? [] : id;
  });
  if (limited.length === 0) return;
  note(
    `Apache Kafka has no limit like ${name}, so the logs of ${formatBrokerIds(limited)} can fill the disk. Set retention.bytes for the large topics.`,
  );
}

/** Creates the metadata records that Apache Kafka needs. The records cancel goals, turn off tiered storage and remove unknown configs. */
function recordsForKafka({ image, note }: StoppedCluster, level: number): MetadataRecord[] {
  const goals = cancelGoals(image, 'Apache Kafka');
  for (const notice of goals.notices) note(notice);
  for (const topic of listTieredTopics(image)) note(`Turned off tiered storage for ${topic}. All of its records are now local.`);
  const records = [...goals.records, ...endTiering(image)];
  for (const resource of ['broker', 'topic', 'group'] as const)
    for (const resourceName of image.configs.names(resource))
      for (const name of image.configs.of(resource, resourceName).keys()) {
        // Keep the configs that list retired brokers and declared users, because a later `adopt` needs them. Apache Kafka accepts unknown
        // broker configs.
        if ((resource === 'broker' && isPrivateConfig(resource, name)) || !isMissingInKafka(resource, name, level)) continue;
        note(`Removed the setting ${name} from ${resource} ${resourceName || 'defaults'}, because Apache Kafka does not have it.`);
        if (name === managedByRegistry)
          note(`Apache Kafka has no schema registry. Start a Confluent-compatible one: it finds the schemas in ${resourceName}.`);
        records.push({ name: 'ConfigRecord', value: { resourceType: configResourceCodes[resource], resourceName, name, value: null } });
      }
  return records;
}

/** The server.properties of a broker. */
export function kafkaFileOf({ directory }: Pick<KafkaBroker, 'directory'>): string {
  return `${directory}/${kafkaFile}`;
}
