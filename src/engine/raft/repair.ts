import type { EpochEnd, LogView } from './types.ts';

/** The state of the current leader, from its last Fetch response. */
export interface LeaderStatus {
  readonly epoch: number;
  readonly highWatermark: bigint;
  /** True if the response had no records, because this follower had already flushed the leader's whole log. */
  readonly hasNoMoreRecords: boolean;
}

/**
 * Whether the repair of a corrupt metadata log is complete.
 *
 * A node with a corrupt log fetches the log from the leader again. The node must not vote until it has regained the records that it had
 * acknowledged (R13). For the proof, see "Repair" in docs/internals/raft.md.
 * @param repairTarget this node's epoch and flushed offset at the time when it found the corruption
 * @param highWatermark the local high watermark; all records below it are flushed
 */
export function isRepaired(repairTarget: EpochEnd, log: LogView, highWatermark: bigint, leader: LeaderStatus): boolean {
  // This node must have reached the leader's high watermark and the leader's epoch.
  if (highWatermark < leader.highWatermark || log.lastEpoch !== leader.epoch) return false;
  // The local log must have a committed record of the leader's epoch.
  const earlier = log.endOffsetForEpoch(leader.epoch - 1);
  const isAllInSnapshot = highWatermark === log.startOffset && log.epochBeforeStart === leader.epoch;
  if (highWatermark <= earlier.endOffset && !isAllInSnapshot) return false;
  // If the epoch has not changed since the corruption, the leader may still count an old acknowledgement from this node.
  // This node must then have flushed either the leader's entire log, or as much as it had flushed before the corruption.
  return leader.epoch > repairTarget.epoch || leader.hasNoMoreRecords || log.flushedOffset >= repairTarget.endOffset;
}
