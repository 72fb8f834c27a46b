import assert from 'node:assert/strict';

/** The ISR that the controller has committed, with the partition epoch of that change. */
export interface CommittedIsr {
  readonly isr: readonly number[];
  /** The eligible leader replicas. They come only from the metadata log, because the responses of the controller lack them. */
  readonly elr?: readonly number[];
  readonly partitionEpoch: number;
}

/** A member of a proposed ISR, with the broker epoch of its latest fetch. If the broker epoch is -1, the controller does not check it. */
export interface InSyncReplica {
  readonly brokerId: number;
  readonly brokerEpoch: bigint;
}

/** An ISR change that the leader has proposed to the controller. */
export interface IsrProposal {
  readonly leaderEpoch: number;
  /** Partition epoch of the ISR that this proposal replaces. */
  readonly partitionEpoch: number;
  readonly isr: readonly InSyncReplica[];
  /**
   * Set if the proposal ends a handover (a planned leader change) instead of changing the ISR. The value is the broker id of the next
   * leader, or -1 to cancel the handover.
   */
  readonly successor?: number;
  /** Set if the leader steps down for a replica with a longer log. */
  readonly lacksRecords?: boolean;
}

/** The parts of a proposal that concern the leadership. */
export type LeadershipChange = Pick<IsrProposal, 'successor' | 'lacksRecords'>;

/**
 * The ISR of a partition on its leader. While an ISR change is pending, the controller may elect a leader from the old or the new ISR. So a
 * record is committed only when all members of both ISRs have the record ({@link maximalIsr}; P4, KIP-497).
 */
export class IsrState {
  #committed: CommittedIsr;
  #size: number;
  #proposal: IsrProposal | undefined;
  #maximalIsr: readonly number[];

  constructor(committed: CommittedIsr) {
    this.#committed = committed;
    this.#size = committed.isr.length;
    this.#maximalIsr = committed.isr;
  }

  get isr(): readonly number[] {
    return this.#committed.isr;
  }

  /** Number of replicas in the committed ISR. */
  get size(): number {
    return this.#size;
  }

  /** Whether the controller may elect this replica. Such a replica must have all committed records. */
  isEligible(brokerId: number): boolean {
    return this.#committed.isr.includes(brokerId) || this.#committed.elr?.includes(brokerId) === true;
  }

  get partitionEpoch(): number {
    return this.#committed.partitionEpoch;
  }

  /** The pending ISR change; undefined if there is none. */
  get proposal(): IsrProposal | undefined {
    return this.#proposal;
  }

  /** The maximal ISR: the members of the committed ISR and of the pending change. */
  get maximalIsr(): readonly number[] {
    return this.#maximalIsr;
  }

  propose(leaderEpoch: number, isr: readonly InSyncReplica[], change: LeadershipChange = {}): IsrProposal {
    assert(this.#proposal === undefined, 'only one ISR change may be pending');
    const proposal = { leaderEpoch, partitionEpoch: this.#committed.partitionEpoch, isr, ...change };
    this.#proposal = proposal;
    this.#maximalIsr = [...new Set([...this.#committed.isr, ...isr.map(({ brokerId }) => brokerId)])];
    return proposal;
  }

  /**
   * Applies the ISR from a controller response or from the metadata log.
   * @returns false if the ISR is not newer than the committed ISR
   */
  applyCommittedIsr(committed: CommittedIsr): boolean {
    if (committed.partitionEpoch <= this.#committed.partitionEpoch) return false;
    this.#committed = committed;
    this.#size = committed.isr.length;
    this.#clearProposal();
    return true;
  }

  /** Drops the pending ISR change. Call it only if the controller has definitely rejected every attempt. */
  dropProposal(): void {
    this.#clearProposal();
  }

  #clearProposal(): void {
    this.#proposal = undefined;
    this.#maximalIsr = this.#committed.isr;
  }
}
