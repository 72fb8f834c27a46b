// Jest's globalSetup (see package.json) starts one cluster for the whole run, and sets KAFKA_BROKERS.
const { Kafka, logLevel } = require('kafkajs');

const brokers = process.env.KAFKA_BROKERS.split(',');

test('a kafkajs consumer reads what a kafkajs producer wrote', async () => {
  const kafka = new Kafka({ clientId: 'shop', brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: 'orders', messages: [{ value: 'paid' }] });
  await producer.disconnect();

  const consumer = kafka.consumer({ groupId: 'billing' });
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  const value = await new Promise((resolve) => consumer.run({ eachMessage: async ({ message }) => resolve(message.value.toString()) }));
  await consumer.disconnect();

  expect(value).toBe('paid');
});

test('the topics can be listed over HTTP', async () => {
  const response = await fetch(`${process.env.KAFKA_REST_URL}/list-topics`);

  expect(response.status).toBe(200);
});
