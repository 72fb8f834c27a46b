import { fork } from 'node:child_process';
import { raftMutants } from './mutants.ts';
import { type RaftSeedResult, simulateSeed } from './play-seed.ts';

/** The command line option that starts a worker process. */
const workerFlag = '--worker';

/** Runs the Raft simulation with each seed that the parent process sends, until the parent disconnects. */
export function runWorkerProcess(mutant: string | undefined): void {
  const mutation = plantMutant(mutant);
  process.on('message', (seed: number) => process.send!(simulateSeed(seed, { mutation })));
  process.on('disconnect', () => process.exit());
}

/** Activates a mutant in this process. Returns the part of the mutant that the Raft simulation itself must apply, if any. */
export function plantMutant(mutant: string | undefined): (typeof raftMutants)[string]['mutation'] {
  if (mutant === undefined) return undefined;
  const { mutation, plant } = raftMutants[mutant]!;
  plant?.();
  return mutation;
}

/**
 * Runs the Raft simulation with many seeds in several worker processes.
 * @param onResult returns true if no more seeds should start
 */
export async function runSeeds(
  options: { readonly from: number; readonly seeds: number; readonly jobs: number; readonly mutant: string | undefined },
  onResult: (result: RaftSeedResult) => boolean,
): Promise<void> {
  const { from, jobs, mutant, seeds } = options;
  let next = from;
  let stopped = false;
  const workers = Array.from({ length: Math.min(jobs, seeds) }, () => {
    return new Promise<void>((resolve, reject) => {
      const child = fork(`${import.meta.dirname}/main.ts`, [workerFlag, ...(mutant === undefined ? [] : ['--mutant', mutant])]);
      const more = () => {
        if (!stopped && next < from + seeds) child.send(next++);
        else {
          child.disconnect();
          resolve();
        }
      };
      child.on('message', (result: RaftSeedResult) => {
        stopped = onResult(result) || stopped;
        more();
      });
      child.on('error', reject);
      child.on('exit', (code) => {
        if (code !== 0 && code !== null) reject(new Error(`a worker process of the Raft campaign failed with exit code ${code}`));
      });
      more();
    });
  });
  await Promise.all(workers);
}
