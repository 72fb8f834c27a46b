import type { NodeView } from './state.ts';
import type { VoteMessage } from './types.ts';
import { isSameReplica } from './voters.ts';

/** Decides whether this node grants a vote request. */
export class VoteRequestCheck {
  readonly context: NodeView;
  readonly request: VoteMessage;

  constructor(context: NodeView, request: VoteMessage) {
    this.context = context;
    this.request = request;
  }

  /**
   * Whether this node may vote at all. A node that is repairing a corrupt log must not vote, because its log may lack records that it has
   * acknowledged (R13).
   */
  get canVote(): boolean {
    return this.context.repairTarget === undefined;
  }

  /** Whether the candidate's log is at least as up to date as this node's log (R6). */
  get isLogUpToDate(): boolean {
    const { log } = this.context;
    const { lastEpoch, lastOffset } = this.request;
    return lastEpoch > log.lastEpoch || (lastEpoch === log.lastEpoch && lastOffset >= log.endOffset);
  }

  /**
   * True if this node has not voted for another candidate in this epoch and knows no leader of the epoch (R2). Call this only after the
   * node has entered the epoch of the vote request.
   */
  get canVoteForCandidate(): boolean {
    const { current, election } = this.context;
    if (current.votedFor !== undefined) return isSameReplica(current.votedFor, this.request.candidate);
    if (election.leaderId >= 0) return false;
    return current.name === 'unattached' || current.name === 'prospective';
  }
}
