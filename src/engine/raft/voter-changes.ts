import assert from 'node:assert/strict';
import { isSameAddress } from '#platform';
import type { ErrorName } from '#protocol';
import type { RaftContext } from './context.ts';
import type { ReplicaProgress } from './replica-progress.ts';
import type { KnownLeader, RequestSender } from './state.ts';
import type { AddVoterMessage, RaftRequest, RemoveVoterMessage, ReplicaKey, UpdateVoterMessage, Voter } from './types.ts';
import { findVoter, isSameReplica, sortById } from './voters.ts';

type Kind = 'addVoter' | 'removeVoter' | 'updateVoter';

/** Timeout for committing the removal or update of a voter. If it expires, the leader responds with REQUEST_TIMED_OUT. */
const changeTimeoutMs = 5000;

/** The part of the leader state that voter changes need. */
export interface Leadership extends RequestSender {
  readonly leader: KnownLeader;
  readonly progress: ReplicaProgress;
  readonly isEstablished: boolean;
  handleAppend(): void;
  lastFetchTimeOf(replica: ReplicaKey): number;
}

interface PendingVoterChange {
  readonly kind: Kind;
  readonly requestId: number | undefined;
  readonly voters: readonly Voter[];
  /** The new voter, which must catch up before the VotersRecord is appended. */
  readonly newVoter: ReplicaKey | undefined;
  readonly deadline: number;
  readonly ackWhenCommitted: boolean;
  /** The voter to add after this change has been committed. */
  readonly successor?: Voter;
  /** Offset of the VotersRecord; undefined until it is appended. */
  offset: bigint | undefined;
}

/** Voter set changes on the leader. Each change must be committed before the next one starts (R12, KIP-853). */
export class VoterChanges {
  readonly #context: RaftContext;
  readonly #leader: Leadership;
  #pending: PendingVoterChange | undefined;

  constructor(context: RaftContext, leader: Leadership) {
    this.#context = context;
    this.#leader = leader;
  }

  /** The reason why no voter change can start now. Undefined if a change can start. */
  get blockedReason(): string | undefined {
    const { highWatermark, voters } = this.#context;
    if (!this.#leader.isEstablished) return 'The leader has not committed a record in its epoch yet.';
    if (this.#pending !== undefined || voters.latestOffset >= highWatermark) return 'Another voter change is not committed yet.';
    return undefined;
  }

  request(requestId: number, request: RaftRequest): void {
    if (request.type === 'addVoter') this.#add(requestId, request);
    else if (request.type === 'removeVoter') this.#remove(requestId, request);
    else if (request.type === 'updateVoter') this.#update(requestId, request);
  }

  /** Adds a caught-up observer as a voter automatically. */
  addVoter(voter: Voter): void {
    if (this.blockedReason !== undefined) return;
    this.#startChange(
      { kind: 'addVoter', requestId: undefined, voters: this.#withVoter(voter), newVoter: voter, ackWhenCommitted: true },
      changeTimeoutMs,
    );
  }

  /**
   * Replaces the directory id of a voter that has lost its disk. This takes two voter changes: the old id is removed, and the new id is
   * added after the removal is committed. With a single change, the majorities of the old and the new voter set might not overlap.
   */
  replace(old: Voter, successor: Voter): void {
    if (this.blockedReason !== undefined) return;
    const voters = this.#context.voters.recorded.map((member) =>
      isSameReplica(member, old) ? { ...member, awaited: true as const } : member,
    );
    const change = { kind: 'removeVoter', requestId: undefined, voters, newVoter: undefined, ackWhenCommitted: true, successor } as const;
    this.#startChange(change, changeTimeoutMs);
  }

  /** Called after each fetch. Appends the pending VotersRecord if the new voter has caught up. */
  appendIfCaughtUp(): void {
    const pending = this.#pending;
    if (pending === undefined || pending.offset !== undefined) return;
    if (pending.newVoter === undefined || this.isCaughtUp(pending.newVoter)) this.#appendVotersRecord(pending);
  }

  /** Whether this replica has flushed all of the leader's records, either now or at a recent fetch. */
  isCaughtUp(replica: ReplicaKey): boolean {
    const { config, log, now } = this.#context;
    const progress = this.#leader.progress.of(replica);
    if (progress?.endOffset === undefined || now - progress.lastFetchMs > config.fetchTimeoutMs) return false;
    return (
      progress.endOffset >= log.endOffset || (progress.lastCaughtUpMs >= 0 && now - progress.lastCaughtUpMs <= config.fetchMaxWaitMs * 2)
    );
  }

  /** Called when the high watermark advances. Completes the pending voter change if it is committed. */
  highWatermarkAdvanced(): void {
    const pending = this.#pending;
    if (pending?.offset === undefined || pending.offset >= this.#context.highWatermark) return;
    this.#pending = undefined;
    if (pending.ackWhenCommitted) this.#respond(pending.requestId, pending.kind, 'NONE', null);
    if (pending.successor !== undefined) this.addVoter(pending.successor);
  }

  deadline(): number {
    if (this.#pending !== undefined) return this.#pending.deadline;
    return this.#hasOutdatedAddress ? this.#context.now : Number.POSITIVE_INFINITY;
  }

  tick(): void {
    const pending = this.#pending;
    if (this.#hasOutdatedAddress) {
      this.#startChange(this.#addressUpdate(this.#context.self, undefined), changeTimeoutMs);
      return;
    }
    if (pending === undefined || this.#context.now < pending.deadline) return;
    this.#pending = undefined;
    const reason =
      pending.offset === undefined
        ? 'The voter did not catch up in time.'
        : 'The voter change was appended, but not committed in time. It may still be committed.';
    this.#respond(pending.requestId, pending.kind, 'REQUEST_TIMED_OUT', reason);
  }

  /** Called when this node loses leadership. Fails the pending voter change. */
  leave(): void {
    const pending = this.#pending;
    this.#pending = undefined;
    if (pending !== undefined) this.#respond(pending.requestId, pending.kind, 'NOT_LEADER_OR_FOLLOWER', null);
  }

  #add(requestId: number, { ackWhenCommitted, timeoutMs, voter }: AddVoterMessage): void {
    const { voters } = this.#context;
    if (this.blockedReason !== undefined) {
      this.#respond(requestId, 'addVoter', 'REQUEST_TIMED_OUT', this.blockedReason);
      return;
    }
    if (voters.latest.some(({ id }) => id === voter.id)) {
      this.#respond(requestId, 'addVoter', 'DUPLICATE_VOTER', `A voter with id ${voter.id} already exists.`);
      return;
    }
    this.#startChange({ kind: 'addVoter', requestId, voters: this.#withVoter(voter), newVoter: voter, ackWhenCommitted }, timeoutMs);
  }

  #remove(requestId: number, { voter }: RemoveVoterMessage): void {
    const { voters } = this.#context;
    if (this.blockedReason !== undefined) {
      this.#respond(requestId, 'removeVoter', 'REQUEST_TIMED_OUT', this.blockedReason);
      return;
    }
    if (findVoter(voters.recorded, voter) === undefined) {
      this.#respond(requestId, 'removeVoter', 'VOTER_NOT_FOUND', null);
      return;
    }
    if (voters.latest.length === 1 && findVoter(voters.latest, voter) !== undefined) {
      this.#respond(requestId, 'removeVoter', 'INVALID_REQUEST', 'The only voter cannot be removed.');
      return;
    }
    const set = voters.recorded.filter((member) => !isSameReplica(member, voter));
    this.#startChange({ kind: 'removeVoter', requestId, voters: set, newVoter: undefined, ackWhenCommitted: true }, changeTimeoutMs);
  }

  #update(requestId: number, { voter }: UpdateVoterMessage): void {
    const { voters } = this.#context;
    if (this.blockedReason !== undefined) {
      this.#respond(requestId, 'updateVoter', 'REQUEST_TIMED_OUT', this.blockedReason);
      return;
    }
    const member = findVoter(voters.latest, voter);
    if (member === undefined) {
      this.#respond(requestId, 'updateVoter', 'VOTER_NOT_FOUND', null);
      return;
    }
    if (isSameAddress(member.address, voter.address)) {
      this.#respond(requestId, 'updateVoter', 'NONE', null);
      return;
    }
    this.#startChange(this.#addressUpdate(voter, requestId), changeTimeoutMs);
  }

  #addressUpdate(voter: Voter, requestId: number | undefined): Omit<PendingVoterChange, 'deadline' | 'offset'> {
    const voters = this.#context.voters.recorded.map((other) => (isSameReplica(other, voter) ? voter : other));
    return { kind: 'updateVoter', requestId, voters, newVoter: undefined, ackWhenCommitted: true };
  }

  /**
   * Returns the current voter set with this voter added. If the set still lists a removed voter with the same broker id, the new voter
   * replaces it.
   */
  #withVoter(voter: Voter): readonly Voter[] {
    return sortById([...this.#context.voters.recorded.filter(({ id }) => id !== voter.id), voter]);
  }

  /**
   * Whether the leader's own address differs from its address in the VotersRecord. If so, the leader appends a new VotersRecord. A follower
   * would send UpdateRaftVoter instead.
   */
  get #hasOutdatedAddress(): boolean {
    if (this.blockedReason !== undefined) return false;
    const { self, voters } = this.#context;
    const recorded = findVoter(voters.latest, self);
    return recorded !== undefined && !isSameAddress(recorded.address, self.address);
  }

  #startChange(change: Omit<PendingVoterChange, 'deadline' | 'offset'>, timeoutMs: number): void {
    this.#pending = { ...change, deadline: this.#context.now + timeoutMs, offset: undefined };
    this.appendIfCaughtUp();
  }

  #appendVotersRecord(pending: PendingVoterChange): void {
    const { election, log, voters, highWatermark } = this.#context;
    assert(voters.latestOffset < highWatermark, 'a second voter change started before the first was committed (R12)');
    pending.offset = log.endOffset;
    voters.append(pending.offset, pending.voters);
    this.#context.emit({ type: 'appendControl', epoch: election.epoch, records: [{ type: 'voters', voters: pending.voters }] });
    this.#leader.handleAppend();
    if (!pending.ackWhenCommitted) this.#respond(pending.requestId, pending.kind, 'NONE', null);
  }

  #respond(requestId: number | undefined, type: Kind, error: ErrorName, message: string | null): void {
    if (requestId === undefined) return;
    const response = { type, ...this.#context.responseBase(error, this.#leader.leader), message };
    this.#context.respond(requestId, response);
  }
}
