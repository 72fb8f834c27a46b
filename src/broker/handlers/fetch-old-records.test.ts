import { expect, test, vi } from 'vitest';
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

function startFetch(broker: TestBroker, { isolationLevel = 0 } = {}) {
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: megabyte }];
  const request = { maxWaitMs: 0, minBytes: 1, maxBytes: megabyte, isolationLevel, topics: [{ topicId: ordersId, partitions }] };
  return Promise.resolve(broker.dispatch(fetch, 13, request));
}

test('a consumer gets evicted records as a file range, because the broker loads them into the page cache first', async () => {
  const broker = await startWithEvictedRecords();

  const parts = await broker.done(startFetch(broker));

  expect(parts).toContainEqual(expect.objectContaining({ endOffset: 11n }));
});

test('a fetch gets NOT_LEADER_OR_FOLLOWER if the broker loses the leadership while it loads the records', async () => {
  const broker = await startWithEvictedRecords();
  broker.disk.stallNext('read', 5000);
  const response = startFetch(broker);
  await broker.pass(100);

  broker.commitMetadata(newLeaderRecord(ordersId, 0, 2));

  const [partition] = decodeFrame(fetch, 13, await broker.done(response)).responses[0]!.partitions;
  expect(partition!.errorCode).toBe('NOT_LEADER_OR_FOLLOWER');
});

test('a read_committed fetch loads no records of an open transaction', async () => {
  const broker = await startWithEvictedRecords();
  const { log } = broker.leader();
  vi.spyOn(log, 'lastStableOffset', 'get').mockReturnValue(0n);

  await broker.done(startFetch(broker, { isolationLevel: 1 }));

  expect(log.findInPageCache(0n, megabyte, log.logEndOffset)).toBeUndefined();
});
