import { asKafkaError, KafkaError, zeroUuid } from '#protocol';
import { createTopics as api, type CreateTopicsRequest, type CreateTopicsResponseInput } from '#protocol/apis/create-topics.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import { configSourceCodes } from '../configs/effective-configs.ts';
import { escapeUserInput } from '../configs/parse.ts';
import { checkTieringConfigs } from '../configs/tiering-rules.ts';
import { configResourceCodes } from '../image/image.ts';
import { applyRecords } from '../image/image-builder.ts';
import { clusterMetadataTopic, collisionKey, explainInvalidTopicName, isInternalTopic } from '../topic-names.ts';
import { defineControllerApi, errorFields, type PartitionQuota, withErrorIfSuccessful } from './controller-api.ts';
import { findDuplicate } from './find-duplicate.ts';
import { checkAssignment, newTopicConfigs, partitionRecords, placeNewPartitions, topicConfigWarnings } from './new-topic.ts';
import type { ReplicaCounts } from './replica-counts.ts';
import type { ControllerState, Decision, Warning } from './state.ts';

type RequestedTopic = CreateTopicsRequest['topics'][number];
type Row = CreateTopicsResponseInput['topics'][number];

const collisionWarning = "created two topics whose names differ only in '.' and '_'; monitoring tools may confuse their metrics";

interface NewTopic {
  readonly requested: RequestedTopic;
  readonly id: string;
  readonly replicationFactor: number;
  readonly partitions: number;
  readonly configs: ReadonlyMap<string, string>;
  readonly records: readonly MetadataRecord[];
}

/** Remaining limits of a request. */
interface Budget {
  /** Number of partitions that the request may still create, for all its topics together. */
  left: number;
  readonly quota: PartitionQuota | undefined;
}

/**
 * CreateTopics: creates topics. An error for one topic does not affect the other topics. Creating a topic that already exists does not
 * change it (M2).
 * @param version request version; since version 5 the response contains configs
 */
export function* createTopics(
  state: ControllerState,
  request: CreateTopicsRequest,
  version: number,
  quota?: PartitionQuota,
): Steps<Decision<CreateTopicsResponseInput>> {
  const budget: Budget = { left: state.settings.maxPartitionsPerRequest, quota };
  const cluster = state.replicaCounts.copy();
  const created = new Map<string, string>();
  const lowercaseNames = new Set<string>();
  const topics: NewTopic[] = [];
  const rows: (Row | NewTopic)[] = [];
  const warnings: Warning[] = [];
  for (const sameName of Map.groupBy(request.topics, ({ name }) => name).values()) {
    const topic = sameName[0]!;
    yield;
    try {
      if (sameName.length > 1)
        throw new KafkaError('INVALID_REQUEST', `the request contains topic ${escapeUserInput(topic.name)} more than once`);
      checkTopicName(state, topic.name);
      checkNameOnDisk(state, topic.name, lowercaseNames);
      const planned = planTopic(state, topic, budget, cluster);
      const other = created.get(collisionKey(topic.name));
      if (other !== undefined) warnings.push({ fields: { topic: topic.name, other }, message: collisionWarning });
      lowercaseNames.add(topic.name.toLowerCase());
      created.set(collisionKey(topic.name), topic.name);
      warnings.push(...topicConfigWarnings(topic.name, planned.configs, planned.replicationFactor));
      topics.push(planned);
      rows.push(planned);
    } catch (thrown) {
      const error = asKafkaError(thrown);
      rows.push({ name: topic.name, topicId: zeroUuid, errorCode: error.errorName, errorMessage: error.message, configs: [] });
    }
  }
  const records = topics.flatMap((topic) => topic.records);
  const describe = version >= 5 ? yield* describeNewConfigs(state, topics) : () => null;
  const results: Row[] = [];
  for (const row of rows) {
    results.push('requested' in row ? createResult(row, describe) : row);
    yield;
  }
  const response = { throttleTimeMs: 0, topics: results };
  return request.validateOnly ? { records: [], response } : { records, response, warnings };
}

function createResult(topic: NewTopic, describe: (topic: NewTopic) => Row['configs']): Row {
  return {
    name: topic.requested.name,
    topicId: topic.id,
    errorCode: 'NONE',
    errorMessage: null,
    numPartitions: topic.partitions,
    replicationFactor: topic.replicationFactor,
    configs: describe(topic),
  };
}

/** Checks that a topic with this name can be created. As in Kafka, topics in the same request are allowed to have colliding names. */
function checkTopicName(state: ControllerState, name: string): void {
  const fault = explainInvalidTopicName(name);
  if (fault !== undefined)
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', `the topic name '${escapeUserInput(name)}' is not allowed: ${fault}`);
  if (name === clusterMetadataTopic) throw new KafkaError('INVALID_REQUEST', `${name} is reserved for the metadata log`);
  if (state.image.topics.byName(name) !== undefined) throw new KafkaError('TOPIC_ALREADY_EXISTS', `topic ${name} already exists`);
  for (const other of state.similarTopics(name)) {
    if (collisionKey(other) !== collisionKey(name)) continue;
    // Do not name the other topic, because the client may not be authorized to describe it.
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', `topic ${name} collides with another topic: '.' and '_' count as the same character`);
  }
}

/**
 * Checks that the disk can store the partition directories of a topic, and that their names do not collide with those of other topics.
 * @param requested lowercase names of the topics that the same request creates
 */
function checkNameOnDisk(state: ControllerState, name: string, requested: ReadonlySet<string>): void {
  const { nameRules } = state.settings;
  if (!nameRules.canStore(`${name}-0`))
    throw new KafkaError(
      'INVALID_TOPIC_EXCEPTION',
      `the broker's disk cannot store topic ${name}: Windows reserves '${name.split('.')[0]}' before a dot for a device. Use another name`,
    );
  if (!nameRules.ignoresCase) return;
  const lowercase = name.toLowerCase();
  const isInternal = lowercase !== name && (lowercase === clusterMetadataTopic || isInternalTopic(lowercase));
  if (isInternal || requested.has(lowercase) || [...state.similarTopics(name)].some((other) => other.toLowerCase() === lowercase))
    throw new KafkaError(
      'INVALID_TOPIC_EXCEPTION',
      `topic ${name} collides with another topic: the names differ only in case, and the broker's disk ignores case. Use another name`,
    );
}

function planTopic(state: ControllerState, requested: RequestedTopic, budget: Budget, cluster: ReplicaCounts): NewTopic {
  const assignments = requested.assignments.length > 0 ? validateAssignments(state, requested) : undefined;
  const partitions = assignments?.length ?? choosePartitionCount(state, requested.numPartitions);
  const replicationFactor = assignments?.[0]?.length ?? chooseReplicationFactor(state, requested.replicationFactor);
  if (partitions > budget.left) {
    throw new KafkaError(
      'POLICY_VIOLATION',
      `a request can create at most ${state.settings.maxPartitionsPerRequest} partitions; create fewer topics at once, or add partitions later`,
    );
  }
  const replicas = assignments ?? placeNewPartitions(state, { count: partitions, replicationFactor }, cluster);
  const configs = newTopicConfigs(requested.name, requested.configs);
  checkTieringConfigs(state, requested.name, new Map(), configs);
  budget.quota?.charge(partitions);
  const id = state.random.uuid();
  budget.left -= partitions;
  for (const ids of replicas) cluster.add(ids);
  const records: MetadataRecord[] = [{ name: 'TopicRecord', value: { name: requested.name, topicId: id } }];
  for (const [name, value] of configs) {
    records.push({ name: 'ConfigRecord', value: { resourceType: configResourceCodes.topic, resourceName: requested.name, name, value } });
  }
  records.push(...partitionRecords(state, id, 0, replicas));
  return { requested, id, replicationFactor, partitions, configs, records };
}

function choosePartitionCount(state: ControllerState, given: number): number {
  const count = given === -1 ? state.configs.broker(state.image, 'num.partitions') : given;
  if (count < 1) throw new KafkaError('INVALID_PARTITIONS', `the partition count must be at least 1, or -1 for the default, not ${count}`);
  return count;
}

function chooseReplicationFactor(state: ControllerState, given: number): number {
  return given === -1 ? state.configs.broker(state.image, 'default.replication.factor') : given;
}

/**
 * Validates the replicas that the client has assigned, and returns them by partition.
 * @throws KafkaError INVALID_REQUEST, INVALID_REPLICA_ASSIGNMENT, INVALID_REPLICATION_FACTOR
 */
function validateAssignments(state: ControllerState, requested: RequestedTopic): number[][] {
  if (requested.numPartitions !== -1 || requested.replicationFactor !== -1) {
    throw new KafkaError('INVALID_REQUEST', 'with a manual assignment, numPartitions and replicationFactor must be -1');
  }
  const repeated = findDuplicate(requested.assignments.map(({ partitionIndex }) => partitionIndex));
  if (repeated !== undefined)
    throw new KafkaError('INVALID_REPLICA_ASSIGNMENT', `the request assigns replicas to partition ${repeated} more than once`);
  const byPartition = new Map(requested.assignments.map(({ partitionIndex, brokerIds }) => [partitionIndex, brokerIds]));
  const replicationFactor = requested.assignments[0]!.brokerIds.length;
  return requested.assignments.map((_, partition) => {
    const replicas = byPartition.get(partition);
    if (replicas === undefined)
      throw new KafkaError(
        'INVALID_REPLICA_ASSIGNMENT',
        `the request assigns no replicas to partition ${partition}; partition numbers must start at 0 and have no gaps`,
      );
    checkAssignment(state, partition, replicas, replicationFactor);
    return [...replicas];
  });
}

/**
 * Returns a function that lists the configs of a new topic before its records are appended. Topics with the same configs share one list.
 * Otherwise, a request for thousands of topics would block the controller for seconds.
 */
function* describeNewConfigs(state: ControllerState, topics: readonly NewTopic[]): Steps<(topic: NewTopic) => Row['configs']> {
  const keyOf = ({ replicationFactor, configs }: NewTopic) => JSON.stringify([replicationFactor, ...configs]);
  const examples = new Map<string, NewTopic>();
  for (const topic of topics) {
    examples.set(keyOf(topic), topic);
    yield;
  }
  // Apply only the record for the first partition of each topic. Configs can depend on the replication factor, but not on the number of
  // partitions.
  const records = [...examples.values()]
    .flatMap((topic) => topic.records)
    .filter(({ name, value }) => name !== 'PartitionRecord' || value.partitionId === 0);
  const image = applyRecords(records, {}, state.image);
  const described = new Map(
    Array.from(examples, ([key, { requested }]) => {
      const rows = state.configs.describeTopic(image, requested.name).map((config) => ({
        name: config.name,
        value: config.value,
        readOnly: config.readOnly,
        configSource: configSourceCodes[config.source],
        isSensitive: config.sensitive,
      }));
      return [key, rows] as const;
    }),
  );
  return (topic) => described.get(keyOf(topic))!;
}

export const createTopicsApi = defineControllerApi({
  api,
  versions: '2-7',
  access: 'per resource',
  sender: 'client',
  decide: (state, request, { version, partitionQuota }) => createTopics(state, request, version, partitionQuota),
  timeoutMs: ({ timeoutMs }) => timeoutMs,
  awaitsBrokers: ({ validateOnly }) => !validateOnly,
  allBrokers: {
    names: ({ topics }) => topics.map(({ name }) => name),
    withError: (response, error) => ({ ...response, topics: response.topics.map((row) => withErrorIfSuccessful(row, error)) }),
  },
  failed: ({ topics }, error) => ({ throttleTimeMs: 0, topics: topics.map(({ name }) => ({ name, ...errorFields(error) })) }),
});
