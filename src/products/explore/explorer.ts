import type { FaultInjector } from '#embed/explorer-interface.ts';
import { NodeClock, sleep, waitUpTo } from '#platform';
import type { Exploration, ExploreError, ExploreOptions, ExploreRun } from './api.ts';
import { nameOfFault } from './faults/fault-name.ts';
import type { RunResult } from './observe/observation.ts';
import { callTest, watchProcess } from './run/own-process.ts';
import { Run, type RunParts, type Trial } from './run/run.ts';
import { findRunnerDeadline } from './runner-deadline.ts';
import { Search, type Trials } from './search/search.ts';
import { Database } from './services/database.ts';
import { clientPauseMs, patienceMs, requestMs } from './times.ts';
import { javaScriptWording, type Wording } from './wording.ts';

/** The settings that differ between the languages of tests and the command. */
export interface Front extends Pick<RunParts, 'identify'> {
  readonly wording?: Wording | undefined;
}

type ExplorerParts = RunParts & { readonly faults: FaultInjector };

/**
 * Runs one test repeatedly, with different injected faults. The caller resets the cluster and starts each run, so the test may also be in
 * another process.
 */
export class Explorer {
  /** Close it after the last run, if the test runs in another process. */
  readonly database: Database;
  readonly #parts: ExplorerParts;
  readonly #search: Search;
  readonly #trials: Trials<Exploration>;
  #next: Trial;

  /** @throws OptionError */
  constructor(
    parts: Omit<ExplorerParts, 'database' | 'inputTopics'>,
    options: ExploreOptions,
    { wording = javaScriptWording, identify }: Front = {},
  ) {
    this.database = new Database(parts.direct.clock);
    this.#parts = { ...parts, identify, database: this.database, inputTopics: options.inputs ?? [] };
    this.#search = new Search(options, wording);
    this.#trials = this.#search.trials();
    this.#next = this.#trials.next().value as Trial;
  }

  /** The name of the next run's fault, which is undefined for a run without faults, and how many of the planned faults are done. */
  get next(): { readonly fault: string | undefined; readonly done: number; readonly total: number } {
    return { fault: this.#next.fault && nameOfFault(this.#next.fault), ...this.#search.progress };
  }

  /** Begins the next run of the test. Until the run ends, it intercepts the cluster's `produce`, `records` and `waitFor` methods. */
  beginRun(): Run {
    const { direct, faults } = this.#parts;
    if (direct.run !== undefined) throw new Error('explore(): another test is being explored. Give concurrent tests their own clusters.');
    const run = new Run(this.#parts, this.#next);
    direct.run = run;
    faults.explorer = (received) => run.intercept(received);
    return run;
  }

  /** Ends a run, and stops its services. */
  async endRun(run: Run, failure?: { readonly error: unknown }): Promise<RunResult> {
    return run.finish(failure).finally(() => {
      this.#parts.direct.run = this.#parts.faults.explorer = undefined;
    });
  }

  /**
   * Evaluates the result of a run.
   * @returns undefined if another run follows
   * @throws ExploreError after the last run, if a bug was found or no fault could be tried; OptionError for a fault that does not exist
   */
  judge(result: RunResult): Exploration | undefined {
    const next = this.#trials.next(result);
    if (!next.done) this.#next = next.value;
    return next.done ? next.value : undefined;
  }

  /** Reports the bugs so far, for an exploration that has to end early. */
  interrupt(reason: string): ExploreError {
    return this.#search.interrupt(reason);
  }

  /** Runs a test in this process as often as needed. @throws ExploreError, OptionError */
  explore(test: (run: ExploreRun, internals: Run) => unknown, reset: () => Promise<void>): Promise<Exploration> {
    return this.#repeat(test, reset).finally(() => this.database.close());
  }

  async #repeat(test: (run: ExploreRun, internals: Run) => unknown, reset: () => Promise<void>): Promise<Exploration> {
    const deadline = findRunnerDeadline();
    const { clock } = this.#parts.direct;
    // End a little before the timeout, so that there is time to stop the services.
    const endsAt = clock.monotonic() + (deadline?.endsAt ?? Number.POSITIVE_INFINITY) - new NodeClock().now() - clientPauseMs;
    for (; ; await reset()) {
      const run = this.beginRun();
      const stopWatching = watchProcess(run);
      let interruption: ExploreError | undefined;
      const hanging = Promise.withResolvers<{ error: unknown }>();
      const watch = clock.every(requestMs, () => {
        if (clock.monotonic() >= endsAt) run.story.fail('test', (interruption ??= this.#search.interrupt(deadline!.advice)));
        if (interruption !== undefined || run.isTestHanging) hanging.resolve({ error: new Error('The test does not end.') });
      });
      const testing = callTest(run, (given) => test(given, run)).then(
        () => undefined,
        (error) => ({ error }),
      );
      const ending = Promise.race([testing, hanging.promise]).then((failure) => this.endRun(run, failure));
      // Shortly before the test runner's timeout, limit the wait for a service to stop. Otherwise, the user would see a timeout error
      // instead of the failure report.
      const tooLate = hanging.promise.then(async () => (interruption ? void (await sleep(clock, clientPauseMs / 2)) : ending));
      const result = await Promise.race([ending, tooLate]).finally(() => {
        watch.cancel();
        stopWatching();
      });
      if (interruption !== undefined) throw interruption;
      const exploration = this.judge(result!);
      if (exploration !== undefined) return exploration;
      // Let a test that was given up come to its end, so that it does not write into the next run.
      await waitUpTo(clock, Math.min(patienceMs.full, Math.max(0, endsAt - clock.monotonic())), testing);
    }
  }
}
