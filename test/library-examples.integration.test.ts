/**
 * The examples of docs/reference/library.md. `npm run docs` copies the body of each test to the function or member in its title.
 * A body must be complete apart from its imports, so add no helpers to this file.
 */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka } from 'kafkajs';
import { describe, expect, test, vi } from 'vitest';
import { startCluster } from '#embed';
import { useCluster } from '#embed/runners/vitest.ts';

vi.stubEnv('KAFKAJS_LOG_LEVEL', 'nothing');

test('startCluster', async () => {
  const cluster = await startCluster({ brokers: 3, topics: { orders: 6 } });

  const producer = new Kafka({ brokers: cluster.brokers }).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'paid' }] });
  expect(await cluster.records('orders')).toMatchObject([{ value: 'paid' }]);

  await producer.disconnect();
  await cluster.close();
});

test('ClusterOptions.config', async () => {
  const config = { 'message.max.bytes': 1000 };
  await using cluster = await startCluster({ config, topics: ['orders'] });
  const writing = cluster.produce('orders', 'x'.repeat(2000));
  await expect(writing).rejects.toMatchObject({ code: 'MESSAGE_TOO_LARGE' });
});

describe('useCluster', () => {
  const cluster = useCluster({ topics: ['orders'] });

  test.each(['placed', 'paid'])('sees only its own record: %s', async (value) => {
    await cluster.produce('orders', value);
    expect(await cluster.records('orders')).toMatchObject([{ value }]);
  });
});

test('KafkaCluster.clientSettings', async () => {
  const security = { users: { shop: 'secret' } };
  await using cluster = await startCluster({ security, topics: ['orders'] });
  const admin = new Kafka(cluster.clientSettings('shop').kafkajs).admin();
  await admin.connect();
  expect(await admin.listTopics()).toContain('orders');
  await admin.disconnect();
});

test('KafkaCluster.setAcls', async () => {
  const security = { users: { shop: 'secret' }, acls: [] };
  await using cluster = await startCluster({ security, topics: ['a', 'b'] });
  await cluster.setAcls([{ user: 'shop', topic: 'a', producer: true }]);

  const admin = new Kafka(cluster.clientSettings('shop').kafkajs).admin();
  await admin.connect();
  expect(await admin.listTopics()).toEqual(['a']);
  await admin.disconnect();
});

test('KafkaCluster.broker', async () => {
  await using cluster = await startCluster({ brokers: 3 });
  expect(cluster.broker(2).address).toBe(cluster.brokers[1]);
});

test('KafkaCluster.createTopics', async () => {
  await using cluster = await startCluster();
  await cluster.createTopics({ orders: 3, prices: { records: ['9.99'] } });
  expect(await cluster.records('prices')).toMatchObject([{ value: '9.99' }]);
});

test('KafkaCluster.deleteTopics', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  await cluster.deleteTopics('orders');
  await expect(cluster.records('orders')).rejects.toThrow('orders');
});

test('KafkaCluster.produce', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  const order = { key: 'a', value: { cents: 250 }, headers: { by: 'card' } };
  const written = await cluster.produce('orders', ['text alone', order]);
  expect(written).toMatchObject([{ offset: 0n }, { offset: 1n }]);
});

test('KafkaCluster.records', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  const waiting = cluster.records('orders', { n: 2 });
  await cluster.produce('orders', ['placed', 'paid']);
  expect(await waiting).toMatchObject([{ value: 'placed' }, { value: 'paid' }]);
});

test('KafkaCluster.explore', { timeout: 60_000 }, async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  const kafka = new Kafka({ brokers: cluster.brokers });

  const exploring = cluster.explore(async (run) => {
    let count = 0;
    await run.start(async () => {
      const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 50 });
      await consumer.subscribe({ topic: 'orders', fromBeginning: true });
      await consumer.run({ eachMessage: async () => void count++ });
      return { stop: () => consumer.disconnect() };
    });
    await cluster.produce('orders', 'paid');
    await cluster.waitFor.lag('billing', 0);
    expect(count).toBe(1);
  });

  // The service counts a record twice if Kafka delivers it again.
  await expect(exploring).rejects.toMatchObject({ verdict: 'bug' });
});

test('KafkaCluster.inject', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  const error = 'NOT_LEADER_OR_FOLLOWER';
  const fault = cluster.inject({ api: 'Produce', error, times: 1 });

  const producer = new Kafka({ brokers: cluster.brokers }).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'paid' }] });
  expect(fault.hits).toBe(1); // The client has retried.
  await producer.disconnect();
});

test('KafkaCluster.requests', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  const producer = new Kafka({ brokers: cluster.brokers }).producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'paid' }] });

  const sent = cluster.requests({ api: 'Produce' });
  expect(sent).toMatchObject([{ topics: ['orders'], request: { acks: -1 } }]);
  await producer.disconnect();
});

test('KafkaCluster.moveLeader', async () => {
  await using cluster = await startCluster({ brokers: 3, topics: ['orders'] });
  await cluster.moveLeader('orders', 0, 2);
  expect(await cluster.waitFor.leader('orders')).toBe(2);
});

test('KafkaCluster.advanceTime', async () => {
  const brief = { config: { 'retention.ms': 60_000 }, records: ['old'] };
  await using cluster = await startCluster({ topics: { brief } });
  await cluster.advanceTime(3_600_000);
  expect(cluster.now()).toBeGreaterThan(Date.now());
  expect(await cluster.records('brief')).toEqual([]);
});

test('KafkaCluster.reset', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  await cluster.produce('orders', 'paid');
  await cluster.reset();
  expect(await cluster.records('orders')).toEqual([]);
});

test('KafkaCluster.report', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  await cluster.produce('orders', 'paid');
  expect(await cluster.report()).toContain('orders');
});

test('KafkaCluster.snapshot', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'snapshot-'));
  await using cluster = await startCluster({ topics: ['orders'] });
  await cluster.produce('orders', 'paid');
  await cluster.snapshot(folder.path);

  await using copy = await startCluster({ fromSnapshot: folder.path });
  expect(await copy.records('orders')).toMatchObject([{ value: 'paid' }]);
});

test('KafkaCluster.close', async () => {
  const cluster = await startCluster();
  await cluster.close();
  await expect(cluster.produce('orders', 'late')).rejects.toThrow('closed');
});

test('WaitFor.group', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  const kafka = new Kafka({ brokers: cluster.brokers });
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 50 });
  const seen: string[] = [];
  await consumer.subscribe({ topic: 'orders' });
  await consumer.run({
    eachMessage: async ({ message }) => void seen.push(`${message.value}`),
  });

  await cluster.waitFor.group('billing', 'stable');
  await cluster.produce('orders', 'paid');
  await cluster.waitFor.lag('billing', 0);
  expect(seen).toEqual(['paid']);
  await consumer.disconnect();
});

test('WaitFor.lag', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  await cluster.produce('orders', ['placed', 'paid']);
  const kafka = new Kafka({ brokers: cluster.brokers });
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 50 });
  let count = 0;
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  await consumer.run({ eachMessage: async () => void count++ });

  await cluster.waitFor.lag('billing', 0);
  expect(count).toBe(2);
  await consumer.disconnect();
});

test('WaitFor.leader', async () => {
  await using cluster = await startCluster({ topics: { orders: 3 } });
  expect(await cluster.waitFor.leader('orders', { partition: 2 })).toBe(1);
});

test('BrokerHandle.stop', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });
  await cluster.produce('orders', 'paid');
  await cluster.broker(1).stop();
  await cluster.broker(1).start();
  expect(await cluster.records('orders')).toMatchObject([{ value: 'paid' }]);
});

test('BrokerHandle.kill', async () => {
  await using cluster = await startCluster({ brokers: 3, topics: ['orders'] });
  const leader = await cluster.waitFor.leader('orders');
  await cluster.broker(leader).kill();
  expect(await cluster.waitFor.leader('orders')).not.toBe(leader);
});

test('BrokerHandle.pause', async () => {
  await using cluster = await startCluster({ brokers: 3, topics: ['orders'] });
  const leader = await cluster.waitFor.leader('orders');
  cluster.broker(leader).pause();
  await cluster.waitFor.leader('orders', { not: leader });
  cluster.broker(leader).resume();
});

test('BrokerHandle.isolate', async () => {
  await using cluster = await startCluster({ brokers: 3, topics: ['orders'] });
  const leader = await cluster.waitFor.leader('orders');
  cluster.broker(leader).isolate();
  await cluster.waitFor.leader('orders', { not: leader });
  cluster.broker(leader).heal();
});

test('BrokerHandle.slow', async () => {
  await using cluster = await startCluster();
  const admin = new Kafka({ brokers: cluster.brokers }).admin();
  await admin.connect();

  cluster.broker(1).slow(300);
  const startedAt = Date.now();
  await admin.listTopics();
  expect(Date.now() - startedAt).toBeGreaterThan(250);
  await admin.disconnect();
});
