/**
 * Runs a task, with at most one run at a time. Calls that arrive during a run share one follow-up run, because the current run may have
 * missed the latest changes.
 */
export class SingleFlight {
  readonly #work: () => Promise<void>;
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  constructor(work: () => Promise<void>) {
    this.#work = work;
  }

  /** Runs the task. Resolves at the end of the first run that starts after this call. */
  run(): Promise<void> {
    // If another run is already scheduled, wait for it, even if the current run has just finished. Two runs must never overlap.
    if (this.#next) return this.#next;
    if (!this.#running) return this.#start();
    this.#next = this.#running
      .catch(() => {})
      .then(() => {
        this.#next = undefined;
        return this.#start();
      });
    return this.#next;
  }

  #start(): Promise<void> {
    const run = this.#work().finally(() => {
      if (this.#running === run) this.#running = undefined;
    });
    this.#running = run;
    return run;
  }
}
