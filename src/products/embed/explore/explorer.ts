import { NodeClock, sleep } from '#platform';
import type { FaultInjector } from '../faults.ts';
import type { Exploration, ExploreError, ExploreOptions, ExploreRun } from './api.ts';
import { parseFault } from './fault-name.ts';
import { Run, type RunParts, type RunResult, type Trial } from './run.ts';
import { findRunnerDeadline } from './runner-deadline.ts';
import { Search, type Trials } from './search.ts';

const watchIntervalMs = 20;
/** How long before the test runner's timeout the exploration ends, so that there is time to stop the services. */
const deadlineMarginMs = 700;

export interface ExplorerParts extends RunParts {
  readonly faults: FaultInjector;
}

/**
 * Runs one test repeatedly, with different injected faults. The caller resets the cluster and starts each run, so the test may also be in
 * another process.
 */
export class Explorer {
  readonly #parts: ExplorerParts;
  readonly #search: Search;
  readonly #trials: Trials<Exploration>;
  #next: Trial;

  /** @throws OptionError */
  constructor(parts: ExplorerParts, options: ExploreOptions) {
    const [option, name] = options.fault === undefined ? ['KAFKA_FAULT', process.env['KAFKA_FAULT']] : ['fault', options.fault];
    for (const each of options.skip ?? []) if (each.includes(':')) parseFault('skip', each);
    this.#parts = parts;
    this.#search = new Search(options, name ? parseFault(option, name) : undefined);
    this.#trials = this.#search.trials();
    this.#next = this.#trials.next().value as Trial;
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
   * @throws ExploreError after the last run, if a bug was found
   */
  judge(result: RunResult): Exploration | undefined {
    const next = this.#trials.next(result);
    if (!next.done) this.#next = next.value;
    return next.done ? next.value : undefined;
  }

  /** Runs a test in this process as often as needed. @throws ExploreError */
  async explore(test: (run: ExploreRun) => unknown, reset: () => Promise<void>): Promise<Exploration> {
    const deadline = findRunnerDeadline();
    const { clock } = this.#parts.direct;
    const endsAt = clock.monotonic() + (deadline?.endsAt ?? Number.POSITIVE_INFINITY) - new NodeClock().now() - deadlineMarginMs;
    for (; ; await reset()) {
      const run = this.beginRun();
      const stopCatching = catchCrashes(this.#next.fault === undefined ? undefined : run);
      let interruption: ExploreError | undefined;
      const hanging = Promise.withResolvers<{ error: unknown }>();
      const watch = clock.every(watchIntervalMs, () => {
        if (clock.monotonic() >= endsAt) run.abort((interruption ??= this.#search.interrupt(deadline!.advice)));
        if (interruption !== undefined || run.isTestHanging) hanging.resolve({ error: new Error('The test does not end.') });
      });
      const testing = (async () => void (await test({ fault: run.fault, start: (start) => run.start(start) })))().catch((error) => ({
        error,
      }));
      const ending = Promise.race([testing, hanging.promise]).then((failure) => this.endRun(run, failure));
      // Shortly before the test runner's timeout, limit the wait for a service to stop. Otherwise, the user would see a timeout error
      // instead of the failure report.
      const tooLate = hanging.promise.then(async () => (interruption ? void (await sleep(clock, deadlineMarginMs / 2)) : ending));
      const result = await Promise.race([ending, tooLate]).finally(() => {
        watch.cancel();
        stopCatching();
      });
      if (interruption !== undefined) throw interruption;
      const exploration = this.judge(result!);
      if (exploration !== undefined) return exploration;
    }
  }
}

/** The active runs in this process that inject a fault. An uncaught error cannot be traced to one run, so it counts for all of them. */
const catchingRuns = new Set<Run>();
let restoreListeners: (() => void)[] = [];

/**
 * Treats an uncaught error as a crash of the service, as in production. Otherwise, the test runner would fail the test because of the
 * error.
 * @returns a function that restores the runner's error listeners, unless a concurrent test still catches crashes
 */
function catchCrashes(run: Run | undefined): () => void {
  if (run === undefined) return () => {};
  if (catchingRuns.size === 0) restoreListeners = ['uncaughtException', 'unhandledRejection'].map(takeOver);
  catchingRuns.add(run);
  return () => {
    catchingRuns.delete(run);
    if (catchingRuns.size === 0) for (const restore of restoreListeners) restore();
  };
}

function takeOver(event: string): () => void {
  const onError = (error: unknown) => {
    for (const run of catchingRuns) run.noteCrash(String((error as Error | undefined)?.message ?? error).split('\n')[0]!);
  };
  const emitter: NodeJS.EventEmitter = process;
  const listeners = emitter.rawListeners(event) as (() => void)[];
  emitter.removeAllListeners(event).on(event, onError);
  return () => {
    emitter.off(event, onError);
    for (const listener of listeners) emitter.on(event, listener);
  };
}
