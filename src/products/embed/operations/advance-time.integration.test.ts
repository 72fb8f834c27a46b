import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '../index.ts';

const hourMs = 3_600_000;
let cluster: KafkaCluster;
beforeAll(async () => {
  cluster = await startCluster({
    brokers: 3,
    topics: { state: { partitions: 2, config: { 'cleanup.policy': 'compact' } }, orders: { config: { 'retention.ms': hourMs } } },
  });
});
beforeEach(() => cluster.reset());
afterAll(() => cluster.close());

test('advanceTime compacts topics with cleanup.policy=compact before it resolves', async () => {
  await cluster.produce('state', [
    { key: 'a', value: '1' },
    { key: 'a', value: '2' },
    { key: 'b', value: '1' },
  ]);

  await cluster.advanceTime(8 * 24 * hourMs);

  expect((await cluster.records('state')).map(({ key, value }) => `${key}=${value}`).sort()).toEqual(['a=2', 'b=1']);
});

test('as soon as commit() resolves, records() returns the records of the transaction, and retention can delete them', async () => {
  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: 'shop', idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  for (let value = 1; value <= 5; value++) {
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'orders', messages: [{ value: `${value}` }] });
    await transaction.commit();
    expect((await cluster.records('orders')).map(({ value }) => value)).toEqual([`${value}`]);

    await cluster.advanceTime(2 * hourMs);

    expect(await cluster.records('orders', { isolation: 'read_uncommitted' })).toEqual([]);
  }
  await producer.disconnect();
});
