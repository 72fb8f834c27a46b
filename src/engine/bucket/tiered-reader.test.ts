import { expect, test } from 'vitest';
import { silentLogger, sleep } from '#platform';
import { batchesIn, buildRecordBatch } from '#protocol';
import { MemoryObjectStore, SimulatedWorld } from '#simulated';
import { Bucket } from './bucket.ts';
import { Catalog } from './catalog.ts';
import { EntryWriter } from './entry-writer.ts';
import { appendBatches, emptyLog } from './log-upload.ts';
import { emptyLeaseBase } from './successor-lease.ts';
import { TieredReader } from './tiered-reader.ts';

const topicId = 'b3JkZXJzLW9yZGVycy1vcg';
const kib = 1024;

/** An extent with a batch for each offset. Its records have the offset as their timestamp, unless `timestamps` has another one. */
interface ExtentInput {
  readonly offsets: readonly number[];
  readonly endOffset?: number;
  readonly timestamps?: readonly number[];
  /** Whether all records are in one batch. */
  readonly isOneBatch?: boolean;
}

async function setUp(extents: readonly ExtentInput[], { valueBytes = 1, cacheBytes = 1024 * kib } = {}) {
  const world = new SimulatedWorld({ seed: 1 });
  const { platform } = world.node('broker');
  const store = new MemoryObjectStore();
  const bucket = new Bucket({ store }, platform);
  const entry = new EntryWriter(bucket, new Catalog(), 1, 1);
  let log = emptyLog({ id: 1, clusterId: 'c', topicId, topic: 'orders', partition: 0 }, 0n);
  for (const { offsets, endOffset, timestamps = offsets, isOneBatch } of extents) {
    const records = timestamps.map((timestamp) => ({ value: Buffer.alloc(valueBytes), timestamp }));
    const batches = (isOneBatch ? offsets.slice(0, 1) : offsets).map((offset, index) =>
      buildRecordBatch({
        baseOffset: BigInt(offset),
        leaderEpoch: 3,
        timestamp: timestamps[index]!,
        records: isOneBatch ? records : [records[index]!],
      }),
    );
    const appended = appendBatches(log, Buffer.concat(batches), endOffset === undefined ? undefined : BigInt(endOffset));
    log = appended.log;
    await world.finish(entry.packs.add(appended.extent, Buffer.concat(batches)));
  }
  entry.set(log);
  const writer = { clusterId: 'c', controllerEpoch: 1, metadataOffset: 0n, metadataEpoch: 1, metadataTimeMs: 0 };
  await world.finish(
    entry.commit(
      { ...emptyLeaseBase('prefix', 1000), writerToken: '', isReleased: false, writer, timeMs: 0, retentionMs: 1000, retentionNowMs: 0 },
      [],
    ),
  );

  const downloads = { count: 0, running: 0, maxRunning: 0 };
  const get = store.get.bind(store);
  store.get = async (name, part) => {
    if (part === undefined) return get(name);
    downloads.count++;
    downloads.maxRunning = Math.max(downloads.maxRunning, ++downloads.running);
    await sleep(platform.clock, 20);
    downloads.running--;
    return get(name, part);
  };
  const reader = new TieredReader({ bucket, log: silentLogger, cacheBytes, chunkBytes: 1 });
  const range = { topic: 'orders', topicId, partition: 0, startOffset: 0n, endOffset: log.endOffset, lastEpoch: 3 };
  /** Reads one batch at a time, and returns the offsets. */
  const consume = async (from: number, to = Number(range.endOffset), within = range) => {
    const offsets: number[] = [];
    for (let fetchOffset = BigInt(from); fetchOffset < to;) {
      const found = reader.read(within, { fetchOffset, maxBytes: 1, atLeastOne: true, isolationLevel: 'read_uncommitted' });
      if (found === undefined) break;
      if (found instanceof Promise) await found;
      else {
        offsets.push(...Array.from(batchesIn(found.records), ({ baseOffset }) => Number(baseOffset)));
        fetchOffset = BigInt(offsets.at(-1)! + 1);
        await sleep(platform.clock, 5);
      }
    }
    return offsets;
  };
  return { world, reader, range, downloads, consume };
}

const sequence = (from: number, count: number) => Array.from({ length: count }, (_, index) => from + index);

test('a read continues after the gaps of a formerly compacted topic (KAFKA-15388)', async () => {
  const { world, consume } = await setUp([
    { offsets: [0, 2], endOffset: 5 },
    { offsets: [], endOffset: 7 },
    { offsets: [8], endOffset: 10 },
  ]);

  expect(await world.finish(consume(0))).toEqual([0, 2, 8]);
  expect(await world.finish(consume(3))).toEqual([8]);
});

test('a sequential reader waits only for its first extent', async () => {
  const { world, consume, downloads } = await setUp(sequence(0, 4).map((index) => ({ offsets: sequence(5 * index, 5) })));
  const startedAt = world.nowMs;

  expect(await world.finish(consume(0))).toEqual(sequence(0, 20));

  expect(world.nowMs - startedAt).toBeLessThan(20 * 5 + 2 * 20);
  expect(downloads.count).toBe(4);
});

test('many concurrent readers stay within the cache size, and do not evict extents that other readers are still using', async () => {
  const extents = sequence(0, 20).map((index) => ({ offsets: sequence(4 * index, 4) }));
  const { world, consume, downloads } = await setUp(extents, { valueBytes: 10 * kib, cacheBytes: 130 * kib });

  const results = await world.finish(Promise.all(sequence(0, 10).map((index) => consume(8 * index, 8 * index + 8))));

  expect(results.flat()).toEqual(sequence(0, 80));
  expect(downloads.maxRunning).toBe(3);
  expect(downloads.count).toBeLessThanOrEqual(24);
});

test('queued downloads are dropped when their consumer has stopped fetching', async () => {
  const extents = sequence(0, 50).map((offset) => ({ offsets: [offset] }));
  const { world, reader, range, downloads } = await setUp(extents, { valueBytes: 40 * kib, cacheBytes: 130 * kib });

  const request = { maxBytes: 1, atLeastOne: true, isolationLevel: 'read_uncommitted' };
  await world.finish(Promise.all(sequence(0, 50).map((offset) => reader.read(range, { ...request, fetchOffset: BigInt(offset) }))));

  expect(downloads.count).toBeLessThanOrEqual(6);
});

test('tiered records are not served if the log in the bucket has diverged from the local log', async () => {
  const { world, consume, range } = await setUp([{ offsets: [0, 1] }]);

  await expect(world.finish(consume(0, 2, { ...range, lastEpoch: 2 }))).rejects.toMatchObject({
    errorName: 'KAFKA_STORAGE_ERROR',
    message: expect.stringContaining('does not have offset 1'),
  });
});

test('the highest timestamp ignores a deleted record whose batch still has other records', async () => {
  const { world, reader, range } = await setUp([{ offsets: [0, 1, 2], timestamps: [90, 30, 20], isOneBatch: true }]);

  expect(await world.finish(reader.findMaxTimestamp({ ...range, startOffset: 1n }, 0n))).toBe(30n);
});

test('a search by timestamp ignores deleted records and records that are in the local log', async () => {
  const { world, reader, range } = await setUp([
    { offsets: [0, 1], timestamps: [90, 20] },
    { offsets: [2, 3], timestamps: [10, 30] },
    { offsets: [4, 5], timestamps: [40, 80] },
  ]);
  const within = { ...range, startOffset: 1n, endOffset: 5n };
  const find = async (timestamp: bigint) => (await world.finish(reader.offsetForTimestamp(within, timestamp)))?.offset;

  expect([await find(5n), await find(25n), await find(40n), await find(50n)]).toEqual([1n, 3n, 4n, undefined]);
  expect(await world.finish(reader.findMaxTimestamp(within, 0n))).toBe(40n);
  expect(await world.finish(reader.findMaxTimestamp(within, 41n))).toBe(-1n);
});
