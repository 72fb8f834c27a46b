/**
 * Tracks whether the log of one replica may lack committed records. Does no I/O. A disk that was restored from a snapshot has lost records
 * silently. Only a comparison with another replica can detect the loss.
 * Invariant: a leader's state is `verified` or `unverified leader`. A follower's state is never `unverified leader`. So a leader that may
 * have lost records cannot make a follower truncate without a check (C1).
 */
import assert from 'node:assert/strict';
import type { LogPosition } from '#metadata';

/**
 * `followsSinceEpoch` is the first leader epoch in which this replica got a response from a leader. Missing records from that epoch on mean
 * only that the replica was lagging, not that it has lost them.
 */
type State =
  /**
   * The log contains records from an earlier run, which the other replicas may lack. Since the restart, this replica has not been the
   * leader and has not reached a leader.
   */
  | { readonly name: 'uncompared' }
  /** The log may lack committed records. */
  | { readonly name: 'unverified'; readonly followsSinceEpoch: number }
  /**
   * This replica was elected while its log was unverified. Until the leader commits a new record, it steps down for any follower with a
   * more recent log.
   */
  | { readonly name: 'unverified leader'; readonly followsSinceEpoch: number; readonly electedAt: LogPosition }
  /** The log has matched the log of another replica, and has stayed in sync since. */
  | { readonly name: 'verified' };

/** A follower's progress in one leader epoch. `caught up` means that the follower has reached the leader's high watermark at least once. */
export type Contact = 'none' | 'reached' | 'caught up';

const never = Number.POSITIVE_INFINITY;
const uncompared: State = { name: 'uncompared' };
const unverified: State = { name: 'unverified', followsSinceEpoch: never };
const verified: State = { name: 'verified' };

export class LogTrust {
  #state: State;
  #isLeader = false;
  /**
   * The last leader epoch in which this replica was the leader or a follower. In that epoch, its records from `uncommittedFrom` on were
   * neither committed nor acknowledged.
   */
  #lastRole: { readonly leaderEpoch: number; readonly uncommittedFrom: bigint | 'if in sync' } | undefined;

  constructor(hasRecords: boolean) {
    this.#state = hasRecords ? uncompared : unverified;
  }

  get state(): State['name'] {
    return this.#state.name;
  }

  /**
   * Returns the log position that a follower must exceed to replace this leader. Returns undefined if a follower with `lastFetchedEpoch`
   * cannot prove that this leader has lost records.
   */
  positionToBeat(lastFetchedEpoch: number): LogPosition | undefined {
    const state = this.#state;
    return state.name === 'unverified leader' && lastFetchedEpoch < state.followsSinceEpoch ? state.electedAt : undefined;
  }

  /** @param electedAt the end of the log at the time of the election */
  startLeading(electedAt: LogPosition): void {
    this.#isLeader = true;
    this.#enter(this.#state === verified ? verified : { name: 'unverified leader', followsSinceEpoch: this.#followsSinceEpoch, electedAt });
  }

  /** Marks an unverified leader as verified once a record that was appended after its election is committed. */
  noteCommit(highWatermark: bigint): void {
    if (this.#state.name === 'unverified leader' && highWatermark > this.#state.electedAt.logEndOffset) this.#enter(verified);
  }

  stopLeading(leaderEpoch: number, acknowledgedEndOffset: bigint): void {
    this.#isLeader = false;
    this.#lastRole = { leaderEpoch, uncommittedFrom: acknowledgedEndOffset };
    this.#enter(this.#state === verified ? verified : { name: 'unverified', followsSinceEpoch: this.#followsSinceEpoch });
  }

  /**
   * @returns the offset from which records can be truncated safely: if the new leader lacks them, they were never committed. Undefined
   * unless this process was the leader in the previous leader epoch, or was a follower then and is still in sync.
   */
  startFollowing(leaderEpoch: number, isInSync: boolean, highWatermark: bigint): bigint | undefined {
    assert(!this.#isLeader, 'a leader must resign before it follows');
    if (this.#state === verified && !isInSync) this.#enter(unverified);
    if (this.#lastRole?.leaderEpoch !== leaderEpoch - 1) return undefined;
    const { uncommittedFrom } = this.#lastRole;
    if (uncommittedFrom !== 'if in sync') return uncommittedFrom;
    return isInSync ? highWatermark : undefined;
  }

  /**
   * @param isEmpty whether the log is empty. An empty log does not become verified, because two empty logs match even if both have lost
   * their records
   */
  stopFollowing(leaderEpoch: number, contact: Contact, isEmpty = false): void {
    this.#lastRole = contact === 'caught up' ? { leaderEpoch, uncommittedFrom: 'if in sync' } : undefined;
    if (contact === 'caught up' && !isEmpty) this.#enter(verified);
    else if (contact !== 'none' && this.#state !== verified)
      this.#enter({ name: 'unverified', followsSinceEpoch: Math.min(this.#followsSinceEpoch, leaderEpoch) });
  }

  get #followsSinceEpoch(): number {
    return 'followsSinceEpoch' in this.#state ? this.#state.followsSinceEpoch : never;
  }

  #enter(state: State): void {
    assert(state === verified || this.#isLeader === (state.name === 'unverified leader'), 'the state does not match the role (C1)');
    this.#state = state;
  }
}

/** What a follower knows when its log diverges from the leader's. */
export interface Divergence {
  /** The first offset that differs. */
  readonly offset: bigint;
  readonly highWatermark: bigint;
  /** See {@link LogTrust.startFollowing}. */
  readonly uncommittedFrom: bigint | undefined;
  /**
   * Whether `offset` is in a gap of the leader's log, so that the leader has no batch there. The leader cannot know where an epoch ended
   * within such a gap.
   */
  readonly isInGap: boolean;
  readonly isCompacted: boolean;
  /** Whether an operator has accepted a leader that lacks committed records. */
  readonly isLossAccepted: boolean;
  /**
   * Whether this follower might replace the leader. True if the leader's log is a prefix of this log, and the follower has not reported
   * this to the leader yet.
   */
  readonly mayTakeOver: boolean;
}

/**
 * What a follower does about a divergence. If `quarantines` is true, the removed records are quarantined, because they may still be needed
 * (C3).
 */
export type Resolution =
  | { readonly action: 'refuse' | 'ask again' }
  | { readonly action: 'copy again' | 'truncate'; readonly quarantines: boolean };

/**
 * Decides what a follower does with the records that its leader lacks. Even records above the follower's high watermark may be committed.
 */
export function resolveDivergence(divergence: Divergence): Resolution {
  const { offset, highWatermark, uncommittedFrom, isInGap } = divergence;
  const isCommitted = offset < highWatermark;
  // The leader's log has a gap at a committed offset. If the log is not compacted, this means that a segment is missing.
  if (isCommitted && isInGap) return { action: 'copy again', quarantines: !divergence.isCompacted };
  if (isCommitted && !divergence.isLossAccepted) return { action: 'refuse' };
  if (uncommittedFrom !== undefined && offset >= uncommittedFrom) return { action: 'truncate', quarantines: false };
  // Fetch once more before truncating, to tell the leader about the records that only this follower has. The leader may have lost these
  // records, and can then step down. No extra fetch is needed if the logs diverge below the high watermark, because every fetch reports the
  // high watermark.
  return divergence.mayTakeOver && !isInGap && !isCommitted ? { action: 'ask again' } : { action: 'truncate', quarantines: true };
}
