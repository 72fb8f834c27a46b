/** The input and output of the planner: where the replicas are, and where they should be. */

export interface BrokerLayout {
  readonly id: number;
  /** All brokers without a rack count as one rack. */
  readonly rack: string | null;
  /** True if the broker must lose all its replicas. */
  readonly isRetiring: boolean;
  /**
   * False if the broker is down or its disk is full. An unavailable broker keeps its replicas, and gets new replicas only if no other
   * broker is suitable.
   */
  readonly isAvailable: boolean;
  /**
   * The free disk space that remains when the running reassignments are complete; negative if their replicas do not fit. Default:
   * unlimited.
   */
  readonly freeBytes?: number;
}

/** True if a disk has enough free space for a replica. Includes a margin for the records that are produced during the move. */
export function hasRoom(freeBytes: number, replicaBytes: number): boolean {
  return replicaBytes * 1.2 <= freeBytes;
}

export interface PartitionLayout {
  readonly topic: string;
  readonly partition: number;
  /**
   * The first replica is the preferred leader. A broker that is not in {@link Layout.brokers} counts as retiring. During a reassignment,
   * these are the target replicas.
   */
  readonly replicas: readonly number[];
  /**
   * The in-sync replicas. If a partition must lose replicas, the out-of-sync replicas are removed first, unless the partition would then
   * span fewer racks.
   */
  readonly isr: readonly number[];
  /** The wanted number of replicas: at least 1, and at most the number of brokers that are not retiring. */
  readonly replicationFactor: number;
  /** Size of one replica. */
  readonly bytes: number;
}

export interface Layout {
  readonly brokers: readonly BrokerLayout[];
  readonly partitions: readonly PartitionLayout[];
}

/** New replicas for a partition. If only their order changes, no records are copied. */
export interface Move {
  readonly partition: PartitionLayout;
  readonly to: readonly number[];
}

/**
 * The balancing mode of a plan. Moves for retirements and replication factors are planned in every mode.
 * - `nothing`: changes only partitions with a retiring replica or the wrong number of replicas.
 * - `counts`: also repairs the rack spread of all partitions, and spreads replicas and preferred leaders.
 * - `bytes`: also spreads bytes.
 */
export type Balancing = 'nothing' | 'counts' | 'bytes';
