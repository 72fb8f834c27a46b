import { sleep } from '#platform';
import type { ResponseInput } from '#protocol';
import { type FetchRequest, fetch } from '#protocol/apis/fetch.ts';
import { metadataTopicId, metadataTopicName } from '#raft';
import { type Context, handler } from '../../requests/handler.ts';
import { nodeEndpointsOf } from '../../requests/leader-hints.ts';
import { followerIdOf } from '../../requests/sender.ts';
import { type CachedPartition, type FetchedPartition, topicKeyOf } from './cached-partitions.ts';
import { ConsumerReader } from './consumer-reader.ts';
import type { FetchDependencies } from './dependencies.ts';
import { type FetchReader, noRecords } from './fetch-reader.ts';
import { type FetchContext, isFullFetch, type PartitionResult } from './fetch-sessions.ts';
import { FollowerReader } from './follower-reader.ts';
import { PendingFetch } from './pending-fetch.ts';
import { maxHoldMs, mustEndLongPoll } from './response-memory.ts';

type FetchResponseInput = ResponseInput<typeof fetch>;

/** Maximum delay before a follower gets a new high watermark if there are no new records (KIP-1166). */
const maxHighWatermarkDelayMs = 5;
/** Minimum time between two reads of the log for a fetch that waits for fetch.min.bytes. */
const minRereadIntervalMs = 5;

/**
 * Fetch: returns records to consumers and followers, and waits until fetch.min.bytes are available. Raft voters and observers also fetch
 * the metadata log with this API.
 */
export const handleFetch = handler(
  fetch,
  {
    versions: '4-18',
    access: 'per resource',
    sender: replicaIdOf,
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

/** Broker id of the sender. Undefined for a consumer. */
function replicaIdOf({ replicaState, replicaId }: FetchRequest): number | undefined {
  return followerIdOf(Math.max(replicaState.replicaId, replicaId));
}

function isMetadataLogFetch(request: FetchRequest): boolean {
  if (replicaIdOf(request) === undefined || request.topics.length !== 1) return false;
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
  const replicaId = replicaIdOf(request);
  const reader =
    replicaId === undefined
      ? new ConsumerReader(request, context, dependencies)
      : new FollowerReader(replicaId, plan, request, context, dependencies);
  const allowedBytes = reader.quotas?.maxFetchBytes(context.caller) ?? Number.POSITIVE_INFINITY;
  const maxBytes = Math.min(request.maxBytes, dependencies.configs.staticBroker('fetch.max.bytes'), allowedBytes);
  const reading = new PendingFetch(reader, { maxBytes, minBytes: Math.min(request.minBytes, maxBytes) }, context, dependencies);
  try {
    return await readUntilDue(request, plan, reader, reading, context, dependencies);
  } finally {
    // Release the reservation: once the response is queued, the connection accounts for its memory.
    reading.memory.release();
  }
}

/** Reads the partitions that have changed, and waits for more changes, until the response is due. */
async function readUntilDue(
  request: FetchRequest,
  plan: FetchContext,
  reader: FetchReader,
  reading: PendingFetch,
  context: Context,
  dependencies: FetchDependencies,
): Promise<FetchResponseInput> {
  const { caller } = context;
  const { clock, image } = dependencies;
  const startedAt = clock.monotonic();
  let deadline = startedAt + dependencies.testOverrides.waitMsOf(request, caller);
  const { acls } = image();
  if (reader instanceof FollowerReader) await reader.updateProgress();
  for (;;) {
    // Yield to the event loop, so that waiting produce requests run first. The follower then gets their records in this response.
    if (reader instanceof FollowerReader) await clock.nextTurn();
    const urgency = await reading.read(plan.isSuperseded ? [] : plan.targets.takeChangedPartitions());
    const now = clock.monotonic();
    if (urgency === 'soon') deadline = Math.min(deadline, now + maxHighWatermarkDelayMs);
    // While records are downloaded from the bucket, wait for remote.fetch.max.wait.ms instead of fetch.max.wait.ms. Otherwise, a client
    // with a short wait would keep repeating the fetch.
    const bucketWaitMs = reading.awaitsBucket ? dependencies.configs.broker(image(), 'remote.fetch.max.wait.ms') : undefined;
    const dueAt = bucketWaitMs === undefined ? deadline : startedAt + bucketWaitMs;
    const isOver = dueAt <= now || plan.isSuperseded || plan.targets.size === 0 || caller.connection?.closed;
    const isContended = reading.memory.isContended || mustEndLongPoll(caller.connection, now - startedAt);
    if (urgency === 'now' || reading.hasEnough || isOver || isContended || !caller.hasValidLogin) {
      if (image().acls !== acls) await reading.removeForbidden();
      // If the login is no longer valid, return no records but keep the connection open. The client may be about to re-authenticate
      // (KIP-368).
      if (!caller.hasValidLogin) reading.removeRecords();
      const throttleTimeMs = reader.quotas?.countFetched(reading.bytes, caller) ?? 0;
      if (throttleTimeMs > 0) return { throttleTimeMs, errorCode: 'NONE', sessionId: plan.throttled(reading.reads), responses: [] };
      reader.countResponse(reading.reads);
      if (reading.bytes > 0) dependencies.testOverrides.noteRecords(caller);
      return buildResponse(plan, reading.reads, context, dependencies);
    }
    const holdsRecords = reading.bytes > 0;
    await waitForChange(plan, Math.min(dueAt - now, maxHoldMs), context, dependencies);
    // Pause before the next read. Otherwise, a fetch that waits for fetch.min.bytes would read all its records again after each append.
    if (holdsRecords) await sleep(clock, Math.min(minRereadIntervalMs, Math.max(0, deadline - clock.monotonic())));
  }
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
    const key = topicKeyOf(target.requested);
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
