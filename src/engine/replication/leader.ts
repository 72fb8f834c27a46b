import assert from 'node:assert/strict';
import { compareLogPositions, type LogPosition, type PartitionImage } from '#metadata';
import { type FetchProgress, FollowerProgress } from './follower-progress.ts';
import { Handover, type Urgency } from './handover.ts';
import { type CommittedIsr, type InSyncReplica, type IsrProposal, IsrState, type LeadershipChange } from './isr-state.ts';

/** Leader epoch, replicas and ISR of a partition that this broker leads. */
export interface Leadership extends CommittedIsr, Partial<Pick<PartitionImage, 'successor' | 'removingReplicas' | 'damagedReplicas'>> {
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  /** See `PartitionImage.uncleanLeaderEpoch`. Default: -1. */
  readonly uncleanLeaderEpoch?: number;
}

/** The fields of a follower's fetch request that the leader needs. */
export interface FollowerFetch extends FetchProgress {
  readonly replicaId: number;
  readonly currentLeaderEpoch: number;
  /** Leader epoch of the last record before `fetchOffset`; -1 if there is none. */
  readonly lastFetchedEpoch: number;
  /** The high watermark of the follower (KIP-1166). If the request does not contain a high watermark, the value is above `fetchOffset`. */
  readonly highWatermark?: bigint;
  /** The follower's log has diverged from the leader's log, but contains all of the leader's records below this offset. */
  readonly commonEndOffset?: bigint | undefined;
}

/** Settings and broker states that a leader needs for ISR changes. */
export interface LeaderContext {
  readonly nodeId: number;
  /** Broker epoch of this broker; -1 before the broker is registered. */
  brokerEpoch(): bigint;
  /**
   * Whether a follower may join the ISR: it must be registered, unfenced and not shutting down (KIP-841, KAFKA-14617).
   * @param brokerEpoch default: the broker epoch in the follower's registration
   */
  mayJoinIsr(brokerId: number, brokerEpoch?: bigint): boolean;
  /** Whether this broker's session with the controller is active, so that no other broker takes over its partitions. */
  hasBrokerSession(): boolean;
  /** Ids of the brokers that reach the controller, and have told it that their fetches from this broker fail. */
  cutOffFollowers(): readonly number[];
  /** Whether the address of a broker has recently refused a connection. */
  isKnownToBeDead(brokerId: number): boolean;
  /** See `ReplicaManager.handOverAll`. */
  isStopping?(): boolean;
  /** Returns whether a follower with a slow disk is needed in this ISR. Returns undefined if the follower's disk is not slow. */
  slowReplicaRole(brokerId: number, partition: number, isr: readonly number[]): 'needed' | 'spare' | undefined;
  /** Returns the value of min.insync.replicas for a partition of this topic. */
  minInsyncReplicas(partition: number): number;
  readonly replicaLagTimeMaxMs: number;
  /** A follower counts as silent if it has not fetched for this long. */
  readonly maxSilenceMs: number;
}

/** Offsets of the leader's own log. */
export interface LogOffsets {
  readonly logEndOffset: bigint;
  /** All records below this offset are flushed to the leader's disk. */
  readonly flushedOffset: bigint;
  readonly highWatermark: bigint;
}

const noFollowers: readonly FollowerProgress[] = [];

/**
 * Leader of a partition in one leader epoch. Tracks the ISR and the progress of each follower, and calculates the high watermark. Does no
 * I/O.
 */
export class Leader {
  readonly epoch: number;
  /** Log end offset at the time when this broker became the leader. */
  readonly startOffset: bigint;
  readonly #partition: number;
  readonly #context: LeaderContext;
  readonly #isr: IsrState;
  #followers = noFollowers;
  readonly #uncleanLeaderEpoch: number;
  /**
   * The follower that should replace this leader, because the follower's log is more recent. `at` is the time of the follower's last fetch.
   * `candidates` are the ids of all such followers so far. See {@link considerReplacement}.
   */
  #replacement: (InSyncReplica & { readonly at: number; readonly candidates: readonly number[] }) | undefined;
  /** Whether this leader may propose an ISR that excludes itself. False after the controller has rejected such a proposal. */
  #mayStepDown = true;
  /** The partition metadata that requests a handover (a planned leader change). */
  #plan: Leadership | undefined;
  #handover: Handover | undefined;

  constructor(leadership: Leadership, startOffset: bigint, context: LeaderContext, now: number) {
    this.epoch = leadership.leaderEpoch;
    this.#partition = leadership.partition;
    this.#uncleanLeaderEpoch = leadership.uncleanLeaderEpoch ?? -1;
    this.startOffset = startOffset;
    this.#context = context;
    this.#isr = new IsrState(leadership);
    this.update(leadership, now);
  }

  get isr(): readonly number[] {
    return this.#isr.isr;
  }

  get maximalIsr(): readonly number[] {
    return this.#isr.maximalIsr;
  }

  get partitionEpoch(): number {
    return this.#isr.partitionEpoch;
  }

  get proposal(): IsrProposal | undefined {
    return this.#isr.proposal;
  }

  /** Undefined unless a change of the leader is planned; see {@link advanceHandover}. */
  get handover(): Handover | undefined {
    return this.#handover;
  }

  /** Whether the ISR has at least min.insync.replicas members. */
  get hasEnoughReplicas(): boolean {
    return this.#isr.size >= this.#context.minInsyncReplicas(this.#partition);
  }

  /**
   * Whether this leader is about to step down, and this follower is one of those with a more recent log. Fetches from these followers
   * fail, so that they do not truncate. The controller may be about to elect any of them.
   */
  mayBeReplacedBy(brokerId: number): boolean {
    return this.#replacement?.candidates.includes(brokerId) === true;
  }

  /** Whether this leader has decided to step down, so that the controller may elect another replica at any moment. */
  get isSteppingDown(): boolean {
    return this.#replacement !== undefined || this.#proposesToLeaveIsr;
  }

  get #proposesToLeaveIsr(): boolean {
    return this.#isr.proposal?.isr.every(({ brokerId }) => brokerId !== this.#context.nodeId) === true;
  }

  /**
   * Whether this leader can commit records without help from the controller. True if the ISR is large enough, and all in-sync followers
   * have fetched recently.
   */
  canCommit(now: number): boolean {
    return this.hasEnoughReplicas && this.#isr.maximalIsr.every((id) => !this.#isSilent(id, now));
  }

  get followers(): readonly FollowerProgress[] {
    return this.#followers;
  }

  /** Progress of one follower; undefined for the leader itself and for brokers without a replica. */
  progressOf(brokerId: number): FollowerProgress | undefined {
    return this.#followers.find((progress) => progress.brokerId === brokerId);
  }

  /**
   * Applies a metadata change in the same leader epoch: a new ISR or, during a reassignment, new replicas.
   * @returns whether the ISR changed
   */
  update(leadership: Leadership, now: number): boolean {
    assert(leadership.leaderEpoch === this.epoch, 'the epoch of a Leader cannot change; create a new Leader for each leader epoch');
    this.#updateFollowers(leadership.replicas, now);
    const hasChanged = this.applyAcceptedIsr(leadership);
    if (leadership.partitionEpoch === this.partitionEpoch) this.#plan = (leadership.successor ?? -1) === -1 ? undefined : leadership;
    return hasChanged;
  }

  /** Applies the controller's response to an ISR change. @returns whether the ISR changed */
  applyAcceptedIsr(committed: CommittedIsr): boolean {
    // Drop the handover if the partition epoch has increased, because the controller would reject a proposal with the old epoch. The
    // metadata will show whether another handover is needed.
    if (committed.partitionEpoch > this.partitionEpoch && this.proposal?.successor !== undefined) this.#plan = this.#handover = undefined;
    return this.#isr.applyCommittedIsr(committed);
  }

  /** Called when the controller has definitely rejected an ISR change. */
  dropRejectedIsr(): void {
    if (this.#proposesToLeaveIsr) {
      this.#mayStepDown = false;
      this.#replacement = undefined;
    }
    this.#isr.dropProposal();
  }

  /** Updates the progress of a follower after its fetch. The follower has flushed all records below the fetch offset. */
  recordFollowerFetch(fetch: FetchProgress & Pick<FollowerFetch, 'replicaId'>, log: LogOffsets, now: number): void {
    this.progressOf(fetch.replicaId)?.recordFetch(fetch, log.logEndOffset, now);
  }

  /**
   * Decides whether this leader steps down for a follower with a more recent log. A leader may lack records if its disk was restored from a
   * snapshot. The follower must also meet one of three conditions. It is in the ISR or ELR, it has all of this leader's records, or its
   * high watermark exceeds this leader's log end offset. Call this method only until the first record is committed after the election.
   * @param own the end of this leader's log at its election
   */
  considerReplacement(fetch: FollowerFetch, own: LogPosition, now: number): void {
    const { replicaId: brokerId, brokerEpoch, lastFetchedEpoch: lastEpoch, fetchOffset: logEndOffset, highWatermark = 0n } = fetch;
    if (!this.#mayStepDown || lastEpoch < this.#uncleanLeaderEpoch || compareLogPositions({ lastEpoch, logEndOffset }, own) <= 0) return;
    const provesLoss = highWatermark > own.logEndOffset && highWatermark <= logEndOffset;
    const hasAllOfOwn = (fetch.commonEndOffset ?? -1n) >= own.logEndOffset;
    if (!provesLoss && !hasAllOfOwn && !this.#isr.isEligible(brokerId)) return;
    const candidates = [...new Set(this.#replacement?.candidates).add(brokerId)];
    this.#replacement = { brokerId, brokerEpoch, at: now, candidates };
  }

  /**
   * Proposes an ISR that contains only the follower that should replace this leader. Waits until the controller can elect that follower.
   * Cancels the replacement if the follower no longer fetches.
   */
  proposeReplacement(now: number): IsrProposal | undefined {
    if (this.#replacement === undefined || this.#isr.proposal !== undefined) return undefined;
    const { brokerId, brokerEpoch, at } = this.#replacement;
    if (now - at > this.#context.maxSilenceMs) this.#replacement = undefined;
    else if (this.#context.mayJoinIsr(brokerId, brokerEpoch))
      return this.#isr.propose(this.epoch, [{ brokerId, brokerEpoch }], { lacksRecords: true });
    return undefined;
  }

  /**
   * Starts, continues or ends a handover that the metadata or a broker shutdown has requested. @returns the proposal that ends the handover
   */
  advanceHandover(log: LogOffsets, hasWaitingProducers: boolean, now: number): IsrProposal | undefined {
    const urgency = this.#findUrgency();
    if (urgency === undefined) return (this.#handover = undefined);
    const handover = (this.#handover ??= new Handover(now));
    const successors = urgency === 'stop' ? this.isr.filter((id) => this.progressOf(id) !== undefined) : [this.#plan!.successor!];
    const successor = successors.find((id) => this.isr.includes(id) && this.#hasAllRecords(id, log));
    const progress = this.progressOf(successors[0]!);
    const lagMs = successor === undefined ? (progress?.lagMs(log.logEndOffset, now) ?? Number.POSITIVE_INFINITY) : 0;
    const isIdle = this.proposal === undefined;
    const canPropose = isIdle && successor !== undefined;
    handover.advance({ urgency, lagMs, canPropose, isDrained: this.isDrained(log), hasWaitingProducers }, now);
    if (isIdle && handover.state === 'cancelled') return this.#propose(this.isr, { successor: -1 });
    return canPropose && handover.state === 'proposed' ? this.#propose(this.isr, { successor }) : undefined;
  }

  /** Whether every replica that the controller could elect has all records of this leader, so that no write waits for replication. */
  isDrained(log: LogOffsets): boolean {
    return this.hasEnoughReplicas ? log.highWatermark === log.logEndOffset : this.maximalIsr.every((id) => this.#hasAllRecords(id, log));
  }

  /**
   * Whether some running follower has not sent its first fetch to this leader yet. A follower no longer counts once it has been silent for
   * `maxSilenceMs`.
   */
  awaitsFirstFetch(now: number): boolean {
    const isAwaited = ({ brokerId: id, logEndOffset }: FollowerProgress) =>
      logEndOffset < 0n && !this.#isSilent(id, now) && this.#context.mayJoinIsr(id);
    return this.#followers.some(isAwaited);
  }

  /**
   * Whether a stopping leader should wait, because its last records can still be committed. A silent follower may wait for its disk, so
   * only dead and cut-off ones do not count.
   */
  awaitsFollowers(log: LogOffsets): boolean {
    const context = this.#context;
    const isLive = (id: number) => id !== context.nodeId && !context.isKnownToBeDead(id) && !context.cutOffFollowers().includes(id);
    return !this.isDrained(log) && this.maximalIsr.some(isLive);
  }

  #findUrgency(): Urgency | undefined {
    const { nodeId } = this.#context;
    if (this.#followers.length > 0 && this.#context.isStopping?.()) return 'stop';
    if (this.#plan === undefined) return undefined;
    const { removingReplicas = [], damagedReplicas = [] } = this.#plan;
    const isSlow = this.#context.slowReplicaRole(nodeId, this.#partition, this.isr) !== undefined;
    return isSlow || removingReplicas.includes(nodeId) || damagedReplicas.includes(nodeId) ? 'required' : 'optional';
  }

  /**
   * Whether a replica has all records of the leader's log.
   * @param id a member of the maximal ISR
   */
  #hasAllRecords(id: number, { highWatermark, logEndOffset }: LogOffsets): boolean {
    return highWatermark === logEndOffset || (this.progressOf(id)?.logEndOffset ?? logEndOffset) >= logEndOffset;
  }

  /** Called before records are appended at `endOffset`; see {@link FollowerProgress.beforeAppend}. */
  beforeAppend(endOffset: bigint, now: number): void {
    for (const progress of this.#followers) progress.beforeAppend(endOffset, now);
  }

  /**
   * Proposes to add a follower to the ISR if the follower has caught up. The follower must have all committed records, and all records that
   * the log contained when this broker became the leader (KAFKA-7128).
   */
  proposeExpansion(replicaId: number, log: LogOffsets): IsrProposal | undefined {
    const progress = this.progressOf(replicaId);
    if (progress === undefined || this.#isr.proposal !== undefined || this.#isr.maximalIsr.includes(replicaId)) return undefined;
    if (progress.logEndOffset < log.highWatermark || progress.logEndOffset < this.startOffset) return undefined;
    if (!this.#context.mayJoinIsr(replicaId, progress.brokerEpoch)) return undefined;
    if (this.#context.slowReplicaRole(replicaId, this.#partition, this.isr) === 'spare') return undefined;
    return this.#propose([...this.#isr.isr, replicaId]);
  }

  /**
   * Proposes to remove followers from the ISR if they have not caught up for replica.lag.time.max.ms. Also removes followers that fetch
   * below the high watermark, because they have lost committed records. If the followers cannot reach this leader, and the partition needs
   * them, the leader proposes to remove itself instead.
   */
  proposeShrinkage(log: LogOffsets, now: number): IsrProposal | undefined {
    if (this.#isr.proposal !== undefined) return undefined;
    const stays = (id: number) =>
      id === this.#context.nodeId ||
      (!this.#hasLostRecords(id, log) &&
        this.progressOf(id)?.isCaughtUp(log.logEndOffset, now, this.#context.replicaLagTimeMaxMs) === true);
    const staying = this.isr.filter(stays);
    const successors = this.#findBetterLeaders(staying, log, now);
    if (successors.length > 0) return this.#propose(successors);
    return staying.length < this.isr.length ? this.#propose(staying) : undefined;
  }

  /**
   * Returns the offset up to which the high watermark can advance. All members of the maximal ISR have flushed the records below this
   * offset (P3). Returns undefined while the ISR is smaller than min.insync.replicas, because too few replicas have the new records (P8,
   * KIP-966).
   */
  committedOffset(log: LogOffsets, now: number): bigint | undefined {
    if (!this.hasEnoughReplicas || this.#replacement !== undefined) return undefined;
    let offset = log.flushedOffset;
    const { maximalIsr } = this.#isr;
    for (const progress of this.#followers) {
      if (progress.logEndOffset >= offset) continue;
      if (maximalIsr.includes(progress.brokerId) || this.#isAboutToJoin(progress, log, now)) offset = progress.logEndOffset;
    }
    return offset;
  }

  /**
   * The lowest log start offset of all in-sync replicas. A DeleteRecords request waits until this log start offset has reached the
   * requested offset.
   */
  lowWatermark(logStartOffset: bigint): bigint {
    let lowest = logStartOffset;
    for (const progress of this.#followers) {
      if (this.#isr.maximalIsr.includes(progress.brokerId) && progress.logStartOffset < lowest) lowest = progress.logStartOffset;
    }
    return lowest;
  }

  /**
   * Whether a follower outside the ISR has nearly caught up. The high watermark waits for such a follower. Otherwise the follower might
   * never reach the high watermark, and so never join the ISR. A follower with a slow disk also counts if the partition needs it and it
   * keeps pace with the leader.
   */
  #isAboutToJoin(progress: FollowerProgress, log: LogOffsets, now: number): boolean {
    const id = progress.brokerId;
    const role = this.#context.slowReplicaRole(id, this.#partition, this.isr);
    return (
      role !== 'spare' &&
      (progress.logEndOffset >= log.highWatermark || (role === 'needed' && progress.keepsPace)) &&
      progress.logEndOffset >= this.startOffset &&
      progress.isCaughtUp(log.logEndOffset, now, this.#context.replicaLagTimeMaxMs) &&
      this.#context.mayJoinIsr(id, progress.brokerEpoch)
    );
  }

  /**
   * Finds the in-sync followers that would serve the partition better than this leader, because they cannot reach it. Silence alone is no
   * evidence of that, because a follower may be waiting for its disk. The follower must also have reported that its fetches fail.
   * @param staying the members of the ISR that do not lag
   */
  #findBetterLeaders(staying: readonly number[], log: LogOffsets, now: number): readonly number[] {
    const context = this.#context;
    const reporting = context.cutOffFollowers();
    if (reporting.length === 0 || !this.#mayStepDown) return [];
    const isCutOff = (id: number, forMs?: number) => reporting.includes(id) && this.#isSilent(id, now, forMs) && context.mayJoinIsr(id);
    const followers = this.isr.filter((id) => id !== context.nodeId && !this.#hasLostRecords(id, log));
    const minimum = context.minInsyncReplicas(this.#partition);
    if (staying.length < this.isr.length) {
      const cutOff = followers.filter((id) => !staying.includes(id) && isCutOff(id));
      // A follower that got the last record just before the cut does not lag, but cannot confirm the next record either.
      const usable = staying.filter((id) => id === context.nodeId || !isCutOff(id));
      return usable.length >= minimum || cutOff.length === 0 ? [] : [...followers.filter((id) => staying.includes(id)), ...cutOff];
    }
    // Leave an idle partition too, although nobody lags. A transaction coordinator's partition, for example, may be idle only because other
    // brokers cannot reach its leader.
    const canTakeOver = followers.length >= Math.max(2, minimum) && followers.every((id) => isCutOff(id, context.replicaLagTimeMaxMs));
    return canTakeOver ? followers : [];
  }

  #hasLostRecords(id: number, log: LogOffsets): boolean {
    const offset = this.progressOf(id)?.logEndOffset ?? -1n;
    return offset >= 0n && offset < log.highWatermark;
  }

  #isSilent(id: number, now: number, forMs = this.#context.maxSilenceMs): boolean {
    return now - (this.progressOf(id)?.lastContactAt ?? now) > forMs;
  }

  #propose(isr: readonly number[], change?: LeadershipChange): IsrProposal {
    const members = isr.map(
      (brokerId): InSyncReplica => ({
        brokerId,
        brokerEpoch: brokerId === this.#context.nodeId ? this.#context.brokerEpoch() : (this.progressOf(brokerId)?.brokerEpoch ?? -1n),
      }),
    );
    return this.#isr.propose(this.epoch, members, change);
  }

  #updateFollowers(replicas: readonly number[], now: number): void {
    const followerIds = replicas.filter((id) => id !== this.#context.nodeId);
    this.#followers =
      followerIds.length === 0 ? noFollowers : followerIds.map((id) => this.progressOf(id) ?? new FollowerProgress(id, now));
  }
}
