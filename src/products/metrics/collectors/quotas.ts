import { defineCounter, defineGauge } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

const labels = ['quota', 'user', 'client_id'];
const throttledNow = defineGauge(
  'kafkalite_quota_throttled',
  'broker',
  labels,
  '1 while a client is throttled because of its quota, 0 after that. Clients that were not throttled in the last hour are omitted. The label client_id is empty if all clients of the user share the quota; user contains the IP address for connection_creation_rate.',
);
const throttleTime = defineCounter(
  'kafkalite_quota_throttle_seconds_total',
  'broker',
  labels,
  'Sum of the throttle times that a client got because of its quota.',
);
const throttledClients = defineGauge(
  'kafkalite_quota_throttled_clients',
  'broker',
  ['quota'],
  'Number of clients that are throttled because of a quota.',
);

/** Metrics of the clients that have exceeded their quotas. */
export function quotaCollector(): Collector {
  return { title: 'Client quotas', metrics: [throttledNow, throttleTime, throttledClients], collect: collectQuotaMetrics };
}

function collectQuotaMetrics({ telemetry, samples, maxSeries }: ScrapeContext): void {
  const { quotas, clock } = telemetry.services;
  const now = clock.monotonic();
  for (const quota of quotas.all) {
    const throttled = [...quota.uses].filter(({ throttledMs }) => throttledMs > 0);
    const current = throttled.filter(({ throttledUntil }) => throttledUntil > now);
    samples.set(throttledClients, current.length, quota.name);
    // If there are too many series, report only the clients that are throttled now. The limit is needed, because clients can use any number
    // of client ids.
    const reported = throttled.length > maxSeries ? current.slice(-maxSeries) : throttled;
    for (const { user = '', clientId = '', throttledMs, throttledUntil } of reported) {
      samples.set(throttledNow, throttledUntil > now ? 1 : 0, quota.name, user, clientId);
      samples.set(throttleTime, throttledMs / 1000, quota.name, user, clientId);
    }
  }
}
