/** Reads batches for the repair of another replica. */
import assert from 'node:assert/strict';
import { type Clock, type Disk, DiskError } from '#platform';
import { batchesIn, maxOffset, minOffset, type RecordBatch } from '#protocol';
import { readPartitionMetadata } from '../format/partition-metadata.ts';
import type { PartitionLog } from '../log/partition-log.ts';
import { IntactBatches } from '../recovery/intact-batches.ts';
import { DamagedRangeError, type OffsetRange } from '../segment/damaged-ranges.ts';
import type { Copy } from './copies.ts';

const maxBytes = 1024 * 1024;

/**
 * Reads about 1 MiB of committed batches for another replica, which needs them to repair its log. Skips offsets that are damaged here too.
 * @param wanted.isCommitted whether the requester knows that the range is committed. If so, the read may go past the local high watermark.
 * Batches above the high watermark may have diverged, so the requester checks their leader epochs
 * @returns undefined if this log has no intact, committed batch in the range
 * @throws KafkaError KAFKA_STORAGE_ERROR if the log is closed or corrupt; OFFSET_OUT_OF_RANGE if the offsets are deleted during the read
 */
export async function readCopy(log: PartitionLog, wanted: OffsetRange & { readonly isCommitted: boolean }): Promise<Copy | undefined> {
  const upTo = wanted.isCommitted ? log.logEndOffset : log.highWatermark;
  const end = minOffset(wanted.endOffset, upTo);
  for (let fetchOffset = maxOffset(wanted.startOffset, log.segments.localLogStartOffset); fetchOffset < end;) {
    // An offset gap between two segments can mean that records were lost. But the requesting replica treats any gap in a response as the
    // result of compaction. So start the response after the gap.
    const [segment, next] = log.segments.view(fetchOffset).segments;
    if (next !== undefined && fetchOffset >= segment!.endOffset) {
      fetchOffset = next.baseOffset;
      continue;
    }
    try {
      const { records } = await log.read({ fetchOffset, maxBytes, upTo: minOffset(upTo, segment!.endOffset) });
      const batches = [...batchesIn(records)];
      if (batches.length === 0) return undefined;
      assert(batches.at(-1)!.lastOffset < upTo, `a copy of ${log.name} has a batch that may be uncommitted (S17)`);
      return {
        startOffset: minOffset(fetchOffset, batches[0]!.baseOffset),
        endOffset: minOffset(end, batches.at(-1)!.lastOffset + 1n),
        records: Buffer.concat(batches.filter(({ baseOffset }) => baseOffset < end).map(({ buffer }) => buffer)),
        purgedOffset: log.purgedTombstones.endOffset,
      };
    } catch (error) {
      if (!(error instanceof DamagedRangeError)) throw error;
      assert(error.endOffset > fetchOffset, `a read of ${log.name} has failed for damage before its offset (S14)`);
      fetchOffset = error.endOffset;
    }
  }
  return undefined;
}

/**
 * Like {@link readCopy}, but reads directly from the files of a corrupt log. A corrupt log has no high watermark, so this function cannot
 * tell which offsets are committed. Call it only if the requesting replica knows that the range is committed.
 * @throws DiskError if the error is transient, such as too many open files
 */
export async function readCopyFromFiles(
  { disk, clock }: { readonly disk: Disk; readonly clock: Clock },
  directory: string,
  { topicId, startOffset, endOffset }: OffsetRange & { readonly topicId: string },
): Promise<Copy | undefined> {
  const batches: RecordBatch[] = [];
  let bytes = 0;
  try {
    if (readPartitionMetadata(disk, directory) !== topicId) return undefined;
    const files = { disk, directory, logStartOffset: startOffset, hasGaps: false, leaderEpoch: Number.POSITIVE_INFINITY, journaled: [] };
    for await (const { batch, damagedFrom } of new IntactBatches(files)) {
      if (batch.baseOffset >= endOffset || bytes >= maxBytes || (bytes > 0 && damagedFrom !== undefined)) break;
      await clock.scheduler.pause();
      if (batch.baseOffset < startOffset) continue;
      // The batches must have consecutive offsets. Otherwise the requesting replica would mistake the gap for compaction, and would lose
      // the missing records.
      assert(bytes === 0 || batch.baseOffset === batches.at(-1)!.lastOffset + 1n, 'a copy of a corrupt log has a gap (S17)');
      batches.push(batch);
      bytes += batch.sizeInBytes;
    }
  } catch (error) {
    if (!(error instanceof DiskError) || error.isTransient) throw error;
  }
  if (batches.length === 0) return undefined;
  const records = Buffer.concat(batches.map(({ buffer }) => buffer));
  return { startOffset: batches[0]!.baseOffset, endOffset: batches.at(-1)!.lastOffset + 1n, records, purgedOffset: endOffset };
}
