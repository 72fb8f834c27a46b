import { outcomeUnknownAdvice, UnknownOutcomeError } from '#client';
import { type Logger, NetworkError } from '#platform';
import { asSentence, type ErrorName, errorSentence, isRetriable, KafkaError } from '#protocol';
import { RegistryError } from '#schemas/model/errors.ts';
import { shortText } from '#util';

/** HTTP error response, with a status, a stable error code for programs and a message for people. */
export class HttpProblem extends Error {
  readonly status: number;
  /** Kafka's error name, such as TOPIC_ALREADY_EXISTS, or an error code of the HTTP API, such as HOST_NOT_ALLOWED. */
  readonly code: string;
  /** Additional keys of the JSON response body. */
  readonly details: Readonly<Record<string, unknown>>;
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    status: number,
    code: string,
    message: string,
    options: { details?: Record<string, unknown>; headers?: Record<string, string> } = {},
  ) {
    super(asSentence(message));
    this.name = 'HttpProblem';
    this.status = status;
    this.code = code;
    this.details = options.details ?? {};
    this.headers = { ...((status === 429 || status === 503) && { 'retry-after': '1' }), ...options.headers };
  }
}

/** `write` if the request changes data. For a write, an error response must tell the client whether the change may have taken effect. */
export type RequestEffect = 'read' | 'write';

/**
 * True if the connection was refused, so the request was never sent and had no effect. Other network errors, such as EHOSTUNREACH, can also
 * occur after the request was sent.
 */
function isConnectionRefused(error: NetworkError): boolean {
  return error.code === 'ECONNREFUSED';
}

/** Errors after which a write may or may not have taken effect. */
const unknownOutcomeErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'REQUEST_TIMED_OUT',
  'NETWORK_EXCEPTION',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'KAFKA_STORAGE_ERROR',
]);

/** HTTP status for each Kafka error. Errors that are not listed get 503 if they are retriable, otherwise 500. */
const httpStatusOfError: Partial<Record<ErrorName, number>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 404,
  UNKNOWN_TOPIC_ID: 404,
  TOPIC_ALREADY_EXISTS: 409,
  INVALID_TOPIC_EXCEPTION: 400,
  INVALID_PARTITIONS: 400,
  INVALID_CONFIG: 400,
  INVALID_REQUEST: 400,
  INVALID_RECORD: 400,
  INVALID_TIMESTAMP: 400,
  CORRUPT_MESSAGE: 400,
  POLICY_VIOLATION: 400,
  MESSAGE_TOO_LARGE: 413,
  RECORD_LIST_TOO_LARGE: 413,
  SASL_AUTHENTICATION_FAILED: 401,
  TOPIC_AUTHORIZATION_FAILED: 403,
  GROUP_AUTHORIZATION_FAILED: 403,
  GROUP_ID_NOT_FOUND: 404,
  NON_EMPTY_GROUP: 409,
  GROUP_SUBSCRIBED_TO_TOPIC: 409,
  INVALID_GROUP_ID: 400,
  OFFSET_METADATA_TOO_LARGE: 413,
  CLUSTER_AUTHORIZATION_FAILED: 403,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 403,
  THROTTLING_QUOTA_EXCEEDED: 429,
  INVALID_REPLICA_ASSIGNMENT: 400,
  INVALID_UPDATE_VERSION: 400,
  INVALID_PRINCIPAL_TYPE: 400,
  UNACCEPTABLE_CREDENTIAL: 400,
  OFFSET_OUT_OF_RANGE: 404,
  RESOURCE_NOT_FOUND: 404,
  BROKER_ID_NOT_REGISTERED: 404,
  TRANSACTIONAL_ID_NOT_FOUND: 404,
  INVALID_TXN_STATE: 409,
  PRODUCER_FENCED: 409,
  DUPLICATE_RESOURCE: 409,
  REASSIGNMENT_IN_PROGRESS: 409,
  SECURITY_DISABLED: 409,
  TOPIC_DELETION_DISABLED: 403,
  UNSUPPORTED_VERSION: 501,
  INVALID_REPLICATION_FACTOR: 503, // too few brokers are up for the default replication factor. Requests with their own factor get 400 instead
  BROKER_NOT_AVAILABLE: 503,
};

/**
 * Converts the error code of a Kafka response to an HTTP error.
 * @param message the error message of the response; if it is missing, the default message of the error code is used
 */
export function httpProblemOfErrorCode(name: ErrorName, effect: RequestEffect, message: string | null | undefined): HttpProblem {
  const text = message || errorSentence(name);
  if (effect === 'write' && unknownOutcomeErrors.has(name)) return unknownOutcomeError(text);
  return new HttpProblem(httpStatusOfError[name] ?? (isRetriable(name) ? 503 : 500), name, text);
}

/** Converts an error of {@link Cluster.send} to an HTTP error. Returns unexpected errors unchanged. */
export function httpProblemOfException(thrown: unknown, effect: RequestEffect, target: string): unknown {
  if (thrown instanceof UnknownOutcomeError) return new HttpProblem(504, 'OUTCOME_UNKNOWN', thrown.message);
  if (thrown instanceof KafkaError) return httpProblemOfErrorCode(thrown.errorName, effect, thrown.message);
  if (thrown instanceof RegistryError) return httpProblemOfRegistryError(thrown);
  if (!(thrown instanceof NetworkError)) return thrown;
  if (isConnectionRefused(thrown)) {
    return new HttpProblem(503, 'BROKER_NOT_AVAILABLE', `${target} does not respond (${thrown.code}). Nothing was changed; retry later.`);
  }
  if (effect === 'write') return unknownOutcomeError(`The connection to ${target} failed (${thrown.code}) before the response arrived.`);
  return new HttpProblem(503, 'NETWORK_EXCEPTION', `The connection to ${target} failed (${thrown.code}). Retry later.`);
}

/** Converts a schema registry error to an HTTP error. The key `registryError` contains Confluent's error code. */
function httpProblemOfRegistryError(error: RegistryError): HttpProblem {
  const { status, errorCode, message } = error;
  // Return 502 if an external registry has rejected the login of this server. Otherwise the client would conclude that its own login is
  // wrong.
  if (status === 401 || status === 403 || error.is('FORWARDING_FAILED'))
    return new HttpProblem(502, 'SCHEMA_REGISTRY_FAILED', message, { details: { registryError: 50003 } });
  const options = { details: { registryError: errorCode } };
  if (status >= 500) return new HttpProblem(503, 'SCHEMA_REGISTRY_FAILED', message, options);
  if (status === 404) return new HttpProblem(404, 'SCHEMA_NOT_FOUND', message, options);
  return new HttpProblem(status, error.is('INVALID_SCHEMA') ? 'INVALID_SCHEMA' : 'SCHEMA_REGISTRY_REFUSED', message, options);
}

export function invalidRequestError(message: string): HttpProblem {
  return new HttpProblem(400, 'INVALID_REQUEST', message);
}

/** Quotes the start of a client's text for an error message. */
export function quote(text: string): string {
  return JSON.stringify(shortText(text, 60));
}

/** Creates the 504 error for a write that may or may not have taken effect. */
export function unknownOutcomeError(message: string): HttpProblem {
  return new HttpProblem(504, 'OUTCOME_UNKNOWN', `${asSentence(message)} ${outcomeUnknownAdvice}`);
}

export function hasUnknownOutcome(problem: HttpProblem): boolean {
  return problem.status === 504;
}

/** Converts an error that a route or Fastify has thrown to an HTTP error. Logs unexpected errors. */
export function toHttpProblem(thrown: Error & { statusCode?: number }, log: Logger): HttpProblem {
  if (thrown instanceof HttpProblem) return thrown;
  if (thrown instanceof NetworkError || thrown instanceof KafkaError)
    return httpProblemOfException(thrown, 'write', 'the cluster') as HttpProblem;
  if (thrown.statusCode !== undefined && thrown.statusCode >= 400 && thrown.statusCode < 500) {
    return new HttpProblem(thrown.statusCode, 'INVALID_REQUEST', thrown.message);
  }
  log.error({ err: thrown }, 'HTTP request failed with an unexpected error, returning status 500');
  return new HttpProblem(500, 'UNKNOWN_SERVER_ERROR', 'The broker failed with an unexpected error. See its log.');
}
