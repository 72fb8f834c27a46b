import { Semaphore } from '#util';
import type { Scheduler } from './scheduler.ts';

/** Allow two paused tasks at a time, so that a single long task does not delay all others. */
const maxPausedCount = 2;

/**
 * Limits how many tasks build a large result at the same time. The scheduler interleaves long tasks, so without a limit, a thousand
 * requests could all hold partial responses in memory. When the scheduler becomes idle, unfinished tasks stop counting towards the limit,
 * because they are waiting for something else, such as the network.
 */
export class PausedWorkLimit {
  readonly #scheduler: Scheduler;
  readonly #permits = new Semaphore(maxPausedCount);

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Runs `work` synchronously if the limit is not reached. Otherwise, queues `work` in order of arrival. */
  run<Result>(work: (hasWaited: boolean) => Result | Promise<Result>): Result | Promise<Result> {
    const turn = this.#permits.acquire();
    return turn === undefined ? this.#runWithPermit(() => work(false)) : turn.then(() => this.#runWithPermit(() => work(true)));
  }

  #runWithPermit<Result>(work: () => Result | Promise<Result>): Result | Promise<Result> {
    let result: Result | Promise<Result> | undefined;
    try {
      result = work();
      return result;
    } finally {
      if (result instanceof Promise) void this.#scheduler.untilIdle(result).then(() => this.#permits.release());
      else this.#permits.release();
    }
  }
}
