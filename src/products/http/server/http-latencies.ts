import type { HttpLatency, HttpLatencySource } from '#metrics';
import { DurationHistogram, getOrInsert } from '#util';

/**
 * Latency histograms of HTTP requests, by method, route pattern and status. Uses the route pattern instead of the path, because each new
 * path would add a histogram.
 */
export class HttpLatencies implements HttpLatencySource {
  readonly #times = new Map<string, HttpLatency>();

  observe(method: string, route: string, status: number, durationMs: number): void {
    const key = `${method} ${status} ${route}`;
    const entry = getOrInsert(this.#times, key, () => ({ method, route, status, times: new DurationHistogram() }));
    entry.times.observe(durationMs);
  }

  all(): readonly HttpLatency[] {
    return [...this.#times.values()];
  }
}
