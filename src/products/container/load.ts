import { keepProcessAlive, type Platform } from '#platform';
import { ownFiles } from '#storage/format/own-files.ts';
import type { UserError } from '#util';
import { findDataDirectory } from './data-directory.ts';
import type { EnvironmentSettings } from './environment.ts';
import { type BrokerStart, readContainerSettings } from './settings.ts';
import { markBrokerStart, runsInImage } from './status.ts';
import type { ZooKeeperBroker } from './zookeeper.ts';
import { ZooKeeperPresence } from './zookeeper-presence.ts';

/** How long a refused broker waits for ZooKeeper, so that the other brokers of its Compose file stop too. */
const zooKeeperTimeoutMs = 10_000;
/** How long a new broker waits for ZooKeeper, and then for the other brokers. */
const peersTimeoutMs = 60_000;

export interface LoadedEnvironment {
  readonly variables: EnvironmentSettings;
  /** Resolves if the running broker must stop, because ZooKeeper knows another broker. */
  readonly lateRefusal?: Promise<UserError> | undefined;
  /** Call it after a clean stop. */
  readonly leave?: () => Promise<void> | undefined;
}

/** Reads the environment of `broker`, and looks for other brokers in ZooKeeper. @throws UserError with all lines to change */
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

/** Takes the peers of a broker from ZooKeeper. @returns undefined if too few brokers are there @throws UserError for other problems */
async function joinOthers(
  start: BrokerStart,
  { member }: ZooKeeperBroker,
  presence: ZooKeeperPresence,
  { disk }: Platform,
): Promise<EnvironmentSettings | undefined> {
  await presence.whenRegistered(member === undefined ? zooKeeperTimeoutMs : peersTimeoutMs);
  if (member === undefined) return undefined;
  // The metadata log of a cluster names its voters, so a restart needs neither ZooKeeper nor all brokers.
  const hasCluster =
    !start.isInMemory && disk.stat(`${start.directory ?? findDataDirectory(disk, start.environment)}/${ownFiles.peers}`) !== undefined;
  const peers = await presence.findPeers(member.count, hasCluster ? zooKeeperTimeoutMs : peersTimeoutMs);
  if (!hasCluster && peers.length + 1 < member.count) return undefined;
  const environment = { ...start.environment, KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: [member.address, ...peers].join() };
  const { variables, refusal } = readContainerSettings({ ...start, environment }, disk);
  if (refusal !== undefined) throw refusal;
  return { ...variables, notes: [...variables.notes, 'this broker still needs ZooKeeper to find its peers, until you set its voters.'] };
}
