import type { FetchedTopic, TopicToFetch } from '#coordinators';
import { asKafkaError, type ErrorName, toExpectedError, zeroUuid } from '#protocol';
import { type OffsetFetchRequest, type OffsetFetchResponseInput, offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { type Context, handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';

type RequestedGroup = OffsetFetchRequest['groups'][number];
type RequestedTopic = NonNullable<RequestedGroup['topics']>[number];
type GroupResponse = NonNullable<OffsetFetchResponseInput['groups']>[number];

/** OffsetFetch: returns the committed offsets of consumer groups. */
export const handleOffsetFetch = handler(
  offsetFetch,
  {
    versions: '1-10',
    access: 'per resource',
    failed: (request, error, apiVersion) =>
      apiVersion >= 8
        ? { groups: request.groups.map(({ groupId }) => ({ groupId, topics: [], errorCode: error.errorName })) }
        : buildSingleGroupResponse({ groupId: '', topics: [], errorCode: error.errorName }, request.topics, apiVersion),
  },
  async (request, context, dependencies: GroupDependencies) => {
    const { requireStable } = request;
    if (context.apiVersion >= 8) {
      const { scheduler } = dependencies.clock;
      const groups = await scheduler.map(request.groups, (group) => fetchGroupOffsets(group, requireStable, context, dependencies));
      return { throttleTimeMs: 0, groups };
    }
    const topics = request.topics?.map((topic) => ({ ...topic, topicId: zeroUuid })) ?? null;
    const only = await fetchGroupOffsets(
      { groupId: request.groupId, memberId: null, memberEpoch: -1, topics },
      requireStable,
      context,
      dependencies,
    );
    return buildSingleGroupResponse(only, topics, context.apiVersion);
  },
);

/**
 * Builds an OffsetFetch response for versions below 8, which contains a single group. Version 1 has no top-level error code, so it returns
 * the error for each partition.
 */
function buildSingleGroupResponse(
  group: GroupResponse,
  requested: readonly Pick<RequestedTopic, 'name' | 'partitionIndexes'>[] | null,
  apiVersion: number,
): OffsetFetchResponseInput {
  const { errorCode = 'NONE' } = group;
  if (errorCode === 'NONE' || apiVersion >= 2)
    return { throttleTimeMs: 0, errorCode, topics: group.topics as OffsetFetchResponseInput['topics'] };
  return {
    throttleTimeMs: 0,
    topics: (requested ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((index) => partitionErrorResponse(index, errorCode)),
    })),
  };
}

async function fetchGroupOffsets(
  group: RequestedGroup,
  requireStable: boolean,
  context: Context,
  dependencies: GroupDependencies,
): Promise<GroupResponse> {
  const { apiVersion, caller } = context;
  const { groupId, memberId, memberEpoch } = group;
  const byId = apiVersion >= 10;
  const { topics } = dependencies.image();
  const idOf = (name: string) => topics.byName(name)?.id ?? zeroUuid;
  const requested = group.topics?.map((topic) => ({ topic, known: findRequestedTopic(topic, byId, context, dependencies) })) ?? null;
  const wanted = requested?.flatMap(({ known: found }) => (typeof found === 'string' ? [] : [found])) ?? null;
  try {
    const found = await dependencies.groups.run('describe', groupId, caller, (groups) =>
      groups.offsets.fetch({ groupId, memberId, memberEpoch, topics: wanted, requireStable }, idOf),
    );
    let next = 0;
    // Responses with topic ids omit the offsets of deleted topics, which have no id.
    const answered =
      requested === null
        ? found
            .filter(({ name, topicId }) => (!byId || topicId !== zeroUuid) && caller.mayAsFilter('describe', { topic: name }))
            .map(topicResponse)
        : requested.map(({ topic, known: each }) =>
            typeof each === 'string' ? topicErrorResponse(topic, each) : topicResponse(found[next++]!),
          );
    return { groupId, topics: answered, errorCode: 'NONE' };
  } catch (error) {
    return { groupId, topics: [], errorCode: toExpectedError(offsetFetch, apiVersion, asKafkaError(error).errorName) };
  }
}

/**
 * Finds the topic of a request. Returns an error for an unknown topic id, or if the caller may not describe the topic. An unknown topic name
 * is valid, because a deleted topic may still have committed offsets.
 */
function findRequestedTopic(
  { name, topicId, partitionIndexes }: RequestedTopic,
  byId: boolean,
  { caller }: Context,
  { image }: GroupDependencies,
): TopicToFetch | ErrorName {
  const { topics } = image();
  const topic = byId ? topics.byId(topicId) : topics.byName(name);
  if (topic === undefined && byId) return 'UNKNOWN_TOPIC_ID';
  if (!caller.may('describe', { topic: topic?.name ?? name })) return 'TOPIC_AUTHORIZATION_FAILED';
  if (topic === undefined) return { name, topicId: zeroUuid, partitionIndexes };
  return { name: topic.name, topicId: topic.id, partitionIndexes };
}

function topicErrorResponse({ name, topicId, partitionIndexes }: RequestedTopic, errorCode: ErrorName) {
  return { name, topicId, partitions: partitionIndexes.map((index) => partitionErrorResponse(index, errorCode)) };
}

function partitionErrorResponse(partitionIndex: number, errorCode: ErrorName) {
  return { partitionIndex, committedOffset: -1n, committedLeaderEpoch: -1, metadata: '', errorCode };
}

function topicResponse({ name, topicId, partitions }: FetchedTopic) {
  return { name, topicId, partitions: [...partitions] };
}
