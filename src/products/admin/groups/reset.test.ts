import { beforeEach, expect, test, vi } from 'vitest';
import { FakeCluster } from '#client/testing.ts';
import { applyOffsetReset, listPartitionsInScope, listPartitionsToReset, planReset, type ResetTarget } from './reset.ts';

let cluster: FakeCluster;
beforeEach(() => {
  cluster = new FakeCluster();
  const logs = cluster.addTopic('orders', 2);
  for (const partition of [0, 1])
    for (let i = 1; i <= 10; i++)
      cluster.append('orders', partition, { records: [{ value: Buffer.from(`${i}`), timestamp: BigInt(i * 1000) }] });
  logs[0]!.start = 2n;
  cluster.offsets.set('readers', new Map([['orders-0', 5n]]));
});

const all = () => listPartitionsInScope(cluster, 'readers', [{ topic: 'orders', partitions: 'all' }]);
const plan = async (target: ResetTarget) =>
  (await planReset(cluster, 'readers', await all(), target)).map(({ newOffset }) => Number(newOffset));

test.each<{ target: ResetTarget; expected: number[]; reason: string }>([
  { target: { to: 'earliest' }, expected: [2, 0], reason: 'these are the log start offsets' },
  { target: { to: 'latest' }, expected: [10, 10], reason: 'both log end offsets are 10' },
  { target: { to: 'current' }, expected: [5, 10], reason: 'a partition without a committed offset gets the log end offset' },
  { target: { to: 'offset', offset: 4n }, expected: [4, 4], reason: 'both partitions have this offset' },
  { target: { to: 'offset', offset: 1n }, expected: [2, 1], reason: 'the log of the first partition starts at offset 2' },
  { target: { to: 'offset', offset: 99n }, expected: [10, 10], reason: 'the requested offset is after the log end' },
  { target: { to: 'time', timestamp: 7000n }, expected: [6, 6], reason: 'the record with this timestamp has offset 6' },
  { target: { to: 'time', timestamp: 6500n }, expected: [6, 6], reason: 'the first later record has offset 6' },
  { target: { to: 'time', timestamp: -1n }, expected: [2, 0], reason: 'a time before 1970 is earlier than all records' },
  { target: { to: 'time', timestamp: 99_000n }, expected: [10, 10], reason: 'all records are older, so the log end offset is used' },
])('resetting two partitions to "$target.to" gives the offsets $expected: $reason', async ({ target, expected }) => {
  expect(await plan(target)).toEqual(expected);
});

test.each([
  { by: 2n, expected: 7n },
  { by: -2n, expected: 3n },
  { by: -99n, expected: 2n },
  { by: 99n, expected: 10n },
])('an offset reset with a shift of $by changes the committed offset from 5 to $expected', async ({ by, expected }) => {
  const places = await listPartitionsInScope(cluster, 'readers', [{ topic: 'orders', partitions: [0] }]);

  expect(await planReset(cluster, 'readers', places, { to: 'shift', by })).toEqual([
    { topic: 'orders', partition: 0, currentOffset: 5n, newOffset: expected, logStartOffset: 2n },
  ]);
});

test('an offset reset with a shift fails for a partition without a committed offset', async () => {
  await expect(plan({ to: 'shift', by: 1n })).rejects.toMatchObject({
    errorName: 'INVALID_REQUEST',
    message: expect.stringContaining('orders-1 cannot be shifted'),
  });
});

test('planReset() changes no offsets, and applyOffsetReset() commits the planned offsets', async () => {
  const places = await all();
  const planned = await planReset(cluster, 'readers', places, {
    to: 'given',
    offsets: [
      { topic: 'orders', partition: 0, offset: 3n },
      { topic: 'orders', partition: 1, offset: 77n },
    ],
  });
  expect(cluster.sent.some(({ api }) => api === 'OffsetCommit')).toBe(false);

  await applyOffsetReset(cluster, 'readers', planned);

  expect(cluster.offsets.get('readers')).toEqual(
    new Map([
      ['orders-0', 3n],
      ['orders-1', 10n],
    ]),
  );
});

test('resetting offsets fails if the group has members, even if they joined after planReset()', async () => {
  const planned = await planReset(cluster, 'readers', await all(), { to: 'earliest' });
  cluster.members.set('readers', ['alice', 'bob']);
  const refusal = {
    errorName: 'NON_EMPTY_GROUP',
    message: expect.stringMatching(/^group readers has 2 members: alice \(client client-of-alice at 127\.0\.0\.1\), bob .*Stop them first/),
  };

  await expect(plan({ to: 'earliest' })).rejects.toMatchObject(refusal);
  await expect(applyOffsetReset(cluster, 'readers', planned)).rejects.toMatchObject(refusal);
  expect(cluster.offsets.get('readers')).toEqual(new Map([['orders-0', 5n]]));
});

test('an offset reset with the scope "committed" includes exactly the partitions with a committed offset', async () => {
  expect(await listPartitionsInScope(cluster, 'readers', 'committed')).toEqual([{ topic: 'orders', partition: 0 }]);
  expect(await listPartitionsInScope(cluster, 'nobody', 'committed')).toEqual([]);
});

test.each<{ target: ResetTarget; expected: number[] }>([
  { target: { to: 'earliest' }, expected: [0, 1] },
  { target: { to: 'time', timestamp: 0n }, expected: [0, 1] },
  { target: { to: 'shift', by: 1n }, expected: [0] },
  { target: { to: 'current' }, expected: [0] },
])(
  'a reset of all topics to $target.to changes the partitions $expected, if only partition 0 has a commit',
  async ({ target, expected }) => {
    const places = await listPartitionsToReset(cluster, 'readers', 'committed', target);

    expect(places.map(({ partition }) => partition)).toEqual(expected);
  },
);

test('an offset reset for a topic or partition that does not exist fails, and the error message names it', async () => {
  await expect(listPartitionsInScope(cluster, 'readers', [{ topic: 'nope', partitions: 'all' }])).rejects.toMatchObject({
    message: 'topic nope does not exist',
  });
  await expect(listPartitionsInScope(cluster, 'readers', [{ topic: 'orders', partitions: [0, 2] }])).rejects.toMatchObject({
    errorName: 'UNKNOWN_TOPIC_OR_PARTITION',
    message: 'topic orders has no partition 2, only 0 to 1',
  });
});

test('a topic that appears several times in the scope is expanded only once', async () => {
  cluster.addTopic('large', 1_000);
  const pause = vi.spyOn(cluster.clock.scheduler, 'pause');
  const scope = Array.from({ length: 1_000 }, () => ({ topic: 'large', partitions: 'all' as const }));

  const places = await listPartitionsInScope(cluster, 'readers', scope);

  expect([places.length, pause.mock.calls.length]).toEqual([1_000, 1]);
});
