import { batchesIn, minOffset } from '#protocol';
import { EpochCache } from '#storage';
import { type Bucket, batchesBelow } from './bucket.ts';
import { extentIndexOf, type StoredLog } from './catalog.ts';
import type { Extent, LogHeader } from './format.ts';
import { OpenTransactions } from './open-transactions.ts';
import type { NewExtent } from './pack-writer.ts';
import type { UploadedRange } from './source.ts';

export type LogName = Pick<LogHeader, 'id' | 'clusterId' | 'topicId' | 'topic' | 'partition'>;

export function emptyLog(name: LogName, offset: bigint): LogHeader {
  return { ...name, startOffset: offset, endOffset: offset, closedAt: 0, epochs: [], openTransactions: [] };
}

export function lastEpochOf({ epochs }: LogHeader): number {
  return epochs.at(-1)?.epoch ?? -1;
}

/**
 * Whether a partition has diverged from its log in the bucket. After an unclean election, both can end at the same offset but contain
 * different records. @param lastEpoch the leader epoch of the partition's last record, or -1
 */
export function isOtherHistory(log: LogHeader, lastEpoch: number): boolean {
  return log.startOffset < log.endOffset && lastEpoch >= 0 && lastEpochOf(log) !== lastEpoch;
}

export function uploadedRangeOf(log: LogHeader): UploadedRange {
  const { topicId, partition, endOffset, openTransactions } = log;
  const stableOffset = openTransactions.reduce((lowest, { firstOffset }) => minOffset(lowest, firstOffset), endOffset);
  return { topicId, partition, endOffset, lastEpoch: lastEpochOf(log), stableOffset };
}

/** Returns the log without the records below an offset. Records that were deleted before their upload are skipped. */
export function withStartOffset(log: LogHeader, startOffset: bigint): LogHeader {
  if (startOffset <= log.startOffset) return log;
  const epochs = new EpochCache(log.epochs);
  epochs.truncateFromStart(startOffset);
  if (startOffset <= log.endOffset) return { ...log, startOffset, epochs: [...epochs.entries] };
  // Forget the open transactions, because their markers may be among the skipped records.
  return { ...log, startOffset, endOffset: startOffset, epochs: [], openTransactions: [] };
}

/**
 * Appends batches to a log. @param endOffset the new end of the log. It can be beyond the last batch if compaction has removed the records
 * after that batch
 */
export function appendBatches(log: LogHeader, records: Buffer, endOffset?: bigint): { log: LogHeader; extent: NewExtent } {
  const epochs = new EpochCache(log.epochs);
  const transactions = new OpenTransactions(log.openTransactions);
  const abortedTransactions: Extent['abortedTransactions'][number][] = [];
  let end = log.endOffset;
  let maxTimestamp = -1n;
  for (const batch of batchesIn(records)) {
    epochs.assign(batch.partitionLeaderEpoch, end);
    const aborted = transactions.apply(batch);
    if (aborted !== undefined) abortedTransactions.push(aborted);
    if (batch.maxTimestamp > maxTimestamp && batch.recordCount > 0) maxTimestamp = batch.maxTimestamp;
    end = batch.lastOffset + 1n;
  }
  end = endOffset ?? end;
  return {
    log: { ...log, endOffset: end, epochs: [...epochs.entries], openTransactions: transactions.list() },
    extent: {
      logId: log.id,
      baseOffset: log.endOffset,
      endOffset: end,
      maxTimestamp,
      openTransactions: log.openTransactions,
      abortedTransactions,
      level: 0,
      expiredAt: 0,
    },
  };
}

/** Returns the offset at which a log in the bucket diverges from the leader's log. Uses the same algorithm as a follower (KIP-101). */
export function divergenceOffset(log: LogHeader, leader: { readonly epoch: number; readonly endOffset: bigint }): bigint {
  const own = new EpochCache(log.epochs).endOffsetFor(leader.epoch, log.endOffset);
  return minOffset(own?.endOffset ?? log.endOffset, leader.endOffset);
}

/** Starts a new log with the records of `log` below an offset. The old log stays as it is, for the earlier restore points. */
export async function forkLog(
  log: StoredLog,
  id: number,
  endOffset: bigint,
  bucket: Bucket,
): Promise<{ log: LogHeader; extents: Extent[] }> {
  const { extents: all, ...header } = log;
  if (endOffset <= log.startOffset) return { log: emptyLog({ ...header, id }, endOffset), extents: [] };
  const extents = all
    .slice(extentIndexOf(log, log.startOffset))
    .filter(({ baseOffset }) => baseOffset < endOffset)
    .map((extent) => ({
      ...extent,
      logId: id,
      endOffset: minOffset(extent.endOffset, endOffset),
      abortedTransactions: extent.abortedTransactions.filter(({ lastOffset }) => lastOffset < endOffset),
    }));
  const openTransactions = await findOpenTransactions(log, endOffset, bucket);
  const epochs = log.epochs.filter(({ startOffset }) => startOffset < endOffset);
  return { log: { ...header, id, endOffset, epochs, openTransactions }, extents };
}

/** Finds the transactions that are open at an offset: they have records below the offset, but no marker below it. */
async function findOpenTransactions(log: StoredLog, offset: bigint, bucket: Bucket): Promise<LogHeader['openTransactions']> {
  const extent = log.extents[extentIndexOf(log, offset)];
  const [records] = extent === undefined || extent.baseOffset > offset ? [] : await bucket.readExtents([extent]);
  if (Buffer.isBuffer(records)) {
    const transactions = new OpenTransactions(extent!.openTransactions);
    for (const batch of batchesIn(batchesBelow(records, offset))) transactions.apply(batch);
    return transactions.list();
  }
  // Fall back to the catalog, because the offset is at the end of the log or in a damaged extent. The catalog lists open and aborted
  // transactions, but not committed transactions.
  const aborted = log.extents
    .flatMap(({ abortedTransactions }) => abortedTransactions.filter(({ lastOffset }) => lastOffset >= offset))
    .map(({ producerId, firstOffset }) => ({ producerId, producerEpoch: -1, firstOffset }));
  return [...log.openTransactions, ...aborted].filter(({ firstOffset }) => firstOffset < offset);
}
