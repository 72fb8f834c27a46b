import { mutants } from '../mutants/index.ts';
import type { WorkloadKind } from '../plan/plan.ts';
import type { SerializedRunResult } from './report.ts';
import { runSeedsInWorkers } from './seed-workers.ts';

interface CaughtMutant {
  /** Number of seeds that were run until a seed failed, including the failed seed. */
  readonly seeds: number;
  readonly seed: number;
  readonly by: string;
}

/**
 * Finds out how many seeds the simulation needs to detect each mutant (a deliberate bug), and prints a Markdown table. Returns exit code 1
 * if at least one mutant was not detected.
 */
export async function printMutantTable(options: {
  names: readonly string[];
  from: number;
  most: number;
  jobs: number;
  workload: WorkloadKind;
}): Promise<number> {
  const { names, from, most, jobs, workload } = options;
  const rows: string[] = [];
  let missed = 0;
  for (const name of names) {
    const { breaks } = mutants[name]!;
    const caught = await findFailingSeed(name, { from, most, jobs, workload });
    if (caught === undefined) missed++;
    const seeds = caught === undefined ? `not in ${most}` : String(caught.seeds);
    rows.push(`| \`${name}\` | ${breaks} | ${seeds} | ${caught?.by ?? ''} |`);
    process.stderr.write(`${name}: ${seeds} ${caught?.by ?? ''}\n`);
  }
  console.log('| mutant | what it breaks | seeds | caught by |\n|---|---|---|---|');
  console.log(rows.join('\n'));
  return missed === 0 ? 0 : 1;
}

async function findFailingSeed(
  mutant: string,
  { from, most, jobs, workload }: { from: number; most: number; jobs: number; workload: WorkloadKind },
): Promise<CaughtMutant | undefined> {
  const failed: SerializedRunResult[] = [];
  let next = from;
  await runSeedsInWorkers({
    jobs,
    mutant,
    workload,
    disk: 'linux',
    nextSeed: () => (failed.length > 0 || next >= from + most ? undefined : next++),
    onResult: (result) => {
      if (result.failure !== undefined) failed.push(result);
    },
  });
  const [first] = failed.sort((a, b) => a.seed - b.seed);
  if (first === undefined) return undefined;
  const by = first.failure!.split('\n')[0]!.replaceAll('|', '/').slice(0, 110);
  return { seeds: first.seed - from + 1, seed: first.seed, by };
}
