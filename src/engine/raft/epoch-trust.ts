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
/** How far voters can raise the epoch at once. This is more epochs than a cluster uses while a node is down. */
const voterBurstEpochs = 1_000_000;
/** How far unknown voters can raise the epoch at once: enough for ten restarts of the quorum, see RaftContext.nextEpoch. */
const unknownVoterBurstEpochs = 10_000;
/** How long the known voters get to elect a leader before unknown voters are heard, in election timeouts. */
const votersTurnTimeouts = 4;
/** How long unknown voters are then heard, in election timeouts. One election must fit into this time. */
const unknownTurnTimeouts = 2;

type TrustContext = NodeView & { readonly formation: ClusterFormation };

/**
 * Decides which requests and responses may change the epoch, the vote or the leader of this node (R15).
 *
 * The voters in this node's log are always heard. Every other sender is an unknown voter: an attacker, or a new voter that may need this
 * node's vote (KIP-853). So unknown voters get a short turn whenever the known voters fail to elect a leader. See
 * docs/internals/raft.md, "Requests of non-voters".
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

  /** Call this before each event. If the process was paused, the pause then counts as time with a live leader. */
  observeProgress(): void {
    const { current, election, now } = this.#context;
    const hasLiveLeader = !current.grantsPreVote;
    if (hasLiveLeader) this.#unknownTurnEndsAt = Number.NEGATIVE_INFINITY;
    if (hasLiveLeader || election.epoch !== this.#observedEpoch) this.#lastProgressAt = now;
    this.#observedEpoch = election.epoch;
  }

  /**
   * Decides on a request of the current or a later epoch. If the result is NONE, the caller may act on the request and enter its epoch.
   * @returns INCONSISTENT_VOTER_SET if the sender is not heard now, INVALID_REQUEST if the epoch is too far ahead
   */
  admitRequest(request: ElectionRequest): Extract<ErrorName, 'NONE' | 'INCONSISTENT_VOTER_SET' | 'INVALID_REQUEST'> {
    const { config, election, now } = this.#context;
    const isKnown = this.isFromKnownSender(request);
    if (!isKnown && !this.#hearsUnknownVoter(request)) return 'INCONSISTENT_VOTER_SET';
    const epochs = isKnown ? this.#voterEpochs : this.#unknownVoterEpochs;
    const step = request.epoch - election.epoch;
    if (step > epochs.available(epochsPerSecond, now)) return 'INVALID_REQUEST';
    // An unknown voter's pre-vote changes nothing. The turn starts with its vote request, which reaches all lagging nodes at once.
    if (!isKnown && request.type === 'vote' && request.preVote) return 'NONE';
    epochs.take(step, epochsPerSecond, now);
    if (!isKnown && now >= this.#unknownTurnEndsAt) this.#unknownTurnEndsAt = now + unknownTurnTimeouts * config.electionTimeoutMs;
    return 'NONE';
  }

  /**
   * Decides on a response of the current or a later epoch.
   * @returns the epoch that this node may enter, which is lower than that of the response if it is too far ahead; undefined to ignore the
   * epoch and the leader in the response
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
    // A leader can end its own epoch, even after its removal from the voters.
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
    // The previous voter set has the address of a leader that has just removed itself.
    const wasVoter = voters.previous.some(({ address }) => isSameAddress(address, from));
    if (wasVoter && response.epoch <= election.epoch) return true;
    if (!wasVoter && !formation.addresses.some((address) => isSameAddress(address, from))) return false;
    // A removed voter or a broker in `--peers` may be an observer in a later epoch than the voters. It is an unknown voter, unless it
    // is a voter that has moved or it names the leader.
    const isRequestedVoter = response.type === 'vote' && response.error !== 'INVALID_VOTER_KEY';
    return isRequestedVoter || response.leaderId >= 0 || this.#isUnknownVotersTurn;
  }

  #hearsUnknownVoter(request: ElectionRequest): boolean {
    if (this.#isForming || request.type === 'endQuorumEpoch') return false;
    if (request.type === 'vote' && !new VoteRequestCheck(this.#context, request).isLogUpToDate) return false;
    return this.#isUnknownVotersTurn;
  }

  /** Whether the unknown voters' turn is running or can start. */
  get #isUnknownVotersTurn(): boolean {
    const { config, isElectionDeferred, now, self, voters } = this.#context;
    // The only voter elects itself, and no voter change can be committed without it. Only a stale log can lack a change.
    if (voters.latest.length === 1 && isSameReplica(voters.latest[0]!, self) && !isElectionDeferred) return false;
    if (now < this.#unknownTurnEndsAt) return true;
    return now >= Math.max(this.#lastProgressAt, this.#unknownTurnEndsAt) + votersTurnTimeouts * config.electionTimeoutMs;
  }
}
