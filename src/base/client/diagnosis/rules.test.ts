import { expect, test } from 'vitest';
import type { GroupHistory } from '#protocol/extensions/group-history.ts';
import type { GroupFacts, GroupPosition } from './facts.ts';
import { judgeGroup } from './rules.ts';

const behind: GroupPosition = {
  topic: 'orders',
  partition: 0,
  currentOffset: 100n,
  logStartOffset: 0n,
  lastStableOffset: 200n,
  logEndOffset: 200n,
  lag: 100n,
  lagMs: 600_000,
  firstUnreadOffset: 100n,
  waitsForTransaction: false,
};

interface Situation extends Partial<Omit<GroupFacts, 'history'>> {
  readonly position?: Partial<GroupPosition>;
  readonly history?: Partial<GroupHistory>;
}

function judge({ position, history, ...facts }: Situation) {
  const quiet = {
    groupId: 'billing',
    samples: [],
    readsWithoutMembers: false,
    rebalanceAgesMs: [],
    partitions: [{ ...reading(-1)[0]!, ends: [], commits: [] }],
    throttles: [],
  };
  return judgeGroup({
    ...{ groupId: 'billing', type: 'classic', state: 'Stable', coordinator: 1, members: 1, now: 0 },
    offsets: [{ ...behind, ...position }],
    history: history && { ...quiet, sampleAgeMs: 0, awaitedMembers: [], subscriptions: [], ...history },
    offlineReplicasOf: () => undefined,
    retentionOf: () => undefined,
    transactionOf: () => undefined,
    hasTransactions: () => false,
    shorteningsOf: () => ({ leader: 1, replicas: [] }),
    ...facts,
  });
}

const reading = (waitingMs: number) => [
  {
    ...{ topic: 'orders', partition: 0, offset: 100n, isCommitted: true, endOffset: 200n, emptyUpTo: 100n, hasSeenRecord: true },
    ...{ isSubscribed: true, owner: null, fetch: null, waitingMs, ownedMs: 0, restarts: 0, lastRestartAgeMs: 0 },
    ...{ commits: [{ consumed: 500, busyMs: 10_000, lag: 100 }], inputs: [50], lags: [100] },
    ...{ ends: [{ offset: 100n, ageMs: 10_000 + waitingMs }], unchangedMs: waitingMs, unassignedMs: -1, ambiguousLeaderEpoch: -1 },
  },
];
const awaiting = (waitedMs: number) => ({
  awaitedMembers: [{ memberId: 'a', clientId: 'old', host: 'here', waitedMs, timeoutMs: 300_000 }],
});
const retention = (retentionMs: number, retentionBytes: number) => () => ({ retentionMs, retentionBytes, sizeBytes: 2_000 });

test.each<[string, Situation, string[]]>([
  ['an empty group with records to read', { members: 0 }, ['no-members']],
  ['the group that remembers resent dead letters', { members: 0, groupId: 'resend-of-orders' }, ['(no-members)']],
  ['an empty group whose lag is a transaction marker', { members: 0, position: { lag: 0n, lagMs: 0 } }, []],
  ['a reader that commits without being a member', { members: 0, history: { readsWithoutMembers: true } }, ['unknown']],
  ['a group with members, as Apache Kafka describes it', {}, ['unknown']],
  ['four recent rebalances', { history: { rebalanceAgesMs: [40_000, 30_000, 20_000, 10_000] } }, ['rebalancing']],
  ['a rebalance every four minutes', { history: { rebalanceAgesMs: [840_000, 600_000, 360_000, 120_000] } }, ['rebalancing']],
  ['a deployment five minutes ago', { history: { rebalanceAgesMs: [330_000, 320_000, 310_000, 300_000] } }, ['unknown']],
  ['a rebalance that waits', { state: 'PreparingRebalance', history: awaiting(20_000) }, ['blocked-rebalance']],
  ['a rebalance that has just begun', { state: 'PreparingRebalance', history: awaiting(3_000) }, ['unknown']],
  ['a rebalance that has ended since the sample', { history: awaiting(20_000) }, ['unknown']],
  ['old timestamps in a partition that has no sample yet', { history: { partitions: [] } }, []],
  ['an old transaction', { position: { waitsForTransaction: true } }, ['open-transaction']],
  [
    'a transaction before the first commit',
    { position: { waitsForTransaction: true, currentOffset: null, lag: null, lagMs: null } },
    ['open-transaction'],
  ],
  ['a new transaction', { position: { waitsForTransaction: true, lagMs: 100 } }, []],
  ['a new transaction before an empty group', { members: 0, position: { waitsForTransaction: true, lagMs: 1 } }, ['no-members']],
  ['records near retention.ms', { retentionOf: retention(700_000, -1) }, ['retention', 'unknown']],
  ['new records with old timestamps', { retentionOf: retention(700_000, -1), history: { partitions: reading(0) } }, []],
  [
    'old records in a partition that rests',
    { retentionOf: retention(700_000, -1), history: { partitions: reading(20_000) } },
    ['retention'],
  ],
  ['records near retention.bytes', { retentionOf: retention(-1, 1_100) }, ['retention', 'unknown']],
  ['records far from both limits', { retentionOf: retention(7_000_000, 2_000) }, ['unknown']],
  ['an offset before the start of the log', { position: { logStartOffset: 150n, lagMs: 1 } }, ['retention']],
  ['an offset at a deleted transaction marker', { position: { logStartOffset: 101n, lagMs: 1 } }, []],
])('the causes are correct for %s', (_, situation, expected) => {
  expect(judge(situation).causes.map(({ cause, level }) => (level === 'note' ? `(${cause})` : cause))).toEqual(expected);
});

test('a group without committed offsets counts as behind when its rebalance has been waiting for 30 s', () => {
  const verdicts = [20_000, 30_000].map((ms) => judge({ state: 'PreparingRebalance', offsets: [], history: awaiting(ms) }));

  expect(verdicts.map(({ isBehind }) => isBehind)).toEqual([false, true]);
});

test('an old record timestamp alone does not trigger the advice to delete a group', () => {
  const adviceAfter = (ms: number) =>
    judge({ members: 0, position: { lagMs: 86_400_000 }, history: { partitions: reading(ms) } }).causes[0]!.nextStep;

  expect(adviceAfter(0)).not.toContain('delete');
  expect(adviceAfter(600_000)).toContain('delete');
});

test.each([
  { replica: 'the leader starts at that offset', broker: 1, startOffset: 150n, isBlamed: true },
  { replica: 'the leader has been shortened again', broker: 1, startOffset: 170n, isBlamed: true },
  { replica: 'a former leader starts at that offset', broker: 2, startOffset: 150n, isBlamed: true },
  { replica: 'only a follower with a lower limit starts later', broker: 2, startOffset: 170n, isBlamed: false },
  { replica: 'something else has deleted more since', broker: 1, startOffset: 120n, isBlamed: false },
])('log.retention.total.size is blamed for lost records if $replica: $isBlamed', ({ broker, startOffset, isBlamed }) => {
  const replicas = [{ topic: 'orders', partition: 0, broker, startOffset, oldestTimestamp: 0n }];

  const { causes } = judge({ now: 90_000, position: { logStartOffset: 150n, lagMs: 1 }, shorteningsOf: () => ({ leader: 1, replicas }) });

  const blame = `total.size has shortened orders: the oldest record of partition 0 on broker ${broker} is 1 min 30 s old.`;
  expect(causes[0]!.evidence.endsWith(blame)).toBe(isBlamed);
});
