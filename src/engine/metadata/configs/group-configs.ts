import { maxReleaseDelayMs } from '#protocol/apis/share-acknowledge.ts';
import { atLeast, between, defineConfig, indexByName, matchingPattern, oneOf, type ValuesOf } from './definition.ts';

const noEffectYet = 'No effect in this version.';
const withoutEffect = { effect: 'inert' } as const;

const definitions = [
  defineConfig(
    'consumer.assignment.interval.ms',
    'int',
    1000,
    'Minimum time between two assignments of a consumer group with 100 or more members. Smaller groups get a new assignment immediately.',
    { rule: atLeast(0), synonyms: ['group.consumer.assignment.interval.ms'] },
  ),
  defineConfig(
    'consumer.assignor.offload.enable',
    'boolean',
    true,
    `Whether assignments of a consumer group are computed in another thread. ${noEffectYet}`,
    withoutEffect,
  ),
  defineConfig(
    'consumer.heartbeat.interval.ms',
    'int',
    5000,
    'How often members of the consumer group send heartbeats. Default: group.consumer.heartbeat.interval.ms.',
    { rule: atLeast(1), synonyms: ['group.consumer.heartbeat.interval.ms'] },
  ),
  defineConfig(
    'consumer.session.timeout.ms',
    'int',
    45_000,
    'How long a member of the consumer group may go without a heartbeat before it is removed. Default: group.consumer.session.timeout.ms.',
    { rule: atLeast(1), synonyms: ['group.consumer.session.timeout.ms'] },
  ),
  defineConfig(
    'errors.deadletterqueue.copy.record.enable',
    'boolean',
    false,
    'Whether records in the dead-letter topic of the share group keep their original key, value and headers.',
  ),
  defineConfig(
    'errors.deadletterqueue.topic.name',
    'string',
    '',
    'The dead-letter topic: receives records that are rejected, or reach share.delivery.count.limit. Default: none.',
  ),
  defineConfig(
    'share.assignment.interval.ms',
    'int',
    1000,
    'Minimum time between two assignments of a share group with 100 or more members. Smaller groups get a new assignment immediately.',
    { rule: atLeast(0), synonyms: ['group.share.assignment.interval.ms'] },
  ),
  defineConfig(
    'share.assignor.offload.enable',
    'boolean',
    true,
    `Whether assignments of a share group are computed in another thread. ${noEffectYet}`,
    withoutEffect,
  ),
  defineConfig(
    'share.auto.offset.reset',
    'string',
    'latest',
    'Where a new share group starts: latest, earliest, or by_duration: with an ISO 8601 duration, such as by_duration:PT1H.',
    { rule: matchingPattern(/^(latest|earliest|by_duration:P.+)$/, 'latest, earliest or by_duration: with an ISO 8601 duration') },
  ),
  defineConfig(
    'share.delivery.count.limit',
    'int',
    5,
    'Maximum number of times that a record is delivered to a share group before it is archived. Default: group.share.delivery.count.limit.',
    { rule: atLeast(2), synonyms: ['group.share.delivery.count.limit'] },
  ),
  defineConfig(
    'share.heartbeat.interval.ms',
    'int',
    5000,
    'How often members of the share group send heartbeats. Default: group.share.heartbeat.interval.ms.',
    { rule: atLeast(1), synonyms: ['group.share.heartbeat.interval.ms'] },
  ),
  defineConfig(
    'share.isolation.level',
    'string',
    'read_uncommitted',
    'Whether the share group also reads records of open and aborted transactions (read_uncommitted), or only committed ones.',
    { rule: oneOf('read_committed', 'read_uncommitted') },
  ),
  defineConfig(
    'share.partition.max.record.locks',
    'int',
    2000,
    'Maximum number of records of a partition that the share group processes at a time. Default: group.share.partition.max.record.locks.',
    { rule: atLeast(100), synonyms: ['group.share.partition.max.record.locks'] },
  ),
  defineConfig(
    'share.record.lock.duration.ms',
    'int',
    30_000,
    'How long a member of the share group may process a record before another member gets it. Default: group.share.record.lock.duration.ms.',
    { rule: atLeast(1000), synonyms: ['group.share.record.lock.duration.ms'] },
  ),
  defineConfig(
    'share.renew.acknowledge.enable',
    'boolean',
    true,
    'Whether members of the share group can extend the time for processing a record.',
  ),
  defineConfig(
    'share.retry.backoff.max.ms',
    'int',
    300_000,
    'The longest wait of a released record, unless share.retry.backoff.ms is longer. Apache Kafka does not have this setting.',
    { rule: between(0, maxReleaseDelayMs) },
  ),
  defineConfig(
    'share.retry.backoff.ms',
    'int',
    0,
    'How long a released record waits after its first delivery. The wait doubles with each delivery. If it is not set, HTTP workers get a default backoff. Apache Kafka does not have this setting.',
    { rule: between(0, maxReleaseDelayMs) },
  ),
  defineConfig(
    'share.session.timeout.ms',
    'int',
    45_000,
    'How long a member of the share group may go without a heartbeat before it is removed. Default: group.share.session.timeout.ms.',
    { rule: atLeast(1), synonyms: ['group.share.session.timeout.ms'] },
  ),
  defineConfig(
    'streams.acceptable.recovery.lag',
    'long',
    10_000,
    'Lag at which members of the streams group consider a task caught up. Default: group.streams.acceptable.recovery.lag.',
    { rule: atLeast(0), synonyms: ['group.streams.acceptable.recovery.lag'] },
  ),
  defineConfig(
    'streams.assignment.interval.ms',
    'int',
    1000,
    'Minimum time between two assignments of a streams group with 100 or more members. Smaller groups get a new assignment immediately.',
    { rule: atLeast(0), synonyms: ['group.streams.assignment.interval.ms'] },
  ),
  defineConfig('streams.assignor.name', 'string', null, `The assignor of a streams group. ${noEffectYet}`, withoutEffect),
  defineConfig(
    'streams.assignor.offload.enable',
    'boolean',
    true,
    `Whether assignments of a streams group are computed in another thread. ${noEffectYet}`,
    withoutEffect,
  ),
  defineConfig(
    'streams.heartbeat.interval.ms',
    'int',
    5000,
    'How often members of the streams group send heartbeats. Default: group.streams.heartbeat.interval.ms.',
    { rule: atLeast(1), synonyms: ['group.streams.heartbeat.interval.ms'] },
  ),
  defineConfig(
    'streams.initial.rebalance.delay.ms',
    'int',
    500,
    'How long a new streams group waits for more members before its first assignment. Default: group.streams.initial.rebalance.delay.ms.',
    { rule: atLeast(0), synonyms: ['group.streams.initial.rebalance.delay.ms'] },
  ),
  defineConfig(
    'streams.num.standby.replicas',
    'int',
    0,
    'Number of standby replicas of each task in the streams group. Default: group.streams.num.standby.replicas.',
    { rule: atLeast(0), synonyms: ['group.streams.num.standby.replicas'] },
  ),
  defineConfig('streams.num.warmup.replicas', 'int', 2, `Maximum number of warmup tasks in a streams group. ${noEffectYet}`, {
    rule: atLeast(0),
    ...withoutEffect,
  }),
  defineConfig(
    'streams.rack.aware.assignment.tags',
    'list',
    '',
    `Client tags used to distribute the standby tasks of a streams group. ${noEffectYet}`,
    withoutEffect,
  ),
  defineConfig(
    'streams.session.timeout.ms',
    'int',
    45_000,
    'How long a member of the streams group may go without a heartbeat before it is removed. Default: group.streams.session.timeout.ms.',
    { rule: atLeast(1), synonyms: ['group.streams.session.timeout.ms'] },
  ),
  defineConfig(
    'streams.task.offset.interval.ms',
    'int',
    60_000,
    'How often members of the streams group report their task offsets. Default: group.streams.task.offset.interval.ms.',
    { rule: atLeast(1), synonyms: ['group.streams.task.offset.interval.ms'] },
  ),
];

/**
 * All group configs of Kafka 4.4, plus this project's configs for the retry backoff of share groups. All are validated and stored, but some
 * have no effect yet.
 */
export const groupConfigs = indexByName(definitions);

/** The type of each group config, by name. */
export type GroupValues = ValuesOf<typeof definitions>;
