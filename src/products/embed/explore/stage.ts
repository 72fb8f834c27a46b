import type { InterceptedRequest, Outcome } from '#broker';
import type { DirectCluster } from '../direct-cluster.ts';
import type { PlacedRecords, ProducedRecord } from '../produce-records.ts';
import type { ReadRecord } from '../record.ts';
import type { Commit, Delivery, Trace, Write } from './trace.ts';

/** The observations from the runs without faults. They decide which faults exist, and how long the other runs wait. */
export interface Baseline {
  /** The partition of each record that the test has produced, by topic. */
  readonly inputs: ReadonlyMap<string, readonly string[]>;
  readonly trace: Pick<Trace, 'committedAt' | 'deliveries' | 'writes' | 'written' | 'positions' | 'reactionMs'>;
  /** The keys and values in each topic at the end. */
  readonly contents: ReadonlyMap<string, readonly string[]>;
  /** For each call of `produce`: the number of records that the services had written to each topic by then. */
  readonly steps: readonly ReadonlyMap<string, number>[];
  readonly compactedTopics: readonly string[];
  readonly services: 'none' | 'stoppable' | 'killable';
  /** The number of groups that are consuming at the end of the run. */
  readonly groups: number;
  /** Whether the services commit their offsets right after processing records. If so, a commit shows that they are done. */
  readonly commitsPromptly: boolean;
  readonly durationMs: number;
}

/** The interface through which a fault controls its run. */
export interface Stage {
  readonly cluster: DirectCluster;
  readonly trace: Trace;
  readonly baseline: Baseline;
  /**
   * The services count as done after they have been inactive for this time. This applies only if their offset commits do not show that they
   * are done.
   */
  readonly quietMs: number;
  readonly isTestWaiting: boolean;
  /**
   * Runs the script of the fault. In the meantime, the test's waiting calls are suspended: they neither return nor time out. The promise
   * never rejects.
   */
  play(script: () => Promise<unknown>): Promise<void>;
  /**
   * Records that the fault has happened.
   * @param text describes the fault in the step-by-step report. If the text starts with a comma, it is appended to the previous line
   */
  happen(text: string): void;
  /** Waits for a condition, but no longer than `maxMs`. @returns whether it holds */
  until(condition: () => boolean | Promise<boolean>, maxMs: number): Promise<boolean>;
  /** Waits until the services have handled all their records, as far as the brokers can tell. */
  untilIdle(): Promise<void>;
  /**
   * Removes the members that own a partition from their groups, as the coordinator does when a session expires. @returns false if no member
   * owns it
   */
  expireSessions(partition: string): Promise<boolean>;
  /** Waits until the services consume again. If they do not, the run fails. */
  untilBack(): Promise<void>;
  /** Stops the services, starts them again, and waits until they consume. @param afterStop called in between */
  restart(how?: 'stop' | 'kill', afterStop?: () => void): Promise<void>;
  /** Writes input records. */
  write(input: PlacedRecords): Promise<ProducedRecord[]>;
}

/** Callbacks through which an injected fault can interfere with a run. */
export interface FaultHooks {
  /**
   * Called instead of the normal code that writes the test's records.
   * @param before number of records that the test has already written to this topic
   */
  produce?(input: PlacedRecords, before: number): Promise<ProducedRecord[]>;
  /** Called before a consumer gets records. */
  deliver?(delivery: Delivery): Promise<'withhold' | undefined>;
  /** Called before the broker handles a commit. */
  commit?(commits: readonly Commit[]): Promise<unknown> | undefined;
  /** Called with the result of a commit. */
  committed?(commits: readonly Commit[], error: string | undefined): void;
  /** Intercepts a Produce request. Returns undefined to let the broker handle the request. */
  write?(writes: readonly Write[], received: InterceptedRequest): Outcome | undefined;
  /** Returns the records that the test sees. Hides the differences that the fault causes even in a correct service. */
  show?(records: readonly ReadRecord[], expected: readonly string[]): ReadRecord[];
}
