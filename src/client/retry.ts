import { NetworkError, sleep } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import type { Cluster } from './cluster.ts';
import { UnknownOutcomeError } from './unknown-outcome.ts';

const initialBackoffMs = 20;
const maxBackoffMs = 250;

/** Temporary errors, after which a request may succeed with updated metadata. */
const retriableErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
  'UNSTABLE_OFFSET_COMMIT',
  'CONCURRENT_TRANSACTIONS',
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'FENCED_LEADER_EPOCH',
  'UNKNOWN_LEADER_EPOCH',
  'OFFSET_NOT_AVAILABLE',
  'REPLICA_NOT_AVAILABLE',
  'BROKER_NOT_AVAILABLE',
  'NOT_CONTROLLER',
  'KAFKA_STORAGE_ERROR',
  'NETWORK_EXCEPTION',
  'REQUEST_TIMED_OUT',
  'UNKNOWN_TOPIC_ID',
  'UNKNOWN_TOPIC_OR_PARTITION',
]);

/** True if a request that failed with this error code may succeed when it is sent again. */
export function isRetriable(name: ErrorName): boolean {
  return retriableErrors.has(name);
}

/** The topic is gone for good, so a retry cannot help, although Kafka's error is a retriable one. */
export class TopicDeletedError extends KafkaError {
  constructor(message: string) {
    super('UNKNOWN_TOPIC_OR_PARTITION', message);
  }
}

/** True if a request that failed with this error may succeed when it is sent again. This includes all network errors. */
export function isRetriableFailure(error: unknown): error is NetworkError | KafkaError {
  if (error instanceof TopicDeletedError) return false;
  return error instanceof NetworkError || (error instanceof KafkaError && isRetriable(error.errorName));
}

/**
 * Retries an idempotent request until it succeeds, for up to `cluster.retryTimeoutMs`.
 *
 * If the first attempt of a write gets no response, the errors of later attempts do not prove that the write had no effect. For example,
 * GROUP_ID_NOT_FOUND may mean that the first attempt has deleted the group. So unless a later attempt succeeds, the outcome is unknown.
 * @param effect `write` if the caller must know whether a failed request may have taken effect
 * @param attempt sends the request. Its argument is true if an earlier attempt may have taken effect. The function throws {@link
 * UnknownOutcomeError} if the outcome of the current attempt is unknown.
 * @throws UnknownOutcomeError if a write may have taken effect; KafkaError, or NetworkError ECONNREFUSED, if it did not
 */
export async function withRetry<T>(
  cluster: Cluster,
  effect: 'read' | 'write',
  attempt: (mayHaveTakenEffect: boolean) => Promise<T>,
): Promise<T> {
  const deadline = cluster.clock.monotonic() + cluster.retryTimeoutMs;
  let unknownOutcome: UnknownOutcomeError | undefined;
  for (let backoffMs = initialBackoffMs; ; backoffMs = Math.min(maxBackoffMs, backoffMs * 2)) {
    try {
      return await attempt(unknownOutcome !== undefined);
    } catch (error) {
      const isUnknown = error instanceof NetworkError && error.code !== 'ECONNREFUSED';
      if (error instanceof UnknownOutcomeError) unknownOutcome ??= error;
      else if (effect === 'write' && isUnknown) unknownOutcome ??= new UnknownOutcomeError(error);
      if (!isRetriableFailure(error)) throw error instanceof KafkaError ? (unknownOutcome ?? error) : error;
      if (cluster.clock.monotonic() + backoffMs > deadline)
        throw unknownOutcome ?? (isUnknown ? new KafkaError('NETWORK_EXCEPTION', error.message, { cause: error }) : error);
    }
    await sleep(cluster.clock, backoffMs);
  }
}

/**
 * Calls `act` for each item, but runs at most `concurrency` calls at a time.
 * @returns the results in the order of the items
 */
export async function mapConcurrently<T, R>(items: readonly T[], concurrency: number, act: (item: T) => Promise<R>): Promise<R[]> {
  const outcomes: R[] = new Array(items.length);
  let next = 0;
  const worker = async () => {
    while (next < items.length) {
      const index = next++;
      outcomes[index] = await act(items[index]!);
    }
  };
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, worker));
  return outcomes;
}
