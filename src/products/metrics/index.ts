/**
 * Prometheus metrics of a broker, with the names that public Kafka dashboards and alerts expect. Values are read from the broker on each
 * scrape, so the code that is measured only increments plain counters.
 */

export type { HttpLatency, HttpLatencySource } from './collectors/http.ts';
export { createCollectors } from './collectors/index.ts';
export type { MetricDefinition, MetricSource } from './definition.ts';
export { Metrics, type MetricsSource, scrapeMetrics } from './metrics.ts';
