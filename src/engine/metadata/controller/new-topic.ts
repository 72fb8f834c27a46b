import { KafkaError } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { readGoals } from '../configs/goals.ts';
import { escapeUserInput, explainSubstitution } from '../configs/parse.ts';
import { readConfig } from '../configs/read.ts';
import { checkRegistryTopicConfigs } from '../configs/registry-topic.ts';
import { checkTopicConfigs, explainIneffectiveConfig, findConfigDefinition } from '../configs/validate.ts';
import type { ConfigResource } from '../image/image.ts';
import { findDuplicate } from './find-duplicate.ts';
import { initialPartitionState } from './partition-records.ts';
import { type NewPartitions, placeReplicas } from './placement.ts';
import type { ReplicaCounts } from './replica-counts.ts';
import { type ControllerState, canGetNewPartitions, isActive, type Warning } from './state.ts';

/** Maximum length of a config value in bytes, as in Kafka. */
const maxConfigValueBytes = 32_767;

/**
 * Chooses the replicas of new partitions. Uses retiring brokers only if too few others exist.
 * @param cluster all partitions of the cluster, including those that the same request creates
 * @throws KafkaError INVALID_REPLICATION_FACTOR
 */
export function placeNewPartitions(state: ControllerState, partitions: NewPartitions, cluster: ReplicaCounts): number[][] {
  const { replicationFactor } = partitions;
  checkReplicationFactor(state, replicationFactor);
  const mayTake = canGetNewPartitions(state.image);
  const { retiring } = readGoals(state.image);
  const all = state.image.brokers.all().map(({ id, rack }) => ({ id, rack, live: mayTake(id) }));
  const staying = all.filter(({ id }) => !retiring.includes(id));
  const brokers = staying.length >= replicationFactor && staying.some(({ live }) => live) ? staying : all;
  if (!brokers.some(({ live }) => live)) {
    throw new KafkaError('INVALID_REPLICATION_FACTOR', 'partitions cannot be created, because all brokers are fenced');
  }
  return [...placeReplicas(partitions, brokers, cluster)];
}

/** Checks that the cluster has enough registered brokers. @throws KafkaError INVALID_REPLICATION_FACTOR */
function checkReplicationFactor(state: ControllerState, replicationFactor: number): void {
  if (replicationFactor < 1) {
    throw new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      `the replication factor must be at least 1, or -1 for the default, not ${replicationFactor}`,
    );
  }
  const registered = state.image.brokers.all().length;
  if (replicationFactor > registered) {
    throw new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      `a replication factor of ${replicationFactor} needs ${replicationFactor} brokers, but only ${registered === 1 ? '1 is' : `${registered} are`} registered`,
    );
  }
}

/** Validates the replicas that a client has assigned to one partition. @throws KafkaError INVALID_REPLICA_ASSIGNMENT */
export function checkAssignment(state: ControllerState, partition: number, replicas: readonly number[], replicationFactor: number): void {
  const refuse = (why: string) => {
    throw new KafkaError('INVALID_REPLICA_ASSIGNMENT', `partition ${partition}: ${why}`);
  };
  if (replicas.length === 0) refuse('the list of assigned replicas is empty');
  if (replicas.length !== replicationFactor)
    refuse(`${replicas.length} replicas are assigned, but the replication factor is ${replicationFactor}`);
  const repeated = findDuplicate(replicas);
  if (repeated !== undefined) refuse(`broker ${repeated} is assigned more than once`);
  const unknown = replicas.find((id) => state.image.brokers.get(id) === undefined);
  if (unknown !== undefined) refuse(`broker ${unknown} is assigned, but not registered`);
  if (!replicas.some((id) => isActive(state.image.brokers.get(id)))) refuse('all assigned brokers are fenced');
}

/** Creates the records of new partitions. A replica starts in the ISR if its broker is unfenced and its disk accepts records. */
export function partitionRecords(
  state: ControllerState,
  topicId: string,
  first: number,
  assignments: readonly (readonly number[])[],
): MetadataRecord[] {
  const mayTake = canGetNewPartitions(state.image);
  const stateOf = (replicas: readonly number[]) => {
    const writable = replicas.filter(mayTake);
    const isr = writable.length > 0 ? writable : replicas.filter((id) => isActive(state.image.brokers.get(id)));
    return initialPartitionState(replicas, isr, state.image);
  };
  // Partitions with the same assignment share their replica lists, which saves time and memory for topics with thousands of partitions.
  const states = new Map([...new Set(assignments)].map((replicas) => [replicas, stateOf(replicas)]));
  return assignments.map((replicas, index) => ({
    name: 'PartitionRecord',
    value: { ...states.get(replicas)!, topicId, partitionId: first + index },
  }));
}

/** Validates the configs of a new topic. @throws KafkaError INVALID_CONFIG */
export function newTopicConfigs(topic: string, given: readonly { name: string; value: string | null }[]): ReadonlyMap<string, string> {
  const configs = new Map<string, string>();
  for (const { name, value } of given) {
    if (value === null) throw new KafkaError('INVALID_CONFIG', `the request contains no value for config ${escapeUserInput(name)}`);
    checkConfigLength(name, value);
    configs.set(name, value);
  }
  checkTopicConfigs(configs);
  checkRegistryTopicConfigs(topic, configs);
  return configs;
}

/** Creates the warnings about new config values of a topic, such as a min.insync.replicas above its replication factor. */
export function topicConfigWarnings(topic: string, configs: ReadonlyMap<string, string>, replicationFactor: number): Warning[] {
  const warnings = ineffectiveConfigWarnings('topic', topic, configs);
  const minInsyncReplicas = readConfig('topic', configs, 'min.insync.replicas');
  if (minInsyncReplicas <= replicationFactor) return warnings;
  const message = 'min.insync.replicas exceeds the replication factor; writes need all replicas, but no more';
  return [...warnings, { fields: { topic, minInsyncReplicas, replicationFactor }, message }];
}

/**
 * Creates a warning for each stored config that has no effect, or whose unsupported value is replaced. If a config has no effect, the
 * warning omits its value, because the value may be a secret.
 */
export function ineffectiveConfigWarnings(
  resource: ConfigResource,
  name: string,
  configs: ReadonlyMap<string, string>,
  listeners: readonly string[] = [],
): Warning[] {
  return [...configs].flatMap(([config, value]): Warning[] => {
    const definition = findConfigDefinition(resource, config);
    const substitution = definition && explainSubstitution(definition, value);
    if (substitution !== undefined) return [{ fields: { resource, name }, message: substitution }];
    const reason = explainIneffectiveConfig(resource, config, listeners);
    const fields = { resource, name, config: escapeUserInput(config), reason };
    return reason === undefined ? [] : [{ fields, message: 'stored a config that has no effect' }];
  });
}

/** Checks the length of a config name and value. @throws KafkaError INVALID_CONFIG */
export function checkConfigLength(name: string, value: string): void {
  if (Buffer.byteLength(name) > maxConfigValueBytes)
    throw new KafkaError('INVALID_CONFIG', `config ${escapeUserInput(name)}: the name is too long`);
  const bytes = Buffer.byteLength(value);
  if (bytes > maxConfigValueBytes)
    throw new KafkaError(
      'INVALID_CONFIG',
      `config ${escapeUserInput(name)}: the value has ${bytes} bytes, the maximum is ${maxConfigValueBytes}`,
    );
}
