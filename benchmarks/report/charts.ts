import { type Colours, type Picture, text } from '../../packaging/svg.ts';
import { formatNumber, medianOf } from '../statistics.ts';
import { programNames, type Results, valuesOf } from './results.ts';
import { type Row, rows, units } from './rows.ts';

export interface Chart {
  readonly name: string;
  readonly title: string;
  readonly panels: readonly Row[];
}

const asCpuTime = (row: Row): Row => ({ ...row, metric: 'cpuUs', limit: row.limit === 'floor' ? 'floor' : 'bare' });

const chartedRows = [rows.small, rows.large, rows.commit, rows.tls, rows.lz4, rows.partitions];

export const charts = {
  rate: {
    name: 'performance-rate',
    title: 'Rate: longer is better',
    panels: chartedRows,
  },
  cpu: {
    name: 'performance-cpu',
    title: 'CPU time per request: shorter is better',
    panels: chartedRows.map(asCpuTime),
  },
} as const satisfies Readonly<Record<string, Chart>>;

const columns = 2;
const panelWidth = 430;
const panelHeight = 112;
const titleHeight = 34;
const labelWidth = 136;
const maxBarWidth = 190;
export const chartWidth = columns * panelWidth;

/** Draws the panels of a chart below its title, two in a row. */
export function chartPicture({ name, title, panels }: Chart, read: () => Results): Picture {
  return {
    name,
    title,
    width: chartWidth,
    height: titleHeight + Math.ceil(panels.length / columns) * panelHeight,
    draw: (colours) => [
      text(0, 18, `${title}. Bars show the median, and lines the range.`, colours.muted),
      ...panels.flatMap((row, index) =>
        drawPanel((index % columns) * panelWidth, titleHeight + Math.floor(index / columns) * panelHeight, row, read(), colours),
      ),
    ],
  };
}

/** Draws one bar per subject. Each panel has its own scale, which starts at zero. */
function drawPanel(x: number, y: number, { label, name, metric, limit }: Row, { cases }: Results, colours: Colours): string[] {
  const fills = { ours: colours.accent, kafka: colours.other, floor: colours.line, bare: colours.line };
  const bars = (['ours', 'kafka', ...(limit === undefined ? [] : [limit])] as const)
    .map((subject) => ({ subject, values: valuesOf(cases[name], subject, metric) }))
    .filter(({ values }) => values.length > 0);
  const longest = Math.max(...bars.flatMap(({ values }) => values));
  const widthOf = (value: number) => Math.round((value / longest) * maxBarWidth);
  const left = x + labelWidth;
  return [
    text(x, y + 14, label, colours.text, 'start', true),
    ...bars.flatMap(({ subject, values }, index) => {
      const top = y + 24 + index * 24;
      const [median, from, to] = [medianOf(values), left + widthOf(Math.min(...values)), left + widthOf(Math.max(...values))];
      return [
        text(x, top + 14, programNames[subject], colours.muted),
        `<rect x="${left}" y="${top}" width="${widthOf(median)}" height="18" fill="${fills[subject]}"/>`,
        `<path d="M${from} ${top + 9}H${to}" stroke="${colours.text}" stroke-width="1.5"/>`,
        text(to + 6, top + 14, `${formatNumber(median)}${units[metric]}`, colours.text),
      ];
    }),
  ];
}
