/**
 * Answers "can this log be trusted?" for one replica, without I/O. A disk that was restored from a snapshot lacks records without a trace, and
 * only a comparison with another replica shows that.
 *
 * Invariant: a leader's state is `verified` or `unverified leader`, and no follower's is `unverified leader`. So no log overrules a
 * follower unchecked (C1).
 */
import assert from 'node:assert/strict';
import type { LogPosition } from '#metadata';

/** `followsSinceEpoch` is the first leader epoch whose leader has responded. Missing records from that epoch on mean lag, not loss. */
type State =
  /**
   * The log has records from an earlier run, and this replica has neither led nor reached a leader since. The other replicas may lack these
   * records.
   */
  | { readonly name: 'uncompared' }
  /** The log may lack committed records. */
  | { readonly name: 'unverified'; readonly followsSinceEpoch: number }
  /** The log was elected while unverified. Until it commits a new record, it steps down for a follower with a more recent log. */
  | { readonly name: 'unverified leader'; readonly followsSinceEpoch: number; readonly electedAt: LogPosition }
  /** The log has matched the log of another replica, and has stayed in sync since. */
  | { readonly name: 'verified' };

/** A follower's progress in one leader epoch. `caught up`: it has reached the leader's high watermark at least once. */
export type Contact = 'none' | 'reached' | 'caught up';

const never = Number.POSITIVE_INFINITY;
const uncompared: State = { name: 'uncompared' };
const unverified: State = { name: 'unverified', followsSinceEpoch: never };
const verified: State = { name: 'verified' };

export class LogTrust {
  #state: State;
  #isLeader = false;
  /** The last leader epoch in which this replica had a role, and the offset from which its records were neither committed nor acknowledged. */
  #lastRole: { readonly leaderEpoch: number; readonly uncommittedFrom: bigint | 'if in sync' } | undefined;

  constructor(hasRecords: boolean) {
    this.#state = hasRecords ? uncompared : unverified;
  }

  get state(): State['name'] {
    return this.#state.name;
  }

  /**
   * The position that a follower's log must exceed for the follower to replace this leader. Undefined if a follower with this last epoch
   * cannot prove that this log has lost records.
   */
  positionToBeat(lastFetchedEpoch: number): LogPosition | undefined {
    const state = this.#state;
    return state.name === 'unverified leader' && lastFetchedEpoch < state.followsSinceEpoch ? state.electedAt : undefined;
  }

  /** @param electedAt where the log ends */
  startLeading(electedAt: LogPosition): void {
    this.#isLeader = true;
    this.#enter(this.#state === verified ? verified : { name: 'unverified leader', followsSinceEpoch: this.#followsSinceEpoch, electedAt });
  }

  /** Verifies an unverified leader when the ISR has accepted a record after the election. */
  noteCommit(highWatermark: bigint): void {
    if (this.#state.name === 'unverified leader' && highWatermark > this.#state.electedAt.logEndOffset) this.#enter(verified);
  }

  stopLeading(leaderEpoch: number, acknowledgedEndOffset: bigint): void {
    this.#isLeader = false;
    this.#lastRole = { leaderEpoch, uncommittedFrom: acknowledgedEndOffset };
    this.#enter(this.#state === verified ? verified : { name: 'unverified', followsSinceEpoch: this.#followsSinceEpoch });
  }

  /**
   * @returns the offset from which all records that the new leader lacks are known to be uncommitted; undefined if there is no proof. The
   * proof is that this process took part in the previous leader epoch, as its leader or as a follower that is still in sync.
   */
  startFollowing(leaderEpoch: number, isInSync: boolean, highWatermark: bigint): bigint | undefined {
    assert(!this.#isLeader, 'a leader must resign before it follows');
    if (this.#state === verified && !isInSync) this.#enter(unverified);
    if (this.#lastRole?.leaderEpoch !== leaderEpoch - 1) return undefined;
    const { uncommittedFrom } = this.#lastRole;
    if (uncommittedFrom !== 'if in sync') return uncommittedFrom;
    return isInSync ? highWatermark : undefined;
  }

  /** @param isEmpty an empty log does not become verified, because two empty logs match even if both have lost their records */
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
  /** Whether the leader has no batch at `offset`. Within such a gap, the leader does not know where an epoch ended. */
  readonly isInGap: boolean;
  readonly isCompacted: boolean;
  /** Whether an operator has accepted a leader that lacks committed records. */
  readonly isLossAccepted: boolean;
  /** Whether the leader's log is a prefix of this log, and no fetch has reported that yet. */
  readonly mayTakeOver: boolean;
}

/** `quarantines` keeps the removed records, because nothing proves that they are worthless (C3). */
export type Resolution =
  | { readonly action: 'refuse' | 'ask again' }
  | { readonly action: 'copy again' | 'truncate'; readonly quarantines: boolean };

/**
 * Decides what a follower does with the records that its leader lacks. Records above the follower's high watermark may be committed too.
 */
export function resolveDivergence(divergence: Divergence): Resolution {
  const { offset, highWatermark, uncommittedFrom, isInGap } = divergence;
  const isCommitted = offset < highWatermark;
  // In a log without compaction, the gap means that a segment is missing.
  if (isCommitted && isInGap) return { action: 'copy again', quarantines: !divergence.isCompacted };
  if (isCommitted && !divergence.isLossAccepted) return { action: 'refuse' };
  if (uncommittedFrom !== undefined && offset >= uncommittedFrom) return { action: 'truncate', quarantines: false };
  // The leader may have lost these records. Fetch once more to tell the leader, so that it can step down. If the logs diverge below the
  // high watermark, every fetch already tells the leader.
  return divergence.mayTakeOver && !isInGap && !isCommitted ? { action: 'ask again' } : { action: 'truncate', quarantines: true };
}
