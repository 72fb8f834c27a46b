import { type Address, isSameAddress } from '#platform';
import type { RaftContext } from './context.ts';
import type { RaftVoteResponse, ReplicaKey, Voter } from './types.ts';
import { findVoter, isSameReplica, replicaKeyString } from './voters.ts';

/** Counts the votes of one election. The set of voters does not change during the election. */
export class VoteCounter {
  readonly voters: readonly Voter[];
  readonly #quorum: number;
  readonly #peers: readonly Address[];
  readonly #hasMovedVoter: boolean;
  readonly #granted = new Map<string, Voter>();
  readonly #denied = new Set<string>();
  /** Number of addresses that have responded with INVALID_VOTER_KEY or refused the connection, by voter. */
  readonly #notFoundCount = new Map<string, number>();

  constructor(context: RaftContext) {
    this.voters = context.electionVoters();
    this.#quorum = context.quorumSize();
    this.#peers = context.formation.addresses;
    const others = this.voters.filter((voter) => !isSameReplica(voter, context.self));
    this.#hasMovedVoter = others.some(({ address }) => !this.#peers.some((peer) => isSameAddress(peer, address)));
    const self = this.voters.find((voter) => isSameReplica(voter, context.self));
    if (self !== undefined) this.#granted.set(replicaKeyString(self), self);
  }

  get isWon(): boolean {
    return this.#granted.size >= this.#quorum;
  }

  /** True if the candidate can no longer win the election: too many voters have denied their vote. */
  get isLost(): boolean {
    return this.voters.length - this.#denied.size < this.#quorum;
  }

  hasDenied(voter: Voter): boolean {
    return this.#denied.has(replicaKeyString(voter));
  }

  get grantingVoters(): readonly Voter[] {
    return [...this.#granted.values()];
  }

  /**
   * Returns the addresses to which a voter's vote request is sent. Normally, this is only the voter's address in the VotersRecord. But if
   * `--peers` lacks the recorded address of any voter, brokers have probably moved. The request then also goes to all `--peers` addresses.
   * A broker that is not the intended voter responds with INVALID_VOTER_KEY.
   */
  addressesToTry({ address }: Voter): readonly Address[] {
    if (!this.#hasMovedVoter) return [address];
    return [address, ...this.#peers.filter((peer) => !isSameAddress(peer, address))];
  }

  countVote(replica: ReplicaKey, response: RaftVoteResponse): void {
    const voter = findVoter(this.voters, replica);
    if (voter === undefined) return;
    const key = replicaKeyString(replica);
    if (response.error === 'NONE' && response.granted) {
      this.#granted.set(key, voter);
      return;
    }
    if (response.error === 'INVALID_VOTER_KEY') this.#countNotFound(voter);
    else this.#denied.add(key);
  }

  /**
   * Counts an address that refuses connections. If all addresses of a voter refuse connections, the voter is down, and the candidate does
   * not wait for its vote.
   */
  countRefusedConnection(replica: ReplicaKey): void {
    const voter = findVoter(this.voters, replica);
    if (voter !== undefined) this.#countNotFound(voter);
  }

  #countNotFound(voter: Voter): void {
    const key = replicaKeyString(voter);
    const notFound = (this.#notFoundCount.get(key) ?? 0) + 1;
    this.#notFoundCount.set(key, notFound);
    if (notFound >= this.addressesToTry(voter).length) this.#denied.add(key);
  }
}

/** Sends vote or pre-vote requests to all other voters. */
export function requestVotes(
  context: RaftContext,
  state: Parameters<RaftContext['send']>[0],
  votes: VoteCounter,
  { preVote }: { preVote: boolean },
): void {
  for (const voter of votes.voters) {
    if (isSameReplica(voter, context.self)) continue;
    for (const address of votes.addressesToTry(voter)) {
      context.send(state, isSameAddress(address, voter.address) ? voter : { id: 'anyone', address }, {
        type: 'vote',
        clusterId: context.clusterId ?? null,
        epoch: context.election.epoch,
        candidate: { id: context.self.id, directoryId: context.self.directoryId },
        voter: { id: voter.id, directoryId: voter.directoryId },
        lastEpoch: context.log.lastEpoch,
        lastOffset: context.log.endOffset,
        preVote,
      });
    }
  }
}
