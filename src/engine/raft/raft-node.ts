import type { Address, Random } from '#platform';
import { KafkaError } from '#protocol';
import { Candidate } from './candidate.ts';
import { RaftContext } from './context.ts';
import { Follower } from './follower.ts';
import { ClusterFormation } from './formation.ts';
import { Leader } from './leader.ts';
import { LeaderSearch } from './leader-search.ts';
import { Prospective } from './prospective.ts';
import { handleRequest } from './requests.ts';
import { Resigned } from './resigned.ts';
import type { KnownLeader, RaftState, RequestSender, StateName } from './state.ts';
import type {
  ElectionState,
  EpochEnd,
  FormationState,
  LogView,
  RaftConfig,
  RaftEffect,
  RaftEvent,
  RaftResponse,
  ReplicaKey,
  ResponseBase,
  Voter,
} from './types.ts';
import { Unattached } from './unattached.ts';
import { isSameReplica, type VoterHistory } from './voters.ts';

/** Settings and recovered durable state of a node. */
export interface RaftNodeOptions {
  readonly self: Voter;
  /** Addresses of the other brokers in `--peers`. */
  readonly peers: readonly Address[];
  readonly clusterId: string | undefined;
  readonly election: ElectionState;
  readonly formation: FormationState | undefined;
  /** The voter sets in the metadata log and its latest snapshot. */
  readonly voters: VoterHistory;
  readonly log: LogView;
  readonly config: RaftConfig;
  readonly random: Random;
  readonly now: number;
  /**
   * Epoch and end offset that a node with a corrupt log must reach before it is allowed to vote; undefined if the log is intact. See
   * repair.ts.
   */
  readonly repairTarget?: EpochEnd | undefined;
}

/**
 * The KRaft state machine of one replica (KIP-595, 630, 853, 996), without I/O. Pass events in order, and carry out the returned effects
 * in order before passing the next event. `now` is in monotonic milliseconds.
 */
export class RaftNode {
  readonly #context: RaftContext;
  readonly #search: LeaderSearch;
  #state: RaftState;
  #lastCandidacy: Candidate | undefined;
  #shuttingDown = false;

  constructor(options: RaftNodeOptions) {
    const { clusterId, election, formation, log, now } = options;
    const isEmpty = log.endOffset === 0n && log.startOffset === 0n && options.voters.latest.length === 0;
    // If `formation.json` is missing, infer whether the cluster is formed. It is formed if this node has a cluster id, and the log is
    // either non-empty or under repair.
    const founded = formation?.founded ?? (clusterId !== undefined && (!isEmpty || options.repairTarget !== undefined));
    const context = new RaftContext({ ...options, initialVotersCommitted: founded });
    this.#context = context;
    this.#search = new LeaderSearch(context);
    context.now = now;
    // A broker that began to form a cluster alone must finish forming it. Such a broker is the only voter, and has no cluster id and no
    // `formation.json`. A broker with peers would have written that file before voting.
    const isBootstrappingAlone =
      formation === undefined && clusterId === undefined && options.voters.latest.map(({ id }) => id).join() === String(context.self.id);
    context.formation = new ClusterFormation(context, isBootstrappingAlone ? { named: [], founded: false } : formation, now);
    context.transitionTo = {
      unattached: (epoch, electionAt) => this.#becomeUnattached(epoch, electionAt),
      follower: (epoch, leader) => this.#becomeFollower(epoch, leader),
      prospective: () => this.#becomeProspective(),
      candidate: (granting) => this.#becomeCandidate(granting),
      leader: (granting) => this.#becomeLeader(granting),
      resigned: () => this.#resignLeadership(),
    };
    // If this node was the leader of this epoch, it has voted for itself, even if the saved state contains no vote.
    const votedFor = election.leaderId === context.self.id ? context.self : election.votedFor;
    const isOnlyVoter = context.electionVoters().length === 1 && context.quorumSize() === 1;
    const defers = isOnlyVoter ? context.config.defersAsOnlyVoter : context.config.defersAmongVoters && founded && clusterId !== undefined;
    if (defers && !isEmpty && !isBootstrappingAlone && context.canStartElection) context.deferringVoters = context.voters.latest;
    const firstElectionAt = now + 100 + context.random.below(Math.max(1, Math.ceil(context.config.electionTimeoutMs / 2)));
    this.#state = new Unattached(context, votedFor, isOnlyVoter || (clusterId === undefined && isEmpty) ? now : firstElectionAt);
    context.current = this.#state;
  }

  get stateName(): StateName {
    return this.#state.name;
  }

  get epoch(): number {
    return this.#context.election.epoch;
  }

  /** The replica that this node has voted for in the current epoch. */
  get votedFor(): ReplicaKey | undefined {
    return this.#votedForIn(this.epoch);
  }

  get leader(): KnownLeader | undefined {
    return this.#state.leader;
  }

  /** The epoch in which {@link leader} leads. An observer's own {@link epoch} can be later. */
  get epochOfLeader(): number {
    return this.#state instanceof Follower ? this.#state.epochOfLeader : this.epoch;
  }

  get highWatermark(): bigint {
    return this.#context.highWatermark;
  }

  /** Epoch and end offset that a node with a corrupt log must reach before it is allowed to vote; undefined if the log is intact. */
  get repairTarget(): EpochEnd | undefined {
    return this.#context.repairTarget;
  }

  get clusterId(): string | undefined {
    return this.#context.clusterId;
  }

  /** The latest voter set in the log, committed or not. */
  get voters(): readonly Voter[] {
    return this.#context.voters.latest;
  }

  /**
   * The latest voter set in the log. Also contains voters that were removed but will be added again automatically; see
   * {@link Voter.awaited}.
   */
  get recordedVoters(): readonly Voter[] {
    return this.#context.voters.recorded;
  }

  /**
   * The latest voter set known to be committed. Also contains voters that were removed but will be added again automatically; see
   * {@link Voter.awaited}.
   */
  get committedVoters(): readonly Voter[] {
    return this.#context.voters.asOf(this.#context.highWatermark);
  }

  get hasInitialVoters(): boolean {
    return !this.#context.voters.hasChanged;
  }

  /** The voter set to write into a snapshot that ends at `endOffset`. */
  votersAsOf(endOffset: bigint): readonly Voter[] {
    return this.#context.voters.asOf(endOffset);
  }

  /** The leader state; undefined if this node is not the leader. */
  get leaderState(): Leader | undefined {
    return this.#state instanceof Leader ? this.#state : undefined;
  }

  /** Whether this node can append metadata records: it is the leader, has committed a record of its epoch and is not shutting down. */
  get isEstablishedLeader(): boolean {
    return this.leaderState?.isEstablished === true && !this.#shuttingDown;
  }

  /** Whether this node has resigned and some voters have not responded to EndQuorumEpoch yet. */
  get isResigning(): boolean {
    return this.#state instanceof Resigned && this.#state.pendingResponses > 0;
  }

  /** Monotonic time at which the next `tick` event is due. May change after each event. */
  get deadline(): number {
    return Math.min(
      this.#state.deadline(),
      this.#search.deadline(),
      this.#context.nextRequestTimeout(),
      this.#context.formation.deadline(),
    );
  }

  /** See {@link RaftContext.isElectionDeferred}. */
  get isElectionDeferred(): boolean {
    return this.#context.isElectionDeferred;
  }

  get formation(): Pick<ClusterFormation, 'addsLateBrokers' | 'brokerCount' | 'silentAddresses'> {
    return this.#context.formation;
  }

  /** The live peers that this broker has found. Only used before the cluster is formed. */
  get foundPeers(): readonly ReplicaKey[] {
    return this.#context.formation.foundPeers();
  }

  step(event: RaftEvent, now: number): readonly RaftEffect[] {
    const context = this.#context;
    context.now = Math.max(context.now, now);
    context.trust.observeProgress();
    if (event.type === 'tick') this.#tick();
    else if (event.type === 'request') handleRequest(context, this.#state, event.requestId, event.request);
    else if (event.type === 'response') this.#handleResponse(event.requestId, event.response);
    else if (event.type === 'failed') this.#handleFailure(event.requestId, event.refused);
    else if (event.type === 'flushed') this.#state.flushed();
    else if (event.type === 'allowElection') context.deferringVoters = undefined;
    else if (event.type === 'adopt') this.#adopt(event);
    else if (event.type === 'resign') this.#handleResign(event.epoch, event.shutdown);
    else if (this.#state instanceof Follower) {
      if (event.type === 'snapshotReady') this.#state.snapshotReady(event.snapshot, event.voters);
      else this.#state.snapshotCorrupt();
    }
    return context.takeEffects();
  }

  /**
   * Appends one batch of metadata records as the leader of `epoch`. Returns the offset of the last record and the resulting effects. The
   * caller must carry out these effects immediately.
   * @throws KafkaError NOT_CONTROLLER if this node is not the leader of that epoch, or has not committed a record of the epoch yet
   */
  append(epoch: number, records: readonly Buffer[], now: number): { readonly lastOffset: bigint; readonly effects: readonly RaftEffect[] } {
    const context = this.#context;
    context.now = Math.max(context.now, now);
    const leading = this.leaderState;
    if (leading === undefined || !this.isEstablishedLeader || epoch !== this.epoch) {
      throw new KafkaError('NOT_CONTROLLER', `Broker ${context.self.id} is not the leader of the metadata log in epoch ${epoch}.`);
    }
    const lastOffset = context.log.endOffset + BigInt(records.length) - 1n;
    context.emit({ type: 'appendData', epoch, records });
    leading.handleAppend();
    return { lastOffset, effects: context.takeEffects() };
  }

  #tick(): void {
    const context = this.#context;
    context.expireRequests();
    context.formation.tick();
    if (context.now >= this.#state.deadline()) this.#state.tick();
    this.#search.tick();
  }

  /**
   * Appends batches that were read from an observer's log. This happens only while this node's election is deferred. The batches are
   * treated like a late fetch response from their original leaders. This method never acknowledges them, and never truncates the log.
   */
  #adopt({ after, batches, bytes }: Extract<RaftEvent, { type: 'adopt' }>): void {
    const context = this.#context;
    const { endOffset, lastEpoch } = context.log;
    if (!context.isElectionDeferred || this.#shuttingDown || after.endOffset !== endOffset || after.epoch !== lastEpoch) return;
    if (this.#state.name !== 'unattached' || batches[0]?.baseOffset !== endOffset) return;
    this.#becomeUnattached(Math.max(this.epoch, batches.at(-1)!.epoch));
    context.appendCopied(batches, bytes);
    context.emit({ type: 'flush' });
    context.deferringVoters = context.voters.latest;
  }

  #handleResponse(requestId: number, response: RaftResponse): void {
    const outstanding = this.#context.removeOutstandingRequest(requestId);
    if (outstanding === undefined) return;
    const { requester, request, to } = outstanding;
    if ('epoch' in response) this.#observeLeader(response, to);
    if (this.#isActive(requester)) requester.handleResponse(request, response, to);
  }

  #handleFailure(requestId: number, refused: boolean): void {
    const outstanding = this.#context.removeOutstandingRequest(requestId);
    if (outstanding === undefined) return;
    const { requester, request, to } = outstanding;
    if (this.#isActive(requester)) requester.handleFailure(request, refused, to);
  }

  /** False for a state that this node has left. */
  #isActive(requester: RequestSender): boolean {
    return requester === this.#state || requester === this.#search || requester === this.#context.formation;
  }

  /** Enters the epoch in a response if that epoch is newer. Follows the leader in the response if this node knows no leader yet. */
  #observeLeader(response: RaftResponse & ResponseBase, from: Address): void {
    const { epoch, error, leaderAddress, leaderId } = response;
    const context = this.#context;
    if (error === 'INCONSISTENT_CLUSTER_ID' || this.#shuttingDown) return;
    const own = context.election.epoch;
    const leader =
      leaderId >= 0 && leaderId !== context.self.id && leaderAddress !== undefined ? { id: leaderId, address: leaderAddress } : undefined;
    if (epoch < own) {
      // Follow a leader with a lower epoch if it has served this fetch. This happens only on an observer, because a leader rejects the
      // fetches of voters with a higher epoch.
      const isServed = response.type === 'fetch' && error === 'NONE' && epoch >= context.log.lastEpoch;
      if (isServed && leader !== undefined && this.#state.name === 'unattached') this.#becomeFollower(epoch, leader);
      return;
    }
    const admitted = context.trust.admitResponse(response, from);
    if (admitted === undefined) return;
    if (admitted === epoch && leader !== undefined) {
      const hasResigned = context.resignedLeader?.epoch === epoch && context.resignedLeader.id === leader.id;
      const lacksLeader = context.leader === undefined && this.#state.name !== 'resigned' && !hasResigned;
      if (epoch > own || lacksLeader) this.#becomeFollower(epoch, leader);
    } else if (admitted > own) this.#becomeUnattached(admitted);
  }

  #handleResign(epoch: number | undefined, shutdown: boolean): void {
    const context = this.#context;
    if (shutdown) this.#shuttingDown = true;
    const leading = this.leaderState;
    if (leading !== undefined && (epoch === undefined || epoch === this.epoch)) {
      this.#resignLeadership();
    } else if (shutdown) {
      this.#transitionTo(new Resigned(context, true));
    }
  }

  #transitionTo(state: RaftState): void {
    const previous = this.#state;
    const context = this.#context;
    previous.leave();
    this.#state = state;
    context.current = state;
    const leaderId = state.leader?.id ?? -1;
    const previousLeaderId = previous.leader?.id ?? -1;
    // A new leader reports its own election only after it has committed a record. All other leader changes are reported immediately.
    if (state.name !== 'leader' && (leaderId !== previousLeaderId || (leaderId >= 0 && previous.name === 'leader'))) {
      context.emit({ type: 'leaderChange', leaderId, epoch: this.epoch });
    }
  }

  /** The replica that this node has voted for in `epoch`; undefined if that is not the current epoch. */
  #votedForIn(epoch: number): ReplicaKey | undefined {
    return epoch === this.epoch ? (this.#state.votedFor ?? this.#context.election.votedFor) : undefined;
  }

  #becomeUnattached(epoch: number, electionAt = this.#context.electionDeadline()): void {
    const votedFor = this.#votedForIn(epoch);
    // Keep the known leader of this epoch in the persisted state, even if it no longer responds: an epoch has only one leader.
    const leaderId = epoch === this.epoch ? this.#context.election.leaderId : -1;
    this.#context.persistElection({ epoch, leaderId, votedFor });
    if (this.#shuttingDown) {
      this.#transitionTo(new Resigned(this.#context, true));
      return;
    }
    this.#transitionTo(new Unattached(this.#context, votedFor, electionAt));
  }

  #becomeFollower(epoch: number, leader: { readonly id: number; readonly address: Address }): void {
    if (this.#shuttingDown) {
      this.#becomeUnattached(epoch);
      return;
    }
    // Persist the new election state, unless the leader's epoch is older than this node's. In that case, this node follows as an observer,
    // and keeps its epoch and vote (R3).
    if (epoch >= this.epoch) this.#context.persistElection({ epoch, leaderId: leader.id, votedFor: this.#votedForIn(epoch) });
    this.#context.electionEnded();
    const follower = new Follower(this.#context, leader, this.#context.election.votedFor);
    this.#transitionTo(follower);
    follower.start();
  }

  #becomeProspective(): void {
    const prospective = new Prospective(this.#context, this.#context.leader, this.#votedForIn(this.epoch));
    this.#transitionTo(prospective);
    prospective.start();
  }

  #becomeCandidate(granting: readonly Voter[]): void {
    const context = this.#context;
    const self = { id: context.self.id, directoryId: context.self.directoryId };
    const resumed = this.#lastCandidacy?.canResumeWith(granting) ? this.#lastCandidacy : undefined;
    if (resumed === undefined) context.persistElection({ epoch: context.nextEpoch(), leaderId: -1, votedFor: self });
    const candidate = new Candidate(context, resumed);
    this.#lastCandidacy = candidate;
    this.#transitionTo(candidate);
    candidate.start();
  }

  #becomeLeader(granting: readonly Voter[]): void {
    const context = this.#context;
    context.persistElection({
      epoch: this.epoch,
      leaderId: context.self.id,
      votedFor: { id: context.self.id, directoryId: context.self.directoryId },
    });
    context.electionEnded();
    const leader = new Leader(context, this.#lastCandidacy!.waitedMs);
    this.#transitionTo(leader);
    leader.start(granting);
  }

  /** Gives up leadership and sends EndQuorumEpoch, so that the voters elect a new leader without waiting for a timeout. */
  #resignLeadership(): void {
    const context = this.#context;
    const message = {
      type: 'endQuorumEpoch' as const,
      clusterId: context.clusterId ?? null,
      epoch: this.epoch,
      leaderId: context.self.id,
      preferred: this.leaderState?.preferredSuccessors() ?? [],
    };
    const others = this.voters.filter((voter) => !isSameReplica(voter, context.self));
    const resigned = new Resigned(context, this.#shuttingDown);
    this.#transitionTo(resigned);
    resigned.notifyVoters(others, message);
  }
}
