import assert from 'node:assert/strict';
import type { Address } from '#platform';
import { AutoJoin } from './auto-join.ts';
import type { RaftContext } from './context.ts';
import { needsSnapshot } from './log-view.ts';
import { ReplicaProgress } from './replica-progress.ts';
import type { KnownLeader, RaftState } from './state.ts';
import type {
  ControlRecord,
  EpochEnd,
  FetchMessage,
  FetchSnapshotMessage,
  RaftRequest,
  RaftResponse,
  ReplicaKey,
  SnapshotId,
  Voter,
} from './types.ts';
import { VoterChanges } from './voter-changes.ts';
import { findVoter, isSameReplica, replicaKeyString, sortById } from './voters.ts';

/** Initial interval between BeginQuorumEpoch requests to a voter that is not fetching. The interval increases later in the epoch. */
const initialBeginQuorumEpochIntervalMs = 100;
/**
 * Maximum extra time that the leader waits for the fetches of slow voters. The extra time depends on how late the votes arrived. It needs a
 * limit, because a long network partition also delays votes.
 */
const maxGraceMs = 30_000;

interface WaitingFetch {
  readonly requestId: number;
  readonly request: FetchMessage;
  readonly deadline: number;
}

/** The leader state: appends records, serves fetches and advances the high watermark. */
export class Leader implements RaftState {
  readonly name = 'leader';
  readonly leader: KnownLeader;
  readonly votedFor: ReplicaKey;
  readonly grantsPreVote = false;
  /** Offset of the LeaderChange record that starts this leader's epoch. */
  readonly epochStartOffset: bigint;
  readonly progress = new ReplicaProgress();
  readonly #context: RaftContext;
  readonly #changes: VoterChanges;
  readonly #autoJoin: AutoJoin;
  readonly #startedAt: number;
  readonly #waitingFetches = new Map<number, WaitingFetch>();
  readonly #nextBeginQuorumEpochAt = new Map<string, number>();
  readonly #beginQuorumEpochPending = new Set<string>();
  /**
   * Extra time that the leader waits for fetches from a majority before it resigns. A fast commit resets this time to 0, because the commit
   * shows that a majority of the voters is fast.
   */
  #graceMs: number;
  #appendedAt: number;

  /**
   * @param voteDelayMs how late the votes for this leader arrived. The leader allows extra time for fetches, because a voter with a slow
   * disk sends no fetches while it writes
   */
  constructor(context: RaftContext, voteDelayMs: number) {
    this.#context = context;
    const { address, directoryId, id } = context.self;
    this.leader = { id, address };
    this.votedFor = { id, directoryId };
    this.epochStartOffset = context.log.endOffset;
    this.#startedAt = context.now;
    this.#appendedAt = context.now;
    this.#graceMs = Math.min(voteDelayMs, maxGraceMs);
    this.#changes = new VoterChanges(context, this);
    this.#autoJoin = new AutoJoin(context, this, this.#changes);
  }

  /**
   * Appends the LeaderChange record and sends BeginQuorumEpoch to the voters. Call this method after the node has entered the leader state.
   */
  start(granting: readonly Voter[]): void {
    const context = this.#context;
    const initialVoters = context.voters.latest.length === 0 ? this.#initialVoters(granting) : undefined;
    const voters = initialVoters ?? context.voters.latest;
    const records: ControlRecord[] = [
      {
        type: 'leaderChange',
        leaderId: context.self.id,
        voterIds: voters.map(({ id }) => id),
        grantingIds: granting.map(({ id }) => id).sort((a, b) => a - b),
      },
    ];
    if (initialVoters !== undefined) {
      records.push({ type: 'kRaftVersion', version: 1 }, { type: 'voters', voters: initialVoters });
      context.voters.append(this.epochStartOffset + 2n, initialVoters);
    }
    context.emit({ type: 'appendControl', epoch: context.election.epoch, records });
    context.emit({ type: 'flush' });
    this.#sendBeginQuorumEpoch();
  }

  /** True if this leader has committed a record of its own epoch. This also commits all earlier records. */
  get isEstablished(): boolean {
    return this.#context.highWatermark > this.epochStartOffset;
  }

  deadline(): number {
    let next = Math.min(this.#resignDeadline(), this.#changes.deadline(), this.#autoJoin.deadline());
    for (const { deadline } of this.#waitingFetches.values()) next = Math.min(next, deadline);
    for (const voter of this.#votersNotFetching())
      next = Math.min(next, this.#nextBeginQuorumEpochAt.get(replicaKeyString(voter)) ?? this.#startedAt);
    return next;
  }

  tick(): void {
    const context = this.#context;
    // Resign if a majority no longer fetches: this leader cannot commit records, and another broker may already be the leader (R14).
    if (context.now >= this.#resignDeadline()) {
      context.transitionTo.resigned();
      return;
    }
    for (const waiting of [...this.#waitingFetches.values()]) if (context.now >= waiting.deadline) this.#completeFetch(waiting);
    this.#sendBeginQuorumEpoch();
    this.#changes.tick();
    this.#autoJoin.tick();
  }

  handleResponse(request: RaftRequest, response: RaftResponse, from: Address): void {
    if (request.type === 'vote') this.#autoJoin.handleVoteResponse(request, response, from);
    else if (request.type === 'beginQuorumEpoch') this.#beginQuorumEpochPending.delete(replicaKeyString(request.voter));
  }

  handleFailure(request: RaftRequest): void {
    if (request.type === 'beginQuorumEpoch') this.#beginQuorumEpochPending.delete(replicaKeyString(request.voter));
  }

  flushed(): void {
    this.#raiseHighWatermark();
  }

  leave(): void {
    for (const { requestId } of this.#waitingFetches.values()) this.#rejectFetch(requestId);
    this.#waitingFetches.clear();
    this.#changes.leave();
  }

  /** Called after an append. Flushes the log and responds to the fetches that are waiting for new records. */
  handleAppend(): void {
    this.#appendedAt = this.#context.now;
    this.#context.emit({ type: 'flush' });
    for (const waiting of [...this.#waitingFetches.values()]) this.#completeFetch(waiting);
  }

  fetch(requestId: number, request: FetchMessage): void {
    const context = this.#context;
    const { log } = context;
    const responseBase = context.responseBase('NONE', this.leader);
    this.progress.saveFetchTime(request.replica, context.voters.latest, context.now);
    const base = { type: 'fetch' as const, ...responseBase, highWatermark: context.highWatermark, logStartOffset: log.startOffset };
    const snapshot = this.#snapshotToFetch(request);
    if (snapshot !== undefined) {
      context.respond(requestId, { ...base, snapshot });
      return;
    }
    const diverging = this.#findDivergingEpoch(request);
    if (diverging !== undefined) {
      context.respond(requestId, { ...base, diverging });
      return;
    }

    if (request.replica.id >= 0) {
      this.progress.saveFetchOffset(request, log.endOffset, context.now);
      this.#raiseHighWatermark();
      // Advancing the high watermark may have ended this leadership, because a removed leader resigns when its removal is committed.
      if (context.election.epoch !== responseBase.epoch || this.#hasLostLeadership) {
        this.#rejectFetch(requestId);
        return;
      }
      this.#changes.appendIfCaughtUp();
    }
    const waiting = { requestId, request, deadline: context.now + request.maxWaitMs };
    const hasNewData = request.fetchOffset < log.endOffset || request.highWatermark < context.highWatermark;
    if (hasNewData || request.maxWaitMs <= 0) this.#completeFetch(waiting);
    else this.#holdFetch(waiting);
  }

  fetchSnapshot(requestId: number, request: FetchSnapshotMessage): void {
    const { snapshot, position } = request;
    this.progress.saveFetchTime(request.replica, this.#context.voters.latest, this.#context.now);
    const responseBase = this.#context.responseBase('NONE', this.leader);
    this.#context.respond(requestId, { type: 'fetchSnapshot', ...responseBase, snapshot, position, size: 0, readChunk: true });
  }

  /** Time of the last fetch by a replica, or the start of this leadership if the replica has not fetched yet. */
  lastFetchTimeOf(replica: ReplicaKey): number {
    return this.progress.of(replica)?.lastFetchMs ?? this.#startedAt;
  }

  changeVoters(requestId: number, request: RaftRequest): void {
    this.#changes.request(requestId, request);
  }

  /** Preferred successors for EndQuorumEpoch: the other voters, sorted by log end offset, highest first. */
  preferredSuccessors(): readonly ReplicaKey[] {
    const { self, voters } = this.#context;
    const endOffset = (voter: Voter) => this.progress.of(voter)?.endOffset ?? -1n;
    return voters.latest
      .filter((voter) => !isSameReplica(voter, self))
      .sort((a, b) => (endOffset(a) === endOffset(b) ? a.id - b.id : endOffset(a) > endOffset(b) ? -1 : 1))
      .map(({ id, directoryId }) => ({ id, directoryId }));
  }

  /** Initial voters of a new cluster: the brokers that voted for this leader, and all other live brokers. */
  #initialVoters(granting: readonly Voter[]): readonly Voter[] {
    const live = this.#context.electionVoters().filter((voter) => granting.every(({ id }) => id !== voter.id));
    const initialVoters = sortById([...granting, ...live]);
    assert(initialVoters.length >= this.#context.quorumSize(), 'a new cluster needs a majority of the brokers in --peers');
    return initialVoters;
  }

  get #hasLostLeadership(): boolean {
    return this.#context.current !== this;
  }

  #resignDeadline(): number {
    const { config, self, voters } = this.#context;
    const needed = this.#context.quorumSize() - (findVoter(voters.latest, self) === undefined ? 0 : 1);
    return this.progress.lastQuorumFetchAt(voters.latest, self, needed, this.#startedAt) + config.fetchTimeoutMs * 1.5 + this.#graceMs;
  }

  /**
   * Advances the high watermark to the highest offset that a majority of the latest voter set has flushed, if that offset is in this
   * leader's epoch (R8).
   */
  #raiseHighWatermark(): void {
    const context = this.#context;
    const { log, self, voters } = context;
    const offsets: bigint[] = [];
    for (const voter of voters.latest) {
      const progress = this.progress.of(voter);
      if (isSameReplica(voter, self)) offsets.push(log.flushedOffset);
      // Count only fetches in the leader's epoch, because a fetch in a later epoch acknowledges no records. A new voter may have sent such
      // a fetch while it was still an observer.
      else if (progress?.endOffset !== undefined && progress.epoch === context.election.epoch) offsets.push(progress.endOffset);
    }
    offsets.sort((a, b) => (a > b ? -1 : a < b ? 1 : 0));
    const offset = offsets[context.quorumSize() - 1];
    if (offset === undefined || offset <= this.epochStartOffset) return;
    const wasEstablished = this.isEstablished;
    if (!context.raiseHighWatermark(offset)) return;
    if (offset === log.endOffset && context.now - this.#appendedAt < context.config.fetchTimeoutMs / 8) this.#graceMs = 0;
    if (!wasEstablished) context.emit({ type: 'leaderChange', leaderId: self.id, epoch: context.election.epoch });
    for (const waiting of [...this.#waitingFetches.values()]) {
      if (waiting.request.highWatermark < offset) this.#completeFetch(waiting);
    }
    this.#changes.highWatermarkAdvanced();
    // A leader that was removed from the voter set resigns when its removal is committed.
    if (voters.latestOffset < offset && findVoter(voters.latest, self) === undefined) context.transitionTo.resigned();
  }

  #snapshotToFetch(request: FetchMessage): SnapshotId | undefined {
    const { log } = this.#context;
    return needsSnapshot(log, { epoch: request.lastFetchedEpoch, endOffset: request.fetchOffset }) ? log.latestSnapshot : undefined;
  }

  /**
   * Finds the epoch and offset at which a follower's log diverges from this log. Returns undefined if the follower's log is a prefix of
   * this log.
   */
  #findDivergingEpoch(request: FetchMessage): EpochEnd | undefined {
    const { log } = this.#context;
    if (request.fetchOffset === log.startOffset) return undefined;
    const end = log.endOffsetForEpoch(request.lastFetchedEpoch);
    return end.epoch === request.lastFetchedEpoch && request.fetchOffset <= end.endOffset ? undefined : end;
  }

  /**
   * Delays the response to a fetch until there is new data. If an earlier fetch of the same replica is still waiting, responds to the
   * earlier fetch immediately.
   */
  #holdFetch(waiting: WaitingFetch): void {
    for (const other of [...this.#waitingFetches.values()]) {
      if (other.request.replica.id >= 0 && isSameReplica(other.request.replica, waiting.request.replica)) this.#completeFetch(other);
    }
    this.#waitingFetches.set(waiting.requestId, waiting);
  }

  #completeFetch({ requestId, request }: WaitingFetch): void {
    const context = this.#context;
    this.#waitingFetches.delete(requestId);
    context.respond(requestId, {
      type: 'fetch',
      ...context.responseBase('NONE', this.leader),
      highWatermark: context.highWatermark,
      logStartOffset: context.log.startOffset,
      readFrom: request.fetchOffset,
    });
  }

  #rejectFetch(requestId: number): void {
    const context = this.#context;
    context.respond(requestId, {
      type: 'fetch',
      ...context.responseBase('NOT_LEADER_OR_FOLLOWER', undefined),
      highWatermark: -1n,
      logStartOffset: -1n,
    });
  }

  #votersNotFetching(): readonly Voter[] {
    const { now, self, voters, config } = this.#context;
    return voters.latest.filter((voter) => {
      const lastFetchMs = this.progress.of(voter)?.lastFetchMs;
      return (
        !isSameReplica(voter, self) &&
        !this.#beginQuorumEpochPending.has(replicaKeyString(voter)) &&
        (lastFetchMs === undefined || now - lastFetchMs > config.fetchTimeoutMs / 2)
      );
    });
  }

  #sendBeginQuorumEpoch(): void {
    const context = this.#context;
    for (const voter of this.#votersNotFetching()) {
      if (context.now < (this.#nextBeginQuorumEpochAt.get(replicaKeyString(voter)) ?? this.#startedAt)) continue;
      const recent = context.now - this.#startedAt < context.config.fetchTimeoutMs;
      this.#beginQuorumEpochPending.add(replicaKeyString(voter));
      this.#nextBeginQuorumEpochAt.set(
        replicaKeyString(voter),
        context.now + (recent ? initialBeginQuorumEpochIntervalMs : context.config.fetchTimeoutMs / 2),
      );
      context.send(this, voter, {
        type: 'beginQuorumEpoch',
        clusterId: context.clusterId ?? null,
        epoch: context.election.epoch,
        leaderId: context.self.id,
        leaderAddress: context.self.address,
        voter: { id: voter.id, directoryId: voter.directoryId },
      });
    }
  }
}
