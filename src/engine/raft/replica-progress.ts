import type { FetchMessage, ReplicaKey, Voter } from './types.ts';
import { findVoter, isSameReplica, replicaKeyString } from './voters.ts';

/** Replication progress of one voter or observer, as seen by the leader. */
export interface Progress {
  readonly replica: ReplicaKey;
  /** All records below this offset are durable on the replica. Undefined until its first valid fetch in this epoch. */
  endOffset: bigint | undefined;
  /**
   * The epoch in the replica's last valid fetch. If this epoch is later than the leader's, the replica may have voted for another leader.
   */
  epoch: number;
  /** Monotonic time of the last fetch. */
  lastFetchMs: number;
  previousFetchMs: number;
  /** Monotonic time at which the replica was last caught up with the leader's log end offset, as in DescribeQuorum. */
  lastCaughtUpMs: number;
  leaderEndAtLastFetch: bigint;
}

/** Maximum number of tracked replicas. At this limit, a new replica evicts an observer. */
const maxReplicas = 1000;
/** An observer that has not fetched for this long is no longer reported by DescribeQuorum. */
const observerTimeoutMs = 300_000;

/** Tracks the progress of all voters and observers that fetch from the leader. */
export class ReplicaProgress {
  readonly #known = new Map<string, Progress>();

  /** Saves the time of a fetch, even if the replica's log diverges. */
  saveFetchTime(replica: ReplicaKey, voters: readonly Voter[], now: number): void {
    const known = this.of(replica);
    if (known !== undefined) {
      known.previousFetchMs = known.lastFetchMs;
      known.lastFetchMs = now;
    } else if (replica.id >= 0) {
      if (this.#known.size >= maxReplicas) this.#evictObserver(replica.id, voters);
      const fresh = {
        replica,
        endOffset: undefined,
        epoch: -1,
        lastFetchMs: now,
        previousFetchMs: -1,
        lastCaughtUpMs: -1,
        leaderEndAtLastFetch: -1n,
      };
      this.#known.set(replicaKeyString(replica), fresh);
    }
  }

  /** Saves the fetch offset of a replica whose log matches the leader's log up to that offset. */
  saveFetchOffset({ epoch, fetchOffset, replica }: FetchMessage, leaderEndOffset: bigint, now: number): void {
    const progress = this.of(replica);
    if (progress === undefined) return;
    if (fetchOffset >= leaderEndOffset) progress.lastCaughtUpMs = now;
    else if (progress.leaderEndAtLastFetch >= 0n && fetchOffset >= progress.leaderEndAtLastFetch)
      progress.lastCaughtUpMs = progress.previousFetchMs;
    progress.endOffset = fetchOffset;
    progress.epoch = epoch;
    progress.leaderEndAtLastFetch = leaderEndOffset;
  }

  of(replica: ReplicaKey): Progress | undefined {
    return this.#known.get(replicaKeyString(replica));
  }

  /** The observers, in the order of their first fetch. */
  observers(voters: readonly Voter[], now: number): readonly Progress[] {
    return [...this.#known.values()].filter(
      (progress) => findVoter(voters, progress.replica) === undefined && now - progress.lastFetchMs < observerTimeoutMs,
    );
  }

  /**
   * Returns the time at which the leader last heard from a quorum. At least `needed` voters other than `self` have fetched since that time.
   * For a voter that has not fetched yet, uses `since`, the time of the leader's election.
   */
  lastQuorumFetchAt(voters: readonly Voter[], self: ReplicaKey, needed: number, since: number): number {
    if (needed <= 0) return Number.POSITIVE_INFINITY;
    const times = voters
      .filter((voter) => !isSameReplica(voter, self))
      .map((voter) => Math.max(this.of(voter)?.lastFetchMs ?? since, since))
      .sort((a, b) => b - a);
    return times[needed - 1] ?? since;
  }

  /**
   * Evicts the observer that has not fetched for the longest time. Prefers an observer with the broker id of the new replica, so that a
   * node that invents directory ids evicts only its own entries.
   */
  #evictObserver(newId: number, voters: readonly Voter[]): void {
    const observers = [...this.#known.values()].filter(({ replica }) => findVoter(voters, replica) === undefined);
    const ofSameId = observers.filter(({ replica }) => replica.id === newId);
    const oldest = (ofSameId.length > 0 ? ofSameId : observers).reduce((a, b) => (b.lastFetchMs < a.lastFetchMs ? b : a));
    this.#known.delete(replicaKeyString(oldest.replica));
  }
}
