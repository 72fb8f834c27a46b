import { SeededRandom } from '#platform';
import { type FaultContext, startFaultByKind } from './faults.ts';
import type { Period, PlannedFault } from './plan.ts';

export interface FaultInjectorOptions {
  readonly periods: readonly Period[];
  readonly world: FaultContext;
  /** Milliseconds since the start of the run. */
  now(): number;
  /** Called with a description when a fault starts or ends. */
  note(what: string): void;
  exited(id: number): void;
}

/** Starts and ends the planned faults. After each period of the plan, restarts all stopped brokers and restores the network. */
export class FaultInjector {
  readonly #options: FaultInjectorOptions;
  readonly #abort = new AbortController();
  /** Descriptions of the faults that are in progress. */
  readonly faultsInProgress = new Set<string>();

  constructor(options: FaultInjectorOptions) {
    this.#options = options;
  }

  /** Ends all faults and starts no more. */
  stop(): void {
    this.#abort.abort();
  }

  async run(): Promise<void> {
    for (const period of this.#options.periods) {
      if (this.#abort.signal.aborted) return;
      await Promise.all(period.faults.map((fault) => this.#execute(fault)));
      await this.#until(period.at + period.lengthMs);
      await this.#heal();
    }
  }

  async #execute(fault: PlannedFault): Promise<void> {
    const { world, note } = this.#options;
    await this.#until(fault.at);
    if (this.#abort.signal.aborted) return;
    const running = await startFaultByKind[fault.kind](world, new SeededRandom(fault.seed));
    note(running.what);
    this.faultsInProgress.add(running.what);
    await this.#until(fault.at + fault.lastsMs);
    await running.end();
    this.faultsInProgress.delete(running.what);
    note(`end: ${running.what}`);
  }

  async #heal(): Promise<void> {
    const { world, exited } = this.#options;
    for (const id of world.cluster.findExitedBrokers()) exited(id);
    await world.cluster.endAllFaults();
  }

  async #until(at: number): Promise<void> {
    const { signal } = this.#abort;
    const leftMs = at - this.#options.now();
    if (leftMs <= 0 || signal.aborted) return;
    await new Promise<void>((resolve) => {
      const finish = () => {
        clearTimeout(timer);
        signal.removeEventListener('abort', finish);
        resolve();
      };
      const timer = setTimeout(finish, leftMs);
      signal.addEventListener('abort', finish);
    });
  }
}
