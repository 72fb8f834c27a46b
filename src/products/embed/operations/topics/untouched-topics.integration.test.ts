import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '../../index.ts';

const seeds = [
  { key: 'tea', value: 'old' },
  { key: 'tea', value: 'new' },
];
const topics = {
  orders: 2,
  payments: {},
  prices: { partitions: 1, config: { 'cleanup.policy': 'compact', 'segment.ms': 60_000 } },
  quotes: { partitions: 1, records: seeds },
};
/** Every reset writes seed records again. */
const alwaysRecreated = 'quotes';

let cluster: KafkaCluster;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 2, topics });
});
afterAll(() => cluster.close());
beforeEach(() => cluster.reset());

async function send(method: string, path: string, body?: unknown): Promise<unknown> {
  const content = body === undefined ? {} : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const response = await fetch(`${cluster.httpUrl}/v1${path}`, { method, ...content });
  const text = await response.text();
  expect(response.ok, text).toBe(true);
  return text && JSON.parse(text);
}

const createClient = () => new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });

/** Resets the cluster, and returns the topics that got a new id. */
async function recreatedBy(reset: () => Promise<void> = () => cluster.reset()): Promise<string[]> {
  const names = Object.keys(topics);
  const readIds = () => Promise.all(names.map(async (name) => ((await send('GET', `/topics/${name}`)) as { id: string }).id));
  const before = await readIds();
  await reset();
  const after = await readIds();
  return names.filter((_, index) => before[index] !== after[index]);
}

test('a reset leaves untouched topics alone, also if a test has read them', async () => {
  await cluster.records('prices');

  expect(await recreatedBy()).toEqual([alwaysRecreated]);
});

test('seed records have the time of the last reset', async () => {
  await cluster.records('quotes');
  const resetAt = Date.now();

  await cluster.reset();

  const records = await cluster.records('quotes');
  expect(records).toMatchObject(seeds);
  for (const { timestamp } of records) expect(Number(timestamp)).toBeGreaterThanOrEqual(resetAt);
});

test.each([
  { change: 'a record', topic: 'orders', make: () => cluster.produce('orders', { partition: 1, value: 'tea' }) },
  { change: 'a setting', topic: 'orders', make: () => send('PATCH', '/topics/orders/config', { 'retention.ms': '1000000' }) },
  { change: 'a removed setting', topic: 'prices', make: () => send('PATCH', '/topics/prices/config', { 'segment.ms': null }) },
  { change: 'a partition', topic: 'payments', make: () => send('PATCH', '/topics/payments', { partitions: 9 }) },
  {
    change: 'another leader',
    topic: 'prices',
    make: async () => {
      for (const broker of [1, 2]) await cluster.moveLeader('prices', 0, broker);
    },
  },
  {
    change: 'a deletion and a creation',
    topic: 'payments',
    make: () => cluster.deleteTopics(['payments']).then(() => cluster.createTopics({ payments: 7 })),
  },
  {
    change: 'a record that has expired',
    topic: 'payments',
    make: () => cluster.produce('payments', 'tea').then(() => cluster.advanceTime(30 * 24 * 3_600_000)),
  },
  { change: 'a claim of a share group', topic: 'orders', make: () => send('POST', '/groups/workers/claims?topic=orders') },
  {
    change: 'a committed offset',
    topic: 'prices',
    make: async () => {
      const admin = createClient().admin();
      await admin.setOffsets({ groupId: 'billing', topic: 'prices', partitions: [{ partition: 0, offset: '0' }] });
      await admin.disconnect();
    },
  },
])('after $change, a reset creates that topic again, and the next reset does not', { timeout: 60_000 }, async ({ topic, make }) => {
  await make();

  expect(await recreatedBy()).toEqual([topic, alwaysRecreated]);
  expect(await recreatedBy()).toEqual([alwaysRecreated]);
});

test('a reset creates an untouched topic again if its declaration has changed', async () => {
  const changed = { orders: 3, payments: { config: { 'retention.ms': 5_000 } }, prices: { ...topics.prices, records: seeds } };

  expect(await recreatedBy(() => cluster.reset({ topics: changed }))).toEqual(Object.keys(topics));
  expect(await recreatedBy()).toEqual(Object.keys(topics));
});

test.each([
  { event: 'a reset', make: () => cluster.reset() },
  {
    event: 'a deletion and a later creation of their topic',
    make: async () => {
      await cluster.deleteTopics(['orders']);
      await send('POST', '/groups/others/claims?topic=payments&wait=300ms');
      await cluster.createTopics({ orders: 2 });
    },
  },
])('all idle HTTP workers get jobs after $event', { timeout: 60_000 }, async ({ make }) => {
  const claim = (wait: string) => send('POST', `/groups/workers/claims?topic=orders&limit=1&wait=${wait}`);
  await send('PATCH', '/groups/workers/config', { 'share.auto.offset.reset': 'earliest' });
  const workers = Array.from({ length: 6 }, () => claim('20s'));
  await claim('1s');

  await make();
  await cluster.produce('orders', Array<string>(6).fill('job'));

  expect(await Promise.all(workers)).toMatchObject(Array(6).fill({ records: [{ value: 'job', deliveryCount: 1 }] }));
});
