import { type ErrorName, errorNames, errorSentence, isRetriable } from '#protocol';

/** Description of an error code, for the documentation and for error responses. */
export interface ErrorDescription {
  /** Meaning of the code, as a sentence. */
  readonly meaning: string;
  /** Advice for the client. */
  readonly hint: string;
}

/** Error codes of the HTTP API for which Kafka has no error. */
const httpErrors: Readonly<Record<string, ErrorDescription>> = {
  NOT_FOUND: { meaning: 'The path does not exist.', hint: 'Open /docs for a list of all paths.' },
  METHOD_NOT_ALLOWED: { meaning: 'The path does not support this method.', hint: 'Use a method in the Allow header.' },
  HOST_NOT_ALLOWED: {
    meaning: 'The Host header contains a name that the broker does not know.',
    hint: 'Use localhost, an IP address, or a name that a broker advertises.',
  },
  ORIGIN_NOT_ALLOWED: {
    meaning: 'A web page from a different origin has sent the request.',
    hint: 'Send the request from your own server, or from a page of an allowed origin.',
  },
  READ_ONLY: {
    meaning: 'The server is read-only (http.read.only), and the request would change something.',
    hint: 'Make the change with a Kafka client, the command line, or a server without this setting.',
  },
  UNSUPPORTED_MEDIA_TYPE: {
    meaning: 'The route does not support the Content-Type of the body.',
    hint: "Set the Content-Type to application/json. With curl, add -H 'content-type: application/json'.",
  },
  OVERLOADED: {
    meaning: "The broker's memory for HTTP requests is used up, or too many requests are waiting for the schema registry.",
    hint: 'Retry after the time in Retry-After, or send smaller bodies.',
  },
  NOT_READY: {
    meaning: 'The broker has not joined the cluster yet, or is retired, or the cluster has no controller.',
    hint: 'Use another broker, or retry after the time in Retry-After. If no broker is ready, start a majority of the voters.',
  },
  NOT_SAFE_TO_STOP: {
    meaning: 'A stop of this broker would block writes or metadata changes.',
    hint: 'Wait until the other brokers are up and in sync. The key `reasons` has the details.',
  },
  IDEMPOTENCY_KEY_REUSED: {
    meaning: 'Another request with the same Idempotency-Key had different records.',
    hint: 'Use a new Idempotency-Key for each request. Use the same one again only to retry an unchanged request.',
  },
  TARGET_CHANGED: {
    meaning: 'The thing to change is not as the header If-Match or If-None-Match describes it.',
    hint: 'Look at its current state, and decide again.',
  },
  PRECONDITION_FAILED: {
    meaning: 'Other records were written first, so the next offset of the partition is not the one in If-Match.',
    hint: 'Read the new records. If the request still makes sense, send it again with the current endOffset.',
  },
  CLAIM_ENDED: {
    meaning: 'The claim has expired, or its records were already acknowledged.',
    hint: 'Claim the next records. Work that needs more time can renew its claim.',
  },
  LAST_BROKER: {
    meaning: 'All other brokers are stopped, paused or isolated.',
    hint: 'Start another broker first.',
  },
  FEWER_REPLICAS: {
    meaning: 'After the retirement, too few brokers stay for the replication factor of the topics in fewerReplicas.',
    hint: 'Add a broker first, or send "allowFewerReplicas":true to keep fewer copies.',
  },
  COPY_FAILED: {
    meaning: 'A copy of a topic has not started, or is incomplete.',
    hint: 'The message says whether to send the request again, or to copy to a new topic.',
  },
  INVALID_SCHEMA: {
    meaning: 'A schema has a mistake.',
    hint: 'Correct it at the line and column that the message names.',
  },
  SCHEMA_MISMATCH: {
    meaning: 'A key or value does not match its schema. The keys index, part, field and reason say where and why.',
    hint: 'Correct the record, or register a new version of the schema. To write it without a schema, add encode=false.',
  },
  SCHEMA_NOT_FOUND: {
    meaning: 'The schema registry does not have this id, subject or version.',
    hint: 'List the subjects with GET /subjects. If records come from another registry, set schema.registry.url.',
  },
  SCHEMA_REGISTRY_FAILED: {
    meaning: 'The schema registry does not respond as expected.',
    hint: 'Check the topic _schemas. For an external registry, check schema.registry.url, and that the server can reach this address.',
  },
  SCHEMA_REGISTRY_REFUSED: {
    meaning: 'The schema registry has rejected the request.',
    hint: 'The message says why. GET /v1/registry shows whether the registry is read-only.',
  },
  SCHEMA_REGISTRY_MISSING: {
    meaning: 'The server has no schema registry.',
    hint: 'Start it with --config schema.registry.url=http://registry:8081.',
  },
  OUTCOME_UNKNOWN: {
    meaning: 'The change may or may not have taken effect.',
    hint: 'Read the current state before you retry the request. A request with an Idempotency-Key is always safe to retry.',
  },
};

const retryLater = 'Retry after the time in Retry-After.';
const grantAccess = 'Grant the access (see kafka-lite-cluster acl add --help), or log in as another user.';

/** Hints for errors of Kafka. Others get a general hint. */
const kafkaHints: Partial<Record<ErrorName, string>> = {
  UNKNOWN_SERVER_ERROR: "Look for the error in the broker's log.",
  OFFSET_OUT_OF_RANGE: 'Read from "earliest", or from an offset between the start and the end of the partition.',
  CORRUPT_MESSAGE: 'Send the records again.',
  UNKNOWN_TOPIC_OR_PARTITION:
    'GET /v1/topics lists the topics, and GET /v1/topics/{topic} the partitions. POST /v1/topics creates a topic.',
  UNKNOWN_TOPIC_ID: 'GET /v1/topics lists the topics. POST /v1/topics creates one.',
  TOPIC_ALREADY_EXISTS: 'Use the existing topic, or choose another name.',
  INVALID_TOPIC_EXCEPTION: 'Use 1 to 249 letters, digits, dots, underscores and hyphens.',
  INVALID_PARTITIONS: 'Use at least 1 partition. The number of partitions can only grow.',
  INVALID_REPLICATION_FACTOR: 'Use at most as many replicas as there are brokers. GET /v1/brokers lists them.',
  INVALID_CONFIG: 'docs/reference/configuration.md lists the settings with their types.',
  INVALID_REQUEST: 'Compare the request with /docs.',
  MESSAGE_TOO_LARGE: 'Send less data in a request, or raise max.message.bytes of the topic.',
  RECORD_LIST_TOO_LARGE: 'Send fewer records in a request.',
  INVALID_TIMESTAMP: 'Use milliseconds since 1970, near the current time.',
  NOT_ENOUGH_REPLICAS: `${retryLater} If it persists, start the brokers that are down.`,
  LEADER_NOT_AVAILABLE: `${retryLater} If it persists, start the brokers that are down, or look for a corrupt partition in their logs.`,
  BROKER_NOT_AVAILABLE: `${retryLater} If it persists, start the brokers that are down.`,
  TOPIC_AUTHORIZATION_FAILED: grantAccess,
  GROUP_AUTHORIZATION_FAILED: grantAccess,
  CLUSTER_AUTHORIZATION_FAILED: grantAccess,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: grantAccess,
  SASL_AUTHENTICATION_FAILED: 'Send the header Authorization with a valid password or token (curl --user NAME).',
  ILLEGAL_SASL_STATE: 'Remove the header Authorization, or use a port that requires a login.',
  SECURITY_DISABLED: 'Set authorizer.class.name on all brokers to use ACLs.',
  GROUP_ID_NOT_FOUND: 'GET /v1/groups lists the groups.',
  TRANSACTIONAL_ID_NOT_FOUND: 'GET /v1/transactions lists the transactional ids.',
  INVALID_TXN_STATE: 'GET /v1/transactions lists the open transactions, and GET /v1/hanging-transactions those that hang.',
  PRODUCER_FENCED: 'Wait until the other run has ended. Then send the request again.',
  NON_EMPTY_GROUP: 'Stop the members of the group first.',
  GROUP_SUBSCRIBED_TO_TOPIC: 'Stop the members that read the topic first.',
  THROTTLING_QUOTA_EXCEEDED: `${retryLater} An administrator can raise the quota.`,
  REQUEST_TIMED_OUT: 'Retry the request over a faster connection, or send less data.',
  POLICY_VIOLATION: 'Change the request so that it complies with the policy of the cluster.',
  UNSUPPORTED_VERSION: 'Upgrade the brokers, or avoid this feature.',
};

const kafkaErrors: ReadonlySet<string> = new Set(errorNames);

export function isKafkaError(code: string): code is ErrorName {
  return kafkaErrors.has(code);
}

/** All error codes, first those that only the HTTP API has. */
export const errorCodes: readonly string[] = [...Object.keys(httpErrors), ...errorNames.filter((name) => name !== 'NONE')];

/** Describes an error code. Undefined if the code is neither in this table nor an error of Kafka. */
export function describeError(code: string): ErrorDescription | undefined {
  if (!isKafkaError(code)) return httpErrors[code];
  return {
    meaning: errorSentence(code),
    hint: kafkaHints[code] ?? (isRetriable(code) ? retryLater : 'Change the request before you send it again.'),
  };
}
