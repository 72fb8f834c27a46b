import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';

type Config = Record<string, string | number | null>;

const hourMs = 3_600_000;
let brokers: BrokersInProcess;
let api: KafkaHttp;

beforeAll(async () => {
  brokers = await BrokersInProcess.start(1, { 'log.retention.hours': '10', 'log.retention.check.interval.ms': String(hourMs) });
  api = createClient(brokers.url(0, ''));
  const topics = { inherits: {}, own: { 'retention.ms': -1 }, compacted: { 'cleanup.policy': 'compact' } };
  await api.updateClusterConfig({ config: { 'log.retention.ms': '1d' } });
  for (const [name, config] of Object.entries(topics)) {
    await api.createTopic({ name, partitions: 1, config });
    await api.writeRecords({
      topic: name,
      records: [30, 20, 0].map((hours) => ({ key: 'a', value: 1, timestamp: Date.now() - hours * hourMs })),
    });
  }
});
afterAll(() => brokers?.[Symbol.asyncDispose]());

test.each<{ topic: string; config: Config; losses: string[] }>([
  { topic: 'own', config: { 'retention.ms': '1h' }, losses: ['up to 2 records of topic own, if older than 1 hour'] },
  { topic: 'own', config: { 'retention.ms': null }, losses: ['up to 1 record of topic own, if older than 1 day'] },
  { topic: 'own', config: { 'retention.ms': '2d' }, losses: [] },
  { topic: 'own', config: { 'retention.bytes': 1 }, losses: ['the oldest records in 1 partition of topic own'] },
  {
    topic: 'own',
    config: { 'cleanup.policy': 'compact', 'retention.ms': 1 },
    losses: ['all but the latest record of each key in topic own'],
  },
  { topic: 'compacted', config: { 'retention.ms': 1 }, losses: [] },
  { topic: 'compacted', config: { 'cleanup.policy': null }, losses: ['up to 1 record of topic compacted'] },
  { topic: 'inherits', config: { 'retention.ms': '25h' }, losses: [] },
])('$config for topic $topic deletes $losses', async ({ topic, config, losses }) => {
  expect((await api.checkTopicConfig({ topic, config })).losses).toEqual(losses.map((loss) => expect.stringContaining(loss)));
});

test.each<{ config: Config; losses: string[] }>([
  { config: { 'log.retention.ms': '1h' }, losses: ['up to 2 records of topic inherits, if older than 1 hour'] },
  { config: { 'log.retention.ms': null }, losses: ['up to 2 records of topic inherits, if older than 10 hours'] },
  { config: { 'log.retention.ms': -1 }, losses: [] },
  { config: { 'log.cleanup.policy': 'compact' }, losses: ['each key in topic inherits', 'each key in topic own'] },
])('$config for all brokers deletes $losses', async ({ config, losses }) => {
  expect((await api.checkClusterConfig({ config })).losses).toEqual(losses.map((loss) => expect.stringContaining(loss)));
});

test("a broker's own setting hides a change for all brokers, until it is reset", async () => {
  await api.updateBrokerConfig({ broker: '1', config: { 'log.retention.ms': -1 } });
  onTestFinished(() => api.updateBrokerConfig({ broker: '1', config: { 'log.retention.ms': null } }));

  expect((await api.checkClusterConfig({ config: { 'log.retention.ms': 1 } })).losses).toEqual([]);
  expect((await api.checkBrokerConfig({ broker: '1', config: { 'log.retention.ms': null } })).losses).toEqual([
    'up to 1 record of topic inherits, if older than 1 day',
  ]);
});

test('the default of a setting for all brokers is the value that applies after its reset', async () => {
  expect((await api.getClusterConfig()).config).toMatchObject([{ name: 'log.retention.ms', default: String(10 * hourMs) }]);
});
