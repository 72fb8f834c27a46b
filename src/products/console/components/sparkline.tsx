import type { JSX } from 'preact';

/** A small line chart without axes. @param values oldest first @param label describes the line for screen readers */
export function Sparkline({
  values,
  label,
  width = 100,
  height = 22,
}: {
  values: readonly number[];
  label: string;
  width?: number;
  height?: number;
}): JSX.Element {
  // A single value becomes a flat line.
  const shown = values.length === 1 ? [values[0]!, values[0]!] : values;
  // Leave room at the top, so that a flat line does not touch the text above it.
  const highest = Math.max(...shown, 1) * 1.3;
  const step = width / Math.max(shown.length - 1, 1);
  const points = shown.map((value, index) => `${(index * step).toFixed(1)},${(height - 1 - (value / highest) * (height - 2)).toFixed(1)}`);
  return (
    <svg class="sparkline" role="img" aria-label={label} width={width} height={height} viewBox={`0 0 ${width} ${height}`}>
      {shown.length > 0 && <polygon points={`0,${height} ${points.join(' ')} ${width},${height}`} fill="currentColor" opacity="0.12" />}
      <polyline points={points.join(' ')} fill="none" stroke="currentColor" stroke-width="1.5" />
    </svg>
  );
}
