import kafkajs from 'kafkajs';
import { login } from './login-program.ts';
import { runOrdinaryProgram } from './ordinary-program.ts';

/** Uses kafkajs with default settings. See test/campaigns/ordinary/README.md. */
const { brokers, ca, user, password } = login;
const kafka = new kafkajs.Kafka({
  brokers,
  ...(user !== undefined && { ssl: { ca }, sasl: { mechanism: 'scram-sha-512', username: user, password: password! } }),
});

await runOrdinaryProgram({
  async connectProducer(topic) {
    const producer = kafka.producer();
    await producer.connect();
    return (messages) => producer.send({ topic, messages });
  },
  async consume(topic, groupId, handle) {
    const consumer = kafka.consumer({ groupId });
    const crashed = Promise.withResolvers<Error>();
    consumer.on('consumer.crash', ({ payload }) => payload.restart || crashed.resolve(payload.error));
    await consumer.connect();
    await consumer.subscribe({ topic });
    await consumer.run({ eachMessage: ({ message }) => handle(message.key!) });
    throw await crashed.promise;
  },
});
