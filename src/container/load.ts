import { keepProcessAlive, type Platform, type UserError } from '#platform';
import type { EnvironmentSettings } from './environment.ts';
import { type BrokerStart, readContainerSettings } from './settings.ts';
import { markBrokerStart, runsInImage } from './status.ts';
import { ZooKeeperPresence } from './zookeeper-presence.ts';

/** How long a refused broker waits for ZooKeeper, so that the other brokers of its file stop too. */
const zooKeeperTimeoutMs = 10_000;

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
  const presence = zooKeeper && new ZooKeeperPresence(platform, zooKeeper.connect, zooKeeper.name);
  if (refusal === undefined)
    return {
      variables,
      lateRefusal: presence?.otherBroker.then(zooKeeper!.refuse),
      leave: () => presence?.leave().finally(keepProcessAlive().close),
    };
  if (zooKeeper?.isOneOfSeveral) await presence!.whenRegistered(zooKeeperTimeoutMs).finally(keepProcessAlive().close);
  throw refusal;
}
