import type { JSX } from 'preact';
import { formatBytes } from '#text';
import { LoadResult } from '../../../components/load-result.tsx';
import { Plot } from '../../../components/plot/lazy-plot.ts';
import type { PlotProps } from '../../../components/plot/plot.tsx';
import { Select } from '../../../components/select.tsx';
import { formatByteRate, formatRate } from '../../../format.ts';
import type { History, Measurement } from '../../../history/history.ts';
import { PeriodSelect, secondsOf } from '../../../history/period-select.tsx';
import { useHistory } from '../../../history/use-history.ts';
import { useParameter } from '../../../router.tsx';
import { type ClusterEvent, useEvents } from './events.ts';

const labels: Readonly<Record<ClusterEvent['type'], string>> = {
  leader: 'Leader',
  controller: 'Controller',
  broker: 'Broker',
  rebalance: 'Rebalance',
};

type Chart = Pick<PlotProps, 'title' | 'format' | 'unit'> & { readonly name: Measurement };

/** Charts of the last hour, and the events since the console was opened. */
export function ActivityView(): JSX.Element {
  const { data, error, reload } = useHistory();
  const events = useEvents();
  const [period, setPeriod] = useParameter('period');
  const [latency, setLatency] = useParameter('latency', 'p99');
  const seconds = secondsOf(period, 3600);
  const result = <LoadResult data={data} error={error} what="activity" needs="DESCRIBE on the cluster" retry={reload} />;
  if (data === undefined) return result;
  return (
    <>
      {result}
      <div class="toolbar">
        <PeriodSelect seconds={seconds} onChange={setPeriod} />
        <Select aria-label="Latency" value={latency} options={{ p99: 'p99 latency', p50: 'Median latency' }} onChange={setLatency} />
      </div>
      <div class="activity">
        <Charts history={data} seconds={seconds} isMedian={latency === 'p50'} />
        <Timeline events={events} />
      </div>
    </>
  );
}

function Charts({
  history: { timestamps, brokers },
  seconds,
  isMedian,
}: {
  history: History;
  seconds: number;
  isMedian: boolean;
}): JSX.Element {
  const first = timestamps.findIndex((time) => time >= timestamps.at(-1)! - seconds * 1000);
  const [quantile, label] = isMedian ? (['P50', 'median'] as const) : (['P99', 'p99'] as const);
  const charts: Chart[] = [
    { title: 'Records written per second', name: 'recordsIn', format: formatRate, unit: 'rate' },
    { title: 'Data received from producers', name: 'bytesIn', format: formatByteRate, unit: 'bytes' },
    { title: 'Data sent to consumers', name: 'bytesOut', format: formatByteRate, unit: 'bytes' },
    { title: `Produce latency (${label})`, name: `produce${quantile}Ms`, format: formatMilliseconds },
    { title: `Fetch latency (${label}, with waiting)`, name: `fetch${quantile}Ms`, format: formatMilliseconds },
    { title: 'Connections', name: 'connections', format: String, unit: 'count' },
    { title: 'Memory', name: 'memoryBytes', format: formatBytes, unit: 'bytes' },
    { title: 'CPU (100% is one core)', name: 'cpu', format: (cores) => `${Number((cores * 100).toFixed(1))}%` },
  ];
  return (
    <div class="plots">
      {charts.map(({ name, ...chart }) => (
        <Plot
          key={name}
          {...chart}
          timestamps={timestamps.slice(first)}
          series={brokers.map((each) => ({ name: `Broker ${each.broker}`, values: each[name].slice(first) }))}
        />
      ))}
    </div>
  );
}

function formatMilliseconds(value: number): string {
  return `${value < 10 ? Number(value.toFixed(1)) : Math.round(value)} ms`;
}

/** A timeline of leader changes, broker failures and rebalances, newest first. */
function Timeline({ events }: { events: readonly ClusterEvent[] }): JSX.Element {
  return (
    <section class="timeline" aria-label="Timeline">
      <h2>Timeline</h2>
      {events.length === 0 && <p class="muted">New leaders, lost brokers and rebalances appear here while the console is open.</p>}
      <ol>
        {events.map(({ timestamp, type, text }) => (
          <li key={`${timestamp} ${text}`}>
            <time dateTime={new Date(timestamp).toISOString()}>{new Date(timestamp).toLocaleTimeString('en-GB')}</time>
            <span class="badge">{labels[type]}</span>
            <span>{text}</span>
          </li>
        ))}
      </ol>
    </section>
  );
}
