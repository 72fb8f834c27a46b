import type { BackoffPolicy } from '#platform';

/**
 * Delivery states of the records in a share group (KIP-932), with the codes in `__share_group_state`.
 * - `acquired`: a member is processing the record. This state is never stored, so the record is available again after a failover.
 * - `archiving`: the record is being written to the dead-letter topic, and is then archived (KIP-1191).
 */
export const deliveryStates = { available: 0, acquired: 1, acknowledged: 2, archiving: 3, archived: 4 } as const;

export type DeliveryState = keyof typeof deliveryStates;

/** A range of offsets with the same state. */
export interface DeliveryBatch {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly state: DeliveryState;
  /** Number of times that the records were delivered. */
  readonly deliveryCount: number;
}

const storedStates = ['acknowledged', 'archiving', 'archived'] as const;

/**
 * Converts a delivery state code from `__share_group_state` to its name. Treats unknown codes as `available`, so that the records are
 * delivered again.
 */
export function deliveryStateOf(code: number): DeliveryState {
  return storedStates.find((state) => deliveryStates[state] === code) ?? 'available';
}

/** Whether records in this state are never delivered again. */
export function isComplete(state: DeliveryState): boolean {
  return state === 'acknowledged' || state === 'archived';
}

/** Settings of a share group for the delivery of its records. The names of the group configs are in parentheses. */
export interface DeliveryConfig {
  /** How long a member may process a record before it becomes available again (share.record.lock.duration.ms). */
  readonly lockDurationMs: number;
  /** After this number of deliveries, a record that is not acknowledged is archived (share.delivery.count.limit). */
  readonly deliveryCountLimit: number;
  /** Maximum number of records between the first incomplete record and the last delivered record (share.partition.max.record.locks). */
  readonly maxRecordLocks: number;
  /** Whether members may renew locks (share.renew.acknowledge.enable). */
  readonly mayRenew: boolean;
  /** Whether records are written to a dead-letter topic before they are archived (errors.deadletterqueue.topic.name). */
  readonly hasDeadLetterTopic: boolean;
  /** How long a released record waits before its next delivery (share.retry.backoff.ms, share.retry.backoff.max.ms). */
  readonly retryBackoff: BackoffPolicy;
}

/** Records that a member has acquired. */
export interface AcquiredRecords {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly deliveryCount: number;
}

/** Records that were delivered before, and are available again. */
export interface RetryWait extends AcquiredRecords {
  /** Monotonic time at which the retry backoff of the records ends. 0 if there is no backoff. */
  readonly until: number;
}

/** Offsets of a record batch in the log. */
export interface ReadBatch {
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  /** False for transaction markers and aborted records, which are not delivered. */
  readonly isDeliverable: boolean;
}

export interface AcquireLimits {
  readonly maxRecords: number;
  /**
   * True to acquire at most `maxRecords` records. If false, the last batch is acquired whole even if it exceeds the limit, which is faster
   * (KIP-1206).
   */
  readonly isStrict: boolean;
}

/** State to store in `__share_group_state`. */
export interface DeliveryProgress {
  readonly startOffset: bigint;
  /** Number of records at or after `startOffset` whose delivery is complete (acknowledged or archived). */
  readonly deliveryCompleteCount: number;
  readonly batches: readonly DeliveryBatch[];
}

/** Records to write to the dead-letter topic. */
export interface DeadLetters extends AcquiredRecords {
  /** True if a member has rejected the records. False if the records have reached the maximum number of deliveries. */
  readonly isRejected: boolean;
}
