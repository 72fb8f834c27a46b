/** Decides which runs of a test to execute, and what their results mean. This module does no I/O. */

import { type Exploration, ExploreError, type ExploreOptions } from '../api.ts';
import { advice } from '../faults/advice.ts';
import { nameOfFault, type PlannedFault } from '../faults/fault-name.ts';
import { faults } from '../faults/fault-table.ts';
import { deliveriesToServices, repeatsInput } from '../faults/targets.ts';
import { findHistory } from '../observe/history.ts';
import type { Observation, RunResult } from '../observe/observation.ts';
import { firstLineOf, isTimeout, messageOf } from '../observe/story.ts';
import { topicOf } from '../observe/trace.ts';
import type { Trial } from '../run/run.ts';
import type { Wording } from '../wording.ts';
import { Planner } from './plan.ts';
import {
  type Bug,
  describeBugs,
  describeErrors,
  describeFailure,
  joinRemedy,
  summarize,
  summarizeOthers,
  type Tally,
} from './report-bugs.ts';

/** A generator that yields the options for each run of the test, and receives the result of that run. */
export type Trials<Result> = Generator<Trial, Result, RunResult>;

type FaultTrial = Trial & { readonly fault: PlannedFault; readonly baseline: Observation };
/** What one run shows. Only {@link judge} creates it. */
type Verdict =
  | { readonly type: 'passed'; readonly remarks: readonly string[] }
  | { readonly type: 'failed' }
  | { readonly type: 'not-judged'; readonly reason: string };

/** A bug that is reported only if it is confirmed. */
interface Suspect extends Bug {
  readonly trial: FaultTrial;
  /** The faults of the same kinds, which get no run unless the suspicion is dropped. */
  readonly postponed: PlannedFault[];
  /** How many runs had passed before. */
  readonly passes: number;
  isConfirmed: boolean;
}

export class Search {
  /** How many of the planned faults are done. */
  progress = { done: 0, total: 0 };
  readonly #options: ExploreOptions;
  readonly #wording: Wording;
  readonly #planner: Planner;
  readonly #isExactlyOnce: boolean;
  readonly #passed = new Map<string, readonly string[]>();
  readonly #notJudged: Tally['notJudged'][number][] = [];
  #bugs: Suspect[] = [];
  #passes = 0;

  /** @throws OptionError */
  constructor(options: ExploreOptions, wording: Wording) {
    this.#options = options;
    this.#wording = wording;
    this.#planner = new Planner(options, wording);
    this.#isExactlyOnce = options.guarantee === 'exactly-once';
  }

  /** @throws ExploreError, OptionError */
  *trials(): Trials<Exploration> {
    const { seen: first } = yield* this.#runWithoutFaults(undefined, 'fails without faults, so nothing was explored.');
    // Run the test a second time without faults, to check that it is repeatable. Only this run sets the timeouts, because the first one is
    // cold.
    const problem = `passes once, but fails when it runs again without faults. ${this.#wording.repeatAdvice}`;
    const { seen: baseline, ending } = yield* this.#runWithoutFaults(first, problem);
    const plan = this.#planner.plan(baseline);
    this.progress = { done: 0, total: plan.faults.length };
    for (let pending = plan.faults; pending.length > 0; pending = yield* this.#confirmBugs()) {
      for (const [index, fault] of pending.entries()) {
        this.progress = { done: plan.faults.length - pending.length + index, total: plan.faults.length };
        this.#options.onProgress?.({ fault: nameOfFault(fault), ...this.progress });
        yield* this.#try({ fault, baseline, isExactlyOnce: this.#isExactlyOnce, waitsInProduce: ending === 'early' });
      }
    }
    const gap = { reason: 'a fault of its kind has failed', remedy: 'fix the bug first' };
    const notTried = [
      ...this.#bugs.flatMap((bug) => bug.postponed).map((fault) => ({ fault: nameOfFault(fault), ...gap })),
      ...plan.notTried,
    ];
    const tally = { passed: this.#passed, notJudged: this.#notJudged, notTried, repeatsInput: repeatsInput(baseline) };
    if (this.#bugs.length > 0) throw this.#errorOf(this.#bugs, summarizeOthers(tally, this.#wording));
    const summary = summarize(tally, this.#wording);
    if (this.#passed.size === 0) throw new ExploreError('not-judged', summary);
    return { survived: [...this.#passed.keys()], notJudged: this.#notJudged, notTried: notTried.map(joinRemedy), summary };
  }

  /** Creates the error for a search that has to end early. The error lists the known and suspected bugs. */
  interrupt(reason: string): ExploreError {
    const doubt = this.#bugs.every(({ isConfirmed }) => isConfirmed) ? '' : 'There was no time to confirm each failure by repeating it. ';
    if (this.#bugs.length > 0) return this.#errorOf(this.#bugs, doubt + reason);
    const soFar = `So far, the test has passed with ${this.#passed.size} of ${this.progress.total || 'its'} faults.`;
    return new ExploreError('not-judged', `${reason} ${soFar}`);
  }

  /** Tries one fault with short timeouts. A new failure must also show with long timeouts. */
  *#try(trial: FaultTrial): Trials<void> {
    const ofKind = this.#bugs.find((bug) => bug.faults.some(({ kind }) => kind === trial.fault.kind));
    if (ofKind !== undefined) return void ofKind.postponed.push(trial.fault);
    const quick = yield* this.#run({ ...trial, isQuick: true });
    const suspicion = judge(trial, quick, this.#wording);
    if (quick.failure === undefined ? quick.behind.length === 0 : quick.failure.type === 'fault') return this.#count(trial, suspicion);
    if (suspicion.type === 'failed' && isAssertion(quick) && quick.behind.length === 0 && this.#addToKnownBug(trial, quick)) return;
    const known = this.#bugs;
    // Suspect the bug already, in case the search is interrupted.
    if (suspicion.type === 'failed') this.#bugs = [...known, this.#suspect(trial, quick)];
    const patient = { ...trial, waitsInProduce: trial.waitsInProduce || quick.ending === 'early' };
    const full = yield* this.#run(patient, known);
    this.#bugs = known;
    const verdict = judge(trial, full, this.#wording);
    const isFlaky = verdict.type === 'passed' && suspicion.type === 'failed' && isAssertion(quick) && quick.behind.length === 0;
    this.#count(trial, isFlaky ? notJudged('the test failed once, and passed when it was repeated') : verdict);
    if (verdict.type === 'failed' && !this.#addToKnownBug(trial, full)) this.#bugs.push(this.#suspect(patient, full));
  }

  #count({ fault }: FaultTrial, verdict: Verdict): void {
    if (verdict.type === 'passed') this.#passed.set(nameOfFault(fault), verdict.remarks);
    if (verdict.type === 'not-judged') this.#notJudged.push({ fault: nameOfFault(fault), reason: verdict.reason });
  }

  #suspect(trial: FaultTrial, result: RunResult): Suspect {
    return { ...bugOf(trial, result), trial, postponed: [], passes: this.#passes, isConfirmed: false };
  }

  /** Drops the suspected bugs that do not show again. @returns the faults that these bugs had seemed to explain */
  *#confirmBugs(): Trials<PlannedFault[]> {
    const unexplained: PlannedFault[] = [];
    this.progress = { ...this.progress, done: this.progress.total };
    for (const bug of this.#bugs.filter(({ isConfirmed }) => !isConfirmed)) {
      bug.isConfirmed = yield* this.#showsAgain(bug);
      if (bug.isConfirmed) continue;
      this.#bugs = this.#bugs.filter((other) => other !== bug);
      this.#count(bug.trial, notJudged('the test failed only in some of the runs with it'));
      unexplained.push(...bug.faults.slice(1), ...bug.postponed);
    }
    return unexplained;
  }

  /** Whether the test fails each time with the fault. @throws ExploreError if it now fails without the fault too */
  *#showsAgain({ trial, result, passes }: Suspect): Trials<boolean> {
    // A later run that has passed shows just as well that the test keeps no state.
    const problem = `has passed without faults, but now fails without them. ${this.#wording.repeatAdvice}`;
    if (this.#passes === passes) yield* this.#runWithoutFaults(trial.baseline, problem);
    // Repeat twice, because over many faults a flaky test is likely to fail twice in a row by chance. Repeat a run that has timed out only
    // once, because such a run is slow.
    for (let left = isAssertion(result) ? 2 : 1; left > 0; left--)
      if (judge(trial, yield* this.#run({ ...trial, isQuick: true }), this.#wording).type !== 'failed') return false;
    return true;
  }

  /** @throws ExploreError if a service is stuck, because it would disturb all later runs */
  *#run(trial: FaultTrial, known = this.#bugs): Trials<RunResult> {
    const result = yield trial;
    if (result.failure === undefined) this.#passes++;
    if (result.failure?.type === 'undead') throw this.interrupt(firstLineOf(result.failure.error));
    if (result.failure?.type !== 'stuck') return result;
    throw this.#errorOf([...known, bugOf(trial, result)], 'The remaining faults were not tried.');
  }

  *#runWithoutFaults(baseline: Observation | undefined, problem: string): Trials<RunResult> {
    const result = yield { baseline, isExactlyOnce: this.#isExactlyOnce };
    const { failure } = result;
    if (failure === undefined) {
      this.#passes++;
      return result;
    }
    const heading = `The ${this.#wording.subject} ${failure.type === 'stuck' || failure.type === 'undead' ? 'cannot be explored.' : problem}`;
    const verdict = baseline === undefined && failure.type !== 'stuck' ? 'fails-without-faults' : 'not-judged';
    throw new ExploreError(verdict, [heading, describeFailure(result), ...describeErrors(result)].join('\n'), { cause: failure.error });
  }

  /** Most faults have several effects. So a known bug explains a failure if its trigger has also occurred. @returns whether one does */
  #addToKnownBug(trial: FaultTrial, result: RunResult): boolean {
    const bug = bugOf(trial, result);
    const explains = (known: Bug) => {
      if (known.advice === advice.repeat) return trial.fault.kind === 'duplicate' || bug.history.fate === 'repeated';
      if (known.faults[0]!.kind === 'restart' && result.hasRestarted) return true;
      return bug.advice === undefined
        ? messageOf(known.result.failure!.error) === messageOf(result.failure!.error)
        : known.advice === bug.advice;
    };
    return this.#bugs.find(explains)?.faults.push(trial.fault) !== undefined;
  }

  #errorOf(bugs: readonly Bug[], ending: string): ExploreError {
    const text = [describeBugs(bugs, this.#wording, this.#isExactlyOnce), ending].filter(Boolean).join('\n\n');
    const found = bugs.map((bug) => nameOfFault(bug.faults[0]!));
    return new ExploreError('bug', text, { faults: found, cause: bugs[0]!.result.failure!.error });
  }
}

function judge({ fault, baseline }: FaultTrial, result: RunResult, wording: Wording): Verdict {
  const { failure, ending } = result;
  if (baseline.inputs.length > 0 && result.seen.inputs.length > baseline.inputs.length)
    return notJudged('the test has written more input than without faults; perhaps an earlier run of it had not ended');
  if (failure === undefined) return judgePassed(result, adviseWait(baseline, wording, result));
  if (failure.type === 'fault') return notJudged(firstLineOf(failure.error));
  if (ending === 'no-fault') return notJudged(`the test failed before the fault happened: ${firstLineOf(failure.error)}`);
  // The service may have passed the error on to its caller, as an HTTP API should.
  if (failure.type === 'test' && ending === 'early')
    return notJudged(
      `the test failed before explore had seen the service recover; if it calls the service, it should repeat a failed call${adviseWait(baseline, wording, result)}`,
    );
  // A later stage may take any time, such as the consumer of a retry topic.
  if (isAssertion(result) && result.behind.some((partition) => baseline.trace.stored.has(topicOf(partition))))
    return notJudged(`the test failed while the service was still at work${adviseWait(baseline, wording, result)}`);
  if (result.unfiltered !== undefined && wording.read !== undefined) {
    const remedy = `read with ${wording.read.replace('TOPIC', result.unfiltered)}`;
    return notJudged(`the test failed, but a consumer of ${result.unfiltered} may be its own, and has got allowed repeats; ${remedy}`);
  }
  const excuse = faults[fault.kind].excuse?.(result, baseline);
  return excuse === undefined ? { type: 'failed' } : notJudged(excuse);
}

function judgePassed({ ending, behind, remarks }: RunResult, wait: string): Verdict {
  switch (ending) {
    case 'recovered':
      return { type: 'passed', remarks };
    case 'no-fault':
      return notJudged('it did not happen in this run');
    case 'behind':
      return notJudged(`the service was still at work when the test ended${behind.length > 0 ? wait : ''}`);
    case 'early':
      return notJudged(`the test ended before the service had recovered${wait}`);
  }
}

/** Returns the line that makes a test wait for its services, as the end of a reason. Empty for the command, which waits by itself. */
function adviseWait(baseline: Observation, { wait, read }: Wording, { ending, behind }: RunResult): string {
  const { trace } = baseline;
  const partitions = [...(ending === 'behind' ? behind : []), ...deliveriesToServices(baseline).map(({ partition }) => partition)];
  const [topic] = [...partitions.map(topicOf), ...trace.stored.keys()];
  const groups = [...trace.groups].filter(
    ([group, topics]) => trace.committedAt > 0 && baseline.groups.includes(group) && topics.has(topic!),
  );
  const lines = groups.length === 0 ? [read?.replace('TOPIC', topic!)] : groups.map(([group]) => wait?.replace('GROUP', group));
  return lines[0] === undefined ? '' : `; after its writes have succeeded, add: ${lines.join(' and ')}`;
}

function notJudged(reason: string): Verdict {
  return { type: 'not-judged', reason };
}

function bugOf({ fault, baseline }: FaultTrial, result: RunResult): Bug {
  const history = findHistory(result, baseline);
  const [{ type }, { fate }, ofFault] = [result.failure!, history, faults[fault.kind].advice];
  const advise = () => {
    if (type === 'stuck') return advice.stuck;
    if (typeof ofFault === 'string') return ofFault;
    if (fate === 'looping' || type === 'crash') return fate === 'looping' ? advice.looping : undefined;
    return fate === 'stalled' || type === 'stopped' ? advice.stalled : fate && ofFault[fate];
  };
  return { history, advice: advise(), faults: [fault], result };
}

function isAssertion({ failure }: RunResult): boolean {
  return failure?.type === 'test' && !isTimeout(failure);
}
