import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { partitionForRecordKey } from '#client';
import { BackgroundThread, sleep } from '#platform';
import { RecordBatch } from '#protocol';
import { MemoryBudget } from '#transport';
import { createClient, type SearchProgress } from '../client/index.ts';
import { eventsIn, type RecordServer, startRecordServer } from './testing.ts';

const orders = '/v1/topics/orders/records';

let server: RecordServer;
beforeEach(async () => {
  server = await startRecordServer();
  server.cluster.addTopic('orders', 3);
});
afterEach(() => server.close());

/** Appends records whose timestamps are 1, 2, 3 and so on. */
function append(partition: number, ...values: string[]): void {
  for (const value of values) {
    const timestamp = BigInt(server.cluster.topics.get('orders')![partition]!.batches.length + 1);
    server.cluster.append('orders', partition, { records: [{ key: Buffer.from('k'), value: Buffer.from(value), timestamp }] });
  }
}

test('a search returns the matching records that existed at its start, and then ends', async () => {
  append(0, 'Tea 1', 'coffee', 'tea 2');
  append(2, 'coffee', 'tea 3', 'coffee');

  const stream = await server.read(`${orders}?contains=tea&from=earliest&until=latest`, 'text/event-stream');

  await expect.poll(() => stream.isClosed).toBe(true);
  const events = eventsIn(stream.text);
  expect(events.slice(0, -1).map(({ data }) => data['value'])).toEqual(expect.arrayContaining(['Tea 1', 'tea 2', 'tea 3']));
  expect(events).toHaveLength(4);
  expect(events.at(-1)).toMatchObject({ event: 'end', id: 'end' });
});

test.each(['none', 'lz4', 'zstd'] as const)(
  'a search finds exactly the matching records in batches with the compression %s',
  async (compression) => {
    const values = Array.from({ length: 3_000 }, (_, index) =>
      JSON.stringify({ n: index, city: index % 1_000 === 7 ? 'Wellington' : 'Lima' }),
    );
    // A single letter may be written as an escape sequence.
    values.push('{"n":3000,"city":"W\\u0065llington"}', '{"n":3001,"city":"Berlin","note":"Wellington"}');
    const records = values.map((value) => ({ value: Buffer.from(value), timestamp: 1n }));
    for (let partition = 0; partition < 3; partition++) server.cluster.append('orders', partition, { records, compression });
    const find = async (query: string) => {
      const response = await fetch(`${server.url}${orders}?limit=1000&${query}`);
      const { records: found } = (await response.json()) as { records: { partition: number; value: { n: number } }[] };
      return found.filter(({ partition }) => partition === 1).map(({ value }) => value.n);
    };

    expect(await find('where=$.city=Wellington')).toEqual([7, 1_007, 2_007, 3_000]);
    expect(await find('contains=WELLINGTON')).toEqual([7, 1_007, 2_007, 3_000, 3_001]);
    expect(await find('where=$.n=2345')).toEqual([2_345]);
    expect(await find('where=$.n>=2998&where=$.city!=Berlin')).toEqual([2_998, 2_999, 3_000]);
  },
);

test('a search runs in a background thread, so the event loop decodes only batches that contain a match', async () => {
  const records = Array.from({ length: 500 }, (_, index) => ({ value: Buffer.from(JSON.stringify({ n: index })) }));
  for (let batch = 0; batch < 10; batch++) server.cluster.append('orders', 0, { records, compression: 'lz4' });
  using run = vi.spyOn(BackgroundThread.prototype, 'run');
  using decode = vi.spyOn(RecordBatch.prototype, 'read');
  const search = async (condition: string) => (await fetch(`${server.url}${orders}?where=${condition}&limit=1`)).json();

  expect(await search('$.n<0')).toMatchObject({ records: [], atEnd: true });

  expect(run).toHaveBeenCalled();
  expect(decode).not.toHaveBeenCalled();
  // The spy sees a batch that is decoded.
  await search('$.n=1');
  expect(decode).toHaveBeenCalled();
});

test('a search skips the records of aborted transactions', async () => {
  append(0, 'tea 1');
  server.cluster.append('orders', 0, {
    records: [{ value: Buffer.from('tea 2') }],
    isTransactional: true,
    producerId: 7n,
    producerEpoch: 0,
    baseSequence: 0,
  });
  server.cluster.topics.get('orders')![0]!.aborted.push({ producerId: 7n, firstOffset: 1n });
  append(0, 'tea 3');

  const response = await fetch(`${server.url}${orders}?contains=tea`);

  expect(await response.json()).toMatchObject({ records: [{ value: 'tea 1' }, { value: 'tea 3' }], atEnd: true });
});

test('a search for a key starts with the partition of the key', async () => {
  for (let partition = 0; partition < 3; partition++) append(partition, `a${partition}`, `b${partition}`);
  const keyPartition = partitionForRecordKey(Buffer.from('k'), 3);

  const response = await fetch(`${server.url}${orders}?key=k`);

  const { records } = (await response.json()) as { records: { partition: number }[] };
  expect(records).toHaveLength(6);
  expect(records.slice(0, 2).map(({ partition }) => partition)).toEqual([keyPartition, keyPartition]);
});

test('a search reports its progress, even while no record matches', async () => {
  append(0, 'a', 'b');
  append(1, 'c');

  const stream = await server.read(`${orders}?contains=tea&from=earliest&until=latest&progress=true`, 'application/x-ndjson');

  await expect.poll(() => stream.isClosed).toBe(true);
  const lines = stream.text.trim().split('\n');
  const { progress, cursor } = JSON.parse(lines.at(-1)!);
  expect(progress).toEqual({ scanned: 3, total: 3, bytes: expect.any(Number), timestamp: expect.any(Number) });
  expect(progress.bytes).toBeGreaterThan(100);
  append(1, 'tea');
  const next = await server.read(`${orders}?from=${cursor}&until=latest`, 'application/x-ndjson');
  await expect.poll(() => next.text).toMatch(/^{.*"value":"tea".*\n$/);
});

test('until=TIME and until=CURSOR stop before the first record past that point, even in the middle of a batch', async () => {
  const records = [1n, 2n, 3n, 4n].map((time) => ({ value: Buffer.from(`v${time}`), timestamp: 1_700_000_000_000n + time }));
  server.cluster.append('orders', 0, { records });
  const read = async (query: string) => {
    const stream = await server.read(`${orders}?partition=0&from=earliest&${query}`, 'application/x-ndjson');
    await expect.poll(() => stream.isClosed).toBe(true);
    return stream.text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line)) as { value: string; cursor: string }[];
  };

  const untilTime = await read('until=@1700000000003');
  expect(untilTime.map(({ value }) => value)).toEqual(['v1', 'v2']);

  const untilCursor = await read(`until=${untilTime[0]!.cursor}`);
  expect(untilCursor.map(({ value }) => value)).toEqual(['v1']);
  expect(await read(`until=${untilTime[0]!.cursor}&offset=1`.replace('from=earliest&', ''))).toEqual([]);
});

test('a page ends at the until position, and the next page has the records that were written later', async () => {
  append(0, 'tea 1', 'coffee');
  const read = async (url: string) => (await fetch(server.url + url)).json() as Promise<{ records: { value: string }[]; next: string }>;

  const first = await read(`${orders}?contains=tea&until=latest`);
  append(1, 'tea 2');
  const second = await read(first.next);

  expect(first).toMatchObject({ records: [{ value: 'tea 1' }], atEnd: true });
  expect(second.records.map(({ value }) => value)).toEqual(['tea 2']);
});

test.each([
  ['until=soon', '"until" must be a position or a cursor, not "soon"'],
  ['where=a', '"where" must be a path, an operator'],
  [Array(21).fill('contains=a').join('&'), 'has more than 20 entries'],
  [`contains=${'a'.repeat(251)}`, 'at most 250 bytes'],
])('an invalid search is an error: %s', async (query, detail) => {
  const response = await fetch(`${server.url}${orders}?${query}`);

  expect(response.status).toBe(400);
  expect(((await response.json()) as { detail: string }).detail).toContain(detail);
});

test('readRecords() of the HTTP client ends when the search is complete, and calls onProgress', async () => {
  append(0, 'tea', 'coffee');
  const progress: SearchProgress[] = [];
  const values: unknown[] = [];

  const search = { topic: 'orders', contains: 'TEA', from: 'earliest', until: 'latest' };
  for await (const { value } of createClient(server.url).readRecords(search, { onProgress: (each) => progress.push(each) }))
    values.push(value);

  expect(values).toEqual(['tea']);
  expect(progress.at(-1)).toMatchObject({ scanned: 2, total: 2 });
});

test('a search whose client disconnects while it waits for memory reads no records', async () => {
  const memory = new MemoryBudget(4 * 1024 * 1024);
  await server.close();
  server = await startRecordServer({ memory });
  server.cluster.addTopic('orders', 1);
  append(0, 'tea');
  const { http } = memory;
  http.add(http.limitBytes);

  const stream = await server.read(`${orders}?contains=tea&from=earliest`, 'text/event-stream');
  await expect.poll(() => http.waitingCount).toBe(1);
  stream.stop();
  await expect.poll(() => stream.isClosed).toBe(true);
  await sleep(server.cluster.clock, 100);
  http.release(http.limitBytes);

  await expect.poll(() => http.usedBytes).toBe(0);
  expect(server.cluster.sent.filter(({ api }) => api === 'Fetch')).toEqual([]);
});
