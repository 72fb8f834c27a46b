import { expect, test } from 'vitest';
import { MetricSamples, type ScrapeContext } from '../metric-samples.ts';
import { clientMetricsCollector } from './client-metrics.ts';

const latency = 'org.apache.kafka.producer.request.latency.avg';

interface Metric {
  readonly name: string;
  readonly value: number;
  readonly isSum?: boolean;
  readonly attributes?: Readonly<Record<string, string>>;
}

/** Collects the metrics of clients, by their client ids. Returns a line for each series. */
async function collect(clients: Readonly<Record<string, readonly Metric[]>>, maxSeries = 10): Promise<string[]> {
  const connections = Object.keys(clients).map((clientId) => ({ requests: { clientId } }));
  const clientMetrics = {
    isEnabled: true,
    ignoredSeries: 0,
    connections,
    of: ({ requests: { clientId } }: (typeof connections)[number]) => ({
      clientInstanceId: `id-${clientId}`,
      metrics: clients[clientId]!.map((metric) => ({ isSum: false, attributes: {}, ...metric })),
    }),
  };
  const samples = new MetricSamples();
  const telemetry = { services: { clientMetrics } };
  await clientMetricsCollector().collect({ telemetry, samples, maxSeries, scheduler: { pause() {} } } as unknown as ScrapeContext);
  return samples.clientFamilies.flatMap(({ definition: { name, type }, lines }) =>
    lines.map(({ labels, value }) => `${type} ${name}${JSON.stringify(labels)} ${value}`),
  );
}

test('metrics that clients send keep their names and attributes, and get labels that identify the client', async () => {
  const sum = {
    name: 'org.apache.kafka.producer.node.requests',
    value: 7,
    isSum: true,
    attributes: { 'node.id': '1', client_id: 'forged' },
  };

  expect(await collect({ shop: [{ name: latency, value: 1.5 }, sum] })).toEqual([
    'gauge org_apache_kafka_producer_request_latency_avg{"client_id":"shop","client_instance_id":"id-shop"} 1.5',
    'counter org_apache_kafka_producer_node_requests_total{"node_id":"1","client_id":"shop","client_instance_id":"id-shop"} 7',
  ]);
});

test('a client cannot send metrics with the names of broker metrics', async () => {
  expect(
    await collect({
      shop: [
        { name: 'kafka.brokers', value: 99 },
        { name: '', value: 1 },
      ],
    }),
  ).toEqual([]);
});

test('the number of series for each metric is limited', async () => {
  const metrics = [{ name: latency, value: 1 }];

  expect(await collect({ a: metrics, b: metrics, c: metrics }, 2)).toHaveLength(2);
});
