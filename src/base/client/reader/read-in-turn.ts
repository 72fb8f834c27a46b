import { batchesIn, committedBatches, type RecordBatch } from '#protocol';
import { Heap } from '#util';
import type { Cluster } from '../cluster.ts';
import {
  type FetchedPartition,
  type LogPosition,
  minPartitionBytes,
  type ReadOutcome,
  type ReadSettings,
  readPartitions,
} from './partition-reader.ts';

/** Maximum number of partitions in the first request of {@link readInTurn}. */
const firstGroupSize = 16;
/** Size of the first request if the caller needs few records, and has too many partitions to merge them all. */
const smallGroupSize = 4;
/** Factor by which the number of partitions grows with each further request. */
const growthFactor = 4;

export interface TurnSettings extends Omit<ReadSettings, 'maxWaitMs'> {
  /** Size of the largest batch that the caller expects; see {@link largestFirstBatchOf}. */
  readonly batchBytes: number;
  /** No further partitions are read once the batches have this many records. Default: only `maxBytes` applies. */
  readonly enoughRecords?: number | undefined;
}

/**
 * Like `readPartitions`, but reads only as many of the first partitions as it needs to fill the response. So its cost does not depend on
 * the number of partitions. Pass the partitions that have had their turn last in the next call, so that none starves.
 * @returns the outcomes of the partitions that have had their turn, in the order of `positions`
 */
export async function readInTurn<Position extends LogPosition>(
  cluster: Cluster,
  positions: readonly Position[],
  { batchBytes, enoughRecords = Number.POSITIVE_INFINITY, ...settings }: TurnSettings,
): Promise<Map<Position, ReadOutcome>> {
  const served = new Map<Position, ReadOutcome>();
  let { maxBytes } = settings;
  let recordCount = 0;
  const isSample = positions.length > firstGroupSize && Number.isFinite(enoughRecords);
  let size = Math.max(1, Math.min(isSample ? smallGroupSize : firstGroupSize, Math.floor(maxBytes / batchBytes)));
  for (let start = 0; start < positions.length;) {
    const group = positions.slice(start, start + size);
    start += size;
    size *= growthFactor;
    const share = Math.min(settings.partitionBytes ?? maxBytes, Math.ceil(maxBytes / group.length));
    const partitionBytes = Math.max(minPartitionBytes, batchBytes, share);
    const outcomes = await readPartitions(cluster, group, { ...settings, maxBytes, partitionBytes });
    let hasBacklog = false;
    for (const position of group) {
      const outcome = outcomes.get(position)!;
      // Read all other partitions at once, so that a hung leader causes at most one more timeout.
      if (outcome.type === 'failure') size = positions.length;
      if (outcome.type === 'batches') {
        let { offset } = position;
        for (const batch of batchesOf(outcome.fetched)) {
          recordCount += countFrom(position.offset, batch);
          maxBytes -= batch.sizeInBytes;
          offset = batch.nextOffset;
        }
        const isAtEnd = outcome.isAtEnd(offset);
        hasBacklog ||= !isAtEnd;
        if (offset === position.offset && !isAtEnd && outcome.fetched.divergingEpoch.endOffset < 0n) continue;
      }
      served.set(position, outcome);
    }
    const isFull = served.size < start || maxBytes < (hasBacklog ? settings.maxBytes / 2 : minPartitionBytes);
    if (recordCount >= enoughRecords || isFull) break;
  }
  return served;
}

/** Size of the largest batch with which a partition's response starts. A partition whose first batch does not fit returns nothing. */
export function largestFirstBatchOf(outcomes: Iterable<ReadOutcome>): number {
  let bytes = 0;
  for (const outcome of outcomes) {
    const [first] = outcome.type === 'batches' ? batchesOf(outcome.fetched) : [];
    bytes = Math.max(bytes, first?.sizeInBytes ?? 0);
  }
  return bytes;
}

/** The batches of a partition, and the range of offsets to read from them. */
export interface FetchedRange {
  readonly fetched: FetchedPartition;
  readonly offset: bigint;
  /** Exclusive. */
  readonly end: bigint;
}

/**
 * Selects the oldest batches of several partitions until they have `count` committed records. Reads only the headers of the batches.
 * @returns for each range, the number of its selected records; undefined if it has batches, but none is selected
 */
export function selectOldest(ranges: readonly FetchedRange[], count: number): (number | undefined)[] {
  const counts: (number | undefined)[] = ranges.map(() => undefined);
  const batches = ranges.map(({ fetched }) => committedBatches(batchesOf(fetched), fetched.abortedTransactions ?? []));
  const heap = new Heap<{ index: number; timestamp: number; count: number }>(
    (a, b) => (a.timestamp - b.timestamp || a.index - b.index) < 0,
  );
  const addNext = (index: number): boolean => {
    const { done, value } = batches[index]!.next();
    if (done) return false;
    const { offset, end } = ranges[index]!;
    const { batch, isReadable } = value;
    const count = isReadable ? countFrom(offset, batch) - countFrom(end, batch) : 0;
    heap.push({ index, timestamp: estimateTimestamp(batch, offset), count });
    return true;
  };
  for (const index of ranges.keys()) if (!addNext(index)) counts[index] = 0;
  for (let missing = count; missing > 0 && heap.size > 0;) {
    const oldest = heap.pop()!;
    counts[oldest.index] = (counts[oldest.index] ?? 0) + Math.min(missing, oldest.count);
    missing -= oldest.count;
    addNext(oldest.index);
  }
  return counts;
}

function batchesOf({ records }: FetchedPartition): Iterable<RecordBatch> {
  return records === null ? [] : batchesIn(records);
}

/** Number of records of a batch at or after an offset. For a compacted batch, this is an upper bound. */
function countFrom(offset: bigint, { nextOffset, recordCount }: RecordBatch): number {
  return offset >= nextOffset ? 0 : Math.min(recordCount, Number(nextOffset - offset));
}

/** Estimates the timestamp of the first record at or after an offset, from the header of its batch. */
function estimateTimestamp(batch: RecordBatch, offset: bigint): number {
  const max = Number(batch.maxTimestamp);
  if (batch.timestampType === 'LogAppendTime' || batch.deleteHorizonMs !== undefined) return max;
  const first = Number(batch.baseTimestamp);
  return offset > batch.baseOffset ? first + ((max - first) * Number(offset - batch.baseOffset)) / (batch.lastOffsetDelta || 1) : first;
}
