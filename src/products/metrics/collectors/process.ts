import { collectDefaultMetrics, Registry } from 'prom-client';
import { EventLoopIdleness } from '#platform';
import { defineGauge, defineSummary, type MetricDefinition } from '../definition.ts';
import type { Collector, MetricFamily, ScrapeContext, Series } from '../metric-samples.ts';

/**
 * Sampling interval of the event loop delay. The delays that prom-client measures include this interval, so the interval is subtracted from
 * each delay.
 */
const samplingIntervalMs = 10;

const eventLoopDelay = defineSummary(
  'kafkalite_event_loop_lag_seconds',
  'broker',
  [],
  'Delay of the event loop since the last scrape. During a delay, the broker processes no requests.',
);
const createIdleGauge = (name: string) =>
  defineGauge(name, 'broker', [], 'Share of the time since the last scrape in which the event loop was idle.');
const networkThreadIdleRatio = createIdleGauge('kafka_network_socketserver_networkprocessoravgidle_percent');
const requestHandlerIdleRatio = createIdleGauge('kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent');

const quantileByMetricName: Readonly<Record<string, string>> = {
  nodejs_eventloop_lag_p50_seconds: '0.5',
  nodejs_eventloop_lag_p90_seconds: '0.9',
  nodejs_eventloop_lag_p99_seconds: '0.99',
  nodejs_eventloop_lag_max_seconds: '1',
};

/**
 * Registry with the process metrics of prom-client. Shared by all brokers in this process, because each registry would measure the process
 * separately.
 */
let processRegistry: Registry | undefined;

/** Reads the process_* and nodejs_* metrics of prom-client. */
export async function readProcessMetrics(): Promise<MetricFamily[]> {
  if (processRegistry === undefined) {
    processRegistry = new Registry();
    collectDefaultMetrics({ register: processRegistry, eventLoopMonitoringPrecision: samplingIntervalMs });
  }
  const metrics = await processRegistry.getMetricsAsJSON();
  const families = metrics.map(({ name, help, type, ...rest }) => ({
    definition: { name, help, type: type as unknown as MetricDefinition['type'] },
    lines: ('values' in rest ? rest.values : []) as readonly Series[],
  }));
  // Omit the event loop delays before their first sample: until then the mean is NaN and the minimum is a meaningless large number.
  const isMeasured = families.every(
    ({ definition, lines }) => definition.name !== 'nodejs_eventloop_lag_mean_seconds' || hasNumericValue(lines[0]),
  );
  return families.filter(({ definition }) => isMeasured || !/^nodejs_eventloop_lag_\w+_seconds$/.test(definition.name));
}

function hasNumericValue(line: Series | undefined): boolean {
  return line !== undefined && !Number.isNaN(line.value);
}

/**
 * Event loop metrics: the delay and the idle ratio. The idle ratio is reported under the metric names that Kafka uses for its network
 * threads and request handler threads.
 */
export function eventLoopCollector(families: () => readonly MetricFamily[]): Collector {
  const idleness = new EventLoopIdleness();
  return {
    title: 'Event loop',
    metrics: [eventLoopDelay, networkThreadIdleRatio, requestHandlerIdleRatio],
    collect({ samples }: ScrapeContext): void {
      const metrics = families().flatMap(({ definition, lines }): (readonly [string, number])[] => {
        const quantile = quantileByMetricName[definition.name];
        return quantile === undefined || lines[0] === undefined
          ? []
          : [[quantile, Math.max(0, lines[0].value - samplingIntervalMs / 1000)]];
      });
      if (metrics.length > 0) samples.addQuantiles(eventLoopDelay, metrics, undefined);
      const idleRatio = idleness.measure();
      samples.set(networkThreadIdleRatio, idleRatio);
      samples.set(requestHandlerIdleRatio, idleRatio);
    },
  };
}
