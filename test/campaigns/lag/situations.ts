import type { LagCause } from '#client';

export type Cause = LagCause['cause'];
export const clientNames = ['kafkajs', 'librdkafka', 'librdkafka, KIP-848', 'Java'] as const;
export type ClientName = (typeof clientNames)[number];

/** A group with its own topic. Unless `isNew` is set, the group has committed offset 0 before its consumers start. */
export interface Situation {
  readonly name: string;
  readonly description: string;
  /** The right answers. Empty if the group is healthy. */
  readonly causes: readonly Cause[];
  /** Replaces `causes` for librdkafka, which fetches and commits in the background. */
  readonly librdkafka?: readonly Cause[];
  /** Causes that are true, but are not enough as an answer. */
  readonly alsoTrue?: readonly Cause[];
  /** Causes that are true until the situation has developed. */
  readonly atFirst?: readonly Cause[];
  /** kafkajs commits only after each batch. So after it has rejoined, its speed is unknown for minutes. */
  readonly hasLongBatches?: true;
  /** Takes too long for the short form. */
  readonly isLong?: true;

  readonly isNew?: true;
  /** Records of 1 KB that exist at the start. */
  readonly backlog?: number;
  /** Records per second, for each partition. */
  readonly input?: readonly number[];
  /** The input arrives in one batch after this many seconds. Default: 1. */
  readonly everySeconds?: number;
  readonly topicSettings?: Readonly<Record<string, string>>;
  /** Default: 1. */
  readonly consumers?: number;
  readonly recordMs?: number;
  /** At this offset, a consumer hangs, closes and starts again (`crash`), or ends its process without leaving the group (`exit`). */
  readonly fault?: readonly [kind: 'hang' | 'crash' | 'exit', offset: number];
  /** The settings of the consumers that differ from the defaults. */
  readonly settings?: Readonly<Record<string, string>>;
  /** The name of further steps in stage.ts. */
  readonly script?:
    | 'transactions'
    | 'openTransaction'
    | 'rollingRestart'
    | 'flappingMember'
    | 'oldTopic'
    | 'quota'
    | 'healthyNeighbor'
    | 'lateMember'
    | 'otherService'
    | 'expiredTopic';
}

const noCommits = { 'enable.auto.commit': 'false' };
const hung = { causes: ['slow-or-hung'], librdkafka: ['no-commits'] } as const;

// biome-ignore format: two lines for each situation
export const situations: readonly Situation[] = [
  { name: 'idle', description: 'Healthy: has read everything', causes: [],
    backlog: 20, isNew: true },
  { name: 'steady', description: 'Healthy: steady input', causes: [],
    input: [10], recordMs: 10 },
  { name: 'bursts', description: 'Healthy: input in bursts', causes: [],
    input: [10], everySeconds: 20, recordMs: 20 },
  { name: 'transactions', description: 'Healthy: transactions, some aborted', causes: [],
    script: 'transactions' },
  { name: 'latest', description: 'Healthy: new, starts after old records', causes: [],
    backlog: 100, isNew: true, settings: { 'auto.offset.reset': 'latest' } },
  { name: 'deploy', description: 'Healthy: rolling restart', causes: [],
    input: [2, 2, 2], consumers: 3, script: 'rollingRestart' },

  { name: 'stopped', description: 'No consumer runs', causes: ['no-members'],
    backlog: 20, consumers: 0 },
  { name: 'slow', description: 'Slower than the input', causes: ['slow', 'slow-or-hung'], librdkafka: ['slow'],
    input: [10], recordMs: 400, hasLongBatches: true },
  { name: 'backlog', description: 'Works through a backlog', causes: ['catching-up', 'slow-or-hung'], librdkafka: ['catching-up'],
    backlog: 10_000, input: [2], recordMs: 50, hasLongBatches: true },
  { name: 'hot', description: 'One partition gets too much', causes: ['hot-partition', 'slow-or-hung'], librdkafka: ['hot-partition'],
    input: [10, 1, 1], consumers: 3, recordMs: 400, hasLongBatches: true },
  { name: 'hung', description: 'Hangs after some commits', ...hung,
    input: [5], fault: ['hang', 30] },
  { name: 'hung-at-once', description: 'Hangs at its first record', causes: ['never-committed'], librdkafka: ['no-commits'],
    backlog: 1, input: [5], isNew: true, fault: ['hang', 0] },
  { name: 'hung-shared', description: 'Hangs; another group reads the topic', causes: ['slow-or-hung', 'no-progress'], librdkafka: ['no-commits'],
    input: [5], fault: ['hang', 30], script: 'healthyNeighbor', atFirst: ['no-members'] },
  { name: 'stopped-commits', description: 'Reads, but no longer commits', causes: ['no-commits'],
    input: [5], settings: noCommits },
  { name: 'no-commits', description: 'Reads, and has never committed', causes: ['never-committed'],
    input: [5], isNew: true, settings: noCommits },
  // Java and librdkafka would commit the record when they close.
  { name: 'crash', description: 'Fails at one record, and restarts', causes: ['stuck'], atFirst: ['no-members', 'rebalancing'],
    backlog: 20, fault: ['crash', 0], settings: noCommits, alsoTrue: ['blocked-rebalance'] },
  { name: 'exit', description: 'The same, without leaving the group', causes: ['stuck'], atFirst: ['no-progress', 'rebalancing'], isLong: true,
    backlog: 20, fault: ['exit', 0], alsoTrue: ['blocked-rebalance'] },
  { name: 'flapping', description: 'A member keeps joining and leaving', causes: ['rebalancing'],
    input: [2, 2], script: 'flappingMember' },
  { name: 'moved', description: 'Has moved to another topic', causes: ['not-subscribed'],
    input: [2], script: 'oldTopic' },
  { name: 'blocked', description: 'A transaction stays open', causes: ['open-transaction'],
    input: [2], settings: { 'isolation.level': 'read_committed' }, script: 'openTransaction' },
  { name: 'quota', description: 'Exceeds its quota', causes: ['throttled'],
    input: [10], script: 'quota' },
  { name: 'deleted', description: 'Hangs until retention deletes records', causes: ['retention'], alsoTrue: ['slow-or-hung', 'no-commits'],
    input: [5], fault: ['hang', 30], topicSettings: { 'retention.ms': '20000', 'segment.ms': '5000' } },
];

/** Situations from bug reports. Only the kafkajs program stages them, and reads their settings `bug` and `topics`. */
// biome-ignore format: two lines for each situation
export const reportedSituations: readonly Situation[] = [
  { name: 'paused', description: 'Stops reading one partition (librdkafka #3250)', causes: ['not-fetched'],
    input: [2, 2], settings: { bug: 'pause' } },
  { name: 'one-short', description: 'Commits the offset of the record, not the next one (pykafka #289)', causes: ['no-commits'],
    backlog: 20, settings: { ...noCommits, bug: 'commit-one-short' } },
  { name: 'starved', description: 'Reads one partition more slowly (librdkafka #1623)', causes: ['slow'],
    input: [5, 5], settings: { bug: 'starve' } },
  { name: 'expired', description: 'Healthy: the records of an idle topic have expired (kafka-lag-exporter #37)', causes: [],
    input: [2], script: 'expiredTopic', settings: { topics: 'expired.kafkajs,expired.kafkajs.idle' } },
  { name: 'some-commits', description: 'Reads all partitions, and commits only some (alpakka-kafka #557)', causes: ['no-commits'],
    input: [2, 2], settings: { ...noCommits, bug: 'commit-some' } },
  { name: 'shared-id', description: 'Two services share a group id (kafkajs #699)', causes: ['unassigned'], alsoTrue: ['different-subscriptions'],
    input: [2, 2], script: 'otherService' },
  { name: 'awaited', description: 'A member joins while another hangs', causes: ['blocked-rebalance'],
    input: [2], fault: ['hang', 0], script: 'lateMember', settings: { 'session.timeout.ms': '600000' } },
];

export function causesOf(situation: Situation, client: ClientName): readonly Cause[] {
  return (client.startsWith('librdkafka') ? situation.librdkafka : undefined) ?? situation.causes;
}
