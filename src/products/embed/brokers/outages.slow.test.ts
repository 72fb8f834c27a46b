import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import { metadata } from '#protocol/apis/metadata.ts';
import { BrokerClient } from '#transport';
import { type KafkaCluster, type ProducedRecord, startCluster } from '../index.ts';

let cluster: KafkaCluster;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3, topics: { orders: 1 } });
});
beforeEach(() => cluster.reset());
afterAll(() => cluster.close());

function createKafkajs(retries = 5): Kafka {
  return new Kafka({
    clientId: 'shop',
    brokers: cluster.brokers,
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry: { retries, initialRetryTime: 20, maxRetryTime: 50 },
  });
}

test('a transaction stays atomic when a partition leader is killed during the transaction', async () => {
  const kafka = createKafkajs(1000);
  const producer = kafka.producer({ idempotent: true, transactionalId: 'shop-1', maxInFlightRequests: 1 });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'orders', messages: [{ value: 'before' }] });
  const leader = await cluster.waitFor.leader('orders');

  await cluster.broker(leader).kill();
  await transaction.send({ topic: 'orders', messages: [{ value: 'after' }] });
  expect(await cluster.records('orders')).toEqual([]);
  await transaction.commit();
  await producer.disconnect();

  expect(await cluster.waitFor.leader('orders')).not.toBe(leader);
  expect((await cluster.records('orders', { n: 2 })).map(({ value }) => value)).toEqual(['before', 'after']);
});

test('advanceTime deletes records older than retention.ms, and does not remove members from their group', async () => {
  await cluster.createTopics({ brief: { config: { 'retention.ms': 3_600_000 } } });
  const consumer = createKafkajs().consumer({ groupId: 'readers', sessionTimeout: 1000, heartbeatInterval: 50, maxWaitTimeInMs: 50 });
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({ eachMessage: async () => {} });
  const members = await cluster.waitFor.group('readers', 'stable');
  await cluster.produce('brief', ['old', 'older']);

  await cluster.advanceTime(2 * 3_600_000);

  const admin = createKafkajs().admin();
  await admin.connect();
  expect(await admin.fetchTopicOffsets('brief')).toMatchObject([{ low: '2', high: '2' }]);
  await admin.disconnect();
  await cluster.produce('brief', 'new');
  expect((await cluster.records('brief')).map(({ value }) => value)).toEqual(['new']);
  expect(await cluster.waitFor.group('readers', 'stable')).toEqual(members);
  expect(cluster.now() - Date.now()).toBeGreaterThan(7_000_000);
  await consumer.disconnect();
});

test('advanceTime expires group offsets and aborts transactions after their timeout', async () => {
  const kafka = createKafkajs();
  const admin = kafka.admin();
  await admin.connect();
  const offsets = JSON.stringify({ offsets: [{ topic: 'orders', partition: 0, offset: 0 }] });
  const headers = { connection: 'close', 'content-type': 'application/json' };
  expect((await fetch(`${cluster.httpUrl}/v1/groups/gone/offsets`, { method: 'PUT', body: offsets, headers })).status).toBe(204);
  const producer = kafka.producer({ transactionalId: 'slow', transactionTimeout: 60_000, maxInFlightRequests: 1, retry: { retries: 1 } });
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic: 'orders', messages: [{ value: 'never' }] });

  await cluster.advanceTime(8 * 24 * 3_600_000);

  expect(await admin.fetchOffsets({ groupId: 'gone', topics: ['orders'] })).toMatchObject([{ partitions: [{ offset: '-1' }] }]);
  await expect(transaction.commit()).rejects.toThrow();
  await cluster.produce('orders', 'next');
  expect((await cluster.records('orders', { n: 1 })).map(({ value }) => value)).toEqual(['next']);
  await producer.disconnect();
  await admin.disconnect();
});

test('the partitions of a stopped broker get new leaders, and the broker still has its data after a restart', async () => {
  await cluster.produce('orders', 'kept');
  const leader = await cluster.waitFor.leader('orders');

  await cluster.broker(leader).stop();
  expect(cluster.broker(leader).state).toBe('stopped');
  expect(await cluster.waitFor.leader('orders', { not: leader })).not.toBe(leader);
  await expect(fetch(`http://${cluster.broker(leader).address}/healthz`)).rejects.toThrow();
  await cluster.broker(leader).start();
  await cluster.moveLeader('orders', 0, leader);

  expect((await cluster.records('orders')).map(({ value }) => value)).toEqual(['kept']);
});

/** Runs an action that sends requests to one broker. kafkajs would choose brokers at random. */
async function withBrokerRequests<T>(address: string, run: (sendRequest: () => Promise<unknown>) => Promise<T>): Promise<T> {
  const client = new BrokerClient({ network: new NodeNetwork(), clock: new NodeClock(), log: silentLogger, clientId: 'client' });
  const [host, port] = address.split(':') as [string, string];
  try {
    return await run(() => client.send({ host, port: Number(port) }, metadata, { topics: [], allowAutoTopicCreation: false }));
  } finally {
    client.close();
  }
}

test('a paused broker does not respond on existing or new connections until it is resumed', async () => {
  const broker = cluster.broker(2);
  // Send one request on an existing connection, and one on a new connection.
  const overHttp = (connection: 'keep-alive' | 'close') =>
    fetch(`http://${broker.address}/healthz`, { headers: { connection } }).then((response) => response.text());
  await overHttp('keep-alive');
  await withBrokerRequests(broker.address, async (sendRequest) => {
    await sendRequest();

    broker.pause();
    expect(broker.state).toBe('paused');
    const responses: string[] = [];
    const pending = [sendRequest(), overHttp('keep-alive'), overHttp('close')].map((response) =>
      response.then(() => responses.push('response')),
    );
    await new Promise((resolve) => setTimeout(resolve, 80));
    expect(responses).toEqual([]);
    broker.resume();

    await Promise.all(pending);
  });
});

test('a new leader is elected when the leader is isolated, and the old leader later rejoins as a follower', async () => {
  const leader = await cluster.waitFor.leader('orders');

  cluster.broker(leader).isolate();
  expect(cluster.broker(leader).state).toBe('isolated');
  const other = await cluster.waitFor.leader('orders', { not: leader });
  await cluster.produce('orders', 'by the next');
  cluster.broker(leader).heal();

  expect(other).not.toBe(leader);
  expect(await cluster.waitFor.leader('orders')).toBeGreaterThan(0);
  expect((await cluster.records('orders', { n: 1 })).map(({ value }) => value)).toEqual(['by the next']);
});

test('a broker isolated from the other brokers still responds to clients', async () => {
  cluster.broker(3).isolate({ from: 'brokers' });

  await withBrokerRequests(cluster.broker(3).address, (sendRequest) => sendRequest());
  await expect(cluster.waitFor.leader('orders', { partition: 9, timeout: 20 })).rejects.toThrow(
    /^a leader as leader of orders-9: timed out after 20 ms. Last state: broker 1 sees /,
  );
});

test('slow() delays the responses of a broker', async () => {
  const broker = cluster.broker(1);
  await withBrokerRequests(broker.address, async (sendRequest) => {
    await sendRequest();
    broker.slow(80);
    const started = performance.now();
    await sendRequest();
    expect(performance.now() - started).toBeGreaterThanOrEqual(79);
  });
});

test('produce() writes a record exactly once if the leader changes before the record is committed', async () => {
  await cluster.moveLeader('orders', 0, 1);
  await cluster.produce('orders', 'before');
  cluster.broker(3).slow(300);
  const produced = cluster.produce('orders', 'paid');
  await cluster.waitFor.leader('orders', { broker: 1 });

  await cluster.moveLeader('orders', 0, 2);

  const [{ offset }] = (await produced) as [ProducedRecord];
  cluster.broker(3).heal();
  expect((await cluster.records('orders')).map((record) => [record.offset, record.value])).toEqual([
    [0n, 'before'],
    [offset, 'paid'],
  ]);
});

test('moveLeader can move a partition to a broker without a replica', async () => {
  await cluster.createTopics({ single: { replicationFactor: 1 } });
  await cluster.produce('single', 'carried');
  const leader = await cluster.waitFor.leader('single');
  const target = leader === 3 ? 1 : 3;

  await cluster.moveLeader('single', 0, target);

  expect(await cluster.waitFor.leader('single', { broker: target })).toBe(target);
  expect((await cluster.records('single')).map(({ value }) => value)).toEqual(['carried']);
});

test('several clusters can start from one snapshot, each with its own ports', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'snapshot-'));
  try {
    await cluster.produce('orders', ['one', 'two']);
    await cluster.snapshot(directory);
    await cluster.produce('orders', 'three');
    await using first = await startCluster({ fromSnapshot: directory });
    await using second = await startCluster({ fromSnapshot: directory, topics: { more: 1 } });
    await first.produce('orders', 'of the first');

    const values = async (source: KafkaCluster) => (await source.records('orders')).map(({ value }) => value);
    expect(await values(first)).toEqual(['one', 'two', 'of the first']);
    expect(await values(second)).toEqual(['one', 'two']);
    expect(await values(cluster)).toEqual(['one', 'two', 'three']);
    expect(new Set([...first.ports, ...second.ports, ...cluster.ports]).size).toBe(9);
    await second.snapshot(directory);
    await using third = await startCluster({ fromSnapshot: directory });
    expect(await third.records('more')).toEqual([]);
    expect(await values(third)).toEqual(['one', 'two']);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});

test('reset restores brokers, topics, groups, faults and the clock', async () => {
  await cluster.createTopics({ extra: 2 });
  await cluster.produce('orders', 'old');
  await cluster.broker(2).kill();
  cluster.broker(3).slow(20);
  cluster.inject({ error: 'UNKNOWN_SERVER_ERROR' });
  await cluster.advanceTime(1000);
  await cluster.reset();

  const admin = createKafkajs().admin();
  await admin.connect();
  expect(await admin.listTopics()).toEqual(expect.not.arrayContaining(['extra']));
  expect((await admin.listGroups()).groups).toEqual([]);
  await admin.disconnect();
  expect(await cluster.records('orders')).toEqual([]);
  const times = [Date.now(), cluster.now(), Date.now()];
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  expect([1, 2, 3].map((id) => cluster.broker(id).state)).toEqual(['running', 'running', 'running']);
});

test('reset creates topics with the configured number of partitions, even if a client auto-creates them at the same time', async () => {
  await using other = await startCluster({ topics: { orders: 3 } });
  const options = { brokers: other.brokers, logLevel: logLevel.NOTHING, retry: { initialRetryTime: 2, maxRetryTime: 2, retries: 1000 } };
  const producer = new Kafka(options).producer({ allowAutoTopicCreation: true });
  await producer.connect();
  let isDone = false;
  const writing = (async () => {
    while (!isDone) await producer.send({ topic: 'orders', messages: [{ value: 'again' }] }).catch(() => {});
  })();

  for (let attempt = 0; attempt < 5; attempt++) await other.reset();
  isDone = true;
  await writing;
  await producer.disconnect();

  const admin = new Kafka(options).admin();
  await admin.connect();
  const { topics } = await admin.fetchTopicMetadata({ topics: ['orders'] });
  await admin.disconnect();
  expect(topics[0]!.partitions).toHaveLength(3);
});
