import type { Random } from '#platform';
import type { RaftRequest, RaftResponse, Voter } from '#raft/types.ts';
import type { SimulatedNode } from './simulated-node.ts';

const maxInt32 = 2 ** 31 - 1;
const epochSteps = [0, 0, 1, 1, 2, 700, 9_000, 999_999, maxInt32];

/** The address of all hostile brokers. No simulated node has this port. */
export const hostileAddress = { host: 'hostile', port: 99 };

/**
 * A program that acts as brokers with new ids. It knows the state of all nodes, and tries to raise their epochs, win their votes and become
 * their leader. It serves no records: see docs/internals/raft.md, "Requests of non-voters".
 */
export class HostileBroker {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Returns a random request for this node. */
  requestFor({ core, log, self: voter }: SimulatedNode): RaftRequest {
    const self = this.#self();
    const epoch = this.#epochAfter(core.epoch);
    const base = { clusterId: null, epoch };
    const vote = { ...base, type: 'vote', candidate: self, voter, lastEpoch: epoch, lastOffset: log.endOffset + 1n } as const;
    const position = { fetchOffset: log.endOffset, lastFetchedEpoch: log.lastEpoch, highWatermark: 0n };
    return this.#pick<RaftRequest>([
      { ...vote, preVote: true },
      { ...vote, preVote: false },
      { ...base, type: 'beginQuorumEpoch', leaderId: self.id, leaderAddress: self.address, voter },
      { ...base, type: 'endQuorumEpoch', leaderId: self.id, preferred: [voter] },
      { ...base, type: 'fetch', replica: self, ...position, maxWaitMs: 0 },
      { ...base, type: 'fetchSnapshot', replica: self, snapshot: { endOffset: 1n, epoch }, position: 0 },
      { ...base, type: 'updateVoter', voter: self },
    ]);
  }

  /** Returns the response to a fetch of this node. It names any broker as the leader, at the hostile address. */
  responseFor({ core }: SimulatedNode): RaftResponse {
    const leader = {
      epoch: this.#epochAfter(core.epoch),
      leaderId: this.#pick([-1, 1, 2, this.#self().id]),
      leaderAddress: hostileAddress,
    };
    return { type: 'fetch', error: 'FENCED_LEADER_EPOCH', ...leader, highWatermark: -1n, logStartOffset: -1n };
  }

  #self(): Voter {
    return { id: 100 + this.#random.below(3), directoryId: 'hostile-directory', address: hostileAddress };
  }

  #epochAfter(epoch: number): number {
    return Math.min(maxInt32, epoch + this.#pick(epochSteps));
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)]!;
  }
}
