import { firstIndexWhere } from '#util';

/** A member of a streams group, which is one stream thread, and the tasks that it gets. */
export interface Thread {
  readonly memberId: string;
  readonly process: Process;
  tasks: number;
}

/** A process with one or more stream threads. A process never has the same task twice, because its threads share the state directory. */
export class Process {
  readonly threads: Thread[] = [];
  readonly #tasks = new Set<string>();

  /** Number of tasks per thread. */
  get load(): number {
    return this.#tasks.size / this.threads.length;
  }

  has(task: string): boolean {
    return this.#tasks.has(task);
  }

  add(task: string, thread: Thread): void {
    this.#tasks.add(task);
    thread.tasks++;
  }

  get leastLoadedThread(): Thread {
    return this.threads.reduce((least, thread) => (thread.tasks < least.tasks ? thread : least));
  }
}

/** Processes, sorted by load. A process whose load has increased moves behind all others with the same load. */
export class ProcessesByLoad {
  readonly #processes: Process[];

  constructor(processes: Iterable<Process>) {
    this.#processes = [...processes].sort((a, b) => a.load - b.load);
  }

  /** Adds a task to the process with the lowest load that does not have it yet. Returns undefined if all processes have it. */
  addToLeastLoaded(task: string): Thread | undefined {
    const index = this.#processes.findIndex((process) => !process.has(task));
    if (index < 0) return undefined;
    const [process] = this.#processes.splice(index, 1) as [Process];
    const thread = process.leastLoadedThread;
    process.add(task, thread);
    this.#processes.splice(this.#firstIndexAbove(process.load), 0, process);
    return thread;
  }

  #firstIndexAbove(load: number): number {
    return firstIndexWhere(this.#processes.length, (index) => this.#processes[index]!.load > load);
  }
}

/**
 * Limits how many tasks each member may keep. When a member reaches the limit, the limit is recomputed from the remaining tasks and
 * members.
 */
export class Quota {
  #tasks: number;
  #threads: number;

  constructor(tasks: number, threads: number) {
    this.#tasks = tasks;
    this.#threads = threads;
  }

  allows({ tasks }: Thread): boolean {
    return tasks < this.#perThread;
  }

  /** Counts a task. Call this each time a member gets a task. */
  count({ tasks }: Thread): void {
    if (tasks !== this.#perThread) return;
    this.#tasks -= tasks;
    this.#threads--;
  }

  get #perThread(): number {
    return this.#threads === 0 ? 0 : Math.ceil(this.#tasks / this.#threads);
  }
}
