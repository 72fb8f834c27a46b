/** The load of a self-hosted application at a quiet time: many topics and consumer groups, and few records. */
import { setTimeout as pause } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import type { BenchmarkedCluster } from '../benchmarked-clusters.ts';
import { measureIdle } from '../idle.ts';
import type { Sample } from './results.ts';

export const stackShape = { topics: 130, groups: 36, recordsPerSecond: 5 } as const;

/** The default of Java and librdkafka. KafkaJS would wait ten times as long, and so send fewer fetches. */
const fetchMaxWaitMs = 500;
const value = 'x'.repeat(500);

/**
 * Starts the clients on one broker, and waits until each group has its partition.
 * @param cleanup stops the clients
 * @returns a function that measures the broker for some seconds. It throws if a client has failed, or if no record has arrived.
 */
export async function startStackAtRest(
  cluster: BenchmarkedCluster,
  cleanup: AsyncDisposableStack,
): Promise<(seconds: number) => Promise<Sample>> {
  const kafka = new kafkajs.Kafka({ brokers: [cluster.bootstrap], logLevel: kafkajs.logLevel.NOTHING, retry: { retries: 12 } });
  const topics = Array.from({ length: stackShape.topics }, (_, index) => `topic-${index}`);
  const admin = cleanup.adopt(kafka.admin(), (client) => client.disconnect());
  await admin.connect();
  await admin.createTopics({ topics: topics.map((topic) => ({ topic })), timeout: 60_000, waitForLeaders: false });

  let received = 0;
  let failure: unknown;
  const consumers = topics
    .slice(0, stackShape.groups)
    .map((topic) => ({ topic, consumer: kafka.consumer({ groupId: topic, maxWaitTimeInMs: fetchMaxWaitMs }) }));
  cleanup.defer(async () => void (await Promise.all(consumers.map(({ consumer }) => consumer.disconnect()))));
  await Promise.all(
    consumers.map(async ({ topic, consumer }) => {
      await consumer.subscribe({ topic, fromBeginning: true });
      // Wait for the join, because kafkajs restarts its consumer if the coordinator is loading, and `run` resolves before that.
      const joined = Promise.withResolvers<unknown>();
      consumer.on(consumer.events.GROUP_JOIN, joined.resolve);
      consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || joined.reject(payload.error));
      await Promise.all([consumer.run({ eachMessage: async () => void received++ }), joined.promise]);
      consumer.on(consumer.events.CRASH, ({ payload }) => (failure ??= payload.error));
    }),
  );

  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  await cleanup.adopt(producer, (client) => client.disconnect()).connect();
  let sent = 0;
  const send = () => producer.send({ topic: topics[sent++ % stackShape.groups]!, messages: [{ value }] });
  cleanup.adopt(
    setInterval(() => send().catch((error: unknown) => (failure ??= error)), 1000 / stackShape.recordsPerSecond),
    clearInterval,
  );
  // A cold broker may need seconds for its first record.
  while (received === 0 && failure === undefined) await pause(100);

  return async (seconds) => {
    const before = received;
    const { idleCpuPercent, residentMb } = await measureIdle(cluster, seconds);
    if (failure !== undefined) throw failure;
    if (received === before) throw new Error(`${cluster.name} delivered no record in ${seconds} s`);
    return { cpuPercent: idleCpuPercent, residentMb };
  };
}
