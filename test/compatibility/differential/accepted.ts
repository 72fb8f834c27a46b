import type { Difference } from './compare.ts';

/**
 * A difference from Apache Kafka that is intended, or that a missing feature causes. docs/reference/differences.md is generated from this
 * table.
 */
export interface AcceptedDifference {
  readonly here: string;
  readonly kafka: string;
  readonly because: string;
  /**
   * Patterns that match the text of the difference. This text consists of the request, the response field, our value, ` / ` and Apache
   * Kafka's value.
   */
  readonly where: readonly RegExp[];
}

export const acceptedDifferences: readonly AcceptedDifference[] = [
  {
    here: 'ListGroups with the state `NotReady` returns the streams groups in this state.',
    kafka: 'Version 4.3 returns none.',
    because: 'Tools should find the groups whose topics are missing.',
    where: [/^list groups that are not ready:/],
  },
  {
    here: 'A member that joins a streams group gets its tasks immediately, even if internal topics must be created first.',
    kafka: 'The topics are created in the background, and the member gets its tasks with a later heartbeat.',
    because: 'Applications start sooner.',
    where: [
      /^streams group heartbeat that joins with a state store:/,
      /^(list groups|ListGroups v\d about) .*: groups\[stateful\]\.groupState/,
    ],
  },
  {
    here: 'A group with fewer than 100 members gets a new assignment after each change.',
    kafka: 'It gets at most one assignment per second (`group.streams.assignment.interval.ms`).',
    because: 'Small assignments are fast to compute, and members start sooner.',
    where: [/^streams group heartbeat that joins an empty group:/],
  },
  {
    here: 'A member that joins a share group gets its partitions immediately.',
    kafka: 'Their state is created in the background, and the member gets them with a later heartbeat.',
    because: 'Consumers start sooner.',
    where: [
      /^share group heartbeat (that joins a new group|before a downgrade|after an upgrade): (assignment|memberEpoch)/,
      /^describe a share group (before a downgrade|after an upgrade): .*(assignment|Epoch)/,
    ],
  },
  {
    here: 'The first response of a share session contains only partitions with records or errors.',
    kafka: 'It contains all partitions that are ready.',
    because: 'Clients do not use the empty partitions.',
    where: [/^share fetch (that opens a session|before a downgrade|after an upgrade): responses\[0\] absent/],
  },
  {
    here: 'The start offset of a new share group is stored with its first fetch.',
    kafka: 'It is stored with the first acknowledgement.',
    because: 'Otherwise, a group that starts at the latest offset could skip records after a leader election.',
    where: [/^describe the offsets of a share group after an upgrade: .*(startOffset|lag) "\d+" \/ "-1"$/],
  },
  {
    here: 'The response to a rejected acknowledgement contains no leader.',
    kafka: 'The leader is broker 0, which may not exist.',
    because: 'franz-go would send its next requests to this broker.',
    where: [/^share (fetch|acknowledge) .*currentLeader\.leader(Id|Epoch) -1 \/ 0$/],
  },
  {
    here: 'ShareFetch without a group id returns INVALID_REQUEST.',
    kafka: 'Each partition has the error UNKNOWN_SERVER_ERROR.',
    because: 'The error should say what is wrong with the request.',
    where: [/^share fetch without a group:/],
  },
  {
    here: 'Only brokers can read and change the stored state of share groups: CLUSTER_AUTHORIZATION_FAILED.',
    kafka: 'Without ACLs, every client can.',
    because: 'A mistake would lose records of a queue, or deliver them twice.',
    where: [/^(Initialize|Read|Write|Delete)ShareGroupState(Summary)? v\d about/],
  },
  {
    here: 'DescribeShareGroupOffsets returns UNKNOWN_TOPIC_OR_PARTITION for a partition that does not exist.',
    kafka: 'It returns no offset if the topic does not exist, and never responds if only the partition does not exist.',
    because: 'The error shows a spelling mistake.',
    where: [/^DescribeShareGroupOffsets v\d about what is missing: .*"UNKNOWN_TOPIC_OR_PARTITION" \/ "NONE"$/],
  },
  {
    here: 'DescribeConfigs returns the settings of Apache Kafka 4.4 and `flush.mode`, but no broker settings without an effect.',
    kafka: 'Version 4.3 returns its own settings.',
    because: 'Tools should show the settings that the broker has.',
    where: [/configs\[[\w.]+\] .* \/ absent$/, /^describe settings of .*configs\[[\w.]+\] absent/],
  },
  {
    here: 'The default of `min.insync.replicas` is computed from the number of replicas.',
    kafka: 'It is set once, when the cluster is created.',
    because: 'The default must also fit when a cluster grows from one broker to three.',
    where: [/configs\[min\.insync\.replicas\]/],
  },
  {
    here: 'A topic is created even if `timeoutMs` is 0.',
    kafka: 'REQUEST_TIMED_OUT, and the topic is not created.',
    because: 'Old clients send 0 and expect the topic to be created.',
    where: [/^create a topic without time:/, /(topics|configResources)\[no-time\] .* \/ absent$/],
  },
  {
    here: 'Two topics in one request whose names differ only in `.` and `_` are rejected.',
    kafka: 'Both are created.',
    because: 'Their metrics would have the same name.',
    where: [/^create two topics whose names collide:/, /(topics|configResources)\[a_b\] absent/],
  },
  {
    here: 'A produce request with null instead of records returns INVALID_RECORD.',
    kafka: 'There is no response.',
    because: 'Clients should not have to wait for their timeout.',
    where: [/^write null:/],
  },
  {
    here: 'An uncompressed batch whose records do not have consecutive offsets returns INVALID_RECORD.',
    kafka: 'It is stored with these offsets.',
    because: 'Consumers would skip records, or get them twice.',
    where: [/^write records with an offset gap:/],
  },
  {
    here: 'Responses to rejected writes contain no log start offset.',
    kafka: 'Some of them do.',
    because: 'Clients ignore it in an error response.',
    where: [/^write .*logStartOffset "-1" \/ "\d+"$/],
  },
  {
    here: 'A transactional producer is fenced as soon as a new one starts with the same id.',
    kafka: 'Until the new producer has its epoch, the old one can continue with another transaction.',
    because: 'Otherwise the old producer could delay the new one again and again.',
    where: [/^restarting-v2: (abort|commit) as the old producer:/],
  },
  {
    here: 'A control batch from a client returns INVALID_RECORD.',
    kafka: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED.',
    because: 'Both reasons are true; only their order differs.',
    where: [/^write the end of a transaction:/],
  },
  {
    here: 'The response to a duplicate batch has no log append time.',
    kafka: 'It contains the timestamp of the batch.',
    because: 'Producers use it only for topics with LogAppendTime.',
    where: [/^write sequence \d again: .*logAppendTimeMs/],
  },
  {
    here: 'Fetch responses with OFFSET_OUT_OF_RANGE contain the high watermark and log start offset.',
    kafka: 'They are -1.',
    because: 'Followers use them to restart at the right offset without another request.',
    where: [/^read .*(highWatermark|lastStableOffset|logStartOffset) "\d+" \/ "-1"$/],
  },
  {
    here: 'A client that fetches as a follower gets CLUSTER_AUTHORIZATION_FAILED.',
    kafka: 'Without ACLs, every client can fetch as a follower.',
    because: 'Forged follower fetches would commit records that only one broker has.',
    where: [/^read as a replica that the partition does not have:/],
  },
  {
    here: 'An offset commit with a generation id for a group that does not exist returns ILLEGAL_GENERATION.',
    kafka: 'GROUP_ID_NOT_FOUND since version 9.',
    because: 'Members rejoin after either error.',
    where: [/^commit with a generation in a new group:/],
  },
  {
    here: 'An empty group id always returns INVALID_GROUP_ID.',
    kafka: 'Offsets can be committed with an empty group id.',
    because: 'Apache Kafka supports this only for clients before 2.2, and logs a deprecation warning.',
    where: [/^commit without a group:/, /^(list groups.*|ListGroups v\d about .*): groups\[\] absent/],
  },
  {
    here: 'A group is created when its first member is accepted.',
    kafka: 'A rejected first member leaves an empty group behind.',
    because: 'The empty group would never be deleted.',
    where: [/^(list groups.*|ListGroups v\d about .*): groups\[new\] absent/],
  },
  {
    here: 'A negative committed offset is returned as no offset.',
    kafka: 'It is returned unchanged.',
    because: 'Consumers cannot start at a negative offset.',
    where: [/"committedOffset":"-5"/],
  },
  {
    here: 'The first member epoch in a consumer group is 1.',
    kafka: 'It is 2.',
    because: 'Members only compare epochs.',
    where: [
      /^consumer group heartbeat .*memberEpoch 1 \/ 2$/,
      /^describe (a consumer group|consumer groups).*: .*(group|assignment|member)Epoch 1 \/ 2$/,
    ],
  },
  {
    here: 'The synonyms in DescribeConfigs contain every setting that a value can come from.',
    kafka: 'Defaults in other units are omitted, and defaults of group configs have the name of the broker config.',
    because: 'Synonyms are only displayed to users.',
    where: [/synonyms\[(log\.retention\.hours|(group\.)?consumer\.heartbeat\.interval\.ms)\]/],
  },
  {
    here: 'CreateTopics returns list configs without spaces.',
    kafka: 'CreateTopics returns them as they were sent, and DescribeConfigs without spaces.',
    because: 'Both APIs should return the same value.',
    where: [/^create a topic with spaces in a list:/],
  },
  {
    here: 'An invalid `interval.ms` of a client metrics subscription returns INVALID_CONFIG, like other invalid values.',
    kafka: 'INVALID_REQUEST.',
    because: 'The message of either error contains the reason.',
    where: [/^set interval\.ms=1 of clientMetrics/],
  },
  {
    here: 'DescribeQuorum for a topic other than the metadata log returns no leader.',
    kafka: 'It returns broker 0, which may not exist.',
    because: 'The error already says that the topic has no quorum.',
    where: [/^DescribeQuorum v\d about/],
  },
  {
    here: 'AddRaftVoter and RemoveRaftVoter always work.',
    kafka: 'They work only in clusters formatted with a dynamic quorum.',
    because: 'The quorum is always dynamic (KIP-853).',
    where: [/^(Add|Remove)RaftVoter v\d about/],
  },
  {
    here: 'A produced batch with the timestamp type LogAppendTime returns INVALID_TIMESTAMP.',
    kafka: 'It is stored with the timestamp type of the topic.',
    because: 'Only brokers set this type.',
    where: [/^write a batch with the timestamp type of brokers:/],
  },
  {
    here: 'An unknown isolation level in ListOffsets means read_uncommitted, and other invalid values return an error that names the problem.',
    kafka: 'UNKNOWN_SERVER_ERROR.',
    because: 'The error should say what is wrong with the request.',
    where: [
      /^find the offset of the end with an unknown isolation level:/,
      /^grow a topic to 100,000 partitions:/,
      /^unknown retention\.ms=/,
    ],
  },
  {
    here: 'A Metadata request that creates a topic waits until the topic has a leader.',
    kafka: 'UNKNOWN_TOPIC_OR_PARTITION until the client repeats the request.',
    because: 'Clients without retries work, too.',
    where: [/^describe a topic that is created on first use:/, /\[first-use\]/],
  },
  {
    here: 'The first request for a coordinator waits until the internal topic exists.',
    kafka: 'COORDINATOR_NOT_AVAILABLE until the client repeats the request.',
    because: 'Clients without retries work, too.',
    where: [/^find the coordinator of .*COORDINATOR_NOT_AVAILABLE/, /^find the coordinator of .*nodeId 1 \/ -1$/],
  },
  {
    here: 'Settings that do not exist, or have no effect here, return INVALID_CONFIG.',
    kafka: 'Unknown broker settings are stored, and settings of other features return INVALID_REQUEST or are stored.',
    because: 'A spelling mistake would go unnoticed.',
    where: [/^set (unknown\.setting|ssl\.keystore\.location|metric\.reporters)=.* of broker/, /^set internal\.segment\.bytes=/],
  },
  {
    here: 'The number of threads can be set to any value.',
    kafka: 'It can at most be doubled or halved.',
    because: 'The setting has no effect: a broker has one thread for requests.',
    where: [/^set num\.io\.threads=1000 of broker/],
  },
  {
    here: 'Broker settings have [other defaults](configuration.md).',
    kafka: 'It has its own defaults.',
    because: 'Clusters start and fail over faster with them.',
    where: [/^describe settings of broker "1":/],
  },
  {
    here: 'Brokers request cumulative client metrics.',
    kafka: 'Brokers request delta client metrics.',
    because: 'Prometheus counters are cumulative.',
    where: [/^ask for requested metrics .*deltaTemporality false \/ true$/],
  },
  {
    here: 'Loggers are named after the parts of a broker, such as `raft`.',
    kafka: 'Loggers are named after Java classes.',
    because: 'The Java classes do not exist here.',
    where: [/^describe settings of logger "1":/],
  },
  {
    here: 'A member without a valid subscription cannot join a consumer group with the classic protocol: INCONSISTENT_GROUP_PROTOCOL.',
    kafka: 'MEMBER_ID_REQUIRED, and the same error in the next request.',
    because: 'The result is the same, with one request fewer.',
    where: [/^join a consumer group with an invalid subscription:/],
  },
  {
    here: 'An ACL request with an invalid resource type, pattern type, operation or permission returns INVALID_REQUEST, or finds no ACLs.',
    kafka: 'Depending on the value, it closes the connection or returns UNKNOWN_SERVER_ERROR.',
    because: 'The error should say what is wrong with the request.',
    where: [
      /^(create an ACL|find ACLs|delete ACLs) .* \/ "connection closed"$/,
      /^create an ACL .* "INVALID_REQUEST" \/ "UNKNOWN_SERVER_ERROR"$/,
    ],
  },
  {
    here: 'A SCRAM credential with an empty salted password returns UNACCEPTABLE_CREDENTIAL.',
    kafka: 'UNKNOWN_SERVER_ERROR.',
    because: 'The error should say what is wrong with the request.',
    where: [/^create a credential without a password:/],
  },
  {
    here: 'When a user is removed or gets a new password, the broker closes the connections that have logged in with the old password.',
    kafka: 'These connections stay open, and keep the access of the user.',
    because: 'A removed user must not be able to keep reading.',
    where: [],
  },
  {
    here: 'Connection quotas can be set for IP addresses, not for host names.',
    kafka: 'Each broker resolves the name once.',
    because: 'The address of a name can change, and brokers can resolve it differently.',
    where: [/^set a quota of a host:/],
  },
  {
    here: 'A quota must be a finite number.',
    kafka: 'NaN and infinity are stored.',
    because: 'Every comparison with NaN is false, so such a quota would not limit anything.',
    where: [/^set \w+=(Infinity|NaN):/],
  },
  {
    here: 'If a request contains a quota entity twice, or an entity with two users, this entity returns INVALID_REQUEST and its quotas do not change.',
    kafka: 'One of the two is applied. A repeated entity also returns INVALID_REQUEST.',
    because: 'The client cannot know which one was applied.',
    where: [/^set quotas of a user in two entries:/, /^set a quota of an entity with two users:/],
  },
  {
    here: 'UnregisterBroker for a running broker returns INVALID_REQUEST.',
    kafka: 'The broker is unregistered, and does not work until it is restarted.',
    because: 'A wrong id would stop a broker.',
    where: [], // no test does this, because Apache Kafka would not respond to the next requests
  },
];

export function isAcceptedDifference(difference: Difference): boolean {
  const text = describe(difference);
  return acceptedDifferences.some(({ where }) => where.some((pattern) => pattern.test(text)));
}

export function describe({ where, ours, kafka }: Difference): string {
  return `${where} ${ours} / ${kafka}`;
}
