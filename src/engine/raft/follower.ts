import { type Address, isSameAddress } from '#platform';
import type { RaftContext } from './context.ts';
import { explainLostMetadata } from './lost-metadata.ts';
import { SnapshotFetch } from './snapshot-fetch.ts';
import type { RaftState } from './state.ts';
import type { BatchInfo, RaftFetchResponse, RaftRequest, RaftResponse, ReplicaKey, ResponseBase, SnapshotId, Voter } from './types.ts';
import { findVoter, isSameReplica } from './voters.ts';

/**
 * Delay before reconnecting to a leader whose connection broke. Without the delay, a leader that was just killed may still accept the
 * connection.
 */
const reconnectDelayMs = 5;

/**
 * The follower state: fetches records from the leader, appends them to the local log and flushes the log. The fetch offset tells the leader
 * that this node has flushed all earlier records. An observer can be in a later epoch than its leader, because non-voters cannot raise the
 * epoch of the voters. Such a leader may be stale. So the observer ignores a response that could replace records from a later leader.
 */
export class Follower implements RaftState {
  readonly name = 'follower';
  readonly leader: { readonly id: number; readonly address: Address };
  readonly votedFor: ReplicaKey | undefined;
  /** The epoch in the leader's last response. Only on an observer can it be lower than this node's own epoch. */
  epochOfLeader: number;
  readonly #context: RaftContext;
  #fetchDeadline: number;
  #hasFetched = false;
  /** True from a failed fetch until the next successful one. */
  #isReconnecting = false;
  #fetchPending = false;
  /** Monotonic time of the first fetch since the last successful one. */
  #waitingSince: number | undefined;
  #nextFetchAt: number;
  #snapshot: SnapshotFetch | undefined;
  /** The high watermark in the leader's last response. This node raises its own high watermark only as far as its own log is flushed. */
  #leaderHighWatermark = 0n;
  #nextUpdateVoterAt: number;

  constructor(context: RaftContext, leader: { readonly id: number; readonly address: Address }, votedFor: ReplicaKey | undefined) {
    this.#context = context;
    this.leader = leader;
    this.votedFor = votedFor;
    this.epochOfLeader = context.election.epoch;
    this.#fetchDeadline = context.now + context.config.fetchTimeoutMs;
    this.#nextFetchAt = context.now;
    this.#nextUpdateVoterAt = context.now;
  }

  /** Denies pre-votes while fetches from the leader succeed, so that a rejoining broker cannot disrupt the leader (KIP-996). */
  get grantsPreVote(): boolean {
    return !this.#hasFetched;
  }

  /**
   * An observer searches as soon as a response is overdue, because a new leader announces itself only to the voters. It keeps following
   * meanwhile, since its leader may only be slow.
   */
  get searchAt(): number | undefined {
    const { canStartElection, config } = this.#context;
    return this.#waitingSince === undefined || canStartElection ? undefined : this.#waitingSince + 2 * config.fetchMaxWaitMs;
  }

  start(): void {
    const { log } = this.#context;
    // The log may have unflushed records, because recovery cannot flush it while the disk is full.
    if (log.flushedOffset < log.endOffset) this.#flushBeforeNextFetch();
    else this.#fetch();
  }

  deadline(): number {
    const fetchAt = this.#canFetch() ? this.#nextFetchAt : Number.POSITIVE_INFINITY;
    return Math.min(this.#fetchDeadline, fetchAt);
  }

  tick(): void {
    const { transitionTo: become, election, canStartElection, now } = this.#context;
    if (now >= this.#fetchDeadline) {
      if (canStartElection) become.prospective();
      else become.unattached(election.epoch);
    } else if (now >= this.#nextFetchAt) {
      this.#fetch();
    }
  }

  handleResponse(request: RaftRequest, response: RaftResponse): void {
    if (request.type === 'updateVoter') return;
    this.#fetchPending = false;
    this.#nextFetchAt = this.#context.now;
    if (!('error' in response) || response.error !== 'NONE' || this.#isFromStaleLeader(response)) {
      this.#snapshot = undefined;
      this.#scheduleFetchRetry();
      // Search for the next leader, because a resigning leader notifies only the voters. An observer must find the next leader before its
      // broker session expires.
      if ('error' in response && response.error === 'NOT_LEADER_OR_FOLLOWER' && !this.#context.canStartElection)
        this.#fetchDeadline = Math.min(this.#fetchDeadline, this.#nextFetchAt);
      return;
    }
    this.#resetFetchTimeout();
    this.epochOfLeader = response.epoch;
    if (response.type === 'fetch') this.#handleFetch(response);
    else if (response.type === 'fetchSnapshot' && this.#snapshot?.writeChunk(response) === false) this.#discardSnapshot();
    if (this.#context.now >= this.#nextFetchAt) this.#fetch();
  }

  handleFailure(request: RaftRequest, refused: boolean): void {
    if (request.type === 'updateVoter') return;
    this.#fetchPending = false;
    // If a working connection breaks, reconnect immediately: a refused connection shows that the leader process has stopped.
    if (this.#hasFetched && !this.#isReconnecting) this.#nextFetchAt = this.#context.now + reconnectDelayMs;
    else this.#scheduleFetchRetry();
    this.#isReconnecting = true;
    if (!refused) return;
    // Start a pre-vote soon instead of waiting for the fetch timeout. The connection was refused, so the leader process has probably
    // stopped. Every voter waits for at least one backoff period, so that the other voters can detect the failure too.
    const { config, now, self, voters } = this.#context;
    const position = voters.latest.filter(({ id }) => id !== this.leader.id).findIndex((voter) => isSameReplica(voter, self));
    const preVoteAt = now + config.retryBackoffMs + this.#context.successorBackoffMs(position);
    this.#fetchDeadline = Math.min(this.#fetchDeadline, preVoteAt);
    this.#hasFetched = false;
  }

  flushed(): void {
    this.#raiseHighWatermark();
    if (this.#context.now >= this.#nextFetchAt) this.#fetch();
  }

  leave(): void {}

  /** Replaces the log with a fetched snapshot that has been verified. */
  snapshotReady(snapshot: SnapshotId, voters: readonly Voter[]): void {
    if (this.#snapshot?.id.endOffset !== snapshot.endOffset || this.#snapshot.id.epoch !== snapshot.epoch) return;
    this.#snapshot = undefined;
    this.#context.installSnapshot(snapshot, voters);
    this.#resetFetchTimeout();
    this.#flushBeforeNextFetch();
  }

  /** Called when a fetched snapshot was corrupt. The next fetch downloads the snapshot again from the first byte. */
  snapshotCorrupt(): void {
    this.#discardSnapshot();
  }

  /**
   * Whether the response comes from a stale leader. Such a leader is in an earlier epoch than this node, and lacks records that a later
   * leader has written or committed.
   */
  #isFromStaleLeader(response: RaftResponse & ResponseBase): boolean {
    const { election, highWatermark, log } = this.#context;
    if (response.epoch >= election.epoch) return false;
    const diverging = response.type === 'fetch' ? response.diverging : undefined;
    return response.epoch < log.lastEpoch || (diverging !== undefined && this.#commonOffset(diverging) < highWatermark);
  }

  #discardSnapshot(): void {
    this.#snapshot = undefined;
    this.#scheduleFetchRetry();
  }

  #resetFetchTimeout(): void {
    this.#hasFetched = true;
    this.#isReconnecting = false;
    this.#waitingSince = undefined;
    this.#fetchDeadline = this.#context.now + this.#context.config.fetchTimeoutMs;
  }

  #scheduleFetchRetry(): void {
    this.#nextFetchAt = this.#context.now + this.#context.config.retryBackoffMs;
  }

  /**
   * Whether this follower may send a fetch. It must flush its whole log first, because the leader counts all records below the fetch offset
   * as durable (R8).
   */
  #canFetch(): boolean {
    const { log } = this.#context;
    if (this.#fetchPending || this.#snapshot?.isComplete === true) return false;
    return log.flushedOffset >= log.endOffset;
  }

  #fetch(): void {
    if (!this.#canFetch()) return;
    const context = this.#context;
    const { config, log, self } = context;
    this.#fetchPending = true;
    this.#waitingSince ??= context.now;
    const replica = { id: self.id, directoryId: self.directoryId };
    const clusterId = context.clusterId ?? null;
    const epoch = context.election.epoch;
    if (this.#snapshot !== undefined) {
      const { id: snapshot, position } = this.#snapshot;
      context.send(this, this.leader, { type: 'fetchSnapshot', clusterId, replica, epoch, snapshot, position });
      return;
    }
    context.send(
      this,
      this.leader,
      {
        type: 'fetch',
        clusterId,
        replica,
        epoch,
        fetchOffset: log.endOffset,
        lastFetchedEpoch: log.lastEpoch,
        highWatermark: context.highWatermark,
        maxWaitMs: config.fetchMaxWaitMs,
      },
      config.fetchMaxWaitMs + config.requestTimeoutMs,
    );
    this.#updateOwnAddress();
  }

  #handleFetch(response: RaftFetchResponse): void {
    const context = this.#context;
    if (response.snapshot !== undefined) {
      if (response.snapshot.endOffset <= context.highWatermark) {
        context.emit({ type: 'fatal', message: explainLostMetadata(this.leader.id, response.snapshot.endOffset) });
        return;
      }
      const position = context.log.partialSnapshotSize(response.snapshot);
      this.#snapshot = new SnapshotFetch(context, response.snapshot, position);
      return;
    }
    if (response.diverging !== undefined) {
      const offset = this.#commonOffset(response.diverging);
      if (offset < context.highWatermark) {
        context.emit({ type: 'fatal', message: explainLostMetadata(this.leader.id, offset) });
        return;
      }
      context.truncate(offset);
      this.#flushBeforeNextFetch();
      return;
    }
    // Check that the first fetched batch does not start below the log end offset. A voter that was restored from a backup may have reused
    // an epoch. In that case, only the batch boundaries show that the logs have diverged.
    const { baseOffset = context.log.endOffset } = response.batches?.[0] ?? {};
    if (baseOffset < context.log.endOffset) {
      context.emit({ type: 'fatal', message: explainLostMetadata(this.leader.id, baseOffset) });
      return;
    }
    this.#leaderHighWatermark = response.highWatermark;
    if (response.batches !== undefined && response.batches.length > 0) this.#append(response.batches, response.bytes ?? Buffer.alloc(0));
    else this.#raiseHighWatermark(true);
  }

  /**
   * Returns the offset from which this log is known to diverge from the leader's log. The logs may also diverge earlier. The next fetch
   * then causes another truncation (KIP-279).
   */
  #commonOffset(divergingEpoch: { epoch: number; endOffset: bigint }): bigint {
    const context = this.#context;
    const localEpoch = context.log.endOffsetForEpoch(divergingEpoch.epoch);
    const commonOffset =
      localEpoch.epoch === divergingEpoch.epoch && divergingEpoch.endOffset < localEpoch.endOffset
        ? divergingEpoch.endOffset
        : localEpoch.endOffset;
    return commonOffset < context.log.endOffset ? commonOffset : context.log.endOffset;
  }

  #append(batches: readonly BatchInfo[], bytes: Buffer): void {
    this.#context.appendCopied(batches, bytes);
    this.#flushBeforeNextFetch();
  }

  /** Flushes the log. The next fetch is sent only after the flush has ended. */
  #flushBeforeNextFetch(): void {
    this.#context.emit({ type: 'flush' });
    this.#nextFetchAt = Number.POSITIVE_INFINITY;
  }

  /** @param leaderHasNoMoreRecords true if the leader returned no records, because this node has already flushed the leader's whole log */
  #raiseHighWatermark(leaderHasNoMoreRecords = false): void {
    const context = this.#context;
    this.#nextFetchAt = Math.min(this.#nextFetchAt, context.now);
    const { flushedOffset } = context.log;
    context.raiseHighWatermark(this.#leaderHighWatermark < flushedOffset ? this.#leaderHighWatermark : flushedOffset);
    context.finishRepairIfComplete(this.#leaderHighWatermark, leaderHasNoMoreRecords);
  }

  /** Sends UpdateRaftVoter if this voter's address differs from the one in the VotersRecord (KIP-853). */
  #updateOwnAddress(): void {
    const context = this.#context;
    const { config, now, self } = context;
    const recorded = findVoter(context.voters.latest, self)?.address;
    if (recorded === undefined || now < this.#nextUpdateVoterAt) return;
    if (isSameAddress(recorded, self.address)) return;
    this.#nextUpdateVoterAt = now + config.requestTimeoutMs;
    context.send(this, this.leader, {
      type: 'updateVoter',
      clusterId: context.clusterId ?? null,
      epoch: context.election.epoch,
      voter: self,
    });
  }
}
