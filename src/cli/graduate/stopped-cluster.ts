import { resolve } from 'node:path';
import { type BrokerImage, EffectiveConfigs, type MetadataImage, MetadataLoader } from '#metadata';
import { type Disk, DiskError, nodePlatform, type Platform, pinoLogger } from '#platform';
import { KafkaError } from '#protocol';
import { StoppedQuorum } from '#raft';
import { SecurityFiles } from '#security';
import { LogDirectoryError, readMetaProperties } from '#storage';
import { defaultDataDirectory } from '../broker-options.ts';
import { CliError } from '../cli-error.ts';
import { withDiskAdvice } from '../disk-advice.ts';
import { exitCodes } from '../exit-codes.ts';
import { printNotice } from '../print.ts';
import { clientEndpoints, isSecured } from './kafka-properties.ts';

/** A stopped broker with its data directory. */
export interface StoppedBroker extends BrokerImage {
  /** Absolute path. */
  readonly directory: string;
  /** The certificates of a secure broker. */
  readonly security: SecurityFiles | undefined;
}

/** A stopped cluster whose data directories are open. */
export interface StoppedCluster {
  readonly quorum: StoppedQuorum;
  readonly image: MetadataImage;
  readonly disk: Disk;
  /** The brokers, sorted by id. */
  readonly brokers: readonly StoppedBroker[];
}

/**
 * Opens the data directories of a stopped cluster, runs `change`, and closes them.
 * @param paths data directories, or directories that contain them
 * @throws CliError
 */
export async function withStoppedCluster<Result>(
  paths: readonly string[],
  change: (cluster: StoppedCluster) => Promise<Result>,
): Promise<Result> {
  const platform = nodePlatform({ log: pinoLogger({ level: 'warn', format: 'human' }) });
  const { disk } = platform;
  const found = new Set((paths.length === 0 ? [defaultDataDirectory] : paths).flatMap((path) => findDataDirectories(disk, path)));
  try {
    const [first, loader] = [new MetadataLoader(platform), new MetadataLoader(platform)];
    const configs = new EffectiveConfigs({ nodeId: -1 });
    // Recovery needs the configs of the topics, which are in the metadata log.
    const { voterIds } = await StoppedQuorum.read({ platform, directories: [...found] }, first);
    const directories = withoutFormerBrokers(disk, [...found], first.image, voterIds);
    const quorum = await StoppedQuorum.open({ platform, directories, configFor: (topic) => configs.logConfig(first.image, topic) });
    try {
      // The first image may come from the log of a former broker.
      await quorum.deliver(loader);
      const { image } = loader;
      return await change({ quorum, image, disk, brokers: stoppedBrokers(image, quorum, platform) });
    } finally {
      await quorum.close();
    }
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof LogDirectoryError || error instanceof DiskError)) throw error;
    const { cause } = error;
    if (cause instanceof DiskError && cause.code === 'ELOCKED')
      throw new CliError(`${cause.message}. Stop the cluster first.`, exitCodes.failed, { cause });
    throw new CliError(withDiskAdvice(error), exitCodes.failed, { cause: error });
  }
}

/** Leaves out the directories of retired brokers, also if a new broker has the same id. */
function withoutFormerBrokers(disk: Disk, directories: readonly string[], image: MetadataImage, voterIds: readonly number[]): string[] {
  const nodes = directories.map((directory) => {
    const { nodeId, directoryId = '' } = readMetaProperties(disk, directory)!;
    const broker = image.brokers.get(nodeId!);
    return { directory, id: nodeId!, broker, isRegistered: broker?.directories.includes(directoryId) ?? false };
  });
  return nodes.flatMap(({ directory, id, broker, isRegistered }) => {
    const hasSuccessor = !isRegistered && nodes.some((other) => other.id === id && other.isRegistered);
    if (!hasSuccessor && (broker !== undefined || voterIds.includes(id))) return [directory];
    printNotice(`note: Ignored ${directory}, because its broker ${id} has left the cluster.`);
    return [];
  });
}

/** @throws KafkaError if a directory is missing, CliError if a node is no broker or has certificates of its own */
function stoppedBrokers(image: MetadataImage, { directories, voterIds }: StoppedQuorum, platform: Platform): StoppedBroker[] {
  const controller = voterIds.find((id) => image.brokers.get(id) === undefined);
  if (controller !== undefined)
    throw new CliError(
      `Node ${controller} is not a registered broker. This command converts only clusters whose controllers are also brokers. Copy the topics instead: see docs/migration.md.`,
    );
  return image.brokers.all().map((broker) => {
    const directory = directories.get(broker.id);
    if (directory === undefined)
      throw new KafkaError(
        'INVALID_REQUEST',
        `the data directory of broker ${broker.id} is missing. Pass the directories of all brokers, or retire the broker with kafka-lite-cluster cluster retire ${broker.id} while the cluster is running`,
      );
    const files = new SecurityFiles({ ...platform, dataDirectory: directory });
    const security = files.exists ? files : undefined;
    const isSecure = clientEndpoints(broker).some(isSecured);
    if (security !== undefined && !isSecure)
      throw new CliError(
        `Broker ${broker.id} stopped before it registered its TLS listeners. Start the cluster, wait until it is ready, and stop it again.`,
      );
    if (security === undefined && isSecure)
      throw new CliError(
        `Broker ${broker.id} has its own certificates. This command converts only clusters that were started with --secure. Copy the topics instead: see docs/migration.md.`,
        exitCodes.failed,
      );
    return { ...broker, directory, security };
  });
}

function findDataDirectories(disk: Disk, path: string): string[] {
  const isDataDirectory = (directory: string) => disk.stat(`${directory}/meta.properties`) !== undefined;
  // Use absolute paths, because Apache Kafka can be started from any directory.
  const root = resolve(path);
  if (isDataDirectory(root)) return [root];
  const found = disk.stat(root)?.kind === 'directory' ? disk.list(root).map((name) => `${root}/${name}`) : [];
  const directories = found.filter(isDataDirectory).sort();
  if (directories.length === 0) throw new CliError(`${path} contains no data directory of a broker.`, exitCodes.usage);
  return directories;
}
