import { expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { buildEndTransactionMarker, type RequestOf } from '#protocol';
import type { fetch } from '#protocol/apis/fetch.ts';
import { ClusterWithTimeouts } from '../cluster.ts';
import { FakeCluster, TickClock } from '../testing.ts';
import { lagOf, UnreadRecordCache } from './lag.ts';

const nowMs = Date.UTC(2026, 0, 1);
/** Creates a cluster whose wall clock stands still. */
const createCluster = () => new FakeCluster(Object.assign(new TickClock(), { now: () => nowMs }));
const recordsWithAge = (ageMs: number, ...texts: string[]) => ({
  records: texts.map((text) => ({ value: Buffer.from(text), timestamp: BigInt(nowMs - ageMs) })),
});
const producer = { producerId: 7n, producerEpoch: 0 };
const at = (offset: bigint | null, partition = 0) => [{ topic: 'orders', partition, offset }];

test('lag is the log end offset minus the committed offset, and lagMs is the age of the first unread record', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 2);
  cluster.append('orders', 0, recordsWithAge(60_000, 'a', 'b'));
  cluster.append('orders', 0, recordsWithAge(20_000, 'c'));

  const [one] = await lagOf(cluster, at(1n));
  const [two] = await lagOf(cluster, at(2n));
  const [done] = await lagOf(cluster, at(3n));

  expect(one).toMatchObject({ logEndOffset: 3n, lag: 2n });
  expect(one!.lagMs).toBe(60_000);
  expect(two).toMatchObject({ lag: 1n });
  expect(two!.lagMs).toBe(20_000);
  expect(done).toMatchObject({ logEndOffset: 3n, lag: 0n, lagMs: 0 });
});

test('the lag of many partitions is computed in several turns of the event loop', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 1_000);
  let turns = 0;
  const nextTurn = async () => {
    turns++;
  };
  const clock = Object.assign(new NodeClock(), { monotonic: () => 0, nextTurn });
  const places = Array.from({ length: 1_000 }, (_, partition) => at(0n, partition)[0]!);

  const lags = await lagOf(Object.assign(new ClusterWithTimeouts(cluster, 1_000), { clock }), places);

  expect(lags.map(({ partition, lag }) => [partition, lag])).toEqual(places.map(({ partition }) => [partition, 0n]));
  expect(turns).toBeGreaterThan(100);
});

test('lag is null for a partition without a committed offset', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 1);
  cluster.append('orders', 0, recordsWithAge(60_000, 'a'));

  expect(await lagOf(cluster, at(null))).toMatchObject([{ topic: 'orders', partition: 0, logEndOffset: 1n, lag: null, lagMs: null }]);
});

test('a group without a committed offset counts as blocked by a transaction only if the log starts with that transaction', async () => {
  const cluster = createCluster();
  const [log] = cluster.addTopic('orders', 1);
  expect(await lagOf(cluster, at(null))).toMatchObject([{ waitsForTransaction: false }]);
  cluster.append('orders', 0, recordsWithAge(0, 'a', 'b'));

  log!.lastStableOffset = 0n;
  expect(await lagOf(cluster, at(null))).toMatchObject([{ waitsForTransaction: true }]);
  log!.lastStableOffset = 1n;
  expect(await lagOf(cluster, at(null))).toMatchObject([{ waitsForTransaction: false }]);
});

test('if unread records were deleted, lag counts them, but lagMs is the age of the first remaining record', async () => {
  const cluster = createCluster();
  const [log] = cluster.addTopic('orders', 1);
  cluster.append('orders', 0, recordsWithAge(60_000, 'a'));
  cluster.append('orders', 0, recordsWithAge(20_000, 'b'));
  log!.start = 1n;

  const [lag] = await lagOf(cluster, at(0n));

  expect(lag).toMatchObject({ lag: 2n });
  expect(lag!.lagMs).toBe(20_000);
});

test('lagMs ignores transaction markers and aborted records, but counts records behind an open transaction', async () => {
  const cluster = createCluster();
  const [log] = cluster.addTopic('orders', 1);
  cluster.append('orders', 0, { ...recordsWithAge(60_000, 'aborted'), ...producer, isTransactional: true, baseSequence: 0 });
  cluster.append('orders', 0, buildEndTransactionMarker({ ...producer, type: 'ABORT', coordinatorEpoch: 0, timestamp: 0 }));
  log!.aborted.push({ producerId: 7n, firstOffset: 0n });
  expect(await lagOf(cluster, at(0n))).toMatchObject([{ lag: 0n, lagMs: 0 }]);

  cluster.append('orders', 0, {
    ...recordsWithAge(40_000, 'open'),
    ...producer,
    producerId: 8n,
    isTransactional: true,
    baseSequence: 0,
  });
  log!.lastStableOffset = 2n;
  const [blocked] = await lagOf(cluster, at(0n));
  expect(blocked).toMatchObject({ lag: 3n, lastStableOffset: 2n, waitsForTransaction: true });
  expect(blocked!.lagMs).toBe(40_000);

  log!.lastStableOffset = 3n;
  const [lag] = await lagOf(cluster, at(0n));
  expect(lag!.lagMs).toBe(40_000);
});

test('lag is null for a partition without a leader, and known for all other partitions', async () => {
  const cluster = createCluster();
  const [, second] = cluster.addTopic('orders', 2);
  second!.leader = -1;

  expect(await lagOf(cluster, [...at(0n, 0), ...at(0n, 1), { topic: 'gone', partition: 0, offset: 3n }])).toMatchObject([
    { topic: 'orders', partition: 0, logEndOffset: 0n, lag: 0n, lagMs: 0 },
    { topic: 'orders', partition: 1, logEndOffset: null, lag: null, lagMs: null },
    { topic: 'gone', partition: 0, logEndOffset: null, lag: null, lagMs: null },
  ]);
});

test('after a leader election, the lag is read from the new leader', async () => {
  const cluster = createCluster();
  const [log] = cluster.addTopic('orders', 1);
  cluster.append('orders', 0, recordsWithAge(60_000, 'a'));
  let metadataRequests = 0;
  cluster.intercept = ({ api }) => {
    // The first Metadata responses still contain the old leader.
    if (api === 'Metadata') log!.leader = metadataRequests++ < 3 ? 2 : 1;
    else if (api === 'ListOffsets' && metadataRequests <= 3) log!.leader = 3;
    return undefined;
  };

  const [lag] = await lagOf(cluster, at(0n));

  expect(lag).toMatchObject({ lag: 1n });
});

test('lagMs is null when the first unread record has no timestamp', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 1);
  cluster.append('orders', 0, { records: [{ value: Buffer.from('a'), timestamp: -1n }] });

  expect(await lagOf(cluster, at(0n))).toMatchObject([{ lag: 1n, lagMs: null }]);
});

test('the log end offset of a partition is requested only once, even if several groups consume the partition', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 1);
  cluster.append('orders', 0, recordsWithAge(60_000, 'a', 'b'));

  const lags = await lagOf(cluster, [...at(0n), ...at(1n), ...at(2n), ...at(null)]);

  expect(lags.map(({ lag }) => lag)).toEqual([2n, 1n, 0n, null]);
  expect(lags.map(({ lagMs }) => lagMs !== null && lagMs > 0)).toEqual([true, true, false, false]);
  const requests = cluster.sent
    .filter(({ api }) => api === 'ListOffsets')
    .map(({ request }) => request as { topics: { partitions: object[] }[] });
  expect(requests.map(({ topics }) => topics.flatMap(({ partitions }) => partitions).length)).toEqual([1, 1, 1]);
});

test('the first unread records of many partitions are fetched with one request to each leader', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 6).forEach((log, index) => {
    log.leader = 1 + (index % 2);
    cluster.append('orders', index, recordsWithAge(60_000, 'a', 'b'));
  });

  const lags = await lagOf(
    cluster,
    [0, 1, 2, 3, 4, 5].flatMap((partition) => at(1n, partition)),
  );

  for (const { lagMs } of lags) expect(lagMs).toBe(60_000);
  expect(cluster.sent.filter(({ api }) => api === 'Fetch')).toHaveLength(2);
});

test('a partition is fetched again on its own if its first batch does not fit into the shared response', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 2);
  for (const partition of [0, 1]) cluster.append('orders', partition, recordsWithAge(60_000, 'a'));
  cluster.intercept = ({ api, request }) => {
    if (api !== 'Fetch') return undefined;
    const [{ topicId, partitions }] = (request as RequestOf<typeof fetch>).topics as [RequestOf<typeof fetch>['topics'][number]];
    if (partitions.length === 1) return undefined;
    return { responses: [{ topicId, partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, records: null })) }] };
  };

  const lags = await lagOf(cluster, [...at(0n, 0), ...at(0n, 1)]);

  for (const { lagMs } of lags) expect(lagMs).toBe(60_000);
});

test('while a group makes no progress, lagMs grows, but the first unread record is fetched only once', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 1);
  cluster.append('orders', 0, recordsWithAge(60_000, 'a'));
  cluster.append('orders', 0, recordsWithAge(20_000, 'b'));
  const cache = new UnreadRecordCache();
  const fetchCount = () => cluster.sent.filter(({ api }) => api === 'Fetch').length;

  const [first] = await lagOf(cluster, at(0n), { cache });
  expect(fetchCount()).toBe(1);
  cluster.clock.now = () => nowMs + 1_000;
  const [second] = await lagOf(cluster, at(0n), { cache });
  expect(fetchCount()).toBe(1);
  expect([first!.lagMs, second!.lagMs]).toEqual([60_000, 61_000]);
  const [moved] = await lagOf(cluster, at(1n), { cache });
  expect(fetchCount()).toBe(2);
  expect(moved!.lagMs).toBe(21_000);
});

test('lagOf() finds a new record even if its previous call found only a transaction marker', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 1);
  cluster.append('orders', 0, buildEndTransactionMarker({ ...producer, type: 'ABORT', coordinatorEpoch: 0, timestamp: 0 }));
  const cache = new UnreadRecordCache();
  expect(await lagOf(cluster, at(0n), { cache })).toMatchObject([{ lagMs: 0 }]);

  cluster.append('orders', 0, recordsWithAge(30_000, 'a'));

  const [lag] = await lagOf(cluster, at(0n), { cache });
  expect(lag!.lagMs).toBe(30_000);
});

test('for a partition that could not be read within timeLimitMs, lagMs is null, but lag is known', async () => {
  const cluster = createCluster();
  cluster.addTopic('orders', 1);
  cluster.append('orders', 0, recordsWithAge(60_000, 'a'));

  expect(await lagOf(cluster, at(0n), { timeLimitMs: 0 })).toMatchObject([{ lag: 1n, lagMs: null }]);
});
