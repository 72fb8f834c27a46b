import type { CheckerResult, History } from '../../support/history/index.ts';
import { longestPause } from '../../support/load/pauses.ts';
import type { ChaosRunReport } from './campaign.ts';
import { formatTable } from './table.ts';
import { producerKinds } from './workload/index.ts';

/** Formats the results of the checkers as a table, followed by descriptions of what they found. */
export function formatCheckerResults(lines: readonly CheckerResult[]): string {
  const rows = lines.map(({ name, invariants, count }) => [name, invariants, String(count)]);
  const examples = lines.flatMap(({ name, examples }) => examples.map((sentence) => `  ${name}: ${sentence}`));
  return [formatTable([['checker', 'invariants', 'found'], ...rows]), ...examples].join('\n');
}

/** Summarizes the run: the number of records by kind of producer, the faults, and the longest pause. */
export function formatWorkloadSummary({
  history,
  faults,
  exitedBrokers: exited,
  recoveryMs: healedMs,
  loggedErrors,
}: ChaosRunReport): string {
  const outcomes = ['acknowledged', 'rejected', 'unknown'] as const;
  const rows = producerKinds.map((kind) => [kind, ...outcomes.map((outcome) => String(history.count(outcome, `${kind}-`)))]);
  const done = [...faults].map(([kind, count]) => `${count} ${kind}`);
  return [
    formatTable([['producer', ...outcomes], ...rows]),
    `${history.countRead()} records read, most of them several times`,
    `faults: ${done.join(', ')}`,
    `longest time without an acknowledgement in any partition: ${(longestGapMs(history) / 1000).toFixed(1)} s`,
    `all replicas in sync ${healedMs === undefined ? 'never' : `${(healedMs / 1000).toFixed(1)} s`} after the last fault and the quiet time`,
    `brokers that exited unexpectedly: ${exited.length === 0 ? 'none' : exited.join(', ')}; error lines in their logs: ${loggedErrors}`,
  ].join('\n');
}

function longestGapMs({ sends }: History): number {
  const acknowledged = sends.filter(({ outcome }) => outcome === 'acknowledged');
  const gaps = Array.from(Map.groupBy(acknowledged, ({ partition }) => partition).values(), (each) => {
    const times = each.map(({ acknowledgedAt }) => acknowledgedAt).sort((a, b) => a - b);
    return longestPause(times, times[0]!, times.at(-1)!);
  });
  return Math.max(0, ...gaps);
}
