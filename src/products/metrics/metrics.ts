import type { Telemetry } from '#broker';
import { type Cluster, ClusterWithTimeouts } from '#client';
import type { Clock, Logger } from '#platform';
import type { HttpLatencySource } from './collectors/http.ts';
import { createCollectors } from './collectors/index.ts';
import { readProcessMetrics } from './collectors/process.ts';
import { defineGauge, type MetricDefinition } from './definition.ts';
import { type Collector, type MetricFamily, MetricSamples } from './metric-samples.ts';
import { contentTypes, formatMetrics, type MetricsFormat } from './render.ts';

/** With the value 'partition', a scrape reports metrics for each partition, even if the cluster has more than `maxSeries` partitions. */
export type MetricsDetail = 'partition';

/** The broker whose metrics are collected. */
export interface MetricsSource {
  readonly telemetry: Telemetry;
  /** Sends requests with the rights of the broker. */
  readonly cluster: Cluster;
}

export interface MetricsOptions extends MetricsSource {
  readonly http: HttpLatencySource;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Timeout of requests to other brokers, which are not retried. It is short, because Prometheus cancels a scrape after 10 s by default. */
const requestTimeoutMs = 1000;
/** Maximum number of series per metric. Clusters with more partitions report series per topic, unless the request has detail=partition. */
const maxSeriesPerMetric = 1000;

const scrapeSuccess = defineGauge(
  'kafkalite_scrape_success',
  'broker',
  ['collector'],
  '1 if this collector succeeded, 0 if it failed. The log contains the reason.',
);
const scrapeDuration = defineGauge('kafkalite_scrape_duration_seconds', 'broker', ['collector'], 'Duration of this collector.');

/** Metrics about the scrape itself, such as its duration. */
export const scrapeMetrics: readonly MetricDefinition[] = [scrapeSuccess, scrapeDuration];

/** Collects the metrics of one broker and formats them for Prometheus. */
export class Metrics {
  readonly #options: MetricsOptions;
  readonly #collectors: readonly Collector[];
  #process: readonly MetricFamily[] = [];

  constructor(options: MetricsOptions) {
    this.#options = options;
    this.#collectors = createCollectors({
      cluster: new ClusterWithTimeouts(options.cluster, 0, requestTimeoutMs),
      http: options.http,
      process: () => this.#process,
    });
  }

  /** Collects and formats all metrics. Omits values that are unavailable at the moment, such as the lag of a partition without a leader. */
  async read({
    detail,
    format,
  }: {
    detail?: MetricsDetail | undefined;
    format: MetricsFormat;
  }): Promise<{ contentType: string; text: string }> {
    const { telemetry, clock } = this.#options;
    const { scheduler } = clock;
    const samples = new MetricSamples();
    this.#process = await readProcessMetrics();
    const scrape = {
      telemetry,
      samples,
      scheduler,
      includesPartitions: detail === 'partition' || countPartitions(telemetry) <= maxSeriesPerMetric,
      maxSeries: detail === 'partition' ? Number.POSITIVE_INFINITY : maxSeriesPerMetric,
    };
    for (const collector of this.#collectors) {
      const startedAt = clock.monotonic();
      const hasSucceeded = await this.#collect(collector, scrape);
      const name = collector.title
        .toLowerCase()
        .replaceAll(/[^a-z]+/g, '_')
        .replace(/_$/, '');
      samples.set(scrapeSuccess, hasSucceeded ? 1 : 0, name);
      samples.set(scrapeDuration, (clock.monotonic() - startedAt) / 1000, name);
      await scheduler.pause();
    }
    const definitions = [...this.#collectors.flatMap(({ metrics }) => metrics), ...scrapeMetrics];
    const text = await formatMetrics(
      [...samples.listFamilies(definitions), ...samples.clientFamilies, ...this.#process],
      format,
      scheduler,
    );
    return { contentType: contentTypes[format], text };
  }

  async #collect(collector: Collector, scrape: Parameters<Collector['collect']>[0]): Promise<boolean> {
    try {
      await collector.collect(scrape);
      return true;
    } catch (error) {
      this.#options.log.error(
        { err: error, collector: collector.title },
        'metrics collector failed, omitting its metrics from this scrape',
      );
      return false;
    }
  }
}

function countPartitions({ services: { image } }: Telemetry): number {
  return image.topics.all().reduce((sum, { partitions }) => sum + partitions.length, 0);
}
