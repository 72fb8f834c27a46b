/** Typed access to configs. Names and types come from the tables, so a misspelled name does not compile. */
import { getOrInsert } from '#util';
import { type BrokerValues, brokerConfigs } from './broker-configs.ts';
import { type ClientMetricsValues, clientMetricsConfigs } from './client-metrics-configs.ts';
import type { ConfigDefinition } from './definition.ts';
import { type GroupValues, groupConfigs } from './group-configs.ts';
import { readValue } from './parse.ts';
import { type TopicDefaultName, type TopicValues, topicConfigs } from './topic-configs.ts';

/** The type of each config, by resource and name. A config without a default may be undefined. */
interface ConfigValues {
  readonly broker: BrokerValues;
  readonly topic: TopicValues;
  readonly group: GroupValues;
  readonly 'client-metrics': ClientMetricsValues;
}

/** The name of a config of any resource. */
export type ConfigName = keyof (BrokerValues & TopicValues & GroupValues & ClientMetricsValues) | TopicDefaultName;

/**
 * Checks config names at compile time. A string literal must be a known config name, or have a listener prefix. The type `string` is always
 * accepted, for names that come from users.
 */
export type CheckedName<Name extends string> = string extends Name
  ? Name
  : Name extends ConfigName | `listener.name.${string}`
    ? Name
    : ConfigName;

/** Config values as unparsed text, by name. Use {@link readConfig} to parse a value. */
export interface ConfigTexts extends ReadonlyMap<string, string> {
  get<Name extends string>(name: CheckedName<Name>): string | undefined;
  has<Name extends string>(name: CheckedName<Name>): boolean;
}

const tables = { topic: topicConfigs, broker: brokerConfigs, group: groupConfigs, 'client-metrics': clientMetricsConfigs };

/** Caches parsed values, because a list can have thousands of elements, and is read for each partition. */
const parsed = new WeakMap<object, Map<string, { readonly text: string; readonly value: unknown }>>();

/** All config definitions of a resource type, by name. */
export function configTable(resource: keyof ConfigValues): ReadonlyMap<string, ConfigDefinition> {
  return tables[resource];
}

/** The value of a config in `texts`. Undefined if it is missing or invalid. */
export function readOwnConfig<Resource extends keyof ConfigValues, Name extends keyof ConfigValues[Resource] & string>(
  resource: Resource,
  texts: ReadonlyMap<string, string | null> | undefined,
  name: Name,
): ConfigValues[Resource][Name] | undefined {
  const text = texts?.get(name);
  if (text === undefined || text === null) return undefined;
  const known = getOrInsert(parsed, texts!, () => new Map());
  if (known.get(name)?.text !== text) known.set(name, { text, value: readValue(tables[resource].get(name)!, text) });
  return known.get(name)!.value as ConfigValues[Resource][Name] | undefined;
}

/**
 * The value of a config in `texts`, or else its default. Ignores values that the resource inherits from broker configs; use
 * `EffectiveConfigs` for those.
 */
export function readConfig<Resource extends keyof ConfigValues, Name extends keyof ConfigValues[Resource] & string>(
  resource: Resource,
  texts: ReadonlyMap<string, string | null> | undefined,
  name: Name,
): ConfigValues[Resource][Name] {
  const definition = tables[resource].get(name)!;
  return readOwnConfig(resource, texts, name) ?? (readValue(definition, definition.default) as ConfigValues[Resource][Name]);
}

/** Whether `authorizer.class.name` is set. Without it, a broker does not enforce ACLs. */
export function hasAuthorizer(texts: ReadonlyMap<string, string | null> | undefined): boolean {
  return readConfig('broker', texts, 'authorizer.class.name') !== '';
}
