import { AssertionError } from 'node:assert/strict';
import { backoffMs, backoffs, type Clock, type Logger, NetworkError, sleep, type Timer } from '#platform';
import { asKafkaError, KafkaError } from '#protocol';
import type { FetchRequestInput, FetchResponse } from '#protocol/apis/fetch.ts';
import { CorruptLogError, LogStartWithinBatchError, NoSpaceError, OffsetGapError } from '#storage';
import { awaitLater, type MaybePromise, type Waiter } from '#util';
import { type FetchPosition, FetchSession } from './fetch-session.ts';
import { CommittedRecordsMissingError, type FetchedRecords, type Follower } from './follower.ts';
import type { LogChanges } from './log-changes.ts';
import type { Partition } from './partition.ts';
import type { ReplicationThrottle } from './replication-throttle.ts';

export interface FetcherSettings {
  /** replica.fetch.wait.max.ms: how long the leader may wait for new records. */
  readonly maxWaitMs: number;
  /** replica.fetch.max.bytes: limit per partition. */
  readonly maxBytes: number;
  /** replica.fetch.response.max.bytes: limit of the whole response. */
  readonly maxResponseBytes: number;
  /**
   * replica.fetch.backoff.ms: wait time after a failed request or after an error of a partition. It doubles with each consecutive error of
   * the same partition.
   */
  readonly backoffMs: number;
}

export interface FetcherOptions {
  readonly nodeId: number;
  /** Broker epoch of this broker process. */
  readonly brokerEpoch: () => bigint;
  /**
   * Sends a request to the leader. Requests and responses keep their order.
   * @throws NetworkError, KafkaError
   */
  readonly send: (leaderId: number, request: FetchRequestInput) => Promise<FetchResponse>;
  /** Called when a replica has failed permanently and is no longer fetched. */
  readonly onFailed: (partition: Partition, error: KafkaError) => void;
  /** Called when an invariant is violated. The broker must stop. */
  readonly onFatalError: (error: unknown) => void;
  readonly settings: FetcherSettings;
  readonly throttle: ReplicationThrottle;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The fetch position of a partition in the last request, and the leader that the replica followed at that time. */
interface RequestedPosition extends FetchPosition {
  readonly replica: Partition;
  readonly follower: Follower;
}

type PartitionResponse = FetchResponse['responses'][number]['partitions'][number];

/** Delay before new partitions are fetched for the first time, so that one fetch request can add many new partitions. */
const newPartitionsDelayMs = 2;
/**
 * Maximum time that a fetch waits for the disk work of the previous response. Most flushes share one fsync of the journal, so a short wait
 * lets one request confirm them all.
 */
const maxDiskWaitMs = 100;
const noRecords = Buffer.alloc(0);
/**
 * The longest backoff of a partition, as a multiple of replica.fetch.backoff.ms. The backoff grows because the leader may still be opening
 * thousands of partitions. With a constant backoff, followers would request them all ten times a second.
 */
const maxBackoffFactor = 8;
/**
 * Number of consecutive errors before a warning is logged. A few errors are normal after a leader election. With the default backoff, it
 * takes about 15 s to reach this number.
 */
const failuresBeforeWarning = 20;
/** Delay of the first warning. Failed requests are normal until the controller has replaced a leader that is down. */
const firstWarningMs = 15_000;
const warningIntervalMs = 60_000;

/**
 * Fetches records from one leader broker, for all local replicas that follow it. Each partition repeats three steps: fetch, append and
 * fsync. Its next fetch must wait for the fsync, because the fetch offset tells the leader that all earlier records are flushed on this
 * broker. A partition whose flush or truncation takes long leaves the fetch session until it is done, so that the others continue.
 * Partitions without changes are skipped, so idle partitions cost nothing.
 */
export class ReplicaFetcher {
  readonly leaderId: number;
  readonly #options: FetcherOptions;
  readonly #session = new FetchSession<RequestedPosition>();
  /** The partitions to fetch, each with a function that removes its callback from {@link LogChanges.watch}. */
  readonly #partitions = new Map<Partition, () => void>();
  /** Partitions whose fetch position has changed since the last request. */
  readonly #changed = new Set<Partition>();
  /** Partitions whose flush or truncation is running. */
  readonly #diskWork = new Set<Partition>();
  /** The part of {@link #diskWork} that no fetch has waited for yet. Each flush or truncation may delay only one fetch. */
  readonly #newDiskWork = new Set<Partition>();
  /** Ends the wait for {@link #newDiskWork}; undefined outside this wait. */
  #endDiskWait: (() => void) | undefined;
  /** Number of consecutive errors, by partition. */
  readonly #failures = new Map<Partition, number>();
  /** Monotonic time of the next warning, while all requests fail. */
  #warnAt: number | undefined;
  #running = false;
  /** Interrupts the wait for a fetch response or for the end of a backoff. */
  #interrupt: (() => void) | undefined;
  #addTimer: Timer | undefined;
  #closed = false;

  constructor(leaderId: number, options: FetcherOptions) {
    this.leaderId = leaderId;
    this.#options = options;
  }

  get hasNoPartitions(): boolean {
    return this.#partitions.size === 0;
  }

  /** Whether the last request to the leader has failed, so that this broker has evidence that it cannot reach the leader. */
  get isFailing(): boolean {
    return this.#warnAt !== undefined && this.#session.size > 0;
  }

  /** Starts to fetch a partition from this leader immediately, even if another fetch is waiting for its response. */
  add(partition: Partition): void {
    // Watch the log, because local retention can change the log start offset, and the leader must learn the new offset.
    if (!this.#partitions.has(partition))
      this.#partitions.set(
        partition,
        partition.changes.watch(() => this.#changed.add(partition)),
      );
    this.#failures.delete(partition);
    this.#startFetching(partition);
  }

  #startFetching(partition: Partition): void {
    this.#changed.add(partition);
    if (!this.#running) {
      this.#running = true;
      this.#run().catch((error: unknown) => this.#options.onFatalError(error));
    } else {
      this.#addTimer ??= this.#options.clock.after(newPartitionsDelayMs, () => {
        this.#addTimer = undefined;
        this.#interrupt?.();
      });
    }
  }

  /** Fetches a partition again after its backoff or its disk work, unless it was removed in the meantime. */
  #resume(partition: Partition): void {
    if (this.#partitions.has(partition)) this.#startFetching(partition);
  }

  remove(partition: Partition): void {
    this.#partitions.get(partition)?.();
    this.#partitions.delete(partition);
    this.#changed.delete(partition);
    this.#failures.delete(partition);
    this.#removeFromSession(partition);
  }

  /** Stops all fetches and closes the fetch session, so that the leader can free its memory. */
  close(): void {
    this.#closed = true;
    for (const stopWatching of this.#partitions.values()) stopWatching();
    this.#partitions.clear();
    this.#changed.clear();
    this.#addTimer?.cancel();
    this.#interrupt?.();
    const final = this.#session.buildFinalRequest();
    if (final !== undefined) void this.#send({ maxWaitMs: 0, minBytes: 0, ...final });
  }

  async #run(): Promise<void> {
    const { settings } = this.#options;
    try {
      while (!this.#closed && this.#partitions.size > 0) {
        await this.#flushChanged();
        while (this.#changed.size > 0) await this.#updatePositions();
        if (this.#closed) return;
        this.#excludeThrottled();
        if (this.#session.size === 0) await this.#waitForPartitions();
        else if (!(await this.#fetch()) && !this.#closed) await this.#pause(settings.backoffMs);
      }
    } finally {
      this.#running = false;
    }
  }

  /**
   * Waits while no partition can be fetched. If the disk is the reason, keeps the empty session in use. Otherwise the leader would take this
   * follower for cut off, and might refuse writes that only have to wait.
   */
  async #waitForPartitions(): Promise<void> {
    await this.#pause(this.#options.settings.maxWaitMs);
    if (this.#diskWork.size > 0 && this.#changed.size === 0 && this.#session.isOpen) await this.#fetch();
  }

  /** Flushes the logs of changed partitions, and waits a short time for these flushes and for truncations. */
  async #flushChanged(): Promise<void> {
    const { clock } = this.#options;
    // Wait for the next iteration of the event loop, so that the appends of other requests and fetches in this iteration share the fsync.
    if (this.#changed.values().some(isDirty)) await clock.nextTurn();
    for (const partition of this.#changed) this.#flushIfDirty(partition);
    if (this.#newDiskWork.size === 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = clock.after(maxDiskWaitMs, (this.#endDiskWait = resolve));
    await promise;
    timer.cancel();
    this.#endDiskWait = undefined;
    this.#newDiskWork.clear();
  }

  #flushIfDirty(partition: Partition): void {
    if (isDirty(partition) && !this.#diskWork.has(partition)) partition.log.flushFor(this.#startDiskWork(partition));
  }

  /** Keeps a partition out of the next requests until the returned waiter is resolved or rejected. */
  #startDiskWork(partition: Partition): Waiter {
    this.#diskWork.add(partition);
    this.#newDiskWork.add(partition);
    const end = () => {
      this.#diskWork.delete(partition);
      this.#newDiskWork.delete(partition);
      if (this.#newDiskWork.size === 0) this.#endDiskWait?.();
    };
    return {
      resolve: () => {
        if (this.#endDiskWait === undefined) this.#resume(partition);
        else this.#changed.add(partition);
        end();
      },
      reject: (error) => {
        this.#handleFailure(partition, error);
        end();
      },
    };
  }

  /** Adds the new fetch positions of changed partitions to the next request. Leaves out the partitions that wait for the disk. */
  async #updatePositions(): Promise<void> {
    const { scheduler } = this.#options.clock;
    for (const partition of this.#changed) {
      this.#changed.delete(partition);
      const { following: follower } = partition;
      const isFollowing = this.#partitions.has(partition) && follower?.leaderId === this.leaderId;
      if (isFollowing) this.#flushIfDirty(partition);
      if (isFollowing && !isDirty(partition) && !this.#diskWork.has(partition)) this.#session.set(fetchPositionOf(partition, follower));
      else this.#removeFromSession(partition);
      // Yield to the event loop if necessary. A partition that changes in the meantime is updated again before the next fetch.
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
  }

  /**
   * Sends a fetch and applies the response. If partitions are added while the fetch waits, sends another request in the same session. The
   * leader then responds to the waiting fetch immediately.
   * @returns true if the leader has responded without an error
   */
  async #fetch(): Promise<boolean> {
    const { maxWaitMs, maxBytes } = this.#options.settings;
    const session = this.#session;
    // Do not wait for records in the fetch that opens a session. Without an open session, the wait could not be interrupted.
    const mayWait = session.isOpen || session.hasLeaderDeclinedSession;
    const request = session.buildNextRequest(maxBytes);
    const responses = [this.#send({ maxWaitMs: mayWait && !session.hasUnsentPartitions ? maxWaitMs : 0, minBytes: 1, ...request })];
    this.#interrupt = () => {
      this.#interrupt = undefined;
      if (session.isOpen) responses.push(awaitLater(this.#send({ maxWaitMs: 0, minBytes: 0, ...session.buildNextRequest(maxBytes) })));
    };
    let succeeded = true;
    for (const fetched of responses) {
      const response = await fetched;
      this.#interrupt = undefined;
      if (this.#closed) return false;
      succeeded &&= response?.errorCode === 'NONE';
      if (!succeeded) continue;
      session.handleResponse(response!.sessionId);
      await this.#applyResponse(response!);
    }
    if (!succeeded) session.reset();
    return succeeded;
  }

  /** Sends a fetch request. Returns undefined if it fails. */
  async #send(
    part: Pick<FetchRequestInput, 'maxWaitMs' | 'minBytes' | 'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'>,
  ): Promise<FetchResponse | undefined> {
    const { nodeId, brokerEpoch, settings, send, logger, clock } = this.#options;
    const replicaState = { replicaId: nodeId, replicaEpoch: brokerEpoch() };
    try {
      const response = await send(this.leaderId, { replicaState, maxBytes: settings.maxResponseBytes, isolationLevel: 0, ...part });
      this.#warnAt = undefined;
      return response;
    } catch (error) {
      if (!(error instanceof NetworkError || error instanceof KafkaError)) throw error;
      const fields = { leader: this.leaderId, partitions: this.#partitions.size, error: error.message };
      const now = clock.monotonic();
      this.#warnAt ??= now + firstWarningMs;
      if (now < this.#warnAt) {
        logger.debug(fields, 'a fetch from the leader failed, retrying');
      } else {
        logger.warn(fields, 'replicas cannot catch up, because all fetches from their leader fail; still retrying');
        this.#warnAt = now + warningIntervalMs;
      }
      return undefined;
    }
  }

  /** Applies a fetch response: appends the records of all partitions, and starts truncations. Does not wait for the disk. */
  async #applyResponse({ responses }: FetchResponse): Promise<void> {
    const { scheduler } = this.#options.clock;
    for (const { topicId, partitions } of responses) {
      for (const partitionResponse of partitions) {
        const requested = this.#session.get(topicId, partitionResponse.partitionIndex);
        if (requested === undefined) continue;
        this.#changed.add(requested.replica);
        this.#options.throttle.count(requested.replica, partitionResponse.records?.length ?? 0);
        if (this.#partitions.has(requested.replica) && isCurrent(requested)) this.#applyPartition(requested, partitionResponse);
        const pause = scheduler.pause();
        if (pause !== undefined) await pause;
      }
    }
  }

  #applyPartition(requested: RequestedPosition, response: PartitionResponse): void {
    const { replica } = requested;
    try {
      const applying = applyFetchResponse(requested, response);
      if (applying === undefined) return void this.#failures.delete(replica);
      // Leave the session now, so that a second response cannot change the log during this work.
      this.#removeFromSession(replica);
      const { resolve, reject } = this.#startDiskWork(replica);
      applying.then(() => void this.#failures.delete(replica)).then(resolve, reject);
    } catch (error) {
      this.#handleFailure(replica, error);
    }
  }

  /** Schedules a retry for a partition that has failed, so that the other partitions continue. */
  #handleFailure(partition: Partition, thrown: unknown): void {
    const { logger, onFatalError, onFailed, settings } = this.#options;
    if (thrown instanceof AssertionError) {
      this.close();
      onFatalError(thrown);
      return;
    }
    const error = asKafkaError(thrown);
    if (!this.#partitions.has(partition) || partition.isClosed) return;
    if (thrown instanceof CorruptLogError || thrown instanceof CommittedRecordsMissingError) {
      this.remove(partition);
      onFailed(partition, thrown);
      return;
    }
    const failures = this.#failures.get(partition) ?? 0;
    const fields = { partition: partition.name, leader: this.leaderId, error: error.message };
    if (failures === failuresBeforeWarning) logger.warn(fields, 'could not fetch a partition many times in a row, still retrying');
    else logger.debug(fields, 'could not fetch a partition, retrying');
    this.#failures.set(partition, failures + 1);
    const policy = { initialMs: settings.backoffMs, maxMs: maxBackoffFactor * settings.backoffMs };
    this.#excludeFor(partition, backoffMs(thrown instanceof NoSpaceError ? backoffs.storage : policy, failures));
  }

  /** Excludes throttled replicas from the next requests while the replication quota is used up. */
  #excludeThrottled(): void {
    const { throttle } = this.#options;
    const { delayMs } = throttle;
    if (delayMs === 0) return;
    for (const partition of this.#partitions.keys()) {
      const isInSession = this.#session.get(partition.topicId, partition.index) !== undefined;
      if (isInSession && partition.following?.isBehind && throttle.includes(partition)) this.#excludeFor(partition, delayMs);
    }
  }

  /** Excludes a partition from the requests during its backoff. */
  #excludeFor(partition: Partition, pauseMs: number): void {
    this.#changed.delete(partition);
    this.#removeFromSession(partition);
    this.#options.clock.after(pauseMs, () => this.#resume(partition));
  }

  #removeFromSession({ topicId, index }: Partition): void {
    this.#session.delete({ topicId, partition: index });
  }

  async #pause(delayMs: number): Promise<void> {
    const interruption = new AbortController();
    this.#interrupt = () => interruption.abort();
    await sleep(this.#options.clock, delayMs, interruption.signal);
    this.#interrupt = undefined;
  }
}

function isDirty({ log }: Partition): boolean {
  return log.flushedOffset < log.logEndOffset;
}

/** Whether the replica still follows the same leader, and its log still ends at the requested fetch offset. */
function isCurrent({ replica, follower, fetchOffset }: RequestedPosition): boolean {
  return replica.following === follower && replica.log.logEndOffset === fetchOffset;
}

function fetchPositionOf(replica: Partition, follower: Follower): RequestedPosition {
  const { topicId, index, log } = replica;
  return {
    replica,
    follower,
    topicId,
    partition: index,
    currentLeaderEpoch: follower.leaderEpoch,
    fetchOffset: log.logEndOffset,
    // If the local log has no epoch, use the last epoch in the bucket. Local retention can delete all local records, but the leader still
    // needs the epoch to detect a divergence.
    lastFetchedEpoch: log.lastEpoch ?? replica.tier?.range?.lastEpoch ?? -1,
    logStartOffset: log.logStartOffset,
    highWatermark: log.highWatermark,
    commonEndOffset: follower.commonEndOffset,
  };
}

/**
 * Applies the fetch response of one partition to its log. Returns a promise only if the log needs more than an append. Truncations are
 * durable when that promise resolves, appended records are not.
 */
function applyFetchResponse(requested: RequestedPosition, response: PartitionResponse): MaybePromise<void> {
  const { replica, follower, fetchOffset } = requested;
  // OFFSET_NOT_AVAILABLE also counts as contact with the leader. A leader returns this error when it is about to step down in favor of this
  // replica.
  if (follower.contact === 'none' && ['NONE', 'OFFSET_NOT_AVAILABLE'].includes(response.errorCode)) follower.contact = 'reached';
  if (response.isLogStartGuessed)
    return follower
      .adoptGuessedStart(response.logStartOffset)
      .then(() => (isCurrent(requested) ? applyFetchResponse(requested, { ...response, isLogStartGuessed: false }) : undefined));
  if (response.errorCode === 'OFFSET_OUT_OF_RANGE' && response.logStartOffset > fetchOffset)
    return follower.restartLogAt(response.logStartOffset);
  if (response.errorCode === 'OFFSET_MOVED_TO_TIERED_STORAGE' && response.localLogStart.offset >= fetchOffset)
    return follower.restartAfterTieredRecords(response.localLogStart);
  if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode);
  if (response.divergingEpoch.epoch >= 0)
    return follower.truncate(response.divergingEpoch, {
      isInGap: response.compactionGapEnd >= 0n,
      logStartOffset: response.logStartOffset,
    });
  const { records, highWatermark, logStartOffset, purgedTombstones } = response;
  const fetched = { records: records ?? noRecords, highWatermark, logStartOffset };
  if (purgedTombstones.sequence <= 0) return appendFetched(replica, follower, fetched);
  return follower
    .restartLogIfTombstonesMissing(purgedTombstones.sequence, purgedTombstones.endOffset, logStartOffset)
    .then((hasRestarted) => (!hasRestarted && isCurrent(requested) ? appendFetched(replica, follower, fetched) : undefined));
}

/**
 * Appends fetched records. The log may reject them because of an offset gap, or because the log starts within the first batch. In these
 * cases, adjusts the log and tries again.
 */
function appendFetched(partition: Partition, follower: Follower, fetched: FetchedRecords): MaybePromise<void> {
  try {
    follower.append(fetched);
    partition.traffic.replicationBytesIn += fetched.records.length;
  } catch (error) {
    // Append the same records again instead of fetching them again. A new fetch could fail, because this log may now end below the leader's
    // log start offset.
    const appendAgain = () => (partition.following === follower ? appendFetched(partition, follower, fetched) : undefined);
    // Allow offset gaps, because the leader has compacted its log. It may have done so under an earlier cleanup.policy.
    if (error instanceof OffsetGapError) return partition.log.compaction.allowOffsetGaps().then(appendAgain);
    // After DeleteRecords, the leader's log can start within a batch. This follower copies the whole batch, so its log starts earlier.
    if (error instanceof LogStartWithinBatchError) return follower.restartLogAt(error.baseOffset).then(appendAgain);
    throw error;
  }
}
