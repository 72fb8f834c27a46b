import { findOfflineReplicas, isInternalTopic, isValidTopicName, type PartitionImage, type TopicImage } from '#metadata';
import { KafkaError, type ResponseInput, zeroUuid } from '#protocol';
import { type MetadataRequest, metadata } from '#protocol/apis/metadata.ts';
import { authorizedClusterOperations, authorizedTopicOperations, operationsNotRequested } from '../../requests/authorized-operations.ts';
import { type Context, handler } from '../../requests/handler.ts';
import { advertisedControllerId } from '../../services/membership/advertised-controller.ts';
import type { TopicDependencies } from './dependencies.ts';
import { mayCreateTopic } from './topic-creator.ts';

type MetadataResponseInput = ResponseInput<typeof metadata>;
type TopicResponse = MetadataResponseInput['topics'][number];

/** Metadata: returns the brokers, the topics and the partition leaders. */
export const handleMetadata = handler(
  metadata,
  {
    versions: '0-13',
    access: 'per resource',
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
  async (request, context, dependencies: TopicDependencies): Promise<MetadataResponseInput> => {
    const { caller } = context;
    const { addressOf, clusterId, topicCreator } = dependencies;
    // Only a request for specific topics waits for pending topic creations.
    if (!requestsAllTopics(request, context))
      await topicCreator.waitUntilUsable(await requestedTopicNames(request, context, dependencies), request.allowAutoTopicCreation, caller);
    const topics = await findTopics(request, context, dependencies);
    // Close the connection, so that the client switches to another broker. librdkafka always asks the broker that it used last, and would
    // keep asking this broker until the network heals.
    if (mustAskAnotherBroker(topics, dependencies)) caller.connection?.closeAfterResponses();
    return {
      throttleTimeMs: 0,
      brokers: listedBrokers(topics, dependencies).flatMap(({ id, rack }) => {
        const address = addressOf(id, caller.local);
        return address === undefined ? [] : [{ nodeId: id, host: address.host, port: address.port, rack }];
      }),
      clusterId: clusterId() ?? null,
      controllerId: advertisedControllerId(dependencies),
      topics: topics.map((topic) => ({
        ...topic,
        topicAuthorizedOperations:
          request.includeTopicAuthorizedOperations && typeof topic.name === 'string' && topic.errorCode !== 'TOPIC_AUTHORIZATION_FAILED'
            ? authorizedTopicOperations(topic.name, caller)
            : operationsNotRequested,
      })),
      clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
        ? authorizedClusterOperations(caller)
        : operationsNotRequested,
      errorCode: 'NONE',
    };
  },
);

/**
 * Returns the brokers for a Metadata response: normally the unfenced brokers. If all brokers are fenced, a response with topics lists this
 * broker anyway. Otherwise, librdkafka would drop all its brokers and bootstrap servers, and never reconnect. A response without topics may
 * list no broker, because librdkafka then retries the request.
 */
function listedBrokers(topics: readonly TopicResponse[], { image, nodeId }: TopicDependencies) {
  const all = image().brokers.all();
  const unfenced = all.filter(({ fenced }) => !fenced);
  return unfenced.length > 0 || topics.length === 0 ? unfenced : all.filter(({ id }) => id === nodeId);
}

/**
 * Whether the client must ask another broker. True if this broker leads no partition in the response, and has lost its leader lease for at
 * least one of them.
 */
function mustAskAnotherBroker(topics: readonly TopicResponse[], { nodeId, partitions: local }: TopicDependencies): boolean {
  return (
    topics.some(({ name, partitions }) =>
      partitions.some(({ leaderId, partitionIndex }) => leaderId === -1 && local.hasLostLease(name!, partitionIndex)),
    ) && !topics.some(({ partitions }) => partitions.some(({ leaderId }) => leaderId === nodeId))
  );
}

function requestsAllTopics({ topics }: MetadataRequest, { apiVersion }: Context): boolean {
  return topics === null || (apiVersion === 0 && topics.length === 0);
}

/** Returns the valid names of the requested topics that the caller may describe, including names of topics that do not exist. */
async function requestedTopicNames(request: MetadataRequest, { caller }: Context, { clock, image }: TopicDependencies): Promise<string[]> {
  const names = await clock.scheduler.map(request.topics!, ({ name: requested, topicId }) => {
    const name = topicId === zeroUuid ? requested : image().topics.byId(topicId)?.name;
    return typeof name === 'string' && isValidTopicName(name) && caller.mayAsFilter('describe', { topic: name }) ? name : undefined;
  });
  return names.filter((name) => name !== undefined);
}

async function findTopics(request: MetadataRequest, context: Context, dependencies: TopicDependencies): Promise<TopicResponse[]> {
  const { apiVersion, caller } = context;
  const { clock, image, topicCreator } = dependencies;
  const { topics } = image();
  if (requestsAllTopics(request, context)) {
    const visible = topics.all().filter(({ name }) => caller.mayAsFilter('describe', { topic: name }));
    return clock.scheduler.map(visible, (topic) => describeTopic(topic, dependencies));
  }
  // Deduplicate by id, because the decoder keeps an id that is repeated with different names.
  const seenIds = new Set<string>();
  const distinct = request.topics!.filter(({ topicId }) => topicId === zeroUuid || (!seenIds.has(topicId) && seenIds.add(topicId)));
  return clock.scheduler.map(distinct, (requested) => {
    const byId = requested.topicId !== zeroUuid;
    if (apiVersion < 12 && (byId || requested.name === null))
      throw new KafkaError('INVALID_REQUEST', `Metadata version ${apiVersion} does not support topic ids, request topics by name`);
    if (!byId && (requested.name === null || !isValidTopicName(requested.name)))
      return topicErrorResponse(requested, 'INVALID_TOPIC_EXCEPTION');
    const topic = byId ? topics.byId(requested.topicId) : topics.byName(requested.name!);
    if (topic === undefined && byId) return topicErrorResponse(requested, 'UNKNOWN_TOPIC_ID');
    // Authorize the name before checking that the topic exists, so that an unauthorized caller cannot find out whether it exists.
    const name = topic?.name ?? requested.name!;
    if (!caller.may('describe', { topic: name })) return topicErrorResponse(requested, 'TOPIC_AUTHORIZATION_FAILED');
    if (topic !== undefined) return describeTopic(topic, dependencies);
    const wasToBeCreated = request.allowAutoTopicCreation && topicCreator.isAutoCreationEnabled;
    const isCreationDenied = wasToBeCreated && !mayCreateTopic(name, caller);
    return topicErrorResponse(
      requested,
      isCreationDenied ? 'TOPIC_AUTHORIZATION_FAILED' : topicCreator.missingTopicError(name, wasToBeCreated),
    );
  });
}

function topicErrorResponse(requested: { name: string | null; topicId: string }, errorCode: KafkaError['errorName']): TopicResponse {
  const { topicId } = requested;
  return { errorCode, name: topicId === zeroUuid ? requested.name : null, topicId, isInternal: false, partitions: [] };
}

function describeTopic(topic: TopicImage, dependencies: TopicDependencies): TopicResponse {
  return {
    errorCode: 'NONE',
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: topic.partitions.map((partition) => describePartition(topic, partition, dependencies)),
  };
}

function describePartition(
  topic: TopicImage,
  partition: PartitionImage,
  { image, partitions }: TopicDependencies,
): TopicResponse['partitions'][number] {
  // Return no leader if this broker has lost its lease, so that clients ask the other replicas. The exception is when all other replicas
  // are dead, because clients can then use only this broker.
  const mayBeReplaced = partitions.replica(topic.name, partition.partition)?.mayBeReplaced === true;
  const hasLeader = image().brokers.get(partition.leader) !== undefined && !mayBeReplaced;
  return {
    errorCode: hasLeader ? 'NONE' : 'LEADER_NOT_AVAILABLE',
    partitionIndex: partition.partition,
    leaderId: hasLeader ? partition.leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: [...partition.replicas],
    isrNodes: [...partition.isr],
    offlineReplicas: findOfflineReplicas(image(), partition),
  };
}
