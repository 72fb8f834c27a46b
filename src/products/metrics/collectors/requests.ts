import type { RequestLatency } from '#broker';
import { getOrInsert } from '#util';
import { defineCounter, defineHistogram, defineSummary } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';
import { RecentDurations } from '../recent.ts';

const requestDuration = defineHistogram(
  'kafkalite_request_duration_seconds',
  'broker',
  ['api', 'version'],
  'Time from receiving a request to its response. Fetches of followers have the API name FetchFollower. Fetches of consumers include the wait for new records.',
);
const requestCount = defineCounter(
  'kafka_network_requestmetrics_requests_total',
  'broker',
  ['request', 'version'],
  'Number of completed requests.',
);

const quantiles = [0.5, 0.75, 0.95, 0.98, 0.99, 0.999];
/** Quantile labels in the format of JMX exporters, which dashboards expect. */
const quantileLabels = ['0.50', '0.75', '0.95', '0.98', '0.99', '0.999'];

const createTimeSummary = (name: string, help: string) =>
  defineSummary(
    `kafka_network_requestmetrics_${name}`,
    'broker',
    ['request'],
    `${help} In milliseconds, over the last one to two minutes.`,
  );
const totalTime = createTimeSummary('totaltimems', 'Time from receiving a request to its response.');
const localTime = createTimeSummary('localtimems', 'Time that this broker spent processing the request.');
const remoteTime = createTimeSummary('remotetimems', 'Time that the request waited for the disk, other brokers or new records.');
/** Help text of the queue time metrics. Unlike Kafka, this broker has no request and response queues. */
const queueTimeHelp = 'Always 0, because there is no such queue. Exists for dashboards that add up these times.';
const queueTimes = ['requestqueuetimems', 'responsequeuetimems', 'responsesendtimems'].map((name) =>
  defineSummary(`kafka_network_requestmetrics_${name}`, 'broker', ['request'], queueTimeHelp),
);
const zeroQuantiles = quantileLabels.map((name) => [name, 0] as const);
/** Request names for which Kafka dashboards expect queue times. */
const requestsWithQueueTimes: ReadonlySet<string> = new Set(['Produce', 'Fetch', 'FetchConsumer', 'FetchFollower']);

/** Metrics of the number and duration of Kafka requests. */
export function requestCollector(): Collector {
  const recent = new Map<string, Record<'total' | 'local' | 'remote', RecentDurations>>();
  const recentDurationsOf = (request: string) => {
    return getOrInsert(recent, request, () => ({
      total: new RecentDurations(),
      local: new RecentDurations(),
      remote: new RecentDurations(),
    }));
  };
  return {
    title: 'Requests',
    metrics: [requestDuration, requestCount, totalTime, localTime, remoteTime, ...queueTimes],
    collect({ telemetry, samples }: ScrapeContext): void {
      const now = telemetry.services.clock.monotonic();
      const times = telemetry.requestTimes.all();
      for (const time of times) {
        samples.addHistogram(requestDuration, time.total, requestNameOf(time), time.version);
        samples.set(requestCount, time.total.count, requestNameOf(time), time.version);
      }
      for (const [request, requestTimes] of groupByRequestName(times)) {
        const recentDurations = recentDurationsOf(request);
        for (const [metric, kind] of [
          [totalTime, 'total'],
          [localTime, 'local'],
          [remoteTime, 'remote'],
        ] as const) {
          const histograms = requestTimes.map((time) => time[kind]);
          const values = recentDurations[kind].quantiles(histograms, quantiles, now);
          const totals = {
            sum: histograms.reduce((sum, { sumMs }) => sum + sumMs, 0),
            count: histograms.reduce((sum, { count: each }) => sum + each, 0),
          };
          samples.addQuantiles(
            metric,
            values.map((value, index) => [quantileLabels[index]!, value]),
            totals,
            request,
          );
        }
        if (requestsWithQueueTimes.has(request))
          for (const metric of queueTimes) samples.addQuantiles(metric, zeroQuantiles, undefined, request);
      }
    },
  };
}

function requestNameOf({ api, source }: RequestLatency): string {
  return source === 'follower' ? 'FetchFollower' : api.name;
}

/**
 * Groups request times by the names that Kafka uses. Fetch includes all fetch requests, FetchConsumer only those of consumers, and
 * FetchFollower only those of followers.
 */
function groupByRequestName(times: readonly RequestLatency[]): Map<string, RequestLatency[]> {
  const requests = new Map<string, RequestLatency[]>();
  const add = (name: string, time: RequestLatency) => requests.set(name, [...(requests.get(name) ?? []), time]);
  for (const time of times) {
    add(time.api.name, time);
    if (time.api.name === 'Fetch') add(time.source === 'follower' ? 'FetchFollower' : 'FetchConsumer', time);
  }
  return requests;
}
