/** Decides which runs of a test to execute, and what their results mean. This module does no I/O. */
import { type Exploration, ExploreError, type ExploreOptions } from './api.ts';
import { diagnoseRepeat, diagnoseStandstill, diagnoses, findEvidence } from './evidence.ts';
import { nameOfFault, type PlannedFault } from './fault-name.ts';
import { faults } from './faults.ts';
import type { Observation, RunResult } from './observation.ts';
import { Planner } from './plan.ts';
import { type Bug, describeBugs, describeErrors, describeFailure, summarize, summarizeOthers, type Tally } from './report.ts';
import type { Trial } from './run.ts';
import { firstLineOf, isTimeout, messageOf } from './story.ts';
import type { Wording } from './wording.ts';

/** A generator that yields the options for each run of the test, and receives the result of that run. */
export type Trials<Result> = Generator<Trial, Result, RunResult>;

type FaultTrial = Trial & { readonly fault: PlannedFault; readonly baseline: Observation };
type Outcome = 'survived' | 'failed' | { readonly notTried: string };

export class Search {
  readonly #options: ExploreOptions;
  readonly #wording: Wording;
  readonly #planner: Planner;
  readonly #isExactlyOnce: boolean;
  readonly #bugs: Bug[] = [];
  readonly #tally = { survived: [] as string[], notTried: [] as Tally['notTried'][number][], crashes: new Set<string>() };
  /** A failure that is not confirmed yet. */
  #suspect: Bug | undefined;
  #total = 0;

  /** @throws OptionError */
  constructor(options: ExploreOptions, wording: Wording) {
    this.#options = options;
    this.#wording = wording;
    this.#planner = new Planner(options, wording);
    this.#isExactlyOnce = options.guarantee === 'exactly-once';
  }

  /** @throws ExploreError, OptionError */
  *trials(): Trials<Exploration> {
    const { repeatAdvice } = this.#wording;
    const { seen: first } = yield* this.#runWithoutFaults(undefined, 'fails without faults, so nothing was explored.');
    // Run the test a second time without faults, to check that it is repeatable. Otherwise, it would fail in every later run, and the
    // faults would be blamed.
    const { seen: second, hasWaited } = yield* this.#runWithoutFaults(
      first,
      `passes once, but fails when it runs again without faults. ${repeatAdvice}`,
    );
    const baseline = { ...second, startMs: Math.max(first.startMs, second.startMs), workMs: Math.max(first.workMs, second.workMs) };
    const plan = this.#planner.plan(baseline);
    const { survived, notTried } = this.#tally;
    notTried.push(...plan.notTried);
    this.#total = plan.faults.length;
    for (const [done, fault] of plan.faults.entries()) {
      const name = nameOfFault(fault);
      this.#options.onProgress?.({ fault: name, done, total: this.#total });
      const hasKindFailed = this.#bugs.some(({ faults }) => faults.some(({ kind }) => kind === fault.kind));
      const outcome = hasKindFailed
        ? { notTried: 'fix the bug of their kind first' }
        : yield* this.#try({ fault, baseline, isExactlyOnce: this.#isExactlyOnce, waitsInProduce: !hasWaited });
      this.#suspect = undefined;
      if (outcome === 'survived') survived.push(name);
      else if (outcome !== 'failed') notTried.push({ fault: name, reason: outcome.notTried });
    }
    if (this.#bugs.length > 0) throw this.#errorOf(this.#bugs, summarizeOthers(this.#tally));
    const summary = summarize(this.#tally, this.#wording);
    if (survived.length === 0) throw new ExploreError(summary);
    return { survived, notTried, summary };
  }

  /** Creates the error for a search that has to end early. The error lists the known and suspected bugs. */
  interrupt(reason: string): ExploreError {
    const bugs = [...this.#bugs, ...(this.#suspect === undefined ? [] : [this.#suspect])];
    if (bugs.length > 0)
      return this.#errorOf(bugs, `${this.#suspect === undefined ? '' : 'The last failure was seen only once. '}${reason}`);
    return new ExploreError(`${reason} So far, the test has survived ${this.#tally.survived.length} of ${this.#total || 'its'} faults.`);
  }

  /** Tries one fault with short timeouts. A new failure must also show with long timeouts, and must then be confirmed. */
  *#try(trial: FaultTrial): Trials<Outcome> {
    const quick = yield* this.#run({ ...trial, isQuick: true });
    const suspicion = judge(trial, quick);
    if (quick.failure === undefined || quick.failure.type === 'fault') return suspicion;
    if (suspicion === 'failed') {
      if (this.#addToKnownBug(trial, quick)) return 'failed';
      this.#suspect = bugOf(trial, quick);
    }
    const patient = { ...trial, waitsInProduce: trial.waitsInProduce || !quick.hasWaited };
    const full = yield* this.#run(patient);
    const outcome = judge(trial, full);
    if (outcome === 'failed') return yield* this.#confirm(patient, full);
    const isFlaky = outcome === 'survived' && suspicion === 'failed' && isAssertion(quick);
    return isFlaky ? { notTried: 'the test failed once, and passed when it was repeated' } : outcome;
  }

  /** Reports a failure only if the test still passes without the fault, and fails each time with it. */
  *#confirm(trial: FaultTrial, result: RunResult): Trials<Outcome> {
    yield* this.#runWithoutFaults(trial.baseline, `has passed without faults, but now fails without them. ${this.#wording.repeatAdvice}`);
    // Repeat three times, because over many faults a flaky test is likely to fail twice in a row by chance. Repeat a run that has timed out
    // only once, because such a run is slow.
    for (let left = isAssertion(result) ? 3 : 1; left > 0; left--) {
      const again = yield* this.#run({ ...trial, isQuick: true });
      if (again.failure === undefined) return { notTried: 'the test failed only in some of the runs with it' };
    }
    if (!this.#addToKnownBug(trial, result)) this.#bugs.push(bugOf(trial, result));
    return 'failed';
  }

  /** @throws ExploreError if a service is stuck, because it would disturb all later runs */
  *#run(trial: FaultTrial): Trials<RunResult> {
    const result = yield trial;
    if (result.seen.crashes > 0) this.#tally.crashes.add(nameOfFault(trial.fault));
    if (result.failure?.type !== 'stuck') return result;
    throw this.#errorOf([...this.#bugs, bugOf(trial, result)], 'The remaining faults were not tried.');
  }

  *#runWithoutFaults(baseline: Observation | undefined, problem: string): Trials<RunResult> {
    const result = yield { baseline, isExactlyOnce: this.#isExactlyOnce };
    if (result.failure === undefined) return result;
    const heading = `The ${this.#wording.subject} ${result.failure.type === 'stuck' ? 'cannot be explored.' : problem}`;
    throw new ExploreError([heading, describeFailure(result), ...describeErrors(result)].join('\n'), [], result.failure.error);
  }

  /** Most faults have several effects. So a known bug explains a failure if its trigger has also occurred. @returns whether one does */
  #addToKnownBug(trial: FaultTrial, result: RunResult): boolean {
    const evidence = findEvidence(result, trial.baseline);
    const { diagnosis } = bugOf(trial, result);
    const explains = (known: Bug) => {
      if (known.diagnosis === diagnoses.repeat) return trial.fault.kind === 'duplicate' || diagnoseRepeat(evidence) !== undefined;
      if (known.faults[0]!.kind === 'restart' && evidence.hasRestarted) return true;
      return diagnosis === undefined
        ? messageOf(known.result.failure!.error) === messageOf(result.failure!.error)
        : known.diagnosis === diagnosis;
    };
    return this.#bugs.find(explains)?.faults.push(trial.fault) !== undefined;
  }

  #errorOf(bugs: readonly Bug[], ending: string): ExploreError {
    const text = [describeBugs(bugs, this.#wording, this.#isExactlyOnce), ending].filter(Boolean).join('\n\n');
    return new ExploreError(
      text,
      bugs.map(({ faults }) => nameOfFault(faults[0]!)),
      bugs[0]!.result.failure!.error,
    );
  }
}

/** Tells what a single run shows. */
function judge({ fault, baseline }: FaultTrial, result: RunResult): Outcome {
  const { failure, hasHappened, hasWaited } = result;
  if (failure === undefined) return hasHappened ? 'survived' : { notTried: 'it did not happen in this run' };
  if (failure.type === 'fault') return { notTried: firstLineOf(failure.error) };
  if (!hasHappened) return { notTried: `the test failed before the fault happened: ${firstLineOf(failure.error)}` };
  // The service may have passed the error on to its caller, as an HTTP API should.
  if (failure.type === 'test' && !hasWaited)
    return { notTried: `the test failed during the fault; it should repeat a failed call, and wait with the cluster's methods` };
  const excuse = faults[fault.kind].excuse?.(findEvidence(result, baseline));
  return excuse === undefined ? 'failed' : { notTried: excuse };
}

function bugOf({ fault, baseline }: FaultTrial, result: RunResult): Bug {
  const evidence = findEvidence(result, baseline);
  const { diagnosis } = faults[fault.kind];
  const diagnose = () => {
    if (evidence.failure.type === 'stuck') return diagnoses.stuck;
    if (typeof diagnosis === 'string') return diagnosis;
    return diagnoseStandstill(evidence) ?? (evidence.failure.type === 'test' ? diagnosis(evidence) : undefined);
  };
  return { diagnosis: diagnose(), faults: [fault], result };
}

function isAssertion({ failure }: RunResult): boolean {
  return failure?.type === 'test' && !isTimeout(failure);
}
