import Type from 'typebox';
import { refreshLeaders } from '#client';
import { backoffMs, backoffs, ignoreError, sleep } from '#platform';
import { type CreateTopicsResponse, createTopics } from '#protocol/apis/create-topics.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { HttpProblem, hasUnknownOutcome, httpProblemOfErrorCode, httpProblemOfException, unknownOutcomeError } from '../errors/problem.ts';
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
    const result = await createTopicWithRetries(context, topic, partitions);
    if (result.errorCode === 'NONE') return { status: 'created' };
    if (result.errorCode === 'TOPIC_ALREADY_EXISTS') {
      throw new HttpProblem(409, 'TOPIC_ALREADY_EXISTS', `Topic ${JSON.stringify(topic)} already exists. It was not changed.`);
    }
    throw httpProblemOfErrorCode(result.errorCode, 'write', result.errorMessage);
  },
});

/**
 * Creates a topic, and retries if the controller fails. The failed controller may already have created the topic. After a retry,
 * TOPIC_ALREADY_EXISTS therefore counts as success if the topic did not exist before the request and has the requested number of
 * partitions. As a side effect, two clients that create the same topic during a controller failover can both get a success response.
 */
async function createTopicWithRetries(
  context: RouteContext,
  name: string,
  numPartitions: number,
): Promise<CreateTopicsResponse['topics'][number]> {
  const { cluster, clock, retryTimeouts } = context;
  const request = {
    topics: [{ name, numPartitions, replicationFactor: -1, assignments: [], configs: [] }],
    timeoutMs: createTimeoutMs,
    validateOnly: false,
  };
  await refreshLeaders(cluster, [name]);
  const existedBefore = cluster.metadata.topics.byName(name) !== undefined;
  let deadline = clock.monotonic() + retryTimeouts.leaderMs;
  let unknownOutcome: HttpProblem | undefined;
  for (;;) {
    let result: CreateTopicsResponse['topics'][number] | undefined;
    let lost: HttpProblem | undefined;
    try {
      const options = { timeoutMs: createTimeoutMs + 5_000, findTimeoutMs: Math.max(0, deadline - clock.monotonic()) };
      const response = await cluster.send('controller', createTopics, request, options);
      result = response.topics[0];
    } catch (thrown) {
      const problem = httpProblemOfException(thrown, 'write', 'the controller');
      if (!(problem instanceof HttpProblem) || !hasUnknownOutcome(problem)) throw unknownOutcome ?? problem;
      lost = problem;
    }
    // REQUEST_TIMED_OUT: the controller lost leadership before all brokers knew the topic.
    if (result?.errorCode === 'REQUEST_TIMED_OUT') lost = httpProblemOfErrorCode(result.errorCode, 'write', result.errorMessage);
    if (lost !== undefined) {
      if (unknownOutcome === undefined) deadline = clock.monotonic() + retryTimeouts.leaderMs;
      unknownOutcome = lost;
      if (clock.monotonic() >= deadline) throw unknownOutcome;
      await sleep(clock, backoffMs(backoffs.request));
      continue;
    }
    if (result === undefined)
      throw new HttpProblem(500, 'UNKNOWN_SERVER_ERROR', 'The response of the controller does not contain the topic.');
    if (result.errorCode === 'NONE') return result;
    if (result.errorCode !== 'NOT_CONTROLLER' || clock.monotonic() >= deadline) {
      if (unknownOutcome === undefined) return result;
      if (result.errorCode !== 'TOPIC_ALREADY_EXISTS') throw unknownOutcome;
      if (existedBefore) return result;
      if (await isKnownToAllBrokers(context, name, numPartitions)) return { ...result, errorCode: 'NONE' };
      throw createdDuringFailoverError(name);
    }
    await sleep(clock, backoffMs(backoffs.request));
  }
}

/**
 * Waits until all live brokers know the topic. Returns false after a timeout, or if the topic does not have the requested number of
 * partitions.
 */
async function isKnownToAllBrokers({ cluster, clock, retryTimeouts }: RouteContext, name: string, numPartitions: number): Promise<boolean> {
  const request = { topics: [{ name }], allowAutoTopicCreation: false };
  const deadline = clock.monotonic() + retryTimeouts.outcomeMs;
  const isKnownTo = async (brokerId: number): Promise<boolean> => {
    for (;;) {
      const broker = cluster.metadata.brokers.get(brokerId);
      if (broker === undefined || broker.fenced) return true;
      const left = deadline - clock.monotonic();
      const response = await cluster.send(brokerId, metadata, request, { timeoutMs: Math.max(left, 1) }).catch(ignoreError);
      const topic = response?.topics[0];
      if (topic?.errorCode === 'NONE') return topic.partitions.length === numPartitions;
      if (left <= backoffMs(backoffs.request)) return false;
      await sleep(clock, backoffMs(backoffs.request));
    }
  };
  const results = await Promise.all(cluster.metadata.brokers.all().map(({ id }) => isKnownTo(id)));
  return results.every(Boolean);
}

function createdDuringFailoverError(name: string): HttpProblem {
  return unknownOutcomeError(
    `The controller failed during the request. Topic ${JSON.stringify(name)} exists now, created by this request or by another one`,
  );
}
