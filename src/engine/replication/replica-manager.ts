import { AssertionError } from 'node:assert/strict';
import {
  areAllDirectoriesCordoned,
  hasRemoteStorage,
  isSlowReplicaNeeded,
  type MetadataDelta,
  type MetadataImage,
  needsUncleanRecovery,
  type PartitionImage,
  type ReportedLog,
  type TopicImage,
} from '#metadata';
import { backoffMs, backoffs, LogLimiter, sleep, type Timer } from '#platform';
import { asKafkaError, KafkaError } from '#protocol';
import type { AlterPartitionRequestInput, AlterPartitionResponse } from '#protocol/apis/alter-partition.ts';
import type { AssignReplicasToDirsRequestInput, AssignReplicasToDirsResponse } from '#protocol/apis/assign-replicas-to-dirs.ts';
import type { FetchRequestInput, FetchResponse } from '#protocol/apis/fetch.ts';
import { CorruptLogError, NoSpaceError, PartitionNameError } from '#storage';
import { listFirst } from '#text';
import { getOrInsert, Semaphore } from '#util';
import { DirectoryAssignments, mayReplaceCorruptLog } from './directory-assignments.ts';
import { CommittedRecordsMissingError } from './follower.ts';
import { HighWatermarkHold } from './high-watermark-hold.ts';
import { IsrChanges } from './isr-changes.ts';
import { LocalLogs, type LocalLogsOptions } from './local-logs.ts';
import { LocalPartitions, replicaKey } from './local-partitions.ts';
import { Partition, type PartitionDependencies, type TieringDependencies } from './partition.ts';
import { type CopySources, RangeRepairs } from './range-repairs.ts';
import type { FetcherSettings } from './replica-fetcher.ts';
import { ReplicaFetchers } from './replica-fetchers.ts';
import { ReplicationThrottle, type ThrottleSettings } from './replication-throttle.ts';
import { TopicTraffic } from './topic-traffic.ts';

const checkIntervalMs = 250;
const drainPollMs = 2;
/**
 * How long a leader with a damaged log may try to repair the log before the damage is reported to the controller. Most repairs take less
 * time, and therefore need no leader change.
 */
const repairGraceMs = 3000;
/**
 * Idle partitions are checked only in every 16th periodic check, which is every 4 s. Checking thousands of partitions each time would take
 * too long.
 */
const checksPerIdleCheck = 16;
/** Number of partitions that are opened or deleted in parallel, so that they share fsyncs of the data directory. */
const parallelPartitions = 64;

/**
 * Sends replication requests to other brokers and to the controller. If a request fails, the methods reject with NetworkError or
 * KafkaError.
 */
export interface ReplicationPeers {
  fetch(leaderId: number, request: FetchRequestInput): Promise<FetchResponse>;
  alterPartition(request: AlterPartitionRequestInput): Promise<AlterPartitionResponse>;
  assignReplicasToDirs(request: AssignReplicasToDirsRequestInput): Promise<AssignReplicasToDirsResponse>;
}

export interface ReplicaManagerOptions extends LocalLogsOptions {
  /** Id of the data directory, as registered with the controller. */
  readonly directoryId: string;
  readonly peers: ReplicationPeers;
  /** Dependencies of tiered storage. If undefined, remote.storage.enable has no effect. */
  readonly tiering?: TieringDependencies;
  /** The sources from which intact copies of damaged records are read. If undefined, damaged offset ranges are not repaired. */
  readonly copies?: CopySources;
  readonly fetcherSettings: FetcherSettings;
  readonly replicaLagTimeMaxMs: number;
  /** A follower or leader counts as silent if this broker has not heard from it for this long. */
  readonly maxSilenceMs: number;
  /** See {@link PartitionDependencies.hasBrokerSession}. */
  readonly hasBrokerSession: () => boolean;
  readonly cutOffFollowers: PartitionDependencies['cutOffFollowers'];
  readonly isKnownToBeDead: PartitionDependencies['isKnownToBeDead'];
  readonly explainReadOnly?: PartitionDependencies['explainReadOnly'];
  /** Broker epoch of this broker process; -1 before the broker is registered. */
  readonly brokerEpoch: () => bigint;
  /** Returns the replication quota and the throttled replicas, from leader.replication.throttled.* or follower.replication.throttled.*. */
  readonly throttleOf: (role: 'leader' | 'follower', image: MetadataImage) => ThrottleSettings;
  /** The value of min.insync.replicas for a topic. */
  readonly minInsyncReplicasOf: (topic: string, partition: number, image: MetadataImage) => number;
  /** The value of unclean.leader.election.enable for a topic. */
  readonly allowsUncleanLeaders: (topic: string, image: MetadataImage) => boolean;
  /**
   * Whether the metadata image contains the registration of this broker process. Earlier images must be skipped, because they contain old
   * leader epochs. They may also contain deleted topics whose names were reused. Default: always true.
   */
  readonly isCurrentIncarnation?: (image: MetadataImage) => boolean;
  /** Called after a violated invariant or an unexpected error while applying metadata. The broker must stop. */
  readonly onFatalError?: (error: unknown) => void;
}

export type LeadershipListener = (partition: Partition, leaderEpoch: number | undefined) => void;

/**
 * Applies metadata changes to the replicas on this broker: opens and deletes logs, and starts and stops leaders and followers. Skips
 * metadata images from before the registration of this broker process. The broker reports {@link appliedOffset} to the controller, so that
 * CreateTopics can wait until the brokers have opened the new partitions.
 */
export class ReplicaManager {
  readonly partitions: LocalPartitions;
  readonly logs: LocalLogs;
  readonly repairs: RangeRepairs;
  readonly highWatermarks = new HighWatermarkHold();
  readonly throttles: { readonly leader: ReplicationThrottle; readonly follower: ReplicationThrottle };
  readonly #options: ReplicaManagerOptions;
  readonly #fetchers: ReplicaFetchers;
  readonly #isrChanges: IsrChanges;
  readonly #assignments: DirectoryAssignments;
  /** The dependencies of the partitions of each topic. Shared, because there may be thousands of partitions. */
  readonly #dependencies = new Map<string, PartitionDependencies>();
  readonly #timers: Timer[];
  readonly #warnings: LogLimiter;
  #image: MetadataImage | undefined;
  /**
   * Values of min.insync.replicas in the current image, by topic and partition. Cached, because every append and every commit needs the
   * value.
   */
  readonly #minimums = new Map<string, number[]>();
  #appliedOffset = -1n;
  readonly #changes = new Semaphore(1);
  #onApplied: (offset: bigint) => void = () => {};
  readonly #leadershipListeners: LeadershipListener[] = [];
  #isChecking = false;
  #isStopping = false;
  #hasDeletedStrays = false;
  /** Whether the first metadata image with the registration of this broker process has arrived. */
  #hasStarted = false;
  #closed = false;
  #checks = 0;
  /** The replicas of partitions that need an unclean recovery. */
  readonly #awaitingRecovery = new Set<Partition>();
  /**
   * The replicas that became the leader although a segment of their log is missing. Contains only partitions that have several replicas.
   */
  readonly #withMissingOffsets = new Set<Partition>();
  /**
   * Maps each damaged replica to the monotonic time at which it was added here. Also contains replicas that only the metadata lists as
   * damaged.
   */
  readonly #damaged = new Map<Partition, number>();
  /** Monotonic time of the last fetch response from any leader. */
  #lastFetchedAt = Number.NEGATIVE_INFINITY;

  constructor(options: ReplicaManagerOptions) {
    this.#options = options;
    const { nodeId, brokerEpoch, clock, logger, peers, logDirectory } = options;
    this.partitions = new LocalPartitions({ nodeId, logDirectory, image: () => this.#image });
    this.logs = new LocalLogs(options);
    this.repairs = new RangeRepairs({ ...options, partitions: this.partitions, image: () => this.#image });
    this.#warnings = new LogLimiter(clock, { intervalMs: 60_000 });
    const newThrottle = () => new ReplicationThrottle(() => clock.monotonic());
    this.throttles = { leader: newThrottle(), follower: newThrottle() };
    this.#isrChanges = new IsrChanges({ nodeId, brokerEpoch, clock, logger, send: (request) => peers.alterPartition(request) });
    this.#assignments = new DirectoryAssignments({
      nodeId,
      directoryId: options.directoryId,
      brokerEpoch,
      clock,
      logger,
      send: (request) => peers.assignReplicasToDirs(request),
    });
    this.#fetchers = new ReplicaFetchers({
      nodeId,
      brokerEpoch,
      clock,
      logger,
      settings: options.fetcherSettings,
      throttle: this.throttles.follower,
      send: async (leaderId, request) => {
        const response = await peers.fetch(leaderId, request);
        this.#lastFetchedAt = clock.monotonic();
        return response;
      },
      onFailed: (partition, error) => this.#takeReplicaOffline(partition, error),
      onFatalError: (error) => this.#handleError(error),
    });
    logDirectory.onOffline((error) => this.#goOffline(error));
    this.#timers = [
      clock.every(checkIntervalMs, () => void this.#checkPartitions()),
      clock.every(backoffMs(backoffs.storage), () => this.#reopenPartitions()),
    ];
  }

  /** The last metadata offset whose changes are applied to all replicas on this broker; -1 before the first change. */
  get appliedOffset(): bigint {
    return this.#appliedOffset;
  }

  /**
   * Whether this broker exchanges records with other brokers. True if a leader responds to this broker's fetches, or if all in-sync
   * followers of some partition fetch from this broker.
   */
  get isReplicating(): boolean {
    const { clock, maxSilenceMs } = this.#options;
    const now = clock.monotonic();
    if (now - this.#lastFetchedAt <= maxSilenceMs) return true;
    for (const { leader } of this.partitions) if (leader !== undefined && leader.isr.length > 1 && leader.canCommit(now)) return true;
    return false;
  }

  /** Ids of the leaders from which this broker cannot fetch. The controller passes this on to them. */
  get unreachableLeaders(): number[] {
    return this.#fetchers.unreachableLeaders;
  }

  /**
   * Describes the partitions whose leader lacks committed records. Another replica may still have these records. Undefined if there is no
   * such partition.
   */
  describeRecordsMissingOnLeaders(): string | undefined {
    const followed = [...this.partitions.offline.values()]
      .filter(({ failure }) => failure instanceof CommittedRecordsMissingError)
      .map(({ topicId, index }) => ({ topic: this.#image?.topics.byId(topicId)?.name, index }));
    const led = [...this.#withMissingOffsets].filter(({ leader, topic, index }) => leader && this.logs.hasMissingOffsets(topic, index));
    const names = [...followed, ...led].map(({ topic, index }) => `${topic}-${index}`);
    if (names.length === 0) return undefined;
    const restart = led.some(({ leader }) => leader!.isr.length > 1) ? 'restart this broker to copy them, or ' : '';
    const advice =
      followed.length === 0
        ? `${restart}see docs/operating/lost-disks.md`
        : `to set those of this broker aside, set unclean.leader.election.enable=true for ${followed[0]!.topic} until it is in sync`;
    return `the leader lacks committed records of ${listFirst(names, 3)}, which another replica may have: ${advice}`;
  }

  /**
   * Describes this broker's logs for the partitions that need an unclean recovery. The controller must choose among the replicas' logs,
   * because none is known to have all committed records.
   */
  describeLogsForRecovery(): ReportedLog[] {
    return [...this.#awaitingRecovery].flatMap(({ topic, topicId, index: partition, log }) => {
      const leaderEpoch = this.#image?.topics.byId(topicId)?.partitions[partition]?.leaderEpoch;
      if (leaderEpoch === undefined || log.failure !== undefined) return [];
      const { lastEpoch = -1, logStartOffset, logEndOffset } = log;
      const hasMissingOffsets = this.logs.hasMissingOffsets(topic, partition);
      return [{ topicId, partition, leaderEpoch, lastEpoch, logStartOffset, logEndOffset, hasMissingOffsets }];
    });
  }

  /**
   * Lists the replicas that were damaged or repaired, but whose change is not in the metadata yet. A damaged leader is listed only after it
   * has had time to repair its log.
   */
  describeDamageChanges(): { topicId: string; partition: number; isDamaged: boolean }[] {
    const { clock, logDirectory, nodeId } = this.#options;
    const now = clock.monotonic();
    const damaged = new Set(logDirectory.damagedLogs.all.map(({ topic, partition }) => this.partitions.replica(topic, partition)));
    for (const replica of damaged) if (replica !== undefined) getOrInsert(this.#damaged, replica, () => now);
    return [...this.#damaged].flatMap(([replica, since]) => {
      const { topicId, index: partition, leader } = replica;
      const isDamaged = damaged.has(replica);
      const isKnown = this.#image?.topics.byId(topicId)?.partitions[partition]?.damagedReplicas.includes(nodeId) === true;
      if (!isDamaged && !isKnown) this.#damaged.delete(replica);
      const mayWait = isDamaged && leader !== undefined && now - since < repairGraceMs;
      return isDamaged === isKnown || mayWait ? [] : [{ topicId, partition, isDamaged }];
    });
  }

  onApplied(callback: (offset: bigint) => void): void {
    this.#onApplied = callback;
  }

  /** Adds a listener for leadership changes. The listener receives the leader epoch, or undefined if this broker has lost leadership. */
  onLeadershipChange(listener: LeadershipListener): void {
    this.#leadershipListeners.push(listener);
  }

  /** Queues a new metadata image. Images are applied in order. */
  apply(image: MetadataImage, delta: MetadataDelta): void {
    this.#image = image;
    this.#minimums.clear();
    this.logs.noteAssignments(delta);
    for (const role of ['leader', 'follower'] as const) this.throttles[role].settings = this.#options.throttleOf(role, image);
    if (!this.#hasStarted && this.#options.isCurrentIncarnation?.(image) === false) return;
    const work = this.#hasStarted ? () => this.#applyDelta(image, delta) : () => this.#openAllPartitions(image);
    this.#hasStarted = true;
    this.#updateRolesNow(delta).catch((error: unknown) => this.#handleError(error));
    void this.#enqueue(work);
  }

  /**
   * Removes the directories of topics that were deleted or recreated while this broker was down. Call this once, after the broker has
   * caught up with the metadata log.
   */
  removeDeletedTopics(): Promise<void> {
    return this.#enqueue(async () => {
      if (this.#hasDeletedStrays || this.#image === undefined || this.#closed) return;
      this.#hasDeletedStrays = true;
      await this.logs.deleteStrays(this.#image);
    });
  }

  /**
   * Immediately stops leading all partitions. Called when the controller has fenced this broker, because the metadata with the new leaders
   * may arrive much later.
   */
  resign(): void {
    for (const partition of this.partitions.all()) if (partition.leader !== undefined) partition.resign();
  }

  /**
   * Starts to hand over the partitions that this broker leads, before a shutdown. Waits until their waiting writes have succeeded, but at
   * most `timeoutMs`. Does not wait for a partition whose followers are all dead or cut off. Afterwards, partitions that have other
   * replicas reject writes.
   */
  async handOverAll(timeoutMs: number): Promise<void> {
    const { clock } = this.#options;
    const deadline = clock.monotonic() + timeoutMs;
    this.#isStopping = true;
    const partitions = this.partitions.all();
    for (const partition of partitions) partition.advanceHandover();
    const isDraining = ({ leader, log }: Partition) => leader?.awaitsFollowers(log);
    for (const partition of partitions) while (isDraining(partition) && clock.monotonic() < deadline) await sleep(clock, drainPollMs);
  }

  /**
   * Stops all leaders and followers on this broker, and fails waiting produce requests. Does not close the logs, because the LogDirectory
   * closes them.
   */
  async close(): Promise<void> {
    this.#closed = true;
    for (const timer of this.#timers) timer.cancel();
    this.#fetchers.close();
    this.#isrChanges.close();
    this.#assignments.close();
    await this.#changes.idle();
    const shuttingDown = new KafkaError('NOT_LEADER_OR_FOLLOWER', 'this broker is shutting down');
    await this.#forEach(this.partitions.all(), (partition) => partition.close(shuttingDown));
  }

  /** Calls `act` when the logs have the configs of all images that were applied so far, and of no later one. */
  afterConfigChanges(act: () => void): void {
    void this.#enqueue(async () => act());
  }

  /** Runs `work` after all earlier changes to the logs. */
  #enqueue(work: () => Promise<void>): Promise<void> {
    return this.#changes.run(work).catch((error: unknown) => this.#handleError(error));
  }

  /**
   * Starts and stops leaders and followers immediately after a metadata change. Does not wait until earlier changes are applied to the
   * logs. Yields to the event loop between steps, because one broker failure can change the leaders of thousands of partitions.
   */
  async #updateRolesNow(delta: MetadataDelta): Promise<void> {
    const { scheduler } = this.#options.clock;
    for (const topic of delta.topics.deleted) {
      for (const partition of this.partitions.ofTopic(topic.name)) {
        if (partition.topicId !== topic.id) continue;
        partition.changes.removeFollowers();
        this.#stopReplicating(partition);
        const pause = scheduler.pause();
        if (pause !== undefined) await pause;
      }
    }
    for (const { topic, partition: image } of delta.topics.changedPartitions) {
      if (this.#closed) return;
      const partition = this.partitions.replica(topic.name, image.partition);
      if (partition?.topicId !== topic.id) continue;
      void this.#updateRole(partition);
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
  }

  #stopReplicating(partition: Partition): void {
    partition.resign();
    this.#fetchers.remove(partition);
  }

  /** Opens all partitions that this broker has in the first metadata image. */
  async #openAllPartitions(image: MetadataImage): Promise<void> {
    if (this.#closed) return;
    await this.#applyToLocalPartitions(
      image.topics.all().flatMap((topic) => topic.partitions.map((partition) => ({ topic, partition }))),
      image,
    );
    this.#reportApplied(image);
  }

  async #applyDelta(image: MetadataImage, delta: MetadataDelta): Promise<void> {
    if (this.#closed) return;
    for (const topic of delta.topics.deleted) await this.#deleteTopic(topic);
    await this.#forEach(delta.topics.changedPartitions, ({ topic, partition }) => this.#deleteIfReassigned(topic, partition));
    await this.#applyToLocalPartitions(delta.topics.changedPartitions, image);
    if (delta.configs.length > 0) await this.#updateConfigs(delta, image);
    this.#reportApplied(image);
  }

  /** Calls `act` for each item, in steps, because thousands of partitions would otherwise block the event loop. */
  #forEach<Item>(items: readonly Item[], act: (item: Item) => unknown): Promise<void> {
    return this.#options.clock.scheduler.forEach(items, act, { parallel: parallelPartitions });
  }

  #reportApplied({ offset }: MetadataImage): void {
    this.#appliedOffset = offset;
    this.#onApplied(offset);
  }

  /** Opens the partitions of this broker, and starts their leaders or followers. */
  async #applyToLocalPartitions(
    changes: readonly { topic: TopicImage; partition: PartitionImage }[],
    metadata: MetadataImage,
  ): Promise<void> {
    const local = changes.filter(({ partition }) => partition.replicas.includes(this.#options.nodeId));
    await this.#fetchers.openNewPartitions(() =>
      this.#forEach(local, ({ topic, partition }) => this.#applyPartition(topic, partition, metadata)),
    );
  }

  async #applyPartition(topic: TopicImage, image: PartitionImage, metadata: MetadataImage): Promise<void> {
    const key = replicaKey(topic.id, image.partition);
    let partition: Partition;
    try {
      partition = await this.#openPartition(topic, image, metadata);
    } catch (thrown) {
      const failure = asKafkaError(thrown);
      const isNewFailure = this.partitions.offline.get(key)?.failure.message !== failure.message;
      this.partitions.offline.set(key, { topicId: topic.id, index: image.partition, failure });
      if (failure instanceof CorruptLogError || (failure instanceof PartitionNameError && isNewFailure))
        this.#assignments.reportLost(topic.id, image.partition);
      if (isNewFailure)
        this.#options.logger.error(
          { topic: topic.name, partition: image.partition, error: failure.message },
          'could not open a partition, its replica is offline',
        );
      return;
    }
    this.partitions.offline.delete(key);
    const mayReturn = () => partition.log.logEndOffset > 0n || this.#options.allowsUncleanLeaders(topic.name, metadata);
    this.#assignments.reportDirectory(topic.id, image, mayReturn);
    await this.#updateRole(partition);
  }

  async #openPartition(topic: TopicImage, image: PartitionImage, metadata: MetadataImage): Promise<Partition> {
    this.logs.repairMissingOffsets(topic, image);
    const found = this.partitions.replica(topic.name, image.partition);
    if (found !== undefined && found.topicId === topic.id) return found;
    if (found !== undefined) await this.#deletePartition(found);
    const { nodeId, allowsUncleanLeaders } = this.#options;
    const mayReplace = () => mayReplaceCorruptLog(image, nodeId, allowsUncleanLeaders(topic.name, metadata));
    const log = await this.logs.open(topic, image, metadata, mayReplace);
    const partition = new Partition({
      topic: topic.name,
      topicId: topic.id,
      index: image.partition,
      log,
      host: this.#dependenciesOf(topic.name),
    });
    this.partitions.add(partition);
    this.#fetchers.deferNewPartition(partition);
    return partition;
  }

  #dependenciesOf(topic: string): PartitionDependencies {
    let dependencies = this.#dependencies.get(topic);
    if (dependencies === undefined) this.#dependencies.set(topic, (dependencies = this.#createDependencies(topic)));
    return dependencies;
  }

  #createDependencies(topic: string): PartitionDependencies {
    const traffic = new TopicTraffic();
    this.partitions.traffic.set(topic, traffic);
    const { nodeId, brokerEpoch, replicaLagTimeMaxMs, maxSilenceMs, hasBrokerSession, clock, logger, allowsUncleanLeaders } = this.#options;
    return {
      nodeId,
      brokerEpoch,
      replicaLagTimeMaxMs,
      maxSilenceMs,
      hasBrokerSession,
      cutOffFollowers: this.#options.cutOffFollowers,
      isKnownToBeDead: this.#options.isKnownToBeDead,
      clock,
      logger,
      traffic,
      highWatermarks: this.highWatermarks,
      isStopping: () => this.#isStopping,
      tiering: this.#options.tiering,
      explainReadOnly: this.#options.explainReadOnly,
      mayJoinIsr: (brokerId, epoch) => this.#mayJoinIsr(brokerId, epoch),
      slowReplicaRole: (brokerId, partition, isr) => this.#slowReplicaRole(brokerId, topic, partition, isr.length),
      isRegisteredEpoch: (brokerId, epoch) => this.#image?.brokers.get(brokerId)?.epoch === epoch,
      minInsyncReplicas: (partition) => this.#minInsyncReplicas(topic, partition),
      allowsUncleanLeaders: () => this.#image !== undefined && allowsUncleanLeaders(topic, this.#image),
      proposeIsr: (partition, proposal) => this.#isrChanges.propose(partition, proposal),
      leadershipChanged: (partition, leaderEpoch) => {
        for (const listener of this.#leadershipListeners) listener(partition, leaderEpoch);
      },
    };
  }

  #minInsyncReplicas(topic: string, partition: number): number {
    if (this.#image === undefined) return 1;
    let minimums = this.#minimums.get(topic);
    if (minimums === undefined) this.#minimums.set(topic, (minimums = []));
    return (minimums[partition] ??= this.#options.minInsyncReplicasOf(topic, partition, this.#image));
  }

  /**
   * Whether a follower may join the ISR. A follower with an old broker epoch cannot join, because it has restarted since it sent the fetch.
   * Brokers with a full disk cannot join either.
   */
  #mayJoinIsr(brokerId: number, brokerEpoch?: bigint): boolean {
    const broker = this.#image?.brokers.get(brokerId);
    return (
      broker !== undefined &&
      !broker.fenced &&
      !broker.inControlledShutdown &&
      !areAllDirectoriesCordoned(broker) &&
      broker.epoch === (brokerEpoch ?? broker.epoch)
    );
  }

  #slowReplicaRole(brokerId: number, topicName: string, index: number, othersInSync: number): 'needed' | 'spare' | undefined {
    const image = this.#image;
    if (!image?.brokers.get(brokerId)?.hasSlowDisk) return undefined;
    const topic = image.topics.byName(topicName);
    const partition = topic?.partitions[index];
    if (topic === undefined || partition === undefined) return undefined;
    const minInsyncReplicas = this.#minInsyncReplicas(topicName, index);
    return isSlowReplicaNeeded(image, { brokerId, topicId: topic.id, partition, othersInSync, minInsyncReplicas }) ? 'needed' : 'spare';
  }

  /**
   * Makes a replica the leader or a follower, according to the latest metadata image. That image may be newer than the change that is being
   * applied (P11).
   */
  async #updateRole(partition: Partition): Promise<void> {
    if (partition.isClosed) return;
    const { nodeId, logger } = this.#options;
    const now = this.#image?.topics.byId(partition.topicId)?.partitions[partition.index];
    if (now !== undefined) this.#updateTiering(partition, now);
    if (now !== undefined && needsUncleanRecovery(now)) this.#awaitingRecovery.add(partition);
    else this.#awaitingRecovery.delete(partition);
    if (now?.damagedReplicas.includes(nodeId)) getOrInsert(this.#damaged, partition, () => this.#options.clock.monotonic());
    if (now === undefined || now.leader === -1 || !now.replicas.includes(nodeId)) {
      this.#stopReplicating(partition);
      return;
    }
    try {
      partition.log.assertLastEpochAtMost(now.leaderEpoch);
    } catch (error) {
      this.#takeReplicaOffline(partition, asKafkaError(error));
      return;
    }
    if (now.leader === nodeId) {
      this.#fetchers.remove(partition);
      if (now.replicas.length > 1 && this.logs.hasMissingOffsets(partition.topic, partition.index)) this.#withMissingOffsets.add(partition);
      await partition.becomeLeader(now).catch((error: unknown) => {
        if (error instanceof AssertionError) this.#handleError(error);
        else logger.error({ partition: partition.name, error: String(error) }, 'could not become the leader of a partition');
      });
    } else if (partition.following?.leaderId !== now.leader || partition.following.leaderEpoch !== now.leaderEpoch) {
      const { leader: leaderId, leaderEpoch, uncleanLeaderEpoch } = now;
      partition.becomeFollower({ leaderId, leaderEpoch, uncleanLeaderEpoch, isInSync: now.isr.includes(nodeId) });
      this.#fetchers.fetchFromLeader(partition);
    }
  }

  #updateTiering(partition: Partition, image: PartitionImage): void {
    const { topic, log } = partition;
    partition.updateTiering(hasRemoteStorage(this.#image!, topic) ? image : undefined);
    if (partition.tier === undefined || log.uploaded !== undefined || !this.#warnings.admit(topic)) return;
    const { logger } = this.#options;
    const problem = 'the topic has remote.storage.enable, but this broker was started without --bucket';
    if (!partition.tier.isTiered) logger.warn({ topic }, `${problem}: all records stay on the disks`);
    else logger.error({ topic }, `${problem}: it can neither read the tiered records nor delete local ones. Restart it with --bucket`);
  }

  async #deleteTopic(topic: TopicImage): Promise<void> {
    for (const [key, { topicId }] of this.partitions.offline) if (topicId === topic.id) this.partitions.offline.delete(key);
    const deleted = new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic.name} was deleted`);
    await this.#forEach(topic.partitions, async ({ partition: index }) => {
      const partition = this.partitions.replica(topic.name, index);
      if (partition?.topicId === topic.id) await this.#deletePartition(partition, deleted);
      await this.logs.deleteOffline(topic, index);
      this.logs.deleteQuarantined(topic, index);
    });
    if (this.partitions.hasTopic(topic.name)) return;
    this.partitions.traffic.delete(topic.name);
    this.#dependencies.delete(topic.name);
  }

  /** Deletes a replica that a partition reassignment has moved to another broker. */
  async #deleteIfReassigned(topic: TopicImage, image: PartitionImage): Promise<void> {
    if (image.replicas.includes(this.#options.nodeId)) return;
    const key = replicaKey(topic.id, image.partition);
    const { failure } = this.partitions.offline.get(key) ?? {};
    this.partitions.offline.delete(key);
    const partition = this.partitions.replica(topic.name, image.partition);
    const open = partition?.topicId === topic.id ? partition : undefined;
    // Do not delete a log that this process has not opened. If the metadata was rolled back, the replica may be missing from it without any
    // reassignment. `removeDeletedTopics` handles such logs.
    if (open === undefined && failure === undefined) return;
    // Quarantine the log if it was never compared with the leader's log. The log may contain records that neither the leader nor the new
    // replicas have.
    if (open?.hasUncomparedRecords) {
      const reason = new KafkaError('NOT_LEADER_OR_FOLLOWER', 'the replica was moved before this broker could compare it with the leader');
      this.#assignments.stopReporting(open.topicId, open.index);
      this.#drop(open, reason);
      return this.logs.deleteOffline(topic, image.partition, reason);
    }
    if (open !== undefined) await this.#deletePartition(open);
    await this.logs.deleteOffline(topic, image.partition, failure instanceof CommittedRecordsMissingError ? failure : undefined);
  }

  async #deletePartition(
    partition: Partition,
    reason = new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `${partition.name} was deleted`),
  ): Promise<void> {
    this.#assignments.stopReporting(partition.topicId, partition.index);
    this.#drop(partition, reason);
    await this.logs.delete(partition.topic, partition.index);
  }

  #drop(partition: Partition, reason: KafkaError): void {
    partition.close(reason);
    this.#fetchers.remove(partition);
    this.partitions.remove(partition);
    this.#awaitingRecovery.delete(partition);
    this.#withMissingOffsets.delete(partition);
    this.#damaged.delete(partition);
  }

  /**
   * Takes a replica offline. If its log is corrupt, also reports this to the controller, which elects another leader. This broker can then
   * copy the log from the new leader (S3).
   */
  #takeReplicaOffline(partition: Partition, failure: KafkaError): void {
    // A partition closes itself if its log cannot be flushed. It must still be removed here and reported to the controller.
    if (this.partitions.replica(partition.topic, partition.index) !== partition) return;
    this.#options.logger.error({ partition: partition.name, error: failure.message }, 'a replica has failed and is offline');
    this.#drop(partition, failure);
    const { topicId, index } = partition;
    this.partitions.offline.set(replicaKey(topicId, index), { topicId, index, failure });
    if (failure instanceof CorruptLogError) this.#assignments.reportLost(topicId, index);
  }

  /**
   * Retries opening the partitions that failed because the disk was full (S6), or because their directory name was in use. If a topic now
   * allows unclean leader elections, also reopens its replicas that went offline because the leader lacks committed records.
   */
  #reopenPartitions(): void {
    const image = this.#image;
    if (image === undefined || this.#closed) return;
    for (const [key, { topicId, index, failure }] of this.partitions.offline) {
      const topic = image.topics.byId(topicId);
      const mayPass = failure instanceof NoSpaceError || failure instanceof PartitionNameError;
      const mayRetry = mayPass || (topic !== undefined && this.#options.allowsUncleanLeaders(topic.name, image));
      if (!mayRetry || failure instanceof CorruptLogError) continue;
      void this.#enqueue(async () => {
        const now = this.#image?.topics.byId(topicId);
        const partition = now?.partitions[index];
        if (this.#closed || !this.partitions.offline.has(key) || now === undefined || partition === undefined) return;
        await this.#applyPartition(now, partition, this.#image!);
      });
    }
  }

  async #updateConfigs({ configs }: MetadataDelta, image: MetadataImage): Promise<void> {
    // A change to a broker config affects all topics, because broker configs are the defaults for topic configs.
    const affectsAll = configs.some(({ resource }) => resource === 'broker');
    const topics = affectsAll ? [...this.partitions.topics] : configs.flatMap(({ resource, name }) => (resource === 'topic' ? [name] : []));
    await this.#forEach(topics, (topic) => this.#updateConfig(topic, image));
    // Retention also applies to the log of an offline replica, which may have the only copy of its records.
    await this.#forEach([...this.partitions.offline.values()], ({ topicId, index }) => {
      const topic = image.topics.byId(topicId);
      const log = topic && this.#options.logDirectory.partition(topic.name, index);
      if (log?.topicId === topicId) log.updateConfig(this.#options.logConfigOf(log.topic, image));
    });
  }

  #updateConfig(topic: string, image: MetadataImage): void {
    if (!this.partitions.hasTopic(topic)) return;
    const config = this.#options.logConfigOf(topic, image);
    for (const partition of this.partitions.ofTopic(topic)) partition.log.updateConfig(config);
  }

  /**
   * Times out requests, removes lagging followers from the ISR and detects corrupt logs. Runs in steps, so that thousands of replicas
   * do not delay requests.
   */
  async #checkPartitions(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    this.repairs.repairDue().catch((error: unknown) => this.#handleError(error));
    const { scheduler } = this.#options.clock;
    let index = this.#checks++;
    const isCutOff = this.#options.cutOffFollowers().length > 0;
    for (const partition of this.partitions) {
      const isDue = index++ % checksPerIdleCheck === 0;
      const { failure } = partition.log;
      if (failure instanceof CorruptLogError) this.#takeReplicaOffline(partition, failure);
      else if (isDue || isCutOff || partition.isWaitingForFollowers || partition.leader?.handover) partition.tick();
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
    this.#isChecking = false;
  }

  #goOffline(error: unknown): void {
    const reason = new KafkaError('KAFKA_STORAGE_ERROR', 'the data directory of this broker is offline after a disk error', {
      cause: error,
    });
    for (const partition of this.partitions.all()) this.#drop(partition, reason);
    this.partitions.offline.clear();
  }

  #handleError(error: unknown): void {
    this.#options.logger.error(
      { error: String(error), stack: (error as Error)?.stack },
      'an unexpected error in the replication of partitions',
    );
    // Errors are expected while the data directory is offline.
    if (this.#options.logDirectory.state === 'online' && !this.#closed) this.#options.onFatalError?.(error);
  }
}
