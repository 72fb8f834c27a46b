import { Consumer, Producer } from '@platformatic/kafka';
import { login } from './login-program.ts';
import { runOrdinaryProgram } from './ordinary-program.ts';

/** Uses @platformatic/kafka with default settings. See test/campaigns/ordinary/README.md. */
const { brokers, ca, user, password } = login;
const options = {
  clientId: 'ordinary', // It has no default.
  bootstrapBrokers: brokers,
  ...(user !== undefined && { tls: { ca }, sasl: { mechanism: 'SCRAM-SHA-512' as const, username: user, password: password! } }),
};

await runOrdinaryProgram({
  async connectProducer(topic) {
    const producer = new Producer(options);
    await producer.connectToBrokers();
    return (records) => producer.send({ messages: records.map((record) => ({ topic, ...record })) });
  },
  async consume(topic, groupId, handle) {
    // Name the mode, because the default ignores the offsets of the group.
    const stream = await new Consumer({ ...options, groupId }).consume({ topics: [topic], mode: 'committed' });
    for await (const { key } of stream) await handle(key);
  },
});
