/**
 * Converts the user's own security settings for `graduate` and `adopt`. Each setting is either copied or reported, so that no listener
 * silently loses its authentication.
 */
import { basename } from 'node:path';
import { brokerConfigDefinition, type EndpointImage, type MetadataImage, readConfig } from '#metadata';
import { ownFiles } from '#storage/format/own-files.ts';
import { isSecured, protocols, scramMechanisms } from './kafka-properties.ts';

type Settings = ReadonlyMap<string, string>;

/** Stands for the value of a secret in the saved settings. */
export const hiddenValue = '[hidden]';

const mechanismsSetting = 'sasl.enabled.mechanisms';
/**
 * Settings that determine the identity of a client. For Apache Kafka, they are written with a listener prefix, because Kafka's brokers and
 * controllers need the unprefixed settings for their own connections.
 */
const clientIdentitySettings = /^ssl\.(keystore\.|truststore\.|key\.password|principal\.mapping\.rules)/;
/**
 * Settings for PLAIN, for OAUTHBEARER, and for the logins of brokers. Dropping these settings can only reduce the number of clients that
 * can log in.
 */
const otherLoginSettings = /(^|\.)sasl\.(?!enabled\.mechanisms|server\.max\.receive\.size)/;

/** The result of a conversion. */
export interface ConvertedSettings {
  readonly settings: Map<string, string>;
  /** The settings that are not passed on to Apache Kafka. Dropping them may lock clients out, but never lets more clients connect. */
  readonly removed: string[];
}

/** Whether a setting belongs to TLS, to logins, or to a single listener. */
export function isSecuritySetting(name: string): boolean {
  return /^(ssl|sasl|listener\.name)\./.test(name);
}

/**
 * Returns the security settings that differ from the generated settings. The path of a generated file counts as unchanged even if the data
 * directory has moved.
 */
export function changedSettings(settings: Settings, generated: Settings): Map<string, string> {
  const isGenerated = (name: string, value: string): boolean => {
    const expected = generated.get(name);
    if (expected === undefined) return false;
    return (
      value === expected ||
      (name.endsWith('.location') && value.replaceAll('\\', '/').endsWith(`/${ownFiles.security}/${basename(expected)}`))
    );
  };
  return new Map([...settings].filter(([name, value]) => isSecuritySetting(name) && !isGenerated(name, value)));
}

/** Converts the user's security settings, so that Apache Kafka applies the same rules to the same listeners. */
export function securityForKafka(own: Settings, endpoints: readonly EndpointImage[]): ConvertedSettings {
  const settings = new Map<string, string>();
  const removed: string[] = [];
  const secured = endpoints.filter(isSecured);
  for (const [name, value] of own) {
    const { listener, setting } = splitName(name);
    const hasListener = listener === undefined ? secured.length > 0 : endpoints.some((each) => each.name.toLowerCase() === listener);
    if (!hasListener || otherLoginSettings.test(setting)) removed.push(name);
    else if (setting === mechanismsSetting) settings.set(name, mechanismsForKafka(value).join());
    else if (listener === undefined && clientIdentitySettings.test(setting)) {
      for (const target of secured.map((each) => nameFor(each.name, setting))) settings.set(target, own.get(target) ?? value);
    } else if (name !== 'ssl.client.auth') settings.set(name, value); // Apache Kafka gets the strictest value of this one.
  }
  // Set the store type, because Apache Kafka does not detect the format of a file. A store with a password is always PKCS12.
  for (const name of [...settings.keys()].filter((each) => /store\.password$/.test(each)))
    settings.set(name.replace(/password$/, 'type'), 'PKCS12');
  return { settings, removed };
}

/**
 * Converts the user's security settings for the start command that `adopt` prints. This command starts only one listener.
 * @param first the listener that the command starts
 * @param newName the new name of that listener
 */
export function securityAfterAdopt(own: Settings, first: EndpointImage, newName: string): ConvertedSettings {
  const settings = new Map<string, string>();
  const removed: string[] = [];
  // Set `ssl.client.auth` with the listener's prefix. The listener now uses SASL logins, so the unprefixed setting no longer applies to it.
  if (protocols[first.securityProtocol] === 'SSL' && readConfig('broker', own, 'ssl.client.auth') === 'required')
    settings.set(nameFor(newName, 'ssl.client.auth'), 'required');
  for (const [name, value] of own) {
    const { listener, setting } = splitName(name);
    if (listener === undefined) settings.set(name, value);
    else if (listener === first.name.toLowerCase()) settings.set(nameFor(newName, setting), value);
    else removed.push(name);
  }
  return { settings, removed };
}

/**
 * Returns the security settings that were set as dynamic configs in Apache Kafka. Brokers of kafka-lite-cluster read these settings only
 * when they start.
 */
export function findStoredSecuritySettings(configs: MetadataImage['configs']): string[] {
  const stored = configs.names('broker').flatMap((broker) => [...configs.of('broker', broker).keys()]);
  return [...new Set(stored)].filter((name) => isSecuritySetting(name) && brokerConfigDefinition(name)?.dynamic === false);
}

/**
 * Returns the SASL mechanisms to enable in Apache Kafka. SCRAM replaces PLAIN, because Apache Kafka checks stored passwords only with
 * SCRAM. The result is empty if users log in only with tokens.
 */
function mechanismsForKafka(list: string): string[] {
  const enabled = list.split(',').map((name) => name.trim());
  const kept = scramMechanisms.filter((name) => enabled.includes(name));
  return kept.length === 0 && enabled.includes('PLAIN') ? scramMechanisms : kept;
}

/**
 * Returns the names of the SASL mechanism settings that are empty after the conversion, because they allowed only access tokens. With these
 * settings, Apache Kafka would accept no login.
 */
export function findTokenOnlySettings(forKafka: Settings): string[] {
  return [...forKafka].filter(([name, value]) => name.endsWith(mechanismsSetting) && value === '').map(([name]) => name);
}

function splitName(name: string): { listener: string | undefined; setting: string } {
  const [, listener, setting = name] = /^listener\.name\.([^.]+)\.(.+)$/.exec(name) ?? [];
  return { listener: listener?.toLowerCase(), setting };
}

function nameFor(listener: string, setting: string): string {
  return `listener.name.${listener.toLowerCase()}.${setting}`;
}
