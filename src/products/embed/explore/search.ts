/** Decides which runs of a test to execute, and what their results mean. This module does no I/O. */
import { type Exploration, ExploreError, type ExploreOptions } from './api.ts';
import { nameOfFault, type PlannedFault } from './fault-name.ts';
import { planFaults } from './plan.ts';
import { type Bug, classify, describeBugs, describeFailure, messageOf, summarize } from './report.ts';
import type { RunResult, Trial } from './run.ts';
import type { Baseline } from './stage.ts';

/** A generator that yields the options for each run of the test, and receives the result of that run. */
export type Trials<Result> = Generator<Trial, Result, RunResult>;

export class Search {
  readonly #options: ExploreOptions;
  readonly #only: PlannedFault | undefined;
  readonly #isExactlyOnce: boolean;
  readonly #bugs: Bug[] = [];
  readonly #survived: string[] = [];
  /** The faults after which a service has crashed, and was started again. */
  readonly #crashes: string[] = [];
  readonly #notTried: Exploration['notTried'][number][] = [];
  /** A failure that is not confirmed yet. */
  #suspect: Bug | undefined;
  #total = 0;

  /** @param only the one fault to try */
  constructor(options: ExploreOptions, only: PlannedFault | undefined) {
    this.#options = options;
    this.#only = only;
    this.#isExactlyOnce = options.guarantee === 'exactly-once';
  }

  /** @throws ExploreError */
  *trials(): Trials<Exploration> {
    const first = yield* this.#runWithoutFaults(undefined, 'The test fails without faults, so nothing was explored.');
    // Run the test a second time without faults, to check that it is repeatable. Otherwise, it would fail in every later run, and the
    // faults would be blamed.
    const second = yield* this.#runWithoutFaults(
      first,
      `The test passes once, but fails when it runs again without faults. ${repeatAdvice}`,
    );
    const baseline = { ...second, durationMs: Math.max(first.durationMs, second.durationMs) };
    const planned = this.#plan(baseline);
    this.#total = planned.length;
    for (const [done, fault] of planned.entries()) {
      const name = nameOfFault(fault);
      if (this.#bugs.some(({ faults }) => faults.some(({ kind }) => kind === fault.kind))) continue;
      this.#options.onProgress?.({ fault: name, done, total: planned.length });
      const outcome = yield* this.#try({ fault, baseline, isExactlyOnce: this.#isExactlyOnce });
      this.#suspect = undefined;
      if (outcome === 'survived') this.#survived.push(name);
      else if (outcome !== 'failed') this.#notTried.push({ fault: name, reason: outcome.reason });
    }
    if (this.#bugs.length > 0) throw this.#errorOf(this.#bugs);
    const result = { survived: this.#survived, notTried: this.#notTried };
    return { ...result, summary: summarize(result, this.#crashes) };
  }

  /** Creates the error for a search that has to end early. The error lists the known and suspected bugs. */
  interrupt(reason: string): ExploreError {
    const bugs = [...this.#bugs, ...(this.#suspect === undefined ? [] : [this.#suspect])];
    if (bugs.length > 0)
      return this.#errorOf(bugs, `${this.#suspect === undefined ? '' : 'The last failure was seen only once. '}${reason}`);
    return new ExploreError(`${reason} So far, the test has survived ${this.#survived.length} of ${this.#total || 'its'} faults.`);
  }

  #errorOf(bugs: readonly Bug[], ending?: string): ExploreError {
    const text = [describeBugs(bugs, this.#isExactlyOnce), ...(ending === undefined ? [] : [ending])].join('\n\n');
    return new ExploreError(
      text,
      bugs.map(({ faults }) => nameOfFault(faults[0]!)),
      bugs[0]!.result.failure!.error,
    );
  }

  *#runWithoutFaults(baseline: Baseline | undefined, problem: string): Trials<Baseline> {
    const result = yield { baseline, isExactlyOnce: this.#isExactlyOnce };
    if (result.failure === undefined) return result.seen;
    const heading = result.failure.type === 'stuck' ? 'The test cannot be explored.' : problem;
    throw new ExploreError(`${heading}\n${describeFailure(result)}`, [], result.failure.error);
  }

  #plan(baseline: Baseline): PlannedFault[] {
    const skipped: readonly string[] = this.#options.skip ?? [];
    const plan = planFaults(baseline, this.#isExactlyOnce);
    const leaveOut = (fault: string, reason: string) => {
      this.#notTried.push({ fault, reason });
      return [];
    };
    const only = this.#only;
    if (only !== undefined) return plan.get(only.kind)!.length > 0 ? [only] : leaveOut(nameOfFault(only), 'it cannot happen in this test');
    return [...plan].flatMap(([kind, faults]) => {
      if (skipped.includes(kind)) return leaveOut(kind, 'skipped');
      if (typeof faults === 'string') return leaveOut(kind, faults);
      return faults.flatMap((fault) => (skipped.includes(nameOfFault(fault)) ? leaveOut(nameOfFault(fault), 'skipped') : fault));
    });
  }

  /**
   * Tries one fault. If the test fails, three checks confirm the bug before it is reported. The test must also fail with long timeouts. It
   * must pass without the fault. It must fail again when the fault is repeated.
   */
  *#try(trial: Trial & { fault: PlannedFault; baseline: Baseline }): Trials<'survived' | 'failed' | { reason: string }> {
    const { fault, baseline } = trial;
    const notHappened = { reason: 'it did not happen in this run' };
    const quick = yield { ...trial, isQuick: true };
    if (quick.hasCrashed) this.#crashes.push(nameOfFault(fault));
    if (quick.failure === undefined) return quick.hasHappened ? 'survived' : notHappened;
    if (quick.failure.type === 'fault') return { reason: messageOf(quick.failure.error) };
    const bugOf = (result: RunResult): Bug => ({ type: classify(fault, result, baseline, this.#bugs), faults: [fault], result });
    const isKnown = ({ type }: Bug) => this.#bugs.find((bug) => bug.type === type)?.faults.push(fault) !== undefined;
    if (quick.hasHappened && quick.hasWaited && isKnown(bugOf(quick))) return 'failed';
    if (quick.hasHappened) this.#suspect = bugOf(quick);
    const full = quick.failure.type === 'stuck' ? quick : yield { ...trial, waitsInProduce: !quick.hasWaited };
    if (full.failure?.type === 'stuck') throw this.#errorOf([...this.#bugs, bugOf(full)], 'The remaining faults were not tried.');
    if (full.failure?.type === 'fault') return { reason: messageOf(full.failure.error) };
    if (full.failure === undefined && !full.hasHappened) return notHappened;
    if (full.failure === undefined)
      return quick.hasWaited && quick.failure.type === 'test' && !isTimeout(quick.failure.error)
        ? { reason: 'the test failed once, and passed when it was repeated' }
        : 'survived';
    yield* this.#runWithoutFaults(baseline, `The test has passed without faults, but now fails without them. ${repeatAdvice}`);
    if (!full.hasHappened) return { reason: 'the test failed before the fault happened' };
    // Repeat the failing run three times, because over many faults a flaky test is likely to fail twice in a row by chance. Repeat a run
    // that has timed out only once, because such a run is slow.
    for (let left = full.failure.type === 'test' && !isTimeout(full.failure.error) ? 3 : 1; left > 0; left--) {
      const again = yield { ...trial, isQuick: true, waitsInProduce: !quick.hasWaited };
      if (again.failure === undefined) return { reason: 'the test failed only in some of the runs with it' };
      if (again.failure.type === 'stuck') throw this.#errorOf([...this.#bugs, bugOf(again)], 'The remaining faults were not tried.');
    }
    if (!isKnown(bugOf(full))) this.#bugs.push(bugOf(full));
    return 'failed';
  }
}

const repeatAdvice =
  'Create all its state within the test, start the service within it too, and use waits of the cluster instead of pauses.';

function isTimeout(error: unknown): boolean {
  return /^Timeout/.test(String((error as Error | undefined)?.name));
}
