import assert from 'node:assert/strict';
import type { Telemetry } from '#broker';
import type { Scheduler } from '#platform';
import { type DurationHistogram, getOrInsert } from '#util';
import type { MetricDefinition } from './definition.ts';

export type LabelValue = string | number;

/**
 * One series of a metric: its labels and value. Series of histograms and summaries have their own names, such as `NAME_bucket`, `NAME_sum`
 * and `NAME_count`.
 */
export interface Series {
  readonly metricName?: string;
  readonly labels: Readonly<Record<string, LabelValue>>;
  readonly value: number;
}

export interface MetricFamily {
  readonly definition: Pick<MetricDefinition, 'name' | 'type' | 'help'>;
  readonly lines: readonly Series[];
}

/** Upper bounds of the histogram buckets that are reported. */
const bucketBoundsMs = [1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000];

/** Collects the values of all metrics during one scrape. */
export class MetricSamples {
  readonly #lines = new Map<MetricDefinition, Series[]>();
  /** Metrics without a definition, because clients of the broker choose their names. */
  readonly clientFamilies: MetricFamily[] = [];

  /** Sets the value of one series. @param labels label values, in the order of the metric's definition */
  set(definition: MetricDefinition, value: number | bigint, ...labels: readonly LabelValue[]): void {
    this.#linesOf(definition).push({ labels: toLabelValues(definition, labels), value: Number(value) });
  }

  /** Adds a histogram of durations, converted to seconds. */
  addHistogram(definition: MetricDefinition, times: DurationHistogram, ...labels: readonly LabelValue[]): void {
    const { name } = definition;
    const labelValues = toLabelValues(definition, labels);
    const lines = this.#linesOf(definition);
    for (const boundMs of bucketBoundsMs)
      lines.push({ metricName: `${name}_bucket`, labels: { ...labelValues, le: boundMs / 1000 }, value: times.countUpTo(boundMs) });
    lines.push({ metricName: `${name}_bucket`, labels: { ...labelValues, le: '+Inf' }, value: times.count });
    lines.push({ metricName: `${name}_sum`, labels: labelValues, value: times.sumMs / 1000 });
    lines.push({ metricName: `${name}_count`, labels: labelValues, value: times.count });
  }

  /**
   * Adds the quantiles of a summary.
   * @param quantiles pairs of quantile label and value, such as ["0.99", 12]
   * @param totals sum and count since the broker started, in the unit of the quantiles
   */
  addQuantiles(
    definition: MetricDefinition,
    quantiles: readonly (readonly [quantile: string, value: number])[],
    totals: { readonly sum: number; readonly count: number } | undefined,
    ...labels: readonly LabelValue[]
  ): void {
    const { name } = definition;
    const labelValues = toLabelValues(definition, labels);
    const lines = this.#linesOf(definition);
    for (const [quantile, value] of quantiles) lines.push({ labels: { ...labelValues, quantile }, value });
    if (totals === undefined) return;
    lines.push({ metricName: `${name}_sum`, labels: labelValues, value: totals.sum });
    lines.push({ metricName: `${name}_count`, labels: labelValues, value: totals.count });
  }

  /** Returns the metrics that have a value, in the order of the definitions. */
  listFamilies(definitions: readonly MetricDefinition[]): MetricFamily[] {
    return definitions.flatMap((definition) => {
      const lines = this.#lines.get(definition);
      return lines === undefined ? [] : [{ definition, lines }];
    });
  }

  #linesOf(definition: MetricDefinition): Series[] {
    return getOrInsert(this.#lines, definition, () => []);
  }
}

function toLabelValues({ name, labels: names }: MetricDefinition, values: readonly LabelValue[]): Record<string, LabelValue> {
  assert(values.length === names.length, `${name} has the labels ${names.join(', ')}`);
  const labels: Record<string, LabelValue> = {};
  for (const [index, label] of names.entries()) labels[label] = values[index]!;
  return labels;
}

/** Context of one Prometheus scrape, passed to all collectors. */
export interface ScrapeContext {
  readonly telemetry: Telemetry;
  readonly samples: MetricSamples;
  /** True to report metrics for each partition, false to report them only for each topic. */
  readonly includesPartitions: boolean;
  /**
   * Maximum number of series per metric. If there are more groups or partitions, only sums are reported. If there are more topics, topics
   * without traffic are omitted.
   */
  readonly maxSeries: number;
  /** Collectors call `pause` after each item of a long loop, so that they do not block the event loop. */
  readonly scheduler: Pick<Scheduler, 'pause'>;
}

/** Collects a group of related metrics. */
export interface Collector {
  /** Heading in the metrics documentation. Also the value of the label `collector` in the scrape metrics. */
  readonly title: string;
  readonly metrics: readonly MetricDefinition[];
  collect(scrape: ScrapeContext): void | Promise<void>;
}
