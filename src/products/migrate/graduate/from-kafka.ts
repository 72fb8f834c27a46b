import {
  applyRecords,
  brokerConfigDefinition,
  type EndpointImage,
  encodeRecord,
  hasAuthorizer,
  metadataVersionFeature,
  metadataVersionOf,
  snapshotRecords,
  supportedFeatures,
  supportedMetadataVersions,
} from '#metadata';
import type { Address } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { unknownAddress } from '#raft';
import type { SecurityFiles } from '#security';
import { ownFiles } from '#storage/format/own-files.ts';
import { parseProperties } from '#text';
import { UserError } from '#util';
import { cancelGoals } from './cancel-goals.ts';
import { clientEndpoints, kafkaFile, replicationSettings, withoutBrokers } from './kafka-properties.ts';
import { deleteOutdatedOffsetsRetention } from './offsets-retention.ts';
import { readListenHosts, readOwnSecuritySettings, settingsFromKafka } from './saved-settings.ts';
import { findStoredSecuritySettings, securityAfterAdopt } from './security-settings.ts';
import type { Conversion, StoppedBroker, StoppedCluster } from './stopped-cluster.ts';
import { copyInstead, type StoredCluster } from './stored-cluster.ts';
import { refuseTieredTopics } from './tiered-topics.ts';

export interface AdoptedBroker extends Address {
  readonly id: number;
  readonly directory: string;
  readonly isSecure: boolean;
  /** The addresses to listen on, if the broker is reachable from other machines. */
  readonly listenHosts: readonly string[];
  /** Settings of Apache Kafka whose values differ from the defaults of kafka-lite-cluster. */
  readonly settings: ReadonlyMap<string, string>;
}

/**
 * Converts the data directories of Apache Kafka for kafka-lite-cluster. Controllers use the client ports again, because a
 * kafka-lite-cluster broker needs only one port. The result is undefined if the brokers keep their settings.
 */
export const fromKafka: Conversion<AdoptedBroker[] | undefined> = { check: refuseUnsupportedFeatures, apply: adopt };

function refuseUnsupportedFeatures({ image }: StoredCluster): void {
  refuseTieredTopics(image);
  const unknown = [...image.features.keys()].find((feature) => !supportedFeatures.some(({ name }) => name === feature));
  if (unknown !== undefined) throw new UserError(`The cluster uses the feature ${unknown}, which this program lacks. ${copyInstead}`);
}

async function adopt(cluster: StoppedCluster): Promise<AdoptedBroker[] | undefined> {
  const { quorum, image, brokers, note, keepsSettings } = cluster;
  const addresses = new Map(brokers.map((broker) => [broker.id, clientEndpoints(broker)[0]!]));
  const goals = cancelGoals(image, 'kafka-lite-cluster');
  for (const notice of goals.notices) note(notice);
  const level = Math.max(metadataVersionOf(image), supportedMetadataVersions.min);
  const records = [...raiseMetadataVersion(cluster, level), ...goals.records, ...deleteOutdatedOffsetsRetention(cluster)];
  // Brokers that keep their settings find each other through the quorum settings, and then record their addresses.
  await quorum.change(
    (id) => (keepsSettings ? unknownAddress : addresses.get(id)!),
    records.map((record) => encodeRecord(record, level)),
    // Hide the old levels behind a snapshot, because Apache Kafka 4 stops at a level below 3.3-IV3, even if a later record raises it.
    { snapshot: [...snapshotRecords(applyRecords(records, {}, image))] },
  );
  if (keepsSettings) return undefined;
  for (const { security } of brokers) await security?.moveFor('kafka-lite-cluster');
  const adopted = brokers.map((broker) => adoptedBroker(broker, cluster));
  if (image.acls.size > 0 && adopted.some(({ isSecure, settings }) => !isSecure && !hasAuthorizer(settings)))
    note('The cluster has ACLs. To enforce them, add authorizer.class.name and super.users to the commands below.');
  for (const name of findStoredSecuritySettings(image.configs))
    note(`Apache Kafka has stored ${name} as a dynamic config, which has no effect here. Add the setting to the commands below.`);
  return adopted;
}

/** Raises metadata.version like `kafka-features upgrade`. */
function raiseMetadataVersion({ image, note }: StoppedCluster, level: number): MetadataRecord[] {
  const old = image.features.get(metadataVersionFeature) ?? 0;
  if (old === level) return [];
  note(`Raised ${metadataVersionFeature} from ${old} to ${level} (3.7-IV2), the lowest level that this program writes.`);
  return [{ name: 'FeatureLevelRecord', value: { name: metadataVersionFeature, featureLevel: level } }];
}

function adoptedBroker(broker: StoppedBroker, cluster: StoppedCluster): AdoptedBroker {
  const { disk, brokers, note } = cluster;
  const { id, directory, security } = broker;
  const [first, ...others] = clientEndpoints(broker) as [EndpointImage, ...EndpointImage[]];
  const { host, port } = first;
  for (const other of others) note(`The command below does not start the listener ${other.name} of broker ${id}.`);
  const chosen = new Map(Object.entries(replicationSettings(brokers.length)));
  const settings = settingsFromKafka(disk, directory);
  if ([kafkaFile, ownFiles.savedSettings].every((name) => disk.stat(`${directory}/${name}`) === undefined)) {
    // Keep all records, because the data does not show for how long Apache Kafka has kept them.
    settings.set('log.retention.ms', '-1');
    note(
      `The retention of broker ${id} is unknown, so the command below keeps all records. To use Kafka's settings, replace that --config with --properties=FILE.`,
    );
  }
  for (const [name, value] of settings) if (chosen.get(name) === value) settings.delete(name);
  const superUsers = withoutBrokers(settings.get('super.users') ?? '');
  if (superUsers === (parseProperties(security?.find('settings') ?? '').get('super.users') ?? '')) settings.delete('super.users');
  else settings.set('super.users', superUsers);
  if (security !== undefined) settings.delete('authorizer.class.name');
  if (security !== undefined) for (const [name, value] of adoptedSecurity(broker, security, first, cluster)) settings.set(name, value);
  const hosts = readListenHosts(disk, directory, first.name);
  const listenHosts = hosts.length === 0 || hosts.includes('0.0.0.0') ? ['0.0.0.0'] : hosts;
  return { id, directory, host, port, isSecure: security !== undefined, listenHosts, settings };
}

/**
 * Returns the user's security settings for the start command. Also reports which settings are removed and which are secrets, but never
 * prints a secret.
 */
function adoptedSecurity(
  broker: StoppedBroker,
  files: SecurityFiles,
  listener: EndpointImage,
  { disk, note }: StoppedCluster,
): Map<string, string> {
  const newName = files.brokerSettings().get('security.inter.broker.protocol')!;
  const { settings, removed } = securityAfterAdopt(readOwnSecuritySettings(disk, broker), listener, newName);
  for (const name of removed) note(`Removed the setting ${name} from broker ${broker.id}, because it has no such listener.`);
  for (const name of [...settings.keys()]) {
    const type = brokerConfigDefinition(name)?.type;
    if (type !== undefined && type !== 'password') continue;
    settings.delete(name);
    const advice = type === undefined ? 'This program does not have it' : 'It is secret: add it with --properties=FILE';
    note(`The command below lacks the setting ${name} of broker ${broker.id}. ${advice}.`);
  }
  return settings;
}
