/** The definition of a fault, and its interface to a run. */
import type { InterceptedRequest, Outcome } from '#broker';
import type { DirectCluster, PlacedRecords, ProducedRecord, ReadRecord } from '#embed/explorer-interface.ts';
import type { FaultKind } from '../api.ts';
import type { Fate } from '../observe/history.ts';
import type { Observation, RunResult } from '../observe/observation.ts';
import type { Progress } from '../observe/progress.ts';
import type { Identify } from '../observe/repeats.ts';
import type { Story } from '../observe/story.ts';
import type { Commit, Delivery, Step, Trace, Write } from '../observe/trace.ts';
import type { Database } from '../services/database.ts';
import type { Supervisor } from '../services/supervisor.ts';
import type { Wording } from '../wording.ts';
import type { Gap, Place, Target } from './targets.ts';

/** One kind of fault. */
export interface FaultDefinition {
  /** The text that follows "fails if" in a report. */
  readonly condition: string;
  readonly target: Target;
  /** Chooses the places at which to try the fault. No places mean that it does not apply. */
  plan(test: PlanContext): readonly Place[] | Gap;
  /** Returns what the user must know before the fault may be tried, as the text after "if". Undefined if the fault needs no consent. */
  consent?(baseline: Observation): string | undefined;
  /** Another kind whose consent covers this one too. */
  readonly consentOf?: FaultKind;
  inject(stage: Stage, place: string, at: number): FaultHooks;
  /** Returns why a failure of the test is no evidence of a bug, if a correct service can cause it too. */
  excuse?(result: RunResult, baseline: Observation): string | undefined;
  /** The remedy for a failed test. It may depend on the history of the record that the fault hit. */
  readonly advice: string | Partial<Record<Fate, string>>;
}

export interface PlanContext {
  readonly baseline: Observation;
  /** The places of the fault's target that are worth a run. There is at least one. */
  readonly places: readonly Place[];
  readonly isExactlyOnce: boolean;
  /** Whether the user has allowed a fault of this kind. */
  includes(kind: FaultKind): boolean;
  readonly wording: Wording;
}

/** The state of a fault in its run: it waits for its place, passes through states of its own, and ends. */
export type Phase<Own extends string> = 'armed' | Own | 'over';

/** The parts of a run that a fault can use. */
export interface Stage {
  readonly cluster: DirectCluster;
  readonly baseline: Observation;
  readonly trace: Trace;
  readonly story: Story;
  readonly progress: Progress;
  readonly supervisor: Supervisor;
  readonly database: Database;
  /** Writes input records. @param author for the story. Default: the test */
  write(input: PlacedRecords, author?: string): Promise<ProducedRecord[]>;
}

/** Callbacks through which an injected fault can interfere with a run. */
export interface FaultHooks {
  /**
   * Called instead of the normal code that writes the test's records.
   * @param before number of records that the test has already written to this topic
   */
  produce?(input: PlacedRecords, before: number): Promise<ProducedRecord[]>;
  /** Called for each request. The broker handles the request when the result has settled. */
  request?(received: InterceptedRequest): Promise<unknown> | undefined;
  /** Called before a consumer gets records. */
  deliver?(delivery: Delivery, received: InterceptedRequest): Promise<'withhold' | undefined>;
  /** Called before the broker handles a commit. */
  commit?(commits: readonly Commit[]): Promise<unknown> | undefined;
  /** Called with the result of a commit. */
  committed?(commits: readonly Commit[], error: string | undefined): void;
  /** Called before a write, or a call to the database. The step waits for the result, and never arrives after 'close'. */
  step?(step: Step): Promise<'close' | undefined> | undefined;
  /** Intercepts a Produce request. Returns undefined to let the broker handle the request. */
  write?(writes: readonly Write[], received: InterceptedRequest): Outcome | undefined;
  /** Returns the records that the test sees. Hides the differences that the fault causes even in a correct service. */
  show?(records: readonly ReadRecord[], expected: readonly string[], identify: Identify): ReadRecord[];
  /** Called after the services have stopped. Undoes what a reset of the cluster would keep. */
  undo?(): Promise<void>;
}
