import type { RaftContext } from './context.ts';
import type { RaftState } from './state.ts';
import type { ReplicaKey } from './types.ts';

/** The unattached state: the leader of the epoch is unknown. The node searches for the leader, and starts an election after a timeout. */
export class Unattached implements RaftState {
  readonly name = 'unattached';
  readonly leader = undefined;
  readonly votedFor: ReplicaKey | undefined;
  readonly grantsPreVote = true;
  readonly searchAt: number;
  readonly #context: RaftContext;
  readonly #electionAt: number;

  constructor(context: RaftContext, votedFor: ReplicaKey | undefined, electionAt: number) {
    this.#context = context;
    this.votedFor = votedFor;
    this.#electionAt = electionAt;
    this.searchAt = context.now + context.random.below(Math.max(1, context.config.retryBackoffMs));
  }

  /**
   * Monotonic time at which this node starts an election. Infinity for an observer, and for a broker without a cluster that has not found
   * enough peers.
   */
  get electionAt(): number {
    const context = this.#context;
    if (!context.canStartElection) return Number.POSITIVE_INFINITY;
    return context.hasNoCluster ? Math.max(this.#electionAt, context.formation.electionAt()) : this.#electionAt;
  }

  deadline(): number {
    return this.electionAt;
  }

  tick(): void {
    if (this.#context.now >= this.electionAt) this.#context.transitionTo.prospective();
  }

  handleResponse(): void {}

  handleFailure(): void {}

  flushed(): void {}

  leave(): void {}
}
