import type { EpochEnd, LogView } from './types.ts';

/** The state of the current leader, from its last Fetch response. */
export interface LeaderStatus {
  readonly epoch: number;
  readonly highWatermark: bigint;
  /** Whether the leader had no more records to send, because this follower had already fetched and flushed them all. */
  readonly hasNoMoreRecords: boolean;
}

/**
 * Whether the repair of a corrupt metadata log is complete. During the repair, this node fetches the log from the leader again. It must not
 * vote until it has regained the records that it had acknowledged (R13). All three conditions must hold:
 *
 * 1. The local high watermark has reached the leader's high watermark.
 * 2. The local log has a committed record of the leader's epoch.
 * 3. At least one of these is true:
 *    - The leader was elected in a later epoch than `repairTarget.epoch`.
 *    - This node has flushed its log up to `repairTarget.endOffset`.
 *    - This node has flushed the leader's entire log.
 *
 * For the proof, see "Repair" in docs/internals/raft.md.
 * @param repairTarget this node's epoch and flushed offset at the time when it found the corruption
 * @param highWatermark the local high watermark; all records below it are flushed
 */
export function isRepaired(repairTarget: EpochEnd, log: LogView, highWatermark: bigint, leader: LeaderStatus): boolean {
  if (highWatermark < leader.highWatermark || log.lastEpoch !== leader.epoch) return false;
  const earlier = log.endOffsetForEpoch(leader.epoch - 1);
  const isAllInSnapshot = highWatermark === log.startOffset && log.epochBeforeStart === leader.epoch;
  if (highWatermark <= earlier.endOffset && !isAllInSnapshot) return false;
  return leader.epoch > repairTarget.epoch || leader.hasNoMoreRecords || log.flushedOffset >= repairTarget.endOffset;
}
