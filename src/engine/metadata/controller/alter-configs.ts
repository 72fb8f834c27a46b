import { asKafkaError, KafkaError } from '#protocol';
import { type AlterConfigsRequest, type AlterConfigsResponseInput, alterConfigs as api } from '#protocol/apis/alter-configs.ts';
import {
  configOperationCodes,
  type IncrementalAlterConfigsRequest,
  incrementalAlterConfigs as incrementalApi,
} from '#protocol/apis/incremental-alter-configs.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { splitList } from '#text';
import type { Steps } from '#util';
import { bucketOwnershipConfig } from '../configs/bucket-configs.ts';
import type { ConfigDefinition } from '../configs/definition.ts';
import { isControllerConfig } from '../configs/goals.ts';
import { escapeUserInput } from '../configs/parse.ts';
import { checkRegistryTopicConfigs } from '../configs/registry-topic.ts';
import { checkTieringConfigs } from '../configs/tiering-rules.ts';
import { checkChangedConfigs, findConfigDefinition, isPrivateConfig, splitListValue } from '../configs/validate.ts';
import { brokerLoggerCode, type ConfigResource, configResourceCodes, replicationFactorOf, toConfigResource } from '../image/image.ts';
import { explainInvalidTopicName } from '../topic-names.ts';
import { partitionChangesOfConfigs } from './config-consequences.ts';
import { changedConfigs, defineControllerApi, errorFields, withErrorIfSuccessful } from './controller-api.ts';
import { findDuplicate } from './find-duplicate.ts';
import { checkConfigLength, ineffectiveConfigWarnings, topicConfigWarnings } from './new-topic.ts';
import type { ControllerState, Decision, Warning } from './state.ts';

/**
 * Maximum number of configs of one resource. A limit is needed because clients can set unknown broker configs with any name. Apache Kafka
 * has fewer than 400 broker configs.
 */
const maxConfigsPerResource = 1000;

interface RequestedResource {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly { readonly name: string }[];
}

/** The configs that are set for a topic, broker or group, before and after the request. */
interface ResourceChange {
  readonly resource: ConfigResource;
  readonly name: string;
  readonly before: ReadonlyMap<string, string>;
  readonly after: Map<string, string>;
}

/**
 * AlterConfigs: replaces all configs of a resource. Configs that are not in the request return to their defaults. The private state of
 * the cluster stays, because a client may omit it without the right to remove it.
 */
export function alterConfigs(state: ControllerState, request: AlterConfigsRequest): Steps<Decision<AlterConfigsResponseInput>> {
  return alterResources(state, request, ({ configs }, change) => {
    for (const name of change.before.keys()) if (!isPrivateConfig(change.resource, name)) change.after.delete(name);
    for (const { name, value } of configs) {
      if (value === null) throw new KafkaError('INVALID_REQUEST', `the request contains no value for config ${escapeUserInput(name)}`);
      change.after.set(name, value);
    }
  });
}

/**
 * IncrementalAlterConfigs: sets or deletes individual configs, and adds or removes elements of list configs. All other configs of the
 * resource stay unchanged.
 */
export function incrementalAlterConfigs(
  state: ControllerState,
  request: IncrementalAlterConfigsRequest,
): Steps<Decision<AlterConfigsResponseInput>> {
  return alterResources(state, request, ({ configs }, change) => {
    for (const { name, configOperation, value } of configs) applyConfigOperation(state, change, name, configOperation, value);
  });
}

/**
 * Changes the configs of each resource. If one config is invalid, no config of the same resource changes. Other resources in the request
 * are not affected.
 */
function* alterResources<R extends RequestedResource>(
  state: ControllerState,
  request: { readonly resources: readonly R[]; readonly validateOnly: boolean },
  alter: (resource: R, change: ResourceChange) => void,
): Steps<Decision<AlterConfigsResponseInput>> {
  const records: MetadataRecord[] = [];
  const warnings: Warning[] = [];
  const key = ({ resourceType, resourceName }: RequestedResource) => `${resourceType} ${resourceName}`;
  const counts = new Map<string, number>();
  for (const resource of request.resources) counts.set(key(resource), (counts.get(key(resource)) ?? 0) + 1);
  const responses: AlterConfigsResponseInput['responses'][number][] = [];
  for (const resource of request.resources) {
    const { resourceType, resourceName } = resource;
    yield;
    try {
      if (counts.get(key(resource))! > 1)
        throw new KafkaError('INVALID_REQUEST', 'the request contains this config resource more than once');
      const repeated = findDuplicate(resource.configs.map(({ name }) => name));
      if (repeated !== undefined)
        throw new KafkaError('INVALID_REQUEST', `the request contains config ${escapeUserInput(repeated)} more than once`);
      const change = findCurrentConfigs(state, resource);
      alter(resource, change);
      validateChange(state, change);
      records.push(...toConfigRecords(change));
      warnings.push(...findWarnings(state, change));
      responses.push({ errorCode: 'NONE', errorMessage: null, resourceType, resourceName });
    } catch (thrown) {
      const error = asKafkaError(thrown);
      responses.push({ errorCode: error.errorName, errorMessage: error.message, resourceType, resourceName });
    }
  }
  const response = { throttleTimeMs: 0, responses };
  if (request.validateOnly) return { records: [], response };
  return { records: [...records, ...(yield* partitionChangesOfConfigs(state, records))], response, warnings };
}

/** Finds the configs that are currently set for a resource. @throws KafkaError if the resource does not exist */
function findCurrentConfigs(state: ControllerState, { resourceType, resourceName: name }: RequestedResource): ResourceChange {
  const resource = toConfigResource(resourceType);
  if (resourceType === brokerLoggerCode) {
    throw new KafkaError(
      'INVALID_REQUEST',
      'log levels can only be changed with IncrementalAlterConfigs, in a request that changes nothing else',
    );
  }
  if (resource === undefined) throw new KafkaError('INVALID_REQUEST', `config resource type ${resourceType} is unknown`);
  if (resource === 'topic') checkTopicExists(state, name);
  if (resource === 'broker') checkBrokerExists(state, name);
  if ((resource === 'group' || resource === 'client-metrics') && name === '')
    throw new KafkaError('INVALID_REQUEST', `the ${resource} name is missing`);
  const before = state.image.configs.of(resource, name);
  return { resource, name, before, after: new Map(before) };
}

function checkTopicExists(state: ControllerState, name: string): void {
  if (name === '')
    throw new KafkaError('INVALID_REQUEST', 'a topic name is missing; to change the defaults of all topics, set broker configs');
  const fault = explainInvalidTopicName(name);
  if (fault !== undefined)
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', `the topic name '${escapeUserInput(name)}' is not allowed: ${fault}`);
  if (state.image.topics.byName(name) === undefined)
    throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${escapeUserInput(name)} does not exist`);
}

function checkBrokerExists(state: ControllerState, name: string): void {
  if (name === '') return;
  if (!/^\d{1,10}$/.test(name)) throw new KafkaError('INVALID_REQUEST', `the broker id must be a number, not '${escapeUserInput(name)}'`);
  const id = Number(name);
  if (String(id) !== name || (state.image.brokers.get(id) === undefined && !state.settings.isVoter(id))) {
    throw new KafkaError('INVALID_REQUEST', `no broker ${name} is registered`);
  }
}

function applyConfigOperation(state: ControllerState, change: ResourceChange, name: string, operation: number, value: string | null): void {
  if (operation === configOperationCodes.delete) {
    change.after.delete(name);
    return;
  }
  if (value === null) throw new KafkaError('INVALID_REQUEST', `the request contains no value for config ${escapeUserInput(name)}`);
  if (operation === configOperationCodes.set) {
    change.after.set(name, value);
    return;
  }
  if (operation !== configOperationCodes.append && operation !== configOperationCodes.subtract)
    throw new KafkaError(
      'INVALID_REQUEST',
      `config ${escapeUserInput(name)}: unknown operation ${operation}; use 0 (set), 1 (delete), 2 (append) or 3 (subtract)`,
    );
  const definition = findConfigDefinition(change.resource, name);
  if (definition?.type !== 'list')
    throw new KafkaError('INVALID_CONFIG', `config ${escapeUserInput(name)} is not a list, so append and subtract are not possible`);
  const present = splitListValue(definition, change.after.get(name) ?? inheritedValue(state, definition));
  const parts = splitListValue(definition, value);
  const result =
    operation === configOperationCodes.append
      ? [...present, ...parts.filter((part) => !present.includes(part))]
      : present.filter((part) => !parts.includes(part));
  change.after.set(name, result.join(','));
}

/** The value from which APPEND and SUBTRACT operations start if the list config is not set for the topic, broker or group itself. */
function inheritedValue({ configs, image }: ControllerState, definition: ConfigDefinition): string {
  return configs.configFallbacks(image, definition)[0]!.value ?? '';
}

/** The configs that the request sets to a new value. */
function changedValues({ before, after }: ResourceChange): Map<string, string> {
  return new Map([...after].filter(([name, value]) => before.get(name) !== value));
}

function validateChange(state: ControllerState, change: ResourceChange): void {
  const changed = [...changedValues(change).keys()];
  if (change.after.size > maxConfigsPerResource && change.after.size > change.before.size)
    throw new KafkaError('POLICY_VIOLATION', `a ${change.resource} can have at most ${maxConfigsPerResource} configs`);
  for (const name of changed) checkConfigLength(name, change.after.get(name)!);
  // Reject configs that only the controller may set, such as goals. Otherwise, a tool that copies the configs of another cluster could
  // retire brokers in this cluster.
  const own = change.resource === 'broker' ? changed.find(isControllerConfig) : undefined;
  if (own !== undefined) {
    const commands =
      own === bucketOwnershipConfig ? 'bucket.take.over' : '`cluster retire`, `cluster balance` or `topic alter --replication-factor`';
    throw new KafkaError('INVALID_CONFIG', `only the controller sets ${escapeUserInput(own)}; use ${commands}`);
  }
  if (change.resource === 'broker' && change.name !== '' && changed.includes('min.insync.replicas')) {
    throw new KafkaError(
      'INVALID_CONFIG',
      'min.insync.replicas must be the same on all brokers; set it for a topic, or for all brokers (without a broker id)',
    );
  }
  // Reject a per-broker value of this config. Otherwise, the target number of voters would depend on which broker is the controller.
  if (change.resource === 'broker' && change.name !== '' && changed.includes('controller.quorum.target.voters'))
    throw new KafkaError('INVALID_CONFIG', 'controller.quorum.target.voters applies to the cluster; set it without a broker id');
  checkChangedConfigs(change.resource, change.after, changed);
  if (change.resource === 'topic') checkRegistryTopicConfigs(change.name, change.after);
  if (change.resource === 'topic') checkTieringConfigs(state, change.name, change.before, change.after);
  if (change.resource === 'group') state.configs.checkGroupLimits(change.after);
}

function findWarnings(state: ControllerState, change: ResourceChange): Warning[] {
  const { resource, name } = change;
  const [partition] = resource === 'topic' ? state.image.topics.byName(name)!.partitions : [];
  return partition === undefined
    ? ineffectiveConfigWarnings(resource, name, changedValues(change), listenerNames(state))
    : topicConfigWarnings(name, changedValues(change), replicationFactorOf(partition));
}

/** The listeners that the brokers have registered, and the controller listeners. */
function listenerNames({ image, configs }: ControllerState): string[] {
  const registered = image.brokers.all().flatMap(({ endpoints }) => endpoints.map(({ name }) => name));
  return [...new Set([...registered, ...splitList(configs.startProperty('controller.listener.names'))])];
}

function toConfigRecords(change: ResourceChange): MetadataRecord[] {
  const record = (name: string, value: string | null): MetadataRecord => ({
    name: 'ConfigRecord',
    value: { resourceType: configResourceCodes[change.resource], resourceName: change.name, name, value },
  });
  const set = Array.from(changedValues(change), ([name, value]) => record(name, value));
  const removed = [...change.before.keys()].filter((name) => !change.after.has(name)).map((name) => record(name, null));
  return [...set, ...removed];
}

const createFailedResponse = (
  { resources }: { readonly resources: readonly { readonly resourceType: number; readonly resourceName: string }[] },
  error: KafkaError,
): AlterConfigsResponseInput => ({
  throttleTimeMs: 0,
  responses: resources.map(({ resourceType, resourceName }) => ({ resourceType, resourceName, ...errorFields(error) })),
});

const allBrokersOptions = {
  names: () => changedConfigs,
  withError: (response: AlterConfigsResponseInput, error: KafkaError) => ({
    ...response,
    responses: response.responses.map((row) => withErrorIfSuccessful(row, error)),
  }),
};

export const alterConfigsApi = defineControllerApi({
  api,
  versions: '0-2',
  access: 'per resource',
  sender: 'client',
  decide: alterConfigs,
  allBrokers: allBrokersOptions,
  failed: createFailedResponse,
});

export const incrementalAlterConfigsApi = defineControllerApi({
  api: incrementalApi,
  versions: '0-1',
  access: 'per resource',
  sender: 'client',
  decide: incrementalAlterConfigs,
  allBrokers: allBrokersOptions,
  failed: createFailedResponse,
});
