import type { EpochEnd, LogView } from './types.ts';

/** The state of the current leader, from its last Fetch response. */
export interface LeaderStatus {
  readonly epoch: number;
  readonly highWatermark: bigint;
  /** Whether this follower had flushed the leader's entire log at the time of the Fetch response. */
  readonly hasNoMoreRecords: boolean;
}

/**
 * Whether the repair of a corrupt metadata log is complete, so that this node may vote again (R13). The log must again have every record
 * that this node had acknowledged. Three conditions ensure that:
 *
 * - The local high watermark has reached the leader's high watermark.
 * - The local log has a committed record of the leader's epoch. So the log lacks no record of earlier leaders.
 * - The leader's epoch is later than the corruption, or the log has regained its old length, or the leader has no more records.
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
