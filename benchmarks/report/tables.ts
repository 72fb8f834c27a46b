import { type CaseResult, type MetricName, medianOf, metrics, programNames, valuesOf } from './results.ts';

/** The header of a table whose rows come from {@link comparisonRow}. */
export const comparisonHeader = [`| | ${programNames.ours} | ${programNames.kafka} | ratio | rounds |`, '|---|---|---|---|---|'];

/** Compares one metric. Shows the median, and the lowest and highest value if there were several rounds. */
export function comparisonRow(label: string, result: CaseResult, metric: MetricName): string {
  const { unit } = metrics[metric];
  const cells = (['ours', 'kafka'] as const).map((program) =>
    formatMedian(valuesOf(result, program, metric), ` ${unit}`.replace(' /s', '/s')),
  );
  return `| ${label} | ${cells.join(' | ')} | ${formatMedian(ratiosOf(result, metric))} | ${result.rounds.length} |`;
}

/** Returns our value divided by Apache Kafka's for each round that has both. */
export function ratiosOf({ rounds }: CaseResult, metric: MetricName): number[] {
  return rounds.flatMap(({ ours, kafka }) => {
    if ('failure' in ours || 'failure' in kafka) return [];
    const [mine, theirs] = [ours[metric], kafka[metric]];
    return mine === undefined || !theirs ? [] : [mine / theirs];
  });
}

/** Formats the median, and the range if there are several values. */
export function formatMedian(values: readonly number[], unit = ''): string {
  const median = medianOf(values);
  if (median === undefined) return '';
  if (values.length === 1) return `${formatNumber(median)}${unit}`;
  return `${formatNumber(median)}${unit} (${formatNumber(Math.min(...values))} to ${formatNumber(Math.max(...values))})`;
}

/** Rounds to three digits, or two below 10. */
export function formatNumber(value: number): string {
  return Number(value.toPrecision(Math.abs(value) < 10 ? 2 : 3)).toLocaleString('en');
}
