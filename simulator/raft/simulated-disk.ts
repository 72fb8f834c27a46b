import type { DurableLog, SimulatedBatch } from '#raft/testing-log.ts';
import type { ElectionState, EpochEnd, FormationState } from '#raft/types.ts';

/** The durable state of a node. */
export interface SimulatedDisk {
  readonly directoryId: string;
  election: ElectionState;
  formation: FormationState | undefined;
  clusterId: string | undefined;
  log: DurableLog;
  /** Flushed offset at the time of the crash. The leader may have counted all records below this offset as replicated. */
  flushedOffset: bigint;
  /** Epoch and end offset that a node with a corrupt log must reach before it is allowed to vote; undefined if the log is intact. */
  repairTarget: EpochEnd | undefined;
  /** Batches that were lost when the log became corrupt. */
  lost: readonly SimulatedBatch[];
}

export function emptyDisk(directoryId: string): SimulatedDisk {
  return {
    directoryId,
    election: { epoch: 0, leaderId: -1, votedFor: undefined },
    formation: undefined,
    clusterId: undefined,
    log: { startOffset: 0n, batches: [], snapshot: undefined },
    flushedOffset: 0n,
    repairTarget: undefined,
    lost: [],
  };
}
