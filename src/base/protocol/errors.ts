import { AssertionError } from 'node:assert/strict';
import { isError, shortText } from '#util';

/** Code, retriable flag and default message of a Kafka error. */
interface ErrorEntry {
  /** The error code in Kafka's protocol. */
  readonly code: number;
  /** True if clients may retry the same request, possibly after they have refreshed their metadata. */
  readonly retriable: boolean;
  readonly sentence: string;
}

/** Defines an error after which clients must not retry the request. */
function nonRetriable(code: number, sentence: string): ErrorEntry {
  return { code, retriable: false, sentence };
}

/** Defines an error after which Kafka's clients retry the request. */
function retriable(code: number, sentence: string): ErrorEntry {
  return { code, retriable: true, sentence };
}

/**
 * All errors of Apache Kafka 4.4.0. A test verifies that names, codes and retriable flags match Kafka's class `Errors`. The messages are
 * our own.
 */
const errors = {
  UNKNOWN_SERVER_ERROR: nonRetriable(-1, 'The broker failed with an unexpected error. See its log.'),
  NONE: nonRetriable(0, 'No error.'),
  OFFSET_OUT_OF_RANGE: nonRetriable(1, 'The offset is outside the range of the log.'),
  CORRUPT_MESSAGE: retriable(2, 'A record batch is corrupt, or a record in a compacted topic has no key.'),
  UNKNOWN_TOPIC_OR_PARTITION: retriable(3, 'The topic or partition does not exist on this broker.'),
  INVALID_FETCH_SIZE: nonRetriable(4, 'The maximum size in the fetch request is invalid.'),
  LEADER_NOT_AVAILABLE: retriable(5, 'The partition currently has no leader.'),
  NOT_LEADER_OR_FOLLOWER: retriable(6, 'This broker does not lead the partition, or has no replica of it.'),
  REQUEST_TIMED_OUT: retriable(7, 'The request was not completed in time.'),
  BROKER_NOT_AVAILABLE: nonRetriable(8, 'The broker is not available.'),
  REPLICA_NOT_AVAILABLE: retriable(9, 'This broker has no available replica of the partition.'),
  MESSAGE_TOO_LARGE: nonRetriable(10, 'A record batch is larger than the topic or broker allows.'),
  STALE_CONTROLLER_EPOCH: nonRetriable(11, 'The controller epoch is outdated: another controller was elected.'),
  OFFSET_METADATA_TOO_LARGE: nonRetriable(12, 'The metadata string of a committed offset is too long.'),
  NETWORK_EXCEPTION: retriable(13, 'The connection was lost before a response arrived.'),
  COORDINATOR_LOAD_IN_PROGRESS: retriable(14, 'The coordinator is still loading its state.'),
  COORDINATOR_NOT_AVAILABLE: retriable(15, 'The coordinator is not available.'),
  NOT_COORDINATOR: retriable(16, 'This broker is not the coordinator of the group or transactional id.'),
  INVALID_TOPIC_EXCEPTION: nonRetriable(17, 'The topic name is invalid, or the operation is not allowed on this topic.'),
  RECORD_LIST_TOO_LARGE: nonRetriable(18, 'The record batch is larger than the maximum segment size.'),
  NOT_ENOUGH_REPLICAS: retriable(19, 'Nothing was written, because there are fewer in-sync replicas than min.insync.replicas.'),
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: retriable(20, 'The records were written, but to fewer in-sync replicas than min.insync.replicas.'),
  INVALID_REQUIRED_ACKS: nonRetriable(21, 'The acks of a produce request must be 0, 1 or -1.'),
  ILLEGAL_GENERATION: nonRetriable(22, 'The generation is not the current generation of the group.'),
  INCONSISTENT_GROUP_PROTOCOL: nonRetriable(23, 'The member and the other members of the group have no protocol in common.'),
  INVALID_GROUP_ID: nonRetriable(24, 'The group id is invalid.'),
  UNKNOWN_MEMBER_ID: nonRetriable(25, 'The group has no member with this id.'),
  INVALID_SESSION_TIMEOUT: nonRetriable(26, 'The session timeout is outside the range allowed by this broker.'),
  REBALANCE_IN_PROGRESS: nonRetriable(27, 'The group is rebalancing; the member must join again.'),
  INVALID_COMMIT_OFFSET_SIZE: nonRetriable(28, 'The offset commit is too large.'),
  TOPIC_AUTHORIZATION_FAILED: nonRetriable(29, 'The principal is not authorized to access the topic.'),
  GROUP_AUTHORIZATION_FAILED: nonRetriable(30, 'The principal is not authorized to access the group.'),
  CLUSTER_AUTHORIZATION_FAILED: nonRetriable(31, 'The principal is not authorized for this cluster operation.'),
  INVALID_TIMESTAMP: nonRetriable(32, 'A record timestamp is outside the range allowed by the topic.'),
  UNSUPPORTED_SASL_MECHANISM: nonRetriable(33, 'The broker does not support this SASL mechanism.'),
  ILLEGAL_SASL_STATE: nonRetriable(34, 'The request is not valid in the current state of the SASL handshake.'),
  UNSUPPORTED_VERSION: nonRetriable(35, 'The broker does not support this API or version.'),
  TOPIC_ALREADY_EXISTS: nonRetriable(36, 'A topic with this name already exists.'),
  INVALID_PARTITIONS: nonRetriable(37, 'The number of partitions is invalid.'),
  INVALID_REPLICATION_FACTOR: nonRetriable(38, 'The replication factor is below 1 or above the number of available brokers.'),
  INVALID_REPLICA_ASSIGNMENT: nonRetriable(39, 'The assignment of replicas to brokers is invalid.'),
  INVALID_CONFIG: nonRetriable(40, 'A configuration value is invalid.'),
  NOT_CONTROLLER: retriable(41, 'This broker is not the active controller.'),
  INVALID_REQUEST: nonRetriable(42, 'The request is invalid: a field is missing or contradicts another.'),
  UNSUPPORTED_FOR_MESSAGE_FORMAT: nonRetriable(43, 'The record format of this topic does not support the request.'),
  POLICY_VIOLATION: nonRetriable(44, 'The request violates a policy of this cluster.'),
  OUT_OF_ORDER_SEQUENCE_NUMBER: nonRetriable(45, 'An idempotent batch does not have the next expected sequence number.'),
  DUPLICATE_SEQUENCE_NUMBER: nonRetriable(46, 'The sequence number of an idempotent batch was already used.'),
  INVALID_PRODUCER_EPOCH: nonRetriable(47, 'The producer epoch is older than the current epoch.'),
  INVALID_TXN_STATE: nonRetriable(48, 'The transaction is not in a state that allows this operation.'),
  INVALID_PRODUCER_ID_MAPPING: nonRetriable(49, 'The producer id does not belong to the transactional id.'),
  INVALID_TRANSACTION_TIMEOUT: nonRetriable(50, 'The transaction timeout is outside the range allowed by this broker.'),
  CONCURRENT_TRANSACTIONS: retriable(51, 'Another operation on the same transaction is still in progress.'),
  TRANSACTION_COORDINATOR_FENCED: nonRetriable(52, 'A newer transaction coordinator has fenced the sender of the request.'),
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: nonRetriable(53, 'The principal is not authorized to use the transactional id.'),
  SECURITY_DISABLED: nonRetriable(54, 'No authorizer is configured on this broker.'),
  OPERATION_NOT_ATTEMPTED: nonRetriable(55, 'The operation was not attempted, because another part of the request failed.'),
  KAFKA_STORAGE_ERROR: retriable(56, 'The records are damaged, or the broker could not access its disk or the bucket.'),
  LOG_DIR_NOT_FOUND: nonRetriable(57, 'The log directory does not exist on this broker.'),
  SASL_AUTHENTICATION_FAILED: nonRetriable(58, 'SASL authentication failed: the credentials were rejected.'),
  UNKNOWN_PRODUCER_ID: nonRetriable(59, 'The partition no longer has any state of this producer.'),
  REASSIGNMENT_IN_PROGRESS: nonRetriable(60, 'A reassignment of the partition is in progress.'),
  DELEGATION_TOKEN_AUTH_DISABLED: nonRetriable(61, 'Delegation tokens are not enabled.'),
  DELEGATION_TOKEN_NOT_FOUND: nonRetriable(62, 'The delegation token does not exist.'),
  DELEGATION_TOKEN_OWNER_MISMATCH: nonRetriable(63, 'The principal is not an owner or renewer of the delegation token.'),
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: nonRetriable(64, 'Delegation tokens cannot be managed over this kind of connection.'),
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: nonRetriable(65, 'The principal is not authorized to use the delegation token.'),
  DELEGATION_TOKEN_EXPIRED: nonRetriable(66, 'The delegation token has expired.'),
  INVALID_PRINCIPAL_TYPE: nonRetriable(67, 'Principals of this type are not supported by this broker.'),
  NON_EMPTY_GROUP: nonRetriable(68, 'The group still has members.'),
  GROUP_ID_NOT_FOUND: nonRetriable(69, 'The group does not exist.'),
  FETCH_SESSION_ID_NOT_FOUND: retriable(70, 'The fetch session does not exist.'),
  INVALID_FETCH_SESSION_EPOCH: retriable(71, 'The epoch of the fetch session is not the expected epoch.'),
  LISTENER_NOT_FOUND: retriable(72, 'The leader has no listener with the name of the listener that received this request.'),
  TOPIC_DELETION_DISABLED: nonRetriable(73, 'Deleting topics is disabled.'),
  FENCED_LEADER_EPOCH: retriable(74, 'The leader epoch in the request is older than the epoch on this broker.'),
  UNKNOWN_LEADER_EPOCH: retriable(75, 'The leader epoch in the request is newer than the epoch on this broker.'),
  UNSUPPORTED_COMPRESSION_TYPE: nonRetriable(76, 'The codec of a record batch is unknown, or not supported in this request version.'),
  STALE_BROKER_EPOCH: nonRetriable(77, 'The broker epoch is outdated, because the broker has registered again.'),
  OFFSET_NOT_AVAILABLE: retriable(78, 'The leader was elected recently and does not know the high watermark yet.'),
  MEMBER_ID_REQUIRED: nonRetriable(79, 'The member must join again with the id in this response.'),
  PREFERRED_LEADER_NOT_AVAILABLE: retriable(80, 'The preferred leader is not available.'),
  GROUP_MAX_SIZE_REACHED: nonRetriable(81, 'The group has reached its maximum size.'),
  FENCED_INSTANCE_ID: nonRetriable(82, 'Another member has taken over this group.instance.id.'),
  ELIGIBLE_LEADERS_NOT_AVAILABLE: retriable(83, 'No replica that is eligible as the leader is available.'),
  ELECTION_NOT_NEEDED: retriable(84, 'The partition already has the preferred leader.'),
  NO_REASSIGNMENT_IN_PROGRESS: nonRetriable(85, 'No reassignment of the partition is in progress.'),
  GROUP_SUBSCRIBED_TO_TOPIC: nonRetriable(86, 'The group is subscribed to the topic, so its offsets cannot be deleted.'),
  INVALID_RECORD: nonRetriable(87, "A record was rejected by the broker's validation."),
  UNSTABLE_OFFSET_COMMIT: retriable(88, 'The group has offset commits in an open transaction. Retry when the transaction has ended.'),
  THROTTLING_QUOTA_EXCEEDED: retriable(89, 'A quota was exceeded. Retry after the throttle time.'),
  PRODUCER_FENCED: nonRetriable(90, 'A newer producer with the same transactional id has fenced this producer.'),
  RESOURCE_NOT_FOUND: nonRetriable(91, 'A resource in the request does not exist.'),
  DUPLICATE_RESOURCE: nonRetriable(92, 'The request contains a resource twice.'),
  UNACCEPTABLE_CREDENTIAL: nonRetriable(93, 'The credential does not meet the requirements of this cluster.'),
  INCONSISTENT_VOTER_SET: nonRetriable(94, 'The sender or the receiver is not a voter.'),
  INVALID_UPDATE_VERSION: nonRetriable(95, 'The version in the update request is invalid or outdated.'),
  FEATURE_UPDATE_FAILED: nonRetriable(96, 'The finalized features could not be updated.'),
  PRINCIPAL_DESERIALIZATION_FAILURE: nonRetriable(97, 'The principal in a forwarded request could not be deserialized.'),
  SNAPSHOT_NOT_FOUND: nonRetriable(98, 'The snapshot does not exist.'),
  POSITION_OUT_OF_RANGE: nonRetriable(99, 'The position is outside the snapshot.'),
  UNKNOWN_TOPIC_ID: retriable(100, 'The topic id does not exist on this broker.'),
  DUPLICATE_BROKER_REGISTRATION: nonRetriable(101, 'Another live broker is registered with this id.'),
  BROKER_ID_NOT_REGISTERED: nonRetriable(102, 'No broker is registered with this id.'),
  INCONSISTENT_TOPIC_ID: retriable(103, 'The topic id in the request does not match the id of the log.'),
  INCONSISTENT_CLUSTER_ID: nonRetriable(104, 'The request is for a cluster with a different id.'),
  TRANSACTIONAL_ID_NOT_FOUND: nonRetriable(105, 'The transactional id does not exist.'),
  FETCH_SESSION_TOPIC_ID_ERROR: retriable(106, 'The fetch session mixes topic names and topic ids.'),
  INELIGIBLE_REPLICA: nonRetriable(107, 'A replica proposed for the ISR is not eligible.'),
  NEW_LEADER_ELECTED: nonRetriable(108, 'The change of the partition resulted in a new leader.'),
  OFFSET_MOVED_TO_TIERED_STORAGE: nonRetriable(109, 'The offset is only available in tiered storage.'),
  FENCED_MEMBER_EPOCH: nonRetriable(110, 'The member epoch is not the current one. The member must give up all partitions and join again.'),
  UNRELEASED_INSTANCE_ID: nonRetriable(111, 'Another member with this instance id is still in the group.'),
  UNSUPPORTED_ASSIGNOR: nonRetriable(112, 'The group does not support this assignor or its version.'),
  STALE_MEMBER_EPOCH: nonRetriable(113, 'The member epoch is outdated. Retry after the next heartbeat, which returns the current epoch.'),
  MISMATCHED_ENDPOINT_TYPE: nonRetriable(114, 'The request was sent to a controller instead of a broker, or vice versa.'),
  UNSUPPORTED_ENDPOINT_TYPE: nonRetriable(115, 'Endpoints of this type are not supported.'),
  UNKNOWN_CONTROLLER_ID: nonRetriable(116, 'There is no controller with this id.'),
  UNKNOWN_SUBSCRIPTION_ID: nonRetriable(117, 'The telemetry subscription id is invalid or outdated.'),
  TELEMETRY_TOO_LARGE: nonRetriable(118, 'The telemetry exceeds the maximum size.'),
  INVALID_REGISTRATION: nonRetriable(119, 'The controller rejects the registration of this broker.'),
  TRANSACTION_ABORTABLE: nonRetriable(120, 'The transaction cannot continue. Abort it and start a new one.'),
  INVALID_RECORD_STATE: nonRetriable(121, "The record's state does not allow this acknowledgement."),
  SHARE_SESSION_NOT_FOUND: retriable(122, 'The share session does not exist.'),
  INVALID_SHARE_SESSION_EPOCH: retriable(123, 'The epoch of the share session is not the expected epoch.'),
  FENCED_STATE_EPOCH: nonRetriable(124, 'The state epoch in the request is not the current one.'),
  INVALID_VOTER_KEY: nonRetriable(125, 'The voter key does not match the replica that received the request.'),
  DUPLICATE_VOTER: nonRetriable(126, 'The voter is already in the voter set.'),
  VOTER_NOT_FOUND: nonRetriable(127, 'The voter is not in the voter set.'),
  INVALID_REGULAR_EXPRESSION: nonRetriable(128, 'The regular expression is invalid.'),
  REBOOTSTRAP_REQUIRED: nonRetriable(129, "The client's metadata is too old. The client must bootstrap again."),
  STREAMS_INVALID_TOPOLOGY: nonRetriable(130, 'The streams topology is invalid.'),
  STREAMS_INVALID_TOPOLOGY_EPOCH: nonRetriable(131, 'The epoch of the streams topology is invalid.'),
  STREAMS_TOPOLOGY_FENCED: nonRetriable(132, 'The epoch of the streams topology is outdated.'),
  SHARE_SESSION_LIMIT_REACHED: retriable(133, 'This broker has reached its maximum number of share sessions.'),
  GROUP_DELETION_FAILED: nonRetriable(134, 'A group could not be deleted. Its error message has the reason.'),
  STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED: nonRetriable(135, 'The description of the streams topology could not be stored.'),
  CONTROLLER_ID_NOT_REGISTERED: nonRetriable(136, 'No controller is registered with this id.'),
} satisfies Record<string, ErrorEntry>;

/** The name of a Kafka error, for example `NOT_LEADER_OR_FOLLOWER`. */
export type ErrorName = keyof typeof errors;

/** All error names, in the order of their codes. */
export const errorNames = Object.keys(errors) as readonly ErrorName[];

const nameByCode = new Map<number, ErrorName>(errorNames.map((name) => [errors[name].code, name]));

/** Returns the error code of an error name. */
export function errorCode(name: ErrorName): number {
  return errors[name].code;
}

/** Returns the error name of an error code. Like Kafka's clients, returns UNKNOWN_SERVER_ERROR for an unknown code. */
export function errorName(code: number): ErrorName {
  return nameByCode.get(code) ?? 'UNKNOWN_SERVER_ERROR';
}

/** Returns true if Kafka's clients retry a request after this error. */
export function isRetriable(name: ErrorName): boolean {
  return errors[name].retriable;
}

/** Returns the default message of an error. */
export function errorSentence(name: ErrorName): string {
  return errors[name].sentence;
}

/**
 * Matches a message that starts with an ordinary word, which is safe to capitalize, and not with a name. For example, "group readers is
 * empty" matches. "group is empty" does not match, because "group" may be the name of a group.
 */
const startsWithCommonWord =
  /^(the|an|there|this|on broker|no|nothing|nobody|it|(group|topic|broker|partition) (?!(is|has|was|holds) )\S+) /;

/**
 * Converts an error message to a sentence. Adds a full stop if necessary. Capitalizes the first word unless it is a name: the topic
 * `orders` must not become `Orders`.
 */
export function asSentence(message: string): string {
  const text = startsWithCommonWord.test(message) ? message.charAt(0).toUpperCase() + message.slice(1) : message;
  return /[?!]$/.test(text) ? text : text.replace(/[.:]?$/, '.');
}

/**
 * An error that the broker returns to the client as an error code. Without an explicit message, it has the default message of that code.
 * Like Kafka's ApiException, it has no stack trace. One request can cause 100,000 errors, and capturing their stack traces would block the
 * event loop for seconds. {@link asKafkaError} keeps the stack trace of an unexpected exception.
 */
export class KafkaError extends Error {
  /** The same as `code`, under a name that cannot be mistaken for the number on the wire. @internal */
  readonly errorName: ErrorName;

  constructor(name: ErrorName, message?: string, options?: ErrorOptions) {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message === undefined ? errorSentence(name) : shortText(message, maxMessageLength), options);
    Error.stackTraceLimit = stackTraceLimit;
    this.name = 'KafkaError';
    this.errorName = name;
  }

  /** The name of Kafka's error, such as `TOPIC_ALREADY_EXISTS`. */
  get code(): ErrorName {
    return this.errorName;
  }
}

/**
 * Maximum length of an error message. Messages often contain names that a client has sent, and a response with a message above 32,767 bytes
 * could not be encoded.
 */
const maxMessageLength = 8000;

/**
 * Converts any exception to a KafkaError. An exception of another type becomes the cause of an UNKNOWN_SERVER_ERROR.
 * @throws AssertionError if `thrown` is an AssertionError: after a violated invariant, the process must stop instead of sending an error
 * response
 */
export function asKafkaError(thrown: unknown): KafkaError {
  if (thrown instanceof AssertionError) throw thrown;
  if (thrown instanceof KafkaError) return thrown;
  const message = isError(thrown) ? thrown.message : String(thrown);
  const error = new KafkaError('UNKNOWN_SERVER_ERROR', message, { cause: thrown });
  if (isError(thrown) && thrown.stack !== undefined) error.stack = thrown.stack;
  return error;
}
