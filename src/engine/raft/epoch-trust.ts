import { type Address, isSameAddress } from '#platform';
import type { ErrorName } from '#protocol';
import { TokenBucket } from '#util';
import type { ClusterFormation } from './formation.ts';
import type { NodeView } from './state.ts';
import type { ElectionRequest, RaftResponse, ResponseBase } from './types.ts';
import { VoteRequestCheck } from './vote-request-check.ts';
import { findVoter, isSameReplica } from './voters.ts';

/** Long-term limit for the growth of the epoch. At this rate, the int32 epochs last for more than six years. */
const epochsPerSecond = 10;
/**
 * The largest epoch increase that this node accepts from voters at once. A cluster's epoch grows by less than this while a node is down.
 */
const voterBurstEpochs = 1_000_000;
/**
 * The largest epoch increase that unknown voters can cause at once. The limit is enough for ten restarts of the quorum; see
 * RaftContext.nextEpoch.
 */
const unknownVoterBurstEpochs = 10_000;
/**
 * How long this node waits for the known voters to elect a leader, in election timeouts. After this time, it also accepts election requests
 * from unknown voters.
 */
const votersTurnTimeouts = 4;
/**
 * How long this node accepts election requests from unknown voters, in election timeouts. The period starts after the known voters have
 * failed to elect a leader. It must be long enough for one election.
 */
const unknownTurnTimeouts = 2;

type TrustContext = NodeView & { readonly formation: ClusterFormation };

/**
 * Decides which requests and responses may change this node's epoch, vote or leader (R15). Messages from the voters in this node's log are
 * always accepted. Any other sender is an unknown voter. It may be an attacker, or a new voter that needs this node's vote (KIP-853).
 * Unknown voters are therefore accepted only briefly, each time the known voters fail to elect a leader. See docs/internals/raft.md,
 * "Requests of non-voters".
 */
export class EpochTrust {
  readonly #context: TrustContext;
  readonly #voterEpochs = new TokenBucket(voterBurstEpochs / epochsPerSecond);
  readonly #unknownVoterEpochs = new TokenBucket(unknownVoterBurstEpochs / epochsPerSecond);
  #observedEpoch: number | undefined;
  /** Monotonic time at which this node last had a live leader or entered an epoch. */
  #lastProgressAt = 0;
  #unknownTurnEndsAt = Number.NEGATIVE_INFINITY;

  constructor(context: TrustContext) {
    this.#context = context;
  }

  /**
   * Records the current time if this node has a live leader or has entered a new epoch. Call this before each event, so that a pause of the
   * process does not count as time without a leader.
   */
  observeProgress(): void {
    const { current, election, now } = this.#context;
    const hasLiveLeader = !current.grantsPreVote;
    if (hasLiveLeader) this.#unknownTurnEndsAt = Number.NEGATIVE_INFINITY;
    if (hasLiveLeader || election.epoch !== this.#observedEpoch) this.#lastProgressAt = now;
    this.#observedEpoch = election.epoch;
  }

  /**
   * Decides whether this node accepts an election request of the current or a later epoch. If the result is NONE, the caller may act on the
   * request and enter the epoch of the request.
   * @returns INCONSISTENT_VOTER_SET if this node does not accept requests of this sender now, INVALID_REQUEST if the epoch is too far ahead
   */
  admitRequest(request: ElectionRequest): Extract<ErrorName, 'NONE' | 'INCONSISTENT_VOTER_SET' | 'INVALID_REQUEST'> {
    const { config, election, now } = this.#context;
    const isKnown = this.isFromKnownSender(request);
    if (!isKnown && !this.#hearsUnknownVoter(request)) return 'INCONSISTENT_VOTER_SET';
    const epochs = isKnown ? this.#voterEpochs : this.#unknownVoterEpochs;
    const step = request.epoch - election.epoch;
    if (step > epochs.available(epochsPerSecond, now)) return 'INVALID_REQUEST';
    // Do not change any state for a pre-vote from an unknown voter. Unknown voters are accepted for a limited period, which only a real
    // vote request may start. That request reaches all lagging nodes at the same time.
    if (!isKnown && request.type === 'vote' && request.preVote) return 'NONE';
    epochs.take(step, epochsPerSecond, now);
    if (!isKnown && now >= this.#unknownTurnEndsAt) this.#unknownTurnEndsAt = now + unknownTurnTimeouts * config.electionTimeoutMs;
    return 'NONE';
  }

  /**
   * Decides whether this node accepts the epoch and the leader in a response. Call this only for a response from the current epoch or a
   * later one.
   * @returns the epoch that this node may enter, or undefined if it must ignore the epoch and the leader. The result is capped if the
   * response's epoch is too far ahead
   */
  admitResponse(response: RaftResponse & ResponseBase, from: Address): number | undefined {
    const { election, now, voters } = this.#context;
    const { epoch, leaderId } = response;
    if (!this.#isFromKnownAddress(response, from)) return undefined;
    if (this.#isForming && leaderId >= 0 && !this.#isKnownBroker(leaderId)) return undefined;
    // Accept any epoch, because a node without a log knows no voters, and can be any number of epochs behind.
    if (voters.latest.length === 0) return epoch;
    const step = Math.min(epoch - election.epoch, Math.floor(this.#voterEpochs.available(epochsPerSecond, now)));
    this.#voterEpochs.take(step, epochsPerSecond, now);
    return election.epoch + step;
  }

  /** Whether the sender is a known voter. The broker has checked that the sender has the broker id in the request. */
  isFromKnownSender(request: ElectionRequest): boolean {
    const { election, formation, leader, voters } = this.#context;
    if (request.type === 'vote') {
      const { candidate } = request;
      if (this.#isForming) return findVoter(voters.latest, candidate) !== undefined || formation.hasFoundReplica(candidate);
      return this.#isKnownBroker(candidate.id);
    }
    // Accept EndQuorumEpoch from the leader of the current epoch, even if that leader was removed from the voter set.
    if (request.type === 'endQuorumEpoch' && request.epoch === election.epoch && request.leaderId === leader?.id) return true;
    return this.#isKnownBroker(request.leaderId);
  }

  /** Whether this node belongs to no cluster yet. Such a node trusts only the brokers that it has found at its `--peers` addresses. */
  get #isForming(): boolean {
    return this.#context.clusterId === undefined && !this.#context.initialVotersCommitted;
  }

  /** Whether a voter has this broker id. The directory id may differ, because a voter keeps its broker id when its disk is replaced. */
  #isKnownBroker(brokerId: number): boolean {
    const { formation, initialVotersCommitted, voters } = this.#context;
    const found = initialVotersCommitted ? [] : formation.initialVoters();
    return [...voters.latest, ...found].some(({ id }) => id === brokerId);
  }

  #isFromKnownAddress(response: RaftResponse & ResponseBase, from: Address): boolean {
    const { election, formation, voters } = this.#context;
    if (voters.latest.some(({ address }) => isSameAddress(address, from))) return true;
    // Check the previous voter set too, because it contains the address of a leader that has just removed itself from the voters.
    const wasVoter = voters.previous.some(({ address }) => isSameAddress(address, from));
    if (wasVoter && response.epoch <= election.epoch) return true;
    if (!wasVoter && !formation.addresses.some((address) => isSameAddress(address, from))) return false;
    // Treat a removed voter or a broker in `--peers` as an unknown voter. Such a sender may be an observer in a later epoch than the
    // voters. But trust the response if it names the leader, or if it comes from a voter that has moved to this address.
    const isRequestedVoter = response.type === 'vote' && response.error !== 'INVALID_VOTER_KEY';
    return isRequestedVoter || response.leaderId >= 0 || this.#isUnknownVotersTurn;
  }

  #hearsUnknownVoter(request: ElectionRequest): boolean {
    if (this.#isForming || request.type === 'endQuorumEpoch') return false;
    if (request.type === 'vote' && !new VoteRequestCheck(this.#context, request).isLogUpToDate) return false;
    return this.#isUnknownVotersTurn;
  }

  /**
   * Whether this node accepts messages from unknown voters now. It accepts them only during short periods. True if such a period is in
   * progress or may start now.
   */
  get #isUnknownVotersTurn(): boolean {
    const { config, isElectionDeferred, now, self, voters } = this.#context;
    // Reject unknown voters if this node is the only voter, because no voter change can be committed without this node. Make an exception
    // while its election is deferred. Its log may then be stale, and lack a voter change.
    if (voters.latest.length === 1 && isSameReplica(voters.latest[0]!, self) && !isElectionDeferred) return false;
    if (now < this.#unknownTurnEndsAt) return true;
    return now >= Math.max(this.#lastProgressAt, this.#unknownTurnEndsAt) + votersTurnTimeouts * config.electionTimeoutMs;
  }
}
