/**
 * Tracks whether the log of one replica may lack committed records. Does no I/O. A disk that was restored from a snapshot has lost records
 * silently. Only a comparison with another replica can detect the loss.
 * Invariant: a leader's state is `verified` or `unverified leader`. A follower's state is never `unverified leader`. So a leader that may
 * have lost records cannot make a follower truncate without a check (C1).
 */
import assert from 'node:assert/strict';
import type { LogPosition } from '#metadata';

/**
 * `followsSinceEpoch` is the first leader epoch in which a leader responded to this replica. The replica may lack records of that epoch or
 * later epochs. This means only that it was lagging, not that it has lost records.
 */
type State =
  /**
   * The log contains records from an earlier run, which the other replicas may lack. Since the restart, this replica has neither been the
   * leader nor had contact with a leader.
   */
  | { readonly name: 'uncompared' }
  /** The log may lack committed records. */
  | { readonly name: 'unverified'; readonly followsSinceEpoch: number }
  /**
   * This replica was elected leader while its log was unverified. It steps down if a follower has a more recent log. This rule ends when
   * the leader commits a new record.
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
   * The last leader epoch in which this replica was the leader or a follower. Its records at or above `uncommittedFrom` were neither
   * committed nor acknowledged in that epoch.
   */
  #lastRole: { readonly leaderEpoch: number; readonly uncommittedFrom: bigint | 'if in sync' } | undefined;

  constructor(hasRecords: boolean) {
    this.#state = hasRecords ? uncompared : unverified;
  }

  get state(): State['name'] {
    return this.#state.name;
  }

  /**
   * Returns the log position that a follower must exceed to replace this unverified leader. Returns undefined in any other state, or
   * if `lastFetchedEpoch` is too recent to prove that the leader lost records.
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
   * Call this when the replica becomes a follower.
   * @returns the offset from which truncation is safe: if the new leader lacks those records, they were never committed. The offset is
   * known only if this process was the leader of the previous epoch, or was a follower in that epoch and is still in sync. Otherwise, the
   * result is undefined.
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
 * The action that a follower takes when its log diverges from the leader's log. If `quarantines` is true, the removed records are
 * quarantined, because they may still be needed (C3).
 */
export type Resolution =
  { readonly action: 'refuse' | 'ask again' } | { readonly action: 'copy again' | 'truncate'; readonly quarantines: boolean };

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
  // Fetch once more before truncating, so that the leader learns that this follower has extra records. If the leader has lost those
  // records, it can step down. Skip this fetch if the logs diverge below the high watermark, because every fetch already reports the high
  // watermark.
  return divergence.mayTakeOver && !isInGap && !isCommitted ? { action: 'ask again' } : { action: 'truncate', quarantines: true };
}
