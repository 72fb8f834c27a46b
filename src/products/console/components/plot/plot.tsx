import 'uplot/dist/uPlot.min.css';
import './plot.css';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import UPlot from 'uplot';

const height = 150;
/** Minimum time range of the chart, because a new cluster has only one or two values. */
const minSeconds = 60;
/** Distances between the times on the axis, in seconds. */
const timeSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600];
const countSteps = Array.from({ length: 16 }, (_, exponent) => [1, 2, 5].map((factor) => factor * 10 ** exponent)).flat();
/** Distances between the values on the axis. With smaller ones, two labels could show the same rounded value. */
const valueSteps = {
  bytes: Array.from({ length: 50 }, (_, exponent) => 2 ** exponent),
  count: countSteps,
  rate: [0.1, 0.2, 0.5, ...countSteps],
};
/** Number of variables --plot-1, --plot-2 and so on in theme.css. */
const colors = 4;

interface Series {
  readonly name: string;
  /** One value for each timestamp; null where the value is unknown. */
  readonly values: readonly (number | null)[];
}

export interface PlotProps {
  readonly title: string;
  /** Milliseconds since 1970, oldest first. */
  readonly timestamps: readonly number[];
  readonly series: readonly Series[];
  format(value: number): string;
  /** Decides which values count as round numbers on the axis: powers of 2 for bytes, whole numbers for counts, and tenths for rates. */
  readonly unit?: keyof typeof valueSteps;
}

/** A line chart over time. The legends of all charts show the values at the time under the pointer. */
export function Plot({ title, timestamps, series, format, unit }: PlotProps): JSX.Element {
  const times = timestamps.map((time) => time / 1000);
  const frame = useRef<HTMLDivElement>(null);
  const legend = useRef<HTMLUListElement>(null);
  const plot = useRef<UPlot | undefined>(undefined);
  const [hovered, hover] = useState<number | null>(null);
  const names = series.map(({ name }) => name).join();
  const data = [times, ...series.map(({ values }) => values)] as UPlot.AlignedData;
  useEffect(() => {
    const element = frame.current!;
    const colorOf = (element: Element | null | undefined) => (element ? getComputedStyle(element).color : 'gray');
    const textColor = () => colorOf(element);
    const grid = { stroke: () => getComputedStyle(element).borderTopColor, width: 1 };
    const axis = { stroke: textColor, grid, ticks: { show: false }, font: `11px ${getComputedStyle(element).fontFamily}` };
    const created = new UPlot(
      {
        width: element.clientWidth,
        height,
        legend: { show: false },
        cursor: { sync: { key: 'cluster' }, drag: { setScale: false }, points: { show: false }, y: false },
        scales: {
          x: { range: (_, first, last) => [Math.min(first, last - minSeconds), last] },
          y: { range: (_, _lowest, highest) => [0, highest ? highest * 1.1 : 10] },
        },
        axes: [
          { ...axis, space: 80, size: 28, incrs: timeSteps, values: timeLabels },
          {
            ...axis,
            space: 35,
            size: 70,
            ...(unit && { incrs: valueSteps[unit] }),
            values: (_, splits) => splits.map((value) => format(value)),
          },
        ],
        series: [
          {},
          ...series.map((_, index) => ({
            stroke: () => colorOf(legend.current?.children[index]?.firstElementChild),
            width: 1.5,
            dash: index < colors ? [] : [6, 3],
            points: { show: true, size: 3, width: 1.5, filter: singleValues },
          })),
        ],
        hooks: { setCursor: [({ cursor }) => hover(cursor.idx ?? null)] },
      },
      data,
      element,
    );
    plot.current = created;
    const observer = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [names]);
  useEffect(() => plot.current?.setData(data), [timestamps, series]);
  const shown = hovered ?? times.length - 1;
  return (
    <figure class="plot card">
      <figcaption>
        {title}
        {hovered !== null && times[hovered] !== undefined && <span class="muted"> at {timeOfDay(times[hovered])}</span>}
      </figcaption>
      <div ref={frame} class="frame" aria-hidden="true" onTransitionEnd={() => plot.current?.redraw()} />
      <ul ref={legend}>
        {series.map(({ name, values }, index) => (
          <li key={name}>
            <span class={`line plot-${(index % colors) + 1}${index < colors ? '' : ' dashed'}`} /> {name}{' '}
            <strong>{values[shown] === null || values[shown] === undefined ? '-' : format(values[shown])}</strong>
          </li>
        ))}
      </ul>
    </figure>
  );
}

/**
 * Returns the indexes of isolated values, which have no known value before or after them. No line passes through such a value, so it is
 * drawn as a dot.
 */
function singleValues({ data }: UPlot, series: number): number[] {
  const has = (index: number) => typeof data[series]![index] === 'number';
  return Array.from(data[0], (_, index) => index).filter((index) => has(index) && !has(index - 1) && !has(index + 1));
}

/** Omits the seconds if all labels are full minutes. */
function timeLabels(_: UPlot, times: number[]): string[] {
  const length = times.every((time) => time % 60 === 0) ? 'hh:mm'.length : undefined;
  return times.map((time) => timeOfDay(time).slice(0, length));
}

function timeOfDay(seconds: number): string {
  return new Date(seconds * 1000).toLocaleTimeString('en-GB');
}
