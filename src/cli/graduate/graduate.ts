import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import {
  configResourceCodes,
  encodeRecord,
  isControllerConfig,
  isMissingInKafka,
  kafkaReleaseOf,
  type MetadataImage,
  managedByRegistry,
  metadataVersionOf,
  shareVersionFeature,
  streamsVersionFeature,
} from '#metadata';
import { type Disk, nodePlatform } from '#platform';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { formatProperties } from '#security';
import { parsePort } from '../addresses.ts';
import { defaultDataDirectory } from '../broker-options.ts';
import { CliError } from '../cli-error.ts';
import type { BucketFlags } from '../common/bucket-flags.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printExplanation, printNotice } from '../print.ts';
import { quoteForShell } from '../quote-for-shell.ts';
import { cancelGoals } from './cancel-goals.ts';
import { chooseAddresses } from './choose-addresses.ts';
import { clientEndpoints, type KafkaBroker, kafkaProperties } from './kafka-properties.ts';
import { kafkaFile, readListenHosts, readOwnSecuritySettings, settingsForKafka } from './saved-settings.ts';
import { findTokenOnlySettings, hiddenValue, securityForKafka } from './security-settings.ts';
import { type StoppedBroker, type StoppedCluster, withStoppedCluster } from './stopped-cluster.ts';
import { applyTieredStarts, endTiering, findTieredPartitions, listTieredTopics, type TieredPartition } from './tiered-topics.ts';

export interface GraduateFlags extends BucketFlags {
  readonly controllerPort?: string;
  readonly json?: boolean;
}

interface PreparedData {
  readonly brokers: readonly KafkaBroker[];
  /** The first release of Apache Kafka that can read the data. */
  readonly release: string;
}

/** `graduate`: prepares the data of a stopped cluster for Apache Kafka. */
export async function graduate(paths: readonly string[], flags: GraduateFlags): Promise<ExitCode> {
  const { controllerPort, json = false } = flags;
  const firstPort = controllerPort === undefined ? undefined : parsePort('--controller-port', controllerPort);
  const tryToPrepare = () => withStoppedCluster(paths, (cluster) => prepare(cluster, firstPort));
  let prepared = await tryToPrepare();
  if ('tiered' in prepared) {
    await (await import('./download-tiered.ts')).downloadTieredRecords(prepared.tiered, flags);
    printNotice('Checking the records, and building their indexes.');
    prepared = await tryToPrepare();
  }
  assert(!('tiered' in prepared), 'a replica still lacks tiered records after their download');
  const directories = (paths.length === 0 ? [defaultDataDirectory] : paths).map((directory) => quoteForShell(resolve(directory))).join(' ');
  if (json) print(`${JSON.stringify({ files: prepared.brokers.map(fileOf) })}\n`);
  else printExplanation(preparedText(prepared, directories));
  return exitCodes.ok;
}

/** Prepares the data. Changes nothing if tiered records must be downloaded first. */
async function prepare(
  cluster: StoppedCluster,
  firstPort: number | undefined,
): Promise<PreparedData | { readonly tiered: readonly TieredPartition[] }> {
  const { quorum, image, disk, brokers } = cluster;
  const level = metadataVersionOf(image);
  const release = kafkaReleaseOf(level);
  const ownSecurity = brokers.map((broker) => convertSecurity(disk, broker));
  const planned = await chooseAddresses(brokers, firstPort);
  const tiered = findTieredPartitions(cluster);
  if (tiered.length > 0) return { tiered };
  await applyTieredStarts(cluster);
  const records = recordsForKafka(image, level).map((record) => encodeRecord(record, level));
  await quorum.change((id) => planned.find((broker) => broker.id === id)!.controller, records);
  for (const [index, broker] of planned.entries()) {
    const { security, directory } = brokers[index]!;
    await security?.moveFor('Apache Kafka');
    const settings = settingsForKafka(disk, broker.directory, level);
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
      fileOf(broker),
      Buffer.from(`# Written by kafka-lite-cluster graduate\n${formatProperties(Object.fromEntries(properties))}`),
      // The user may have added passwords.
      security === undefined ? undefined : 'create-private',
    );
  }
  if (image.acls.size > 0 && brokers.every(({ security }) => security === undefined))
    printNotice('note: Apache Kafka will not enforce the ACLs. Without logins, it cannot tell clients from brokers.');
  return { brokers: planned, release };
}

/** Converts the user's security settings, and lists those that are removed. @throws CliError if Apache Kafka would need one that is lost */
function convertSecurity(disk: Disk, broker: StoppedBroker): ReadonlyMap<string, string> {
  const own = readOwnSecuritySettings(disk, broker);
  const { settings, removed } = securityForKafka(own, clientEndpoints(broker));
  const secrets = [...settings].filter(([, value]) => value === hiddenValue).map(([name]) => name);
  if (secrets.length > 0)
    throw new CliError(
      `Broker ${broker.id} has secret settings, which are not saved. Add them to ${fileOf(broker)}, and run this command again: ${secrets.join(', ')}`,
    );
  const [tokensOnly] = findTokenOnlySettings(settings);
  if (tokensOnly !== undefined)
    throw new CliError(
      `Broker ${broker.id} accepts only access tokens, but this command converts only logins with passwords. To allow them, add ${tokensOnly}=SCRAM-SHA-512 to ${fileOf(broker)}.`,
    );
  for (const name of removed)
    printNotice(`note: Removed the setting ${name} from broker ${broker.id}. Clients that depend on it cannot connect to Apache Kafka.`);
  return settings;
}

/**
 * Creates the records that Apache Kafka needs: cancels goals, ends tiering, removes unknown configs, and enables share groups and streams groups in clusters that have
 * no feature levels for them.
 */
function recordsForKafka(image: MetadataImage, level: number): MetadataRecord[] {
  const goals = cancelGoals(image, 'Apache Kafka');
  for (const notice of goals.notices) printNotice(`note: ${notice}`);
  for (const topic of listTieredTopics(image))
    printNotice(`note: Turned off tiered storage for ${topic}. All of its records are now local.`);
  const records = [...goals.records, ...endTiering(image)];
  for (const resource of ['broker', 'topic', 'group'] as const)
    for (const resourceName of image.configs.names(resource))
      for (const name of image.configs.of(resource, resourceName).keys()) {
        // The list of retired brokers stays for `adopt`. Apache Kafka accepts unknown configs of brokers.
        if (isControllerConfig(name) || !isMissingInKafka(resource, name, level)) continue;
        printNotice(
          `note: Removed the setting ${name} from ${resource} ${resourceName || 'defaults'}, because Apache Kafka does not have it.`,
        );
        if (name === managedByRegistry)
          printNotice(
            `note: Apache Kafka has no schema registry. Start a Confluent-compatible one: it finds the schemas in ${resourceName}.`,
          );
        records.push({ name: 'ConfigRecord', value: { resourceType: configResourceCodes[resource], resourceName, name, value: null } });
      }
  for (const name of [shareVersionFeature, streamsVersionFeature])
    if (!image.features.has(name)) records.push({ name: 'FeatureLevelRecord', value: { name, featureLevel: 1 } });
  return records;
}

function fileOf({ directory }: Pick<KafkaBroker, 'directory'>): string {
  return `${directory}/${kafkaFile}`;
}

function preparedText({ brokers, release }: PreparedData, directories: string): string {
  const commands = brokers.map((broker) => `LOG_DIR=logs/${broker.id} bin/kafka-server-start.sh -daemon ${quoteForShell(fileOf(broker))}`);
  return `The data is ready for Apache Kafka ${release} or later. Start the brokers from the directory of Apache Kafka:

${commands.map((command) => `  ${command}`).join('\n')}

To return, stop Apache Kafka and run:

  kafka-lite-cluster adopt ${directories}
`;
}
