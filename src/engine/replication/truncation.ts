import { KafkaError } from '#protocol';
import type { ReplicaLog } from '#storage';

/**
 * The leader's response to a follower whose log has diverged. It contains the leader's largest epoch that is not above the requested epoch,
 * and the end offset of that epoch.
 */
export interface EpochEnd {
  readonly epoch: number;
  readonly endOffset: bigint;
}

/** A replica whose log is compared with the log of a follower or with the records that a consumer has read. */
export interface ComparedReplica {
  readonly name: string;
  readonly log: Pick<ReplicaLog, 'endOffsetForEpoch' | 'lastEpoch' | 'logStartOffset' | 'logEndOffset'>;
  /** Undefined if this broker is not the leader. */
  readonly leaderEpoch: number | undefined;
  /** Undefined if this broker is not a follower. */
  readonly following: object | undefined;
}

/**
 * Returns the end offset of a leader epoch in a replica's log. If the log has no records of that epoch, returns the largest earlier epoch
 * and its end offset. The leader's current epoch counts even if it has no records yet. Returns undefined if the epoch is later than all
 * epochs that the replica knows.
 */
export function endOffsetForEpoch(
  { log, leaderEpoch = -1 }: ComparedReplica,
  epoch: number,
): { leaderEpoch: number; endOffset: bigint } | undefined {
  const found = log.endOffsetForEpoch(epoch);
  if (found !== undefined) return found;
  if (epoch < 0 || epoch > leaderEpoch) return undefined;
  return { leaderEpoch: epoch === leaderEpoch ? leaderEpoch : (log.lastEpoch ?? epoch), endOffset: log.logEndOffset };
}

/**
 * Finds the epoch and end offset at which the log of a client or follower diverges from the log of this replica. Returns undefined if the
 * logs do not diverge (KIP-320, KIP-595).
 * @throws KafkaError OFFSET_OUT_OF_RANGE if the epoch is unknown; OFFSET_NOT_AVAILABLE if this replica is a follower and has no records of
 * the epoch yet
 */
export function findDivergingEpoch(replica: ComparedReplica, lastFetchedEpoch: number, fetchOffset: bigint): EpochEnd | undefined {
  // Report no divergence below the log start offset, because the read then fails with OFFSET_OUT_OF_RANGE.
  if (lastFetchedEpoch < 0 || fetchOffset < replica.log.logStartOffset) return undefined;
  const found = endOffsetForEpoch(replica, lastFetchedEpoch);
  if (found === undefined) {
    const errorName = replica.following === undefined ? 'OFFSET_OUT_OF_RANGE' : 'OFFSET_NOT_AVAILABLE';
    throw new KafkaError(errorName, `${replica.name} has no records of leader epoch ${lastFetchedEpoch}`);
  }
  const { leaderEpoch: epoch, endOffset } = found;
  return epoch < lastFetchedEpoch || endOffset < fetchOffset ? { epoch, endOffset } : undefined;
}

/**
 * Finds the offset to which a diverged follower truncates its log. The leader's response contains a leader epoch and its end offset. If the
 * follower has this epoch too, it truncates to the lower of the two end offsets. Otherwise it truncates only the records of later epochs.
 * If the logs still diverge, the next fetch causes another truncation (KIP-101, KIP-279).
 * @returns an offset not above the log end offset
 */
export function truncationOffset(log: Pick<ReplicaLog, 'endOffsetForEpoch' | 'logEndOffset'>, { epoch, endOffset }: EpochEnd): bigint {
  const own = log.endOffsetForEpoch(epoch);
  const candidates = [log.logEndOffset, endOffset];
  if (own !== undefined) {
    candidates.push(own.endOffset);
    // Ignore the end offset in the leader's response if the follower has no records of that response's epoch.
    if (own.leaderEpoch !== epoch) candidates.splice(1, 1);
  }
  return candidates.reduce((lowest, offset) => (offset < lowest ? offset : lowest));
}
