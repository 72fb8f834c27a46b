import type { DurationHistogram } from '#util';
import { defineHistogram } from '../definition.ts';
import type { Collector, ScrapeContext } from '../metric-samples.ts';

/** Durations of HTTP requests with the same method, route pattern and status. */
export interface HttpLatency {
  readonly method: string;
  /** The route pattern, such as /v1/groups/{group}. Used instead of the path, because each new path would create a new series. */
  readonly route: string;
  readonly status: number;
  readonly times: DurationHistogram;
}

/** Provides the measured durations of HTTP requests. The HTTP server implements this interface. */
export interface HttpLatencySource {
  all(): readonly HttpLatency[];
}

const requestDuration = defineHistogram(
  'kafkalite_http_request_duration_seconds',
  'broker',
  ['method', 'route', 'status'],
  'Duration of HTTP requests, from the request headers to the end of the response. The label route is a pattern, or empty for unknown paths.',
);

/** Collects durations of HTTP requests. */
export function httpCollector(durations: HttpLatencySource): Collector {
  return {
    title: 'HTTP',
    metrics: [requestDuration],
    collect({ samples }: ScrapeContext): void {
      for (const { method, route, status, times } of durations.all()) samples.addHistogram(requestDuration, times, method, route, status);
    },
  };
}
