import { type Metric, Registry } from 'prom-client';
import type { Scheduler } from '#platform';
import type { MetricFamily, Series } from './metric-samples.ts';

/** Text format of the metrics: Prometheus or OpenMetrics. */
export type MetricsFormat = 'prometheus' | 'openmetrics';

export const contentTypes: Readonly<Record<MetricsFormat, string>> = {
  prometheus: Registry.PROMETHEUS_CONTENT_TYPE,
  openmetrics: Registry.OPENMETRICS_CONTENT_TYPE,
};

/**
 * Number of series that one call to prom-client formats. Larger chunks would block the event loop, because prom-client cannot yield. One
 * call per series would format the HELP line each time.
 */
const seriesPerChunk = 500;

/** Formats metrics as text. Avoids prom-client's metric classes, which are slower because they hash the labels of each series. */
export async function formatMetrics(
  families: readonly MetricFamily[],
  format: MetricsFormat,
  scheduler: Pick<Scheduler, 'pause'>,
): Promise<string> {
  const registry = new Registry();
  registry.setContentType(contentTypes[format] as typeof Registry.PROMETHEUS_CONTENT_TYPE);
  const texts: string[] = [];
  for (const { definition, lines } of families) {
    const chunks: string[] = [];
    for (let from = 0; from === 0 || from < lines.length; from += seriesPerChunk) {
      const metric = toPromClientMetric({ definition, lines: lines.slice(from, from + seriesPerChunk) }, format);
      registry.clear();
      registry.registerMetric(metric as unknown as Metric);
      const text = await registry.getSingleMetricAsString(metric.name);
      chunks.push(from === 0 ? text : removeHeader(text));
      await scheduler.pause();
    }
    texts.push(chunks.join('\n'));
  }
  return format === 'openmetrics' ? `${[...texts, '# EOF'].join('\n')}\n` : `${texts.join('\n\n')}\n`;
}

/**
 * Converts a metric to the form that prom-client's registry formats. In OpenMetrics, the HELP and TYPE lines of a counter omit the `_total`
 * suffix.
 */
function toPromClientMetric({ definition: { name: fullName, type, help }, lines }: MetricFamily, format: MetricsFormat) {
  const name = format === 'openmetrics' && type === 'counter' ? fullName.replace(/_total$/, '') : fullName;
  return { name, get: async () => ({ name, type, help, values: lines.map(toPromClientValue) }) };
}

/** An empty label object that all values share. Otherwise, prom-client would create and keep a new object for each value. */
const emptySharedLabels = {};

function toPromClientValue(line: Series) {
  return { ...line, sharedLabels: emptySharedLabels };
}

/** Removes the HELP and TYPE lines, which only the first chunk of a metric needs. */
function removeHeader(text: string): string {
  return text.slice(text.indexOf('\n', text.indexOf('\n') + 1) + 1);
}
