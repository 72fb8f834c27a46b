import type { RaftContext } from './context.ts';
import type { RaftState } from './state.ts';
import type { RaftRequest, RaftResponse, ReplicaKey, Voter } from './types.ts';
import { requestVotes, VoteCounter } from './votes.ts';

/** The candidate state: the node has started a new epoch, voted for itself and requests votes from the other voters. */
export class Candidate implements RaftState {
  readonly name = 'candidate';
  readonly leader = undefined;
  readonly votedFor: ReplicaKey;
  readonly grantsPreVote = true;
  /** How long earlier rounds of this election have waited for votes. */
  readonly waitedMs: number;
  readonly #context: RaftContext;
  readonly #epoch: number;
  readonly #startedAt: number;
  readonly #votes: VoteCounter;
  #electionDeadline: number;
  #isLost = false;

  /** @param resumed the candidate state of the previous round, if the election continues in the same epoch; see {@link canResumeWith} */
  constructor(context: RaftContext, resumed: Candidate | undefined) {
    this.#context = context;
    this.#epoch = context.election.epoch;
    this.#startedAt = resumed === undefined ? context.now : resumed.#startedAt;
    this.waitedMs = context.now - this.#startedAt;
    this.votedFor = { id: context.self.id, directoryId: context.self.directoryId };
    this.#votes = new VoteCounter(context);
    this.#electionDeadline = context.electionDeadline();
  }

  /** Sends the vote requests. Call this method only after this node has persisted its vote for itself. */
  start(): void {
    if (this.#votes.isWon) this.#context.transitionTo.leader(this.#votes.grantingVoters);
    else requestVotes(this.#context, this, this.#votes, { preVote: false });
  }

  /**
   * Whether a timed-out election can continue in the same epoch with these voters. This helps if a voter has a slow disk. In a new epoch,
   * the voter would have to persist another vote, and would respond too late again.
   */
  canResumeWith(voters: readonly Voter[]): boolean {
    const { epoch, leaderId } = this.#context.election;
    return epoch === this.#epoch && leaderId === -1 && !voters.some((voter) => this.#votes.hasDenied(voter));
  }

  deadline(): number {
    return this.#electionDeadline;
  }

  tick(): void {
    if (this.#context.now >= this.#electionDeadline) this.#context.transitionTo.prospective();
  }

  handleResponse(request: RaftRequest, response: RaftResponse): void {
    if (request.type !== 'vote' || request.preVote || response.type !== 'vote') return;
    this.#votes.countVote(request.voter, response);
    if (this.#votes.isWon) this.#context.transitionTo.leader(this.#votes.grantingVoters);
    else this.#retryIfLost();
  }

  handleFailure(request: RaftRequest, refused: boolean): void {
    if (request.type !== 'vote' || !refused) return;
    this.#votes.countRefusedConnection(request.voter);
    this.#retryIfLost();
  }

  flushed(): void {}

  leave(): void {}

  #retryIfLost(): void {
    if (this.#isLost || !this.#votes.isLost) return;
    this.#isLost = true;
    this.#electionDeadline = Math.min(this.#electionDeadline, this.#context.now + this.#context.lostElectionBackoffMs());
  }
}
