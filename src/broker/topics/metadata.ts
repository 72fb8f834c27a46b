import { findOfflineReplicas, isInternalTopic, isValidTopicName, type PartitionImage, type TopicImage } from '#metadata';
import { KafkaError, type ResponseInput, zeroUuid } from '#protocol';
import { type MetadataRequest, metadata } from '#protocol/apis/metadata.ts';
import { advertisedControllerId } from '../membership/advertised-controller.ts';
import { authorizedClusterOperations, authorizedTopicOperations, operationsNotRequested } from '../requests/authorized-operations.ts';
import type { Context } from '../requests/context.ts';
import { handler } from '../requests/handler.ts';
import { isAutoCreationEnabled, mayCreateTopic } from './auto-create-topics.ts';
import { missingTopicError, waitForUsableTopics } from './usable-topics.ts';

type MetadataResponseInput = ResponseInput<typeof metadata>;
type TopicResponse = MetadataResponseInput['topics'][number];

/** Metadata: returns the brokers, the topics and the partition leaders. */
export const handleMetadata = handler(
  metadata,
  {
    versions: '0-13',
    access: 'per resource',
    hasLongResponse: true,
    afterCatchUp: true,
    failed: (request, error) => ({
      brokers: [],
      topics: (request.topics ?? []).map(({ name, topicId }) => ({
        errorCode: error.errorName,
        name: name ?? '',
        topicId,
        isInternal: false,
        partitions: [],
      })),
      errorCode: error.errorName,
    }),
  },
  async (request, context): Promise<MetadataResponseInput> => {
    // Only a request for specific topics waits for pending topic creations.
    if (!requestsAllTopics(request, context))
      await waitForUsableTopics(await requestedTopicNames(request, context), request.allowAutoTopicCreation, context);
    const topics = await findTopics(request, context);
    return {
      throttleTimeMs: 0,
      brokers: context.image.brokers
        .all()
        .filter(({ fenced }) => !fenced)
        .flatMap(({ id, rack }) => {
          const address = context.addressOf(id, context.caller.local);
          return address === undefined ? [] : [{ nodeId: id, host: address.host, port: address.port, rack }];
        }),
      clusterId: context.clusterId ?? null,
      controllerId: advertisedControllerId(context),
      topics: topics.map((topic) => ({
        ...topic,
        topicAuthorizedOperations:
          request.includeTopicAuthorizedOperations && typeof topic.name === 'string' && topic.errorCode !== 'TOPIC_AUTHORIZATION_FAILED'
            ? authorizedTopicOperations(topic.name, context.caller)
            : operationsNotRequested,
      })),
      clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
        ? authorizedClusterOperations(context.caller)
        : operationsNotRequested,
      errorCode: 'NONE',
    };
  },
);

function requestsAllTopics({ topics }: MetadataRequest, { apiVersion }: Context): boolean {
  return topics === null || (apiVersion === 0 && topics.length === 0);
}

/** Returns the valid names of the requested topics that the caller may describe, including names of topics that do not exist. */
async function requestedTopicNames(request: MetadataRequest, context: Context): Promise<string[]> {
  const names = await context.clock.scheduler.map(request.topics!, ({ name: requested, topicId }) => {
    const name = topicId === zeroUuid ? requested : context.image.topics.byId(topicId)?.name;
    return typeof name === 'string' && isValidTopicName(name) && context.caller.mayAsFilter('describe', { topic: name }) ? name : undefined;
  });
  return names.filter((name) => name !== undefined);
}

async function findTopics(request: MetadataRequest, context: Context): Promise<TopicResponse[]> {
  const { topics } = context.image;
  if (requestsAllTopics(request, context)) {
    const visible = topics.all().filter(({ name }) => context.caller.mayAsFilter('describe', { topic: name }));
    return context.clock.scheduler.map(visible, (topic) => describeTopic(topic, context));
  }
  return context.clock.scheduler.map(request.topics!, (requested) => {
    const byId = requested.topicId !== zeroUuid;
    if (context.apiVersion < 12 && (byId || requested.name === null))
      throw new KafkaError('INVALID_REQUEST', `Metadata version ${context.apiVersion} does not support topic ids, request topics by name`);
    if (!byId && (requested.name === null || !isValidTopicName(requested.name)))
      return topicErrorResponse(requested, 'INVALID_TOPIC_EXCEPTION');
    const topic = byId ? topics.byId(requested.topicId) : topics.byName(requested.name!);
    if (topic === undefined && byId) return topicErrorResponse(requested, 'UNKNOWN_TOPIC_ID');
    // Check the name before the topic, so that a caller without access cannot find out whether the topic exists.
    const name = topic?.name ?? requested.name!;
    if (!context.caller.may('describe', { topic: name })) return topicErrorResponse(requested, 'TOPIC_AUTHORIZATION_FAILED');
    if (topic !== undefined) return describeTopic(topic, context);
    const isCreationDenied = request.allowAutoTopicCreation && isAutoCreationEnabled(context) && !mayCreateTopic(name, context);
    return topicErrorResponse(requested, isCreationDenied ? 'TOPIC_AUTHORIZATION_FAILED' : missingTopicError(name, context));
  });
}

function topicErrorResponse(requested: { name: string | null; topicId: string }, errorCode: KafkaError['errorName']): TopicResponse {
  const { topicId } = requested;
  return { errorCode, name: topicId === zeroUuid ? requested.name : null, topicId, isInternal: false, partitions: [] };
}

function describeTopic(topic: TopicImage, context: Context): TopicResponse {
  return {
    errorCode: 'NONE',
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: topic.partitions.map((partition) => describePartition(partition, context)),
  };
}

function describePartition(partition: PartitionImage, context: Context): TopicResponse['partitions'][number] {
  const hasLeader = context.image.brokers.get(partition.leader) !== undefined;
  return {
    errorCode: hasLeader ? 'NONE' : 'LEADER_NOT_AVAILABLE',
    partitionIndex: partition.partition,
    leaderId: hasLeader ? partition.leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: [...partition.replicas],
    isrNodes: [...partition.isr],
    offlineReplicas: findOfflineReplicas(context.image, partition),
  };
}
