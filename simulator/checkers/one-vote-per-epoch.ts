import type { Broker } from '#broker';
import type { ClusterObserver } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';

/**
 * Checks that a broker votes for only one candidate per epoch, even after a restart (R2). Also checks that the epoch in a broker's
 * responses never decreases (R3). A broker violates R2 if it sends a vote before flushing it, loses power, and then votes for another
 * candidate.
 */
export class OneVotePerEpochChecker implements ClusterObserver {
  readonly #votes = new Map<string, number>();
  readonly #epochs = new Map<string, number>();

  brokerOpened(name: string, { raft }: Broker): void {
    const vote = raft.vote.bind(raft);
    raft.vote = async (request) => {
      const response = await vote(request);
      const [requested] = request.topics[0]?.partitions ?? [];
      const [granted] = response.topics[0]?.partitions ?? [];
      if (requested === undefined || granted === undefined || requested.preVote) return response;
      this.#checkEpoch(name, granted.leaderEpoch);
      if (granted.voteGranted) this.#checkVote(name, requested.replicaEpoch, requested.replicaId);
      return response;
    };
  }

  diskReplaced(name: string): void {
    this.#epochs.delete(name);
    for (const key of this.#votes.keys()) if (key.startsWith(`${name}/`)) this.#votes.delete(key);
  }

  #checkEpoch(name: string, epoch: number): void {
    const known = this.#epochs.get(name) ?? -1;
    if (epoch < known) throw new Violation('R3', `${name} responds with epoch ${epoch}, lower than epoch ${known} in an earlier response`);
    this.#epochs.set(name, epoch);
  }

  #checkVote(name: string, epoch: number, candidate: number): void {
    const key = `${name}/${epoch}`;
    const known = this.#votes.get(key);
    if (known !== undefined && known !== candidate)
      throw new Violation('R2', `${name} voted for ${known} and for ${candidate} in epoch ${epoch}`);
    this.#votes.set(key, candidate);
  }
}
