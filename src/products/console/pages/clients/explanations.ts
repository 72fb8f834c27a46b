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
  /** Meaning of the error, and how to fix it. */
  readonly text: string;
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
const tooFewReplicas: Explanation = {
  title: 'There are not enough in-sync replicas',
  text: 'The topic has fewer in-sync replicas than min.insync.replicas. Start the brokers that are down.',
};
const removedMember = ({ group = 'its group' }: ErrorDetails): Explanation => ({
  title: `The consumer was removed from ${group}`,
  text: 'It polled or sent heartbeats too late, and must rejoin. Lower max.poll.records, or raise max.poll.interval.ms.',
});
const fencedProducer: Explanation = {
  title: 'Another producer has fenced this one',
  text: 'Two producers use the same transactional.id. Give each running instance its own.',
};
const messageTooLarge = ({ topic }: ErrorDetails): Explanation => ({
  title: 'The message is too large',
  text: `Raise max.message.bytes of ${topic === undefined ? 'the topic' : `topic ${topic}`}, compress the records, or send smaller ones.`,
});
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
  INVALID_TOPIC_EXCEPTION: {
    title: 'The topic name is not valid',
    text: 'Use 1 to 249 letters, digits, dots, underscores and hyphens.',
  },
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
    text: 'Members rejoin and then continue. If the rebalance never ends, a member takes too long between polls. Lower max.poll.records, or raise max.poll.interval.ms.',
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
    title: 'The client uses SASL, but the listener does not',
    text: 'Set security.protocol in the client to PLAINTEXT, or to SSL if the listener uses TLS. Or connect to a listener with SASL.',
  },
  MESSAGE_TOO_LARGE: messageTooLarge,
  RECORD_LIST_TOO_LARGE: messageTooLarge,
  INVALID_RECORD: {
    title: 'The broker rejected a record',
    text: 'A topic with cleanup.policy=compact accepts only records with a key.',
  },
  INVALID_TIMESTAMP: {
    title: 'The timestamp of a record is not valid',
    text: 'Check the clock of the client, and message.timestamp.after.max.ms of the topic.',
  },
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
  FENCED_INSTANCE_ID: {
    title: 'Two consumers have the same group.instance.id',
    text: 'Give each running consumer its own group.instance.id, or none.',
  },
  INCONSISTENT_GROUP_PROTOCOL: {
    title: 'The members of the group have no common assignor',
    text: 'Set the same partition.assignment.strategy in all members.',
  },
  GROUP_MAX_SIZE_REACHED: { title: 'The group is full', text: 'Stop some members, or raise group.max.size of the brokers.' },
  INVALID_PRODUCER_EPOCH: fencedProducer,
  PRODUCER_FENCED: fencedProducer,
  INVALID_REPLICATION_FACTOR: {
    title: 'There are too few brokers for the topic',
    text: 'Use a replication factor of at most the number of brokers.',
  },
  UNSUPPORTED_VERSION: {
    title: 'The client and the broker have no API version in common',
    text: 'Upgrade the client, or the brokers if the client is newer.',
  },
  UNSUPPORTED_COMPRESSION_TYPE: {
    title: 'The compression type is not supported',
    text: 'Set compression.type in the client to gzip or lz4.',
  },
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
  return { title: `${details.api} failed${subject}: ${error}`, text: 'Look for the error in the log of the client.' };
}

function grantTo({ user }: ErrorDetails): string {
  return user === null ? 'The client has not logged in. Set a user in the client, and give this user' : `Give user ${user}`;
}
