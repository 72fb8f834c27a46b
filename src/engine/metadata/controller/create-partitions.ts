import { asKafkaError, KafkaError } from '#protocol';
import {
  createPartitions as api,
  type CreatePartitionsRequest,
  type CreatePartitionsResponseInput,
} from '#protocol/apis/create-partitions.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { escapeUserInput } from '../configs/parse.ts';
import { isManagedByRegistry, registryTopicError } from '../configs/registry-topic.ts';
import { replicationFactorOf } from '../image/image.ts';
import { defineControllerApi, errorFields, type PartitionQuota, type RequestDetails, withErrorIfSuccessful } from './controller-api.ts';
import { checkAssignment, partitionRecords, placeNewPartitions } from './new-topic.ts';
import { ReplicaCounts } from './replica-counts.ts';
import type { ControllerState, Decision } from './state.ts';

type RequestedTopic = CreatePartitionsRequest['topics'][number];

/**
 * CreatePartitions: adds partitions to topics. An error for one topic does not affect the other topics. As in Kafka, adding partitions
 * changes which partition a record key maps to.
 */
export function createPartitions(
  state: ControllerState,
  request: CreatePartitionsRequest,
  { partitionQuota }: Pick<RequestDetails, 'partitionQuota'> = {},
): Decision<CreatePartitionsResponseInput> {
  const records: MetadataRecord[] = [];
  const budget = { left: state.settings.maxPartitionsPerRequest };
  const cluster = state.replicaCounts.copy();
  const results = [...Map.groupBy(request.topics, ({ name }) => name).values()].map((sameName) => {
    const topic = sameName[0]!;
    try {
      if (sameName.length > 1)
        throw new KafkaError('INVALID_REQUEST', `the request contains topic ${escapeUserInput(topic.name)} more than once`);
      records.push(...addPartitions(state, topic, budget, cluster, partitionQuota));
      return { name: topic.name, errorCode: 'NONE' as const, errorMessage: null };
    } catch (thrown) {
      return { name: topic.name, ...errorFields(asKafkaError(thrown)) };
    }
  });
  return { records: request.validateOnly ? [] : records, response: { throttleTimeMs: 0, results } };
}

function addPartitions(
  state: ControllerState,
  requested: RequestedTopic,
  budget: { left: number },
  cluster: ReplicaCounts,
  quota: PartitionQuota | undefined,
): MetadataRecord[] {
  const topic = state.image.topics.byName(requested.name);
  if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${escapeUserInput(requested.name)} does not exist`);
  if (isManagedByRegistry(state.image.configs.of('topic', topic.name)))
    throw registryTopicError('POLICY_VIOLATION', topic.name, 'must have one partition');
  const current = topic.partitions.length;
  if (requested.count <= current) {
    throw new KafkaError(
      'INVALID_PARTITIONS',
      `topic ${topic.name} has ${current} partitions; the number can only be raised, not set to ${requested.count}`,
    );
  }
  const added = requested.count - current;
  if (added > budget.left) {
    throw new KafkaError(
      'POLICY_VIOLATION',
      `a request can create at most ${state.settings.maxPartitionsPerRequest} partitions; split it into several requests`,
    );
  }
  const replicationFactor = topic.partitions[0] === undefined ? 1 : replicationFactorOf(topic.partitions[0]);
  const assignments =
    requested.assignments?.map(({ brokerIds }) => brokerIds) ??
    placeNewPartitions(state, { count: added, replicationFactor, existing: new ReplicaCounts([topic]) }, cluster);
  if (assignments.length !== added) {
    throw new KafkaError(
      'INVALID_REPLICA_ASSIGNMENT',
      `the request adds ${added} partitions, but assigns replicas to ${assignments.length} partitions`,
    );
  }
  for (const [index, replicas] of assignments.entries()) checkAssignment(state, current + index, replicas, replicationFactor);
  quota?.charge(added);
  budget.left -= added;
  for (const ids of assignments) cluster.add(ids);
  return partitionRecords(state, topic.id, current, assignments);
}

export const createPartitionsApi = defineControllerApi({
  api,
  versions: '0-3',
  access: 'per resource',
  sender: 'client',
  decide: createPartitions,
  timeoutMs: ({ timeoutMs }) => timeoutMs,
  allBrokers: {
    names: ({ topics }) => topics.map(({ name }) => name),
    withError: (response, error) => ({ ...response, results: response.results.map((row) => withErrorIfSuccessful(row, error)) }),
  },
  failed: ({ topics }, error) => ({ throttleTimeMs: 0, results: topics.map(({ name }) => ({ name, ...errorFields(error) })) }),
});
