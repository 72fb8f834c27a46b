import { Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka';
import { login, runSteps } from './login-program.ts';

/** Logs in with @platformatic/kafka, writes and reads. See test/compatibility/clients/README.md. */
const { brokers, ca, cert, key, mechanism, user: username, password, token } = login;
const options = {
  clientId: 'login',
  bootstrapBrokers: brokers,
  retries: 0,
  tls: { ca, ...(cert !== undefined && { cert, key }) },
  ...(mechanism !== undefined && {
    sasl: mechanism === 'OAUTHBEARER' ? { mechanism, token: token! } : { mechanism, username: username!, password: password! },
  }),
};

await runSteps({
  async produce(topic) {
    const producer = new Producer({ ...options, serializers: stringSerializers });
    try {
      await producer.send({ messages: [{ topic, value: 'one' }] });
    } finally {
      await producer.close(true);
    }
  },
  async consume(topic, groupId) {
    const consumer = new Consumer({ ...options, groupId, autocommit: false, maxWaitTime: 100, deserializers: stringDeserializers });
    try {
      const stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest' });
      for await (const message of stream) {
        await message.commit();
        break;
      }
    } finally {
      await consumer.close(true);
    }
  },
});
