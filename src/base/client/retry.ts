import { backoffs, NetworkError, retry } from '#platform';
import { isRetriable, KafkaError } from '#protocol';
import type { Cluster } from './cluster.ts';
import { UnknownOutcomeError } from './unknown-outcome.ts';

/** The topic was deleted. The client does not retry this error, although Kafka marks its error code as retriable. */
export class TopicDeletedError extends KafkaError {
  constructor(message: string) {
    super('UNKNOWN_TOPIC_OR_PARTITION', message);
  }
}

/**
 * Whether a request that failed with this error may succeed when it is sent again. True for all network errors, and for the errors that
 * Kafka marks as retriable. The whole client uses this rule.
 */
export function isRetriableFailure(error: unknown): error is NetworkError | KafkaError {
  if (!(error instanceof KafkaError)) return error instanceof NetworkError;
  // Do not retry corrupt data, because a retry would send or read the same bytes.
  if (error instanceof TopicDeletedError || error.errorName === 'CORRUPT_MESSAGE') return false;
  // Cluster.send throws BROKER_NOT_AVAILABLE if it could not send the request.
  return isRetriable(error.errorName) || error.errorName === 'BROKER_NOT_AVAILABLE';
}

/** A `catch` handler that returns an empty array for a retriable error, and rethrows all other errors. */
export function emptyIfRetriable(error: unknown): never[] {
  if (isRetriableFailure(error)) return [];
  throw error;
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
  { clock, retryTimeoutMs: timeoutMs }: Pick<Cluster, 'clock' | 'retryTimeoutMs'>,
  effect: 'read' | 'write',
  attempt: (mayHaveTakenEffect: boolean) => Promise<T>,
): Promise<T> {
  let unknownOutcome: UnknownOutcomeError | undefined;
  try {
    return await retry(clock, { backoff: backoffs.request, timeoutMs, isRetriable: isRetriableFailure }, async () => {
      try {
        return await attempt(unknownOutcome !== undefined);
      } catch (error) {
        if (error instanceof UnknownOutcomeError) unknownOutcome ??= error;
        else if (effect === 'write' && mayHaveArrived(error)) unknownOutcome ??= new UnknownOutcomeError(error);
        throw error;
      }
    });
  } catch (error) {
    if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
    throw unknownOutcome ?? (mayHaveArrived(error) ? new KafkaError('NETWORK_EXCEPTION', error.message, { cause: error }) : error);
  }
}

/** True if a request failed after it was sent, so that the broker may have received it. */
function mayHaveArrived(error: unknown): error is NetworkError {
  return error instanceof NetworkError && error.code !== 'ECONNREFUSED';
}
