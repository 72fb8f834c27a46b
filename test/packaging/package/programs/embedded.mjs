// Uses the embedded API with each storage, kafkajs, HTTP, compression and TLS. Prints what it has read, as JSON.
import { startCluster } from 'kafka-lite-cluster';
import { createClient } from 'kafka-lite-cluster/http';
import kafkajs from 'kafkajs';

// kafkajs starts timers with negative delays, about which runtimes warn.
const { setTimeout } = globalThis;
globalThis.setTimeout = (callback, delayMs = 0, ...args) => setTimeout(callback, Math.max(0, delayMs), ...args);

const codecs = ['gzip', 'snappy', 'lz4', 'zstd'];
const values = (records) => records.map(({ value }) => value);
// A record can appear twice because kafkajs has retried it, or because it was read twice. The notes tell which.
const results = { notes: [] };
const noteError = ({ log }) => results.notes.push(`kafkajs, ${log.broker}: ${log.message} ${log.error ?? ''}`);

async function sendWithKafkajs(settings, topics) {
  const kafka = new kafkajs.Kafka({ ...settings, logLevel: kafkajs.logLevel.ERROR, logCreator: () => noteError });
  const producer = kafka.producer();
  await producer.connect();
  for (const topic of topics) await producer.send({ topic, compression: kafkajs.CompressionTypes.GZIP, messages: [{ value: topic }] });
  await producer.disconnect();
  return kafka;
}

for (const storage of ['memory', 'disk']) {
  // The brokers decompress each batch, and compress it with the codec of its topic.
  const compressed = Object.fromEntries(codecs.map((codec) => [codec, { config: { 'compression.type': codec } }]));
  const cluster = await startCluster({ brokers: 3, storage, topics: { orders: 1, ...compressed }, timeout: 120_000 });
  const kafka = await sendWithKafkajs(cluster.clientSettings().kafkajs, ['orders', ...codecs]);
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  const consumed = await new Promise((resolve) => consumer.run({ eachMessage: async ({ message }) => resolve(String(message.value)) }));
  await consumer.disconnect();
  // Another thread searches large batches.
  const records = [...Array(1000).fill({ value: '.'.repeat(500) }), { value: 'over HTTP' }];
  await createClient(cluster.httpUrl).writeRecords({ topic: 'orders', records });
  const search = await fetch(`${cluster.httpUrl}/v1/topics/orders/records?from=earliest&contains=http`);
  await cluster.broker(2).stop();
  await cluster.broker(2).start();
  const decompressed = (await Promise.all(codecs.map((codec) => cluster.records(codec)))).flat();
  results.notes.push(`${storage}: ${decompressed.map(({ topic, offset }) => `${topic} at offset ${offset}`).join(', ')}`);
  results[storage] = {
    consumed,
    found: values((await search.json()).records),
    decompressed: values(decompressed),
    console: (await fetch(cluster.httpUrl, { headers: { accept: 'text/html' } })).status,
  };
  await cluster.close();
}

const secure = await startCluster({ topics: ['orders'], security: { users: { shop: 'secret' } }, timeout: 120_000 });
await sendWithKafkajs(secure.clientSettings('shop').kafkajs, ['orders']);
results.tls = values(await secure.records('orders'));
await secure.close();

console.log(JSON.stringify(results));
// This timer does not keep the process alive. It fires only if something else does, such as the idle search thread.
setTimeout(() => console.error('the process is still alive'), 20_000).unref();
