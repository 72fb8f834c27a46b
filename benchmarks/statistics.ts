/** @returns NaN if there are no values */
export function medianOf(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

/** Formats the median, and the range if there are several values. */
export function formatMedian(values: readonly number[], unit = ''): string {
  if (values.length === 0) return '';
  const median = `${formatNumber(medianOf(values))}${unit}`;
  return values.length === 1 ? median : `${median} (${formatNumber(Math.min(...values))} to ${formatNumber(Math.max(...values))})`;
}

/** Rounds to three digits. */
export function formatNumber(value: number): string {
  return value.toLocaleString('en', { maximumSignificantDigits: 3 });
}
