import { UnknownOutcomeError } from '#client';
import { type DescribedTopic, toTopicCreation } from '#init';
import { NetworkError } from '#platform';
import { type Api, type ErrorName, KafkaError, type RequestInput, type ResponseOf, zeroUuid } from '#protocol';
import { createTopics as createTopicsApi } from '#protocol/apis/create-topics.ts';
import { deleteTopics as deleteTopicsApi } from '#protocol/apis/delete-topics.ts';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';

const timeoutMs = 10_000;
const maxReplaceAttempts = 5;

/**
 * Creates topics. Resolves when clients can use them on all brokers.
 * @throws KafkaError such as TOPIC_ALREADY_EXISTS, with the topic's name; UnknownOutcomeError
 */
export async function createTopics(cluster: DirectCluster, topics: readonly DescribedTopic[]): Promise<void> {
  for (const result of await sendCreateTopics(cluster, topics.map(toTopicCreation))) throwIfFailed(result);
}

/**
 * Deletes topics and creates new topics, which may have the same names. Sends DeleteTopics and CreateTopics at the same time. Otherwise a
 * connected client could auto-create its topic in between, with the default number of partitions.
 * @throws KafkaError, UnknownOutcomeError
 */
export async function replaceTopics(
  cluster: DirectCluster,
  deleted: readonly string[],
  topics: readonly Parameters<typeof toTopicCreation>[0][],
): Promise<void> {
  let names = deleted;
  let creations: readonly TopicCreation[] = topics.map(toTopicCreation);
  for (let attempt = 1; attempt <= maxReplaceAttempts; attempt++) {
    const [, existed] = await Promise.all([deleteTopics(cluster, names), createMissing(cluster, creations)]);
    // Retry the topics that could not be created because they still existed. If a request was retried, CreateTopics may have arrived before
    // DeleteTopics.
    creations = await createMissing(cluster, existed);
    if (creations.length === 0) return;
    // Replace these topics again. A client has auto-created them between DeleteTopics and CreateTopics.
    names = creations.map(({ name }) => name);
  }
  throw new KafkaError('TOPIC_ALREADY_EXISTS', `creating topic ${names[0]}: a client keeps creating it first`);
}

/** Creates topics, and returns those that existed already. */
async function createMissing(cluster: DirectCluster, creations: readonly TopicCreation[]): Promise<TopicCreation[]> {
  const results = await sendCreateTopics(cluster, creations);
  const existed = results.filter(({ errorCode }) => errorCode === 'TOPIC_ALREADY_EXISTS').map(({ name }) => name);
  for (const result of results) if (!existed.includes(result.name)) throwIfFailed(result);
  return creations.filter(({ name }) => existed.includes(name));
}

type TopicCreation = RequestInput<typeof createTopicsApi>['topics'][number];
type CreationResult = ResponseOf<typeof createTopicsApi>['topics'][number];

async function sendCreateTopics(cluster: DirectCluster, topics: readonly TopicCreation[]): Promise<readonly CreationResult[]> {
  return topics.length === 0 ? [] : (await sendTopicChange(cluster, createTopicsApi, { topics, timeoutMs })).topics;
}

function throwIfFailed({ name, errorCode, errorMessage }: CreationResult): void {
  if (errorCode !== 'NONE') throw topicChangeError(errorCode, `creating topic ${name}: ${errorMessage ?? errorCode}`);
}

/** Deletes topics. Ignores topics that do not exist. @throws KafkaError, UnknownOutcomeError */
export async function deleteTopics(cluster: DirectCluster, names: readonly string[]): Promise<void> {
  if (names.length === 0) return;
  const topics = names.map((name) => ({ name, topicId: zeroUuid }));
  const response = await sendTopicChange(cluster, deleteTopicsApi, { topics, topicNames: [], timeoutMs });
  for (const { name, errorCode, errorMessage } of response.responses)
    if (errorCode !== 'NONE' && errorCode !== 'UNKNOWN_TOPIC_OR_PARTITION')
      throw topicChangeError(errorCode, `deleting topic ${name}: ${errorMessage ?? errorCode}`);
}

async function sendTopicChange<A extends Api>(cluster: DirectCluster, api: A, request: RequestInput<A>): Promise<ResponseOf<A>> {
  try {
    return await cluster.send('controller', api, request);
  } catch (error) {
    throw error instanceof NetworkError && error.code !== 'ECONNREFUSED' ? new UnknownOutcomeError(error) : error;
  }
}

/** Creates the error for a failed topic change. After REQUEST_TIMED_OUT the change may still take effect. */
function topicChangeError(name: ErrorName, message: string): KafkaError {
  const error = new KafkaError(name, message);
  return name === 'REQUEST_TIMED_OUT' ? new UnknownOutcomeError(error) : error;
}
