import { type Address, isSameAddress } from '#platform';
import type { RaftRequest, RaftResponse, ReplicaKey, Voter } from './types.ts';
import { findVoter, replicaKeyString } from './voters.ts';

/**
 * Detects voters whose disk was lost or replaced. A broker with a new disk has a new directory id, and responds with INVALID_VOTER_KEY to
 * vote requests for the old directory id.
 */
export class LostVoters {
  readonly #keys = new Set<string>();

  handleResponse(voters: readonly Voter[], request: RaftRequest, response: RaftResponse, from: Address): void {
    if (request.type !== 'vote' || response.type !== 'vote') return;
    const voter = findVoter(voters, request.voter);
    if (voter === undefined || !isSameAddress(voter.address, from)) return;
    if (response.error === 'INVALID_VOTER_KEY') this.#keys.add(replicaKeyString(voter));
    else this.#keys.delete(replicaKeyString(voter));
  }

  /**
   * Records the directory id that a broker currently uses. This is the only way for an observer to learn that a voter has a new disk,
   * because observers send no vote requests.
   */
  noteReplica(voters: readonly Voter[], { id, directoryId }: ReplicaKey): void {
    const voter = voters.find((voter) => voter.id === id);
    if (voter === undefined) return;
    if (findVoter(voters, { id, directoryId }) === undefined) this.#keys.add(replicaKeyString(voter));
    else this.#keys.delete(replicaKeyString(voter));
  }

  findLostVoters(voters: readonly Voter[]): readonly Voter[] {
    return voters.filter((voter) => this.#keys.has(replicaKeyString(voter)));
  }
}
