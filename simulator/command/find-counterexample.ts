import { rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { DiskPersonalityName } from '#simulated';
import {
  type Catch,
  type CounterexamplePlan,
  counterexampleDirectory,
  findCatchingSeed,
  readCounterexamplePlans,
  runSeries,
  seedsPerCounterexample,
} from '../mutants/plan-counterexamples.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import type { Plan, WorkloadKind } from '../plan/plan.ts';
import { readPlan, writePlan } from '../plan/plan-file.ts';
import { runPlan } from '../run-plan.ts';

/** A plan that shows its bug with fewer seeds of its series would soon stop showing it. */
const minCatchingSeeds = 7;

interface SearchOptions {
  /** The file of the only plan to try. */
  readonly path: string | undefined;
  readonly workload: WorkloadKind;
  readonly disk: DiskPersonalityName | undefined;
  readonly from: number;
  readonly seeds: number;
}

/** Finds a plan that reliably catches a mutant, and stores it in place of the plans that no longer do. Returns the exit code. */
export async function findCounterexample(mutant: string, options: SearchOptions): Promise<number> {
  const stored = readCounterexamplePlans();
  const ownPaths = [...stored].filter(([, { catches }]) => catches.some((each) => each.mutant === mutant)).map(([path]) => path);
  const preferred = options.path === undefined ? ownPaths : [relative('.', options.path)];
  for (const [source, plan] of listCandidates(preferred, stored, options)) {
    const result = await findReliableCatcher(plan, mutant, { isSearch: !preferred.includes(source) });
    console.log(`${source}: ${'by' in result ? `caught by ${result.by}` : result.problem}`);
    if (!('by' in result)) continue;
    const path = stored.has(source) ? source : chooseNewPath(stored, mutant);
    for (const [otherPath, other] of stored) if (otherPath !== path) await removeStaleCatch(otherPath, other, mutant);
    const others = stored.get(path)?.catches.filter((each) => each.mutant !== mutant) ?? [];
    storePlan(path, { ...plan, catches: [...others, result] });
    console.log(`stored in ${path}`);
    return 0;
  }
  console.log('No counterexample found. Edit a plan and pass it with --plan, or name a test in simulator/mutants/test-counterexamples.ts.');
  return 1;
}

function* listCandidates(
  preferred: readonly string[],
  stored: ReadonlyMap<string, Plan>,
  { path, workload, disk, from, seeds }: SearchOptions,
): Generator<[string, Plan]> {
  for (const source of preferred) yield [source, readPlan(source)];
  if (path !== undefined) return;
  yield* stored.entries().filter(([source, plan]) => plan.workload.kind === workload && !preferred.includes(source));
  for (let seed = from; seed < from + seeds; seed++) yield [`seed ${seed}`, drawPlan(seed, workload, disk)];
}

/** A search gives a plan up if its first run passes. */
async function findReliableCatcher(plan: Plan, mutant: string, { isSearch }: { isSearch: boolean }): Promise<Catch | { problem: string }> {
  const seedsByCatcher = new Map<string, number[]>();
  for await (const { seed, by } of runSeries(plan, mutant)) {
    if (by === undefined && isSearch && seed === plan.seed) break;
    if (by === undefined) continue;
    const seeds = [...(seedsByCatcher.get(by) ?? []), seed];
    seedsByCatcher.set(by, seeds);
    if (seeds.length < minCatchingSeeds) continue;
    const { failure } = await runPlan({ ...plan, seed: seeds[0]! });
    return failure === undefined ? { mutant, by } : { problem: `seed ${seeds[0]} also fails without the mutant: ${failure.message}` };
  }
  const rates = [...seedsByCatcher].map(([by, { length }]) => `by ${by} with ${length} of ${seedsPerCounterexample} seeds`);
  return { problem: rates.length === 0 ? 'not caught' : `caught too rarely, ${rates.join(', ')}` };
}

function chooseNewPath(stored: ReadonlyMap<string, Plan>, mutant: string): string {
  for (let number = 1; ; number++) {
    const path = join(counterexampleDirectory, `${mutant}${number === 1 ? '' : `-${number}`}.json`);
    if (!stored.has(path)) return path;
  }
}

async function removeStaleCatch(path: string, plan: CounterexamplePlan, mutant: string): Promise<void> {
  const expected = plan.catches.find((each) => each.mutant === mutant);
  if (expected === undefined || (await findCatchingSeed(plan, expected)).seed !== undefined) return;
  storePlan(path, { ...plan, catches: plan.catches.filter((each) => each !== expected) });
  console.log(`removed from ${path}, where ${expected.by} no longer catches it`);
}

function storePlan(path: string, plan: CounterexamplePlan): void {
  if (plan.catches.length === 0) rmSync(path);
  else writeFileSync(path, writePlan(plan));
}
