import { asSentence, type ErrorName, errorSentence, isRetriable } from '#protocol';
import { CliError } from '../cli-error.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';

/** Kafka errors caused by an invalid request. A retry would fail again, so the exit code is 2. */
const usageErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'INVALID_TOPIC_EXCEPTION',
  'INVALID_PARTITIONS',
  'INVALID_REPLICATION_FACTOR',
  'INVALID_REPLICA_ASSIGNMENT',
  'INVALID_CONFIG',
  'INVALID_REQUEST',
  'POLICY_VIOLATION',
  'INVALID_GROUP_ID',
  'OFFSET_METADATA_TOO_LARGE',
]);

const notFoundErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'GROUP_ID_NOT_FOUND',
  'BROKER_ID_NOT_REGISTERED',
]);

/**
 * Converts a Kafka error to a CliError.
 * @param subject the topic, partition, group or broker that the error is about; undefined if the message already names it
 */
export function kafkaErrorAsCliError(subject: string | undefined, name: ErrorName, message?: string | null): CliError {
  const text = message || errorSentence(name);
  const advice = name === 'SECURITY_DISABLED' ? ' To use ACLs, start the brokers with --secure, or set authorizer.class.name.' : '';
  return new CliError(`${asSentence(subject === undefined ? text : `${subject}: ${text}`)} (${name})${advice}`, exitCodeForError(name));
}

function exitCodeForError(name: ErrorName): ExitCode {
  if (notFoundErrors.has(name)) return exitCodes.notFound;
  if (usageErrors.has(name)) return exitCodes.usage;
  // A change that timed out may have taken effect, so it must not be reported as retriable.
  return isRetriable(name) && name !== 'REQUEST_TIMED_OUT' ? exitCodes.notReady : exitCodes.failed;
}
