/** Runs consumers that are slow, hang or crash. test/campaigns/lag/stage.ts describes the input and the output. */
import { createRequire } from 'node:module';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { type Consumer, type EachMessagePayload, Kafka, type LogEntry, logLevel } from 'kafkajs';

// When the list of brokers changes, kafkajs waits for its fetchers and creates new ones, even if the consumer was closed meanwhile. Their
// fetches then return at once, in an endless loop of microtasks that blocks all other consumers of this process. An error ends that loop.
const runner = createRequire(import.meta.url)('kafkajs/src/consumer/runner.js').prototype;
const fetchBatches = runner.fetch;
runner.fetch = function (this: { running: boolean }, nodeId: string) {
  return this.running ? fetchBatches.call(this, nodeId) : Promise.reject(new Error('The consumer is closed.'));
};

const brokers = process.argv[2]!.split(',');
/** The function that ends the current life of each consumer. */
const running = new Map<string, () => void>();

/** Mistakes that a consumer makes at each record. */
const bugs: Record<string, (payload: EachMessagePayload, consumer: Consumer) => unknown> = {
  pause: (payload) => payload.partition === 0 && payload.pause(),
  starve: (payload) => payload.partition === 0 && setTimeout(payload.pause(), 500),
  'commit-one-short': ({ topic, partition, message: { offset } }, consumer) => consumer.commitOffsets([{ topic, partition, offset }]),
  'commit-some': ({ topic, partition, message }, consumer) =>
    partition > 0 && consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }]),
};

async function supervise([id, topic, recordMs, fault, faultOffset, ...pairs]: string[]): Promise<void> {
  const settings = Object.fromEntries(pairs.map((pair) => pair.split('=')));
  do {
    const ended = Promise.withResolvers<void>();
    running.set(id!, ended.resolve);
    let state: 'outside' | 'connected' | 'cut-off' = 'outside';
    const report = (next: typeof state) => {
      if (next !== state) console.log(`${next} ${id}`);
      state = next;
    };
    // kafkajs has no event for a failed connection.
    const readLog = ({ log }: LogEntry) => state === 'connected' && log.message.startsWith('Connection error') && report('cut-off');
    const kafka = new Kafka({ brokers, clientId: settings['client.id'], logLevel: logLevel.ERROR, logCreator: () => readLog });
    const timeout = Number(settings['session.timeout.ms']);
    const consumer = kafka.consumer({
      groupId: settings['group.id'],
      ...(timeout > 0 && { sessionTimeout: timeout, rebalanceTimeout: timeout }),
    });
    consumer.on(consumer.events.GROUP_JOIN, () => report('connected'));
    consumer.on(consumer.events.HEARTBEAT, () => report('connected'));
    await consumer.subscribe({
      topics: (settings['topics'] ?? topic).split(','),
      fromBeginning: settings['auto.offset.reset'] === 'earliest',
    });
    await consumer.run({
      autoCommit: settings['enable.auto.commit'] !== 'false',
      async eachMessage(payload) {
        const { message } = payload;
        await bugs[settings['bug']]?.(payload, consumer);
        if (message.offset !== faultOffset) return pause(Number(recordMs));
        if (fault === 'exit') process.exit(1);
        return fault === 'crash' ? ended.resolve() : new Promise(() => {});
      },
    });
    await ended.promise;
    await consumer.disconnect();
    report('outside');
    await pause(5_000);
  } while (running.has(id!));
}

for await (const line of createInterface({ input: process.stdin })) {
  const words = line.split(' ');
  running.get(words[0]!)?.();
  if (!running.delete(words[0]!)) supervise(words).catch(console.error);
}
process.exit(0);
