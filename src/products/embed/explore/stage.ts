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
  /** The number of groups that consume at the end. */
  readonly groups: number;
  /** Whether the services commit right after their work. If so, a commit shows that they are done. */
  readonly commitsPromptly: boolean;
  readonly durationMs: number;
}

/** The interface through which a fault controls its run. */
export interface Stage {
  readonly cluster: DirectCluster;
  readonly trace: Trace;
  readonly baseline: Baseline;
  /** How long the services must be inactive before they count as done. Used if no commit shows that they are done. */
  readonly quietMs: number;
  readonly isTestWaiting: boolean;
  /**
   * Runs the script of the fault. While the script runs, the test's calls that wait for the cluster neither return nor time out. The
   * promise never rejects.
   */
  play(script: () => Promise<unknown>): Promise<void>;
  /**
   * Notes that the fault has happened. @param text the line about the fault in the step-by-step report. Text that starts with a comma
   * continues the previous line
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

/** The points at which a fault can act. */
export interface FaultHooks {
  /** Replaces the normal write of the test's records. @param before how many records the test has already written to this topic */
  produce?(input: PlacedRecords, before: number): Promise<ProducedRecord[]>;
  /** Called before a consumer gets records. */
  deliver?(delivery: Delivery): Promise<'withhold' | undefined>;
  /** Called before the broker handles a commit. */
  commit?(commits: readonly Commit[]): Promise<unknown> | undefined;
  /** Called with the result of a commit. */
  committed?(commits: readonly Commit[], error: string | undefined): void;
  /** Handles a Produce request instead of the broker, unless it returns undefined. */
  write?(writes: readonly Write[], received: InterceptedRequest): Outcome | undefined;
  /** Hides what a correct service does differently because of the fault. */
  show?(records: readonly ReadRecord[], expected: readonly string[]): ReadRecord[];
}
