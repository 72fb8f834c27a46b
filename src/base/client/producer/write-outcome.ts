import { type ErrorName, errorSentence, InvalidRecordsError, KafkaError } from '#protocol';
import { toKafkaError } from '../leader-link.ts';
import type { ProducedPartition } from './produce-requests.ts';

/**
 * Result of one attempt to write a batch with a Produce request.
 * - `written`: all in-sync replicas have the batch.
 * - `not written`: the batch was not appended, and this request cannot append it later.
 * - `unknown`: the batch may be in the log, or may still be appended. Only an idempotent producer may retry it, because the leader then
 * detects duplicates.
 */
export type WriteOutcome =
  | { readonly outcome: 'written'; readonly baseOffset: bigint }
  | { readonly outcome: 'not written' | 'unknown'; readonly error: KafkaError };

/** Errors that a leader can return after it has appended the batch. */
const errorsAfterPossibleAppend: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'REQUEST_TIMED_OUT',
  'NETWORK_EXCEPTION',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'KAFKA_STORAGE_ERROR',
  'UNKNOWN_SERVER_ERROR',
]);

/**
 * Determines from a leader's response whether the batch was written.
 * @param partitionName name of the partition in error messages
 */
export function outcomeOfResponse(response: ProducedPartition | undefined, partitionName: string): WriteOutcome {
  if (response === undefined)
    return {
      outcome: 'unknown',
      error: new KafkaError('UNKNOWN_SERVER_ERROR', `${partitionName} is missing from the leader's Produce response`),
    };
  const { errorCode, errorMessage, baseOffset, recordErrors: listed = [] } = response;
  if (errorCode === 'NONE') return { outcome: 'written', baseOffset };
  const message = errorMessage || errorSentence(errorCode);
  const recordErrors = listed.map((each) => ({
    batchIndex: each.batchIndex,
    message: each.batchIndexErrorMessage || message,
  }));
  const error = recordErrors.length > 0 ? new InvalidRecordsError(errorCode, recordErrors) : new KafkaError(errorCode);
  error.message = `${partitionName}: ${message}`;
  // If a leader loses leadership before the commit, it returns NOT_LEADER_OR_FOLLOWER with the base offset. The next leader may have the
  // batch (KAFKA-13574).
  return { outcome: baseOffset >= 0n || errorsAfterPossibleAppend.has(errorCode) ? 'unknown' : 'not written', error };
}

/**
 * Determines whether a batch may have been written, although the leader did not respond.
 * @throws `thrown` itself if it is neither a KafkaError nor a NetworkError
 */
export function outcomeOfFailure(thrown: unknown, partitionName: string): WriteOutcome {
  const error = toKafkaError(thrown, partitionName);
  return { outcome: errorsAfterPossibleAppend.has(error.errorName) ? 'unknown' : 'not written', error };
}

/** True if a batch was rejected because it exceeds max.message.bytes. */
export function isTooLarge(thrown: unknown): boolean {
  return thrown instanceof KafkaError && (thrown.errorName === 'MESSAGE_TOO_LARGE' || thrown.errorName === 'RECORD_LIST_TOO_LARGE');
}
