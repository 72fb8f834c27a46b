import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { printMutantTable } from './mutant-table.ts';
import { raftMutants } from './mutants.ts';
import { type RaftSeedResult, simulateSeed } from './play-seed.ts';
import { plantMutant, runSeeds, runWorkerProcess } from './workers.ts';

const usage = `npm run campaign raft -- [options]
  --seeds N     run N seeds (default 2000)
  --from S      first seed (default 1)
  --seed S      run only seed S
  --trace       print the timeline (with --seed)
  --jobs N      number of processes (default: the number of cores)
  --mutant NAME add this deliberate bug to the code first: ${Object.keys(raftMutants).join(', ')}
  --mutants     run each mutant until a seed catches it, at most --seeds (default 1000), and print a table
Exits with 0 if all seeds pass, or with --mutants if all mutants are caught. Otherwise exits with 1 and prints the failed seeds.`;

const { values } = parseArgs({
  options: {
    seeds: { type: 'string' },
    from: { type: 'string' },
    seed: { type: 'string' },
    trace: { type: 'boolean' },
    jobs: { type: 'string' },
    mutant: { type: 'string' },
    mutants: { type: 'boolean' },
    worker: { type: 'boolean' },
    help: { type: 'boolean' },
  },
});

if (values.mutant !== undefined && !(values.mutant in raftMutants)) {
  console.error(`--mutant=${values.mutant} is unknown.\n${usage}`);
  process.exit(2);
}

const from = parseWholeNumber('from', values.from ?? '1');
const jobs = Math.max(1, parseWholeNumber('jobs', values.jobs ?? String(availableParallelism())));

if (values.help) console.log(usage);
else if (values.worker) runWorkerProcess(values.mutant);
else if (values.seed !== undefined) process.exitCode = runOneSeed(parseWholeNumber('seed', values.seed), values.trace ?? false);
else if (values.mutants)
  process.exitCode = await printMutantTable({ from, seeds: parseWholeNumber('seeds', values.seeds ?? '1000'), jobs });
else process.exitCode = await runManySeeds(parseWholeNumber('seeds', values.seeds ?? '2000'));

function parseWholeNumber(name: string, text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) {
    console.error(`--${name}=${text} is invalid. Use a whole number >= 0.\n${usage}`);
    process.exit(2);
  }
  return value;
}

function runOneSeed(seed: number, trace: boolean): number {
  const result = simulateSeed(seed, { mutation: plantMutant(values.mutant), trace: trace ? (line) => console.log(line) : undefined });
  printResult(result);
  return result.failure === undefined ? 0 : 1;
}

function printResult({ committed, elections, failure, seed, steps, virtualMs }: RaftSeedResult): void {
  const verdict = failure === undefined ? 'passed' : 'FAILED';
  console.log(
    `seed ${seed}: ${verdict}; ${(virtualMs / 1000).toFixed(1)} simulated s, ${steps} steps, ${committed} batches, ${elections} elections`,
  );
  if (failure === undefined) return;
  console.log(failure);
  const fault = values.mutant === undefined ? '' : ` --mutant ${values.mutant}`;
  console.log(`run it again: npm run campaign raft -- --seed ${seed} --trace${fault}`);
}

async function runManySeeds(seeds: number): Promise<number> {
  const failed: number[] = [];
  const totals = { done: 0, virtualMs: 0, steps: 0, committed: 0, elections: 0 };
  const startedMs = Date.now();
  await runSeeds({ from, seeds, jobs, mutant: values.mutant }, (result) => {
    totals.done++;
    totals.virtualMs += result.virtualMs;
    totals.steps += result.steps;
    totals.committed += result.committed;
    totals.elections += result.elections;
    if (result.failure !== undefined) {
      failed.push(result.seed);
      if (process.stderr.isTTY) process.stderr.write('\n');
      printResult(result);
    }
    printProgress(totals, seeds, failed.length, startedMs);
    return false;
  });
  const seconds = (Date.now() - startedMs) / 1000;
  if (process.stderr.isTTY) process.stderr.write('\n');
  const { committed, done, elections, steps, virtualMs } = totals;
  console.log(
    `${done} seeds in ${seconds.toFixed(0)} s: ${(virtualMs / 3_600_000).toFixed(2)} simulated hours, ${steps} steps, ${elections} elections, ${committed} batches committed`,
  );
  console.log(failed.length === 0 ? 'all passed' : `FAILED seeds: ${failed.sort((a, b) => a - b).join(' ')}`);
  console.log(`${done - failed.length} passed, ${failed.length} failed`);
  return failed.length === 0 ? 0 : 1;
}

function printProgress({ done, virtualMs }: { done: number; virtualMs: number }, seeds: number, failures: number, startedMs: number): void {
  if (!process.stderr.isTTY && done % 250 !== 0) return;
  if (process.stderr.isTTY && done % 10 !== 0) return;
  const seconds = (Date.now() - startedMs) / 1000;
  const speed = `${(done / seconds).toFixed(1)}/s, ${(virtualMs / 1000 / seconds).toFixed(0)} simulated s/s`;
  const line = `${done}/${seeds} seeds, ${speed}, ${failures} failed, ${((seeds - done) / (done / seconds)).toFixed(0)} s left`;
  process.stderr.write(process.stderr.isTTY ? `\r${line.padEnd(100)}` : `${line}\n`);
}
