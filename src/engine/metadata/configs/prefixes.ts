/** Prefixes of broker configs, as in `listener.name.clients.plain.sasl.jaas.config`. */
import { brokerConfigs } from './broker-configs.ts';
import type { ConfigDefinition } from './definition.ts';
import { ignoredConfigs } from './kafka-only-configs.ts';
import { escapeUserInput } from './parse.ts';
import { saslMechanisms } from './sasl-configs.ts';

export const listenerPrefix = 'listener.name.';

/** The parts of a config name, as they were written. */
export interface SplitName {
  readonly listener: string | undefined;
  readonly mechanism: string | undefined;
  /** The name without prefixes. */
  readonly setting: string;
}

/** Includes GSSAPI, because the config files of Apache Kafka can have settings for Kerberos. */
const mechanismNames: readonly string[] = [...saslMechanisms, 'GSSAPI'];
const isMechanism = (text: string) => mechanismNames.includes(text.toUpperCase());
const isSetting = (name: string) => brokerConfigs.has(name) || ignoredConfigs.has(name);

/**
 * Splits a config name into listener, SASL mechanism and setting. Returns undefined if neither this broker nor Apache Kafka has the config.
 */
export function splitConfigName(name: string): SplitName | undefined {
  if (isSetting(name)) return { listener: undefined, mechanism: undefined, setting: name };
  if (!name.startsWith(listenerPrefix)) {
    const [mechanism = ''] = name.split('.', 1);
    const setting = name.slice(mechanism.length + 1);
    return isMechanism(mechanism) && isSetting(setting) ? { listener: undefined, mechanism, setting } : undefined;
  }
  // Find the longest suffix that is a known setting. Splitting at the first dot would not work, because a listener name may contain dots.
  const parts = name.slice(listenerPrefix.length).split('.');
  for (let start = Math.max(1, parts.length - maxSettingParts); start < parts.length; start++) {
    const setting = parts.slice(start).join('.');
    if (!isSetting(setting)) continue;
    const mechanism = start > 1 && isMechanism(parts[start - 1]!) ? parts[start - 1] : undefined;
    return { listener: parts.slice(0, mechanism === undefined ? start : start - 1).join('.'), mechanism, setting };
  }
  return undefined;
}

/**
 * Maximum number of dot-separated parts in a setting name. The search for a known suffix stops at this length, because clients can send
 * names with thousands of dots.
 */
const maxSettingParts = Math.max(...[...brokerConfigs.keys(), ...ignoredConfigs.keys()].map((name) => name.split('.').length));

/** Finds the definition of a broker config, with or without prefixes. Returns undefined for ignored and unknown configs. */
export function brokerConfigDefinition(name: string): ConfigDefinition | undefined {
  return brokerConfigs.get(splitConfigName(name)?.setting ?? name);
}

/**
 * Explains why the listener or mechanism prefix of a config name has no effect. Returns undefined if the prefixes work, or if the config
 * has no definition.
 * @param listeners the names of the listeners that the config could apply to
 */
export function explainIneffectivePrefix(name: string, listeners: readonly string[]): string | undefined {
  const { listener, mechanism, setting } = splitConfigName(name) ?? { setting: name };
  const scope = brokerConfigs.get(setting)?.scope;
  if (scope === undefined || setting === name) return undefined;
  if (scope === 'broker') return `It cannot be set for one listener or mechanism. ${setting} applies to the whole broker.`;
  if (mechanism !== undefined && scope === 'listener') return `It cannot be set for one mechanism. Remove "${mechanism}." from the name.`;
  if (mechanism !== undefined && setting.includes('sasl.oauthbearer.') && mechanism.toUpperCase() !== 'OAUTHBEARER')
    return 'It applies only to the mechanism oauthbearer.';
  if (listener !== undefined && !listeners.some((each) => each.toLowerCase() === listener.toLowerCase()))
    return `There is no listener ${escapeUserInput(listener)} here, only ${listeners.join(', ')}.`;
  return name === name.toLowerCase() ? undefined : 'Write the prefix in lower case, as in Apache Kafka.';
}
