import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { type FakeCluster, recordReaderPrototype } from '#client/testing.ts';
import type { RequestOf } from '#protocol';
import type { fetch } from '#protocol/apis/fetch.ts';
import { type RecordServer, startRecordServer } from './testing.ts';

interface Page {
  records: { partition: number; offset: number; timestamp: number }[];
  next: string;
  atEnd: boolean;
}

const path = '/v1/topics/orders/records';
let server: RecordServer | undefined;
let cluster: FakeCluster;

afterEach(async () => {
  vi.restoreAllMocks();
  await server?.close();
  server = undefined;
});

/** Starts a server with one topic. All its partitions have the same leader. */
async function start(partitions: number): Promise<void> {
  await server?.close();
  server = await startRecordServer();
  cluster = server.cluster;
  for (const partition of cluster.addTopic('orders', partitions)) partition.leader = 1;
}

function append(partition: number, count: number, { bytes = 10, timestamp = 0 } = {}): void {
  cluster.append('orders', partition, { records: Array(count).fill({ value: Buffer.alloc(bytes, 'x'), timestamp }) });
}

async function get(url: string): Promise<Page> {
  const response = await server!.listener.inject({ method: 'GET', url });
  expect(response.statusCode).toBe(200);
  return response.json() as Page;
}

/** Returns a function that tells how much work was done since this call. */
function countWork(): () => { fetchedPartitions: number; decodedRecords: number } {
  const { mock } = vi.spyOn(recordReaderPrototype(), 'decode');
  cluster.sent.length = 0;
  return () => ({
    fetchedPartitions: cluster.sent
      .flatMap(({ api, request }) => (api === 'Fetch' ? (request as RequestOf<typeof fetch>).topics : []))
      .reduce((sum, { partitions }) => sum + partitions.length, 0),
    decodedRecords: mock.calls.length,
  });
}

test.each([20, 200])('a page of 50 records from %i partitions fetches four partitions and decodes 50 records', async (partitions) => {
  await start(partitions);
  for (let partition = 0; partition < partitions; partition++) append(partition, 60);
  const { next } = await get(`${path}?limit=50`);
  const work = countWork();

  const page = await get(next);

  expect(page.records).toHaveLength(50);
  expect(work()).toEqual({ fetchedPartitions: 4, decodedRecords: 50 });
});

test('the newest records of many partitions with large batches need only a few fetches of each partition', async () => {
  await start(40);
  for (let partition = 0; partition < 40; partition++) {
    const records = Array.from({ length: 100 }, (_, index) => ({ value: Buffer.alloc(1_000), timestamp: index * 40 + partition }));
    cluster.append('orders', partition, { records });
  }
  const work = countWork();

  const { records } = await get(`${path}?from=newest:20&limit=20`);

  expect(records.map(({ timestamp }) => timestamp).sort()).toEqual(Array.from({ length: 20 }, (_, index) => 3_980 + index));
  expect(work().fetchedPartitions).toBeLessThan(4 * 40);
  expect(work().decodedRecords).toBeLessThanOrEqual(2 * 40 + 20);
});

test('pages reach all partitions, even if the first partition alone fills each fetch', async () => {
  await start(5);
  for (let partition = 0; partition < 5; partition++) append(partition, 100, { bytes: 6_000 });
  const partitions: number[] = [];

  for (let url = `${path}?limit=1`; partitions.length < 5;) {
    const page = await get(url);
    partitions.push(page.records[0]!.partition);
    url = page.next;
  }

  expect(partitions).toEqual([0, 1, 2, 3, 4]);
});

test('a stream with a limit returns the oldest records of all partitions of a small topic', async () => {
  await start(50);
  for (let partition = 0; partition < 50; partition++) append(partition, 2, { timestamp: 100 - partition });

  const stream = await server!.read(`${path}?from=earliest&limit=4`, 'application/x-ndjson');
  await expect.poll(() => stream.isClosed).toBe(true);

  expect(Array.from(stream.text.matchAll(/"partition":(\d+)/g), ([, partition]) => Number(partition))).toEqual([49, 49, 48, 48]);
});

test('a cursor of an earlier release continues after the records that it has read', async () => {
  await start(2);
  for (const partition of [0, 1]) append(partition, 3);

  const { records } = await get(`${path}?from=2.AQACb3JkZXJzLi4uLi4uLi4uLsCKBAACBAA`);

  expect(records.map(({ partition, offset }) => `${partition}/${offset}`).sort()).toEqual(['0/2', '1/1', '1/2']);
});

test('pages return each record once and in order, for any sizes of batches and pages', async () => {
  const batch = fc.record({
    partition: fc.nat(),
    count: fc.integer({ min: 1, max: 8 }),
    bytes: fc.constantFrom(1, 1, 1, 9_000, 70_000),
    timestamp: fc.nat(5),
  });
  const shape = fc.tuple(fc.constantFrom(1, 3, 17, 90), fc.array(batch, { maxLength: 40, size: 'max' }), fc.integer({ min: 3, max: 40 }));
  const property = fc.property(shape, fc.constantFrom('', '&until=latest'), async ([partitions, batches, limit], until) => {
    await start(partitions);
    for (const { partition, count, ...record } of batches) append(partition % partitions, count, record);
    const counts = Array<number>(partitions).fill(0);

    for (let page = { next: `${path}?limit=${limit}${until}`, atEnd: false } as Page; !page.atEnd;) {
      page = await get(page.next);
      for (const { partition, offset } of page.records) expect(offset).toBe(counts[partition]!++);
    }

    expect(counts).toEqual(cluster.topics.get('orders')!.map(({ highWatermark }) => Number(highWatermark)));
  });
  await fc.assert(property, { numRuns: 15 });
});
