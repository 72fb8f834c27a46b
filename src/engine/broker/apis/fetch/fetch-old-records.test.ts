import { expect, test } from 'vitest';
import { newLeaderRecord } from '#metadata/testing.ts';
import { batchesIn } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { appendTo } from '#replication/testing.ts';
import { buildBatch, decodeFrame, ordersId, TestBroker } from '../../testing.ts';

const path = '/data/orders-0/00000000000000000000.log';
const megabyte = 1024 * 1024;

/** Starts a broker with 4 MB of records. The first records are neither in the tail cache nor in the page cache. */
async function startWithEvictedRecords(): Promise<TestBroker> {
  const broker = await TestBroker.start({ tailCacheBytes: megabyte });
  await broker.createTopic('orders', ordersId);
  await broker.appendCommitted(buildBatch(['first']), ...Array.from({ length: 40 }, () => buildBatch(['x'.repeat(100_000)])));
  await broker.pass(1000);
  // Flipping a bit twice only evicts its page.
  broker.disk.flipBit(path, 500_000);
  broker.disk.flipBit(path, 500_000);
  broker.client.sendsFiles = true;
  return broker;
}

function startFetch(broker: TestBroker) {
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: megabyte }];
  const request = { maxWaitMs: 0, minBytes: 1, maxBytes: megabyte, topics: [{ topicId: ordersId, partitions }] };
  return Promise.resolve(broker.dispatch(fetch, 13, request));
}

test('records evicted from the cache are sent from a buffer first, and directly from the file once they are verified', async () => {
  const broker = await startWithEvictedRecords();

  const first = await broker.done(startFetch(broker));
  const second = await broker.done(startFetch(broker));

  expect(first).not.toContainEqual(expect.objectContaining({ endOffset: 11n }));
  expect(second).toContainEqual(expect.objectContaining({ endOffset: 11n }));
});

test('a fetch gets NOT_LEADER_OR_FOLLOWER if the broker loses the leadership while it reads the records', async () => {
  const broker = await startWithEvictedRecords();
  broker.disk.stallNext('read', 5000);
  const response = startFetch(broker);
  await broker.pass(100);

  broker.commitMetadata(newLeaderRecord(ordersId, 0, 2));

  const [partition] = decodeFrame(fetch, 13, await broker.done(response)).responses[0]!.partitions;
  expect(partition!.errorCode).toBe('NOT_LEADER_OR_FOLLOWER');
});

/** Starts a broker with four partitions. Each starts with a batch that is only on the disk, and has one record of the given size. */
async function startWithColdPartitions(sizes: readonly number[]) {
  const broker = await TestBroker.start({ tailCacheBytes: 64 * 1024 });
  await broker.createTopic('orders', ordersId, [1, 1, 1, 1]);
  for (const [partition, size] of sizes.entries()) {
    for (const bytes of [size, 60_000, 60_000])
      await broker.done(appendTo(broker.leader('orders', partition), buildBatch(['x'.repeat(bytes)]), -1, 60_000).committed!);
  }
  /** @returns the number of batches of each partition */
  const fetchAll = async (fetchOffsets: readonly bigint[], limits: { maxBytes: number; partitionMaxBytes: number }) => {
    const { maxBytes, partitionMaxBytes } = limits;
    const partitions = fetchOffsets.map((fetchOffset, partition) => ({ partition, fetchOffset, partitionMaxBytes }));
    const response = broker.dispatch(fetch, 13, { maxWaitMs: 0, minBytes: 1, maxBytes, topics: [{ topicId: ordersId, partitions }] });
    const { responses } = decodeFrame(fetch, 13, await broker.done(Promise.resolve(response)));
    return responses[0]!.partitions.map(({ records }) => [...batchesIn(records!)].length);
  };
  return { broker, fetchAll };
}

test('a fetch reads its partitions from the disk at the same time', async () => {
  const { broker, fetchAll } = await startWithColdPartitions([1000, 1000, 1000, 1000]);
  broker.disk.stallNext('read', 1000, { path: '.log', times: 4 });
  const startedAt = broker.platform.clock.monotonic();

  expect(await fetchAll([0n, 0n, 0n, 0n], { maxBytes: 8000, partitionMaxBytes: 2000 })).toEqual([1, 1, 1, 1]);

  expect(broker.platform.clock.monotonic() - startedAt).toBeGreaterThanOrEqual(1000);
  expect(broker.platform.clock.monotonic() - startedAt).toBeLessThan(2000);
});

test.each([
  { offsets: [3n, 0n, 0n, 0n], expected: [0, 1, 0, 0], because: 'the first partition with records gets its large batch' },
  { offsets: [0n, 0n, 0n, 0n], expected: [1, 0, 1, 1], because: 'only the first batch may exceed the limits' },
])('a fetch that reads its partitions concurrently returns $expected batches: $because', async ({ offsets, expected }) => {
  const { fetchAll } = await startWithColdPartitions([1000, 7500, 1000, 1000]);

  expect(await fetchAll(offsets, { maxBytes: 8000, partitionMaxBytes: 2000 })).toEqual(expected);
});

test('a fetch that waits for memory holds no records of later partitions, so that fetches cannot deadlock', async () => {
  const { broker, fetchAll } = await startWithColdPartitions([100_000, 1000, 1000, 1000]);
  const { responses } = broker.memory;
  // The first batch needs room for max.message.bytes. The reads of the other partitions fit.
  const othersBytes = responses.limitBytes - megabyte;
  responses.add(othersBytes);
  let usedBytesDuringWait = 0;
  broker.platform.clock.after(1000, () => {
    usedBytesDuringWait = responses.usedBytes - othersBytes;
    responses.release(othersBytes);
  });

  expect(await fetchAll([0n, 0n, 0n, 0n], { maxBytes: megabyte, partitionMaxBytes: 110_000 })).toEqual([1, 2, 2, 2]);

  expect([usedBytesDuringWait, responses.usedBytes]).toEqual([0, 0]);
});
