import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { login } from './login-program.ts';

/** Runs many producers of kafkajs with default settings. See test/campaigns/reconnects/README.md. */
const [topic, count] = process.argv.slice(2) as [string, string];
const { brokers, ca, user, password } = login;

async function produce(name: string): Promise<never> {
  const sasl = { mechanism: 'scram-sha-512', username: user!, password: password! } as const;
  const producer = new kafkajs.Kafka({ brokers, ssl: { ca }, sasl, logLevel: kafkajs.logLevel.NOTHING }).producer();
  // Repeat the first connect, because the start of a crowd on a busy machine can use up the retries.
  while (await producer.connect().catch(() => true)) await sleep(1000);
  for (;;) {
    console.log(name, await producer.send({ topic, messages: [{ key: name, value: 'value' }] }).then(() => 'ok', describeFailure));
    await sleep(1000);
  }
}

/** Judges an error by its first cause, because kafkajs also marks an error as not retriable when it has used up its five retries. */
function describeFailure(error: Error & { retriable?: boolean }): string {
  if (error.cause instanceof Error) return describeFailure(error.cause);
  return `${error.retriable ? 'failed' : 'fatal'} ${error.name}: ${error.message}`;
}

process.stdin.resume().on('end', () => process.exit(0));
for (let index = 0; index < Number(count); index++) {
  void produce(String(index));
  await sleep(20);
}
