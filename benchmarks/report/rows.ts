import { deliveryRates } from '../end-to-end/loads.ts';
import { formatMedian, formatNumber } from '../statistics.ts';
import { type CaseName, type Metric, type Results, type Run, type Subject, valuesOf } from './results.ts';
import { stackShape } from './stack-at-rest.ts';

/** One metric of one case, in a table or a chart. */
export interface Row {
  readonly label: string;
  readonly name: CaseName;
  readonly metric: Metric;
  /** What no broker can exceed in this case. */
  readonly limit?: 'floor' | 'bare';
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
  p999Ms: ' ms',
  startMs: ' ms',
  startAgainMs: ' ms',
  importMs: ' ms',
  resetMs: ' ms',
  waitMs: ' ms',
  wallMs: ' ms',
  residentMb: ' MB',
  cpuPercent: ' % of a core',
};

const delivery = (name: keyof typeof deliveryRates): Row => ({
  label: `End-to-end p99, ${formatNumber(deliveryRates[name])} records/s, three secure brokers`,
  name,
  metric: 'p99Ms',
});

export const rows = {
  lightDelivery: delivery('lightDelivery'),
  busyDelivery: delivery('busyDelivery'),
  transactions: { label: 'Transactions, three secure brokers', name: 'transactions', metric: 'rate' },
  small: { label: 'Small requests', name: 'small', metric: 'rate', limit: 'floor' },
  large: { label: 'Large requests', name: 'large', metric: 'mbPerSecond', limit: 'floor' },
  tls: { label: 'Small requests, TLS', name: 'tls', metric: 'rate' },
  lz4: { label: 'lz4 batches of 60 kB', name: 'lz4', metric: 'rate' },
  partitions: { label: '1,000 partitions', name: 'partitions', metric: 'mbPerSecond' },
  acks1: { label: 'Small requests with `acks=1`, three brokers', name: 'acks1', metric: 'rate' },
  latency: { label: 'One request at a time, p50', name: 'single', metric: 'p50Ms', limit: 'floor' },
  java: { label: 'Java producer, records', name: 'java', metric: 'rate' },
  backlog: { label: 'Reading from the page cache', name: 'backlog', metric: 'mbPerSecond', limit: 'bare' },
  commit: { label: 'Offset commits', name: 'commit', metric: 'rate', limit: 'floor' },
  start: { label: 'Start, until the first record', name: 'start', metric: 'startMs' },
  memory: { label: 'Memory after the start', name: 'start', metric: 'residentMb' },
  embeddedScript: { label: 'A script that starts and closes one embedded broker', name: 'embeddedScript', metric: 'wallMs' },
  upInMemory: { label: '`up --memory` with three brokers and a trivial command', name: 'upInMemory', metric: 'wallMs' },
  cpuAtRest: { label: `CPU time at rest, ${stackShape.groups} consumer groups`, name: 'atRest', metric: 'cpuPercent' },
  memoryAtRest: { label: `Memory at rest, ${stackShape.groups} consumer groups`, name: 'atRest', metric: 'residentMb' },
  failover: { label: 'New leader after a kill, three brokers', name: 'failover', metric: 'waitMs' },
} as const satisfies Readonly<Record<string, Row>>;

/** Explains `rows.acks1` in the README and on the performance page. */
export const acks1Explanation = "With `acks=1`, we wait for an fsync on all in-sync replicas, while Kafka's leader answers alone.";

/** The same loads, if Apache Kafka also fsyncs before it acknowledges. */
export const rowsWithFsync: readonly Row[] = [rows.small, rows.tls, rows.large, rows.lz4, rows.partitions, rows.latency].map(
  ({ label, name, metric }) => ({
    label: `${label}, both with fsync`,
    name,
    metric,
    against: 'kafkaWithFsync',
  }),
);

/** Formats the median and range of one subject. */
export function formatValues({ cases }: Results, { name, metric }: Pick<Row, 'name' | 'metric'>, subject: Subject): string {
  return formatMedian(valuesOf(cases[name], subject, metric), units[metric]);
}

/** Describes a machine in one phrase. */
export function formatMachine({ cores, cpu, memoryGb, system }: Run['machine']): string {
  return `${cores} cores (${cpu}), ${memoryGb} GB of memory, ${system}`;
}
