import { formatMedian } from '../statistics.ts';
import { type CaseName, type Metric, type Results, type Subject, valuesOf } from './results.ts';

/** One metric of one case, in a table or a chart. */
export interface Row {
  readonly label: string;
  readonly name: CaseName;
  readonly metric: Metric;
  /** What no broker can exceed in this case. */
  readonly limit?: 'floor' | 'bare' | 'disk';
  /** Default: Apache Kafka with its defaults. */
  readonly against?: 'kafkaWithFsync';
}

export const units: Readonly<Record<Metric, string>> = {
  rate: '/s',
  mbPerSecond: ' MB/s',
  cpuUs: ' µs',
  generatorCpuUs: ' µs',
  p50Ms: ' ms',
  p99Ms: ' ms',
  startMs: ' ms',
  startAgainMs: ' ms',
  importMs: ' ms',
  resetMs: ' ms',
  waitMs: ' ms',
  residentMb: ' MB',
};

export const rows = {
  small: { label: 'Small requests', name: 'small', metric: 'rate', limit: 'floor' },
  idempotent: { label: 'Small requests, idempotent', name: 'idempotent', metric: 'rate', limit: 'floor' },
  large: { label: 'Large requests', name: 'large', metric: 'mbPerSecond', limit: 'floor' },
  replicatedSmall: { label: 'Small requests, three replicas', name: 'replicatedSmall', metric: 'rate', limit: 'bare' },
  replicatedLarge: { label: 'Large requests, three replicas', name: 'replicatedLarge', metric: 'mbPerSecond', limit: 'disk' },
  latency: { label: 'One request at a time, p50', name: 'single', metric: 'p50Ms', limit: 'floor' },
  java: { label: 'Java producer, records', name: 'java', metric: 'rate' },
  kafkajs: { label: 'kafkajs, records', name: 'kafkajs', metric: 'rate' },
  tail: { label: '1,000 consumers at the tail, CPU time per record', name: 'tail', metric: 'cpuUs' },
  backlog: { label: 'Reading from the page cache', name: 'backlog', metric: 'mbPerSecond', limit: 'bare' },
  commit: { label: 'Offset commits', name: 'commit', metric: 'rate', limit: 'floor' },
  heartbeat: { label: 'Heartbeats', name: 'heartbeat', metric: 'rate', limit: 'bare' },
  start: { label: 'Start, until the first record', name: 'start', metric: 'startMs' },
  memory: { label: 'Memory of an idle broker', name: 'start', metric: 'residentMb' },
  failover: { label: 'New leader after a kill, three brokers', name: 'failover', metric: 'waitMs' },
} as const satisfies Readonly<Record<string, Row>>;

/** The same loads, if Apache Kafka also fsyncs before it acknowledges. */
export const rowsWithFsync: readonly Row[] = [rows.small, rows.large, rows.latency].map(({ label, name, metric }) => ({
  label: `${label}, both with fsync`,
  name,
  metric,
  against: 'kafkaWithFsync',
}));

/** Formats the median and range of one subject. */
export function formatValues({ cases }: Results, { name, metric }: Pick<Row, 'name' | 'metric'>, subject: Subject): string {
  return formatMedian(valuesOf(cases[name], subject, metric), units[metric]);
}
