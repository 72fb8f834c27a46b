import type { RaftContext } from './context.ts';
import type { RaftState } from './state.ts';
import type { RaftRequest, RaftResponse, ReplicaKey } from './types.ts';
import { requestVotes, VoteCounter } from './votes.ts';

/** The candidate state: the node has started a new epoch, voted for itself and requests votes from the other voters. */
export class Candidate implements RaftState {
  readonly name = 'candidate';
  readonly leader = undefined;
  readonly votedFor: ReplicaKey;
  readonly grantsPreVote = true;
  readonly #context: RaftContext;
  readonly #votes: VoteCounter;
  #electionDeadline: number;
  #isLost = false;

  constructor(context: RaftContext) {
    this.#context = context;
    this.votedFor = { id: context.self.id, directoryId: context.self.directoryId };
    this.#votes = new VoteCounter(context);
    this.#electionDeadline = context.electionDeadline();
  }

  /** Sends the vote requests. Call this method only after this node has persisted its vote for itself. */
  start(): void {
    if (this.#votes.isWon) this.#context.transitionTo.leader(this.#votes.grantingVoters);
    else requestVotes(this.#context, this, this.#votes, { preVote: false });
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
