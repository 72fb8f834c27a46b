import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { formatBytes } from '#notation';
import { formatRate } from '../../../format.ts';
import type { Sample } from './history.ts';
import { Plot, type Series } from './plot.tsx';

/** Maximum number of APIs in a chart. More lines would be hard to read. */
const maxApis = 4;
const preferredApis = ['Produce'];
/** Responses of these APIs wait for new records or for other members. This time would hide the latency of the brokers. */
const waitingApis = ['Fetch', 'ShareFetch', 'JoinGroup', 'SyncGroup'];

type BrokerValue = (broker: Sample['brokers'] extends ReadonlyMap<number, infer Broker> ? Broker : never) => number;

/** Charts of throughput, latency, memory and CPU. */
export function Plots({ samples }: { samples: readonly Sample[] }): JSX.Element {
  const times = useMemo(() => samples.map(({ timestamp }) => timestamp / 1000), [samples]);
  const plots = useMemo(() => {
    const ids = [...new Set(samples.flatMap(({ brokers }) => [...brokers.keys()]))].sort((a, b) => a - b);
    const byBroker = (read: BrokerValue): Series[] =>
      ids.map((id) => ({
        name: `Broker ${id}`,
        values: samples.map(({ brokers }) => {
          const broker = brokers.get(id);
          return broker === undefined ? null : read(broker);
        }),
      }));
    const bytes = (value: number | null | undefined) =>
      value === null || value === undefined ? '-' : `${formatBytes(Math.round(value))}/s`;
    return [
      { title: 'Records written per second', series: byBroker(({ recordsIn }) => recordsIn), format: rate },
      { title: 'Data received from producers', series: byBroker(({ bytesIn }) => bytesIn), format: bytes, isBytes: true },
      { title: 'Data sent to consumers', series: byBroker(({ bytesOut }) => bytesOut), format: bytes, isBytes: true },
      { title: 'Request latency (p99)', series: latencySeries(samples), format: milliseconds },
      { title: 'Memory', series: byBroker(({ memoryBytes }) => memoryBytes), format: formatBytes, isBytes: true },
      { title: 'CPU (100% is one core)', series: byBroker(({ cpu }) => cpu * 100), format: percent },
    ];
  }, [samples]);
  return (
    <div class="plots">
      {plots.map((plot) => (
        <Plot key={plot.title} times={times} {...plot} />
      ))}
    </div>
  );
}

/** Latencies of the APIs that were used most often. */
function latencySeries(samples: readonly Sample[]): Series[] {
  const uses = new Map<string, number>();
  for (const { latenciesMs } of samples)
    for (const [api, latency] of latenciesMs) if (latency !== null && !waitingApis.includes(api)) uses.set(api, (uses.get(api) ?? 0) + 1);
  const weightOf = (api: string) => (preferredApis.includes(api) ? Number.POSITIVE_INFINITY : uses.get(api)!);
  const apis = [...uses.keys()].sort((a, b) => (weightOf(a) === weightOf(b) ? a.localeCompare(b) : weightOf(b) - weightOf(a)));
  return apis.slice(0, maxApis).map((name) => ({ name, values: samples.map(({ latenciesMs }) => latenciesMs.get(name) ?? null) }));
}

function rate(value: number | null | undefined): string {
  return formatRate(value ?? undefined);
}

function milliseconds(value: number | null | undefined): string {
  return value === null || value === undefined ? '-' : `${value < 10 ? Number(value.toFixed(1)) : Math.round(value)} ms`;
}

function percent(value: number | null | undefined): string {
  return value === null || value === undefined ? '-' : `${Math.round(value)}%`;
}
