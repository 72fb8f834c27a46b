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

const latencyOverhead = {
  unit: 'times the sum of our p50 without fsync and a synced write',
  values: ({ single }: Cases) =>
    (single?.rounds ?? []).map(({ ours, withoutFsync, disk }) => ours!.p50Ms! / (withoutFsync!.p50Ms! + disk!.p50Ms!)),
};

/** The project's performance targets. A target is met if the median of one of its conditions is within the limit. */
const targets: readonly (readonly [label: string, ...alternatives: Condition[]])[] = [
  ['small requests, CPU time', atMost(1.75, relative('small', 'bare', 'cpuUs', "times the bare server's"))],
  ['small requests, rate', atLeast(1, kafkaRate('small'))],
  ['large requests', atLeast(1.3, kafkaRate('large')), atLeast(0.6, relative('large', 'disk', 'mbPerSecond', "of the disk's synced rate"))],
  ['one request at a time, p50', atMost(1.1, latencyOverhead)],
  ['three brokers, large requests', atLeast(2, kafkaRate('replicatedLarge'))],
  ['three brokers, small requests', atLeast(1.5, kafkaRate('replicatedSmall'))],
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
  return targets.map(([label, ...conditions]) => {
    const medians = conditions.map(({ values }) => medianOf(values(cases)));
    const isMet = conditions.some(({ bound, limit }, index) =>
      bound === 'at least' ? medians[index]! >= limit : medians[index]! <= limit,
    );
    const isMeasured = !medians.some(Number.isNaN);
    return {
      label,
      target: conditions.map(({ bound, limit, unit }) => `${bound} ${limit} ${unit}`).join(', or '),
      measured: isMeasured ? medians.map(formatNumber).join(' and ') : '',
      verdict: isMet ? 'met' : isMeasured ? 'missed' : 'not measured',
    };
  });
}
