import Type from 'typebox';
import { refreshLeaders, sendToController, UnknownOutcomeError } from '#client';
import { backoffs, ignoreError, retry } from '#platform';
import { KafkaError } from '#protocol';
import { type CreateTopicsResponse, createTopics } from '#protocol/apis/create-topics.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { HttpProblem, httpProblemOfErrorCode, httpProblemOfException, unknownOutcomeError } from '../errors/problem.ts';
import { originalApi } from '../route/apis.ts';
import type { RouteContext } from '../route/context.ts';
import { jsonRoute } from '../route/route.ts';
import { text } from '../route/schemas.ts';

/** Maximum time to wait until all live brokers know the new topic. */
const createTimeoutMs = 30_000;

export const createTopicRoute = jsonRoute({
  id: 'createTopicWithPartitions',
  method: 'POST',
  path: '/create-topic',
  api: originalApi,
  summary: 'Create a topic',
  body: Type.Object({ topic: text('topicName'), partitions: Type.Integer() }, { examples: [{ topic: 'test', partitions: 3 }] }),
  response: Type.Object({ status: Type.String() }),
  async handle({ body: { topic, partitions } }, context) {
    if (topic === '') throw new HttpProblem(400, 'INVALID_TOPIC_EXCEPTION', '"topic" must not be empty.');
    if (partitions <= 0) throw new HttpProblem(400, 'INVALID_PARTITIONS', `"partitions" must be 1 or more, not ${partitions}.`);
    if (partitions > 0x7fffffff)
      throw new HttpProblem(400, 'INVALID_PARTITIONS', `"partitions" must be less than 2^31, not ${partitions}.`);
    const result = await createTopicWithRetries(context, topic, partitions).catch((error: unknown) => {
      throw httpProblemOfException(error, 'write', 'the controller');
    });
    if (result.errorCode === 'NONE') return { status: 'created' };
    if (result.errorCode === 'TOPIC_ALREADY_EXISTS') {
      throw new HttpProblem(409, 'TOPIC_ALREADY_EXISTS', `Topic ${JSON.stringify(topic)} already exists. It was not changed.`);
    }
    throw httpProblemOfErrorCode(result.errorCode, 'write', result.errorMessage);
  },
});

/**
 * Creates a topic, and retries if the controller fails. The failed controller may already have created the topic, so a retry can get
 * TOPIC_ALREADY_EXISTS. This error counts as success if the topic is new and has the requested number of partitions. So if two clients
 * create the same topic during a controller failover, both may succeed.
 */
async function createTopicWithRetries(
  context: RouteContext,
  name: string,
  numPartitions: number,
): Promise<CreateTopicsResponse['topics'][number]> {
  const { cluster } = context;
  const request = {
    topics: [{ name, numPartitions, replicationFactor: -1, assignments: [], configs: [] }],
    timeoutMs: createTimeoutMs,
    validateOnly: false,
  };
  await refreshLeaders(cluster, [name]);
  const existedBefore = cluster.metadata.topics.byName(name) !== undefined;
  const options = { timeoutMs: createTimeoutMs + 5_000, findTimeoutMs: cluster.retryTimeoutMs };
  const send = () => sendToController(cluster, createTopics, request, ({ topics }) => topics[0], options);
  const { response, mayHaveTakenEffect } = await send().catch(async (error: unknown) => {
    if (!(error instanceof UnknownOutcomeError)) throw error;
    // Try once more, because a hung controller can use up the whole retry timeout before a new controller is elected.
    const repeated = await send().catch(ignoreError);
    if (repeated === undefined) throw error;
    return { ...repeated, mayHaveTakenEffect: true };
  });
  const [result] = response.topics;
  if (result === undefined)
    throw new HttpProblem(500, 'UNKNOWN_SERVER_ERROR', 'The response of the controller does not contain the topic.');
  if (result.errorCode === 'NONE' || !mayHaveTakenEffect) return result;
  if (result.errorCode !== 'TOPIC_ALREADY_EXISTS') throw unknownOutcomeError('The controller failed during the request');
  if (existedBefore) return result;
  if (await isKnownToAllBrokers(context, name, numPartitions)) return { ...result, errorCode: 'NONE' };
  throw createdDuringFailoverError(name);
}

/**
 * Waits until all live brokers know the topic. Returns false after a timeout, or if the topic does not have the requested number of
 * partitions.
 */
async function isKnownToAllBrokers({ cluster, clock, retryTimeouts }: RouteContext, name: string, numPartitions: number): Promise<boolean> {
  const request = { topics: [{ name }], allowAutoTopicCreation: false };
  const timeoutMs = retryTimeouts.outcomeMs;
  const isKnownTo = (brokerId: number) =>
    retry(clock, { backoff: backoffs.request, timeoutMs }, async () => {
      const broker = cluster.metadata.brokers.get(brokerId);
      if (broker === undefined || broker.fenced) return true;
      const topic = (await cluster.send(brokerId, metadata, request, { timeoutMs })).topics[0]!;
      if (topic.errorCode !== 'NONE') throw new KafkaError(topic.errorCode);
      return topic.partitions.length === numPartitions;
    }).catch(ignoreError);
  const results = await Promise.all(cluster.metadata.brokers.all().map(({ id }) => isKnownTo(id)));
  return results.every(Boolean);
}

function createdDuringFailoverError(name: string): HttpProblem {
  return unknownOutcomeError(
    `The controller failed during the request. Topic ${JSON.stringify(name)} exists now, created by this request or by another one`,
  );
}
