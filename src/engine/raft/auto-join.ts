import { type Address, isSameAddress } from '#platform';
import type { RaftContext } from './context.ts';
import type { RaftResponse, ReplicaKey, VoteMessage, Voter } from './types.ts';
import type { Leadership, VoterChanges } from './voter-changes.ts';
import { isSameReplica, replicaKeyString } from './voters.ts';

const addressSearchIntervalMs = 250;
/**
 * Minimum time between two attempts to find the address of the same observer. Retries are needed because the first attempt can fail on a
 * stale connection.
 */
const addressSearchRetryMs = 1000;

/**
 * Automatically adds observers as voters after they have caught up (KIP-1186). There are two cases:
 *
 * - A voter has restarted with an empty disk, and therefore has a new directory id. The leader replaces the old directory id in the voter
 *   set with the new one. If another process still fetches with the old directory id, the leader does not replace it.
 * - A broker is listed in `--peers`, but was down when the cluster was formed.
 *
 * The leader first finds the observer's address: it sends a pre-vote request for the observer to all known addresses. Every broker except
 * the observer responds with INVALID_VOTER_KEY.
 */
export class AutoJoin {
  readonly #context: RaftContext;
  readonly #leader: Leadership;
  readonly #changes: VoterChanges;
  readonly #nextSearchPerReplica = new Map<string, number>();
  #nextSearchAt: number;

  constructor(context: RaftContext, leader: Leadership, changes: VoterChanges) {
    this.#context = context;
    this.#leader = leader;
    this.#changes = changes;
    this.#nextSearchAt = context.now + addressSearchIntervalMs;
  }

  deadline(): number {
    return this.#nextSearchAt;
  }

  tick(): void {
    const context = this.#context;
    if (context.now < this.#nextSearchAt) return;
    this.#nextSearchAt = context.now + addressSearchIntervalMs;
    if (this.#changes.blockedReason !== undefined) return;
    const candidate = this.#leader.progress
      .observers(context.voters.latest, context.now)
      .map(({ replica }) => replica)
      .find((replica) => this.#canBecomeVoter(replica) && context.now >= (this.#nextSearchPerReplica.get(replicaKeyString(replica)) ?? 0));
    if (candidate === undefined) return;
    this.#nextSearchPerReplica.set(replicaKeyString(candidate), context.now + addressSearchRetryMs);
    for (const address of this.#addressesToTry(candidate)) this.#sendPreVote(address, candidate);
  }

  /** Handles the response to a pre-vote request that was sent to check whether `request.voter` is at address `from`. */
  handleVoteResponse(request: VoteMessage, response: RaftResponse, from: Address): void {
    if (response.type !== 'vote' || response.error !== 'NONE' || !this.#canBecomeVoter(request.voter)) return;
    const voter = { ...request.voter, address: from };
    const before = this.#voterWithId(voter);
    if (before === undefined || before.awaited === true) this.#changes.addVoter(voter);
    else this.#changes.replace(before, voter);
  }

  #canBecomeVoter(replica: ReplicaKey): boolean {
    if (!this.#changes.isCaughtUp(replica)) return false;
    const before = this.#voterWithId(replica);
    if (before === undefined) return this.#context.formation.addsLateBrokers;
    return before.awaited === true || this.#hasStoppedFetching(before);
  }

  /** Finds a voter by broker id. The voter set contains at most one directory id per broker. */
  #voterWithId({ id }: ReplicaKey): Voter | undefined {
    return this.#context.voters.recorded.find((member) => member.id === id);
  }

  #hasStoppedFetching(voter: Voter): boolean {
    const { config, now, self } = this.#context;
    return !isSameReplica(voter, self) && now - this.#leader.lastFetchTimeOf(voter) > config.fetchTimeoutMs / 2;
  }

  #addressesToTry(replica: ReplicaKey): readonly Address[] {
    const peers = this.#context.formation.addresses;
    const before = this.#voterWithId(replica)?.address;
    return before === undefined || peers.some((address) => isSameAddress(address, before)) ? peers : [before, ...peers];
  }

  #sendPreVote(address: Address, replica: ReplicaKey): void {
    const { clusterId, election, log, self } = this.#context;
    this.#context.send(
      this.#leader,
      { id: 'anyone', address },
      {
        type: 'vote',
        clusterId: clusterId ?? null,
        epoch: election.epoch,
        candidate: { id: self.id, directoryId: self.directoryId },
        voter: { id: replica.id, directoryId: replica.directoryId },
        lastEpoch: log.lastEpoch,
        lastOffset: log.endOffset,
        preVote: true,
      },
    );
  }
}
