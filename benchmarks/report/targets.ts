import { formatNumber, medianOf } from '../statistics.ts';
import { type CaseName, type Metric, type Results, ratiosOf, type Subject, valuesOf } from './results.ts';

type Cases = Results['cases'];

interface Condition {
  /** The words after the number. */
  readonly unit: string;
  readonly bound: 'at least' | 'at most';
  readonly limit: number;
  /** Returns the value of each round. */
  values(cases: Cases): number[];
}

const relative = (name: CaseName, other: Subject, metric: Metric, unit: string) => ({
  unit,
  values: (cases: Cases) => ratiosOf(cases[name], other, metric),
});
const absolute = (name: CaseName, metric: Metric, unit: string) => ({
  unit,
  values: (cases: Cases) => valuesOf(cases[name], 'ours', metric),
});
const kafkaRate = (name: CaseName) => relative(name, 'kafka', 'rate', "times Kafka's rate");
const atLeast = (limit: number, measured: Pick<Condition, 'unit' | 'values'>): Condition => ({ ...measured, bound: 'at least', limit });
const atMost = (limit: number, measured: Pick<Condition, 'unit' | 'values'>): Condition => ({ ...measured, bound: 'at most', limit });

/** The project's performance targets. A target is met if the median of its rounds is within the limit. */
const targets: readonly (readonly [label: string, condition: Condition])[] = [
  ['small requests, CPU time', atMost(1.5, relative('small', 'floor', 'cpuUs', "times the durable server's"))],
  ['small requests, rate', atLeast(1, kafkaRate('small'))],
  ['large requests', atLeast(1, kafkaRate('large'))],
  ['one request at a time, p50', atMost(1.25, relative('single', 'floor', 'p50Ms', "times the durable server's"))],
  ['offset commits', atLeast(1, kafkaRate('commit'))],
  ['three brokers, large requests', atLeast(1.4, kafkaRate('replicatedLarge'))],
  ['three brokers, small requests', atLeast(1.4, kafkaRate('replicatedSmall'))],
  ['reading from the page cache', atLeast(1.1, kafkaRate('backlog'))],
  ['1,000 consumers at the tail, CPU time', atMost(1, relative('tail', 'kafka', 'cpuUs', "times Kafka's"))],
  ['memory of an idle broker', atMost(77, absolute('start', 'residentMb', 'MB'))],
  ['start of three embedded brokers', atMost(125, absolute('embedded', 'startMs', 'ms'))],
];

export interface TargetResult {
  readonly label: string;
  readonly target: string;
  readonly measured: string;
  readonly verdict: 'met' | 'missed' | 'not measured';
}

export function checkTargets(cases: Cases): TargetResult[] {
  return targets.map(([label, { bound, limit, unit, values }]) => {
    const median = medianOf(values(cases));
    const target = `${bound} ${limit} ${unit}`;
    if (Number.isNaN(median)) return { label, target, measured: '', verdict: 'not measured' };
    const isMet = bound === 'at least' ? median >= limit : median <= limit;
    return { label, target, measured: formatNumber(median), verdict: isMet ? 'met' : 'missed' };
  });
}
