import { securityErrorOf, waitUpTo } from '#platform';
import { batchesIn, errorSentence, KafkaError, type RecordBatch, zeroUuid } from '#protocol';
import { type FetchResponse, fetch } from '#protocol/apis/fetch.ts';
import type { Cluster } from '../cluster.ts';
import { awaitLeaderResponse, createLeaderLink, toKafkaError } from '../leader-link.ts';
import { createPartitionError } from '../leaders.ts';
import { earliestTimestamp, findOffsetsOrThrow, type Isolation, isolationLevelCode, latestTimestamp } from '../list-offsets.ts';
import { type KnownPartition, nameOf, type TopicPartition } from '../metadata.ts';
import { isRetriableFailure, TopicDeletedError } from '../retry.ts';

const defaultTimeoutMs = 5_000;
/** Lower bound for the per-partition size limit of a fetch that reads many partitions. */
export const minPartitionBytes = 32 * 1024;

/** Position of a reader in one partition. */
export interface PartitionPosition {
  readonly partition: number;
  /** Offset of the next record to read. */
  offset: bigint;
  /**
   * Leader epoch of the last record before `offset`, or -1 if unknown. With this epoch, the leader detects whether records that the reader
   * has already read were truncated (KIP-320).
   */
  leaderEpoch: number;
}

/** A position with its topic. The topic id prevents the reader from continuing in a recreated topic with the same name. */
export interface LogPosition extends PartitionPosition, TopicPartition {
  readonly topicId: string;
}

export interface ReadSettings {
  /** Default: read_committed. */
  readonly isolation?: Isolation;
  /** Size limit of all responses together. If the first batch of a response is larger, it is still returned (KIP-74). */
  readonly maxBytes: number;
  /** Size limit for each partition. Default: an equal share of `maxBytes`. */
  readonly partitionBytes?: number;
  /** How long a leader waits for new records (fetch.max.wait.ms). Default: 0. */
  readonly maxWaitMs?: number;
  /** Name of the connection. A fetch that waits for records needs its own connection, so that it does not delay other requests. */
  readonly channel?: string;
  /** How long a response may take after `maxWaitMs`. Default: 5 s. */
  readonly timeoutMs?: number;
  /** True if the read only serves to measure lag. Brokers then do not count the read as consumer traffic. */
  readonly isProbe?: boolean;
  /** Aborting this signal stops the wait for new records. */
  readonly signal?: AbortSignal;
}

/** The part of a Fetch response for one partition. */
export type FetchedPartition = FetchResponse['responses'][number]['partitions'][number];

/** The next batches of a partition, as stored in the log. There may be none. */
export interface FetchedBatches {
  readonly type: 'batches';
  readonly fetched: FetchedPartition;
  /** Whether these batches reach the end of the log. @param offset the end offset of the last batch */
  isAtEnd(offset: bigint): boolean;
}

/** A range of offsets whose records no longer exist. */
export interface LogGap extends TopicPartition {
  readonly from: bigint;
  /** End of the gap (exclusive). */
  readonly to: bigint;
  /**
   * - `deleted`: retention or DeleteRecords deleted the records before they were read. The reader continues at `to`.
   * - `truncated`: an unclean leader election removed records that were already read. The reader continues at `from`, because the new
   *   leader may have other records there.
   */
  readonly reason: 'deleted' | 'truncated';
}

/** Result of a read for one partition. */
export type ReadOutcome =
  | FetchedBatches
  | {
      readonly type: 'gap';
      readonly gap: LogGap;
      /**
       * The log start offset. Set only if the fetch offset was out of range. If the log was truncated in that case, the exact offset of the
       * divergence is unknown.
       */
      readonly logStartOffset?: bigint;
    }
  /** A temporary error. The metadata was refreshed, so the next read may find a new leader. */
  | { readonly type: 'failure'; readonly error: KafkaError };

/**
 * Reads the next batches of partitions, with one Fetch request for each leader and without retries. All readers in the client use this
 * function. If the records at a position no longer exist, this function moves the position and corrects its leader epoch. After a
 * successful read, the caller must advance the position past the batches.
 * @throws TopicDeletedError; KafkaError or SecurityError if a retry cannot help; the abort reason of the signal
 */
export async function readPartitions<Position extends LogPosition>(
  cluster: Cluster,
  positions: readonly Position[],
  settings: ReadSettings,
): Promise<Map<Position, ReadOutcome>> {
  const byLeader = Map.groupBy(positions, (position) => leaderOf(cluster, position));
  const maxBytes = Math.ceil(settings.maxBytes / byLeader.size);
  const results = await Promise.all(
    Array.from(byLeader, async ([leader, group]) => {
      const outcomes = await readFromLeader(cluster, leader, group, { ...settings, maxBytes });
      return group.map((position, index) => [position, outcomes[index]!] as const);
    }),
  );
  const outcomes = new Map(results.flat());
  const failed = positions.filter((position) => outcomes.get(position)!.type === 'failure');
  if (failed.length > 0) await findNewLeaders(cluster, failed);
  return outcomes;
}

/** Like {@link readPartitions} for a single partition, but throws a temporary error, so that the caller can use `withRetry`. */
export async function readPartition(
  cluster: Cluster,
  position: LogPosition,
  settings: ReadSettings,
): Promise<Exclude<ReadOutcome, { type: 'failure' }>> {
  const outcome = (await readPartitions(cluster, [position], settings)).get(position)!;
  if (outcome.type === 'failure') throw outcome.error;
  return outcome;
}

/** The fetched batches, without decoding their records. */
export function storedBatchesOf({ records }: FetchedPartition): RecordBatch[] {
  return records === null ? [] : [...batchesIn(records)];
}

/** Returns the position after the fetched batches. */
export function positionAfterFetch(
  { offset, leaderEpoch }: PartitionPosition,
  fetched: FetchedPartition,
): Omit<PartitionPosition, 'partition'> {
  const last = storedBatchesOf(fetched).at(-1);
  return last === undefined ? { offset, leaderEpoch } : { offset: last.lastOffset + 1n, leaderEpoch: last.partitionLeaderEpoch };
}

/** Says what happened to the next offset of a reader, as in "orders-0: offset 7 was deleted". */
export function describeGap(gap: LogGap, isOutOfRange: boolean): string {
  const { from, to, reason } = gap;
  if (reason === 'deleted') return `${nameOf(gap)}: offset ${from} was deleted`;
  if (isOutOfRange) return `${nameOf(gap)}: offset ${to} is after the end of the log (offset ${from})`;
  return `${nameOf(gap)}: the log was truncated from offset ${to} to offset ${from}`;
}

/** Returns the broker id of the known leader, or -1. */
export function leaderOf(cluster: Cluster, position: LogPosition): number {
  return knownPartitionOf(cluster, position)?.leader ?? -1;
}

function knownPartitionOf(cluster: Cluster, { topicId, partition }: LogPosition): KnownPartition | undefined {
  return cluster.metadata.topics.byId(topicId)?.partitions[partition];
}

/** @returns the outcomes in the order of `positions` */
async function readFromLeader(
  cluster: Cluster,
  leader: number,
  positions: readonly LogPosition[],
  settings: ReadSettings,
): Promise<ReadOutcome[]> {
  if (leader < 0)
    return positions.map((each) => failure(new KafkaError('LEADER_NOT_AVAILABLE', `partition ${nameOf(each)} has no leader`)));
  let responses: FetchedPartition[];
  try {
    const deadline = cluster.clock.monotonic() + (settings.timeoutMs ?? defaultTimeoutMs);
    do responses = await fetchFrom(cluster, leader, positions, settings);
    while (awaitsOnlyBucket(responses) && cluster.clock.monotonic() < deadline && !settings.signal?.aborted);
  } catch (error) {
    const outcome = failure(error, `broker ${leader}`);
    return positions.map(() => outcome);
  }
  // Check whether the whole response is empty. One empty partition proves nothing, because the records of other partitions may have used up
  // the size limit.
  const isEmpty = responses.every(({ records }) => records === null || records.length === 0);
  return Promise.all(positions.map((position, index) => interpret(cluster, position, responses[index]!, isEmpty, settings)));
}

/**
 * Whether a response is empty because the leader is still downloading tiered records. In that case, the leader has already waited for the
 * download.
 */
function awaitsOnlyBucket(responses: readonly FetchedPartition[]): boolean {
  const isQuiet = ({ records, errorCode, divergingEpoch }: FetchedPartition) =>
    !records?.length && errorCode === 'NONE' && divergingEpoch.endOffset < 0n;
  return responses.some(({ isDownloading }) => isDownloading) && responses.every(isQuiet);
}

/** @throws `error` itself if it is not temporary */
function failure(error: unknown, where = 'the cluster'): ReadOutcome {
  if (!isRetriableFailure(error) || securityErrorOf(error) !== undefined) throw error;
  return { type: 'failure', error: toKafkaError(error, where) };
}

/** Sends one Fetch request. @throws NetworkError; KafkaError if the whole request failed */
async function fetchFrom(
  cluster: Cluster,
  leader: number,
  positions: readonly LogPosition[],
  settings: ReadSettings,
): Promise<FetchedPartition[]> {
  const { isolation = 'read_committed', maxBytes, maxWaitMs = 0, timeoutMs = defaultTimeoutMs, channel = fetch.name, signal } = settings;
  const { partitionBytes: partitionMaxBytes = Math.max(minPartitionBytes, Math.ceil(maxBytes / positions.length)) } = settings;
  const topics = Array.from(
    Map.groupBy(positions, ({ topicId }) => topicId),
    ([topicId, group]) => ({
      topic: group[0]!.topic,
      topicId,
      partitions: group.map((position) => ({
        partition: position.partition,
        // Send the higher of two leader epochs: the epoch in the metadata, or the epoch of the last record read. The metadata may be older
        // than that record. Given the higher epoch, a stale leader returns an error instead of wrongly reporting a truncation.
        currentLeaderEpoch: Math.max(knownPartitionOf(cluster, position)!.leaderEpoch, position.leaderEpoch),
        fetchOffset: position.offset,
        lastFetchedEpoch: position.leaderEpoch,
        partitionMaxBytes,
      })),
    }),
  );
  const first = positions[0]!;
  const leadership = knownPartitionOf(cluster, first)!;
  const minBytes = maxWaitMs > 0 ? 1 : 0;
  const isolationLevel = isolationLevelCode(isolation);
  const request = { maxWaitMs, minBytes, maxBytes, isolationLevel, topics, forgottenTopicsData: [], isProbe: settings.isProbe === true };
  const response = cluster.send(leader, fetch, request, { channel, timeoutMs: maxWaitMs + timeoutMs });
  if (maxWaitMs > 0) {
    await waitUpTo(cluster.clock, maxWaitMs, response, signal);
    signal?.throwIfAborted();
  }
  // Watch for a leader change in only one partition. That is enough, because a hung broker loses the leadership of all its partitions.
  const link = createLeaderLink(cluster, { name: first.topic, id: first.topicId }, first.partition);
  const { errorCode, responses } = await awaitLeaderResponse(link, leadership, response, timeoutMs);
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, `fetch from broker ${leader} failed: ${errorSentence(errorCode)}`);
  // Fetch responses before version 13 contain the topic name, later versions the topic id. The other field is empty.
  const byTopic = new Map(
    responses.map(({ topic, topicId, partitions }) => [
      topicId === zeroUuid ? topic : topicId,
      new Map(partitions.map((partition) => [partition.partitionIndex, partition])),
    ]),
  );
  return positions.map((position) => {
    const found = (byTopic.get(position.topicId) ?? byTopic.get(position.topic))?.get(position.partition);
    if (found === undefined)
      throw new KafkaError('UNKNOWN_SERVER_ERROR', `the Fetch response of broker ${leader} does not contain partition ${nameOf(position)}`);
    return found;
  });
}

const bucketFailure = 'These records are in the bucket, and the broker could not read them from there. Its log says why.';

function interpret(
  cluster: Cluster,
  position: LogPosition,
  fetched: FetchedPartition,
  isEmpty: boolean,
  { isolation }: ReadSettings,
): ReadOutcome | Promise<ReadOutcome> {
  const { errorCode, divergingEpoch, lastStableOffset, highWatermark } = fetched;
  if (errorCode === 'OFFSET_OUT_OF_RANGE') return moveIntoRange(cluster, position).catch(failure);
  if (errorCode !== 'NONE') {
    const reason = fetched.hasBucketFailed ? bucketFailure : errorSentence(errorCode);
    return failure(new KafkaError(errorCode, `reading ${nameOf(position)} at offset ${position.offset} failed: ${reason}`));
  }
  if (divergingEpoch.endOffset >= 0n) {
    position.leaderEpoch = divergingEpoch.epoch;
    if (divergingEpoch.endOffset < position.offset) return { type: 'gap', gap: moveTo(position, divergingEpoch.endOffset) };
    return { type: 'batches', fetched: { ...fetched, records: null }, isAtEnd: () => false };
  }
  if (isEmpty && fetched.isDownloading)
    return {
      type: 'failure',
      ...createPartitionError('OFFSET_NOT_AVAILABLE', position, 'the leader is still downloading the tiered records'),
    };
  const end = isolation !== 'read_uncommitted' && lastStableOffset >= 0n ? lastStableOffset : highWatermark;
  return { type: 'batches', fetched, isAtEnd: (offset) => isEmpty || offset >= end };
}

/**
 * Handles OFFSET_OUT_OF_RANGE. Asks the leader for the log start offset and the log end offset, and moves the position to whichever is
 * nearer.
 */
async function moveIntoRange(cluster: Cluster, position: LogPosition): Promise<ReadOutcome> {
  const { offset } = position;
  // Send two requests, because a ListOffsets request can contain a partition only once.
  const find = async (timestamp: bigint) => (await findOffsetsOrThrow(cluster, [position], timestamp))[0]!.offset;
  const [start, end] = await Promise.all([find(earliestTimestamp), find(latestTimestamp)]);
  position.leaderEpoch = -1;
  if (offset < start || offset > end) return { type: 'gap', gap: moveTo(position, offset < start ? start : end), logStartOffset: start };
  // The offset is in range after all, so report a temporary error. Either the log has changed since the fetch, or the leader does not know
  // the position's leader epoch.
  return { type: 'failure', ...createPartitionError('OFFSET_NOT_AVAILABLE', position, `the leader does not have offset ${offset} yet`) };
}

/** Moves a position to the next record that exists, and returns the gap. */
function moveTo(position: LogPosition, offset: bigint): LogGap {
  const { topic, partition, offset: previous } = position;
  position.offset = offset;
  return offset > previous
    ? { topic, partition, from: previous, to: offset, reason: 'deleted' }
    : { topic, partition, from: offset, to: previous, reason: 'truncated' };
}

/** Refreshes the metadata after a failure. @throws TopicDeletedError */
async function findNewLeaders(cluster: Cluster, failed: readonly LogPosition[]): Promise<void> {
  try {
    await cluster.refresh([...new Set(failed.map(({ topic }) => topic))]);
  } catch (error) {
    return void failure(error);
  }
  const deleted = failed.find(({ topicId }) => cluster.metadata.topics.byId(topicId) === undefined);
  if (deleted !== undefined) throw new TopicDeletedError(`topic ${deleted.topic} was deleted while it was being read`);
}
