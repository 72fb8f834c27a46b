import { findOfflineReplicas, isInternalTopic, isValidTopicName, type TopicImage } from '#metadata';
import { KafkaError, type ResponseInput, zeroUuid } from '#protocol';
import { type DescribeTopicPartitionsRequest, describeTopicPartitions } from '#protocol/apis/describe-topic-partitions.ts';
import { ascending } from '#text';
import { authorizedTopicOperations, operationsNotRequested } from '../../requests/authorized-operations.ts';
import { type Context, handler } from '../../requests/handler.ts';
import type { TopicDependencies } from './dependencies.ts';

type TopicPartitionsResponse = ResponseInput<typeof describeTopicPartitions>;
type TopicResponse = TopicPartitionsResponse['topics'][number];

/** DescribeTopicPartitions: returns leaders and replicas of partitions in pages, sorted by topic name. */
export const handleDescribeTopicPartitions = handler(
  describeTopicPartitions,
  {
    versions: '0',
    access: 'per resource',
    afterCatchUp: true,
    failed: (request, error) => ({
      throttleTimeMs: 0,
      topics: request.topics.map(({ name }) => ({
        name,
        topicId: zeroUuid,
        errorCode: error.errorName,
        isInternal: false,
        partitions: [],
      })),
      nextCursor: null,
    }),
  },
  async (request, context, dependencies: TopicDependencies) => {
    const { clock, configs, image } = dependencies;
    if ((request.cursor?.partitionIndex ?? 0) < 0) {
      throw new KafkaError('INVALID_REQUEST', `the partition index of the cursor is negative: ${request.cursor?.partitionIndex}`);
    }
    const limit = Math.min(Math.max(request.responsePartitionLimit, 1), configs.staticBroker('max.request.partition.size.limit'));
    const topics: TopicResponse[] = [];
    let left = limit;
    const { scheduler } = clock;
    const { names, denied } = await requestedTopicNames(request, context, dependencies);
    const respond = (nextCursor: TopicPartitionsResponse['nextCursor']) => ({
      throttleTimeMs: 0,
      topics: [...topics, ...denied.map(deniedTopicResponse)],
      nextCursor,
    });
    for (const name of names) {
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
      const topic = image().topics.byName(name);
      if (topic === undefined) {
        topics.push(unknownTopicResponse(name, context));
        continue;
      }
      const first = name === request.cursor?.topicName ? request.cursor.partitionIndex : 0;
      if (left === 0) return respond({ topicName: name, partitionIndex: first });
      const page = topic.partitions.slice(first, first + left);
      topics.push(describeTopic(topic, page, context, dependencies));
      left -= page.length;
      const next = first + page.length;
      if (next < topic.partitions.length) return respond({ topicName: name, partitionIndex: next });
    }
    return respond(null);
  },
);

/**
 * Returns the topic names from the pagination cursor onwards. Also returns the requested names that the caller is not authorized to
 * describe.
 */
async function requestedTopicNames(
  request: DescribeTopicPartitionsRequest,
  { caller }: Context,
  { clock, image }: TopicDependencies,
): Promise<{ readonly names: readonly string[]; readonly denied: readonly string[] }> {
  const all = request.topics.length === 0;
  const names = all
    ? image()
        .topics.all()
        .map(({ name }) => name)
    : request.topics.map(({ name }) => name);
  const from = request.cursor?.topicName ?? '';
  const mayDescribe = (topic: string) => (all ? caller.mayAsFilter('describe', { topic }) : caller.may('describe', { topic }));
  const isAllowed = await clock.scheduler.map(names, mayDescribe);
  const allowed = names.filter((name, index) => isAllowed[index] && name >= from);
  return { names: allowed.sort(ascending), denied: all ? [] : names.filter((_, index) => !isAllowed[index]) };
}

/** Response for a topic that the caller may not describe. It is the same whether the topic exists or not. */
function deniedTopicResponse(name: string): TopicResponse {
  return {
    errorCode: 'TOPIC_AUTHORIZATION_FAILED',
    name,
    topicId: zeroUuid,
    partitions: [],
    isInternal: false,
    topicAuthorizedOperations: operationsNotRequested,
  };
}

function unknownTopicResponse(name: string, { caller }: Context): TopicResponse {
  return {
    errorCode: isValidTopicName(name) ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'INVALID_TOPIC_EXCEPTION',
    name,
    topicId: zeroUuid,
    partitions: [],
    isInternal: false,
    topicAuthorizedOperations: authorizedTopicOperations(name, caller),
  };
}

function describeTopic(
  topic: TopicImage,
  partitions: TopicImage['partitions'],
  { caller }: Context,
  { image }: TopicDependencies,
): TopicResponse {
  return {
    errorCode: 'NONE',
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: partitions.map((partition) => ({
      errorCode: partition.leader === -1 ? 'LEADER_NOT_AVAILABLE' : 'NONE',
      partitionIndex: partition.partition,
      leaderId: partition.leader,
      leaderEpoch: partition.leaderEpoch,
      replicaNodes: [...partition.replicas],
      isrNodes: [...partition.isr],
      eligibleLeaderReplicas: [...partition.elr],
      lastKnownElr: [...partition.lastKnownElr],
      offlineReplicas: findOfflineReplicas(image(), partition),
    })),
    topicAuthorizedOperations: authorizedTopicOperations(topic.name, caller),
  };
}
