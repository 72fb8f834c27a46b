/** Writes an invoice for each order, for the tests of the command `explore`. Without arguments, it is correct. Each argument adds a habit. */
import { randomUUID } from 'node:crypto';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import avro from 'avsc';
import kafkajs from 'kafkajs';

export type Habit =
  | 'swallows-errors'
  | 'exits-on-error'
  | 'ignores-sigterm'
  | 'stamps-json'
  | 'stamps-text'
  | 'stamps-avro'
  | 'books'
  | 'reads-outbox'
  | 'greets-in-output'
  | 'overtakes'
  | 'one-key'
  | 'greets'
  | 'leaves-pending-member';

const has = (habit: Habit) => process.argv.includes(habit);
if (process.env['PID_FILE']) appendFileSync(process.env['PID_FILE'], `${process.pid}\n`);

const kafka = new kafkajs.Kafka({ brokers: process.env['KAFKA_BOOTSTRAP_SERVERS']!.split(','), logLevel: kafkajs.logLevel.ERROR });
const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
// A consumer stops only after its pending fetch, which takes 5 s by default.
const consumer = kafka.consumer({ groupId: 'relay', maxWaitTimeInMs: 50 });

process.on('SIGTERM', async () => {
  if (has('ignores-sigterm')) return;
  if (has('leaves-pending-member')) return exitWhileJoining();
  await consumer.disconnect();
  process.exit(0);
});

/** Exits when another consumer has got its member id, and before it joins with that id. */
async function exitWhileJoining(): Promise<void> {
  const other = kafka.consumer({ groupId: 'relay' });
  other.on(other.events.REQUEST, ({ payload }) => payload.apiName === 'JoinGroup' && process.exit(0));
  await other.subscribe({ topic: 'orders' });
  await other.run();
}

function invoiceFor(order: string): string | Buffer {
  // The prefix names the schema with the id 1.
  if (has('stamps-avro'))
    return Buffer.concat([
      Buffer.from([0, 0, 0, 0, 1]),
      avro.Type.forSchema('string').toBuffer(order),
      avro.Type.forSchema('long').toBuffer(Date.now()),
    ]);
  if (has('stamps-json')) return JSON.stringify({ id: randomUUID(), order, created: { at: Date.now() } });
  return has('stamps-text') ? `${new Date().toISOString()} invoice ${randomUUID()} for ${order}` : `invoice for ${order}`;
}

async function write({ key, value }: Pick<kafkajs.KafkaMessage, 'key' | 'value'>): Promise<void> {
  if (has('books')) appendFileSync('rows', `${value}\n`);
  try {
    await producer.send({ topic: 'invoices', messages: [{ key: has('one-key') ? 'all' : key, value: invoiceFor(String(value)) }] });
  } catch (error) {
    if (has('exits-on-error')) process.exit(1);
    if (!has('swallows-errors')) throw error;
  }
}

await producer.connect();
if (has('greets')) await producer.send({ topic: 'status', messages: [{ value: `started at ${Date.now()}` }] });
if (has('greets-in-output')) await producer.send({ topic: 'invoices', messages: [{ value: JSON.stringify({ pid: process.pid }) }] });
if (has('reads-outbox')) {
  const outbox = `${process.env['KAFKA_STATE_DIR']}/outbox`;
  while (!existsSync(outbox) || readFileSync(outbox).length === 0) await sleep(50);
  await write({ key: null, value: readFileSync(outbox) });
  await sleep(600_000);
}
await consumer.subscribe({ topic: 'orders' });
await consumer.run(
  has('overtakes')
    ? { eachBatch: async ({ batch }) => void (await Promise.all(batch.messages.map(write))) }
    : { eachMessage: ({ message }) => write(message) },
);
