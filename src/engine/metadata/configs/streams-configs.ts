import { atLeast, defineConfig } from './definition.ts';

const number = <Name extends string>(name: Name, value: number, min: number, doc: string) =>
  defineConfig(name, 'int', value, doc, { rule: atLeast(min) });

/** Broker configs of streams groups (KIP-1071). */
export const streamsConfigs = [
  number('group.streams.max.size', 2_147_483_647, 1, 'Maximum number of members of a streams group. A member is a stream thread.'),
  number(
    'group.streams.session.timeout.ms',
    45_000,
    1,
    'How long a member of a streams group may go without a heartbeat before it is removed, in milliseconds.',
  ),
  number('group.streams.heartbeat.interval.ms', 5000, 1, 'How often members of a streams group send heartbeats, in milliseconds.'),
  number(
    'group.streams.task.offset.interval.ms',
    60_000,
    1,
    'How often members of a streams group report their task offsets, in milliseconds.',
  ),
  defineConfig(
    'group.streams.acceptable.recovery.lag',
    'long',
    10_000,
    'Lag at which members of a streams group consider a task caught up, in records.',
    { rule: atLeast(0) },
  ),
  number('group.streams.num.standby.replicas', 0, 0, 'Number of standby replicas of each task in a streams group.'),
  number(
    'group.streams.initial.rebalance.delay.ms',
    500,
    0,
    'How long a new streams group waits for more members before its first assignment, in milliseconds. The default in Apache Kafka is 3000.',
  ),
  defineConfig(
    'group.streams.assignment.interval.ms',
    'int',
    1000,
    'Minimum time between two assignments of a streams group with 100 or more members, in milliseconds. Smaller groups get a new assignment immediately.',
    { rule: atLeast(0), dynamic: true },
  ),
];
