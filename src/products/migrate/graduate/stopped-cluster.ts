import { resolve } from 'node:path';
import { type BrokerImage, EffectiveConfigs, type MetadataImage, MetadataLoader } from '#metadata';
import type { Disk, Network, Platform } from '#platform';
import { StoppedQuorum } from '#raft';
import { SecurityFiles } from '#security';
import { commandLine, InvalidInputError, UserError } from '#util';
import { clientEndpoints, isSecured } from './kafka-properties.ts';
import { copyInstead, readStoredCluster, type StoredCluster } from './stored-cluster.ts';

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
  /** Whether the brokers will start with the settings that they had, such as those of a Compose file. Ignored after `--secure`. */
  readonly keepsSettings: boolean;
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
  /** If false, the conversion must choose the settings with which the brokers start. */
  readonly keepsSettings: boolean;
  /** The brokers, sorted by id. */
  readonly brokers: readonly StoppedBroker[];
}

/** A move of a stopped cluster to the other program. */
export interface Conversion<Result> {
  /** Called before any file is changed. @throws UserError to refuse the cluster */
  check(cluster: StoredCluster): void;
  apply(cluster: StoppedCluster): Promise<Result>;
}

/**
 * Checks a stopped cluster without changing it. Then opens its data directories, applies the conversion, and closes them.
 * @throws UserError, KafkaError, LogDirectoryError, DiskError
 */
export async function convertStoppedCluster<Result>(options: StoppedClusterOptions, conversion: Conversion<Result>): Promise<Result> {
  const { platform, note } = options;
  const { disk, network } = platform;
  const stored = await readStoredCluster(disk, options.directories, note);
  conversion.check(stored);
  const found = stoppedBrokers(stored, platform);
  const keepsSettings = options.keepsSettings && found.every(({ security }) => security === undefined);
  if (!keepsSettings) refuseUnknownSettings(found, stored.voterIds);
  // Recovery needs the configs of the topics.
  const configs = new EffectiveConfigs({ nodeId: -1 });
  const directories = [...stored.directories.values()];
  const quorum = await StoppedQuorum.open({ platform, directories, configFor: (topic) => configs.logConfig(stored.image, topic) });
  try {
    // Load the metadata again, because the first image was read without a lock, and before recovery.
    const loader = new MetadataLoader(platform);
    await quorum.deliver(loader);
    const { image } = loader;
    const brokers = stoppedBrokers({ ...stored, image }, platform);
    return await conversion.apply({ quorum, image, disk, network, note, keepsSettings, brokers });
  } finally {
    await quorum.close();
  }
}

/** Returns the brokers of a stopped cluster. @throws UserError if a directory is missing */
function stoppedBrokers({ image, directories }: StoredCluster, platform: Platform): StoppedBroker[] {
  return image.brokers.all().map((broker) => {
    const directory = directories.get(broker.id);
    if (directory === undefined)
      throw new UserError(
        `the data directory of broker ${broker.id} is missing. Pass the directories of all brokers, or retire the broker with \`${commandLine`cluster retire ${broker.id}`}\` while the cluster is running. With Apache Kafka, use \`kafka-cluster unregister\`.`,
      );
    const files = new SecurityFiles({ ...platform, dataDirectory: directory });
    return { ...broker, directory, security: files.exists ? files : undefined };
  });
}

/** @throws UserError if the settings for the other program cannot be derived: a node is not a broker, or has its own certificates */
function refuseUnknownSettings(brokers: readonly StoppedBroker[], voterIds: readonly number[]): void {
  const controller = voterIds.find((id) => !brokers.some((broker) => broker.id === id));
  if (controller !== undefined)
    throw new UserError(
      `Node ${controller} is not a registered broker. This command converts only clusters whose controllers are also brokers. ${copyInstead}`,
    );
  for (const broker of brokers) {
    const isSecure = clientEndpoints(broker).some(isSecured);
    if (broker.security !== undefined && !isSecure)
      throw new UserError(
        `Broker ${broker.id} stopped before it registered its TLS listeners. Start the cluster, wait until it is ready, and stop it again.`,
      );
    if (broker.security === undefined && isSecure)
      throw new UserError(
        `Broker ${broker.id} has its own certificates or logins. This command converts only clusters that were started with --secure. ${copyInstead}`,
      );
  }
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
