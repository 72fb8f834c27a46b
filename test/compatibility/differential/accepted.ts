/** An intended difference from Apache Kafka. docs/reference/differences.md is generated from these tables. */
export interface AcceptedDifference {
  readonly here: string;
  readonly kafka: string;
  /** If we refuse a request that Apache Kafka accepts, the reason must start with "Data loss:" or "Security:". */
  readonly because: string;
  /**
   * Patterns that prove the row. Each must match a difference in every run, and should contain both values. The text of a difference
   * consists of the request, the response field, our value, ` / ` and Apache Kafka's value.
   */
  readonly where: readonly RegExp[];
  /** Patterns of further differences that follow from this one. They may depend on timing. */
  readonly alsoCauses?: readonly RegExp[];
  /** Set if Apache Kafka rejects the request too, but with the error code in another field. */
  readonly isErrorElsewhere?: true;
}

/** Differences between brokers without an authorizer and logins. */
export const requestDifferences: readonly AcceptedDifference[] = [
  {
    here: 'ListGroups with the state `NotReady` returns the streams groups in this state.',
    kafka: 'It returns none.',
    because: 'Tools should find the groups whose topics are missing.',
    where: [/^list groups that are not ready: groups\[no-source\] .* \/ absent$/],
  },
  {
    here: 'A member that joins a streams group gets its tasks immediately, even if internal topics must be created first.',
    kafka: 'The topics are created in the background, and the member gets its tasks with a later heartbeat.',
    because: 'Applications start sooner.',
    where: [/^streams group heartbeat that joins with a state store: activeTasks\[0\] .* \/ absent$/],
    alsoCauses: [
      /^streams group heartbeat that joins with a state store: (memberEpoch|status)/,
      /^(list groups|ListGroups v\d about) .*: groups\[stateful\]\.groupState/,
    ],
  },
  {
    here: 'A group with fewer than 100 members gets a new assignment after each change.',
    kafka: 'It gets at most one assignment per second (`group.*.assignment.interval.ms`).',
    because: 'Small assignments are fast to compute, and members start sooner.',
    where: [/^streams group heartbeat that joins soon after another member: memberEpoch 3 \/ 2$/],
    alsoCauses: [/^streams group heartbeat that joins soon after another member: (status|heartbeatIntervalMs)/],
  },
  {
    here: 'A member that joins a share group gets its partitions immediately.',
    kafka: 'Their state is created in the background, and the member gets them with a later heartbeat.',
    because: 'Consumers start sooner.',
    where: [/^share group heartbeat that joins a new group: assignment\.topicPartitions\[0\] .* \/ absent$/],
    alsoCauses: [
      /^share group heartbeat (that joins a new group|before a downgrade|after an upgrade): (assignment|memberEpoch)/,
      /^describe a share group (before a downgrade|after an upgrade): .*(assignment|Epoch)/,
      /^wait for the partitions of a share group: memberEpoch/,
    ],
  },
  {
    here: 'The first response of a share session contains only partitions with records or errors.',
    kafka: 'It contains all partitions that are ready.',
    because: 'Clients do not use the empty partitions.',
    where: [/^share fetch (that opens a session|before a downgrade|after an upgrade): responses\[0\] absent/],
  },
  {
    here: 'Share groups skip transaction markers on the broker.',
    kafka: 'Members acquire them, and acknowledge them as gaps. The commit callback of the Java client lists their offsets.',
    because: 'Applications get the same records, and markers need no locks.',
    where: [/^share fetch of a transaction marker: .*acquiredRecords\[0\]\.lastOffset "0" \/ "1"$/],
    alsoCauses: [/^share fetch of a transaction marker: .*\.(acquiredRecords|records)/],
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
    where: [
      /^share fetch without a group: errorCode "INVALID_REQUEST" \/ "NONE"$/,
      /^share fetch without a group: responses\[0\] absent \/ .*UNKNOWN_SERVER_ERROR/,
    ],
    alsoCauses: [/^share fetch without a group: acquisitionLockTimeoutMs/],
    isErrorElsewhere: true,
  },
  {
    here: 'Only brokers can read and change the stored state of share groups: CLUSTER_AUTHORIZATION_FAILED.',
    kafka: 'Without ACLs, every client can.',
    because: 'Data loss: a forged request would skip the records of a queue.',
    where: [/^WriteShareGroupState v\d about what exists: .*"CLUSTER_AUTHORIZATION_FAILED" \/ "NONE"$/],
    alsoCauses: [/^(Initialize|Read|Write|Delete)ShareGroupState(Summary)? v\d about/],
  },
  {
    here: 'DescribeShareGroupOffsets returns no offset for a partition that does not exist.',
    kafka: 'There is no response if the topic exists.',
    because: 'Clients should not have to wait for their timeout.',
    where: [/^describe the share group offset of a partition that does not exist: .* \/ "no response"$/],
  },
  {
    here: "DescribeConfigs also returns this project's settings, such as `flush.mode`. It returns ignored broker settings only while they are set.",
    kafka: 'It returns its own settings.',
    because: 'Tools should show the settings that the broker has.',
    where: [/configs\[flush\.mode\] .* \/ absent$/, /^describe settings of broker "1": .*configs\[[\w.]+\] absent \//],
    alsoCauses: [/^describe settings of broker "1": .*configs\[[\w.]+\] .* \/ absent$/],
  },
  {
    here: 'The default of `min.insync.replicas` is computed from the number of replicas.',
    kafka: 'It is set once, when the cluster is created.',
    because: 'The default must also fit when a cluster grows from one broker to three.',
    where: [/configs\[min\.insync\.replicas\]\.configSource 5 \/ 3$/],
  },
  {
    here: 'A topic is created even if `timeoutMs` is 0.',
    kafka: 'REQUEST_TIMED_OUT, and the topic is not created.',
    because: 'Old clients send 0 and expect the topic to be created.',
    where: [
      /^create a topic without time: .*errorCode "NONE" \/ "REQUEST_TIMED_OUT"$/,
      /^describe all topics: topics\[no-time\] .* \/ absent$/,
    ],
    alsoCauses: [/^create a topic without time:/, /(topics|configResources)\[no-time\] .* \/ absent$/],
  },
  {
    here: 'A produce request with null instead of records returns INVALID_RECORD.',
    kafka: 'There is no response.',
    because: 'Clients should not have to wait for their timeout.',
    where: [/^write null: .*INVALID_RECORD.* \/ "no response"$/],
  },
  {
    here: 'An uncompressed batch whose records do not have consecutive offsets returns INVALID_RECORD.',
    kafka: 'It is accepted.',
    because: 'Data loss: records would share an offset, and consumers would skip them.',
    where: [/^write records with an offset gap: .*errorCode "INVALID_RECORD" \/ "NONE"$/],
    alsoCauses: [/^write records with an offset gap:/],
  },
  {
    here: 'Responses to rejected writes contain no log start offset.',
    kafka: 'Some of them do.',
    because: 'Clients ignore it in an error response.',
    where: [/^write .*logStartOffset "-1" \/ "\d+"$/],
  },
  {
    here: 'A transactional producer is fenced as soon as a new one starts with the same id.',
    kafka: 'Until the new producer has its epoch, the old one can abort, and gets the next epoch.',
    because: "Data loss: the old producer could write again, and its replacement's next attempt would abort these records.",
    where: [/^restarting-v2: abort as the old producer: errorCode "PRODUCER_FENCED" \/ "NONE"$/],
    alsoCauses: [/^restarting-v2: (abort|commit) as the old producer:/],
  },
  {
    here: 'A batch that repeats the epoch and sequence numbers of an ended transaction returns OUT_OF_ORDER_SEQUENCE_NUMBER.',
    kafka: 'It is acknowledged as a duplicate, and not written.',
    because:
      'Data loss: librdkafka and kafkajs reuse the numbers of an unacknowledged batch for new records, and would commit without them.',
    where: [/^aborting-v1: write another record with the aborted sequence: .*errorCode "OUT_OF_ORDER_SEQUENCE_NUMBER" \/ "NONE"$/],
    alsoCauses: [/^aborting-v1: write another record with the aborted sequence:/],
  },
  {
    here: 'A control batch from a client returns INVALID_RECORD.',
    kafka: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED.',
    because: 'Both reasons are true; only their order differs.',
    where: [/^write the end of a transaction: .*"INVALID_RECORD" \/ "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"$/],
  },
  {
    here: 'The response to a duplicate batch has no log append time.',
    kafka: 'It contains the timestamp of the batch.',
    because: 'Producers use it only for topics with LogAppendTime.',
    where: [/^write sequence \d again: .*logAppendTimeMs "-1" \/ "\d+"$/],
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
    because: 'Data loss: forged follower fetches would commit records that only one broker has.',
    where: [/^read as a replica that the partition does not have: errorCode "CLUSTER_AUTHORIZATION_FAILED" \/ "NONE"$/],
    alsoCauses: [/^read as a replica that the partition does not have: responses/],
  },
  {
    here: 'An offset commit with a generation id for a group that does not exist returns ILLEGAL_GENERATION. So does a transactional commit with a stale member epoch.',
    kafka: 'GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH in the latest versions.',
    because: 'Members rejoin, and producers abort, after either error.',
    where: [/^commit with a generation in a new group: .*"ILLEGAL_GENERATION" \/ "GROUP_ID_NOT_FOUND"$/],
  },
  {
    here: 'A group is created when its first member is accepted.',
    kafka: 'A rejected first member leaves an empty group behind.',
    because: 'A rejected request should change nothing.',
    where: [/^(list groups.*|ListGroups v\d about .*): groups\[new\] absent/],
  },
  {
    here: 'The first member epoch in a consumer group is 1. A member with a new regular expression gets its partitions immediately.',
    kafka: 'It is 2. The partitions come with a later heartbeat.',
    because: 'Members only compare epochs, and start sooner.',
    where: [
      /^consumer group heartbeat .*memberEpoch 1 \/ 2$/,
      /^consumer group heartbeat with a new regular expression: assignment.* \/ absent$/,
    ],
    alsoCauses: [/^describe (a consumer group|consumer groups).*: .*(group|assignment|member)Epoch 1 \/ 2$/],
  },
  {
    here: 'These requests succeed: OffsetCommit before version 9 with the consumer protocol, ApiVersions after SaslHandshake, and Metadata version 0 while a replica is down.',
    kafka: 'UNSUPPORTED_VERSION, ILLEGAL_SASL_STATE, and REPLICA_NOT_AVAILABLE without that replica.',
    because: 'Clients do not need these errors.',
    where: [/^commit for a consumer group in an old version: .*"NONE" \/ "UNSUPPORTED_VERSION"$/],
  },
  {
    here: 'ListOffsets and OffsetForLeaderEpoch treat each caller as a consumer. Followers always return NOT_LEADER_OR_FOLLOWER.',
    kafka: 'Followers check the leader epoch first, and answer the replica id -2. CLUSTER_ACTION is enough for OffsetForLeaderEpoch.',
    because: 'Brokers do not need these requests, and consumers retry after either error.',
    where: [],
  },
  {
    here: 'ApiVersions lists the APIs of both brokers and controllers. Admin clients can list a controller in `bootstrap.servers`.',
    kafka: 'Each listener has the APIs of one role.',
    because: 'A node needs only one port.',
    where: [],
  },
  {
    here: 'The synonyms in DescribeConfigs contain the default in another unit, such as `log.retention.hours`, for topics.',
    kafka: 'They contain it for brokers.',
    because: 'Synonyms are only displayed to users.',
    where: [
      /configs\[retention\.ms\]\.synonyms\[log\.retention\.hours\] .* \/ absent$/,
      /configs\[log\.retention\.ms\]\.synonyms\[log\.retention\.hours\] absent/,
    ],
  },
  {
    here: 'CreateTopics returns list configs without spaces.',
    kafka: 'CreateTopics returns them as they were sent, and DescribeConfigs without spaces.',
    because: 'Both APIs should return the same value.',
    where: [/^create a topic with spaces in a list: .*"compact,delete" \/ "compact, delete"$/],
  },
  {
    here: 'An invalid value of a broker setting, or of `interval.ms` of a client metrics subscription, returns INVALID_CONFIG, like other invalid values.',
    kafka: 'INVALID_REQUEST.',
    because: 'The message of either error contains the reason.',
    where: [
      /^set interval\.ms=1 of clientMetrics .*"INVALID_CONFIG" \/ "INVALID_REQUEST"$/,
      /^set [\w.]+=soon of broker .*"INVALID_CONFIG" \/ "INVALID_REQUEST"$/,
    ],
  },
  {
    here: 'DescribeQuorum for a topic other than the metadata log returns no leader.',
    kafka: 'It returns broker 0, which may not exist.',
    because: 'The error already says that the topic has no quorum.',
    where: [/^DescribeQuorum v\d about .*leaderId -1 \/ 0$/],
    alsoCauses: [/^DescribeQuorum v\d about/],
  },
  {
    here: 'RemoveRaftVoter for an unknown voter returns VOTER_NOT_FOUND, even if the request has no directory id.',
    kafka: 'INVALID_REQUEST.',
    because: 'Both reasons are true; only their order differs.',
    where: [/^RemoveRaftVoter v\d about .*"VOTER_NOT_FOUND" \/ "INVALID_REQUEST"$/],
  },
  {
    here: 'A produced batch with the timestamp type LogAppendTime is accepted by every topic, with a warning.',
    kafka: 'A topic with `message.timestamp.type=LogAppendTime` returns INVALID_TIMESTAMP.',
    because: 'The type of the topic replaces that of the batch anyway.',
    where: [/^write a batch with the timestamp type of brokers to such a topic: .*errorCode "NONE" \/ "INVALID_TIMESTAMP"$/],
    alsoCauses: [/^write a batch with the timestamp type of brokers to such a topic:/],
  },
  {
    here: 'An unknown isolation level in ListOffsets means read_uncommitted. An unknown operation in IncrementalAlterConfigs returns INVALID_REQUEST.',
    kafka: 'UNKNOWN_SERVER_ERROR.',
    because: 'The error should say what is wrong with the request.',
    where: [
      /^find the offset of the end with an unknown isolation level: .*"NONE" \/ "UNKNOWN_SERVER_ERROR"$/,
      /^unknown retention\.ms=.*"INVALID_REQUEST" \/ "UNKNOWN_SERVER_ERROR"$/,
    ],
    alsoCauses: [/^find the offset of the end with an unknown isolation level:/],
  },
  {
    here: 'A Metadata request that creates a topic waits until the topic has a leader.',
    kafka: 'UNKNOWN_TOPIC_OR_PARTITION until the client repeats the request.',
    because: 'Clients without retries work, too.',
    where: [/^describe a topic that is created on first use: .*"NONE" \/ "UNKNOWN_TOPIC_OR_PARTITION"$/],
    alsoCauses: [/\[first-use\]/],
  },
  {
    here: 'The first request for a coordinator waits until the internal topic exists. An earlier heartbeat gets COORDINATOR_NOT_AVAILABLE.',
    kafka: 'COORDINATOR_NOT_AVAILABLE until the client repeats the request. The heartbeat gets NOT_COORDINATOR.',
    because: 'Clients without retries work, too. After either error, members look for their coordinator.',
    where: [
      /^heartbeat before the first coordinator: errorCode "COORDINATOR_NOT_AVAILABLE" \/ "NOT_COORDINATOR"$/,
      /^find the first coordinator: .*"NONE" \/ "COORDINATOR_NOT_AVAILABLE"$/,
    ],
    alsoCauses: [/^find the first coordinator:/],
  },
  {
    here: 'TLS, SASL and listener settings cannot be changed while the broker runs: INVALID_REQUEST.',
    kafka: 'They can be changed for one listener.',
    because: 'Security: the broker would confirm a change, but keep trusting the old certificates and users.',
    where: [/^set listener\.name\.plaintext\.ssl\.keystore\.location=.*"INVALID_REQUEST" \/ "NONE"$/],
  },
  {
    here: 'A broker setting without an effect can be set to any value of its type, with a warning.',
    kafka: 'The number of threads can at most be doubled or halved, and the classes in `metric.reporters` must exist.',
    because: 'A broker has one thread for requests, and loads no Java classes.',
    where: [
      /^set num\.io\.threads=1000 of broker .*"NONE" \/ "INVALID_REQUEST"$/,
      /^set metric\.reporters=reporter of broker .*"NONE" \/ "INVALID_REQUEST"$/,
    ],
  },
  {
    here: 'Broker settings have [other defaults](configuration.md), and other ones are read-only.',
    kafka: 'It has its own defaults.',
    because: 'Clusters start and fail over faster with them.',
    where: [
      /^describe settings of broker "1": .*configs\[broker\.session\.timeout\.ms\]\.value/,
      /^describe settings of broker "1": .*\.readOnly true \/ false$/,
    ],
    alsoCauses: [/^describe settings of broker "1": .*\.(value|readOnly|configSource|configType) /],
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
    where: [/^describe settings of logger "1": .*configs\[raft\] .* \/ absent$/],
    alsoCauses: [/^describe settings of logger "1":/],
  },
  {
    here: 'A member without a valid subscription cannot join a consumer group with the classic protocol: INCONSISTENT_GROUP_PROTOCOL.',
    kafka: 'It first returns MEMBER_ID_REQUIRED.',
    because: 'The member learns the reason with one request fewer.',
    where: [/^join a consumer group with an invalid subscription: errorCode "INCONSISTENT_GROUP_PROTOCOL" \/ "MEMBER_ID_REQUIRED"$/],
    alsoCauses: [/^join a consumer group with an invalid subscription: memberId/],
  },
];

/** Differences in requests about ACLs, users and quotas. */
export const securityDifferences: readonly AcceptedDifference[] = [
  {
    here: 'A subscription that lacks fields of its version is read as an older version, also when its member joins a consumer group.',
    kafka: 'It does this only in classic groups.',
    because: '@platformatic/kafka sends such subscriptions, and its groups should be able to migrate.',
    where: [],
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
    where: [/^create a credential without a password: .*"UNACCEPTABLE_CREDENTIAL" \/ "UNKNOWN_SERVER_ERROR"$/],
  },
  {
    here: 'A connection quota can be set for a host name that cannot be resolved. Brokers log a warning.',
    kafka: 'INVALID_REQUEST.',
    because: 'The controller does not wait for DNS.',
    where: [/^set a quota of an unknown host: .*"NONE" \/ "INVALID_REQUEST"$/],
  },
];

/** Differences for clients that have logged in. */
export const loginDifferences: readonly AcceptedDifference[] = [
  {
    here: 'When a user is removed or gets a new password, the broker closes the connections that have logged in with the old password.',
    kafka: 'These connections stay open, and keep the access of the user.',
    because: 'Security: a removed user must not be able to keep reading.',
    where: [
      /^send a request after the user was removed: "connection closed" \/ \{/,
      /^send a request after the password was changed: "connection closed" \/ \{/,
    ],
  },
];

export const acceptedDifferences: readonly AcceptedDifference[] = [...requestDifferences, ...securityDifferences, ...loginDifferences];
