import { TieredReadError } from '#bucket';
import type { MetadataImage } from '#metadata';
import { awaitLater, sleep } from '#platform';
import { asKafkaError, type ErrorName, KafkaError, type ResponseInput } from '#protocol';
import { type FetchRequest, fetch } from '#protocol/apis/fetch.ts';
import { metadataTopicId, metadataTopicName } from '#raft';
import { findDivergingEpoch, type IsolationLevel, type Partition } from '#replication';
import type { ClientQuotas } from '../quotas/client-quotas.ts';
import { type Context, handler } from '../requests/handler.ts';
import { currentLeaderOf, nodeEndpointsOf } from '../requests/leader-hints.ts';
import { followerIdOf } from '../requests/sender.ts';
import type { FetchDependencies } from '../services.ts';
import { resolveTopic } from '../topics/topics.ts';
import { type CachedPartition, type FetchedPartition, needsClientAction, type RequestedPartition } from './cached-partitions.ts';
import { findCompactionGapEnd } from './compaction-gap.ts';
import { type FetchContext, isFullFetch, type PartitionResult } from './fetch-sessions.ts';
import { selectPreferredReadReplica } from './preferred-read-replica.ts';
import { maxHoldMs, mustEndLongPoll, ResponseMemory } from './response-memory.ts';

type FetchResponseInput = ResponseInput<typeof fetch>;

/** Maximum delay before a follower gets a new high watermark if there are no new records (KIP-1166). */
const maxHighWatermarkDelayMs = 5;
/** Minimum time between two reads of the log for a fetch that waits for fetch.min.bytes. */
const minRereadIntervalMs = 5;
/** Maximum number of partitions that one fetch reads at the same time. Node has four threads for reads and fsyncs. */
const maxConcurrentReads = 4;
const noRecords = Buffer.alloc(0);

/**
 * Fetch: returns records to consumers and followers, and waits until fetch.min.bytes are available. Raft voters and observers also fetch
 * the metadata log with this API.
 */
export const handleFetch = handler(
  fetch,
  {
    versions: '4-18',
    access: 'per resource',
    sender: ({ replicaState, replicaId }) => followerIdOf(Math.max(replicaState.replicaId, replicaId)),
    beforeFormed: true,
    // Fetch responses below version 7 have no top-level error code.
    failed: (request, { errorName: errorCode }, apiVersion) => ({
      throttleTimeMs: 0,
      errorCode,
      responses:
        apiVersion >= 7
          ? []
          : request.topics.map(({ topic, topicId, partitions }) => ({
              topic,
              topicId,
              partitions: partitions.map(({ partition: partitionIndex }) => ({
                partitionIndex,
                errorCode,
                highWatermark: -1n,
                records: noRecords,
              })),
            })),
    }),
  },
  (request, context, dependencies: FetchDependencies) =>
    isMetadataLogFetch(request) ? fetchMetadataLog(request, context, dependencies) : fetchRecords(request, context, dependencies),
);

function isMetadataLogFetch(request: FetchRequest): boolean {
  if (Math.max(request.replicaState.replicaId, request.replicaId) < 0 || request.topics.length !== 1) return false;
  const { topic, topicId } = request.topics[0]!;
  return topicId === metadataTopicId || topic === metadataTopicName;
}

async function fetchMetadataLog(request: FetchRequest, { apiVersion }: Context, { raft }: FetchDependencies): Promise<FetchResponseInput> {
  const response = await raft.fetch(request);
  return apiVersion >= 16 ? response : { ...response, nodeEndpoints: [] };
}

async function fetchRecords(request: FetchRequest, context: Context, dependencies: FetchDependencies): Promise<FetchResponseInput> {
  const { clock, fetchSessions } = dependencies;
  const plan = isFullFetch(request)
    ? await clock.scheduler.run(fetchSessions.planFull(request, context.apiVersion))
    : fetchSessions.planIncremental(request, context.apiVersion);
  if (typeof plan === 'string') return { throttleTimeMs: 0, errorCode: plan, sessionId: 0, responses: [] };
  const reader = fetchSenderOf(request);
  const allowedBytes = quotasFor(reader, context, dependencies)?.maxFetchBytes(context.caller) ?? Number.POSITIVE_INFINITY;
  const maxBytes = Math.min(request.maxBytes, dependencies.configs.staticBroker('fetch.max.bytes'), allowedBytes);
  const reading = new PendingFetch(reader, { maxBytes, minBytes: Math.min(request.minBytes, maxBytes) }, context, dependencies);
  try {
    return await readUntilDue(request, plan, reader, reading, context, dependencies);
  } finally {
    // Release the reservation: once the response is queued, the connection accounts for its memory.
    reading.memory.release();
  }
}

async function readUntilDue(
  request: FetchRequest,
  plan: FetchContext,
  reader: FetchSender,
  reading: PendingFetch,
  context: Context,
  dependencies: FetchDependencies,
): Promise<FetchResponseInput> {
  const { caller } = context;
  const { clock, image } = dependencies;
  const startedAt = clock.monotonic();
  let deadline = startedAt + dependencies.testOverrides.waitMsOf(request, caller);
  const { acls } = image();
  const rejected = reader.type === 'follower' ? await updateFollowerProgress(reader, plan, context, dependencies) : [];
  for (;;) {
    // First process the produce requests that have arrived meanwhile, so that the follower gets their records with the same response.
    if (reader.type === 'follower') await clock.nextTurn();
    const urgency = await reading.read(plan.isSuperseded ? [] : plan.targets.takeChangedPartitions());
    const now = clock.monotonic();
    if (urgency === 'soon') deadline = Math.min(deadline, now + maxHighWatermarkDelayMs);
    // This replaces fetch.max.wait.ms, because a client with a short one would ask again and again.
    const bucketWaitMs = reading.awaitsBucket ? dependencies.configs.broker(image(), 'remote.fetch.max.wait.ms') : undefined;
    const dueAt = bucketWaitMs === undefined ? deadline : startedAt + bucketWaitMs;
    const isOver = dueAt <= now || plan.isSuperseded || plan.targets.size === 0 || caller.connection?.closed;
    const isContended = reading.memory.isContended || mustEndLongPoll(caller.connection, now - startedAt);
    if (urgency === 'now' || reading.hasEnough || isOver || isContended || !caller.hasValidLogin) {
      if (image().acls !== acls) await reading.removeForbidden();
      // Keep the connection open, because the client may be about to renew its session (KIP-368).
      if (!caller.hasValidLogin) reading.removeRecords();
      for (const target of rejected) if (plan.targets.has(target)) plan.targets.markChanged(target);
      const throttleTimeMs = quotasFor(reader, context, dependencies)?.countFetched(reading.bytes, caller) ?? 0;
      if (throttleTimeMs > 0) return { throttleTimeMs, errorCode: 'NONE', sessionId: plan.throttled(reading.reads), responses: [] };
      const isObserver = reader.type === 'consumer' && (request.isProbe || (request.isUpload && caller.brokerId !== undefined));
      if (!isObserver) countTraffic(reading.reads, reader, dependencies);
      if (!isObserver && reader.type === 'consumer' && caller.connection !== undefined && caller.brokerId === undefined) {
        const sender = { clientId: caller.clientId, maxWaitMs: request.maxWaitMs };
        dependencies.fetchPositions.record(caller.connection, sender, reading.reads, (id) => image().topics.byId(id)?.name ?? '');
      }
      if (reading.bytes > 0) dependencies.testOverrides.noteRecords(caller);
      return buildResponse(plan, reading.reads, context, dependencies);
    }
    const holdsRecords = reading.bytes > 0;
    await waitForChange(plan, Math.min(dueAt - now, maxHoldMs), context, dependencies);
    // Pause before the next read. Otherwise, a fetch that waits for fetch.min.bytes would read all its records again after each append.
    if (holdsRecords) await sleep(clock, Math.min(minRereadIntervalMs, Math.max(0, deadline - clock.monotonic())));
  }
}

/** The client quotas, if they apply to this fetch. They never apply to followers. The HTTP server counts the responses of its clients. */
function quotasFor({ type }: FetchSender, { caller }: Context, { quotas }: FetchDependencies): ClientQuotas | undefined {
  return type === 'consumer' && caller.connection !== undefined ? quotas : undefined;
}

/** Sender of a fetch. Consumers read up to the high watermark, followers up to the log end offset. */
type FetchSender =
  | { readonly type: 'consumer'; readonly isolationLevel: IsolationLevel; readonly rack: string }
  | { readonly type: 'follower'; readonly replicaId: number; readonly brokerEpoch: bigint };

function fetchSenderOf(request: FetchRequest): FetchSender {
  const replicaId = Math.max(request.replicaState.replicaId, request.replicaId);
  if (replicaId >= 0) return { type: 'follower', replicaId, brokerEpoch: request.replicaState.replicaEpoch };
  return { type: 'consumer', isolationLevel: request.isolationLevel === 1 ? 'read_committed' : 'read_uncommitted', rack: request.rackId };
}

/**
 * Stores the fetch offsets of a follower, which can advance the high watermark. {@link readPartition} returns the errors to the follower.
 * @returns the partitions with an error. The next fetch must store their offsets, because the error may be gone before they are read.
 */
async function updateFollowerProgress(
  { replicaId, brokerEpoch }: FetchSender & { type: 'follower' },
  { session, targets }: FetchContext,
  context: Context,
  dependencies: FetchDependencies,
): Promise<CachedPartition[]> {
  const { scheduler } = dependencies.clock;
  const rejected: CachedPartition[] = [];
  for (const target of targets.changedPartitions) {
    // While this loop was paused, the follower's next fetch may have removed the partition from the fetch session.
    if (!targets.has(target)) continue;
    const { requested } = target;
    const { currentLeaderEpoch, fetchOffset, lastFetchedEpoch, logStartOffset, highWatermark, commonEndOffset } = requested;
    const progress = {
      replicaId,
      brokerEpoch,
      session,
      currentLeaderEpoch,
      fetchOffset,
      lastFetchedEpoch,
      logStartOffset,
      highWatermark,
      commonEndOffset,
    };
    try {
      findPartition(requested, context, dependencies, 'leader').handleFollowerFetch(progress);
    } catch (error) {
      asKafkaError(error);
      rejected.push(target);
    }
    const pause = scheduler.pause();
    if (pause !== undefined) await pause;
  }
  return rejected;
}

function findPartition(
  target: RequestedPartition,
  { apiVersion, caller }: Context,
  { image, partitions }: FetchDependencies,
  which: 'leader' | 'readable',
): Partition {
  const { topic, topicId } = target;
  const { name, id } = resolveTopic('read', { name: topic, topicId, byId: apiVersion >= 13 }, caller, image());
  return partitions[which](name, target.partition, target.currentLeaderEpoch, id);
}

/**
 * How soon to send the response. 'now': a partition has an error, a diverging epoch, or more records than the limits allow. 'soon': the
 * follower's high watermark is outdated. 'none': wait until `minBytes` of records are available.
 */
type ResponseUrgency = 'none' | 'soon' | 'now';

/** Limits for the record bytes of all partitions in a response. */
interface ByteLimits {
  readonly minBytes: number;
  readonly maxBytes: number;
}

/** The records that one fetch has read so far. If a partition changes while the fetch is pending, the partition is read again. */
class PendingFetch {
  readonly reads = new Map<CachedPartition, PartitionResult>();
  readonly memory: ResponseMemory;
  readonly #reader: FetchSender;
  readonly #limits: ByteLimits;
  readonly #context: Context;
  readonly #dependencies: FetchDependencies;
  /** The reads of the partitions after the one for which {@link read} waits. */
  readonly #earlyReads: Promise<ReadResult>[] = [];
  /** The partitions whose records are being downloaded, or whose download has just failed. */
  #inBucket: Set<CachedPartition> | undefined;
  #bytes = 0;

  constructor(reader: FetchSender, limits: ByteLimits, context: Context, dependencies: FetchDependencies) {
    this.#reader = reader;
    this.#limits = limits;
    this.#context = context;
    this.#dependencies = dependencies;
    const client = { clock: dependencies.clock, connection: context.caller.connection };
    this.memory = new ResponseMemory(dependencies.responses.shareOf(context.caller.principal.name), client, () =>
      this.#discardEarlyReads(),
    );
  }

  get bytes(): number {
    return this.#bytes;
  }

  get hasEnough(): boolean {
    return this.#bytes >= this.#limits.minBytes && !this.awaitsBucket;
  }

  /** Whether the response has no records yet, but the bucket has some. */
  get awaitsBucket(): boolean {
    return this.#bytes === 0 && this.#inBucket !== undefined && this.#inBucket.size > 0;
  }

  /** Returns an error instead of the records for topics that the caller may no longer read. ACLs can change while a fetch is pending. */
  async removeForbidden(): Promise<void> {
    const { caller } = this.#context;
    const image = this.#dependencies.image();
    const mayRead = ({ requested: { topic, topicId } }: CachedPartition) =>
      caller.mayAsFilter('read', { topic: topic || (image.topics.byId(topicId)?.name ?? '') });
    await this.read([...this.reads.keys()].filter((target) => !mayRead(target)));
  }

  /** Removes all records from the response. The next fetch of the session reads them again. */
  removeRecords(): void {
    for (const [target, { found }] of this.reads)
      this.reads.set(target, { found: { ...found, records: noRecords, abortedTransactions: null }, mustReadAgain: true });
    this.#bytes = 0;
  }

  /**
   * Reads partitions until the response is full. The result is that of reading them in the order of `targets`. Reads overlap while the
   * response has room for the maximum size of all of them.
   */
  async read(targets: readonly CachedPartition[]): Promise<ResponseUrgency> {
    const { scheduler } = this.#dependencies.clock;
    let urgency: ResponseUrgency = 'none';
    for (const target of targets) this.#bytes -= this.#release(this.reads.get(target));
    for (let index = 0; index < targets.length; index++) {
      const target = targets[index]!;
      const reading = this.#earlyReads.shift() ?? this.#readPartition(target, true);
      this.#startEarlyReads(targets.slice(index, index + maxConcurrentReads));
      let result = await reading;
      // Only the first batch of a response may exceed the limits (KIP-74). A read that has started early did not know if it has that batch.
      const bytes = result.found.records?.length ?? 0;
      const lacksFirstBatch = this.#bytes === 0 && bytes === 0 && result.isLimited && !result.isFirst;
      if (lacksFirstBatch || (!result.isFirst && bytes > Math.max(0, this.#limits.maxBytes - this.#bytes))) {
        this.#release(result);
        result = await this.#readPartition(target, true);
      }
      const { isLimited, mustReadAgain, isThrottled, isInBucket, found } = result;
      this.#bytes += found.records?.length ?? 0;
      this.reads.set(target, { found, mustReadAgain });
      if (isInBucket) (this.#inBucket ??= new Set()).add(target);
      else this.#inBucket?.delete(target);
      if (isLimited || (needsClientAction(found) && !isInBucket)) urgency = 'now';
      else if (urgency === 'none' && this.#reader.type === 'follower' && !isThrottled && hasNewOffsets(found, target.requested))
        urgency = 'soon';
      const pause = scheduler.pause();
      if (pause !== undefined) await pause;
    }
    return urgency;
  }

  /** @param isNext whether all earlier partitions have been read */
  #readPartition(target: CachedPartition, isNext: boolean): Promise<ReadResult> {
    const { minBytes, maxBytes } = this.#limits;
    const room = { minBytes: minBytes - this.#bytes, maxBytes: maxBytes - this.#bytes };
    return readPartition(target, this.#reader, room, isNext && this.#bytes === 0, this.memory, this.#context, this.#dependencies);
  }

  /** @param window the partition that is being read, and those after it */
  #startEarlyReads(window: readonly CachedPartition[]): void {
    let bytes = this.#bytes;
    for (const [index, target] of window.entries()) {
      bytes += Math.max(0, target.requested.maxBytes);
      if (bytes > this.#limits.maxBytes) return;
      if (index > this.#earlyReads.length) this.#earlyReads.push(awaitLater(this.#readPartition(target, false)));
    }
  }

  /** Frees the memory of the early reads. If fetches held memory while they wait for more, they could wait for each other. */
  async #discardEarlyReads(): Promise<void> {
    for (const reading of this.#earlyReads.splice(0)) this.#release(await reading);
  }

  /** Releases the memory of a partition that is read again. @returns the size of its records */
  #release(result: PartitionResult | undefined): number {
    const bytes = result?.found.records?.length ?? 0;
    if (this.#reader.type === 'consumer') this.memory.release(bytes);
    return bytes;
  }
}

/** Errors after which the client retries with another leader or offset. The metric for failed fetches does not count these errors. */
const errorsNotCountedAsFailed: ReadonlySet<ErrorName | undefined> = new Set<ErrorName | undefined>([
  'NOT_LEADER_OR_FOLLOWER',
  'FENCED_LEADER_EPOCH',
  'UNKNOWN_LEADER_EPOCH',
  'OFFSET_OUT_OF_RANGE',
]);

/**
 * Updates the traffic metrics of topics that have a replica on this broker. Ignores other topic names, so that clients cannot create
 * metrics for topics that do not exist.
 */
function countTraffic(
  reads: ReadonlyMap<CachedPartition, PartitionResult>,
  reader: FetchSender,
  { image, partitions, replicationThrottle }: FetchDependencies,
): void {
  for (const [target, { found }] of reads) {
    const { topic, topicId } = target.requested;
    const { errorCode, records } = found;
    const name = topic || (image().topics.byId(topicId)?.name ?? '');
    const traffic = partitions.traffic.get(name);
    if (traffic === undefined) continue;
    if (reader.type === 'follower') {
      traffic.replicationBytesOut += records?.length ?? 0;
      replicationThrottle.count({ topic: name, index: target.requested.partition }, records?.length ?? 0);
      continue;
    }
    traffic.fetchRequests++;
    traffic.bytesOut += records?.length ?? 0;
    if (errorCode !== 'NONE' && !errorsNotCountedAsFailed.has(errorCode)) traffic.failedFetchRequests++;
  }
}

/** Response for a partition without records: contains only the high watermark, the last stable offset and the log start offset. */
function responseWithoutRecords(
  target: RequestedPartition,
  { highWatermark, lastStableOffset, logStartOffset }: Partition,
): FetchedPartition {
  return {
    partitionIndex: target.partition,
    errorCode: 'NONE',
    highWatermark,
    lastStableOffset,
    logStartOffset,
    abortedTransactions: null,
    records: noRecords,
  };
}

/** Whether the leader's high watermark or log start offset is higher than the one in the follower's request. */
function hasNewOffsets({ highWatermark, logStartOffset = -1n }: FetchedPartition, known: RequestedPartition): boolean {
  return highWatermark > known.highWatermark || logStartOffset > known.logStartOffset;
}

interface ReadResult extends PartitionResult {
  /** The partition has more records than the byte limits allow. */
  readonly isLimited: boolean;
  /** The read could exceed the byte limits, because it may have the first batch of the response. */
  readonly isFirst: boolean;
  /** The replication quota is exhausted, so the follower got no records. */
  readonly isThrottled?: boolean;
  /** The records are being downloaded, or their download has just failed. */
  readonly isInBucket?: boolean;
}

async function readPartition(
  target: CachedPartition,
  reader: FetchSender,
  { minBytes, maxBytes }: ByteLimits,
  isFirst: boolean,
  memory: ResponseMemory,
  context: Context,
  dependencies: FetchDependencies,
): Promise<ReadResult> {
  const { requested } = target;
  let partition: Partition | undefined;
  const result = (found: FetchedPartition, isLimited = false): ReadResult => ({
    found: reader.type === 'follower' && partition?.log.isStartGuessed ? { ...found, isLogStartGuessed: true } : found,
    isLimited,
    isFirst,
    mustReadAgain:
      isLimited || needsClientAction(found) || (reader.type === 'follower' && !partition?.leader?.isr.includes(reader.replicaId)),
  });
  try {
    // Consumers that set client.rack may also read from followers. All other consumers must read from the leader.
    const which = reader.type === 'consumer' && reader.rack !== '' ? 'readable' : 'leader';
    const found = (partition = findPartition(requested, context, dependencies, which));
    if (reader.type === 'follower') partition.checkFollower(reader.replicaId);
    if (reader.type === 'follower' && partition.tier?.isMovedFor(requested.fetchOffset, requested.lastFetchedEpoch))
      throw new KafkaError('OFFSET_MOVED_TO_TIERED_STORAGE');
    // Register the callback before reading, so that no append is missed.
    target.watch((changed) => (reader.type === 'follower' ? found.changes.watchAppends(changed) : found.changes.watch(changed)));
    const divergingEpoch = findDivergingEpoch(partition, requested.lastFetchedEpoch, requested.fetchOffset);
    // Do not read if the logs have diverged, because the fetch offset may be beyond the end of this log.
    if (divergingEpoch !== undefined) {
      const gapEnd = await findCompactionGapEnd(divergingEpoch.endOffset, partition);
      if (reader.type === 'follower')
        return result({ ...responseWithoutRecords(requested, partition), divergingEpoch, compactionGapEnd: gapEnd ?? -1n });
      // Return a diverging epoch to a consumer only if records were truncated, not if they were removed by compaction.
      if (gapEnd === undefined || requested.fetchOffset > gapEnd)
        return result({ ...responseWithoutRecords(requested, partition), divergingEpoch });
    }
    const preferredReadReplica =
      reader.type === 'consumer' ? selectPreferredReadReplica(partition, requested.fetchOffset, reader.rack, dependencies) : undefined;
    if (preferredReadReplica !== undefined) return result({ ...responseWithoutRecords(requested, partition), preferredReadReplica });
    if (reader.type === 'follower' && isThrottled(partition, reader.replicaId, dependencies))
      return { ...result(responseWithoutRecords(requested, partition)), isThrottled: true };
    const options = {
      fetchOffset: reader.type === 'consumer' ? dependencies.testOverrides.fetchOffsetOf(found.topicId, requested) : requested.fetchOffset,
      maxBytes: Math.max(0, Math.min(requested.maxBytes, maxBytes)),
      minBytes,
      atLeastOne: isFirst,
      isolationLevel: reader.type === 'follower' ? 'all' : reader.isolationLevel,
      acceptsFileRange: context.caller.connection?.sendsFiles === true,
    } as const;
    // A fetch of a follower never waits for memory, because producers with acks=all wait for the follower.
    // The memory stays limited, because a follower sends only one fetch at a time.
    const { isLimited, records, highWatermark, lastStableOffset, logStartOffset, abortedTransactions, download } = await (reader.type ===
    'follower'
      ? partition.read(options)
      : memory.read(options, found.log.config.maxMessageBytes, (limited) => found.read(limited)));
    // The leader may have changed while the read waited for the disk or for memory.
    if (which === 'leader') partition.checkLeader(requested.currentLeaderEpoch);
    const partitionIndex = requested.partition;
    const read = {
      partitionIndex,
      errorCode: 'NONE',
      highWatermark,
      lastStableOffset,
      logStartOffset,
      abortedTransactions,
      records,
    } as const;
    if (download !== undefined) return { ...result({ ...read, isDownloading: true }), mustReadAgain: true, isInBucket: true };
    const purgedTombstones = reader.type === 'follower' ? findPurgedTombstones(requested.fetchOffset, partition) : undefined;
    return result(purgedTombstones === undefined ? read : { ...read, purgedTombstones }, isLimited);
  } catch (error) {
    const failed = partitionErrorResponse(requested, asKafkaError(error), partition, context, dependencies);
    return error instanceof TieredReadError ? { ...result({ ...failed, hasBucketFailed: true }), isInBucket: true } : result(failed);
  }
}

/** Whether the replication quota (KIP-73) is exhausted for this follower. In-sync followers are never throttled. */
function isThrottled(partition: Partition, replicaId: number, { replicationThrottle }: FetchDependencies): boolean {
  return replicationThrottle.delayMs > 0 && replicationThrottle.includes(partition) && !partition.leader?.isr.includes(replicaId);
}

/** Tells a follower that compaction has removed tombstones above its fetch offset. */
function findPurgedTombstones(fetchOffset: bigint, { log }: Partition): FetchedPartition['purgedTombstones'] {
  const sequence = log.purgedTombstones.latestPurgeAbove(fetchOffset);
  return sequence === 0 ? undefined : { endOffset: log.purgedTombstones.endOffset, sequence };
}

function partitionErrorResponse(
  target: RequestedPartition,
  error: KafkaError,
  partition: Partition | undefined,
  { apiVersion }: Context,
  { log, image }: FetchDependencies,
): FetchedPartition {
  if (error.errorName === 'UNKNOWN_SERVER_ERROR')
    log.error({ error: String(error.cause ?? error) }, 'could not read a partition for a fetch');
  const known = error.errorName === 'OFFSET_OUT_OF_RANGE' ? partition : undefined;
  return {
    partitionIndex: target.partition,
    errorCode: error.errorName,
    highWatermark: known?.highWatermark ?? -1n,
    lastStableOffset: known?.lastStableOffset ?? -1n,
    logStartOffset: known?.logStartOffset ?? -1n,
    abortedTransactions: null,
    records: noRecords,
    ...currentLeaderField(target, error, apiVersion, image()),
    ...(error.errorName === 'OFFSET_MOVED_TO_TIERED_STORAGE' && { localLogStart: localLogStartOf(partition!) }),
  };
}

function localLogStartOf({ log: { segments } }: Partition): NonNullable<FetchedPartition['localLogStart']> {
  return { offset: segments.localLogStartOffset, producerSnapshot: segments.readStartSnapshot() ?? noRecords };
}

/** Current leader of the partition, for a client that sent its fetch to the wrong broker. */
function currentLeaderField(
  target: RequestedPartition,
  error: KafkaError,
  apiVersion: number,
  image: MetadataImage,
): Pick<FetchedPartition, 'currentLeader'> {
  if (apiVersion < 12 || (error.errorName !== 'NOT_LEADER_OR_FOLLOWER' && error.errorName !== 'FENCED_LEADER_EPOCH')) return {};
  const { topic: name, topicId, partition } = target;
  const currentLeader = currentLeaderOf({ name, topicId }, partition, apiVersion >= 13, image);
  return currentLeader === undefined ? {} : { currentLeader };
}

function buildResponse(
  plan: FetchContext,
  reads: ReadonlyMap<CachedPartition, PartitionResult>,
  { apiVersion }: Context,
  dependencies: FetchDependencies,
): FetchResponseInput {
  const byTopic = new Map<string, FetchResponseInput['responses'][number] & { partitions: FetchedPartition[] }>();
  const leaders = new Set<number>();
  for (const [target, { found }] of reads) {
    if (!plan.mustInclude(target, found)) continue;
    if (found.currentLeader !== undefined) leaders.add(found.currentLeader.leaderId!);
    const { topic: name, topicId } = target.requested;
    const key = `${topicId}/${name}`;
    let topic = byTopic.get(key);
    if (topic === undefined) byTopic.set(key, (topic = { topic: name, topicId, partitions: [] }));
    topic.partitions.push(found);
  }
  plan.done(reads);
  return {
    throttleTimeMs: 0,
    errorCode: 'NONE',
    sessionId: plan.sessionId,
    responses: [...byTopic.values()],
    nodeEndpoints: apiVersion >= 16 && leaders.size > 0 ? nodeEndpointsOf(leaders, dependencies) : [],
  };
}

/** Resolves when a partition of the fetch has changed, after `timeoutMs`, or when the client disconnects. */
function waitForChange({ targets }: FetchContext, timeoutMs: number, { caller }: Context, { clock }: FetchDependencies): Promise<void> {
  const { connection } = caller;
  if (targets.hasChangedPartitions) return Promise.resolve();
  return new Promise((resolve) => {
    const wake = () => {
      timer.cancel();
      forget?.();
      resolve();
    };
    const timer = clock.after(timeoutMs, wake);
    const forget = connection?.onClose(wake);
    targets.onPartitionChanged = wake;
  });
}
