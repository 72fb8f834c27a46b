/** Feeds samples to a coordinator, and checks what the rules make of its facts. */
import { expect, test } from 'vitest';
import { findCauses } from '#client';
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
  readonly isSubscribed?: boolean;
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
    for (let index = 0; index < count; index++) causes = this.#add([typeof rowsAt === 'function' ? rowsAt(index) : rowsAt].flat());
    return causes;
  }

  #add(rows: readonly Row[]): string[] {
    this.now += 10_000;
    const partitions = rows.map(({ offset = 5, end = 100, start = 0, owner = 'first', ...row }, partition) => {
      const committedOffset = offset === null ? null : BigInt(offset);
      const previous = this.histories.partitionsOf('billing')[partition];
      const from = offset ?? (isUnchanged(previous, null) ? Number(previous.offset) : end);
      const firstRecord = Math.max(start, row.firstRecord ?? from);
      const lag = firstRecord < end ? BigInt(end - from) : 0n;
      const ends = { logStartOffset: BigInt(start), lastStableOffset: BigInt(end), logEndOffset: BigInt(end) };
      const unread = { lag, lagMs: lag ? 600_000 : 0, firstUnreadOffset: BigInt(firstRecord) };
      return {
        measured: { topic: 'orders', partition, ...ends, ...unread, waitsForTransaction: row.waitsForTransaction ?? false },
        committedOffset,
        owner: owner === null ? undefined : { memberId: owner, clientId: 'reader', host: 'here' },
        isSubscribed: row.isSubscribed,
        fetches: (row.fetches ?? []).map((each) => ({ firstOffset: 0n, offset: 5n, limit: 100n, ageMs: 0, idleMs: 0, ...each })),
      };
    });
    const clientIds = rows.some(({ owner, isSubscribed }) => owner !== null || isSubscribed === false) ? ['reader'] : [];
    this.histories.addSamples([{ groupId: 'billing', clientIds, partitions }], []);
    return findCauses({
      ...{ groupId: 'billing', type: 'classic', coordinator: 1, members: clientIds.length, now: 0 },
      offsets: partitions.flatMap(({ measured, committedOffset: currentOffset }) =>
        currentOffset === null ? [] : { ...measured, currentOffset },
      ),
      history: this.histories.describe('billing', 30),
      ...{ offlineReplicasOf: () => undefined, retentionOf: () => undefined, transactionOf: () => undefined, hasTransactions: () => true },
    }).map(({ cause, level }) => (level === 'note' ? `(${cause})` : cause));
  }
}

const away = { ageMs: 40_000, idleMs: 40_000 };
const atEnd = { offset: 100n };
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
  ['a consumer that was stopped', 8, (index) => (index < 3 ? { fetches: [away] } : { owner: null }), ['no-members']],
  [
    'a stopped consumer whose client id reads on in another group',
    8,
    (index) => ({ owner: index < 3 ? 'first' : null, fetches: [atEnd] }),
    ['no-members'],
  ],
  ['a new leader that the consumer has not asked', 8, (index) => ({ fetches: index < 3 ? [away] : [] }), ['slow-or-hung']],
  ['no commit after a start at the beginning', 9, { offset: null, fetches: [away] }, ['never-committed']],
  ['no commit after a start at the end', 9, { offset: null, fetches: [{ ...atEnd, firstOffset: 100n }] }, []],
  ['no commit and no known fetch, while records arrive', 10, (index) => ({ offset: null, end: 100 + index }), ['never-committed']],
  ['a topic that the group has left', 9, { owner: null, isSubscribed: false }, ['(not-subscribed)']],
  ['a transaction that has just ended', 9, (index) => ({ waitsForTransaction: index < 7, fetches: [away] }), []],
  ['markers only', 9, { firstRecord: 100, fetches: [away] }, []],
  ['a consumer that keeps up', 9, flow(1_000, 1_000, 900), []],
  ['a slow consumer', 5, flow(100, 300), ['slow']],
  ['a backlog that shrinks', 5, flow(100, 10, 5_000), ['(catching-up)']],
  ['a single burst', 6, (index) => ({ offset: index * 100, end: index < 1 ? 50 : 5_000 }), ['(catching-up)']],
  ['a busy key', 5, (index) => [flow(100, 300)(index), flow(10, 10)(index), flow(10, 10)(index)], ['hot-partition']],
  ['a connector that commits every minute', 18, (index) => ({ offset: index - (index % 6), end: index + 1, fetches: [atEnd] }), []],
  ['a partition that waits for its turn', 8, (index) => [{ fetches: [away] }, flow(100, 100, 100)(index)], []],
  ['deleted records that were seen', 4, (index) => ({ start: index < 3 ? 0 : 100 }), ['retention']],
  ['deleted offsets that were seen to be aborted', 4, (index) => ({ firstRecord: 100, start: index < 3 ? 0 : 100 }), []],
  ['deleted offsets that nobody has seen', 2, { start: 100 }, ['(retention)']],
])('the causes are correct for %s', (_, count, rows, expected) => {
  expect(new Coordinator().sample(count, rows)).toEqual(expected);
});

test('a crash loop is stuck whether or not a consumer is in the group, until one gets past the offset', () => {
  const coordinator = new Coordinator();
  const restart = (owner: string | null) => {
    for (const members of [1, 0]) coordinator.rebalance(members);
    return coordinator.sample(1, { owner });
  };
  for (const owner of [null, null, 'second']) expect(restart(owner)).not.toContain('stuck');

  for (const owner of [null, 'third', null]) expect(restart(owner)).toEqual(['stuck']);
  expect(coordinator.sample(4, (index) => ({ offset: 100 + index, end: 100 + index }))).toEqual([]);
});

test('neither a growing group nor the restarts of another member make a partition stuck', () => {
  const coordinator = new Coordinator();
  for (const members of [1, 2, 3, 4, 5, 5, 5, 5, 5]) {
    coordinator.rebalance(members);
    expect(coordinator.sample(1, { owner: `owner of ${members}`, fetches: [away] })).not.toContain('stuck');
  }
});

test('a new coordinator continues with its copy of the facts', () => {
  const coordinator = new Coordinator();
  coordinator.sample(5, { fetches: [away] });
  const copies = coordinator.histories.groupsThatWait().map((groupId) => coordinator.histories.describe(groupId, 0)!);

  coordinator.histories = new GroupHistories({ monotonic: () => coordinator.now });
  coordinator.histories.storeCopies(1, copies);

  expect(coordinator.histories.describe('billing', 0)).toEqual(copies[0]);
  expect(coordinator.sample(1, {})).toEqual(['slow-or-hung']);
});

test('the history keeps the last hour, and has no lag before the first commit', () => {
  const coordinator = new Coordinator();
  coordinator.sample(3, { offset: null });
  expect(coordinator.histories.describe('billing', 1_000)!.samples).toEqual([]);

  coordinator.sample(500, flow(1, 2));

  const { samples, partitions } = coordinator.histories.describe('billing', 1_000)!;
  expect([samples.length, samples.at(-1), partitions[0]!.lags.length]).toEqual([maxSamples, { ageMs: 0, lag: 499 }, 30]);
});

test('the last commit of a member that leaves does not count as a reader without membership', () => {
  const coordinator = new Coordinator();
  coordinator.sample(1, {});

  expect(coordinator.sample(1, { offset: 6, owner: null })).toEqual(['no-members']);
  expect(coordinator.sample(1, { offset: 7, owner: null })).not.toContain('no-members');
});

test('members that join together count as one rebalance, a last leave as none, and a group that has moved is forgotten', () => {
  const coordinator = new Coordinator();
  for (const members of [1, 2, 3]) coordinator.rebalance(members);
  coordinator.sample(1, {});
  coordinator.rebalance(0);

  expect(coordinator.histories.describe('billing', 1)!.rebalanceAgesMs).toEqual([10_000]);
  coordinator.histories.addSamples([], []);
  expect(coordinator.histories.describe('billing', 1)).toBeUndefined();
});

test('a group learns only of its own throttled members and workers', () => {
  const { histories } = new Coordinator();
  const throttled = ['reader', 'stranger'].map((clientId) => ({ clientId, brokerId: 2, quota: 'consumer_byte_rate', limit: 1 }));
  const samples = ['billing', 'busy', 'unused'].map((groupId, index) => ({ groupId, clientIds: index ? [] : ['reader'], partitions: [] }));

  histories.addSamples(samples, throttled, ['busy']);

  expect(samples.map(({ groupId }) => histories.describe(groupId, 1))).toMatchObject([
    { throttles: [{ clientId: 'reader' }] },
    { readsWithoutMembers: true },
    { readsWithoutMembers: false },
  ]);
});
