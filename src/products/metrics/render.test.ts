import { describe, expect, test } from 'vitest';
import { DurationHistogram } from '#util';
import { defineCounter, defineGauge, defineHistogram, defineSummary, type MetricDefinition } from './definition.ts';
import { MetricSamples } from './metric-samples.ts';
import { formatMetrics, type MetricsFormat } from './render.ts';

const writtenCounter = defineCounter('written_total', 'broker', ['topic'], 'Records that were written.');
const size = defineGauge('size', 'broker', ['topic', 'partition'], 'Bytes.');
const gaugeWithoutValue = defineGauge('withoutValue', 'broker', [], 'Has no value.');
const timesHistogram = defineHistogram('times_seconds', 'broker', ['api'], 'How long.');
const recentSummary = defineSummary('recent', 'broker', [], 'Recent durations.');

function createSamplesWithCounter(): MetricSamples {
  const samples = new MetricSamples();
  samples.set(writtenCounter, 3n, 'a "quoted" \\ name\nof two lines');
  return samples;
}

async function text(
  samples: MetricSamples,
  definitions: readonly MetricDefinition[],
  format: MetricsFormat = 'prometheus',
  pause = async () => {},
): Promise<string> {
  return formatMetrics(samples.listFamilies(definitions), format, { pause });
}

describe('formatMetrics', () => {
  test('formatMetrics omits metrics without a value and escapes label values', async () => {
    expect(await text(createSamplesWithCounter(), [writtenCounter, gaugeWithoutValue])).toBe(
      '# HELP written_total Records that were written.\n# TYPE written_total counter\nwritten_total{topic="a \\"quoted\\" \\\\ name\\nof two lines"} 3\n',
    );
  });

  test('formatMetrics removes the _total suffix from counter names in OpenMetrics and adds an EOF line', async () => {
    const page = await text(createSamplesWithCounter(), [writtenCounter], 'openmetrics');

    expect(page.split('\n').filter((line) => !line.startsWith('written_total{'))).toEqual([
      '# HELP written Records that were written.',
      '# TYPE written counter',
      '# EOF',
      '',
    ]);
    expect(page).toContain('\nwritten_total{');
  });

  test('formatMetrics writes histograms in seconds, with cumulative buckets', async () => {
    const seen = new DurationHistogram();
    for (const ms of [0.5, 3, 3, 20_000]) seen.observe(ms);
    const samples = new MetricSamples();
    samples.addHistogram(timesHistogram, seen, 'Produce');

    const lines = (await text(samples, [timesHistogram])).split('\n');

    expect(lines).toContain('times_seconds_bucket{api="Produce",le="0.001"} 1');
    expect(lines).toContain('times_seconds_bucket{api="Produce",le="0.005"} 3');
    expect(lines).toContain('times_seconds_bucket{api="Produce",le="10"} 3');
    expect(lines).toContain('times_seconds_bucket{api="Produce",le="+Inf"} 4');
    expect(lines).toContain('times_seconds_count{api="Produce"} 4');
    expect(lines).toContain('times_seconds_sum{api="Produce"} 20.0065');
  });

  test('formatMetrics writes summaries with quantile labels', async () => {
    const samples = new MetricSamples();
    samples.addQuantiles(recentSummary, [['0.50', 1.5]], { sum: 3, count: 2 });

    expect(await text(samples, [recentSummary])).toContain('summary\nrecent{quantile="0.50"} 1.5\nrecent_sum 3\nrecent_count 2\n');
  });

  test('formatMetrics yields to the event loop while it formats more than 500 series', async () => {
    const samples = new MetricSamples();
    for (let partition = 0; partition < 1234; partition++) samples.set(size, partition, 'orders', partition);
    let yields = 0;

    const page = await text(samples, [size], 'prometheus', async () => void yields++);

    expect(yields).toBe(3);
    const expected = Array.from({ length: 1234 }, (_, i) => `size{topic="orders",partition="${i}"} ${i}`);
    expect(page).toBe(`${['# HELP size Bytes.', '# TYPE size gauge', ...expected].join('\n')}\n`);
  });

  test('MetricSamples rejects a value with missing labels', () => {
    expect(() => new MetricSamples().set(size, 1, 'orders')).toThrow('size has the labels topic, partition');
  });
});
