import kafkajs, { type SASLOptions } from 'kafkajs';
import { login, runSteps } from './login-program.ts';

/** Logs in with kafkajs, writes and reads. See test/compatibility/clients/README.md. */
const { brokers, ca, cert, key, mechanism, user, password, token } = login;
const sasl =
  mechanism === 'OAUTHBEARER'
    ? { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: token }) }
    : { mechanism: mechanism?.toLowerCase(), username: user, password };
const kafka = new kafkajs.Kafka({
  brokers,
  ssl: { ca, ...(cert !== undefined && { cert, key }) },
  ...(mechanism !== undefined && { sasl: sasl as SASLOptions }),
  logLevel: kafkajs.logLevel.NOTHING,
  retry: { retries: 0 },
});

await runSteps({
  async produce(topic) {
    const producer = kafka.producer();
    try {
      await producer.connect();
      await producer.send({ topic, messages: [{ value: 'one' }] });
    } finally {
      await producer.disconnect();
    }
  },
  async consume(topic, groupId) {
    const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100 });
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    consumer.on('consumer.crash', ({ payload }) => reject(payload.error));
    consumer.on('consumer.commit_offsets', () => resolve());
    try {
      await consumer.connect();
      await consumer.subscribe({ topic, fromBeginning: true });
      await consumer.run({ autoCommitThreshold: 1, eachMessage: async () => {} });
      await promise;
    } finally {
      await consumer.disconnect();
    }
  },
});
