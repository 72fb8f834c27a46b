import { type Address, formatAddress, isSameAddress } from '#platform';
import type { Peer } from '#transport';
import type { RaftContext } from './context.ts';
import type { RequestSender } from './state.ts';
import type { RaftRequest, RaftResponse } from './types.ts';
import { isSameReplica } from './voters.ts';

/**
 * Leader search: sends a fetch to each voter and peer in turn, because every response names the leader. The search never waits for a
 * response, since a request to a hung broker lasts most of a broker session. It runs while the state asks for it; see RaftState.searchAt.
 */
export class LeaderSearch implements RequestSender {
  readonly #context: RaftContext;
  /** The addresses that have not responded yet. */
  readonly #pending = new Set<string>();
  #nextAt = 0;
  #lastIndex: number | undefined;
  /** The leader of an earlier epoch that a response has named. This node may be able to follow it as an observer. */
  #earlierLeader: Peer | undefined;

  constructor(context: RaftContext) {
    this.#context = context;
  }

  /** Monotonic time at which {@link tick} sends the next request. */
  deadline(): number {
    const { searchAt } = this.#context.current;
    if (searchAt === undefined || !this.#peers().some((peer) => this.#canAsk(peer))) return Number.POSITIVE_INFINITY;
    return Math.max(searchAt, this.#nextAt);
  }

  tick(): void {
    const context = this.#context;
    if (context.now < this.deadline()) return;
    const peer = this.#earlierLeader !== undefined && this.#canAsk(this.#earlierLeader) ? this.#earlierLeader : this.#nextPeer();
    this.#earlierLeader = undefined;
    this.#nextAt = context.now + context.config.retryBackoffMs;
    this.#pending.add(formatAddress(peer.address));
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

  /** Remembers a leader of an earlier epoch. If the response names any other leader, this node has already become its follower. */
  handleResponse(_request: RaftRequest, response: RaftResponse, from: Address): void {
    const isEarlier = response.type === 'fetch' && response.epoch < this.#context.election.epoch;
    const named = isEarlier && response.leaderAddress ? { id: response.leaderId, address: response.leaderAddress } : undefined;
    if (named !== undefined && this.#canAsk(named)) this.#earlierLeader = named;
    this.#pending.delete(formatAddress(from));
  }

  handleFailure(_request: RaftRequest, _refused: boolean, to: Address): void {
    this.#pending.delete(formatAddress(to));
  }

  /** Starts at a random peer, so that the brokers of a cluster do not all ask the same one. */
  #nextPeer(): Peer {
    const peers = this.#peers();
    let index = this.#lastIndex ?? this.#context.random.below(peers.length);
    do index = (index + 1) % peers.length;
    while (!this.#canAsk(peers[index]!));
    this.#lastIndex = index;
    return peers[index]!;
  }

  /** A follower skips its own leader, which has a fetch already. */
  #canAsk({ address }: Peer): boolean {
    const followed = this.#context.current.leader?.address;
    return !this.#pending.has(formatAddress(address)) && (followed === undefined || !isSameAddress(followed, address));
  }

  #peers(): readonly Peer[] {
    const context = this.#context;
    if (context.hasNoCluster) return [];
    const voters = context.voters.latest.filter((voter) => !isSameReplica(voter, context.self));
    return [...voters, ...context.formation.addresses.map((address): Peer => ({ id: 'anyone', address }))];
  }
}
