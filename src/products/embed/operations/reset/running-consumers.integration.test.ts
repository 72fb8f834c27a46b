/** Consumers with default settings, across waits and resets. */

import { type Consumer, Kafka, logLevel } from 'kafkajs';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { NodeClock, NodeNetwork, SystemRandom, silentLogger } from '#platform';
import type { Api, RequestInput } from '#protocol';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { fetch as fetchApi } from '#protocol/apis/fetch.ts';
import { joinGroup } from '#protocol/apis/join-group.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { BrokerClient } from '#transport';
import { type KafkaCluster, startCluster } from '../../index.ts';

describe.each([1, 3])('with %i brokers', (brokers) => {
  let cluster: KafkaCluster;
  let kafka: Kafka;
  const clients: Pick<Consumer, 'disconnect'>[] = [];

  beforeAll(async () => {
    // kafkajs sleeps for 5 s if a broker leads none of its partitions.
    const prices = { partitions: brokers, config: { 'cleanup.policy': 'compact' }, records: [{ key: 'tea', value: '3' }] };
    cluster = await startCluster({ brokers, topics: { orders: 3, bills: brokers, prices } });
    kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  });
  afterEach(async () => {
    await Promise.all(clients.splice(0).map((client) => client.disconnect()));
    await cluster.reset();
  });
  afterAll(() => cluster.close());

  async function consume(groupId: string, topic: string, handle = async () => {}) {
    const seen: string[] = [];
    const consumer = kafka.consumer({ groupId });
    clients.push(consumer);
    await consumer.subscribe({ topic });
    await consumer.run({
      eachMessage: async ({ message }) => {
        seen.push(String(message.value));
        await handle();
      },
    });
    await cluster.waitFor.group(groupId, 'stable');
    return { seen, consumer };
  }

  const get = async (path: string) => (await fetch(`${cluster.httpUrl}/v1/${path}`)).json() as Promise<Record<string, unknown>>;
  const writeBills = (...values: string[]) =>
    cluster.produce(
      'bills',
      values.map((value) => ({ value, partition: 0 })),
    );
  const valuesOf = async (topic: string) => (await cluster.records(topic)).map(({ value }) => value);

  test('after waitFor.group resolves, the group gets the next record, even if another group uses the same client id and topic', async () => {
    cluster.inject({ api: 'ListOffsets', delayMs: 100 });
    const groups = { billing: await consume('billing', 'orders'), shipping: await consume('shipping', 'orders') };

    await cluster.produce('orders', ['a', 'b', 'c']);

    for (const [groupId, { seen }] of Object.entries(groups)) {
      await cluster.waitFor.lag(groupId, 0);
      expect(seen.sort()).toEqual(['a', 'b', 'c']);
    }
  });

  test('waitFor.lag includes the partitions in which a stopped group has never committed', async () => {
    const { consumer } = await consume('billing', 'orders');
    await cluster.produce('orders', { value: 'a', partition: 0 });
    await cluster.waitFor.lag('billing', 0);
    await consumer.disconnect();

    await cluster.produce('orders', { value: 'b', partition: 1 });

    await expect(cluster.waitFor.lag('billing', 0, { timeout: 20 })).rejects.toThrow('orders-1 at no offset of 1');
    await expect(cluster.waitFor.group('bill', 'stable', { timeout: 1 })).rejects.toThrow('group bill does not exist, only billing');
  });

  test('reset() keeps a running consumer and the id and offsets of its topic, but other topics restart at offset 0', async () => {
    const { seen } = await consume('billing', 'bills');
    const before = [await cluster.waitFor.group('billing', 'stable'), (await get('topics/bills'))['id']];
    for (const topic of ['bills', 'orders']) await cluster.produce(topic, { value: 'old', partition: 0 });
    await cluster.waitFor.lag('billing', 0);

    await cluster.reset();

    expect([await cluster.waitFor.group('billing', 'stable'), (await get('topics/bills'))['id']]).toEqual(before);
    expect(await cluster.records('bills', { from: 0 })).toEqual([]);
    expect(await writeBills('new')).toMatchObject([{ offset: 1n }]);
    expect(await cluster.produce('orders', { value: 'new', partition: 0 })).toMatchObject([{ offset: 0n }]);
    await cluster.waitFor.lag('billing', 0);
    expect([seen, await valuesOf('bills')]).toEqual([['old', 'new'], ['new']]);
  });

  test('a consumer that lags during a cluster reset skips the deleted records and receives the new records', async () => {
    const blocked = Promise.withResolvers<void>();
    const { seen } = await consume('billing', 'bills', () => blocked.promise);
    await writeBills('in progress');
    await expect.poll(() => seen).toHaveLength(1);
    await writeBills('unread', 'unread');

    await cluster.reset();
    await cluster.waitFor.lag('billing', 0);
    await writeBills('new');
    blocked.resolve();

    await cluster.waitFor.lag('billing', 0);
    expect(seen).toEqual(['in progress', 'new']);
  });

  test('after a reset, a compacted topic that is in use has only its seed records and its declared configs', async () => {
    await consume('pricing', 'prices');
    const admin = kafka.admin();
    clients.push(admin);
    await admin.alterConfigs({
      validateOnly: false,
      resources: [{ type: 2, name: 'prices', configEntries: [{ name: 'max.message.bytes', value: '10' }] }],
    });
    await cluster.reset();
    await cluster.produce('prices', { key: 'coffee', value: '4' });

    await cluster.reset();

    expect(await valuesOf('prices')).toEqual(['3']);
    await expect(cluster.produce('prices', 'no key')).rejects.toMatchObject({ errorName: 'INVALID_RECORD' });
  });

  test('a reset keeps the topics that an application created before it began to consume, and a test may create them again', async () => {
    const admin = kafka.admin();
    clients.push(admin);
    await admin.createTopics({ topics: [{ topic: 'dead-letters', numPartitions: 2 }] });
    await consume('billing', 'bills');
    await admin.createTopics({ topics: [{ topic: 'of-the-test' }] });

    await cluster.reset();

    expect((await admin.listTopics()).filter((name) => name.includes('-'))).toEqual(['dead-letters']);
    await cluster.createTopics({ 'dead-letters': 2 });
  });

  test('after an application has stopped, a reset deletes its consumer group, and its topics restart at offset 0', async () => {
    const { consumer } = await consume('billing', 'bills');
    await writeBills('old');
    await consumer.disconnect();

    await cluster.reset();

    expect(await get('groups/billing')).toMatchObject({ status: 404 });
    expect(await writeBills('new')).toMatchObject([{ offset: 0n }]);
  });

  test('the cluster report shows the pending wait, the records, the group with its position, and client errors', async () => {
    await writeBills('too early');
    cluster.inject({ api: 'FindCoordinator', error: 'COORDINATOR_NOT_AVAILABLE', times: 1 });
    await consume('billing', 'bills');
    const waiting = cluster.records('auto-created', { n: 1 });

    await expect
      .poll(async () => (await cluster.report()).replace(/, bills-[12] at offset 0/g, ''))
      .toBe(`State of the Kafka cluster:
  still waiting for the records of topic auto-created: topic auto-created does not exist
  topic bills: 1 record
  topic prices: 1 record
  topic orders: 0 records
  group billing: Stable, 1 member (kafkajs), committed nothing
  client kafkajs fetched bills-0 at offset 1
  client kafkajs got COORDINATOR_NOT_AVAILABLE for FindCoordinator`);

    await cluster.createTopics({ 'auto-created': { records: ['a'] } });
    expect(JSON.parse(JSON.stringify(await waiting))).toMatchObject([{ offset: '0', value: 'a' }]);
  });
});

test('waitFor.group resolves although a member has paused partitions, and the member gets their next records on resume', async () => {
  await using cluster = await startCluster({ brokers: 3, topics: { orders: 3, committed: 1, changelog: 3 } });
  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  const [admin, consumer] = [kafka.admin(), kafka.consumer({ groupId: 'billing' })];
  await using _ = { [Symbol.asyncDispose]: async () => void (await Promise.all([admin.disconnect(), consumer.disconnect()])) };
  await admin.setOffsets({ groupId: 'billing', topic: 'committed', partitions: [{ partition: 0, offset: '0' }] });
  const paused = [{ topic: 'committed' }, { topic: 'changelog' }];
  const seen: string[] = [];
  cluster.inject({ api: 'ListOffsets', delayMs: 100 });
  consumer.on(consumer.events.GROUP_JOIN, () => consumer.pause(paused));
  await consumer.subscribe({ topics: ['orders', 'committed', 'changelog'] });
  await consumer.run({ eachMessage: async ({ topic }) => void seen.push(topic) });

  await cluster.waitFor.group('billing', 'stable', { timeout: 30_000 });
  for (const topic of ['orders', 'committed', 'changelog']) await cluster.produce(topic, 'next');

  await expect.poll(() => seen).toEqual(['orders']);
  await cluster.waitFor.group('billing', 'stable', { timeout: 1 });
  consumer.resume(paused);
  await expect.poll(() => seen.toSorted()).toEqual(['changelog', 'committed', 'orders']);
});

/** A client that sends single requests, and leaves no group when it closes. */
function connect({ ports }: KafkaCluster) {
  const client = new BrokerClient({
    network: new NodeNetwork(),
    clock: new NodeClock(),
    random: new SystemRandom(),
    log: silentLogger,
    clientId: 'raw',
  });
  const send = <A extends Api>(api: A, request: RequestInput<A>) => client.send({ host: '127.0.0.1', port: ports[0]! }, api, request);
  return { send, [Symbol.dispose]: () => client.close() };
}

const joining = { memberId: 'AAAAAAAAAAAAAAAAAAAAAQ', memberEpoch: 0, subscribedTopicNames: ['orders'] };
const joinStatic = (groupInstanceId: string) => ({
  groupId: 'classic',
  memberId: '',
  groupInstanceId,
  sessionTimeoutMs: 300_000,
  rebalanceTimeoutMs: 300_000,
  protocolType: 'test',
  protocols: [{ name: 'any', metadata: Buffer.alloc(0) }],
});

test('a reset deletes the groups of a crashed client, whichever group protocol it used', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  {
    using client = connect(cluster);
    await client.send(joinGroup, joinStatic('a'));
    await client.send(consumerGroupHeartbeat, { groupId: 'consumer', ...joining, rebalanceTimeoutMs: 1000, topicPartitions: [] });
    await client.send(shareGroupHeartbeat, { groupId: 'share', ...joining });
    await cluster.reset();
    expect((await cluster.report()).match(/1 member/g)).toHaveLength(3);
  }

  await cluster.reset();

  expect(await cluster.report()).toContain('no consumer group');
});

test('a reset deletes the group of a client that has stopped between getting its member id and joining', async () => {
  await using cluster = await startCluster();
  {
    using client = connect(cluster);
    await client.send(joinGroup, joinStatic('a'));
    const { errorCode } = await client.send(joinGroup, { ...joinStatic('b'), groupInstanceId: null });
    expect(errorCode).toBe('MEMBER_ID_REQUIRED');
    // Start a rebalance, which waits for the pending member even after all others have left.
    client.send(joinGroup, joinStatic('c')).catch(() => {});
    await expect.poll(() => cluster.report()).toContain('2 members');
  }

  await cluster.reset();

  expect(await cluster.report()).toContain('no consumer group');
});

test('a group member that was disconnected by a fault survives a reset, but does not block a new member', async () => {
  await using cluster = await startCluster();
  using old = connect(cluster);
  await old.send(joinGroup, joinStatic('a'));
  cluster.inject({ api: 'JoinGroup', drop: true });
  await expect(old.send(joinGroup, joinStatic('a'))).rejects.toThrow();

  await cluster.reset();

  expect(await cluster.report()).toContain('1 member');
  using next = connect(cluster);
  expect((await next.send(joinGroup, joinStatic('b'))).members).toMatchObject([{ groupInstanceId: 'b' }]);
});

test('a reset removes a disconnected group member if a new member has already begun to join the group', async () => {
  await using cluster = await startCluster();
  using old = connect(cluster);
  await old.send(joinGroup, joinStatic('a'));
  cluster.inject({ api: 'JoinGroup', drop: true, times: 1 });
  await expect(old.send(joinGroup, joinStatic('a'))).rejects.toThrow();
  using next = connect(cluster);
  const join = { ...joinStatic('b'), groupInstanceId: null };
  const { memberId } = await next.send(joinGroup, join);

  await cluster.reset();

  expect((await next.send(joinGroup, { ...join, memberId })).members).toMatchObject([{ memberId }]);
});

test('a reset keeps a member whose client has replaced its connection', async () => {
  await using cluster = await startCluster();
  {
    using first = connect(cluster);
    await first.send(joinGroup, joinStatic('a'));
  }
  using second = connect(cluster);
  await second.send(metadata, { topics: [] });

  await cluster.reset();

  expect(await cluster.report()).toContain('1 member');
});

test('after a broker restart, waitFor.group waits for a new fetch', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  using client = connect(cluster);
  const join = { groupId: 'billing', ...joining, rebalanceTimeoutMs: 1000, topicPartitions: [] };
  const { topicId } = (await client.send(consumerGroupHeartbeat, join)).assignment!.topicPartitions[0]!;
  const topics = [{ topicId, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }] }];
  await client.send(fetchApi, { maxWaitMs: 0, minBytes: 0, topics });
  await cluster.waitFor.group('billing', 'stable');

  await cluster.broker(1).kill();
  await cluster.reset();

  await expect(cluster.waitFor.group('billing', 'stable', { timeout: 20 })).rejects.toThrow('has not fetched orders-0');
});

test.each<{ minBytes: number; config: Record<string, boolean>; isEarly: boolean }>([
  { minBytes: 1, config: {}, isEarly: true },
  { minBytes: 2, config: {}, isEarly: false },
  { minBytes: 1, config: { 'test.timing.enable': false }, isEarly: false },
])('an empty fetch with minBytes $minBytes and the settings $config returns early: $isEarly', async ({ minBytes, config, isEarly }) => {
  await using cluster = await startCluster({ topics: ['orders'], config });
  using client = connect(cluster);
  const topicId = (await client.send(metadata, { topics: [{ name: 'orders' }] })).topics[0]!.topicId;
  const topics = [{ topicId, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }] }];
  const maxWaitMs = isEarly ? 3_600_000 : 200;
  const startedAt = performance.now();

  await client.send(fetchApi, { maxWaitMs, minBytes, topics });

  expect(performance.now() - startedAt < maxWaitMs - 10).toBe(isEarly);
});

test('a fetch that is waiting for more bytes during a reset returns no record from before the reset', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  using client = connect(cluster);
  await cluster.produce('orders', 'earlier');
  const topicId = (await client.send(metadata, { topics: [{ name: 'orders' }] })).topics[0]!.topicId;
  const topics = [{ topicId, partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 10_000 }] }];
  const fetching = client.send(fetchApi, { maxWaitMs: 60_000, minBytes: 1000, topics });
  await expect.poll(() => cluster.requests({ api: 'Fetch' })).toHaveLength(1);

  await cluster.reset();
  await cluster.produce('orders', 'later'.repeat(200));

  expect(String((await fetching).responses[0]!.partitions[0]!.records).match(/earlier|later/)![0]).toBe('later');
});
