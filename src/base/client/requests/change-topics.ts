import { errorSentence, KafkaError, zeroUuid } from '#protocol';
import { createPartitions } from '#protocol/apis/create-partitions.ts';
import { type CreateTopicsResponse, createTopics } from '#protocol/apis/create-topics.ts';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { deleteTopics } from '#protocol/apis/delete-topics.ts';
import type { Cluster } from '../cluster.ts';
import { createPartitionError, type PartitionResult, sendToLeaders } from '../leaders.ts';
import type { TopicPartition } from '../metadata.ts';
import { errorOfRetriedRequest } from '../unknown-outcome.ts';
import { sendToController } from './controller.ts';
import { createRequestError } from './request-error.ts';

/**
 * Two timeouts for a topic change: how long the controller waits for all brokers to learn of the change, and how long the client waits for
 * the response.
 */
const changeTimeoutMs = 25_000;
const responseTimeoutMs = 30_000;
/** In CreateTopics, -1 selects the broker settings num.partitions and default.replication.factor. */
const clusterDefault = -1;

export interface NewTopic {
  readonly name: string;
  /** Default: `num.partitions` of the cluster. */
  readonly partitions?: number | undefined;
  /** Default: `default.replication.factor` of the cluster. */
  readonly replicationFactor?: number | undefined;
  readonly settings?: Readonly<Record<string, string>> | undefined;
}

/** Whether to validate a change without making it. */
interface ChangeOptions {
  readonly isDryRun?: boolean | undefined;
}

/**
 * Creates a topic and waits until it can be used.
 * @throws KafkaError TOPIC_ALREADY_EXISTS, or why the topic is invalid; UnknownOutcomeError; NetworkError
 */
export async function createTopic(
  cluster: Cluster,
  { name, partitions = clusterDefault, replicationFactor = clusterDefault, settings = {} }: NewTopic,
  { isDryRun = false }: ChangeOptions = {},
): Promise<CreateTopicsResponse['topics'][number]> {
  const configs = Object.entries(settings).map(([setting, value]) => ({ name: setting, value }));
  const topic = { name, numPartitions: partitions, replicationFactor, assignments: [], configs };
  const request = { topics: [topic], timeoutMs: changeTimeoutMs, validateOnly: isDryRun };
  const result = await sendToController(cluster, createTopics, request, ({ topics }) => topics[0], { timeoutMs: responseTimeoutMs });
  const created = result.response.topics[0];
  if (created?.errorCode === 'NONE') return created;
  throw errorOfRetriedRequest(
    createRequestError(`topic ${name}`, created?.errorCode ?? 'UNKNOWN_SERVER_ERROR', created?.errorMessage),
    result,
  );
}

/**
 * Deletes a topic with all its records.
 * @param id deletes only the topic with this id, and not a newer one with the same name
 * @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION; UnknownOutcomeError; NetworkError
 */
export async function deleteTopic(cluster: Cluster, name: string, id = zeroUuid): Promise<void> {
  const request = { topics: [{ name: id === zeroUuid ? name : null, topicId: id }], timeoutMs: changeTimeoutMs };
  const result = await sendToController(cluster, deleteTopics, request, ({ responses }) => responses[0], { timeoutMs: responseTimeoutMs });
  const { errorCode, errorMessage } = result.response.responses[0]!;
  const isMissing = errorCode === 'UNKNOWN_TOPIC_OR_PARTITION' || errorCode === 'UNKNOWN_TOPIC_ID';
  if (errorCode === 'NONE' || (isMissing && result.mayHaveTakenEffect)) return;
  if (isMissing) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${JSON.stringify(name)} does not exist`);
  throw errorOfRetriedRequest(createRequestError(`topic ${name}`, errorCode, errorMessage), result);
}

/**
 * Increases the number of partitions of a topic.
 * @param count new number of partitions
 * @throws KafkaError INVALID_PARTITIONS if the topic already has `count` partitions or more; UnknownOutcomeError; NetworkError
 */
export async function addPartitions(
  cluster: Cluster,
  name: string,
  count: number,
  { isDryRun = false }: ChangeOptions = {},
): Promise<void> {
  const request = { topics: [{ name, count, assignments: null }], timeoutMs: changeTimeoutMs, validateOnly: isDryRun };
  const result = await sendToController(cluster, createPartitions, request, ({ results }) => results[0], { timeoutMs: responseTimeoutMs });
  const { errorCode, errorMessage } = result.response.results[0]!;
  if (errorCode !== 'NONE') throw errorOfRetriedRequest(createRequestError(`topic ${name}`, errorCode, errorMessage), result);
}

/**
 * Deletes the records before an offset of each partition.
 * @returns the new log start offsets, in the order of `partitions`
 */
export function deleteRecordsBefore(
  cluster: Cluster,
  partitions: readonly (TopicPartition & { readonly offset: bigint })[],
): Promise<PartitionResult<bigint>[]> {
  return sendToLeaders(cluster, partitions, async (leader, requests) => {
    const topics = [...Map.groupBy(requests, ({ topic }) => topic.name)].map(([name, group]) => ({
      name,
      partitions: group.map(({ item }) => ({ partitionIndex: item.partition, offset: item.offset })),
    }));
    const response = await cluster.send(leader, deleteRecords, { topics, timeoutMs: changeTimeoutMs }, { timeoutMs: responseTimeoutMs });
    const deleted = new Map(
      response.topics.flatMap((topic) => topic.partitions.map((each) => [`${topic.name}-${each.partitionIndex}`, each] as const)),
    );
    return requests.map(({ item }) => {
      const result = deleted.get(`${item.topic}-${item.partition}`);
      if (result === undefined) return undefined;
      const { errorCode, lowWatermark } = result;
      if (errorCode === 'NONE') return { value: lowWatermark };
      // Supply an explanation here, because DeleteRecords responses contain no error message.
      const reason =
        errorCode === 'POLICY_VIOLATION' ? 'Records can only be deleted if cleanup.policy contains "delete".' : errorSentence(errorCode);
      return createPartitionError(errorCode, item, reason);
    });
  });
}
