import { atLeast, defineConfig, listOfWords, nearestIn, oneOfInAnyCase, onlyElements, positiveIn } from './definition.ts';
import { minSegmentBytes } from './topic-configs.ts';

const withoutEffect = { effect: 'inert' } as const;

/** Configs of consumer groups and transactions. */
export const coordinatorConfigs = [
  defineConfig('offsets.topic.num.partitions', 'int', 50, 'Number of partitions of __consumer_offsets.', {
    rule: atLeast(1),
  }),
  defineConfig(
    'offsets.topic.replication.factor',
    'short',
    null,
    'Replication factor of __consumer_offsets. Default: as for other topics.',
    {
      rule: atLeast(1),
    },
  ),
  defineConfig('offsets.topic.segment.bytes', 'int', 104_857_600, 'Segment size of __consumer_offsets.', {
    rule: atLeast(1),
    substitution: nearestIn(minSegmentBytes),
  }),
  defineConfig(
    'offsets.commit.timeout.ms',
    'int',
    5000,
    'Maximum time that a group coordinator waits until its records are committed, in milliseconds. After that the client gets a retriable error.',
    { rule: atLeast(1) },
  ),
  defineConfig(
    'offsets.retention.minutes',
    'int',
    10_080,
    'How long the offsets of an empty group are retained, and those of topics to which the group is no longer subscribed, in minutes.',
    // This config is dynamic here, but static in Apache Kafka. A restore stores a cluster-wide value for it, and the operator must be able
    // to change that value.
    { rule: atLeast(1), dynamic: true },
  ),
  defineConfig(
    'offsets.retention.check.interval.ms',
    'long',
    600_000,
    'How often coordinators check for expired offsets, in milliseconds.',
    {
      rule: atLeast(1),
    },
  ),
  defineConfig('offset.metadata.max.bytes', 'int', 4096, 'Maximum size of the metadata of a committed offset.', {
    substitution: nearestIn(0),
  }),
  defineConfig(
    'group.initial.rebalance.delay.ms',
    'int',
    0,
    'How long the first rebalance of a group waits for more members, in milliseconds. The default in Apache Kafka is 3000.',
    { substitution: nearestIn(0) },
  ),
  defineConfig('group.min.session.timeout.ms', 'int', 6000, 'Minimum session timeout of members of a classic group.', {
    substitution: nearestIn(0),
  }),
  defineConfig('group.max.session.timeout.ms', 'int', 1_800_000, 'Maximum session timeout of members of a classic group.', {
    substitution: positiveIn(),
  }),
  defineConfig('group.max.size', 'int', 2_147_483_647, 'Maximum number of members of a classic group.', { rule: atLeast(1) }),
  defineConfig('transaction.state.log.num.partitions', 'int', 50, 'Number of partitions of __transaction_state.', {
    rule: atLeast(1),
  }),
  defineConfig(
    'transaction.state.log.replication.factor',
    'short',
    null,
    'Replication factor of __transaction_state. Default: as for other topics.',
    { rule: atLeast(1) },
  ),
  defineConfig(
    'transaction.state.log.min.isr',
    'int',
    2,
    'min.insync.replicas of __transaction_state. With 1 or 2, it has the same default as other topics.',
    { rule: atLeast(1) },
  ),
  defineConfig('transaction.state.log.segment.bytes', 'int', 104_857_600, 'Segment size of __transaction_state.', {
    rule: atLeast(1),
    substitution: nearestIn(minSegmentBytes),
  }),
  defineConfig('transaction.max.timeout.ms', 'int', 900_000, 'Maximum transaction timeout that a producer can request, in milliseconds.', {
    rule: atLeast(1),
  }),
  defineConfig(
    'transactional.id.expiration.ms',
    'int',
    604_800_000,
    'Time after which an unused transactional id expires, in milliseconds.',
    {
      rule: atLeast(1),
    },
  ),
  defineConfig(
    'transaction.abort.timed.out.transaction.cleanup.interval.ms',
    'int',
    10_000,
    'How often coordinators abort timed out transactions, in milliseconds.',
    { rule: atLeast(1) },
  ),
  defineConfig(
    'transaction.remove.expired.transaction.cleanup.interval.ms',
    'int',
    3_600_000,
    'How often coordinators remove expired transactional ids, in milliseconds.',
    { rule: atLeast(1) },
  ),
  defineConfig(
    'group.coordinator.rebalance.protocols',
    'list',
    'classic,consumer,streams',
    'Enabled group protocols. Classic groups and share groups do not depend on it.',
    { rule: listOfWords('classic', 'consumer', 'share', 'streams') },
  ),
  defineConfig(
    'group.consumer.session.timeout.ms',
    'int',
    45_000,
    'How long a member of a consumer group may go without a heartbeat before it is removed, in milliseconds.',
    {
      rule: atLeast(1),
    },
  ),
  defineConfig(
    'group.consumer.heartbeat.interval.ms',
    'int',
    5000,
    'How often members of a consumer group send heartbeats, in milliseconds.',
    {
      rule: atLeast(1),
    },
  ),
  defineConfig('group.consumer.max.size', 'int', 2_147_483_647, 'Maximum number of members of a consumer group.', { rule: atLeast(1) }),
  defineConfig(
    'group.consumer.assignment.interval.ms',
    'int',
    1000,
    'Minimum time between two assignments of a consumer group with 100 or more members, in milliseconds. Smaller groups get a new assignment immediately.',
    { rule: atLeast(0), dynamic: true },
  ),
  defineConfig(
    'group.consumer.assignors',
    'list',
    'uniform,range',
    'Enabled assignors for consumer groups. No effect: uniform and range are always enabled.',
    {
      substitution: onlyElements((name) => /^(uniform|range|org\.apache\.kafka\..+)$/.test(name), 'Java assignors are not supported'),
      ...withoutEffect,
    },
  ),
  defineConfig(
    'group.consumer.migration.policy',
    'string',
    'bidirectional',
    'Whether an active classic group can be converted to a consumer group (upgrade), and back (downgrade).',
    { rule: oneOfInAnyCase('disabled', 'downgrade', 'upgrade', 'bidirectional') },
  ),
];
