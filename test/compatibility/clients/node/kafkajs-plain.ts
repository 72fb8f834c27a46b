/** The kafkajs producer with idempotence. test/compatibility/clients/README.md describes its input and output. */
import { createInterface } from 'node:readline';
import kafkajs from 'kafkajs';

const [bootstrap, topic] = process.argv.slice(2) as [string, string];
const producer = new kafkajs.Kafka({ brokers: bootstrap.split(','), logLevel: kafkajs.logLevel.NOTHING }).producer({ idempotent: true });
await producer.connect();
for await (const line of createInterface({ input: process.stdin })) {
  const [partition, value] = line.split(' ') as [string, string];
  // Wait for each send(), because kafkajs does not keep the order of concurrent calls.
  const outcome = await producer.send({ topic, messages: [{ partition: Number(partition), value }] }).then(
    ([written]) => `ok ${written!.baseOffset}`,
    (error: unknown) => `failed ${error}`,
  );
  console.log(value, outcome);
}
await producer.disconnect();
