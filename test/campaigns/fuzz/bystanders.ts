import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { BystanderName, BystanderOptions, Waits } from './bystander-thread.ts';

/**
 * Well-behaved clients of the listener that the fuzzer attacks. They have their own thread, because the fuzzer blocks its event loop for
 * seconds while it builds a large request.
 */
export class Bystanders {
  /** The longest wait of each client so far, in milliseconds. */
  readonly longestWaits: Waits = { producer: 0, consumer: 0, probe: 0, 'HTTP login': 0 };
  readonly #worker: Worker;
  readonly #errors: string[] = [];
  #recentWaits: Partial<Waits> = {};

  /** Resolves when every client has succeeded once. */
  static async start(options: BystanderOptions): Promise<Bystanders> {
    const worker = new Worker(new URL('./bystander-thread.ts', import.meta.url), { workerData: options });
    await once(worker, 'message');
    return new Bystanders(worker);
  }

  private constructor(worker: Worker) {
    this.#worker = worker;
    worker.on('error', (error) => this.#errors.push(`a well-behaved client failed: ${error}`));
    worker.on('message', (waits: Waits) => {
      for (const [name, waitMs] of Object.entries(waits) as [BystanderName, number][])
        for (const longest of [this.longestWaits, this.#recentWaits]) longest[name] = Math.max(longest[name] ?? 0, waitMs);
    });
  }

  /** Returns the errors, and the waits above the limit, since the last call. */
  takeProblems(maxWaitMs: number): string[] {
    const long = Object.entries(this.#recentWaits).filter(([, waitMs]) => waitMs > maxWaitMs);
    this.#recentWaits = {};
    return [...this.#errors.splice(0), ...long.map(([name, waitMs]) => `the well-behaved ${name} has waited for ${waitMs} ms`)];
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }
}
