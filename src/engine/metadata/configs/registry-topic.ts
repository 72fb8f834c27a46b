/** Protects the topic of the built-in schema registry. Without its schemas, the records of other topics cannot be read. */

import { type ErrorName, KafkaError } from '#protocol';
import { commandLine } from '#util';
import { readConfig } from './read.ts';

/** The topic config that marks the topic of the built-in registry. */
export const managedByRegistry = 'schema.registry.managed';

/** @param configs the configs that are set for a topic */
export function isManagedByRegistry(configs: ReadonlyMap<string, string>): boolean {
  return readConfig('topic', configs, managedByRegistry);
}

/**
 * Creates the error for a forbidden change to the schema registry's topic.
 * @param rule the restriction, for the error message, such as `cannot be deleted`
 */
export function registryTopicError(errorName: ErrorName, topic: string, rule: string): KafkaError {
  return new KafkaError(
    errorName,
    `topic ${topic} contains the schemas of the built-in registry, so it ${rule}. To do this on purpose, first run: ${commandLine`config unset topic ${topic} ${managedByRegistry} --bootstrap-server=HOST:PORT`}`,
  );
}

/**
 * Checks that cleanup.policy=compact is set directly on the schema registry's topic, so that no broker default can change the policy. This
 * policy also rules out DeleteRecords.
 * @throws KafkaError INVALID_CONFIG
 */
export function checkRegistryTopicConfigs(topic: string, configs: ReadonlyMap<string, string>): void {
  if (!isManagedByRegistry(configs)) return;
  const policy = readConfig('topic', configs, 'cleanup.policy');
  if (policy.length === 0 || policy.some((word) => word !== 'compact'))
    throw registryTopicError('INVALID_CONFIG', topic, 'must have cleanup.policy=compact');
}
