/** The scenario of "Control brokers and the clock" in docs/python.md and docs/java.md, in JavaScript. */
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { expect, test } from 'vitest';
import { startCluster } from '#embed';

const dayMs = 86_400_000;

test('orders survive a fault and a paused leader, and expire when the clock advances', async () => {
  await using cluster = await startCluster({ brokers: 3, topics: { orders: 1 } });
  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });

  const fault = cluster.inject({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', times: 1 });
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] }).finally(() => producer.disconnect());
  expect(fault.hits).toBe(1);
  expect(cluster.requests({ api: 'Produce' }).map((request) => request.fault)).toEqual(['error', null]);

  const leader = await cluster.waitFor.leader('orders');
  cluster.broker(leader).pause();
  expect(await cluster.waitFor.leader('orders', { not: leader })).not.toBe(leader);
  expect(await cluster.records('orders')).toHaveLength(1);
  cluster.broker(leader).resume();

  await cluster.advanceTime(8 * dayMs);
  expect(await cluster.records('orders')).toEqual([]);

  await cluster.reset();
  expect(cluster.requests({ api: 'Produce' })).toEqual([]);
});
