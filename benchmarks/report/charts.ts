import { chartHeight, chartWidth, drawLineChart, type Line } from '../../packaging/line-charts.ts';
import { type Colours, type Picture, text } from '../../packaging/svg.ts';
import { type MeasurementName, type MetricName, medianOf, metrics, type Program, programNames, type Results, valuesOf } from './results.ts';

interface Panel {
  readonly measurement: MeasurementName;
  readonly metric: MetricName;
  /** Replaces the usual name of the metric. */
  readonly title?: string;
}

interface ChartDefinition {
  readonly name: string;
  readonly xLabel: string;
  readonly panels: readonly Panel[];
}

const restarted = 'partitions after a restart';

/** No chart shows throughput. These measurements warm up for seconds only, so Apache Kafka's first points would be those of a cold JVM. */
export const chartDefinitions: readonly ChartDefinition[] = [
  {
    name: 'partitions',
    xLabel: 'partitions',
    panels: [
      { measurement: 'partitions', metric: 'p99Ms', title: 'p99 at 5,000 records/s, ms' },
      { measurement: restarted, metric: 'residentMb' },
      { measurement: restarted, metric: 'idleCpuPercent' },
      { measurement: restarted, metric: 'startMs' },
      { measurement: restarted, metric: 'stopMs' },
    ],
  },
  {
    name: 'connections',
    xLabel: 'connections',
    panels: [{ measurement: 'connections', metric: 'p99Ms', title: 'p99 at 5,000 records/s, ms' }, ...idlePanels('connections')],
  },
  {
    name: 'retained',
    xLabel: 'MB retained',
    panels: [
      { measurement: 'retained MB', metric: 'startMs' },
      { measurement: 'retained MB', metric: 'stopMs' },
      ...idlePanels('retained MB'),
    ],
  },
  {
    name: 'groups',
    xLabel: 'groups',
    panels: [
      { measurement: 'groups', metric: 'formedMs' },
      { measurement: 'groups', metric: 'p99Ms', title: 'p99 of 1,000 commits/s, ms' },
      { measurement: 'groups', metric: 'residentMb' },
      { measurement: 'groups', metric: 'idleCpuPercent', title: 'CPU for heartbeats, %' },
    ],
  },
];

/** Memory and CPU time of idle brokers. */
function idlePanels(measurement: MeasurementName): Panel[] {
  return [
    { measurement, metric: 'residentMb' },
    { measurement, metric: 'idleCpuPercent' },
  ];
}

const columns = 2;
const legendHeight = 34;

/** Draws the panels of a chart below a legend, two in a row. */
export function chartPicture({ name, xLabel, panels }: ChartDefinition, read: () => Results): Picture {
  return {
    name: `performance-${name}`,
    title: `${panels.map(({ metric }) => metrics[metric].label).join(', ')} by number of ${xLabel}, for ${programNames.ours} and ${programNames.kafka}`,
    width: columns * chartWidth,
    height: legendHeight + Math.ceil(panels.length / columns) * chartHeight,
    draw: (colours) => {
      const results = read();
      const drawPanel = (panel: Panel, index: number) => {
        const [x, y] = [(index % columns) * chartWidth, legendHeight + Math.floor(index / columns) * chartHeight];
        const lines = [lineOf(results, panel, 'ours'), lineOf(results, panel, 'kafka')].filter(({ points }) => points.length > 0);
        if (lines.length === 0) return [];
        const { label, unit } = metrics[panel.metric];
        const title = panel.title ?? (unit === '/s' ? label : `${label}, ${unit}`);
        return drawLineChart(x, y, { title, xLabel, lines }, colours);
      };
      return [...drawLegend(colours), ...panels.flatMap(drawPanel)];
    },
  };
}

function lineOf(results: Results, { measurement, metric }: Panel, program: Program): Line {
  const points = results.cases
    .filter((each) => each.measurement === measurement)
    .flatMap((each) => {
      const value = medianOf(valuesOf(each, program, metric));
      // Logarithmic axes cannot show zero.
      return value === undefined ? [] : [[Number(each.parameters['size']), Math.max(value, metrics[metric].resolution)] as const];
    });
  return { colour: program === 'ours' ? 'accent' : 'other', points };
}

function drawLegend(colours: Colours): string[] {
  const entry = (x: number, colour: string, name: string) => [
    `<path d="M${x} 17h26" stroke="${colour}" stroke-width="2.5"/><circle cx="${x + 13}" cy="17" r="3.5" fill="${colour}"/>`,
    text(x + 34, 22, name, colours.text),
  ];
  return [...entry(58, colours.accent, programNames.ours), ...entry(240, colours.other, programNames.kafka)];
}
