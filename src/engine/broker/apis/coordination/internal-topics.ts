type ConfigPrefix = 'offsets.topic' | 'transaction.state.log' | 'share.coordinator.state.topic';

/** An internal topic that stores the state of a coordinator. Most fields are names of broker configs. */
export interface InternalTopic {
  readonly name: string;
  readonly partitions: `${ConfigPrefix}.num.partitions`;
  readonly replicationFactor: `${ConfigPrefix}.replication.factor`;
  readonly segmentBytes: `${ConfigPrefix}.segment.bytes`;
  readonly minIsr?: `${Exclude<ConfigPrefix, 'offsets.topic'>}.min.isr`;
  /** Topic configs whose values do not depend on broker configs. */
  readonly configs: Readonly<Record<string, string>>;
}

export const offsetsTopic: InternalTopic = {
  name: '__consumer_offsets',
  partitions: 'offsets.topic.num.partitions',
  replicationFactor: 'offsets.topic.replication.factor',
  segmentBytes: 'offsets.topic.segment.bytes',
  configs: { 'cleanup.policy': 'compact', 'compression.type': 'producer' },
};

export const transactionsTopic: InternalTopic = {
  name: '__transaction_state',
  partitions: 'transaction.state.log.num.partitions',
  replicationFactor: 'transaction.state.log.replication.factor',
  segmentBytes: 'transaction.state.log.segment.bytes',
  minIsr: 'transaction.state.log.min.isr',
  // Disable unclean leader elections, because they could commit a transaction in some partitions and abort it in others.
  configs: { 'cleanup.policy': 'compact', 'compression.type': 'uncompressed', 'unclean.leader.election.enable': 'false' },
};

export const shareStateTopic: InternalTopic = {
  name: '__share_group_state',
  partitions: 'share.coordinator.state.topic.num.partitions',
  replicationFactor: 'share.coordinator.state.topic.replication.factor',
  segmentBytes: 'share.coordinator.state.topic.segment.bytes',
  minIsr: 'share.coordinator.state.topic.min.isr',
  // The share coordinator deletes old records itself.
  configs: { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'compression.type': 'uncompressed' },
};

/**
 * Returns the min.insync.replicas to set on a new internal topic. Returns undefined if `minIsr` is 2 or less. The topic then uses the
 * cluster default, which rises when the cluster grows.
 */
export function ownMinIsr(minIsr: number): number | undefined {
  return minIsr > 2 ? minIsr : undefined;
}
