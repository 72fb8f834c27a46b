import type { RaftContext } from './context.ts';
import type { RaftState } from './state.ts';
import type { EndQuorumEpochMessage, ReplicaKey, Voter } from './types.ts';

/** The resigned state: this node was the leader of the current epoch. After one election timeout it takes part in elections again. */
export class Resigned implements RaftState {
  readonly name = 'resigned';
  readonly leader = undefined;
  readonly votedFor: ReplicaKey;
  readonly grantsPreVote = true;
  readonly #context: RaftContext;
  readonly #electionDeadline: number;
  #pendingResponses = 0;

  /** @param forever true if the node is shutting down, and therefore stays in the resigned state */
  constructor(context: RaftContext, forever: boolean) {
    this.#context = context;
    this.votedFor = { id: context.self.id, directoryId: context.self.directoryId };
    // A leader that was removed from the voters is an observer, so the next leader does not notify it. This node must find the next leader
    // by itself before its broker session expires.
    const deadline = context.canStartElection ? context.electionDeadline() : context.now + context.config.retryBackoffMs;
    this.#electionDeadline = forever ? Number.POSITIVE_INFINITY : deadline;
  }

  deadline(): number {
    return this.#electionDeadline;
  }

  tick(): void {
    const { transitionTo: become, election, now } = this.#context;
    if (now >= this.#electionDeadline) become.unattached(election.epoch);
  }

  /** Sends EndQuorumEpoch to the other voters, so that they elect a new leader without waiting for a timeout. */
  notifyVoters(voters: readonly Voter[], message: EndQuorumEpochMessage): void {
    for (const voter of voters) {
      this.#pendingResponses++;
      this.#context.send(this, voter, message);
    }
  }

  /** Number of voters that have not responded to EndQuorumEpoch yet. */
  get pendingResponses(): number {
    return this.#pendingResponses;
  }

  handleResponse(): void {
    this.#pendingResponses--;
  }

  handleFailure(): void {
    this.#pendingResponses--;
  }

  flushed(): void {}

  leave(): void {}
}
