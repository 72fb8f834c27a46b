/** Metrics, clients and events of all brokers, read from one of them. */
import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { until } from '../../support/until.ts';

let cluster: BrokersInProcess;
let api: KafkaHttp;
beforeAll(async () => {
  cluster = await BrokersInProcess.start(3);
  api = createClient(cluster.url(0, ''));
}, 60_000);
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

test('a broker returns the metrics of all brokers', async () => {
  await api.createTopic({ name: 'orders', partitions: 3, replicationFactor: 3 });
  const recordsIn = async () => {
    const metrics = await Promise.all([1, 2, 3].map((broker) => api.getBrokerMetrics({ broker })));
    return metrics.reduce((sum, each) => sum + each.recordsIn, 0);
  };
  const before = await recordsIn();

  await api.writeRecords({ topic: 'orders', records: Array.from({ length: 10 }, (_, index) => ({ key: `${index}`, value: index })) });

  expect((await recordsIn()) - before).toBe(10);
  await expect(api.getBrokerMetrics({ broker: 9 })).rejects.toMatchObject({ code: 'BROKER_ID_NOT_REGISTERED' });
});

test('any broker returns the metrics history of all brokers, and lists the busiest topics', async () => {
  await until(async () => (await api.getHistory()).topics.length > 0);

  const { timestamps, brokers, topics, unreachable } = await api.getHistory();

  expect(brokers.map(({ broker, cpu }) => [broker, cpu.length])).toEqual([1, 2, 3].map((broker) => [broker, timestamps.length]));
  expect({ topics, unreachable }).toMatchObject({ topics: [{ topic: 'orders', bytesOut: 0 }], unreachable: [] });
  expect(topics[0]!.recordsIn).toBeGreaterThan(0);
});

test('a broker lists the clients of another broker with their errors', async () => {
  const brokers = [`localhost:${cluster.brokers[2]!.port}`];
  const admin = new Kafka({ clientId: 'reader', brokers, logLevel: logLevel.NOTHING, retry: { retries: 0 } }).admin();
  await admin.connect();
  await expect(admin.fetchTopicMetadata({ topics: ['bad name'] })).rejects.toThrow();

  const { clients, total, unreachable } = await api.listClients({ search: 'READER' });

  expect({ total, unreachable }).toEqual({ total: 1, unreachable: [] });
  expect(clients).toMatchObject([
    { broker: 3, clientId: 'reader', user: null, closedAt: null, errors: [{ api: 'Metadata', error: 'INVALID_TOPIC_EXCEPTION' }] },
  ]);
  await admin.disconnect();
});

test('the events contain the new leaders after a broker has stopped', async () => {
  const texts: string[] = [];
  let { next } = await api.listEvents();
  const stopped = cluster.controller === 2 ? 2 : 3;

  await cluster.brokers[stopped - 1]!.stop();

  await until(
    async () => {
      const page = await api.listEvents({ from: next });
      next = page.next;
      texts.push(...page.events.map(({ text }) => text));
      return (
        texts.some((text) => text.includes(`instead of broker ${stopped}`)) &&
        texts.includes(`Broker ${stopped} is fenced: it has shut down.`)
      );
    },
    { details: () => texts.join('\n') },
  );
  expect(new Set(texts).size).toBe(texts.length);
});
