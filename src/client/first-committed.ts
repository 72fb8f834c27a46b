import { errorSentence, type LogRecord } from '#protocol';
import type { Cluster } from './cluster.ts';
import { batchesOf, type FetchedPartition, type FetchPosition, fetchFrom } from './fetch.ts';
import { createPartitionError, type PartitionRequest, type PartitionResult, sendToLeaders } from './leaders.ts';
import { nameOf, type TopicPartition } from './metadata.ts';

/** Maximum size of a Fetch response for one partition. If the first batch is larger, it is still returned (KIP-74). */
const maxFetchBytes = 64 * 1024;
/** Size limits of a Fetch response for many partitions. Partitions whose first batch does not fit are fetched again one by one. */
const maxSharedFetchBytes = 1024 * 1024;
const maxSharedPartitionBytes = 16 * 1024;

/** A range of offsets in which to search for the first record. */
export interface OffsetRange extends TopicPartition {
  readonly from: bigint;
  /** Exclusive. */
  readonly to: bigint;
}

/**
 * In each offset range, finds the first record that a read_committed consumer would read. Skips transaction markers, aborted records and
 * deleted offsets. The result is undefined if the range contains no such record.
 */
export function findFirstCommittedRecords(
  cluster: Cluster,
  ranges: readonly OffsetRange[],
): Promise<PartitionResult<LogRecord | undefined>[]> {
  return sendToLeaders(cluster, ranges, async (leader, requests) => {
    // A Fetch request can contain a partition only once, but several groups may need records of the same partition.
    const distinct = [...new Map(requests.map((request) => [nameOf(request.item), request])).values()];
    const positions = distinct.map((request) => positionAt(request, request.item.from));
    const fetched = await fetchOnce(cluster, leader, positions, maxSharedFetchBytes, maxSharedPartitionBytes);
    const first = new Map(distinct.map((request, index) => [request, fetched[index]!]));
    return cluster.clock.scheduler.map(requests, (request) => findFirstInRange(cluster, leader, request, first.get(request)), {
      parallel: 8,
    });
  });
}

/** @param first response of a fetch from the start of the range; undefined if there was none */
async function findFirstInRange(
  cluster: Cluster,
  leader: number,
  request: PartitionRequest<OffsetRange>,
  first: FetchedPartition | undefined,
): Promise<PartitionResult<LogRecord | undefined>> {
  const { from, to } = request.item;
  let fetched = first?.errorCode === 'NONE' && !first.records?.length ? undefined : first;
  for (let offset = from; offset < to; fetched = undefined) {
    fetched ??= (await fetchOnce(cluster, leader, [positionAt(request, offset)], maxFetchBytes, maxFetchBytes))[0]!;
    const { errorCode, logStartOffset } = fetched;
    if (errorCode === 'OFFSET_OUT_OF_RANGE' && logStartOffset > offset) {
      offset = logStartOffset;
      continue;
    }
    if (errorCode !== 'NONE')
      return createPartitionError(errorCode, request.item, `read at offset ${offset} failed: ${errorSentence(errorCode)}`);
    const previous = offset;
    for (const { records: read, nextOffset } of batchesOf(fetched, offset)) {
      if (read.length > 0) return { value: read[0]! };
      offset = nextOffset;
    }
    // A newly elected leader returns no records until it knows the high watermark.
    if (offset === previous) return createPartitionError('OFFSET_NOT_AVAILABLE', request.item, `offset ${offset} is not readable yet`);
  }
  return { value: undefined };
}

function positionAt({ item, topic, current }: PartitionRequest<OffsetRange>, offset: bigint): FetchPosition {
  return { topic: topic.name, topicId: topic.id, partition: item.partition, offset, leaderEpoch: current.leaderEpoch };
}

/** Fetches records without waiting for new ones. */
function fetchOnce(
  cluster: Cluster,
  leader: number,
  positions: readonly FetchPosition[],
  maxBytes: number,
  partitionBytes: number,
): Promise<FetchedPartition[]> {
  return fetchFrom(cluster, leader, positions, { isolation: 'read_committed', maxWaitMs: 0, maxBytes, partitionBytes });
}
