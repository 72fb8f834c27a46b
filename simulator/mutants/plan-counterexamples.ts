import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Plan } from '../plan/plan.ts';
import { readPlan } from '../plan/plan-file.ts';
import { runPlan } from '../run-plan.ts';
import { identifyFailure } from '../shrink.ts';
import { mutants } from './index.ts';
import { withMutant } from './mutant.ts';

export const counterexampleDirectory = relative('.', join(import.meta.dirname, 'counterexamples'));

/** A plan gets several seeds to show its bug, because each change of the brokers changes the order of events. */
export const seedsPerCounterexample = 20;

export interface Catch {
  readonly mutant: string;
  /** The invariant and the file that reports it, such as `P5 in checkers/leader-candidates.ts`. Or the message of a broker's assertion. */
  readonly by: string;
}

/** A stored plan that passes without a mutant, and fails with each of `catches`. */
export interface CounterexamplePlan extends Plan {
  readonly catches: readonly Catch[];
}

/** Reads all stored plans, by their paths. */
export function readCounterexamplePlans(): Map<string, CounterexamplePlan> {
  const paths = readdirSync(counterexampleDirectory).map((name) => join(counterexampleDirectory, name));
  return new Map(paths.sort().map((path) => [path, readPlan(path) as CounterexamplePlan]));
}

/** Runs a plan with a mutant, with one seed after the other. `by` is undefined for a run that passes. */
export async function* runSeries(plan: Plan, mutant: string): AsyncGenerator<{ seed: number; by: string | undefined }> {
  for (let seed = plan.seed; seed < plan.seed + seedsPerCounterexample; seed++) {
    const { failure } = await withMutant(mutants[mutant]!, () => runPlan({ ...plan, seed }));
    yield { seed, by: failure && identifyCatcher(failure) };
  }
}

/** Finds the first seed with which the expected checker catches a mutant. `others` are the failures of the seeds before it. */
export async function findCatchingSeed(plan: Plan, expected: Catch): Promise<{ seed: number | undefined; others: ReadonlySet<string> }> {
  const others = new Set<string>();
  for await (const { seed, by } of runSeries(plan, expected.mutant)) {
    if (by === expected.by) return { seed, others };
    if (by !== undefined) others.add(by);
  }
  return { seed: undefined, others };
}

export function adviseToFindCounterexample(mutant: string, workload = 'KIND'): string {
  return `find and store a counterexample: npm run simulate -- --find-counterexample --mutant ${mutant} --workload ${workload}`;
}

/** Includes the file, because several checkers test the same invariant. */
function identifyCatcher(failure: Error): string {
  // Read the stack, because only that remains of a violation in a request handler.
  const [, invariant, file] = /^Violation: (\w+):.*?\n +at [^\n]*\/simulator\/([^\n]+\.ts):/s.exec(failure.stack ?? '') ?? [];
  return invariant === undefined ? identifyFailure(failure) : `${invariant} in ${file}`;
}
