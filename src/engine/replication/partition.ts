import assert from 'node:assert/strict';
import type { Clock, Logger } from '#platform';
import { KafkaError, maxOffset, RecordBatch } from '#protocol';
import {
  type AppendInfo,
  type AppendOptions,
  assertOffsetsInOrder,
  type FlushListener,
  type RecordsFor,
  type ReplicaLog,
  type TimestampedOffset,
} from '#storage';
import { pluralize } from '#text';
import { type MaybePromise, orElse, type Waiter } from '#util';
import { type FollowedLeader, Follower } from './follower.ts';
import type { Handover } from './handover.ts';
import type { HighWatermarkHold } from './high-watermark-hold.ts';
import type { CommittedIsr, IsrProposal } from './isr-state.ts';
import { type FollowerFetch, Leader, type LeaderContext, type Leadership } from './leader.ts';
import { LogChanges } from './log-changes.ts';
import { LogTrust } from './log-trust.ts';
import { PendingWrites } from './pending-writes.ts';
import { type FileReadOptions, type ReadResult, readLog } from './read-log.ts';
import { TieredLog, type TieredStorage, type TieringState } from './tiered-log.ts';
import type { TopicTraffic } from './topic-traffic.ts';
import type { TransactionalProducer, TransactionVerification } from './transactional-appends.ts';
import { findDivergingEpoch } from './truncation.ts';
import type { ValidatedBatch, ValidatedBytes } from './validated-batch.ts';

/** Result of an append to the log of the leader. */
export interface AppendResult {
  readonly info: AppendInfo;
  /** Whether the records may not be acknowledged yet. If so, the `CommitWait` of the append reports the outcome. */
  readonly mustWait: boolean;
}

/** Waits for the records of an append. Resolved when they may be acknowledged, and rejected if this leader cannot commit them. */
export interface CommitWait extends Waiter {
  /** After this time, the wait is rejected with REQUEST_TIMED_OUT, although the records may still be committed. */
  readonly timeoutMs: number;
}

/**
 * Thrown when a leader rejects a write during a handover (a planned leader change). The caller should delay the error response until
 * `ended` resolves. The producer then needs only one retry, which goes to the new leader.
 */
export class HandoverError extends KafkaError {
  readonly ended: Promise<void> | undefined;

  constructor(name: string, ended: Promise<void> | undefined) {
    super('NOT_LEADER_OR_FOLLOWER', `this broker is handing ${name} over to another replica`);
    this.ended = ended;
  }
}

/** The services that partitions with remote.storage.enable need from their broker. */
export interface TieringDependencies {
  readonly storage: TieredStorage;
  /** Sends RaiseTieredStart to the controller. @throws KafkaError */
  raiseStart(
    request: { topicId: string; partition: number; leaderEpoch: number; offset: bigint },
    timeoutMs: number,
  ): Promise<TieringState>;
}

/** Clock, settings and callbacks that a partition needs from its broker. */
export interface PartitionDependencies extends LeaderContext {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Traffic counters, shared by all partitions of the topic. */
  readonly traffic: TopicTraffic;
  readonly highWatermarks?: HighWatermarkHold;
  readonly tiering?: TieringDependencies | undefined;
  /** Returns the reason why this broker rejects writes to a partition that it leads. Returns undefined if the broker accepts writes. */
  explainReadOnly?: ((partition: Partition, step: 'append' | 'acknowledge') => string | undefined) | undefined;
  /** Whether `brokerEpoch` is the epoch of the current broker registration. */
  isRegisteredEpoch(brokerId: number, brokerEpoch: bigint): boolean;
  /** Sends an ISR change to the controller, which responds through {@link Partition.handleIsrAccepted} or {@link Partition.handleIsrRejected}. */
  proposeIsr(partition: Partition, proposal: IsrProposal): void;
  /** The value of unclean.leader.election.enable for this topic. */
  allowsUncleanLeaders(): boolean;
  /**
   * Called when this broker becomes the leader or gets a new leader epoch. Also called when it loses leadership, with `leaderEpoch`
   * undefined.
   */
  leadershipChanged?(partition: Partition, leaderEpoch: number | undefined): void;
}

/**
 * This broker's replica of one partition: leader, follower, or neither. Consumers can read only records below the high watermark. A write is
 * acknowledged only when all its records are below the high watermark (P15).
 */
export class Partition implements FlushListener {
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
  readonly log: ReplicaLog;
  /** Notifies waiting fetches. */
  readonly changes = new LogChanges();
  readonly #host: PartitionDependencies;
  #createdWrites: PendingWrites | undefined;
  #leader: Leader | undefined;
  #following: Follower | undefined;
  #tier: TieredLog | undefined;
  /** Resolves when a leadership handover ends. Set while the handover delays the error responses to rejected produce requests. */
  #pauseEnded: PromiseWithResolvers<void> | undefined;
  /** Number of DeleteRecords requests that have not raised the log start offset yet. */
  #runningDeletions = 0;
  /**
   * Counts this replica's role changes (to leader, follower or neither). The broker uses the count to abort becoming the leader if the role
   * has changed again in the meantime.
   */
  #roleChanges = 0;
  /** Monotonic time since which writes have been waiting while the ISR is smaller than min.insync.replicas. */
  #stuckSince: number | undefined;
  #closed = false;
  readonly #trust: LogTrust;

  constructor(options: { topic: string; topicId: string; index: number; log: ReplicaLog; host: PartitionDependencies }) {
    this.topic = options.topic;
    this.#trust = new LogTrust(options.log.logEndOffset > options.log.logStartOffset);
    this.topicId = options.topicId;
    this.index = options.index;
    this.log = options.log;
    this.#host = options.host;
    this.log.onRecordsRemoved(() => this.changes.notifyAll());
  }

  /**
   * Returns the pending writes of this partition. The object is created on the first write, because one object for each of thousands of
   * unused partitions would need too much memory.
   */
  #writes(): PendingWrites {
    this.#createdWrites ??= new PendingWrites(this.log);
    return this.#createdWrites;
  }

  get name(): string {
    return `${this.topic}-${this.index}`;
  }

  /** The leader state; undefined if this broker is not the leader. */
  get leader(): Leader | undefined {
    return this.#leader;
  }

  /** The leader epoch; undefined if this broker is not the leader. */
  get leaderEpoch(): number | undefined {
    return this.#leader?.epoch;
  }

  /** The leader that this replica follows; undefined if this broker is the leader or there is no leader. */
  get following(): Follower | undefined {
    return this.#following;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /**
   * Whether this leader has lost its lease. It has then lost contact with the controller and with at least one in-sync follower. Such a
   * leader cannot commit records, and another broker may already have replaced it. The leader rejects writes, so that producers
   * refresh their metadata. Reads continue.
   */
  get hasLostLease(): boolean {
    const leader = this.#leader;
    return leader !== undefined && leader.followers.length > 0 && !this.#host.hasBrokerSession() && !leader.canCommit(this.#now());
  }

  /**
   * Whether another broker may have replaced this leader: it has lost its lease, and some other replica may be running. If the other
   * replicas are dead, clients have no other broker to ask, and can still read here.
   */
  get mayBeReplaced(): boolean {
    if (this.#leader === undefined || this.#host.hasBrokerSession()) return false;
    // Check all followers, and before the lease is lost, because each check runs in the background.
    const running = this.#leader.followers.filter(({ brokerId }) => !this.#host.isKnownToBeDead(brokerId));
    return running.length > 0 && this.hasLostLease;
  }

  /**
   * The reason why this broker must not acknowledge any records now, not even committed records (B17). Undefined if the broker may
   * acknowledge records.
   */
  get acknowledgementRefusal(): string | undefined {
    return this.#host.explainReadOnly?.(this, 'acknowledge');
  }

  /**
   * An upper bound for the acknowledged records. As far as this replica knows, no record at or above this offset was acknowledged to a
   * producer.
   */
  get acknowledgedEndOffset(): bigint {
    return maxOffset(this.highWatermark, this.#leader?.startOffset ?? 0n);
  }

  /**
   * On a leader, an upper bound for the committed records: no record at or above this offset is committed. An unverified leader returns its
   * log end offset, because its high watermark is not reliable.
   */
  get maxCommittedOffset(): bigint {
    return this.#trust.state === 'verified' ? this.highWatermark : this.log.logEndOffset;
  }

  /**
   * Whether this replica has records, but has neither led nor reached a leader since it was opened. The other replicas may lack these
   * records.
   */
  get hasUncomparedRecords(): boolean {
    return this.#trust.state === 'uncompared' && (this.#following?.contact ?? 'none') === 'none';
  }

  /** Traffic counters of the topic on this broker. */
  get traffic(): TopicTraffic {
    return this.#host.traffic;
  }

  /** Undefined unless the topic has remote.storage.enable. */
  get tier(): TieredLog | undefined {
    return this.#tier;
  }

  /** The first offset that clients can read. For a tiered partition, `log.logStartOffset` is only the first offset on this disk. */
  get logStartOffset(): bigint {
    return (this.#tier ?? this.log).logStartOffset;
  }

  /**
   * The partition epoch in which {@link logStartOffset} is valid; -1 if there is none. Only in this epoch may the controller use that
   * offset as the start of the tiered log. DeleteRecords increments the epoch before it changes the offset.
   */
  get tieringEpoch(): number {
    return this.#tier === undefined || this.#runningDeletions > 0 ? -1 : this.#tier.partitionEpoch;
  }

  get highWatermark(): bigint {
    return this.log.highWatermark;
  }

  /** The last stable offset, up to which read_committed consumers can read. */
  get lastStableOffset(): bigint {
    return this.log.lastStableOffset;
  }

  /**
   * Whether the high watermark may still be lower than the high watermark of the previous leader. A new leader learns the current high
   * watermark from the fetches of its followers (KIP-207).
   */
  get mayHaveOldHighWatermark(): boolean {
    return this.#leader !== undefined && this.highWatermark < this.#leader.startOffset;
  }

  /** Whether produce requests are waiting for their acknowledgement. */
  get hasWaitingProducers(): boolean {
    return this.#createdWrites !== undefined && this.#createdWrites.producers.size > 0;
  }

  /**
   * Becomes the leader, or continues as the leader in a new epoch. A new leader first flushes its whole log, because only flushed records
   * may be committed. After a restart, some records may exist only in the page cache. If the leadership changes again during the flush,
   * this call has no effect.
   */
  async becomeLeader(leadership: Leadership): Promise<void> {
    const { leaderEpoch } = leadership;
    const previousEpoch = this.#leader?.epoch ?? this.#following?.leaderEpoch ?? -1;
    assert(leaderEpoch >= previousEpoch, `${this.name}: leader epoch decreased from ${previousEpoch} to ${leaderEpoch}`);
    if (this.#leader?.epoch === leaderEpoch) {
      if (this.#leader.update(leadership, this.#now())) this.#handleIsrChange();
      this.advanceHandover();
      return;
    }
    const roleChange = ++this.#roleChanges;
    this.#stopFollowing();
    if (this.#leader === undefined) {
      await (this.#tier?.prepareToLead() ?? this.log.flush());
      if (roleChange !== this.#roleChanges || this.#closed) return;
      // Raise the high watermark to the log start offset if necessary. In a tiered partition, the log start offset can be ahead of this
      // replica's high watermark.
      if (this.highWatermark < this.logStartOffset) this.log.highWatermark = this.logStartOffset;
      this.#tier?.deleteBelowStart();
      this.#trust.startLeading({ lastEpoch: this.log.lastEpoch ?? -1, logEndOffset: this.log.logEndOffset });
    }
    this.#leader = new Leader(leadership, this.log.logEndOffset, this.#host, this.#now());
    this.#raiseHighWatermark();
    this.advanceHandover();
    this.#host.leadershipChanged?.(this, leaderEpoch);
    this.changes.notifyAll();
  }

  /**
   * Applies the tiered storage state from the metadata. Call this before the replica becomes the leader or a follower. @param state
   * undefined if the topic does not have remote.storage.enable
   */
  updateTiering(state: TieringState | undefined): void {
    const { topic, index: partition, log, logStartOffset } = this;
    const storage = this.#host.tiering?.storage;
    if (state === undefined || storage === undefined) {
      this.#tier = undefined;
      log.tiering = 'off';
    } else {
      this.#tier ??= new TieredLog({ topic, partition, log, storage, onDownloaded: () => this.changes.notifyAll() });
      this.#tier.update(state);
      if (this.#leader !== undefined) this.#tier.deleteBelowStart();
    }
    if (this.logStartOffset !== logStartOffset) this.changes.notifyAll();
  }

  /** Becomes a follower. */
  becomeFollower(following: FollowedLeader): void {
    this.resign();
    const { logger, allowsUncleanLeaders } = this.#host;
    const onHighWatermark = () => this.changes.notifyAll();
    const uncommittedFrom = this.#trust.startFollowing(following.leaderEpoch, following.isInSync === true, this.highWatermark);
    this.#following = new Follower({ ...following, log: this.log, logger, allowsUncleanLeaders, onHighWatermark, uncommittedFrom });
  }

  /** Stops leading or following. Fails waiting writes with NOT_LEADER_OR_FOLLOWER. */
  resign(): void {
    this.#roleChanges++;
    this.#stopFollowing();
    if (this.#leader !== undefined) {
      this.#trust.stopLeading(this.#leader.epoch, this.acknowledgedEndOffset);
      this.#leader = undefined;
      this.advanceHandover();
      this.#host.leadershipChanged?.(this, undefined);
      this.#createdWrites?.fail(() => new KafkaError('NOT_LEADER_OR_FOLLOWER', `this broker is no longer the leader of ${this.name}`));
    }
    this.changes.notifyAll();
  }

  /**
   * Checks that this broker is the leader, in the leader epoch that the client expects (KIP-320).
   * @param currentLeaderEpoch leader epoch in the request; -1 if there is none
   * @throws KafkaError NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH
   */
  checkLeader(currentLeaderEpoch = -1): void {
    if (this.#leader === undefined || this.#closed) {
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `this broker is not the leader of ${this.name}`);
    }
    this.#checkEpoch(currentLeaderEpoch, this.#leader.epoch);
  }

  /**
   * Checks that this broker is the leader or a follower, in the leader epoch that the client expects. Consumers can also read from
   * followers (KIP-392).
   * @throws KafkaError NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH
   */
  checkReplica(currentLeaderEpoch = -1): void {
    const following = this.#closed ? undefined : this.#following;
    if (following === undefined) this.checkLeader(currentLeaderEpoch);
    else this.#checkEpoch(currentLeaderEpoch, following.leaderEpoch);
  }

  /**
   * Appends a batch of a client to the log. The batch is not flushed to disk yet when this method returns.
   * @param wait undefined if the client gets no acknowledgement (acks=0). Otherwise it is used only if the result has `mustWait`, and never
   * before this method returns
   * @throws KafkaError NOT_ENOUGH_REPLICAS, or another error if the log rejects the batch or the disk is full. In all these cases, nothing was
   * appended.
   */
  append(records: ValidatedBatch | ValidatedBytes, wait: CommitWait | undefined): AppendResult {
    try {
      return this.#append(records, wait, 'client', 0);
    } catch (error) {
      throw this.#deferSequenceError(error);
    }
  }

  /**
   * Calls `append`, which must pass a transactional batch to {@link append}. Before the first batch of a transaction, verifies with the
   * transaction coordinator that the partition was added to the transaction (KIP-890). Batches of the same producer keep their order.
   * @throws KafkaError as {@link append}, or an error of the transaction coordinator. The returned promise can reject with the same errors.
   */
  appendTransactional(batch: ValidatedBatch, verification: TransactionVerification, append: () => void): MaybePromise<void> {
    this.checkLeader();
    // Check the leader's lease before the transaction is verified. If the verification failed first, the producer would retry at this
    // broker instead of looking for the new leader.
    if (this.hasLostLease) throw this.#lostLeaseError();
    return orElse(
      () => this.#writes().transactional.append(batch, verification, this.#now(), append),
      (error) => {
        throw this.#deferSequenceError(error);
      },
    );
  }

  /**
   * Verifies that this partition was added to a transaction, then calls `append`. The group coordinator uses this for transactional offset
   * commits.
   * @param append writes the records. If other appends may have run since the verification, it must call `checkAgain` right before writing.
   * `checkAgain` throws COORDINATOR_LOAD_IN_PROGRESS if a transaction has ended in the meantime. Otherwise, the records could belong to a
   * transaction that never ends
   * @throws KafkaError as {@link appendTransactional}
   */
  async appendWhenVerified<T>(
    producer: Omit<TransactionalProducer, 'baseSequence'>,
    verification: TransactionVerification,
    append: (checkAgain: () => void) => Promise<T>,
  ): Promise<T> {
    this.checkLeader();
    const { transactional } = this.#writes();
    return transactional.appendWhenVerified({ ...producer, baseSequence: -1 }, verification, this.#now(), () => {
      const ended = transactional.endedTransactions;
      return append(() => {
        if (transactional.endedTransactions !== ended)
          throw new KafkaError(
            'COORDINATOR_LOAD_IN_PROGRESS',
            `a transaction in ${this.name} has ended, so the commit must be verified again`,
          );
      });
    });
  }

  /**
   * Appends records or a transaction marker for a group or transaction coordinator.
   * @throws KafkaError as {@link append}
   */
  appendAsCoordinator(
    records: Buffer,
    { wait, transactionVersion = 0 }: { wait?: CommitWait; transactionVersion?: number } = {},
  ): AppendResult {
    const appended = this.#append(records, wait, 'coordinator', transactionVersion);
    const batch = new RecordBatch(records);
    if (batch.isControl) this.#writes().transactional.handleTransactionEnd(batch, transactionVersion);
    return appended;
  }

  /**
   * Appends batches from a backup. The batches must start at the log end offset. To wait until they are committed, call {@link
   * waitUntilLogIsCommitted}.
   * @throws KafkaError as {@link append}
   */
  appendRestored(records: ValidatedBytes): void {
    this.#append(records, undefined, 'restore', 0);
  }

  /**
   * Waits until all records that the log has now are committed.
   * @returns their end offset
   * @throws KafkaError NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS_AFTER_APPEND, REQUEST_TIMED_OUT
   */
  async waitUntilLogIsCommitted(timeoutMs: number): Promise<bigint> {
    this.checkLeader();
    const end = this.log.logEndOffset;
    if (end > this.highWatermark) await this.#writes().producers.wait(end - 1n, this.#now() + timeoutMs);
    return end;
  }

  /**
   * Reads record batches; see {@link readLog}.
   * @throws KafkaError OFFSET_OUT_OF_RANGE. On a follower, an offset above the log end offset causes OFFSET_NOT_AVAILABLE instead, because
   * the leader may have more records. If the log was closed, throws the errors of {@link checkReplica}.
   */
  read<Options extends FileReadOptions>(options: Options): MaybePromise<ReadResult<RecordsFor<Options>>> {
    if (this.#following !== undefined && options.fetchOffset > this.log.logEndOffset)
      throw new KafkaError(
        'OFFSET_NOT_AVAILABLE',
        `this broker is a follower of ${this.name} and has not fetched offset ${options.fetchOffset} yet`,
      );
    const readLocal = (local: FileReadOptions) => readLog(this.log, local);
    const reading = orElse(
      () => (this.#tier === undefined ? readLocal(options) : this.#tier.read(options, async (local) => readLocal(local))),
      (error) => {
        if (this.#closed) this.checkReplica();
        throw error;
      },
    );
    return reading as MaybePromise<ReadResult<RecordsFor<Options>>>;
  }

  /** Finds the first record whose timestamp is at least `timestamp`; undefined if there is none. */
  offsetForTimestamp(timestamp: bigint): Promise<TimestampedOffset | undefined> {
    return (this.#tier ?? this.log.reader).offsetForTimestamp(timestamp);
  }

  offsetOfMaxTimestamp(): Promise<TimestampedOffset | undefined> {
    return (this.#tier ?? this.log.reader).offsetOfMaxTimestamp();
  }

  /**
   * Updates the progress of a follower after its fetch. The follower has flushed all records below `fetchOffset`, unless its log has
   * diverged. Call this method once for each fetch request, before the request waits for new records.
   * @throws KafkaError the errors of {@link checkLeader}; also NOT_LEADER_OR_FOLLOWER if the follower has no replica of this partition, or
   * if its broker epoch is not the one in the metadata
   */
  handleFollowerFetch(fetch: FollowerFetch): void {
    this.checkLeader(fetch.currentLeaderEpoch);
    const leader = this.#leader!;
    this.#assertHasReplica(fetch.replicaId);
    if (fetch.brokerEpoch !== -1n && !this.#host.isRegisteredEpoch(fetch.replicaId, fetch.brokerEpoch))
      throw new KafkaError(
        'NOT_LEADER_OR_FOLLOWER',
        `broker ${fetch.replicaId} is not registered with broker epoch ${fetch.brokerEpoch}: it has restarted, or this broker has not read its registration yet`,
      );
    const { fetchOffset, lastFetchedEpoch } = fetch;
    this.#trust.noteCommit(this.highWatermark);
    if (this.#trust.state === 'unverified leader') this.#compareLogs(fetch);
    if (fetchOffset < this.log.logStartOffset || fetchOffset > this.log.logEndOffset) return;
    if (this.#tier?.isMovedFor(fetchOffset, lastFetchedEpoch)) return;
    if (findDivergingEpoch(this, lastFetchedEpoch, fetchOffset) !== undefined) return;
    leader.recordFollowerFetch(fetch, this.log, this.#now());
    const expansion = leader.proposeExpansion(fetch.replicaId, this.log);
    if (expansion !== undefined) this.#propose(expansion, 'a follower has caught up');
    else if (fetchOffset < this.highWatermark) this.#shrinkIsr();
    this.#raiseHighWatermark();
    this.#completeDeletions();
    if (leader.handover !== undefined) this.advanceHandover();
  }

  /** @throws KafkaError NOT_LEADER_OR_FOLLOWER if this broker is not the leader, or if broker `brokerId` has no replica */
  checkFollower(brokerId: number): void {
    this.checkLeader(-1);
    this.#assertHasReplica(brokerId);
    if (this.#leader!.mayBeReplacedBy(brokerId))
      throw new KafkaError('OFFSET_NOT_AVAILABLE', `broker ${brokerId} has more records of ${this.name}, and may be about to lead it`);
  }

  /**
   * Steps down if this leader is unverified and a follower has records that this leader has lost. @throws KafkaError as {@link
   * checkFollower}
   */
  #compareLogs(fetch: FollowerFetch): void {
    const { replicaId, fetchOffset, lastFetchedEpoch } = fetch;
    if (fetchOffset <= this.log.logEndOffset && findDivergingEpoch(this, lastFetchedEpoch, fetchOffset) === undefined) return;
    const electedAt = this.#trust.positionToBeat(lastFetchedEpoch);
    if (electedAt !== undefined) this.#leader!.considerReplacement(fetch, electedAt, this.#now());
    this.#stepDown();
    this.checkFollower(replicaId);
  }

  #stepDown(): void {
    const replacement = this.#leader?.proposeReplacement(this.#now());
    if (replacement !== undefined) this.#propose(replacement, 'a follower has records that this leader lacks');
  }

  /** Starts or continues a planned leader change; see `handover.ts`. Call it after each event that can affect a handover. */
  advanceHandover(): void {
    const now = this.#now();
    const proposal = this.#leader?.advanceHandover(this.log, this.hasWaitingProducers, now);
    if (proposal?.successor === -1) this.#host.logger.info({ partition: this.name }, 'cancelling a handover: an in-sync replica lags');
    if (proposal !== undefined) this.#host.proposeIsr(this, proposal);
    if (this.#leader?.handover?.isPausing(now)) return;
    this.#pauseEnded?.resolve();
    this.#pauseEnded = undefined;
  }

  #handoverError(handover: Handover): HandoverError {
    const ended = handover.isPausing(this.#now()) ? (this.#pauseEnded ??= Promise.withResolvers()).promise : undefined;
    return new HandoverError(this.name, ended);
  }

  #assertHasReplica(brokerId: number): void {
    if (this.#leader!.progressOf(brokerId) === undefined)
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER', `broker ${brokerId} has no replica of ${this.name}`);
  }

  /**
   * Deletes all records before `offset` (DeleteRecords): durably raises the log start offset on this broker and on all in-sync replicas.
   * @param offset -1 for the high watermark
   * @returns the log start offset
   * @throws KafkaError OFFSET_OUT_OF_RANGE. POLICY_VIOLATION if the topic's cleanup.policy does not contain "delete". REQUEST_TIMED_OUT if
   * some followers have not deleted the records after `timeoutMs`. These followers still delete the records later.
   */
  async deleteRecordsBefore(offset: bigint, timeoutMs: number, { evenIfCompacted = false } = {}): Promise<bigint> {
    this.checkLeader();
    if (!evenIfCompacted && !this.log.config.cleanupPolicy.includes('delete'))
      throw new KafkaError('POLICY_VIOLATION', `${this.name}: records can only be deleted if cleanup.policy contains "delete"`);
    const target = offset === -1n ? this.highWatermark : offset;
    if (target < 0n || target > this.highWatermark) {
      throw new KafkaError(
        'OFFSET_OUT_OF_RANGE',
        `${this.name}: records can be deleted up to the high watermark ${this.highWatermark}, not ${target}`,
      );
    }
    this.#runningDeletions++;
    try {
      await this.#raiseTieredStart(target, timeoutMs);
      await this.log.incrementLogStartOffset(target);
    } finally {
      this.#runningDeletions--;
    }
    if (this.#lowWatermark() < target) await this.#writes().deletions.wait(target - 1n, this.#now() + timeoutMs);
    return this.logStartOffset;
  }

  /** Called when the controller has accepted an ISR change, or has returned the current ISR. */
  handleIsrAccepted(leaderEpoch: number, committed: CommittedIsr): void {
    if (this.#leader?.epoch === leaderEpoch && this.#leader.applyAcceptedIsr(committed)) this.#handleIsrChange();
  }

  /** Called when the controller has definitely rejected an ISR change. */
  handleIsrRejected(proposal: IsrProposal): void {
    if (this.#leader?.proposal === proposal) this.#leader.dropRejectedIsr();
    this.#raiseHighWatermark();
  }

  /** Whether a produce request, a DeleteRecords request or an uncommitted record is waiting for a follower. */
  get isWaitingForFollowers(): boolean {
    return this.#createdWrites?.hasWaitingRequests === true || this.highWatermark < this.log.logEndOffset;
  }

  /** Advances the high watermark if possible. Called when this broker unfreezes its high watermarks. */
  handleRelease(): void {
    this.#raiseHighWatermark();
  }

  handleFlush(): void {
    this.#raiseHighWatermark();
  }

  handleFlushFailure(error: KafkaError): void {
    if (this.#closed) return;
    this.#host.logger.error(
      { partition: this.name, error: String(error) },
      'flushing the partition log to disk failed, the partition is offline',
    );
    this.close(new KafkaError('KAFKA_STORAGE_ERROR', `${this.name}: flushing records to disk failed`, { cause: error }));
  }

  /** Called periodically. Fails produce requests that have timed out, and removes lagging followers from the ISR. */
  tick(): void {
    this.#createdWrites?.expire(this.#now());
    // Evaluate `mayBeReplaced`, so that its background checks are current when a client asks.
    void this.mayBeReplaced;
    if (this.hasWaitingProducers && this.hasLostLease) this.#writes().producers.fail(this.#lostLeaseError());
    this.#failProducersWithoutReplicas();
    this.#stepDown();
    // Recompute the high watermark periodically. A follower that is about to join the ISR can hold it back, but only for a limited time.
    if (this.highWatermark < this.log.logEndOffset) this.#raiseHighWatermark();
    this.#shrinkIsr();
    this.advanceHandover();
  }

  /**
   * Stops leading or following permanently, and fails waiting requests with `error`. Called when the log has failed, was deleted or is
   * about to be closed.
   */
  close(error: KafkaError): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#roleChanges++;
    const hasLed = this.#leader !== undefined;
    this.#leader = undefined;
    this.advanceHandover();
    if (hasLed) this.#host.leadershipChanged?.(this, undefined);
    this.#stopFollowing();
    this.#createdWrites?.fail(() => error);
    this.changes.notifyAll();
  }

  #append(
    records: Buffer | RecordBatch,
    wait: CommitWait | undefined,
    origin: AppendOptions['origin'],
    transactionVersion: number,
  ): AppendResult {
    this.checkLeader();
    const leader = this.#leader!;
    // A write with acks=0 is promised nothing, so this leader takes it even if it cannot commit.
    const mustCommit = wait !== undefined || origin !== 'client';
    if (mustCommit ? this.hasLostLease : this.mayBeReplaced) throw this.#lostLeaseError();
    if (leader.handover?.refusesRecords(this.#now())) throw this.#handoverError(leader.handover);
    const readOnly = this.#host.explainReadOnly?.(this, 'append');
    if (readOnly !== undefined) throw new KafkaError('NOT_ENOUGH_REPLICAS', readOnly);
    // During a restore, reject all other appends: even a transaction marker would take the offset of a restored record. Producers and
    // coordinators retry after this error.
    if (this.log.config.restoreId !== undefined && origin !== 'restore')
      throw new KafkaError('NOT_ENOUGH_REPLICAS', `topic ${this.topic} is being restored, and accepts records when the restore is done`);
    if (mustCommit && !leader.hasEnoughReplicas) {
      // If the disk of this broker is full, throw the disk error instead of NOT_ENOUGH_REPLICAS, so that the producer learns the cause.
      this.log.assertAcceptsRecords();
      throw new KafkaError('NOT_ENOUGH_REPLICAS', this.#isrTooSmallMessage(leader));
    }
    if (leader.followers.length > 0) leader.beforeAppend(this.log.logEndOffset, this.#now());
    const info = this.log.append(records, { leaderEpoch: leader.epoch, origin, transactionVersion });
    if (!info.duplicate) {
      this.traffic.messagesIn += Number(info.lastOffset - info.firstOffset) + 1;
      this.traffic.bytesIn += records instanceof RecordBatch ? records.sizeInBytes : records.length;
    }
    const mustWait = mustCommit && info.lastOffset >= this.highWatermark;
    if (mustWait && wait !== undefined) this.#writes().producers.add(info.lastOffset, this.#now() + wait.timeoutMs, wait);
    this.log.flushInBackground(this);
    this.changes.notifyFollowers();
    return { info: this.#tier === undefined ? info : { ...info, logStartOffset: this.logStartOffset }, mustWait };
  }

  /**
   * Replaces OUT_OF_ORDER_SEQUENCE_NUMBER with a retriable error while this leader may step down for a more recent log. That log may have
   * the missing batches. A producer that gets the original error bumps its epoch, and writes its unacknowledged batches again (I2).
   */
  #deferSequenceError(error: unknown): unknown {
    const isSequenceError = error instanceof KafkaError && error.errorName === 'OUT_OF_ORDER_SEQUENCE_NUMBER';
    const leader = isSequenceError && this.#trust.state === 'unverified leader' ? this.#leader : undefined;
    if (!leader?.isSteppingDown && !leader?.awaitsFirstFetch(this.#now())) return error;
    const message = `${this.name}: the sequence cannot be checked yet, because a follower may have batches that this leader lacks`;
    return new KafkaError('NOT_ENOUGH_REPLICAS', message, { cause: error });
  }

  /**
   * Asks the controller to raise the tiered log start offset. Call this before deleting local records. Otherwise, a failure could leave
   * offsets that appear available, but whose records are neither on disk nor in the bucket.
   */
  async #raiseTieredStart(offset: bigint, timeoutMs: number): Promise<void> {
    const { topicId, index: partition, tier, leaderEpoch = -1 } = this;
    if (tier === undefined || offset <= tier.logStartOffset) return;
    const state = await this.#host.tiering!.raiseStart({ topicId, partition, leaderEpoch, offset }, timeoutMs);
    if (tier === this.#tier) this.updateTiering(state);
    this.checkLeader(leaderEpoch);
  }

  #now(): number {
    return this.#host.clock.monotonic();
  }

  /** The lowest log start offset of all in-sync replicas. */
  #lowWatermark(): bigint {
    return this.#leader?.lowWatermark(this.log.logStartOffset) ?? this.log.logStartOffset;
  }

  #completeDeletions(): void {
    const deletions = this.#createdWrites?.deletions;
    if (deletions !== undefined && deletions.size > 0) deletions.release(this.#lowWatermark());
  }

  #checkEpoch(requestEpoch: number, currentEpoch: number): void {
    if (requestEpoch === -1 || requestEpoch === currentEpoch) return;
    if (requestEpoch < currentEpoch)
      throw new KafkaError(
        'FENCED_LEADER_EPOCH',
        `${this.name} is in leader epoch ${currentEpoch}, the request has the older epoch ${requestEpoch}`,
      );
    throw new KafkaError(
      'UNKNOWN_LEADER_EPOCH',
      `${this.name} is in leader epoch ${currentEpoch}, the request has the newer epoch ${requestEpoch}`,
    );
  }

  #lostLeaseError(): KafkaError {
    const reason = 'it hears neither from the controller nor from enough followers';
    return new KafkaError('NOT_LEADER_OR_FOLLOWER', `this broker may no longer be the leader of ${this.name}: ${reason}`);
  }

  #isrTooSmallMessage({ isr }: Leader): string {
    const problem = `${this.name} has ${pluralize(isr.length, 'in-sync replica')} (on ${isr.map((id) => `broker ${id}`).join(', ')})`;
    const rule = `min.insync.replicas is ${this.#host.minInsyncReplicas(this.index)}`;
    return `${problem}, but ${rule}: start the brokers of the other replicas, or lower that setting`;
  }

  #shrinkIsr(): void {
    const shrinkage = this.#leader?.proposeShrinkage(this.log, this.#now());
    if (shrinkage === undefined) return;
    const stays = shrinkage.isr.some(({ brokerId }) => brokerId === this.#host.nodeId);
    this.#propose(shrinkage, stays ? 'a follower is lagging' : 'its followers do not reach this broker');
  }

  #propose(proposal: IsrProposal, why: string): void {
    const { logger, nodeId } = this.#host;
    const fields = { partition: this.name, isr: proposal.isr.map(({ brokerId }) => brokerId) };
    if (fields.isr.includes(nodeId)) logger.info(fields, `changing the ISR: ${why}`);
    else logger.warn(fields, `stepping down as the leader: ${why}`);
    this.#host.proposeIsr(this, proposal);
  }

  /**
   * Fails the waiting writes if the ISR stays too small, because they delay all later responses on their connections. It is not done at
   * once: after a pause of their disks, the followers rejoin in a moment, and a retry would be a duplicate.
   */
  #failProducersWithoutReplicas(): void {
    const [leader, now] = [this.#leader, this.#now()];
    const isStuck = leader !== undefined && !leader.hasEnoughReplicas && this.hasWaitingProducers;
    this.#stuckSince = isStuck ? (this.#stuckSince ?? now) : undefined;
    if (isStuck && now - this.#stuckSince! >= this.#host.maxSilenceMs)
      this.#writes().producers.fail(new KafkaError('NOT_ENOUGH_REPLICAS_AFTER_APPEND', this.#isrTooSmallMessage(leader)));
  }

  #handleIsrChange(): void {
    this.#raiseHighWatermark();
    this.#completeDeletions();
    this.advanceHandover();
    this.changes.notifyFollowers(); // a follower that has left the ISR can rejoin only with a new fetch, so respond to its waiting fetch now
  }

  #stopFollowing(): void {
    const following = this.#following;
    if (following === undefined) return;
    this.#trust.stopFollowing(following.leaderEpoch, following.contact, this.log.logEndOffset === 0n);
    following.end();
    this.#following = undefined;
  }

  /**
   * Checks again whether this broker may acknowledge records. If the process was paused after the append, the cluster's lease on the bucket
   * may have expired (B17).
   */
  #failProducersIfReadOnly(): void {
    const readOnly = this.hasWaitingProducers ? this.acknowledgementRefusal : undefined;
    if (readOnly !== undefined) this.#writes().producers.fail(new KafkaError('NOT_ENOUGH_REPLICAS_AFTER_APPEND', readOnly));
  }

  /** Commits the records that all in-sync replicas have, and acknowledges their writes. */
  #raiseHighWatermark(): void {
    const { log } = this;
    assertOffsetsInOrder(log);
    if (this.highWatermark === log.logEndOffset) return;
    const offset = this.#leader?.committedOffset(this.log, this.#now());
    if (offset === undefined || offset <= this.highWatermark || this.#host.highWatermarks?.defers(this)) return;
    // An unverified leader must not commit new records yet, because the first new commit would mark it as verified (C1). Every running
    // follower first gets time to fetch and report a longer log.
    if (this.#trust.state === 'unverified leader' && offset > this.#leader!.startOffset && this.#leader!.awaitsFirstFetch(this.#now()))
      return;
    log.highWatermark = offset;
    this.#failProducersIfReadOnly();
    this.#createdWrites?.producers.release(offset);
    this.changes.notifyAll();
    if (this.#leader?.handover !== undefined) this.advanceHandover();
  }
}
