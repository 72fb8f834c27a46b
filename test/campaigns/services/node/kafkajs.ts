import { Kafka } from 'kafkajs';
import { invoiceFor, type StartBilling } from './billing.ts';

export const startBilling: StartBilling = async ({ bootstrap, group, input, output }) => {
  const kafka = new Kafka({ brokers: bootstrap.split(',') });
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: group });
  await Promise.all([producer.connect(), consumer.connect()]);
  await consumer.subscribe({ topic: input });
  await consumer.run({
    eachMessage: async ({ message }) => {
      await producer.send({ topic: output, messages: [{ value: invoiceFor(String(message.value)) }] });
    },
  });
  return async () => {
    await consumer.disconnect();
    await producer.disconnect();
  };
};
