import { atLeast, defineConfig, nearestIn } from './definition.ts';
import { minSegmentBytes } from './topic-configs.ts';

const number = <Name extends string>(name: Name, value: number, doc: string) => defineConfig(name, 'int', value, doc, { rule: atLeast(1) });

/** Broker configs of share groups (KIP-932), and of the topic that stores their state. */
export const shareConfigs = [
  number('group.share.max.size', 200, 'Maximum number of members of a share group.'),
  number(
    'group.share.session.timeout.ms',
    45_000,
    'How long a member of a share group may go without a heartbeat before it is removed, in milliseconds.',
  ),
  number('group.share.heartbeat.interval.ms', 5000, 'How often members of a share group send heartbeats, in milliseconds.'),
  defineConfig(
    'group.share.assignment.interval.ms',
    'int',
    1000,
    'Minimum time between two assignments of a share group with 100 or more members, in milliseconds. Smaller groups get a new assignment immediately.',
    { rule: atLeast(0), dynamic: true },
  ),
  number(
    'group.share.record.lock.duration.ms',
    30_000,
    'How long a member of a share group may process a record before another member gets it, in milliseconds.',
  ),
  number(
    'group.share.delivery.count.limit',
    5,
    'Maximum number of times that a record is delivered to a share group before it is archived.',
  ),
  number(
    'group.share.partition.max.record.locks',
    2000,
    'Maximum number of records of a partition that a share group processes at a time.',
  ),
  number('group.share.max.share.sessions', 2000, 'Maximum number of share group members that fetch from this broker.'),
  defineConfig(
    'errors.deadletterqueue.topic.name.prefix',
    'string',
    'dlq.',
    'The name of the dead-letter topic of a share group must start with this text.',
    { dynamic: true },
  ),
  defineConfig(
    'errors.deadletterqueue.auto.create.topics.enable',
    'boolean',
    false,
    'Whether the dead-letter topic of a share group is created when it is first needed.',
    { dynamic: true },
  ),
  number('share.coordinator.state.topic.num.partitions', 50, 'Number of partitions of __share_group_state.'),
  defineConfig(
    'share.coordinator.state.topic.replication.factor',
    'short',
    null,
    'Replication factor of __share_group_state. Default: as for other topics.',
    { rule: atLeast(1) },
  ),
  defineConfig(
    'share.coordinator.state.topic.min.isr',
    'short',
    2,
    'min.insync.replicas of __share_group_state. With 1 or 2, it has the same default as other topics.',
    { rule: atLeast(1) },
  ),
  defineConfig('share.coordinator.state.topic.segment.bytes', 'int', 104_857_600, 'Segment size of __share_group_state.', {
    rule: atLeast(1),
    substitution: nearestIn(minSegmentBytes),
  }),
  number(
    'share.coordinator.state.topic.prune.interval.ms',
    300_000,
    'How often old records of __share_group_state are deleted, in milliseconds.',
  ),
  number(
    'share.coordinator.cold.partition.snapshot.interval.ms',
    300_000,
    'Age at which the state of an idle partition is written again, so that older records can be deleted, in milliseconds.',
  ),
  defineConfig(
    'share.coordinator.snapshot.update.records.per.snapshot',
    'int',
    500,
    'Number of changes after which a snapshot of the state of a partition is written.',
    { rule: atLeast(0), substitution: nearestIn(1) },
  ),
];
