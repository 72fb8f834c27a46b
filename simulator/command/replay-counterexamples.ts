import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { JsonTestResults } from 'vitest/node';
import { noteForCi } from '../../test/support/ci-notes.ts';
import { run } from '../../test/support/processes.ts';
import {
  adviseToFindCounterexample,
  type Catch,
  findCatchingSeed,
  readCounterexamplePlans,
  seedsPerCounterexample,
} from '../mutants/plan-counterexamples.ts';
import { type TestCounterexample, testCounterexamples } from '../mutants/test-counterexamples.ts';
import type { Plan } from '../plan/plan.ts';
import { runPlan } from '../run-plan.ts';

const root = join(import.meta.dirname, '../..');

type Verdict = { readonly caught: string } | { readonly problem: string };

/** Replays the counterexamples of these mutants, with and without the bug, and prints a line for each. Returns the exit code. */
export async function replayCounterexamples(names: readonly string[]): Promise<number> {
  const startedMs = Date.now();
  const unproven = new Set(names);
  let [passed, failed] = [0, 0];
  const report = (mutant: string, verdict: Verdict): void => {
    unproven.delete(mutant);
    if ('caught' in verdict) {
      passed++;
      console.log(`${mutant}: caught by ${verdict.caught}`);
    } else {
      failed++;
      console.log(`${mutant}: FAILED: ${verdict.problem}`);
      noteForCi('failed', `${mutant}: ${verdict.problem}`);
    }
  };
  for (const [path, plan] of readCounterexamplePlans()) {
    const passingSeeds = new Set<number>();
    for (const expected of plan.catches)
      if (names.includes(expected.mutant)) report(expected.mutant, await replayPlan(path, plan, expected, passingSeeds));
  }
  for (const [mutant, counterexample] of Object.entries(testCounterexamples))
    if (names.includes(mutant)) report(mutant, await replayTest(mutant, counterexample));
  for (const mutant of unproven) report(mutant, { problem: `it has no counterexample\n  ${adviseToFindCounterexample(mutant)}` });
  console.log(`${names.length} mutants in ${((Date.now() - startedMs) / 1000).toFixed(0)} s\n${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

/** @param passingSeeds the seeds with which the plan has passed without a mutant. This function adds to them */
async function replayPlan(path: string, plan: Plan, expected: Catch, passingSeeds: Set<number>): Promise<Verdict> {
  const { mutant, by } = expected;
  const again = `run it again: npm run simulate -- --plan ${path} --trace`;
  const { seed, others } = await findCatchingSeed(plan, expected);
  if (seed === undefined) {
    const instead = others.size === 0 ? '' : `, only by ${[...others].join(' and ')}`;
    const advice = `if the checker is intact, ${adviseToFindCounterexample(mutant, plan.workload.kind)}`;
    return { problem: `not caught by ${by} in ${seedsPerCounterexample} seeds${instead}\n  ${again} --mutant ${mutant}\n  ${advice}` };
  }
  if (!passingSeeds.has(seed)) {
    const { failure } = await runPlan({ ...plan, seed });
    if (failure !== undefined) return { problem: `the plan also fails without the mutant: ${failure.message}\n  ${again} --seed ${seed}` };
    passingSeeds.add(seed);
  }
  return { caught: `${by}, in run ${seed - plan.seed + 1}` };
}

async function replayTest(mutant: string, counterexample: TestCounterexample): Promise<Verdict> {
  const { file, name, failsWith } = counterexample;
  const again = `npx vitest run ${file}`;
  const errors = (await runTest(counterexample, mutant)).testResults
    .flatMap(({ assertionResults }) => assertionResults)
    .flatMap(({ failureMessages }) => failureMessages ?? []);
  if (!errors.some((error) => error.includes(failsWith))) {
    const advice = `update simulator/mutants/test-counterexamples.ts, or ${adviseToFindCounterexample(mutant)}`;
    return { problem: `the test "${name}" does not fail with "${failsWith}"\n  run it again: MUTANT=${mutant} ${again}\n  ${advice}` };
  }
  const { success } = await runTest(counterexample, '');
  return success ? { caught: file } : { problem: `the test "${name}" also fails without the mutant\n  run it again: ${again}` };
}

async function runTest({ file, name }: TestCounterexample, mutant: string): Promise<JsonTestResults> {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-counterexample-'));
  const results = join(directory, 'results.json');
  const args = ['run', file, '-t', name.replaceAll(/\W/g, '\\$&'), '--reporter=json', `--outputFile=${results}`];
  try {
    const { stderr } = await run(process.execPath, ['node_modules/vitest/vitest.mjs', ...args], { cwd: root, env: { MUTANT: mutant } });
    if (!existsSync(results)) throw new Error(`Vitest could not run ${file}: ${stderr}`);
    return JSON.parse(readFileSync(results, 'utf8'));
  } finally {
    rmSync(directory, { recursive: true });
  }
}
