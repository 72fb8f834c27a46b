import { getOrInsert } from '#util';
import { defineCounter, defineGauge } from '../definition.ts';
import type { Collector, MetricFamily, ScrapeContext, Series } from '../metric-samples.ts';

const reportingClients = defineGauge(
  'kafkalite_client_metrics_clients',
  'broker',
  [],
  'Number of clients whose metrics this broker exposes. These metrics have their names from KIP-714 with underscores, such as org_apache_kafka_producer_request_latency_avg, and the labels client_id and client_instance_id.',
);
const ignoredSeries = defineCounter(
  'kafkalite_client_metrics_ignored_series_total',
  'broker',
  [],
  'Number of client metric series that the broker ignored because of its limits: 1,000 per client, and 20,000 in total.',
);

/** Metrics with other names are ignored, so that clients cannot imitate metrics of the broker. */
const clientPrefix = 'org_apache_kafka_';

/** The metrics that clients have sent to this broker (KIP-714). */
export function clientMetricsCollector(): Collector {
  return { title: 'Client metrics', metrics: [reportingClients, ignoredSeries], collect: collectClientMetrics };
}

async function collectClientMetrics({ telemetry, samples, maxSeries, scheduler }: ScrapeContext): Promise<void> {
  const { clientMetrics } = telemetry.services;
  if (!clientMetrics.isEnabled) return;
  const families = new Map<string, MetricFamily & { readonly lines: Series[] }>();
  let clients = 0;
  for (const connection of clientMetrics.connections) {
    const reported = clientMetrics.of(connection);
    if (reported === undefined) continue;
    clients++;
    const own = { client_id: connection.requests?.clientId ?? '', client_instance_id: reported.clientInstanceId };
    for (const { name: fullName, attributes, value, isSum } of reported.metrics) {
      const type: 'counter' | 'gauge' = isSum ? 'counter' : 'gauge';
      const name = toPrometheusName(fullName) + (isSum && !fullName.endsWith('.total') ? '_total' : '');
      if (!name.startsWith(clientPrefix)) continue;
      const family = getOrInsert(families, name, () => ({ definition: { name, type, help: `Client metric ${fullName}.` }, lines: [] }));
      if (family.definition.type !== type || family.lines.length >= maxSeries) continue;
      const labels = Object.entries(attributes).map(([label, text]) => [toPrometheusName(label), text]);
      family.lines.push({ labels: { ...Object.fromEntries(labels), ...own }, value });
    }
    await scheduler.pause();
  }
  samples.set(reportingClients, clients);
  samples.set(ignoredSeries, clientMetrics.ignoredSeries);
  samples.clientFamilies.push(...families.values());
}

function toPrometheusName(name: string): string {
  return name.replaceAll(/\W/g, '_').replace(/^(?=\d|__)|^$/, 'x');
}
