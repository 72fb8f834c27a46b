import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import type { DiskPersonalityName } from '#simulated';
import type { WorkloadKind } from '../plan/plan.ts';
import { runSeed } from '../run-plan.ts';
import { formatFailure, type SerializedRunResult } from './report.ts';

interface WorkerPoolOptions {
  readonly workload: WorkloadKind;
  readonly disk?: DiskPersonalityName | undefined;
  readonly jobs: number;
  readonly mutant?: string | undefined;
  /** Returns the next seed, or undefined if no more runs should start. */
  nextSeed(): number | undefined;
  onResult(result: SerializedRunResult): void;
}

/**
 * Runs the simulation with many seeds in several worker processes. Each process simulates one seed at a time. Resolves when all runs have
 * ended.
 */
export async function runSeedsInWorkers(options: WorkerPoolOptions): Promise<void> {
  const children: ChildProcess[] = [];
  try {
    await Promise.all(Array.from({ length: options.jobs }, () => startWorker(options, children)));
  } finally {
    for (const child of children) child.kill();
  }
}

function startWorker(options: WorkerPoolOptions, children: ChildProcess[]): Promise<void> {
  return new Promise((resolve, reject) => {
    const mutant = options.mutant === undefined ? [] : ['--mutant', options.mutant];
    const disk = options.disk === undefined ? [] : ['--disk', options.disk];
    const child = fork(join(import.meta.dirname, '../main.ts'), ['--worker', '--workload', options.workload, ...disk, ...mutant]);
    children.push(child);
    let isDone = false;
    const more = () => {
      const seed = options.nextSeed();
      if (seed !== undefined) {
        child.send(seed);
        return;
      }
      isDone = true;
      child.disconnect();
      resolve();
    };
    child.on('message', (result: SerializedRunResult) => {
      options.onResult(result);
      more();
    });
    child.on('error', reject);
    child.on('exit', (code, signal) => {
      if (!isDone) reject(new Error(`a simulator worker process exited with ${signal ?? code} before its seed had finished`));
    });
    more();
  });
}

/** Runs the simulation with each seed that the parent process sends, until the parent disconnects. */
export function runWorkerProcess(workload: WorkloadKind, disk: DiskPersonalityName | undefined): Promise<number> {
  process.on('message', (seed: number) => {
    void runSeed(seed, { workload, disk }).then((result) =>
      process.send!({ ...result, failure: formatFailure(result.failure) } satisfies SerializedRunResult),
    );
  });
  return new Promise((resolve) => {
    process.on('disconnect', () => resolve(0));
  });
}
