import { Worker } from 'node:worker_threads';
import { setV8Flag } from './optimizations/heap-flags.ts';
import { clearTimeout, setTimeout } from './optimizations/real-timers.ts';

/** Time after which an idle thread exits. The shorter time applies if memory is limited, because a thread takes about 30 MB. */
const idleMs = { usual: 30_000, withLimit: 2_000 };

/** Size of a thread's young generation, unless its heap is limited. V8's default lets a search keep 128 MiB of garbage there. */
const youngMegabytes = 24;

let maxHeapMegabytes: number | undefined;

/**
 * Limits the heap size of every thread that starts after this call. By default, a thread's heap may grow as large as the main thread's
 * heap. Do not call this when the code is embedded in another program's process.
 */
export function limitThreadHeaps(bytes: number): void {
  maxHeapMegabytes = Math.floor(bytes / 2 ** 20);
}

/** Whether a task has failed because its thread has reached the limit of its heap. */
export function isThreadOutOfMemory(error: unknown): boolean {
  return (error as { code?: string } | undefined)?.code === 'ERR_WORKER_OUT_OF_MEMORY';
}

interface RunningThread<Result> {
  readonly worker: Worker;
  /** The tasks that have no result yet, in the order in which they were sent. */
  readonly tasks: PromiseWithResolvers<Result>[];
  idleTimer: NodeJS.Timeout | undefined;
}

/**
 * Runs long computations in another thread, so that they do not delay the event loop. The thread starts with the first task or with
 * {@link start}, and does not keep the process alive.
 */
export class BackgroundThread<Task, Result> {
  readonly #program: URL | string;
  #running: RunningThread<Result> | undefined;

  /** @param program a module, or the code of a CommonJS script. It receives each task as a message, and sends one message back */
  constructor(program: URL | string) {
    this.#program = program;
  }

  /** Starts the thread before its first task, so that this task does not wait for it. */
  start(): void {
    if (this.#running === undefined) this.#stopWhenIdle((this.#running = this.#launch()));
  }

  /**
   * Runs a task after all earlier tasks. The buffers in `transferred` are moved to the thread instead of being copied.
   * @throws Error if the thread's program fails. The next task restarts the thread
   */
  run(task: Task, transferred: readonly ArrayBuffer[] = []): Promise<Result> {
    const { worker, tasks, idleTimer } = (this.#running ??= this.#launch());
    clearTimeout(idleTimer);
    const waiting = Promise.withResolvers<Result>();
    tasks.push(waiting);
    worker.postMessage(task, transferred);
    return waiting.promise;
  }

  /** Ends the thread. Its tasks fail. */
  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    clearTimeout(running?.idleTimer);
    await running?.worker.terminate();
  }

  #stopWhenIdle(running: RunningThread<Result>): void {
    running.idleTimer = setTimeout(() => void this.stop(), maxHeapMegabytes === undefined ? idleMs.usual : idleMs.withLimit).unref();
  }

  #launch(): RunningThread<Result> {
    // Reset these V8 flags, because they would override the new thread's heap limits. This does not affect the main thread, which read them
    // at startup.
    if (maxHeapMegabytes !== undefined) for (const flag of ['max-old-space-size', 'max-semi-space-size'] as const) setV8Flag(flag, 0);
    const resourceLimits =
      maxHeapMegabytes === undefined
        ? { maxYoungGenerationSizeMb: youngMegabytes }
        : { maxOldGenerationSizeMb: maxHeapMegabytes, maxYoungGenerationSizeMb: maxHeapMegabytes / 8 };
    // Do not inherit the Node options of this process, because they may preload other modules, such as a test runner. Pass `process.env`
    // explicitly, because Jest gives each test file its own copy of the environment.
    const worker = new Worker(this.#program, { eval: typeof this.#program === 'string', execArgv: [], env: process.env, resourceLimits });
    const running: RunningThread<Result> = { worker, tasks: [], idleTimer: undefined };
    let failure = new Error('the background thread was stopped');
    worker.on('message', (result: Result) => {
      running.tasks.shift()!.resolve(result);
      if (running.tasks.length === 0) this.#stopWhenIdle(running);
    });
    worker.on('error', (error: Error) => {
      failure = error;
    });
    worker.on('exit', () => {
      if (this.#running === running) this.#running = undefined;
      for (const { reject } of running.tasks) reject(failure);
    });
    // Call this last, because adding a message listener makes the worker keep the process alive again.
    worker.unref();
    return running;
  }
}
