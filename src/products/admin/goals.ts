import { type Cluster, type ResponseError, sendToController, withRetry } from '#client';
import { errorSentence, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { alterClusterGoals, describeClusterGoals } from '#protocol/extensions/cluster-goals.ts';

/** Goals to store or to cancel. */
export type GoalRequest = Partial<RequestInput<typeof alterClusterGoals>>;

/** The plan for all goals: the replica moves, and each broker's load before and after these moves. */
export type GoalPlan = Omit<ResponseOf<typeof alterClusterGoals>, 'errorCode' | 'errorMessage'>;

/** The unfinished goals, the obstacles that block them, and the running partition moves. */
export type GoalProgress = Omit<ResponseOf<typeof describeClusterGoals>, 'errorCode' | 'errorMessage'>;

/**
 * Stores or cancels goals, and retries while there is no controller. With `validateOnly`, it only returns the plan.
 * @throws KafkaError with the reason of the controller, or UNSUPPORTED_VERSION in Apache Kafka; UnknownOutcomeError; NetworkError
 */
export async function alterGoals(cluster: Cluster, request: GoalRequest): Promise<GoalPlan> {
  const full = { retire: [], replicationFactors: [], ...request };
  if (request.validateOnly)
    return withRetry(cluster, 'read', async () => unwrap(await cluster.send('controller', alterClusterGoals, full)));
  return unwrap((await sendToController(cluster, alterClusterGoals, full, (response) => response)).response);
}

/**
 * Requests the goals and their progress from the controller, and retries while there is no controller.
 * @throws KafkaError, such as UNSUPPORTED_VERSION in Apache Kafka; NetworkError
 */
export function readGoalProgress(cluster: Cluster): Promise<GoalProgress> {
  return withRetry(cluster, 'read', async () => unwrap(await cluster.send('controller', describeClusterGoals, {})));
}

function unwrap<R extends ResponseError>({ errorCode, errorMessage, ...result }: R): Omit<R, 'errorCode' | 'errorMessage'> {
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, errorMessage || errorSentence(errorCode));
  return result;
}
