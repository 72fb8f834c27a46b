/** The data that passes between the search and a run. */
import type { PlacedRecords, ReadRecord } from '#embed/explorer-interface.ts';
import type { Failure, StoryLine } from './story.ts';
import type { Trace } from './trace.ts';

/** A record that the test has produced. */
export interface Input {
  readonly topic: string;
  /** As `topic-partition`. */
  readonly partition: string;
  readonly record: PlacedRecords['records'][number];
}

/** The observations of one run. A run without faults gives the baseline, which determines the faults and the timeouts. */
export interface Observation {
  readonly inputs: readonly Input[];
  readonly trace: Pick<
    Trace,
    | 'committedAt'
    | 'deliveries'
    | 'events'
    | 'writes'
    | 'stored'
    | 'positions'
    | 'reactionMs'
    | 'groups'
    | 'steps'
    | 'pollsDatabase'
    | 'usesStreams'
  >;
  /** The records in each topic at the end. Only a run without faults has them. */
  readonly contents: ReadonlyMap<string, readonly ReadRecord[]>;
  /** The groups that have ended together with the services. */
  readonly groups: readonly string[];
  /** The groups without lag after the services have stopped. Only their lag can show a fault. */
  readonly committing: readonly string[];
  /** The output topics that a consumer reads which may belong to the test. */
  readonly readByTest: readonly string[];
  /** The number of calls to the database after the test had ended. */
  readonly lateCalls: number;
  /** The number of records that the services had written to each topic when the test wrote more input, by the number of earlier inputs. */
  readonly writtenBefore: ReadonlyMap<number, ReadonlyMap<string, number>>;
  /** The partitions that the services have never caught up with. */
  readonly behind: readonly string[];
  readonly compactedTopics: readonly string[];
  readonly services: 'none' | 'listeners' | 'stoppable' | 'killable';
  /** `unknown`: the test has given the explorer no database. */
  readonly database: 'unknown' | 'unused' | 'used';
  /** The number of groups that are consuming at the end of the run. Counts only the groups that have records to read. */
  readonly readers: number;
  /** Whether the services commit their offsets right after processing records. If so, a commit shows that they are done. */
  readonly commitsPromptly: boolean;
  /** How long the test went on after the last delivery and after its last wait could end. It may have polled for work without requests. */
  readonly silentMs: number;
  /** The time until the services first fetched or wrote, and the rest of the test's time. */
  readonly startMs: number;
  readonly workMs: number;
  /** See `Story.errors`. */
  readonly errors: ReadonlyMap<string, string>;
}

/**
 * When the test has ended, and so what its assertions have judged. Only with `recovered` does a pass count.
 * - `no-fault`: the fault has never happened.
 * - `early`: the test has not waited until the fault was over and the services were idle.
 * - `behind`: the test has waited, but a group of the services still had records to fetch, to handle or to commit.
 * - `recovered`: the fault was over, and the services had handled all records again.
 */
export type Ending = 'no-fault' | 'early' | 'behind' | 'recovered';

export interface RunResult {
  /** Undefined if the test has passed. */
  readonly failure?: Failure | undefined;
  readonly ending: Ending;
  readonly hasRestarted: boolean;
  /** The partitions in which the services were behind when the test ended. */
  readonly behind: readonly string[];
  /** A topic of `readByTest` with repeats or other differences that `records` would have hidden. */
  readonly unfiltered?: string | undefined;
  readonly story: readonly StoryLine[];
  /** See `Story.remarks`. */
  readonly remarks: readonly string[];
  /** The errors that the services printed until the test ended, unless they also do so without faults. */
  readonly errors: readonly string[];
  readonly seen: Observation;
}
