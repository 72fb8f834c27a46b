import type { Platform } from '#platform';
import type { BrokerFlags } from '../broker-options.ts';
import type { CliError } from '../cli-error.ts';
import type { HostEnvironment } from '../host-environment.ts';
import type { EnvironmentSettings } from '../settings.ts';
import { keepProcessAlive } from '../signals.ts';
import { readContainerSettings } from './settings.ts';
import { ZooKeeperPresence } from './zookeeper-presence.ts';

/** How long a refused broker waits for ZooKeeper, so that the other brokers of its file stop too. */
const zooKeeperTimeoutMs = 10_000;

export interface LoadedEnvironment {
  readonly variables: EnvironmentSettings;
  /** Resolves if the running broker must stop, because ZooKeeper knows another broker. */
  readonly lateRefusal?: Promise<CliError> | undefined;
  /** Call it after a clean stop. */
  readonly leave?: () => Promise<void> | undefined;
}

/** Reads the environment of `broker`, and looks for other brokers in ZooKeeper. @throws CliError with all lines to change */
export async function loadContainerSettings(flags: BrokerFlags, host: HostEnvironment, platform: Platform): Promise<LoadedEnvironment> {
  const { variables, refusal, zooKeeper } = readContainerSettings(flags, host, platform.disk);
  const presence = zooKeeper && new ZooKeeperPresence(platform, zooKeeper.connect, zooKeeper.name);
  if (refusal === undefined)
    return {
      variables,
      lateRefusal: presence?.otherBroker.then(zooKeeper!.refuse),
      leave: () => presence?.leave().finally(keepProcessAlive()),
    };
  if (zooKeeper?.isOneOfSeveral) await presence!.whenRegistered(zooKeeperTimeoutMs).finally(keepProcessAlive());
  throw refusal;
}
