import { Producer, stringSerializers } from '@platformatic/kafka';
import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { type KafkaCluster, startCluster } from '../../index.ts';

/** The tests share clients that are created once, as in most applications. */
let cluster: KafkaCluster;
const closeProducers: (() => Promise<void>)[] = [];
const send = new Map<string, (value: string) => Promise<unknown>>();
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3, topics: { orders: 2 } });
  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  const plain = kafka.producer();
  const idempotent = kafka.producer({ idempotent: true });
  const transactional = kafka.producer({ transactionalId: 'shop', idempotent: true, maxInFlightRequests: 1 });
  for (const producer of [plain, idempotent, transactional]) {
    await producer.connect();
    closeProducers.push(() => producer.disconnect());
  }
  const options = { clientId: 'shop', bootstrapBrokers: cluster.brokers, serializers: stringSerializers };
  const platformatic = new Producer({ ...options, idempotent: true });
  closeProducers.push(() => platformatic.close());
  send.set('plain', (value) => plain.send({ topic: 'orders', messages: [{ value }] }));
  send.set('idempotent', (value) => idempotent.send({ topic: 'orders', messages: [{ value }] }));
  send.set('@platformatic/kafka', (value) => platformatic.send({ messages: [{ topic: 'orders', value }] }));
  send.set('transactional', async (value) => {
    const transaction = await transactional.transaction();
    await transaction.send({ topic: 'orders', messages: [{ value }] });
    await transaction.commit();
  });
});
beforeEach(() => cluster.reset());
afterAll(async () => {
  await Promise.all(closeProducers.map((end) => end()));
  await cluster.close();
});

const recordValues = ['first', 'second', 'third'];
test.each(
  recordValues.flatMap((value) => ['plain', 'idempotent', '@platformatic/kafka', 'transactional'].map((kind) => ({ value, kind }))),
)('a connected $kind producer can write its $value record after a reset of the cluster', async ({ value, kind }) => {
  await send.get(kind)!(value);

  expect((await cluster.records('orders')).map(({ value }) => value)).toEqual([value]);
});

test('reset aborts a transaction that a test left open, and the producer can start a new transaction', async () => {
  const producer = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING }).producer({
    transactionalId: 'left-open',
    idempotent: true,
    maxInFlightRequests: 1,
  });
  await producer.connect();
  const open = await producer.transaction();
  await open.send({ topic: 'orders', messages: [{ value: 'never committed' }] });

  await cluster.reset();
  await open.abort();
  const next = await producer.transaction();
  await next.send({ topic: 'orders', messages: [{ value: 'after the reset' }] });
  await next.commit();

  expect((await cluster.records('orders')).map(({ value }) => value)).toEqual(['after the reset']);
  await producer.disconnect();
});
