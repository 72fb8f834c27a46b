import { beforeEach, expect, test } from 'vitest';
import { type KnownTopic, readMetadata } from '#client';
import { createRecordFilter } from '#client/filter/record-filter.ts';
import { FakeCluster, TickClock } from '#client/testing.ts';
import { sleep } from '#platform';
import { batchesIn, type RequestOf } from '#protocol';
import type { fetch } from '#protocol/apis/fetch.ts';
import { MemoryBudget } from '#transport';
import { RecordReader } from './record-reader.ts';
import { TopicTails } from './topic-tail.ts';

type FetchRequest = RequestOf<typeof fetch>;

let cluster: FakeCluster;
let tails: TopicTails;
const caller = { authorize: () => {}, mayAsFilter: () => true };
let known: KnownTopic;
const memory = new MemoryBudget(64 * 1024 * 1024).http;

beforeEach(async () => {
  cluster = new FakeCluster(new TickClock());
  cluster.addTopic('orders', 1);
  tails = new TopicTails({ cluster, memory, closing: new AbortController().signal });
  known = (await readMetadata(cluster, ['orders'])).topics.get('orders')!;
});

function readerAt(offset: bigint, leaderEpoch = -1): RecordReader {
  const topics = [{ name: 'orders', id: known.id, known, partitions: [{ partition: 0, offset, leaderEpoch }] }];
  return new RecordReader({ cluster, caller, tails, memory, topics, includesNewPartitions: true });
}

function searchFor(text: string): RecordReader {
  const topics = [{ name: 'orders', id: known.id, known, partitions: [{ partition: 0, offset: 0n, leaderEpoch: -1 }] }];
  const search = { filter: createRecordFilter({ contains: [text] })!, quota: { user: 'alice', countSearch: () => 0 } };
  return new RecordReader({ cluster, caller, tails, memory, topics, search, includesNewPartitions: false });
}

/** Returns the value of the next record. */
async function takeNext(reader: RecordReader): Promise<string> {
  for (;;) {
    const item = reader.take();
    if (item !== undefined && 'record' in item) return String(item.record.value);
    await reader.load(cluster.clock.monotonic() + 5_000);
  }
}

/** Appends records that the shared tail keeps, because a slow reader has taken only the first one. */
async function appendForSlowReader(...values: string[]): Promise<RecordReader> {
  const slow = readerAt(0n);
  const until = cluster.clock.monotonic() + 5_000;
  await slow.load(until);
  while (slow.take() === undefined) {
    const loading = slow.load(until);
    if (cluster.topics.get('orders')![0]!.batches.length === 0)
      cluster.append('orders', 0, { records: values.map((value) => ({ value })) });
    await loading;
  }
  return slow;
}

/** Reads values for some time. Also returns how often the reader found something to do. */
async function readFor(reader: RecordReader, ms: number): Promise<{ values: string[]; loads: number }> {
  const until = cluster.clock.monotonic() + ms;
  const values: string[] = [];
  let loads = 0;
  while (await reader.load(until)) {
    loads++;
    for (let item = reader.take(); item !== undefined; item = reader.take()) if ('record' in item) values.push(String(item.record.value));
  }
  return { values, loads };
}

test('a reader at the log end waits even if its leader epoch is unknown and the TopicTail still has older records', async () => {
  const slow = await appendForSlowReader('a', 'b');
  const reader = readerAt(2n);

  const { loads } = await readFor(reader, 200);

  expect(loads).toBeLessThan(4);
  slow.close();
  reader.close();
});

test('after a log truncation, a reader does not return the stale records in the shared TopicTail', async () => {
  const slow = await appendForSlowReader('a', 'b', 'c');
  const [log] = cluster.topics.get('orders')!;
  Object.assign(log!, { batches: [], highWatermark: 0n, lastStableOffset: 0n });
  cluster.append('orders', 0, { records: [{ value: 'a' }] });
  // The tail finds out that the log ends before its offset.
  await sleep(cluster.clock, 50);
  const reader = readerAt(1n, 0);
  const reading = readFor(reader, 200);
  await sleep(cluster.clock, 50);
  cluster.append('orders', 0, { records: [{ value: 'new' }] });

  expect((await reading).values).toEqual(['new']);
  slow.close();
  reader.close();
});

test('a reader does not rewind because of a former leader that is unaware of the new leader', async () => {
  cluster.append('orders', 0, { records: [{ value: 'a' }, { value: 'b' }] });
  let isStale = true;
  cluster.intercept = ({ api, request }) => {
    if (api !== 'Fetch' || !isStale) return undefined;
    const [{ topicId, partitions }] = (request as RequestOf<typeof fetch>).topics as [RequestOf<typeof fetch>['topics'][number]];
    const errorCode = partitions[0]!.currentLeaderEpoch === 0 ? 'OFFSET_OUT_OF_RANGE' : 'UNKNOWN_LEADER_EPOCH';
    return { responses: [{ topicId, partitions: [{ partitionIndex: 0, errorCode, highWatermark: 1n, records: null }] }] };
  };
  const [log] = cluster.topics.get('orders')!;
  const { batches } = log!;
  Object.assign(log!, { batches: [], highWatermark: 1n, lastStableOffset: 1n });
  const reader = readerAt(2n, 1);
  const reading = readFor(reader, 400);
  await sleep(cluster.clock, 100);
  isStale = false;
  Object.assign(log!, { batches, highWatermark: 2n, lastStableOffset: 2n });
  cluster.append('orders', 0, { records: [{ value: 'c' }] });

  expect((await reading).values).toEqual(['c']);
  reader.close();
});

test('a search prefetches the next batch while it searches the previous batch, and fetches each batch only once', async () => {
  for (const value of ['coffee', 'coffee', 'tea 1', 'coffee', 'tea 2', 'tea 3', 'coffee', 'coffee', 'tea 4'])
    cluster.append('orders', 0, { records: [{ value }] });
  const reader = searchFor('tea');
  const fetchedOffsets = () =>
    cluster.sent
      .filter(({ api }) => api === 'Fetch')
      .map(({ request }) => Number((request as FetchRequest).topics[0]!.partitions[0]!.fetchOffset));

  const first = await takeNext(reader);
  const offsetsAtFirst = fetchedOffsets();
  const rest = [await takeNext(reader), await takeNext(reader), await takeNext(reader)];

  expect([first, ...rest]).toEqual(['tea 1', 'tea 2', 'tea 3', 'tea 4']);
  expect(offsetsAtFirst).toEqual([0, 1, 2, 3]);
  expect(fetchedOffsets()).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
  reader.close();
  await expect.poll(() => memory.usedBytes).toBe(0);
});

test('a search resumes at the correct record after it has released its memory', async () => {
  for (const value of ['coffee', 'coffee', 'tea 1', 'tea 2', 'tea 3']) cluster.append('orders', 0, { records: [{ value }] });
  const reader = searchFor('tea');

  const first = await takeNext(reader);
  reader.release();

  await expect.poll(() => memory.usedBytes).toBe(0);
  expect([first, await takeNext(reader), await takeNext(reader)]).toEqual(['tea 1', 'tea 2', 'tea 3']);
  reader.close();
});

test('a search continues after a prefetch has failed', async () => {
  for (const value of ['coffee', 'coffee', 'tea 1', 'tea 2']) cluster.append('orders', 0, { records: [{ value }] });
  const reader = searchFor('tea');
  let isFailing = false;
  cluster.intercept = ({ api, request }) => {
    if (api !== 'Fetch' || !isFailing) return undefined;
    isFailing = false;
    const [{ topicId }] = (request as FetchRequest).topics as [FetchRequest['topics'][number]];
    return { responses: [{ topicId, partitions: [{ partitionIndex: 0, errorCode: 'NOT_LEADER_OR_FOLLOWER', records: null }] }] };
  };

  await reader.load(Number.POSITIVE_INFINITY);
  reader.take();
  isFailing = true;

  expect([await takeNext(reader), await takeNext(reader)]).toEqual(['tea 1', 'tea 2']);
  reader.close();
});

test('a search continues if the leader does not know the leader epoch of the last record', async () => {
  for (const value of ['coffee', 'coffee', 'coffee', 'tea']) cluster.append('orders', 0, { records: [{ value }] });
  const [third] = batchesIn(cluster.topics.get('orders')![0]!.batches[2]!);
  third!.assignOffsets(2n, 5);
  cluster.intercept = ({ api, request }) => {
    const [topic] = api === 'Fetch' ? (request as FetchRequest).topics : [];
    if (topic?.partitions[0]?.lastFetchedEpoch !== 5) return undefined;
    if (cluster.sent.length > 20) throw new Error('the search repeats the same fetch');
    const divergingEpoch = { epoch: 4, endOffset: 3n };
    return { responses: [{ topicId: topic.topicId, partitions: [{ partitionIndex: 0, highWatermark: 4n, divergingEpoch }] }] };
  };
  const reader = searchFor('tea');

  expect(await takeNext(reader)).toBe('tea');
  reader.close();
});
