import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runSuccessfully } from '../../test/support/processes.ts';
import { flushPageCache } from '../page-cache.ts';
import { findRegressions } from './compare.ts';
import { produceBesideConnections } from './connections.ts';
import { describeEnvironment } from './environment.ts';
import { killLeaders } from './failover.ts';
import { commitWithMoreGroups } from './groups.ts';
import { type Measurement, Scale } from './measurement.ts';
import { performancePages } from './pages.ts';
import { produceToMorePartitions, restartWithMorePartitions } from './partitions.ts';
import { produceToOneBroker } from './produce.ts';
import { type CaseResult, failuresOf, parseResults, type Results, resultsFile } from './results.ts';
import { runMeasurements } from './run-measurements.ts';
import { startClusters } from './starts.ts';
import { storeRecords } from './stored-records.ts';

const root = join(import.meta.dirname, '..', '..');
/** Results of a run that is not complete. The next run continues it. */
const unfinishedFile = resultsFile.replace('.json', '.unfinished.json');

function measurements(minutes: number): readonly Measurement[] {
  const scale = new Scale(minutes);
  return [
    produceToOneBroker(scale),
    storeRecords(scale),
    produceToMorePartitions(scale),
    restartWithMorePartitions(scale),
    produceBesideConnections(scale),
    commitWithMoreGroups(scale),
    startClusters(scale),
    killLeaders(scale),
  ];
}

/**
 * Measures everything, writes results.json and the pages that are generated from it, and compares the ratios to Apache Kafka with those of
 * a commit.
 * @returns the exit code: 1 if a ratio is worse or a measurement failed, 130 after Ctrl-C
 */
export async function writeReport({ minutes, compareWith }: { minutes: number; compareWith: string }): Promise<number> {
  const before = readCommittedResults(compareWith);
  console.log('Building the bundle, because it is what users install.');
  await runSuccessfully(process.execPath, ['packaging/build-package.ts'], { cwd: root, timeoutMs: 300_000 });
  const about = { minutes, ...describeEnvironment() };
  const earlier = readUnfinishedCases(about);
  if (earlier.length > 0) console.log(`Continuing an interrupted run with ${earlier.length} results.`);
  const interrupt = new AbortController();
  process.once('SIGINT', () => interrupt.abort());
  const write = (cases: readonly CaseResult[]) => {
    const results: Results = { date: new Date().toISOString().slice(0, 10), ...about, cases };
    writeFileSync(unfinishedFile, `${JSON.stringify(results, undefined, 2)}\n`);
    return results;
  };
  let results: Results;
  try {
    const options = { cases: earlier, minutes, interrupt: interrupt.signal, prepare: flushPageCache, save: write, log: console.log };
    results = write(await runMeasurements(measurements(minutes), options));
  } catch (error) {
    if (!interrupt.signal.aborted) throw error;
    console.log('Interrupted. Run the same command again to continue.');
    return 130;
  }
  renameSync(unfinishedFile, resultsFile);
  for (const { path, render } of performancePages) writeFileSync(join(root, path), render());
  console.log('Wrote benchmarks/results.json, docs/operating/performance.md, its charts and the comparison in README.md.');
  return reportProblems(results, before);
}

function reportProblems(results: Results, before: Results | undefined): number {
  const failures = failuresOf(results);
  if (failures.length > 0) console.log(['Failed:', ...failures].join('\n  '));
  const regressions = before && findRegressions(before, results);
  if (regressions === undefined) console.log('No earlier results of a complete run to compare with.');
  else
    console.log(
      regressions.length === 0 ? 'No ratio to Apache Kafka is worse than before.' : ['Worse than before:', ...regressions].join('\n  '),
    );
  return failures.length > 0 || (regressions ?? []).length > 0 ? 1 : 0;
}

/** Reads the results that a commit contains. @returns undefined if it has none */
function readCommittedResults(commit: string): Results | undefined {
  execFileSync('git', ['rev-parse', '--verify', '--quiet', `${commit}^{commit}`], { cwd: root }); // throws if the commit does not exist
  try {
    const text = execFileSync('git', ['show', `${commit}:benchmarks/results.json`], { cwd: root, encoding: 'utf8', stdio: 'pipe' });
    return parseResults(text);
  } catch {
    return undefined;
  }
}

/** Returns the successful rounds of an interrupted run of the same version and length. Deletes other unfinished results. */
function readUnfinishedCases(about: Omit<Results, 'date' | 'cases'>): CaseResult[] {
  if (!existsSync(unfinishedFile)) return [];
  const { cases, date: _, ...unfinished } = parseResults(readFileSync(unfinishedFile, 'utf8'));
  if (JSON.stringify(unfinished) !== JSON.stringify(about)) {
    rmSync(unfinishedFile);
    return [];
  }
  return cases.map((each) => ({ ...each, rounds: each.rounds.filter(({ ours, kafka }) => !('failure' in ours) && !('failure' in kafka)) }));
}
