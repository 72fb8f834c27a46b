import { asKafkaError, type ErrorName, zeroUuid } from '#protocol';
import { deleteTopics as api, type DeleteTopicsRequest, type DeleteTopicsResponseInput } from '#protocol/apis/delete-topics.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { escapeUserInput } from '../configs/parse.ts';
import { isManagedByRegistry, registryTopicError } from '../configs/registry-topic.ts';
import type { TopicImage } from '../image/image.ts';
import { defineControllerApi, errorFields, type PartitionQuota, withErrorIfSuccessful } from './controller-api.ts';
import type { ControllerState, Decision } from './state.ts';

type Row = DeleteTopicsResponseInput['responses'][number];
type MissingTopic = { readonly errorCode: ErrorName; readonly errorMessage: string };
type RequestedTopic = { readonly name: string | null; readonly topicId: string };

/**
 * DeleteTopics: deletes topics by name or by id. A new topic with the same name gets a new id, and contains none of the old records (M3).
 */
export function deleteTopics(
  state: ControllerState,
  request: DeleteTopicsRequest,
  version: number,
  quota?: PartitionQuota,
): Decision<DeleteTopicsResponseInput> {
  const requested: RequestedTopic[] = [...request.topicNames.map((name) => ({ name, topicId: zeroUuid })), ...request.topics];
  if (!state.configs.broker(state.image, 'delete.topic.enable')) {
    const errorCode: ErrorName = version >= 3 ? 'TOPIC_DELETION_DISABLED' : 'INVALID_REQUEST';
    const errorMessage = 'topics cannot be deleted: delete.topic.enable is false';
    return { records: [], response: { throttleTimeMs: 0, responses: requested.map((topic) => ({ ...topic, errorCode, errorMessage })) } };
  }
  const found = new Map<string, { requested: RequestedTopic; topic: TopicImage | MissingTopic; isRepeated: boolean }>();
  for (const each of requested) {
    const topic = findTopic(state, each);
    const key = 'id' in topic ? topic.id : `${each.name} ${each.topicId}`;
    found.set(key, { requested: each, topic, isRepeated: found.has(key) });
  }
  const records: MetadataRecord[] = [];
  const responses = [...found.values()].map(({ requested: { name, topicId }, topic, isRepeated }): Row => {
    if (isRepeated) {
      const shown = 'id' in topic ? { name: topic.name, topicId: topic.id } : { name, topicId };
      return {
        ...shown,
        errorCode: 'INVALID_REQUEST',
        errorMessage: `the request contains topic ${shown.name ?? topicId} more than once`,
      };
    }
    if (!('id' in topic)) return { name, topicId, ...topic };
    try {
      if (isManagedByRegistry(state.image.configs.of('topic', topic.name)))
        throw registryTopicError('POLICY_VIOLATION', topic.name, 'cannot be deleted');
      quota?.charge(topic.partitions.length);
    } catch (error) {
      return { name: topic.name, topicId: topic.id, ...errorFields(asKafkaError(error)) };
    }
    records.push({ name: 'RemoveTopicRecord', value: { topicId: topic.id } });
    return { name: topic.name, topicId: topic.id, errorCode: 'NONE', errorMessage: null };
  });
  return { records, response: { throttleTimeMs: 0, responses } };
}

/**
 * Finds a topic to delete. Returns errors instead of throwing them, because exceptions for thousands of unknown topics would block the
 * controller for seconds.
 */
function findTopic(state: ControllerState, { name, topicId }: RequestedTopic): TopicImage | MissingTopic {
  const byId = topicId !== zeroUuid;
  if (byId && name !== null) return { errorCode: 'INVALID_REQUEST', errorMessage: 'specify the name or the id of a topic, not both' };
  if (!byId && name === null) return { errorCode: 'INVALID_REQUEST', errorMessage: 'specify the name or the id of a topic' };
  const topic = byId ? state.image.topics.byId(topicId) : state.image.topics.byName(name!);
  if (topic !== undefined) return topic;
  if (byId) return { errorCode: 'UNKNOWN_TOPIC_ID', errorMessage: `topic id ${topicId} does not exist` };
  return { errorCode: 'UNKNOWN_TOPIC_OR_PARTITION', errorMessage: `topic ${escapeUserInput(name!)} does not exist` };
}

export const deleteTopicsApi = defineControllerApi({
  api,
  versions: '1-6',
  access: 'per resource',
  sender: 'client',
  decide: (state, request, { version, partitionQuota }) => deleteTopics(state, request, version, partitionQuota),
  timeoutMs: ({ timeoutMs }) => timeoutMs,
  allBrokers: {
    withError: (response, error) => ({ ...response, responses: response.responses.map((row) => withErrorIfSuccessful(row, error)) }),
  },
  failed: ({ topicNames, topics }, error) => ({
    throttleTimeMs: 0,
    responses: [
      ...topicNames.map((name) => ({ name, ...errorFields(error) })),
      ...topics.map(({ name, topicId }) => ({ name, topicId, ...errorFields(error) })),
    ],
  }),
});
