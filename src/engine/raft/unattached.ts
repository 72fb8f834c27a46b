import type { Peer } from '#transport';
import type { RaftContext } from './context.ts';
import type { RaftState } from './state.ts';
import type { RaftRequest, RaftResponse, ReplicaKey } from './types.ts';
import { isSameReplica } from './voters.ts';

/** The unattached state: the leader of the epoch is unknown. The node searches for the leader, and starts an election after a timeout. */
export class Unattached implements RaftState {
  readonly name = 'unattached';
  readonly leader = undefined;
  readonly votedFor: ReplicaKey | undefined;
  readonly grantsPreVote = true;
  readonly #context: RaftContext;
  readonly #electionAt: number;
  #nextSearchAt: number;
  #searching = false;
  /**
   * The leader named in the last response, if its epoch is earlier than this node's. This node may be able to follow that leader as an
   * observer.
   */
  #earlierLeader: Peer | undefined;

  constructor(context: RaftContext, votedFor: ReplicaKey | undefined, electionAt: number) {
    this.#context = context;
    this.votedFor = votedFor;
    this.#electionAt = electionAt;
    this.#nextSearchAt = context.now + context.random.below(Math.max(1, context.config.retryBackoffMs));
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
    const searchAt = this.#searching || this.#peersToAsk().length === 0 ? Number.POSITIVE_INFINITY : this.#nextSearchAt;
    return Math.min(this.electionAt, searchAt);
  }

  tick(): void {
    const context = this.#context;
    if (context.now >= this.electionAt) context.transitionTo.prospective();
    else if (!this.#searching && context.now >= this.#nextSearchAt) this.#searchLeader();
  }

  handleResponse(_request: RaftRequest, response: RaftResponse): void {
    // Handle only responses that name the leader of an earlier epoch. If the response names any other leader, this node has already become
    // a follower.
    const namesEarlierLeader = response.type === 'fetch' && response.epoch < this.#context.election.epoch;
    this.#earlierLeader =
      namesEarlierLeader && this.#earlierLeader === undefined && response.leaderAddress !== undefined
        ? { id: response.leaderId, address: response.leaderAddress }
        : undefined;
    this.#scheduleSearch();
  }

  handleFailure(): void {
    this.#earlierLeader = undefined;
    this.#scheduleSearch();
  }

  flushed(): void {}

  leave(): void {}

  #scheduleSearch(): void {
    this.#searching = false;
    this.#nextSearchAt = this.#context.now + this.#context.config.retryBackoffMs;
  }

  /**
   * Finds the leader by sending a fetch to a random voter or peer. If that broker is not the leader, it responds with the id and address of
   * the leader.
   */
  #searchLeader(): void {
    const context = this.#context;
    const peers = this.#peersToAsk();
    const peer = this.#earlierLeader ?? peers[context.random.below(Math.max(1, peers.length))];
    if (peer === undefined) return;
    this.#searching = true;
    context.send(this, peer, {
      type: 'fetch',
      clusterId: context.clusterId ?? null,
      replica: context.self,
      epoch: context.election.epoch,
      fetchOffset: context.log.flushedOffset,
      lastFetchedEpoch: context.log.lastEpoch,
      highWatermark: context.highWatermark,
      maxWaitMs: 0,
    });
  }

  #peersToAsk(): readonly Peer[] {
    const context = this.#context;
    if (context.hasNoCluster) return [];
    const voters = context.voters.latest.filter((voter) => !isSameReplica(voter, context.self));
    return [...voters, ...context.formation.addresses.map((address): Peer => ({ id: 'anyone', address }))];
  }
}
