import { KafkaError } from '#protocol';
import { findSimilarNames, splitList } from '#text';
import type { ConfigResource } from '../image/image.ts';
import { brokerConfigs } from './broker-configs.ts';
import type { ConfigDefinition } from './definition.ts';
import { checkGroupDefaults } from './group-limits.ts';
import { explainForeignConfig, ignoredConfigs, ignoredDynamicConfigs, ignoredTopicConfigs } from './kafka-only-configs.ts';
import { escapeUserInput, explainSubstitution, parseConfigValue, validateConfigValue } from './parse.ts';
import { brokerConfigDefinition, explainIneffectivePrefix, listenerPrefix, splitConfigName } from './prefixes.ts';
import { configTable, hasAuthorizer, readConfig, readOwnConfig } from './read.ts';

/**
 * Finds the definition of a config that is set for a resource, including ignored configs and those for one listener. Returns undefined for
 * an unknown name.
 */
export function findConfigDefinition(resource: ConfigResource, name: string): ConfigDefinition | undefined {
  const known = configTable(resource).get(name);
  if (known !== undefined) return known;
  if (resource === 'topic') return ignoredTopicConfigs.get(name);
  if (resource !== 'broker') return undefined;
  const ofListener = brokerConfigDefinition(name);
  return ofListener === undefined ? ignoredDynamicConfigs.get(name) : { ...ofListener, name };
}

/** Whether a config holds private state of the cluster, which ALTER_CONFIGS does not allow a client to change. */
export function isPrivateConfig(resource: ConfigResource, name: string): boolean {
  return configTable(resource).get(name)?.privateTo !== undefined;
}

/** Validates all configs of a topic. @throws KafkaError INVALID_CONFIG with the name, the value and the rule */
export function checkTopicConfigs(configs: ReadonlyMap<string, string>): void {
  checkChangedConfigs('topic', configs, [...configs.keys()]);
}

/**
 * Validates the changed configs of a resource. Unchanged configs are not validated, because another version of this broker may have
 * accepted them under different rules.
 * @param changed the names of the changed configs
 * @throws KafkaError INVALID_CONFIG; INVALID_REQUEST for a static broker config
 */
export function checkChangedConfigs(resource: ConfigResource, configs: ReadonlyMap<string, string>, changed: readonly string[]): void {
  for (const name of changed) {
    if (resource === 'broker') checkDynamicBrokerConfig(name, configs.get(name)!);
    else checkConfig(resource, name, configs.get(name)!);
  }
  if (resource === 'topic') checkConfigCombinations(configs);
}

/** Validates a broker config that is changed at runtime. Unknown names are valid, as in Kafka, where they configure plugins. */
function checkDynamicBrokerConfig(name: string, value: string): void {
  const definition = findConfigDefinition('broker', name);
  if (definition !== undefined) checkValue(definition, value);
  if (definition?.dynamic ?? !ignoredConfigs.has(name)) return;
  // Look for a dynamic alternative to this config. For example, log.retention.ms can be changed at runtime and overrides
  // log.retention.hours.
  const alternative = name.replace(/\.(hours|minutes)$/, '.ms');
  const shown = escapeUserInput(name);
  const advice =
    alternative !== name && brokerConfigs.get(alternative)?.dynamic ? `; set ${alternative} instead` : `, with --config ${shown}=...`;
  throw new KafkaError('INVALID_REQUEST', `${shown}: can only be set when the broker starts${advice}`);
}

/**
 * Explains why a valid config of a broker or topic has no effect when it is set at runtime. Returns undefined if the config may have an
 * effect.
 * @param listeners the names of the listeners in the cluster
 */
export function explainIneffectiveConfig(resource: ConfigResource, name: string, listeners: readonly string[]): string | undefined {
  if (resource !== 'broker') return resource === 'topic' ? ignoredTopicConfigs.get(name)?.doc : undefined;
  const definition = findConfigDefinition(resource, name);
  if (definition === undefined) return reasonForIgnoring(name) ?? `unknown broker config${suggestSimilarNames(resource, name)}`;
  return definition.effect === 'inert' ? definition.doc : explainIneffectivePrefix(name, listeners);
}

/** Validates topic configs that depend on each other, such as min.compaction.lag.ms and max.compaction.lag.ms. */
function checkConfigCombinations(configs: ReadonlyMap<string, string>): void {
  const minLagMs = readOwnConfig('topic', configs, 'min.compaction.lag.ms');
  const maxLagMs = readOwnConfig('topic', configs, 'max.compaction.lag.ms');
  if (minLagMs !== undefined && maxLagMs !== undefined && minLagMs > maxLagMs) {
    throwInvalidConfig(`min.compaction.lag.ms=${minLagMs}: must be at most max.compaction.lag.ms, ${maxLagMs}`);
  }
  if (readConfig('topic', configs, 'flush.mode') !== 'os') return;
  for (const name of ['flush.messages', 'flush.ms'] as const) {
    const value = readConfig('topic', configs, name);
    if (value < Number.MAX_SAFE_INTEGER) {
      throwInvalidConfig(
        `${name}=${value}: has no effect with flush.mode=os; with flush.mode=fsync records are on disk before they are acknowledged`,
      );
    }
  }
}

/** A listener of this node, or a controller listener that this node connects to. */
interface Listener {
  readonly name: string;
  /** The security protocol, such as SASL_SSL. */
  readonly protocol: string;
}

/**
 * Validates the configs that are set when a broker starts.
 * @returns a warning for each replaced value and each ignored name; unknown configs are ignored, as in Kafka
 * @throws KafkaError INVALID_CONFIG for an invalid value
 */
export function checkBrokerProperties(properties: ReadonlyMap<string, string>, listeners: readonly Listener[]): string[] {
  const providers = splitList(properties.get('config.providers'));
  const listenerNames = listeners.map(({ name }) => name);
  const warnings = [...properties].flatMap(([name, value]) => {
    const definition = brokerConfigDefinition(name);
    if (definition === undefined) return explainIgnoredConfig(name);
    // Reject placeholders of config providers, because they would be taken literally, for example as a password.
    if (providers.some((provider) => value.includes(`\${${provider}:`)))
      throwInvalidConfig(`${name}: has a placeholder, but config.providers are not supported. Set the value itself`);
    checkValue({ ...definition, name }, value);
    const reason = explainIneffectivePrefix(name, listenerNames);
    if (reason !== undefined) return `ignoring broker setting ${name}: ${reason}`;
    const gap = explainUnusedRestriction(name, properties, listeners);
    if (gap !== undefined) return `broker setting ${name} does not restrict all clients: ${gap}`;
    return explainSubstitution({ ...definition, name }, value) ?? [];
  });
  checkGroupDefaults((name) => Number(properties.get(name) ?? brokerConfigs.get(name)!.default));
  return warnings;
}

/**
 * Creates a warning for a security config that restricts less than its name suggests, such as ssl.client.auth=required without an SSL
 * listener. Apache Kafka behaves the same way, so the broker still starts.
 */
function explainUnusedRestriction(
  name: string,
  properties: ReadonlyMap<string, string>,
  listeners: readonly Listener[],
): string | undefined {
  const { listener, setting } = splitConfigName(name)!;
  const value = properties.get(name)!.trim().toLowerCase();
  if (setting === 'allow.everyone.if.no.acl.found' && value === 'false' && !hasAuthorizer(properties))
    return 'Without authorizer.class.name, every client has full access.';
  const own = listeners.find((each) => each.name.toLowerCase() === listener);
  if (own !== undefined && setting.startsWith('sasl.') && !own.protocol.startsWith('SASL_'))
    return `The listener ${own.name} uses ${own.protocol}, so its clients do not log in with SASL.`;
  if (setting !== 'ssl.client.auth' || value !== 'required') return undefined;
  if (own !== undefined)
    return own.protocol.endsWith('SSL') ? undefined : `The listener ${own.name} uses ${own.protocol}, so its clients do not need TLS.`;
  const nameFor = (each: Listener) => `${listenerPrefix}${each.name.toLowerCase()}.${setting}`;
  const skipped = listeners.find((each) => each.protocol === 'SASL_SSL' && !properties.has(nameFor(each)));
  if (skipped !== undefined)
    return `It applies only to SSL listeners. To require certificates on ${skipped.name}, set ${nameFor(skipped)}.`;
  return listeners.some(({ protocol }) => protocol.endsWith('SSL')) ? undefined : 'No listener uses SSL.';
}

function reasonForIgnoring(name: string): string | undefined {
  return ignoredConfigs.get(splitConfigName(name)?.setting ?? name) ?? explainTopicConfig(name) ?? explainForeignConfig(name);
}

/** Explains that a topic config has no effect on a broker, and names the broker config that sets its default. */
function explainTopicConfig(name: string): string | undefined {
  const definition = configTable('topic').get(name);
  if (definition === undefined) return undefined;
  const [synonym] = definition.synonyms;
  return `It is a setting of topics.${synonym === undefined ? '' : ` For all topics, set ${synonym.broker}.`}`;
}

function explainIgnoredConfig(name: string): string {
  const reason = reasonForIgnoring(name);
  return reason === undefined
    ? `ignoring unknown broker setting ${name}: check the spelling`
    : `ignoring broker setting ${name}: ${reason}`;
}

/** Whether this broker or Apache Kafka has a config of this name. A name with a listener prefix may also be the config of a plugin. */
export function isKnownBrokerConfig(name: string): boolean {
  return splitConfigName(name) !== undefined || name.startsWith(listenerPrefix);
}

/**
 * Suggests valid names for a misspelled broker config. Returns an empty list if the name is a known setting, also of another program. The
 * list is also empty if no config has a similar name, as with the configs of plugins.
 */
export function findMisspelledBrokerConfig(name: string): string[] {
  if (isKnownBrokerConfig(name) || explainForeignConfig(name) !== undefined) return [];
  return findSimilarNames(name, [...brokerConfigs.keys()]);
}

/** Validates one config value. @throws KafkaError INVALID_CONFIG */
export function checkConfig(resource: ConfigResource, name: string, value: string): void {
  const definition = findConfigDefinition(resource, name);
  if (definition === undefined)
    throwInvalidConfig(`${escapeUserInput(name)}: unknown ${resource} config${suggestSimilarNames(resource, name)}`);
  checkValue(definition, value);
}

function checkValue(definition: ConfigDefinition, value: string): void {
  const fault = validateConfigValue(definition, value);
  if (fault !== undefined) throwInvalidConfig(fault);
}

function suggestSimilarNames(resource: ConfigResource, name: string): string {
  const near = findSimilarNames(name, [...configTable(resource).keys()]);
  return near.length === 0 ? '' : `. Did you mean ${near.join(' or ')}?`;
}

/** Splits the value of a list config. */
export function splitListValue(definition: ConfigDefinition, value: string): readonly string[] {
  return parseConfigValue(definition.type, value) as readonly string[];
}

function throwInvalidConfig(message: string): never {
  throw new KafkaError('INVALID_CONFIG', message);
}
