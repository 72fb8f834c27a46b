import { keepProcessAlive, type Platform } from '#platform';
import { ownFiles } from '#storage/format/own-files.ts';
import type { UserError } from '#util';
import { findDataDirectory } from './data-directory.ts';
import type { EnvironmentSettings } from './environment.ts';
import { type BrokerStart, readContainerSettings } from './settings.ts';
import { markBrokerStart, runsInImage } from './status.ts';
import type { ZooKeeperBroker } from './zookeeper.ts';
import { ZooKeeperPresence } from './zookeeper-presence.ts';

/**
 * How long a broker with a startup error tries to register in ZooKeeper before it exits. The registration makes the other brokers of the
 * same Compose file stop too.
 */
const zooKeeperTimeoutMs = 10_000;
/** How long a new broker waits for ZooKeeper, and then for the other brokers. */
const peersTimeoutMs = 60_000;

export interface LoadedEnvironment {
  readonly variables: EnvironmentSettings;
  /** Resolves with an error if ZooKeeper lists another broker after this broker has started. This broker must then stop. */
  readonly lateRefusal?: Promise<UserError> | undefined;
  /** Removes this broker's registration from ZooKeeper. Call it after a clean stop. */
  readonly leave?: () => Promise<void> | undefined;
}

/**
 * Reads the settings of the `broker` command from the environment, and looks for other brokers in ZooKeeper. @throws UserError that lists
 * all lines that the user must change
 */
export async function loadContainerSettings(start: BrokerStart, platform: Platform): Promise<LoadedEnvironment> {
  if (runsInImage(start.environment)) await markBrokerStart(platform.disk);
  const { variables, refusal, zooKeeper } = readContainerSettings(start, platform.disk);
  const presence = zooKeeper && new ZooKeeperPresence(platform, zooKeeper.connect, zooKeeper.name, zooKeeper.member?.address);
  const leave = () => presence?.leave().finally(keepProcessAlive().close);
  if (refusal === undefined) return { variables, lateRefusal: presence?.otherBroker.then(zooKeeper!.refuse), leave };
  const joined = zooKeeper?.isOneOfSeveral && (await joinOthers(start, zooKeeper, presence!, platform).finally(keepProcessAlive().close));
  if (!joined) throw refusal;
  return { variables: joined, leave };
}

/**
 * Finds the peers of this broker in ZooKeeper. @returns undefined if too few brokers are registered there @throws UserError for other
 * problems
 */
async function joinOthers(
  start: BrokerStart,
  { member }: ZooKeeperBroker,
  presence: ZooKeeperPresence,
  { disk }: Platform,
): Promise<EnvironmentSettings | undefined> {
  await presence.whenRegistered(member === undefined ? zooKeeperTimeoutMs : peersTimeoutMs);
  if (member === undefined) return undefined;
  // A broker that already belongs to a cluster knows the voters from its metadata log. So it can restart without ZooKeeper, and without
  // waiting for all other brokers.
  const hasCluster =
    !start.isInMemory && disk.stat(`${start.directory ?? findDataDirectory(disk, start.environment)}/${ownFiles.peers}`) !== undefined;
  const peers = await presence.findPeers(member.count, hasCluster ? zooKeeperTimeoutMs : peersTimeoutMs);
  if (!hasCluster && peers.length + 1 < member.count) return undefined;
  const environment = { ...start.environment, KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: [member.address, ...peers].join() };
  const { variables, refusal } = readContainerSettings({ ...start, environment }, disk);
  if (refusal !== undefined) throw refusal;
  return { ...variables, notes: [...variables.notes, 'this broker still needs ZooKeeper to find its peers, until you set its voters.'] };
}
