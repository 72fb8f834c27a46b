/** Broker settings of the group coordinator. The names of the Kafka settings are in parentheses. */
export interface GroupConfig {
  /** Shortest session timeout that a member of a classic group may request (group.min.session.timeout.ms). */
  readonly minSessionTimeoutMs: number;
  /** Longest session timeout that a member of a classic group may request (group.max.session.timeout.ms). */
  readonly maxSessionTimeoutMs: number;
  /** Delay before the first rebalance of a new classic group (group.initial.rebalance.delay.ms). */
  readonly initialRebalanceDelayMs: number;
  /** Maximum number of members in a classic group (group.max.size). */
  readonly maxSize: number;
  /** Maximum size of the metadata in an offset commit (offset.metadata.max.bytes). */
  readonly maxMetadataBytes: number;
  /** Retention time of committed offsets (offsets.retention.minutes). It starts again when the group becomes empty. */
  readonly offsetsRetentionMs: number;
  /** Interval of the check for expired offsets (offsets.retention.check.interval.ms). */
  readonly retentionCheckMs: number;
  /** Maximum number of members in a KIP-848 consumer group (group.consumer.max.size). */
  readonly consumerMaxSize: number;
  /** Maximum number of members in a share group (group.share.max.size). */
  readonly shareMaxSize: number;
  /** Maximum number of members in a streams group (group.streams.max.size). */
  readonly streamsMaxSize: number;
  /** Whether a classic group with members may be converted to a consumer group (group.consumer.migration.policy). */
  readonly canConvertToConsumerGroup: boolean;
  /** Whether a consumer group with members may be converted to a classic group (group.consumer.migration.policy). */
  readonly canConvertToClassicGroup: boolean;
}

/** Settings of one consumer group, share group or streams group. Each setting defaults to the broker setting. */
export interface ModernGroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** Minimum time between two assignments of a large group. */
  readonly assignmentIntervalMs: number;
}

/** Settings of one streams group. Each setting defaults to the broker setting. */
export interface StreamsGroupConfig extends ModernGroupConfig {
  /** Delay before the first assignment of a new group, so that more members can join (group.streams.initial.rebalance.delay.ms). */
  readonly initialRebalanceDelayMs: number;
  /** Number of standby replicas of each task. */
  readonly standbyReplicas: number;
  /** How often members report the offsets of their tasks. */
  readonly taskOffsetIntervalMs: number;
  /** Lag at which members consider a task caught up, in records. */
  readonly acceptableRecoveryLag: bigint;
}

/**
 * Session timeout of a new member while its first JoinGroup is pending. This timeout is long, because the member sends no heartbeats until
 * it gets the response.
 */
export const newMemberJoinTimeoutMs = 300_000;
