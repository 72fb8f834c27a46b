import { expect, test } from 'vitest';
import type { Cluster } from '#client';
import { FakeCluster } from '#client/testing.ts';
import { zeroUuid } from '#protocol';
import { SimulatedWorld } from '#simulated';
import { MetricSamples, type ScrapeContext } from '../metric-samples.ts';
import { groupCollector } from './groups.ts';

interface CommittedOffset {
  readonly topic: string;
  readonly offset: bigint;
  readonly topicId?: string;
}

/** Creates the scrape context of a group coordinator. Each group has the same committed offset in all partitions of a topic. */
function createScrape(groups: Readonly<Record<string, readonly CommittedOffset[]>>, { partitions = 1, maxSeries = 1000 } = {}) {
  const watched = Object.entries(groups).map(([groupId, committed]) => ({
    groupId,
    state: 'Stable',
    members: 2,
    offsets: new Map(
      committed.map(({ topic, offset, topicId = zeroUuid }) => [
        topic,
        new Map(Array.from({ length: partitions }, (_, partition) => [partition, { offset, topicId }])),
      ]),
    ),
  }));
  const topic = { id: 'id-of-orders', name: 'orders', partitions: Array.from({ length: partitions }, () => ({})) };
  const samples = new MetricSamples();
  const services = {
    groups: { runtime: { readLoadedCores: (see: (coordinator: object) => unknown) => [see({ snapshot: () => watched })] } },
    image: { topics: { byName: (name: string) => (name === 'orders' ? topic : undefined) } },
  };
  const scrape = {
    telemetry: { services },
    samples,
    includesPartitions: true,
    maxSeries,
    scheduler: { pause() {} },
  } as unknown as ScrapeContext;
  const seriesOf = (collector: { metrics: Parameters<MetricSamples['listFamilies']>[0] }) =>
    Object.fromEntries(samples.listFamilies(collector.metrics).map(({ definition, lines }) => [definition.name, lines]));
  return { scrape, seriesOf };
}

function createOrdersCluster(partitions = 1): FakeCluster {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', partitions);
  for (let partition = 0; partition < partitions; partition++)
    cluster.append('orders', partition, { records: [0, 1, 2].map((i) => ({ value: Buffer.from(`${i}`), timestamp: BigInt(Date.now()) })) });
  return cluster;
}

test('committed offsets of deleted or recreated topics are not reported', async () => {
  const collector = groupCollector(createOrdersCluster());
  const { scrape, seriesOf } = createScrape({
    'of-this': [{ topic: 'orders', offset: 1n, topicId: 'id-of-orders' }],
    'of-another': [{ topic: 'orders', offset: 1n, topicId: 'id-of-what-was' }],
    'of-none': [{ topic: 'gone', offset: 1n }],
  });

  await collector.collect(scrape);

  const { kafka_consumergroup_lag: lags, kafka_consumergroup_members: members } = seriesOf(collector);
  expect(lags!.map(({ labels, value }) => [labels['consumergroup'], value])).toEqual([['of-this', 2]]);
  expect(members).toHaveLength(3);
});

test.each([
  { reported: 'offsets and lags of each partition', maxSeries: 4, partitionSeries: 4, sums: 2, groups: 2 },
  { reported: 'only sums over all partitions', maxSeries: 3, partitionSeries: 0, sums: 2, groups: 2 },
  { reported: 'only the number of groups', maxSeries: 1, partitionSeries: 0, sums: 0, groups: 0 },
])(
  'with a limit of $maxSeries series, the metrics of 2 groups with 2 partitions each contain $reported',
  async ({ maxSeries, partitionSeries, sums, groups }) => {
    const collector = groupCollector(createOrdersCluster(2));
    const committed = [{ topic: 'orders', offset: 1n }];
    const { scrape, seriesOf } = createScrape({ a: committed, b: committed }, { partitions: 2, maxSeries });

    await collector.collect(scrape);

    const series = seriesOf(collector);
    const count = (name: string) => series[`kafka_consumergroup_${name}`]?.length ?? 0;
    expect([count('lag'), count('current_offset'), count('group_lag_seconds')]).toEqual([
      partitionSeries,
      partitionSeries,
      partitionSeries,
    ]);
    expect([count('lag_sum'), count('current_offset_sum'), count('group_topic_sum_lag')]).toEqual([sums, sums, sums]);
    expect([count('members'), count('group_max_lag_seconds')]).toEqual([groups, sums]);
    expect(series['kafkalite_groups']).toEqual([{ labels: { state: 'Stable' }, value: 2 }]);
  },
);

test('if partition leaders do not respond, a metrics scrape ends after 4 s and still reports committed offsets', async () => {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock } = world.node('broker').platform;
  const cluster = { clock, retryTimeoutMs: 0, refresh: () => new Promise(() => {}) } as unknown as Cluster;
  const collector = groupCollector(cluster);
  const { scrape, seriesOf } = createScrape({ readers: [{ topic: 'orders', offset: 1n }] });
  const startedAt = clock.monotonic();

  await world.finish(Promise.resolve(collector.collect(scrape)));

  expect(clock.monotonic() - startedAt).toBe(4000);
  const { kafka_consumergroup_current_offset: offsets, kafka_consumergroup_lag: lags } = seriesOf(collector);
  expect(offsets).toHaveLength(1);
  expect(lags).toBeUndefined();
});

test('if the consumer lag cannot be read, all other group metrics are still reported', async () => {
  const cluster = createOrdersCluster();
  cluster.intercept = () => {
    throw new Error('broken');
  };
  const collector = groupCollector(cluster);
  const { scrape, seriesOf } = createScrape({ readers: [{ topic: 'orders', offset: 1n }] });

  await collector.collect(scrape);

  expect(Object.keys(seriesOf(collector))).toEqual([
    'kafkalite_groups',
    'kafka_consumergroup_members',
    'kafka_consumergroup_current_offset',
    'kafka_consumergroup_current_offset_sum',
  ]);
});
