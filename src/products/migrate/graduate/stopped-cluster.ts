import { resolve } from 'node:path';
import { type BrokerImage, EffectiveConfigs, type MetadataImage, MetadataLoader } from '#metadata';
import type { Disk, Network, Platform } from '#platform';
import { KafkaError } from '#protocol';
import { StoppedQuorum } from '#raft';
import { SecurityFiles } from '#security';
import { readMetaProperties } from '#storage';
import { commandLine, InvalidInputError, UserError } from '#util';
import { clientEndpoints, isSecured } from './kafka-properties.ts';

/** A stopped broker with its data directory. */
export interface StoppedBroker extends BrokerImage {
  /** Absolute path. */
  readonly directory: string;
  /** The certificates of a secure broker. */
  readonly security: SecurityFiles | undefined;
}

export interface StoppedClusterOptions {
  readonly platform: Platform;
  /** The result of {@link findDataDirectories}. */
  readonly directories: readonly string[];
  /** Called with a sentence for each thing that is changed or left out. */
  note(text: string): void;
}

/** A stopped cluster whose data directories are open. */
export interface StoppedCluster {
  readonly quorum: StoppedQuorum;
  readonly image: MetadataImage;
  readonly disk: Disk;
  readonly network: Network;
  readonly note: StoppedClusterOptions['note'];
  /** The brokers, sorted by id. */
  readonly brokers: readonly StoppedBroker[];
}

/**
 * Opens the data directories of a stopped cluster, runs `change`, and closes them.
 * @throws UserError, KafkaError, LogDirectoryError, DiskError
 */
export async function withStoppedCluster<Result>(
  options: StoppedClusterOptions,
  change: (cluster: StoppedCluster) => Promise<Result>,
): Promise<Result> {
  const { platform, note } = options;
  const { disk, network } = platform;
  const [first, loader] = [new MetadataLoader(platform), new MetadataLoader(platform)];
  const configs = new EffectiveConfigs({ nodeId: -1 });
  // Recovery needs the configs of the topics, which are in the metadata log.
  const { voterIds } = await StoppedQuorum.read({ platform, directories: options.directories }, first);
  const directories = withoutFormerBrokers(options, first.image, voterIds);
  const quorum = await StoppedQuorum.open({ platform, directories, configFor: (topic) => configs.logConfig(first.image, topic) });
  try {
    // Load the metadata again, because the first image may come from the metadata log of a broker that is no longer in the cluster.
    await quorum.deliver(loader);
    const { image } = loader;
    return await change({ quorum, image, disk, network, note, brokers: stoppedBrokers(image, quorum, platform) });
  } finally {
    await quorum.close();
  }
}

/** Leaves out the data directories of retired brokers, even if a new broker has reused the id of a retired broker. */
function withoutFormerBrokers(
  { platform: { disk }, directories, note }: StoppedClusterOptions,
  image: MetadataImage,
  voterIds: readonly number[],
): string[] {
  const nodes = directories.map((directory) => {
    const { nodeId, directoryId = '' } = readMetaProperties(disk, directory)!;
    const broker = image.brokers.get(nodeId!);
    return { directory, id: nodeId!, broker, isRegistered: broker?.directories.includes(directoryId) ?? false };
  });
  return nodes.flatMap(({ directory, id, broker, isRegistered }) => {
    const hasSuccessor = !isRegistered && nodes.some((other) => other.id === id && other.isRegistered);
    if (!hasSuccessor && (broker !== undefined || voterIds.includes(id))) return [directory];
    note(`Ignored ${directory}, because its broker ${id} has left the cluster.`);
    return [];
  });
}

/**
 * Returns the brokers of a stopped cluster.
 * @throws KafkaError if a directory is missing; UserError if a node is not a broker or has its own certificates
 */
function stoppedBrokers(image: MetadataImage, { directories, voterIds }: StoppedQuorum, platform: Platform): StoppedBroker[] {
  const controller = voterIds.find((id) => image.brokers.get(id) === undefined);
  if (controller !== undefined)
    throw new UserError(
      `Node ${controller} is not a registered broker. This command converts only clusters whose controllers are also brokers. Copy the topics instead: see docs/migration.md.`,
    );
  return image.brokers.all().map((broker) => {
    const directory = directories.get(broker.id);
    if (directory === undefined)
      throw new KafkaError(
        'INVALID_REQUEST',
        `the data directory of broker ${broker.id} is missing. Pass the directories of all brokers, or retire the broker with \`${commandLine`cluster retire ${broker.id}`}\` while the cluster is running`,
      );
    const files = new SecurityFiles({ ...platform, dataDirectory: directory });
    const security = files.exists ? files : undefined;
    const isSecure = clientEndpoints(broker).some(isSecured);
    if (security !== undefined && !isSecure)
      throw new UserError(
        `Broker ${broker.id} stopped before it registered its TLS listeners. Start the cluster, wait until it is ready, and stop it again.`,
      );
    if (security === undefined && isSecure)
      throw new UserError(
        `Broker ${broker.id} has its own certificates. This command converts only clusters that were started with --secure. Copy the topics instead: see docs/migration.md.`,
      );
    return { ...broker, directory, security };
  });
}

/** Returns the absolute path of a data directory, or of the data directories in it. @throws InvalidInputError if there are none */
export function findDataDirectories(disk: Disk, path: string): string[] {
  const isDataDirectory = (directory: string) => disk.stat(`${directory}/meta.properties`) !== undefined;
  // Use absolute paths, because Apache Kafka can be started from any directory.
  const root = resolve(path);
  if (isDataDirectory(root)) return [root];
  const found = disk.stat(root)?.kind === 'directory' ? disk.list(root).map((name) => `${root}/${name}`) : [];
  const directories = found.filter(isDataDirectory).sort();
  if (directories.length === 0) throw new InvalidInputError(`${path} contains no data directory of a broker.`);
  return directories;
}
