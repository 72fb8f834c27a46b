import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { diskPersonalityNames } from '#simulated';
import { findCounterexample } from './command/find-counterexample.ts';
import { replayCounterexamples } from './command/replay-counterexamples.ts';
import { runManySeeds } from './command/run-many.ts';
import { runOnePlan } from './command/run-one.ts';
import { runShrinkCommand } from './command/run-shrink.ts';
import { runWorkerProcess } from './command/seed-workers.ts';
import { mutants } from './mutants/index.ts';
import { drawPlan } from './plan/draw-plan.ts';
import { type WorkloadKind, workloadKinds } from './plan/plan.ts';
import { readPlan } from './plan/plan-file.ts';

const usage = `npm run simulate -- [options]
  --workload KIND        what the clients do: records (default), transactions, groups, queues, storage, operations, schemas, backup, careless,
                         redeploy, small-servers or size-limit. With --seeds, all runs each of them in turn
  --disk SYSTEM          whose rules the disks follow: linux, windows or macos (default: the seed chooses)
  --seeds N              run N seeds (default 100)
  --hours H              run seeds for H hours
  --from S               first seed (default 1)
  --check-determinism N  run each of N seeds twice and compare the two runs
  --seed S               run only seed S
  --plan FILE            run the plan in FILE. With --seed, use seed S for the details that a plan leaves open
  --trace                print the timeline (with --seed or --plan)
  --shrink               find a smaller plan that fails in the same way (with --seed or --plan)
  --jobs N               number of processes (default: the number of cores)
  --mutant NAME          add this deliberate bug to the code in src/ first
  --mutants              check that each deliberate bug is still caught by its stored counterexample. With --mutant A,B, check only these
  --find-counterexample  find and store a plan that catches --mutant. Tries --plan, or the stored plans of --workload and then --seeds new ones
  Mutants: ${Object.keys(mutants).join(', ')}
Exits with 0 if all seeds pass. Otherwise exits with 1 and prints the failed seeds.`;

const { values } = parseArgs({
  options: {
    seeds: { type: 'string' },
    hours: { type: 'string' },
    from: { type: 'string' },
    'check-determinism': { type: 'string' },
    seed: { type: 'string' },
    plan: { type: 'string' },
    trace: { type: 'boolean' },
    shrink: { type: 'boolean' },
    jobs: { type: 'string' },
    mutant: { type: 'string' },
    mutants: { type: 'boolean' },
    'find-counterexample': { type: 'boolean' },
    workload: { type: 'string', default: 'records' },
    disk: { type: 'string' },
    worker: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});

process.exitCode = await main();

async function main(): Promise<number> {
  if (values.help) {
    console.log(usage);
    return 0;
  }
  if (values.workload === 'all') {
    if (values.seeds === undefined || values.mutant !== undefined) return printUsageError('--workload=all needs --seeds, and no --mutant.');
    let exitCode = 0;
    for (const workload of workloadKinds) {
      console.log(`\n${workload}`);
      exitCode = Math.max(exitCode, await runWorkload(workload));
    }
    return exitCode;
  }
  const workload = workloadKinds.find((kind) => kind === values.workload);
  if (workload === undefined) return printUsageError(`--workload=${values.workload} is unknown. Use one of ${workloadKinds.join(', ')}.`);
  return runWorkload(workload);
}

async function runWorkload(workload: WorkloadKind): Promise<number> {
  const { mutant } = values;
  const disk = diskPersonalityNames.find((name) => name === values.disk);
  if (disk !== values.disk) return printUsageError(`--disk=${values.disk} is unknown. Use one of ${diskPersonalityNames.join(', ')}.`);
  for (const name of mutant?.split(',') ?? [])
    if (!(name in mutants)) return printUsageError(`--mutant=${name} is unknown. All mutants are listed below.`);
  if (values.mutants) return replayCounterexamples(mutant?.split(',') ?? Object.keys(mutants));
  if (mutant?.includes(',')) return printUsageError(`--mutant=${mutant} names several mutants. Name one, or add --mutants.`);
  const from = parseWholeNumber('from', values.from ?? '1');
  const seeds = parseWholeNumber('seeds', values.seeds ?? '100');
  if (values['find-counterexample']) {
    if (mutant === undefined) return printUsageError('--find-counterexample needs --mutant.');
    return findCounterexample(mutant, { path: values.plan, workload, disk, from, seeds });
  }
  if (mutant !== undefined) mutants[mutant]!.plant();
  if (values.worker) return runWorkerProcess(workload, disk);
  const jobs = parseWholeNumber('jobs', values.jobs ?? String(availableParallelism()));
  if (values.seed !== undefined || values.plan !== undefined) {
    const seed = values.seed === undefined ? undefined : parseWholeNumber('seed', values.seed);
    const plan =
      values.plan === undefined
        ? drawPlan(seed!, workload, disk)
        : { ...readPlan(values.plan), ...(disk && { disk }), ...(seed !== undefined && { seed }) };
    const options = Object.entries({ workload: workload === 'records' ? undefined : workload, disk, plan: values.plan, seed, mutant });
    const again = `npm run simulate --${options.map(([name, value]) => (value === undefined ? '' : ` --${name} ${value}`)).join('')}`;
    return values.shrink ? runShrinkCommand(plan) : runOnePlan(plan, { trace: values.trace ?? false, again });
  }
  if (values['check-determinism'] !== undefined)
    return runManySeeds({
      workload,
      disk,
      from,
      seeds: parseWholeNumber('check-determinism', values['check-determinism']),
      jobs,
      mutant,
      twice: true,
    });
  if (values.hours !== undefined)
    return runManySeeds({ workload, disk, from, seeds: Number.MAX_SAFE_INTEGER, forMs: Number(values.hours) * 3_600_000, jobs, mutant });
  return runManySeeds({ workload, disk, from, seeds, jobs, mutant });
}

function parseWholeNumber(name: string, text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) process.exit(printUsageError(`--${name}=${text} is invalid. Use a whole number >= 0.`));
  return value;
}

function printUsageError(what: string): number {
  console.error(`${what}\n${usage}`);
  return 2;
}
