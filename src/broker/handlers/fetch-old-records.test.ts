import { expect, test } from 'vitest';
import { newLeaderRecord } from '#metadata/testing.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { buildBatch, decodeFrame, ordersId, TestBroker } from '../testing.ts';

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

test('evicted records are sent from memory, and as a file range once they are verified again', async () => {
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
