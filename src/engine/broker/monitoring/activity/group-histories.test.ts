/** Feeds samples to a coordinator, and checks what the rules make of its facts. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { judgeGroup } from '#client';
import { GroupHistories } from './group-histories.ts';
import { isUnchanged, type MatchingFetch } from './partition-facts.ts';
import { maxSamples } from './series.ts';

interface Row {
  /** Null: no commit. */
  readonly offset?: number | null;
  readonly end?: number;
  readonly start?: number;
  /** Default: the offset. */
  readonly firstRecord?: number;
  readonly owner?: string | null;
  readonly fetches?: Partial<MatchingFetch>[];
  readonly leaderEpoch?: number;
  readonly isSubscribed?: boolean;
  readonly isUnassigned?: boolean;
  /** The age of the first unread record by its timestamp. Default: the time since the first sample. */
  readonly lagMs?: number | null;
  readonly waitsForTransaction?: boolean;
}

class Coordinator {
  now = 0;
  histories = new GroupHistories({ monotonic: () => this.now });
  #generation = 0;

  rebalance(members: number): void {
    this.histories.addRebalance('billing', ++this.#generation, members);
  }

  /** Adds samples of a row per partition. @returns the causes after the last one, with notes in parentheses */
  sample(count: number, rowsAt: Row | ((index: number) => Row | Row[])): string[] {
    let causes: string[] = [];
    for (let index = 0; index < count; index++) {
      const verdict = this.judgeAfter(10_000, [typeof rowsAt === 'function' ? rowsAt(index) : rowsAt].flat());
      causes = verdict.causes.map(({ cause, level }) => (level === 'note' ? `(${cause})` : cause));
    }
    return causes;
  }

  /** Advances the time, and takes a sample if one is due. */
  judgeAfter(ms: number, rows: readonly Row[]) {
    this.now += ms;
    const partitions = rows.map(({ offset = 5, end = 100, start = 0, owner = 'first', lagMs = this.now - 9_999, ...row }, partition) => {
      const committedOffset = offset === null ? null : BigInt(offset);
      const previous = this.histories.partitionsOf('billing')[partition];
      const from = offset ?? (isUnchanged(previous, null) ? Number(previous.offset) : end);
      const firstRecord = Math.max(start, row.firstRecord ?? from);
      const lag = firstRecord < end ? BigInt(end - from) : 0n;
      const ends = { logStartOffset: BigInt(start), lastStableOffset: BigInt(end), logEndOffset: BigInt(end) };
      const unread = { lag, lagMs: lag === 0n ? 0 : lagMs, firstUnreadOffset: BigInt(firstRecord) };
      return {
        measured: { topic: 'orders', partition, ...ends, ...unread, waitsForTransaction: row.waitsForTransaction ?? false },
        committedOffset,
        owner: owner === null ? undefined : { memberId: owner, clientId: 'reader', host: 'here' },
        isSubscribed: row.isSubscribed,
        isUnassigned: row.isUnassigned,
        leaderEpoch: row.leaderEpoch ?? 0,
        fetches: (row.fetches ?? []).map((each) => ({ firstOffset: 0n, offset: 5n, limit: 100n, ageMs: 0, idleMs: 0, ...each })),
      };
    });
    const clientIds = rows.some(({ owner, isSubscribed }) => owner !== null || isSubscribed !== undefined) ? ['reader'] : [];
    if (this.now % 10_000 === 0) this.histories.addSamples([{ groupId: 'billing', clientIds, partitions }], []);
    return judgeGroup({
      ...{ groupId: 'billing', type: 'classic', state: 'Stable', coordinator: 1, members: clientIds.length, now: 0 },
      offsets: partitions.flatMap(({ measured, committedOffset: currentOffset }) =>
        currentOffset === null ? [] : { ...measured, currentOffset },
      ),
      history: this.histories.describe('billing', 30),
      ...{ offlineReplicasOf: () => undefined, retentionOf: () => undefined, transactionOf: () => undefined, hasTransactions: () => true },
      shorteningsOf: () => ({ leader: 1, replicas: [] }),
    });
  }
}

const away = { ageMs: 40_000, idleMs: 40_000 };
const atEnd = { offset: 100n };
const unassigned = { offset: null, owner: null, isSubscribed: true, isUnassigned: true };
const flow =
  (consumed: number, produced: number, backlog = 0) =>
  (index: number) => ({ offset: index * consumed, end: backlog + index * produced });

test.each<[string, number, Row | ((index: number) => Row | Row[]), string[]]>([
  ['20 s without a commit', 3, { fetches: [away] }, []],
  ['a consumer that has not come back', 4, { fetches: [away] }, ['slow-or-hung']],
  ['a consumer that fetches on', 4, { fetches: [atEnd] }, ['(no-commits)']],
  ['a consumer that fetches on for long', 8, { fetches: [atEnd] }, ['no-commits']],
  ['a fetch session at the end of the log', 8, { fetches: [{ ...atEnd, ageMs: 40_000 }] }, ['no-commits']],
  ['a consumer that fetches the same records', 8, { fetches: [{}] }, ['no-progress']],
  ['two clients with one id that disagree', 8, { fetches: [away, atEnd] }, ['no-progress']],
  ['an earlier owner whose connection is open', 8, { fetches: [{ ...away, offset: 1n, limit: 3n }, atEnd] }, ['no-commits']],
  ['a hung consumer that was removed', 8, (index) => ({ owner: index < 3 ? 'first' : null, fetches: [away] }), ['slow-or-hung']],
  [
    'a hung consumer that fetched until it was removed',
    8,
    (index) => ({ owner: index < 4 ? 'first' : null, fetches: [{ ageMs: Math.max(0, index - 3.5) * 10_000 }] }),
    ['slow-or-hung'],
  ],
  ['a consumer that was stopped', 8, (index) => (index < 3 ? { fetches: [away] } : { owner: null }), ['no-members']],
  [
    'a stopped consumer whose client id reads on in another group',
    8,
    (index) => ({ owner: index < 3 ? 'first' : null, fetches: [atEnd] }),
    ['no-members'],
  ],
  ['a new leader that the consumer has not asked', 8, (index) => (index < 3 ? { fetches: [away] } : { leaderEpoch: 1 }), ['slow-or-hung']],
  [
    'a new leader that only another group with the same client id has asked',
    9,
    (index) => (index < 3 ? { fetches: [away, { offset: 90n }] } : { leaderEpoch: 1, fetches: [{ offset: 90n }] }),
    ['no-progress'],
  ],
  [
    'a new owner after fetches that were ambiguous at an earlier leader',
    12,
    (index) => (index < 3 ? { fetches: [away, { offset: 90n }] } : { owner: 'second', leaderEpoch: 1, fetches: [{ offset: 90n }] }),
    ['no-commits'],
  ],
  [
    'a new leader after the fetches have ceased to be ambiguous',
    9,
    (index) => ({ leaderEpoch: index < 5 ? 0 : 1, fetches: [...(index < 3 ? [away] : []), { offset: 90n }] }),
    ['no-commits'],
  ],
  ['a member whose process has ended after a fetch', 5, (index) => ({ fetches: index < 2 ? [{}] : [] }), ['(no-progress)']],
  ['no commit after a start at the beginning', 9, { offset: null, fetches: [away] }, ['never-committed']],
  ['no commit after a start at the end', 9, { offset: null, fetches: [{ ...atEnd, firstOffset: 100n }] }, []],
  ['no commit and no known fetch, while records arrive', 10, (index) => ({ offset: null, end: 100 + index }), ['never-committed']],
  ['a topic that the group has left', 9, { owner: null, isSubscribed: false }, ['(not-subscribed)']],
  ['a transaction that has just ended', 9, (index) => ({ waitsForTransaction: index < 7, fetches: [away] }), ['unknown']],
  ['markers only', 9, { firstRecord: 100, fetches: [away] }, []],
  ['a consumer that keeps up', 9, flow(1_000, 1_000, 900), []],
  ['a slow consumer', 5, flow(100, 300), ['slow']],
  ['a backlog that stays', 5, flow(97, 100, 3_000), ['slow']],
  ['a paused partition', 5, (index) => [{ fetches: [away] }, flow(100, 100)(index)], ['not-fetched']],
  [
    'a paused partition while another has one record in flight',
    5,
    (index) => [{ fetches: [away] }, flow(100, 100, 1)(index)],
    ['not-fetched'],
  ],
  ['a new partition without an owner', 2, unassigned, ['unassigned']],
  ['an empty partition without an owner', 2, { ...unassigned, end: 0 }, ['(unassigned)']],
  ['the pause within a cooperative rebalance', 1, unassigned, []],
  [
    'a first owner that starts at the end',
    15,
    (index) => (index < 4 ? unassigned : { offset: null, fetches: [{ ...atEnd, firstOffset: 100n }] }),
    [],
  ],
  ['a backlog that shrinks', 5, flow(100, 10, 5_000), ['(catching-up)']],
  ['a single burst', 6, (index) => ({ offset: index * 100, end: index < 1 ? 50 : 5_000 }), ['(catching-up)']],
  ['a busy key', 5, (index) => [flow(100, 300)(index), flow(10, 10)(index), flow(10, 10)(index)], ['hot-partition']],
  ['a connector that commits every minute', 18, (index) => ({ offset: index - (index % 6), end: index + 1, fetches: [atEnd] }), []],
  ['a partition that waits for its turn', 8, (index) => [{ fetches: [away] }, flow(100, 100, 120)(index)], ['unknown']],
  ['deleted records that were seen', 4, (index) => ({ start: index < 3 ? 0 : 100 }), ['retention']],
  [
    'a slow consumer that skips deleted records',
    6,
    (index) => ({ offset: index * 1_000 + 10, start: index * 1_000, end: 9_000 + index * 500 }),
    ['slow'],
  ],
  ['deleted offsets that were seen to be aborted', 4, (index) => ({ firstRecord: 100, start: index < 3 ? 0 : 100 }), []],
  ['deleted offsets that nobody has seen', 2, { start: 100 }, ['(retention)']],
])('the lag diagnosis finds the correct causes for %s', (_, count, rows, expected) => {
  expect(new Coordinator().sample(count, rows)).toEqual(expected);
});

/** A stretch of the life of a partition. Only the first four fields decide how long records wait. */
const phases = fc.record({
  steps: fc.integer({ min: 1, max: 20 }),
  produced: fc.constantFrom(0, 1, 97, 100, 5_000),
  consumed: fc.constantFrom(0, 1, 97, 100, 103, Number.POSITIVE_INFINITY),
  stepsPerCommit: fc.constantFrom(1, 2, 4, 12),
  owner: fc.constantFrom('first', 'second', null),
  isSubscribed: fc.constantFrom(true, false, undefined),
  fetches: fc.constantFrom<Partial<MatchingFetch>[][]>([], [away], [{ offset: 10n ** 9n, limit: 10n ** 9n }]),
  waitsForTransaction: fc.boolean(),
  rebalances: fc.boolean(),
});

test('a group is reported as behind, with a cause, if and only if a record has waited longer than the threshold', async () => {
  const stepMs = 5_000;
  const seen = { behind: 0, keepsUp: 0 };
  const lives = fc.array(fc.array(phases, { minLength: 1, maxLength: 5 }), { minLength: 1, maxLength: 3 });
  // Timestamps are right, a day old, or missing.
  const property = fc.property(lives, fc.constantFrom(0, 86_400_000, null), (lives, skewMs) => {
    const coordinator = new Coordinator();
    const partitions = lives.map((life) => ({
      plan: life.flatMap((phase) => Array<typeof phase>(phase.steps).fill(phase)),
      ends: [0],
      read: 0,
      offset: 0,
    }));
    coordinator.sample(1, () => partitions.map(() => ({ offset: 0, end: 0 })));
    for (let step = 1; step <= 50; step++) {
      const rows = partitions.map((partition) => {
        const { produced, consumed, stepsPerCommit, rebalances, isSubscribed, ...row } = partition.plan[step % partition.plan.length]!;
        if (rebalances) coordinator.rebalance(1);
        partition.read = Math.min(partition.ends.at(-1)!, partition.read + consumed);
        if (step % stepsPerCommit === 0) partition.offset = partition.read;
        partition.ends.push(partition.ends.at(-1)! + produced);
        const { offset, ends } = partition;
        const arrival = ends.findIndex((end) => end > offset);
        const waitedMs = arrival < 0 ? 0 : (step - arrival) * stepMs;
        const membership = isSubscribed !== undefined && { isSubscribed, isUnassigned: isSubscribed && row.owner === null };
        return { ...row, ...membership, offset, end: ends.at(-1)!, waitedMs, lagMs: skewMs === null ? null : waitedMs + skewMs };
      });

      const { isBehind, causes } = coordinator.judgeAfter(stepMs, rows);

      const waitedMs = Math.max(...rows.map((row) => row.waitedMs));
      // Without a true timestamp, only the next sample shows that a record has arrived.
      if (waitedMs >= 70_000 + (skewMs === 0 ? 0 : stepMs)) expect(isBehind).toBe(true);
      if (waitedMs < 30_000) expect(isBehind).toBe(false);
      if (isBehind) expect(causes).not.toEqual([]);
      seen[isBehind ? 'behind' : 'keepsUp']++;
    }
  });

  await fc.assert(property, { numRuns: 200 });

  expect(Math.min(seen.behind, seen.keepsUp)).toBeGreaterThan(1_000);
});

test.each([
  { secondsPerCommit: 10, thresholdSeconds: 30 },
  { secondsPerCommit: 60, thresholdSeconds: 70 },
])(
  'a group that usually commits every $secondsPerCommit s counts as behind after $thresholdSeconds s',
  ({ secondsPerCommit, thresholdSeconds }) => {
    const coordinator = new Coordinator();
    for (let second = 1; second < 300; second++) {
      const offset = Math.min(180, second - (second % secondsPerCommit));
      const fetches = [{ offset: BigInt(second), limit: BigInt(second) }];

      const { isBehind } = coordinator.judgeAfter(1_000, [{ offset, end: second + 1, lagMs: 1_000 * (second - offset), fetches }]);

      expect(isBehind, `after ${second} s`).toBe(second >= 180 + thresholdSeconds);
    }
  },
);

test('a partition whose consumers crash in a loop counts as stuck until its offset advances, even while it has no owner', () => {
  const coordinator = new Coordinator();
  const restart = (owner: string | null) => {
    for (const members of [1, 0]) coordinator.rebalance(members);
    return coordinator.sample(1, { owner });
  };
  for (const owner of [null, null, 'second']) expect(restart(owner)).not.toContain('stuck');

  for (const owner of [null, 'third', null]) expect(restart(owner)).toEqual(['stuck']);
  expect(coordinator.sample(4, (index) => ({ offset: 100 + index, end: 100 + index }))).toEqual([]);
});

test('a partition does not count as stuck when its group grows, or when a member that does not own it restarts', () => {
  const coordinator = new Coordinator();
  for (const members of [1, 2, 3, 4, 5, 5, 5, 5, 5]) {
    coordinator.rebalance(members);
    expect(coordinator.sample(1, { owner: `owner of ${members}`, fetches: [away] })).not.toContain('stuck');
  }
});

test('a new coordinator continues the lag diagnosis with the group history that it copied from the previous coordinator', () => {
  const coordinator = new Coordinator();
  coordinator.sample(5, { fetches: [away] });
  const copies = coordinator.histories.groupsToCopy().map((groupId) => coordinator.histories.describe(groupId, 0)!);

  coordinator.histories = new GroupHistories({ monotonic: () => coordinator.now });
  coordinator.histories.storeCopies(1, copies);

  expect(coordinator.histories.describe('billing', 0)).toEqual(copies[0]);
  expect(coordinator.sample(1, { leaderEpoch: 1 })).toEqual(['slow-or-hung']);
});

test('a new coordinator knows the repeated rebalances of a group that has read everything', () => {
  const coordinator = new Coordinator();
  const rebalanceAndSample = (count: number) => {
    for (let round = 0; round < count; round++) {
      coordinator.rebalance(1 + (round % 2));
      coordinator.sample(1, { offset: 0, end: 0 });
    }
  };
  rebalanceAndSample(1);
  expect(coordinator.histories.groupsToCopy()).toEqual([]);
  rebalanceAndSample(10);
  const copies = coordinator.histories.groupsToCopy().map((groupId) => coordinator.histories.describe(groupId, 0)!);

  coordinator.histories = new GroupHistories({ monotonic: () => coordinator.now });
  coordinator.histories.storeCopies(1, copies);

  expect(coordinator.sample(1, { offset: 0, end: 0 })).toEqual(['(rebalancing)']);
  coordinator.sample(90, { offset: 0, end: 0 });
  expect(coordinator.histories.groupsToCopy()).toEqual([]);
});

test('the history keeps the last hour, and has no lag before the first commit', () => {
  const coordinator = new Coordinator();
  coordinator.sample(3, { offset: null });
  expect(coordinator.histories.describe('billing', 1_000)!.samples).toEqual([]);

  coordinator.sample(500, flow(1, 2));

  const { samples, partitions } = coordinator.histories.describe('billing', 1_000)!;
  expect([samples.length, samples.at(-1), partitions[0]!.lags.length]).toEqual([maxSamples, { ageMs: 0, lag: 499 }, 30]);
});

test('the last commit of a leaving member is not mistaken for a commit of a non-member', () => {
  const coordinator = new Coordinator();
  coordinator.sample(1, {});

  expect(coordinator.sample(1, { offset: 6, owner: null })).toEqual(['no-members']);
  expect(coordinator.sample(1, { offset: 7, owner: null })).not.toContain('no-members');
});

test('a group history counts concurrent joins as one rebalance, ignores the last leave, and is dropped if the group moves', () => {
  const coordinator = new Coordinator();
  for (const members of [1, 2, 3]) coordinator.rebalance(members);
  coordinator.sample(1, {});
  coordinator.rebalance(0);

  expect(coordinator.histories.describe('billing', 1)!.rebalanceAgesMs).toEqual([10_000]);
  coordinator.histories.addSamples([], []);
  expect(coordinator.histories.describe('billing', 1)).toBeUndefined();
});

test('the history of a group shows only the throttled clients and share workers that belong to that group', () => {
  const { histories } = new Coordinator();
  const throttled = ['reader', 'unrelated'].map((clientId) => ({ clientId, brokerId: 2, quota: 'consumer_byte_rate', limit: 1 }));
  const samples = ['billing', 'busy', 'unused'].map((groupId, index) => ({ groupId, clientIds: index ? [] : ['reader'], partitions: [] }));

  histories.addSamples(samples, throttled, ['busy']);

  expect(samples.map(({ groupId }) => histories.describe(groupId, 1))).toMatchObject([
    { throttles: [{ clientId: 'reader' }] },
    { readsWithoutMembers: true },
    { readsWithoutMembers: false },
  ]);
});
