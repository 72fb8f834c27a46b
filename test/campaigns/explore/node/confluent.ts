import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { EachMessagePayload } from 'kafkajs';
import { cacheDirectory } from '../../../compatibility/clients/installed.ts';
import { add, addOnce, invoiceFor, type Output, parseOrder, type Services } from './service.ts';

const requireInstalled = createRequire(join(cacheDirectory, 'confluent', 'package.json'));
const { Kafka } = requireInstalled('@confluentinc/kafka-javascript').KafkaJS;

/** The client stores an offset after its handler has returned, and commits by a timer. */
async function start(
  brokers: string[],
  handle: (payload: EachMessagePayload, send: (output: Output) => Promise<unknown>) => Promise<unknown>,
  { topics = ['orders'], consuming = {} } = {},
): Promise<() => Promise<void>> {
  const kafka = new Kafka({ 'bootstrap.servers': brokers.join(',') });
  const producer = kafka.producer();
  const consumer = kafka.consumer({ 'group.id': 'billing', ...consuming });
  await Promise.all([producer.connect(), consumer.connect()]);
  await consumer.subscribe({ topics });
  const send = (output: Output) => producer.send({ topic: 'invoices', messages: [output] });
  await consumer.run({ eachMessage: (payload: EachMessagePayload) => handle(payload, send) });
  return async () => {
    await consumer.disconnect();
    await producer.disconnect();
  };
}

export const services: Services = {
  relay: ({ brokers }) => start(brokers, ({ message }, send) => send(invoiceFor(parseOrder(message.value)))),

  /** Bug: it drops a payment that arrives before its order. */
  'payment-before-order': ({ brokers, store, hasBug }) =>
    start(
      brokers,
      async ({ topic, message }, send) => {
        const order = parseOrder(message.value);
        store.set(`${topic} ${order.id}`, 1);
        const isComplete = store.has(`orders ${order.id}`) && store.has(`payments ${order.id}`);
        if (isComplete && (topic === 'payments' || !hasBug)) await send(invoiceFor(order));
      },
      { topics: ['orders', 'payments'] },
    ),

  /** Bug: each delivery of an order takes a new invoice number. The group has the protocol of KIP-848. */
  'new-number-848': ({ brokers, store, hasBug }) =>
    start(
      brokers,
      ({ message }, send) => {
        const order = parseOrder(message.value);
        return send(invoiceFor(order, { number: hasBug ? add(store, 'number', 1) : addOnce(store, 'number', order.id, 1) }));
      },
      { consuming: { 'group.protocol': 'consumer' } },
    ),
};
