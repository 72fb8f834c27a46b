import type { ApiName } from './api-names.ts';
import { type ErrorName, KafkaError } from './errors.ts';

/** An error of all versions of an API, or an error with the first version that has it. */
type ListedError = ErrorName | readonly [ErrorName, firstVersion: number];

const ofEveryApi = ['UNKNOWN_SERVER_ERROR', 'UNSUPPORTED_VERSION'] as const;
const ofPartition = ['TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_OR_PARTITION', 'NOT_LEADER_OR_FOLLOWER'] as const;
const ofLeaderEpoch = ['FENCED_LEADER_EPOCH', 'UNKNOWN_LEADER_EPOCH'] as const;
const ofCoordinator = ['NOT_COORDINATOR', 'COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_LOAD_IN_PROGRESS'] as const;
const ofGroup = [...ofCoordinator, 'GROUP_AUTHORIZATION_FAILED', 'INVALID_GROUP_ID'] as const;
const ofGroupDescription = [...ofGroup, 'GROUP_ID_NOT_FOUND', 'TOPIC_AUTHORIZATION_FAILED', 'INVALID_REQUEST'] as const;
/** Lacks COORDINATOR_LOAD_IN_PROGRESS, which ends a consumer of aiokafka or Java in Heartbeat and SyncGroup. */
const ofClassicMember = [
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'GROUP_AUTHORIZATION_FAILED',
  'INVALID_GROUP_ID',
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'REBALANCE_IN_PROGRESS',
  'FENCED_INSTANCE_ID',
] as const;
const ofGroupHeartbeat = [
  ...ofCoordinator,
  'GROUP_AUTHORIZATION_FAILED',
  'TOPIC_AUTHORIZATION_FAILED',
  'INVALID_REQUEST',
  'GROUP_ID_NOT_FOUND',
  'GROUP_MAX_SIZE_REACHED',
  'UNKNOWN_MEMBER_ID',
  'FENCED_MEMBER_EPOCH',
] as const;
const ofOffsetCommit = [
  ...ofGroup,
  'TOPIC_AUTHORIZATION_FAILED',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'OFFSET_METADATA_TOO_LARGE',
  'INVALID_COMMIT_OFFSET_SIZE',
  'GROUP_ID_NOT_FOUND',
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'FENCED_INSTANCE_ID',
] as const;
const ofShareSession = [
  ...ofPartition,
  'UNKNOWN_TOPIC_ID',
  'KAFKA_STORAGE_ERROR',
  'FENCED_LEADER_EPOCH',
  'GROUP_AUTHORIZATION_FAILED',
  'GROUP_ID_NOT_FOUND',
  'COORDINATOR_NOT_AVAILABLE',
  'INVALID_REQUEST',
  'INVALID_RECORD_STATE',
  'SHARE_SESSION_NOT_FOUND',
  'INVALID_SHARE_SESSION_EPOCH',
] as const;
const ofTransactionalId = ['TRANSACTIONAL_ID_AUTHORIZATION_FAILED', 'INVALID_REQUEST', 'INVALID_PRODUCER_EPOCH'] as const;
const ofTransaction = [
  ...ofCoordinator,
  ...ofTransactionalId,
  'INVALID_PRODUCER_ID_MAPPING',
  'INVALID_TXN_STATE',
  'CONCURRENT_TRANSACTIONS',
  ['PRODUCER_FENCED', 2],
] as const;
const ofTopicChange = ['TOPIC_AUTHORIZATION_FAILED', 'INVALID_REQUEST', 'POLICY_VIOLATION', 'NOT_CONTROLLER', 'REQUEST_TIMED_OUT'] as const;
const ofConfigResource = [
  'CLUSTER_AUTHORIZATION_FAILED',
  'TOPIC_AUTHORIZATION_FAILED',
  'GROUP_AUTHORIZATION_FAILED',
  'INVALID_REQUEST',
  'INVALID_TOPIC_EXCEPTION',
  'UNKNOWN_TOPIC_OR_PARTITION',
] as const;
const ofConfigChange = [...ofConfigResource, ...ofTopicChange, 'INVALID_CONFIG'] as const;

/**
 * The error codes that a response to a client may contain, in any field (K1). Add a code only if Apache Kafka returns it. Leave it out if
 * Kafka returns it for a temporary condition, but a common client then gives up.
 *
 * The sources are:
 * - the comments in the message definitions of Kafka 4.4, which give the versions
 * - the Javadoc of the response classes of Kafka 4.2
 * - the broker of Kafka 4.2: KafkaApis, ControllerApis, ReplicaManager, AddPartitionsToTxnManager, GroupCoordinatorService,
 *   CoordinatorOperationExceptionHelper and SharePartition
 * - the response handlers of the Java clients 3.6 and 4.2, and rdkafka_txnmgr.c of librdkafka
 */
const errorsByApi: Partial<Record<ApiName, readonly ListedError[]>> = {
  Produce: [
    ...ofPartition,
    'INVALID_TOPIC_EXCEPTION',
    'INVALID_REQUIRED_ACKS',
    'REQUEST_TIMED_OUT',
    'NOT_ENOUGH_REPLICAS',
    'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
    'CORRUPT_MESSAGE',
    'INVALID_RECORD',
    'INVALID_TIMESTAMP',
    'MESSAGE_TOO_LARGE',
    'RECORD_LIST_TOO_LARGE',
    'UNSUPPORTED_COMPRESSION_TYPE',
    'CLUSTER_AUTHORIZATION_FAILED',
    'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    'OUT_OF_ORDER_SEQUENCE_NUMBER',
    'INVALID_PRODUCER_EPOCH',
    'INVALID_PRODUCER_ID_MAPPING',
    'INVALID_TXN_STATE',
    ['KAFKA_STORAGE_ERROR', 4],
    ['TRANSACTION_ABORTABLE', 11],
    ['CONCURRENT_TRANSACTIONS', 12],
    ['UNKNOWN_TOPIC_ID', 13],
    // This is the only code that Kafka lacks. Only a conditional append gets it, which is an extension that Kafka's clients never send.
    'OFFSET_OUT_OF_RANGE',
  ],
  Fetch: [
    ...ofPartition,
    ...ofLeaderEpoch,
    'OFFSET_OUT_OF_RANGE',
    'CORRUPT_MESSAGE',
    'UNSUPPORTED_COMPRESSION_TYPE',
    'REPLICA_NOT_AVAILABLE',
    'CLUSTER_AUTHORIZATION_FAILED',
    ['KAFKA_STORAGE_ERROR', 6],
    ['FETCH_SESSION_ID_NOT_FOUND', 7],
    ['INVALID_FETCH_SESSION_EPOCH', 7],
    ['FETCH_SESSION_TOPIC_ID_ERROR', 7],
    ['OFFSET_NOT_AVAILABLE', 11],
    ['UNKNOWN_TOPIC_ID', 13],
    ['INCONSISTENT_TOPIC_ID', 13],
  ],
  ListOffsets: [
    ...ofPartition,
    ...ofLeaderEpoch,
    'KAFKA_STORAGE_ERROR',
    'REPLICA_NOT_AVAILABLE',
    'LEADER_NOT_AVAILABLE',
    'INVALID_REQUEST',
    'REQUEST_TIMED_OUT',
    ['OFFSET_NOT_AVAILABLE', 5],
  ],
  OffsetForLeaderEpoch: [...ofPartition, ...ofLeaderEpoch, 'KAFKA_STORAGE_ERROR', 'REPLICA_NOT_AVAILABLE'],
  Metadata: [
    'TOPIC_AUTHORIZATION_FAILED',
    'UNKNOWN_TOPIC_OR_PARTITION',
    'INVALID_TOPIC_EXCEPTION',
    'INVALID_REQUEST',
    'LEADER_NOT_AVAILABLE',
    'REPLICA_NOT_AVAILABLE',
    ['UNKNOWN_TOPIC_ID', 12],
  ],
  FindCoordinator: [
    'COORDINATOR_NOT_AVAILABLE',
    'INVALID_REQUEST',
    'GROUP_AUTHORIZATION_FAILED',
    'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    'CLUSTER_AUTHORIZATION_FAILED',
  ],

  JoinGroup: [
    ...ofGroup,
    'INVALID_SESSION_TIMEOUT',
    'INCONSISTENT_GROUP_PROTOCOL',
    'GROUP_MAX_SIZE_REACHED',
    'UNKNOWN_MEMBER_ID',
    'REBALANCE_IN_PROGRESS',
    'FENCED_INSTANCE_ID',
    ['MEMBER_ID_REQUIRED', 4],
  ],
  // While its coordinator loads, Kafka accepts every heartbeat. We do not, because that would confirm a removed member (G6).
  Heartbeat: ofClassicMember,
  SyncGroup: [...ofClassicMember, 'INCONSISTENT_GROUP_PROTOCOL'],
  LeaveGroup: [...ofGroup, 'UNKNOWN_MEMBER_ID', 'FENCED_INSTANCE_ID'],
  ConsumerGroupHeartbeat: [
    ...ofGroupHeartbeat,
    'UNSUPPORTED_ASSIGNOR',
    'UNRELEASED_INSTANCE_ID',
    'FENCED_INSTANCE_ID',
    ['INVALID_REGULAR_EXPRESSION', 1],
  ],
  OffsetCommit: [...ofOffsetCommit, 'REBALANCE_IN_PROGRESS', ['STALE_MEMBER_EPOCH', 9], ['UNKNOWN_TOPIC_ID', 10]],
  // Lacks COORDINATOR_NOT_AVAILABLE, which Java consumers before 3.9 do not retry. Kafka returns NOT_COORDINATOR after a timeout.
  OffsetFetch: [
    'NOT_COORDINATOR',
    'COORDINATOR_LOAD_IN_PROGRESS',
    'GROUP_AUTHORIZATION_FAILED',
    'INVALID_GROUP_ID',
    'GROUP_ID_NOT_FOUND',
    'TOPIC_AUTHORIZATION_FAILED',
    'UNKNOWN_TOPIC_OR_PARTITION',
    ['UNSTABLE_OFFSET_COMMIT', 7],
    ['UNKNOWN_MEMBER_ID', 9],
    ['STALE_MEMBER_EPOCH', 9],
    ['ILLEGAL_GENERATION', 9],
    ['UNKNOWN_TOPIC_ID', 10],
  ],
  OffsetDelete: [
    ...ofGroup,
    'GROUP_ID_NOT_FOUND',
    'NON_EMPTY_GROUP',
    'GROUP_SUBSCRIBED_TO_TOPIC',
    'TOPIC_AUTHORIZATION_FAILED',
    'UNKNOWN_TOPIC_OR_PARTITION',
  ],
  ListGroups: ['COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_LOAD_IN_PROGRESS'],
  DescribeGroups: [...ofGroup, ['GROUP_ID_NOT_FOUND', 6]],
  ConsumerGroupDescribe: ofGroupDescription,
  DeleteGroups: [...ofGroup, 'GROUP_ID_NOT_FOUND', 'NON_EMPTY_GROUP'],

  ShareGroupHeartbeat: ofGroupHeartbeat,
  ShareGroupDescribe: ofGroupDescription,
  ShareFetch: [...ofShareSession, 'CORRUPT_MESSAGE', 'SHARE_SESSION_LIMIT_REACHED'],
  ShareAcknowledge: ofShareSession,

  InitProducerId: [
    ...ofCoordinator,
    ...ofTransactionalId,
    'CLUSTER_AUTHORIZATION_FAILED',
    'INVALID_TRANSACTION_TIMEOUT',
    'CONCURRENT_TRANSACTIONS',
    ['PRODUCER_FENCED', 4],
    ['TRANSACTION_ABORTABLE', 5],
  ],
  AddPartitionsToTxn: [
    ...ofTransaction,
    'TOPIC_AUTHORIZATION_FAILED',
    'UNKNOWN_TOPIC_OR_PARTITION',
    'OPERATION_NOT_ATTEMPTED',
    ['CLUSTER_AUTHORIZATION_FAILED', 4],
    ['TRANSACTION_ABORTABLE', 5],
  ],
  AddOffsetsToTxn: [...ofTransaction, 'GROUP_AUTHORIZATION_FAILED', ['TRANSACTION_ABORTABLE', 4]],
  EndTxn: [...ofTransaction, ['TRANSACTION_ABORTABLE', 4]],
  // Lacks PRODUCER_FENCED. The definition lists it, but Kafka's broker returns INVALID_PRODUCER_EPOCH, which librdkafka expects.
  TxnOffsetCommit: [
    ...ofOffsetCommit.filter((error) => error !== 'COORDINATOR_LOAD_IN_PROGRESS'),
    ...ofTransactionalId,
    'INVALID_PRODUCER_ID_MAPPING',
    'INVALID_TXN_STATE',
    ['COORDINATOR_LOAD_IN_PROGRESS', 2],
    ['TRANSACTION_ABORTABLE', 4],
    ['CONCURRENT_TRANSACTIONS', 5],
    ['STALE_MEMBER_EPOCH', 6],
    ['UNKNOWN_TOPIC_ID', 6],
  ],

  CreateTopics: [
    ...ofTopicChange,
    'INVALID_TOPIC_EXCEPTION',
    'TOPIC_ALREADY_EXISTS',
    'INVALID_PARTITIONS',
    'INVALID_REPLICATION_FACTOR',
    'INVALID_REPLICA_ASSIGNMENT',
    'INVALID_CONFIG',
    ['THROTTLING_QUOTA_EXCEEDED', 6],
  ],
  CreatePartitions: [
    ...ofTopicChange,
    'UNKNOWN_TOPIC_OR_PARTITION',
    'INVALID_PARTITIONS',
    'INVALID_REPLICATION_FACTOR',
    'INVALID_REPLICA_ASSIGNMENT',
    ['THROTTLING_QUOTA_EXCEEDED', 3],
  ],
  DeleteTopics: [
    ...ofTopicChange,
    'INVALID_TOPIC_EXCEPTION',
    'UNKNOWN_TOPIC_OR_PARTITION',
    ['TOPIC_DELETION_DISABLED', 3],
    ['THROTTLING_QUOTA_EXCEEDED', 5],
    ['UNKNOWN_TOPIC_ID', 6],
  ],
  DeleteRecords: [
    ...ofPartition,
    'KAFKA_STORAGE_ERROR',
    'INVALID_TOPIC_EXCEPTION',
    'OFFSET_OUT_OF_RANGE',
    'POLICY_VIOLATION',
    'REQUEST_TIMED_OUT',
  ],
  DescribeConfigs: ofConfigResource,
  AlterConfigs: ofConfigChange,
  IncrementalAlterConfigs: ofConfigChange,
};

/** The errors of a coordinator's partition, and the errors that its clients get instead. */
const coordinatorErrorByPartitionError: Partial<Record<ErrorName, ErrorName>> = {
  NOT_ENOUGH_REPLICAS: 'COORDINATOR_NOT_AVAILABLE',
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: 'COORDINATOR_NOT_AVAILABLE',
  REQUEST_TIMED_OUT: 'COORDINATOR_NOT_AVAILABLE',
  UNKNOWN_TOPIC_OR_PARTITION: 'COORDINATOR_NOT_AVAILABLE',
  NOT_LEADER_OR_FOLLOWER: 'NOT_COORDINATOR',
  KAFKA_STORAGE_ERROR: 'NOT_COORDINATOR',
  MESSAGE_TOO_LARGE: 'UNKNOWN_SERVER_ERROR',
  RECORD_LIST_TOO_LARGE: 'UNKNOWN_SERVER_ERROR',
};

/** Replaces an error that an API or a version lacks. Clients react to both errors in a similar way. */
const substitutes: Partial<Record<ErrorName, ErrorName | readonly ErrorName[]>> = {
  ...coordinatorErrorByPartitionError,
  // Kafka's controller resigns if it cannot write the metadata log.
  KAFKA_STORAGE_ERROR: ['NOT_LEADER_OR_FOLLOWER', 'NOT_CONTROLLER'],
  OFFSET_NOT_AVAILABLE: 'LEADER_NOT_AVAILABLE',
  NOT_CONTROLLER: 'REQUEST_TIMED_OUT',
  NETWORK_EXCEPTION: 'COORDINATOR_LOAD_IN_PROGRESS',
  CONCURRENT_TRANSACTIONS: 'COORDINATOR_LOAD_IN_PROGRESS',
  COORDINATOR_LOAD_IN_PROGRESS: 'COORDINATOR_NOT_AVAILABLE',
  COORDINATOR_NOT_AVAILABLE: 'NOT_COORDINATOR',
  NOT_COORDINATOR: 'COORDINATOR_NOT_AVAILABLE',
  STALE_MEMBER_EPOCH: 'ILLEGAL_GENERATION',
  PRODUCER_FENCED: 'INVALID_PRODUCER_EPOCH',
  TRANSACTION_ABORTABLE: 'INVALID_TXN_STATE',
};

const firstVersionsByApi = new Map(
  Object.entries(errorsByApi).map(([api, listed]) => [
    api,
    new Map<ErrorName, number>([...ofEveryApi, ...listed].map((error) => (typeof error === 'string' ? [error, 0] : error))),
  ]),
);

/** Whether clients expect an error in a response of this API and version. Always true for an API that the table does not list. */
export function isExpectedError(api: { readonly name: string }, version: number, error: ErrorName): boolean {
  const firstVersions = firstVersionsByApi.get(api.name);
  return error === 'NONE' || firstVersions === undefined || version >= (firstVersions.get(error) ?? Number.POSITIVE_INFINITY);
}

/** Translates an error to one that clients expect in this API and version. Returns the same error if it needs or has no substitute. */
export function toExpectedError(api: { readonly name: string }, version: number, error: ErrorName): ErrorName {
  // A substitute may need a substitute itself. The loop also visits the errors that it adds, each only once.
  const candidates = new Set([error]);
  for (const candidate of candidates) {
    if (isExpectedError(api, version, candidate)) return candidate;
    for (const substitute of [substitutes[candidate] ?? []].flat()) candidates.add(substitute);
  }
  return error;
}

/** Translates an error of a coordinator's partition. After NOT_COORDINATOR and COORDINATOR_NOT_AVAILABLE, clients retry. */
export function toCoordinatorError(error: KafkaError): KafkaError {
  const name = coordinatorErrorByPartitionError[error.errorName];
  return name === undefined ? error : new KafkaError(name, error.message, { cause: error });
}
