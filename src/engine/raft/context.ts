import assert from 'node:assert/strict';
import { type Address, backoffMs, type Random } from '#platform';
import type { ErrorName } from '#protocol';
import type { Peer } from '#transport';
import { EpochTrust } from './epoch-trust.ts';
import type { ClusterFormation } from './formation.ts';
import { isRepaired } from './repair.ts';
import type { KnownLeader, RaftState, RequestSender, StateTransitions } from './state.ts';
import type {
  BatchInfo,
  ElectionState,
  EpochEnd,
  LogView,
  RaftConfig,
  RaftEffect,
  RaftRequest,
  RaftResponse,
  ReplicaKey,
  ResponseBase,
  SnapshotId,
  Voter,
} from './types.ts';
import { findVoter, majorityOf, type VoterHistory, zeroDirectoryId } from './voters.ts';

interface OutstandingRequest {
  readonly requester: RequestSender;
  readonly request: RaftRequest;
  readonly to: Address;
  readonly deadline: number;
}

/**
 * Data shared by all states of a node: identity, log, voters, epoch, outstanding requests, and the effects that the current event has
 * caused so far.
 */
export class RaftContext {
  readonly self: Voter;
  readonly config: RaftConfig;
  readonly random: Random;
  readonly log: LogView;
  readonly voters: VoterHistory;
  readonly peers: readonly Address[];
  readonly trust = new EpochTrust(this);
  now = 0;
  /**
   * The most recent leader that has resigned. Responses from other brokers may still name it as the leader, but this node no longer follows
   * it.
   */
  resignedLeader: { readonly id: number; readonly epoch: number } | undefined;
  clusterId: string | undefined;
  highWatermark: bigint;
  /** Whether this node knows that the cluster's first VotersRecord is committed. */
  initialVotersCommitted: boolean;
  /** Epoch and end offset that a node with a corrupt log must reach before it is allowed to vote (R13). Undefined if the log is intact. */
  repairTarget: EpochEnd | undefined;
  /**
   * The voter set at the time when this node deferred its election. The election stays deferred until a newer voter set arrives. See {@link
   * RaftConfig.defersAsOnlyVoter}.
   */
  deferringVoters: readonly Voter[] | undefined;
  transitionTo!: StateTransitions;
  current!: RaftState;
  formation!: ClusterFormation;
  #election: ElectionState;
  #effects: RaftEffect[] = [];
  #nextRequestId = 1;
  /** Number of elections that this node has lost in a row. */
  #lostElections = 0;
  /** True from a restart with an existing log until this node sees a commit or becomes a candidate. */
  #hasJustRestarted: boolean;
  readonly #outstanding = new Map<number, OutstandingRequest>();

  constructor(options: {
    self: Voter;
    config: RaftConfig;
    random: Random;
    log: LogView;
    voters: VoterHistory;
    peers: readonly Address[];
    clusterId: string | undefined;
    initialVotersCommitted: boolean;
    election: ElectionState;
    repairTarget?: EpochEnd | undefined;
  }) {
    this.self = options.self;
    this.config = options.config;
    this.random = options.random;
    this.log = options.log;
    this.voters = options.voters;
    this.peers = options.peers;
    this.clusterId = options.clusterId;
    this.initialVotersCommitted = options.initialVotersCommitted;
    this.repairTarget = options.repairTarget;
    this.#election = options.election;
    this.#hasJustRestarted = options.log.endOffset > 0n;
    this.highWatermark = options.log.latestSnapshot?.endOffset ?? options.log.startOffset;
  }

  /** The latest epoch, vote and leader. They may not be persisted yet. */
  get election(): ElectionState {
    return this.#election;
  }

  /**
   * The leader of this node's current epoch. Undefined while this node is an observer that follows the leader of an earlier epoch; see
   * Follower.
   */
  get leader(): KnownLeader | undefined {
    const { leader } = this.current;
    return leader?.id === this.#election.leaderId ? leader : undefined;
  }

  emit(effect: RaftEffect): void {
    this.#effects.push(effect);
  }

  respond(requestId: number, response: RaftResponse): void {
    this.emit({ type: 'respond', requestId, response });
  }

  /** Returns the effects that were emitted since the last call. The caller must carry them out. */
  takeEffects(): readonly RaftEffect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  /** Persists the epoch, vote and leader. Later messages of this node are sent only after this write has completed (R2, R3). */
  persistElection(election: ElectionState): void {
    const saved = this.#election;
    assert(election.epoch >= saved.epoch, `the persisted epoch would decrease from ${saved.epoch} to ${election.epoch} (R3)`);
    const sameVote = election.votedFor?.id === saved.votedFor?.id && election.votedFor?.directoryId === saved.votedFor?.directoryId;
    if (election.epoch === saved.epoch && election.leaderId === saved.leaderId && sameVote) return;
    if (election.epoch === saved.epoch && saved.votedFor !== undefined) assert(sameVote, `voted twice in epoch ${election.epoch} (R2)`);
    this.formation.persistPeers();
    this.#election = election;
    this.emit({ type: 'persistElection', election });
  }

  /**
   * Chooses the epoch for a new candidacy. The first candidacy after a restart skips a random number of epochs, so that it does not reuse
   * an epoch. A voter restored from a backup has forgotten its votes, so a reused epoch could get a second leader. Two logs could then
   * differ at the same offset and epoch, and no follower could detect it (R5).
   */
  nextEpoch(): number {
    const { skippedEpochs } = this.config;
    const skips = this.#hasJustRestarted && skippedEpochs > 0 && (this.voters.latest.length > 1 || this.config.defersAsOnlyVoter);
    this.#hasJustRestarted = false;
    return this.#election.epoch + 1 + (skips ? skippedEpochs + this.random.below(skippedEpochs) : 0);
  }

  /** Number of voters needed to elect a leader or commit a record. See docs/internals/raft.md, "Forming a cluster". */
  quorumSize(): number {
    const voters = this.voters.latest.length;
    if (this.initialVotersCommitted || this.voters.hasChanged) return majorityOf(voters);
    return Math.max(majorityOf(this.formation.brokerCount), majorityOf(voters));
  }

  /**
   * The voters in an election, including this node. Before the cluster is formed, these are the live brokers that peer discovery has found.
   */
  electionVoters(): readonly Voter[] {
    return this.voters.latest.length > 0 ? this.voters.latest : this.formation.initialVoters();
  }

  /**
   * Whether this node can start an election. True for voters, and for new brokers that are forming a cluster. Also true for a removed voter
   * until its removal is committed. Until then, it may be the only node whose log is complete enough to win the election (Raft thesis,
   * 4.2.2).
   */
  get canStartElection(): boolean {
    if (this.repairTarget !== undefined || this.isElectionDeferred) return false;
    const { latest, latestOffset, previous } = this.voters;
    if (latest.length > 0) {
      return (
        findVoter(latest, this.self) !== undefined || (latestOffset >= this.highWatermark && findVoter(previous, this.self) !== undefined)
      );
    }
    return this.config.formsCluster && this.clusterId === undefined && this.log.endOffset === 0n;
  }

  /**
   * Whether this node is a voter, but must not start an election yet. The node still votes for others. The deferral ends when the node
   * receives a new voter set from a leader.
   */
  get isElectionDeferred(): boolean {
    return this.deferringVoters === this.voters.latest;
  }

  /**
   * Whether a request for `replica` is addressed to this node. Broker id -1 and the all-zero directory id are wildcards that match every
   * node.
   */
  isThisReplica(replica: ReplicaKey): boolean {
    if (replica.id !== -1 && replica.id !== this.self.id) return false;
    return replica.directoryId === zeroDirectoryId || replica.directoryId === this.self.directoryId;
  }

  /** Whether this broker is new and has not joined or formed a cluster yet. */
  get hasNoCluster(): boolean {
    return this.clusterId === undefined && this.voters.latest.length === 0;
  }

  send(
    requester: RequestSender,
    { id: expectedId, address: to }: Peer,
    request: RaftRequest,
    timeoutMs = this.config.requestTimeoutMs,
  ): void {
    const requestId = this.#nextRequestId++;
    this.#outstanding.set(requestId, { requester, request, to, deadline: this.now + timeoutMs });
    this.emit({ type: 'send', requestId, to, expectedId, request });
  }

  /** Removes an outstanding request and returns it. Returns undefined if the request has timed out or already got its response. */
  removeOutstandingRequest(requestId: number): OutstandingRequest | undefined {
    const outstanding = this.#outstanding.get(requestId);
    this.#outstanding.delete(requestId);
    return outstanding;
  }

  /** Fails the outstanding requests that have timed out. */
  expireRequests(): void {
    for (const [requestId, outstanding] of this.#outstanding) {
      if (outstanding.deadline > this.now) continue;
      this.#outstanding.delete(requestId);
      outstanding.requester.handleFailure(outstanding.request, false, outstanding.to);
    }
  }

  nextRequestTimeout(): number {
    let next = Number.POSITIVE_INFINITY;
    for (const outstanding of this.#outstanding.values()) next = Math.min(next, outstanding.deadline);
    return next;
  }

  responseBase(error: ErrorName, leader: KnownLeader | undefined): ResponseBase {
    return { error, epoch: this.#election.epoch, leaderId: leader?.id ?? -1, leaderAddress: leader?.address };
  }

  /** A random time between `ms` and twice `ms` from now. */
  randomDeadline(ms: number): number {
    return this.now + ms + this.random.below(Math.max(1, Math.ceil(ms)));
  }

  /**
   * How long a preferred successor of the last leader waits before it starts an election. The successors start one after another, so that
   * they do not split the vote.
   * @param position index in the list of successors. The successor at index 0 does not wait
   */
  successorBackoffMs(position: number): number {
    return position <= 0 ? 0 : backoffMs({ initialMs: 50, maxMs: this.config.electionBackoffMaxMs }, position) + this.random.below(50);
  }

  /** Random backoff after a lost election, so that a split vote does not repeat. The maximum doubles with each lost election in a row. */
  lostElectionBackoffMs(): number {
    this.#lostElections++;
    const maxMs = backoffMs({ initialMs: 100, maxMs: this.config.electionBackoffMaxMs }, this.#lostElections);
    return 1 + this.random.below(Math.max(1, maxMs));
  }

  /** Resets the count of lost elections. Called when this node has a leader. */
  electionEnded(): void {
    this.#lostElections = 0;
  }

  electionDeadline(): number {
    return this.randomDeadline(this.clusterId === undefined ? this.formation.electionTimeoutMs() : this.config.electionTimeoutMs);
  }

  /**
   * Advances the high watermark to `offset`. Returns false if the high watermark is already at or above `offset`. The first advance commits
   * the cluster's first VotersRecord.
   */
  raiseHighWatermark(offset: bigint): boolean {
    if (offset <= this.highWatermark) return false;
    assert(offset <= this.log.endOffset, `high watermark ${offset} is beyond the log end offset ${this.log.endOffset} (R9)`);
    this.highWatermark = offset;
    this.#hasJustRestarted = false;
    this.formation.highWatermarkAdvanced();
    this.emit({ type: 'highWatermark', offset });
    return true;
  }

  /**
   * Ends the repair of a corrupt log if the log is complete again. After the repair, this node can vote again. Called after each successful
   * fetch.
   */
  finishRepairIfComplete(leaderHighWatermark: bigint, leaderHasNoMoreRecords: boolean): void {
    if (this.repairTarget === undefined) return;
    const leader = { epoch: this.election.epoch, highWatermark: leaderHighWatermark, hasNoMoreRecords: leaderHasNoMoreRecords };
    if (!isRepaired(this.repairTarget, this.log, this.highWatermark, leader)) return;
    this.repairTarget = undefined;
    this.emit({ type: 'repaired' });
  }

  /** Appends batches that were copied from the log of another node. The local log must be a prefix of the other node's log. */
  appendCopied(batches: readonly BatchInfo[], bytes: Buffer): void {
    let { endOffset, lastEpoch } = this.log;
    for (const batch of batches) {
      assert(batch.baseOffset === endOffset, `fetched the batch at offset ${batch.baseOffset}, expected offset ${endOffset} (R5)`);
      assert(batch.epoch >= lastEpoch, `fetched a batch of epoch ${batch.epoch} after one of epoch ${lastEpoch} (R5)`);
      assert(batch.epoch <= this.election.epoch, `fetched a batch of epoch ${batch.epoch} in epoch ${this.election.epoch} (R5)`);
      endOffset = batch.lastOffset + 1n;
      lastEpoch = batch.epoch;
      if (batch.voters !== undefined) this.voters.append(batch.voters.offset, batch.voters.voters);
    }
    this.emit({ type: 'appendFetched', batches, bytes });
  }

  /** Truncates the log. Records below the high watermark are committed and must not be truncated (R10). */
  truncate(offset: bigint): void {
    assert(
      offset >= this.highWatermark,
      `truncating to offset ${offset} would remove records below the high watermark ${this.highWatermark} (R10)`,
    );
    this.voters.truncateTo(offset);
    this.emit({ type: 'truncate', offset });
  }

  /** Replaces the whole log with a snapshot. */
  installSnapshot(snapshot: SnapshotId, voters: readonly Voter[]): void {
    assert(
      snapshot.endOffset > this.highWatermark,
      `snapshot end offset ${snapshot.endOffset} is not above the high watermark ${this.highWatermark} (R10)`,
    );
    this.voters.reset(voters);
    this.highWatermark = snapshot.endOffset;
    this.emit({ type: 'installSnapshot', snapshot });
    this.formation.highWatermarkAdvanced();
  }
}
