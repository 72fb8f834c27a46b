import { expect, test } from 'vitest';
import { TopicTraffic } from '#replication';
import { MetricSamples, type ScrapeContext } from '../metric-samples.ts';
import { trafficCollector } from './traffic.ts';

test.each([
  { reported: 'all topics', topics: 2, expected: ['busy', 'idle-0'] },
  { reported: 'only topics with traffic', topics: 3, expected: ['busy'] },
])('with a limit of 2 series and $topics topics, the traffic metrics contain $reported', async ({ topics, expected }) => {
  const busy = Object.assign(new TopicTraffic(), { bytesOut: 7 });
  const idle = Array.from({ length: topics - 1 }, (_, i) => [`idle-${i}`, new TopicTraffic()] as const);
  const services = { partitions: { traffic: new Map([['busy', busy], ...idle]) } };
  const samples = new MetricSamples();
  const collector = trafficCollector();

  await collector.collect({ telemetry: { services }, samples, maxSeries: 2 } as unknown as ScrapeContext);

  for (const { definition, lines } of samples.listFamilies(collector.metrics)) {
    expect(lines.map(({ labels }) => labels['topic'])).toEqual(expected);
    expect(lines[0]!.value).toBe(definition.name === 'kafka_server_brokertopicmetrics_bytesout_total' ? 7 : 0);
  }
});
