import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { EachMessagePayload } from 'kafkajs';
import { cacheDirectory } from '../../../compatibility/clients/installed.ts';
import { invoiceFor, type StartBilling } from './billing.ts';

const requireInstalled = createRequire(join(cacheDirectory, 'confluent', 'package.json'));
const { Kafka } = requireInstalled('@confluentinc/kafka-javascript').KafkaJS;

export const startBilling: StartBilling = async ({ bootstrap, group, input, output }) => {
  const kafka = new Kafka({ 'bootstrap.servers': bootstrap });
  const producer = kafka.producer();
  const consumer = kafka.consumer({ 'group.id': group });
  await Promise.all([producer.connect(), consumer.connect()]);
  await consumer.subscribe({ topic: input });
  await consumer.run({
    eachMessage: async ({ message }: EachMessagePayload) => {
      await producer.send({ topic: output, messages: [{ value: invoiceFor(String(message.value)) }] });
    },
  });
  return async () => {
    await consumer.disconnect();
    await producer.disconnect();
  };
};
