import type { Scheduler } from '#platform';
import type { Steps } from '#util';

/** A request or event that a coordinator processes. */
export interface Task {
  readonly steps: Steps<void>;
  /** Called if a step throws an error, or if the task is cancelled. */
  fail(error: unknown): void;
}

/**
 * Runs the tasks of a coordinator one after another, so that each task sees the complete changes of all earlier tasks. A short task runs
 * immediately. A long task, such as a commit for thousands of partitions, is spread over several event loop iterations, so it does not
 * block other coordinators. Later tasks in this queue wait until the long task has finished.
 */
export class TaskQueue {
  readonly #scheduler: Scheduler;
  readonly #onIdle: () => void;
  readonly #tasks: Task[] = [];
  #isRunning = false;

  /** @param onIdle called when all tasks have finished */
  constructor(scheduler: Scheduler, onIdle: () => void) {
    this.#scheduler = scheduler;
    this.#onIdle = onIdle;
  }

  get isIdle(): boolean {
    return !this.#isRunning;
  }

  add(task: Task): void {
    this.#tasks.push(task);
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#run();
  }

  /** Cancels all tasks, including the current one. */
  cancel(error: unknown): void {
    for (const task of this.#tasks.splice(0)) task.fail(error);
  }

  #run(): void {
    for (let task = this.#tasks[0]; task !== undefined; task = this.#tasks[0]) {
      const isDone = runStep(task);
      if (isDone && this.#tasks[0] === task) this.#tasks.shift();
      const pause = this.#tasks.length === 0 ? undefined : this.#scheduler.pause();
      if (pause !== undefined) {
        void pause.then(() => this.#run());
        return;
      }
    }
    this.#isRunning = false;
    this.#onIdle();
  }
}

/** @returns whether the task has finished */
function runStep(task: Task): boolean {
  try {
    return task.steps.next().done === true;
  } catch (error) {
    task.fail(error);
    return true;
  }
}
