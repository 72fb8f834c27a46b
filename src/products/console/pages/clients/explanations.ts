/** Details about an error of a client, for its explanation. */
export interface ErrorDetails {
  readonly api: string;
  readonly topic?: string | undefined;
  /** Whether a topic that the client did not find exists now. */
  readonly topicExists?: boolean | undefined;
  readonly group?: string | undefined;
  readonly user: string | null;
}

export interface Explanation {
  readonly title: string;
  /** What holds for each error with this code. Never a guess at the cause: only the broker's message names that. */
  readonly text?: string;
  /** Whether clients handle the error themselves, so that it only matters if it keeps happening. */
  readonly isTemporary?: boolean;
}

/** Errors that occur in the normal operation of a client. */
const routineErrors: ReadonlySet<string> = new Set([
  'MEMBER_ID_REQUIRED',
  'FETCH_SESSION_ID_NOT_FOUND',
  'INVALID_FETCH_SESSION_EPOCH',
  'FETCH_SESSION_TOPIC_ID_ERROR',
  'OFFSET_NOT_AVAILABLE',
  'CONCURRENT_TRANSACTIONS',
  'PREFERRED_LEADER_NOT_AVAILABLE',
  'ELECTION_NOT_NEEDED',
  'UNKNOWN_SUBSCRIPTION_ID',
]);

const leaderMoved: Explanation = {
  title: 'The partition leader has changed',
  text: 'The client finds the new leader automatically. If this keeps happening, check whether a broker keeps restarting.',
  isTemporary: true,
};
const coordinatorMoved: Explanation = {
  title: 'The group coordinator is not ready',
  text: 'The client retries until the coordinator has loaded its groups. If this keeps happening, check whether brokers are down.',
  isTemporary: true,
};
const tooFewReplicas: Explanation = { title: 'There are not enough in-sync replicas' };
const removedMember = ({ group = 'its group' }: ErrorDetails): Explanation => ({
  title: `The consumer is not a current member of ${group}`,
});
const fencedProducer: Explanation = {
  title: 'The producer was fenced',
  text: 'A producer is fenced if its transaction timed out or was aborted, or if a newer producer takes over its transactional.id.',
};
const messageTooLarge: Explanation = { title: 'The message is too large' };
const missingTopic = ({ topic, topicExists }: ErrorDetails): Explanation =>
  topicExists
    ? {
        title: `Topic ${topic} did not have this partition`,
        text: 'This is normal while a topic is created. If it keeps happening, check the partition number in the client.',
        isTemporary: true,
      }
    : {
        title: topic === undefined ? 'A topic does not exist' : `Topic ${topic} does not exist`,
        text: 'Create the topic, or correct its name in the client.',
      };

const explanations: Readonly<Record<string, Explanation | ((details: ErrorDetails) => Explanation)>> = {
  UNKNOWN_TOPIC_OR_PARTITION: missingTopic,
  UNKNOWN_TOPIC_ID: missingTopic,
  INVALID_TOPIC_EXCEPTION: { title: 'The topic name is not valid' },
  TOPIC_ALREADY_EXISTS: ({ topic }) => ({
    title: `Topic ${topic ?? ''} already exists`,
    text: 'The client tried to create it. Use the existing topic, or another name.',
  }),
  LEADER_NOT_AVAILABLE: ({ topic }) => ({
    title: `${topic === undefined ? 'A partition' : `Topic ${topic}`} has no leader yet`,
    text: 'This is normal for a new topic. If it lasts, start the brokers that are down.',
    isTemporary: true,
  }),
  NOT_LEADER_OR_FOLLOWER: leaderMoved,
  FENCED_LEADER_EPOCH: leaderMoved,
  UNKNOWN_LEADER_EPOCH: leaderMoved,
  NOT_COORDINATOR: coordinatorMoved,
  COORDINATOR_LOAD_IN_PROGRESS: coordinatorMoved,
  COORDINATOR_NOT_AVAILABLE: coordinatorMoved,
  REBALANCE_IN_PROGRESS: ({ group }) => ({
    title: `${group === undefined ? 'The group' : `Group ${group}`} is rebalancing`,
    text: 'Members rejoin and then continue.',
    isTemporary: true,
  }),
  TOPIC_AUTHORIZATION_FAILED: (details) => ({
    title: `No access to topic ${details.topic ?? ''}`,
    text: `${grantTo(details)} write access for producers, or read access for consumers.`,
  }),
  GROUP_AUTHORIZATION_FAILED: (details) => ({
    title: `No access to group ${details.group ?? ''}`,
    text: `${grantTo(details)} read access to the group.`,
  }),
  CLUSTER_AUTHORIZATION_FAILED: (details) => ({
    title: 'No access to the cluster',
    text: `${grantTo(details)} the access to the cluster that ${details.api} needs.`,
  }),
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: (details) => ({
    title: 'No access to the transactional id',
    text: `${grantTo(details)} write access to the transactional id.`,
  }),
  SASL_AUTHENTICATION_FAILED: { title: 'Authentication failed', text: 'Check the user, the password and sasl.mechanism in the client.' },
  UNSUPPORTED_SASL_MECHANISM: {
    title: 'The SASL mechanism is not supported',
    text: 'Set sasl.mechanism in the client to one that the listener enables, such as SCRAM-SHA-512.',
  },
  ILLEGAL_SASL_STATE: {
    title: 'The listener did not expect this SASL request',
    text: 'security.protocol of the client must match the listener.',
  },
  MESSAGE_TOO_LARGE: messageTooLarge,
  RECORD_LIST_TOO_LARGE: messageTooLarge,
  INVALID_RECORD: { title: 'The broker rejected a record' },
  INVALID_TIMESTAMP: { title: 'The timestamp of a record is not valid' },
  NOT_ENOUGH_REPLICAS: tooFewReplicas,
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: tooFewReplicas,
  OFFSET_OUT_OF_RANGE: {
    title: 'The consumer asked for records that do not exist',
    text: 'They were deleted or never written. auto.offset.reset decides where the consumer continues.',
  },
  UNKNOWN_MEMBER_ID: removedMember,
  ILLEGAL_GENERATION: removedMember,
  FENCED_MEMBER_EPOCH: removedMember,
  STALE_MEMBER_EPOCH: removedMember,
  FENCED_INSTANCE_ID: { title: 'Another consumer has taken over the group.instance.id' },
  INCONSISTENT_GROUP_PROTOCOL: { title: 'The protocol of the consumer does not fit its group' },
  GROUP_MAX_SIZE_REACHED: { title: 'The group is full', text: 'Stop some members, or raise group.max.size of the brokers.' },
  INVALID_PRODUCER_EPOCH: fencedProducer,
  PRODUCER_FENCED: fencedProducer,
  INVALID_REPLICATION_FACTOR: { title: 'The replication factor is not valid' },
  UNSUPPORTED_VERSION: { title: 'The broker does not support the request' },
  UNSUPPORTED_COMPRESSION_TYPE: { title: 'The compression type is not supported' },
  THROTTLING_QUOTA_EXCEEDED: { title: 'The client has exceeded a quota', text: 'It continues later. Raise the quota if it needs more.' },
};

/** Explains an error of a client. Undefined if the error is routine and needs no attention. */
export function explainError(error: string, details: ErrorDetails): Explanation | undefined {
  // UNSUPPORTED_VERSION is normal for ApiVersions, because clients first try their newest version of that request.
  if (routineErrors.has(error) || (error === 'UNSUPPORTED_VERSION' && details.api === 'ApiVersions')) return undefined;
  // Ignore the error if the topic exists now, because many clients look for a topic before they create it.
  if (details.topicExists && details.api === 'Metadata') return undefined;
  const explanation = Object.hasOwn(explanations, error) ? explanations[error] : undefined;
  if (explanation !== undefined) return typeof explanation === 'function' ? explanation(details) : explanation;
  const subject = details.topic === undefined ? '' : ` for topic ${details.topic}`;
  return { title: `${details.api} failed${subject}: ${error}` };
}

function grantTo({ user }: ErrorDetails): string {
  return user === null ? 'The client has not logged in. Set a user in the client, and give this user' : `Give user ${user}`;
}
