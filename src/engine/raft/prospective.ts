import type { RaftContext } from './context.ts';
import type { KnownLeader, RaftState } from './state.ts';
import type { RaftRequest, RaftResponse, ReplicaKey } from './types.ts';
import { requestVotes, VoteCounter } from './votes.ts';

/**
 * The prospective state (KIP-996): sends pre-vote requests without starting a new epoch, and becomes a candidate only if a majority grants
 * them. Therefore, a broker that rejoins after a network partition does not disrupt a working leader.
 */
export class Prospective implements RaftState {
  readonly name = 'prospective';
  readonly leader: KnownLeader | undefined;
  readonly votedFor: ReplicaKey | undefined;
  readonly grantsPreVote = true;
  readonly #context: RaftContext;
  readonly #votes: VoteCounter;
  readonly #electionDeadline: number;

  constructor(context: RaftContext, leader: KnownLeader | undefined, votedFor: ReplicaKey | undefined) {
    this.#context = context;
    this.leader = leader;
    this.votedFor = votedFor;
    this.#votes = new VoteCounter(context);
    this.#electionDeadline = context.electionDeadline();
  }

  /** Sends the pre-vote requests. Call this method after the node has entered the prospective state. */
  start(): void {
    if (this.#votes.isWon) this.#context.transitionTo.candidate(this.#votes.grantingVoters);
    else requestVotes(this.#context, this, this.#votes, { preVote: true });
  }

  deadline(): number {
    return this.#electionDeadline;
  }

  tick(): void {
    if (this.#context.now >= this.#electionDeadline) this.#endPreVote(this.#context.now);
  }

  handleResponse(request: RaftRequest, response: RaftResponse): void {
    if (request.type !== 'vote' || response.type !== 'vote') return;
    this.#votes.countVote(request.voter, response);
    if (this.#votes.isWon) this.#context.transitionTo.candidate(this.#votes.grantingVoters);
    else if (this.#votes.isLost) this.#endPreVote(this.#context.electionDeadline());
  }

  handleFailure(request: RaftRequest, refused: boolean): void {
    // Ignore failures if there is no previous leader, because the other voters may still be starting. The election timeout then ends the
    // pre-vote.
    if (this.leader === undefined || request.type !== 'vote' || !refused) return;
    this.#votes.countRefusedConnection(request.voter);
    // End the pre-vote if it can no longer succeed. Some voters may not have noticed the leader's failure yet. So this node retries the
    // pre-vote the next time that the leader refuses a connection.
    if (this.#votes.isLost) this.#endPreVote(this.#context.electionDeadline());
  }

  flushed(): void {}

  leave(): void {}

  /**
   * Called when no majority has granted the pre-vote. Follows the previous leader if it is known; otherwise waits for the next election
   * timeout.
   */
  #endPreVote(electionAt: number): void {
    const { transitionTo: become, election } = this.#context;
    if (this.leader?.address !== undefined) become.follower(election.epoch, { id: this.leader.id, address: this.leader.address });
    else become.unattached(election.epoch, electionAt);
  }
}
