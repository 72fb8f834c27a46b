import { TieredReadError } from '#bucket';
import type { AcquiredRecords, ReadBatch } from '#coordinators';
import { AbortedBatches, asKafkaError, batchesIn, type ErrorName, KafkaError } from '#protocol';
import type { ShareFetchRequest } from '#protocol/apis/share-fetch.ts';
import type { Partition, ReadResult } from '#replication';
import { rotate } from '#text';
import type { Caller } from '../../requests/caller.ts';
import type { Context } from '../../requests/handler.ts';
import { maxHoldMs, mustEndLongPoll, ResponseMemory } from '../fetch/response-memory.ts';
import type { ShareDependencies } from './dependencies.ts';
import type { OpenSharePartition } from './open-share-partition.ts';
import { SharePartitionChanges } from './share-partition-changes.ts';
import type { SessionPartition } from './share-sessions.ts';

const noRecords = Buffer.alloc(0);
/** The acquire mode in which a response never contains more than the maximum number of records (KIP-1206). */
const strictMode = 1;
/** Maximum time that a fetch waits for the state of a partition, before it continues with other partitions. */
const maxOpeningMs = 1_000;

/**
 * The partition errors that a ShareFetch response may contain. The Java client fails on any other error, such as a missing share
 * coordinator. So the broker does not return other errors, but waits and retries the fetch itself.
 */
const fetchErrors: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'NOT_LEADER_OR_FOLLOWER',
  'KAFKA_STORAGE_ERROR',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'TOPIC_AUTHORIZATION_FAILED',
  'CORRUPT_MESSAGE',
  'UNKNOWN_SERVER_ERROR',
]);

export interface ShareGroupMember {
  readonly groupId: string;
  readonly memberId: string;
  /** True for HTTP workers, which get a retry backoff by default. Kafka's clients get none, as in Apache Kafka. */
  readonly backsOff: boolean;
}

/** The result for one partition. */
export interface FetchedPartition {
  records: Buffer;
  acquired: readonly AcquiredRecords[];
  error?: KafkaError | undefined;
  acknowledgeError?: KafkaError | undefined;
}

/**
 * Returns the partition that a share group member wants to read, if this broker leads it.
 * @throws KafkaError UNKNOWN_TOPIC_ID, TOPIC_AUTHORIZATION_FAILED, NOT_LEADER_OR_FOLLOWER
 */
export function findSharePartition(
  { topicId, partition }: SessionPartition,
  { caller }: Context,
  { image, partitions }: ShareDependencies,
): Partition {
  const topic = image().topics.byId(topicId);
  if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_ID');
  caller.authorize('read', { topic: topic.name });
  return partitions.leader(topic.name, partition, -1, topicId);
}

/**
 * Fetches records until there are some, an error occurs, the maximum wait time has passed, or the client disconnects. A request
 * with `isWatch` waits in the same way, but locks nothing.
 * @param resultOf creates the result of a partition. The response contains only partitions with a result
 */
export async function fetchUntilDue(
  targets: readonly SessionPartition[],
  request: ShareFetchRequest,
  member: ShareGroupMember,
  resultOf: (target: SessionPartition) => FetchedPartition,
  context: Context,
  dependencies: ShareDependencies,
): Promise<void> {
  const { clock, hasBrokerSession, responses, share, configs, image } = dependencies;
  const { caller } = context;
  const startedAt = clock.monotonic();
  const { isWatch } = request;
  let deadline = startedAt + (isWatch ? request.maxWaitMs : dependencies.testOverrides.waitMsOf(request, caller));
  const awaitBucket = () => {
    deadline = startedAt + configs.broker(image(), 'remote.fetch.max.wait.ms');
  };
  const responseMemory = new ResponseMemory(responses.shareOf(caller.principal.name), { clock, connection: caller.connection });
  // Start with a different partition each time, so that a busy one cannot starve the others.
  const first = targets.length === 0 ? 0 : request.shareSessionEpoch % targets.length;
  const order = rotate(targets, first);
  try {
    for (let isDue = false; ;) {
      const limits = { maxRecords: request.maxRecords, maxBytes: request.maxBytes };
      const changes = new SharePartitionChanges({ clock, connection: caller.connection });
      // Do not fetch if this broker's session with the controller has expired. Another broker may have taken over the partitions, and may
      // deliver the same records.
      if (!hasBrokerSession()) changes.retrySoon();
      for (const target of hasBrokerSession() ? order : []) {
        if (isWatch ? isDue : limits.maxRecords <= 0 || limits.maxBytes <= 0) break;
        await clock.scheduler.pause();
        try {
          const partition = findSharePartition(target, context, dependencies);
          // Skip the partition if its share session has ended. If the fetch opened the partition now, nothing would ever close it.
          if (!share.sessions.isUsed({ groupId: member.groupId, ...target })) continue;
          const opening = share.partitions.open(member.groupId, partition, member.backsOff);
          const opened = opening instanceof Promise ? await changes.openWithin(opening, startedAt + maxOpeningMs) : opening;
          if (opened === undefined) continue;
          changes.watch(partition, opened);
          if (request.shareSessionEpoch === 0) void opened.checkForReset();
          if (isWatch) {
            isDue = hasAvailableRecords(partition, opened, member, dependencies);
            continue;
          }
          const fetched = await opened.fetchInOrder(() =>
            fetchPartition(partition, opened, member, request, limits, responseMemory, context, dependencies),
          );
          if (fetched === 'downloading') awaitBucket();
          if (fetched === 'downloading' || fetched.acquired.length === 0) continue;
          Object.assign(resultOf(target), fetched, { error: undefined });
          dependencies.testOverrides.noteRecords(caller);
          isDue = true;
          limits.maxBytes -= fetched.records.length;
          for (const { firstOffset, lastOffset } of fetched.acquired) limits.maxRecords -= Number(lastOffset - firstOffset) + 1;
        } catch (thrown) {
          const error = asKafkaError(thrown);
          if (fetchErrors.has(error.errorName)) {
            resultOf(target).error = error;
            // Delay this error, because clients retry at once and would spin while the bucket is down.
            if (error instanceof TieredReadError) awaitBucket();
            else isDue = true;
          } else changes.retrySoon();
        }
      }
      const remainingMs = deadline - clock.monotonic();
      isDue ||= mustEndLongPoll(caller.connection, clock.monotonic() - startedAt);
      if (isDue || remainingMs <= 0 || !mayReceive(caller, member.groupId)) {
        changes.close();
        return;
      }
      await changes.wait(Math.min(remainingMs, maxHoldMs));
    }
  } finally {
    responseMemory.release();
  }
}

/** Whether a member can still receive records: it is connected, its login is valid, and it may read the group. */
function mayReceive(caller: Caller, groupId: string): boolean {
  return !caller.connection?.closed && caller.hasValidLogin && caller.mayAsFilter('read', { group: groupId });
}

/** Whether a fetch would find a batch. The batch can still turn out to be a transaction marker, or aborted. */
function hasAvailableRecords(
  partition: Partition,
  opened: OpenSharePartition,
  { groupId }: ShareGroupMember,
  { configs, image }: ShareDependencies,
): boolean {
  const readsCommitted = configs.group(image(), groupId, 'share.isolation.level') === 'read_committed';
  const fetchOffset = opened.nextOffset(partition.logStartOffset);
  return fetchOffset !== undefined && fetchOffset < (readsCommitted ? partition.lastStableOffset : partition.highWatermark);
}

/** Reads records, starting at the first available record, and locks them for the member. Skips batches without records to deliver. */
async function fetchPartition(
  partition: Partition,
  opened: OpenSharePartition,
  { groupId, memberId }: ShareGroupMember,
  request: ShareFetchRequest,
  { maxRecords, maxBytes }: { readonly maxRecords: number; readonly maxBytes: number },
  memory: ResponseMemory,
  { caller }: Context,
  { configs, image, responses }: ShareDependencies,
): Promise<{ records: Buffer; acquired: readonly AcquiredRecords[] } | 'downloading'> {
  const isolationLevel = configs.group(image(), groupId, 'share.isolation.level');
  // If the member has already locked records of other partitions, do not wait for memory, because the locks could expire.
  const mayWait = maxBytes === request.maxBytes || !responses.isScarce;
  let previousOffset: bigint | undefined;
  // Make each read larger than the previous read, because a batch without deliverable records is often followed by more such batches.
  for (let factor = 1; ; factor *= 4) {
    const fetchOffset = opened.nextOffset(partition.logStartOffset);
    const isAtEnd = fetchOffset === undefined || fetchOffset >= partition.highWatermark;
    if (isAtEnd || fetchOffset === previousOffset) return { records: noRecords, acquired: [] };
    const wantedBytes = factor * opened.readBytes(fetchOffset, maxRecords);
    const read = await memory.read(
      { fetchOffset, maxBytes: Math.min(maxBytes, wantedBytes), atLeastOne: mayWait, isolationLevel },
      partition.log.config.maxMessageBytes,
      (options) => partition.read(options),
    );
    if (read.download !== undefined) return 'downloading';
    // Lock nothing if the member can no longer receive records, because the locks would remain until they expire.
    if (!mayReceive(caller, groupId)) return { records: noRecords, acquired: [] };
    const batches = describeBatches(read);
    if (batches.length > 0) opened.countRead(read.records.length, Number(batches.at(-1)!.lastOffset - batches[0]!.firstOffset) + 1);
    const acquired = opened.acquire(memberId, fetchOffset, batches, { maxRecords, isStrict: request.shareAcquireMode === strictMode });
    if (acquired.length > 0) return { records: selectBatches(read.records, batches, acquired), acquired };
    memory.release(read.records.length);
    previousOffset = fetchOffset;
  }
}

interface DescribedBatch extends ReadBatch {
  readonly end: number;
}

/** Describes the batches that were read: their offsets, and whether their records may be delivered. */
function describeBatches({ records, abortedTransactions }: ReadResult): DescribedBatch[] {
  const aborted = new AbortedBatches(abortedTransactions ?? []);
  let end = 0;
  return [...batchesIn(records)].map((batch) => {
    end += batch.sizeInBytes;
    return {
      firstOffset: batch.baseOffset,
      lastOffset: batch.lastOffset,
      isDeliverable: !aborted.includes(batch) && !batch.isControl,
      end,
    };
  });
}

/** Returns only the batches with acquired records. */
function selectBatches(records: Buffer, batches: readonly DescribedBatch[], acquired: readonly AcquiredRecords[]): Buffer {
  const [first, last] = [acquired[0], acquired.at(-1)];
  if (first === undefined || last === undefined) return noRecords;
  const from = batches.findIndex(({ lastOffset }) => lastOffset >= first.firstOffset);
  const to = batches.findLastIndex(({ firstOffset }) => firstOffset <= last.lastOffset);
  return records.subarray(batches[from - 1]?.end ?? 0, batches[to]!.end);
}
