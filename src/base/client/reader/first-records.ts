import type { LogRecord } from '#protocol';
import type { Cluster } from '../cluster.ts';
import { decodeBatches } from '../committed-records.ts';
import { createPartitionError, type PartitionResult, sendToLeaders } from '../leaders.ts';
import type { Isolation } from '../list-offsets.ts';
import { nameOf, type TopicPartition } from '../metadata.ts';
import { type LogPosition, type ReadOutcome, readPartitions } from './partition-reader.ts';

const singleSettings = { maxBytes: 64 * 1024, isProbe: true };
/** Size limits of a Fetch response for many partitions. Partitions whose first batch does not fit are fetched again one by one. */
const sharedSettings = { maxBytes: 1024 * 1024, partitionBytes: 16 * 1024, isProbe: true };

/** A range of offsets in which to search for the first record. */
export interface OffsetRange extends TopicPartition {
  readonly from: bigint;
  /** Exclusive. */
  readonly to: bigint;
}

/**
 * In each offset range, finds the first record that a consumer with this isolation level would read. Skips transaction markers and
 * deleted offsets. The result is undefined if the range contains no such record.
 */
export function findFirstRecords(
  cluster: Cluster,
  ranges: readonly OffsetRange[],
  isolation: Isolation = 'read_committed',
): Promise<PartitionResult<LogRecord | undefined>[]> {
  return sendToLeaders(cluster, ranges, async (_leader, requests) => {
    const searches = requests.map(({ item, topic }) => ({ ...item, topicId: topic.id, offset: item.from, leaderEpoch: -1 }));
    // Request each partition only once, as Fetch requires. Several groups may need records of the same partition.
    const distinct = [...new Map(searches.map((search) => [nameOf(search), search])).values()];
    const first = await readPartitions(cluster, distinct, { ...sharedSettings, isolation });
    return cluster.clock.scheduler.map(searches, (search) => findFirstInRange(cluster, search, first.get(search), isolation), {
      parallel: 8,
    });
  });
}

/**
 * Finds the first record in one offset range.
 * @param shared outcome of the combined fetch for many partitions; undefined if that fetch did not include this range
 */
async function findFirstInRange(
  cluster: Cluster,
  search: OffsetRange & LogPosition,
  shared: ReadOutcome | undefined,
  isolation: Isolation,
): Promise<PartitionResult<LogRecord | undefined>> {
  let outcome = shared?.type === 'batches' && !shared.fetched.records?.length ? undefined : shared;
  for (; outcome !== undefined || search.offset < search.to; outcome = undefined) {
    outcome ??= (await readPartitions(cluster, [search], { ...singleSettings, isolation })).get(search)!;
    if (outcome.type === 'failure') return outcome;
    if (outcome.type === 'gap') {
      if (outcome.gap.reason === 'deleted') continue;
      return createPartitionError('OFFSET_OUT_OF_RANGE', search, `offset ${outcome.gap.to} is after the end of the log`);
    }
    const { offset } = search;
    for (const { records, nextOffset } of await decodeBatches(cluster, outcome.fetched, offset, { maxRecords: 1 })) {
      if (records.length > 0) return { value: records[0]! };
      search.offset = nextOffset;
    }
    // Fail if the fetch made no progress. A newly elected leader returns no records until it knows the high watermark.
    if (search.offset === offset) return createPartitionError('OFFSET_NOT_AVAILABLE', search, `offset ${offset} is not readable yet`);
  }
  return { value: undefined };
}
