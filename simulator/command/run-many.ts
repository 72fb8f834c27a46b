import type { DiskPersonalityName } from '#simulated';
import { getOrInsert } from '#util';
import type { WorkloadKind } from '../plan/plan.ts';
import { printRunResult, type SerializedRunResult } from './report.ts';
import { runSeedsInWorkers } from './seed-workers.ts';

export interface RunManyOptions {
  readonly workload: WorkloadKind;
  readonly disk?: DiskPersonalityName | undefined;
  readonly from: number;
  readonly seeds: number;
  /** The time after which no new runs start, in milliseconds. */
  readonly forMs?: number;
  readonly jobs: number;
  readonly mutant?: string | undefined;
  /** True to run each seed twice and check that both runs have the same events. */
  readonly twice?: boolean;
}

/** Runs the simulation with many seeds in several processes, and prints the progress. Returns the exit code. */
export async function runManySeeds(options: RunManyOptions): Promise<number> {
  const failed: number[] = [];
  const totals = { done: 0, virtualMs: 0, acknowledged: 0, events: 0 };
  const counts = new Map<string, number>();
  const maxima = new Map<string, { value: number; seed: number }[]>();
  const startedMs = Date.now();
  const first = new Map<number, SerializedRunResult>();
  let begun = 0;
  const runs = options.seeds * (options.twice ? 2 : 1);
  await runSeedsInWorkers({
    jobs: Math.min(options.jobs, runs),
    mutant: options.mutant,
    workload: options.workload,
    disk: options.disk,
    nextSeed() {
      if (begun >= runs || (options.forMs !== undefined && Date.now() - startedMs >= options.forMs)) return undefined;
      return options.from + Math.floor(begun++ / (options.twice ? 2 : 1));
    },
    onResult(result) {
      totals.done++;
      totals.virtualMs += result.virtualMs;
      totals.acknowledged += result.acknowledged;
      totals.events += result.events;
      for (const [what, count] of Object.entries(result.counts)) counts.set(what, (counts.get(what) ?? 0) + count);
      for (const [what, value] of Object.entries(result.maxima)) getOrInsert(maxima, what, () => []).push({ value, seed: result.seed });
      const other = first.get(result.seed);
      const differs = other !== undefined && (other.digest !== result.digest || other.acknowledged !== result.acknowledged);
      if (options.twice) first.set(result.seed, result);
      const failure = differs
        ? `seed ${result.seed} is not reproducible: two runs have digests ${other.digest.toString(16)} and ${result.digest.toString(16)}`
        : result.failure;
      if (failure !== undefined && !failed.includes(result.seed)) {
        failed.push(result.seed);
        process.stderr.write('\n');
        printRunResult(
          { ...result, failure },
          `npm run simulate -- ${options.workload === 'records' ? '' : `--workload ${options.workload} `}${options.disk ? `--disk ${options.disk} ` : ''}--seed ${result.seed} --trace`,
        );
      }
      printProgress(totals, runs, failed.length, startedMs);
    },
  });
  const seconds = (Date.now() - startedMs) / 1000;
  process.stderr.write('\n');
  console.log(
    `${totals.done} runs in ${seconds.toFixed(0)} s: ${(totals.virtualMs / 3_600_000).toFixed(2)} simulated hours, ${totals.events} events, ${totals.acknowledged} records acknowledged`,
  );
  for (const what of [...counts.keys()].sort()) console.log(`${String(counts.get(what)).padStart(8)} ${what}`);
  for (const [what, results] of maxima) {
    const { value, seed } = results.sort((a, b) => b.value - a.value || a.seed - b.seed)[0]!;
    console.log(`${String(value).padStart(8)} ${what} (seed ${seed}; median of all seeds ${results[results.length >> 1]!.value})`);
  }
  console.log(failed.length === 0 ? 'all passed' : `FAILED seeds: ${failed.sort((a, b) => a - b).join(' ')}`);
  console.log(`${totals.done - failed.length} passed, ${failed.length} failed`);
  return failed.length === 0 ? 0 : 1;
}

function printProgress({ done, virtualMs }: { done: number; virtualMs: number }, runs: number, failures: number, startedMs: number): void {
  const seconds = (Date.now() - startedMs) / 1000;
  const left = runs > 1e9 ? '' : `, ${((runs - done) / (done / seconds)).toFixed(0)} s left`;
  const of = runs > 1e9 ? '' : `/${runs}`;
  const line = `${done}${of} seeds, ${(done / seconds).toFixed(1)}/s, ${(virtualMs / 1000 / seconds).toFixed(0)} simulated s/s, ${failures} failed${left}`;
  if (process.stderr.isTTY) process.stderr.write(`\r${line.padEnd(100)}`);
  else if (done % 50 === 0) process.stderr.write(`${line}\n`);
}
