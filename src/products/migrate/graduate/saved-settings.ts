import { resolve } from 'node:path';
import { brokerConfigDefinition, brokerConfigs, isMissingInKafka } from '#metadata';
import { type Disk, ifExists } from '#platform';
import { formatProperties } from '#security';
import { ownFiles } from '#storage/format/own-files.ts';
import { readSettingsFile } from '#text';
import { clientEndpoints, kafkaFile, securitySettings } from './kafka-properties.ts';
import { changedSettings, hiddenValue, isSecuritySetting, securityForKafka } from './security-settings.ts';
import type { StoppedBroker } from './stopped-cluster.ts';

/**
 * Matches the settings that are not copied as they are. `graduate` and `adopt` choose the settings for the machine, the network and the
 * bucket themselves, and convert the security settings.
 */
const chosenSettings =
  /^(advertised\.listeners|broker\.id|controller\.(listener\.names|quorum\.(auto\.join\.enable|bootstrap\.servers|voters))|early\.start\.listeners|inter\.broker\..*|listener.*|log\.dirs?|metadata\.log\.dir|node\.id|process\.roles|remote\.log\.storage\.system\.enable|sasl\..*|security\..*|ssl\..*)$/;

interface StartedBroker {
  readonly properties: ReadonlyMap<string, string>;
  /** The name and the addresses of the inter-broker listener. */
  readonly listenerName: string;
  readonly hosts: readonly string[];
  readonly moreListeners: readonly { readonly name: string; readonly hosts: readonly string[] }[];
}

/**
 * Saves the settings of a broker in its data directory, so that `graduate` can pass them on to Apache Kafka. Otherwise, Apache Kafka could
 * delete records that this broker retains, because Kafka's default retention is shorter.
 */
export async function saveSettings(
  disk: Disk,
  directory: string,
  { properties, listenerName, hosts, moreListeners }: StartedBroker,
): Promise<void> {
  const saved: Record<string, string> = {};
  for (const [name, value] of properties) {
    const type = brokerConfigDefinition(name)?.type;
    if (type === undefined) continue;
    if (isSecuritySetting(name))
      saved[name] = type === 'password' ? hiddenValue : name.endsWith('.location') && value ? resolve(value) : value;
    else if (type !== 'password' && !chosenSettings.test(name)) saved[name] = value;
  }
  for (const listener of [{ name: listenerName, hosts }, ...moreListeners]) saved[hostsSetting(listener.name)] = listener.hosts.join();
  await disk.replace(`${directory}/${ownFiles.savedSettings}`, Buffer.from(formatProperties(saved)), 'create-private');
}

/** Reads the addresses on which a listener accepted connections at the broker's last start. Empty if they are unknown. */
export function readListenHosts(disk: Disk, directory: string, listener: string): string[] {
  return readFile(disk, directory, ownFiles.savedSettings).settings.get(hostsSetting(listener))?.split(',') ?? [];
}

/** Reads a setting that a broker had in its file, flags or variables at its last start. */
export function readSavedSetting(disk: Disk, directory: string, name: string): string | undefined {
  return readFile(disk, directory, ownFiles.savedSettings).settings.get(name);
}

function hostsSetting(listener: string): string {
  return `listener.hosts.${listener.toLowerCase()}`;
}

/**
 * Reads the user's own security settings: the settings of the broker's last start, plus later changes in server.properties. A secret has
 * the value {@link hiddenValue}, unless server.properties contains the secret.
 */
export function readOwnSecuritySettings(disk: Disk, broker: StoppedBroker): Map<string, string> {
  const { directory, security } = broker;
  const [saved, forKafka] = [readFile(disk, directory, ownFiles.savedSettings), readFile(disk, directory, kafkaFile)];
  const own = changedSettings(saved.settings, security?.brokerSettings() ?? new Map());
  const endpoints = clientEndpoints(broker);
  const written = new Map([
    ...(security === undefined ? [] : securitySettings(security, endpoints)),
    ...securityForKafka(own, endpoints).settings,
  ]);
  for (const [name, value] of changedSettings(forKafka.settings, written))
    if (forKafka.modifiedMs >= saved.modifiedMs || (written.get(name) ?? own.get(name)) === hiddenValue) own.set(name, value);
  return own;
}

/** Reads a properties file. A missing file counts as empty, and as older than any other file. */
function readFile(disk: Disk, directory: string, name: string): { settings: ReadonlyMap<string, string>; modifiedMs: number } {
  const path = `${directory}/${name}`;
  const modifiedMs = disk.stat(path)?.modifiedMs ?? Number.NEGATIVE_INFINITY;
  return { settings: ifExists(() => readSettingsFile(disk.readFile(path), path)) ?? new Map(), modifiedMs };
}

/**
 * Reads the settings to pass on to Apache Kafka: the settings of the broker's last start, and settings that users have added to
 * server.properties. Omits the settings that `graduate` chooses itself.
 */
export function settingsForKafka(disk: Disk, directory: string, metadataVersion: number): Map<string, string> {
  const files = [ownFiles.savedSettings, kafkaFile]
    .map((name) => readFile(disk, directory, name))
    .sort((a, b) => a.modifiedMs - b.modifiedMs);
  const merged = new Map(files.flatMap(({ settings }) => [...settings]));
  return new Map([...merged].filter(([name]) => !chosenSettings.test(name) && !isMissingInKafka('broker', name, metadataVersion)));
}

/**
 * Reads Apache Kafka's server.properties. Returns only the settings that kafka-lite-cluster knows, and whose values differ from its
 * defaults. Omits secrets, because `adopt` prints the result.
 */
export function settingsFromKafka(disk: Disk, directory: string): Map<string, string> {
  const { settings } = readFile(disk, directory, kafkaFile);
  return new Map(
    [...settings].filter(([name, value]) => {
      const definition = brokerConfigs.get(name);
      return definition !== undefined && definition.type !== 'password' && definition.default !== value && !chosenSettings.test(name);
    }),
  );
}
