import { expect, test } from 'vitest';
import { withDefaults, zeroUuid } from '#protocol';
import { type MetadataResponse, metadata } from '#protocol/apis/metadata.ts';
import { MetadataCache } from './metadata-cache.ts';
import { FakeCluster } from './testing.ts';

const id = (letter: string) => letter.repeat(22);

function responseWith(...topics: object[]): MetadataResponse {
  return withDefaults(metadata.response, { brokers: [{ nodeId: 1, host: 'kafka', port: 9092 }], topics } as never) as MetadataResponse;
}

const topic = (name: string, topicId: string, leaderId: number, leaderEpoch: number) => ({
  name,
  topicId,
  errorCode: 'NONE',
  partitions: [{ errorCode: 'NONE', partitionIndex: 0, leaderId, leaderEpoch, replicaNodes: [1, 2], isrNodes: [1] }],
});

test('a Metadata response with an older leader epoch does not replace the known leader', () => {
  const cache = new MetadataCache({ monotonic: () => 0 });
  cache.apply(responseWith(topic('orders', id('a'), 2, 7)), false);

  cache.apply(responseWith(topic('orders', id('a'), 1, 6)), false);

  expect(cache.topics.byName('orders')!.partitions[0]).toMatchObject({ leader: 2, leaderEpoch: 7 });
});

test('a recreated topic replaces the old one, and a Metadata response for all topics removes deleted topics', () => {
  const cache = new MetadataCache({ monotonic: () => 0 });
  cache.apply(responseWith(topic('orders', id('a'), 1, 0), topic('payments', id('b'), 1, 0)), false);

  cache.apply(responseWith(topic('orders', id('c'), 1, 0)), true);

  expect(cache.topics.all().map((each) => each.id)).toEqual([id('c')]);
  expect([cache.topics.byId(id('a')), cache.topics.byName('payments')]).toEqual([undefined, undefined]);
});

test('a name is looked up again after 5 s, because its topic may have been recreated', () => {
  let now = 0;
  const cache = new MetadataCache({ monotonic: () => now });
  cache.apply(responseWith(topic('orders', id('a'), 1, 0)), false);
  now = 4_999;
  expect(cache.topics.byName('orders')?.id).toBe(id('a'));

  now = 5_000;

  expect(cache.topics.byName('orders')).toBeUndefined();
  expect(cache.topics.byId(id('a'))?.name).toBe('orders');
});

test('the cache keeps topics apart even if the cluster has no topic ids', () => {
  const cache = new MetadataCache({ monotonic: () => 0 });

  cache.apply(responseWith(topic('orders', zeroUuid, 1, 0), topic('payments', zeroUuid, 1, 0)), true);

  const { topics } = cache;
  expect(['orders', 'payments'].map((name) => topics.byId(topics.byName(name)!.id)?.name)).toEqual(['orders', 'payments']);
});

test('a lower leader epoch is accepted after 30 s, because the cluster may have been recovered from older metadata', () => {
  let now = 0;
  const cache = new MetadataCache({ monotonic: () => now });
  cache.apply(responseWith(topic('orders', id('a'), 2, 7)), false);

  const leaders = [29_999, 30_000].map((time) => {
    now = time;
    cache.apply(responseWith(topic('orders', id('a'), 1, 6)), false);
    return cache.topics.byId(id('a'))!.partitions[0]!.leader;
  });

  expect(leaders).toEqual([2, 1]);
});

test('refreshes that start during a Metadata request share the next request', async () => {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 1);

  await Promise.all(Array.from({ length: 5 }, () => cluster.refresh(['orders'])));

  expect(cluster.sent).toHaveLength(2);
  expect(cluster.metadata.topics.byName('orders')?.partitions).toMatchObject([{ leader: 1 }]);
});
