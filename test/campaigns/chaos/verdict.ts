import type { ChaosRunReport } from './campaign.ts';
import { checkers } from './checkers/index.ts';
import type { History } from './history.ts';
import { formatTable } from './table.ts';
import { producerKinds } from './workload/index.ts';

/** The result of one checker. */
export interface CheckerResult {
  readonly name: string;
  readonly invariants: string;
  readonly finds: string;
  readonly count: number;
  readonly examples: readonly string[];
}

/** Runs all checkers. */
export function runAllCheckers(history: History): CheckerResult[] {
  return checkers.map(({ name, invariants, finds, check }) => ({ name, invariants, finds, ...check(history) }));
}

/** Formats the results of the checkers as a table, followed by descriptions of what they found. */
export function formatCheckerResults(lines: readonly CheckerResult[]): string {
  const rows = lines.map(({ name, invariants, finds, count }) => [name, invariants, String(count), finds]);
  const examples = lines.flatMap(({ name, examples }) => examples.map((sentence) => `  ${name}: ${sentence}`));
  return [formatTable([['checker', 'invariants', 'found', 'description'], ...rows]), ...examples].join('\n');
}

/** Summarizes the run: the number of records by kind of producer, the faults, and the longest pause. */
export function formatWorkloadSummary({
  history,
  faults,
  exitedBrokers: exited,
  recoveryMs: healedMs,
  loggedErrors,
}: ChaosRunReport): string {
  const producers = producerKinds
    .map((kind) => ({ kind, ...history.total(`${kind}-`) }))
    .filter(({ ok, fail, info }) => ok + fail + info > 0);
  const rows = producers.map(({ kind, ok, fail, info }) => [kind, String(ok), String(fail), String(info)]);
  const gaps = [...history.gaps.values()].map(({ longestMs }) => longestMs);
  const done = [...faults].map(([kind, count]) => `${count} ${kind}`);
  return [
    formatTable([['producer', 'acknowledged', 'rejected', 'unknown'], ...rows]),
    `${history.total().read} records read, most of them several times`,
    `faults: ${done.join(', ')}`,
    `longest time without an acknowledgement in any partition: ${(Math.max(0, ...gaps) / 1000).toFixed(1)} s`,
    `all replicas in sync ${healedMs === undefined ? 'never' : `${(healedMs / 1000).toFixed(1)} s`} after the last fault and the quiet time`,
    `brokers that exited unexpectedly: ${exited.length === 0 ? 'none' : exited.join(', ')}; error lines in their logs: ${loggedErrors}`,
  ].join('\n');
}
