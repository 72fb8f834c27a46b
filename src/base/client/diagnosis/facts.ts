import type { GroupHistory } from '#protocol/extensions/group-history.ts';
import { hasWaitingRecords, type Lag } from '../groups/lag.ts';
import type { Shortening } from '../requests/log-dirs.ts';
import type { DescribedTransaction } from '../transactions/describe-transactions.ts';
import type { OpenTransaction } from '../transactions/open-transactions.ts';

/** The causes of lag. Causes that the cluster knows for certain come before inferred causes. */
export const causeNames = [
  'offline-partition',
  'retention',
  'open-transaction',
  'blocked-rebalance',
  'unassigned',
  'stuck',
  'rebalancing',
  'no-members',
  'throttled',
  'never-committed',
  'not-fetched',
  'slow-or-hung',
  'no-commits',
  'no-progress',
  'hot-partition',
  'slow',
  'catching-up',
  'unknown',
  'not-subscribed',
  'different-subscriptions',
] as const;

/** One answer to the question why a group is behind. */
export interface LagCause {
  readonly cause: (typeof causeNames)[number];
  /** Severity of the cause. A `problem` needs action, and a `note` does not need action yet. */
  readonly level: 'problem' | 'note';
  readonly title: string;
  /** What was observed, with its numbers. */
  readonly evidence: string;
  readonly nextStep: string;
  /** The partition that is affected most, and the offset at which the group waits. */
  readonly topic?: string;
  readonly partition?: number;
  readonly offset?: bigint;
  readonly transactionalId?: string;
}

/** Whether a group is behind, and why. */
export interface Verdict {
  /**
   * True if records have waited for too long, cannot be read, or are being lost. This flag alone decides whether a group appears in any
   * list of lagging groups.
   */
  readonly isBehind: boolean;
  /**
   * The causes of the lag, with those of level `problem` first. Never empty if the group is behind. May also contain causes while the group
   * is not behind yet.
   */
  readonly causes: LagCause[];
}

/** The position of a group in one partition. */
export interface GroupPosition extends Lag {
  readonly currentOffset: bigint | null;
}

/** What the caller already knows about a group. */
export interface GroupToDiagnose {
  readonly groupId: string;
  readonly type: string;
  /** State of the group as Kafka's tools show it, such as Stable. */
  readonly state: string;
  readonly coordinator: number;
  /** Number of members. Null if unknown. */
  readonly members: number | null;
  readonly offsets: readonly GroupPosition[];
}

/**
 * The data about a group that the rules in `rules.ts` evaluate. A value is missing if the cluster does not have it, or if the client may
 * not read it.
 */
export interface GroupFacts extends GroupToDiagnose {
  /** Milliseconds since 1970. */
  readonly now: number;
  readonly history: GroupHistory | undefined;
  /** The replicas of a partition that has no leader. */
  offlineReplicasOf(position: GroupPosition): readonly number[] | undefined;
  retentionOf(position: GroupPosition): Retention | undefined;
  /**
   * Whether transactions have written to the partition. Known only for partitions whose log start offset has passed the group's committed
   * offset.
   */
  hasTransactions(position: GroupPosition): boolean;
  /** The replicas that log.retention.total.size has shortened, and the leader. Known for the same partitions as {@link hasTransactions}. */
  shorteningsOf(position: GroupPosition): { readonly leader: number | undefined; readonly replicas: readonly Shortening[] };
  /** Returns the oldest open transaction in the partition of `position`. */
  transactionOf(position: GroupPosition): BlockingTransaction | undefined;
}

/** The retention limits of a partition whose cleanup.policy deletes records. A negative value means no limit. */
export interface Retention {
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly sizeBytes: number | undefined;
}

export interface BlockingTransaction {
  readonly open: OpenTransaction;
  readonly described: DescribedTransaction | undefined;
}

/** Whether an open transaction keeps the group from reading records. This can also be true for a new group, which has no lag yet. */
export function isBlocked(position: GroupPosition): boolean {
  return position.waitsForTransaction && (position.currentOffset === null || hasWaitingRecords(position));
}

/** Whether the log start offset has passed the group's committed offset. */
export function isOvertaken({ currentOffset, logStartOffset }: GroupPosition): boolean {
  return currentOffset !== null && currentOffset < (logStartOffset ?? 0n);
}
